//! Recommends a lock for each kind of work, as far as the runs support a choice.
//!
//! A lock is fit for work that changes data only if the random runs and the search agree that it is safe in every
//! scenario. The fit locks are ranked by [`Requirement::rule`]. The first one is recommended, and the next ones are
//! the alternatives.

use super::LoadedRun;
use super::contest::{Contest, Contestant};
use super::cost::{GrantCost, RecoveryTimes};
use super::data_sheets::DataSheets;
use super::format::{either, list, rounded, time};
use crate::formatting::distinct;
use crate::grid::safety::{evidence, extent, gap, is_stall};
use fencepost_check::measure::{Death, Victim};
use fencepost_explore::grid::{Cell, Doubt, GridLock, GridTable, Harm};
use fencepost_job::{Safety, breaks_a_promise, fails_by_itself, is_for_production};
use fencepost_model::property_name::{self, OPERATION_PROPERTIES};
use fencepost_model::{Assumption, FaultImpact, FaultKind, Gate};
use fencepost_sweep::StandingKind;
use std::collections::BTreeSet;

/// The report's label for work with external side effects, which no lock can protect.
pub const EXTERNAL_WORK: &str = "The work charges a card, sends mail or calls a partner";
pub const IDEMPOTENCY_ADVICE: &str =
    "send a key with each job that stays the same when it is tried again (`Idempotency-Key: order-4711`)";

/// The requirements on a lock, by the kind of work that it protects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requirement {
    /// The work changes data.
    Correctness,
    /// Like `Correctness`, and the work must continue when a server dies.
    Available,
    /// The work has no lasting effects, so doing it twice only costs time.
    Efficiency,
}

impl Requirement {
    /// Every requirement, with its description for the reader.
    pub const ALL: [(Requirement, &'static str); 3] = [
        (Requirement::Correctness, "The work changes your own data"),
        (Requirement::Available, "It changes your data, and has to go on if a server dies"),
        (Requirement::Efficiency, "Work done twice only costs time"),
    ];

    /// How the locks are ranked, for the reader.
    pub const fn rule(self) -> &'static str {
        match self {
            Requirement::Correctness => {
                "safe in every scenario; then behind a gate, free to install, the fewest servers and messages"
            }
            Requirement::Available => {
                "safe in every scenario, and at most three times the shortest recovery without the server; then behind \
                 a gate, free to install, the fewest servers and messages"
            }
            Requirement::Efficiency => {
                "no gate needed, and not stuck; then free to install, the fewest servers, a lease, the fewest disk \
                 writes and messages"
            }
        }
    }

    /// The reason why no lock is recommended.
    pub fn why_none(self, records: &[LockResults<'_>]) -> String {
        let not_known = records.iter().find_map(|record| record.gap.as_ref());
        let has_safe = records.iter().any(|record| record.safety == Safety::Safe && record.is_sound);
        match (self, not_known) {
_ if records.iter().all(|record| record.fails_by_itself) => "every lock fails even without a fault",
            (Requirement::Efficiency, _) => {
                "every lock needs a gate, got stuck, is not for production, or did not run alike in all scenarios"
            }
            (Requirement::Available, _) if has_safe => {
                "no safe lock was seen to go on while its server was down"
            }
            _ if records.iter().all(|it| matches!(it.safety, Safety::NotSafe(_))) => "every lock was unsafe",
(_, Some(gap)) => return format!("no lock is known to be safe: {gap}"),
            _ => "every lock was unsafe, got stuck, is not for production, or did not run alike in all scenarios",
        }
        .to_owned()
    }
}

/// Locks that are not modelled on a free product. Hazelcast's CP subsystem, the model of `raft`, is not open source since
/// 5.5, says the Javadoc of Spring Integration's package `org.springframework.integration.hazelcast.lock`.
const NOT_FREE: [&str; 2] = ["raft", "dynamodb"];

const ALTERNATIVES: usize = 3;

/// A lock counts as recovering fast if it takes at most this many times as long as the fastest. The factor is large
/// because only a few crashes are measured, and half a second rarely matters when choosing a lock.
const SAME_RECOVERY: u64 = 3;

/// The measurements of one lock variant over all its runs.
pub struct LockResults<'a> {
    pub name: &'a str,
    /// Its row in the grid, which has all counts of failures.
    pub lock: &'a GridLock,
    /// The id of the place on the page that has the command for its runs.
    pub anchor: String,
    pub safety: Safety,
    /// The reason why its safety is not known; `None` if it is known.
    pub gap: Option<String>,
    /// Whether it is meant for production, ran alike in every scenario, kept its promises, and hardly ever got stuck.
    pub is_sound: bool,
    /// Whether it had two holders, or worse, without any fault.
    pub fails_by_itself: bool,
    /// The cost of a grant; `None` if it was not measured.
    pub cost: Option<GrantCost>,
    /// The libraries that implement the lock; empty if there are none, or its data sheet is not known.
    pub libraries: &'static [&'static str],
    /// The number of servers that the lock needs; `None` if its data sheet is not known.
    pub machines: Option<usize>,
    /// Recoveries after a server was killed or lost power.
    pub server: RecoveryTimes,
    /// The assumptions behind two of the lock's claims: that only one owner thinks it holds the lock, and
    /// that data stays undamaged. `None` if unknown or not claimed.
    pub assumptions: [Option<BTreeSet<Assumption>>; 2],
    /// The causes of damaged data in random runs: the names of exceeded assumptions, or words for their lack.
    pub damaged_by: BTreeSet<&'static str>,
}

impl<'a> LockResults<'a> {
    pub fn of(contest: &Contest<'a>, one: &Contestant<'a>, sheets: &DataSheets) -> LockResults<'a> {
        let (sheet, table) =
            (sheets.lock(&one.head.lock), contest.table.expect("a contestant is in the table"));
        let safety = Safety::of(table, one.lock);
        let fails_by_itself = fails_by_itself(table, one.lock);
        LockResults {
            fails_by_itself,
            name: one.name,
            lock: one.lock,
            anchor: one.anchor(),
            safety,
            gap: (safety == Safety::NotKnown).then(|| gap(table, one.lock)),
            is_sound: is_sound(one.lock) && !fails_by_itself && is_for_production(&one.head.lock),
            cost: GrantCost::of(contest, one),
            libraries: sheet.map_or(&[], |sheet| (sheet.libraries)(&one.head.settings)),
            machines: sheet.map(|sheet| (sheet.machines)(&one.head.settings).len()),
            server: RecoveryTimes::of(contest, one, Victim::Server, &[Death::Kill, Death::PowerCut]),
            assumptions: [&[property_name::EXCLUSIVE_BELIEF][..], OPERATION_PROPERTIES]
                .map(|properties| assumptions(contest, one, sheets, properties)),
            damaged_by: damaged_by(contest, one),
        }
    }

    /// The check at the resource; `None` if it checks nothing.
    pub fn gate(&self) -> Option<Gate> {
        Gate::of(&self.lock.head.gate).filter(|gate| *gate != Gate::None)
    }

    /// Answers whether a recommended lock is safe.
    pub fn safety_for(&self, requirement: Requirement) -> String {
        let condition = self.gate().map(|gate| format!(", if {}", gate.meaning())).unwrap_or_default();
        match self.safety {
            Safety::Safe if self.gate().is_none() => {
                format!(
                    "Under these faults, {}. Without a gate, a longer fault can still damage it",
                    evidence(self.lock)
                )
            }
            Safety::Safe => format!("Yes{condition}: {}", evidence(self.lock)),
            Safety::NotSafe(harm) if requirement == Requirement::Efficiency => {
                format!(
                    "No: {} broke {}. For such work, that only costs time",
                    harm.word(),
                    extent(self.lock, harm)
                )
            }
            _ => "Not known".to_owned(),
        }
    }

    pub fn cost_in_words(&self) -> String {
        let Some(GrantCost { messages, syncs, median_us, .. }) = self.cost else {
            return "messages were not measured".to_owned();
        };
        format!(
            "{} messages, {} disk syncs and {} for each grant",
            rounded(messages),
            rounded(syncs),
            time(median_us)
        )
    }
}

fn is_sound(lock: &GridLock) -> bool {
    // Progress may fail in a few runs by chance, so 2 % are allowed.
    let stalls: u64 = lock.failures(Harm::Progress).filter(|it| is_stall(it)).map(|it| it.runs).sum();
    let gets_stuck = stalls * 50 > lock.runs();
    let has_run = lock.cells.iter().all(|cell| cell.as_ref().is_some_and(|cell| cell.runs > 0));
    let lacks_verdict = |cell: &Cell| matches!(cell.doubt, Some(Doubt::Unclear(_) | Doubt::NoTarget));
    let has_verdict = !lock.cells.iter().flatten().all(lacks_verdict);
    has_run && has_verdict && lock.varying.is_empty() && !gets_stuck && !breaks_a_promise(lock)
}

/// The lock to recommend for a requirement, followed by its alternatives. Empty if no lock qualifies.
pub fn picks<'r, 'a>(requirement: Requirement, records: &'r [LockResults<'a>]) -> Vec<&'r LockResults<'a>> {
    let is_fit = |record: &&LockResults<'_>| {
        record.is_sound
            && match requirement {
                Requirement::Efficiency => record.gate().is_none(),
                Requirement::Correctness => record.safety == Safety::Safe,
                Requirement::Available => {
                    record.safety == Safety::Safe && record.server.without_server().is_some()
                }
            }
    };
    let mut fit: Vec<_> = records.iter().filter(is_fit).collect();
    if requirement == Requirement::Available {
        let least = fit.iter().filter_map(|record| record.server.without_server()).min();
        fit.retain(|record| record.server.without_server() <= least.map(|least| least * SAME_RECOVERY));
    }
    fit.sort_by_key(|record| {
        let head = &record.lock.head;
        let is_free = !record.libraries.is_empty() && !NOT_FREE.contains(&head.lock.as_str());
        // Compare whole disk writes and hundredths of messages, so that rounding errors decide nothing.
        let cost =
            record.cost.map(|cost| (cost.syncs.round() as u64, (cost.messages * 100.0).round() as u64));
        let (syncs, messages) = cost.unwrap_or((u64::MAX, u64::MAX));
        let burden =
            (requirement == Requirement::Efficiency).then_some((record.lock.lease().is_none(), syncs));
        (record.gate().is_none(), !is_free, record.machines, burden, messages)
    });
    let mut locks = BTreeSet::new();
    fit.into_iter().filter(|record| locks.insert(&record.lock.head.lock)).take(1 + ALTERNATIVES).collect()
}

/// Says for which faults the recommendations hold, and which of the usual ones were not tried.
pub fn scope(table: &GridTable) -> String {
    use FaultImpact::{ClockOffset, ClockRate, ClockStep, Crash, Silence, Sleep, Stop};
    let usual: [(&str, &[FaultImpact]); 4] = [
        ("crashes", &[Crash]),
        ("partitions", &[Silence]),
        ("wrong clocks", &[ClockOffset, ClockStep, ClockRate]),
        ("pauses", &[Stop, Sleep]),
    ];
    let kinds = distinct(
        table.columns.iter().flat_map(|column| &column.faults).filter_map(|word| FaultKind::of(word)),
    );
    let is_tried = |impacts: &[FaultImpact]| kinds.iter().any(|kind| impacts.contains(&kind.facts().impact));
    let untried = either(usual.iter().filter(|(_, impacts)| !is_tried(impacts)).map(|(name, _)| name));
    let untried = if untried.is_empty() { untried } else { format!(" They say nothing about {untried}.") };
    let tried = list(kinds.iter().map(|kind| kind.facts().noun));
    format!(
        "These choices rest on the faults of these runs alone: {tried}.{untried} `fencepost compare` tries all usual faults, and mixes them."
    )
}

/// Describes a failure at an outside provider that checks nothing, although the resource checks tokens. `None` if the runs
/// have none.
pub fn provider_failure(loaded: &LoadedRun) -> Option<String> {
    let (lock, column, _) = loaded.grid.cells().find(|(lock, _, cell)| {
        let head = &loaded.rows[cell.row].head;
        let is_fenced = Gate::of(&head.gate).is_some_and(Gate::needs_tokens) && lock.head.defects.is_empty();
        is_fenced
            && head.provider == Some(Gate::None)
            && cell.failure(Harm::Data).is_some()
            && cell.failure(Harm::Fencing).is_none()
    })?;
    Some(format!(
        "in {}, the provider took late or repeated jobs even from {}",
        column.scenario.id, lock.name
    ))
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

fn damaged_by(contest: &Contest<'_>, one: &Contestant<'_>) -> BTreeSet<&'static str> {
    let properties = one.rows.iter().flat_map(|place| &contest.row(*place).properties);
    let damage = properties.filter(|property| Harm::of_property(&property.property) == Harm::Data);
    let causes = damage.flat_map(|property| &property.standings).flat_map(|it| match &it.standing {
        StandingKind::Outside(assumptions) => assumptions.iter().map(|one| one.word()).collect(),
        StandingKind::NotClaimed => vec!["nothing is claimed"],
        StandingKind::Inside => vec!["none: the lock broke its promise"],
    });
    causes.collect()
}
