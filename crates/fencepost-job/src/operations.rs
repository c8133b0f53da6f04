//! Runs each operation on a lock, and looks for a safe way to do those that break it.

use crate::margins::what_if::WhatIf;
use crate::rows::JobRow;
use crate::scenarios::operations::{JobOperation, Operator, Procedure};
use fencepost_model::property_name::{EXCLUSIVE_GRANT, PROGRESS, WELL_BEHAVED};
use fencepost_model::{Gate, Plan, Span, Verdict};
use fencepost_scenario::{Variant, parse};
use fencepost_sim::{FaultOutcome, RunResult};
use fencepost_sweep::{Harm, measure_guarded};
use serde::{Deserialize, Serialize};

fencepost_model::named! {
    /// The worst that the runs of an operation have shown, from worst to best.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum OperationEffect {
        /// the protected data was damaged
        Damage = "lost updates",
        /// a fence got tokens out of order, so it refuses the new holder or accepts an old one
        OldTokens = "tokens go back",
        /// two clients had the lock, and nothing checks their writes
        TwoHolders = "mutual exclusion is violated",
        /// nobody got the lock again after the operation was over
        Stuck = "the lock is stuck",
        /// a run could not be judged, or the operation never struck
        Unclear = "unclear",
        /// no run showed any of these
        NoHarm = "no harm found",
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct OperationResult {
    pub id: String,
    pub name: String,
    pub effect: OperationEffect,
    /// The first seed with that effect.
    pub seed: u64,
    /// The first careful procedure that did no harm; `None` if there is none, or no need for one.
    pub safe_way: Option<String>,
    /// Whether the operation has struck the job's data too, because that is in the lock's database.
    #[serde(default)]
    pub strikes_data: bool,
    /// The scenario of the operation, which is stored as a file of its own.
    #[serde(skip)]
    pub scenario: String,
}

impl OperationResult {
    /// The operations that apply to this lock. Empty if the runs were stopped.
    pub fn of_all(what_if: WhatIf<'_>, row: &JobRow) -> Vec<OperationResult> {
        let operator = Operator::of(row);
        let all = operator
            .operations()
            .iter()
            .filter_map(|it| OperationResult::of(what_if, &operator, it))
            .collect();
        if what_if.stop.is_raised() { Vec::new() } else { all }
    }

    fn of(what_if: WhatIf<'_>, operator: &Operator<'_>, operation: &JobOperation) -> Option<OperationResult> {
        let text_of = |procedure: &Procedure| operator.scenario(procedure, &what_if.catalogue.vocabulary());
        let scenario = text_of(&operation.careless);
        let (effect, seed) = worst_run(what_if, operation.id, &scenario, OperationEffect::Damage)?;
        let is_safe = |careful: &&Procedure| {
            let worst = worst_run(what_if, operation.id, &text_of(careful), OperationEffect::Unclear);
            worst.is_some_and(|(effect, _)| effect == OperationEffect::NoHarm)
        };
        let careful = if effect < OperationEffect::Unclear { &operation.careful[..] } else { &[] };
        Some(OperationResult {
            id: operation.id.to_owned(),
            name: operation.careless.words.clone(),
            effect,
            seed,
            safe_way: careful.iter().find(is_safe).map(|it| it.words.clone()),
            strikes_data: operator.strikes_data(&operation.careless),
            scenario,
        })
    }

    /// The place of its scenario in the folder of a stored run.
    pub fn file(&self, row: &str) -> String {
        format!("operations/{row}/{}.toml", self.id)
    }
}

/// Stops at a run that is as bad as `enough`. `None` if the lock lacks something that the scenario needs.
fn worst_run(
    what_if: WhatIf<'_>,
    id: &str,
    text: &str,
    enough: OperationEffect,
) -> Option<(OperationEffect, u64)> {
    let scenario = parse(id, id, text, &what_if.catalogue.vocabulary()).ok()?;
    let lock = &scenario.variants[0];
    let mut worst = (OperationEffect::NoHarm, 0);
    for seed in (0..scenario.seeds).take_while(|_| !what_if.stop.is_raised()) {
        let mut plan = scenario.plan(&lock.name, seed);
        let effect = match run_long_enough(what_if, lock, &mut plan) {
            Ok(run) if run.fault_outcomes.contains(&FaultOutcome::NotOffered) => return None,
            Ok(run) => match effect_of(&run, lock) {
                OperationEffect::NoHarm
                    if worst.0 > OperationEffect::Stuck && has_endless_outage(what_if, lock, plan, &run) =>
                {
                    OperationEffect::Stuck
                }
                effect => effect,
            },
            Err(_) => OperationEffect::Unclear,
        };
        worst = worst.min((effect, seed));
        if effect <= enough {
            break;
        }
    }
    Some(worst)
}

/// Lengthens the plan if the lock changes hands so slowly that the operation comes late, or never.
fn run_long_enough(what_if: WhatIf<'_>, lock: &Variant, plan: &mut Plan) -> Result<RunResult, String> {
    let run = measure_guarded(what_if.catalogue, plan, what_if.runtime)?;
    let struck = grant_times(&run).nth(Procedure::GRANT - 1);
    if struck.is_some_and(|at| at < plan.length.millionths(500_000)) {
        return Ok(run);
    }
    lengthen(plan, lock);
    measure_guarded(what_if.catalogue, plan, what_if.runtime)
}

fn lengthen(plan: &mut Plan, lock: &Variant) {
    plan.length = (plan.length + lock.lease().unwrap_or_default()).saturating_mul(2);
}

fn grant_times(run: &RunResult) -> impl Iterator<Item = Span> {
    run.measures.iter().flat_map(|it| &it.grants).map(|it| Span::from_micros(it.at_us))
}

/// Whether the grants have stopped, and a much longer run has no more of them. `progress` can miss that, because its
/// new client at the end of a run can mend a lock on which all others are stuck.
fn has_endless_outage(what_if: WhatIf<'_>, lock: &Variant, mut plan: Plan, run: &RunResult) -> bool {
    let last_grant = |run: &RunResult| grant_times(run).last();
    if last_grant(run).is_none_or(|at| at > plan.length.millionths(750_000)) {
        return false;
    }
    lengthen(&mut plan, lock);
    let longer = measure_guarded(what_if.catalogue, &plan, what_if.runtime);
    longer.is_ok_and(|longer| last_grant(&longer) == last_grant(run))
}

fn effect_of(run: &RunResult, lock: &Variant) -> OperationEffect {
    let gate = lock.gate;
    let effects =
        run.judgement.properties.iter().map(|it| match (&it.verdict, Harm::of_property(it.property)) {
            (Verdict::Holds | Verdict::NotOffered, _) => OperationEffect::NoHarm,
            (Verdict::Unclear(_), _) => OperationEffect::Unclear,
            (_, Harm::Data) => OperationEffect::Damage,
            (_, Harm::Fencing) if gate.needs_tokens() => OperationEffect::OldTokens,
            // Without a lease, a lost grant never ends, even after its holder has finished.
            _ if it.property == EXCLUSIVE_GRANT && lock.lease().is_none() => OperationEffect::NoHarm,
            (_, Harm::Exclusion) if gate == Gate::None => OperationEffect::TwoHolders,
            _ if it.property == PROGRESS => OperationEffect::Stuck,
            _ if it.property == WELL_BEHAVED => OperationEffect::Unclear,
            _ => OperationEffect::NoHarm,
        });
    let has_missed = run.fault_outcomes.contains(&FaultOutcome::NotFired);
    effects.fold(
        if has_missed { OperationEffect::Unclear } else { OperationEffect::NoHarm },
        OperationEffect::min,
    )
}
