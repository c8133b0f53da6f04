//! Reads durations as people and other programs write them: `1m 30s`, `30S`, `PT30S` and `00:00:30`.

use std::time::Duration;

/// The most likely mistake with a capital `M` is a lease of a month instead of a minute.
const MINUTES_OR_MONTHS: &str = "`M` may mean minutes or months: write `m` or `month`";

/// Parses a duration. The error names the cause, and contains no semicolon.
pub(crate) fn parse(text: &str) -> Result<Duration, String> {
    let text = text.trim();
    let plain = match text.strip_prefix(['P', 'p']) {
        Some(period) => of_iso_8601(&period.to_ascii_lowercase())?,
        None if text.contains(':') => of_clock(text)?,
        None => of_units(text)?,
    };
    humantime::parse_duration(&plain).map_err(|error| error.to_string().replace(';', ","))
}

/// Splits text into numbers, each with the letters that follow it.
fn terms(mut text: &str) -> impl Iterator<Item = (&str, &str)> {
    std::iter::from_fn(move || {
        let (number, rest) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
        let (unit, rest) = rest.split_at(rest.find(|it: char| !it.is_alphabetic()).unwrap_or(rest.len()));
        (!std::mem::replace(&mut text, rest).is_empty()).then_some((number, unit))
    })
}

/// Spells the units of text such as `30 Seconds` as `humantime` expects them.
fn of_units(text: &str) -> Result<String, String> {
    if text.contains(',') {
        return Err("a comma may separate decimals or thousands: write `1.5s` or `1500ms`".to_owned());
    }
    let term = |(number, unit): (&str, &str)| {
        let lower = unit.to_lowercase();
        let unit = match lower.as_str() {
            _ if unit == "M" => return Err(MINUTES_OR_MONTHS.to_owned()),
            "nanosecond" | "nanoseconds" => "ns",
            // This is the Greek letter. `humantime` knows only the micro sign, which looks the same.
            "\u{3bc}s" | "micros" | "microsecond" | "microseconds" => "us",
            "msecs" | "millisecond" | "milliseconds" => "ms",
            other => other,
        };
        Ok(format!("{number}{unit}"))
    };
    terms(text).map(term).collect()
}

/// Converts what follows the `P` of a duration such as `P1DT2H30M`, in lower case.
fn of_iso_8601(period: &str) -> Result<String, String> {
    let malformed = || "a duration in ISO 8601 looks like `PT30S` or `P1DT2H`".to_owned();
    let (date, time) = period.split_once('t').unwrap_or((period, ""));
    let mut plain = String::new();
    for (part, units) in [(date, &["y", "w", "d"]), (time, &["h", "m", "s"])] {
        for (number, unit) in terms(part) {
            if unit == "m" && !units.contains(&unit) {
                return Err("`M` without `T` means months: write `PT1M` or `1month`".to_owned());
            }
            let number = number.replace(',', ".");
            if !units.contains(&unit) || !is_decimal(&number) {
                return Err(malformed());
            }
            plain += &format!("{number}{unit}");
        }
    }
    if plain.is_empty() { Err(malformed()) } else { Ok(plain) }
}

/// Converts `hours:minutes:seconds`. Days may come first, as .NET writes them: `1.12:00:00`.
fn of_clock(text: &str) -> Result<String, String> {
    let is_below_60 = |part: &str| {
        let whole = part.split('.').next().unwrap_or_default();
        is_decimal(part) && whole.len() == 2 && whole < "60"
    };
    match text.split(':').collect::<Vec<_>>()[..] {
        [hours, minutes, seconds]
            if is_decimal(hours) && minutes.len() == 2 && is_below_60(minutes) && is_below_60(seconds) =>
        {
            Ok(format!("{}h{minutes}m{seconds}s", hours.replace('.', "d")))
        }
        [first, second] if is_decimal(first) && is_decimal(second) => {
            Err("this may begin with hours or with minutes: write all three parts, as in `00:01:30`"
                .to_owned())
        }
        _ => Err("a duration with colons looks like `00:01:30`".to_owned()),
    }
}

fn is_decimal(text: &str) -> bool {
    text.splitn(2, '.').all(|part| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_notations_are_read() {
        for (millis, texts) in [
            (30_000, &["30s", "30S", "PT30S", "pt30s", "00:00:30", "0:00:30", " 30 Seconds ", "30000MS"][..]),
            (90_000, &["1m 30s", "1MIN 30SEC", "PT1M30S", "PT1.5M", "00:01:30"]),
            (
                500,
                &["PT0.5S", "PT0,5S", "00:00:00.5000000", "500 milliseconds", "500000\u{3bc}s", "500000µs"],
            ),
            (129_600_000, &["P1DT12H", "1.12:00:00", "36:00:00", "1D 12H"]),
            (0, &["0", "PT0S"]),
        ] {
            for text in texts {
                assert_eq!(parse(text), Ok(Duration::from_millis(millis)), "{text}");
            }
        }
        assert!(parse("1month").unwrap() > parse("P4W").unwrap());
    }

    #[test]
    fn ambiguous_and_malformed_text_is_refused_with_its_cause() {
        for (cause, texts) in [
            ("minutes or months", &["1M", "1 M", "1H30M"][..]),
            ("means months", &["P1M"]),
            ("hours or with minutes", &["01:30"]),
            ("decimals or thousands", &["1,500s"]),
            ("ISO 8601", &["P", "PT", "PT30", "P30S", "PT1D", "PT-5S", "PTS"]),
            ("with colons", &["00:00:90", "00:1:30", "1:00:00:00", "::", "00:00:30s"]),
            ("unknown time unit", &["5 parsecs"]),
            ("unit needed", &["30", "1m 30"]),
        ] {
            for text in texts {
                assert!(parse(text).is_err_and(|why| why.contains(cause)), "{text}: {:?}", parse(text));
            }
        }
    }
}
