//! Writes the values of parameters and rows as SQL.

use super::message::Fields;
use crate::sql::{date, literal, time};

const BOOL: u32 = 16;
const MICROSECONDS_A_DAY: i64 = 86_400_000_000;

/// Writes the value at `index`. `formats` is the list of a Bind message, and `oid` is 0 if not known.
pub(super) fn render(value: Option<&[u8]>, oid: u32, formats: &[u16], index: usize) -> String {
    let is_binary = formats.get(if formats.len() == 1 { 0 } else { index }) == Some(&1);
    match value {
        None => "NULL".into(),
        Some(bytes) if is_binary => binary(bytes, oid).unwrap_or_else(|| literal(bytes)),
        Some(b"t") if oid == BOOL => "true".into(),
        Some(b"f") if oid == BOOL => "false".into(),
        Some(bytes) => literal(bytes),
    }
}

fn binary(bytes: &[u8], oid: u32) -> Option<String> {
    let integer = || match bytes.len() {
        2 => bytes.try_into().ok().map(i16::from_be_bytes).map(i64::from),
        4 => bytes.try_into().ok().map(i32::from_be_bytes).map(i64::from),
        _ => bytes.try_into().ok().map(i64::from_be_bytes),
    };
    Some(match (oid, bytes) {
        (BOOL | 0, [value @ (0 | 1)]) => (*value == 1).to_string(),
        // int8, int2, int4 and oid
        (20 | 21 | 23 | 26, _) | (0, [0, ..]) => integer()?.to_string(),
        (700, _) => f32::from_be_bytes(bytes.try_into().ok()?).to_string(),
        (701, _) => f64::from_be_bytes(bytes.try_into().ok()?).to_string(),
        (1082, [_, _, _, _]) => format!("'{}'", day(integer()?)),
        (1083, _) => format!("'{}'", time(integer()?)),
        // timestamp and timestamptz
        (1114 | 1184, _) => {
            let (days, rest) =
                (integer()?.div_euclid(MICROSECONDS_A_DAY), integer()?.rem_euclid(MICROSECONDS_A_DAY));
            format!("'{} {}'", day(days), time(rest))
        }
        (1700, _) => numeric(Fields(bytes))?,
        (2950, _) => {
            let hex = format!("{:032x}", u128::from_be_bytes(bytes.try_into().ok()?));
            format!("'{}-{}-{}-{}-{}'", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
        }
        // jsonb
        (3802, [1, json @ ..]) => literal(json),
        // Arrays of int2, int4, text, varchar, int8 and uuid
        (1005 | 1007 | 1009 | 1015 | 1016 | 2951, _) => array(Fields(bytes))?,
        _ => return None,
    })
}

/// Writes the date that is `days` after 2000-01-01.
fn day(days: i64) -> String {
    // Years are counted from March, in cycles of 400 years, so that a leap day is the last of its year.
    let (cycle, day) = ((days - 60).div_euclid(146_097), (days - 60).rem_euclid(146_097));
    let year = (day - day / 1460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (365 * year + year / 4 - year / 100);
    let month = (5 * day + 2) / 153;
    date(2000 + 400 * cycle + year + month / 10, (month + 2) % 12 + 1, day - (153 * month + 2) / 5 + 1)
}

fn numeric(mut fields: Fields) -> Option<String> {
    let (count, weight, sign, scale) =
        (fields.int16()?, fields.int16()? as i16, fields.int16()?, fields.int16()?);
    let digits: Vec<u16> = (0..count).map(|_| fields.int16()).collect::<Option<_>>()?;
    let group = |index: i32| {
        format!("{:04}", usize::try_from(index).ok().and_then(|index| digits.get(index)).unwrap_or(&0))
    };
    let whole: String = (0..=i32::from(weight)).map(group).collect();
    let fraction: String = (1..=i32::from(scale / 4 + 1)).map(|at| group(i32::from(weight) + at)).collect();
    let sign = match sign {
        0 => "",
        0x4000 => "-",
        _ => return Some("'NaN'".into()),
    };
    let point = if scale == 0 { "" } else { "." };
    Some(format!("{sign}{:0>1}{point}{}", whole.trim_start_matches('0'), &fraction[..usize::from(scale)]))
}

fn array(mut fields: Fields) -> Option<String> {
    let (dimensions, _, oid) = (fields.int32()?, fields.int32()?, fields.int32()?);
    fields.take(8 * dimensions as usize)?;
    // An element is never an array, and treating it as one would allow unlimited recursion.
    let oid = if matches!(oid, 20 | 21 | 23 | 2950) { oid } else { 25 };
    let items: Vec<_> =
        std::iter::from_fn(|| fields.value()).take(100).map(|it| render(it, oid, &[1], 0)).collect();
    Some(format!("ARRAY[{}]", items.join(", ")))
}
