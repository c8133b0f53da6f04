//! The files of a stored sweep, as types. Everything that reads or writes such a folder uses them.
//!
//! ```text
//! <time>-<suite>/
//!   run.json     a [`Head`]: the request, the rows, and how the sweep ended
//!   runs.jsonl   a line with the format number, then one [`StoredRun`] on each line
//!   fencepost-files.jsonl
//!                the files that fencepost wrote: see [`OutputFolder`](crate::OutputFolder)
//!   cases/<scenario>.<variant>.<seed>/
//!                a first violation, complete in itself: see [`CaseHead`]
//!   search.json  with `--grid`: a [`StoredSearch`](super::StoredSearch) for each row
//!   crowds.json  with `crowds-up-to`: a [`CrowdSeries`](crate::CrowdSeries) for each row
//!   answer.json  from `compare`: the cures, what sets each margin, and the verdict on a job file
//!   stories/<scenario>.<variant>/
//!                the worst violation that the search found, in the form of a case
//!   stories/<scenario>.<variant>@<word>/
//!                the same for `fencing` if that is not the worst, and for `two-holders` if that margin was searched
//! ```
//!
//! Aggregated results are not stored; readers compute them from the runs. So parts from several machines can
//! be merged by combining their runs.
//!
//! The format number changes if an old reader would misread or fail on a new folder. It stays the same
//! for a new field that old readers can ignore and new readers can do without. Every older format is read.

use crate::{Exit, NotRepeated, Partition, RunRequest, Seeds, hex};
use fencepost_check::measure::Measures;
use fencepost_model::{Commit, Finding, Gate, Instant, Settings, Span, Standing, UnusedValue, WorkFigures};
use fencepost_scenario::{FigureFloors, Question, WrittenDesign};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The version of all files in a folder of the store. Format 1 has only one of the keys `ground` and
/// `runtime`, and no `unasked`. Format 2 has no search, no sizes of faults, no `unused` and no `story.html`.
/// Format 3 has no outages, no margins, and nothing about single faults of a scenario.
/// Format 4 requires nothing of the search, and has no `job` and no causes of margins.
/// Up to format 6, no plan has format 5.
/// Up to format 7, no search has `two_holders`, no margin has `survived`, `approximate` or `beside`, and no answer has
/// the facts about its locks or a kind of job.
/// Up to format 8, no answer says that a lock is local.
/// Up to format 9, no plan has format 6, no run counts its jobs, no row has floors, and an approximate margin has a
/// safe size.
/// Up to format 10, no headroom and no floor directly under `[floor]` has its cell.
/// Up to format 11, no plan has format 8, and no row has its question or its design.
pub const STORE_FORMAT: u32 = 12;

/// The file `run.json`, which says what was run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Head {
    /// The value of [`STORE_FORMAT`].
    pub format: u32,
    pub version: String,
    /// The runtime under the simulator: `madsim` or `bare`.
    #[serde(flatten, with = "super::old_runs::runtime")]
    pub runtime: String,
    /// The start time as in RFC 3339. It is the only wall-clock time in the folder.
    pub started: String,
    pub asked: StoredRequest,
    /// The part of a split sweep that this folder holds; `None` if it holds the whole sweep.
    pub partition: Option<Partition>,
    pub scenarios: Vec<ScenarioHead>,
    pub rows: Vec<RowHead>,
    /// The end of the sweep; `None` if it is still running or was killed.
    pub finished: Option<Finished>,
}

impl Head {
    /// Whether the sweep has reached its end: it is not running, and was neither killed nor stopped.
    pub fn is_complete(&self) -> bool {
        self.finished.as_ref().is_some_and(|end| !end.stopped)
    }
}

/// The scenarios, filters and seeds that the user asked to run, as stored in `run.json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoredRequest {
    pub what: Vec<String>,
    pub lock: Option<String>,
    pub scenario: Option<String>,
    /// The requested seeds; `None` to use each scenario's own number of seeds.
    pub seeds: Option<Seeds>,
    /// Whether the grid was requested, with its search.
    #[serde(default, skip_serializing_if = "is_false")]
    pub grid: bool,
    /// Whether `--ask` replaced the expectations of the scenarios.
    #[serde(default, skip_serializing_if = "is_false")]
    pub ask: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ScenarioHead {
    pub id: String,
    pub title: String,
    pub about: String,
    pub path: String,
    /// The scenario's name on the command line: its id, or its path if it cannot be found by id.
    pub called: String,
    #[serde(with = "hex")]
    pub digest: u64,
    pub seeds: u64,
    /// Whether the scenario limits its faults to what the lock claims to tolerate.
    pub within_claims: bool,
    /// A few words on what prevents the failure; empty if the file has none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub cure: String,
    /// Whether one of its faults is aimed at servers.
    #[serde(default, skip_serializing_if = "is_false")]
    pub hits_servers: bool,
    /// The faults that have to strike in some run, by their places in the file, each with what to say if it does not.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub required_faults: Vec<(usize, UnusedValue)>,
}

impl ScenarioHead {
    /// Whether the scenario is in the `patterns` folder, which demonstrates ways to use a lock. Reports show
    /// these scenarios separately from the comparison of locks.
    pub fn is_pattern(&self) -> bool {
        self.path.rsplit('/').nth(1) == Some(crate::catalogue::PATTERNS)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct RowHead {
    pub scenario: String,
    pub variant: String,
    pub lock: String,
    /// Every setting of the lock, including defaults.
    pub settings: Settings,
    /// The names of the bugs that were switched on deliberately, including a deliberately flawed gate.
    pub defects: Vec<String>,
    /// The gate of the resource, by its name in scenario files.
    pub gate: String,
    #[serde(default, skip_serializing_if = "Commit::is_at_once")]
    pub commit: Commit,
    /// The gate of the provider; `None` if there is no provider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider: Option<Gate>,
    /// The name of the workload if it models a real application, such as a payment: see
    /// [`UseCase`](fencepost_model::UseCase).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub use_case: Option<String>,
    pub seeds: Seeds,
    /// The properties that are judged, in the order in which tables show them.
    pub properties: Vec<String>,
    pub expect: StoredExpect,
    /// The values of the file that matter, but are not used as given. They make the result unclear.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unused: Vec<UnusedValue>,
    /// `None` before format 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<StoredJob>,
    /// `None` before format 12, and unless `run` has made the row.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub question: Option<Question>,
    /// `None` before format 12, and unless the lock comes from a file of designs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub design: Option<WrittenDesign>,
}

/// The numbers on which the margins of a row rest.
#[non_exhaustive]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoredJob {
    /// `None` if the lock lasts as long as its holder.
    pub lease: Option<Span>,
    /// The time between two renewals, by the lock or its holder; `None` if there are none.
    pub renewal: Option<Span>,
    /// Whether the data sheet leaves it open if the lock renews, as that of a real system does.
    pub may_renew: bool,
    pub servers: u64,
    /// The longest work under the lock.
    pub work: Span,
    /// The longest time that a message travels.
    pub latency: Span,
    /// The longest time for which a fault lasts, or by which it moves a clock. Zero if there is none.
    pub largest_fault: Span,
    /// The time after which a holder gives up a write; `None` unless a fault cuts it off from the data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub write_timeout: Option<Span>,
}

/// The scenario's expectations for one variant.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoredExpect {
    /// Properties that must break in some run.
    pub broken: Vec<String>,
    pub may_break: Vec<String>,
    /// The properties in `may_break` that the file allows for all variants, and not for this one by its name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allowed_for_all: Vec<String>,
    /// Properties that are newer than the scenario file, and so do not fail it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unasked: Vec<String>,
    /// The properties whose violation inside the claims fails a variant with a planted bug too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub promised: Vec<String>,
    /// Whether `--ask` allows every violation outside the claims. Such a violation is an answer, and no pass.
    #[serde(default, skip_serializing_if = "is_false")]
    pub ask: bool,
    /// Whether the variant has a known bug of its library, and the file lets that break a promise.
    #[serde(default, skip_serializing_if = "is_false")]
    pub allows_bug: bool,
    /// The properties that the grid's search must not break, even outside the lock's claims.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub required_in_search: Vec<String>,
    /// The size down to which a margin may shrink since an earlier run; `None` if it may not shrink.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accepted_margin: Option<Span>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub floors: FigureFloors,
    /// Whether an empty `[floor]` asks that no figure gets worse than in the baseline.
    #[serde(default, skip_serializing_if = "is_false")]
    pub guards_figures: bool,
    /// Whether the result is unclear if no job finishes.
    #[serde(default, skip_serializing_if = "is_false")]
    pub needs_job: bool,
    /// Conditions that must occur in at least one run.
    pub sometimes: Vec<String>,
    /// The 1-based line of the scenario file that names each property or `sometimes` condition.
    pub lines: BTreeMap<String, usize>,
}

impl StoredExpect {
    pub fn allows(&self, property: &str) -> bool {
        self.broken.iter().chain(&self.may_break).any(|allowed| allowed == property)
    }

    /// Whether the files allow the violation for this variant by its name.
    pub fn allows_by_name(&self, property: &str) -> bool {
        self.allows(property) && self.allowed_for_all.iter().all(|shared| shared != property)
    }
}

/// How a sweep ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Finished {
    pub runs: u64,
    pub repeated: u64,
    /// Runs that failed the determinism check: running them a second time gave a different digest.
    pub not_repeated: Vec<NotRepeated>,
    pub stopped: bool,
    pub exit: Exit,
}

/// One run: a line of `runs.jsonl`. Lines are grouped by scenario variant, and then sorted by seed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoredRun {
    pub scenario: String,
    pub variant: String,
    pub seed: u64,
    #[serde(with = "hex")]
    pub digest: u64,
    pub virtual_time: Span,
    pub messages: u64,
    pub events: u64,
    pub syncs: u64,
    /// The violations in this run. If several violate the same property and exceed the same assumptions, only
    /// the first is stored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub broken: Vec<StoredViolation>,
    /// Properties without a clear verdict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unclear: Vec<StoredUnclear>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_offered: Vec<String>,
    /// The scenario's `sometimes` conditions that occurred in this run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub seen: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<StoredFault>,
    /// The size of the largest fault that took effect, in nanoseconds or parts per million. It is negative for a clock
    /// that is behind. `None` unless all these faults are of one kind, and that kind has a size.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fault_size: Option<i64>,
    /// The faults that took effect, by their 1-based places in the scenario file.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub fired: BTreeSet<usize>,
    /// `None` if the run did not finish, or is older than format 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest_outage: Option<Span>,
    /// `None` if the run did not finish, or is older than format 10.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub work: Option<WorkFigures>,
    /// Measurements, if they were requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub measures: Option<Measures>,
    /// The panic message, if fencepost itself panicked in the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub crash: Option<String>,
    /// Set if the run hangs or ends the process. No later seed of its variant was run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost: Option<Finding>,
}

/// One violation in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoredViolation {
    pub property: String,
    /// Whether the lock's assumptions held during the violation, and if not, which were exceeded.
    pub standing: Standing,
    pub at: Instant,
    /// The sequence number of the event at which the violation shows.
    pub event: u64,
    /// The time for which two owners were granted the lock, or thought they held it, at the same time. `None`
    /// for other violations, and if the overlap lasted until the end of the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lasted: Option<Span>,
    /// A sentence about what went wrong.
    pub sentence: String,
    /// A sentence that says whether the lock promises to prevent this violation.
    pub excuse: String,
}

/// A property without a clear verdict in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoredUnclear {
    pub property: String,
    /// Why the verdict is unclear, as a sentence fragment.
    pub why: String,
    /// Whether the reason is a panic of the checker, which is a bug in fencepost.
    #[serde(default, skip_serializing_if = "is_false")]
    pub panicked: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoredFault {
    pub word: String,
    pub fired: u64,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub not_fired: u64,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub not_offered: u64,
}

/// The file `case.json`, which describes a stored case. Beside it are `plan.json` (everything that
/// is needed to run the case), `scenario.toml`, `history.jsonl`, `lanes.svg` and `story.html`.
/// A very long run lacks the last three.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct CaseHead {
    /// The value of [`STORE_FORMAT`].
    pub format: u32,
    pub scenario: String,
    pub variant: String,
    pub seed: u64,
    #[serde(with = "hex")]
    pub digest: u64,
    pub path: String,
    /// Every violation that the run shows.
    pub shows: Vec<StoredViolation>,
}

pub fn case_folder(scenario: &str, variant: &str, seed: u64) -> String {
    format!("{scenario}.{variant}.{seed}")
}

impl StoredRequest {
    pub fn of(request: &RunRequest, seeds: Option<Seeds>) -> StoredRequest {
        let RunRequest { what, lock, scenario } = request.clone();
        StoredRequest { what, lock, scenario, seeds, grid: false, ask: false }
    }

    /// The command that repeats the request. The caller may add further arguments to it.
    pub fn command(&self) -> String {
        let mut words = vec!["fencepost".to_owned(), "run".to_owned()];
        words.extend(self.what.iter().map(|word| quoted(word)));
        words.extend(self.lock.iter().map(|glob| format!("--lock {}", quoted(glob))));
        words.extend(self.scenario.iter().map(|glob| format!("--scenario {}", quoted(glob))));
        words.extend(self.seeds.iter().map(|seeds| match seeds.from {
            0 => format!("--seeds {}", seeds.to),
            from => format!("--seeds {from}..{}", seeds.to),
        }));
        words.extend(self.grid.then(|| "--grid".to_owned()));
        words.extend(self.ask.then(|| "--ask".to_owned()));
        words.join(" ")
    }
}

pub use fencepost_model::shell::quoted;

fn is_zero(number: &u64) -> bool {
    *number == 0
}

fn is_false(flag: &bool) -> bool {
    !flag
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_the_same_after_it_was_stored() {
        let run = StoredRun {
            scenario: "pause".to_owned(),
            variant: "plain".to_owned(),
            seed: 17,
            digest: u64::MAX,
            virtual_time: Span::from_millis(1_500),
            broken: vec![StoredViolation {
                property: "exclusive-belief".to_owned(),
                standing: Standing::NotClaimed,
                at: Instant(5),
                event: 3,
                lasted: None,
                sentence: "two had it".to_owned(),
                excuse: "outside its assumptions".to_owned(),
            }],
            lost: Some(Finding::Hung),
            ..StoredRun::default()
        };
        let line = serde_json::to_string(&run).expect("a run serialises");
        assert_eq!(serde_json::from_str::<StoredRun>(&line).expect("the line was just written"), run);
        assert!(line.contains(r#""digest":"ffffffffffffffff""#), "{line}");
        assert!(!line.contains("crash"), "absent fields are not written: {line}");
    }

    #[test]
    fn a_request_is_quoted_for_the_shell() {
        let asked = StoredRequest {
            what: vec!["zoo/*".to_owned(), "smoke".to_owned()],
            lock: Some("it's".to_owned()),
            scenario: None,
            seeds: Some(Seeds { from: 5, to: 9 }),
            ..StoredRequest::default()
        };
        assert_eq!(asked.command(), r"fencepost run 'zoo/*' smoke --lock 'it'\''s' --seeds 5..9");
    }
}
