//! Decides which findings fail the test.

use fencepost_model::Span;

/// The findings that a team has decided on.
#[derive(Clone, Debug, Default)]
pub struct Policy {
    /// The names of damage that does not fail the test. A cause alone stands for all its findings.
    pub accepted: Vec<String>,
    /// The names of notes that fail the test.
    pub forbidden: Vec<String>,
    /// Pauses shorter than this must do no damage, and longer ones may; `None` if nothing is stated.
    pub floor: Option<Span>,
}

impl Policy {
    /// Whether damage or a note with these names fails the test. `margin` is the longest pause that is known to be
    /// harmless; `None` unless the damage needs a pause.
    pub fn fails<'a>(
        &self,
        mut names: impl Iterator<Item = &'a String>,
        is_damage: bool,
        margin: Option<Span>,
    ) -> bool {
        let mut is_in = |list: &[String]| names.any(|name| list.iter().any(|entry| covers(entry, name)));
        match margin.zip(self.floor) {
            _ if !is_damage => is_in(&self.forbidden),
            Some((margin, floor)) => margin < floor || margin == Span::ZERO,
            None => !is_in(&self.accepted),
        }
    }
}

/// Whether an entry of a list is the name of a finding, or its part before the colon.
pub fn covers(entry: &str, finding: &str) -> bool {
    entry == finding || finding.split(':').next() == Some(entry)
}
