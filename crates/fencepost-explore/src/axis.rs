//! The quantities along which a margin is measured: sizes of faults, and settings.

use crate::search::{NamedPlaces, SearchTarget};
use fencepost_model::{
    Assumption, ClientEvent, Direction, EventKind, Fault, Instant, PacketFault, Placement, Plan,
    PlannedFault, PointKind, ProcessRole, SettingValue, Span, Split, Target,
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

    /// Lists every way to inject a fault of size `value` into the fault-free run. With `only_client`, only
    /// points that involve this client are used.
    #[doc(hidden)]
    pub fn placements(
        self,
        baseline: &Plan,
        run: &RunResult,
        only_client: Option<&str>,
        value: u64,
    ) -> Vec<Vec<PlannedFault>> {
        let all = NamedPlaces::of(run);
        let places = match only_client {
            Some(client) => all.involving(client).after_first_election(run),
            None => all,
        };
        let one = |place, what| numbered(1, &place, [what]);
        let servers = at_servers(&places, run);
        match self {
            Axis::PauseHold | Axis::SuspendHold | Axis::CutHold | Axis::RefusedHold => {
                let faults = |place, who: &str| match self {
                    Axis::CutHold => cut_off(baseline, &place, who, Span(value)),
                    Axis::RefusedHold => all_down(run, &place, value),
                    _ => one(place, pause_or_suspend(self, who, Span(value))),
                };
                let points = places.points().filter(|place| place.role == ProcessRole::Client);
                let at_points = points.map(|place| faults(place.placement(), place.process));
                let before = before_deadlines(run).into_iter();
                let before = before.filter(|(_, who)| only_client.is_none_or(|client| client == who));
                at_points.chain(before.map(|(at, who)| faults(Placement::At(at), &who))).collect()
            }
            Axis::DownHold => servers
                .flat_map(|(place, server)| {
                    [false, true].map(|cuts_power| one(place.clone(), down(server, value, cuts_power)))
                })
                .collect(),
            Axis::DelayBy => {
                let late = places.messages(PacketFault::Delay(Span(value)));
                late.map(|message| one(Placement::WithMessage, message)).collect()
            }
            Axis::LossCount => {
                places.messages(PacketFault::Lose).map(|first| lost_in_a_row(&first, value)).collect()
            }
            Axis::DriftPpm => drifts(baseline, value as i32),
            Axis::JumpBy => servers
                .chain(at_clients_with_clocks(&places, baseline))
                .flat_map(|(place, server)| {
                    [value as i64, -(value as i64)].map(|by| one(place.clone(), jump(server, by)))
                })
                .collect(),
            Axis::ReplicationLag if replication_lag(baseline, Span(value)).is_empty() => Vec::new(),
            // A dying primary loses what it acknowledged but did not replicate yet, so kill it at
            // every message that anybody receives.
            Axis::ReplicationLag => {
                let die = |place, primary| {
                    [replication_lag(baseline, Span(value)), vec![killed(place, primary)]].concat()
                };
                let primaries = || machines(baseline, |role| matches!(role, "store" | "node"));
                let deliveries = places.points().filter(|place| is_delivery(&place.place.what));
                deliveries.flat_map(|place| primaries().map(move |it| die(place.placement(), it))).collect()
            }
            Axis::Ttl | Axis::Renew => Vec::new(),
        }
    }

    /// The faults of this axis that a search can aim at the moments of any holder. Each has the size 1.
    pub(crate) fn aimed_faults(self, plan: &Plan) -> Vec<Fault> {
        let (who, hold) = (Target::Holder, Span(1));
        let servers =
            Target::Group(server_machines(plan).map(|name| Target::Named(name.to_owned())).collect());
        let with_data = plan.data_servers().map(|index| plan.machines[index].name.as_str());
        match self {
            Axis::PauseHold => vec![Fault::Pause { who, hold }],
            Axis::SuspendHold => vec![Fault::Suspend { who, hold }],
            Axis::DelayBy => {
                vec![Fault::Message {
                    kind: "write".to_owned(),
                    nth: 1,
                    client: None,
                    effect: PacketFault::Delay(hold),
                }]
            }
            _ if servers.members().is_empty() => Vec::new(),
            Axis::CutHold => vec![Fault::Partition {
                who,
                split: Split::Between(servers),
                direction: Direction::Both,
                hold,
            }],
            Axis::RefusedHold => vec![Fault::Kill { who: servers, restart_after: Some(hold) }],
            Axis::DownHold => {
                with_data.flat_map(|name| [down(name, 1, false), down(name, 1, true)]).collect()
            }
            Axis::JumpBy => with_data.map(|name| jump(name, 1)).collect(),
            Axis::DriftPpm | Axis::LossCount | Axis::ReplicationLag | Axis::Ttl | Axis::Renew => Vec::new(),
        }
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

fn server_processes(run: &RunResult) -> impl Iterator<Item = &str> {
    let servers = run.roster.processes.iter().filter(|process| process.role == ProcessRole::Server);
    servers.map(|process| &*process.name)
}

fn is_delivery(what: &FaultPlaceKind) -> bool {
    matches!(what, FaultPlaceKind::Point { kind: PointKind::Deliver, .. })
}

fn pause_or_suspend(axis: Axis, who: &str, hold: Span) -> Fault {
    let who = Target::Named(who.to_owned());
    if axis == Axis::PauseHold { Fault::Pause { who, hold } } else { Fault::Suspend { who, hold } }
}

/// Cuts a client off from every server of the lock.
fn cut_off(baseline: &Plan, place: &Placement, who: &str, hold: Span) -> Vec<PlannedFault> {
    let cut = |server: &str| Fault::Partition {
        who: Target::Named(who.to_owned()),
        split: Split::Between(Target::Named(server.to_owned())),
        direction: Direction::Both,
        hold,
    };
    numbered(1, place, server_machines(baseline).map(cut))
}

/// The points at which to inject a server fault, each with the server to hit: whenever that server or a
/// client receives a message. Deliveries to clients matter because they trigger the client's next step.
fn at_servers<'a>(
    places: &'a NamedPlaces<'a>,
    run: &'a RunResult,
) -> impl Iterator<Item = (Placement, &'a str)> {
    places.points().filter(|place| is_delivery(&place.place.what)).flat_map(move |place| {
        let servers: Vec<&str> = match place.role {
            ProcessRole::Server => vec![place.process],
            ProcessRole::Client => server_processes(run).collect(),
            _ => Vec::new(),
        };
        servers.into_iter().map(move |server| (place.placement(), server))
    })
}

/// The points at which to make a client's clock jump, each with the client's name. Empty unless the clients'
/// wall clocks decide when a lease ends.
fn at_clients_with_clocks<'a>(
    places: &'a NamedPlaces<'a>,
    baseline: &Plan,
) -> impl Iterator<Item = (Placement, &'a str)> {
    let clients_decide_expiry =
        matches!(baseline.variant.settings.get("clock"), Some(SettingValue::Word(word)) if word == "client");
    let in_clients =
        places.points().filter(move |place| clients_decide_expiry && place.role == ProcessRole::Client);
    in_clients.map(|place| (place.placement(), place.process))
}

/// Kills all servers and restarts them together. Their machines refuse connections in between.
fn all_down(run: &RunResult, place: &Placement, hold: u64) -> Vec<PlannedFault> {
    numbered(1, place, server_processes(run).map(|server| down(server, hold, false)))
}

/// A clock drift that lasts until all faults end.
pub(crate) fn drift(who: &str, ppm: i32) -> Fault {
    Fault::Drift { who: Target::Named(who.to_owned()), ppm, hold: None }
}

fn jump(who: &str, by: i64) -> Fault {
    Fault::Jump { who: Target::Named(who.to_owned()), by }
}

fn down(who: &str, hold: u64, cuts_power: bool) -> Fault {
    let (who, restart_after) = (Target::Named(who.to_owned()), Some(Span(hold)));
    if cuts_power { Fault::PowerCut { who, restart_after } } else { Fault::Kill { who, restart_after } }
}

/// The times just before each holder's deadline, where a pause does most harm, with the holder's process.
fn before_deadlines(run: &RunResult) -> Vec<(Span, String)> {
    let tenures = fencepost_check::Timeline::of(&run.roster, &run.history).tenures;
    let deadlines = run.history.iter().filter_map(|event| match &event.kind {
        EventKind::Client(ClientEvent::DeadlineReached { tenure }) => Some((event.at, *tenure)),
        _ => None,
    });
    let before = |at: Instant| Span(at.since(Instant::START).0.saturating_sub(1_000));
    deadlines
        .filter_map(|(at, tenure)| Some((before(at), tenures.get(&tenure)?.owner)))
        .map(|(at, owner)| (at, run.roster.process(run.roster.process_of(owner)).to_owned()))
        .collect()
}

/// The clock drifts to try: for each single machine, all clients and all servers, both fast and slow.
fn drifts(baseline: &Plan, ppm: i32) -> Vec<Vec<PlannedFault>> {
    let clients: Vec<&str> = machines(baseline, |role| role == "client").collect();
    let servers: Vec<&str> = server_machines(baseline).collect();
    let alone = clients.iter().chain(&servers).map(|name| vec![*name]);
    let groups = alone.chain([clients.clone(), servers.clone()]);
    let all_drift = |group: &[&str], ppm| {
        numbered(1, &Placement::At(Span::ZERO), group.iter().map(|who| drift(who, ppm)))
    };
    groups.flat_map(|group| [all_drift(&group, ppm), all_drift(&group, -ppm)]).collect()
}

/// Given a fault that loses one message, plans the loss of `count` consecutive messages of that kind,
/// starting with it.
fn lost_in_a_row(first: &Fault, count: u64) -> Vec<PlannedFault> {
    let later = |by: u64| {
        let mut fault = first.clone();
        if let Fault::Message { nth, .. } = &mut fault {
            *nth += by as u32;
        }
        fault
    };
    numbered(1, &Placement::WithMessage, (0..count).map(later))
}

/// Delays everything that is sent to replicas, for the whole run.
fn replication_lag(baseline: &Plan, by: Span) -> Vec<PlannedFault> {
    let (direction, hold) = (Direction::To, baseline.length);
    let delay = |replica: &str| Fault::Delay { who: Target::Named(replica.to_owned()), by, direction, hold };
    numbered(2, &Placement::At(Span::ZERO), machines(baseline, |role| role == "replica").map(delay))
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
