//! Gives names to the points and messages of a recorded run, so that a plan can inject faults there.

use fencepost_model::{
    Fault, Instant, PacketFault, Placement, Point, PointKind, ProcessId, ProcessRole, Roster, Span,
};
use fencepost_scenario::MESSAGE_KINDS;
use fencepost_sim::{FaultPlace, FaultPlaceKind, RunResult};
use std::collections::BTreeMap;

/// Messages that servers exchange periodically, whatever else happens.
const HEARTBEAT_KINDS: &[&str] = &["heartbeat", "heartbeat-reply", "ping", "pong", "hello"];

/// A point at which a fault can be injected, with the names by which a plan refers to it.
pub struct NamedPlace<'a> {
    pub place: &'a FaultPlace,
    /// The process in which this injection point lies, or the sender if it is a message.
    pub process: &'a str,
    pub role: ProcessRole,
    /// The owner whose operation this point belongs to.
    pub owner: Option<&'a str>,
    /// The client that sends or receives the message, if one does.
    pub client: Option<&'a str>,
    /// The position among injection points or messages of the same kind, counted from 1.
    pub nth: u32,
    /// The number of injection points or messages of the same kind that occurred in earlier steps of the
    /// simulator's event loop.
    pub passed: u32,
    /// Whether this is the first point of its kind in its process.
    pub is_first: bool,
    /// The delay that would reorder this message, so that it arrives just after the receiver's next message;
    /// `None` if there is no next message.
    pub past_neighbour: Option<Span>,
    /// Whether the point is in a client, or at a message to or from one.
    pub is_client_visible: bool,
    /// Whether this is a heartbeat or its reply, and the process already had one within the same heartbeat
    /// interval. Searches skip such points.
    pub is_repeated: bool,
}

impl NamedPlace<'_> {
    pub fn placement(&self) -> Placement {
        let FaultPlaceKind::Point { kind, message, .. } = &self.place.what else {
            return Placement::WithMessage;
        };
        let message = message.as_deref().filter(|message| is_known(message)).map(str::to_owned);
        Placement::AtPoint(Point { kind: *kind, message, who: Some(self.process.to_owned()), nth: self.nth })
    }
}

/// Whether scenario files have a name for this kind of message.
fn is_known(message: &str) -> bool {
    MESSAGE_KINDS.contains(&message)
}

/// Names places one by one, without `past_neighbour` and `is_repeated`, which need the whole run.
pub fn named_in_order<'a>(
    places: &'a [FaultPlace],
    roster: &'a Roster,
) -> impl Iterator<Item = NamedPlace<'a>> {
    let mut namer = Namer { roster, points: BTreeMap::new(), messages: BTreeMap::new() };
    places.iter().map(move |place| namer.name(place))
}

pub fn named<'a>(places: &'a [FaultPlace], roster: &'a Roster) -> Vec<NamedPlace<'a>> {
    let deliveries = deliveries(places);
    let mut heartbeats = Heartbeats::of(places);
    let name = |mut named: NamedPlace<'a>| {
        let place = named.place;
        if let FaultPlaceKind::Sent { target, arrives: Some(arrives), .. } = place.what {
            let next =
                deliveries.get(&target).and_then(|all| all.get(all.partition_point(|at| *at <= arrives)));
            named.past_neighbour = next.map(|next| next.since(arrives) + Span(1));
        }
        named.is_repeated = heartbeats.repeats(place);
        named
    };
    named_in_order(places, roster).map(name).collect()
}

/// The times at which each process receives a message.
fn deliveries(places: &[FaultPlace]) -> BTreeMap<ProcessId, Vec<Instant>> {
    let mut all: BTreeMap<ProcessId, Vec<Instant>> = BTreeMap::new();
    for place in places {
        if let FaultPlaceKind::Point { kind: PointKind::Deliver, process, .. } = place.what {
            all.entry(process).or_default().push(place.at);
        }
    }
    all
}

/// Numbers the occurrences of each kind of injection point, so that a plan can refer to the nth one.
struct Namer<'a> {
    roster: &'a Roster,
    points: BTreeMap<(PointKind, ProcessId, Option<&'a str>), Count>,
    messages: BTreeMap<(&'a str, Option<ProcessId>), Count>,
}

/// Counts the occurrences of one kind of injection point.
#[derive(Clone, Copy, Default)]
struct Count {
    all: u32,
    /// The step of the simulator's event loop in which this kind of point last occurred.
    step: u64,
    passed: u32,
}

impl Count {
    fn next(&mut self, step: u64) -> Count {
        if self.step != step {
            (self.step, self.passed) = (step, self.all);
        }
        self.all += 1;
        *self
    }
}

impl<'a> Namer<'a> {
    fn role(&self, process: ProcessId) -> ProcessRole {
        self.roster.processes[process.index()].role
    }

    fn name(&mut self, place: &'a FaultPlace) -> NamedPlace<'a> {
        match &place.what {
            FaultPlaceKind::Point { kind, process, owner, message } => {
                let mut count =
                    |message| self.points.entry((*kind, *process, message)).or_default().next(place.step);
                let of_all = count(None);
                let known = message.as_deref().filter(|message| is_known(message));
                let nth = known.map_or(of_all, |message| count(Some(message)));
                let owner = owner.map(|owner| self.roster.owner(owner));
                NamedPlace { is_first: of_all.all == 1, ..self.named(place, *process, owner, nth, None) }
            }
            FaultPlaceKind::Sent { label, source, target, .. } => {
                let is_client = |process: &ProcessId| self.role(*process) == ProcessRole::Client;
                let client = [*source, *target].into_iter().find(is_client);
                // A plan refers to "the nth message of a kind". Count separately for each client, and use the
                // overall count if no client is involved.
                let of_all = self.messages.entry((label, None)).or_default().next(place.step);
                let nth = match client {
                    Some(_) => self.messages.entry((label, client)).or_default().next(place.step),
                    None => of_all,
                };
                self.named(place, *source, None, nth, client)
            }
        }
    }

    fn named(
        &self,
        place: &'a FaultPlace,
        process: ProcessId,
        owner: Option<&'a str>,
        nth: Count,
        client: Option<ProcessId>,
    ) -> NamedPlace<'a> {
        let role = self.role(process);
        NamedPlace {
            place,
            process: self.roster.process(process),
            role,
            owner,
            client: client.map(|client| self.roster.process(client)),
            nth: nth.all,
            passed: nth.passed,
            is_first: false,
            past_neighbour: None,
            is_client_visible: role == ProcessRole::Client || client.is_some(),
            is_repeated: false,
        }
    }
}

/// Detects injection points that only repeat an earlier heartbeat.
struct Heartbeats<'a> {
    /// The shortest time between two messages of a kind, from the same sender to the same receiver.
    periods: BTreeMap<&'a str, Span>,
    /// For each process and direction (`true` for sent), the time of the last heartbeat that was kept as an
    /// injection point.
    counted: BTreeMap<(ProcessId, bool), Instant>,
}

impl<'a> Heartbeats<'a> {
    fn of(places: &'a [FaultPlace]) -> Heartbeats<'a> {
        let mut last: BTreeMap<(&str, ProcessId, ProcessId), Instant> = BTreeMap::new();
        let mut periods: BTreeMap<&str, Span> = BTreeMap::new();
        for place in places {
            let FaultPlaceKind::Sent { label, source, target, .. } = place.what else { continue };
            if let Some(before) = last.insert((label, source, target), place.at) {
                let gap = place.at.since(before);
                let period = periods.entry(label).or_insert(gap);
                *period = (*period).min(gap);
            }
        }
        periods.retain(|label, _| HEARTBEAT_KINDS.contains(label));
        Heartbeats { periods, counted: BTreeMap::new() }
    }

    fn repeats(&mut self, place: &FaultPlace) -> bool {
        let (label, process, is_sent) = match &place.what {
            FaultPlaceKind::Sent { label, source, .. } => (*label, *source, true),
            FaultPlaceKind::Point { kind: PointKind::Deliver, process, message: Some(message), .. } => {
                (message.as_str(), *process, false)
            }
            FaultPlaceKind::Point { .. } => return false,
        };
        let Some(period) = self.periods.get(label) else { return false };
        let before = self.counted.get(&(process, is_sent));
        if before.is_some_and(|before| place.at.since(*before) < *period) {
            return true;
        }
        self.counted.insert((process, is_sent), place.at);
        false
    }
}

/// All points of a recorded run at which a fault can be injected, in the order in which they occurred.
pub struct NamedPlaces<'a>(Vec<NamedPlace<'a>>);

impl<'a> NamedPlaces<'a> {
    pub fn of(run: &'a RunResult) -> NamedPlaces<'a> {
        NamedPlaces(named(&run.places, &run.roster))
    }

    /// The injection points inside processes, such as clock reads and message deliveries, without repeated
    /// heartbeats.
    pub fn points(&self) -> impl Iterator<Item = &NamedPlace<'a>> {
        let is_point = |place: &&NamedPlace<'_>| matches!(place.place.what, FaultPlaceKind::Point { .. });
        self.0.iter().filter(is_point).filter(|place| !place.is_repeated)
    }

    /// One fault per message, which applies `effect` to that message. Repeated heartbeats are skipped.
    pub fn messages(&self, effect: PacketFault) -> impl Iterator<Item = Fault> + '_ {
        self.0.iter().filter(|place| !place.is_repeated).filter_map(move |place| {
            let FaultPlaceKind::Sent { label, .. } = place.place.what else { return None };
            let (kind, client) = (label.to_owned(), place.client.map(str::to_owned));
            Some(Fault::Message { kind, nth: place.nth, client, effect })
        })
    }
}
