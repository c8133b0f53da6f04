//! The table about the locks themselves, with a column for each.

use crate::formatting::in_words;
use crate::grid::margin;
use crate::grid::words::Tone;
use fencepost_explore::grid::{FaultFamily, Outage};
use fencepost_job::{FamilyMargin, JobAnswer, LockFacts, RowAnswer, ServerLoss, Tokens, Tolerated};

pub(super) const COMPARISON: &str = "How do the locks differ?";
pub(super) const TWO_HOLDERS: &str = "Two clients hold the lock after";
pub(super) const NO_GRANT: &str = "Nobody gets the lock after";
const NOT_MEASURED: &str = "not measured";

/// A row about two holders: its label, and the families of faults that it covers.
pub(super) type FaultRow = (&'static str, &'static [FaultFamily]);

pub(super) struct LockTable<'a> {
    pub locks: Vec<&'a RowAnswer>,
    pub faults: Vec<FaultRow>,
    pub rows: Vec<LockRow>,
}

pub(super) struct LockRow {
    /// The beginning of the sentence that `label` ends; `None` if the label stands alone.
    pub group: Option<&'static str>,
    pub label: &'static str,
    /// One for each lock.
    pub cells: Vec<(String, Tone)>,
}

impl LockRow {
    pub fn whole_label(&self) -> String {
        self.group.map_or(self.label.to_owned(), |group| format!("{group} {}", self.label))
    }
}

impl<'a> LockTable<'a> {
    /// `None` unless the answer compares locks.
    pub fn of(job: &'a JobAnswer) -> Option<LockTable<'a>> {
        let locks = Vec::from_iter(job.named());
        if !job.compares_locks || locks.iter().any(|lock| lock.facts.is_none()) {
            return None;
        }
        let faults = fault_rows(&locks);
        let of_fault = |(label, families): &FaultRow| LockRow {
            group: Some(TWO_HOLDERS),
            label,
            cells: locks
                .iter()
                .map(|lock| margin::cell(weakest(lock, families).map(|it| &it.tolerated)))
                .collect(),
        };
        let of_fact = |group, label, cell: fn(&LockFacts) -> (String, Tone)| LockRow {
            group,
            label,
            cells: locks.iter().flat_map(|lock| &lock.facts).map(cell).collect(),
        };
        let mut rows = Vec::from_iter(faults.iter().map(of_fault));
        rows.extend(job.kind.has_data().then(|| of_fact(None, "Fencing protects the data", tokens)));
        rows.extend([
            of_fact(Some(NO_GRANT), loss_label(&locks), server_loss),
            of_fact(Some(NO_GRANT), "the holder's death", dead_holder),
            of_fact(None, "Servers; messages; time", cost),
        ]);
        Some(LockTable { locks, faults, rows })
    }
}

/// Drift shares the row of other clock faults, unless it does harm.
fn fault_rows(locks: &[&RowAnswer]) -> Vec<FaultRow> {
    use FaultFamily::*;
    let mut drifts = locks.iter().filter_map(|lock| weakest(lock, &[Drift]));
    let clocks: &[FaultRow] = match drifts.all(|it| it.tolerated == Tolerated::All) {
        true => &[("a clock's jump or drift", &[Skew])],
        false => &[("a clock's jump", &[Skew]), ("a clock's drift", &[Drift])],
    };
    let before: [FaultRow; 2] = [("a crash", &[Crash]), ("a partition", &[Partition, LateWrite])];
    let mut all = [&before[..], clocks, &[("a pause", &[Pause])]].concat();
    let mut mixed = locks.iter().filter_map(|lock| weakest(lock, &[Other]));
    all.extend(mixed.any(|it| it.tolerated != Tolerated::All).then_some(("a lagging replica", &[Other][..])));
    all
}

/// The margin of two holders that protects least in these families; `None` if their faults have no target.
pub(super) fn weakest<'a>(lock: &'a RowAnswer, families: &[FaultFamily]) -> Option<&'a FamilyMargin> {
    let all = || lock.two_holders.iter().filter(|it| families.contains(&it.faults));
    let least = all().map(|it| it.tolerated.clone()).fold(Tolerated::All, Tolerated::least);
    all().find(|it| it.tolerated == least)
}

fn tokens(facts: &LockFacts) -> (String, Tone) {
    match &facts.tokens {
        Tokens::Protect => ("yes".to_owned(), Tone::Good),
        Tokens::OwnTransaction => ("by transaction".to_owned(), Tone::Good),
        Tokens::Fail(margin) if margin.faults == FaultFamily::None => ("no".to_owned(), Tone::Bad),
        Tokens::Fail(margin) if margin.faults == FaultFamily::Other => {
            ("until a failover".to_owned(), Tone::Bad)
        }
        Tokens::Fail(margin) => (format!("until a {}", margin.faults.word()), Tone::Bad),
        Tokens::None => ("has no tokens".to_owned(), Tone::Bad),
        Tokens::Unknown => (NOT_MEASURED.to_owned(), Tone::Neutral),
    }
}

fn loss_label(locks: &[&RowAnswer]) -> &'static str {
    let mut losses = locks.iter().flat_map(|lock| &lock.facts).flat_map(|facts| &facts.server_loss);
    match losses.any(|loss| loss.nine_of_ten().is_some()) {
        true => "a lost server (9 of 10 runs)",
        false => "the loss of a server",
    }
}

fn server_loss(facts: &LockFacts) -> (String, Tone) {
    let Some(loss) = &facts.server_loss else { return (NOT_MEASURED.to_owned(), Tone::Neutral) };
    match (loss.nine_of_ten(), loss.downtime) {
        (Some(length), _) => (format!("for ≤ {}", Outage::Lasts(length)), Tone::Neutral),
        (None, Some(length)) => (format!("for {}", Outage::Lasts(length)), Tone::Neutral),
        (None, None) => ("until it is back".to_owned(), Tone::Bad),
    }
}

/// The time without a grant, for a sentence outside the table.
pub(super) fn server_loss_in_words(facts: &LockFacts) -> String {
    match facts.server_loss.as_ref().and_then(ServerLoss::nine_of_ten) {
        Some(length) => format!("for at most {} in 9 of 10 runs", Outage::Lasts(length)),
        None => server_loss(facts).0,
    }
}

fn dead_holder(facts: &LockFacts) -> (String, Tone) {
    match facts.dead_holder {
        None => (NOT_MEASURED.to_owned(), Tone::Neutral),
        Some(Outage::Endless) => ("for ever".to_owned(), Tone::Bad),
        Some(outage) => (format!("for {outage}"), Tone::Neutral),
    }
}

pub(super) fn cost(facts: &LockFacts) -> (String, Tone) {
    let cost = facts.cost.map(|cost| format!("{}; {}", cost.messages, in_words(cost.time)));
    (format!("{}; {}", facts.servers, cost.as_deref().unwrap_or(NOT_MEASURED)), Tone::Neutral)
}
