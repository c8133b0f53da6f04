//! What tells locks apart, beside their margins: their tokens, their outages and their cost.

mod server_loss;

pub use server_loss::ServerLoss;

use crate::margins::other_harms::FamilyMargin;
use crate::margins::safety::Safety;
use crate::margins::table::SearchedJob;
use crate::margins::what_if::WhatIf;
use crate::rows::JobRow;
use crate::scenarios::faults::JobScenario;
use crate::scenarios::lock_runs::lone_client;
use fencepost_check::measure::Measures;
use fencepost_explore::grid::{Harm, Outage};
use fencepost_model::{Design, Gate, Plan, Span};
use fencepost_scenario::parse;
use fencepost_sweep::measure_guarded;
use serde::{Deserialize, Serialize};

/// The number of acquires from which a cost is measured.
const ACQUIRES: u64 = 41;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LockFacts {
    pub servers: u64,
    /// The number of servers that have to grant the lock. Zero in an answer that has not stored it.
    #[serde(default)]
    pub quorum: u64,
    /// `None` if the lock does not state it.
    #[serde(default)]
    pub design: Option<Design>,
    pub tokens: Tokens,
    /// The longest outage after a holder's death; `None` if it was not measured.
    pub dead_holder: Option<Outage>,
    /// `None` for a real system, and so is `cost`.
    pub server_loss: Option<ServerLoss>,
    pub cost: Option<AcquireCost>,
}

/// Whether a lock's own means protect the data.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Tokens {
    Protect,
    /// The lock needs none, because the data can be written in its transaction.
    OwnTransaction,
    /// They go back, or the data is damaged, under this fault.
    Fail(Box<FamilyMargin>),
    None,
    /// They were not tried, or their runs are unclear.
    Unknown,
}

/// The cost for a client that has no rival.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcquireCost {
    /// The messages of one acquire and its release, also between servers. Opening a connection does not count.
    pub messages: u64,
    /// The median time of an acquire.
    pub time: Span,
}

impl LockFacts {
    /// The facts that need no further runs.
    pub(crate) fn of_table(job: &SearchedJob<'_>, row: &JobRow) -> LockFacts {
        let (descriptor, settings) = (&row.lock.descriptor, &row.lock.settings);
        LockFacts {
            servers: row.lock.server_count(),
            quorum: (descriptor.quorum)(settings) as u64,
            design: (descriptor.design)(settings),
            tokens: Tokens::of(job, row),
            dead_holder: job.cell(row, JobScenario::HolderDies).and_then(|cell| cell.outage),
            server_loss: None,
            cost: None,
        }
    }

    /// Adds the loss of a server and the cost, unless the lock is a real system.
    pub(crate) fn measured(self, what_if: WhatIf<'_>, row: &JobRow) -> LockFacts {
        if row.lock.kind.is_real() {
            return self;
        }
        LockFacts { server_loss: ServerLoss::of(what_if, row), cost: AcquireCost::of(what_if, row), ..self }
    }
}

impl Tokens {
    fn of(job: &SearchedJob<'_>, named: &JobRow) -> Tokens {
        let is_own = |row: &&JobRow| row.cure_of.as_ref().unwrap_or(&row.lock.name) == &named.lock.name;
        let uses_lock =
            |row: &&JobRow| row.lock.gate.needs_tokens() || row.lock.gate == Gate::SameTransaction;
        let Some(row) = job.rows.iter().filter(is_own).find(uses_lock) else {
            let can_have_tokens = named.lock.preset.is_none() && named.lock.settings.get("fencing").is_some();
            let has_tokens = named.lock.features().tokens || can_have_tokens;
            return if has_tokens { Tokens::Unknown } else { Tokens::None };
        };
        let lock = job.in_grid(row);
        match Safety::of(&job.table, lock) {
            Safety::Safe if row.lock.gate == Gate::SameTransaction => Tokens::OwnTransaction,
            Safety::Safe => Tokens::Protect,
            Safety::NotKnown => Tokens::Unknown,
            Safety::NotSafe(_) => {
                let failures =
                    [Harm::Fencing, Harm::Data].map(|harm| FamilyMargin::of_harm(&job.table, lock, harm));
                failures.concat().into_iter().next().map(Box::new).map_or(Tokens::Unknown, Tokens::Fail)
            }
        }
    }
}

impl AcquireCost {
    /// Two runs of one length differ only in their number of acquires, so heartbeats do not count.
    pub fn of(what_if: WhatIf<'_>, row: &JobRow) -> Option<AcquireCost> {
        let run = |tenures| measures(what_if, &lone_client(row, tenures, &what_if.catalogue.vocabulary()), 0);
        let (one, many) = (run(1)?, run(ACQUIRES)?);
        let further = many.grants.len().checked_sub(one.grants.len()).filter(|count| *count > 0)? as u64;
        let mut times = Vec::from_iter(many.grants.iter().map(|grant| grant.took_us));
        times.sort_unstable();
        Some(AcquireCost {
            messages: (many.messages.saturating_sub(one.messages) + further / 2) / further,
            time: Span::from_micros(times[times.len() / 2]),
        })
    }
}

/// One seed of a scenario that has one lock.
fn plan(what_if: WhatIf<'_>, text: &str, seed: u64) -> Option<Plan> {
    let scenario = parse("lock", "lock", text, &what_if.catalogue.vocabulary()).ok()?;
    Some(scenario.plan(&scenario.variants[0].name, seed))
}

/// `None` if the run could not be made.
fn measures(what_if: WhatIf<'_>, text: &str, seed: u64) -> Option<Measures> {
    measure_guarded(what_if.catalogue, &plan(what_if, text, seed)?, what_if.runtime).ok()?.measures
}
