//! Collects the symptoms of all runs by their cause, and decides which of them fail the test.

use super::jobs::JobRuns;
use super::patterns::{self, MAX_REPEATS, Need, need};
use super::policy::{Policy, covers};
use super::references::References;
use super::saved::{SavedRuns, VERSION};
use crate::fault::InjectedFault;
use crate::footprint::Touched;
use crate::history::items::LINES;
use crate::history::noise::{Comparison, Noise};
use crate::history::roles::ASSUMED_LEASE;
use crate::history::{History, stores};
use crate::judge::cause::explain;
use crate::judge::explanation::Explanation;
use crate::judge::{Verdict, sorted_labels};
use crate::record::RunRecord;
use crate::schedule::{Moment, Schedule, Variant};
use crate::story::story;
use fencepost_findings::causes::{Cause, Note};
use fencepost_findings::facts::{
    Circumstance, Doubt, Found, HOME_COLUMN, Item, ItemKind, Omission, Role, Searched, Symptom, Tried,
    Trigger,
};
use fencepost_model::Span;
use fencepost_wire::shape;
use std::collections::{BTreeMap, BTreeSet};

/// A symptom with the run that shows it best.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The cause and the thing that was damaged, such as `no-lock:orders`. It contains no statement, so it
    /// survives unrelated changes of the program.
    pub name: String,
    pub symptom: Symptom,
    /// `None` for a note.
    pub explanation: Option<Explanation>,
    pub run: RunRecord,
    /// The schedules of all runs with this finding.
    pub schedules: Vec<Schedule>,
    /// The longest delay that does no damage at any place; `None` if that is not known.
    pub margin: Option<Span>,
    /// The shortest delay that did damage; `None` if no lease ran out, and no waiter gave up.
    pub shortest_delay: Option<Span>,
    /// Whether each of the runs had such a delay.
    pub needs_delay: bool,
}

/// Everything that a search has found out so far.
#[derive(Debug, Default)]
pub struct Findings {
    pub references: References,
    pub policy: Policy,
    by_name: BTreeMap<String, Finding>,
    /// The runs of workers, whose findings depend on each other; `None` for other programs.
    pub jobs: Option<JobRuns>,
    pub doubts: BTreeSet<Doubt>,
    /// The schedules that were run and judged.
    pub tried: Vec<Schedule>,
    /// The number of schedules that are planned, including those that were tried.
    pub planned: usize,
    /// The number of runs that did not get to their place.
    pub missed: usize,
    pub is_service: bool,
    /// Whether workers run beside the services, and whether one process serves all requests after a prelude.
    pub has_workers: bool,
    pub has_prelude: bool,
    /// Whether the runs start with the tables that the first request creates.
    pub keeps_set_up: bool,
    /// Whether two requests have overlapped in one process.
    pub shares_processes: bool,
    /// Whether the user has started a store, and whether each copy of an endless loop had only one turn.
    pub has_own_store: bool,
    pub ends_loops: bool,
    /// Whether each run starts the services anew, because they remember earlier runs.
    pub is_cold: bool,
    pub touched: Touched,
    /// The run that `--replay` has named; `None` in a search.
    pub replayed: Option<RunRecord>,
    /// All runs that were judged; `None` unless they are to be saved.
    pub kept: Option<Vec<RunRecord>>,
}

impl Finding {
    fn new(run: &RunRecord, symptom: Symptom, references: &References) -> Finding {
        let history = History::of(run, &references.roles);
        let explanation = symptom.is_damage().then(|| explain(&history, &symptom, &references.baseline()));
        let (cause, margin) = explanation.as_ref().map_or((None, None), |it| (Some(it.cause), it.margin));
        let (note, subject) = subject_of(&symptom);
        let is_late_release = cause.is_some()
            && run.schedule.overlap().is_some_and(|it| matches!(it.variant, Variant::Third(_)));
        let needs_delay = cause == Some(Cause::LeaseRanOut) || margin.is_some() || is_late_release;
        Finding {
            name: format!("{}:{subject}", cause.map_or(note.map_or("", Note::word), Cause::word)),
            symptom,
            margin,
            shortest_delay: run.delay().map(|(_, length)| length).filter(|_| needs_delay),
            needs_delay,
            explanation,
            run: run.clone(),
            schedules: vec![run.schedule.clone()],
        }
    }

    pub fn cause(&self) -> Option<Cause> {
        self.explanation.as_ref().map(|it| it.cause)
    }

    /// The cause, or the kind of a note.
    fn group(&self) -> &str {
        self.name.split(':').next().unwrap_or_default()
    }

    /// The bad luck that the finding needs. A hold that outlasts a lease is more than an order.
    fn need(&self) -> Need {
        need(&self.run.schedule).max(if self.outlasts_lease() { Need::Hiccup } else { Need::Nothing })
    }

    fn outlasts_lease(&self) -> bool {
        self.needs_delay && self.margin > Some(Span::ZERO)
    }

    fn trigger(&self) -> Trigger {
        let delay = self.run.delay().map_or(Span::ZERO, |(_, length)| length).max(Span::from_millis(1));
        let (overlap, shortest) = match &self.run.schedule {
            Schedule::Serial(_) => return Trigger::Nothing,
            Schedule::Together | Schedule::Watched(_) => return Trigger::SameTime,
            Schedule::Numbered(numbered) => {
                return match numbered.faults[..] {
                    [] => Trigger::SameTime,
                    [only] => Trigger::Fault(only.fault, Circumstance::Plain),
                    [first, second, ..] => Trigger::Faults(first.fault, second.fault, numbered.faults.len()),
                };
            }
            Schedule::Overlap(overlap) => (overlap, self.shortest_delay.unwrap_or(delay)),
        };
        let Some(fault) = overlap.fault else {
            return match overlap.variant {
                _ if self.outlasts_lease() => Trigger::LongDelay(shortest),
                Variant::SecondHold(_) => Trigger::TwoHolds,
                Variant::Lockstep(_) => Trigger::Lockstep,
                Variant::OneProcess => Trigger::OneProcess,
                Variant::Again | Variant::AfterWait(_) => Trigger::ThreeAttempts,
                _ => Trigger::Order(delay),
            };
        };
        let circumstance = match overlap.variant {
            Variant::Third(_) => Circumstance::BeforeRelease,
            Variant::Waiter => Circumstance::OnWaiter,
            Variant::AfterLease(_) => Circumstance::AtRenewal,
            Variant::Waiting => Circumstance::WhileOtherWaits,
            Variant::Idle => Circumstance::OnIdleConnection,
            _ if fault == InjectedFault::Cut && overlap.place.moment == Moment::After => {
                Circumstance::AtReply
            }
            _ => Circumstance::Plain,
        };
        Trigger::Fault(
            if matches!(fault, InjectedFault::Refuse(_)) { fault } else { fault.with_length(shortest) },
            circumstance,
        )
    }

    pub fn fails(&self, policy: &Policy) -> bool {
        policy.fails(
            [&self.name].into_iter(),
            self.cause().is_some(),
            self.needs_delay.then(|| self.margin.unwrap_or(Span::ZERO)),
        )
    }
}

/// The note for a symptom, which is `None` for damage, and the thing that it concerns.
fn subject_of(symptom: &Symptom) -> (Option<Note>, String) {
    match symptom {
        Symptom::CheckFailed(_) => (None, "check".to_owned()),
        Symptom::Job { .. } | Symptom::SkippedTicks(..) => {
            unreachable!("workers name their findings by the fault")
        }
        Symptom::WrongData(difference)
        | Symptom::Doubled(difference)
        | Symptom::ErrorIgnored(difference)
        | Symptom::RefusedWork(difference, _) => (None, difference.item.name.clone()),
        Symptom::Undone(name) | Symptom::Unsent(name) | Symptom::Claimed(name, _) => (None, name.clone()),
        Symptom::RepeatedJob(_) => (None, LINES.to_owned()),
        Symptom::MoreSuccesses { .. } => (None, "successes".to_owned()),
        Symptom::Failed { .. } => (None, "failure".to_owned()),
        Symptom::Crowded { .. } => (None, "holders".to_owned()),
        Symptom::Hung { .. } => (None, "hang".to_owned()),
        Symptom::Stuck(None) => (None, "the lock in the store".to_owned()),
        Symptom::Stuck(Some(name)) | Symptom::NoExpiry(name) | Symptom::DroppedLock { lock: name, .. } => {
            (None, shape(name))
        }
        Symptom::OtherAnswers { found, .. } => (Some(Note::OtherAnswers), sorted_labels(found)),
        Symptom::Noted(note @ Note::RemovedLock, names) => (Some(*note), shape(&names.concat())),
        Symptom::Noted(note @ Note::RepeatedWrite, _) => (Some(*note), "lost-reply".to_owned()),
        Symptom::Noted(note @ Note::NoAnswer, _) => (Some(*note), "after-fault".to_owned()),
        Symptom::Noted(note, names) => (Some(*note), names.join("+")),
    }
}

impl Findings {
    pub fn new(references: References, policy: Policy) -> Findings {
        let jobs = references.job.clone().map(|job| JobRuns::new(job, policy.clone()));
        let mut findings = Findings { references, policy, jobs, ..Findings::default() };
        findings.references.all().for_each(|run| findings.touched.merge(&run.touched));
        if let Some((together, job)) =
            findings.references.together().cloned().zip(findings.references.job.clone())
        {
            findings.doubts.extend(job.source.troubles.iter().cloned().map(Doubt::Trouble));
            findings.add(&together, findings.references.judge(&together).0);
        }
        findings
    }

    pub fn add(&mut self, run: &RunRecord, verdict: Verdict) {
        self.doubts.extend(verdict.doubts.iter().cloned());
        self.kept.iter_mut().for_each(|kept| kept.push(run.clone()));
        if let Some(jobs) = &mut self.jobs {
            return jobs.add(run.clone(), verdict);
        }
        for symptom in verdict.symptoms {
            let finding = Finding::new(run, symptom, &self.references);
            let Some(known) = self.by_name.get_mut(&finding.name) else {
                self.by_name.insert(finding.name.clone(), finding);
                continue;
            };
            known.schedules.extend(finding.schedules);
            known.needs_delay &= finding.needs_delay;
            known.margin = known.margin.into_iter().chain(finding.margin).min();
            known.shortest_delay = known.shortest_delay.into_iter().chain(finding.shortest_delay).min();
        }
    }

    /// The causes of a run's damage for which no finding with the same consequence is known. `None` stands for a note that
    /// fails the test.
    pub fn news(&self, run: &RunRecord, verdict: &Verdict) -> Vec<Option<Cause>> {
        let is_news = |new: &Finding| {
            let is_like = |it: &Finding| {
                it.group() == new.group() && (it.fails(&self.policy) || !new.fails(&self.policy))
            };
            (new.cause().is_some() || new.fails(&self.policy)) && !self.by_name.values().any(is_like)
        };
        let all = verdict.symptoms.iter().map(|it| Finding::new(run, it.clone(), &self.references));
        all.filter(is_news).map(|it| it.cause()).collect()
    }

    pub fn get_mut(&mut self, name: &str) -> Option<&mut Finding> {
        self.by_name.get_mut(name)
    }

    /// All findings: those that fail the test first, then other damage, each by the bad luck that it needs.
    pub fn sorted(&self) -> Vec<&Finding> {
        let mut all: Vec<&Finding> = self.by_name.values().collect();
        all.sort_by_cached_key(|it| {
            let is_usual = matches!(it.symptom, Symptom::Noted(Note::LeftHalfDone, _));
            let position = self.tried.iter().position(|schedule| *schedule == it.schedules[0]);
            (!it.fails(&self.policy), it.cause().is_none(), is_usual, it.need(), position)
        });
        all
    }

    pub fn has_damage(&self) -> bool {
        self.by_name.values().any(|finding| finding.cause().is_some())
    }

    /// The number of planned runs that are not done.
    pub(crate) const fn left(&self) -> usize {
        self.planned.saturating_sub(self.tried.len() + self.missed)
    }

    pub fn is_complete(&self) -> bool {
        self.left() == 0
    }

    /// The longest pause that does no damage and the shortest that does; `None` if no lease ran out. A margin would
    /// be a false comfort if an order alone does damage.
    pub fn margin(&self) -> Option<(Span, Span)> {
        let late = self.by_name.values().filter(|finding| finding.shortest_delay.is_some());
        let is_broken = self.by_name.values().any(|it| it.cause().is_some() && it.need() <= Need::Order);
        late.clone()
            .filter_map(|it| it.margin)
            .min()
            .zip(late.filter_map(|it| it.shortest_delay).min())
            .filter(|_| !is_broken)
    }

    fn entry(&self, finding: &Finding) -> Found {
        Found {
            cause: finding.cause(),
            symptom: finding.symptom.clone(),
            names: Vec::new(),
            fails: finding.fails(&self.policy),
            trigger: finding.trigger(),
            faults: match &finding.run.schedule {
                Schedule::Numbered(numbered) => numbered.faults.iter().map(|it| it.fault.kind()).collect(),
                other => Vec::from_iter(other.fault().map(|fault| fault.kind())),
            },
            situation: finding.explanation.as_ref().map(|it| it.situation).unwrap_or_default(),
            run: finding.run.schedule.to_string(),
            story: story(
                &finding.run,
                Some((&finding.symptom, finding.explanation.as_ref())),
                &self.references.roles,
            ),
        }
    }

    fn omissions(&self, stamps: Vec<(Item, String)>) -> Vec<Omission> {
        let (baseline, is_ok) = (self.references.baseline(), !self.has_damage());
        let hints = &self.references.hints;
        let is_emptied = |it: &Schedule| it.fault() == Some(InjectedFault::Restart { keeps_data: false });
        let keeps_data = baseline.longest_lease().is_some() && patterns::keeps_data_in_redis(&baseline);
        let is_unused = |name: &&String| !self.by_name.values().any(|it| covers(name, &it.name));
        let accepted: Vec<String> = self.policy.accepted.iter().filter(is_unused).cloned().collect();
        let passed_over = Vec::from_iter(patterns::passed_over(&baseline));
        let unseen = self.references.unseen_roles();
        let has_jobs =
            baseline.usual.iter().flat_map(History::all_steps).any(|(_, it)| !it.origin.is_request());
        let all = [
            (!stamps.is_empty(), Omission::Stamps(stamps)),
            (
                baseline.usual.iter().any(stores::is_used),
                if self.has_own_store { Omission::StoreFaults } else { Omission::ServerData },
            ),
            (
                baseline.counts().values().any(|count| *count > MAX_REPEATS + 1),
                Omission::Repeats(MAX_REPEATS),
            ),
            (!passed_over.is_empty() && is_ok, Omission::Statements(passed_over)),
            (keeps_data && !self.tried.iter().any(is_emptied) && is_ok, Omission::DataLoss),
            (baseline.usual.iter().all(|run| run.effects.is_empty()) && !hints.is_checked, Omission::Work),
            (
                hints.pause.is_some() && hints.lease.is_none() && baseline.longest_lease().is_none(),
                Omission::Lease(ASSUMED_LEASE),
            ),
            (self.ends_loops, Omission::LaterTurns),
            (self.is_service && is_ok && !self.shares_processes && !self.has_prelude, Omission::OneProcess),
            (self.keeps_set_up, Omission::SetUp),
            (self.has_prelude, Omission::TwoProcesses),
            (self.has_workers || has_jobs, Omission::Jobs),
            (!accepted.is_empty() && self.is_complete(), Omission::Accepted(accepted)),
            (!unseen.is_empty(), Omission::Roles(unseen)),
        ];
        all.into_iter().filter(|(applies, _)| *applies).map(|(_, omission)| omission).collect()
    }

    pub fn summary(&self) -> Searched {
        let (References { roles, hints, noise, .. }, baseline) =
            (&self.references, self.references.baseline());
        let mut found: Vec<(&Finding, Found)> = Vec::new();
        for finding in self.sorted() {
            let fails = finding.fails(&self.policy);
            let index =
                found.iter().position(|(first, it)| first.group() == finding.group() && it.fails == fails);
            let index = index.unwrap_or_else(|| {
                found.push((finding, self.entry(finding)));
                found.len() - 1
            });
            found[index].1.names.push(finding.name.clone());
        }
        let changed = |run| Noise::default().outcome(run, roles).into_keys();
        let is_data = |item: &Item| item.kind != ItemKind::Answers && roles.of(item).0 == Role::Data;
        let data: BTreeSet<Item> = baseline.usual.iter().flat_map(changed).filter(is_data).collect();
        let columns = |wanted: Comparison| {
            let own =
                noise.columns.iter().filter(move |((_, column), it)| **it == wanted && column != HOME_COLUMN);
            own.map(|(column, _)| column.clone())
        };
        let unstable = noise.unstable.iter().map(|item| (item.clone(), String::new()));
        let common = Searched {
            servers: self
                .references
                .all()
                .map(|run| &run.servers)
                .max_by_key(|it| it.len())
                .cloned()
                .unwrap_or_default(),
            endings: baseline.first().map(History::endings).unwrap_or_default(),
            changed: baseline.first().into_iter().flat_map(changed).filter(is_data).collect(),
            masked: columns(Comparison::Masked)
                .chain(unstable)
                .filter(|(item, _)| data.contains(item))
                .collect(),
            roles: roles.shown(hints),
            found: found.into_iter().map(|(_, found)| found).collect(),
            margin: self.margin(),
            floor: self.policy.floor,
            tried: self.tried.iter().map(|it| it.kind().map_or(Tried::Order, Tried::Fault)).collect(),
            done: self.tried.len() + self.missed,
            copies: baseline.first().map_or(0, |run| run.attempts.len()),
            job: None,
            planned: self.planned,
            missed: self.missed,
            omissions: self.omissions(columns(Comparison::Stamp).collect()),
            doubts: self.doubts.iter().cloned().collect(),
            is_cold: self.is_cold && self.is_service,
            replayed: self
                .replayed
                .as_ref()
                .map(|run| if self.jobs.is_some() { Vec::new() } else { story(run, None, roles) }),
            contacts: self.touched.contacts.iter().cloned().collect(),
            files: self.touched.files.iter().cloned().collect(),
        };
        match &self.jobs {
            Some(jobs) => jobs.summary(common, self.has_own_store),
            None => common,
        }
    }

    /// The content of the file that `--log` writes.
    pub fn log(&self, has_all_runs: bool) -> String {
        let (references, mut runs) = (&self.references, Vec::<RunRecord>::new());
        let shown = self.sorted().into_iter().map(|finding| &finding.run).chain(&self.replayed);
        let kept =
            references.together().into_iter().chain(self.kept.iter().flatten()).filter(|_| has_all_runs);
        for run in shown.chain(kept).chain(self.jobs.iter().flat_map(JobRuns::shown)) {
            runs.extend(runs.iter().all(|it| it.schedule != run.schedule).then(|| run.clone()));
        }
        let (hints, without_overlap) = (references.hints.clone(), references.all().cloned().collect());
        SavedRuns { version: VERSION, hints, without_overlap, runs }
            .into_json(references.job.as_ref().map(|job| job.source.clone()))
    }

    /// All judged runs of programs that end; empty unless they were to be kept.
    pub fn runs(&self) -> &[RunRecord] {
        self.kept.as_deref().filter(|_| self.jobs.is_none()).unwrap_or_default()
    }

    /// Whether a finding fails the test, and no later run can show one that needs less.
    pub fn has_leading_finding(&self) -> bool {
        let reached = self.tried.last().map_or(Need::Nothing, need);
        self.sorted().first().is_some_and(|finding| finding.fails(&self.policy) && finding.need() <= reached)
    }
}
