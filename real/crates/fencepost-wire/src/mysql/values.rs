//! Writes the values of parameters and rows as SQL.

use super::packet::Fields;
use crate::sql::{date, literal, time};

#[derive(Clone, Debug, Default)]
pub(super) struct Column {
    pub name: String,
    pub code: u8,
    pub is_unsigned: bool,
}

impl Column {
    pub fn parse(mut fields: Fields) -> Option<Self> {
        // The catalog, the database and two names of the table come first.
        (0..4).try_for_each(|_| fields.counted().map(drop))?;
        let name = super::packet::lossy(fields.counted()?);
        fields.counted()?;
        // MariaDB may put extended type information before the 13 bytes of fixed fields.
        if fields.0.len() > 13 {
            fields.counted()?;
        }
        fields.take(7)?;
        Some(Self { name, code: fields.int(1)? as u8, is_unsigned: fields.int(2)? & 0x20 != 0 })
    }
}

pub(super) fn is_null(bitmap: &[u8], index: usize) -> bool {
    bitmap.get(index / 8).is_some_and(|byte| byte >> (index % 8) & 1 == 1)
}

/// Returns the names and values of a row, up to the first value that cannot be read.
pub(super) fn row(mut fields: Fields, columns: &[Column], is_binary: bool) -> Vec<(String, String)> {
    // The bitmap of a binary row begins after a zero byte and two unused bits.
    let nulls = if is_binary { fields.take(1 + (columns.len() + 9) / 8).unwrap_or_default() } else { &[] };
    let cell = |(index, column): (usize, &Column)| {
        let value = match is_binary {
            true if is_null(nulls, index + 10) => "NULL".into(),
            true => binary(&mut fields, column.code, column.is_unsigned)?,
            false if fields.0.first() == Some(&0xfb) => fields.take(1).map(|_| "NULL".into())?,
            false => literal(fields.counted()?),
        };
        Some((column.name.clone(), value))
    };
    columns.iter().enumerate().map_while(cell).collect()
}

/// Reads a value of the binary protocol, whose type is `code`.
pub(super) fn binary(fields: &mut Fields, code: u8, is_unsigned: bool) -> Option<String> {
    let mut integer = |length: usize| {
        let (value, unused) = (fields.int(length)?, 64 - 8 * length);
        Some(if is_unsigned { value.to_string() } else { ((value << unused) as i64 >> unused).to_string() })
    };
    match code {
        1 => integer(1),
        2 | 13 => integer(2),
        3 | 9 => integer(4),
        8 => integer(8),
        4 => Some(f32::from_bits(fields.int(4)? as u32).to_string()),
        5 => Some(f64::from_bits(fields.int(8)?).to_string()),
        6 => Some("NULL".into()),
        // TIMESTAMP, DATE, TIME and DATETIME. Trailing parts that are zero are left out.
        7 | 10 | 11 | 12 => {
            let mut parts = Fields(fields.counted()?);
            let mut next = |length| parts.int(length).unwrap_or(0) as i64;
            let (prefix, days) = match code {
                11 => (if next(1) == 1 { "-" } else { "" }.into(), next(4) % 1000),
                _ => (date(next(2), next(1), next(1)) + " ", 0),
            };
            let seconds = ((days * 24 + next(1)) * 60 + next(1)) * 60 + next(1);
            let time = if code == 10 { String::new() } else { time(seconds * 1_000_000 + next(4)) };
            Some(format!("'{}'", (prefix + &time).trim_end()))
        }
        _ => fields.counted().map(literal),
    }
}
