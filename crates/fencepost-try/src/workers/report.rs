//! Turns the results for workers into a report.

use super::cause::WorkerCause;
use super::plan::{self, MAX_REPEATS};
use super::results::{Judged, Topic, WorkerResults};
use super::story::story;
use super::trial::{WorkerFault, WorkerRun};
use super::wording::{headline, long_time, needs, quote, removal};
use crate::fault::FaultType;
use crate::history::outcome::LINES;
use crate::result::is_named_in;
use crate::words::shorten;
use fencepost_model::Span;
use fencepost_report::program::facts::Setting;
use fencepost_report::program::words::{MAX_SENTENCE_CHARS, some_of};
use fencepost_report::program::{TryFinding, TryReport};
use std::collections::BTreeSet;

/// The version of the file that `--log` writes for workers.
const LOG_VERSION: u32 = 1;

impl WorkerResults {
    pub fn report(&self, setting: &Setting) -> TryReport {
        let mut leading: Vec<(Topic, usize)> = self.leading().into_iter().collect();
        leading.sort_by_key(|(topic, index)| (matches!(topic, Topic::Note(_)), self.runs[*index].need()));
        let mut findings: Vec<TryFinding> = leading
            .iter()
            .filter_map(|(topic, index)| self.entry(topic, &self.runs[*index], setting))
            .collect();
        findings.sort_by_key(|finding| !finding.is_harm);
        let together = &self.runs[0].run.record;
        let copies = together.attempts.iter().map(|attempt| attempt.copy + 1).max().unwrap_or(1);
        let is_broken = findings.iter().any(|finding| finding.is_harm);
        TryReport {
            command: setting.command.clone(),
            setting: setting.sentence(copies, &together.servers),
            calm: shorten(&self.without_faults(), MAX_SENTENCE_CHARS),
            findings,
            tolerance: self.times(&leading),
            tried: self.tried_kinds(),
            untried: self.untried(),
            unclear: self.unclear_sentences(is_broken, setting),
            is_complete: self.done >= self.planned,
            masked: self.masked(),
            runs: self.done,
            contacts: self.touched.contacts.iter().cloned().collect(),
            files: self.touched.files.iter().cloned().collect(),
            ..TryReport::default()
        }
    }

    /// The story of the run that `--replay` has named; `None` in a search.
    pub fn replayed(&self) -> Option<TryFinding> {
        let judged = self.runs.last().filter(|_| self.is_replay && self.missed == 0)?;
        Some(TryFinding {
            what: headline(&self.job, judged),
            story: story(&self.job, judged),
            ..TryFinding::default()
        })
    }

    /// The content of the file that `--log` writes.
    pub fn to_json(&self) -> String {
        let leading: BTreeSet<usize> = self.leading().into_values().collect();
        let runs: Vec<&WorkerRun> = leading.into_iter().map(|index| &self.runs[index].run).collect();
        serde_json::json!({ "version": LOG_VERSION, "without_faults": self.job.source, "worker_runs": runs })
            .to_string()
            + "\n"
    }

    /// The entry for a topic; `None` if the topic is no finding.
    fn entry(&self, topic: &Topic, judged: &Judged, setting: &Setting) -> Option<TryFinding> {
        let (Topic::Damage(name) | Topic::Note(name)) = topic else { return None };
        let cause = judged.cause.filter(|_| matches!(topic, Topic::Damage(_)));
        let is_explained = |it: &Judged| it.cause == Some(WorkerCause::ForeignRelease);
        if cause.is_none() && name.starts_with("removed-lock") && self.runs.iter().any(is_explained) {
            return None;
        }
        // Leaps can hide a takeover, so missing work is a finding only if a thorough run has missed it too.
        if cause.is_some() && !judged.is_exact() && judged.verdict.damage.as_ref()?.index().is_none() {
            return None;
        }
        // The shortest harmful delay is not searched, so no floor excuses one.
        let floor = self.policy.floor.filter(|_| judged.run.fault() != Some(WorkerFault::Delay));
        let is_harm = match (cause, floor.zip(judged.pause().map(|pause| judged.lease().unwrap_or(pause)))) {
            (None, _) => is_named_in(name, &self.policy.forbidden),
            (Some(WorkerCause::LeaseRanOut | WorkerCause::JobAborted), Some((floor, pause))) => {
                pause <= floor
            }
            (Some(_), _) => !is_named_in(name, &self.policy.accepted),
        };
        let what = match (&judged.verdict.removed_lock, judged.verdict.gap) {
            _ if cause.is_some() => headline(&self.job, judged),
            (Some((index, key)), _) if name.starts_with("removed-lock") => removal(&judged.run, *index, key),
            (_, Some((gap, 1))) => format!("a tick is skipped: nothing fires for {}", long_time(gap)),
            (_, gap) => format!("{} ticks are skipped: nothing fires for {}", gap?.1, long_time(gap?.0)),
        };
        let needs = needs(&self.job, judged) + &self.share(topic, judged);
        Some(TryFinding {
            is_harm,
            is_notable: true,
            is_accepted: cause.is_some() && !is_harm,
            what: shorten(&what, MAX_SENTENCE_CHARS),
            after: vec![needs.clone()],
            faults: faults(&judged.run),
            repeat: setting.repeat(&judged.run.name()),
            story: story(&self.job, judged),
            names: vec![name.clone()],
            needs: Some(needs),
            why: cause.map(|cause| cause.texts()[1].to_owned()),
            remedy: cause.map(|cause| cause.texts()[2].to_owned()),
            ..TryFinding::default()
        })
    }

    /// Says at how many of the places this kind of fault has this result.
    fn share(&self, topic: &Topic, judged: &Judged) -> String {
        let Some(fault) = judged.run.fault().filter(|_| !self.is_replay) else { return String::new() };
        let places = |is_counted: &dyn Fn(&Judged) -> bool| {
            let runs = self
                .runs
                .iter()
                .filter(|it| it.run.fault().is_some_and(|it| it.name() == fault.name()) && is_counted(it));
            let names =
                runs.filter_map(|it| it.run.trial.as_ref()).map(|it| it.with(WorkerFault::Kill).to_string());
            names.collect::<BTreeSet<_>>().len()
        };
        format!(" ({} of {} places)", places(&|it| self.topics(it).contains(topic)), places(&|_| true))
    }

    fn without_faults(&self) -> String {
        let (job, events) = (&self.job, &self.job.source.record.events);
        let effects = job.effects(events);
        let deeds = job.kinds.iter().filter(|kind| !job.data.contains(*kind)).map(|kind| {
            let first = effects.iter().find(|effect| effect.kind == *kind).filter(|_| kind == LINES);
            first.map_or(format!("sends {kind}"), |it| format!("prints \"{}\"", quote(&events[it.index], 40)))
        });
        let data = (!job.data.is_empty()).then(|| format!("changes {}", some_of(job.data.clone())));
        let work = some_of(deeds.chain(data));
        let work = match job.ticks.first() {
            Some(ticks) => format!("a tick comes every {}: it {work}", long_time(ticks.period)),
            None if job.duration() == Span::ZERO => format!("the job {work}"),
            None => format!("the job takes {}: it {work}", long_time(job.duration())),
        };
        let ignored = match job.ignored.iter().cloned().collect::<Vec<_>>() {
            names if names.is_empty() => String::new(),
            names => format!(" Not judged, because they are the framework's own: {}.", some_of(names)),
        };
        format!("They keep running. Without a fault, {work}.{ignored}")
    }

    /// Says after how long another copy takes over, and whether the job survives that.
    fn times(&self, leading: &[(Topic, usize)]) -> Option<String> {
        let of = |topic: Topic| {
            leading.iter().find(|it| it.0 == topic).map(|it| &self.runs[it.1]).filter(|it| it.is_exact())
        };
        // Some queues only mark the job of a silent copy as failed.
        let runs_again = self.runs.iter().any(Judged::is_taken_from_victim);
        let pause = of(Topic::Takeover).filter(|_| runs_again).and_then(|it| it.time_to(it.verdict.takeover));
        let kill = of(Topic::Recovery).and_then(|it| it.time_to(it.verdict.rerun));
        let is_harmless =
            |it: &Judged| matches!(it.cause, None | Some(WorkerCause::JobLost | WorkerCause::StuckLock));
        let has_survived = self.done >= self.planned && self.runs.iter().all(is_harmless);
        let survives = pause.or(kill).is_some() && !self.job.is_periodic() && has_survived;
        let subject = if self.job.is_periodic() { "the tick runs again" } else { "the job runs again" };
        let sentences = [
            pause.map(|time| format!("A pause of {} makes another copy take the job over.", long_time(time))),
            kill.map(|time| format!("After a kill, {subject} in {}.", long_time(time))),
            survives.then(|| {
                "At least once is the queue's contract, and this job survives a second run.".to_owned()
            }),
            self.is_slow_queue.then(|| {
                "These times vary a lot, because takeovers depend on chance or on a number of polls. Skipped time \
                 stretches those above 200 s.".to_owned()
            }),
            self.policy.floor.map(|floor| format!("The floor is {}.", long_time(floor))),
        ];
        Some(sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")).filter(|text| !text.is_empty())
    }

    fn tried_kinds(&self) -> Vec<String> {
        let count =
            |name| self.runs.iter().filter(|it| it.run.fault().is_some_and(|it| it.name() == name)).count();
        let counts = ["deployment", "kill", "pause", "delay"].map(|name| (name, count(name))).into_iter();
        let counts = counts.filter(|(_, count)| *count > 0);
        counts.map(|(name, count)| format!("{count} {name}{}", if count == 1 { "" } else { "s" })).collect()
    }

    fn untried(&self) -> Option<String> {
        let copies: BTreeSet<usize> = self.runs[0].run.record.attempts.iter().map(|it| it.copy).collect();
        let repeats = format!("Of a repeated step, only the first {MAX_REPEATS} were places.");
        let sentences = [
            (true, "Broken connections, server faults and clock steps are not tried on workers."),
            (self.job.marks.values().any(|count| *count > MAX_REPEATS), &repeats),
            (
                self.runs.iter().any(|it| plan::is_like_kill(&it.run)),
                "SIGTERM ends a copy at once, so each deployment is a kill.",
            ),
            (
                copies.len() <= self.job.clients.len() + 1,
                "A single worker ran, so nobody could take over in a pause.",
            ),
            (self.has_stores, "The data in your store were not compared; `--after COMMAND` checks them."),
        ];
        let sentences: Vec<&str> = sentences.into_iter().filter(|it| it.0).map(|it| it.1).collect();
        (!self.is_replay).then(|| sentences.join(" "))
    }

    fn masked(&self) -> Vec<String> {
        let columns = self.job.noise.columns.keys().filter(|(item, _)| self.job.data.contains(&item.name));
        columns.map(fencepost_report::program::searched::column_name).collect()
    }

    fn unclear_sentences(&self, is_broken: bool, setting: &Setting) -> Vec<String> {
        let (done, planned, missed) = (self.done, self.planned, self.missed);
        let is_open = |index: usize| self.runs[index].cause.is_some() && !self.runs[index].is_exact();
        let sentences = [
            (done >= planned && !is_broken && self.leading().into_values().any(is_open))
                .then(|| "damage in a quick run could not be confirmed with time running normally".to_owned()),
            (!(is_broken && self.is_slow_queue) && self.runs.iter().any(|it| self.may_come_back(it))).then(|| {
                "after a kill the job stayed in the queue, and skipped time may have hidden its second run".to_owned()
            }),
            (planned == 0 && !self.is_replay && !is_broken && setting.work.is_empty())
                .then(|| "no fault was tried; workers get the faults `term`, `kill` and `pause`".to_owned()),
        ];
        self.unclear
            .iter()
            .map(|it| shorten(it, MAX_SENTENCE_CHARS))
            .chain(setting.missing_runs(done, missed, planned, is_broken))
            .chain(sentences.into_iter().flatten())
            .collect()
    }
}

/// The values for `--faults` that a run needs. One without a fault is part of every search.
fn faults(run: &WorkerRun) -> Vec<String> {
    let Some(trial) = &run.trial else { return vec![FaultType::Kill.name().to_owned()] };
    let kinds = trial.redeployed.map(|_| FaultType::Terminate).into_iter().chain([trial.fault.kind()]);
    kinds.map(|kind| kind.name().to_owned()).collect()
}

impl Judged {
    /// Orders findings by the bad luck that they need.
    fn need(&self) -> (u8, Span) {
        let level = match (self.run.fault(), self.cause) {
            (None, _) => 0,
            (_, Some(WorkerCause::NoLock | WorkerCause::LateCopy)) => 1,
            (Some(WorkerFault::Deployment { .. }), _) | (_, Some(WorkerCause::ForeignRelease)) => 2,
            (_, Some(WorkerCause::LeaseRanOut)) => 4,
            (_, Some(WorkerCause::NotIdempotent)) => 5,
            _ => 3,
        };
        (level, self.pause().unwrap_or(Span::ZERO))
    }
}
