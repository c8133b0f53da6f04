//! The settings of the search for margins.

use fencepost_model::FaultKind;

/// The kinds of fault that the search can measure beside a partition.
pub(crate) const SECOND_FAULTS: [&str; 3] = ["pause", "jump", "drift"];

/// The largest value of [`SearchSettings::effort`].
pub const MOST_EFFORT: u64 = 100;

/// The table `[search]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SearchSettings {
    /// The runs that try to refute each answer, as a multiple of the default.
    pub effort: u64,
    /// Chooses the random values of the search.
    pub seed: u64,
    /// The only kind of fault that gets a margin, beside a partition; `None` if all kinds are alike.
    pub measured: Option<FaultKind>,
}
