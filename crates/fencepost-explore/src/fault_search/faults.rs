//! The faults that a search may use, with the ranges of their sizes.
//!
//! Kinds and targets are those that the scenario draws, and a run has no more of them than the scenario's runs. Only the
//! times are free, and only of faults that `at` or `every` places: one that waits for an event or a message stays there.

use super::attempt::{SHARES, Size, share_of};
use fencepost_model::{Fault, FaultKind, FaultParameter, Placement, PlannedFault, Span};
use fencepost_scenario::PlanSeries;
use fencepost_sweep::signed_size;
use std::collections::BTreeMap;

/// The number of seeds whose targets are collected.
const SEEDS: u64 = 32;
/// The number of targets that are kept for each fault of the file and direction.
const TARGETS: usize = 8;

/// A fault with the range of its size.
#[derive(Clone)]
pub(super) struct RangedFault {
    /// The fault at the harsh end of all its ranges.
    pub harsh: PlannedFault,
    /// The mild end and the harsh one. A crash is the harsher the sooner its victim is back, because leases that it has
    /// forgotten are still running then.
    pub range: (u64, u64),
}

pub(super) struct WrittenFault {
    pub kind: FaultKind,
    /// Its largest number in one run.
    pub most: usize,
    /// The shortest time between two of them. One target is struck only as often in a tenure as that fits into a lease.
    pub gap: Span,
}

#[derive(Default)]
pub(super) struct Faults {
    pub movable: Vec<RangedFault>,
    /// The indices of the movable faults that differ only in their targets.
    pub groups: Vec<Vec<usize>>,
    /// Each `[[fault]]` that has a target in this lock, by its number.
    pub written: BTreeMap<String, WrittenFault>,
}

impl Faults {
    pub fn of(series: &mut PlanSeries<'_>) -> Faults {
        let mut faults = Faults::default();
        for seed in 0..SEEDS {
            let extremes = series.extreme_faults(seed);
            for same in series.draw(seed).faults.chunk_by(|one, next| origin(one) == origin(next)) {
                let gaps = same.windows(2).filter_map(|pair| match (&pair[0].place, &pair[1].place) {
                    (Placement::At(one), Placement::At(next)) => Some(next.saturating_sub(*one)),
                    _ => None,
                });
                let (most, gap) = (same.len(), gaps.min().unwrap_or(Span::LONGEST));
                for fault in same.iter().filter(|fault| !fault.what.lacks_target()).take(TARGETS) {
                    let new = WrittenFault { kind: fault.what.kind(), most, gap };
                    let known = faults.written.entry(origin(fault).to_owned()).or_insert(new);
                    (known.most, known.gap) = (known.most.max(most), known.gap.min(gap));
                    if is_movable(fault) {
                        faults.add(RangedFault::of(fault, &extremes));
                    }
                }
            }
        }
        faults
    }

    pub fn add(&mut self, fault: RangedFault) {
        let key = |it: &RangedFault| {
            (origin(&it.harsh).to_owned(), it.harsh.what.kind(), is_backward(&it.harsh.what))
        };
        match self.groups.iter_mut().find(|group| key(&self.movable[group[0]]) == key(&fault)) {
            Some(group) if group.iter().any(|it| self.movable[*it].harsh.what == fault.harsh.what) => return,
            Some(group) if group.len() == TARGETS => return,
            Some(group) => group.push(self.movable.len()),
            None => self.groups.push(vec![self.movable.len()]),
        }
        self.movable.push(fault);
    }

    pub fn can_move(&self, name: &str) -> bool {
        self.movable.iter().any(|fault| origin(&fault.harsh) == name)
    }

    /// The largest number of movable faults in one run.
    pub fn most(&self) -> usize {
        self.written.iter().filter(|(name, _)| self.can_move(name)).map(|(_, written)| written.most).sum()
    }
}

impl RangedFault {
    /// `extremes` are the faults of the same seed with their smallest values, and with their largest. A clock that is
    /// behind stays behind.
    pub fn of(drawn: &PlannedFault, extremes: &[Vec<PlannedFault>; 2]) -> RangedFault {
        let [least, most] =
            extremes.each_ref().map(|all| all.iter().find(|it| it.name == drawn.name).unwrap_or(drawn));
        let is_reversed = is_backward(&drawn.what) || drawn.what.facts().size.is_none();
        let (mild, harsh) = if is_reversed { (most, least) } else { (least, most) };
        let size = |end: &PlannedFault| {
            size_of(&end.what).filter(|_| is_backward(&end.what) == is_backward(&drawn.what)).unwrap_or(0)
        };
        RangedFault { harsh: harsh.clone(), range: (size(mild), size(harsh)) }
    }
}

impl Size {
    /// The size in a range from mild to harsh. `timeouts` are in ascending order.
    pub(super) fn within(self, (mild, harsh): (u64, u64), timeouts: &[Span]) -> u64 {
        let (least, most) = (mild.min(harsh), mild.max(harsh));
        match self {
            Size::Harshest => harsh,
            Size::Mildest if mild == 0 => share_of(harsh, SHARES / 256),
            Size::Mildest => mild,
            Size::Share(share) => least + share_of(most - least, share),
            Size::Near(time) => time.0.clamp(least, most),
            Size::PastTimeout(index) => {
                let inside = timeouts.iter().map(|it| it.0).filter(|it| (least..most).contains(it));
                inside.cycle().nth(index).unwrap_or(harsh)
            }
        }
    }
}

/// The size of a fault, or else the time for which the victim of a crash stays away.
fn extent(fault: &mut Fault) -> Option<FaultParameter<'_>> {
    fault.parameter_mut(fault.facts().size.unwrap_or("restart-after"))
}

fn size_of(fault: &Fault) -> Option<u64> {
    extent(&mut fault.clone())?.amount()
}

pub(super) fn resize(fault: &mut Fault, size: u64) {
    extent(fault).into_iter().for_each(|extent| extent.set_amount(size));
}

/// The sizes of the faults of one kind.
pub(crate) fn sizes_in(faults: &[PlannedFault], kind: FaultKind) -> impl Iterator<Item = u64> {
    faults.iter().filter(move |fault| fault.what.kind() == kind).filter_map(|fault| size_of(&fault.what))
}

/// The time from the beginning of a fault to the end of its last effect.
pub(super) fn duration(fault: &Fault) -> Span {
    let mut fault = fault.clone();
    fault
        .parameters_mut()
        .into_iter()
        .filter_map(|(_, it)| it.time().copied())
        .fold(Span::ZERO, |sum, time| sum + time)
}

pub(super) fn is_movable(fault: &PlannedFault) -> bool {
    matches!(fault.place, Placement::At(_)) && fault.what.kind() != FaultKind::Skew
}

/// The number of the `[[fault]]` in the file from which this fault was drawn.
pub(super) fn origin(fault: &PlannedFault) -> &str {
    fault.name.split('.').next().unwrap_or_default()
}

fn is_backward(fault: &Fault) -> bool {
    signed_size(fault).is_some_and(|size| size < 0)
}
