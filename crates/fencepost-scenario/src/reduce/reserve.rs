//! Divides a time budget, such as a lease's safety margin, among the faults that consume it.

use fencepost_model::{Fault, FaultParameter, Placement, Plan, PlannedFault, Span, Target};

/// A time budget that several faults share.
pub(super) struct SharedBudget<'a> {
    pub(super) budget: Span,
    /// The maximum gap between two faults that still share the budget; `None` if all faults of a run share
    /// it.
    pub(super) reach: Option<Span>,
    /// Selects the faults that consume the budget.
    pub(super) of: &'a dyn Fn(&Plan, &PlannedFault) -> bool,
}

/// The earliest start and the latest end of a fault, in nanoseconds.
#[derive(Clone, Copy)]
struct Window {
    from: u64,
    to: u64,
}

impl SharedBudget<'_> {
    /// Gives each fault an equal part of the budget, and removes a fault whose part is zero.
    ///
    /// A fault's share is the budget divided by the number of faults within `reach` of it, including itself.
    /// So faults whose effects add up never exceed the budget together.
    pub(super) fn share(&self, plan: &mut Plan) {
        let is_charged: Vec<bool> = plan.faults.iter().map(|fault| (self.of)(plan, fault)).collect();
        if !is_charged.contains(&true) {
            return;
        }
        let windows = windows(plan, &is_charged, self.reach.unwrap_or(Span::LONGEST));
        let neighbour_counts = neighbour_counts(&windows, self.reach.unwrap_or(Span::LONGEST));
        let (mut is_charged, mut neighbour_counts) = (is_charged.into_iter(), neighbour_counts.into_iter());
        let (latency, retransmit) = (plan.network.latency.max(), plan.network.retransmit);
        plan.faults.retain_mut(|fault| {
            if is_charged.next() != Some(true) {
                return true;
            }
            let Some(parts) = neighbour_counts.next() else { return false };
            clip(&mut fault.what, Span(self.budget.0 / parts), latency, retransmit)
        });
    }
}

/// The time window in which each fault that consumes the budget may be active. A fault aimed at the lock
/// holder may start as late as the end of the run. A fault triggered by an event may start at any time.
fn windows(plan: &Plan, is_charged: &[bool], reach: Span) -> Vec<Window> {
    let end = plan.length.0;
    let window = |fault: &PlannedFault| {
        let duration = duration(&fault.what, reach);
        match &fault.place {
            Placement::At(at)
                if fault.what.target().is_none_or(|who| !who.members().contains(&Target::Holder)) =>
            {
                Window { from: at.0, to: at.0.saturating_add(duration) }
            }
            Placement::At(at) => Window { from: at.0, to: end.max(at.0).saturating_add(duration) },
            _ => Window { from: 0, to: u64::MAX },
        }
    };
    let drawn = plan.faults.iter().zip(is_charged).filter(|(_, charged)| **charged);
    let mut windows: Vec<Window> = drawn.clone().map(|(fault, _)| window(fault)).collect();
    let waits = |fault: &PlannedFault| match (&fault.place, &fault.what) {
        (Placement::At(at), Fault::Pause { who: Target::Holder, .. }) => Some(at.0),
        _ => None,
    };
    let waiting: Vec<Option<u64>> = drawn.map(|(fault, _)| waits(fault)).collect();
    for (window, at) in windows.iter_mut().zip(&waiting) {
        // A pause aimed at the holder may start late, because it waits until somebody holds the lock. End its
        // window soon after the next such pause is due. If both pauses were still waiting then, they would
        // start together, so their durations would overlap rather than add up.
        let next = at.and_then(|at| waiting.iter().flatten().filter(|other| **other > at).min());
        if let Some(next) = next {
            window.to = window.to.min(next.saturating_add(reach.0));
        }
    }
    windows
}

/// The duration of a fault in nanoseconds. A duration that will later be shortened to fit the time budget is
/// capped at `reach`.
fn duration(fault: &Fault, reach: Span) -> u64 {
    let hold = fault.clone().parameter_mut("hold").and_then(FaultParameter::amount).unwrap_or(0);
    if fault.facts().size == Some("hold") { hold.min(reach.0) } else { hold }
}

/// For each fault's time window, counts the windows at most `reach` away from it, including itself.
fn neighbour_counts(windows: &[Window], reach: Span) -> Vec<u64> {
    let sorted = |of: fn(&Window) -> u64| {
        let mut ends: Vec<u64> = windows.iter().map(of).collect();
        ends.sort_unstable();
        ends
    };
    let (froms, tos) = (sorted(|window| window.from), sorted(|window| window.to));
    let neighbours = |window: &Window| {
        let over_before = tos.partition_point(|to| to.saturating_add(reach.0) < window.from);
        let begun = froms.partition_point(|from| *from <= window.to.saturating_add(reach.0));
        (begun - over_before) as u64
    };
    windows.iter().map(neighbours).collect()
}

/// Shortens a fault to fit `part`, its share of the time budget. Returns `false` if nothing is left of it.
fn clip(fault: &mut Fault, part: Span, latency: Span, retransmit: Span) -> bool {
    match fault {
        // A message that was cut off arrives with the sender's next retransmission, and the gap
        // between retransmissions doubles. So it can be late by twice the length of the partition.
        Fault::Partition { hold, .. } | Fault::Flap { hold, .. } => {
            let tries = Span(part.saturating_sub(retransmit).0 / 2);
            lower(hold, tries.saturating_sub(latency))
        }
        // Budget for the fault's duration plus one slow disk sync, which may start just before the fault
        // ends.
        Fault::Stall { slower: Some(slower), hold, .. } => {
            lower(slower, Span(part.0 / 2)) && lower(hold, part.saturating_sub(*slower))
        }
        _ => fault.size_mut().and_then(FaultParameter::time).is_some_and(|size| lower(size, part)),
    }
}

fn lower(value: &mut Span, most: Span) -> bool {
    *value = (*value).min(most);
    *value > Span::ZERO
}
