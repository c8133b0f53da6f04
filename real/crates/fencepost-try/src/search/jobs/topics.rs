//! Collects the judged runs of workers, and chooses the one that shows each result best.

use crate::history::job::Job;
use crate::judge::{Course, Verdict};
use crate::record::{RunEvent, RunRecord};
use crate::schedule::{Pace, PauseEnd, Schedule, Trial, Watched, WorkerFault};
use crate::search::policy::Policy;
use fencepost_findings::causes::{Cause, Note};
use fencepost_findings::facts::Symptom;
use fencepost_model::{Instant, Span};
use fencepost_wire::shape;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The search for the shortest harmful pause ends once this share of it is known to be harmless, or it is this short.
const PRECISION_PERCENT: u64 = 95;
const SHORT_PAUSE: Span = Span::from_secs(3);

#[derive(Debug)]
pub struct JobRuns {
    pub job: Arc<Job>,
    pub(super) policy: Policy,
    /// The run without a fault comes first.
    pub(super) runs: Vec<Judged>,
    /// Whether a thorough run has seen a takeover that the quick one missed, or saw much sooner. Then takeovers depend
    /// on chance or on a number of polls.
    pub(super) is_slow_queue: bool,
}

#[derive(Debug)]
pub(super) struct Judged {
    pub run: RunRecord,
    pub course: Course,
    /// `None` if there is no damage.
    pub symptom: Option<Symptom>,
    /// Whether the pause was also tried with its end at the takeover.
    is_shortest: bool,
    /// Whether a repeat has failed, so that this run has to do.
    is_last_word: bool,
}

/// Something that the report says, and for which one run has to be exact.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Topic {
    /// A cause or a note, with the lock or the fault that completes its name.
    Damage(Cause, String),
    Note(Note, String),
    /// The longest time after which a killed job runs again.
    Recovery,
    /// The shortest pause after which another copy takes over.
    Takeover,
    /// A quick run in which nobody took over, although somebody might have.
    Doubt(usize),
}

impl JobRuns {
    pub fn new(job: Arc<Job>, policy: Policy) -> JobRuns {
        JobRuns { job, policy, runs: Vec::new(), is_slow_queue: false }
    }

    /// Takes a run. A thorough one replaces the quick one that it repeats.
    pub fn add(&mut self, run: RunRecord, verdict: Verdict) {
        let (course, symptom) = (verdict.course.unwrap_or_default(), verdict.symptoms.into_iter().next());
        let new = Judged { run, course, symptom, is_shortest: false, is_last_word: false };
        let repeated = self.runs.iter_mut().filter(|it| it.repeat().as_ref() == Some(&new.run.schedule));
        let Some(old) = repeated.min_by_key(|it| it.rank()) else { return self.runs.push(new) };
        let [quick, thorough] = [&*old, &new].map(|it| it.time_to(it.course.rerun));
        let is_later = thorough.is_some_and(|time| quick.is_none_or(|quick| time.0 > quick.0 / 4 * 5));
        self.is_slow_queue |= is_later && old.pause().is_none_or(|_| old.course.takeover.is_none());
        if old.trial() == new.trial() || old.course.cause == new.course.cause {
            *old = new;
        } else {
            old.is_shortest = true;
            self.runs.push(new);
        }
    }

    /// Lets the runs stand whose repeat with this schedule has failed.
    pub fn give_up(&mut self, schedule: &Schedule) {
        self.runs.iter_mut().for_each(|it| it.is_last_word |= it.repeat().as_ref() == Some(schedule));
    }

    /// The runs behind the findings and the times.
    pub fn shown(&self) -> impl Iterator<Item = &RunRecord> {
        self.leading().into_values().map(|index| &self.runs[index].run)
    }

    /// The next pauses to try in the search for the shortest one that does the damage of this run. A copy may lose its
    /// job long before another one takes it.
    pub(super) fn shorter_pauses(&self, index: usize) -> Vec<Trial> {
        let judged = &self.runs[index];
        let (Some(trial), Some(harmful)) = (judged.trial(), judged.pause()) else { return Vec::new() };
        let is_probe = matches!(trial.fault, WorkerFault::Pause(PauseEnd::After(_)));
        if !matches!(judged.course.cause, Some(Cause::LeaseRanOut | Cause::JobLost))
            || harmful < SHORT_PAUSE
            || trial.fault == WorkerFault::Delay
            || !is_probe && judged.repeat().is_some()
        {
            return Vec::new();
        }
        let at_spot = self.runs.iter().filter(|it| it.trial().is_some_and(|it| it.spot == trial.spot));
        let safe = at_spot
            .filter(|it| it.course.cause.is_none())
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
            matches!(topic, Topic::Damage(..)) && self.runs[*index].repeat().is_some()
        };
        if leading.iter().any(is_pending) {
            leading.retain(|topic, _| !matches!(topic, Topic::Doubt(_)));
        }
        leading
    }

    /// Whether leaps may have hidden the second run of a job that was not done.
    pub(super) fn may_come_back(&self, judged: &Judged) -> bool {
        let is_unlucky = self.is_slow_queue && judged.course.is_still_queued;
        judged.course.cause == Some(Cause::JobLost) && (is_unlucky || self.is_rescued_in_pause(judged))
    }

    /// Whether the job is still stored after this kill, and another copy has run it during a later pause. The rescue may
    /// need a leader, whose lease each leap ends.
    fn is_rescued_in_pause(&self, Judged { run, course, .. }: &Judged) -> bool {
        let is_later_rescue = |it: &Judged| {
            it.pause().is_some()
                && it.is_taken_from_victim()
                && it.run.watch.struck_at() >= run.watch.struck_at()
        };
        run.watch.struck.is_some()
            && run.watch.resumed.is_none()
            && (course.is_still_queued
                || run.changes.iter().all(|change| change.removed.len() <= change.added.len()))
            && self.runs.iter().any(is_later_rescue)
    }

    pub(super) fn topics(&self, judged: &Judged) -> Vec<Topic> {
        let Judged { run, course, .. } = judged;
        let is_pause = matches!(judged.fault(), Some(WorkerFault::Pause(_)));
        let is_order = judged.fault() == Some(WorkerFault::ORDER);
        let is_taken_in_pause =
            judged.time_to(course.takeover).is_some_and(|time| Some(time) <= judged.pause());
        let on_lock = |lock: &Option<(usize, String)>| lock.as_ref().map(|(_, key)| shape(key));
        let after = judged.fault().map_or("no-fault".to_owned(), |fault| format!("after-{}", fault.name()));
        let subject = match course.cause {
            Some(Cause::ForeignRelease) => on_lock(&course.removed_lock),
            Some(Cause::StuckLock) => on_lock(&course.stuck_lock),
            _ => None,
        };
        [
            course
                .cause
                .filter(|_| !self.may_come_back(judged))
                .map(|cause| Topic::Damage(cause, subject.unwrap_or(after.clone()))),
            on_lock(&course.removed_lock).map(|key| Topic::Note(Note::RemovedLock, key)),
            (course.gap.is_some() && run.watch.struck.is_some() && !is_pause && course.cause.is_none())
                .then_some(Topic::Note(Note::SkippedTick, after)),
            judged.is_recovery().then_some(Topic::Recovery),
            (is_pause && !is_order && is_taken_in_pause && course.has_claim && !self.job.is_periodic())
                .then_some(Topic::Takeover),
            self.doubt(judged),
        ]
        .into_iter()
        .flatten()
        .collect()
    }

    /// The topic of a run in which nobody took over, if leaps may have hidden that and the verdict depends on it.
    fn doubt(&self, judged: &Judged) -> Option<Topic> {
        let Judged { run, course, .. } = judged;
        let is_brief = matches!(judged.fault(), Some(WorkerFault::ORDER | WorkerFault::Cut))
            && judged.course.cause.is_none();
        let is_open = course.has_claim && course.takeover.is_none() && !self.job.is_periodic() && !is_brief;
        if !is_open || self.is_surely_broken() {
            return None;
        }
        if self.is_slow_queue {
            // Here a quick run proves nothing, so each one is repeated.
            let needs_takeover = judged.pause().is_some() || !self.job.is_settled(&run.events, &run.watch);
            let index = self.runs.iter().position(|it| std::ptr::eq(it, judged))?;
            return needs_takeover.then_some(Topic::Doubt(index));
        }
        // If the queue keeps the job after a later kill, it may hand it out during this pause. One repeat shows that.
        let keeps_job = |it: &Judged| {
            it.is_recovery() || it.course.cause == Some(Cause::JobLost) && it.course.is_still_queued
        };
        let is_kept =
            self.runs.iter().any(|it| keeps_job(it) && it.run.watch.struck_at() >= run.watch.struck_at());
        (is_kept && judged.fault() == Some(WorkerFault::Pause(PauseEnd::Finished))).then_some(Topic::Doubt(0))
    }

    /// Whether an exact run has done damage, and the user accepts none.
    fn is_surely_broken(&self) -> bool {
        let is_proof = |it: &Judged| it.course.cause.is_some() && it.is_exact() && !it.course.is_still_queued;
        self.policy.accepted.is_empty() && self.policy.floor.is_none() && self.runs.iter().any(is_proof)
    }
}

impl Judged {
    pub fn trial(&self) -> Option<&Trial> {
        self.run.schedule.trial()
    }

    pub fn fault(&self) -> Option<WorkerFault> {
        self.trial().map(|trial| trial.fault)
    }

    /// Whether the job ran again after a kill.
    fn is_recovery(&self) -> bool {
        self.fault() == Some(WorkerFault::Kill) && self.is_taken_from_victim()
    }

    /// The time from the fault to the event with this index.
    pub fn time_to(&self, index: Option<usize>) -> Option<Span> {
        index.map(|index| self.run.events[index].at.since(self.run.watch.struck_at()))
    }

    pub fn pause(&self) -> Option<Span> {
        self.run.watch.pause()
    }

    /// The time after which the victim's lease ended, if the takeover shows it and came clearly later. A copy that
    /// looks at another moment takes over that early.
    pub fn lease(&self) -> Option<Span> {
        let (events, takeover) = (&self.run.events, self.course.takeover?);
        let taken = &events[takeover].step()?.keys;
        let own = events[..self.run.watch.struck?.index]
            .iter()
            .filter(|it| Some(it.attempt) == self.run.watch.victim());
        let mut keys = own.filter_map(RunEvent::step).flat_map(|step| &step.keys);
        let key = keys.rfind(|key| key.is_written && taken.iter().any(|it| it.name == key.name))?;
        let lease = key.after.as_ref()?.expires?.since(self.run.watch.struck_at());
        (lease.0 < self.time_to(Some(takeover))?.0 / 20 * 19).then_some(lease)
    }

    /// Whether another copy ran the job that the victim had begun.
    pub fn is_taken_from_victim(&self) -> bool {
        self.course.has_claim && self.course.rerun.is_some()
    }

    /// Whether no quick leap can have changed the result.
    pub fn is_exact(&self) -> bool {
        let Course { cause, damage, takeover, rerun, removed_lock, .. } = &self.course;
        let last = if cause.is_some() {
            *damage
        } else {
            (*rerun).or(*takeover).or(removed_lock.as_ref().map(|it| it.0))
        };
        let at = last.map_or(Instant::NEVER, |index| self.run.events[index].at);
        matches!(self.run.schedule, Schedule::Watched(Watched { pace: Pace::Thorough, .. }))
            || self.run.watch.first_leap.is_none_or(|leap| at <= leap)
    }

    /// The thorough run that makes this one exact; `None` if none is needed.
    pub fn repeat(&self) -> Option<Schedule> {
        let is_long = matches!(self.fault(), Some(WorkerFault::Pause(end)) if !matches!(end, PauseEnd::TakenOver | PauseEnd::Brief))
            && self.time_to(self.course.takeover).is_some_and(|takeover| Some(takeover) < self.pause());
        let Schedule::Watched(mut watched) = self.run.schedule.clone() else { return None };
        let shortened = watched.trial.as_mut().filter(|_| is_long && !self.is_shortest);
        let is_shortened =
            shortened.map(|trial| trial.fault = WorkerFault::Pause(PauseEnd::TakenOver)).is_some();
        (!self.is_last_word && (is_shortened || !self.is_exact()))
            .then_some(Schedule::Watched(Watched { pace: Pace::Thorough, ..watched }))
    }

    /// Lower is better: the shortest pause, or else the longest wait. An exact run wins over a similar guess, and
    /// one with damage over one without, so that a single repeat serves several topics.
    fn rank(&self) -> (bool, bool, i128) {
        let is_final = self.repeat().is_none();
        let is_probe = matches!(self.fault(), Some(WorkerFault::Pause(PauseEnd::After(_))));
        let rank = match self.pause() {
            Some(pause) => {
                let takeover = self.time_to(self.course.takeover).filter(|_| !self.is_shortest);
                i128::from(takeover.unwrap_or(pause).min(pause).0) * if is_final || is_probe { 4 } else { 5 }
            }
            None => {
                let wait = self.course.gap.map(|gap| gap.0).or(self.time_to(self.course.rerun));
                -(i128::from(wait.unwrap_or(Span::ZERO).0) + 1) * if is_final { 10 } else { 1 }
            }
        };
        (self.run.watch.struck.is_some(), self.course.cause.is_none(), rank)
    }
}
