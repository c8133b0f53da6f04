//! Measures how long nobody gets a lock after one of its servers is lost for good.

use super::{measures, plan};
use crate::margins::what_if::WhatIf;
use crate::rows::JobRow;
use crate::scenarios::lock_runs::{AFTER_LOSS, BEFORE_LOSS, SHORT_WORK, lost_server, time_of_loss};
use crate::scenarios::times::Times;
use fencepost_model::{EventKind, Instant, LogChange, Span, StoreEvent};
use fencepost_sweep::run_guarded;
use serde::{Deserialize, Serialize};

/// Each seed is run once for each server.
const SEEDS: u64 = 20;

/// The loss of the worst server. Which one that is can differ from run to run, as the leader does.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ServerLoss {
    /// The longest time without a grant; `None` if there was none until the server would have come back.
    pub downtime: Option<Span>,
    /// Whether a server was elected or promoted after the loss, in the worst run.
    pub has_new_leader: bool,
    /// The number of runs that `grants` adds up.
    pub runs: u64,
    /// The number of grants in each [`STEP`](ServerLoss::STEP), from [`BEFORE`](ServerLoss::BEFORE) the loss on.
    pub grants: Vec<u64>,
    /// The seed of the worst run.
    pub seed: u64,
    /// The scenario of the worst run, which is stored as a file of its own.
    #[serde(skip)]
    pub scenario: String,
}

/// One run in which a server is lost.
struct LossRun {
    scenario: String,
    seed: u64,
    /// The times of the grants, counted from the start of the run.
    grants: Vec<Span>,
    downtime: Option<Span>,
}

impl ServerLoss {
    pub const STEP: Span = Span::from_millis(250);
    pub const BEFORE: Span = BEFORE_LOSS;

    /// `None` if the runs were stopped, or nobody got the lock even before the loss.
    pub fn of(what_if: WhatIf<'_>, row: &JobRow) -> Option<ServerLoss> {
        let machines = (row.lock.descriptor.machines)(&row.lock.settings);
        let mut worst: Vec<LossRun> = Vec::new();
        for seed in 0..SEEDS {
            // If only a long run shows that the lock stays down, one such run is enough.
            let may_wait = worst.iter().all(|run| run.downtime.is_some());
            let runs =
                machines.iter().map(|server| LossRun::of(what_if, row, (&server.name, seed), may_wait));
            worst.push(runs.collect::<Option<Vec<_>>>()?.into_iter().max_by_key(LossRun::rank)?);
        }
        let first = time_of_loss(row).saturating_sub(BEFORE_LOSS);
        let mut grants = vec![0; ((BEFORE_LOSS + AFTER_LOSS).0 / ServerLoss::STEP.0) as usize];
        for at in worst.iter().flat_map(|run| &run.grants).filter(|at| **at >= first) {
            let step = (at.0 - first.0) / ServerLoss::STEP.0;
            grants.get_mut(step as usize).into_iter().for_each(|count| *count += 1);
        }
        let LossRun { scenario, seed, downtime, .. } = worst.into_iter().rev().max_by_key(LossRun::rank)?;
        let has_new_leader =
            downtime.is_some() && has_new_leader(what_if, &scenario, seed, time_of_loss(row))?;
        Some(ServerLoss { downtime, has_new_leader, runs: SEEDS, grants, seed, scenario })
    }

    /// The place of its scenario in the folder of a stored run.
    pub fn file(lock: &str) -> String {
        format!("lost-server/{lock}.toml")
    }
}

fn has_new_leader(what_if: WhatIf<'_>, scenario: &str, seed: u64, loss: Span) -> Option<bool> {
    let run = run_guarded(what_if.catalogue, &plan(what_if, scenario, seed)?, what_if.runtime, true).ok()?;
    let mut later = run.history.iter().filter(|event| event.at > Instant::START + loss);
    Some(later.any(|event| {
        matches!(
            event.kind,
            EventKind::Store(
                StoreEvent::Promoted { .. } | StoreEvent::Log { change: LogChange::Elected { .. }, .. }
            )
        )
    }))
}

impl LossRun {
    /// If nobody gets the lock soon, and `may_wait`, the run is repeated for longer than any lease lasts.
    fn of(what_if: WhatIf<'_>, row: &JobRow, place: (&str, u64), may_wait: bool) -> Option<LossRun> {
        let short = LossRun::lasting(what_if, row, place, AFTER_LOSS)?;
        if short.downtime.is_some() || !may_wait {
            return Some(short);
        }
        let Times { largest_fault, election, .. } = Times::of(&row.job, &row.lock);
        LossRun::lasting(what_if, row, place, AFTER_LOSS + largest_fault + election)
    }

    fn lasting(
        what_if: WhatIf<'_>,
        row: &JobRow,
        (server, seed): (&str, u64),
        after: Span,
    ) -> Option<LossRun> {
        let scenario = lost_server(row, server, after, &what_if.catalogue.vocabulary());
        let measured = measures(what_if, &scenario, seed).filter(|_| !what_if.stop.is_raised())?;
        let loss = time_of_loss(row);
        let grants = measured.grants.iter().map(|grant| Span::from_micros(grant.at_us));
        let grants = Vec::from_iter(grants.filter(|at| *at < loss + after));
        let last_before = grants.iter().rposition(|at| *at <= loss)?;
        let gaps = grants[last_before..].windows(2).map(|pair| pair[1].saturating_sub(pair[0].max(loss)));
        // A grant that was on its way at the loss is no recovery, and neither is one after which all stop again.
        let has_recovered = grants.last().is_some_and(|last| *last > loss + Span(AFTER_LOSS.0 / 4 * 3));
        let downtime = gaps.max().filter(|_| has_recovered).map(|gap| gap.saturating_sub(SHORT_WORK));
        Some(LossRun { scenario, seed, grants, downtime })
    }

    fn rank(&self) -> Span {
        self.downtime.unwrap_or(Span::LONGEST)
    }
}
