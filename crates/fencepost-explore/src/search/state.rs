//! Saves the progress of a search for violations in a small file, so that the search can resume later.

use super::identity::SearchIdentity;
use super::{SearchFindings, SearchProgress, SearchTarget, Strategy, old_states};
use fencepost_model::{Plan, Span, format_number};
use fencepost_sweep::Crash;
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

/// Formats 1 and 2 have `what` instead of `search`. Format 1 also lacks `first-crash` and `unclear`.
/// Up to format 3, the plans have format 1. From format 6 on, their format is at most two below that of the file.
const FORMAT: u32 = 10;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct SearchState {
    format: u32,
    /// Identifies the search, so that a different search cannot resume from this file.
    #[serde(default)]
    search: SearchIdentity,
    #[serde(default, skip_serializing)]
    what: Option<String>,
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
    /// `inside`, `not-claimed`, or `outside` with the exceeded assumptions.
    standing: serde_json::Value,
    runs: u64,
    run: u64,
    plan: Plan,
}

/// A saved search, and what had to change so that it can continue.
#[non_exhaustive]
pub struct ResumedSearch {
    pub progress: SearchProgress,
    /// Whether the search starts again at its first plan, because this build numbers the plans differently.
    pub is_rewound: bool,
    /// The properties whose saved violations no longer occur.
    pub not_reproduced: Vec<String>,
}

#[derive(Debug)]
pub enum StateError {
    Io(io::Error),
    /// The file is damaged, or has a newer format. The text is a sentence that says which.
    Unreadable(String),
    /// The file belongs to a different search.
    Another,
}

impl SearchState {
    pub fn of(target: &SearchTarget<'_>, strategy: &dyn Strategy, progress: &SearchProgress) -> SearchState {
        let findings = &progress.findings;
        let stored = |found: &super::FoundViolation| StoredBreak {
            property: found.property.to_owned(),
            standing: serde_json::json!(found.standing),
            runs: found.runs,
            run: found.run,
            plan: (*found.plan).clone(),
        };
        SearchState {
            format: FORMAT,
            search: SearchIdentity::of(target, strategy),
            what: None,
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

    /// Writes the file whole or not at all.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        if let Some(folder) = path.parent().filter(|folder| !folder.as_os_str().is_empty()) {
            fs::create_dir_all(folder)?;
        }
        fencepost_sweep::whole_file::replace(path, &serde_json::to_vec(self)?)
    }

    /// Reads the progress of this search, and what could not be continued; `None` if the file does not exist.
    pub fn resume(
        path: &Path,
        target: &SearchTarget<'_>,
        strategy: &dyn Strategy,
    ) -> Result<Option<ResumedSearch>, StateError> {
        let text = match fs::read(path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(StateError::Io(error)),
        };
        let damaged = |error| StateError::Unreadable(format!("`{}` is damaged: {error}", path.display()));
        let value: serde_json::Value = serde_json::from_slice(&text).map_err(damaged)?;
        let format = value["format"].as_u64().unwrap_or(0);
        if let Some(refusal) = format_number::newer(&format!("`{}`", path.display()), format, FORMAT) {
            return Err(StateError::Unreadable(refusal));
        }
        let state: SearchState = serde_json::from_value(value).map_err(damaged)?;
        let asked = SearchIdentity::of(target, strategy);
        let saved = match &state.what {
            Some(what) => old_states::identity(what, target, &asked),
            None => Some(state.search.clone()),
        };
        let saved = saved.filter(|saved| saved.is_same_search(&asked)).ok_or(StateError::Another)?;
        Ok(Some(state.resumed(target, saved.layout != asked.layout)))
    }

    fn resumed(self, target: &SearchTarget<'_>, is_rewound: bool) -> ResumedSearch {
        let run_again = |plan: Plan| {
            let (plan, mut alone) = (Arc::new(plan), SearchFindings::default());
            alone.count(&plan, target.run(&plan, false), target);
            alone
        };
        let SearchFindings { unclear, unclear_reason, .. } = self.unclear.map(run_again).unwrap_or_default();
        let mut findings = SearchFindings {
            first_crash: self.first_crash,
            unclear,
            unclear_reason,
            behaviours: self.behaviours.into_iter().collect(),
            nearest: self.nearest.map(|(gap, plan)| (gap, Arc::new(plan))),
            ..SearchFindings::default()
        };
        let mut not_reproduced = Vec::new();
        for stored in self.breaks {
            let mut found = run_again(stored.plan).breaks;
            found.retain(|found| found.property == stored.property);
            // Prefer the saved standing. Another release may judge it differently, and then that one counts.
            found.sort_by_key(|found| !old_states::is_standing(&stored.standing, &found.standing));
            let Some(found) = found.into_iter().next() else {
                not_reproduced.push(stored.property);
                continue;
            };
            let mut known = findings.breaks.iter_mut();
            match known.find(|known| (known.property, &known.standing) == (found.property, &found.standing)) {
                Some(known) => known.runs += stored.runs,
                None => findings.breaks.push(super::FoundViolation {
                    runs: stored.runs,
                    run: stored.run,
                    ..found
                }),
            }
        }
        (findings.runs, findings.virtual_time) = (self.runs, self.virtual_time);
        (findings.crashes, findings.merged, findings.outside) = (self.crashes, self.merged, self.outside);
        let progress =
            SearchProgress { unit: if is_rewound { 0 } else { self.unit }, findings, recent: (0, 0) };
        ResumedSearch { progress, is_rewound, not_reproduced }
    }
}
