//! Finds the setting that sets a margin or an outage.
//!
//! Each change is first tried on the worst run alone, which is cheap. A change can spare that run by chance, so only a
//! whole search with it counts.

use crate::changes::steps::Steps;
use crate::margins::limits::GuardedHarm;
use crate::margins::table::SearchedJob;
use crate::margins::what_if::Tolerated;
use crate::rows::JobRow;
use crate::scenarios::faults::JobScenario;
use fencepost_explore::grid::{FaultFamily, Harm, Outage, weakest};
use fencepost_explore::tolerance::OutageRun;
use fencepost_model::{EndOfRun, Fault, Plan, Span};
use fencepost_sim::RunResult;
use fencepost_sweep::job::contradictions;
use fencepost_sweep::store::{SettingChange, StoredMargin};
use serde::{Deserialize, Serialize};

/// The most changes that get a whole search, for one margin or outage.
const MOST_SEARCHES: usize = 6;
const QUICK_RESTART: Span = Span::from_millis(10);
/// A shorter outage is left as it is.
const NOTABLE_OUTAGE: Outage = Outage::Lasts(Span::from_secs(1));

/// A change that widens the margin in one column.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Widening {
    pub faults: FaultFamily,
    /// Empty if no change has helped. More than one if the library ties them together.
    pub changes: Vec<SettingChange>,
    /// The result of the column with these changes.
    pub tolerated: Tolerated,
}

/// A change that shortens the outage in the scenario that has the longest.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ShorterOutage {
    pub scenario: String,
    /// Empty if no change has helped.
    pub changes: Vec<SettingChange>,
    pub outage: Outage,
    /// The pauses of the holder that the data then tolerates; `None` unless the change narrows that margin.
    pub narrowed: Option<Tolerated>,
}

pub(crate) struct Widener<'a> {
    pub job: &'a SearchedJob<'a>,
    pub row: &'a JobRow,
}

impl Widener<'_> {
    /// Tries the `preferred` changes first. `None` if the column has no margin, or the search was stopped.
    pub fn widening(&self, faults: FaultFamily, preferred: Vec<JobRow>) -> Option<Widening> {
        let cells = self.job.table.family(self.job.in_grid(self.row), faults);
        let cell = weakest(&Vec::from_iter(cells.into_iter().map(|(_, cell)| cell)), Harm::Data)?;
        let ((margin, _), plan) =
            (cell.margin_of(Harm::Data)?, self.job.worst.get(&cell.row)?.damage.as_ref()?);
        let is_wider = |tolerated: &Tolerated| is_clearly_wider(tolerated, margin);
        let is_spared = is_free_of(Harm::Data);
        // A cure for a quick restart need not help in the longest crash, which also outlasts the lease.
        let quick = (margin.tolerated() == 0).then(|| with_quick_restarts(plan));
        let quick =
            quick.filter(|it| self.job.what_if.repeat(self.row, it).is_some_and(|run| !is_spared(&run)));
        let plan = quick.as_ref().unwrap_or(plan);
        let vocabulary = self.job.what_if.catalogue.vocabulary();
        let steps = Steps::of(self.row, &vocabulary);
        let changes = [preferred, steps.for_margin(Span(margin.tolerated()))].concat();
        let found = self.first_that_helps(changes, plan, is_spared, |changed| {
            let tolerated = self.job.tolerated_by(changed, (faults, GuardedHarm::Data), is_wider)?;
            Some(Widening { faults, changes: steps.changes(changed), tolerated })
        });
        let unchanged =
            Widening { faults, changes: Vec::new(), tolerated: Tolerated::Margin(margin.clone()) };
        (!self.job.what_if.stop.is_raised()).then(|| found.unwrap_or(unchanged))
    }

    /// `None` if there is no notable outage, or the search was stopped.
    pub fn shorter_outage(&self) -> Option<ShorterOutage> {
        let (column, cell) = self.job.table.longest_outage(self.job.in_grid(self.row))?;
        let (scenario, outage) = (&column.scenario.id, cell.outage.filter(|it| *it > NOTABLE_OUTAGE)?);
        let OutageRun { length, plan } = self.job.worst.get(&cell.row)?.outage.as_ref()?;
        let wanted = if outage == Outage::Endless { Span::LONGEST } else { Span(length.0 / 10 * 9) };
        let is_shorter = |run: &RunResult| run.judgement.longest_outage < wanted;
        let vocabulary = self.job.what_if.catalogue.vocabulary();
        let steps = Steps::of(self.row, &vocabulary);
        let found = self.first_that_helps(steps.for_outage(*length), plan, is_shorter, |changed| {
            let outage = self
                .job
                .what_if
                .outage(changed, JobScenario::of(scenario)?)
                .filter(|it| *it < Outage::Lasts(wanted))?;
            let (changes, narrowed) = (steps.changes(changed), self.narrowed_by(changed));
            Some(ShorterOutage { scenario: scenario.clone(), changes, outage, narrowed })
        });
        let unchanged =
            ShorterOutage { scenario: scenario.clone(), changes: Vec::new(), outage, narrowed: None };
        (!self.job.what_if.stop.is_raised()).then(|| found.unwrap_or(unchanged))
    }

    /// A change helps only if the lock still works without a fault.
    pub(super) fn first_that_helps<T>(
        &self,
        changes: Vec<JobRow>,
        worst: &Plan,
        is_promising: impl Fn(&RunResult) -> bool,
        search: impl Fn(&JobRow) -> Option<T>,
    ) -> Option<T> {
        let promising = changes.into_iter().filter(|changed| self.helps(changed, worst, &is_promising));
        let mut promising = promising.take(MOST_SEARCHES);
        promising.find_map(|changed| search(&changed).filter(|_| self.job.what_if.works(&changed)))
    }

    /// Whether a change is consistent, and makes this one run go well.
    pub(super) fn helps(&self, changed: &JobRow, plan: &Plan, is_good: impl Fn(&RunResult) -> bool) -> bool {
        let what_if = self.job.what_if;
        !what_if.stop.is_raised()
            && contradictions(&changed.job, what_if.catalogue, &changed.lock).is_empty()
            && what_if.repeat(changed, plan).is_some_and(|run| run.end == EndOfRun::Complete && is_good(&run))
    }

    /// A lock that gives up a dead holder sooner may give up a paused one sooner too.
    fn narrowed_by(&self, changed: &JobRow) -> Option<Tolerated> {
        let cells = self.job.table.family(self.job.in_grid(self.row), FaultFamily::Pause);
        let (_, cell) =
            cells.into_iter().find(|(column, _)| column.scenario.id == JobScenario::HolderPauses.word())?;
        let harm = if self.row.kind().has_data() { Harm::Data } else { Harm::Exclusion };
        let now = self.job.what_if.tolerated(changed, JobScenario::HolderPauses, harm);
        now.is_below(&Tolerated::in_cells(&[cell], harm), Span::LONGEST).then_some(now)
    }
}

/// A test of whether a run does without this harm.
pub(super) fn is_free_of(harm: Harm) -> impl Fn(&RunResult) -> bool + Copy {
    move |run| {
        let mut broken = run.judgement.properties.iter().filter(|it| it.verdict.is_violated());
        broken.all(|it| Harm::of_property(it.property) != harm)
    }
}

/// Whether a change has widened the margin by more than a fifth.
pub(super) fn is_clearly_wider(changed: &Tolerated, before: &StoredMargin) -> bool {
    match changed {
        Tolerated::All => true,
        Tolerated::Margin(new) => {
            let old_size = if before.approximate { before.breaks.unwrap_or(0) } else { before.tolerated() };
            new.times >= before.times && new.tolerated() > old_size / 5 * 6
        }
        Tolerated::Unknown(_) => false,
    }
}

fn with_quick_restarts(plan: &Plan) -> Plan {
    let mut plan = plan.clone();
    for fault in &mut plan.faults {
        if let Fault::PowerCut { restart_after: Some(downtime), .. } = &mut fault.what {
            *downtime = QUICK_RESTART;
        }
    }
    plan
}

#[cfg(test)]
mod tests {
    use super::*;

    fn margin(safe: u64, approximate: bool) -> StoredMargin {
        let mut margin = StoredMargin::default();
        margin.safe = Some(safe);
        margin.breaks = Some(safe + 1);
        if approximate { margin.without_safe_size() } else { margin }
    }

    #[test]
    fn a_change_helps_only_if_its_margin_is_clearly_wider_and_has_settled() {
        let helps = |changed| is_clearly_wider(&Tolerated::Margin(changed), &margin(1_000, false));
        assert!(helps(margin(1_300, false)));
        assert!(!helps(margin(1_200, false)));
        assert!(!helps(margin(9_000, true)));
    }
}
