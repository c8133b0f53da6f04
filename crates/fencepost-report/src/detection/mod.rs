//! The table of planted defects: which search strategy found them, and how soon.

mod stored;

pub use stored::{DetectionHead, DetectionResults, StoredDefect, StoredStrategy};

use crate::formatting::thousands;
use fencepost_explore::detection::{DetectionMethod, DetectionResult};
use std::fmt::Write;
use std::time::Duration;

/// Results of one search strategy for one defect, over several independent searches.
pub struct StrategyResult {
    pub way: DetectionMethod,
    /// The result and duration of each search.
    pub bites: Vec<(DetectionResult, Duration)>,
    /// Unexpected violations in variants without the defect, as variant, property and run.
    pub alarms: Vec<(String, &'static str, u64)>,
}

/// Results for one defect.
pub struct DefectResult {
    pub lock: &'static str,
    pub defect: &'static str,
    /// The scenario and variant with only this defect. `None` if there is none.
    pub place: Option<String>,
    /// One entry per strategy.
    pub columns: Vec<StrategyResult>,
}

impl StrategyResult {
    /// The number of searches that found the defect.
    pub fn caught(&self) -> usize {
        self.bites.iter().filter(|(bite, _)| bite.caught.is_some()).count()
    }

    /// The median number of runs and of milliseconds until the defect was found. `None` if fewer than half of
    /// the searches found it.
    pub fn median(&self) -> Option<(u64, u128)> {
        let mut runs: Vec<u64> =
            self.bites.iter().map(|(bite, _)| bite.caught.map_or(u64::MAX, |(_, run)| run)).collect();
        let mut times: Vec<u128> = self
            .bites
            .iter()
            .map(|(bite, time)| if bite.caught.is_some() { time.as_millis() } else { u128::MAX })
            .collect();
        runs.sort_unstable();
        times.sort_unstable();
        let middle = runs.len() / 2;
        let run = *runs.get(middle)?;
        (run < u64::MAX).then(|| (run, times[middle]))
    }

    fn property(&self) -> Option<&'static str> {
        self.bites.iter().find_map(|(bite, _)| bite.caught.map(|(property, _)| property))
    }

    fn describe(&self) -> String {
        let starts = self.bites.len();
        match (self.median(), self.property()) {
            (Some((runs, millis)), Some(property)) => format!(
                "{property}, {} runs, {}.{:02}s{}",
                thousands(runs),
                millis / 1000,
                millis % 1000 / 10,
                if self.caught() < starts {
                    format!(" ({} of {starts})", self.caught())
                } else {
                    String::new()
                }
            ),
            (None, Some(property)) => format!("{property}, {} of {starts} starts", self.caught()),
            _ => {
                let most = self.bites.iter().map(|(bite, _)| bite.runs).max().unwrap_or(0);
                let failed = self.bites.iter().find_map(|(bite, _)| bite.failed.as_deref());
                failed.map_or_else(|| format!("not caught in {} runs", thousands(most)), str::to_owned)
            }
        }
    }
}

impl DefectResult {
    pub fn is_caught(&self) -> bool {
        self.columns.iter().any(|column| column.caught() > 0)
    }

    /// Formats the defect's results as several lines of text.
    pub fn describe(&self) -> String {
        let mut text = format!("{} · {}", self.lock, self.defect);
        match &self.place {
            Some(place) => {
                let _ = writeln!(text, " · {place}");
            }
            None => text += " · NO SCENARIO plants it by itself\n",
        }
        for column in &self.columns {
            let _ = writeln!(text, "  {:<11} {}", column.way.word(), column.describe());
            for (variant, property, run) in &column.alarms {
                let _ = writeln!(text, "  {:<11} FALSE ALARM: {property} in {variant}, run {run}", "");
            }
        }
        text
    }
}

/// Summarises how many defects were found, and lists those that were not.
pub fn summary(rows: &[DefectResult]) -> String {
    let caught = rows.iter().filter(|row| row.is_caught()).count();
    let alarms: usize = rows.iter().flat_map(|row| &row.columns).map(|column| column.alarms.len()).sum();
    let mut text = format!("{caught} of {} defects caught, {alarms} false alarms on twins\n", rows.len());
    for row in rows.iter().filter(|row| !row.is_caught()) {
        let why = if row.place.is_some() { "within the budget" } else { "no scenario plants it by itself" };
        let _ = writeln!(text, "  not caught: {} {} ({why})", row.lock, row.defect);
    }
    text
}
