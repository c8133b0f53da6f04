//! Waits for the conditions of a plan whose copies never end.

use super::Driver;
use crate::fault::InjectedFault;
use crate::history::job::ticks::{MINUTE, REPEATS_OF_TWO_LEADERS};
use crate::plan::{GRACE, HORIZON, SLACK};
use crate::record::{Happening, RunEvent, Struck};
use crate::schedule::Pace;
use fencepost_model::{Instant, Span};
use std::io;

const HOUR: Span = Span::from_secs(3600);
/// The length of the hasty part of a run without faults. A daily job fires three times in such a run.
const SURVEY: Span = HOUR.saturating_mul(71);
/// The length of such a run if effects come at least every minute.
const SHORT_SURVEY: Span = Span::from_secs(1800);
/// The time that runs normally before a wait for a takeover is given up. It is enough to elect a leader.
const LAST_STRETCH: Span = Span::from_secs(20);

impl Driver<'_> {
    /// Runs until an event is the awaited one, for at most `longest`. Returns whether one was.
    pub(super) fn watch(
        &mut self,
        longest: Span,
        is_awaited: impl FnMut(&RunEvent) -> bool,
    ) -> io::Result<bool> {
        self.supervisor.watch(self.testbed, longest, is_awaited)
    }

    /// Like [`Driver::watch`], but time runs normally at the end. Leaps may end the lease of a leader again and again,
    /// and then it never gets to its sweep.
    pub(super) fn watch_to_the_end(
        &mut self,
        longest: Span,
        mut is_awaited: impl FnMut(&RunEvent) -> bool,
    ) -> io::Result<bool> {
        let end = self.testbed.now() + longest;
        if self.watch(longest.saturating_sub(LAST_STRETCH), &mut is_awaited)? {
            return Ok(true);
        }
        self.supervisor.awake_until = self.supervisor.awake_until.max(end);
        self.watch(self.left_until(end), is_awaited)
    }

    fn left_until(&self, end: Instant) -> Span {
        end.since(self.testbed.now())
    }

    /// Returns whether a copy gets to its gate.
    pub(super) fn reach_place(&mut self) -> io::Result<bool> {
        let longest = self.left_until(self.profile.job.end()) + MINUTE;
        self.testbed.record.is_reached =
            self.watch(longest, |it| matches!(it.what, Happening::Held { .. }))?;
        Ok(self.testbed.record.is_reached)
    }

    /// Returns whether the copy gets to this time as it does in the run without faults.
    pub(super) fn reach_time(&mut self, copy: usize, at: Instant, is_near: bool) -> io::Result<bool> {
        if is_near {
            self.supervisor.approach(self.testbed, at)?
        } else {
            self.wait(self.left_until(at))?
        }
        let job = &self.profile.job;
        let progress = |events: &[RunEvent]| job.effects(events).iter().filter(|it| it.at <= at).count();
        self.testbed.record.is_reached = self.testbed.is_working(copy)
            && progress(&self.supervisor.events) == progress(&job.source.events);
        Ok(self.testbed.record.is_reached)
    }

    pub(super) fn strike(&mut self, copy: usize, fault: InjectedFault) -> io::Result<()> {
        let Some(attempt) = self.testbed.attempt_of(copy).filter(|_| self.testbed.is_working(copy)) else {
            self.testbed.record.is_reached &= self.testbed.record.schedule.trial().is_none();
            return Ok(());
        };
        self.testbed.inject(copy, fault)?;
        self.supervisor.absorb(self.testbed)?;
        let (events, watch) = (&self.supervisor.events, &mut self.supervisor.watch);
        let index = events.iter().rposition(|event| event.what == Happening::Fault(fault));
        watch.struck =
            watch.struck.or(index.map(|index| Struck { index, at: events[index].at, attempt, fault }));
        watch.first_leap = None;
        self.wake_up();
        Ok(())
    }

    /// Lets time run normally for a while. Schedulers may drop a tick that comes late.
    pub(super) fn wake_up(&mut self) {
        let (job, now, supervisor) = (&self.profile.job, self.testbed.now(), &mut self.supervisor);
        let periods = job.ticks.first().map(|ticks| ticks.period.saturating_mul(2));
        if !job.is_empty() {
            supervisor.wake_up(now, job.routine());
        }
        supervisor.busy = periods.unwrap_or(job.duration().saturating_mul(2));
        supervisor.awake_until =
            now + periods.map_or(Span::ZERO, |it| it.clamp(GRACE, MINUTE.saturating_mul(2)));
    }

    /// Waits until another copy has taken the job over, and perhaps until it has finished it.
    pub(super) fn await_takeover(&mut self, longest: Span, must_finish: bool) -> io::Result<()> {
        let (job, victim, mut has_begun) = (&self.profile.job, self.supervisor.watch.victim(), false);
        let mut takeover = job.takeover(&self.supervisor.events, &self.supervisor.watch);
        let is_job = |event: &RunEvent| Some(event.attempt) != victim && job.has(event);
        let is_taken = self.watch_to_the_end(longest, |event| {
            has_begun = is_job(event);
            takeover.is(event)
        })?;
        if is_taken && !must_finish {
            self.wait(SLACK)?;
        } else if is_taken && (has_begun || self.watch(HOUR, is_job)?) {
            self.supervisor.awake_until = self.testbed.now() + job.duration().min(MINUTE);
            self.wait(job.duration() + SLACK)?;
        }
        Ok(())
    }

    /// Runs until nothing more is to be expected of the copies.
    pub(super) fn watch_the_rest(&mut self) -> io::Result<()> {
        let (job, watch, end) =
            (&self.profile.job, self.supervisor.watch.clone(), self.testbed.now() + HORIZON);
        if watch.struck.is_none() {
            return self.survey();
        }
        if watch.resumed.is_none() && !job.is_settled(&self.supervisor.events, &watch) {
            self.watch_to_the_end(HORIZON, |event| job.settles(event, watch.victim()))?;
        }
        self.supervisor.pace = if job.is_periodic() { Pace::Quick } else { Pace::Hasty };
        let Some(ticks) = job.ticks.first() else { return self.outlast(end) };
        self.await_ticks(2, self.left_until(end) + ticks.period.saturating_mul(3))?;
        // One repeat may be a late tick. Two leaders go on repeating each other.
        if watch.resumed.is_some() && !ticks.repeats(&job.effects(&self.supervisor.events)).is_empty() {
            let periods = ticks.period.saturating_mul(REPEATS_OF_TWO_LEADERS as u64);
            self.await_ticks(2 * REPEATS_OF_TWO_LEADERS, periods)?;
        }
        Ok(())
    }

    /// Watches a run without faults for long enough to see any schedule.
    fn survey(&mut self) -> io::Result<()> {
        self.wait(MINUTE.saturating_mul(3))?;
        if self.supervisor.has_fast_ticks() {
            self.supervisor.busy = Span::ZERO;
            return self.wait(SHORT_SURVEY);
        }
        self.wait(HOUR.saturating_mul(2))?;
        self.supervisor.pace = Pace::Hasty;
        self.wait(SURVEY)
    }

    /// Waits until more effects have come than this many ticks have, for at most `longest`.
    fn await_ticks(&mut self, count: usize, longest: Span) -> io::Result<()> {
        let job = &self.profile.job;
        let mut left = count * job.ticks.iter().map(|ticks| ticks.size).sum::<usize>() + 1;
        self.watch(longest, |event| {
            left = left.saturating_sub(job.effects(std::slice::from_ref(event)).len());
            left == 0
        })?;
        self.wait(self.left_until(self.supervisor.awake_until).max(SLACK))
    }

    /// Waits for late repeats until `end`. The first effect too many ends that.
    fn outlast(&mut self, end: Instant) -> io::Result<()> {
        let (job, usual) = (&self.profile.job, self.profile.job.usual_effects().len());
        while job.effects(&self.supervisor.events).len() <= usual {
            if !self.watch(self.left_until(end), |event| job.is_effect(event))? {
                return Ok(());
            }
        }
        self.wait(job.duration().min(GRACE) + SLACK)
    }
}
