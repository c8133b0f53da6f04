//! Carries out a schedule on a testbed.

use super::effects;
use super::follow_ups::USUAL_WAITING;
use super::locks::{self, KnownLocks, LockChange, LockEvent, LockKind};
use super::reference::{Pace, Reference};
use crate::fault::InjectedFault;
use crate::record::{Attempt, RunRecord};
use crate::schedule::{Extent, Overlap, Place, Schedule, Serial, Variant};
use crate::testbed::{Gate, Subject, Testbed};
use fencepost_model::{Instant, Span};
use std::collections::BTreeSet;
use std::io;

/// The time that covers a few messages between a copy and its servers.
const SLACK: Span = Span::from_millis(5);
/// The time between the starts of two statements in lockstep. It is half of the delay for a row.
const HEAD_START: Span = Span::from_micros(500);
/// The time after which an attempt hangs, on top of its usual duration and its leases.
const PATIENCE: Span = Span::from_secs(60);
/// The time that a copy gets to react to a fault.
const REACTION: Span = Span::from_secs(5);
/// The time within which a client library repeats a failed command by itself.
pub(super) const RETRIES: Span = Span::from_millis(500);
/// Longer waits are skipped by setting the clocks, because idle servers and services cost time too.
pub(super) const LONGEST_WAIT: Span = Span::from_secs(60);
/// A copy that takes longer than this to send its first statement is started early.
const SHORT_LEAD: Span = Span::from_millis(50);
/// The time after which a sentinel has promoted the replica.
const PROMOTION: Span = Span::from_secs(4);

/// The things that a run has to know about the program.
#[derive(Clone, Debug)]
pub(super) struct Profile {
    pub locks: KnownLocks,
    pub pace: Pace,
    pub table_lease: Span,
    /// The time after which an attempt hangs.
    pub patience: Span,
    /// The answers of the copies if they work in their order; empty if they are not known yet.
    pub answers: Vec<String>,
}

impl Profile {
    /// The profile of a program that has not run yet.
    pub fn unknown(limit: Span) -> Profile {
        let pace = Pace { linger: Span::from_secs(1), ..Pace::default() };
        Profile {
            locks: KnownLocks::default(),
            pace,
            table_lease: Span::ZERO,
            patience: limit,
            answers: Vec::new(),
        }
    }

    pub fn of(reference: &Reference) -> Profile {
        let (pace, lease) = (reference.pace(), reference.longest_lease().unwrap_or(Span::ZERO));
        let patience = pace.duration.saturating_mul(3) + lease.min(LONGEST_WAIT) + PATIENCE;
        let answers = reference.led_by(0).take(1).flat_map(|run| &run.attempts).map(Attempt::label).collect();
        Profile {
            locks: reference.locks.clone(),
            pace,
            table_lease: reference.table_lease(),
            patience,
            answers,
        }
    }
}

struct Driver<'a> {
    testbed: &'a mut Testbed,
    subject: &'a Subject,
    profile: &'a Profile,
}

/// Runs a schedule on a testbed that has been reset for it.
pub(super) fn drive(testbed: &mut Testbed, subject: &Subject, profile: &Profile) -> io::Result<RunRecord> {
    let schedule = testbed.record.schedule.clone();
    testbed.expect_counts(&profile.pace.counts);
    let mut driver = Driver { testbed, subject, profile };
    match &schedule {
        Schedule::Together => driver.together()?,
        Schedule::Serial(serial) => driver.serial(serial)?,
        Schedule::Overlap(overlap) => driver.overlap(overlap)?,
    }
    driver.testbed.finish()
}

impl Driver<'_> {
    fn copies(&self) -> std::ops::Range<usize> {
        0..self.subject.work.len()
    }

    fn together(&mut self) -> io::Result<()> {
        for copy in self.copies() {
            self.testbed.wait(if copy == 0 { Span::ZERO } else { self.subject.setup.stagger })?;
            self.testbed.begin(copy)?;
        }
        self.finish_all()
    }

    fn serial(&mut self, serial: &Serial) -> io::Result<()> {
        for (index, turn) in serial.turns.iter().enumerate() {
            self.skip(if index == 0 { serial.wait } else { serial.gap })?;
            let copy = turn.copy;
            match &turn.extent {
                Extent::Whole => self.testbed.begin(copy)?,
                Extent::Effects(count) => {
                    self.testbed.begin(copy)?;
                    let locks = &self.profile.locks;
                    let is_enough = |it: &Testbed| effects::of(&it.record, index, locks).len() >= *count;
                    self.advance(copy, self.profile.patience, is_enough)?;
                    self.testbed.cut_off(copy)?;
                    self.advance(copy, REACTION, |_| false)?;
                    self.stop_if_working(copy)?;
                }
                Extent::Fault(place, fault) => {
                    self.testbed.set_gate(copy, Some(Gate::At(place.clone())));
                    self.testbed.begin(copy)?;
                    if self.reach(copy)? {
                        self.inject(copy, *fault)?;
                    }
                    self.resume(copy)?;
                }
            }
            if !self.finish(copy)? {
                if turn.extent == Extent::Whole {
                    break;
                }
                self.testbed.kill(copy)?;
            }
            if let Extent::Fault(_, InjectedFault::Terminate) = turn.extent {
                self.testbed.kill(copy)?;
            }
            if turn.extent != Extent::Whole {
                let left = self.left_locks().into_iter().map(|lock| lock.lock);
                self.testbed.expire_keys(&left.collect::<Vec<_>>())?;
            }
        }
        Ok(())
    }

    fn overlap(&mut self, overlap: &Overlap) -> io::Result<()> {
        let Overlap { place: Place { copy, .. }, fault, variant, arrival } = overlap;
        let (copy, count) = (*copy, self.copies().len());
        let others: Vec<usize> = (1..count).map(|distance| (copy + distance) % count).collect();
        let lead = others.first().map_or(Span::ZERO, |next| self.lead(*next));
        self.testbed.set_gate(copy, Some(Gate::At(overlap.place.clone())));
        if let Variant::Lockstep(_) = variant {
            self.testbed.slow_down_writes()?;
        }
        if let (Some(place), Some(next)) = (variant.second_place(), others.first()) {
            self.testbed.set_gate(*next, Some(Gate::At(place.clone())));
        }
        self.testbed.begin(copy)?;
        // Start a slow copy early, so that its start does not count as a delay of the first.
        let starts_early = fault.is_none() && lead > Span::ZERO;
        if starts_early {
            self.advance(copy, arrival.saturating_sub(lead) + SLACK, |_| false)?;
            self.testbed.begin(others[0])?;
        }
        if !self.reach(copy)? {
            self.testbed.record.is_reached = false;
            return self.finish_all();
        }
        self.strike(overlap, lead)?;
        if others.is_empty() {
            // The other threads of the only copy get their chance.
            self.testbed.wait(self.profile.pace.duration + SLACK)?;
        }
        for (index, other) in others.iter().enumerate() {
            if index > 0 || !starts_early {
                self.testbed.begin(*other)?;
            }
            self.overtake(*other, overlap)?;
        }
        if let (Variant::Waiter, [first, .., last] | [first @ last]) = (variant, &others[..]) {
            self.kill_waiter(*first, *last)?;
        }
        self.resume(copy)?;
        if let (Some(_), Some(next)) = (variant.second_place(), others.first()) {
            self.pass_second_hold(copy, *next, variant)?;
        }
        self.finish_all()?;
        if *fault == Some(InjectedFault::Terminate) {
            self.testbed.kill(copy)?;
        }
        others.first().filter(|_| *variant != Variant::Waiter).map_or(Ok(()), |next| self.come_back(*next))
    }

    /// Lets the first copy work while the next one is held, and then lets that one go on.
    fn pass_second_hold(&mut self, copy: usize, next: usize, variant: &Variant) -> io::Result<()> {
        if let Variant::AfterWait(_) = variant {
            self.reach(next)?;
        }
        // A third attempt is only an extra: if the next copy does not take over, the lock has held.
        let has_third = matches!(variant, Variant::Third(_) | Variant::AfterWait(_));
        self.testbed.record.is_reached &= self.testbed.is_held(next) || has_third;
        match variant {
            Variant::Lockstep(_) => self.testbed.wait(HEAD_START)?,
            _ => self.until_blocked(copy, |_| false)?,
        }
        if has_third && !self.testbed.is_working(copy) {
            self.testbed.begin(copy)?;
            self.until_blocked(copy, |_| false)?;
        }
        self.resume(next)
    }

    /// Injects the fault of a copy that has reached its place. `lead` is the time that the next copy takes to start.
    fn strike(&mut self, overlap: &Overlap, lead: Span) -> io::Result<()> {
        let (copy, variant) = (overlap.place.copy, &overlap.variant);
        if let (Some(fault), Variant::AfterLease(lease)) = (overlap.fault, variant) {
            return self.fail_renewal(&overlap.place, fault, lease.saturating_sub(lead));
        }
        match overlap.fault.filter(|_| *variant != Variant::Waiter) {
            None => {}
            Some(
                fault @ (InjectedFault::Pause(length)
                | InjectedFault::SlowWork(length)
                | InjectedFault::Silence(length)),
            ) => {
                self.testbed.inject(copy, fault)?;
                if *variant != Variant::Waiting {
                    self.pass((length + Span::from_millis(2)).saturating_sub(lead), copy)?;
                }
            }
            Some(fault) => {
                // Hold the copy again at its next write, which it may now make without its lock.
                self.testbed.set_gate(copy, Some(Gate::NextWrite));
                self.inject(copy, fault)?;
                self.advance(copy, REACTION, |_| false)?;
                if fault == InjectedFault::Failover {
                    self.testbed.fail_over()?;
                    self.testbed.wait(PROMOTION)?;
                }
            }
        }
        Ok(())
    }

    /// Lets a renewal fail, and the quick retries of a client library too. Then waits for at most `lease`. A copy that
    /// lets go of its lock meanwhile is held at its next write.
    fn fail_renewal(&mut self, place: &Place, fault: InjectedFault, lease: Span) -> io::Result<()> {
        let (copy, locks, end) = (place.copy, &self.profile.locks, self.testbed.now() + lease + SLACK);
        let is_free = |it: &Testbed| locks::held(&locks.events(&it.record)).is_empty();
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

    /// Kills the first waiter, and lets the last one react. If they are the same, it begins again.
    fn kill_waiter(&mut self, first: usize, last: usize) -> io::Result<()> {
        if self.testbed.is_working(first) {
            self.testbed.inject(first, InjectedFault::Kill)?;
        }
        if first == last {
            self.testbed.begin(last)?;
        }
        self.testbed.wait(SLACK)?;
        self.until_blocked(last, |_| false)
    }

    /// Lets a copy work while the first one stands still.
    fn overtake(&mut self, copy: usize, overlap: &Overlap) -> io::Result<()> {
        match overlap.variant {
            Variant::Plain
            | Variant::SecondHold(_)
            | Variant::Lockstep(_)
            | Variant::AfterWait(_)
            | Variant::Waiter => self.until_blocked(copy, |_| false),
            Variant::Third(_) => {
                self.until_blocked(copy, |_| false)?;
                if self.testbed.is_held(copy) {
                    self.testbed.freeze(copy);
                }
                Ok(())
            }
            Variant::AfterLease(_) if !self.left_locks().is_empty() => Ok(()),
            Variant::Again => {
                self.until_blocked(copy, |_| false)?;
                if !self.testbed.is_working(copy) {
                    self.testbed.begin(copy)?;
                }
                self.until_blocked(copy, |_| false)
            }
            Variant::TakenOver | Variant::AfterLease(_) => {
                let (locks, attempt) = (&self.profile.locks, self.testbed.record.attempts.len() - 1);
                self.until_blocked(copy, |it| {
                    let mut locked =
                        it.record.steps(attempt).skip_while(|(_, step)| !locks.is_lock_step(step));
                    locked.any(|(_, step)| !locks.is_lock_step(step))
                })
            }
            Variant::Waiting => {
                let length = overlap.fault.and_then(|fault| fault.length()).unwrap_or(Span::ZERO);
                let end = self.testbed.now() + length;
                self.advance(copy, length.min(USUAL_WAITING), |_| false)?;
                // Polling is expensive, so the copy dozes for the rest of a long wait.
                while self.testbed.is_working(copy) && self.testbed.now() < end && !self.testbed.is_overfull()
                {
                    self.testbed.doze(end.since(self.testbed.now()).min(REACTION), overlap.place.copy)?;
                }
                Ok(())
            }
        }
    }

    /// Sends a copy that was turned away its work again, once the locks that were left behind have expired.
    fn come_back(&mut self, copy: usize) -> io::Result<()> {
        let record = &self.testbed.record;
        let Some(attempt) = self.testbed.attempt_of(copy).filter(|_| !self.testbed.is_working(copy)) else {
            return Ok(());
        };
        let left: Vec<LockEvent> =
            self.left_locks().into_iter().filter(|lock| lock.attempt != attempt).collect();
        let events = self.profile.locks.events(record);
        let was_granted =
            events.iter().any(|it| it.attempt == attempt && it.is_grant() && it.kind != LockKind::Row);
        // A lock in a store shows only in that the copy does less than usual.
        let is_short = self.testbed.has_stores()
            && record.schedule.fault().is_some_and(|fault| fault.length().is_none())
            && record.steps(attempt).map(|(_, step)| &step.statement.name).collect::<BTreeSet<_>>().len()
                < self.profile.pace.fewest_names;
        if record.schedule.fault().is_none() || left.is_empty() && !is_short || was_granted {
            return Ok(());
        }
        let unseen = if is_short { self.profile.table_lease } else { Span::ZERO };
        self.pass(self.time_to_expiry(&left).max(unseen), record.attempts[0].copy)?;
        self.testbed.begin(copy)?;
        self.finish(copy).map(drop)
    }

    /// Injects a fault that is over, or has become permanent, when this returns.
    fn inject(&mut self, copy: usize, fault: InjectedFault) -> io::Result<()> {
        self.testbed.inject(copy, fault)?;
        match fault {
            InjectedFault::Refuse(length) => {
                self.testbed.wait(length)?;
                self.testbed.refuse(false)
            }
            InjectedFault::Failover => self.testbed.resume(copy),
            InjectedFault::Pause(length) | InjectedFault::SlowWork(length) => self.pass(length, copy),
            _ => self.testbed.wait(SLACK),
        }
    }

    fn resume(&mut self, copy: usize) -> io::Result<()> {
        self.testbed.set_gate(copy, None);
        self.testbed.resume(copy)
    }

    /// Runs a copy up to its gate. Returns whether it got there.
    fn reach(&mut self, copy: usize) -> io::Result<bool> {
        self.advance(copy, self.profile.patience, |_| false)?;
        Ok(self.testbed.is_held(copy))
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
            if self.subject.is_service() { self.profile.pace.linger + SLACK } else { Span::from_millis(1) };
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
        let (Some(attempt), pace) = (self.testbed.attempt_of(copy), &self.profile.pace) else {
            return Ok(());
        };
        let stall = Span(pace.longest_gap.0 / 4 * 5) + SLACK;
        let first_statement =
            self.testbed.record.attempts[attempt].began + *pace.lead.get(&copy).unwrap_or(&Span::ZERO);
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
        // A place in a queue and a lock in a store may have a lease that cannot be seen.
        let unseen = if self.testbed.record.schedule.hits_waiter() || self.testbed.has_stores() {
            self.profile.table_lease
        } else {
            Span::ZERO
        };
        let wait = self.time_to_expiry(&self.left_locks()).max(unseen);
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
        let refusal = self.profile.locks.events(record).into_iter().rfind(|it| Some(it.attempt) == attempt);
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

    fn finish_all(&mut self) -> io::Result<()> {
        for copy in self.copies() {
            self.testbed.set_gate(copy, None);
        }
        self.copies().try_for_each(|copy| self.finish(copy).map(drop))
    }

    fn stop_if_working(&mut self, copy: usize) -> io::Result<()> {
        if self.testbed.is_working(copy) { self.testbed.kill(copy) } else { Ok(()) }
    }

    /// The locks that are held now, except for those on rows.
    fn left_locks(&self) -> Vec<LockEvent> {
        let events = self.profile.locks.events(&self.testbed.record);
        locks::held(&events).into_iter().filter(|lock| lock.kind != LockKind::Row).cloned().collect()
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
        if self.testbed.has_stores() {
            return self.testbed.idle(time);
        }
        self.testbed.skip(time);
        Ok(())
    }

    /// The time that a copy takes before its first statement; zero if that is short.
    fn lead(&self, copy: usize) -> Span {
        self.profile.pace.lead.get(&copy).copied().filter(|lead| *lead > SHORT_LEAD).unwrap_or(Span::ZERO)
    }
}
