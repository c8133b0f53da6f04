//! Realistic workloads, such as a flash sale, and what each violation means in their domain.

use crate::property_name::{
    CAPACITY, COMPLETE, EXCLUSIVE_BELIEF, EXCLUSIVE_GRANT, NO_LOST_UPDATE, PROGRESS, plain_description,
};

named! {
    /// A purpose that a lock is used for. Each one is a workload of the same name.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum UseCase {
        /// consumers fetch the next message, process it, and acknowledge it
        Queue = "queue",
        /// buyers read the stock, pay, and write back a stock that is one less
        FlashSale = "flash-sale",
        /// owners debit one account, and then credit another one
        Transfer = "transfer",
        /// editors open a document once, and save their copy three times
        Document = "document",
        /// every owner tries to run a job whenever its own clock says that one is due; the longest `think` is the period
        Scheduler = "scheduler",
        /// owners read the list of packages, and record an upgrade as unpacked and then as configured
        PackageManager = "package-manager",
        /// owners compute a cache entry again if they find it expired, which happens once a second
        CacheRefill = "cache-refill",
        /// candidates wait to be elected, and make ten decisions while they lead
        Leader = "leader",
        /// owners use one of several connections, and change no data: for semaphores
        Pool = "pool",
        /// a holder calls a function that takes the same lock, and waits if it cannot enter it
        Recursive = "recursive",
        /// a writer takes the read lock before it releases the write lock, and goes on reading
        Downgrade = "downgrade",
        /// a reader asks for the write lock while it still holds the read lock
        Upgrade = "upgrade",
    }
}

/// A domain-specific description of a violation, such as "the same item was sold twice".
#[derive(Clone, Copy, Debug)]
pub struct DamageWording {
    /// At most 14 characters, for a column of a table.
    pub short: &'static str,
    /// A sentence in the past tense, without a capital letter and a full stop.
    pub sentence: &'static str,
}

impl UseCase {
    /// The domain-specific description of a violation of `property`; `None` if the generic one fits.
    pub fn loss(self, property: &str) -> Option<DamageWording> {
        let (short, sentence) = match (self, property) {
            (UseCase::Queue, NO_LOST_UPDATE) => ("duplicates", "a message was processed twice"),
            (UseCase::FlashSale, NO_LOST_UPDATE) => ("oversold", "the same item was sold twice"),
            (UseCase::Transfer, NO_LOST_UPDATE) => ("wrong balances", "money vanished or appeared"),
            (UseCase::Transfer, COMPLETE) => ("money vanishes", "money vanished between two accounts"),
            (UseCase::Document, NO_LOST_UPDATE) => ("lost edits", "an edit was lost"),
            (UseCase::Scheduler, NO_LOST_UPDATE) => ("jobs run twice", "a job ran twice"),
            (UseCase::Scheduler, COMPLETE) => ("missed jobs", "a job never ran"),
            (UseCase::PackageManager, NO_LOST_UPDATE) => ("mixed upgrades", "two upgrades ran at once"),
            (UseCase::CacheRefill, NO_LOST_UPDATE) => ("wasted work", "work was done twice, without harm"),
            (UseCase::CacheRefill, PROGRESS) => ("empty cache", "the cache was never filled again"),
            (UseCase::Pool, CAPACITY) => ("over capacity", "too many clients used the pool at once"),
            (UseCase::Leader, NO_LOST_UPDATE) => ("split brain", "two leaders contradicted each other"),
            (UseCase::Leader, EXCLUSIVE_GRANT) => ("two leaders", "two leaders were elected"),
            (UseCase::Leader, EXCLUSIVE_BELIEF) => ("two leaders", "a leader did not know that it had lost"),
            (UseCase::Leader, PROGRESS) => ("no leader", "there was no leader"),
            _ => return None,
        };
        Some(DamageWording { short, sentence })
    }

    /// Describes a violation in the words of the use case, if there is one, or else in general words.
    pub fn describe(use_case: Option<UseCase>, property: &str) -> &str {
        use_case.and_then(|it| it.loss(property)).map_or(plain_description(property), |loss| loss.sentence)
    }

    /// Whether an owner asks for a lock that it holds already.
    pub const fn asks_again(self) -> bool {
        matches!(self, UseCase::Recursive | UseCase::Downgrade | UseCase::Upgrade)
    }
}
