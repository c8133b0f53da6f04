//! Decides whether a row of a table is safe.

use fencepost_explore::grid::{GridLock, GridTable, Harm, LockTotal};
use fencepost_model::Gate;

/// The answer for one lock, in all scenarios of its table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Safety {
    Safe,
    NotSafe(Harm),
    NotKnown,
}

/// The harm that puts data at risk behind this gate. Two holders are harmless only behind a gate, and wrong tokens only
/// if no gate relies on them.
pub fn risk_behind(gate: Gate) -> Harm {
    match gate {
        Gate::None => Harm::Exclusion,
        _ if gate.needs_tokens() => Harm::Fencing,
        _ => Harm::Data,
    }
}

/// Damage, and the harm that leads to it with this lock.
pub fn unsafe_harms(lock: &GridLock) -> [Harm; 2] {
    [Harm::Data, risk_behind(lock.gate())]
}

impl Safety {
    pub fn of(table: &GridTable, lock: &GridLock) -> Safety {
        let [_, guard] = unsafe_harms(lock);
        let is_broken = |harm: &Harm| matches!(lock.total(*harm), LockTotal::Broke(_));
        let has_faults = table.columns.iter().any(|column| !column.faults.is_empty());
        match [Harm::Data, guard].into_iter().find(is_broken) {
            Some(harm) => Safety::NotSafe(harm),
            None if has_faults && lock.total(guard) == LockTotal::Held => Safety::Safe,
            None => Safety::NotKnown,
        }
    }
}

/// Whether the lock had two holders, or worse, without any fault.
pub fn fails_by_itself(table: &GridTable, lock: &GridLock) -> bool {
    let calm = lock.cells.iter().zip(&table.columns).filter(|(_, column)| column.faults.is_empty());
    let mut failures = calm.flat_map(|(cell, _)| cell).flat_map(|cell| &cell.failures);
    failures.any(|it| it.harm <= Harm::Exclusion)
}

pub fn breaks_a_promise(lock: &GridLock) -> bool {
    Harm::all().flat_map(|harm| lock.failures(harm)).any(|failure| failure.is_inside_claims())
}
