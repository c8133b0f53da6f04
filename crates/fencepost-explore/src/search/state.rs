//! Saves the progress of a search for violations in a small file, so that the search can resume later.

use super::{SearchFindings, SearchProgress, SearchTarget, Strategy};
use crate::tally::Crash;
use fencepost_model::{Plan, Span};
use serde::{Deserialize, Serialize};
use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;

const FORMAT: u32 = 2;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct SearchState {
    format: u32,
    version: String,
    /// Identifies the search, so that a different search cannot resume from this file.
    what: String,
    unit: u64,
    runs: u64,
    virtual_time: Span,
    crashes: u64,
    first_crash: Option<Crash>,
    /// The first plan without a clear verdict. It is run again when the search continues.
    unclear: Option<Plan>,
    merged: u64,
    outside: u64,
    behaviours: Vec<u64>,
    nearest: Option<(Span, Plan)>,
    breaks: Vec<StoredBreak>,
}

/// A violation that the search has found, as saved to disk. The file holds no evidence, only the plan, which
/// is run again when the search resumes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct StoredBreak {
    property: String,
    standing: String,
    runs: u64,
    run: u64,
    plan: Plan,
}

#[derive(Debug)]
pub enum StateError {
    Io(io::Error),
    /// The file is damaged, or comes from another version of fencepost.
    Unreadable(String),
    /// The file belongs to a different search.
    Another,
}

impl SearchState {
    /// Identifies a search in its file: by scenario, variant, strategy and limits.
    pub fn name(target: &SearchTarget<'_>, strategy: &dyn Strategy) -> String {
        let (scenario, variant) = (target.scenario, &target.variant.name);
        let bounds = strategy.bounds().join("; ");
        format!("{:016x}/{variant} {} {bounds}", scenario.digest, strategy.word())
    }

    pub fn of(target: &SearchTarget<'_>, strategy: &dyn Strategy, progress: &SearchProgress) -> SearchState {
        let findings = &progress.findings;
        let stored = |found: &super::FoundViolation| StoredBreak {
            property: found.property.to_owned(),
            standing: format!("{:?}", found.standing),
            runs: found.runs,
            run: found.run,
            plan: (*found.plan).clone(),
        };
        SearchState {
            format: FORMAT,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            what: SearchState::name(target, strategy),
            unit: progress.unit,
            runs: findings.runs,
            virtual_time: findings.virtual_time,
            crashes: findings.crashes,
            first_crash: findings.first_crash.clone(),
            unclear: findings.unclear.as_ref().map(|(_, plan)| (**plan).clone()),
            merged: findings.merged,
            outside: findings.outside,
            behaviours: findings.behaviours.iter().copied().collect(),
            nearest: findings.nearest.as_ref().map(|(gap, plan)| (*gap, (**plan).clone())),
            breaks: findings.breaks.iter().map(stored).collect(),
        }
    }

    /// Writes the file atomically, by renaming a temporary file.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        if let Some(folder) = path.parent().filter(|folder| !folder.as_os_str().is_empty()) {
            fs::create_dir_all(folder)?;
        }
        let temporary = path.with_extension("new");
        fs::write(&temporary, serde_json::to_vec(self).map_err(io::Error::other)?)?;
        fs::rename(&temporary, path)
    }

    /// Reads the progress of this search; `None` if the file does not exist.
    pub fn read(
        path: &Path,
        target: &SearchTarget<'_>,
        strategy: &dyn Strategy,
    ) -> Result<Option<SearchProgress>, StateError> {
        let text = match fs::read(path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(StateError::Io(error)),
        };
        let state: SearchState =
            serde_json::from_slice(&text).map_err(|error| StateError::Unreadable(error.to_string()))?;
        if (state.format, state.version.as_str()) != (FORMAT, env!("CARGO_PKG_VERSION")) {
            return Err(StateError::Unreadable(format!(
                "format {}, version {}",
                state.format, state.version
            )));
        }
        if state.what != SearchState::name(target, strategy) {
            return Err(StateError::Another);
        }
        Ok(Some(state.progress(target)))
    }

    fn progress(self, target: &SearchTarget<'_>) -> SearchProgress {
        let run_again = |plan: Plan| {
            let (plan, mut alone) = (Arc::new(plan), SearchFindings::default());
            alone.count(&plan, target.run(&plan, false), target);
            alone
        };
        let mut findings = SearchFindings {
            first_crash: self.first_crash,
            unclear: self.unclear.and_then(|plan| run_again(plan).unclear),
            behaviours: self.behaviours.into_iter().collect(),
            nearest: self.nearest.map(|(gap, plan)| (gap, Arc::new(plan))),
            ..SearchFindings::default()
        };
        for stored in self.breaks {
            let alone = run_again(stored.plan);
            let is_same = |found: &super::FoundViolation| {
                found.property == stored.property && format!("{:?}", found.standing) == stored.standing
            };
            if let Some(found) = alone.breaks.into_iter().find(is_same) {
                findings.breaks.push(super::FoundViolation { runs: stored.runs, run: stored.run, ..found });
            }
        }
        (findings.runs, findings.virtual_time) = (self.runs, self.virtual_time);
        (findings.crashes, findings.merged, findings.outside) = (self.crashes, self.merged, self.outside);
        SearchProgress { unit: self.unit, findings, recent: (0, 0) }
    }
}
