//! The finite list of faults (deviations) that a search can inject at a point of a run.

use super::SearchTarget;
use super::named_places::NamedPlace;
use fencepost_model::{
    Fault, FaultKind, PacketFault, Placement, PlannedFault, PointKind, ProcessRole, Span, Target,
};
use fencepost_sim::FaultPlaceKind;
use std::fmt;

fencepost_model::named! {
    /// A kind of fault that a search can inject. Each variant's doc comment lists the choices that are tried,
    /// and is printed after its name.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Deviation {
        /// a message is late: past the next timer, the lease, or the run
        Lateness = "lateness",
        /// a message arrives just after the receiver's next message
        Order = "order",
        /// one message is lost
        Loss = "loss",
        /// one datagram is delivered twice
        Doubling = "doubling",
        /// a process is paused past a renewal, or past the lease
        Pause = "pause",
        /// a machine sleeps past the lease
        Suspension = "suspension",
        /// a process is killed, and restarts after 10 ms or never
        Kill = "kill",
        /// a machine loses power, and restarts after 10 ms or never
        PowerCut = "power-cut",
        /// a wall clock jumps ahead or back by more than the lease
        Jump = "jump",
        /// the store is put under memory pressure once, and may evict
        Eviction = "eviction",
        /// an owner cancels its pending acquire
        Cancel = "cancel",
        /// a clock runs 10 % fast or slow from its process's first step on
        Drift = "drift",
        /// a holder's work hangs to the end of the run
        Hang = "hang",
    }
}

/// The deviations that a search tries if the scenario file has this kind of fault.
const fn deviations_for(kind: FaultKind) -> &'static [Deviation] {
    use Deviation::*;
    match kind {
        FaultKind::Kill | FaultKind::Restart => &[Kill],
        FaultKind::DiskError | FaultKind::Corrupt | FaultKind::Wipe | FaultKind::PowerCut => &[PowerCut],
        FaultKind::Pause => &[Pause],
        FaultKind::Suspend => &[Suspension],
        FaultKind::Partition | FaultKind::Flap => &[Lateness, Loss],
        FaultKind::Delay => &[Lateness, Order],
        FaultKind::Skew | FaultKind::Jump => &[Jump],
        FaultKind::Drift => &[Drift],
        FaultKind::Stall => &[Lateness],
        FaultKind::Evict => &[Eviction],
        FaultKind::Cancel => &[Cancel],
        FaultKind::Loss => &[Loss],
        FaultKind::Duplicate => &[Doubling],
        FaultKind::Reorder => &[Order],
        FaultKind::Message => &[Lateness, Order, Loss, Doubling],
        FaultKind::Hang => &[Hang],
        // Operations stay as the file has them. The search varies the timing around them.
        fencepost_model::any_operation_kind!() => &[Lateness, Order],
    }
}

impl fmt::Display for Deviation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

/// The clock drift to inject, in parts per million.
const DRIFT_PPM: i32 = 100_000;
/// The downtime of a process that restarts quickly, rather than staying down until the end of the run.
const QUICK_RESTART: Span = Span::from_millis(10);

/// The kinds of faults that a search tries, with durations that suit one lock variant.
#[derive(Clone, Debug)]
pub struct Menu {
    kinds: Vec<Deviation>,
    past_renewal: Span,
    past_lease: Span,
    to_end: Span,
}

impl Menu {
    /// Selects the faults to try on a search target. If `kinds` is empty, uses the kinds in the scenario, or
    /// all but `hang` if the scenario has no faults.
    pub fn of(target: &SearchTarget<'_>, kinds: &[Deviation]) -> Menu {
        let named = target.scenario.fault_kinds();
        let asked = Deviation::ALL.iter().filter(|(deviation, ..)| match kinds {
            [] => {
                (named.is_empty() && *deviation != Deviation::Hang)
                    || named.iter().any(|kind| deviations_for(*kind).contains(deviation))
            }
            kinds => kinds.contains(deviation),
        });
        let baseline = target.fault_free_plan(0);
        // Make faults clearly outlast the lease or renewal interval, because clock errors and message delays
        // could hide a small excess.
        let beyond = |span: Span| span + Span(span.0 / 8) + Span(baseline.network.longest_latency().0 * 2);
        Menu {
            kinds: asked.map(|(deviation, ..)| *deviation).collect(),
            past_renewal: beyond(target.renewal()),
            past_lease: beyond(target.lease()),
            to_end: baseline.length,
        }
    }

    /// The names of the kinds of fault on the menu.
    pub(super) fn words(&self) -> Vec<&'static str> {
        let on = Deviation::ALL.iter().filter(|(deviation, ..)| self.kinds.contains(deviation));
        on.map(|(_, word, _)| *word).collect()
    }

    pub fn lines(&self) -> Vec<String> {
        let on = Deviation::ALL.iter().filter(|(deviation, ..)| self.kinds.contains(deviation));
        let mut lines: Vec<String> = on.map(|(_, word, choices)| format!("{word} {{{choices}}}")).collect();
        let (renewal, lease, end) = (self.past_renewal, self.past_lease, self.to_end);
        lines.push(format!("past a renewal: {renewal}; past the lease: {lease}; to the end: {end}"));
        lines
    }

    /// Every fault that can be injected at this point, in a fixed order.
    pub fn at(&self, place: &NamedPlace<'_>) -> Vec<(Deviation, PlannedFault)> {
        let mut choices = Vec::new();
        match &place.place.what {
            FaultPlaceKind::Point { kind, .. } => self.at_point(place, *kind, &mut choices),
            FaultPlaceKind::Sent { .. } => self.of_message(place, &mut choices),
        }
        choices.retain(|(deviation, _)| self.kinds.contains(deviation));
        choices
    }

    fn at_point(
        &self,
        place: &NamedPlace<'_>,
        kind: PointKind,
        choices: &mut Vec<(Deviation, PlannedFault)>,
    ) {
        let who = || Target::Named(place.process.to_owned());
        let mut add = |deviation, what| {
            choices.push((deviation, PlannedFault { name: String::new(), place: place.placement(), what }));
        };
        let pauses = [self.past_renewal, self.past_lease];
        pauses.into_iter().for_each(|hold| add(Deviation::Pause, Fault::Pause { who: who(), hold }));
        let jumps = |add: &mut dyn FnMut(Deviation, Fault)| {
            for by in [self.past_lease.0 as i64, -(self.past_lease.0 as i64)] {
                add(Deviation::Jump, Fault::Jump { who: who(), by });
            }
        };
        if place.role == ProcessRole::Resource {
            return;
        }
        let is_server = place.role == ProcessRole::Server;
        let first = if is_server { PointKind::Deliver } else { PointKind::ClockRead };
        if place.is_first && kind == first {
            for ppm in [DRIFT_PPM, -DRIFT_PPM] {
                add(Deviation::Drift, Fault::Drift { who: who(), ppm, hold: None, opposed: false });
            }
        }
        // Step a clock only where it is about to be read: at a client's clock read, or when a server receives
        // a message.
        if kind == PointKind::ClockRead || (is_server && kind == PointKind::Deliver) {
            jumps(&mut add);
        }
        if matches!(kind, PointKind::ClockRead | PointKind::Wake) {
            return;
        }
        add(Deviation::Suspension, Fault::Suspend { who: who(), hold: self.past_lease });
        for restart_after in [Some(QUICK_RESTART), None] {
            add(Deviation::Kill, Fault::Kill { who: who(), restart_after });
            add(Deviation::PowerCut, Fault::PowerCut { who: who(), restart_after });
        }
        if !is_server && kind == PointKind::Deliver {
            add(Deviation::Hang, Fault::Hang { who: who(), hold: self.to_end, background: false });
        }
        if is_server && kind == PointKind::Deliver {
            add(Deviation::Eviction, Fault::Evict { who: who() });
        }
        if let (PointKind::Deliver, Some(owner)) = (kind, place.owner) {
            add(Deviation::Cancel, Fault::Cancel { who: Target::Named(owner.to_owned()) });
        }
    }

    fn of_message(&self, place: &NamedPlace<'_>, choices: &mut Vec<(Deviation, PlannedFault)>) {
        let FaultPlaceKind::Sent { label, is_datagram, next_timer, .. } = place.place.what else { return };
        let mut add = |deviation, effect| {
            let (kind, client) = (label.to_owned(), place.client.map(str::to_owned));
            let what = Fault::Message { kind, nth: place.nth, client, effect };
            let fault = PlannedFault { name: String::new(), place: Placement::WithMessage, what };
            choices.push((deviation, fault));
        };
        let past_timer = next_timer.map(|due| due + Span::from_micros(1)).filter(|due| *due < self.to_end);
        for by in past_timer.into_iter().chain([self.past_lease, self.to_end]) {
            add(Deviation::Lateness, PacketFault::Delay(by));
        }
        if let Some(by) = place.past_neighbour {
            add(Deviation::Order, PacketFault::Delay(by));
        }
        add(Deviation::Loss, PacketFault::Lose);
        if is_datagram {
            add(Deviation::Doubling, PacketFault::Duplicate);
        }
    }
}
