//! The content of a job file. Values that the file leaves out are `None`.

use super::{Environment, RequiredTolerance};
use fencepost_model::{SettingValue, Span};
use fencepost_scenario::{DesignExpectations, Job, Variant};
use std::collections::BTreeMap;

#[derive(Clone)]
pub struct JobFile {
    /// At least one. They do not have the numbers of the `job` yet.
    pub locks: Vec<JobLock>,
    pub job: Job,
    /// The 1-based line of each key, by its dotted path.
    pub lines: BTreeMap<String, usize>,
}

/// The key `floor.HARM.FAULTS`.
#[derive(Clone, Copy, Debug)]
pub struct MarginFloor {
    pub harm: &'static str,
    pub faults: &'static str,
    /// `None` if no size may do the harm.
    pub least: Option<Span>,
}

/// A job file as if it had only this lock.
#[derive(Clone)]
pub struct JobLock {
    /// The keys that lead to the lock's table. Empty for the top of the file.
    pub table: Vec<String>,
    pub title: Option<String>,
    /// The table `[job]`, with the workload and with the longest work and latency of `[environment]`.
    pub job: Job,
    /// The lock with all its settings and its gate, named after the preset or the lock.
    pub variant: Variant,
    /// The headroom that the lock should have beyond the largest measured value.
    pub headroom: Option<Span>,
    pub environment: Environment,
    /// The floors directly under `[floor]`, in the order of the file.
    pub floor: Vec<RequiredTolerance>,
    pub margins: Vec<MarginFloor>,
    pub longest_outage: Option<Span>,
    /// The option or setting that gives the store a replica because the file states `failover.lag`.
    pub implied: Option<(&'static str, SettingValue)>,
    /// By the name of a scenario: its expectations of this lock.
    pub scenarios: BTreeMap<String, DesignExpectations>,
    /// The 1-based line of each key, by its dotted path: see [`JobLock::line_of`].
    pub lines: BTreeMap<String, usize>,
}

impl JobLock {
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
