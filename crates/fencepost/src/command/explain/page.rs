//! The layout of a page of `fencepost explain`.

use fencepost_report::width::{TEXT, two_columns, wrapped};

/// Categories of terms, in the order in which they are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Category {
    Lock,
    Fault,
    Grid,
    Concept,
    Report,
    Property,
    Assumption,
    Fix,
    Gate,
    Commit,
    RunEvent,
    Trigger,
    Point,
    Message,
    Target,
    Preset,
    Workload,
    Setting,
    Value,
    Defect,
    Key,
    Hazard,
    Axis,
    Model,
    Exit,
    Scenario,
    TryTerm,
    Cause,
    WorkerCause,
    Note,
    TryFault,
    TryKey,
}

impl Category {
    /// Every category of terms, with its singular and plural name.
    pub const ALL: &[(Category, &str, &str)] = &[
        (Category::Lock, "lock", "Locks"),
        (Category::Fault, "fault", "Faults"),
        (Category::Grid, "term in the grid", "Terms in the grid"),
        (Category::Concept, "term", "Terms"),
        (Category::Report, "term in reports", "Terms in reports"),
        (Category::Property, "property", "Properties"),
        (Category::Assumption, "assumption", "Assumptions"),
        (Category::Fix, "fix", "Fixes"),
        (Category::Gate, "gate", "Gates"),
        (Category::Commit, "time of a commit", "Commits"),
        (Category::RunEvent, "event of a run", "Events of a run"),
        (Category::Trigger, "trigger of a fault", "Triggers"),
        (Category::Point, "decision point", "Decision points"),
        (Category::Message, "kind of message", "Messages"),
        (Category::Target, "target", "Targets"),
        (Category::Preset, "preset", "Presets"),
        (Category::Workload, "workload", "Workloads"),
        (Category::Setting, "setting", "Settings"),
        (Category::Value, "value", "Values"),
        (Category::Defect, "defect", "Defects"),
        (Category::Key, "key", "Keys in files"),
        (Category::Hazard, "hazard", "Hazards"),
        (Category::Axis, "axis", "Axes"),
        (Category::Model, "model of a history", "Models of histories"),
        (Category::Exit, "exit code", "Exit codes"),
        (Category::Scenario, "scenario", "Scenarios"),
        (Category::TryTerm, "term of `try`", "Terms of `try`"),
        (Category::Cause, "cause of damage in a service or job", "Causes of damage in services and jobs"),
        (Category::WorkerCause, "cause of damage in a worker", "Causes of damage in workers and schedulers"),
        (Category::Note, "note of `try`", "Notes of `try`"),
        (Category::TryFault, "fault of `try`", "Faults of `try`"),
        (Category::TryKey, "key of a try file", "Keys of try files"),
    ];

    /// Looks up a category by its singular name.
    pub fn named(name: &str) -> Category {
        let known = Category::ALL.iter().find(|(_, one, _)| *one == name);
        known.unwrap_or_else(|| panic!("no category of terms is called `{name}`")).0
    }

    fn singular(self) -> &'static str {
        Category::ALL.iter().find(|(category, ..)| *category == self).map_or("word", |(_, one, _)| one)
    }
}

/// A page on a term: its meaning, followed by rows of facts.
#[derive(Debug)]
pub(super) struct Page {
    pub name: String,
    pub category: Category,
    paragraphs: Vec<String>,
    rows: Vec<(String, String)>,
    /// Further rows, in groups with a heading.
    sections: Vec<(&'static str, Vec<(&'static str, String)>)>,
    code: String,
}

impl Page {
    pub fn new(name: impl Into<String>, category: Category, meaning: impl Into<String>) -> Page {
        let paragraphs = vec![sentence(meaning.into())];
        Page {
            name: name.into(),
            category,
            paragraphs,
            rows: Vec::new(),
            sections: Vec::new(),
            code: String::new(),
        }
    }

    /// Adds a paragraph, unless it is empty.
    #[must_use]
    pub fn paragraph(mut self, text: impl Into<String>) -> Page {
        let text = text.into();
        if !text.is_empty() {
            self.paragraphs.push(sentence(text));
        }
        self
    }

    /// Adds a row. Rows without a value are left out.
    #[must_use]
    pub fn row(mut self, label: impl Into<String>, value: impl Into<String>) -> Page {
        let value = value.into();
        if !value.is_empty() {
            self.rows.push((label.into(), value));
        }
        self
    }

    /// Adds a group of rows with a heading, below all other rows. Empty groups are left out.
    #[must_use]
    pub fn section(
        mut self,
        heading: &'static str,
        rows: impl IntoIterator<Item = (&'static str, String)>,
    ) -> Page {
        let rows = Vec::from_iter(rows);
        if !rows.is_empty() {
            self.sections.push((heading, rows));
        }
        self
    }

    /// Adds lines of code, which are not wrapped.
    #[must_use]
    pub fn code(self, code: String) -> Page {
        Page { code, ..self }
    }

    pub fn render(&self) -> String {
        let mut text = format!("{} ({})\n", self.name, self.category.singular());
        for paragraph in &self.paragraphs {
            text += &format!("\n{}", wrapped("  ", "  ", paragraph, TEXT));
        }
        if !self.rows.is_empty() {
            text.push('\n');
        }
        text += &two_columns("  ", &self.rows);
        for (heading, rows) in &self.sections {
            text += &format!("\n  {heading}\n{}", two_columns("    ", rows));
        }
        if !self.code.is_empty() {
            text.push('\n');
        }
        for line in self.code.lines() {
            text += format!("  {line}").trim_end();
            text.push('\n');
        }
        text
    }
}

/// Turns a fragment into a sentence, with a capital letter and a full stop.
fn sentence(text: String) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|first| first.to_uppercase().to_string()).unwrap_or_default();
    let stop = if text.ends_with(['.', ':']) || text.is_empty() { "" } else { "." };
    format!("{first}{}{stop}", letters.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_reads_from_meaning_to_facts() {
        let page =
            Page::new("pause", Category::Fault, "the process does not run").row("example", "pause = {}");
        assert_eq!(page.render(), "pause (fault)\n\n  The process does not run.\n\n  example  pause = {}\n");
    }
}
