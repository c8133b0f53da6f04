//! The data and layout that all parts of a picture are drawn from.

use super::clock::{LocalClock, clocks};
use super::columns::{ColumnContents, ColumnLayout, widest};
use super::intervals::Intervals;
use super::row::{Row, rows};
use super::scale::{Placed, Scale};
use super::svg_writer::TextStyle;
use super::violation_marks;
use super::{PictureForm, PictureOptions};
use crate::replay::focus::Focus;
use crate::replay::mark::Lane;
use crate::replay::recorded_run::{RecordedRun, service_name};
use fencepost_model::{Instant, Span};

/// The maximum number of owner lanes: on a wide screen, and on a phone.
const OWNERS: (usize, usize) = (8, 3);

pub(super) struct DiagramLayout<'a> {
    pub run: RecordedRun<'a>,
    pub focus: Focus,
    pub rows: Vec<Row>,
    /// The number of rows for which there was no room.
    pub more: usize,
    pub intervals: Intervals,
    pub clocks: Vec<LocalClock>,
    /// The largest error among the clocks whose readings the diagram does not show.
    pub other_clocks: Option<Span>,
    pub columns: ColumnLayout,
    pub scale: Scale,
}

impl<'a> DiagramLayout<'a> {
    /// Computes the layout of a run.
    pub fn new(run: RecordedRun<'a>, options: &PictureOptions) -> DiagramLayout<'a> {
        let is_narrow = options.form == PictureForm::Phone;
        let focus = Focus::of(&run, if is_narrow { OWNERS.1 } else { OWNERS.0 });
        let (mut rows, more) = rows(&run, &focus, options);
        if is_narrow {
            rows.iter_mut().for_each(|row| row.name_owner(run.roster, &focus.owners));
        }
        let intervals = Intervals::of(&run, &focus, options.every_event);
        let before: Vec<(usize, Instant)> = rows.iter().map(|row| (before(&run, row), row.at)).collect();
        let (clocks, other_clocks) = clocks(&run, &focus, &before);
        let of = |wanted: fn(Lane) -> bool| {
            widest(rows.iter().filter(|row| wanted(row.lane)).map(|row| row.text.as_str()))
        };
        let answers = widest(rows.iter().filter_map(|row| row.answer.as_deref()));
        let resource = of(|lane| lane == Lane::Resource).min(150);
        let contents = ColumnContents {
            clocks: clocks.len() as i64,
            promises: intervals.columns.max(1),
            owners: focus.owners.len(),
            flights: rows.iter().filter_map(|row| row.delayed_operation(&run)).count().min(3) as i64,
            texts: (
                of(|lane| lane == Lane::Service),
                of(|lane| matches!(lane, Lane::Owner(_))),
                answers.max(resource),
            ),
            has_flags: rows.iter().any(|row| !row.flags.is_empty()),
        };
        let columns = if is_narrow {
            let owners =
                focus.owners.iter().map(|owner| TextStyle::HEADING.width(run.roster.owner_label(*owner)));
            let heads = (TextStyle::HEADING.width(&service_name(run.roster)), owners.max().unwrap_or(0));
            let time = rows.last().map_or(0, |row| TextStyle::TIME.width(&row.at.in_seconds()));
            ColumnLayout::narrow(contents.promises, contents.owners, heads, time)
        } else {
            ColumnLayout::new(contents)
        };
        let space = (options.form.top(), options.form.longest_gap());
        let scale =
            Scale::new(&rows, &columns, space, |row| violation_marks::lines(&run, &columns, row).len());
        DiagramLayout { run, focus, rows, more, intervals, clocks, other_clocks, columns, scale }
    }

    /// Each row with its position and its wrapped texts.
    pub fn placed_rows(&self) -> impl Iterator<Item = (&Row, &Placed)> {
        self.rows.iter().zip(&self.scale.placed)
    }

    /// The vertical position of the event with this index in the history.
    pub fn event(&self, index: usize) -> i64 {
        self.scale.event(index, self.run.history[index].at)
    }

    /// The top and bottom of an interval between two events. Without an end, it extends to the bottom of the
    /// diagram.
    pub fn vertical_extent(&self, from: usize, until: Option<usize>) -> (i64, i64) {
        (self.event(from), until.map_or(self.scale.bottom, |until| self.event(until)))
    }

    pub fn times(&self, from: usize, until: Option<usize>) -> String {
        match until {
            Some(until) => format!("{} to {}", self.run.stamp(from), self.run.stamp(until)),
            None => format!("from {} until the run was over", self.run.stamp(from)),
        }
    }
}

/// The number of events in the history up to and including this diagram row.
fn before(run: &RecordedRun<'_>, row: &Row) -> usize {
    match row.event {
        Some(index) => index + 1,
        None => run.history.partition_point(|event| event.at <= row.at),
    }
}
