//! The table about the locks themselves, with a column for each.

use crate::formatting::{as_set, distinct, in_words};
use crate::grid::margin;
use crate::grid::short::{PENDING, is_searched};
use crate::grid::words::Tone;
use fencepost_explore::grid::{FaultFamily, GridLock, GridTable, Outage};
use fencepost_job::{
    FamilyMargin, JobAnswer, JobScenario, LockFacts, RowAnswer, ServerLoss, Tokens, Tolerated,
};
use fencepost_sweep::store::StoredMargin;

pub(super) const COMPARISON: &str = "How do the locks differ?";
/// The label of a row that only locks with different leases have.
pub(super) const LEASE: &str = "lease";
const NOT_MEASURED: &str = "not measured";

/// A row about two holders: its label, and the families of faults that it covers.
pub(super) type FaultRow = (&'static str, &'static [FaultFamily]);

/// The rows below that of a partition. Each is shown if its pair is weak for any lock.
const PAIR_ROWS: [FaultRow; 3] = [
    ("  + GC pause", &[FaultFamily::PauseInPartition]),
    ("  + clock jump", &[FaultFamily::JumpInPartition]),
    ("  + clock drift", &[FaultFamily::DriftInPartition]),
];

pub(super) struct LockTable<'a> {
    pub locks: Vec<&'a RowAnswer>,
    pub faults: Vec<FaultRow>,
    pub groups: Vec<RowGroup>,
}

pub(super) struct RowGroup {
    pub heading: &'static str,
    pub rows: Vec<LockRow>,
}

pub(super) struct LockRow {
    pub label: &'static str,
    /// One for each lock.
    pub cells: Vec<LockCell>,
    /// A remark on how to read the cells.
    pub note: Option<&'static str>,
}

pub(super) struct LockCell {
    pub text: String,
    pub tone: Tone,
    /// `None` if no run stands behind the cell, or none that shows a harm.
    pub evidence: Option<Evidence>,
}

pub(super) enum Evidence {
    /// A run of the search, as `fencepost replay` accepts it.
    Run(String),
    /// The chart of a lost server.
    ServerLoss,
}

impl LockCell {
    fn of(text: impl Into<String>, tone: Tone) -> LockCell {
        LockCell { text: text.into(), tone, evidence: None }
    }

    fn plain(text: impl Into<String>) -> LockCell {
        LockCell::of(text, Tone::Neutral)
    }

    fn with_run(self, case: &str) -> LockCell {
        LockCell { evidence: (!case.is_empty()).then(|| Evidence::Run(case.to_owned())), ..self }
    }
}

/// One lock with all that is known about it.
struct Column<'a> {
    answer: &'a RowAnswer,
    facts: &'a LockFacts,
    in_grid: &'a GridLock,
}

struct TableBuilder<'a> {
    table: &'a GridTable,
    job: &'a JobAnswer,
    columns: Vec<Column<'a>>,
    /// Whether the search goes on, so that a cell which is not final stays empty.
    is_running: bool,
}

impl<'a> LockTable<'a> {
    /// `None` unless the answer compares locks. While the search `is_running`, only final cells are filled.
    pub fn of(table: &'a GridTable, job: &'a JobAnswer, is_running: bool) -> Option<LockTable<'a>> {
        let named = job.rows.iter().zip(&table.locks).filter(|(row, _)| row.cure_of.is_none());
        let column = |(answer, in_grid): (&'a RowAnswer, _)| {
            Some(Column { answer, facts: answer.facts.as_ref()?, in_grid })
        };
        let columns = named.map(column).collect::<Option<_>>().filter(|_| job.compares_locks)?;
        let builder = TableBuilder { table, job, columns, is_running };
        let faults = builder.fault_rows();
        let two_holders = faults.iter().flat_map(|row| builder.with_pairs(row)).collect();
        let mut groups =
            vec![builder.design(), RowGroup { heading: "Mutual exclusion breaks on", rows: two_holders }];
        groups.extend(job.kind.has_data().then(|| builder.fencing()));
        groups.extend([builder.outages(), builder.cost()]);
        Some(LockTable { locks: job.named().collect(), faults, groups })
    }

    /// Explains the signs of the margins by a cell of each kind. `None` if no cell has one.
    pub fn key(&self) -> Option<String> {
        let cells = || self.rows().flat_map(|row| &row.cells).map(|cell| &*cell.text);
        let longer = cells().filter(|text| text.contains(" > ")).last();
        let shorter = cells().find_map(|text| Some((text, text.strip_prefix("restart < ")?)));
        let sentences = [
            longer.map(|text| format!("`{text}` means that only a larger fault breaks the lock.")),
            shorter.map(|(text, time)| {
                format!("`{text}` means that it breaks if a crashed server is back within {time}, while the holder still works.")
            }),
        ];
        sentences.into_iter().flatten().reduce(|first, second| format!("{first} {second}"))
    }

    pub fn rows(&self) -> impl Iterator<Item = &LockRow> {
        self.groups.iter().flat_map(|group| &group.rows)
    }
}

impl TableBuilder<'_> {
    /// `cell` gives `None` for a figure that is not known.
    fn row(&self, label: &'static str, cell: impl Fn(&Column<'_>) -> Option<LockCell>) -> LockRow {
        let unknown = || LockCell::plain(if self.is_running { PENDING } else { NOT_MEASURED });
        LockRow {
            label,
            cells: self.columns.iter().map(|it| cell(it).unwrap_or_else(unknown)).collect(),
            note: None,
        }
    }

    fn is_final(&self, lock: &GridLock, families: &[FaultFamily]) -> bool {
        !self.is_running || is_searched(self.table, lock, families)
    }

    fn design(&self) -> RowGroup {
        let mut rows = vec![self.row("servers", |it| Some(LockCell::plain(it.facts.servers.to_string())))];
        let lease = |it: &Column<'_>| {
            let job = it.in_grid.head.job?;
            let renewed = if job.renewal.is_some() { ", renewed" } else { "" };
            Some(job.lease.map_or("none".to_owned(), |lease| format!("{}{renewed}", as_set(lease))))
        };
        if distinct(self.columns.iter().map(lease)).len() > 1 {
            rows.push(self.row(LEASE, |it| lease(it).map(LockCell::plain)));
        }
        if self.columns.iter().any(|it| it.facts.design.is_some()) {
            let stated = |word: Option<&str>| Some(LockCell::plain(word.unwrap_or("not stated")));
            rows.push(self.row("lock state", |it| stated(it.facts.design.map(|it| it.kept.word()))));
            rows.push(self.row("lease clock", |it| stated(it.facts.design.map(|it| it.lease.word()))));
        }
        RowGroup { heading: "Design", rows }
    }

    /// A drift and a lagging replica have rows of their own only if they are not safe for every lock.
    fn fault_rows(&self) -> Vec<FaultRow> {
        use FaultFamily::*;
        let is_news = |family| {
            let finished = self.columns.iter().filter(|it| self.is_final(it.in_grid, &[family]));
            finished.filter_map(|it| weakest(it.answer, &[family])).any(|it| it.tolerated != Tolerated::All)
        };
        let mut all: Vec<FaultRow> = vec![("a crash", &[Crash]), ("a partition", &[Partition, LateWrite])];
        match is_news(Drift) {
            true => all.extend([("clock skew", &[Skew][..]), ("clock drift", &[Drift])]),
            false => all.push(("clock skew", &[Skew, Drift])),
        }
        all.push(("a GC pause", &[Pause]));
        all.extend(is_news(Eviction).then_some(("key eviction", &[Eviction][..])));
        all.extend(is_news(Other).then_some(("replica lag", &[Other][..])));
        all
    }

    /// The row of these faults. That of a partition is followed by its pairs, once they are all searched.
    fn with_pairs(&self, faults: &FaultRow) -> Vec<LockRow> {
        let mut row = self.of_faults(faults);
        if !faults.1.contains(&FaultFamily::Partition) {
            return vec![row];
        }
        let mut weak = Vec::new();
        for (cell, column) in row.cells.iter_mut().zip(&self.columns) {
            if !PAIR_ROWS.iter().all(|(_, families)| self.is_final(column.in_grid, families)) {
                *cell = LockCell::plain(PENDING);
                continue;
            }
            let own = column.answer.weak_pairs();
            if cell.tone == Tone::Good && !own.is_empty() {
                "safe alone".clone_into(&mut cell.text);
            }
            weak.extend(own.iter().map(|pair| pair.faults));
        }
        let pairs = PAIR_ROWS.iter().filter(|(_, families)| weak.contains(&families[0]));
        [row].into_iter().chain(pairs.map(|pair| self.of_faults(pair))).collect()
    }

    fn of_faults(&self, (label, families): &FaultRow) -> LockRow {
        let cell = |column: &Column<'_>| {
            let found = self.is_final(column.in_grid, families).then(|| weakest(column.answer, families))?;
            let (text, tone) = margin::cell(found.map(|it| &it.tolerated));
            Some(LockCell::of(text, tone).with_run(found.map_or("", |it| &it.case)))
        };
        let finished = self.columns.iter().filter(|it| self.is_final(it.in_grid, families));
        let margins = Vec::from_iter(finished.filter_map(|it| margin_in(weakest(it.answer, families))));
        LockRow { note: margin::tie(&margins), ..self.row(label, cell) }
    }

    fn fencing(&self) -> RowGroup {
        let families = Vec::from_iter(FaultFamily::ALL.iter().map(|(family, ..)| *family));
        let cell = |column: &Column<'_>| {
            let rows = self.job.rows.iter().zip(&self.table.locks);
            let mut own = rows.filter(|(row, _)| row.lock_name() == column.answer.name);
            let is_final = own.all(|(_, lock)| self.is_final(lock, &families));
            tokens(&column.facts.tokens).filter(|_| is_final || matches!(column.facts.tokens, Tokens::None))
        };
        RowGroup { heading: "Fencing tokens", rows: vec![self.row("protect data", cell)] }
    }

    fn outages(&self) -> RowGroup {
        let mut losses = self.columns.iter().flat_map(|it| &it.facts.server_loss);
        let has_percentile = losses.any(|loss| loss.nine_of_ten().is_some());
        let lost_server = LockRow {
            note: has_percentile.then_some("90th percentile"),
            ..self.row("server loss", |it| it.facts.server_loss.as_ref().map(server_loss))
        };
        let rows = vec![lost_server, self.row("holder crash", |it| self.dead_holder(it))];
        RowGroup { heading: "Unavailable after", rows }
    }

    fn dead_holder(&self, column: &Column<'_>) -> Option<LockCell> {
        let mut cells = self.table.columns.iter().zip(&column.in_grid.cells);
        let (_, cell) = cells.find(|(it, _)| it.scenario.id == JobScenario::HolderDies.word())?;
        let cell = cell.as_ref().filter(|cell| !self.is_running || cell.searched.is_some())?;
        Some(match column.facts.dead_holder? {
            Outage::Endless => {
                LockCell::of("for ever", Tone::Bad).with_run(cell.failures.first().map_or("", |it| &it.case))
            }
            outage => LockCell::plain(outage.to_string()),
        })
    }

    fn cost(&self) -> RowGroup {
        let time = self.row("latency", |it| Some(LockCell::plain(in_words(it.facts.cost?.time))));
        let messages = self.row("messages", |it| Some(LockCell::plain(it.facts.cost?.messages.to_string())));
        RowGroup {
            heading: "Cost of an acquire (its messages include the release)",
            rows: vec![time, messages],
        }
    }
}

/// The margin of two holders that protects least in these families; `None` if their faults have no target.
pub(super) fn weakest<'a>(lock: &'a RowAnswer, families: &[FaultFamily]) -> Option<&'a FamilyMargin> {
    let all = || lock.two_holders.iter().filter(|it| families.contains(&it.faults));
    let least = all().map(|it| it.tolerated.clone()).fold(Tolerated::All, Tolerated::least);
    // If one margin is still moving, the least of two can be a mixture of both.
    all().find(|it| it.tolerated == least).or_else(|| all().find(|it| it.tolerated.is_moving()))
}

pub(super) fn margin_in(found: Option<&FamilyMargin>) -> Option<&StoredMargin> {
    if let Tolerated::Margin(margin) = &found?.tolerated { Some(margin) } else { None }
}

fn tokens(tokens: &Tokens) -> Option<LockCell> {
    Some(match tokens {
        Tokens::Protect => LockCell::of("yes", Tone::Good),
        Tokens::OwnTransaction => LockCell::of("by transaction", Tone::Good),
        Tokens::Fail(margin) => {
            let text = match margin.faults {
                FaultFamily::None => "no".to_owned(),
                FaultFamily::Other => "until a failover".to_owned(),
                family => format!("until a {}", family.label()),
            };
            LockCell::of(text, Tone::Bad).with_run(&margin.case)
        }
        Tokens::None => LockCell::of("no tokens", Tone::Warning),
        Tokens::Unknown => return None,
    })
}

pub(super) fn server_loss(loss: &ServerLoss) -> LockCell {
    let cell = match (loss.nine_of_ten(), loss.downtime) {
        (Some(length), _) | (None, Some(length)) => LockCell::plain(Outage::Lasts(length).to_string()),
        (None, None) => LockCell::of("until it returns", Tone::Bad),
    };
    LockCell { evidence: Some(Evidence::ServerLoss), ..cell }
}

/// The time without a grant, for a sentence outside the table.
pub(super) fn server_loss_in_words(loss: &ServerLoss) -> String {
    match (loss.nine_of_ten(), loss.downtime) {
        (Some(length), _) => format!("for at most {} in 9 of 10 runs", Outage::Lasts(length)),
        (None, Some(length)) => format!("for {}", Outage::Lasts(length)),
        (None, None) => "until that server returns".to_owned(),
    }
}
