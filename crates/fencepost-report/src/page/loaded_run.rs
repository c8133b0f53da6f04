//! A stored run, reduced to the data that a page needs.

use crate::ci::RunVerdict;
use crate::stored::missing_runs;
use fencepost_check::measure::Measures;
use fencepost_explore::grid::{Grid, GridLock, GridTable, RunHarms};
use fencepost_job::JobAnswer;
use fencepost_job::guard::GuardResult;
use fencepost_sweep::store::{
    CaseHead, Comparison, Head, LANES_FILE, MissingRuns, STORY_FILE, ScenarioHead, StoredRow, StoredRun,
    StoredSweep, story_name,
};
use fencepost_sweep::{CrowdSeries, Refused, RowStatus, Story, Summary};
use std::fs;
use std::path::PathBuf;

/// A stored run, read into memory.
#[derive(Clone, Debug)]
pub struct LoadedRun {
    pub head: Head,
    /// One row per scenario and variant, with its verdicts.
    pub rows: Vec<StoredRow>,
    /// The rows of a baseline's changed scenarios with this run's locks. They are not stored.
    #[doc(hidden)]
    pub old_answers: Vec<StoredRow>,
    /// Runs that were requested but are not stored.
    pub missing: Vec<MissingRuns>,
    /// Whether the last line of the stored results is incomplete, because writing it was interrupted.
    pub torn: bool,
    /// For each entry of `rows`, the measurements of its runs in seed order.
    pub measured: Vec<Vec<RunMeasurements>>,
    /// The folder and description of each stored example of a violation.
    pub cases: Vec<(PathBuf, CaseHead)>,
    /// The folder and description of each story of the grid's search.
    pub stories: Vec<(PathBuf, CaseHead)>,
    /// The failures by lock and scenario.
    pub grid: Grid,
    pub crowds: Vec<CrowdSeries>,
    /// `None` unless `compare` has made the run.
    #[doc(hidden)]
    pub answer: Option<JobAnswer>,
}

#[derive(Clone, Debug)]
pub struct RunMeasurements {
    pub seed: u64,
    /// Whether each kind of fault that applies to this lock took effect at least once in this run.
    pub fired: bool,
    pub waits: Vec<GrantedAcquire>,
    /// The number of grants of each owner, including owners without any.
    pub by_owner: Vec<u64>,
    /// The names of the violated properties.
    pub broken: Vec<String>,
    /// The run's remaining measurements. Their list of grants is emptied to save memory; use `waits` instead.
    pub measures: Measures,
}

/// The time and duration of a successful acquire.
#[derive(Clone, Copy, Debug)]
pub struct GrantedAcquire {
    /// Milliseconds since the start of the run.
    pub at_ms: u32,
    /// Duration in microseconds, capped at the largest value that fits.
    pub took_us: u32,
    /// Whether a fault was active at some time during the call.
    pub under_fault: bool,
}

impl LoadedRun {
    pub fn of(stored: &StoredSweep) -> Result<LoadedRun, Refused> {
        let mut measured: Vec<Vec<RunMeasurements>> = vec![Vec::new(); stored.head.rows.len()];
        let mut harms = vec![RunHarms::default(); stored.head.rows.len()];
        let whole = stored.count_runs_with(&mut |index, run| {
            measured[index].extend(RunMeasurements::of(run));
            harms[index].add(run);
        })?;
        let (head, cases, stories) = (stored.head.clone(), stored.cases()?, stored.stories()?);
        let (rows, missing, torn) = (whole.rows, whole.missing, whole.torn);
        let grid = Grid::of(&head, &rows, harms);
        let answer = grid.main_table().map(|table| JobAnswer::stored(stored, table)).transpose()?.flatten();
        let crowds = stored.crowds()?;
        let old_answers = Vec::new();
        Ok(LoadedRun {
            head,
            rows,
            old_answers,
            missing,
            torn,
            measured,
            cases,
            stories,
            grid,
            crowds,
            answer,
        })
    }

    /// The table of the designs that most scenarios share; `None` if each scenario has locks of its own.
    pub(super) fn shared_table(&self) -> Option<&GridTable> {
        let table = self.grid.main_table()?;
        let is_alike = |it: &&ScenarioHead| it.is_pattern() == table.columns[0].scenario.is_pattern();
        let has_most = table.columns.len() * 2 > self.head.scenarios.iter().filter(is_alike).count();
        let is_same_in_all = |lock: &GridLock| {
            lock.varying.is_empty() && lock.cells.iter().flatten().count() * 2 > lock.cells.len()
        };
        (self.answer.is_some() || has_most && table.locks.iter().any(is_same_in_all)).then_some(table)
    }

    /// The verdict on a job file; `None` if the run has none.
    #[doc(hidden)]
    pub fn guard(&self) -> Option<&GuardResult> {
        self.answer.as_ref()?.guard.as_ref()
    }

    /// Returns the diagram of a case as SVG, if it was stored.
    pub fn lanes(&self, scenario: &str, variant: &str, seed: u64) -> Option<String> {
        fs::read_to_string(self.folder(scenario, variant, Some(seed))?.join(LANES_FILE)).ok()
    }

    /// Returns the story of a case as HTML, or that of the search if `seed` is `None`. Format 2 has only a diagram.
    pub(super) fn story(&self, scenario: &str, variant: &str, seed: Option<u64>) -> Option<String> {
        let lanes =
            || Some(format!("<figure class=\"lanes\">{}</figure>", self.lanes(scenario, variant, seed?)?));
        fs::read_to_string(self.folder(scenario, variant, seed)?.join(STORY_FILE)).ok().or_else(lanes)
    }

    /// The story of the search that is not its worst, as HTML.
    pub(super) fn further_story(&self, scenario: &str, variant: &str, story: Story) -> Option<String> {
        let name = story_name(scenario, variant, Some(story));
        let (folder, _) = self.stories.iter().find(|(folder, _)| folder.ends_with(&name))?;
        fs::read_to_string(folder.join(STORY_FILE)).ok()
    }

    /// Of the stories of a variant, the worst has the shortest name, and so comes first.
    fn folder(&self, scenario: &str, variant: &str, seed: Option<u64>) -> Option<&PathBuf> {
        let is_wanted = |case: &CaseHead| {
            case.scenario == scenario && case.variant == variant && seed.is_none_or(|seed| case.seed == seed)
        };
        let stored = if seed.is_some() { &self.cases } else { &self.stories };
        stored.iter().find(|(_, case)| is_wanted(case)).map(|(folder, _)| folder)
    }

    pub(super) fn rows_of(&self, scenario: &str) -> impl Iterator<Item = &StoredRow> {
        self.rows.iter().filter(move |row| row.head.scenario == scenario)
    }

    /// The results that crashed, or are not as their scenario expects.
    pub(super) fn unexpected(&self) -> Vec<&StoredRow> {
        self.rows.iter().filter(|row| row.status >= RowStatus::Unexpected).collect()
    }

    /// Says why these are not the results of a whole run; `None` if they are.
    pub(super) fn incomplete(&self) -> Option<String> {
        let is_finished = self.head.finished.as_ref().is_some_and(|finished| !finished.stopped);
        let unfinished = (!is_finished || self.torn).then(|| "it has not finished".to_owned());
        let part = self.head.partition.map(|part| format!("it is only part {part}"));
        missing_runs(&self.rows).or(unfinished).or(part)
    }

    /// Compares these results with those of an earlier run.
    pub(super) fn since(&self, baseline: &LoadedRun) -> Comparison {
        Comparison::of_sweeps((&baseline.head, &baseline.rows), (&self.head, &self.rows), &self.old_answers)
    }

    /// Judges the run as the command that made it does. One that has not finished counts as stopped.
    pub(super) fn verdict(&self, baseline: Option<&LoadedRun>) -> RunVerdict<'_> {
        let mut swept = Summary { stopped: true, ..Summary::default() };
        self.head.finished.iter().for_each(|end| swept.take_end(end));
        let not_repeated = self.head.finished.as_ref().map_or(&[][..], |end| &end.not_repeated);
        RunVerdict::of(&self.rows, not_repeated, &swept, baseline.map(|it| self.since(it)))
            .with_answer(self.answer.as_ref())
    }

    /// The number of runs that gave other events when they were repeated.
    pub(super) fn not_repeated(&self) -> u64 {
        self.head.finished.as_ref().map_or(0, |finished| finished.not_repeated.len() as u64)
    }

    /// The number of completed runs over all scenarios and variants.
    pub fn runs(&self) -> u64 {
        self.rows.iter().map(|row| row.runs).sum()
    }
}

impl RunMeasurements {
    pub(super) fn of(run: &StoredRun) -> Option<RunMeasurements> {
        let measures = run.measures.as_ref()?;
        let waits = measures.grants.iter().map(|grant| GrantedAcquire {
            at_ms: saturating_u32(grant.at_us / 1_000),
            took_us: saturating_u32(grant.took_us),
            under_fault: grant.under_fault,
        });

        Some(RunMeasurements {
            seed: run.seed,
            fired: run.faults.iter().all(|fault| fault.fired > 0),
            waits: waits.collect(),
            by_owner: measures.grants_by_owner(),
            broken: run.broken.iter().map(|violation| violation.property.clone()).collect(),
            measures: Measures { grants: Vec::new(), ..measures.clone() },
        })
    }

    /// A lower bound on the number of acquires that were never granted. It is the larger of two counts:
    /// acquires that ended without a grant, and owners that never got the lock.
    pub fn never_served(&self) -> u64 {
        let ended = self.measures.gave_up + self.measures.refused + self.measures.unknown;
        let without = self.by_owner.iter().filter(|grants| **grants == 0).count() as u64;
        ended.max(without)
    }

    /// Whether the run violated at least one of these properties.
    pub fn breaks(&self, properties: &[&str]) -> bool {
        self.broken.iter().any(|broken| properties.contains(&broken.as_str()))
    }
}

fn saturating_u32(number: u64) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}
