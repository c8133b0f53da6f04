//! Collects what the runs of a suite have measured about each lock.

use super::contest::{Contest, Contestant};
use super::cost::{Crashes, GrantCost, RecoveryTimes};
use super::data_sheets::DataSheets;
use super::format::{rounded, time};
use fencepost_check::measure::Death;
use fencepost_explore::grid::{GridLock, Harm};
use fencepost_model::Assumption;
use fencepost_model::property_name::{self, OPERATION_PROPERTIES};
use fencepost_sweep::StandingKind;
use std::collections::BTreeSet;

/// The measurements of one lock variant over all its runs.
pub struct LockResults<'a> {
    pub name: &'a str,
    /// Its row in the grid, which has all counts of failures.
    pub lock: &'a GridLock,
    /// The id of the place on the page that has the command for its runs.
    pub anchor: String,
    /// The cost of a grant; `None` if it was not measured.
    pub cost: Option<GrantCost>,
    /// The number of servers that the lock needs; `None` if its data sheet is not known.
    pub machines: Option<usize>,
    /// Recoveries after one server was killed or lost power.
    pub server: RecoveryTimes,
    /// The assumptions behind the lock's claims that only one owner thinks it holds the lock, and that data stays
    /// undamaged.
    pub assumptions: BTreeSet<Assumption>,
    /// The causes of damaged data in random runs: the names of exceeded assumptions, or words for their lack.
    pub damaged_by: BTreeSet<&'static str>,
}

impl<'a> LockResults<'a> {
    pub fn of(contest: &Contest<'a>, one: &Contestant<'a>, sheets: &DataSheets) -> LockResults<'a> {
        let sheet = sheets.lock(&one.head.lock);
        LockResults {
            name: one.name,
            lock: one.lock,
            anchor: one.anchor(),
            cost: GrantCost::of(contest, one),
            machines: sheet.map(|sheet| (sheet.machines)(&one.head.settings).len()),
            server: RecoveryTimes::of(contest, one, Crashes::OneServer, &[Death::Kill, Death::PowerCut]),
            assumptions: assumptions(contest, one, sheets),
            damaged_by: damaged_by(contest, one),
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

/// Collects the assumptions from all scenarios with known claims. If a claim has alternative sets of assumptions, the
/// smallest set is used.
fn assumptions(contest: &Contest<'_>, one: &Contestant<'_>, sheets: &DataSheets) -> BTreeSet<Assumption> {
    let properties = [&[property_name::EXCLUSIVE_BELIEF], OPERATION_PROPERTIES].concat();
    let rows = one.rows.iter().map(|place| &contest.row(*place).head);
    let claims = rows.flat_map(|row| properties.iter().filter_map(|it| sheets.claim(row, it)));
    let shortest = claims.filter_map(|claim| claim.alternatives.iter().min_by_key(|bounds| bounds.len()));
    shortest.flatten().map(|bound| bound.assumption).collect()
}

fn damaged_by(contest: &Contest<'_>, one: &Contestant<'_>) -> BTreeSet<&'static str> {
    let properties = one.rows.iter().flat_map(|place| &contest.row(*place).properties);
    let damage = properties.filter(|property| Harm::of_property(&property.property) == Harm::Data);
    let causes = damage.flat_map(|property| &property.standings).flat_map(|it| match &it.standing {
        StandingKind::Outside(assumptions) => assumptions.iter().map(|one| one.word()).collect(),
        StandingKind::NotClaimed => vec!["nothing is guaranteed"],
        StandingKind::Inside => vec!["none: the lock broke its guarantee"],
    });
    causes.collect()
}
