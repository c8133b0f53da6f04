//! Carries out the moves of a plan on a testbed.

use super::follow_ups::USUAL_WAITING;
use super::patterns::LONGEST_WAIT;
use crate::fault::InjectedFault;
use crate::history::baseline::Baseline;
use crate::history::effects;
use crate::history::locks::{self, LockChange, LockEvent, LockKind};
use crate::history::roles::{Roles, UNKNOWN_LEASE};
use crate::history::sections;
use crate::judge::lock::RETRIES;
use crate::plan::{Move, REACTION, SLACK, Timing, Until};
use crate::record::{Happening, RunRecord};
use crate::schedule::{Place, Schedule};
use crate::testbed::{Gate, Subject, Testbed};
use fencepost_model::{Instant, Span};
use fencepost_report::program::facts::Ending;
use std::collections::{BTreeMap, BTreeSet};
use std::io;

/// The time after which an attempt hangs, on top of its usual duration and its leases.
const PATIENCE: Span = Span::from_secs(60);
/// The time after which a sentinel has promoted the replica.
pub(super) const PROMOTION: Span = Span::from_secs(4);

/// The time that a busy machine may add to any step in real time.
const JITTER: Span = Span::from_millis(300);

/// The things that a run has to know about the program. Its usual times tell a slow copy from a blocked one.
#[derive(Clone, Debug, Default)]
pub(super) struct Profile {
    pub roles: Roles,
    pub timing: Timing,
    /// The longest time between two statements.
    longest_gap: Span,
    /// The longest time for which a service is silent after its answer, and then sends another statement.
    linger: Span,
    /// The most times that an attempt sends each statement, by name.
    counts: BTreeMap<String, u32>,
    /// The fewest different statements that an attempt sends.
    fewest_names: usize,
    table_lease: Span,
    /// The longest lease of a lock in Redis.
    lease: Span,
    /// The time after which an attempt hangs.
    patience: Span,
    /// The answers of the copies if they work in their order; empty if they are not known yet.
    pub answers: Vec<Ending>,
}

impl Profile {
    /// The profile of a program that has not run yet.
    pub fn unknown(limit: Span) -> Profile {
        Profile { linger: Span::from_secs(1), patience: limit, ..Profile::default() }
    }

    pub fn of(baseline: &Baseline<'_>, table_lease: Span) -> Profile {
        let names = baseline.usual.iter().flat_map(|run| {
            let names = |attempt| {
                run.steps(attempt).map(|(_, step)| &step.statement.name).collect::<BTreeSet<_>>().len()
            };
            (0..run.attempts.len()).map(names)
        });
        let mut it = Profile {
            roles: baseline.roles.clone(),
            counts: baseline.counts(),
            fewest_names: names.min().unwrap_or(0),
            table_lease,
            answers: baseline.led_by(0).next().map(|run| run.endings()).unwrap_or_default(),
            ..Profile::default()
        };
        // Only the first attempt counts, because a later one may wait for a lease.
        for (run, first) in baseline.usual.iter().filter_map(|run| Some((run, run.attempts.first()?))) {
            let own: Vec<_> = run.events.iter().filter(|event| event.attempt == 0).collect();
            let lead = own
                .first()
                .map_or(Span::ZERO, |it| it.step().map_or(it.at, |step| step.sent).since(first.began));
            it.timing.lead.entry(first.copy).and_modify(|it| *it = lead.min(*it)).or_insert(lead);
            it.timing.duration =
                it.timing.duration.max(own.last().map_or(Span::ZERO, |last| last.at.since(first.began)));
            let mut is_answered = false;
            for pair in own.windows(2) {
                is_answered |= pair[0].what == Happening::Answered;
                it.longest_gap = it.longest_gap.max(pair[1].at.since(pair[0].at));
                it.linger =
                    it.linger.max(if is_answered { pair[1].at.since(pair[0].at) } else { Span::ZERO });
            }
        }
        let lease = baseline.longest_lease().unwrap_or(Span::ZERO);
        Profile {
            patience: it.timing.duration.saturating_mul(3) + lease.min(LONGEST_WAIT) + PATIENCE,
            lease,
            ..it
        }
    }
}

struct Driver<'a> {
    testbed: &'a mut Testbed,
    subject: &'a Subject,
    profile: &'a Profile,
    /// The copies whose current attempt has been cut off, or was to meet a fault.
    hurt: BTreeSet<usize>,
}

/// Runs a schedule on a testbed that has been reset for it.
pub(super) fn drive(testbed: &mut Testbed, subject: &Subject, profile: &Profile) -> io::Result<RunRecord> {
    let timing =
        Timing { copies: subject.work.len(), stagger: subject.setup.stagger, ..profile.timing.clone() };
    let moves = testbed.record.schedule.moves(&timing);
    testbed.expect_counts(&profile.counts);
    testbed.expect_locks(profile.roles.lock_keys());
    let mut driver = Driver { testbed, subject, profile, hurt: BTreeSet::new() };
    for next in &moves {
        if !driver.make(next)? {
            break;
        }
    }
    driver.testbed.finish()
}

impl Driver<'_> {
    /// Makes a move. Returns whether the run goes on.
    fn make(&mut self, next: &Move) -> io::Result<bool> {
        match *next {
            Move::Start(copy) if self.testbed.is_working(copy) => {}
            Move::Start(copy) => {
                self.hurt.remove(&copy);
                self.testbed.begin(copy)?;
            }
            Move::StartAll(stagger, ref faults) => {
                let work = self.profile.timing.duration.saturating_mul(self.subject.work.len() as u64);
                self.testbed.run_numbered(faults, stagger, work + self.profile.patience)?;
            }
            Move::Hold(copy, ref gate) => self.testbed.set_gate(copy, Some(gate.clone())),
            Move::Run(copy, until) => return self.run(copy, until),
            Move::Inject(copy, fault) => self.inject(copy, fault)?,
            Move::CutIdle(copy) => self.testbed.cut_idle(copy),
            Move::FailRenewal(ref place, fault, lease) => self.fail_renewal(place, fault, lease)?,
            Move::Promote => self.testbed.fail_over().and_then(|()| self.testbed.wait(PROMOTION))?,
            Move::Freeze(copy) if self.testbed.is_held(copy) => self.testbed.freeze(copy),
            Move::Freeze(_) => {}
            Move::Resume(copy) => self.resume(copy)?,
            Move::CutOff(copy) => {
                self.hurt.insert(copy);
                self.testbed.cut_off(copy)?;
                if !self.advance(copy, REACTION, |_| false)? && self.testbed.is_working(copy) {
                    self.testbed.kill(copy)?;
                }
            }
            Move::Kill(copy) => self.testbed.kill(copy)?,
            Move::SlowWrites => self.testbed.slow_down_writes()?,
            Move::Wait(time) => self.testbed.wait(time)?,
            Move::Doze(copy, time) => self.pass(time, copy)?,
            Move::Skip(time) => self.skip(time)?,
            Move::EndLeases => {
                let left: Vec<String> = self.left_locks().into_iter().map(|lock| lock.lock).collect();
                self.testbed.expire_keys(&left)?;
            }
            Move::ComeBack(copy) => self.come_back(copy)?,
            Move::Retry(copy) => {
                self.work_again(copy, self.time_to_expiry(&self.left_locks()).max(self.profile.table_lease))?
            }
        }
        Ok(true)
    }

    fn run(&mut self, copy: usize, until: Until) -> io::Result<bool> {
        let Profile { roles, patience, .. } = self.profile;
        let attempt = self.testbed.attempt_of(copy).unwrap_or(0);
        match until {
            Until::For(time) => drop(self.advance(copy, time, |_| false)?),
            Until::Held => drop(self.advance(copy, *patience, |_| false)?),
            Until::Place => {
                // A second place has to be reached while the first copy is held.
                let is_second = self.testbed.record.events.iter().any(|it| it.what == Happening::Resumed);
                if !is_second {
                    self.advance(copy, *patience, |_| false)?;
                }
                if !self.testbed.is_held(copy) {
                    self.testbed.record.is_reached = false;
                    (0..self.subject.work.len()).try_for_each(|copy| self.resume(copy))?;
                    (0..self.subject.work.len()).try_for_each(|copy| self.finish(copy).map(drop))?;
                    return Ok(false);
                }
            }
            Until::Blocked => self.until_blocked(copy, |_| false)?,
            Until::Entered => {
                self.until_blocked(copy, |it| sections::entry(&it.record.events, attempt).is_some())?
            }
            Until::TakenOverIfFree if !self.left_locks().is_empty() => {}
            Until::TakenOver | Until::TakenOverIfFree => self.until_blocked(copy, |it| {
                let mut locked = it.record.steps(attempt).skip_while(|(_, step)| !roles.is_lock_step(step));
                match locked.next() {
                    Some(_) => locked.any(|(_, step)| !roles.is_lock_step(step)),
                    None => sections::entry(&it.record.events, attempt).is_some(),
                }
            })?,
            Until::Waited(length) => {
                let (end, first) = (self.testbed.now() + length, self.testbed.record.attempts[0].copy);
                self.advance(copy, length.min(USUAL_WAITING), |_| false)?;
                // Polling is expensive, so the copy dozes for the rest of a long wait.
                while self.testbed.is_working(copy) && self.testbed.now() < end && !self.testbed.is_overfull()
                {
                    self.testbed.doze(end.since(self.testbed.now()).min(REACTION), first)?;
                }
            }
            Until::Effects(count) => {
                let done = |it: &Testbed| {
                    effects::of(&it.record, roles).iter().filter(|it| it.attempt == attempt).count()
                };
                self.advance(copy, *patience, |it| done(it) >= count)?;
            }
            Until::Ended => {
                (0..self.subject.work.len()).for_each(|copy| self.testbed.set_gate(copy, None));
                if !self.finish(copy)? && matches!(self.testbed.record.schedule, Schedule::Serial(_)) {
                    return if self.hurt.contains(&copy) {
                        self.testbed.kill(copy).map(|()| true)
                    } else {
                        Ok(false)
                    };
                }
            }
        }
        Ok(true)
    }

    /// Injects a fault into a copy that is held, or kills one that is at work. An outage is over when this returns.
    fn inject(&mut self, copy: usize, fault: InjectedFault) -> io::Result<()> {
        self.hurt.insert(copy);
        let is_waiter = self.testbed.record.schedule.hits_waiter() && self.testbed.is_working(copy);
        if !self.testbed.is_held(copy) && !is_waiter {
            return Ok(());
        }
        self.testbed.inject(copy, fault)?;
        match fault {
            InjectedFault::Refuse(length) => {
                self.testbed.wait(length).and_then(|()| self.testbed.refuse(false))
            }
            InjectedFault::Failover => self.testbed.resume(copy),
            _ if fault.length().is_some() || is_waiter => Ok(()),
            _ => self.testbed.wait(SLACK),
        }
    }

    fn resume(&mut self, copy: usize) -> io::Result<()> {
        self.testbed.set_gate(copy, None);
        self.testbed.resume(copy)
    }

    /// Lets a renewal fail, and the quick retries of a client library too. Then waits for at most `lease`. A copy that
    /// lets go of its lock meanwhile is held at its next write.
    fn fail_renewal(&mut self, place: &Place, fault: InjectedFault, lease: Span) -> io::Result<()> {
        let (copy, roles, end) = (place.copy, &self.profile.roles, self.testbed.now() + lease + SLACK);
        let is_free = |it: &Testbed| locks::held(&locks::events(&it.record, roles)).is_empty();
        let retries_end = self.testbed.now() + RETRIES.min(Span(lease.0 / 8));
        for count in place.count + 1.. {
            self.testbed.inject(copy, fault)?;
            self.testbed.set_gate(copy, Some(Gate::At(Place { count, ..place.clone() })));
            self.testbed
                .run_until(retries_end.since(self.testbed.now()), |it| it.is_held(copy) || is_free(it))?;
            if !self.testbed.is_held(copy) {
                break;
            }
        }
        self.testbed.set_gate(copy, None);
        if self.testbed.run_until(end.since(self.testbed.now()), is_free)? {
            self.testbed.set_gate(copy, Some(Gate::NextWrite));
        }
        Ok(())
    }

    fn come_back(&mut self, copy: usize) -> io::Result<()> {
        let record = &self.testbed.record;
        let Some(attempt) = self.testbed.attempt_of(copy).filter(|_| !self.testbed.is_working(copy)) else {
            return Ok(());
        };
        let left: Vec<LockEvent> =
            self.left_locks().into_iter().filter(|lock| lock.attempt != attempt).collect();
        let events = locks::events(record, &self.profile.roles);
        let was_granted = events.iter().any(|it| it.attempt == attempt && it.is_grant() && it.is_proper());
        // A lock in a store shows only in that the copy does less than usual.
        let is_short = self.testbed.has_stores()
            && record.schedule.fault().is_some_and(|fault| fault.length().is_none())
            && record.steps(attempt).map(|(_, step)| &step.statement.name).collect::<BTreeSet<_>>().len()
                < self.profile.fewest_names;
        let is_shut_out = record.schedule.fault().is_some_and(|fault| fault.length().is_none())
            && self.subject.setup.lines.has_inside()
            && sections::entry(&record.events, attempt).is_none();
        let is_short = is_short || is_shut_out && left.is_empty();
        if left.is_empty() && !is_short || was_granted {
            return Ok(());
        }
        let unseen = if is_short { self.profile.table_lease } else { Span::ZERO };
        self.work_again(copy, self.time_to_expiry(&left).max(unseen))
    }

    fn work_again(&mut self, copy: usize, wait: Span) -> io::Result<()> {
        self.pass(wait, self.testbed.record.attempts[0].copy)?;
        self.testbed.begin(copy)?;
        self.finish(copy).map(drop)
    }

    /// Runs until the copy is held or has finished, or until `is_enough` holds. Returns false if none of
    /// that happens within `longest`.
    fn advance(
        &mut self,
        copy: usize,
        longest: Span,
        is_enough: impl Fn(&Testbed) -> bool,
    ) -> io::Result<bool> {
        let end = self.testbed.now() + longest;
        let stops = |it: &Testbed| it.is_held(copy) || is_enough(it);
        if !self.testbed.run_until(longest, |it| stops(it) || !it.is_working(copy))? {
            return Ok(false);
        }
        // A service may go on after its answer, and commit only then.
        let linger =
            if self.subject.is_service() { self.profile.linger + SLACK } else { Span::from_millis(1) };
        let give_up = self.testbed.now() + linger + REACTION;
        while !stops(self.testbed) && self.testbed.now() < give_up {
            let (now, quiet) = (self.testbed.now(), self.testbed.active_at(copy) + linger);
            if now >= quiet && !self.testbed.has_open_statement(copy) {
                break;
            }
            if now >= end || self.testbed.is_overfull() {
                return Ok(false);
            }
            self.testbed.run_until(quiet.since(now).max(Span::from_millis(1)), stops)?;
        }
        Ok(true)
    }

    /// Like [`Driver::advance`], until the copy has made no progress for longer than it ever does alone.
    fn until_blocked(&mut self, copy: usize, is_enough: impl Fn(&Testbed) -> bool) -> io::Result<()> {
        let (Some(attempt), pace) = (self.testbed.attempt_of(copy), self.profile) else {
            return Ok(());
        };
        let stall =
            Span(pace.longest_gap.0 / 4 * 5) + if self.subject.setup.is_real_time { JITTER } else { SLACK };
        let first_statement =
            self.testbed.record.attempts[attempt].began + *pace.timing.lead.get(&copy).unwrap_or(&Span::ZERO);
        let since = self.testbed.now().max(first_statement + SLACK);
        loop {
            // A copy that polls sends the same statements more often than it does alone.
            let record = &self.testbed.record;
            let new = record
                .steps(attempt)
                .filter(|(_, step)| step.count <= *pace.counts.get(&step.statement.name).unwrap_or(&2));
            let progress = new.map(|(index, _)| record.events[index].at).fold(since, Instant::max);
            let left = (progress + stall).since(self.testbed.now());
            if left == Span::ZERO || self.testbed.is_overfull() || self.advance(copy, left, &is_enough)? {
                return Ok(());
            }
        }
    }

    /// Waits for a copy to finish, also for as long as a lease lasts. Returns whether it did.
    fn finish(&mut self, copy: usize) -> io::Result<bool> {
        if self.is_stuck_behind_key(copy)? {
            return Ok(false);
        }
        if self.advance(copy, self.profile.patience, |_| false)? {
            return Ok(true);
        }
        // A waiter may sleep for as long as a lease lasts, and setting the clocks would not wake it.
        let is_asleep = self.testbed.now().since(self.testbed.active_at(copy)) >= PATIENCE;
        if is_asleep
            && self.profile.lease > LONGEST_WAIT
            && self.advance(copy, self.profile.lease.min(UNKNOWN_LEASE), |_| false)?
        {
            return Ok(true);
        }
        // A place in a queue and a lock in a store may have a lease that cannot be seen.
        let unseen = if self.testbed.record.schedule.hits_waiter()
            || self.testbed.has_stores()
            || self.subject.setup.permits.is_some()
        {
            self.profile.table_lease
        } else {
            Span::ZERO
        };
        let wait = self.time_to_expiry(&self.left_locks()).max(unseen);
        if self.subject.setup.has_opaque_server() {
            // Waiters that doze would lose their sessions, and that would end a deadlock.
            return self.advance(copy, wait, |_| false);
        }
        self.skip(wait)?;
        Ok(wait > Span::ZERO && self.advance(copy, self.profile.patience, |_| false)?)
    }

    /// Lets a copy that waits for a key which nobody will release doze until its lease ends, because polling
    /// is expensive. Returns whether it still waits, and the key has no lease.
    fn is_stuck_behind_key(&mut self, copy: usize) -> io::Result<bool> {
        if self.testbed.is_working(copy) {
            self.until_blocked(copy, |_| false)?;
        }
        let (record, attempt) = (&self.testbed.record, self.testbed.attempt_of(copy));
        let refusal =
            locks::events(record, &self.profile.roles).into_iter().rfind(|it| Some(it.attempt) == attempt);
        let refusal = refusal.filter(|it| it.change == LockChange::Refused && self.testbed.is_working(copy));
        let is_abandoned =
            |lock: &LockEvent| lock.kind == LockKind::Key && record.attempts[lock.attempt].answer.is_some();
        let mut left = self.left_locks().into_iter().filter(is_abandoned);
        let Some(lock) = refusal.and_then(|refusal| left.find(|lock| lock.lock == refusal.lock)) else {
            return Ok(false);
        };
        let (holder, now) = (record.attempts[lock.attempt].copy, self.testbed.now());
        self.pass(lock.expires().map_or(LONGEST_WAIT, |expires| expires.since(now)), holder)?;
        Ok(lock.expires().is_none() && !self.advance(copy, REACTION, |_| false)?)
    }

    /// The locks that are held now, except for those on rows.
    fn left_locks(&self) -> Vec<LockEvent> {
        let events = locks::events(&self.testbed.record, &self.profile.roles);
        locks::held(&events).into_iter().filter(|lock| lock.is_proper()).cloned().collect()
    }

    /// The time until the leases of these locks have ended.
    fn time_to_expiry(&self, locks: &[LockEvent]) -> Span {
        let left = |lock: &LockEvent| match lock.expires() {
            Some(expires) => expires.since(self.testbed.now()) + SLACK,
            None if lock.kind == LockKind::Named => Span::ZERO,
            None => self.profile.table_lease,
        };
        locks.iter().map(left).max().unwrap_or(Span::ZERO)
    }

    /// Lets time pass in which only this copy may work, and skips most of it if it is long.
    fn pass(&mut self, time: Span, copy: usize) -> io::Result<()> {
        let waited = if time > LONGEST_WAIT { REACTION } else { time };
        self.testbed.doze(waited, copy)?;
        self.skip(time.saturating_sub(waited))
    }

    fn skip(&mut self, time: Span) -> io::Result<()> {
        if self.testbed.has_stores()
            || self.subject.setup.is_real_time
            || !self.subject.setup.databases.is_empty()
        {
            return self.testbed.idle(time);
        }
        self.testbed.skip(time);
        Ok(())
    }
}
