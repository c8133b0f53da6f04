//! Keeps a story short.

use fencepost_findings::facts::Line;

/// The most steps of a story. A few of them take two lines in a terminal.
const MAX_STEPS: usize = 16;

/// The claim of a line to a place in the story, the strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    Essential,
    /// The line concerns the damaged data or a lock.
    Central,
    /// The line concerns data that both copies use and one of them writes.
    Shared,
    Other,
}

/// Drops the weakest lines until the story fits, those far from the essential ones first.
pub fn shortened(mut lines: Vec<(Line, Weight)>) -> Vec<Line> {
    while lines.len() > MAX_STEPS {
        let marks: Vec<usize> = (0..lines.len()).filter(|it| lines[*it].1 == Weight::Essential).collect();
        let distance = |index: usize| marks.iter().map(|mark| mark.abs_diff(index)).min();
        let weakest =
            (0..lines.len()).max_by_key(|it| (lines[*it].1, lines[*it].0.remark.is_none(), distance(*it)));
        lines.remove(weakest.expect("there are more than enough lines"));
    }
    lines.into_iter().map(|(line, _)| line).collect()
}
