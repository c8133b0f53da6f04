//! Terminal colours. They only repeat what the words say; the caller strips them if necessary.

use crate::inert::trusting_colours;
use anstyle::{AnsiColor, Style};
use std::fmt::Display;

/// The beginning of fencepost's own escape sequences. The zeros mean nothing to a terminal, but they tell these
/// sequences from those in a user's text.
pub(crate) const OWN_STYLE: &str = "\x1b[000";

pub(crate) const GOOD: Style = AnsiColor::Green.on_default();
pub(crate) const BAD: Style = AnsiColor::Red.on_default().bold();
pub(crate) const UNCLEAR: Style = AnsiColor::Yellow.on_default();
pub(crate) const MUTED: Style = Style::new().dimmed();
pub(crate) const HEAD: Style = Style::new().bold();
pub(crate) const COMMAND: Style = AnsiColor::Cyan.on_default();

/// Wraps text in a style. Pad the text first, because escape sequences count as characters.
pub(crate) fn paint(style: Style, text: impl Display) -> String {
    let [on, off] = [format!("{style}"), format!("{style:#}")].map(|codes| trusting_colours(&codes));
    format!("{on}{text}{off}")
}

/// Formats suggested commands, one per line, after the label "Next". `gap` is the number of spaces after the
/// label.
pub(crate) fn next_commands(gap: usize, commands: impl Iterator<Item = String>) -> String {
    let heads = [paint(HEAD, "Next")].into_iter().chain(std::iter::repeat("    ".to_owned()));
    heads
        .zip(commands)
        .map(|(head, command)| format!("{head}{:gap$}{}\n", "", paint(COMMAND, command)))
        .collect()
}
