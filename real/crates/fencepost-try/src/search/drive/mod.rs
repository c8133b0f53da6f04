//! Carries out the moves of a plan on a testbed.

mod leaps;
mod profile;
mod supervisor;
mod workers;

pub(super) use profile::Profile;

use super::follow_ups::USUAL_WAITING;
use super::patterns::LONGEST_WAIT;
use crate::fault::InjectedFault;
use crate::history::effects;
use crate::history::locks::{self, LockChange, LockEvent, LockKind};
use crate::history::roles::UNKNOWN_LEASE;
use crate::history::sections;
use crate::judge::lock::RETRIES;
use crate::plan::{HORIZON, Move, REACTION, SLACK, Timing, Until};
use crate::record::{Answer, Condition, Happening, MAX_EVENTS, Origin, RunRecord};
use crate::schedule::{Place, Schedule};
use crate::testbed::{Gate, Subject, Testbed};
use fencepost_model::{Instant, Span};
use fencepost_wire::Verb;
use profile::PATIENCE;
use std::collections::BTreeSet;
use std::io;
use supervisor::Supervisor;

/// The time after which a sentinel has promoted the replica.
pub(super) const PROMOTION: Span = Span::from_secs(4);

/// The time that a busy machine may add to any step in real time.
const JITTER: Span = Span::from_millis(300);

struct Driver<'a> {
    testbed: &'a mut Testbed,
    subject: &'a Subject,
    profile: &'a Profile,
    /// The copies whose current attempt has been cut off, or was to meet a fault.
    hurt: BTreeSet<usize>,
    /// Has nothing to do unless the copies never end.
    supervisor: Supervisor,
}

/// Runs a schedule on a testbed that has been reset for it.
pub(super) fn drive(testbed: &mut Testbed, subject: &Subject, profile: &Profile) -> io::Result<RunRecord> {
    let copies = subject.work.len();
    let original = |copy| (0..copy).find(|other| subject.are_alike(*other, copy)).unwrap_or(copy);
    let originals = (0..copies).map(original).collect();
    let timing = Timing { copies, originals, stagger: subject.setup.stagger, ..profile.timing.clone() };
    let moves = testbed.record.schedule.moves(&timing);
    testbed.expect_counts(&profile.counts);
    testbed.expect_locks(profile.roles.lock_keys());
    testbed.has_workers = matches!(testbed.record.schedule, Schedule::Watched(_));
    let supervisor = Supervisor::new(testbed.record.schedule.trial().is_none());
    let mut driver = Driver { testbed, subject, profile, hurt: BTreeSet::new(), supervisor };
    for next in &moves {
        if !driver.make(next)? {
            break;
        }
    }
    if driver.testbed.has_workers {
        driver.supervisor.finish(driver.testbed, copies)
    } else {
        driver.testbed.finish()
    }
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
            Move::Share(copy) => self.testbed.share_process(copy),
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
            Move::Wait(time) => self.wait(time)?,
            Move::Doze(copy, time) => self.pass(time, copy)?,
            Move::Skip(time) => self.skip(time)?,
            Move::EndLeases => {
                let left: Vec<String> = self.left_locks().into_iter().map(|lock| lock.lock).collect();
                self.testbed.expire_keys(&left)?;
            }
            Move::ComeBack(copy) => self.come_back(copy)?,
            Move::Supervise(copy, delay) => {
                _ = self.supervisor.starts.insert(copy, self.testbed.now() + delay)
            }
            Move::Retire(copy) => _ = self.supervisor.retired.insert(copy),
            Move::Strike(copy, fault) => self.strike(copy, fault)?,
            Move::Pace(pace) => self.supervisor.pace = pace,
            Move::ShiftClocks(time) => self.testbed.shift_clocks(time),
            // A job has no client, and an hour later its work may be due again.
            Move::Retry(_) if !self.subject.is_service() => {}
            Move::Retry(copy) => self.retry(copy)?,
        }
        Ok(true)
    }

    fn run(&mut self, copy: usize, until: Until) -> io::Result<bool> {
        let Profile { roles, patience, .. } = self.profile;
        let (attempt, has_workers) = (self.testbed.attempt_of(copy).unwrap_or(0), self.testbed.has_workers);
        match until {
            Until::For(time) if has_workers => drop(self.watch_to_the_end(time, |_| false)?),
            Until::Place if has_workers => return self.reach_place(),
            Until::Ended if has_workers => self.watch_the_rest()?,
            Until::Time(at) | Until::NearTime(at) => {
                return self.reach_time(copy, at, until != Until::Time(at));
            }
            Until::Exited(grace) if self.testbed.is_working(copy) => {
                self.watch(grace, |it| it.attempt == attempt && it.what == Happening::Answered)?;
            }
            Until::Exited(_) => {}
            Until::Relieved(longest) => self.await_takeover(longest, false)?,
            Until::Replaced => self.await_takeover(HORIZON, true)?,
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
                self.advance(copy, length.min(USUAL_WAITING), |it| it.record.events.len() > MAX_EVENTS / 4)?;
                // Polling is expensive, so the copy dozes for the rest of a long or busy wait.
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
                let has_finished = self.finish(copy)?;
                if !has_finished && !self.testbed.is_working(copy) && self.has_jobs() {
                    self.testbed.report_busy_jobs();
                }
                if !has_finished && matches!(self.testbed.record.schedule, Schedule::Serial(_)) {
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

    /// Injects a fault into a copy that is held, or into a waiter or worker wherever it is. An outage is over when this returns.
    fn inject(&mut self, copy: usize, fault: InjectedFault) -> io::Result<()> {
        self.hurt.insert(copy);
        let is_unplaced = (self.testbed.record.schedule.hits_waiter() || self.testbed.has_workers)
            && self.testbed.is_working(copy);
        if !self.testbed.is_held(copy) && !is_unplaced {
            return Ok(());
        }
        self.testbed.inject(copy, fault)?;
        match fault {
            InjectedFault::Refuse(length) => {
                self.testbed.wait(length).and_then(|()| self.testbed.refuse(false))
            }
            InjectedFault::Failover => self.testbed.resume(copy),
            _ if fault.length().is_some() || is_unplaced => Ok(()),
            _ => self.testbed.wait(SLACK),
        }
    }

    fn resume(&mut self, copy: usize) -> io::Result<()> {
        self.testbed.set_gate(copy, None);
        self.testbed.resume(copy)?;
        if self.supervisor.watch.fault().is_some_and(|fault| fault.is_delay()) {
            self.supervisor.watch.resumed = Some(self.testbed.now());
            self.wake_up();
        }
        Ok(())
    }

    fn wait(&mut self, time: Span) -> io::Result<()> {
        if self.testbed.has_workers { self.watch(time, |_| false).map(drop) } else { self.testbed.wait(time) }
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

    /// Sends a request again once the leases have ended. If it is refused, it is also sent after the expiry of the keys
    /// that may be the reason.
    fn retry(&mut self, copy: usize) -> io::Result<()> {
        let mut leases = self.left_locks();
        leases.retain(|it| !it.is_lasting_mark(&self.profile.marks, self.testbed.now()));
        self.work_again(copy, self.time_to_expiry(&leases).max(self.profile.table_lease))?;
        let (record, now) = (&self.testbed.record, self.testbed.now());
        let last = record.attempts.len() - 1;
        if record.attempts[last].answer().is_none_or(Answer::is_success) {
            return Ok(());
        }
        let own = record.steps(0).flat_map(|(_, step)| &step.keys);
        let created =
            BTreeSet::from_iter(own.filter(|it| it.before.is_none() && it.is_written).map(|it| &it.name));
        let checked = record.steps(last).flat_map(|(_, step)| {
            let is_counted = step.statement.verb == Verb::Add;
            step.keys.iter().filter(move |it| !it.is_written || it.condition != Condition::None || is_counted)
        });
        let old = checked.filter(|it| it.before.is_some() && created.contains(&it.name));
        match old.filter_map(|it| it.after.as_ref()?.expires).max() {
            Some(end) => self.work_again(copy, end.since(now) + SLACK),
            None => Ok(()),
        }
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
        let linger = self.profile.linger.unwrap_or_else(|| self.testbed.quiet_time());
        let linger = if self.subject.is_service() { linger + SLACK } else { Span::from_millis(1) };
        let give_up = self.testbed.now() + linger + REACTION;
        while !stops(self.testbed) && (self.testbed.now() < give_up || self.has_jobs()) {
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

    /// Whether a request of this run has left work to a worker.
    fn has_jobs(&self) -> bool {
        self.testbed
            .record
            .events
            .iter()
            .filter_map(|event| event.step())
            .any(|step| step.origin == Origin::Job)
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
