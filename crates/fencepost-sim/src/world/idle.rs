//! Skips polls and heartbeats while nothing else happens, so that a long lease costs little more than a short one.
//!
//! Once a run has had no news for a while, an *idle period* begins. Repeating timers wait until it ends, which is at the
//! next news, or shortly before the next step of a holder or a fault. So a rival still asks at every moment that
//! matters. Only plans with `skip-idle` have idle periods.
//!
//! A run is *steady* if its last news was a renewal. The next period then begins at once, and lasts until the next
//! renewal. Rivals still ask after each one, because those of some locks count the lease from when they see it.

use super::{ScheduledStep, WorldState};
use crate::exchange::Wait;
use crate::machine::TimerAction;
use crate::owners::OwnerState;
use fencepost_check::Rules;
use fencepost_model::{Fault, Instant, Mono, Plan, PlannedFault, ProcessId, Span, Split};
use std::rc::Rc;

/// Up to this lease, the time-outs of clients are of the same order, so the phases of their retries matter.
const LONG_LEASE: Span = Span::from_secs(80);

/// The period of a steady run lasts at most so many ordinary ones, which is the wait for a dead holder.
const STEADY_PERIODS: u64 = 8;

#[derive(Default)]
pub(crate) struct Idle {
    /// The length of the longest idle period; zero if the plan has none.
    longest: Span,
    /// The longest time for the messages of one call.
    call_time: Span,
    has_long_lease: bool,
    /// Whether the run has faults, and none of them can change what the servers see of each other.
    spares_servers: bool,
    began: Instant,
    /// The end of the current period, or of the last one.
    ends: Instant,
    postponed: Vec<PostponedTimer>,
}

struct PostponedTimer {
    process: ProcessId,
    incarnation: u16,
    at: Mono,
    action: TimerAction,
}

impl Idle {
    pub fn of(rules: &Rules, plan: &Plan) -> Idle {
        Idle {
            longest: rules.longest_idle,
            call_time: rules.call_time,
            has_long_lease: rules.has_lease_over(LONG_LEASE),
            spares_servers: plan.rules.spared_sentinels_rest && strikes_only_clients(plan),
            ..Idle::default()
        }
    }

    #[inline(always)]
    pub fn is_allowed(&self) -> bool {
        self.longest > Span::ZERO
    }

    #[inline(always)]
    pub fn has_postponed_timers(&self) -> bool {
        !self.postponed.is_empty()
    }
}

fn strikes_only_clients(plan: &Plan) -> bool {
    let strikes_clients = |PlannedFault { what, .. }: &PlannedFault| {
        let splits_servers = matches!(what, Fault::Partition { split: Split::Shaped(_), .. });
        !splits_servers && what.target().is_some_and(|target| plan.are_clients(target))
    };
    !plan.faults.is_empty() && plan.faults.iter().all(strikes_clients)
}

impl WorldState {
    /// Whether servers skip the ticks that can change nothing, such as those of an election without a majority.
    pub fn skips_futile_ticks(&self) -> bool {
        self.idle.is_allowed() && self.plan.rules.skips_futile_ticks
    }

    /// Whether the lease is so long that background retries would take most of the steps.
    pub fn skips_long_waits(&self) -> bool {
        self.skips_futile_ticks() && self.idle.has_long_lease
    }

    /// Sets a timer that an idle period may postpone, once there has been no news for `settles_in` and a call.
    /// Returns whether it was postponed.
    pub fn set_repeating_timer(
        &mut self,
        process: ProcessId,
        at: Mono,
        action: TimerAction,
        settles_in: Span,
    ) -> bool {
        let is_postponed = self.idle.is_allowed() && self.is_idle_at(process, at, settles_in);
        if is_postponed {
            self.postpone(process, at, action);
        } else {
            self.set_timer(process, at, action);
        }
        is_postponed
    }

    /// Postpones a timer if no fault strikes a server, and it lies in the current idle period. It begins no period, so
    /// the clients take their steps at the same times. Returns whether it was postponed.
    pub fn postpone_if_spared(&mut self, process: ProcessId, at: Mono, action: TimerAction) -> bool {
        let is_postponed = self.idle.spares_servers
            && self.idle.began > self.observer.log.last_news()
            && self.machines.clock_of(process).when_mono(at).is_some_and(|due| due < self.idle.ends);
        if is_postponed {
            self.postpone(process, at, action);
        }
        is_postponed
    }

    fn postpone(&mut self, process: ProcessId, at: Mono, action: TimerAction) {
        let incarnation = self.machines[process].incarnation;
        self.idle.postponed.push(PostponedTimer { process, incarnation, at, action });
    }

    /// Ends a pause between two attempts. However long the idle period is, an acquire has time for a last attempt before
    /// the caller's patience ends.
    #[inline(never)]
    pub fn set_retry_timer(&mut self, process: ProcessId, at: Mono, wait: Rc<Wait>) {
        let now = self.machines.clock_of(process).mono(self.now);
        let at = at.max(now);
        let pause = at.since(now);
        let call = self.clients.running_owner().and_then(|it| self.clients.owners[it.index()].open_call);
        let Some((.., since)) = call else {
            self.set_repeating_timer(process, at, TimerAction::Sleep(wait), pause);
            return;
        };
        let waited = self.now.since(since);
        let spare = self.plan.workload.patience.saturating_sub(waited + pause.saturating_mul(2));
        if spare == Span::ZERO {
            self.set_timer(process, at, TimerAction::Sleep(wait));
        } else if self.set_repeating_timer(process, at, TimerAction::Sleep(wait.clone()), pause)
            && spare < self.idle.longest.max(self.idle.ends.since(self.now))
        {
            self.set_timer(process, at + spare, TimerAction::Sleep(wait));
        }
    }

    /// Whether this reading of a clock lies in an idle period. Begins one if the run is ready for it.
    fn is_idle_at(&mut self, process: ProcessId, at: Mono, settles_in: Span) -> bool {
        let Some(due) = self.machines.clock_of(process).when_mono(at) else { return false };
        let last_news = self.observer.log.last_news();
        let quiet = self.now.since(last_news);
        let is_steady = self.observer.log.is_steady();
        let last_call = if is_steady { Span::ZERO } else { self.idle.call_time };
        if quiet < settles_in + last_call {
            return false;
        }
        if self.idle.ends <= self.now || self.idle.began <= last_news {
            // Before the next step there has to be time to get the lock, and for the winner's read.
            let lead = self.idle.call_time + self.plan.network.longest_latency().saturating_mul(4);
            // A period is no longer than the quiet before it, in case something is about to happen unannounced.
            let longest = self.idle.longest;
            let length = if is_steady { longest.saturating_mul(STEADY_PERIODS) } else { quiet.min(longest) };
            let latest = self.now + length + lead;
            let ends = self.now + self.next_announced_step(latest).since(self.now).saturating_sub(lead);
            if ends <= due {
                return false;
            }
            (self.idle.began, self.idle.ends) = (self.now, ends);
            self.queue.push(ends, ScheduledStep::IdleEnds);
        }
        due < self.idle.ends
    }

    /// The next time at which a fault, a late message, an expiry or a holder is known to act, or else `latest`.
    fn next_announced_step(&mut self, latest: Instant) -> Instant {
        let is_steady = self.observer.log.is_steady();
        let is_announced = |(at, step): &(Instant, &ScheduledStep)| match step {
            ScheduledStep::Fire(_)
            | ScheduledStep::Heal(_)
            | ScheduledStep::Flap(_)
            | ScheduledStep::RestartNext(_)
            | ScheduledStep::Restart { .. } => true,
            // The holder renews in spite of the late messages. One that changes anything will be news.
            _ if is_steady => false,
            ScheduledStep::Deliver(message) => at.since(message.sent) > self.idle.call_time,
            // A datagram that is this far from its arrival was delayed by a fault.
            ScheduledStep::Datagram(_) => at.since(self.now) > self.idle.call_time,
            _ => false,
        };
        let scheduled = self
            .queue
            .in_order()
            .take_while(|(at, _)| *at < latest)
            .find(is_announced)
            .map_or(latest, |(at, _)| at);
        let mut next = scheduled.min(self.observer.next_at());
        for owner in self.observer.log.holders() {
            let OwnerState { process, task, .. } = self.clients.owners[owner.index()];
            let timers = &mut self.machines[process].timers;
            // Renewals run in tasks of their own, so only the end of the work is left.
            let timer = if is_steady { timers.next_of_task(task) } else { timers.next() };
            let due = timer.and_then(|at| self.machines.clock_of(process).when_mono(at));
            // The timers of a stopped process are overdue. They wait for the end of its fault.
            next = due.filter(|due| *due > self.now).map_or(next, |due| due.min(next));
        }
        next
    }

    /// Sets the postponed timers if the idle period is over, or if there was news in it.
    #[cold]
    pub fn resume_if_due(&mut self) {
        if self.now < self.idle.ends && self.observer.log.last_news() < self.idle.began {
            return;
        }
        self.idle.ends = self.now;
        for PostponedTimer { process, incarnation, at, action } in std::mem::take(&mut self.idle.postponed) {
            if self.machines[process].alive && self.machines[process].incarnation == incarnation {
                self.set_timer(process, at, action);
            }
        }
    }
}
