//! Tests the way from a named lock to its fix, and to its guard in CI.

mod agreement;
mod brief_search;
mod comparison;
mod config;
mod cures;
mod drawn_pairs;
mod guard;
mod kinds;
mod live_table;
mod one_job;
mod overrides;
mod sql_data;
mod suites;
mod wording;
mod workflow;

use crate::support::{CommandOutput, TempProject};
use serde_json::Value;

fn event(output: &CommandOutput, name: &str) -> Value {
    let mut events = output.stdout.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    events.find(|it| it["event"] == name).unwrap_or_else(|| panic!("no event `{name}`: {}", output.stderr))
}

#[track_caller]
fn edit(project: &TempProject, file: &str, old: &str, new: &str) {
    let text = project.read(file);
    assert!(text.contains(old), "{text}");
    project.write(file, text.replace(old, new));
}

/// The annotations of one level, such as `error`.
fn annotations<'a>(text: &'a str, level: &str) -> Vec<&'a str> {
    text.lines().filter(|line| line.starts_with(&format!("::{level} "))).collect()
}
