//! The quantities along which a margin is measured: sizes of faults, and settings.

use crate::search::{NamedPlaces, SearchTarget};
use fencepost_model::{
    Assumption, Direction, Fault, PacketFault, Placement, Plan, PlannedFault, PointKind, ProcessRole,
    SettingValue, Span, Split, Target,
};
use fencepost_sim::{FaultPlaceKind, RunResult};
use std::fmt;

fencepost_model::named! {
    /// The fault size or lock setting that `fencepost margin` varies.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Axis {
        /// how long a client is paused; tried at each of its steps and just before each deadline
        PauseHold = "pause.hold",
        /// how long a client's machine sleeps; tried at each client step and just before each deadline
        SuspendHold = "suspend.hold",
        /// how long a client is cut off from all lock servers; tried at each of its steps and just before
        /// each deadline
        CutHold = "cut.hold",
        /// how long all lock servers refuse connections; tried at each client step and just before each
        /// deadline
        RefusedHold = "refused.hold",
        /// how long a server is down after a kill or a power cut; tried whenever it or a client receives a
        /// message
        DownHold = "down.hold",
        /// how long one message is delayed; tried for each message in turn
        DelayBy = "delay.by",
        /// how fast or slow a clock runs; tried on each machine, on all clients and on all servers
        DriftPpm = "drift.ppm",
        /// how far a server's wall clock jumps ahead or back; tried whenever it or a client receives a
        /// message
        JumpBy = "jump.by",
        /// how many messages of one kind are lost in a row; tried starting from each message
        LossCount = "loss.count",
        /// how far replicas lag when the primary dies; tried whenever any process receives a message
        ReplicationLag = "replication.lag",
        /// the lease length (setting `ttl`); each value is tested with one fault of a fixed size
        Ttl = "ttl",
        /// the renewal interval (setting `renew`); each value is tested with one fault of a fixed size
        Renew = "renew",
    }
}

impl Axis {
    /// The assumption that a fault of this kind exceeds; `None` for settings.
    pub const fn assumption(self) -> Option<Assumption> {
        match self {
            Axis::PauseHold => Some(Assumption::BoundedPause),
            Axis::SuspendHold => Some(Assumption::MonotonicCountsSuspension),
            Axis::CutHold | Axis::RefusedHold => Some(Assumption::RenewalsGetThrough),
            Axis::DownHold => Some(Assumption::DurableNodes),
            Axis::DelayBy => Some(Assumption::BoundedDelay),
            Axis::DriftPpm => Some(Assumption::BoundedDrift),
            Axis::JumpBy => Some(Assumption::NoWallStep),
            Axis::LossCount => Some(Assumption::NoLossOrDuplicate),
            Axis::ReplicationLag => Some(Assumption::SynchronousReplication),
            Axis::Ttl | Axis::Renew => None,
        }
    }

    /// The setting that is varied; `None` if the axis is a kind of fault.
    pub const fn setting(self) -> Option<&'static str> {
        match self {
            Axis::Ttl => Some("ttl"),
            Axis::Renew => Some("renew"),
            _ => None,
        }
    }

    /// Whether the values are times, in nanoseconds. Otherwise they are plain numbers.
    pub const fn is_time(self) -> bool {
        !matches!(self, Axis::DriftPpm | Axis::LossCount)
    }

    pub fn format_value(self, value: u64) -> String {
        match self {
            Axis::DriftPpm => format!("{value} ppm"),
            Axis::LossCount => value.to_string(),
            _ => Span(value).to_string(),
        }
    }

    /// Returns the search target with this axis's setting at `value`; unchanged if the axis is a kind of
    /// fault.
    pub(crate) fn with_setting_at<'a>(self, target: &SearchTarget<'a>, value: u64) -> SearchTarget<'a> {
        let mut settings = target.variant.settings.clone();
        if let Some(name) = self.setting() {
            settings.set(name, SettingValue::Span(Span(value)));
        }
        target.with_settings(settings)
    }

    /// The faults of this axis, one for each target and direction. Each has the size 1, and `holder` stands for the
    /// client whose tenure is struck.
    pub(crate) fn faults(self, plan: &Plan) -> Vec<Fault> {
        let (who, hold) = (Target::Holder, Span(1));
        let servers = group(server_machines(plan));
        let with_data = plan.data_servers().map(|index| plan.machines[index].name.as_str());
        let message = |effect| Fault::Message { kind: "write".to_owned(), nth: 1, client: None, effect };
        match self {
            Axis::PauseHold => vec![Fault::Pause { who, hold }],
            Axis::SuspendHold => vec![Fault::Suspend { who, hold }],
            Axis::DelayBy => vec![message(PacketFault::Delay(hold))],
            Axis::LossCount => vec![message(PacketFault::Lose)],
            Axis::DriftPpm => {
                let alone = machines(plan, |role| role == "client").take(2).chain(server_machines(plan));
                let all =
                    alone.map(named).chain([Target::Clients, servers]).filter(|it| !it.members().is_empty());
                all.flat_map(|who| {
                    [1, -1].map(|ppm| Fault::Drift { who: who.clone(), ppm, hold: None, opposed: false })
                })
                .collect()
            }
            _ if servers.members().is_empty() => Vec::new(),
            Axis::CutHold => {
                vec![Fault::Partition {
                    who,
                    split: Split::Between(servers),
                    direction: Direction::Both,
                    hold,
                }]
            }
            Axis::RefusedHold => vec![Fault::Kill { who: servers, restart_after: Some(hold) }],
            Axis::DownHold => {
                let restart_after = Some(hold);
                let both = |who: Target| {
                    [Fault::Kill { who: who.clone(), restart_after }, Fault::PowerCut { who, restart_after }]
                };
                with_data.map(named).flat_map(both).collect()
            }
            Axis::JumpBy => {
                let clients_decide_expiry = matches!(plan.variant.settings.get("clock"), Some(SettingValue::Word(word)) if word == "client");
                let clients =
                    machines(plan, |role| role == "client").take(2).filter(|_| clients_decide_expiry);
                let all = with_data.chain(clients).map(named);
                all.flat_map(|who| [1, -1].map(|by| Fault::Jump { who: who.clone(), by })).collect()
            }
            // A dying primary loses what it has acknowledged but not replicated.
            Axis::ReplicationLag if !self.background(plan).is_empty() => {
                let primaries = machines(plan, |role| matches!(role, "store" | "node"));
                primaries.map(|name| Fault::Kill { who: named(name), restart_after: None }).collect()
            }
            Axis::ReplicationLag | Axis::Ttl | Axis::Renew => Vec::new(),
        }
    }

    /// The faults of this axis that last for the whole run: for a lag, a delay of all that is sent to replicas.
    pub(crate) fn background(self, plan: &Plan) -> Vec<PlannedFault> {
        let who = group(machines(plan, |role| role == "replica"));
        let lags = self == Axis::ReplicationLag && !who.members().is_empty();
        let delay = Fault::Delay { who, by: Span(1), direction: Direction::To, hold: plan.length };
        numbered(0, &Placement::At(Span::ZERO), lags.then_some(delay))
    }

    /// Sets the size of every fault in the plan that this axis varies. Returns `false` if there is nothing to
    /// vary.
    #[doc(hidden)]
    pub fn resize(self, plan: &mut Plan, value: u64) -> bool {
        let mut resized = self.setting().is_some();
        for fault in &mut plan.faults {
            match (self, &mut fault.what) {
                (Axis::PauseHold, Fault::Pause { hold, .. })
                | (Axis::SuspendHold, Fault::Suspend { hold, .. })
                | (Axis::CutHold, Fault::Partition { hold, .. }) => *hold = Span(value),
                (
                    Axis::DownHold,
                    Fault::Kill { restart_after, .. } | Fault::PowerCut { restart_after, .. },
                ) => *restart_after = Some(Span(value)),
                (Axis::DelayBy | Axis::ReplicationLag, Fault::Delay { by, .. }) => *by = Span(value),
                (Axis::DelayBy, Fault::Message { effect: PacketFault::Delay(by), .. }) => *by = Span(value),
                (Axis::DriftPpm, Fault::Drift { ppm, .. }) => *ppm = value as i32 * ppm.signum(),
                (Axis::JumpBy, Fault::Jump { by, .. }) => *by = value as i64 * by.signum(),
                _ => continue,
            }
            resized = true;
        }
        resized
    }
}

impl fmt::Display for Axis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

/// Plans faults that all begin at `place`. Their names are consecutive numbers, starting at `first`.
pub fn numbered(first: u64, place: &Placement, faults: impl IntoIterator<Item = Fault>) -> Vec<PlannedFault> {
    let plan =
        |(number, what): (u64, Fault)| PlannedFault { name: number.to_string(), place: place.clone(), what };
    (first..).zip(faults).map(plan).collect()
}

/// The names of the machines whose role satisfies `has_role`.
fn machines(plan: &Plan, has_role: fn(&str) -> bool) -> impl Iterator<Item = &str> {
    plan.machines.iter().filter(move |machine| has_role(&machine.role)).map(|machine| machine.name.as_str())
}

/// The names of the machines that run the lock's servers.
pub(crate) fn server_machines(plan: &Plan) -> impl Iterator<Item = &str> {
    machines(plan, |role| !matches!(role, "client" | "resource"))
}

fn named(name: &str) -> Target {
    Target::Named(name.to_owned())
}

fn group<'a>(names: impl Iterator<Item = &'a str>) -> Target {
    Target::Group(names.map(named).collect())
}

fn is_delivery(what: &FaultPlaceKind) -> bool {
    matches!(what, FaultPlaceKind::Point { kind: PointKind::Deliver, .. })
}

/// A clock drift that lasts until all faults end.
pub(crate) fn drift(who: &str, ppm: i32) -> Fault {
    Fault::Drift { who: Target::Named(who.to_owned()), ppm, hold: None, opposed: false }
}

/// Given a fault that loses one message, plans the loss of `count` consecutive messages of that kind,
/// starting with it.
pub(crate) fn lost_in_a_row(first: &PlannedFault, count: u64) -> Vec<PlannedFault> {
    let later = |by: u64| {
        let mut fault = PlannedFault { name: format!("1.{}", by + 1), ..first.clone() };
        if let Fault::Message { nth, .. } = &mut fault.what {
            *nth += by as u32;
        }
        fault
    };
    (0..count).map(later).collect()
}

/// One fault for each message that a server receives, which kills that server permanently.
pub(crate) fn deaths(run: &RunResult) -> Vec<PlannedFault> {
    let places = NamedPlaces::of(run);
    let handed =
        places.points().filter(|place| place.role == ProcessRole::Server && is_delivery(&place.place.what));
    handed.map(|place| killed(place.placement(), place.process)).collect()
}

fn killed(place: Placement, who: &str) -> PlannedFault {
    let what = Fault::Kill { who: Target::Named(who.to_owned()), restart_after: None };
    PlannedFault { name: "0".to_owned(), place, what }
}
