//! The result of a whole test, as it is stored and shown.

use crate::{facts, figures};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The results of `fencepost try` as ready-made texts. None of them depends on how much real time it took.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TryReport {
    pub command: String,
    /// Says how many copies of the program ran, and against which store.
    pub setting: String,
    /// The `setting` of the whole search; `None` unless this report is about one part of it.
    #[serde(default)]
    pub whole_setting: Option<String>,
    /// Describes the fault-free run: which locks the program took, and whether anything went wrong.
    pub calm: String,
    /// Everything that went wrong, most severe first.
    pub findings: Vec<TryFinding>,
    /// A sentence with the longest pause that did no harm and the shortest that did.
    pub tolerance: Option<String>,
    /// A sentence with the tolerance that the simulation gives for the same lock.
    pub advised: Option<String>,
    /// The kinds of faults that were tried.
    pub tried: Vec<String>,
    /// The numbers in `tried`.
    #[serde(default)]
    pub tried_counts: BTreeMap<facts::Tried, usize>,
    /// `None` unless the copies are workers, which never end.
    #[serde(default)]
    pub workers: Option<figures::WorkerFigures>,
    /// Faults that could not be tried with this program or setup, and how to include them.
    pub untried: Option<String>,
    /// Problems that prevented a clear verdict, each with advice.
    pub unclear: Vec<String>,
    /// Whether every planned fault was tried.
    pub is_complete: bool,
    /// The columns that were not compared, because they differ between repeats of the same work.
    pub masked: Vec<String>,
    /// The tables, keys and columns that are not plain data, or whose role the user has set.
    #[serde(default)]
    pub roles: Vec<facts::RoleOf>,
    /// The number of orders and faults that were tried.
    pub runs: usize,
    /// The addresses that programs tried to reach, apart from local servers of the test.
    pub contacts: Vec<String>,
    /// The files that programs changed, apart from caches and temporary files. They are not compared.
    pub files: Vec<String>,
    /// The races of a session, the worst first; empty without a session.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub races: Vec<RaceRow>,
}

/// One kind of failure that `fencepost try` found, with a run that shows it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TryFinding {
    /// Whether data was damaged. Other findings are informational.
    pub is_harm: bool,
    /// Whether the finding suggests a bug in the lock. Other harmless findings are hidden if data was
    /// damaged, but such a finding is still shown.
    pub is_notable: bool,
    /// Describes the finding in a sentence without a full stop.
    pub what: String,
    /// The faults that led to this finding, each with the number of points where it was injected.
    pub after: Vec<String>,
    /// The values for `--faults` with which a search finds this again. Empty if they are not known.
    pub faults: Vec<String>,
    /// The command that reproduces this finding.
    pub repeat: String,
    pub story: Vec<StoryStep>,
    /// Diagrams of a run that shows this finding, for the HTML page.
    #[serde(skip)]
    pub picture: String,
    /// The topic for `fencepost explain` that describes the cure.
    #[serde(deserialize_with = "topic")]
    pub cure: Topic,
    /// The names with which a try file accepts or forbids this finding, such as `no-lock:orders`.
    pub names: Vec<String>,
    /// Whether this is damage that the try file accepts. It does not count as harm.
    pub is_accepted: bool,
    /// The bad luck that the finding needs; `None` if only `after` says so.
    pub needs: Option<String>,
    /// Sentences about the cause and about its cure; `None` if the cause is not known.
    pub why: Option<String>,
    pub remedy: Option<String>,
    /// `None` unless the copies are workers, which never end.
    #[serde(default)]
    pub workers: Option<figures::WorkerFinding>,
    /// The name of the race in a session; `None` without a session.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub race: Option<String>,
}

/// An alias, because serde would otherwise try to borrow the text from its input.
type Topic = Option<&'static str>;

fn topic<'de, D: serde::Deserializer<'de>>(value: D) -> Result<Topic, D::Error> {
    Ok(Option::<String>::deserialize(value)?.map(|topic| &*topic.leak()))
}

/// One step in the timeline of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoryStep {
    /// Seconds of virtual time.
    pub at: String,
    /// The process that acts, such as `w1` or `redis`.
    pub who: String,
    /// The action, as a sentence without its subject: `reads stock`.
    pub text: String,
    /// The reason why this action is wrong, if it is.
    pub wrong: Option<String>,
}

impl TryReport {
    /// Whether any finding damaged data.
    pub fn is_harmed(&self) -> bool {
        self.findings.iter().any(|found| found.is_harm)
    }
}

/// A row of the table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaceRow {
    /// The value for `--race`.
    pub name: String,
    pub request: String,
    /// `itself`, `another of its kind`, or the other request.
    pub with: String,
    pub verdict: RaceVerdict,
    /// The damage, or the runs that are missing.
    pub detail: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RaceVerdict {
    Broken,
    Unclear,
    NotReached,
    /// It has only damage that the try file accepts.
    Known,
    Ok,
    Apart,
    NoWrites,
}

impl RaceVerdict {
    pub const fn words(self) -> &'static str {
        match self {
            RaceVerdict::Broken => "BROKEN",
            RaceVerdict::Unclear => "UNCLEAR",
            RaceVerdict::NotReached => "not reached",
            RaceVerdict::Known => "known",
            RaceVerdict::Ok => "ok",
            RaceVerdict::Apart => "apart",
            RaceVerdict::NoWrites => "no writes",
        }
    }
}
