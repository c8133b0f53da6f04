//! Compares the costs of two runs. Changed verdicts are found by
//! [`Comparison`](fencepost_explore::store::Comparison).

use super::contest::Contest;
use super::cost::GrantCost;
use super::loaded_run::LoadedRun;

pub struct CostChange {
    /// The name of the lock variant whose cost changed.
    pub name: String,
    /// The kind of cost, such as `messages`.
    pub what: &'static str,
    pub before: f64,
    pub now: f64,
}

/// Returns the costs per grant that changed by more than 5 %.
pub fn moves(now: &LoadedRun, before: &LoadedRun) -> Vec<CostChange> {
    let (now, before) = (Contest::of(now), Contest::of(before));
    let mut moves = Vec::new();
    for one in now.kinds() {
        let Some(other) = before.contestants.iter().find(|other| other.name == one.name) else { continue };
        let (Some(cost), Some(was)) = (GrantCost::of(&now, one), GrantCost::of(&before, other)) else {
            continue;
        };
        let figures = [
            ("messages", was.messages, cost.messages),
            ("syncs", was.syncs, cost.syncs),
            ("median acquire, ms", was.median_us as f64 / 1e3, cost.median_us as f64 / 1e3),
        ];
        for (what, before, now) in figures {
            if before > 0.0 && (now / before - 1.0).abs() > 0.05 {
                moves.push(CostChange { name: one.name.to_owned(), what, before, now });
            }
        }
    }
    moves
}
