//! Converts the answers of older stored runs where they are read.

use super::JobAnswer;
use crate::fix::Fix;
use fencepost_explore::grid::GridTable;

pub(super) fn convert(answer: &mut JobAnswer, format: u32, table: &GridTable) {
    // Up to format 7, a row's only fix is its gate.
    if format < 8 {
        for (row, lock) in answer.rows.iter_mut().zip(&table.locks) {
            row.guarded_by = Fix::of_gate(lock.gate());
            row.fixes.extend(row.guarded_by.filter(|_| row.cure_of.is_some()));
        }
    }
    // Format 6 has everything from which the choice follows, but not the choice.
    if answer.choice.is_none() && answer.judged_guard().is_none() {
        answer.choose(table);
    }
}
