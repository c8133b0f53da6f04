//! Searches single scenarios of a job with a changed lock, to see what the change does.

use crate::rows::JobRow;
use crate::scenarios::faults::JobScenario;
use fencepost_explore::grid::{Cell, Doubt, Harm, Outage, RowSearch};
use fencepost_explore::search::SearchTarget;
use fencepost_explore::tolerance::Search;
use fencepost_model::property_name::PROGRESS;
use fencepost_model::{Plan, Span};
use fencepost_scenario::{Scenario, parse};
use fencepost_sim::{RunResult, Runtime};
use fencepost_sweep::store::{StoredMargin, is_safety};
use fencepost_sweep::{Catalogue, StopFlag, run_guarded};
use serde::{Deserialize, Serialize};

/// The faults of some scenarios that do not do a harm.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Tolerated {
    /// None that was tried does it.
    All,
    Margin(StoredMargin),
    /// The runs do not tell, for this reason.
    Unknown(String),
}

impl Tolerated {
    pub fn in_cells(cells: &[&Cell], harm: Harm) -> Tolerated {
        let of_cell = |cell: &&Cell| match (cell.failure(harm), cell.margin_of(harm), &cell.doubt) {
            (_, Some((margin, _)), _) => Tolerated::Margin(margin.clone()),
            (_, _, Some(Doubt::Unclear(why))) => Tolerated::Unknown(why.clone()),
            (None, _, None) => Tolerated::All,
            _ => Tolerated::unmeasured(),
        };
        cells.iter().map(of_cell).fold(Tolerated::All, Tolerated::least)
    }

    pub(crate) fn unmeasured() -> Tolerated {
        Tolerated::Unknown("the search has not measured the margin".to_owned())
    }

    /// The faults that both tolerate.
    #[must_use]
    pub fn least(self, other: Tolerated) -> Tolerated {
        let mut both = [self, other];
        both.sort_by_key(|it| match it {
            Tolerated::Margin(margin) if margin.times <= 1 && margin.tolerated() == 0 => (0, margin.rank()),
            Tolerated::Unknown(_) => (1, Default::default()),
            Tolerated::Margin(margin) => (2, margin.rank()),
            Tolerated::All => (3, Default::default()),
        });
        match both {
            // A moving margin leaves no size safe, but must not hide the other's smaller failing run.
            [Tolerated::Margin(moving), Tolerated::Margin(other)]
                if moving.approximate && other.times == moving.times && other.breaks < moving.breaks =>
            {
                Tolerated::Margin(other.without_safe_size())
            }
            [least, _] => least,
        }
    }

    /// Whether a harm was found, but runs were still moving its margin when the search ended.
    pub fn is_moving(&self) -> bool {
        matches!(self, Tolerated::Margin(margin) if margin.approximate)
    }

    /// The size in the failing run, if that needs this fault and one of another kind. Otherwise `None`.
    pub fn size_beside_another(&self) -> Option<u64> {
        let Tolerated::Margin(margin) = self else { return None };
        margin.breaks.filter(|_| !margin.beside.is_empty())
    }

    /// Whether this is clearly less than `other`, whose faults had sizes up to `tried`.
    pub fn is_below(&self, other: &Tolerated, tried: Span) -> bool {
        match (self, other) {
            (Tolerated::Margin(margin), Tolerated::Margin(other)) => margin.is_below(other, tried),
            (Tolerated::Margin(margin), Tolerated::All) => {
                margin.falls_short_of(1) || margin.breaks <= Some(tried.0)
            }
            _ => false,
        }
    }
}

#[derive(Clone, Copy)]
pub struct WhatIf<'a> {
    pub catalogue: &'a Catalogue,
    pub runtime: Runtime,
    pub stop: &'a StopFlag,
}

impl WhatIf<'_> {
    /// Searches one cell of the table, and nothing else.
    pub fn tolerated(&self, row: &JobRow, scenario: JobScenario, harm: Harm) -> Tolerated {
        // The simulator injects no eviction into a server that may evict nothing.
        if scenario == JobScenario::Eviction && !scenario.can_affect(row) {
            return Tolerated::All;
        }
        let found = self.search(row, scenario, |mut search| match search.limit(harm, []) {
            Some(limit) => limit.margin.map_or_else(Tolerated::unmeasured, Tolerated::Margin),
            None if search.findings.has_fatal_run() => Tolerated::unmeasured(),
            None => search.doubt.map_or(Tolerated::All, Tolerated::Unknown),
        });
        found.unwrap_or_else(Tolerated::unmeasured)
    }

    /// The longest outage in this scenario; `None` if the search is unclear.
    pub fn outage(&self, row: &JobRow, scenario: JobScenario) -> Option<Outage> {
        self.search(row, scenario, |search| {
            let is_stuck = search.findings.breaks.iter().any(|found| found.property == PROGRESS);
            let length = search.longest_outage.filter(|_| search.doubt.is_none())?.length;
            Some(if is_stuck && row.lock.lease().is_none() { Outage::Endless } else { Outage::Lasts(length) })
        })?
    }

    /// Repeats a run with the settings of this row, which must have the same machines.
    pub fn repeat(&self, row: &JobRow, plan: &Plan) -> Option<RunResult> {
        let mut plan = plan.clone();
        plan.variant.settings = row.simulated().settings;
        plan.workload.resource_timeout = row.job.write_timeout.unwrap_or(plan.workload.resource_timeout);
        run_guarded(self.catalogue, &plan, self.runtime, false).ok()
    }

    /// Whether the random runs without a fault have one holder at a time, and do not get stuck.
    pub fn works(&self, row: &JobRow) -> bool {
        let Some(scenario) = self.scenario(row, JobScenario::Work) else { return false };
        let is_sound = |run: RunResult| {
            let mut broken = run.judgement.properties.iter().filter(|it| it.verdict.is_violated());
            broken.all(|it| !is_safety(it.property) && it.property != PROGRESS)
        };
        let run =
            |seed| run_guarded(self.catalogue, &scenario.plan(&row.lock.name, seed), self.runtime, false);
        (0..scenario.seeds).all(|seed| run(seed).is_ok_and(is_sound))
    }

    /// `None` if the lock does not use its settings as given.
    fn scenario(&self, row: &JobRow, scenario: JobScenario) -> Option<Scenario> {
        let vocabulary = self.catalogue.vocabulary();
        let text = scenario.text(std::slice::from_ref(row), &vocabulary);
        let scenario = parse(scenario.word(), scenario.word(), &text, &vocabulary).ok()?;
        scenario.variants[0].unused.iter().all(|it| !it.matters).then_some(scenario)
    }

    /// `None` if the lock does not use its settings as given, or the search was stopped.
    fn search<T>(
        &self,
        row: &JobRow,
        scenario: JobScenario,
        read: impl FnOnce(RowSearch<'_, '_>) -> T,
    ) -> Option<T> {
        let scenario = self.scenario(row, scenario)?;
        let target = SearchTarget::new(self.catalogue, &scenario, &row.lock.name, self.runtime).ok()?;
        let result = read(RowSearch::run(&target, Search::of_scenario(&target, self.stop).for_one_harm()));
        (!self.stop.is_raised()).then_some(result)
    }
}
