//! Formats numbers, durations and property names for tables and sentences.

use fencepost_model::Span;
pub(crate) use fencepost_model::number_text::{counted, thousands};

/// Shortens the name of a property for narrow columns: `belief` for `exclusive-belief`.
pub(crate) fn short_name(property: &str) -> &str {
    let property = property.strip_prefix("exclusive-").unwrap_or(property);
    property.strip_prefix("no-").unwrap_or(property)
}

/// The word for results that are not unexpected. With `--ask` nothing is expected, and damage is no pass.
pub(crate) const fn passed(is_question: bool) -> &'static str {
    if is_question { "answered" } else { "as expected" }
}

/// Joins words as in a sentence: `a`, `a and b`, `a, b and c`.
pub fn list(words: impl IntoIterator<Item: ToString>) -> String {
    joined(words, "and")
}

/// Joins alternatives: `a`, `a or b`, `a, b or c`.
pub fn either(words: impl IntoIterator<Item: ToString>) -> String {
    joined(words, "or")
}

fn joined(words: impl IntoIterator<Item: ToString>, conjunction: &str) -> String {
    let words: Vec<String> = words.into_iter().map(|word| word.to_string()).collect();
    match words.split_last() {
        Some((last, rest)) if !rest.is_empty() => format!("{} {conjunction} {last}", rest.join(", ")),
        _ => words.concat(),
    }
}

/// The items in their order, without repetitions.
pub fn distinct<T: PartialEq>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut kept = Vec::new();
    for item in items {
        if !kept.contains(&item) {
            kept.push(item);
        }
    }
    kept
}

/// Formats `number / 10^places` without trailing zeros.
pub(crate) fn decimal(number: u64, decimals: usize) -> String {
    let unit = 10_u64.pow(decimals as u32);
    let text = format!("{}.{:0decimals$}", number / unit, number % unit);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Escapes text for Markdown.
pub(crate) fn escape_markdown(text: &str) -> String {
    let mut plain = String::new();
    for letter in text.chars() {
        match letter {
            '&' => plain += "&amp;",
            '<' => plain += "&lt;",
            '>' => plain += "&gt;",
            '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '#' | '!' | '~' => plain.extend(['\\', letter]),
            '@' => plain += "&#64;",
            _ if letter.is_control() => plain.push(' '),
            letter => plain.push(letter),
        }
    }
    plain
}

/// Escapes a sentence for Markdown, and keeps its names in backticks as code.
pub(crate) fn markdown_sentence(text: &str) -> String {
    let is_plain = |code: &str| !code.is_empty() && !code.contains(|it: char| it == '|' || it.is_control());
    let part = |(index, part): (usize, &str)| {
        if index % 2 == 1 && is_plain(part) { inline_code(part) } else { escape_markdown(part) }
    };
    if text.contains("``") { escape_markdown(text) } else { text.split('`').enumerate().map(part).collect() }
}

/// Formats text as code in Markdown. The backticks around it outnumber those inside, so that it stays as it is.
pub(crate) fn inline_code(text: &str) -> String {
    let longest = text.split(|letter| letter != '`').map(str::len).max().unwrap_or(0);
    let (fence, gap) = ("`".repeat(longest + 1), if longest > 0 { " " } else { "" });
    format!("{fence}{gap}{}{gap}{fence}", text.replace(['\n', '\r'], " "))
}

/// A long duration, rounded down to one unit: `42s`, `12min`, `30h`, `12d`.
pub(crate) fn roughly(span: Span) -> String {
    let seconds = span.as_nanos() / 1_000_000_000;
    match seconds {
        0..300 => format!("{seconds}s"),
        300..18_000 => format!("{}min", seconds / 60),
        18_000..432_000 => format!("{}h", seconds / 3600),
        _ => format!("{}d", thousands(seconds / 86_400)),
    }
}

/// A duration in a sentence, rounded: `2.1 s`, `93 ms`.
pub(crate) fn in_words(span: Span) -> String {
    let micros = span.as_nanos() / 1_000;
    match micros {
        0..1_000 => span.to_string(),
        1_000..999_500 => format!("{} ms", (micros + 500) / 1_000),
        _ => {
            let tenths = (micros + 50_000) / 100_000;
            format!("{}.{} s", tenths / 10, tenths % 10)
        }
    }
}

/// A duration that somebody has chosen, with all its digits: `30 s`, `1.25 s`, `10 min`.
pub(crate) fn as_set(span: Span) -> String {
    match span.as_nanos() / 1_000 {
        micros @ ..1_000_000 => format!("{} ms", decimal(micros, 3)),
        micros if micros % 3_600_000_000 == 0 => format!("{} h", micros / 3_600_000_000),
        micros if micros > 60_000_000 && micros % 60_000_000 == 0 => format!("{} min", micros / 60_000_000),
        micros => format!("{} s", decimal(micros, 6)),
    }
}

/// Replaces the space after each number, and after `<` and `>`.
pub(crate) fn with_units_joined(text: &str, joint: &str) -> String {
    let is_figure = |first: char| first.is_ascii_digit() || "<>".contains(first);
    text.split_inclusive(' ')
        .map(|word| word.replace(' ', if word.starts_with(is_figure) { joint } else { " " }))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_easy_on_the_eye() {
        assert_eq!(thousands(0), "0");
        assert_eq!(thousands(999), "999");
        assert_eq!(thousands(1_800), "1 800");
        assert_eq!(thousands(12_345_678), "12 345 678");
        assert_eq!(counted(1, "run"), "1 run");
        assert_eq!(roughly(Span::from_secs(108_000)), "30h");
        assert_eq!(in_words(Span::from_millis(2_093)), "2.1 s");
        assert_eq!(in_words(Span::from_millis(93)), "93 ms");
    }

    #[test]
    fn a_list_reads_like_a_sentence() {
        assert_eq!(list(["a"]), "a");
        assert_eq!(list(["a", "b", "c"]), "a, b and c");
        assert_eq!(list([""; 0]), "");
    }

    #[test]
    fn short_names_are_still_words() {
        assert_eq!(short_name("exclusive-belief"), "belief");
        assert_eq!(short_name("no-lost-update"), "lost-update");
        assert_eq!(short_name("progress"), "progress");
    }
}
