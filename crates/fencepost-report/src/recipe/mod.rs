//! The code that a user has to write for each cure. Tests execute the SQL in this folder as it stands.

use fencepost_scenario::Cure;

pub const OUTSIDE_CALLS: &str =
    "This does not protect a call to an outside service. Such a call needs an idempotency key.";

pub(crate) const REPEATED_WORK: &str =
    "Redoing the work can repeat an outside call, or a write whose reply was lost.";

fencepost_model::named! {
    /// The place of the protected data.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum DataStore {
        /// These statements are tested on a real PostgreSQL.
        Postgres = "PostgreSQL",
        /// These statements are tested on a real MariaDB. MySQL counts changed rows, not matched ones, so a checked write has to raise `version`.
        Mysql = "MySQL",
        /// No real DynamoDB has run these requests.
        DynamoDb = "DynamoDB",
        /// No real object store has run these requests. It has to support `If-Match` on writes.
        ObjectStore = "an object store",
    }
}

/// The code of a cure for the model `lock`; `None` if the data cannot be in this store.
pub fn recipe(cure: Cure, lock: &str, store: DataStore) -> Option<&'static str> {
    use DataStore::*;
    Some(match (cure, store) {
        (Cure::VersionCheck, Postgres | Mysql) => include_str!("version.sql"),
        (Cure::VersionCheck, DynamoDb) => include_str!("version-dynamodb.txt"),
        (Cure::VersionCheck, ObjectStore) => include_str!("version-object.txt"),
        (Cure::Fence, Postgres) => include_str!("fence-postgres.sql"),
        (Cure::Fence, Mysql) => include_str!("fence-mysql.sql"),
        (Cure::Fence, DynamoDb) => include_str!("fence-dynamodb.txt"),
        (Cure::Fence, ObjectStore) => include_str!("fence-object.txt"),
        (Cure::SameTransaction, _) => match (lock, store) {
            ("postgres-advisory", Postgres) => include_str!("transaction-advisory.sql"),
            ("mysql-get-lock", Mysql) => include_str!("transaction-get-lock.sql"),
            ("sql-for-update", Postgres | Mysql) => include_str!("transaction-row.sql"),
            _ => return None,
        },
    })
}

/// The code for each store in which the data can be. The lock's own database comes first.
pub fn recipes(cure: Cure, lock: &str) -> Vec<(DataStore, &'static str)> {
    let mut stores = Vec::from_iter(DataStore::ALL.iter().map(|(store, ..)| *store));
    // The lock can share a transaction only with data in its own database.
    stores.sort_by_key(|store| recipe(Cure::SameTransaction, lock, *store).is_none());
    stores.into_iter().filter_map(|store| Some((store, recipe(cure, lock, store)?))).collect()
}

/// Says where a program finds the token of the model `lock`.
pub(crate) fn token_source(lock: &str) -> &'static str {
    match lock {
        "etcd" => {
            "The token is `CreateRevision` from `client.Get(ctx, lock.Key())`. If that key is gone, open a new session."
        }
        "zookeeper" => {
            "The token is the `czxid` in the `Stat` of your lock's node. Curator does not return it."
        }
        "consul" => "The token is the `LockIndex` of the lock's key. Use it only if its `Session` is yours.",
        "raft" => "The token is the index of the log entry that grants the lock.",
        "coordinator" => "The token is the revision of the write that takes the lease.",
        "sql-lease" => {
            "The token is a counter in the lock's row. Raise it in the `UPDATE` that takes the lock."
        }
        "redis" | "redis-failover" => {
            "The token is a counter. Raise it with `INCR` in the script that sets the key."
        }
        _ => "The token is the number that comes with each grant of the lock.",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_code_for_the_database_of_the_lock_comes_first() {
        let first = |lock| recipes(Cure::VersionCheck, lock)[0].0;
        assert_eq!(first("mysql-get-lock"), DataStore::Mysql);
        assert_eq!(first("redis"), DataStore::Postgres);
    }
}
