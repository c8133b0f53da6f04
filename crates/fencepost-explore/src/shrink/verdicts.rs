//! Summarises a run as the properties that did not hold, so that two runs can be compared.

use super::kept::{broken_in, properties_of};
use fencepost_model::Verdict;
use fencepost_sim::RunResult;
use fencepost_sweep::StandingKind;

/// The properties that did not hold in one run.
pub(super) struct Verdicts {
    pub broken: Vec<&'static str>,
    /// The broken properties with a violation inside the lock's claims.
    pub inside: Vec<&'static str>,
    /// The broken properties with a violation that the claims do not cover.
    pub outside: Vec<&'static str>,
    pub unclear: Vec<&'static str>,
}

impl Verdicts {
    pub fn of(result: &RunResult) -> Verdicts {
        let all = broken_in(result);
        let broken = properties_of(&all);
        let (inside, outside): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|signature| signature.standing == StandingKind::Inside);
        let reports = result.judgement.properties.iter();
        let unclear = reports.filter(|report| matches!(report.verdict, Verdict::Unclear(_)));
        Verdicts {
            broken,
            inside: properties_of(&inside),
            outside: properties_of(&outside),
            unclear: unclear.map(|report| report.property).collect(),
        }
    }

    /// Whether no property is newly broken, newly broken inside the claims, or newly unclear.
    pub fn is_no_worse_than(&self, before: &Verdicts) -> bool {
        is_subset(&self.broken, &before.broken)
            && is_subset(&self.inside, &before.inside)
            && self.is_as_clear_as(before)
    }

    pub fn is_as_clear_as(&self, before: &Verdicts) -> bool {
        is_subset(&self.unclear, &before.unclear)
    }
}

fn is_subset(part: &[&str], whole: &[&str]) -> bool {
    part.iter().all(|property| whole.contains(property))
}
