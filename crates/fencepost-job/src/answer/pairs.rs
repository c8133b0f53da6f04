//! Picks the margins beside a partition that are worth telling. Most pairs of faults merely add up.

use super::RowAnswer;
use crate::margins::limits::{ColumnLimit, GuardedHarm};
use crate::margins::other_harms::FamilyMargin;
use crate::margins::what_if::Tolerated;

impl RowAnswer {
    /// The harm for which its pairs are told: two holders if the answer has those margins of its lock, and else damage.
    pub fn harm_of_pairs(&self) -> GuardedHarm {
        match self.cure_of.is_none() && !self.two_holders.is_empty() {
            true => GuardedHarm::TwoHolders,
            false => GuardedHarm::Data,
        }
    }

    /// The margins that a partition halves, or in which it ends a `safe`, although it does no harm alone.
    pub fn weak_pairs(&self) -> Vec<FamilyMargin> {
        let of_column = |it: &ColumnLimit| FamilyMargin {
            faults: it.faults,
            tolerated: it.tolerated.clone(),
            case: it.case.clone(),
        };
        let all = match self.harm_of_pairs() {
            GuardedHarm::TwoHolders => self.two_holders.clone(),
            GuardedHarm::Data => self.limits.of_data().map(of_column).collect(),
        };
        let is_weak = |pair: &&FamilyMargin| {
            let Some(breaks) = pair.tolerated.size_beside_another().filter(|_| pair.faults.is_pair()) else {
                return false;
            };
            match all.iter().find(|it| Some(it.faults) == pair.faults.alone()).map(|it| &it.tolerated) {
                Some(Tolerated::Margin(alone)) => alone.breaks.is_some_and(|size| breaks <= size / 2),
                _ => true,
            }
        };
        all.iter().filter(is_weak).cloned().collect()
    }
}
