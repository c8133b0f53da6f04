//! Everything that is known about a job. Every figure in it comes from runs.

pub(crate) mod choice;
pub(crate) mod further_runs;
pub(crate) mod headroom;

use crate::guard::GuardResult;
use crate::margins::limits::LockLimits;
use crate::margins::table::SearchedJob;
use crate::mixed::MixedFaults;
use crate::operations::OperationResult;
use crate::request::Request;
use crate::rows::{JobRow, untested_workload};
use crate::trials::widening::{ShorterOutage, Widening};
use choice::{Choice, Objection};
use fencepost_explore::grid::{FaultFamily, GridTable};
use fencepost_model::Span;
use fencepost_sweep::Refused;
use fencepost_sweep::job::contradictions;
use fencepost_sweep::store::StoredSweep;
use headroom::FaultHeadroom;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The content of `answer.json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct JobAnswer {
    /// Whether the user has named the locks, and so presumably runs them.
    pub are_named: bool,
    pub rows: Vec<RowAnswer>,
    /// Sentences about values that were not used as given.
    pub notes: Vec<String>,
    /// The workload that the job names, if the runs have another one.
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
    pub limits: LockLimits,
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
    pub shorter_outage: Option<ShorterOutage>,
    /// Empty if they were not run.
    #[serde(default)]
    pub operations: Vec<OperationResult>,
}

impl JobAnswer {
    /// Reads the answer off the table, without further runs.
    pub(crate) fn of_table(request: &Request, job: &SearchedJob<'_>) -> JobAnswer {
        let of_row = |row: &JobRow| RowAnswer {
            name: row.lock.name.clone(),
            cure_of: row.cure_of.clone(),
            limits: LockLimits::of(&job.table, job.in_grid(row)),
            contradictions: contradictions(&row.job, job.what_if.catalogue, &row.lock),
            stops_when_told: row.lock.features().loss_notice,
            mixed: None,
            objection: None,
            headroom: Vec::new(),
            headroom_doubts: Vec::new(),
            widenings: Vec::new(),
            shorter_outage: None,
            operations: Vec::new(),
        };
        JobAnswer {
            are_named: request.are_named,
            rows: job.rows.iter().map(of_row).collect(),
            notes: request.notes.clone(),
            untested_workload: untested_workload(&job.rows[0].job).map(str::to_owned),
            measured: request.guard().map(|guard| guard.job.measured()).unwrap_or_default(),
            ..JobAnswer::default()
        }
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
        // Format 6 has everything from which the choice follows, but not the choice.
        if answer.choice.is_none() && answer.judged_guard().is_none() {
            answer.choose(table);
        }
        Ok(Some(answer))
    }

    /// The verdict on a job file; `None` unless there was a floor or an earlier run to hold it against.
    pub fn judged_guard(&self) -> Option<&GuardResult> {
        self.guard.as_ref().filter(|guard| guard.is_judged)
    }

    /// The limits of the locks that the user has named.
    pub fn named_limits(&self) -> Vec<LockLimits> {
        self.rows.iter().filter(|row| row.cure_of.is_none()).map(|row| row.limits.clone()).collect()
    }
}
