//! The cure for each cause.

use super::causes::Cause;
use super::facts::{ItemKind, Situation, Store};

impl Cause {
    /// The cure in the terms of the user's own stores. The first one that it names is enough.
    #[expect(clippy::too_many_lines, reason = "it is a table")]
    pub fn cure(self, it: &Situation) -> String {
        if let Some([_, cure]) = self.in_workers().filter(|_| it.has_workers) {
            return cure.to_owned();
        }
        let named_lock = match it.store {
            Store::Postgres => "`pg_advisory_lock`",
            Store::Mysql => "`GET_LOCK`",
            _ => "`pg_advisory_lock` or `GET_LOCK`",
        };
        let text = match (self, it.store, it.lock) {
            (Cause::NoLock, ..) => return without_lock(it, named_lock),
            (Cause::WrongKey, ..) => {
                "Name the lock after the data that it protects, not after the request or the process."
            }
            (Cause::ReadBeforeLock, ..) if it.has_snapshot => {
                "Take the lock before the transaction begins: the transaction reads the snapshot of its first statement."
            }
            (Cause::ReadBeforeLock, ..) => "Take the lock first, and read afterwards.",
            (Cause::ReleaseBeforeCommit, Store::Redis, _) => "Release the lock after the last write.",
            (Cause::ReleaseBeforeCommit, ..) => {
                "Release the lock after the commit, or read the row FOR UPDATE in the transaction that writes it."
            }
            (Cause::LockNotAtomic, _, Some(Store::Postgres | Store::Mysql)) => {
                "Take the lock in one UPDATE whose condition is that it is free, and check the number of rows."
            }
            (Cause::LockNotAtomic, ..) => {
                "Take the lock in one step, such as `SET key owner NX PX lease`, and check the result."
            }
            (Cause::ResultIgnored, ..) => {
                "Check the result of taking or renewing the lock, and wait or stop if it failed or timed out."
            }
            (Cause::ForeignRelease, _, Some(Store::Postgres | Store::Mysql)) => {
                "Release the lock with a statement whose condition is that you are its owner."
            }
            (Cause::ForeignRelease, ..) => {
                "Release the lock only if you got it, with a script that compares the owner and deletes in one step."
            }
            (Cause::TwoHolders, ..) if it.is_quorum => {
                "Go on only with the lock on a majority of the servers: n / 2 + 1."
            }
            (Cause::TwoHolders, ..) => {
                "Give each attempt an owner of its own, and let a waiter in only after it has checked that it is first."
            }
            (Cause::SilentReacquire, ..) => {
                "Renew the lock only if it still has this owner, in one script, and stop the work if it has not."
            }
            (Cause::RenewalStopped, ..) => {
                "Renew until the release, also after a renewal has failed, and stop the work once the lease has ended."
            }
            (Cause::LeaseTooShort, ..) => {
                "Renew the lease during the work, or make it longer. If the library should renew it, check that it can."
            }
            (Cause::RenewalDropsLock, ..) => {
                "Correct the renewal: check its script and the unit of its lease, and keep the lock if a renewal fails."
            }
            (Cause::Deadlock, ..) => {
                "Take locks and update rows in one fixed order, such as by id, or retry the whole transaction."
            }
            (Cause::UnhandledConflict, Store::Mysql, _) if it.has_duplicate => {
                "Catch the duplicate key, and answer or retry as if the check had found the row. Or use ON DUPLICATE KEY \
                 UPDATE."
            }
            (Cause::UnhandledConflict, ..) if it.has_duplicate => {
                "Catch the unique violation, and answer or retry as if the check had found the row. Or use ON CONFLICT."
            }
            (Cause::UnhandledConflict, Store::Redis, _) => "Begin again with WATCH if EXEC is aborted.",
            (Cause::UnhandledConflict, ..) => {
                "Retry the whole transaction after a serialization failure, or answer that the client should."
            }
            (Cause::LeaseRanOut | Cause::LockLost | Cause::NotIdempotent, ..)
                if it.damaged.is_none_or(ItemKind::is_sent)
                    && (it.damaged.is_some() || self == Cause::NotIdempotent) =>
            {
                "Send an idempotency key that is the same in each attempt, such as the id of the order."
            }
            (Cause::NotIdempotent, Store::Redis, _) => "Do all writes of one try in a MULTI or a script.",
            (Cause::NotIdempotent, ..) => {
                "Do all writes of one try in a transaction, or give each a unique key."
            }
            (Cause::LeaseRanOut | Cause::LockLost, Store::Redis, _) => {
                "Let Redis refuse the late write: with WATCH, or with a script that compares a fencing token. Or change \
                 the value in one command, such as INCR. A longer or renewed lease only makes this rarer."
            }
            (Cause::LockLost, ..) if !it.has_stale_read && it.lock == Some(Store::Redis) => {
                "Record the claim next to the data, with a unique key or a condition in the write: Redis may forget a key."
            }
            (Cause::LeaseRanOut | Cause::LockLost, Store::Other, _) => {
                "Let the store refuse the late write, with a version or a fencing token in its condition. A longer or \
                 renewed lease only makes this rarer."
            }
            (Cause::LeaseRanOut | Cause::LockLost, ..) => {
                "Let the store refuse the late write: a version or fencing token in its condition, or FOR UPDATE in its \
                 transaction. A longer or renewed lease only makes this rarer."
            }
            (Cause::StuckLock, ..) if it.has_killed_waiter => {
                "Give each place in the queue a lease too, so that the others pass a waiter that has died."
            }
            (Cause::StuckLock, _, Some(Store::Postgres | Store::Mysql)) => {
                "Release the lock on every path, and on the connection that took it. Give a lock in a table an expiry."
            }
            (Cause::StuckLock, _, Some(Store::Other)) => {
                "Give the lock a lease, and release it on every path."
            }
            (Cause::StuckLock, ..) => {
                "Take the lock and set its expiry in one step, such as `SET key owner NX PX lease`, and release it on \
                 every path."
            }
            (Cause::NoOverlap, ..) => {
                "Do all writes in one transaction, and make the work safe to repeat. If the data were wrong from the \
                 start, prepare them with `--before COMMAND`."
            }
            (Cause::NotCovered, ..) => {
                "Hold one lock from the first read until after the last write, and on every path that writes these data."
            }
            (Cause::LostWakeup, ..) => {
                "Listen first and try the lock afterwards, or keep the signal until it is read. Give the wait a time-out."
            }
            (
                Cause::LateCopy | Cause::TwoLeaders | Cause::JobAborted | Cause::JobLost | Cause::NoLeader,
                ..,
            ) => "",
            (Cause::HalfDone, ..) if it.damaged.is_some_and(ItemKind::is_sent) => {
                "Make the call first, with an idempotency key that is the same in each attempt, and mark the work as done once it has succeeded. If at most once is meant, or another program sends it later, accept this finding."
            }
            (Cause::StuckClaim, ..) => {
                "Give the claim an expiry, after which a retry takes it over, or claim and work in one transaction. If it expires after more than an hour, say so with `--lease`. If a person or a sweeper clears it, accept this finding."
            }
            (Cause::HalfDone, ..) => {
                "Do both writes in one transaction or script, and roll it back after any error. Across two stores, make the second safe to repeat, and do it first. If only a single-use code is lost, and its user can ask for another, accept this finding."
            }
            (Cause::ErrorIgnored, ..) => {
                "Stop or try again after this error, and do not take it for an empty answer. If the fallback is meant, accept this finding."
            }
            (Cause::SharedVariable, ..) => {
                "Keep what belongs to a request in local variables or in the request, not in a module or a shared object."
            }
            (Cause::JobBeforeCommit, ..) => "Queue the job after the commit, or in the same transaction.",
            (Cause::NoExpiry, ..) => "Write the key and set its expiry in one MULTI or script.",
            (Cause::EndlessWait, ..) => {
                "Give back what a refused try has taken, such as its connection, and give each wait a time-out."
            }
        };
        text.to_owned()
    }

    /// The remark on the step that shows the cause.
    pub const fn remark(self) -> Option<&'static str> {
        Some(match self {
            Cause::WrongKey => "another lock for the same data",
            Cause::JobBeforeCommit => "the job reads before the request has committed",
            Cause::ReadBeforeLock => "before it has the lock",
            Cause::ReleaseBeforeCommit => "before its write is committed",
            Cause::LockNotAtomic | Cause::ForeignRelease | Cause::TwoHolders => "another copy holds it",
            Cause::SilentReacquire => "another copy has had it",
            Cause::RenewalStopped | Cause::LeaseTooShort => "not renewed after this",
            Cause::RenewalDropsLock => "this should renew it",
            Cause::ResultIgnored | Cause::ErrorIgnored => "and goes on",
            Cause::LockLost => "its holder does not know",
            Cause::Deadlock => "each waited for the other",
            Cause::UnhandledConflict => "not handled",
            Cause::LostWakeup => "the waiter misses this",
            Cause::NoExpiry => "without an expiry",
            Cause::StuckClaim => "never finished or taken back",
            Cause::HalfDone => "this counts as the whole work",
            _ => return None,
        })
    }
}

fn without_lock(it: &Situation, named_lock: &str) -> String {
    let is_sent = it.damaged.is_some_and(ItemKind::is_sent);
    let text = match it.store {
        _ if it.changes_schema => {
            return format!(
                "Take a lock of the database, such as {named_lock}, before the program looks at the schema, and hold it \
                 until the changes are committed."
            );
        }
        _ if it.is_cache => {
            "Store a version with the value, and set it in a script that refuses an older one."
        }
        _ if it.is_in_statement => {
            "Add a unique constraint, or take a lock first. One statement is not enough: it does not see what another \
             has written and not committed yet."
        }
        Store::Redis if is_sent => {
            "Send an idempotency key that is the same in each attempt. If the call takes none, claim the work with `SET … NX` \
             before it, and accept that a fault may lose it."
        }
        Store::Redis => {
            "Let Redis decide in one step: a command such as INCR, GETDEL or `SET … NX`, a script, or a transaction \
             with WATCH."
        }
        Store::Other => {
            "Let the store decide in one step, with a condition in the write whose result you check."
        }
        _ if is_sent && it.has_stale_read => {
            "Claim the work before the call, with an expiry and an UPDATE whose condition only one copy meets, or keep the \
             row locked FOR UPDATE until the call is made. Send an idempotency key that is the same in each attempt."
        }
        _ if !it.has_stale_read => {
            return format!(
                "Do these steps in one statement, or in one transaction that first locks a row FOR UPDATE. Or hold \
                 {named_lock} around them."
            );
        }
        _ => {
            let when = if it.has_snapshot { " before the transaction begins" } else { " first" };
            return format!(
                "Let the database decide in one step: a unique constraint, an increment in SQL, or a condition in the \
                 write whose result you check. Or read the row FOR UPDATE in the transaction that writes, or take \
                 {named_lock}{when}."
            );
        }
    };
    text.to_owned()
}
