//! The data and layout that all parts of a picture are drawn from.

use super::clock::{LocalClock, clocks};
use super::columns::{ColumnLayout, Needs, widest};
use super::intervals::Intervals;
use super::row::{Row, rows};
use super::scale::Scale;
use super::violation_marks;
use super::{HEAD, PictureForm, PictureOptions};
use crate::replay::focus::Focus;
use crate::replay::mark::{LONG_FLIGHT, Lane};
use crate::replay::recorded_run::{RecordedRun, service_name};
use fencepost_model::{EventKind, Instant, OwnerId, ResourceEvent, Span};

/// The maximum number of owner lanes: on a wide screen, and on a phone.
const OWNERS: (usize, usize) = (8, 3);

pub(super) struct DiagramLayout<'a> {
    pub run: RecordedRun<'a>,
    pub focus: Focus,
    pub rows: Vec<Row>,
    /// The number of rows that were left out at the end.
    pub more: usize,
    pub held: Intervals,
    pub clocks: Vec<LocalClock>,
    /// The largest error among the clocks whose readings the diagram does not show.
    pub other_clocks: Option<Span>,
    pub flights: Vec<SlowOperation>,
    pub sheet: ColumnLayout,
    pub scale: Scale,
}

/// An operation that was delayed on its way to the resource.
pub(super) struct SlowOperation {
    pub owner: OwnerId,
    /// The diagram row at which the operation was sent; `None` if its owner has no lane.
    pub from: Option<usize>,
    /// The diagram row at which the operation reaches the resource.
    pub to: usize,
    pub sent: Instant,
}

impl<'a> DiagramLayout<'a> {
    /// Computes the layout of a run.
    pub fn new(run: RecordedRun<'a>, detail: &PictureOptions) -> DiagramLayout<'a> {
        let is_narrow = detail.form == PictureForm::Phone;
        let focus = Focus::of(&run, if is_narrow { OWNERS.1 } else { OWNERS.0 });
        let (mut rows, more) = rows(&run, &focus, detail);
        if is_narrow {
            rows.iter_mut().for_each(|row| row.name_owner(run.cast, &focus.owners));
        }
        let held = Intervals::of(&run, &focus, detail.every_event);
        let before: Vec<(usize, Instant)> = rows.iter().map(|row| (before(&run, row), row.at)).collect();
        let (clocks, other_clocks) = clocks(&run, &focus, &before);
        let flights = flights(&run, &rows);
        let of = |wanted: fn(Lane) -> bool| {
            widest(rows.iter().filter(|row| wanted(row.lane)).map(|row| row.text.as_str()))
        };
        let answers = widest(rows.iter().filter_map(|row| row.answer.as_deref()));
        let resource = of(|lane| lane == Lane::Resource).min(150);
        let needs = Needs {
            clocks: clocks.len() as i64,
            promises: held.columns.max(1),
            owners: focus.owners.len(),
            flights: flights.len().min(3) as i64,
            texts: (
                of(|lane| lane == Lane::Service),
                of(|lane| matches!(lane, Lane::Owner(_))),
                answers.max(resource),
            ),
            has_flags: rows.iter().any(|row| !row.flags.is_empty()),
        };
        let sheet = if is_narrow {
            let owners = focus.owners.iter().map(|owner| HEAD.width(run.cast.owner(*owner)));
            let heads = (HEAD.width(&service_name(run.cast)), owners.max().unwrap_or(0));
            ColumnLayout::narrow(needs.promises, needs.owners, heads)
        } else {
            ColumnLayout::new(needs)
        };
        let space = (detail.form.top(), detail.form.longest_gap());
        let scale = Scale::new(&rows, &sheet, space, |row| violation_marks::lines(&run, row).len());
        DiagramLayout { run, focus, rows, more, held, clocks, other_clocks, flights, sheet, scale }
    }

    pub fn event(&self, index: usize) -> i64 {
        self.scale.event(index, self.run.history[index].at)
    }

    /// The top and bottom of an interval between two events. Without an end, it extends to the bottom of the
    /// diagram.
    pub fn reach(&self, from: usize, until: Option<usize>) -> (i64, i64) {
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

fn flights(run: &RecordedRun<'_>, rows: &[Row]) -> Vec<SlowOperation> {
    let flight = |(to, row): (usize, &Row)| {
        let event = &run.history[row.event?];
        let EventKind::Resource(ResourceEvent::Decided { tag, tenure, sent, .. }) = &event.kind else {
            return None;
        };
        (event.at.since(*sent) > LONG_FLIGHT).then_some(())?;
        let number = format!("#{}", tenure.0);
        let leaves = |row: &Row| row.departs && row.at == *sent && row.text.ends_with(&number);
        let from = rows.iter().position(leaves);
        Some(SlowOperation { owner: tag.owner, from, to, sent: *sent })
    };
    rows.iter().enumerate().filter_map(flight).collect()
}
