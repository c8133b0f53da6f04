//! The width of terminal output.

use crate::formatting::with_units_joined;

/// The width in columns of prose and tables, and of diagrams if `COLUMNS` is unset or invalid.
pub const TEXT: usize = 80;
/// The minimum width in columns. Narrower diagrams would be unreadable.
const NARROWEST: usize = 60;
/// The maximum width in columns. Longer lines are hard to follow.
const WIDEST: usize = 240;

/// Returns the width for a value of `COLUMNS`, or else for a terminal with this many columns. Output to a pipe or a file
/// has none, so that the same run prints the same bytes there on any machine.
pub fn of_columns(columns: Option<&str>, terminal: Option<usize>) -> usize {
    let wanted =
        columns.and_then(|columns| columns.trim().parse::<usize>().ok()).filter(|columns| *columns > 0);
    wanted.or(terminal).map_or(TEXT, |columns| columns.clamp(NARROWEST, WIDEST))
}

/// Wraps text. The first line begins with `first`, all others with `rest`. Commands and code in
/// backticks stay in one line, so that they can be copied.
pub fn wrapped(first: &str, rest: &str, text: &str, width: usize) -> String {
    let (mut lines, mut line, mut is_empty) = (String::new(), first.to_owned(), true);
    for piece in pieces(text) {
        if !is_empty && line.chars().count() + 1 + piece.chars().count() > width {
            lines += &format!("{}\n", line.trim_end());
            (line, is_empty) = (rest.to_owned(), true);
        }
        if !is_empty {
            line.push(' ');
        }
        line += &piece;
        is_empty = false;
    }
    lines + &format!("{}\n", line.trim_end())
}

/// Like [`wrapped`], but no line ends between a number and its unit.
pub(crate) fn wrapped_with_units(first: &str, rest: &str, text: &str, width: usize) -> String {
    wrapped(first, rest, &with_units_joined(text, "\0"), width).replace('\0', " ")
}

/// Formats names and their descriptions in two columns. Descriptions are wrapped.
pub fn two_columns(indent: &str, rows: &[(impl AsRef<str>, impl AsRef<str>)]) -> String {
    two_columns_within(indent, rows, TEXT)
}

pub(crate) fn two_columns_within(
    indent: &str,
    rows: &[(impl AsRef<str>, impl AsRef<str>)],
    room: usize,
) -> String {
    let width = rows.iter().map(|(name, _)| name.as_ref().chars().count()).max().unwrap_or(0) + 2;
    let blank = " ".repeat(indent.len() + width);
    let line = |name: &str, about: &str| wrapped(&format!("{indent}{name:<width$}"), &blank, about, room);
    rows.iter().map(|(name, about)| line(name.as_ref(), about.as_ref())).collect()
}

/// Wraps text that begins at column `indent`, and indents all further lines to that column. Unlike
/// [`wrapped`], it keeps runs of spaces, may break inside backticks, and adds no final line break.
#[cfg(feature = "full")]
pub(crate) fn hanging(text: &str, indent: usize) -> String {
    let (mut lines, mut column) = (String::new(), indent);
    for word in text.split(' ') {
        let length = word.chars().count();
        if column > indent && column + 1 + length > TEXT {
            lines += &format!("\n{}", " ".repeat(indent));
            column = indent;
        } else if column > indent {
            lines.push(' ');
            column += 1;
        }
        lines += word;
        column += length;
    }
    lines
}

/// Splits text at spaces, except for those inside backticks or inside a number such as `10 000`.
fn pieces(text: &str) -> Vec<String> {
    let (mut pieces, mut is_code) = (Vec::<String>::new(), false);
    for word in text.split_whitespace() {
        let is_digit_group = word.chars().take_while(char::is_ascii_digit).count() == 3;
        let continues_number = |last: &str| is_digit_group && last.ends_with(|it: char| it.is_ascii_digit());
        match pieces.last_mut().filter(|last| is_code || continues_number(last)) {
            Some(last) => {
                last.push(' ');
                last.push_str(word);
            }
            None => pieces.push(word.to_owned()),
        }
        is_code ^= word.matches('`').count() % 2 == 1;
    }
    pieces
}

/// Shortens a line, and replaces what a terminal or the quotes around it would act on.
pub(crate) fn one_line(line: &str) -> String {
    const MAX_CHARACTERS: usize = 200;
    let line = line.trim().replace(char::is_control, " ").replace('`', "'");
    line.char_indices()
        .nth(MAX_CHARACTERS)
        .map_or_else(|| line.clone(), |(end, _)| format!("{}…", &line[..end]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_wrapped_and_hangs() {
        let text = wrapped("  a  ", "     ", &"word ".repeat(40), 80);
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
        assert!(text.lines().skip(1).all(|line| line.starts_with("     word")), "{text}");
        let long = "x".repeat(200);
        assert_eq!(wrapped("", "", &long, 80), format!("{long}\n"), "a word is never cut");
    }

    #[test]
    fn a_number_stays_in_one_line() {
        assert_eq!(wrapped("", "", "with 10 000 clients", 8), "with\n10 000\nclients\n");
    }

    #[test]
    fn a_command_stays_in_one_line() {
        let text = wrapped("", "", "to see it, type `fencepost list scenarios`, or read on", 30);
        assert_eq!(text, "to see it, type\n`fencepost list scenarios`, or\nread on\n");
    }
}
