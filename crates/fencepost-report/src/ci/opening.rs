//! The first and the last lines of a run that is compared with a baseline.

use super::RunVerdict;
use super::review::in_terminal;
use crate::formatting::counted;
use crate::paint::{BAD, GOOD, HEAD, UNCLEAR, paint};
use fencepost_sweep::{Exit, RowStatus};

/// The lines that the verdict may take before the details. Its first remark is never left out.
const MOST_LINES: usize = 25;
/// The lines for the headline, for the number of further remarks, and for the heading of the details.
const FRAME: usize = 5;

impl RunVerdict<'_> {
    /// One sentence that begins with `Passed` or `Failed`; `None` without a baseline.
    pub fn headline(&self) -> Option<String> {
        self.comparison.as_ref()?;
        let is_failure = |status: RowStatus| status > RowStatus::Unclear;
        let edits = self.reviews.iter().filter(|it| is_failure(it.status)).count() as u64;
        let others = self.remarks().iter().filter(|it| is_failure(it.status)).count() as u64 - edits;
        let unexpected = format!("{} not as expected", counted(others, "result"));
        let weakening =
            format!("{} {} a lock", counted(edits, "edit"), if edits == 1 { "weakens" } else { "weaken" });
        Some(match (self.summary.exit, self.warnings.len() as u64) {
            (Exit::AsExpected, 0) => "Passed: no lock is weaker than in the baseline".to_owned(),
            (Exit::AsExpected, count) => format!("Passed with {}", counted(count, "warning")),
            _ if self.summary.stopped => "Failed: the run was stopped early".to_owned(),
            (Exit::Unclear, _) => "Failed: the result is unclear".to_owned(),
            _ if others == 0 => format!("Failed: {weakening}"),
            _ if edits == 0 => format!("Failed: {unexpected}"),
            _ => format!("Failed: {weakening}, and {unexpected}"),
        })
    }

    /// The headline as a line for the terminal. Empty without a baseline.
    pub fn headline_in_terminal(&self) -> String {
        let style = match self.summary.exit {
            Exit::AsExpected if self.warnings.is_empty() => GOOD,
            Exit::AsExpected | Exit::Unclear => UNCLEAR,
            _ => BAD,
        };
        self.headline().map(|headline| paint(style, headline) + "\n").unwrap_or_default()
    }

    /// The verdict with as many remarks as fit, and the remarks that belong to the details.
    pub fn opening(&self, width: usize) -> (String, String) {
        let remarks = Vec::from_iter(self.remarks().iter().map(|remark| in_terminal(remark, width)));
        let mut lines = FRAME;
        let fits = |remark: &&String| {
            lines += remark.lines().count();
            lines <= MOST_LINES
        };
        let (first, rest) =
            remarks.split_at(remarks.iter().take_while(fits).count().max(1).min(remarks.len()));
        let mut text = self.headline_in_terminal();
        text.extend((!first.is_empty()).then(|| format!("\n{}", first.concat())));
        text.extend(
            (!rest.is_empty())
                .then(|| format!("The details end with {}.\n", counted(rest.len() as u64, "further remark"))),
        );
        let rest = if rest.is_empty() { String::new() } else { format!("\n{}", rest.concat()) };
        (format!("{text}\n{}\n", paint(HEAD, "Details")), rest)
    }
}
