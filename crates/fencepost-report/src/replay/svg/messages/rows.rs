//! Computes vertical positions: one row for each text, so that texts never overlap.

use super::flights::Message;
use super::notes::Note;
use crate::replay::svg::scale::interpolate;
use fencepost_model::{Instant, Span};

/// Distance between rows in pixels.
const ROW: i64 = 22;
/// The height in pixels of a row in which a message arrives. It is lower, because it has no text.
const ARRIVAL: i64 = 12;
/// Gaps longer than this are labelled with their duration.
const GAP: Span = Span::from_millis(100);
/// The height of a labelled gap in time, in pixels.
const GAP_ROOM: i64 = 26;
/// A long diagram keeps only its `FIRST` rows, plus `BEFORE` rows before the first violation and `AFTER` rows
/// from there on.
const FIRST: usize = 40;
const BEFORE: usize = 80;
const AFTER: usize = 40;

pub(super) enum RowContent {
    /// A process sends a message to one or more receivers. Holds the index of each copy in the list of
    /// messages.
    Departure(Vec<usize>),
    Arrival,
    /// A text label on a process's timeline. Holds its index in the list of `Note`s.
    Note(usize),
}

pub(super) struct Row {
    pub at: Instant,
    pub y: i64,
    pub content: RowContent,
}

pub(super) struct Rows {
    pub all: Vec<Row>,
    /// The vertical position and duration of each long idle period between two rows.
    pub gaps: Vec<(i64, Span)>,
    pub bottom: i64,
    /// The number of rows that were dropped to keep a long diagram short.
    pub left_out: usize,
    top: i64,
}

impl Rows {
    pub fn new(messages: &[Message], notes: &[Note], top: i64) -> Rows {
        let mut all = unplaced(messages, notes);
        // Order rows with the same timestamp: arriving messages first, then their effects, then outgoing
        // messages.
        all.sort_by_key(|row| {
            let order = match row.content {
                RowContent::Arrival => 0,
                RowContent::Note(_) => 1,
                RowContent::Departure(_) => 2,
            };
            (row.at, order)
        });
        let whole = all.len();
        let violates =
            |row: &Row| matches!(row.content, RowContent::Note(index) if !notes[index].flags.is_empty());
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
            y += if matches!(row.content, RowContent::Arrival) { ARRIVAL } else { ROW };
            row.y = y;
        }
        Rows { all, gaps, bottom: y + 16, left_out, top }
    }

    /// The position at which a message is sent. `None` if its row was left out.
    pub fn departure_y(&self, message: usize) -> Option<i64> {
        let leaves =
            |row: &&Row| matches!(&row.content, RowContent::Departure(all) if all.contains(&message));
        self.all.iter().find(leaves).map(|row| row.y)
    }

    /// The y coordinate of an instant. If no row has that time, it is interpolated between the nearest rows.
    pub fn at(&self, at: Instant) -> i64 {
        interpolate(&self.all, |row| (row.at, row.y), at, (self.top - 8, self.bottom))
    }
}

fn unplaced(messages: &[Message], notes: &[Note]) -> Vec<Row> {
    let mut all: Vec<Row> = Vec::new();
    for (index, message) in messages.iter().enumerate() {
        let is_same =
            |it: &Message| (it.sent, it.source, it.label) == (message.sent, message.source, message.label);
        if !messages[..index].iter().any(is_same) {
            let together = (index..messages.len()).filter(|other| is_same(&messages[*other]));
            all.push(Row { at: message.sent, y: 0, content: RowContent::Departure(together.collect()) });
        }
        if let Some(at) = message.arrived {
            all.push(Row { at, y: 0, content: RowContent::Arrival });
        }
    }
    for (index, note) in notes.iter().enumerate() {
        all.push(Row { at: note.at, y: 0, content: RowContent::Note(index) });
    }
    all.sort_by_key(|row| row.at);
    all.dedup_by(|one, other| {
        one.at == other.at
            && matches!((&one.content, &other.content), (RowContent::Arrival, RowContent::Arrival))
    });
    all
}
