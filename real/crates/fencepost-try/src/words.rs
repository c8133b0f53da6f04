//! Short texts that all reports share: names of copies, and times.

pub use fencepost_findings::words::{copy_name, shorten, time};
use fencepost_model::Span;

/// Rounds a measured lease to the value that the program has probably set. The store counts whole
/// milliseconds, and in real time a few of them pass before it is asked.
pub fn round_lease(lease: Span) -> Span {
    let millis = (lease.0 + 500_000) / 1_000_000;
    let named = (millis + 50) / 100 * 100;
    Span::from_millis(if named > 0 && named.abs_diff(millis) <= 10 { named } else { millis })
}
