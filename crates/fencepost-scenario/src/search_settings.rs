//! The settings of the search for margins.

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
}
