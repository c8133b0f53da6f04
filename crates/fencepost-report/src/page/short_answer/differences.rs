//! Says why the locks of a table differ, and what is the same for all of them.

use super::lock_table::{FaultRow, LockTable, margin_in, weakest};
use crate::assumption_cure::fault_and_cure;
use crate::formatting::{distinct, either, list};
use crate::grid::margin::{are_alike, plain};
use fencepost_explore::grid::{FaultFamily, GridTable, Harm, Outage};
use fencepost_job::{Fix, JobAnswer, JobScenario, RowAnswer, ServerLoss, Tokens, Tolerated};
use fencepost_model::{Assumption, FaultKind, Span};
use fencepost_sweep::SCENARIO_FOLDER;
use fencepost_sweep::store::StoredMargin;
use std::collections::BTreeSet;

/// A shorter time without a grant is within the usual pauses between two attempts.
const NOTABLE_DOWNTIME: Span = Span::from_millis(500);

const FORGETS: &str = "a restart forgets the lock";
const WALL_CLOCK: &str = "expiry follows a wall clock";
const TWO_CLOCKS: &str = "expiry compares two clocks";
const ONE_SERVER: &str = "it has no other server";

pub(super) struct Difference {
    /// The locks, and the cause.
    pub text: String,
    /// The run that shows it, as a path in the folder of the stored run.
    pub run: String,
}

/// A weakness of one lock: its name, the cause, and the run.
type Weakness<'a> = (&'a str, String, String);

impl LockTable<'_> {
    pub fn differences(&self, table: &GridTable) -> Vec<Difference> {
        let mut rows = Vec::from_iter(
            self.faults.iter().filter(|row| !self.is_equal(row)).map(|row| self.of_fault(row)),
        );
        rows.push(self.locks.iter().filter_map(|lock| of_tokens(lock)).collect());
        let losses = Vec::from_iter(self.locks.iter().filter_map(|lock| of_server_loss(lock)));
        let is_shared = losses.len() == self.locks.len() && self.by_cause(&losses).len() == 1;
        rows.extend((!is_shared).then_some(losses));
        rows.push(self.of_dead_holders(table));
        let mut differences = Vec::from_iter(rows.iter().flat_map(|weaknesses| self.by_cause(weaknesses)));
        // A lock with a bug can fail in every column for the same cause.
        let mut told = BTreeSet::new();
        differences.retain(|difference| told.insert(difference.text.clone()));
        differences
    }

    /// One line for each cause, with the run of its first lock.
    fn by_cause(&self, weaknesses: &[Weakness<'_>]) -> Vec<Difference> {
        let of_cause = |cause: &String| {
            let same = Vec::from_iter(weaknesses.iter().filter(|(_, other, _)| other == cause));
            Difference {
                text: format!("{}: {cause}", list(same.iter().map(|it| it.0))),
                run: same[0].2.clone(),
            }
        };
        distinct(weaknesses.iter().map(|(_, cause, _)| cause)).into_iter().map(of_cause).collect()
    }

    /// Sentences about that which no choice among these locks changes.
    pub fn shared(&self, job: &JobAnswer) -> Vec<String> {
        let mut all = Vec::new();
        let is_harmed = |lock: &&RowAnswer| margin_in(weakest(lock, &[FaultFamily::Pause])).is_some();
        let mut survived =
            Vec::from_iter(self.locks.iter().all(is_harmed).then(|| "a long pause".to_owned()));
        survived.extend(
            self.late_write()
                .map(|causes| format!("a write that is delayed until the next holder works ({causes}, although mutual exclusion holds)")),
        );
        if job.kind.has_data() && !survived.is_empty() {
            all.push(format!("No lock here survives {}. Only a check in the database stops those: a fencing token or a version.", either(survived)));
        }
        let is_versioned =
            |row: &&RowAnswer| row.guarded_by == Some(Fix::VersionCheck) && row.limits.is_safe();
        let versioned = distinct(job.rows.iter().filter(is_versioned).map(RowAnswer::lock_name));
        if !versioned.is_empty() {
            let locks = either(versioned);
            all.push(format!(
                "With {locks}, you can protect one row by a version check: write only if the row still has the version that you read."
            ));
        }
        all
    }

    /// The smallest partition and pause that delay a write; `None` unless each lock has such a partition.
    fn late_write(&self) -> Option<String> {
        let cut = self.smallest_margin_of_data(FaultFamily::LateWrite)?;
        Some(either([cut].into_iter().chain(self.smallest_margin_of_data(FaultFamily::PausedWrite))))
    }

    /// `None` unless each lock has a margin.
    fn smallest_margin_of_data(&self, faults: FaultFamily) -> Option<String> {
        let of_lock =
            |lock: &&RowAnswer| match &lock.limits.of_data().find(|it| it.faults == faults)?.tolerated {
                Tolerated::Margin(margin) => Some(margin.clone()),
                _ => None,
            };
        let all: Vec<StoredMargin> = self.locks.iter().map(of_lock).collect::<Option<_>>()?;
        plain(all.iter().min_by_key(|margin| margin.rank())?)
    }

    /// Whether all locks are safe, or all fail from about one size and for one cause.
    fn is_equal(&self, (_, families): &FaultRow) -> bool {
        let margins = Vec::from_iter(self.locks.iter().map(|lock| margin_in(weakest(lock, families))));
        let Some(first) = margins[0] else { return margins.iter().all(Option::is_none) };
        let is_alike = |it: &StoredMargin| cause(it) == cause(first) && are_alike(it, first);
        margins.iter().all(|margin| margin.is_some_and(is_alike))
    }

    fn of_fault(&self, (_, families): &FaultRow) -> Vec<Weakness<'_>> {
        let of_lock = |lock: &&RowAnswer| {
            let found = weakest(lock, families)?;
            Some((cause(margin_in(Some(found))?).to_owned(), in_folder(&found.case)))
        };
        let all = self.locks.iter().filter_map(|lock| Some((&*lock.name, of_lock(lock)?)));
        all.map(|(name, (cause, run))| (name, cause, run)).collect()
    }

    /// The locks that a dead holder keeps for over twice as long as another.
    fn of_dead_holders(&self, table: &GridTable) -> Vec<Weakness<'_>> {
        let outage = |lock: &RowAnswer| lock.facts.as_ref()?.dead_holder;
        let Some(Outage::Lasts(least)) = self.locks.iter().filter_map(|lock| outage(lock)).min() else {
            return Vec::new();
        };
        let id = JobScenario::HolderDies.word();
        let of_lock = |lock: &RowAnswer| {
            let grid = table.locks.iter().find(|it| it.head.variant == lock.name)?;
            let (_, cell) =
                table.columns.iter().zip(&grid.cells).find(|(column, _)| column.scenario.id == id)?;
            let (_, seed) = cell.as_ref()?.longest_outage?;
            let cause = match (outage(lock)?, grid.lease()) {
                (Outage::Endless, _) => "a dead holder's lock never expires",
                (_, None) => "the server notices a dead holder late",
                (_, Some(_)) => "a dead holder keeps its long lease",
            };
            Some((cause.to_owned(), format!("{SCENARIO_FOLDER}/{id}.toml/{}@{seed}", lock.name)))
        };
        let slow = self.locks.iter().filter(|lock| outage(lock) > Some(Outage::Lasts(least + least)));
        slow.filter_map(|lock| of_lock(lock).map(|(cause, run)| (&*lock.name, cause, run))).collect()
    }
}

fn of_tokens(lock: &RowAnswer) -> Option<Weakness<'_>> {
    let Tokens::Fail(found) = &lock.facts.as_ref()?.tokens else { return None };
    let cause = match Harm::of_case(&found.case) {
        Some(Harm::Fencing) => "its fencing tokens stop growing",
        _ => "the data is damaged in spite of fencing",
    };
    Some((&lock.name, cause.to_owned(), in_folder(&found.case)))
}

fn of_server_loss(lock: &RowAnswer) -> Option<Weakness<'_>> {
    let facts = lock.facts.as_ref()?;
    let loss = facts.server_loss.as_ref()?;
    let cause = match loss.downtime {
        None if facts.servers == 1 => ONE_SERVER,
        None => "no other server takes over",
        Some(length) if length <= NOTABLE_DOWNTIME => return None,
        Some(_) if loss.has_new_leader => "another server has to take over from the lost one",
        Some(_) => "an acquire waits for the lost server to time out",
    };
    Some((&lock.name, cause.to_owned(), format!("{}@{}", ServerLoss::file(&lock.name), loss.seed)))
}

/// The first assumption that the failing run exceeds, as the cause of two holders.
fn cause(margin: &StoredMargin) -> &'static str {
    use Assumption::*;
    let is_pause = margin.fault.as_deref() == Some(FaultKind::Pause.word());
    match margin.exceeded.first() {
        None if margin.fault.is_none() => "it does not exclude a second holder",
        // A library whose holders never stop makes no promise, and so has no assumption to exceed.
        None => "a holder loses the lock without noticing",
        Some(DurableNodes) => FORGETS,
        Some(SynchronousReplication) => "a replica takes over without the lock",
        Some(NoWallStep) => WALL_CLOCK,
        Some(BoundedSkew | ClientClocksAgree) => TWO_CLOCKS,
        Some(BoundedDrift) => "a fast clock ends the lease early",
        Some(SessionSurvives) => "the holder outlasts its connection",
        Some(RenewalsGetThrough | BoundedPause | OwnerObeysDeadline | WorkWithinLease) if is_pause => {
            "the lease ends during a pause"
        }
        Some(RenewalsGetThrough) => "renewals fail, and the work goes on",
        Some(BoundedPause | OwnerObeysDeadline | WorkWithinLease) => "the work outlasts the lease",
        Some(other) => fault_and_cure(*other).0,
    }
}

/// A case without the folder of its stored run.
fn in_folder(case: &str) -> String {
    let start = case.rfind(&format!("{SCENARIO_FOLDER}/job-"));
    case[start.unwrap_or(0)..].to_owned()
}

/// The folder in which `compare` has stored this table, as the beginning of a path.
pub(in crate::page) fn folder_of(table: &GridTable) -> &str {
    let file = &table.columns[0].scenario.called;
    &file[..file.len() - in_folder(file).len()]
}
