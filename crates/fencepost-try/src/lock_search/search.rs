//! Runs a program without faults, then with each fault or pair of faults in turn.

use crate::fault::{FaultType, PlacedFault};
use crate::lock_search::finding::sections::{entered_before, has_stalled};
use crate::lock_search::finding::{JudgedRun, ProgramFinding, gave_up, has_held_lock, judge};
use crate::lock_search::history::History;
use crate::lock_search::locks::Locks;
use crate::lock_search::log::Observation;
use crate::lock_search::places::{CandidatePlace, candidate_places, long_pause, plan};
use crate::lock_search::run::{RunOutcome, StopReason, run};
use crate::parallel::in_parallel;
use crate::setup::{Setup, USUAL_LIMIT};
use crate::store::Replication;
use fencepost_machine::host::Host;
use fencepost_machine::in_virtual_time;
use fencepost_machine::real_time::RealTimeHost;
use fencepost_model::StopFlag;
use fencepost_model::{Instant, Span};
use std::collections::BTreeMap;
use std::io;

#[derive(Clone, Debug)]
pub struct FaultSearch {
    pub setup: Setup,
    /// The names of the lock keys. If empty, the locks are learned from a run without faults.
    pub locks: Vec<String>,
    /// The lease or session time-out of a lock that is not in Redis; `None` if it is not known.
    pub lease: Option<Span>,
    pub kinds: Vec<FaultType>,
    /// The number of parallel runs. Each has its own processor.
    pub jobs: usize,
    /// Whether the programs run in real time, one run at a time.
    pub real_time: bool,
}

/// A run without faults, and everything that was learned from it.
#[derive(Clone, Debug)]
pub struct FaultFreeRun {
    /// The setup of this run and of all runs with faults.
    pub setup: Setup,
    /// Whether the program copies start one after another, because they do not wait for the lock.
    pub is_staggered: bool,
    pub outcome: RunOutcome,
    pub locks: Locks,
    pub judged: JudgedRun,
    /// The injection points at which a fault can make a difference.
    pub candidates: Vec<CandidatePlace>,
}

#[derive(Clone, Debug)]
pub struct FaultRun {
    /// The faults planned for this run, in the order in which they occur.
    pub faults: Vec<PlacedFault>,
    pub outcome: RunOutcome,
    pub judged: JudgedRun,
}

/// The virtual time limit for a program that takes its lock in an endless loop.
const ENDLESS_LIMIT: Span = Span::from_secs(60);

/// With staggered starts, the next copy of the program starts this long after the previous one's lease ends.
const AFTER_LEASE: Span = Span::from_millis(20);

/// The time after which a sentinel has promoted the replica, so that a new program copy finds a primary.
const PROMOTION: Span = Span::from_secs(4);

/// The time between the starts of the copies in the run that shows whether they only block each other.
const APART: Span = Span::from_secs(20);

/// A program with this many connections probably uses a connection pool.
const POOL: usize = 8;
const HEAD_START: Span = Span::from_millis(20);

impl FaultSearch {
    fn host(&self) -> io::Result<Box<dyn Host>> {
        if self.real_time {
            Ok(Box::new(RealTimeHost::new(self.setup.stop.clone(), self.setup.servers[0].1)))
        } else {
            in_virtual_time()
        }
    }

    /// Runs the program without faults.
    pub fn baseline(&self) -> io::Result<FaultFreeRun> {
        let limit = if self.setup.limit == USUAL_LIMIT { ENDLESS_LIMIT } else { self.setup.limit };
        let mut baseline = self.run_without_faults(Setup { limit, ..self.setup.clone() }, None)?;
        if baseline.outcome.end == StopReason::OutOfTime
            && !baseline.locks.was_taken_again
            && baseline.setup.limit < self.setup.limit
        {
            baseline = self.run_without_faults(self.setup.clone(), None)?;
        }
        if self.is_deadlocked(&baseline)? {
            baseline.judged.findings.insert(0, ProgramFinding::Deadlock);
            return Ok(baseline);
        }
        if gave_up(&baseline.outcome, &baseline.locks)
            && let Some(staggered) =
                baseline.locks.longest_lease().and_then(|lease| self.staggered(&self.setup, lease))
        {
            // Reuse the known locks: a staggered run has no contention from which to learn them.
            let locks = Some(baseline.locks);
            baseline = FaultFreeRun { is_staggered: true, ..self.run_without_faults(staggered, locks)? };
        }
        // Threads fill a connection pool in a different order in each run. Stagger the program copies to keep
        // their order stable.
        if baseline.outcome.connections >= POOL
            && baseline.setup.stagger == Span::ZERO
            && !self.real_time
            && baseline.longest_hold() > Some(HEAD_START.saturating_mul(2))
        {
            baseline = self
                .run_without_faults(Setup { stagger: HEAD_START, ..baseline.setup }, Some(baseline.locks))?;
        }
        Ok(FaultFreeRun { setup: Setup { limit: self.setup.limit, ..baseline.setup }, ..baseline })
    }

    /// Whether the copies have stopped working only because they started together. If they start far apart,
    /// they then end, or the first does more by itself than all did together.
    fn is_deadlocked(&self, baseline: &FaultFreeRun) -> io::Result<bool> {
        if self.real_time || !has_stalled(&baseline.outcome) {
            return Ok(false);
        }
        let limit = baseline.setup.limit + APART.saturating_mul(baseline.outcome.copies as u64);
        let apart = run(&Setup { stagger: APART, limit, ..baseline.setup.clone() }, self.host()?, &[])?;
        let together = entered_before(&baseline.outcome, Instant::NEVER);
        Ok(apart.end == StopReason::Complete || entered_before(&apart, Instant::START + APART) > together)
    }

    /// Runs the program without a fault, and learns its locks if they are not known yet.
    fn run_without_faults(&self, mut setup: Setup, locks: Option<Locks>) -> io::Result<FaultFreeRun> {
        let outcome = run(&setup, self.host()?, &[])?;
        let locks = locks.unwrap_or_else(|| {
            Locks::learn(&outcome.log, &self.locks).or_by_lines(&outcome.log, &setup, self.lease)
        });
        if !locks.servers.is_empty() {
            setup.lock_servers.clone_from(&locks.servers);
        }
        let judged = judge(&outcome, &locks, None);
        let candidates = candidate_places(&outcome.log, &locks);
        Ok(FaultFreeRun { setup, is_staggered: false, outcome, locks, judged, candidates })
    }

    /// The same setup, but each copy of the program starts this much later than the one before it. `None` in
    /// real time, where that would take too long.
    ///
    /// Many programs wait for a lock for a shorter time than the lease, or do not notice its end. If all
    /// copies start together, nobody may take the lock over. In production, there is always a next job.
    fn staggered(&self, setup: &Setup, lease: Span) -> Option<Setup> {
        (!self.real_time).then(|| Setup { stagger: lease + AFTER_LEASE, ..setup.clone() })
    }

    /// The faults that are worth trying, in the order in which to try them.
    pub fn plan(&self, baseline: &FaultFreeRun) -> Vec<PlacedFault> {
        let mut plan = plan(&baseline.candidates, &baseline.locks, &self.kinds);
        if self.real_time {
            // Real-time runs are slow, so only a few faults can be tried. Put the most promising fault of
            // each kind first, then the second of each kind, and so on.
            let mut tried = BTreeMap::new();
            plan.sort_by_cached_key(|planned| {
                let rank = tried.entry(planned.fault.kind()).or_insert(0);
                *rank += 1;
                *rank
            });
        }
        plan
    }

    /// Plans follow-up runs to `first`. Each repeats its faults and adds one more at a later injection point.
    pub fn second_faults(&self, baseline: &FaultFreeRun, first: &FaultRun) -> Vec<Vec<PlacedFault>> {
        let mut candidates = candidate_places(&first.outcome.log, &baseline.locks);
        let injected_at = first.outcome.fault_at();
        candidates.retain(|candidate| {
            Some(candidate.at) > injected_at && first.faults.iter().all(|it| it.place != candidate.place)
        });
        let seconds = plan(&candidates, &baseline.locks, &self.kinds).into_iter();
        seconds.map(|second| [first.faults.as_slice(), &[second]].concat()).collect()
    }

    pub fn estimated_run_time(&self, baseline: &FaultFreeRun) -> Span {
        Span(baseline.outcome.ended_at.0) + long_pause(&baseline.locks)
    }

    /// Runs the program with these faults.
    pub fn attempt(&self, baseline: &FaultFreeRun, faults: &[PlacedFault]) -> io::Result<FaultRun> {
        let limit = match baseline.outcome.end {
            // Set the run's time limit high enough for several leases to expire in a row.
            StopReason::Complete => {
                Span(baseline.outcome.ended_at.0).saturating_mul(2)
                    + long_pause(&baseline.locks).saturating_mul(5)
            }
            // The program did not finish even without faults, so a higher time limit would not help.
            _ => self.estimated_run_time(baseline),
        };
        let limit = faults
            .iter()
            .filter_map(|planned| planned.fault.length())
            .fold(limit, |sum, length| sum + length);
        let attempt = |setup: &Setup| {
            let setup = Setup { limit, ..setup.clone() };
            let outcome = run(&setup, self.host()?, faults)?;
            let judged = judge(&outcome, &baseline.locks, Some(&baseline.outcome));
            Ok::<_, io::Error>(FaultRun { faults: faults.to_vec(), outcome, judged })
        };
        let first = attempt(&baseline.setup)?;
        // A harmless run is repeated with a copy that starts just when the lock became free. If grants are
        // not observable, assume that this was at the fault, or at the end of an outage.
        let outage =
            faults.iter().find(|it| it.fault.kind() == FaultType::Refuse).and_then(|it| it.fault.length());
        let reachable = first.outcome.fault_at().map(|at| at + outage.unwrap_or(Span::ZERO));
        // Copies that already wait for a semaphore do not notice when the store loses its data. Only a copy
        // that starts after the loss reveals it, so find the time of the loss.
        let lost_at =
            baseline.locks.permits.and(first.outcome.first(|it| matches!(it, Observation::Vanished { .. })));
        let is_alone = baseline.locks.is_by_lines() && !has_held_lock(&first.outcome, &baseline.locks, 1);
        let unprotected = lost_at.or(first.judged.unprotected_since()).or(reachable.filter(|_| is_alone));
        let has_sentinel = matches!(baseline.setup.replication, Some(Replication::Sentinel { .. }));
        let fails_over = has_sentinel && faults.iter().any(|it| it.fault.kind() == FaultType::Failover);
        let unprotected = unprotected.map(|at| if fails_over { at + PROMOTION } else { at });
        if !first.judged.is_harmed()
            && let Some(staggered) = unprotected.and_then(|at| self.staggered(&baseline.setup, Span(at.0)))
        {
            let second = attempt(&staggered)?;
            return Ok(if second.judged.is_harmed() { second } else { first });
        }
        Ok(first)
    }

    /// Runs the program once for each list of faults, and passes the results to `on_result` in the same
    /// order. Once `stop` is raised, no further run begins, but current runs are completed.
    pub fn try_all(
        &self,
        baseline: &FaultFreeRun,
        plan: &[Vec<PlacedFault>],
        stop: &StopFlag,
        on_result: &mut dyn FnMut(FaultRun),
    ) -> io::Result<()> {
        in_parallel(plan, self.jobs, stop, |faults| self.attempt(baseline, faults), on_result)
    }
}

impl FaultFreeRun {
    /// The longest time for which a copy of the program believed that it had a lock.
    pub fn longest_hold(&self) -> Option<Span> {
        let History { events, timeline, .. } = &self.judged.history;
        timeline.beliefs.iter().filter_map(|it| Some(events[it.until?].at.since(events[it.from].at))).max()
    }
}

impl From<FaultFreeRun> for FaultRun {
    fn from(baseline: FaultFreeRun) -> FaultRun {
        FaultRun { faults: Vec::new(), outcome: baseline.outcome, judged: baseline.judged }
    }
}

impl FaultRun {
    /// Whether all planned faults were injected. In real time, a run may never reach an injection point.
    pub fn was_injected(&self) -> bool {
        let injected =
            self.outcome.log.iter().filter(|entry| matches!(entry.what, Observation::FaultInjected { .. }));
        injected.count() == self.faults.len()
    }
}
