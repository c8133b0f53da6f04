//! Keeps users' text from acting as instructions to a terminal or a CI server.
//!
//! Titles, names, keys and the output of programs end up in reports. A terminal obeys escape sequences in them.
//! GitHub Actions obeys a line that begins with `::`, and `##[…]` anywhere; Azure Pipelines obeys `##vso[…]`.

use crate::paint::OWN_STYLE;
use fencepost_sweep::is_unprintable;

/// Escapes a report for people. Only fencepost's own colours remain.
pub fn for_terminal(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let (mut shown, mut plain) = (String::new(), String::new());
        for (index, part) in line.split(OWN_STYLE).enumerate() {
            let (style, rest) = match part.split_once('m') {
                Some((codes, rest)) if index > 0 && is_style(codes) => (format!("\x1b[{codes}m"), rest),
                _ => (String::new(), part),
            };
            shown.extend([style, visible(rest)]);
            plain += rest;
        }
        // Colours are removed in a log, so they must not hide the beginning of a command.
        if plain.trim_start().starts_with("::") {
            shown = shown.replacen(':', "\\:", 1);
        }
        safe += &without_bracket_commands(&shown, "\\[");
    }
    safe
}

/// Escapes a document for other programs, so that they read the same text from it.
///
/// XML and HTML get character references. JSON, TOML and EDN get `\u` escapes. Annotations keep their commands.
pub fn for_programs(text: &str) -> String {
    let [colon, bracket] = match text.chars().next() {
        Some(':') => return visible(text),
        Some('<') => ["&#58;", "&#91;"],
        _ => ["\\u003a", "\\u005b"],
    };
    let line = |line: &str| {
        if line.trim_start().starts_with("::") { line.replacen(':', colon, 1) } else { line.to_owned() }
    };
    without_bracket_commands(&visible(text).split_inclusive('\n').map(line).collect::<String>(), bracket)
}

/// Marks the colours in a text from a library as fencepost's own. The text must not contain unescaped user input.
pub fn trusting_colours(text: &str) -> String {
    text.replace("\x1b[", OWN_STYLE)
}

/// Spells out unprintable characters, such as `\u001b`. Tabs and line breaks stay.
pub(crate) fn visible(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for letter in text.replace("\r\n", "\n").chars() {
        match is_unprintable(letter) && !matches!(letter, '\n' | '\t') {
            true => shown += &format!("\\u{:04x}", u32::from(letter)),
            false => shown.push(letter),
        }
    }
    shown
}

fn is_style(codes: &str) -> bool {
    codes.bytes().all(|byte| byte.is_ascii_digit() || byte == b';')
}

fn without_bracket_commands(text: &str, bracket: &str) -> String {
    text.replace("##[", &format!("##{bracket}")).replace("##vso[", &format!("##vso{bracket}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::paint::{COMMAND, paint};

    #[test]
    fn only_our_own_colours_reach_a_terminal() {
        let text = paint(COMMAND, "a\x1b[31mb\x1b]0;c\x07\r\u{9b}\u{202e}\r\n");
        assert_eq!(
            for_terminal(&text),
            "\x1b[36ma\\u001b[31mb\\u001b]0;c\\u0007\\u000d\\u009b\\u202e\n\x1b[0m"
        );
    }

    #[test]
    fn no_line_is_a_command() {
        let text = format!("a::b\n::error::c\n  {}\nd ##[error]e", paint(COMMAND, "::f"));
        assert_eq!(for_terminal(&text), "a::b\n\\::error::c\n  \x1b[36m\\::f\x1b[0m\nd ##\\[error]e");
        assert_eq!(for_programs("<a>\n::b ##[c]</a>"), "<a>\n&#58;:b ##&#91;c]</a>");
        assert_eq!(for_programs("::error::a\n::warning::b\n"), "::error::a\n::warning::b\n");
    }

    #[test]
    fn escaped_json_has_the_same_value() {
        let value = serde_json::json!({ "a": "##[b] \u{7f}\u{9b}\x1b\\\u{2028}\n::c" });
        let text = for_programs(&value.to_string());
        assert!(text.is_ascii() && !text.contains("##["), "{text}");
        assert_eq!(serde_json::from_str::<serde_json::Value>(&text).unwrap(), value);
    }
}
