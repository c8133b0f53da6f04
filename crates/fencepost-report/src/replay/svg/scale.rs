//! Computes vertical positions. Texts never overlap, and long idle periods are cut out.

use super::columns::{ColumnLayout, fitted};
use super::row::Row;
use super::text::LINE;
use crate::replay::mark::{LONG_DELAY, Lane};
use fencepost_model::{Instant, Span};
use std::collections::BTreeMap;

/// Minimum distance between two rows in pixels.
const ROW: i64 = 17;
/// The height in pixels of the break symbol that replaces an idle period on the time axis.
pub(super) const GAP_HEIGHT: i64 = 20;

pub(super) struct Placed {
    at: Instant,
    pub y: i64,
    /// The text, wrapped into lines.
    pub lines: Vec<String>,
    /// The response of the resource, wrapped into lines.
    pub answer: Vec<String>,
}

/// An idle period that was cut out of the time axis.
pub(super) struct TimeGap {
    /// The y coordinate of the centre of the break symbol that stands for this idle period.
    pub y: i64,
    pub lasted: Span,
}

/// Vertical positions of rows, events and times.
pub(super) struct Scale {
    pub placed: Vec<Placed>,
    pub time_gaps: Vec<TimeGap>,
    pub top: i64,
    pub bottom: i64,
    by_event: BTreeMap<usize, usize>,
}

impl Scale {
    /// Places rows below `top`. The time between two rows adds at most `max_gap` pixels; longer periods are cut
    /// out.
    pub fn new(
        rows: &[Row],
        columns: &ColumnLayout,
        (top, max_gap): (i64, i64),
        flag_lines: impl Fn(&Row) -> usize,
    ) -> Scale {
        let unit = unit(rows, max_gap);
        let lanes = columns.lanes();
        // For each lane, the y coordinate at which its last text ends, so that the next text does not overlap
        // it. The extra entry is for the column of violations.
        let mut floors = vec![top; lanes.len() + 1];
        let lowest = |floors: &[i64]| floors.iter().copied().max().unwrap_or(top);
        let by_event = rows.iter().enumerate().filter_map(|(index, row)| Some((row.event?, index))).collect();
        let mut scale = Scale { placed: Vec::new(), time_gaps: Vec::new(), top, bottom: top, by_event };
        let mut y = top;
        for (index, row) in rows.iter().enumerate() {
            let passed = if index == 0 { Span::ZERO } else { row.at.since(rows[index - 1].at) };
            let room = i64::try_from(passed.as_nanos() / unit).unwrap_or(i64::MAX);
            if room > max_gap && passed > LONG_DELAY {
                let lowest = lowest(&floors).max(y + 10);
                scale.time_gaps.push(TimeGap { y: lowest + GAP_HEIGHT / 2, lasted: passed });
                y = lowest + GAP_HEIGHT + 10;
            } else {
                y += ROW + room.min(max_gap);
            }
            let lines = fitted(columns, row.lane, &row.text);
            let answer = row.answer.as_deref().map(|answer| fitted(columns, Lane::Resource, answer));
            let answer = answer.unwrap_or_default();
            if columns.is_narrow {
                y = y.max(lowest(&floors) + 9);
                let high = lines.len() + flag_lines(row);
                floors[0] = y - 8 + LINE * high as i64;
                scale.placed.push(Placed { at: row.at, y, lines, answer });
                continue;
            }
            y = touched(row, &lanes).iter().map(|lane| floors[*lane] + 9).fold(y, i64::max);
            if !row.flags.is_empty() {
                y = y.max(floors[lanes.len()] + 9);
                floors[lanes.len()] = y - 8 + LINE * flag_lines(row) as i64;
            }
            for lane in touched(row, &lanes) {
                let high = match lanes[lane] {
                    of if of == row.lane || row.lane == Lane::Across => lines.len(),
                    Lane::Resource => answer.len(),
                    _ => 0,
                };
                floors[lane] = y - 8 + LINE * high as i64;
            }
            scale.placed.push(Placed { at: row.at, y, lines, answer });
        }
        scale.bottom = lowest(&floors).max(y + 8) + 10;
        scale
    }

    /// The y coordinate of an event. If the event has no row, the coordinate is interpolated from its time.
    pub fn event(&self, index: usize, at: Instant) -> i64 {
        self.by_event.get(&index).map_or_else(|| self.at(at), |row| self.placed[*row].y)
    }

    pub fn at(&self, at: Instant) -> i64 {
        interpolate(&self.placed, |row| (row.at, row.y), at, (self.top, self.bottom))
    }

    pub fn row_of(&self, event: usize) -> Option<usize> {
        self.by_event.get(&event).copied()
    }
}

/// Interpolates the y coordinate of the instant `at` between rows that are sorted by time. `point` returns a
/// row's time and y coordinate. Instants before or after all rows are placed at the `edges`.
pub(super) fn interpolate<T>(
    rows: &[T],
    point: fn(&T) -> (Instant, i64),
    at: Instant,
    edges: (i64, i64),
) -> i64 {
    let (before, after) = rows.split_at(rows.partition_point(|row| point(row).0 < at));
    match (before.last().map(point), after.first().map(point)) {
        (_, Some((time, y))) if time == at => y,
        (None, _) => edges.0,
        (_, None) => edges.1,
        (Some((start, from)), Some((end, to))) => {
            from + (i128::from(to - from) * i128::from(at.since(start).0) / i128::from(end.since(start).0))
                as i64
        }
    }
}

/// The indexes of the lanes that a row occupies with its text or its arrow.
fn touched(row: &Row, lanes: &[Lane]) -> Vec<usize> {
    match (row.lane, &row.answer) {
        (Lane::Across, _) => (0..lanes.len()).collect(),
        (Lane::Owner(index), Some(_)) => (index + 1..lanes.len()).collect(),
        (Lane::Owner(index), None) if row.departs.is_some() => (index + 1..lanes.len() - 1).collect(),
        (lane, _) => (0..lanes.len()).filter(|place| lanes[*place] == lane).collect(),
    }
}

/// Chooses the scale of the time axis in nanoseconds per pixel: 1, 2 or 5 times a power of ten. It takes the
/// finest scale at which the picture stays short and only a few idle periods have to be cut out.
fn unit(rows: &[Row], max_gap: i64) -> u64 {
    let gaps: Vec<u64> = rows.windows(2).map(|pair| pair[1].at.since(pair[0].at).as_nanos()).collect();
    let max_gap = max_gap as u64;
    let room = ROW as u64 * rows.len() as u64 * max_gap / 40;
    let time_gaps = (rows.len() / 10).max(2);
    let fits = |unit: &u64| {
        let needed: u64 = gaps.iter().map(|gap| (gap / unit).min(max_gap)).sum();
        needed <= room && gaps.iter().filter(|gap| **gap / unit > max_gap).count() <= time_gaps
    };
    let units = (3..18).flat_map(|zeros| [1, 2, 5].map(|digit| digit * 10_u64.pow(zeros)));
    units.into_iter().find(fits).unwrap_or(u64::MAX)
}
