//! The code that a user has to write for each fix. `tests/recipes` executes each file in this folder as it stands.

mod conditions;

use crate::width::{TEXT, wrapped};
use fencepost_job::{Fix, JobKind};

/// The longest line of a recipe. A terminal indents it by two columns.
const WIDTH: usize = TEXT - 2;

/// The line of a recipe's file below which its text is printed.
const FIRST_LINE: &str = "# printed from here\n";

/// The module `interfaces`, which explains the types that the recipes name.
pub(crate) const INTERFACES: &str = include_str!("interfaces.py");

fencepost_model::named! {
    /// The place of the protected data.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum DataStore {
        /// This code is tested on a real PostgreSQL.
        Postgres = "PostgreSQL",
        /// This code is tested on a real MariaDB.
        Mysql = "MySQL",
        /// This code is tested with boto3 on moto, and not on DynamoDB itself.
        DynamoDb = "DynamoDB",
        /// This code is tested with boto3 on moto's S3. The store has to support `If-Match` on writes.
        ObjectStore = "an object store",
    }
}

/// The job and its lock, as far as the code of a fix depends on them.
#[derive(Clone, Copy)]
pub struct RecipeFor<'a> {
    pub fix: Fix,
    /// The name of the lock's model.
    pub lock: &'a str,
    pub kind: JobKind,
}

impl RecipeFor<'_> {
    /// The code, below a comment for each of its conditions. `None` if the data cannot be in this store, or the fix
    /// needs no code.
    pub fn in_store(self, store: DataStore) -> Option<String> {
        let (_, printed) = self.file(store)?.split_once(FIRST_LINE).expect("each recipe has this line");
        let conditions = conditions::of(self.fix, printed).into_iter().map(comment);
        Some(String::from_iter(conditions) + printed)
    }

    /// The lines that make the code for this store a whole module, beside [`INTERFACES`].
    pub(crate) fn imports(self, store: DataStore) -> &'static str {
        let (head, _) = self.file(store).and_then(|file| file.split_once(FIRST_LINE)).unwrap_or_default();
        head.rsplit("\"\"\"").next().unwrap_or_default().trim_start()
    }

    /// The code for each store in which the data can be. The lock's own database comes first.
    pub fn in_all_stores(self) -> Vec<(DataStore, String)> {
        let mut stores = Vec::from_iter(DataStore::ALL.iter().map(|(store, ..)| *store));
        // The lock can share a transaction only with data in its own database.
        let of_row = RecipeFor { kind: JobKind::Row, ..self };
        stores.sort_by_key(|store| of_row.in_own_transaction(*store).is_none());
        stores.into_iter().filter_map(|store| Some((store, self.in_store(store)?))).collect()
    }

    fn file(self, store: DataStore) -> Option<&'static str> {
        use DataStore::*;
        Some(match (self.fix, store) {
            (Fix::InTransaction, _) => self.in_own_transaction(store)?,
            _ if self.kind == JobKind::Leader => self.of_leader(store)?,
            (Fix::VersionCheck, Postgres | Mysql) => include_str!("version_sql.py"),
            (Fix::VersionCheck, DynamoDb) => include_str!("version_dynamodb.py"),
            (Fix::VersionCheck, ObjectStore) => include_str!("version_object.py"),
            (Fix::Fence, Postgres | Mysql) => include_str!("fence_sql.py"),
            (Fix::Fence, DynamoDb) => include_str!("fence_dynamodb.py"),
            (Fix::Fence, ObjectStore) => include_str!("fence_object.py"),
            (Fix::UniqueIndex, Postgres | Mysql) => include_str!("unique_index.py"),
            (Fix::OneTransaction, Postgres | Mysql) => include_str!("one_transaction.py"),
            (Fix::ResumableSteps, Postgres | Mysql) => include_str!("resumable_steps.py"),
            (Fix::IdempotencyKey, Postgres | Mysql) => include_str!("idempotency_key.py"),
            (Fix::ClaimFirst, Postgres | Mysql) => include_str!("claim_first.py"),
            (Fix::TickKey, Postgres | Mysql) => include_str!("tick_key.py"),
            _ => return None,
        })
    }

    fn of_leader(self, store: DataStore) -> Option<&'static str> {
        use DataStore::*;
        match (self.fix, store) {
            (Fix::VersionCheck, Postgres | Mysql) => Some(include_str!("leader_version.py")),
            (Fix::Fence, Postgres | Mysql) => Some(include_str!("leader_fence.py")),
            _ => None,
        }
    }

    fn in_own_transaction(self, store: DataStore) -> Option<&'static str> {
        use DataStore::*;
        Some(match (self.lock, store, self.kind) {
            ("postgres-advisory", Postgres, JobKind::Leader) => include_str!("leader_advisory.py"),
            ("postgres-advisory", Postgres, JobKind::Create) => include_str!("insert_advisory.py"),
            ("postgres-advisory", Postgres, _) => include_str!("transaction_advisory.py"),
            ("mysql-get-lock", Mysql, JobKind::Leader) => include_str!("leader_get_lock.py"),
            ("mysql-get-lock", Mysql, JobKind::Create) => include_str!("insert_get_lock.py"),
            ("mysql-get-lock", Mysql, _) => include_str!("transaction_get_lock.py"),
            ("sql-for-update", Postgres | Mysql, JobKind::Create) => include_str!("insert_row.py"),
            ("sql-for-update", Postgres | Mysql, JobKind::Row) => include_str!("transaction_row.py"),
            _ => return None,
        })
    }
}

fn comment(text: &str) -> String {
    wrapped("# ", "#   ", text, WIDTH)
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
        "consul" => {
            "The token is the `ModifyIndex` of the lock's key, if its `Session` is yours. `LockIndex` starts again \
             when the key is deleted, as `consul lock` does."
        }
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
        let first =
            |lock| RecipeFor { fix: Fix::VersionCheck, lock, kind: JobKind::Row }.in_all_stores()[0].0;
        assert_eq!(first("mysql-get-lock"), DataStore::Mysql);
        assert_eq!(first("redis"), DataStore::Postgres);
    }

    #[test]
    fn a_leader_never_gets_the_code_for_one_row() {
        for &fix in JobKind::Leader.facts().fixes {
            let all = RecipeFor { fix, lock: "postgres-advisory", kind: JobKind::Leader }.in_all_stores();
            assert_eq!(all.is_empty(), fix == Fix::StopWhenTold, "{fix:?}");
            assert!(all.iter().all(|(_, code)| code.contains("def lead(")), "{fix:?}");
        }
    }
}
