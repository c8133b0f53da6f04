//! The names of the nodes of a read-write lock. Curator writes `__READ__` or `__WRIT__` into them, and
//! after a downgrade the number of the write node, which is the first. Here two bits of the id say that.

use fencepost_model::Mode;

pub(super) const READS: u64 = 1;
/// The node sorts at the front of the queue, whatever its own number is.
pub(super) const DOWNGRADED: u64 = 2;

/// The mode of the node with this name, and whether it comes from a downgrade.
pub(super) fn of_row(name: &str) -> (Mode, bool) {
    let digits = name.rsplit_once("_c_").and_then(|(_, rest)| rest.split('-').next());
    let id = digits
        .and_then(|digits| u64::from_str_radix(digits, 16).ok())
        .expect("the name of a node has its id");
    (if id & READS == 0 { Mode::Exclusive } else { Mode::Shared }, id & DOWNGRADED != 0)
}
