//! One cell of the grid: what the runs of one lock in one scenario show.

use super::{Harm, Story, severity};
use fencepost_model::property_name::{
    CAPACITY, EXCLUSIVE_BELIEF, EXCLUSIVE_GRANT, FENCING, OPERATION_PROPERTIES, PROGRESS,
};
use fencepost_model::{Span, Standing, UseCase};
use fencepost_sweep::store::{StoredJob, StoredMargin, StoredRow, StoredRun, StoredViolation};
use fencepost_sweep::{ConditionResult, StandingKind, is_two_holders};
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;

/// The results of one lock in one scenario.
#[non_exhaustive]
#[derive(Clone, Debug)]
pub struct Cell {
    /// The index of its row in the stored run.
    pub row: usize,
    /// The number of random runs.
    pub runs: u64,
    /// The number of runs of the search; `None` if there was no search.
    pub searched: Option<u64>,
    /// One entry for each harm that was done, the worst first.
    pub failures: Vec<Failure>,
    /// The reason why harms that are not in `failures` are not ruled out; `None` if runs and search agree on them.
    pub doubt: Option<Doubt>,
    /// The harms that cannot be judged, because the lock has no tokens, excludes nobody or protects no data.
    pub not_offered: Vec<Harm>,
    /// The random runs in which only one kind of fault took effect, and that kind has a size.
    pub sized: Vec<SizedRun>,
    /// The margin from which anything breaks, and the run that fails just beyond it as `fencepost replay` accepts it.
    /// `None` if nothing broke, or the margin is not known.
    pub margin: Option<(StoredMargin, String)>,
    /// The same for each harm whose margin is known, the worst first.
    pub margins: Vec<(StoredMargin, String)>,
    /// The margin from which two clients think that they hold the lock, and its run. `None` if they never do, if that
    /// margin is not known, or if the search was not asked for it.
    pub two_holders: Option<(StoredMargin, String)>,
    /// Whether they did so in any run.
    pub has_two_holders: bool,
    /// The longest outage in the random runs, and its seed; `None` if they have not measured it.
    pub longest_outage: Option<(Span, u64)>,
    /// The longest outage in the random runs and the search; `None` if they have not measured it.
    pub outage: Option<Outage>,
    /// Whether the lock stayed taken in any run, long after its faults.
    pub is_stuck: bool,
    /// The kinds of faults that have no target in this lock, although others struck.
    pub spared: Vec<String>,
    /// `None` if the stored run is too old to have it.
    pub job: Option<StoredJob>,
}

/// A time in which a healthy client asked for the lock, and nobody got it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outage {
    Lasts(Span),
    /// A lock without a lease was still stuck when the run ended, long after its faults.
    Endless,
}

impl std::fmt::Display for Outage {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Outage::Lasts(length) => f.write_str(&length.rounded()),
            Outage::Endless => f.write_str("endless"),
        }
    }
}

/// One harm in a cell, with its shortest story.
#[non_exhaustive]
#[derive(Clone, Debug)]
pub struct Failure {
    pub harm: Harm,
    /// The number of random runs with this harm; 0 if only the search found it.
    pub runs: u64,
    /// The run that shows it, as `fencepost replay` accepts it.
    pub case: String,
    /// The seed of that run; `None` if it comes from the search.
    pub seed: Option<u64>,
    pub violation: StoredViolation,
}

/// The reason why a cell cannot say *held*.
#[non_exhaustive]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Doubt {
    NotRun,
    /// The lock has nothing that the scenario's faults could hit.
    NoTarget,
    Unclear(String),
    NotSearched,
}

fencepost_model::named! {
    /// The answer of a cell in a word.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
    #[serde(rename_all = "kebab-case")]
    #[non_exhaustive]
    pub enum CellVerdict {
        /// a random run or the search violated a property
        Broke = "broke",
        /// neither the random runs nor a search that aims the same faults broke anything
        Held = "no harm",
        /// the random runs broke nothing, but there was no search: `run --grid` makes one
        NoneFound = "none found",
        /// nothing broke, but the runs do not show that nothing can
        Unclear = "unclear",
        /// the lock has nothing that this fault could hit
        NoTarget = "no target",
        /// the scenario does not have this lock, or the run was stopped before
        NotRun = "not run",
    }
}

/// The size of a run's largest fault, and the harms in that run.
#[non_exhaustive]
#[derive(Clone, Debug)]
pub struct SizedRun {
    /// Nanoseconds, or parts per million for a drift. Negative for a clock that is behind.
    pub size: i64,
    pub harms: Vec<Harm>,
}

/// Counts the runs of one scenario variant by harm. A run counts once for each harm, however many properties it violates.
#[derive(Clone, Debug, Default)]
pub struct RunHarms {
    runs: [u64; Harm::ALL.len()],
    sized: Vec<SizedRun>,
    longest_outage: Option<(Span, Reverse<u64>)>,
}

impl RunHarms {
    pub fn add(&mut self, run: &StoredRun) {
        let is_done = |harm: &Harm| run.broken.iter().any(|it| Harm::of_property(&it.property) == *harm);
        let harms: Vec<Harm> = Harm::all().filter(is_done).collect();
        harms.iter().for_each(|harm| self.runs[*harm as usize] += 1);
        self.longest_outage =
            self.longest_outage.max(run.longest_outage.map(|outage| (outage, Reverse(run.seed))));
        self.sized.extend(run.size_of_fault().map(|size| SizedRun { size, harms }));
    }
}

impl Cell {
    /// Judges the row with this index. `is_repeatable` is false if one of its runs gave other events the second time.
    pub(super) fn of(index: usize, row: &StoredRow, harms: RunHarms, is_repeatable: bool) -> Cell {
        let failure = |harm: Harm| failure(row, harm, harms.runs[harm as usize]);
        let lacks = |names: &[&str]| {
            let mut properties = names.iter().filter_map(|name| row.property(name));
            row.runs > 0 && properties.all(|property| property.not_offered >= row.runs)
        };
        let optional: [(Harm, &[&str]); 3] = [
            (Harm::Data, OPERATION_PROPERTIES),
            (Harm::Fencing, &[FENCING]),
            (Harm::Exclusion, &[EXCLUSIVE_GRANT, EXCLUSIVE_BELIEF, CAPACITY]),
        ];
        let case = |story: Story| format!("{}/{}@{}", row.of.called, row.head.variant, story.word());
        let margin = row.search.as_ref().and_then(|search| search.margin.clone());
        let margin = margin.map(|it| (it, case(Story::Margin)));
        let two_holders = row.search.as_ref().and_then(|search| search.two_holders.clone());
        let in_search = row.search.iter().flat_map(|search| &search.found).map(|it| &it.property);
        let in_random_runs = row.properties.iter().filter(|it| it.broken > 0).map(|it| &it.property);
        let margins = row.search.iter().flat_map(|search| &search.margins);
        let mut margins = Vec::from_iter(margins.map(|it| (it.clone(), row.story(it.harm()))));
        // Up to format 5, a stored run has only the margin of the harm that begins first.
        margins.extend(margin.clone().filter(|_| margins.is_empty()));
        let spared = row.faults.iter().filter(|fault| fault.not_offered > 0 && !row.lacks_faults());
        Cell {
            row: index,
            job: row.head.job,
            runs: row.runs + u64::from(row.lost.is_some()),
            searched: row.search.as_ref().map(|search| search.runs),
            failures: Harm::all().filter_map(failure).collect(),
            doubt: doubt(row, is_repeatable),
            outage: outage(row, &harms),
            is_stuck: is_stuck(row),
            not_offered: optional.iter().filter(|(_, names)| lacks(names)).map(|(harm, _)| *harm).collect(),
            sized: harms.sized,
            margin,
            margins,
            two_holders: two_holders.map(|it| (it, case(Story::TwoHolders))),
            has_two_holders: in_search.chain(in_random_runs).any(|property| is_two_holders(property)),
            longest_outage: harms.longest_outage.map(|(outage, Reverse(seed))| (outage, seed)),
            spared: spared.map(|fault| fault.word.clone()).collect(),
        }
    }

    pub fn verdict(&self) -> CellVerdict {
        match &self.doubt {
            _ if !self.failures.is_empty() => CellVerdict::Broke,
            None => CellVerdict::Held,
            Some(Doubt::NotRun) => CellVerdict::NotRun,
            Some(Doubt::NoTarget) => CellVerdict::NoTarget,
            Some(Doubt::Unclear(_)) => CellVerdict::Unclear,
            Some(Doubt::NotSearched) => CellVerdict::NoneFound,
        }
    }

    pub fn failure(&self, harm: Harm) -> Option<&Failure> {
        self.failures.iter().find(|failure| failure.harm == harm)
    }

    /// The margin of this harm, with its run; `None` if it was not done, or its margin is not known.
    pub fn margin_of(&self, harm: Harm) -> Option<&(StoredMargin, String)> {
        self.margins.iter().find(|(margin, _)| margin.harm() == harm)
    }

    /// The margin of the worst harm. If that is not known, it is the one from which anything breaks.
    pub fn worst_margin(&self) -> Option<&(StoredMargin, String)> {
        self.margin_of(self.failures.first()?.harm).or(self.margin.as_ref())
    }

    /// The number of random runs and of those of the search.
    pub fn all_runs(&self) -> u64 {
        self.runs + self.searched.unwrap_or(0)
    }

    /// The number of runs that have not refuted this cell: those on the safe side of its worst margin, or all if nothing
    /// broke. `None` if the cell calls nothing safe.
    pub fn survived(&self) -> Option<u64> {
        match self.worst_margin() {
            Some((margin, _)) => margin.safe_runs(),
            None => (self.verdict() == CellVerdict::Held).then(|| self.all_runs()),
        }
    }

    /// Whether the random runs and the search agree that this harm does not occur.
    pub fn rules_out(&self, harm: Harm) -> bool {
        self.doubt.is_none() && self.failure(harm).is_none() && !self.not_offered.contains(&harm)
    }
}

fn is_stuck(row: &StoredRow) -> bool {
    let mut found = row.search.iter().flat_map(|search| &search.found);
    row.property(PROGRESS).is_some_and(|it| it.broken > 0) || found.any(|it| it.property == PROGRESS)
}

fn outage(row: &StoredRow, harms: &RunHarms) -> Option<Outage> {
    if is_stuck(row) && row.head.job.is_some_and(|job| job.lease.is_none()) {
        return Some(Outage::Endless);
    }
    let in_search = row.search.as_ref().and_then(|search| search.longest_outage);
    in_search.max(harms.longest_outage.map(|(length, _)| length)).map(Outage::Lasts)
}

/// The failure of this kind, with the search's story if there is one, and else with that of a random run.
fn failure(row: &StoredRow, harm: Harm, runs: u64) -> Option<Failure> {
    let is_it = |property: &str| Harm::of_property(property) == harm;
    let searched = row.search.iter().flat_map(|search| &search.found).filter(|it| is_it(&it.property));
    let properties = row.properties.iter().filter(|it| is_it(&it.property));
    let random =
        properties.flat_map(|it| &it.standings).map(|it| (Some(it.example.seed), &it.example.violation));
    let (seed, violation) =
        searched.take(1).map(|it| (None, it)).chain(random).min_by_key(|(seed, it)| {
            (severity(&it.property, it.standing == Standing::Inside), seed.map(|seed| (it.at, seed)))
        })?;
    let case = seed.map_or_else(|| row.story(harm), |seed| row.typed(seed));
    Some(Failure { harm, runs, case, seed, violation: violation.clone() })
}

fn doubt(row: &StoredRow, is_repeatable: bool) -> Option<Doubt> {
    let unclear = |why: String| Some(Doubt::Unclear(why));
    if row.crashes > 0 {
        return unclear("a bug in fencepost ended a run".to_owned());
    }
    if row.runs == 0 && row.lost.is_none() {
        return Some(Doubt::NotRun);
    }
    if row.runs < row.head.seeds.count() {
        return unclear(format!("only {} of {} runs are there", row.runs, row.head.seeds.count()));
    }
    if let Some(unused) = row.head.unused.first() {
        return unclear(unused.to_string());
    }
    if !is_repeatable {
        return unclear("a run did not repeat exactly".to_owned());
    }
    if let Some((name, (_, why))) =
        row.properties.iter().find_map(|it| Some((&it.property, it.first_unclear.as_ref()?)))
    {
        return unclear(format!("`{name}` could not be judged: {why}"));
    }
    if let Some(fault) = row.faults.iter().find(|fault| fault.fired == 0 && fault.not_fired > 0) {
        return unclear(format!("the fault `{}` never took effect", fault.word));
    }
    if row.lacks_faults() {
        return Some(Doubt::NoTarget);
    }
    let is_unseen =
        |result: &ConditionResult| matches!(result, ConditionResult::NeverSeen | ConditionResult::Deferred);
    if let Some((event, _)) = row.sights.iter().find(|(_, result)| is_unseen(result)) {
        return unclear(format!("`{event}` never happened"));
    }
    if let Some(shortfall) = row.shortfalls.iter().find(|it| it.floor.is_none()) {
        return unclear(shortfall.sentence.clone());
    }
    // A scheduled job is done twice by a client that comes after the holder has left.
    let is_scheduled = row.head.use_case.as_deref().and_then(UseCase::of).is_some_and(UseCase::is_scheduled);
    let is_seen = |wanted: &str| row.seen.iter().any(|(event, _)| event == wanted);
    if !(is_seen("contention") || is_scheduled && is_seen("hand-over")) {
        return unclear("no two clients ever competed for the lock".to_owned());
    }
    row.search.as_ref().map_or(Some(Doubt::NotSearched), |search| search.unclear.clone().map(Doubt::Unclear))
}

impl Failure {
    /// Whether the lock promises to prevent this failure, with every assumption kept.
    pub fn is_inside_claims(&self) -> bool {
        StandingKind::of(&self.violation.standing) == StandingKind::Inside
    }
}
