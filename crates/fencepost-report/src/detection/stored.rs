//! The table of planted defects as JSON Lines, as `fencepost detection --format json` prints it.

use super::{DefectResult, StrategyResult};
use serde::{Deserialize, Serialize};

/// Results for all planted defects.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DetectionResults {
    pub head: DetectionHead,
    /// One entry per defect.
    pub defects: Vec<StoredDefect>,
}

/// The limits with which `fencepost detection` searched for planted defects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct DetectionHead {
    pub version: String,
    /// The time limit of one search, in milliseconds.
    pub most_millis: u64,
    /// The maximum number of runs in one search.
    pub most_runs: u64,
    /// Runs of each variant without the defect, to look for false alarms.
    pub twin_runs: u64,
    /// The number of independent searches per strategy and defect.
    pub starts: u64,
    pub jobs: u64,
}

/// Results for one defect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoredDefect {
    pub lock: String,
    pub defect: String,
    /// The scenario and variant with only this defect. `None` if there is none.
    pub place: Option<String>,
    /// Whether any strategy found the defect.
    pub caught: bool,
    /// One entry per strategy.
    pub strategies: Vec<StoredStrategy>,
}

/// Results of one strategy for one defect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoredStrategy {
    pub strategy: String,
    pub starts: u64,
    /// The number of searches that found the defect.
    pub caught: u64,
    /// The property whose violation revealed the defect.
    pub property: Option<String>,
    /// The median number of runs until the defect was found. `None` if fewer than half of the searches found
    /// it.
    pub median_runs: Option<u64>,
    /// The median time until the defect was found. `None` if fewer than half of the searches found it.
    pub median_millis: Option<u64>,
    /// The largest number of runs in any one search.
    pub most_runs: u64,
    /// The error message, if a search failed.
    pub failed: Option<String>,
    /// Unexpected violations in variants without the defect, as variant, property and run.
    pub false_alarms: Vec<(String, String, u64)>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "event")]
enum Line {
    #[serde(alias = "teeth")]
    Detection(DetectionHead),
    #[serde(alias = "tooth")]
    Defect(StoredDefect),
}

impl DetectionResults {
    /// Parses the output of `fencepost detection --format json`. Errors name the 1-based line.
    pub fn read(text: &str) -> Result<DetectionResults, String> {
        let mut results = DetectionResults::default();
        for (number, line) in text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty()) {
            match serde_json::from_str(line).map_err(|error| format!("line {}: {error}", number + 1))? {
                Line::Detection(head) => results.head = head,
                Line::Defect(bug) => results.defects.push(bug),
            }
        }
        Ok(results)
    }
}

impl DetectionHead {
    /// Formats the limits as one line of JSON, with a line break.
    pub fn line(&self) -> String {
        line(&Line::Detection(self.clone()))
    }
}

impl StoredDefect {
    /// Formats the defect's results as one line of JSON, with a line break.
    pub fn line(&self) -> String {
        line(&Line::Defect(self.clone()))
    }
}

fn line(line: &Line) -> String {
    serde_json::to_string(line).expect("a line has no maps with odd keys") + "\n"
}

impl From<&DefectResult> for StoredDefect {
    fn from(row: &DefectResult) -> StoredDefect {
        StoredDefect {
            lock: row.lock.to_owned(),
            defect: row.defect.to_owned(),
            place: row.place.clone(),
            caught: row.is_caught(),
            strategies: row.columns.iter().map(StoredStrategy::from).collect(),
        }
    }
}

impl From<&StrategyResult> for StoredStrategy {
    fn from(column: &StrategyResult) -> StoredStrategy {
        let median = column.median();
        let alarm = |(variant, property, run): &(String, &'static str, u64)| {
            (variant.clone(), (*property).to_owned(), *run)
        };
        StoredStrategy {
            strategy: column.way.word().to_owned(),
            starts: column.bites.len() as u64,
            caught: column.caught() as u64,
            property: column.property().map(str::to_owned),
            median_runs: median.map(|(runs, _)| runs),
            median_millis: median.map(|(_, millis)| millis as u64),
            most_runs: column.bites.iter().map(|(bite, _)| bite.runs).max().unwrap_or(0),
            failed: column.bites.iter().find_map(|(bite, _)| bite.failed.clone()),
            false_alarms: column.alarms.iter().map(alarm).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_read() {
        let head = DetectionHead {
            version: "1.2.3".to_owned(),
            most_runs: 7,
            starts: 3,
            ..DetectionHead::default()
        };
        let column = StoredStrategy {
            strategy: "random".to_owned(),
            starts: 3,
            caught: 1,
            property: Some("fencing".to_owned()),
            median_runs: None,
            median_millis: None,
            most_runs: 7,
            failed: None,
            false_alarms: vec![("twin".to_owned(), "fair".to_owned(), 2)],
        };
        let bug = StoredDefect {
            lock: "redis".to_owned(),
            defect: "a < b".to_owned(),
            place: None,
            caught: true,
            strategies: vec![column],
        };
        let text = head.line() + &bug.line();
        assert_eq!(DetectionResults::read(&text), Ok(DetectionResults { head, defects: vec![bug] }));
        let wrong = DetectionResults::read("{\"event\":\"defect\"}").expect_err("it lacks a lock");
        assert!(wrong.starts_with("line 1: "), "{wrong}");
    }
}
