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
/// Up to this number of seeds is run while the reported time is not settled.
const MAX_SEEDS: u64 = 100;
/// The share of the runs that recover within the reported time. The longest time has no bound, since any number of
/// elections can fail in a row.
const PERCENTILE: u64 = 90;

/// The loss of the worst server. Which one that is can differ from run to run, as the leader does.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ServerLoss {
    /// The time without a grant; `None` if any run had no grant until the server would have come back.
    pub downtime: Option<Span>,
    /// The percentage of the runs that recover within `downtime`; `None` in a stored answer that has the longest time.
    #[serde(default)]
    pub percentile: Option<u64>,
    /// Whether a server was elected or promoted after the loss, in the run that `downtime` is from.
    pub has_new_leader: bool,
    /// The number of runs that `grants` adds up.
    pub runs: u64,
    /// The number of grants in each [`STEP`](ServerLoss::STEP), from [`BEFORE`](ServerLoss::BEFORE) the loss on.
    pub grants: Vec<u64>,
    /// The seed of that run.
    pub seed: u64,
    /// The scenario of that run, which is stored as a file of its own.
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
        for seed in 0..MAX_SEEDS {
            if seed >= SEEDS && is_settled(&worst) {
                break;
            }
            // If only a long run shows that the lock stays down, one such run is enough.
            let may_wait = worst.iter().all(|run| run.downtime.is_some());
            let runs =
                machines.iter().map(|server| LossRun::of(what_if, row, (&server.name, seed), may_wait));
            worst.push(runs.collect::<Option<Vec<_>>>()?.into_iter().max_by_key(LossRun::rank)?);
        }
        let first = time_of_loss(row).saturating_sub(BEFORE_LOSS);
        let mut grants = vec![0; ((BEFORE_LOSS + AFTER_LOSS).0 / ServerLoss::STEP.0) as usize];
        for at in worst.iter().take(SEEDS as usize).flat_map(|run| &run.grants).filter(|at| **at >= first) {
            let step = (at.0 - first.0) / ServerLoss::STEP.0;
            grants.get_mut(step as usize).into_iter().for_each(|count| *count += 1);
        }
        let LossRun { scenario, seed, downtime, .. } = reported_run(worst)?;
        let downtime = downtime.map(rounded_up);
        let has_new_leader =
            downtime.is_some() && has_new_leader(what_if, &scenario, seed, time_of_loss(row))?;
        Some(ServerLoss {
            downtime,
            percentile: Some(PERCENTILE),
            has_new_leader,
            runs: SEEDS,
            grants,
            seed,
            scenario,
        })
    }

    /// The time within which 9 of 10 runs recover; `None` if `downtime` is endless, or is the longest time.
    pub fn nine_of_ten(&self) -> Option<Span> {
        self.downtime.filter(|_| self.percentile == Some(PERCENTILE))
    }

    /// The place of its scenario in the folder of a stored run.
    pub fn file(lock: &str) -> String {
        format!("lost-server/{lock}.toml")
    }
}

/// Whether more runs are unlikely to change the reported time by half. That can happen if about one run in ten needs a
/// second election.
fn is_settled(runs: &[LossRun]) -> bool {
    let Some(mut times) = runs.iter().map(|run| run.downtime).collect::<Option<Vec<_>>>() else {
        return true;
    };
    times.sort();
    // One and a half standard deviations of the number of runs that are slower than the true percentile.
    let doubt = (times.len() / 5).isqrt();
    let index = percentile_index(times.len());
    let (low, high) = (times[index - doubt], times[(index + doubt).min(times.len() - 1)]);
    high.0 <= low.0 + low.0 / 2
}

fn percentile_index(count: usize) -> usize {
    (count * PERCENTILE as usize).div_ceil(100) - 1
}

/// The first run that never recovers, or else the run at the [`PERCENTILE`].
fn reported_run(mut runs: Vec<LossRun>) -> Option<LossRun> {
    runs.sort_by_key(LossRun::rank);
    let endless = runs.iter().position(|run| run.downtime.is_none());
    let index = endless.unwrap_or(percentile_index(runs.len()));
    runs.into_iter().nth(index)
}

/// Rounds up to two digits, and to whole milliseconds.
fn rounded_up(time: Span) -> Span {
    let millis = time.0.div_ceil(Span::from_millis(1).0);
    let unit = 10_u64.pow(millis.max(10).ilog10() - 1);
    Span::from_millis(millis.next_multiple_of(unit))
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
