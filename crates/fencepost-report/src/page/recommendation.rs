//! Recommends a lock for each kind of work, based on the measurements of a run.
//!
//! No lock protects calls to systems outside, such as payments, so none is recommended for them.
//! For everything else the recommendation is computed. No lock is known here by name:
//!
//! - Only locks with an installable library count, according to their data sheets.
//! - If two owners at once would damage data, the resource has to check writes. If a lock without
//!   such a check did no damage, that was luck.
//! - The lock with the fewest servers wins, and then the one with the fewest messages per grant. If
//!   the work has to go on when a server dies, the shortest recovery decides first.
//! - Locks whose difference may be noise are a tie, and all of them are named.

use super::contest::{Contest, Contestant};
use super::cost::{GrantCost, RecoveryTimes};
use super::data_sheets::DataSheets;
use crate::formatting::distinct;
use fencepost_check::measure::{Death, Victim};
use fencepost_explore::StandingKind;
use fencepost_model::{Assumption, property_name};
use std::collections::BTreeSet;

/// Properties whose violation means that data was damaged.
pub const DAMAGE: [&str; 2] = [property_name::EXCLUSIVE_EFFECT, property_name::NO_LOST_UPDATE];

/// The requirements on a lock, by the kind of work that it protects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requirement {
    /// The work changes data whose store can check who writes.
    Correctness,
    /// Like `Correctness`, and the work must continue when a server dies.
    Available,
    /// The work has no lasting effects, so doing it twice only costs time.
    Efficiency,
}

impl Requirement {
    /// Every requirement, with its description for the reader.
    pub const ALL: [(Requirement, &'static str); 3] = [
        (Requirement::Correctness, "It changes your own data"),
        (Requirement::Available, "It changes your own data, and has to go on if a server dies"),
        (Requirement::Efficiency, "Nothing: work done twice only costs time"),
    ];
}

/// Two locks count as tied if their messages per grant differ by at most this percentage. Such a difference
/// matters less than which system the user already operates.
const SAME_MESSAGES: u64 = 50;
/// Two locks count as tied if their recovery times differ by at most this percentage. It is large because
/// only a few crashes are measured, and half a second rarely matters when choosing a lock.
const SAME_RECOVERY: u64 = 200;

/// The measurements of one lock variant over all its runs.
#[derive(Default)]
pub struct LockResults<'a> {
    pub name: &'a str,
    /// The check at the resource; `None` if it checks nothing.
    pub gate: Option<&'a str>,
    pub runs: u64,
    /// Runs in which two grants overlapped.
    pub granted_twice: u64,
    /// Runs in which two owners believed at once that they held the lock.
    pub believed_twice: u64,
    /// Runs in which data was damaged.
    pub damaged: u64,
    /// Runs in which somebody got stuck, or the lock's code misbehaved.
    pub stuck: u64,
    /// The cost of a grant; `None` if it was not measured.
    pub cost: Option<GrantCost>,
    /// The libraries that implement the lock; `None` if its data sheet is not known.
    pub libraries: Option<&'static [&'static str]>,
    /// The number of servers that the lock needs; `None` if its data sheet is not known.
    pub machines: Option<usize>,
    /// Recoveries after a server was killed or lost power.
    pub server: RecoveryTimes,
    /// The assumptions behind two of the lock's claims: that only one owner thinks it holds the lock, and
    /// that data stays undamaged. `None` if unknown or not claimed.
    pub assumptions: [Option<BTreeSet<Assumption>>; 2],
    /// The assumptions that were exceeded in runs with damaged data. An entry of `None` means that some
    /// damage was not explained by any exceeded assumption.
    pub damaged_by: BTreeSet<Option<Assumption>>,
}

/// The libraries that implement any of these locks, each named once. Empty if no data sheet is known.
pub fn libraries_to_install(picks: &[&LockResults<'_>]) -> Vec<&'static str> {
    distinct(picks.iter().filter_map(|pick| pick.libraries).flatten().copied())
}

impl<'a> LockResults<'a> {
    pub fn of(contest: &Contest<'a>, one: &Contestant<'a>, sheets: &DataSheets) -> LockResults<'a> {
        let broken = |properties: &[&str]| contest.broken(one, properties);

        let sheet = sheets.lock(&one.head.lock);
        LockResults {
            name: one.name,
            gate: Some(one.head.gate.as_str()).filter(|gate| *gate != "none"),
            runs: one.rows.iter().map(|place| contest.row(*place).runs).sum(),
            granted_twice: broken(&[property_name::EXCLUSIVE_GRANT]),
            believed_twice: broken(&[property_name::EXCLUSIVE_BELIEF]),
            damaged: broken(&DAMAGE),
            stuck: broken(&[property_name::PROGRESS, property_name::WELL_BEHAVED]),
            cost: GrantCost::of(contest, one),
            libraries: sheet.map(|sheet| (sheet.libraries)(&one.head.settings)),
            machines: sheet.map(|sheet| (sheet.machines)(&one.head.settings).len()),
            server: RecoveryTimes::of(contest, one, Victim::Server, &[Death::Kill, Death::PowerCut]),
            assumptions: [&[property_name::EXCLUSIVE_BELIEF][..], &DAMAGE]
                .map(|properties| assumptions(contest, one, sheets, properties)),
            damaged_by: damaged_by(contest, one),
        }
    }

    /// Whether the lock got stuck in more than 2 % of the runs. Rarer cases may be chance.
    fn gets_stuck(&self) -> bool {
        self.stuck * 50 > self.runs
    }

    /// Messages per grant in whole hundredths, so that rounding errors cannot decide a comparison.
    fn messages(&self) -> u64 {
        self.cost.map_or(u64::MAX, |cost| (cost.messages * 100.0).round() as u64)
    }
}

/// The locks to recommend for a requirement. Several mean a tie; none means that no lock qualifies.
pub fn picks<'r, 'a>(requirement: Requirement, records: &'r [LockResults<'a>]) -> Vec<&'r LockResults<'a>> {
    let is_fit = |record: &LockResults<'_>| {
        let is_installable = record.libraries.is_none_or(|libraries| !libraries.is_empty());
        let is_gated = record.gate.is_some() && record.damaged == 0 && !record.gets_stuck();
        is_installable
            && match requirement {
                Requirement::Efficiency => record.gate.is_none() && !record.gets_stuck(),
                Requirement::Correctness => is_gated,
                Requirement::Available => is_gated && record.server.quantile(50).is_some(),
            }
    };
    let mut fit = records.iter().filter(|record| is_fit(record)).collect();
    if requirement == Requirement::Available {
        keep_least(&mut fit, SAME_RECOVERY, |record| record.server.quantile(50).unwrap_or(u64::MAX));
    }
    keep_least(&mut fit, 0, |record| record.machines.unwrap_or(0) as u64);
    keep_least(&mut fit, SAME_MESSAGES, |record| record.messages());
    fit
}

/// Keeps the locks whose `amount` is at most `percent` above the smallest.
fn keep_least(locks: &mut Vec<&LockResults<'_>>, percent: u64, amount: fn(&LockResults<'_>) -> u64) {
    let Some(least) = locks.iter().map(|lock| amount(lock)).min() else { return };
    locks.retain(|lock| amount(lock) <= least.saturating_add(least / 100 * percent));
}

/// Collects the assumptions under which a lock claims these properties, from all scenarios with known claims.
/// If a claim has alternative sets of assumptions, the smallest set is used.
fn assumptions(
    contest: &Contest<'_>,
    one: &Contestant<'_>,
    sheets: &DataSheets,
    properties: &[&str],
) -> Option<BTreeSet<Assumption>> {
    let rows = one.rows.iter().map(|place| &contest.row(*place).head);
    let mut claims = rows.flat_map(|row| properties.iter().filter_map(|it| sheets.claim(row, it))).peekable();
    claims.peek()?;
    let shortest = claims.filter_map(|claim| claim.alternatives.iter().min_by_key(|bounds| bounds.len()));
    Some(shortest.flatten().map(|bound| bound.assumption).collect())
}

fn damaged_by(contest: &Contest<'_>, one: &Contestant<'_>) -> BTreeSet<Option<Assumption>> {
    let properties = one.rows.iter().flat_map(|place| &contest.row(*place).properties);
    let damage = properties.filter(|property| DAMAGE.contains(&property.property.as_str()));
    let causes = damage.flat_map(|property| &property.standings).flat_map(|it| match &it.standing {
        StandingKind::Outside(assumptions) => assumptions.iter().copied().map(Some).collect(),
        StandingKind::NotClaimed | StandingKind::Inside => vec![None],
    });
    causes.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(name: &'static str, libraries: &'static [&'static str], messages: f64) -> LockResults<'static> {
        let cost = GrantCost { grants: 1, messages, syncs: 0.0, median_us: 1, p99_us: 1, fairness_ppm: None };
        LockResults {
            name,
            runs: 100,
            cost: Some(cost),
            libraries: Some(libraries),
            machines: Some(1),
            ..LockResults::default()
        }
    }

    #[test]
    fn only_locks_that_can_be_installed_are_recommended() {
        let records = [
            record("ours alone", &[], 1.0),
            record("cheap", &["redsync"], 10.0),
            record("nearly as cheap", &["redsync", "redislock"], 14.9),
            record("expensive", &["etcd"], 15.1),
            LockResults { machines: Some(3), ..record("three servers", &["etcd"], 2.0) },
        ];
        let picked = picks(Requirement::Efficiency, &records);
        let names: Vec<_> = picked.iter().map(|record| record.name).collect();
        assert_eq!(names, ["cheap", "nearly as cheap"], "up to 50 % are a tie");
        assert_eq!(libraries_to_install(&picked), ["redsync", "redislock"]);
    }
}
