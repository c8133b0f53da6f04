//! Draws the worlds in which a lock lives on a bare majority that keeps changing, on a network that is slow all the time.
//!
//! A healthy majority covers for a server with a wrong state, and repairs it before a client notices. So here one minority
//! after another is away. One or two servers have no minority to spare, so they get time to work between their absences.

use super::dice::{Dice, percent, range};
use super::rehearsal::Rehearsal;
use super::targets::{all_servers, any_server};
use super::{TimedFault, workload};
use crate::subject::Subject;
use fencepost_model::{Direction, Distribution, Fault, PartitionShape, Span, Split, WorkloadPlan};
use fencepost_scenario::Vocabulary;
use fencepost_scenario::drawn::{Conditions, FaultAction, Share, TargetSpec, Timing};

/// The ways in which servers are away.
#[derive(Clone, Copy)]
enum Absence {
    /// Clients still reach them.
    FromServers,
    OneWay,
    /// They have some of the clients on their side.
    WithClients,
    Alone,
    Down,
    /// Their messages arrive in the next turn.
    Late,
}

/// The absences to draw from. Those for servers that do not talk to each other come last.
const ABSENCES: [Absence; 8] = {
    use Absence::{Alone, Down, FromServers, Late, OneWay, WithClients};
    [FromServers, FromServers, OneWay, WithClients, WithClients, Alone, Down, Late]
};
const FIRST_WITHOUT_PEERS: usize = 3;

/// The longest time for which a server is down that restarts at once.
const QUICK_RESTART: Span = Span::from_millis(2);

struct Stage<'a> {
    subject: &'a Subject,
    dice: Dice,
    lease: Span,
    /// The time of an election; without one, a part of the lease.
    election: Span,
}

pub(super) fn conditions(
    subject: &Subject,
    rehearsal: &Rehearsal,
    vocabulary: &Vocabulary,
    number: u64,
) -> Conditions {
    let lease = subject.lease().unwrap_or(Span::from_secs(1));
    let stage = Stage { subject, dice: Dice::new(number), lease, election: rehearsal.election_time(lease) };
    let Stage { ref dice, election, .. } = stage;
    let slowest = rehearsal.slowest_latency.unwrap_or(percent(lease, 10));
    let latency = subject.job.latency.unwrap_or(dice.percent_of(slowest, 8, 63));
    let turn = dice.percent_of(election, 100, 399);
    let length = turn.saturating_mul(dice.spread(5, 19)) + election.saturating_mul(2);
    let mut faults = stage.absences(turn, length);
    faults.extend((!dice.one_in(3)).then(|| stage.quick_restarts()));
    let (rivals, workload) = stage.work(workload::plain(subject, vocabulary));
    let clients = subject.features.permits.unwrap_or(1) as u64 + rivals;
    Conditions { length, clients, owners: 1, latency: dice.up_to(latency), sync: None, workload, faults }
}

impl Stage<'_> {
    /// One absence after another, each for about a `turn`.
    fn absences(&self, turn: Span, length: Span) -> Vec<TimedFault> {
        let Stage { subject, ref dice, election, .. } = *self;
        let has_peers = subject.is_service() && subject.servers.len() > 1;
        let kinds = &ABSENCES[if has_peers { 0 } else { FIRST_WITHOUT_PEERS }..];
        let (usual, is_mixed) = (dice.pick(kinds), dice.one_in(4));
        let leaders_in_four = if subject.has_leader() { dice.pick(&[4, 4, 2, 0]) } else { 0 };
        let has_minority = subject.servers.len() > 2;
        let (mut faults, mut at) = (Vec::new(), dice.percent_of(election, 150, 300));
        while at < length {
            let hold = dice.percent_of(turn, 40, 200);
            let share =
                if dice.between(1, 4) <= leaders_in_four { Share::LeaderSide } else { Share::Minority };
            let who = if has_minority { TargetSpec::Share(share) } else { any_server() };
            let absence = if is_mixed { dice.pick(kinds) } else { usual };
            faults.push((Timing::At(range(at, at)), absence.of(who, hold, dice)));
            at = at + hold + if has_minority { Span::ZERO } else { dice.percent_of(turn, 20, 200) };
        }
        faults
    }

    /// Restarts that make a server act on its disk alone.
    fn quick_restarts(&self) -> TimedFault {
        let restart =
            Fault::PowerCut { who: any_server(), restart_after: Some(range(Span::ZERO, QUICK_RESTART)) };
        (Timing::Every(range(percent(self.election, 60), percent(self.election, 200))), restart)
    }

    /// The number of clients beyond the permits, and their work.
    fn work(&self, plain: WorkloadPlan) -> (u64, WorkloadPlan) {
        let Stage { subject, ref dice, lease, election } = *self;
        let (rivals, locks, hold, think) = match dice.between(1, 5) {
            // A log that grows fast, so that whoever is away falls far behind.
            1 | 2 => (dice.between(2, 5), dice.between(4, 8), dice.spread(1, 15), dice.spread(10, 79)),
            // One lock that is mostly free. No other work repairs or hides a wrong state of it.
            3 | 4 => (dice.between(2, 4), 1, dice.spread(1, 3), dice.spread(100, 799)),
            // One lock that is always held and wanted.
            _ => (dice.between(1, 2), 1, dice.spread(25, 199), dice.spread(10, 79)),
        };
        let hold = percent(lease, hold);
        let extends = subject.features.extend && dice.one_in(2);
        let work = WorkloadPlan {
            locks: (1..=locks).map(|number| format!("job-{number}")).collect(),
            hold: dice.up_to(subject.job.work.map_or(hold, |work| work.min(hold))),
            think: range(Span::ZERO, percent(election, think)),
            patience: dice.percent_of(election, 100, 799),
            extend_every: extends.then(|| workload::at_least_a_millisecond(percent(lease, 40))),
            ..plain
        };
        (rivals, work)
    }
}

impl Absence {
    fn of(self, who: TargetSpec, hold: Span, dice: &Dice) -> FaultAction {
        let hold = Distribution::constant(hold);
        let (split, direction) = match self {
            Absence::FromServers => (Split::Between(all_servers()), Direction::Both),
            Absence::OneWay => (Split::Between(all_servers()), dice.pick(&[Direction::To, Direction::From])),
            Absence::WithClients => (Split::Shaped(PartitionShape::TwoSides), Direction::Both),
            Absence::Alone => (Split::Isolate, Direction::Both),
            Absence::Down => return Fault::PowerCut { who, restart_after: Some(hold) },
            Absence::Late => return Fault::Delay { who, by: hold.clone(), direction: Direction::Both, hold },
        };
        Fault::Partition { who, split, direction, hold }
    }
}
