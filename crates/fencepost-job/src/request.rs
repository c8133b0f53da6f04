//! A question about a job: its locks, where it comes from, and how much of the answer is wanted.

use crate::changes::cures::with_cures;
use crate::guard::judge::Guard;
use crate::guard::writing::{new_file, with_floors};
use crate::hazards::needed_scenarios;
use crate::kind::JobKind;
use crate::margins::limits::LockLimits;
use crate::margins::table::WantedMargins;
use crate::misfit::{beyond_simulator, check_kinds};
use crate::rows::JobRow;
use crate::scenarios::faults::JobScenario;
use crate::scenarios::times::{Times, work_under};
use fencepost_jobfile::LoadedJob;
use fencepost_jobfile::{apply_job, side_effects};
use fencepost_model::{Commit, FaultKind, Gate, Span};
use fencepost_scenario::{Accept, Job, Variant, parse};
use fencepost_sweep::{Catalogue, Harm, Refused, SelectedScenario, Selection};
use std::collections::BTreeSet;
use std::path::Path;

/// The number of renewals in one lease beyond which they take most of the time.
const MANY_RENEWALS: u64 = 30;
/// The same for the number of times that the work fits into the lease.
const MANY_TENURES: u64 = 500;
/// No tenure is shorter than its messages.
const SHORTEST_TENURE: Span = Span::from_millis(50);

/// The parts of the answer to compute. Each includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Wanted {
    /// The margins and, for a job file, the headroom and the verdict on its floors.
    Table,
    /// The choice of a row, which needs runs with mixed faults.
    Recommendation,
    /// Trials of other settings, and maintenance operations.
    Everything,
}

pub struct Request {
    pub rows: Vec<JobRow>,
    /// Whether the user has named the locks, and so presumably runs them.
    pub are_named: bool,
    /// Whether somebody reads the margins that the terminal's answer does not print.
    pub wants_every_margin: bool,
    /// The command line that asks this question; `None` if there is none.
    pub command: Option<String>,
    /// Sentences about values that are not used as given.
    pub(crate) notes: Vec<String>,
    source: Source,
}

enum Source {
    /// The job as the text of a file. Nothing is held against floors.
    Locks(String),
    File(Box<Guard>),
}

impl Request {
    pub fn of_locks(catalogue: &Catalogue, named: &[Variant], job: Job) -> Result<Request, Refused> {
        let (vocabulary, mut locks) = (catalogue.vocabulary(), named.to_vec());
        let mut notes =
            Vec::from_iter(apply_job(&job, &mut locks, &vocabulary)?.into_iter().map(|(_, note)| note));
        notes.extend(named.iter().zip(&locks).filter_map(|(before, lock)| side_effects(&job, before, lock)));
        let job = with_one_work(job, &locks);
        let rows = Vec::from_iter(locks.into_iter().map(|lock| JobRow::named(job, lock)));
        check_kinds(&rows)?;
        let source = Source::Locks(new_file(named, &rows, &vocabulary));
        Ok(Request::new(catalogue, rows, notes, source))
    }

    pub fn of_file(catalogue: &Catalogue, guard: Guard) -> Result<Request, Refused> {
        let (rows, mut notes) =
            (crate::file_rows::rows(&guard.job, &catalogue.vocabulary())?, guard.job.notes.clone());
        check_kinds(&rows)?;
        // A guard reports these places itself.
        notes.extend(guard.job.unchecked.iter().filter(|_| !guard.judges()).map(|it| it.sentence()));
        Ok(Request::new(catalogue, rows, notes, Source::File(Box::new(guard))))
    }

    /// Multiplies the runs that try to refute each margin.
    pub fn set_effort(&mut self, effort: Option<u64>) {
        self.rows.iter_mut().for_each(|row| row.job.effort = effort);
    }

    /// A sentence for each named lock whose table may take minutes.
    pub fn slow_locks(&self) -> Vec<String> {
        let sentence = |row: &JobRow| {
            Some(format!("{} {}, so its table may take minutes", row.lock.name, why_slow(row)?))
        };
        self.rows.iter().filter(|row| row.cure_of.is_none()).filter_map(sentence).collect()
    }

    fn new(catalogue: &Catalogue, rows: Vec<JobRow>, mut notes: Vec<String>, source: Source) -> Request {
        notes.extend(rows.iter().find_map(shortened_work));
        let mut request =
            Request { rows, are_named: true, wants_every_margin: true, command: None, notes, source };
        // A file with floors runs in CI, where cures would only cost time.
        if !request.is_judged() {
            request.rows = with_cures(&request.rows, &catalogue.vocabulary());
        }
        request
    }

    /// Whether the answer opens with a table about the locks themselves.
    pub fn compares_locks(&self) -> bool {
        let is_about_locks = |row: &JobRow| {
            matches!(row.kind(), JobKind::Row | JobKind::Repeatable)
                && row.job.mistake.is_none()
                && row.lock.commit != Commit::AfterRelease
        };
        let named = self.rows.iter().filter(|row| row.cure_of.is_none());
        !self.is_judged() && named.count() > 1 && self.rows.iter().all(is_about_locks)
    }

    pub(crate) fn wanted_margins(&self) -> WantedMargins {
        // Behind a gate, the floors of a job file are about two holders.
        let may_have_floors =
            |row: &JobRow| row.cure_of.is_none() && (self.guard().is_some() || row.lock.gate != Gate::None);
        let brief = self.rows.iter().filter(|row| !self.wants_every_margin && !may_have_floors(row));
        WantedMargins {
            with_two_holders: self.rows_with_two_holders(),
            brief: brief.map(|row| row.lock.name.clone()).collect(),
        }
    }

    /// The rows that need the margins from which two clients hold their lock.
    pub(crate) fn rows_with_two_holders(&self) -> Vec<String> {
        let is_needed = |row: &&JobRow| match row.kind() {
            JobKind::Repeatable | JobKind::Pool | JobKind::Leader => true,
            _ => self.compares_locks() && row.cure_of.is_none(),
        };
        self.rows.iter().filter(is_needed).map(|row| row.lock.name.clone()).collect()
    }

    /// `None` unless the job comes from a file.
    pub fn guard(&self) -> Option<&Guard> {
        match &self.source {
            Source::File(guard) => Some(guard),
            Source::Locks(_) => None,
        }
    }

    /// Whether the locks are held against floors or an earlier run.
    pub fn is_judged(&self) -> bool {
        self.guard().is_some_and(Guard::judges)
    }

    /// A job file for `path` that has these limits as floors. `None` if the job comes from a file, or has something that
    /// no job file can state, such as a planted bug.
    pub fn job_file(&self, catalogue: &Catalogue, path: &Path, limits: &[LockLimits]) -> Option<String> {
        let Source::Locks(text) = &self.source else { return None };
        let job = LoadedJob::of_text(&catalogue.vocabulary(), path, text).ok()?;
        with_floors(text, &job, limits, Accept::Stronger)
    }

    /// The scenarios that the measurements of a job file need, and its floors directly under `[floor]`.
    pub fn hazard_scenarios(&self) -> Vec<JobScenario> {
        let locks = self.guard().into_iter().flat_map(|guard| guard.job.placed_locks());
        let named = self.rows.iter().filter(|row| row.cure_of.is_none());
        locks.zip(named).flat_map(|(placed, row)| needed_scenarios(placed.lock(), row)).collect()
    }

    fn needs(&self, scenario: JobScenario) -> bool {
        let is_wanted = match scenario.is_on_request() {
            true => self.hazard_scenarios().contains(&scenario),
            false => scenario.matters_to(self.rows[0].kind()),
        };
        is_wanted && self.rows.iter().any(|row| scenario.can_affect(row))
    }

    /// The scenarios as files of this folder, except those whose target no lock has.
    /// Faults may do any harm outside the claims, but the work alone may not.
    pub fn selection(&self, catalogue: &Catalogue, folder: &Path) -> Result<Selection, Refused> {
        let (mut selection, vocabulary) = (Selection::default(), catalogue.vocabulary());
        for (kind, id, _) in JobScenario::ALL.iter().filter(|(it, ..)| self.needs(*it)) {
            let called = folder.join(format!("{id}.toml")).display().to_string();
            let scenario = parse(id, &called, &kind.text(&self.rows, &vocabulary), &vocabulary)
                .map_err(|errors| beyond_simulator(&self.rows[0].job, &errors))?;
            let lacks_target =
                |kind: &FaultKind| scenario.variants[0].unused.iter().any(|it| it.key == kind.word());
            if scenario.fault_kinds().iter().any(lacks_target) {
                continue;
            }
            selection.scenarios.push(SelectedScenario {
                variants: (0..scenario.variants.len()).collect(),
                scenario,
                called,
            });
        }
        selection.expect_nothing(catalogue);
        // A job that can do harm without a fault has a fix for that, which is an ordinary answer.
        let is_harmful =
            |row: &JobRow| row.kind() == JobKind::Tick || row.lock.commit == Commit::AfterRelease;
        let allows_damage = self.rows.iter().any(is_harmful);
        let calm =
            selection.scenarios.iter_mut().filter(|chosen| chosen.scenario.id == JobScenario::Work.word());
        for allowed in calm.flat_map(|chosen| chosen.scenario.expect.may_break.values_mut()) {
            allowed.retain(|property| match Harm::of_property(property) {
                Harm::Data => allows_damage,
                harm => harm > Harm::Exclusion,
            });
        }
        Ok(selection)
    }
}

/// The usual work follows the lease. Locks with different leases all get that of the shortest.
fn with_one_work(job: Job, locks: &[Variant]) -> Job {
    let all = BTreeSet::from_iter(locks.iter().map(|lock| work_under(&job, lock)));
    if all.len() > 1 { Job { work: all.first().copied(), ..job } } else { job }
}

fn shortened_work(row: &JobRow) -> Option<String> {
    let Times { work, struck_work, .. } = Times::of(&row.job, &row.lock);
    (struck_work < work)
        .then(|| format!("work of {work} is shortened to the time in which a fault has had all its effects"))
}

/// Every renewal and every tenure of a lease is simulated. `None` unless there are many.
fn why_slow(row: &JobRow) -> Option<String> {
    let (lease, work) = (row.lock.lease()?, work_under(&row.job, &row.lock));
    if let Some(renewal) = row.lock.renewal().filter(|it| lease > it.saturating_mul(MANY_RENEWALS)) {
        return Some(format!("renews every {renewal} under a lease of {lease}"));
    }
    let has_many_tenures = lease > work.max(SHORTEST_TENURE).saturating_mul(MANY_TENURES);
    has_many_tenures.then(|| format!("works for only {work} under a lease of {lease}"))
}
