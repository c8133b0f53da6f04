//! The output of a sweep on the terminal: a line for each scenario or lock, then a summary.

pub(crate) mod damage;
mod overview;
mod result;
mod summary;
#[cfg(test)]
mod tests;
mod unexpected;

use crate::figures::{self, RowFigures};
use crate::formatting::counted;
use crate::paint::{HEAD, paint};
use fencepost_sweep::{NotRepeated, PropertyResult, Row, RowStatus, RunEvent, Selection, Started};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Verbosity {
    /// Only the summary, and results that are not as expected.
    Quiet,
    /// Also a line for each scenario, or for each lock if there is only one scenario.
    #[default]
    Normal,
    /// Also lists every violated property of every lock with its cause, and the events and faults that
    /// occurred.
    Verbose,
}

/// Turns the events of a sweep into text. The caller prints each text at once.
#[derive(Default)]
pub struct SweepReport {
    verbosity: Verbosity,
    scenarios: Vec<ScenarioTexts>,
    started: Option<Started>,
    rows: Vec<Row>,
    /// The number of entries of `rows` that belong to scenarios that are finished and already printed.
    printed: usize,
    not_repeated: Vec<NotRepeated>,
    /// Whether `--ask` has replaced the expectations.
    is_question: bool,
    /// Whether no selected scenario lists a violation under `[expect]`.
    expects_nothing: bool,
}

struct ScenarioTexts {
    id: String,
    title: String,
    /// The remedy that prevents the failure. Empty if the scenario names none.
    cure: String,
}

impl SweepReport {
    pub fn new(verbosity: Verbosity) -> SweepReport {
        SweepReport { verbosity, ..SweepReport::default() }
    }

    /// Makes the report show the titles and cures of the selected scenarios. By default it shows their ids.
    #[must_use]
    pub fn with_titles(mut self, selection: &Selection) -> SweepReport {
        let texts = selection.scenarios.iter().map(|chosen| ScenarioTexts {
            id: chosen.scenario.id.clone(),
            title: chosen.scenario.title.clone(),
            cure: chosen.scenario.cure.clone(),
        });
        self.scenarios = texts.collect();
        let mut expectations = selection.scenarios.iter().map(|chosen| &chosen.scenario.expect);
        self.expects_nothing =
            expectations.all(|it| it.broken.values().chain(it.may_break.values()).all(Vec::is_empty));
        self
    }

    /// Makes the report call results answers, because `--ask` has replaced the expectations.
    #[must_use]
    pub fn asking(self, is_question: bool) -> SweepReport {
        SweepReport { is_question, ..self }
    }

    /// Describes everything so far that is not as expected. Empty if there is nothing to report.
    pub fn not_as_expected(&self) -> String {
        unexpected::unexpected(&self.rows, &self.not_repeated)
    }

    /// Returns the text to print for an event, which may be empty.
    pub fn handle_event(&mut self, event: &RunEvent) -> String {
        match event {
            RunEvent::Progress { .. } => String::new(),
            RunEvent::Started(started) => {
                self.started = Some(started.clone());
                match self.verbosity {
                    Verbosity::Normal if self.is_overview() => overview::header(),
                    Verbosity::Quiet | Verbosity::Normal => String::new(),
                    Verbosity::Verbose => header(started),
                }
            }
            RunEvent::Row(row) => self.row(row),
            RunEvent::NotRepeated(case) => {
                self.not_repeated.push(case.clone());
                String::new()
            }
            RunEvent::Finished(summary) => {
                let mut text = self.end_of_scenario();
                if self.verbosity != Verbosity::Quiet {
                    text += &figures::terminal(&Vec::from_iter(self.rows.iter().map(RowFigures::of)));
                }
                text += &self.not_as_expected();
                let is_unlisted = |row: &Row| row.opinions.contains(&PropertyResult::Broke);
                if self.verbosity != Verbosity::Quiet && self.rows.iter().any(is_unlisted) {
                    text += &crate::stored::unlisted_hint(self.expects_nothing);
                }
                text + &summary::summary(
                    summary,
                    &self.rows,
                    &self.not_repeated,
                    self.verbosity,
                    self.is_question,
                )
            }
        }
    }

    /// Whether the output has just one line per scenario.
    fn is_overview(&self) -> bool {
        self.verbosity == Verbosity::Normal && self.started.as_ref().is_some_and(|it| it.scenarios > 1)
    }

    fn row(&mut self, row: &Row) -> String {
        let is_new = self.rows.last().is_none_or(|last| last.scenario != row.scenario);
        let mut text = if is_new { self.end_of_scenario() } else { String::new() };
        self.rows.push(row.clone());
        if self.verbosity == Verbosity::Quiet || self.is_overview() {
            return text;
        }
        if is_new {
            text += &self.title(row);
        }
        let width = self.started.as_ref().map_or(0, |started| started.widths.1);
        text += &result::line(row, width);
        if self.verbosity == Verbosity::Verbose {
            text += &result::details(row);
        }
        text
    }

    /// The text to print after the result of a scenario's last variant.
    fn end_of_scenario(&mut self) -> String {
        let rows = &self.rows[self.printed..];
        let Some(first) = rows.first() else { return String::new() };
        let texts = self.texts(&first.scenario);
        let is_as_expected = rows.iter().all(|row| row.status <= RowStatus::Deferred);
        let text = match texts {
            _ if self.is_overview() => overview::line(texts, rows),
            Some(texts) if self.verbosity != Verbosity::Quiet && is_as_expected && !texts.cure.is_empty() => {
                format!("  Prevented by: {}\n", texts.cure)
            }
            _ => String::new(),
        };
        self.printed = self.rows.len();
        text
    }

    fn title(&self, row: &Row) -> String {
        let gap = if self.rows.len() > 1 { "\n" } else { "" };
        let title = self.texts(&row.scenario).map_or(String::new(), |texts| format!(": {}", texts.title));
        format!("{gap}{}{title}\n", paint(HEAD, &row.scenario))
    }

    fn texts(&self, id: &str) -> Option<&ScenarioTexts> {
        self.scenarios.iter().find(|texts| texts.id == id)
    }
}

fn header(started: &Started) -> String {
    let seeds = match &started.seeds {
        Some(seeds) if seeds.from == 0 => counted(seeds.to, "seed"),
        Some(seeds) => seeds.to_string(),
        None => counted(started.runs, "run"),
    };
    let (scenarios, rows) = (counted(started.scenarios, "scenario"), counted(started.rows, "lock"));
    let part = started.partition.map(|part| format!("part {part} · ")).unwrap_or_default();
    let name = paint(HEAD, format!("fencepost {}", started.version));
    format!("{name} · {scenarios} · {rows} · {seeds} · {part}{} runtime\n\n", started.runtime.word())
}
