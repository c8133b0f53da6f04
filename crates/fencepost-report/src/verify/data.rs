//! Answers the second question of `verify`: is the data safe with this lock, whether or not it has a bug?

use super::answer::LockAnswer;
use super::limit::LimitReport;
use crate::formatting::{counted, distinct, list};
use crate::grid::safety::deed;
use crate::grid::words::some_of;
use fencepost_job::{Safety, risk_behind};
use fencepost_model::Assumption;
use fencepost_model::property_name::NO_LOST_UPDATE;
use fencepost_sweep::Harm;

/// The operations that `verify` does not try, and that defeat any check except that of versions.
const NEEDS: &str = ". This needs servers that keep their data, and clients that share one lock: a restore from a backup or an \
                     empty disk can break it, as `fencepost compare` shows";

/// Whether a holder has overwritten its own update, because its write arrived twice. That is not about the lock.
fn is_own_duplicate(limit: &LimitReport) -> bool {
    limit.property == NO_LOST_UPDATE
        && limit.exceeded.as_ref().is_some_and(|it| it.assumption == Assumption::NoLossOrDuplicate)
}

impl LockAnswer {
    fn puts_data_at_risk(&self, harm: Harm) -> bool {
        harm == Harm::Data || harm == risk_behind(self.gate)
    }

    /// Whether the gate has kept the two holders of this limit from the data.
    pub(super) fn gate_stops(&self, limit: &LimitReport) -> bool {
        limit.harm() == Harm::Exclusion && !self.puts_data_at_risk(Harm::Exclusion)
    }

    /// The answer with its reason. Data is safe only if the data sheet promises that under any fault, and the runs agree.
    pub(super) fn data_safety(&self) -> (Safety, String) {
        let broken = self.broken.iter().flat_map(|it| it.also.iter().chain([&it.property]));
        if let Some(harm) =
            broken.map(|it| Harm::of_property(it)).filter(|it| self.puts_data_at_risk(*it)).min()
        {
            return (
                Safety::NotSafe(harm),
                format!("your data is not safe with it: {} because of a bug", deed(harm)),
            );
        }
        let limits = || self.limits.iter().filter(|limit| !is_own_duplicate(limit));
        if let Some(harm) = limits().map(LimitReport::harm).filter(|it| self.puts_data_at_risk(*it)).min() {
            let worst = || limits().filter(|it| it.harm() == harm);
            let faults = some_of(distinct(worst().map(|it| &it.fault)));
            // The table of limits has the alternatives to each cure.
            let cures = list(distinct(worst().filter_map(|it| it.cure.split(", or ").next())));
            let text =
                format!("by design, it does not protect your data against {faults}. The cure: {cures}");
            return (Safety::NotSafe(harm), text);
        }
        let spared = match self.limits.iter().any(is_own_duplicate) {
            true => "only a holder's own write that arrived twice damaged it",
            false => "no run damaged it",
        };
        let gap = match self.assumed_for_data.as_deref() {
            _ if self.has_failed() => "mend what failed first".to_owned(),
            _ if !self.unclear().is_empty() || self.partition.is_some() => {
                "the search is not complete".to_owned()
            }
            None => format!("{spared}, but the lock states no guarantee about it"),
            Some(assumed @ ([] | [Assumption::NoLossOrDuplicate])) => {
                let (runs, gate) = (counted(self.coverage.runs, "run"), self.gate.meaning());
                let needs = if self.gate.checks_versions() { "" } else { NEEDS };
                let rest = if assumed.is_empty() {
                    ""
                } else {
                    ". No lock helps if a holder's own write arrives twice"
                };
                return (
                    Safety::Safe,
                    format!("no second holder damaged your data in {runs}, because {gate}{needs}{rest}"),
                );
            }
            Some(assumed) => {
                format!("{spared}, but the lock assumes that {}", list(assumed.iter().map(|it| it.meaning())))
            }
        };
        (Safety::NotKnown, format!("it is not known whether your data is safe: {gap}"))
    }
}
