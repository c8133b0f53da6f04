//! Members with a score, in the order of their scores.

use super::reply::Bytes;
use std::collections::BTreeMap;

/// The value of a sorted set. Members with equal scores are in the order of their bytes.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SortedSet {
    scores: BTreeMap<Bytes, f64>,
    ordered: Vec<(f64, Bytes)>,
}

impl SortedSet {
    pub fn score(&self, member: &[u8]) -> Option<f64> {
        self.scores.get(member).copied()
    }

    /// Adds a member, or changes its score.
    pub fn insert(&mut self, member: &[u8], score: f64) {
        self.remove(member);
        let at = self.search(score, member).unwrap_or_else(|at| at);
        self.ordered.insert(at, (score, member.to_vec()));
        self.scores.insert(member.to_vec(), score);
    }

    /// Removes a member. Returns its score.
    pub fn remove(&mut self, member: &[u8]) -> Option<f64> {
        let score = self.scores.remove(member)?;
        let at = self.search(score, member).expect("both tables have the same members");
        self.ordered.remove(at);
        Some(score)
    }

    /// Number of members before this one; `None` if it is not in the set.
    pub fn rank(&self, member: &[u8]) -> Option<usize> {
        self.search(self.score(member)?, member).ok()
    }

    pub fn members(&self) -> &[(f64, Bytes)] {
        &self.ordered
    }

    pub fn is_empty(&self) -> bool {
        self.ordered.is_empty()
    }

    fn search(&self, score: f64, member: &[u8]) -> Result<usize, usize> {
        self.ordered.binary_search_by(|(other, name)| {
            let by_score = other.partial_cmp(&score).expect("a score is a number");
            by_score.then_with(|| name.as_slice().cmp(member))
        })
    }
}

impl FromIterator<(Bytes, f64)> for SortedSet {
    fn from_iter<I: IntoIterator<Item = (Bytes, f64)>>(members: I) -> SortedSet {
        let mut set = SortedSet::default();
        for (member, score) in members {
            set.insert(&member, score);
        }
        set
    }
}
