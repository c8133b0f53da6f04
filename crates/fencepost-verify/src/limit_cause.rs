//! Tells the limits of a lock apart, and ranks the runs that show one.

use crate::situation::fired;
use fencepost_explore::harm_rank;
use fencepost_model::{Assumption, Evidence, FaultKind, Plan, Quantity, Standing, Violation};
use fencepost_sim::RunResult;
use fencepost_sweep::Harm;

/// The reason why a violation is no bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LimitCause {
    Exceeded(Assumption),
    /// The lock does not promise to prevent this harm.
    NotPromised(Harm),
}

/// The least is the best example: it has the worst harm, a story that is about this violation, and the smallest excess.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ExampleRank {
    harm: (Harm, usize),
    is_overshadowed: bool,
    excess: Option<Quantity>,
    faults: usize,
    steps: u64,
}

impl LimitCause {
    /// The limits that a violation shows, each with the rank of this run among its examples.
    pub fn ranked(
        property: &str,
        violation: &Violation,
        plan: &Plan,
        run: &RunResult,
    ) -> Vec<(LimitCause, ExampleRank)> {
        let broken = run.judgement.properties.iter().filter(|it| it.verdict.is_violated());
        let told =
            broken.min_by_key(|it| harm_rank(it.property)).and_then(|it| it.verdict.violations().first());
        let harm = Harm::of_property(property);
        let rank = |excess| ExampleRank {
            harm: (harm, harm_rank(property)),
            is_overshadowed: told != Some(violation),
            excess,
            faults: fired(plan, run).count(),
            steps: run.steps,
        };
        match &violation.standing {
            Standing::Outside(all) => {
                all.iter().map(|it| (LimitCause::Exceeded(it.assumption), rank(Some(it.measured)))).collect()
            }
            // Without a data sheet, no checker has measured this assumption.
            _ if is_own_duplicate(violation, plan, run) => {
                vec![(LimitCause::Exceeded(Assumption::NoLossOrDuplicate), rank(None))]
            }
            _ => vec![(LimitCause::NotPromised(harm), rank(None))],
        }
    }
}

/// Whether a holder's write was lost to its own copy, which the network has made.
fn is_own_duplicate(violation: &Violation, plan: &Plan, run: &RunResult) -> bool {
    let is_own = matches!(violation.evidence, Evidence::LostUpdate { first_tenure, second_tenure, .. } if first_tenure == second_tenure);
    is_own && fired(plan, run).any(|fault| fault.kind() == FaultKind::Duplicate)
}
