//! Reads advice files. They describe one lock with its settings, measurements from the place where
//! it runs, and the tolerances that it must keep.
//!
//! Values that the file leaves out are `None` here.

mod environment;
mod floor;
mod job;
mod replicas;
mod sample;

pub use environment::{ClockFigures, Environment, FailoverFigures};
pub use floor::{LeastTolerance, RequiredTolerance};
pub use job::{JobFile, JobLock, MarginFloor, is_job_file, parse_job};
pub use sample::{LogSource, TimeSample};

use crate::{Diagnostics, Job, Variant, Vocabulary, words};
use fencepost_model::{SettingValue, Span};
use std::collections::BTreeMap;
use toml::de::DeTable;

/// The content of an advice file. Read one with [`parse_advice`].
#[derive(Clone)]
pub struct Advice {
    pub title: Option<String>,
    /// The table `[job]`, with the workload and with the longest work and latency of `[environment]`.
    #[doc(hidden)]
    pub job: Job,
    /// The lock with all its settings and its gate, named after the preset or the lock.
    pub variant: Variant,
    /// Whether owners check their deadline before they write. This is `false` unless the file says
    /// otherwise, because hardly any program does.
    pub obeys_deadline: bool,
    /// The headroom that the lock should have beyond the largest measured value.
    pub headroom: Option<Span>,
    pub environment: Environment,
    /// The tolerances that the lock must keep, in the order of the file.
    pub floor: Vec<RequiredTolerance>,
    /// The option or setting that gives the store a replica because the file states `failover.lag`.
    pub implied: Option<(&'static str, SettingValue)>,
    pub text: String,
    /// The 1-based line of each key, by its dotted path: see [`Advice::line_of`].
    pub lines: BTreeMap<String, usize>,
}

impl Advice {
    /// The 1-based line of the key with this dotted path, such as `settings.ttl` or `floor.pause`; `None` if
    /// the file does not have it. The path is the same for inline tables and tables with a heading.
    pub fn line_of(&self, path: &str) -> Option<usize> {
        self.lines.get(path).copied()
    }

    /// Whether the file gives this setting under `settings`, rather than by a preset or a default.
    pub fn overrides(&self, setting: &str) -> bool {
        self.line_of(&format!("settings.{setting}")).is_some()
    }

    /// Whether the file gives this option of the preset, or this setting.
    pub fn states(&self, key: &str) -> bool {
        self.line_of(&format!("lock.{key}")).is_some() || self.overrides(key)
    }

    /// Whether the file says if the store has replicas.
    pub fn states_replicas(&self) -> bool {
        self.states("replicas") || self.states("replication")
    }
}

/// Reads an advice file. `path` is its name in messages, and `text` is its content. `logs` returns
/// the content of a log that the file names, or the reason why it cannot be read.
///
/// Fails with all errors in the text, or only syntax errors if it is not valid TOML.
pub fn parse_advice(
    path: &str,
    text: &str,
    vocabulary: &Vocabulary,
    logs: &dyn Fn(&str) -> Result<Vec<u8>, String>,
) -> Result<Advice, Diagnostics> {
    let mut file = parse_job(path, text, vocabulary, logs)?;
    match crate::keys::JOB_KEYS.into_iter().find(|key| file.lines.contains_key(*key)) {
        None => Ok(file.locks.remove(0).advice),
        Some(key) => {
            let message = format!("`{key}` belongs to a job file");
            Err(Diagnostics::of_file(path, "job-file", message, "run `fencepost compare` with this file"))
        }
    }
}

/// The line of every key in a table and its subtables, by dotted path. Each path begins with `prefix`.
fn key_lines(text: &str, prefix: &str, table: &DeTable<'_>) -> BTreeMap<String, usize> {
    let mut lines = BTreeMap::new();
    for (key, value) in table.iter() {
        let path = format!("{prefix}{}", key.get_ref());
        if let Some(inner) = value.get_ref().as_table() {
            lines.extend(key_lines(text, &format!("{path}."), inner));
        }
        lines.insert(path, words::line_at(text, key.span().start));
    }
    lines
}
