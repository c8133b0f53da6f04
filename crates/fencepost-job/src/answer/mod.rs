//! Everything that is known about a job. Every figure in it comes from runs.

pub(crate) mod choice;
pub(crate) mod further_runs;
pub(crate) mod headroom;
mod old_answers;
mod pairs;
pub(crate) mod picks;

use crate::bugs::BugSearch;
use crate::fix::Fix;
use crate::guard::GuardResult;
use crate::kind::JobKind;
use crate::lock_facts::LockFacts;
use crate::margins::limits::LockLimits;
use crate::margins::other_harms::FamilyMargin;
use crate::margins::table::SearchedJob;
use crate::mistake::MistakeResult;
use crate::mixed::MixedFaults;
use crate::operations::OperationResult;
use crate::request::Request;
use crate::rows::{JobRow, is_local};
use crate::scenarios::faults::JobScenario;
use crate::settings::{is_set_to, span_of};
use crate::trials::safe_setting::SafeSetting;
use crate::trials::widening::{ShorterOutage, Widening};
use choice::{Choice, Objection};
use fencepost_explore::grid::{FaultFamily, GridTable, Harm, Outage};
use fencepost_model::Span;
use fencepost_scenario::Job;
use fencepost_sweep::Exit;
use fencepost_sweep::job::{contradictions, request_timeout};
use fencepost_sweep::store::StoredSweep;
use fencepost_sweep::{Refused, each_in_parallel};
use headroom::FaultHeadroom;
use picks::Picks;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The content of `answer.json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct JobAnswer {
    /// Whether the user has named the locks, and so presumably runs them.
    pub are_named: bool,
    pub rows: Vec<RowAnswer>,
    /// One for each lock of the user's own.
    #[serde(default)]
    pub bug_searches: Vec<BugSearch>,
    /// Sentences about values that were not used as given.
    pub notes: Vec<String>,
    #[serde(default)]
    pub kind: JobKind,
    /// The workload that the job names; `None` if it names none.
    #[serde(default)]
    pub workload: Option<String>,
    /// Whether a holder checks its deadline before it writes.
    #[serde(default)]
    pub obeys_deadline: bool,
    /// The command that gives this answer; `None` if it is not known.
    #[serde(default)]
    pub command: Option<String>,
    /// Whether the answer opens with a table about the locks. Each named row then has its `facts`.
    #[serde(default)]
    pub compares_locks: bool,
    /// The best locks for each need; `None` until they are chosen.
    #[serde(default)]
    pub picks: Option<Picks>,
    /// `None` unless the job states a mistake, and that has been run.
    #[serde(default)]
    pub mistake: Option<MistakeResult>,
    /// Up to format 7, the workload that the job names, if the runs have another one.
    pub untested_workload: Option<String>,
    /// The largest faults that the user has measured.
    pub measured: BTreeMap<FaultFamily, Span>,
    /// `None` unless the job comes from a file.
    pub guard: Option<GuardResult>,
    /// `None` until it is made, and for a file that is held against floors or an earlier run.
    pub choice: Option<Choice>,
    /// Whether other settings and operations were left out, because nobody asked for them.
    #[serde(default)]
    pub omits_trials: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RowAnswer {
    pub name: String,
    /// The lock for which this row tries a cure; `None` if the user has named it.
    pub cure_of: Option<String>,
    /// The changes that lead from the named lock to this row. Empty up to format 7.
    #[serde(default)]
    pub fixes: Vec<Fix>,
    /// The fix that guards this row's data, whether the user has it already or not.
    #[serde(default)]
    pub guarded_by: Option<Fix>,
    /// The keys that a job file needs for this row, beyond those of the named lock.
    #[serde(default)]
    pub keys: Vec<String>,
    pub limits: LockLimits,
    /// The margins from which two clients hold the lock. Empty unless the answer needs them.
    #[serde(default)]
    pub two_holders: Vec<FamilyMargin>,
    /// The margins from which a job is never done.
    #[serde(default)]
    pub skipped: Vec<FamilyMargin>,
    /// `None` for a cure, and for a job file that is held against floors or an earlier run.
    #[serde(default)]
    pub facts: Option<LockFacts>,
    /// The settings with which a fault no longer gives the lock two holders.
    #[serde(default)]
    pub safe_settings: Vec<SafeSetting>,
    /// The time after which a client no longer uses the answer to an acquire; `None` if the lock states none.
    #[serde(default)]
    pub request_timeout: Option<Span>,
    /// Whether a release deletes the key without a check of its owner.
    #[serde(default)]
    pub releases_blindly: bool,
    /// The warnings of its preset, and the differences from the library that could hide a harm.
    #[serde(default)]
    pub warnings: Vec<String>,
    /// Whether failovers, restores and empty disks of the lock's database have struck the data too.
    #[serde(default)]
    pub keeps_data_with_lock: bool,
    /// Whether the lock excludes only the processes of one machine.
    #[serde(default)]
    pub is_local: bool,
    /// Sentences about numbers that defeat each other.
    pub contradictions: Vec<String>,
    /// Whether its holder stops working when the lock reports a loss.
    pub stops_when_told: bool,
    /// `None` if they were not run.
    pub mixed: Option<MixedFaults>,
    /// The reason not to recommend this row; `None` if there is none, or no choice was made.
    pub objection: Option<Objection>,
    /// One for each fault that the user has measured.
    #[serde(default)]
    pub headroom: Vec<FaultHeadroom>,
    /// The reasons why no headroom is guaranteed.
    #[serde(default)]
    pub headroom_doubts: Vec<String>,
    pub widenings: Vec<Widening>,
    /// The change that widens the first of its weak pairs; `None` if it has none, or none was looked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pair_cure: Option<Widening>,
    pub shorter_outage: Option<ShorterOutage>,
    /// Empty if they were not run.
    #[serde(default)]
    pub operations: Vec<OperationResult>,
}

impl JobAnswer {
    /// The exit code of `compare`, given that of its runs.
    pub fn exit_after(&self, runs: Exit) -> Exit {
        let of_bugs = self.bug_searches.iter().map(|search| search.status().exit());
        of_bugs.chain(self.guard.as_ref().map(GuardResult::exit)).fold(runs, Exit::worst)
    }

    /// Reads the answer off the table, without further runs.
    pub(crate) fn of_table(request: &Request, job: &SearchedJob<'_>) -> JobAnswer {
        let with_two_holders = request.rows_with_two_holders();
        let of_row = |row: &JobRow| RowAnswer {
            name: row.lock.name.clone(),
            cure_of: row.cure_of.clone(),
            fixes: row.fixes.clone(),
            guarded_by: Fix::guarding(row),
            keys: job_file_keys(job, row),
            limits: LockLimits::of(&job.table, job.in_grid(row), row.kind()),
            two_holders: match with_two_holders.contains(&row.lock.name) {
                true => FamilyMargin::of_two_holders(&job.table, job.in_grid(row)),
                false => Vec::new(),
            },
            skipped: FamilyMargin::of_harm(&job.table, job.in_grid(row), Harm::Skipped),
            facts: (row.cure_of.is_none() && !request.is_judged()).then(|| LockFacts::of_table(job, row)),
            safe_settings: Vec::new(),
            request_timeout: span_of(&row.lock, "acquire-timeout")
                .filter(|limit| *limit > Span::ZERO)
                .or_else(|| request_timeout(job.what_if.catalogue, &row.lock)),
            releases_blindly: is_set_to(&row.lock, "owner-check", false),
            warnings: row.lock.library_warnings(),
            keeps_data_with_lock: row.keeps_data_with_lock(),
            is_local: is_local(&row.lock),
            contradictions: [contradictions(&row.job, job.what_if.catalogue, &row.lock), unsimulated(row)]
                .concat(),
            stops_when_told: row.lock.features().loss_notice,
            mixed: None,
            objection: None,
            headroom: Vec::new(),
            headroom_doubts: Vec::new(),
            widenings: Vec::new(),
            pair_cure: None,
            shorter_outage: None,
            operations: Vec::new(),
        };
        JobAnswer {
            are_named: request.are_named,
            rows: job.rows.iter().map(of_row).collect(),
            notes: request.notes.clone(),
            kind: job.rows[0].kind(),
            workload: job.rows[0].job.workload.map(str::to_owned),
            obeys_deadline: job.rows[0].job.obeys_deadline,
            command: request.command.clone(),
            compares_locks: request.compares_locks(),
            measured: request.guard().map(|guard| crate::file_rows::measured(&guard.job)).unwrap_or_default(),
            ..JobAnswer::default()
        }
    }

    /// Completes the table with the figures that have runs of their own.
    pub(crate) fn add_outages_and_costs(&mut self, job: &SearchedJob<'_>) {
        let rows = Vec::from_iter(job.rows.iter().zip(&self.rows));
        let measured = each_in_parallel(&rows, job.threads, |(row, answer)| {
            let facts = answer.facts.clone().map(|facts| facts.measured(job.what_if, row));
            (facts, outage(job, row, &answer.limits))
        });
        for (row, (facts, outage)) in self.rows.iter_mut().zip(measured) {
            row.facts = facts;
            row.limits.outage = outage;
        }
    }

    /// The rows that the user has named.
    pub fn named(&self) -> impl Iterator<Item = &RowAnswer> + Clone {
        self.rows.iter().filter(|row| row.cure_of.is_none())
    }

    /// The answer of a stored run with this table; `None` unless `compare` has made the run.
    pub fn stored(stored: &StoredSweep, table: &GridTable) -> Result<Option<JobAnswer>, Refused> {
        let Some(mut answer) = stored.answer::<JobAnswer>()? else { return Ok(None) };
        let chosen = match answer.choice {
            Some(Choice::Take(index) | Choice::Nearest(index)) => index,
            _ => 0,
        };
        if answer.rows.len() != table.locks.len() || chosen >= answer.rows.len() {
            let message = format!("the answer in `{}` does not fit its runs", stored.dir.display());
            return Err(Refused::bad(message, "run `fencepost compare` again"));
        }
        old_answers::convert(&mut answer, stored.head.format, table);
        Ok(Some(answer))
    }

    /// The verdict on a job file; `None` unless there was a floor or an earlier run to hold it against.
    pub fn judged_guard(&self) -> Option<&GuardResult> {
        self.guard.as_ref().filter(|guard| guard.is_judged)
    }

    /// The limits of the locks that the user has named.
    pub fn named_limits(&self) -> Vec<LockLimits> {
        self.named().map(|row| row.limits.clone()).collect()
    }
}

/// The clients of a tick do not wait, so the table shows only a part of their outage. Clients that wait measure it.
fn outage(job: &SearchedJob<'_>, row: &JobRow, limits: &LockLimits) -> Option<Outage> {
    if row.kind() != JobKind::Tick || limits.outage == Some(Outage::Endless) {
        return limits.outage;
    }
    let waiting =
        JobRow { job: Job { workload: Some(JobKind::Repeatable.word()), ..row.job }, ..row.clone() };
    let can_run = !row.lock.kind.is_real();
    can_run.then(|| job.what_if.outage(&waiting, JobScenario::HolderDies)).flatten()
}

fn job_file_keys(job: &SearchedJob<'_>, row: &JobRow) -> Vec<String> {
    let Some(named) = job.rows.iter().find(|it| Some(&it.lock.name) == row.cure_of.as_ref()) else {
        return Vec::new();
    };
    let vocabulary = job.what_if.catalogue.vocabulary();
    let before = named.lock.keys(&vocabulary);
    let mut keys = row.lock.keys(&vocabulary);
    keys.retain(|key| !before.contains(key));
    let workload = row.job.workload.filter(|_| row.workload() != named.workload());
    keys.extend(workload.map(|name| format!("workload = \"{name}\"")));
    keys
}

fn unsimulated(row: &JobRow) -> Vec<String> {
    let why = "a failover can lose a committed transaction, which the table does not show: make the standby synchronous, \
               or set `data=elsewhere`";
    Vec::from_iter((row.can_lose_data_in_failover() && !row.keeps_data_with_lock()).then(|| why.to_owned()))
}
