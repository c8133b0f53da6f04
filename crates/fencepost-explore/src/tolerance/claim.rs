//! The statement that an attack tries to refute.

use super::question::Wanted;
use super::sizes::Sizes;
use fencepost_model::{FaultKind, Span, property_name};
use std::collections::BTreeSet;

/// An overrun can move a margin noticeably if it exceeds the margin divided by this.
pub(super) const NOTICEABLE: u64 = 33;
/// A margin has two digits, so one step can move it by itself divided by this.
const LARGEST_STEP: u64 = 10;

/// "No run with such faults does this harm."
#[derive(Clone, Copy)]
pub(super) struct Claim<'h> {
    pub harm: Wanted<'h>,
    /// The ranges of the faults that `margin` does not limit.
    pub sizes: Sizes,
    /// `None` if the claim covers all of the scenario's faults.
    pub margin: Option<Margin>,
}

/// The harm needs this many faults of one kind, and a size beyond the safe ones.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Margin {
    pub kind: FaultKind,
    pub faults: usize,
    /// `None` if no size is safe for that many faults.
    pub safe: Option<SafeSizes>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct SafeSizes {
    /// The one next to a failing size.
    pub edge: u64,
    /// The one furthest from it. For a crash that has to be short, it is the larger.
    pub far: u64,
}

/// A claim that has survived its attack.
pub(super) struct Upheld {
    properties: BTreeSet<&'static str>,
    sizes: Sizes,
    margin: Option<Margin>,
    pub is_approximate: bool,
}

impl Upheld {
    pub fn of(claim: &Claim<'_>, is_approximate: bool) -> Upheld {
        Upheld { properties: claim.properties(), sizes: claim.sizes, margin: claim.margin, is_approximate }
    }

    pub fn implies(&self, claim: &Claim<'_>) -> bool {
        let is_same_margin = self.margin.is_some() && self.margin == claim.margin;
        is_same_margin && self.sizes == claim.sizes && claim.properties().is_subset(&self.properties)
    }
}

impl Claim<'_> {
    /// Whether the claim covers no fault at all.
    pub fn is_empty(&self) -> bool {
        self.margin.is_some_and(|margin| margin.faults <= 1 && margin.safe.is_none())
    }

    /// Whether a run that does the harm with this size overshoots by far. Then a single event sets the margin, such as a
    /// retry that comes just in time, and with other luck it may come too late.
    pub fn is_cliff(&self, size: u64, overrun: Span) -> bool {
        let safe = self.margin.and_then(|margin| margin.safe);
        safe.is_some_and(|safe| overrun.0 > safe.edge.abs_diff(size) + safe.edge / LARGEST_STEP)
    }

    /// The properties that the claim is about.
    fn properties(&self) -> BTreeSet<&'static str> {
        property_name::PROPERTIES.iter().map(|(name, _)| *name).filter(|name| (self.harm)(name)).collect()
    }

    /// The least change of the margin that matters.
    pub fn noticeable(&self) -> u64 {
        self.margin.and_then(|margin| margin.safe).map_or(0, |safe| safe.edge / NOTICEABLE)
    }
}

impl Margin {
    /// Whether the other margin differs by more than the precision of the search.
    pub fn is_far_from(self, other: Margin) -> bool {
        match (self.safe, other.safe) {
            (Some(one), Some(two)) if self.faults == other.faults => {
                one.edge.abs_diff(two.edge) > one.edge / LARGEST_STEP
            }
            _ => self != other,
        }
    }
}

impl SafeSizes {
    pub fn contains(self, size: u64) -> bool {
        (self.edge.min(self.far)..=self.edge.max(self.far)).contains(&size)
    }
}
