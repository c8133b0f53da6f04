//! Names the worst thing that happened to a lock, in two words.

use fencepost_model::property_name::{
    AVAILABLE, BOUNDED_HOLD, CAPACITY, COMPLETE, DEADLOCK_FREE, EXCLUSIVE_BELIEF, EXCLUSIVE_EFFECT,
    EXCLUSIVE_GRANT, FAIR, FENCING, KEEPS_RENEWING, KEEPS_SERVING, LEASE_EXPIRES, NO_LOST_UPDATE,
    NO_SKIPPED_JOB, OWNERSHIP, PROGRESS, REENTRANT, STABLE_READ, TRUTHFUL, USABLE_LEASE, WELL_BEHAVED,
};
use fencepost_model::{Evidence, Site, UseCase};
use fencepost_sweep::{PropertyTally, Row};

/// A short label for the violation of each property, worst first. Lock-specific properties are not listed,
/// and rank above all of these.
const DAMAGE: &[(&str, &str)] = &[
    (WELL_BEHAVED, "code fails"),
    (NO_LOST_UPDATE, "lost updates"),
    (COMPLETE, "work undone"),
    (NO_SKIPPED_JOB, "skipped jobs"),
    (EXCLUSIVE_EFFECT, "delayed writes"),
    (STABLE_READ, "torn reads"),
    (CAPACITY, "over capacity"),
    (DEADLOCK_FREE, "deadlock"),
    (PROGRESS, "stuck"),
    (BOUNDED_HOLD, "stuck"),
    (OWNERSHIP, "lock removed"),
    (FENCING, "wrong tokens"),
    (EXCLUSIVE_GRANT, "exclusion violated"),
    (EXCLUSIVE_BELIEF, "exclusion violated"),
    (KEEPS_SERVING, "outages"),
    (AVAILABLE, "long waits"),
    (LEASE_EXPIRES, "stays taken"),
    (USABLE_LEASE, "short leases"),
    (KEEPS_RENEWING, "lock lost"),
    (REENTRANT, "wrong count"),
    (FAIR, "wrong order"),
    (TRUTHFUL, "false replies"),
];

/// The worst violation in the runs of one lock.
#[derive(Clone, Copy)]
pub(super) struct Damage<'a> {
    pub words: &'a str,
    pub runs: u64,
    /// Whether two owners held the lock at once, and nothing else went wrong.
    pub is_overlap_only: bool,
    rank: Option<usize>,
}

/// The worst violation in a variant's runs; `None` if nothing was violated.
pub(super) fn worst(row: &Row) -> Option<Damage<'_>> {
    let broken = || row.tally.properties.iter().filter(|property| property.broken > 0);
    let is_overlap =
        |property: &PropertyTally| [EXCLUSIVE_GRANT, EXCLUSIVE_BELIEF].contains(&property.property);
    let worst = broken().min_by_key(|property| rank(property.property))?;
    Some(Damage {
        words: words(worst),
        runs: worst.broken,
        is_overlap_only: broken().all(is_overlap),
        rank: rank(worst.property),
    })
}

/// The worst damage to any of these locks.
pub(super) fn worst_of(rows: &[Row]) -> Option<Damage<'_>> {
    rows.iter().filter_map(worst).min_by_key(|damage| damage.rank)
}

/// The severity of violating this property, with 0 as the worst; `None` for a property that is not ranked.
pub(crate) fn rank(property: &str) -> Option<usize> {
    DAMAGE.iter().position(|(name, _)| *name == property)
}

/// The kind of work, such as payments, in the runs that violated this property.
pub(super) fn use_case(property: &PropertyTally) -> Option<UseCase> {
    property.standings.first()?.example.roster.use_case
}

fn words(property: &PropertyTally) -> &str {
    if let Some(loss) = use_case(property).and_then(|use_case| use_case.loss(property.property)) {
        return loss.short;
    }
    let is_job = |evidence: &Evidence| matches!(evidence, Evidence::LostUpdate { site: Site::Provider, .. });
    if property.standings.iter().any(|one| is_job(&one.example.violation.evidence)) {
        return "repeated jobs";
    }
    rank(property.property).map_or(property.property, |rank| DAMAGE[rank].1)
}
