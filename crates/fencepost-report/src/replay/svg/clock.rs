//! Reconstructs the clocks of machines that differ from true time.

use crate::replay::focus::Focus;
use crate::replay::machine_clock::ReplayedClock;
use crate::replay::mark::Lane;
use crate::replay::recorded_run::RecordedRun;
use fencepost_model::{Instant, MachineId, Span};

/// Nanoseconds that a clock may differ from true time and still count as correct.
const TOLERATED_ERROR: u64 = 20_000_000;
/// At most this many clocks get a column.
const MAX_CLOCKS: usize = 3;

/// One clock of a machine, with its reading at each row of the diagram.
#[derive(Clone, Debug)]
pub(super) struct LocalClock {
    pub machine: MachineId,
    /// `wall clock` or `monotonic`.
    pub name: &'static str,
    /// Lanes of the processes on this machine.
    pub lanes: Vec<Lane>,
    /// Readings by row, in nanoseconds since the start of the run.
    pub readings: Vec<i64>,
    /// Differences from true time by row, in nanoseconds.
    errors: Vec<i64>,
}

impl LocalClock {
    /// Whether the error of the clock changed noticeably since the previous row.
    pub fn error_changes(&self, row: usize) -> bool {
        let change = |row: usize| (self.errors[row] - self.errors[row - 1]).unsigned_abs();
        row > 0 && change(row) > TOLERATED_ERROR
    }

    fn largest_error(&self) -> u64 {
        self.errors.iter().map(|errors| errors.unsigned_abs()).max().unwrap_or(0)
    }

    /// The reading at a row, in seconds since the start of the run.
    pub fn describe(&self, row: usize) -> String {
        let reading = self.readings[row];
        let sign = if reading < 0 { "-" } else { "" };
        format!("{sign}{}", Span(reading.unsigned_abs()).in_seconds())
    }
}

/// Selects the clocks whose readings the diagram shows: those that differ most from true time. Also returns
/// the largest error among the other clocks. Each entry of `rows` holds a row's event count so far and its
/// time.
pub(super) fn clocks(
    run: &RecordedRun<'_>,
    focus: &Focus,
    rows: &[(usize, Instant)],
) -> (Vec<LocalClock>, Option<Span>) {
    let mut all: Vec<LocalClock> = Vec::new();
    for (index, _) in run.roster.machines.iter().enumerate() {
        let machine = MachineId(index as u32);
        let lanes = run.process_on(machine).map_or(Vec::new(), |process| focus.lanes_of(process, run.roster));
        if lanes.iter().any(|lane| *lane != Lane::Resource) {
            all.extend(read(run, machine, &lanes, rows));
        }
    }
    all.sort_by_key(|clock| std::cmp::Reverse(clock.largest_error()));
    let wrong =
        all.iter().take_while(|clock| clock.largest_error() > TOLERATED_ERROR).count().min(MAX_CLOCKS);
    let others = all.split_off(wrong);
    let farthest = others.first().map(|clock| Span(clock.largest_error()));
    all.sort_by_key(|clock| (clock.lanes.first() != Some(&Lane::Service), clock.machine));
    (all, farthest)
}

/// Returns the readings of the wall clock and the monotonic clock of a machine.
fn read(
    run: &RecordedRun<'_>,
    machine: MachineId,
    lanes: &[Lane],
    rows: &[(usize, Instant)],
) -> [LocalClock; 2] {
    let mut clock = ReplayedClock::new(run.roster, machine);
    let new =
        |name| LocalClock { machine, name, lanes: lanes.to_vec(), readings: Vec::new(), errors: Vec::new() };
    let (mut wall, mut mono) = (new("wall clock"), new("monotonic"));
    let mut next = 0;
    for (before, at) in rows {
        for event in run.history.iter().take(*before).skip(next) {
            clock.apply(run.roster, event);
        }
        next = next.max(*before);
        let readings = clock.readings(*at);
        let truth = i64::try_from(at.0).unwrap_or(i64::MAX);
        for (clock, reading) in [(&mut wall, readings.0), (&mut mono, readings.1)] {
            clock.readings.push(reading);
            clock.errors.push(reading.saturating_sub(truth));
        }
    }
    [wall, mono]
}
