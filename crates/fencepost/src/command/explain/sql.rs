//! Example SQL for the checks at a resource. Each checks and writes in one atomic statement.

use fencepost_model::Gate;
use fencepost_report::recipe::{DataStore, recipe};
use fencepost_scenario::Cure;

/// The statements for a check, with comments on their results. Empty if there is no check, or a
/// flawed one that nobody should copy.
pub(super) fn of(gate: Gate) -> Vec<&'static str> {
    let of_cure = Cure::of_gate(gate).and_then(|cure| recipe(cure, "postgres-advisory", DataStore::Postgres));
    let others = match gate {
        Gate::OncePerKey => ONCE_PER_KEY,
        Gate::Token => TOKEN,
        Gate::TokenSeq => TOKEN_SEQ,
        Gate::TokenStrict => TOKEN_STRICT,
        _ => &[],
    };
    of_cure.into_iter().flat_map(str::lines).chain(others.iter().copied()).collect()
}

const ONCE_PER_KEY: &[&str] = &[
    "-- The key names the job, not the attempt. Insert it in the transaction",
    "-- that does the work.",
    "CREATE TABLE done (job text PRIMARY KEY, result text NOT NULL);",
    "INSERT INTO done (job, result) VALUES ($1, $2)",
    " ON CONFLICT (job) DO NOTHING;",
    "-- 1 row: the job is yours.",
    "-- 0 rows: it was done before. Roll back, and read the result.",
    "-- Outside providers take the same key, such as `Idempotency-Key: $1`.",
];

const TOKEN: &[&str] = &[
    "-- With `<`, a second holder that has the same token is refused too.",
    "-- A statement that is sent twice is applied twice: see token-seq.",
];

const TOKEN_SEQ: &[&str] = &[
    "-- The holder numbers its steps: $3. Reading is a step, too.",
    "UPDATE orders SET state = $4, fence = $2, step = $3",
    " WHERE id = $1 AND (fence < $2 OR (fence = $2 AND step < $3));",
    "-- 0 rows: read fence and step. If both are yours, the step was done",
    "-- before. Otherwise there is a newer holder.",
];

const TOKEN_STRICT: &[&str] = &[
    "UPDATE orders SET state = $3, fence = $2 WHERE id = $1 AND fence < $2;",
    "-- 0 rows: this holder has already written, or a newer one has.",
    "-- Reads do not count. So an older holder can still write after a newer",
    "-- one has read.",
];
