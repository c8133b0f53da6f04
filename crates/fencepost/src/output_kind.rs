//! The kinds of file that fencepost writes, and how it recognises each of them.

#[cfg(feature = "full")]
use fencepost_report::{json::read_numbered, libraries::LibraryResult, program::parts::TryPart};

/// The line that marks a scenario as [`OutputKind::PartlyShrunkScenario`].
pub(crate) const PARTLY_SHRUNK: &str =
    "# `fencepost shrink` was stopped. It replaces this file while this line is here.";

#[derive(Clone, Copy, Debug)]
pub(crate) enum OutputKind {
    Page,
    Diagram,
    Junit,
    Metrics,
    AlertRules,
    Summary,
    DecisionRecord,
    /// The scenario that `shrink` writes if it is stopped. Any other scenario may be a user's own.
    PartlyShrunkScenario,
    #[cfg(feature = "full")]
    TryLog,
    #[cfg(feature = "full")]
    TryResult,
    #[cfg(feature = "full")]
    SurveyResult,
    #[cfg(feature = "full")]
    ManPage,
}

impl OutputKind {
    /// The name with its article, for error messages.
    pub fn noun(self) -> &'static str {
        match self {
            OutputKind::Page => "a page",
            OutputKind::Diagram => "a diagram",
            OutputKind::Junit => "a JUnit report",
            OutputKind::Metrics => "a file of metrics",
            OutputKind::AlertRules => "a file of alert rules",
            OutputKind::Summary => "a summary",
            OutputKind::DecisionRecord => "a proposed decision record",
            OutputKind::PartlyShrunkScenario => "a partly shrunk scenario",
            #[cfg(feature = "full")]
            OutputKind::TryLog => "a log of `try`",
            #[cfg(feature = "full")]
            OutputKind::TryResult => "a result of `try`",
            #[cfg(feature = "full")]
            OutputKind::SurveyResult => "a result of `survey`",
            #[cfg(feature = "full")]
            OutputKind::ManPage => "a man page",
        }
    }

    /// Whether fencepost has written this text as a file of this kind. Another program's page or report does not count.
    pub fn matches(self, text: &str) -> bool {
        let mut lines = text.lines();
        match self {
            OutputKind::Page => is_page(text),
            OutputKind::Diagram => {
                text.starts_with(r#"<svg xmlns="http://www.w3.org/2000/svg" class="fp-lanes"#)
            }
            OutputKind::Junit => {
                lines.nth(1).is_some_and(|it| it.starts_with(r#"<testsuites name="fencepost "#))
            }
            OutputKind::Metrics => text.starts_with("# TYPE lock_observed_seconds counter"),
            OutputKind::AlertRules => text.starts_with("# Alert rules for Prometheus. The `lock_*` metrics"),
            OutputKind::Summary => is_summary(text),
            OutputKind::DecisionRecord => is_proposed_decision(text),
            OutputKind::PartlyShrunkScenario => lines.any(|line| line == PARTLY_SHRUNK),
            #[cfg(feature = "full")]
            OutputKind::TryLog => fencepost_try::saved::SavedRuns::from_json(text).is_ok(),
            #[cfg(feature = "full")]
            OutputKind::TryResult => read_numbered::<TryPart>(text).is_ok(),
            #[cfg(feature = "full")]
            OutputKind::SurveyResult => read_numbered::<LibraryResult>(text).is_ok(),
            #[cfg(feature = "full")]
            OutputKind::ManPage => lines.any(|line| line.starts_with(".TH fencepost")),
        }
    }
}

fn is_page(text: &str) -> bool {
    text.starts_with("<!DOCTYPE html>")
        && text.contains(r#"<meta name="color-scheme" content="light dark"><title>"#)
        && text.contains(r#"</title><link rel="icon" href="data:,"><style>"#)
}

/// A document to which a summary was appended has a second title.
fn is_summary(text: &str) -> bool {
    let last_line = text.lines().next_back().unwrap_or_default();
    text.starts_with("# ")
        && titles(text) == 1
        && last_line.ends_with("not a probability; servers are models.")
}

/// A record whose status somebody has changed belongs to the team.
fn is_proposed_decision(text: &str) -> bool {
    let mut head = text.lines().skip(2).skip_while(|line| *line == "- Status: proposed");
    head.next().is_some_and(|line| line.starts_with("- Evidence: ") && line.contains(", fencepost "))
}

/// The number of first-level headings in Markdown. Comments in blocks of code do not count.
fn titles(markdown: &str) -> usize {
    let prose = markdown.split("\n```").step_by(2);
    prose.flat_map(str::lines).filter(|line| line.starts_with("# ")).count()
}
