//! Writes the name and the text of a statement, and the values in it.

use super::tokens::{Kind, Token, after_brackets, at, is_in};

/// The largest number of characters in the text of a statement.
pub(super) const TEXT_LIMIT: usize = 300;

/// Returns the statement without its values, in a spelling that does not depend on the driver.
pub(super) fn name(tokens: &[Token]) -> String {
    let mut parts: Vec<&str> = Vec::new();
    let (mut index, mut end_of_row) = (0, None);
    while let Some(token) = tokens.get(index) {
        let previous = parts.last().copied().unwrap_or_default();
        if end_of_row == Some(index) && token.syntax() == "," && at(tokens, index + 1) == "(" {
            index = after_brackets(tokens, index + 1);
            end_of_row = Some(index);
            continue;
        }
        if is_in(previous, "values value") && token.syntax() == "(" {
            end_of_row = Some(after_brackets(tokens, index));
        }
        if previous == "?" && token.syntax() == "::" {
            index = after_cast(tokens, index);
            continue;
        }
        let is_constant = is_in(token.syntax(), "null true false") && !is_in(previous, "is not");
        let is_generated = token.is_name()
            && token.syntax() != "savepoint"
            && matches!(
                parts[..],
                ["declare" | "release" | "listen" | "notify"] | [.., "savepoint"] | ["rollback", .., "to"]
            );
        if !(token.is_value() || is_constant || is_generated) {
            parts.push(&token.value);
        } else if matches!(parts[..], [.., "in", "(", "?", ","] | [.., "array", "[", "?", ","]) {
            parts.pop();
        } else {
            parts.push("?");
        }
        index += 1;
    }
    spell(&parts).to_lowercase()
}

/// Returns the index after the cast that begins with the `::` at `start`.
pub(super) fn after_cast(tokens: &[Token], start: usize) -> usize {
    let mut index = start + 2;
    loop {
        match at(tokens, index) {
            "(" | "[" => index = after_brackets(tokens, index),
            "." => index += 2,
            "with" | "without" | "time" | "zone" | "precision" | "varying" => index += 1,
            _ => return index,
        }
    }
}

/// Joins tokens with the usual spaces.
pub(super) fn spell(parts: &[&str]) -> String {
    let mut text = String::new();
    let mut previous = "(";
    for part in parts {
        if !is_in(previous, "( [ . :: @") && !is_in(part, ") [ ] , . ::") {
            text.push(' ');
        }
        text.push_str(part);
        previous = part;
    }
    text
}

/// Returns the statement as it was written, on one line, with `values` in place of its parameters.
pub(super) fn with_values(sql: &str, tokens: &[Token], values: &[String]) -> String {
    let mut text = String::new();
    let mut end = None;
    for token in tokens.iter().take(TEXT_LIMIT + 1) {
        if end.is_some_and(|end| end < token.span.start) {
            text.push(' ');
        }
        let value = if let Kind::Parameter(index) = token.kind { values.get(index) } else { None };
        let part = value.map_or(&sql[token.span.clone()], String::as_str);
        text.extend(part.chars().take(TEXT_LIMIT + 1).map(|c| if c.is_control() { ' ' } else { c }));
        end = Some(token.span.end);
    }
    shorten(text, TEXT_LIMIT)
}

pub(super) fn shorten(text: String, limit: usize) -> String {
    if text.chars().nth(limit).is_none() {
        text
    } else {
        text.chars().take(limit - 1).chain(['…']).collect()
    }
}

/// Returns a value as SQL: a number as it is, text in quotes, and other bytes in hexadecimal.
pub(crate) fn literal(bytes: &[u8]) -> String {
    let is_numeric = |text: &str| text.parse::<f64>().is_ok() && !text.contains(char::is_alphabetic);
    match str::from_utf8(bytes) {
        Ok(text) if is_numeric(text) => text.into(),
        Ok(text) if !text.contains(|c: char| c.is_control() && !c.is_whitespace()) => {
            format!(
                "'{}'",
                shorten(text.into(), TEXT_LIMIT).replace('\'', "''").replace(char::is_control, " ")
            )
        }
        _ => bytes.iter().take(TEXT_LIMIT / 2).fold("0x".into(), |text, byte| format!("{text}{byte:02x}")),
    }
}

pub(crate) fn date(year: i64, month: i64, day: i64) -> String {
    format!("{year:04}-{month:02}-{day:02}")
}

pub(crate) fn time(microseconds: i64) -> String {
    let (seconds, fraction) = (microseconds / 1_000_000, microseconds % 1_000_000);
    let time = format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60);
    if fraction == 0 { time } else { format!("{time}.{fraction:06}") }
}
