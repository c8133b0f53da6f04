//! Sums up the results for workers as data for a report.

use super::spots::is_like_kill;
use super::topics::{JobRuns, Judged, Topic};
use crate::fault::{FaultType, InjectedFault};
use crate::history::job::MAX_REPEATS;
use crate::history::noise::Comparison;
use crate::record::Happening;
use crate::schedule::WorkerFault;
use crate::story::job::{position, story};
use fencepost_findings::causes::{Cause, Note};
use fencepost_findings::facts::{
    Doubt, Evidence, Found, ItemKind, Omission, Role, RoleOf, Searched, Situation, Symptom, Tried, Trigger,
};
use fencepost_findings::jobs::{JobFacts, JobFault, JobTrigger};
use fencepost_model::Span;
use std::collections::BTreeSet;

impl JobRuns {
    /// Completes the part of a summary that is the same for all programs.
    pub fn summary(&self, common: Searched, has_stores: bool) -> Searched {
        let is_replay = common.replayed.is_some();
        let mut leading: Vec<(Topic, usize)> = self.leading().into_iter().collect();
        leading.sort_by_key(|(topic, index)| (matches!(topic, Topic::Note(..)), self.runs[*index].need()));
        let mut found: Vec<Found> = leading
            .iter()
            .filter_map(|(topic, index)| self.entry(topic, &self.runs[*index], is_replay))
            .collect();
        found.sort_by_key(|found| !found.fails);
        let (job, together, is_broken) =
            (&self.job, &self.runs[0].run, found.iter().any(|found| found.fails));
        let copies = together.attempts.iter().map(|attempt| attempt.copy + 1).max().unwrap_or(1);
        let is_open = |(_, index): &(Topic, usize)| {
            self.runs[*index].course.cause.is_some() && !self.runs[*index].is_exact()
        };
        let doubts = [
            (!is_broken && leading.iter().any(is_open), Doubt::Unconfirmed),
            (
                !(is_broken && self.is_slow_queue) && self.runs.iter().any(|it| self.may_come_back(it)),
                Doubt::HiddenRerun,
            ),
        ];
        let omissions = [
            (true, Omission::WorkerFaults),
            (job.marks.values().any(|count| *count > MAX_REPEATS), Omission::JobRepeats(MAX_REPEATS)),
            (self.runs.iter().any(|it| is_like_kill(&it.run)), Omission::Deployments),
            (copies <= job.clients.len() + 1, Omission::SingleWorker),
            (has_stores, Omission::StoreFaults),
        ];
        let tried = self.runs.iter().filter_map(Judged::fault).map(|fault| match fault {
            WorkerFault::Deployment { .. } => Tried::Deployment,
            WorkerFault::Kill => Tried::Kill,
            WorkerFault::Delay => Tried::Delay,
            fault => fault.kind().map_or(Tried::Order, Tried::Fault),
        });
        let masked = job.noise.columns.iter().filter(|((item, _), it)| {
            **it == Comparison::Masked && job.compares(&item.name) && !job.locks.contains(&item.name)
        });
        let lock =
            |name: &String| RoleOf { name: name.clone(), role: Role::Lock, evidence: Evidence::Guessed };
        Searched {
            copies,
            job: Some(self.facts(&leading, common.done >= common.planned)),
            roles: common.roles.into_iter().chain(job.locks.iter().map(lock)).collect(),
            masked: masked.map(|(column, _)| column.clone()).collect(),
            found,
            tried: tried.collect(),
            omissions: omissions.into_iter().filter(|it| it.0).map(|it| it.1).collect(),
            doubts: common
                .doubts
                .into_iter()
                .chain(doubts.into_iter().filter(|it| it.0).map(|it| it.1))
                .collect(),
            replayed: self.runs.last().filter(|_| is_replay).map(|it| story(job, &it.run, &it.course)),
            ..common
        }
    }

    fn facts(&self, leading: &[(Topic, usize)], is_complete: bool) -> JobFacts {
        let (job, effects) = (&self.job, self.job.usual_effects());
        let deeds =
            job.kinds.difference(&job.data).filter_map(|kind| effects.iter().find(|it| it.kind == *kind));
        let data = job
            .data
            .union(&job.expiring)
            .filter(|it| !job.locks.contains(*it))
            .map(|name| ItemKind::Table.named(name));
        let of = |topic: Topic| {
            leading.iter().find(|it| it.0 == topic).map(|it| &self.runs[it.1]).filter(|it| it.is_exact())
        };
        // Some queues only mark the job of a silent copy as failed.
        let runs_again = self.runs.iter().any(Judged::is_taken_from_victim);
        let takeover =
            of(Topic::Takeover).filter(|_| runs_again).and_then(|it| it.time_to(it.course.takeover));
        let recovery = of(Topic::Recovery).and_then(|it| it.time_to(it.course.rerun));
        let is_harmless =
            |it: &Judged| matches!(it.course.cause, None | Some(Cause::JobLost | Cause::StuckLock));
        let has_survived = is_complete && self.runs.iter().all(is_harmless);
        JobFacts {
            work: deeds.map(|effect| job.work(&job.source.events, effect)).chain(data).collect(),
            duration: job.duration(),
            period: job.ticks.first().map(|ticks| ticks.period),
            ignored: job.ignored.iter().cloned().collect(),
            takeover,
            recovery,
            survives: takeover.or(recovery).is_some() && !job.is_periodic() && has_survived,
            is_slow: self.is_slow_queue,
        }
    }

    /// The entry for a topic; `None` if the topic is no finding.
    fn entry(&self, topic: &Topic, judged: &Judged, is_replay: bool) -> Option<Found> {
        let Judged { run, course, .. } = judged;
        let (cause, word, subject, symptom) = match topic {
            // Leaps can hide a takeover, so missing work is a finding only if a thorough run has missed it too.
            Topic::Damage(cause, subject) if judged.is_exact() || course.damage.is_some() => {
                (Some(*cause), cause.word(), subject, judged.symptom.clone()?)
            }
            Topic::Note(note @ Note::SkippedTick, subject) => (
                None,
                note.word(),
                subject,
                course.gap.map(|(gap, count)| Symptom::SkippedTicks(gap, count))?,
            ),
            Topic::Note(note, subject)
                if self.runs.iter().all(|it| it.course.cause != Some(Cause::ForeignRelease)) =>
            {
                (None, note.word(), subject, Symptom::Noted(*note, vec![course.removed_lock.clone()?.1]))
            }
            _ => return None,
        };
        // Whoever has accepted what a kill or a pause does has accepted the same from less.
        let broader = match judged.fault().filter(|_| cause.is_some()) {
            Some(WorkerFault::Cut) => Some(format!("{word}:after-kill")),
            Some(WorkerFault::ORDER) => Some(format!("{word}:after-pause")),
            _ => None,
        };
        // The shortest harmful delay is not searched, so no floor excuses one.
        let is_timed =
            matches!(cause, Some(Cause::LeaseRanOut | Cause::JobAborted)) && !run.watch.is_delayed();
        let harmful = judged.pause().filter(|_| is_timed).map(|pause| judged.lease().unwrap_or(pause));
        let name = format!("{word}:{subject}");
        let fails = self.policy.fails(
            broader.iter().chain([&name]),
            cause.is_some(),
            harmful.map(|it| it.saturating_sub(Span(1))),
        );
        let redeployed = judged.trial().and_then(|trial| trial.redeployed).map(|_| FaultType::Terminate);
        Some(Found {
            cause,
            symptom,
            names: vec![name],
            fails,
            trigger: Trigger::Job(self.trigger(topic, judged, is_replay)),
            faults: redeployed.into_iter().chain(judged.fault().and_then(WorkerFault::kind)).collect(),
            situation: Situation { has_workers: true, ..Situation::default() },
            run: run.schedule.to_string(),
            story: story(&self.job, run, course),
        })
    }

    fn trigger(&self, topic: &Topic, judged: &Judged, is_replay: bool) -> Option<JobTrigger> {
        let (run, trial, length) = (&judged.run, judged.trial()?, judged.pause().unwrap_or_default());
        let was_killed = run.events.iter().any(|it| it.what == Happening::Fault(InjectedFault::Kill));
        let places = |is_counted: &dyn Fn(&Judged) -> bool| {
            let trials = self.runs.iter().filter(|it| is_counted(it)).filter_map(Judged::trial);
            let alike = trials.filter(|it| it.fault.name() == trial.fault.name());
            alike.map(|it| it.with(WorkerFault::Kill).to_string()).collect::<BTreeSet<_>>().len()
        };
        Some(JobTrigger {
            redeployed: trial.redeployed.map(|(copy, _)| copy),
            fault: match trial.fault {
                WorkerFault::ORDER => JobFault::Order(length),
                WorkerFault::Pause(_) => JobFault::Pause { length, lease: judged.lease() },
                WorkerFault::Delay => JobFault::Delay(length),
                WorkerFault::Kill => JobFault::Kill,
                WorkerFault::Cut => JobFault::Cut,
                WorkerFault::Deployment { grace } => JobFault::Deployment(was_killed.then_some(grace)),
            },
            position: position(&self.job, run),
            again: judged
                .time_to(judged.course.rerun)
                .filter(|_| judged.pause().is_none() && judged.course.has_claim),
            places: (!is_replay).then(|| (places(&|it| self.topics(it).contains(topic)), places(&|_| true))),
        })
    }
}

impl Judged {
    /// Orders findings by the bad luck that they need.
    fn need(&self) -> (u8, Span) {
        let level = match (self.fault(), self.course.cause) {
            (None, _) => 0,
            (_, Some(Cause::NoLock | Cause::LateCopy)) => 1,
            (Some(WorkerFault::Deployment { .. }), _) | (_, Some(Cause::ForeignRelease)) => 2,
            (Some(WorkerFault::Cut), _) => 6,
            (_, Some(Cause::LeaseRanOut)) => 4,
            (_, Some(Cause::NotIdempotent)) => 5,
            _ => 3,
        };
        (level, self.pause().unwrap_or(Span::ZERO))
    }
}
