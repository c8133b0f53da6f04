//! The rules that pick the best rows for each need. No rule looks at the order of the rows.

use super::{JobAnswer, RowAnswer};
use crate::fix::Fix;
use crate::lock_facts::LockFacts;
use crate::margins::safety::breaks_a_promise;
use crate::margins::what_if::Tolerated;
use fencepost_explore::grid::{GridLock, GridTable, Harm, Outage};
use fencepost_model::Span;
use serde::{Deserialize, Serialize};

/// Outages count as equal up to this factor.
const SAME_OUTAGE: u64 = 2;

/// The best rows for the two reasons to take a lock.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Picks {
    pub double_work: Pick,
    pub correct_data: Pick,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Pick {
    /// The indexes of the rows, by their names. Several are a tie, and none means that no row is fit.
    pub rows: Vec<usize>,
    /// The rules that have put other rows behind these, in the order of their use.
    pub reasons: Vec<Rule>,
}

/// A rule keeps those rows that are best by one measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Rule {
    /// A local lock meets fewer faults than the others, and cannot replace them.
    AcrossMachines,
    NoEndlessOutage,
    /// The lock keeps its promises, and does not stall without a fault.
    NoFlaw,
    /// The kind of job prefers this fix. For one row, that is any fix by which the lock itself protects the data.
    PreferredFix,
    NoChange,
    FewestServers,
    ShortestOutage,
    /// The fewest kinds of fault give the lock two holders.
    FewestWeaknesses,
    FewestMessages,
}

pub(super) const FOR_DOUBLE_WORK: &[Rule] = &[
    Rule::AcrossMachines,
    Rule::NoEndlessOutage,
    Rule::NoFlaw,
    Rule::NoChange,
    Rule::FewestServers,
    Rule::ShortestOutage,
    Rule::FewestWeaknesses,
    Rule::FewestMessages,
];

pub(super) const FOR_CORRECT_DATA: &[Rule] =
    &[Rule::AcrossMachines, Rule::NoEndlessOutage, Rule::NoFlaw, Rule::PreferredFix, Rule::NoChange];

impl Pick {
    /// Applies the rules in turn to the rows that are `fit`.
    pub(super) fn among(answer: &JobAnswer, table: &GridTable, fit: Vec<usize>, rules: &[Rule]) -> Pick {
        let mut pick = Pick { rows: fit, reasons: Vec::new() };
        for &rule in rules {
            let measure = |index: &usize| rule.measure(answer, &answer.rows[*index], &table.locks[*index]);
            let Some(best) = pick.rows.iter().map(measure).min() else { break };
            let most = if rule == Rule::ShortestOutage { best.saturating_mul(SAME_OUTAGE) } else { best };
            let before = pick.rows.len();
            pick.rows.retain(|index| measure(index) <= most);
            pick.reasons.extend((pick.rows.len() < before).then_some(rule));
        }
        pick.rows.sort_by_key(|index| &answer.rows[*index].name);
        pick
    }
}

impl Rule {
    /// Smaller is better. What was not measured is worst.
    fn measure(self, answer: &JobAnswer, row: &RowAnswer, lock: &GridLock) -> u64 {
        let facts = || answer.facts_of(row);
        match self {
            Rule::AcrossMachines => row.is_local.into(),
            Rule::NoEndlessOutage => row.has_endless_outage().into(),
            Rule::NoFlaw => (stalls_by_itself(lock) || row.has_bug() || breaks_a_promise(lock)).into(),
            Rule::PreferredFix => match row.guarded_by {
                Some(Fix::InTransaction | Fix::Fence) => 0,
                fix => answer.kind.facts().fixes.iter().take_while(|it| Some(**it) != fix).count() as u64,
            },
            Rule::NoChange => row.fixes.len() as u64,
            Rule::FewestServers => lock.head.job.map_or(u64::MAX, |job| job.servers),
            Rule::ShortestOutage => match row.limits.outage {
                Some(Outage::Lasts(length)) => length.max(Span::from_secs(1)).0,
                _ => u64::MAX,
            },
            Rule::FewestWeaknesses => {
                let single = row.two_holders.iter().filter(|it| !it.faults.is_aside());
                single.filter(|it| it.tolerated != Tolerated::All).count() as u64
            }
            Rule::FewestMessages => facts().and_then(|it| it.cost).map_or(u64::MAX, |cost| cost.messages),
        }
    }
}

impl JobAnswer {
    /// The facts about the named lock from which this row comes.
    pub fn facts_of(&self, row: &RowAnswer) -> Option<&LockFacts> {
        self.named().find(|named| named.name == row.lock_name())?.facts.as_ref()
    }
}

impl RowAnswer {
    /// The name of the lock that the user has named.
    pub fn lock_name(&self) -> &str {
        self.cure_of.as_ref().unwrap_or(&self.name)
    }

    pub fn has_endless_outage(&self) -> bool {
        self.limits.outage == Some(Outage::Endless)
    }
}

fn stalls_by_itself(lock: &GridLock) -> bool {
    let mut margins = lock.cells.iter().flatten().filter_map(|cell| cell.margin_of(Harm::Progress));
    margins.any(|(margin, _)| margin.fault.is_none())
}
