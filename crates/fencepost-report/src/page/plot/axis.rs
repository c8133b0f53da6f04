//! An axis for `plotters` with fixed marks and labels.

use plotters::coord::ranged1d::{KeyPointHint, NoDefaultFormatting, Ranged, ValueFormatter};
use std::ops::Range;

#[derive(Clone, Debug)]
pub struct PlotAxis {
    from: f64,
    to: f64,
    is_log: bool,
    marks: Vec<f64>,
    label: fn(f64) -> String,
}

impl PlotAxis {
    /// A linear axis with a mark at each of `marks`. `label` formats their values.
    pub fn linear(from: f64, to: f64, marks: &[f64], label: fn(f64) -> String) -> PlotAxis {
        PlotAxis { from, to, is_log: false, marks: marks.to_vec(), label }
    }

    /// A logarithmic axis with a mark at each power of ten.
    pub fn log(from: f64, to: f64, label: fn(f64) -> String) -> PlotAxis {
        assert!(0.0 < from && from < to, "the ends of a logarithmic axis must be positive and ascending");
        let marks = (-1..=8).map(|power| 10_f64.powi(power)).filter(|at| (from..=to).contains(at)).collect();
        PlotAxis { from, to, is_log: true, marks, label }
    }

    /// A linear axis from 0 % to 100 %.
    pub fn shares() -> PlotAxis {
        PlotAxis::linear(0.0, 1.0, &[0.0, 0.25, 0.5, 0.75, 1.0], |share| format!("{:.0} %", share * 100.0))
    }

    /// A logarithmic axis for durations in microseconds.
    pub fn times(from_us: f64, to_us: f64) -> PlotAxis {
        let label = |us| if us < 1e5 { format!("{} ms", us / 1e3) } else { format!("{} s", us / 1e6) };
        PlotAxis::log(from_us, to_us, label)
    }

    /// The number of labelled marks.
    pub fn count(&self) -> usize {
        self.marks.len()
    }

    fn share_of_axis(&self, value: f64) -> f64 {
        let clamped = value.clamp(self.from.min(self.to), self.to.max(self.from));
        if self.is_log {
            (clamped / self.from).ln() / (self.to / self.from).ln()
        } else {
            (clamped - self.from) / (self.to - self.from)
        }
    }
}

impl Ranged for PlotAxis {
    type FormatOption = NoDefaultFormatting;
    type ValueType = f64;

    fn map(&self, value: &f64, limit: (i32, i32)) -> i32 {
        limit.0 + (self.share_of_axis(*value) * f64::from(limit.1 - limit.0)).round() as i32
    }

    fn key_points<Hint: KeyPointHint>(&self, _: Hint) -> Vec<f64> {
        self.marks.clone()
    }

    fn range(&self) -> Range<f64> {
        self.from..self.to
    }
}

impl ValueFormatter<f64> for PlotAxis {
    fn format_ext(&self, value: &f64) -> String {
        (self.label)(*value)
    }
}
