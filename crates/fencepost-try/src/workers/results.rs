//! Collects the judged runs, and chooses the one that shows each result best.

use super::cause;
use super::job::Job;
use super::judge::{Verdict, judge};
use super::pace::Pace;
use super::trial::{PauseEnd, Trial, WorkerFault, WorkerRun};
use crate::footprint::Touched;
use crate::history::History;
use crate::history::noise::Noise;
use crate::history::roles::Hints;
use crate::record::RunEvent;
use crate::search::result::Policy;
use fencepost_model::{Instant, Span};
use fencepost_report::program::causes::{Cause, Note};
use fencepost_report::program::facts::Doubt;
use fencepost_wire::shape;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The search for the shortest harmful pause ends once this share of it is known to be harmless, or it is this short.
const PRECISION_PERCENT: u64 = 95;
const SHORT_PAUSE: Span = Span::from_secs(3);

#[derive(Debug, Default)]
pub struct WorkerResults {
    pub(super) job: Arc<Job>,
    pub(super) policy: Policy,
    /// The run without a fault comes first.
    pub(super) runs: Vec<Judged>,
    pub planned: usize,
    pub done: usize,
    /// The number of runs that did not get to their spot.
    pub(super) missed: usize,
    pub(super) doubts: BTreeSet<Doubt>,
    /// The runs without faults from which the job was learned.
    pub(super) surveys: Vec<WorkerRun>,
    pub(super) hints: Hints,
    pub(super) touched: Touched,
    pub(super) is_replay: bool,
    pub(super) has_stores: bool,
    /// Whether a thorough run has seen a takeover that the quick one missed, or saw much sooner. Then takeovers depend
    /// on chance or on a number of polls.
    pub(super) is_slow_queue: bool,
}

#[derive(Debug)]
pub(super) struct Judged {
    pub run: WorkerRun,
    pub verdict: Verdict,
    pub cause: Option<Cause>,
    /// Whether the pause was also tried with its end at the takeover.
    is_shortest: bool,
    /// Whether a repeat has failed, so that this run has to do.
    is_last_word: bool,
}

/// Something that the report says, and for which one run has to be exact.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Topic {
    Damage(String),
    Note(String),
    /// The longest time after which a killed job runs again.
    Recovery,
    /// The shortest pause after which another copy takes over.
    Takeover,
    /// A quick run in which nobody took over, although somebody might have.
    Doubt(usize),
}

impl WorkerResults {
    /// Learns the job from the run with all copies, the run with one of each, and perhaps a later repeat of that.
    pub(super) fn learn(surveys: Vec<WorkerRun>, hints: Hints) -> WorkerResults {
        let mut job = Job::learn(surveys[1].clone(), &surveys[0], &hints);
        if let Some(later) = surveys.get(2) {
            let repeats = [&job.source, later].map(|run| History::of(&run.record, &job.roles));
            job.noise = Noise::learn(&[repeats.into()], 1, &[], &job.roles);
        }
        let doubts = job.source.record.troubles.iter().cloned().map(Doubt::Trouble).collect();
        let mut results = WorkerResults { job: Arc::new(job), doubts, hints, ..WorkerResults::default() };
        results.add(surveys[0].clone());
        WorkerResults { surveys, ..results }
    }

    pub(super) fn add(&mut self, run: WorkerRun) -> &Judged {
        self.touched.merge(&run.record.touched);
        self.doubts.extend(run.record.troubles.iter().cloned().map(Doubt::Trouble));
        let verdict = judge(&self.job, &run);
        let cause = cause::of(&self.job, &run, &verdict);
        self.runs.push(Judged { run, verdict, cause, is_shortest: false, is_last_word: false });
        &self.runs[self.runs.len() - 1]
    }

    /// Takes the thorough repeat of the run with this index; `None` if it failed.
    pub(super) fn refine(&mut self, index: usize, repeat: Option<WorkerRun>) {
        let Some(repeat) = repeat else {
            self.runs[index].is_last_word = true;
            return;
        };
        self.add(repeat);
        let (old, new) = (&self.runs[index], &self.runs[self.runs.len() - 1]);
        let [quick, thorough] = [old, new].map(|it| it.time_to(it.verdict.rerun));
        let is_later = thorough.is_some_and(|time| quick.is_none_or(|quick| time.0 > quick.0 / 4 * 5));
        self.is_slow_queue |= is_later && old.pause().is_none_or(|_| old.verdict.takeover.is_none());
        if old.run.trial == new.run.trial || old.cause == new.cause {
            self.runs.swap_remove(index);
        } else {
            self.runs[index].is_shortest = true;
        }
    }

    /// The next pauses to try in the search for the shortest one that does the damage of this run. A copy may lose its
    /// job long before another one takes it.
    pub(super) fn shorter_pauses(&self, index: usize) -> Vec<Trial> {
        let judged = &self.runs[index];
        let (Some(trial), Some(harmful)) = (&judged.run.trial, judged.pause()) else { return Vec::new() };
        let is_probe = matches!(trial.fault, WorkerFault::Pause(PauseEnd::After(_)));
        if !matches!(judged.cause, Some(Cause::LeaseRanOut | Cause::JobLost))
            || harmful < SHORT_PAUSE
            || trial.fault == WorkerFault::Delay
            || !is_probe && judged.repeat().is_some()
        {
            return Vec::new();
        }
        let at_spot =
            self.runs.iter().filter(|it| it.run.trial.as_ref().is_some_and(|it| it.spot == trial.spot));
        let safe = at_spot
            .filter(|it| it.cause.is_none())
            .filter_map(Judged::pause)
            .filter(|it| *it < harmful)
            .max();
        let (safe, harmful) = (safe.map_or(0, Span::as_millis), harmful.as_millis());
        let lengths = match is_probe {
            _ if safe * 100 >= harmful * (PRECISION_PERCENT - 1) => Vec::new(),
            true => vec![safe + (harmful - safe) / 3, harmful - (harmful - safe) / 3],
            false => vec![harmful * PRECISION_PERCENT / 100],
        };
        lengths
            .into_iter()
            .map(|it| trial.with(WorkerFault::Pause(PauseEnd::After(Span::from_millis(it)))))
            .collect()
    }

    /// The index of the run that shows each topic best.
    pub(super) fn leading(&self) -> BTreeMap<Topic, usize> {
        let mut leading = BTreeMap::new();
        for (index, judged) in self.runs.iter().enumerate() {
            for topic in self.topics(judged) {
                let best = leading.entry(topic).or_insert(index);
                if judged.rank() < self.runs[*best].rank() {
                    *best = index;
                }
            }
        }
        // Damage that is confirmed makes the doubts needless, so they wait for that.
        let is_pending = |(topic, index): (&Topic, &usize)| {
            matches!(topic, Topic::Damage(_)) && self.runs[*index].repeat().is_some()
        };
        if leading.iter().any(is_pending) {
            leading.retain(|topic, _| !matches!(topic, Topic::Doubt(_)));
        }
        leading
    }

    /// Whether leaps may have hidden the second run of a job that was not done.
    pub(super) fn may_come_back(&self, judged: &Judged) -> bool {
        let is_unlucky = self.is_slow_queue && judged.verdict.is_still_queued;
        judged.cause == Some(Cause::JobLost) && (is_unlucky || self.is_rescued_in_pause(judged))
    }

    /// Whether the job is still stored after this kill, and another copy has run it during a later pause. The rescue may
    /// need a leader, whose lease each leap ends.
    fn is_rescued_in_pause(&self, Judged { run, verdict, .. }: &Judged) -> bool {
        let is_later_rescue = |it: &Judged| {
            it.pause().is_some() && it.is_taken_from_victim() && it.run.struck_at() >= run.struck_at()
        };
        run.fault.is_some()
            && run.resumed.is_none()
            && (verdict.is_still_queued
                || run.record.changes.iter().all(|change| change.removed.len() <= change.added.len()))
            && self.runs.iter().any(is_later_rescue)
    }

    pub(super) fn topics(&self, judged: &Judged) -> Vec<Topic> {
        let Judged { run, verdict, cause, .. } = judged;
        let is_pause = matches!(run.fault(), Some(WorkerFault::Pause(_)));
        let is_order = run.fault() == Some(WorkerFault::ORDER);
        let is_taken_in_pause =
            judged.time_to(verdict.takeover).is_some_and(|time| Some(time) <= judged.pause());
        [
            cause
                .filter(|_| !self.may_come_back(judged))
                .map(|cause| Topic::Damage(cause::finding_name(cause, run, verdict))),
            verdict
                .removed_lock
                .as_ref()
                .map(|(_, key)| Topic::Note(format!("{}:{}", Note::RemovedLock.word(), shape(key)))),
            (verdict.gap.is_some() && run.fault.is_some() && !is_pause && cause.is_none())
                .then(|| Topic::Note(format!("{}:{}", Note::SkippedTick.word(), cause::after(run)))),
            judged.is_recovery().then_some(Topic::Recovery),
            (is_pause && !is_order && is_taken_in_pause && verdict.has_claim && !self.job.is_periodic())
                .then_some(Topic::Takeover),
            self.doubt(judged),
        ]
        .into_iter()
        .flatten()
        .collect()
    }

    /// The topic of a run in which nobody took over, if leaps may have hidden that and the verdict depends on it.
    fn doubt(&self, judged: &Judged) -> Option<Topic> {
        let Judged { run, verdict, .. } = judged;
        let is_brief =
            matches!(run.fault(), Some(WorkerFault::ORDER | WorkerFault::Cut)) && judged.cause.is_none();
        let is_open = verdict.has_claim && verdict.takeover.is_none() && !self.job.is_periodic() && !is_brief;
        if !is_open || self.is_surely_broken() {
            return None;
        }
        if self.is_slow_queue {
            // Here a quick run proves nothing, so each one is repeated.
            let needs_takeover = judged.pause().is_some() || !self.job.is_settled(run);
            let index = self.runs.iter().position(|it| std::ptr::eq(it, judged))?;
            return needs_takeover.then_some(Topic::Doubt(index));
        }
        // If the queue keeps the job after a later kill, it may hand it out during this pause. One repeat shows that.
        let keeps_job =
            |it: &Judged| it.is_recovery() || it.cause == Some(Cause::JobLost) && it.verdict.is_still_queued;
        let is_kept = self.runs.iter().any(|it| keeps_job(it) && it.run.struck_at() >= run.struck_at());
        (is_kept && run.fault() == Some(WorkerFault::Pause(PauseEnd::Finished))).then_some(Topic::Doubt(0))
    }

    /// Whether an exact run has done damage, and the user accepts none.
    fn is_surely_broken(&self) -> bool {
        let is_proof = |it: &Judged| it.cause.is_some() && it.is_exact() && !it.verdict.is_still_queued;
        self.policy.accepted.is_empty() && self.policy.floor.is_none() && self.runs.iter().any(is_proof)
    }
}

impl Judged {
    /// Whether the job ran again after a kill.
    fn is_recovery(&self) -> bool {
        self.run.fault() == Some(WorkerFault::Kill) && self.is_taken_from_victim()
    }

    /// The time from the fault to the event with this index.
    pub fn time_to(&self, index: Option<usize>) -> Option<Span> {
        index.map(|index| self.run.record.events[index].at.since(self.run.struck_at()))
    }

    pub fn pause(&self) -> Option<Span> {
        self.run.resumed.map(|resumed| resumed.since(self.run.struck_at()))
    }

    /// The time after which the victim's lease ended, if the takeover shows it and came clearly later. A copy that
    /// looks at another moment takes over that early.
    pub fn lease(&self) -> Option<Span> {
        let (events, takeover) = (&self.run.record.events, self.verdict.takeover?);
        let taken = &events[takeover].step()?.keys;
        let own = events[..self.run.fault?].iter().filter(|it| Some(it.attempt) == self.run.victim());
        let mut keys = own.filter_map(RunEvent::step).flat_map(|step| &step.keys);
        let key = keys.rfind(|key| key.is_written && taken.iter().any(|it| it.name == key.name))?;
        let lease = key.after.as_ref()?.expires?.since(self.run.struck_at());
        (lease.0 < self.time_to(Some(takeover))?.0 / 20 * 19).then_some(lease)
    }

    /// Whether another copy ran the job that the victim had begun.
    pub fn is_taken_from_victim(&self) -> bool {
        self.verdict.has_claim && self.verdict.rerun.is_some()
    }

    /// Whether no quick leap can have changed the result.
    pub fn is_exact(&self) -> bool {
        let Verdict { damage, takeover, rerun, removed_lock, .. } = &self.verdict;
        let last = match damage {
            Some(damage) => damage.index(),
            None => (*rerun).or(*takeover).or(removed_lock.as_ref().map(|it| it.0)),
        };
        let at = last.map_or(Instant::NEVER, |index| self.run.record.events[index].at);
        self.run.pace == Pace::Thorough || self.run.first_leap.is_none_or(|leap| at <= leap)
    }

    /// The thorough run that makes this one exact; `None` if none is needed, and `Some(None)` without a fault.
    pub fn repeat(&self) -> Option<Option<Trial>> {
        let is_long = matches!(self.run.fault(), Some(WorkerFault::Pause(end)) if !matches!(end, PauseEnd::TakenOver | PauseEnd::Brief))
            && self.time_to(self.verdict.takeover).is_some_and(|takeover| Some(takeover) < self.pause());
        match &self.run.trial {
            _ if self.is_last_word => None,
            Some(trial) if is_long && !self.is_shortest => {
                Some(Some(trial.with(WorkerFault::Pause(PauseEnd::TakenOver))))
            }
            trial => (!self.is_exact()).then(|| trial.clone()),
        }
    }

    /// Lower is better: the shortest pause, or else the longest wait. An exact run wins over a similar guess, and
    /// one with damage over one without, so that a single repeat serves several topics.
    fn rank(&self) -> (bool, bool, i128) {
        let is_final = self.repeat().is_none();
        let is_probe = matches!(self.run.fault(), Some(WorkerFault::Pause(PauseEnd::After(_))));
        let rank = match self.pause() {
            Some(pause) => {
                let takeover = self.time_to(self.verdict.takeover).filter(|_| !self.is_shortest);
                i128::from(takeover.unwrap_or(pause).min(pause).0) * if is_final || is_probe { 4 } else { 5 }
            }
            None => {
                let wait = self.verdict.gap.map(|gap| gap.0).or(self.time_to(self.verdict.rerun));
                -(i128::from(wait.unwrap_or(Span::ZERO).0) + 1) * if is_final { 10 } else { 1 }
            }
        };
        (self.run.fault.is_some(), self.cause.is_none(), rank)
    }
}
