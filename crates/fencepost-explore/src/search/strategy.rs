//! The trait of search strategies, which decide what plans to try and in which order.

use super::{SearchFindings, SearchTarget};
use fencepost_sweep::StopFlag;

/// A way to search, divided into numbered units of work. For the same target and options, a unit must always
/// contain the same plans. This lets threads divide the work, and a stopped search resume.
pub trait Strategy: Sync {
    /// The name of the strategy, as it is shown to users.
    fn word(&self) -> &'static str;

    /// Lines of text that tell the user which plans this strategy tries.
    fn bounds(&self) -> Vec<String>;

    /// The options that select this search, by name. A saved search continues only with equal options, so they
    /// must not contain text that may be reworded.
    fn options(&self) -> Vec<(&'static str, String)> {
        vec![("bounds", self.bounds().join("; "))]
    }

    /// The sizes that decide which plans a work unit contains. If they change, a saved search keeps its findings
    /// and starts again at the first unit.
    fn layout(&self) -> Vec<u64> {
        Vec::new()
    }

    /// The number of work units; `None` if the search is unbounded.
    fn units(&self) -> Option<u64>;

    /// Runs every plan in the work unit with this number. Returns `None` if `stop` interrupted the work.
    fn work(&self, target: &SearchTarget<'_>, unit: u64, stop: &StopFlag) -> Option<SearchFindings>;
}
