//! The znode names of a read-write lock. Curator marks them with `__READ__` or `__WRIT__`, and a downgrade
//! reuses the write znode's sequence number. The model encodes mode and downgrade in two bits of the znode's
//! id.

use fencepost_model::Mode;

pub(super) const READER: u64 = 1;
/// The id bit that marks a downgrading writer's read znode. It sorts first in the queue, whatever its
/// sequence number.
pub(super) const DOWNGRADED: u64 = 2;

/// The mode of the node with this name, and whether it comes from a downgrade.
pub(super) fn mode_and_downgrade(name: &str) -> (Mode, bool) {
    let digits = name.rsplit_once("_c_").and_then(|(_, rest)| rest.split('-').next());
    let id = digits
        .and_then(|digits| u64::from_str_radix(digits, 16).ok())
        .expect("the name of a node has its id");
    (if id & READER == 0 { Mode::Exclusive } else { Mode::Shared }, id & DOWNGRADED != 0)
}
