//! Says for how long two owners may hold the lock at once.

use super::{AdviceResult, INDENT, hazard_name, words};
use crate::width::hanging;
use fencepost_job::advise::TwoHolders;
use fencepost_scenario::Advice;

pub(super) const HEADING: &str = "How long two may hold the lock at once";

/// Each cause of two holders, with the time for which it may last.
pub(super) fn causes(advice: &Advice, advised: &AdviceResult) -> Vec<(&'static str, String)> {
    let cause = |it: TwoHolders| {
        let end = match (it.stops, advice.variant.features().loss_notice) {
            (true, _) => "sees that its lease is over",
            (false, true) => "is done, or notices the loss",
            (false, false) => "is done",
        };
        let text = match it.longest {
            Some(longest) => {
                // Round up, because it is an upper bound.
                let longest = words::value(None, longest.0.next_multiple_of(1_000_000));
                format!("up to {longest}, until the first holder {end}")
            }
            None => {
                let key = if advised.calm.hold.is_none() { "holds" } else { "pause" };
                format!("until the first holder {end}; give `{key}` for a figure")
            }
        };
        (it.hazard.map_or("long work", hazard_name), text)
    };
    advised.two_holders(advice).into_iter().map(cause).collect()
}

/// Formats the section for the terminal. Empty if no hazard lets in a second holder.
pub(super) fn describe(advice: &Advice, advised: &AdviceResult) -> String {
    let line = |(name, text): (&str, String)| format!("  {name:<12} {}\n", hanging(&text, INDENT));
    let lines: String = causes(advice, advised).into_iter().map(line).collect();
    if lines.is_empty() { lines } else { format!("\n{HEADING}\n{lines}") }
}
