//! Sums up the results for workers as data for a report.

use super::events::Effect;
use super::judge::Damage;
use super::plan::{self, MAX_REPEATS};
use super::results::{Judged, Topic, WorkerResults};
use super::saved::SavedWorkerRuns;
use super::story::{position, quote, story};
use super::trial::{WorkerFault, WorkerRun};
use crate::fault::{FaultType, InjectedFault};
use crate::history::noise::Comparison;
use crate::history::outcome::LINES;
use crate::record::Happening;
use crate::search::Results;
use crate::search::result::is_named_in;
use fencepost_model::Span;
use fencepost_report::program::causes::{Cause, Note};
use fencepost_report::program::facts::{
    Doubt, Found, ItemKind, Omission, Searched, Situation, Symptom, Tried, Trigger,
};
use fencepost_report::program::jobs::{Culprit, JobDamage, JobFacts, JobFault, JobTrigger, Misdeed, Work};
use std::collections::BTreeSet;

impl Results for WorkerResults {
    fn progress(&self) -> (usize, usize) {
        (self.done, self.planned)
    }

    fn log(&self, has_all_runs: bool) -> String {
        crate::search::saved::to_json(&SavedWorkerRuns::of(self, has_all_runs))
    }

    fn summary(&self) -> Searched {
        let mut leading: Vec<(Topic, usize)> = self.leading().into_iter().collect();
        leading.sort_by_key(|(topic, index)| (matches!(topic, Topic::Note(_)), self.runs[*index].need()));
        let mut found: Vec<Found> =
            leading.iter().filter_map(|(topic, index)| self.entry(topic, &self.runs[*index])).collect();
        found.sort_by_key(|found| !found.fails);
        let (job, together, is_broken) =
            (&self.job, &self.runs[0].run.record, found.iter().any(|found| found.fails));
        let copies = together.attempts.iter().map(|attempt| attempt.copy + 1).max().unwrap_or(1);
        let is_open =
            |(_, index): &(Topic, usize)| self.runs[*index].cause.is_some() && !self.runs[*index].is_exact();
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
            (self.runs.iter().any(|it| plan::is_like_kill(&it.run)), Omission::Deployments),
            (copies <= job.clients.len() + 1, Omission::SingleWorker),
            (self.has_stores, Omission::StoreFaults),
        ];
        let tried = self.runs.iter().filter_map(|it| it.run.fault()).map(|fault| match fault {
            WorkerFault::Deployment { .. } => Tried::Deployment,
            WorkerFault::Kill => Tried::Kill,
            WorkerFault::Delay => Tried::Delay,
            fault => fault.kind().map_or(Tried::Order, Tried::Fault),
        });
        let masked = job
            .noise
            .columns
            .iter()
            .filter(|((item, _), it)| **it == Comparison::Masked && job.data.contains(&item.name));
        Searched {
            copies,
            job: Some(self.facts(&leading)),
            servers: together.servers.clone(),
            masked: masked.map(|(column, _)| column.clone()).collect(),
            roles: job.roles.shown(&self.hints),
            found,
            floor: self.policy.floor,
            tried: tried.collect(),
            done: self.done,
            planned: self.planned,
            missed: self.missed,
            omissions: omissions.into_iter().filter(|it| it.0).map(|it| it.1).collect(),
            doubts: self
                .doubts
                .iter()
                .cloned()
                .chain(doubts.into_iter().filter(|it| it.0).map(|it| it.1))
                .collect(),
            replayed: self
                .runs
                .last()
                .filter(|_| self.is_replay && self.missed == 0)
                .map(|judged| story(job, judged)),
            contacts: self.touched.contacts.iter().cloned().collect(),
            files: self.touched.files.iter().cloned().collect(),
            ..Searched::default()
        }
    }
}

impl WorkerResults {
    fn facts(&self, leading: &[(Topic, usize)]) -> JobFacts {
        let (job, effects) = (&self.job, self.job.effects(&self.job.source.record.events));
        let deeds =
            job.kinds.difference(&job.data).filter_map(|kind| effects.iter().find(|it| it.kind == *kind));
        let data = job.data.iter().map(|name| ItemKind::Table.named(name));
        let of = |topic: Topic| {
            leading.iter().find(|it| it.0 == topic).map(|it| &self.runs[it.1]).filter(|it| it.is_exact())
        };
        // Some queues only mark the job of a silent copy as failed.
        let runs_again = self.runs.iter().any(Judged::is_taken_from_victim);
        let takeover =
            of(Topic::Takeover).filter(|_| runs_again).and_then(|it| it.time_to(it.verdict.takeover));
        let recovery = of(Topic::Recovery).and_then(|it| it.time_to(it.verdict.rerun));
        let is_harmless = |it: &Judged| matches!(it.cause, None | Some(Cause::JobLost | Cause::StuckLock));
        let has_survived = self.done >= self.planned && self.runs.iter().all(is_harmless);
        JobFacts {
            work: deeds.map(|effect| self.work(&job.source, effect)).chain(data).collect(),
            duration: job.duration(),
            period: job.ticks.first().map(|ticks| ticks.period),
            ignored: job.ignored.iter().cloned().collect(),
            takeover,
            recovery,
            survives: takeover.or(recovery).is_some() && !job.is_periodic() && has_survived,
            is_slow: self.is_slow_queue,
        }
    }

    fn work(&self, run: &WorkerRun, effect: &Effect) -> Work {
        match effect.kind.as_str() {
            LINES => ItemKind::Lines.named(quote(&run.record.events[effect.index])),
            kind if self.job.data.contains(kind) => ItemKind::Table.named(kind),
            kind => ItemKind::Calls.named(kind),
        }
    }

    /// The entry for a topic; `None` if the topic is no finding.
    fn entry(&self, topic: &Topic, judged: &Judged) -> Option<Found> {
        let (Topic::Damage(name) | Topic::Note(name)) = topic else { return None };
        let (run, verdict) = (&judged.run, &judged.verdict);
        let cause = judged.cause.filter(|_| matches!(topic, Topic::Damage(_)));
        let is_removal = name.starts_with(Note::RemovedLock.word());
        if is_removal && self.runs.iter().any(|it| it.cause == Some(Cause::ForeignRelease)) {
            return None;
        }
        // Leaps can hide a takeover, so missing work is a finding only if a thorough run has missed it too.
        if cause.is_some() && !judged.is_exact() && verdict.damage.as_ref()?.index().is_none() {
            return None;
        }
        // Whoever has accepted what a kill or a pause does has accepted the same from less.
        let former = match run.fault() {
            Some(WorkerFault::Cut) => Some("kill"),
            Some(WorkerFault::ORDER) => Some("pause"),
            _ => None,
        };
        let former = cause.zip(former).map(|(cause, fault)| format!("{}:after-{fault}", cause.word()));
        // The shortest harmful delay is not searched, so no floor excuses one.
        let floor = self.policy.floor.filter(|_| run.fault() != Some(WorkerFault::Delay));
        let fails = match (cause, floor.zip(judged.pause().map(|pause| judged.lease().unwrap_or(pause)))) {
            (None, _) => is_named_in(name, &self.policy.forbidden),
            (Some(Cause::LeaseRanOut | Cause::JobAborted), Some((floor, pause))) => pause <= floor,
            (Some(_), _) => !former.iter().chain([name]).any(|name| is_named_in(name, &self.policy.accepted)),
        };
        let symptom = match &verdict.removed_lock {
            _ if cause.is_some() => self.symptom(judged)?,
            Some((_, key)) if is_removal => Symptom::Noted(Note::RemovedLock, vec![key.clone()]),
            _ => verdict.gap.map(|(gap, count)| Symptom::SkippedTicks(gap, count))?,
        };
        let redeployed = run.trial.as_ref().and_then(|trial| trial.redeployed).map(|_| FaultType::Terminate);
        Some(Found {
            cause,
            symptom,
            names: vec![name.clone()],
            former_names: former.into_iter().collect(),
            fails,
            trigger: Trigger::Job(self.trigger(topic, judged)),
            faults: redeployed.into_iter().chain(run.fault().and_then(WorkerFault::kind)).collect(),
            situation: Situation { has_workers: true, ..Situation::default() },
            run: run.name(),
            story: story(&self.job, judged),
        })
    }

    fn symptom(&self, Judged { run, verdict, cause, .. }: &Judged) -> Option<Symptom> {
        let attempt = |index: usize| &run.record.attempts[run.record.events[index].attempt];
        let damage = match verdict.damage.clone()? {
            Damage::CheckFailed(line) => return Some(Symptom::CheckFailed(line)),
            Damage::Twice(effect) => {
                JobDamage::Twice { work: self.work(run, &effect), is_tick: self.job.is_periodic() }
            }
            Damage::TwoLeaders(effect) => JobDamage::TwoLeaders(self.work(run, &effect)),
            Damage::Lost(effect) => JobDamage::Lost {
                work: self.work(&self.job.source, &effect),
                is_stored: verdict.is_still_queued,
            },
            Damage::NoLeader => JobDamage::NoLeader,
            Damage::Data { difference, surplus } => {
                JobDamage::Data { difference, is_surplus: surplus.is_some() }
            }
            Damage::ClientFailed(index) => {
                JobDamage::ClientFailed { copy: attempt(index).copy, line: attempt(index).last_line.clone() }
            }
        };
        let removed = verdict.removed_lock.clone().filter(|_| *cause == Some(Cause::ForeignRelease));
        let culprit = verdict.stuck_lock.clone().or(removed);
        let culprit = culprit.map(|(index, key)| Culprit {
            copy: attempt(index).copy,
            key,
            deed: match verdict.stuck_lock {
                None => Misdeed::Removes,
                Some(_) if Some(run.record.events[index].attempt) == run.victim() => Misdeed::Leaves,
                Some(_) => Misdeed::Renews,
            },
        });
        Some(Symptom::Job { damage, watched: run.end.since(run.resumed.unwrap_or(run.struck_at())), culprit })
    }

    fn trigger(&self, topic: &Topic, judged: &Judged) -> Option<JobTrigger> {
        let (run, trial, length) =
            (&judged.run, judged.run.trial.as_ref()?, judged.pause().unwrap_or_default());
        let was_killed = run.record.events.iter().any(|it| it.what == Happening::Fault(InjectedFault::Kill));
        let places = |is_counted: &dyn Fn(&Judged) -> bool| {
            let trials = self.runs.iter().filter(|it| is_counted(it)).filter_map(|it| it.run.trial.as_ref());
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
                .time_to(judged.verdict.rerun)
                .filter(|_| judged.pause().is_none() && judged.verdict.has_claim),
            places: (!self.is_replay)
                .then(|| (places(&|it| self.topics(it).contains(topic)), places(&|_| true))),
        })
    }
}

impl Judged {
    /// Orders findings by the bad luck that they need.
    fn need(&self) -> (u8, Span) {
        let level = match (self.run.fault(), self.cause) {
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
