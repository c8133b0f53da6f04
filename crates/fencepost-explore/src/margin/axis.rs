//! The quantities along which a margin is measured: sizes of faults, and settings.

use crate::search::{NamedPlaces, SearchTarget};
use fencepost_model::{
    Assumption, ClientEvent, Direction, EventKind, Fault, Instant, PacketFault, Placement, Plan,
    PlannedFault, PointKind, ProcessRole, SettingValue, Span, Split, Target,
};
use fencepost_sim::{FaultPlaceKind, RunResult};
use std::fmt;

fencepost_model::named! {
    /// The quantity that is varied: see [`Axis::ALL`].
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Axis {
        /// how long a client stands still, at each place and before each deadline
        PauseHold = "pause.hold",
        /// how long a client's machine sleeps, at the same places
        SuspendHold = "suspend.hold",
        /// how long a client is cut off from every server of the lock, at the same places
        CutHold = "cut.hold",
        /// how long all servers of the lock refuse connections, at the same places
        RefusedHold = "refused.hold",
        /// how long a server is down: killed and without power, at each message that it or a client is
        /// handed
        DownHold = "down.hold",
        /// by how much one message is late, each in its turn
        DelayBy = "delay.by",
        /// by how much an oscillator is off: each machine, all clients, all servers
        DriftPpm = "drift.ppm",
        /// by how much a server's wall clock is set, ahead or back, at each message that it or a client is
        /// handed
        JumpBy = "jump.by",
        /// how many messages of one kind are lost in a row, from each on
        LossCount = "loss.count",
        /// by how much replicas lag when the primary dies, at each message that anybody is handed
        ReplicationLag = "replication.lag",
        /// the setting `ttl`, against one fault of a fixed size
        Ttl = "ttl",
        /// the setting `renew`, against one fault of a fixed size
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
    pub(super) fn tuned<'a>(self, field: &SearchTarget<'a>, value: u64) -> SearchTarget<'a> {
        let mut settings = field.variant.settings.clone();
        if let Some(name) = self.setting() {
            settings.set(name, SettingValue::Span(Span(value)));
        }
        field.with_settings(settings)
    }

    /// Lists every way to inject a fault of this size into the fault-free run; `around` limits it to one client.
    pub(crate) fn placements(
        self,
        calm: &Plan,
        run: &RunResult,
        around: Option<&str>,
        value: u64,
    ) -> Vec<Vec<PlannedFault>> {
        let all = NamedPlaces::of(run);
        let places = match around {
            Some(client) => all.around(client).under_a_leader(run),
            None => all,
        };
        let one = |place, what| vec![PlannedFault { name: "1".to_owned(), place, what }];
        let servers = at_servers(&places, run);
        match self {
            Axis::PauseHold | Axis::SuspendHold | Axis::CutHold | Axis::RefusedHold => {
                let faults = |place, who: &str| match self {
                    Axis::CutHold => cut_off(calm, &place, who, Span(value)),
                    Axis::RefusedHold => all_down(run, &place, value),
                    _ => one(place, stop(self, who, Span(value))),
                };
                let points = places.points().filter(|place| place.role == ProcessRole::Client);
                let at_points = points.map(|place| faults(place.placement(), place.process));
                let before = before_deadlines(run).into_iter();
                let before = before.filter(|(_, who)| around.is_none_or(|client| client == who));
                at_points.chain(before.map(|(at, who)| faults(Placement::At(at), &who))).collect()
            }
            Axis::DownHold => servers
                .flat_map(|(place, server)| {
                    [false, true].map(|power| one(place.clone(), down(server, value, power)))
                })
                .collect(),
            Axis::DelayBy => {
                let late = |message: Fault| one(Placement::WithMessage, message);
                places.messages(PacketFault::Delay(Span(value))).map(late).collect()
            }
            Axis::LossCount => {
                let lost = |message: Fault| (0..value).map(|more| lost_after(&message, more)).collect();
                places.messages(PacketFault::Lose).map(lost).collect()
            }
            Axis::DriftPpm => drifts(calm, value as i32),
            Axis::JumpBy => servers
                .chain(at_clients_with_clocks(&places, calm))
                .flat_map(|(place, server)| {
                    [value as i64, -(value as i64)].map(|by| one(place.clone(), jump(server, by)))
                })
                .collect(),
            Axis::ReplicationLag if lag(calm, Span(value)).is_empty() => Vec::new(),
            // A dying primary loses what it acknowledged but did not replicate yet, so kill it at
            // every message that anybody receives.
            Axis::ReplicationLag => {
                let dies = primary(calm).into_iter().flat_map(|primary| {
                    let die = move |place: &Placement| {
                        [lag(calm, Span(value)), vec![killed(place.clone(), primary)]].concat()
                    };
                    let heard = places.points().filter(|place| is_handed(&place.place.what));
                    heard.map(move |place| die(&place.placement()))
                });
                dies.collect()
            }
            Axis::Ttl | Axis::Renew => Vec::new(),
        }
    }

    /// Sets the size of every fault in the plan that this axis varies. Returns `false` if there is nothing to
    /// vary.
    pub(super) fn resize(self, plan: &mut Plan, value: u64) -> bool {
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

fn is_handed_to_server(role: ProcessRole, what: &FaultPlaceKind) -> bool {
    role == ProcessRole::Server && is_handed(what)
}

fn is_handed(what: &FaultPlaceKind) -> bool {
    matches!(what, FaultPlaceKind::Point { kind: PointKind::Deliver, .. })
}

fn primary(calm: &Plan) -> Option<&str> {
    calm.machines.iter().find(|machine| machine.role == "store").map(|machine| machine.name.as_str())
}

fn stop(axis: Axis, who: &str, hold: Span) -> Fault {
    let who = Target::Named(who.to_owned());
    if axis == Axis::PauseHold { Fault::Pause { who, hold } } else { Fault::Suspend { who, hold } }
}

/// Cuts a client off from every server of the lock.
fn cut_off(calm: &Plan, place: &Placement, who: &str, hold: Span) -> Vec<PlannedFault> {
    let servers =
        calm.machines.iter().filter(|machine| !matches!(machine.role.as_str(), "client" | "resource"));
    let cut = |(nth, machine): (usize, &fencepost_model::MachinePlan)| PlannedFault {
        name: (nth + 1).to_string(),
        place: place.clone(),
        what: Fault::Partition {
            who: Target::Named(who.to_owned()),
            split: Split::Between(Target::Named(machine.name.clone())),
            direction: Direction::Both,
            hold,
        },
    };
    servers.enumerate().map(cut).collect()
}

/// Injection points for server faults: each message that the server or a client receives. The latter matter
/// because they determine an owner's next step.
fn at_servers<'a>(
    places: &'a NamedPlaces<'a>,
    run: &'a RunResult,
) -> impl Iterator<Item = (Placement, &'a str)> {
    let of_role = |role| run.cast.processes.iter().filter(move |process| process.role == role);
    places.points().filter(|place| is_handed(&place.place.what)).flat_map(move |place| {
        let meant: Vec<&str> = match place.role {
            ProcessRole::Server => vec![place.process],
            ProcessRole::Client => of_role(ProcessRole::Server).map(|process| &*process.name).collect(),
            _ => Vec::new(),
        };
        meant.into_iter().map(move |server| (place.placement(), server))
    })
}

/// Injection points in clients, each with the client's name. Empty unless the clients' wall clocks decide
/// when a lease ends.
fn at_clients_with_clocks<'a>(
    places: &'a NamedPlaces<'a>,
    calm: &Plan,
) -> impl Iterator<Item = (Placement, &'a str)> {
    let decide =
        matches!(calm.variant.settings.get("clock"), Some(SettingValue::Word(word)) if word == "client");
    let theirs = places.points().filter(move |place| decide && place.role == ProcessRole::Client);
    theirs.map(|place| (place.placement(), place.process))
}

/// Kills all servers and restarts them together. Their machines refuse connections in between.
fn all_down(run: &RunResult, place: &Placement, hold: u64) -> Vec<PlannedFault> {
    let servers = run.cast.processes.iter().filter(|process| process.role == ProcessRole::Server);
    let down = |(nth, server): (usize, &fencepost_model::ProcessEntry)| PlannedFault {
        name: (nth + 1).to_string(),
        place: place.clone(),
        what: down(&server.name, hold, false),
    };
    servers.enumerate().map(down).collect()
}

fn jump(who: &str, by: i64) -> Fault {
    Fault::Jump { who: Target::Named(who.to_owned()), by }
}

fn down(who: &str, hold: u64, power: bool) -> Fault {
    let (who, restart_after) = (Target::Named(who.to_owned()), Some(Span(hold)));
    if power { Fault::PowerCut { who, restart_after } } else { Fault::Kill { who, restart_after } }
}

/// The times just before each holder's deadline, where a pause does most harm, with the holder's process.
fn before_deadlines(run: &RunResult) -> Vec<(Span, String)> {
    let tenures = fencepost_check::Timeline::of(&run.cast, &run.history).tenures;
    let deadlines = run.history.iter().filter_map(|event| match &event.kind {
        EventKind::Client(ClientEvent::DeadlineReached { tenure }) => Some((event.at, *tenure)),
        _ => None,
    });
    let before = |at: Instant| Span(at.since(Instant::START).0.saturating_sub(1_000));
    deadlines
        .filter_map(|(at, tenure)| Some((before(at), tenures.get(&tenure)?.owner)))
        .map(|(at, owner)| (at, run.cast.process(run.cast.process_of(owner)).to_owned()))
        .collect()
}

/// The clock drifts to try: for each single machine, all clients and all servers, both fast and slow.
fn drifts(calm: &Plan, ppm: i32) -> Vec<Vec<PlannedFault>> {
    let names = |wanted: fn(&str) -> bool| -> Vec<&str> {
        calm.machines
            .iter()
            .filter(|machine| wanted(&machine.role))
            .map(|machine| machine.name.as_str())
            .collect()
    };
    let (clients, servers) =
        (names(|role| role == "client"), names(|role| !matches!(role, "client" | "resource")));
    let alone = clients.iter().chain(&servers).map(|name| vec![*name]);
    let groups = alone.chain([clients.clone(), servers.clone()]);
    let drift = |(place, (who, ppm)): (usize, (&str, i32))| PlannedFault {
        name: (place + 1).to_string(),
        place: Placement::At(Span::ZERO),
        what: Fault::Drift { who: Target::Named(who.to_owned()), ppm, hold: None },
    };
    let mut placements = Vec::new();
    for group in groups {
        for ppm in [ppm, -ppm] {
            placements.push(group.iter().map(|name| (*name, ppm)).enumerate().map(drift).collect());
        }
    }
    placements
}

/// Copies a message fault so that it hits the message of the same kind that comes `more` messages later.
fn lost_after(message: &Fault, more: u64) -> PlannedFault {
    let mut what = message.clone();
    if let Fault::Message { nth, .. } = &mut what {
        *nth += more as u32;
    }
    PlannedFault { name: (more + 1).to_string(), place: Placement::WithMessage, what }
}

/// Delays everything that is sent to replicas, for the whole run.
fn lag(calm: &Plan, by: Span) -> Vec<PlannedFault> {
    let replicas = calm.machines.iter().filter(|machine| machine.role == "replica").enumerate();
    let late = |(place, machine): (usize, &fencepost_model::MachinePlan)| PlannedFault {
        name: (place + 2).to_string(),
        place: Placement::At(Span::ZERO),
        what: Fault::Delay {
            who: Target::Named(machine.name.clone()),
            by,
            direction: Direction::To,
            hold: calm.length,
        },
    };
    replicas.map(late).collect()
}

/// One fault for each message that a server receives, which kills that server permanently.
pub(crate) fn deaths(run: &RunResult) -> Vec<PlannedFault> {
    let places = NamedPlaces::of(run);
    let handed = places.points().filter(|place| is_handed_to_server(place.role, &place.place.what));
    handed.map(|place| killed(place.placement(), place.process)).collect()
}

fn killed(place: Placement, who: &str) -> PlannedFault {
    let what = Fault::Kill { who: Target::Named(who.to_owned()), restart_after: None };
    PlannedFault { name: "0".to_owned(), place, what }
}
