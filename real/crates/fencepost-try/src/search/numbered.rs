//! Tries faults at numbered places, while all copies work at once.
//!
//! These runs need not know the lock, and their faults hit waiters too. So they test a lock that only printed lines
//! show, and they can have a second fault.

use super::Search;
use super::patterns::MAX_REPEATS;
use crate::fault::{FaultType, InjectedFault, OUTAGE, PlacedFault};
use crate::history::locks::{LockChange, LockKind};
use crate::history::roles::{ASSUMED_LEASE, Hints, Roles};
use crate::history::{History, sections, stores};
use crate::record::{Happening, RunRecord, Step};
use crate::schedule::{Numbered, Schedule};
use crate::setup::Setup;
use crate::store::Replication;
use crate::testbed::{Subject, Testbed};
use fencepost_findings::obstacles::Failure;
use fencepost_model::{Instant, Span};
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

/// Statements within this time belong to one try to get a lock.
const ONE_TRY: Span = Span::from_millis(50);
/// A copy that starts late does so this long after the lock has become free.
const AFTER_LEASE: Span = Span::from_millis(20);

/// Does one run on a testbed of its own.
pub fn run_alone(
    subject: &Arc<Subject>,
    roles: &Roles,
    plan: Numbered,
    limit: Span,
) -> io::Result<RunRecord> {
    let (setup, schedule) = (&subject.setup, Schedule::Numbered(plan.clone()));
    let prepared = Testbed::prepare(subject.clone(), setup.host()?)?;
    let mut testbed = Testbed::start(subject.clone(), setup.host()?, &prepared, &schedule, 0)?;
    testbed.expect_locks(roles.lock_keys());
    testbed.run_numbered(&plan.faults, plan.stagger.unwrap_or(setup.stagger), limit)?;
    testbed.finish()
}

/// A pause that is longer than every lease in this run.
pub fn long_pause(run: &History<'_>, hints: &Hints) -> Span {
    let second = Span::from_secs(1);
    run.longest_lease()
        .map(|lease| lease + second)
        .or(hints.pause)
        .unwrap_or(hints.lease.unwrap_or(ASSUMED_LEASE) + second)
}

/// The time at which the first copy has lost its lock, if no other took it over during its work. Many programs hardly
/// wait for a lock, but in production there is always a next job, so the run is worth repeating with a start then.
pub fn late_start(run: &History<'_>, setup: &Setup) -> Option<Span> {
    use InjectedFault::{Failover, Refuse, Restart, SetStoreClock};
    let (strike, has_key) = (run.strike()?, run.locks.iter().any(|it| it.kind == LockKind::Key));
    let struck = run.at(strike.index);
    let free = match strike.fault {
        Failover if matches!(setup.replication, Some(Replication::Sentinel { .. })) => {
            struck + super::drive::PROMOTION
        }
        Failover => struck + Span::from_millis(100),
        Restart { keeps_data: false } | SetStoreClock(1..) if has_key || setup.permits.is_some() => struck,
        _ if has_key => {
            let own: Vec<_> = run
                .locks_of(0)
                .filter(|it| it.expires().is_some() || it.change == LockChange::Released)
                .collect();
            let end = run.attempts[0].answer.as_ref().map_or(run.end(), |(at, _)| *at);
            let next = |position: usize| own.get(position + 1).map_or(end, |it| run.at(it.index));
            own.iter()
                .enumerate()
                .find_map(|(position, it)| it.expires().filter(|expires| *expires < next(position)))?
        }
        _ if sections::entry(run.events, 0).is_none() || sections::entry(run.events, 1).is_some() => {
            return None;
        }
        Refuse(length) => struck + length,
        fault => struck + fault.length().map_or(Span::ZERO, |length| Span(length.0 - length.0 / 64)),
    };
    let is_taken_over = run.locks_of(0).any(|it| {
        matches!(it.change, LockChange::Lost { .. })
            && run.attempts[0].answer.as_ref().is_none_or(|(at, _)| *at > run.at(it.index))
    });
    (!is_taken_over && !setup.is_real_time)
        .then(|| Span::from_millis((free.since(Instant::START) + AFTER_LEASE).as_millis()))
}

impl Search<'_, '_> {
    /// Tries single faults, and then a second one after each, as far as the depth allows and no damage is known.
    pub(super) fn try_numbered(&mut self) -> io::Result<()> {
        if self.options.depth == 0
            || self.options.kinds.is_empty()
            || self.has_failed()
            || !self.findings.is_complete()
        {
            return Ok(());
        }
        let Some(calm) = self.run_numbered(Numbered::default())? else { return Ok(()) };
        let mut singles = self.with_one_more(&calm, &[]);
        singles.retain(|it| (self.hooks.is_own)(&it.to_string()));
        self.findings.planned += singles.len();
        self.try_all(&singles)?;
        // Each first fault gets its most promising second one, then each its next best, and so on.
        let mut pairs = std::mem::take(&mut self.pairs);
        pairs.sort_by_key(|(rank, _)| *rank);
        let pairs: Vec<Schedule> =
            pairs.into_iter().map(|(_, pair)| pair).filter(|_| !self.has_failed()).collect();
        self.findings.planned += pairs.len();
        self.try_all(&pairs)
    }

    fn has_failed(&self) -> bool {
        self.findings.sorted().first().is_some_and(|it| it.fails(&self.options.policy))
    }

    fn run_numbered(&mut self, plan: Numbered) -> io::Result<Option<RunRecord>> {
        self.run_one(Schedule::Numbered(plan))
    }

    /// Plans the pairs that begin with the fault of this harmless run. Returns the run with a late start, if it needs one.
    pub(super) fn follow_numbered(&mut self, run: &RunRecord) -> Option<Schedule> {
        let Schedule::Numbered(Numbered { faults, stagger: None }) = &run.schedule else { return None };
        if faults.len() < self.options.depth {
            let pairs = self.with_one_more(run, faults);
            self.pairs.extend(pairs.into_iter().enumerate());
        }
        let stagger =
            late_start(&History::of(run, &self.findings.references.roles), &self.options.subject.setup)?;
        // The places of the other copies have other numbers if these start late.
        faults
            .iter()
            .all(|it| it.place.copy == 0)
            .then(|| Schedule::Numbered(Numbered { faults: faults.clone(), stagger: Some(stagger) }))
    }

    /// Runs these faults, and again with a late start if only that does damage.
    pub(super) fn replay_numbered(&mut self, plan: Numbered) -> io::Result<()> {
        let places: Vec<String> = plan.faults.iter().map(|it| it.place.to_string()).collect();
        let Some(mut run) = self.run_numbered(plan)? else {
            return if self.findings.doubts.is_empty() {
                Err(Failure::NotReached(places).into())
            } else {
                Ok(())
            };
        };
        if !self.judge(&run)?.has_damage()
            && let Some(Schedule::Numbered(late)) = self.follow_numbered(&run)
            && let Some(late) = self.run_numbered(late)?
            && self.judge(&late).map(|verdict| verdict.has_damage() || !verdict.doubts.is_empty())?
        {
            run = late;
        }
        self.findings.planned = 1;
        self.add(&run)?;
        self.findings.replayed = Some(run);
        Ok(())
    }

    /// The schedules that add a fault to those of this run, at a later place. The most promising come first.
    fn with_one_more(&self, record: &RunRecord, earlier: &[PlacedFault]) -> Vec<Schedule> {
        let references = &self.findings.references;
        let run = History::of(record, &references.roles);
        let since = record.events.iter().rfind(|it| matches!(it.what, Happening::Fault(_))).map(|it| it.at);
        let (pause, mut seen) = (long_pause(&run, &references.hints), BTreeSet::new());
        let mut all: Vec<(FaultType, bool, PlacedFault)> = Vec::new();
        for (index, _) in run.all_steps().filter(|(index, step)| is_place(&run, *index, step)) {
            for is_send in [true, false] {
                let Some(place) =
                    record.place_of(&record.events[index], is_send).filter(|it| Some(it.at) > since)
                else {
                    continue;
                };
                let faults = faults_at(
                    &run,
                    &references.roles,
                    index,
                    is_send,
                    pause,
                    self.options.subject.setup.before.is_some(),
                );
                let is_late = !(is_send && run.effects.iter().any(|it| it.index == index));
                all.extend(
                    faults.map(|fault| (fault.kind(), is_late, PlacedFault { place: place.place, fault })),
                );
            }
        }
        all.retain(|(kind, _, it)| {
            self.options.kinds.contains(kind)
                && earlier.iter().all(|first| first.place != it.place)
                && seen.insert(*it)
        });
        all.sort();
        let plan = |next| Numbered { faults: [earlier, &[next]].concat(), stagger: None };
        all.into_iter().map(|it| it.2).map(plan).map(Schedule::Numbered).collect()
    }
}

/// Whether faults are tried at a step. Of a copy that waits, only the first and the last try are.
fn is_place(run: &History<'_>, index: usize, step: &Step) -> bool {
    let attempt = run.events[index].attempt;
    let grant = sections::entry(run.events, attempt)
        .or(run.locks_of(attempt).find(|it| it.is_grant()).map(|it| it.index));
    let first = run
        .locks_of(attempt)
        .next()
        .filter(|it| it.is_proper())
        .map(|it| it.index)
        .or(run.steps(attempt).next().map(|it| it.0));
    let is_waiting = grant.is_none_or(|grant| index < grant && run.at(grant).since(run.at(index)) > ONE_TRY)
        && first.is_some_and(|first| run.at(index).since(run.at(first)) > ONE_TRY)
        && !run.effects.iter().any(|it| it.index == index);
    !is_waiting && (step.count <= MAX_REPEATS || stores::is_message(step) || grant == Some(index))
}

fn faults_at(
    run: &History<'_>,
    roles: &Roles,
    index: usize,
    is_send: bool,
    pause: Span,
    is_prepared: bool,
) -> impl Iterator<Item = InjectedFault> + use<> {
    use InjectedFault::{
        Cut, Error, Failover, Kill, Pause, Refuse, Restart, SetClock, SetStoreClock, Silence, SlowWork,
    };
    let (attempt, step) = (run.events[index].attempt, run.events[index].step().expect("places are steps"));
    let entry = sections::entry(run.events, attempt);
    let is_grant = run.locks_of(attempt).any(|it| it.index == index && it.is_grant())
        || entry.is_some_and(|entry| {
            run.steps(attempt).take_while(|it| it.0 < entry).last().is_some_and(|it| it.0 == index)
        });
    let is_work = sections::is_inside(run.events, index)
        || !roles.is_lock_step(step) && run.locks_of(attempt).any(|it| it.index < index);
    let (is_first, is_taken, nanos) =
        (run.steps(attempt).next().is_some_and(|it| it.0 == index), is_grant && !is_send, pause.0 as i64);
    // No lock protects data from a server that loses them.
    let is_on_lock_server = |step: &Step| {
        run.locks.iter().any(|it| it.is_proper() && it.server == step.server) || roles.permits.is_some()
    };
    let has_data = run.all_steps().filter(|(_, step)| !step.keys.is_empty() && is_on_lock_server(step)).any(
        |(other, _)| {
            run.effects.iter().any(|it| it.index == other)
                && (is_prepared || other < index + usize::from(!is_send))
        },
    );
    let planned = [
        (Pause(pause), true),
        (Cut, true),
        (Kill, true),
        (SlowWork(pause), is_send && is_work),
        (Restart { keeps_data: false }, (is_work || is_taken && entry.is_some()) && !has_data),
        (Restart { keeps_data: true }, is_work),
        (Failover, is_send && is_grant),
        (Error, is_send && !stores::is_message(step)),
        (Refuse(OUTAGE), is_send || is_work),
        (Silence(pause), is_send || is_taken),
        (SetStoreClock(nanos), is_taken),
        // Some locks let a waiter decide by its own clock that a lease has ended.
        (SetClock(nanos), is_taken || is_first && is_send),
        (SetClock(-nanos), is_taken),
    ];
    planned.into_iter().filter(|(_, is_useful)| *is_useful).map(|(fault, _)| fault)
}
