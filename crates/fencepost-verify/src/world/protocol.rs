//! The worlds that aim at a protocol. Most of their faults hit servers at their own steps, and last about one election.

mod maintenance;
mod unsynced;

use super::dice::{Dice, percent, range};
use super::faults::DIRECTIONS;
use super::frame::ordinary_latency;
use super::rehearsal::Rehearsal;
use super::targets::{all_servers, any_server, role};
use super::triggers::{at_point, nth, on, repeated};
use super::{EASY_SYNC, TimedFault, WORLDS_PER_BATCH, workload};
use crate::subject::Subject;
use fencepost_model::TriggerEvent::{AcquireSent, Acquired, Committed, Elected, Snapshot, Voted};
use fencepost_model::{
    Direction, Fault, FaultKind, PacketFault, PartitionShape, PointKind, Span, Split, WorkloadPlan,
};
use fencepost_scenario::Vocabulary;
use fencepost_scenario::drawn::{Conditions, FaultAction, Share, TargetSpec, Timing};

/// Busy clients use several locks, so that one lost release does not stop the log for a lease.
const LOCKS: [&str; 4] = ["orders", "stock", "prices", "users"];

struct Stage<'a> {
    subject: &'a Subject,
    rehearsal: &'a Rehearsal,
    dice: Dice,
    lease: Span,
    /// The time of an election; without one, a part of the lease.
    election: Span,
    latency: Span,
    length: Span,
}

/// Whether an operator changes the members or the leader in this world. Only the models on Raft claim to survive that.
pub(super) fn has_maintenance(subject: &Subject, world: u64) -> bool {
    subject.changes_members && world / WORLDS_PER_BATCH % 16 == 5
}

/// Whether this world aims at data that a kill has left unsynced.
pub(super) fn has_unsynced_grants(rehearsal: &Rehearsal, world: u64) -> bool {
    world / WORLDS_PER_BATCH % 32 == 14 && rehearsal.has(&at_point(PointKind::Sync, None))
}

pub(super) fn draw(
    subject: &Subject,
    rehearsal: &Rehearsal,
    vocabulary: &Vocabulary,
    number: u64,
) -> Conditions {
    let (dice, lease) = (Dice::new(number), subject.lease().unwrap_or(Span::from_secs(1)));
    let election = rehearsal.election_time(lease);
    let (churn, tenure) =
        (dice.percent_of(election, 500, 2_000), dice.percent_of(lease.max(election), 400, 800));
    // A long lease makes these worlds longer, and so rarer. Half of the batches begin with one, whatever it costs.
    let holds_long = dice.between(1, tenure.0 + churn.0) <= churn.0 / 2 + (tenure.0 / 8).min(churn.0)
        || number.is_multiple_of(WORLDS_PER_BATCH) && Dice::new(!number).one_in(2);
    let latency = subject.job.latency.unwrap_or(dice.percent_of(ordinary_latency(subject), 10, 100));
    let length = if holds_long { tenure } else { churn };
    let stage = Stage { subject, rehearsal, dice, lease, election, latency, length };
    let (dice, plain) = (&stage.dice, workload::plain(subject, vocabulary));
    if has_unsynced_grants(rehearsal, number) {
        return stage.unsynced_grants(plain);
    }
    let (workload, mut faults) = if holds_long { stage.long_hold(plain) } else { stage.churn(plain) };
    if has_maintenance(subject, number) {
        faults.truncate(dice.pick(&[0, 1, 3, faults.len()]));
        faults.extend(stage.maintenance());
    }
    faults.extend(stage.damage());
    faults.extend(stage.client_faults());
    // Only a restart shows what the disks have.
    faults.extend(dice.one_in(4).then(|| {
        (Timing::At(range(percent(length, 50), percent(length, 90))), stage.crash(all_servers(), latency))
    }));
    let clients =
        subject.features.permits.unwrap_or(1) as u64 + dice.between(1, if holds_long { 2 } else { 3 });
    let sync = dice.one_in(2).then(|| dice.up_to(EASY_SYNC));
    Conditions { length, clients, owners: 1, latency: dice.up_to(latency), sync, workload, faults }
}

impl Stage<'_> {
    /// Busy clients, and several short leaderships in a row.
    fn churn(&self, plain: WorkloadPlan) -> (WorkloadPlan, Vec<TimedFault>) {
        let Stage { ref dice, subject, election, lease, .. } = *self;
        let work = dice.percent_of(election, 2, 50).min(subject.job.work.unwrap_or(lease));
        let workload = WorkloadPlan {
            locks: LOCKS[..dice.between(1, 4) as usize].iter().map(|name| (*name).to_owned()).collect(),
            hold: dice.up_to(work),
            think: range(Span::ZERO, dice.percent_of(election, 5, 100)),
            patience: dice.percent_of(election, 100, 800),
            ask_status: if subject.features.status && dice.one_in(2) { 1_000_000 } else { 0 },
            extend_every: (subject.features.extend && dice.one_in(4))
                .then(|| workload::at_least_a_millisecond(percent(work, 50))),
            ..plain
        };
        let mut faults = if dice.one_in(4) { Vec::new() } else { self.depositions(election) };
        faults.extend((0..dice.between(1, 3)).flat_map(|_| self.incident()));
        (workload, faults)
    }

    /// A holder that goes on renewing, and rivals that wait, while the servers split or change their leader.
    fn long_hold(&self, plain: WorkloadPlan) -> (WorkloadPlan, Vec<TimedFault>) {
        let Stage { ref dice, subject, election, lease, .. } = *self;
        let renewal = workload::at_least_a_millisecond(percent(lease, dice.between(10, 60)));
        let workload = WorkloadPlan {
            hold: dice.up_to(subject.job.work.unwrap_or(dice.percent_of(lease, 100, 700))),
            think: range(Span::ZERO, percent(lease, 10)),
            patience: dice.percent_of(lease, 50, 600),
            extend_every: subject.features.extend.then_some(renewal),
            ..plain
        };
        let hold = range(lease + election, (lease + election).saturating_mul(3));
        let side = if subject.has_leader() && !dice.one_in(4) { Share::LeaderSide } else { Share::Minority };
        let cut = match dice.between(1, 6) {
            1 | 2 if subject.servers.len() > 2 => {
                let who = TargetSpec::List(vec![TargetSpec::Share(side), TargetSpec::Holder]);
                Some(Fault::Partition {
                    who,
                    split: Split::Shaped(PartitionShape::TwoSides),
                    direction: Direction::Both,
                    hold,
                })
            }
            3 => Some(self.outage(role("server"), hold.max())),
            _ => None,
        };
        let mut faults = cut.map_or_else(|| self.depositions(lease), |cut| vec![(on(Acquired, lease), cut)]);
        faults.extend((0..dice.between(u64::from(faults.is_empty()), 1)).flat_map(|_| self.incident()));
        (workload, faults)
    }

    /// Takes out one leader after another, each after a time of about `reign`, or within its first messages.
    fn depositions(&self, reign: Span) -> Vec<TimedFault> {
        let (dice, mut all) = (&self.dice, Vec::new());
        if self.rehearsal.election.is_none() {
            return all;
        }
        let outage = |who| self.outage(role(who), dice.percent_of(self.election, 130, 300));
        if dice.one_in(3) {
            return vec![(self.every(reign + self.election), outage("leader"))];
        }
        let (usual, is_mixed) = (outage("that-server"), dice.one_in(2));
        for turn in 1..=12 {
            let longest =
                if turn == 1 || dice.one_in(2) { dice.percent_of(reign, 50, 200) } else { self.moment() };
            let fault = if is_mixed { outage("that-server") } else { usual.clone() };
            all.push((nth(on(Elected, longest), turn), fault));
        }
        all
    }

    /// Faults of one kind, which recur at one kind of step or at intervals.
    fn incident(&self) -> Vec<TimedFault> {
        let Stage { ref dice, subject, election, length, .. } = *self;
        // Each step has the largest number of its occurrences between two faults.
        let steps = [
            (Elected, 2),
            (Voted, 3),
            (Voted, 3),
            (Committed, 20),
            (Snapshot, 3),
            (Acquired, 8),
            (AcquireSent, 8),
        ];
        let steps = steps
            .map(|(event, most)| (on(event, self.moment()), most))
            .into_iter()
            .chain([10, 60].map(|most| (at_point(PointKind::Sync, None), most)));
        let steps = Vec::from_iter(steps.filter(|(step, _)| self.rehearsal.has(step)));
        let (size, has_peers) = (dice.percent_of(election, 30, 300), subject.servers.len() > 1);
        match dice.between(1, 12) {
            1 if self.rehearsal.election.is_some() => {
                (0..dice.spread(5, 60)).map(|_| self.message("data", 400, size.saturating_mul(2))).collect()
            }
            // This server falls so far behind that it may need a snapshot.
            2 if has_peers => vec![(
                Timing::At(range(Span::ZERO, percent(length, 30))),
                self.outage(any_server(), percent(length, 60)),
            )],
            3 if subject.file_faults.contains(&FaultKind::DiskError) => {
                // Only a later start shows what the error has cost.
                let who = dice.pick(&[all_servers(), role(&dice.pick(&subject.servers).name)]);
                let error =
                    Fault::DiskError { who: who.clone(), hold: dice.up_to(dice.percent_of(election, 2, 50)) };
                vec![(self.every(election), error), (self.every(election), self.crash(who, self.latency))]
            }
            6.. if !steps.is_empty() => {
                let (step, most) = dice.pick(&steps);
                let is_at_server = !matches!(step, Timing::On { event: Acquired | AcquireSent, .. });
                let who = if is_at_server && !dice.one_in(3) { role("that-server") } else { self.anybody() };
                let stride = dice.spread(1, most);
                let first = if dice.one_in(2) { 0 } else { dice.between(0, 2 * most / stride) };
                repeated(dice, &step, stride, first..first + dice.between(3, 10), &[self.blow(who, size)])
            }
            _ => vec![(self.every(size), self.blow(self.anybody(), size))],
        }
    }

    /// Leases that outlive their holders, or requests that arrive after their retries, in some worlds.
    fn client_faults(&self) -> Vec<TimedFault> {
        let Stage { ref dice, lease, length, .. } = *self;
        match dice.between(1, 6) {
            1 => vec![(self.every(percent(length, 15)), self.crash(TargetSpec::Holder, self.latency))],
            2 => (0..dice.between(3, 12))
                .map(|_| {
                    self.message(
                        &[dice.pick(&["acquire", "extend", "release"]), dice.pick(&["", "-reply"])].concat(),
                        30,
                        lease.min(length),
                    )
                })
                .collect(),
            _ => Vec::new(),
        }
    }

    /// At most one damaged or empty disk, if the service says that it tolerates that.
    ///
    /// It matters most on the only server that two majorities share. So one minority is often away before, and another afterwards.
    fn damage(&self) -> Vec<TimedFault> {
        let Stage { ref dice, subject, election, lease, length, .. } = *self;
        let kind = dice.pick(&[FaultKind::Corrupt, FaultKind::Wipe]);
        if !subject.file_faults.contains(&kind) || dice.one_in(3) {
            return Vec::new();
        }
        let mut others = Vec::from_iter(subject.servers.iter().map(|it| role(&it.name)));
        let who = others.swap_remove(dice.between(1, others.len() as u64) as usize - 1);
        let (moment, restart_after) =
            (dice.percent_of(length, 10, 60), Some(dice.up_to(dice.percent_of(election, 1, 100))));
        let at = |time| Timing::At(range(time, time));
        let damage = if kind == FaultKind::Wipe {
            Fault::Wipe { who, restart_after }
        } else {
            Fault::Corrupt { who, restart_after }
        };
        let mut all = vec![(at(moment), damage)];
        if others.len() > 1 && !dice.one_in(4) {
            let (before, away) =
                (others.split_off(others.len().div_ceil(2)), dice.percent_of(moment, 20, 100));
            let (who, hold) = (TargetSpec::List(before), range(away, away));
            let absence = match dice.one_in(3) {
                true => Fault::Kill { who, restart_after: Some(hold) },
                false => Fault::Partition { who, split: Split::Isolate, direction: Direction::Both, hold },
            };
            all.push((at(moment.saturating_sub(away)), absence));
            all.push((
                at(moment),
                self.crash(TargetSpec::List(others), (lease + election).saturating_mul(3)),
            ));
        }
        all
    }

    /// The time from a step to its fault: none, or that of a few messages and syncs.
    fn moment(&self) -> Span {
        if self.dice.one_in(3) { Span::ZERO } else { self.dice.percent_of(self.latency + EASY_SYNC, 10, 500) }
    }

    fn every(&self, about: Span) -> Timing {
        let gap =
            self.dice.percent_of(about, 100, 400).clamp(percent(self.length, 4), percent(self.length, 60));
        Timing::Every(range(percent(gap, 30), gap))
    }

    fn anybody(&self) -> TargetSpec {
        match self.dice.between(1, 8) {
            1 | 2 if self.subject.has_leader() => role("leader"),
            3 if self.subject.has_leader() => role("follower"),
            4 => TargetSpec::Share(Share::Majority),
            5 => all_servers(),
            _ => any_server(),
        }
    }

    /// A crash with a quick restart, a few late messages, or an outage of up to `size`.
    fn blow(&self, who: TargetSpec, size: Span) -> FaultAction {
        let (dice, direction) = (&self.dice, self.dice.pick(&DIRECTIONS));
        let (short, long) = (dice.up_to(dice.percent_of(self.latency, 50, 1_000)), dice.up_to(size));
        match dice.between(1, 10) {
            1..=4 => self.crash(who, self.latency),
            5 | 6 => Fault::Delay { who, by: dice.up_to(size.saturating_mul(2)), direction, hold: short },
            7 if self.subject.features.datagrams => dice.pick(&[
                Fault::Duplicate { who: who.clone(), rate: 500_000, direction, hold: long.clone() },
                Fault::Reorder { who, by: long.clone(), direction, hold: long },
            ]),
            7 if self.subject.file_faults.contains(&FaultKind::DiskError) => {
                Fault::DiskError { who, hold: short }
            }
            _ => self.outage(who, size),
        }
    }

    /// Keeps servers from doing their part for half of `size` or more.
    fn outage(&self, who: TargetSpec, size: Span) -> FaultAction {
        let (dice, hold) = (&self.dice, range(percent(size, 50), size));
        let direction = dice.pick(&DIRECTIONS);
        match dice.between(1, 12) {
            1 | 2 => self.crash(who, size),
            3 | 4 => Fault::Pause { who, hold },
            5 => Fault::Stall { who, slower: None, hold },
            6 => Fault::Delay { who, by: hold.clone(), direction, hold },
            7 if self.subject.servers.len() > 1 => {
                Fault::Partition { who, split: Split::Between(any_server()), direction, hold }
            }
            8..=10 if self.subject.servers.len() > 1 => {
                Fault::Partition { who, split: Split::Between(all_servers()), direction, hold }
            }
            _ => Fault::Partition { who, split: Split::Isolate, direction, hold },
        }
    }

    fn crash(&self, who: TargetSpec, down: Span) -> FaultAction {
        let restart_after = Some(range(percent(down, 50).min(down), down));
        if self.dice.one_in(3) {
            Fault::Kill { who, restart_after }
        } else {
            Fault::PowerCut { who, restart_after }
        }
    }

    /// Loses or delays one of the `first` messages of a kind.
    fn message(&self, kind: &str, first: u64, longest: Span) -> TimedFault {
        let effect = if self.dice.one_in(2) {
            PacketFault::Lose
        } else {
            PacketFault::Delay(self.dice.up_to(longest))
        };
        (
            Timing::Implied,
            Fault::Message {
                kind: kind.to_owned(),
                nth: self.dice.between(1, first) as u32,
                client: None,
                effect,
            },
        )
    }
}
