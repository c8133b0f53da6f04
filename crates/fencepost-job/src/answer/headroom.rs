//! The room between the faults that a user has measured and those that a lock tolerates, and the setting that restores it.

use super::JobAnswer;
use crate::changes::steps::Steps;
use crate::headroom_search::{HeadroomOptions, HeadroomResult, LockSearch, search};
use crate::margins::hazard::{HazardFacts, scenarios_of, stated_amount};
use crate::margins::hazard_result::HazardResult;
use crate::margins::headroom::Headroom;
use crate::margins::limits::{ColumnLimit, GuardedHarm};
use crate::margins::table::SearchedJob;
use crate::margins::what_if::Tolerated;
use crate::rows::JobRow;
use fencepost_explore::grid::{Cell, Column};
use fencepost_explore::tolerance::PlaceSample;
use fencepost_model::number_text::counted;
use fencepost_model::{Hazard, Span};
use fencepost_scenario::Advice;
use fencepost_sweep::ReplayError;
use fencepost_sweep::job_file::LoadedJob;
use fencepost_sweep::store::SettingChange;
use serde::{Deserialize, Serialize};
use std::num::NonZero;

/// Sizes are nanoseconds, or parts per million for a drift.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FaultHeadroom {
    pub hazard: Hazard,
    pub measured: u64,
    pub headroom: Headroom,
    /// The change that gives the wanted headroom. Empty if none is needed, or runs have confirmed none.
    pub changes: Vec<SettingChange>,
    /// The lock with that change.
    #[serde(skip)]
    pub(super) restored: Option<JobRow>,
}

impl FaultHeadroom {
    pub fn is_enough(&self) -> bool {
        matches!(self.headroom, Headroom::Left(_) | Headroom::Unlimited)
    }
}

impl JobAnswer {
    /// Searches around the faults that the file has measured, or has floors for. Returns one entry for each lock.
    pub(crate) fn add_headroom(
        &mut self,
        job: &SearchedJob<'_>,
        file: &LoadedJob,
    ) -> Result<Vec<LockSearch>, ReplayError> {
        let named = job.rows.iter().zip(&mut self.rows).filter(|(row, _)| row.cure_of.is_none());
        let mut all = Vec::new();
        for ((row, answer), lock) in named.zip(file.placed_locks()) {
            let lock = lock.lock();
            let search = HeadroomSearch { job, row, advice: &lock.advice };
            let outcome = search.run()?;
            let hazards = Hazard::ALL.iter().filter(|_| !job.what_if.stop.is_raised());
            answer.headroom =
                hazards.filter_map(|(hazard, ..)| search.of(*hazard, outcome.result())).collect();
            answer.headroom_doubts = doubts(&lock.advice, outcome.result());
            all.push(outcome);
        }
        Ok(all)
    }
}

struct HeadroomSearch<'a> {
    job: &'a SearchedJob<'a>,
    row: &'a JobRow,
    advice: &'a Advice,
}

impl HeadroomSearch<'_> {
    fn run(&self) -> Result<LockSearch, ReplayError> {
        let (what_if, advice) = (self.job.what_if, self.advice);
        let has_floor = !advice.floor.is_empty() || advice.keeps_lock_floor.is_some();
        let is_model = !self.row.lock.kind.is_real();
        // Even a failover whose figures do not fit the lock is searched, so that they are named as unused.
        let is_measured = |hazard| match hazard {
            Hazard::Failover => advice.environment.failover.is_some(),
            _ => stated_amount(hazard, advice).is_some(),
        };
        let all = Hazard::ALL.iter().map(|(hazard, ..)| *hazard);
        let hazards = Vec::from_iter(all.filter(|hazard| has_floor || is_model && is_measured(*hazard)));
        if hazards.is_empty() {
            return Ok(LockSearch::NotNeeded);
        }
        let jobs = NonZero::new(self.job.threads);
        let options = HeadroomOptions { runtime: what_if.runtime, jobs, places: PlaceSample::All };
        match search(what_if.catalogue, advice, &hazards, options, what_if.stop) {
            Ok(result) => Ok(LockSearch::Done(Box::new(result))),
            Err(ReplayError::Refused(refused)) => Ok(LockSearch::Refused(refused)),
            Err(error) => Err(error),
        }
    }

    /// `None` if the user has not measured this hazard.
    fn of(&self, hazard: Hazard, searched: Option<&HeadroomResult>) -> Option<FaultHeadroom> {
        let measured = stated_amount(hazard, self.advice)?;
        let family = HazardFacts::of(hazard).column;
        let mut cells =
            family.map(|it| self.job.table.family(self.job.in_grid(self.row), it)).unwrap_or_default();
        cells.retain(|(column, _)| scenarios_of(hazard).iter().any(|it| it.word() == column.scenario.id));
        let column = family.and_then(|family| ColumnLimit::of(&cells, GuardedHarm::Data, family));
        let result = searched.and_then(|it| it.row(hazard));
        let mut headroom = least_headroom(result, column.as_ref(), measured);
        if !doubts(self.advice, searched).is_empty()
            && matches!(headroom, Headroom::Left(_) | Headroom::Unlimited)
        {
            headroom = Headroom::NotPromised;
        }

        let vocabulary = self.job.what_if.catalogue.vocabulary();
        let steps = Steps::of(self.row, &vocabulary);
        let is_confirmed =
            |it: &&HazardResult| it.hazard == hazard && it.remedy.as_ref().is_some_and(|it| it.confirmed);
        let mut proposals = searched.into_iter().flat_map(HeadroomResult::proposals);
        let proposed =
            proposals.find(|it| it.rows.iter().any(is_confirmed)).and_then(|it| steps.with(&it.changes));
        let restored = match column {
            Some(column) => self.confirmed_in(&cells, &column, Span(measured), proposed, &steps),
            None => proposed,
        };
        let changes = restored.as_ref().map(|it| steps.changes(it)).unwrap_or_default();
        Some(FaultHeadroom { hazard, measured, headroom, changes, restored })
    }

    /// The `proposed` change if it also gives the wanted headroom in these cells of the table, or else a longer lease that does.
    fn confirmed_in(
        &self,
        cells: &[(&Column, &Cell)],
        column: &ColumnLimit,
        measured: Span,
        proposed: Option<JobRow>,
        steps: &Steps<'_>,
    ) -> Option<JobRow> {
        let needed = measured + self.advice.headroom.unwrap_or_default();
        let is_enough = |tolerated: &Tolerated| match tolerated {
            // A margin has two digits, so the needed size may lie between its safe and its failing size.
            Tolerated::Margin(margin) => margin.tolerated() >= measured.0 && margin.breaks >= Some(needed.0),
            other => *other == Tolerated::All,
        };
        let mut candidates = Vec::from_iter(proposed);
        if !is_enough(&column.tolerated) && !self.row.lock.kind.is_real() {
            let wanted = measured + self.advice.headroom.unwrap_or(measured);
            candidates.extend(steps.for_deficit(wanted.saturating_sub(column.safe_size()?)));
        }
        candidates.into_iter().find(|changed| {
            let tolerated = self.job.tolerated_in(cells.to_vec(), changed, GuardedHarm::Data, is_enough);
            tolerated.is_some() && self.job.what_if.works(changed)
        })
    }
}

/// A sentence for each part of the file that was not understood, or not used as given.
fn doubts(advice: &Advice, searched: Option<&HeadroomResult>) -> Vec<String> {
    let log = advice.environment.pause.as_ref().and_then(|pause| pause.from.as_ref());
    let unread = log.filter(|log| log.unreadable_lines > 0).map(|log| {
        let lines = counted(log.unreadable_lines as u64, "line");
        format!("in `{}`, {lines} that may report a pause could not be read", log.file)
    });
    let unused = searched.into_iter().flat_map(|it| &it.not_as_given).map(ToString::to_string);
    unread.into_iter().chain(unused).collect()
}

/// The table has more clients and by default a slower network, and the search around a measurement also counts two holders as harm. So the
/// worse result counts.
fn least_headroom(result: Option<&HazardResult>, column: Option<&ColumnLimit>, measured: u64) -> Headroom {
    let in_table = column.and_then(|column| match &column.tolerated {
        Tolerated::All if result.is_some() => None,
        Tolerated::All if measured <= column.tried.0 => Some(Headroom::Left(column.tried.0 - measured)),
        Tolerated::All | Tolerated::Unknown(_) => Some(Headroom::NotPromised),
        Tolerated::Margin(margin) if margin.approximate && !margin.falls_short_of(measured) => {
            Some(Headroom::NotPromised)
        }
        Tolerated::Margin(margin) => Some(match margin.tolerated() {
            0 => Headroom::None,
            safe if safe < measured => Headroom::Short(measured - safe),
            safe => Headroom::Left(safe - measured),
        }),
    });
    let both = result.map(|it| it.headroom).into_iter().chain(in_table);
    both.min_by_key(|it| (it.rank(), it.size())).unwrap_or(Headroom::NotPromised)
}
