//! Joins the parts into which the container runtimes of Kubernetes split a long line.

use crate::read::limits::LINE_BYTES;

/// The number and the beginning of a line whose end is still to come, for `stdout` and for `stderr`.
#[derive(Default)]
pub(super) struct PartialLines([(u64, String); 2]);

impl PartialLines {
    /// Keeps a part, and returns `false`. Puts what was kept in front of the last part, without the stream.
    pub fn complete(&mut self, line: u64, text: &mut String) -> bool {
        let Some((stream, is_last, start)) = part(text) else { return true };
        let (number, kept) = &mut self.0[stream];
        if kept.is_empty() {
            *kept += &text[..start - "stdout P ".len()];
        }
        *number = line;
        *kept += &text[start..];
        let is_complete = is_last || kept.len() > LINE_BYTES;
        if is_complete {
            std::mem::swap(text, kept);
            kept.clear();
        }
        is_complete
    }

    /// Takes a line whose end never came.
    pub fn take_rest(&mut self) -> Option<(u64, String)> {
        self.0.iter_mut().find(|(_, kept)| !kept.is_empty()).map(std::mem::take)
    }
}

/// Reads `TIME stdout P text`: the stream, whether the line ends with this part, and the position of its text.
fn part(line: &str) -> Option<(usize, bool, usize)> {
    let time =
        memchr::memchr(b' ', line.as_bytes()).filter(|_| line.starts_with(|it: char| it.is_ascii_digit()))?;
    let tags = ["stdout P ", "stdout F ", "stderr P ", "stderr F "];
    let tag = tags.iter().position(|tag| line[time + 1..].starts_with(tag))?;
    Some((tag / 2, tag % 2 == 1, time + 1 + tags[tag].len()))
}
