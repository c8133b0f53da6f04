//! Example SQL for the checks at a resource. Each checks and writes in one atomic statement.

use super::fixes;
use fencepost_job::{Fix, JobKind};
use fencepost_model::Gate;

/// The statements for a check, with comments on their results. Empty if there is no check, or a
/// flawed one that nobody should copy.
pub(super) fn of(gate: Gate) -> String {
    let fix = if gate == Gate::OncePerKey { Some(Fix::UniqueIndex) } else { Fix::of_gate(gate) };
    let of_cure = fix.and_then(|fix| fixes::code(fix, JobKind::Row));
    let others = match gate {
        Gate::Token => TOKEN,
        Gate::TokenSeq => TOKEN_SEQ,
        Gate::TokenStrict => TOKEN_STRICT,
        _ => &[],
    };
    of_cure.unwrap_or_default() + &others.join("\n")
}

const TOKEN: &[&str] = &[
    "# With `<`, a second holder that has the same token is refused too.",
    "# A statement that is sent twice is applied twice: see token-seq.",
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
