//! The points at which an owner can commit its writes.

use serde::{Deserialize, Serialize};

named! {
    /// When an owner's writes become visible to others. Configured by the scenario.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Commit, default AtOnce {
        /// every write is visible as soon as the resource has taken it
        AtOnce = "at-once",
        /// a tenure is one transaction, and the owner commits it before it releases the lock
        BeforeRelease = "before-release",
        /// a tenure is one transaction, and the owner releases the lock before it commits
        AfterRelease = "after-release",
    }
}

impl Commit {
    /// Whether each operation commits immediately. Serialised plans omit this default, for backward
    /// compatibility.
    pub const fn is_at_once(&self) -> bool {
        matches!(self, Commit::AtOnce)
    }

    /// Whether all operations between an acquire and its release form one transaction.
    pub const fn is_transaction(self) -> bool {
        !self.is_at_once()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_choice_has_a_word_of_its_own() {
        for (commit, word, _) in Commit::ALL {
            assert_eq!(commit.word(), *word);
        }
        assert!(!Commit::default().is_transaction());
    }
}
