//! Computes vertical positions: one row for each text, so that texts never overlap.

use super::flights::Flight;
use super::notes::Note;
use crate::replay::svg::scale::interpolate;
use fencepost_model::{Instant, Span};

/// Distance between rows in pixels.
const ROW: i64 = 22;
/// Distance between a row and an arrival after it.
const ARRIVAL: i64 = 12;
/// Gaps longer than this are labelled with their duration.
const GAP: Span = Span::from_millis(100);
/// The height of a labelled gap in time, in pixels.
const GAP_ROOM: i64 = 26;
/// Limits on the rows that are drawn: from the start, before the first violation, and after it.
const FIRST: usize = 40;
const BEFORE: usize = 80;
const AFTER: usize = 40;

pub(super) enum What {
    /// One process sends these messages, all with the same name.
    Departure(Vec<usize>),
    Arrival,
    /// A label, as an index into the notes.
    Note(usize),
}

pub(super) struct Row {
    pub at: Instant,
    pub y: i64,
    pub what: What,
}

pub(super) struct Rows {
    pub all: Vec<Row>,
    /// Positions and durations of long gaps.
    pub gaps: Vec<(i64, Span)>,
    pub bottom: i64,
    /// The number of rows that were left out in the middle.
    pub left_out: usize,
    top: i64,
}

impl Rows {
    pub fn new(flights: &[Flight], notes: &[Note], top: i64) -> Rows {
        let mut all = unplaced(flights, notes);
        // Order rows with the same timestamp: arriving messages first, then their effects, then outgoing
        // messages.
        all.sort_by_key(|row| {
            let order = match row.what {
                What::Arrival => 0,
                What::Note(_) => 1,
                What::Departure(_) => 2,
            };
            (row.at, order)
        });
        let whole = all.len();
        let violates = |row: &Row| matches!(row.what, What::Note(index) if !notes[index].flags.is_empty());
        if whole > FIRST + BEFORE + AFTER {
            let middle = all.iter().position(violates).unwrap_or(FIRST + BEFORE);
            all.truncate(middle + AFTER);
            all.drain(FIRST..middle.saturating_sub(BEFORE).max(FIRST));
        }
        let left_out = whole - all.len();
        let (mut y, mut previous, mut gaps) = (top, None, Vec::new());
        for row in &mut all {
            let passed = previous.replace(row.at).map_or(Span::ZERO, |previous| row.at.since(previous));
            if passed > GAP {
                gaps.push((y + GAP_ROOM / 2 + 4, passed));
                y += GAP_ROOM;
            }
            y += if matches!(row.what, What::Arrival) { ARRIVAL } else { ROW };
            row.y = y;
        }
        Rows { all, gaps, bottom: y + 16, left_out, top }
    }

    /// The position at which a message is sent. `None` if its row was left out.
    pub fn left(&self, flight: usize) -> Option<i64> {
        let leaves = |row: &&Row| matches!(&row.what, What::Departure(all) if all.contains(&flight));
        self.all.iter().find(leaves).map(|row| row.y)
    }

    /// The position of a time, interpolated if it has no row.
    pub fn at(&self, at: Instant) -> i64 {
        interpolate(&self.all, |row| (row.at, row.y), at, (self.top - 8, self.bottom))
    }
}

fn unplaced(flights: &[Flight], notes: &[Note]) -> Vec<Row> {
    let mut all: Vec<Row> = Vec::new();
    for (index, flight) in flights.iter().enumerate() {
        let is_same =
            |it: &Flight| (it.sent, it.source, it.label) == (flight.sent, flight.source, flight.label);
        if !flights[..index].iter().any(is_same) {
            let together = (index..flights.len()).filter(|other| is_same(&flights[*other]));
            all.push(Row { at: flight.sent, y: 0, what: What::Departure(together.collect()) });
        }
        if let Some(at) = flight.arrived {
            all.push(Row { at, y: 0, what: What::Arrival });
        }
    }
    for (index, note) in notes.iter().enumerate() {
        all.push(Row { at: note.at, y: 0, what: What::Note(index) });
    }
    all.sort_by_key(|row| row.at);
    all.dedup_by(|one, other| {
        one.at == other.at && matches!((&one.what, &other.what), (What::Arrival, What::Arrival))
    });
    all
}
