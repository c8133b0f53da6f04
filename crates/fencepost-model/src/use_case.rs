//! Realistic workloads, such as a flash sale, and what each violation means in their domain.

use crate::property_name::{
    CAPACITY, COMPLETE, EXCLUSIVE_BELIEF, EXCLUSIVE_GRANT, NO_LOST_UPDATE, NO_SKIPPED_JOB, PROGRESS,
    plain_description,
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
        /// owners do work that can be repeated, such as a clean-up, and change no data that a second holder could damage
        Repeatable = "repeatable",
        /// owners check that a record is missing, and then insert it
        Create = "create",
        /// a job has two steps, and an owner finishes a job that an earlier one left half done
        ResumableSteps = "resumable-steps",
        /// owners record a job as done, and only then call the provider
        ClaimFirst = "claim-first",
        /// like `scheduler`, but a job that never ran counts apart from damage to the data
        Tick = "tick",
        /// owners update a copy that they loaded before they had the lock, as from a cache or an old snapshot
        ReadBeforeLock = "read-before-lock",
        /// owners have the provider charge a pending order, and then record that; some cancel the order instead
        Call = "call",
        /// like `call`, but owners first claim the order, and the next holder finishes a claimed one
        ClaimCallRecord = "claim-call-record",
        /// like `transfer`, but both writes carry the job's id, and the next holder repeats a job that is not committed
        TransferWithId = "transfer-with-id",
        /// owners update a register, and the job counts as skipped if they lose the lock before they release it
        Uninterrupted = "uninterrupted",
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
            (UseCase::Transfer | UseCase::TransferWithId, NO_LOST_UPDATE) => {
                ("wrong balances", "money vanished or appeared")
            }
            (UseCase::Transfer | UseCase::TransferWithId, COMPLETE) => {
                ("money vanishes", "money vanished between two accounts")
            }
            (UseCase::Document, NO_LOST_UPDATE) => ("lost edits", "an edit was lost"),
            (UseCase::Scheduler | UseCase::Tick, NO_LOST_UPDATE) => ("jobs run twice", "a job ran twice"),
            (UseCase::Scheduler, COMPLETE) | (UseCase::Tick, NO_SKIPPED_JOB) => {
                ("missed jobs", "a job never ran")
            }
            (UseCase::Create, NO_LOST_UPDATE) => ("duplicates", "a record was inserted twice"),
            (UseCase::ResumableSteps, NO_LOST_UPDATE) => ("repeated steps", "a step was done twice"),
            (UseCase::ClaimFirst, NO_LOST_UPDATE) => ("repeated calls", "a call was made twice"),
            (UseCase::Call | UseCase::ClaimCallRecord, COMPLETE) => {
                ("stray charges", "a cancelled order was charged")
            }
            (UseCase::ClaimFirst, NO_SKIPPED_JOB) => ("lost calls", "a claimed call was never made"),
            (UseCase::Uninterrupted, NO_SKIPPED_JOB) => ("aborted jobs", "a job was interrupted"),
            (UseCase::Repeatable, EXCLUSIVE_BELIEF) => ("double work", "two clients did the work at once"),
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

    /// Whether owners ask when their clocks say that a job is due.
    pub const fn is_scheduled(self) -> bool {
        matches!(self, UseCase::Scheduler | UseCase::Tick)
    }

    /// Whether owners read or write the resource.
    pub const fn touches_data(self) -> bool {
        !matches!(self, UseCase::Pool | UseCase::Repeatable)
    }

    /// Whether each write inserts a record for its job, so that there is no row whose version could be checked.
    pub const fn inserts(self) -> bool {
        self.is_scheduled() || matches!(self, UseCase::Create)
    }

    /// Whether a job has to make both of two updates, or none.
    pub const fn is_transfer(self) -> bool {
        matches!(self, UseCase::Transfer | UseCase::TransferWithId)
    }

    /// Whether some owners cancel the order that others want to charge.
    pub const fn has_cancellations(self) -> bool {
        matches!(self, UseCase::Call | UseCase::ClaimCallRecord)
    }

    /// Whether the job is a call, so that it makes no sense without a provider.
    pub const fn needs_provider(self) -> bool {
        self.has_cancellations() || matches!(self, UseCase::ClaimFirst)
    }

    /// Whether an owner asks for a lock that it holds already.
    pub const fn asks_again(self) -> bool {
        matches!(self, UseCase::Recursive | UseCase::Downgrade | UseCase::Upgrade)
    }
}
