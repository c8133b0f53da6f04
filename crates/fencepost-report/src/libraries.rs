//! The survey of real lock libraries: its recorded results, and the pages that show them.

mod index;
mod library;

pub use index::index_page;
pub use library::library_page;

use crate::program::StoryStep;
use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A program that uses a library, as a `library.toml` describes it.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LibraryWorker {
    /// The base name of this program's files in the survey.
    pub id: String,
    pub library: String,
    pub version: String,
    pub language: String,
    pub repository: String,
    pub settings: String,
    pub command: Vec<String>,
    /// The path of the source file, relative to its project folder.
    pub source: String,
    pub store: SurveyedStore,
    /// The library's lease or session time-out. `None` if it has none, or if fencepost can read it from the
    /// expiry of the Redis key.
    pub lease: Option<Span>,
    /// The command that runs the program with fencing tokens; `None` if the library has no tokens.
    pub fenced: Option<Vec<String>>,
    /// The library's value that serves as the fencing token.
    pub token: Option<String>,
    #[serde(default)]
    pub issue: Vec<KnownIssue>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SurveyedStore {
    Redis,
    Redlock,
    Sentinel,
    Etcd,
    Zookeeper,
    Consul,
    Postgres,
    Mysql,
}

/// An issue in the library's own tracker. It is cited only if a run shows the defect.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KnownIssue {
    pub defect: LibraryDefect,
    pub url: String,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OmittedLibrary {
    pub name: String,
    pub reason: String,
}

/// Everything that was recorded for one library's test program.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LibraryResult {
    pub worker: LibraryWorker,
    /// The working directory for the test program's commands.
    pub folder: String,
    /// The source code of the program.
    pub program: String,
    /// The name and version of the server.
    pub server: String,
    pub date: String,
    pub answers: BTreeMap<SurveyQuestion, SurveyAnswer>,
    /// For each defect, the run that shows it in the fewest steps.
    pub defects: BTreeMap<LibraryDefect, SurveyRun>,
}

/// One library's answer to one survey question.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SurveyAnswer {
    pub grade: SurveyGrade,
    pub text: String,
    /// The runs that support the answer, worst first. Empty if the question does not apply.
    pub runs: Vec<SurveyRun>,
    /// Whether running the worst run a second time gave the same steps; `None` if that was not tried.
    pub repeats: Option<bool>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SurveyRun {
    /// The fault and its result, in a sentence each.
    pub summary: String,
    pub command: String,
    /// The steps of the run. Empty if only the summary is shown.
    pub story: Vec<StoryStep>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SurveyGrade {
    NotTried,
    /// Nothing went wrong, or the question only asks for a measurement.
    Fine,
    /// Work failed or had to wait, and no data were damaged.
    Disrupted,
    /// Two holders worked at once, or nobody could make progress.
    Broken,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SurveyQuestion {
    LongWork,
    Pause,
    Told,
    DeadHolder,
    Token,
    LateGrant,
    LateRelease,
    LostReply,
    ErrorReply,
    Outage,
    Restart,
    DataLoss,
    Failover,
    Clock,
}

impl SurveyQuestion {
    /// Each question with its heading and its full text.
    pub const ALL: [(SurveyQuestion, &str, &str); 14] = [
        (Self::LongWork, "Work outlives the lease", "What happens if the work takes longer than the lease?"),
        (Self::Pause, "Longest safe pause", "How long may the holder pause before it writes?"),
        (Self::Told, "Holder is told of the loss", "Is a holder told that it has lost the lock, and when?"),
        (
            Self::DeadHolder,
            "Dead holder replaced after",
            "When does a waiter get the lock of a killed holder?",
        ),
        (Self::Token, "Fencing token", "Is there a fencing token, and does it stop a late write?"),
        (Self::LateGrant, "Late grant", "What if the grant is seen only after its lease has ended?"),
        (Self::LateRelease, "Late release", "What if a release arrives when another client holds the lock?"),
        (Self::LostReply, "Lost reply", "What if a request is executed, but its reply is lost?"),
        (Self::ErrorReply, "Error reply", "What if Redis answers one command with an error?"),
        (Self::Outage, "3 s outage", "What if connections are closed and refused for 3 s?"),
        (Self::Restart, "Restart", "What if the server restarts with its data?"),
        (Self::DataLoss, "Restart without data", "What if the server restarts without its data?"),
        (Self::Failover, "Failover", "What if a replica that is 100 ms behind takes over?"),
        (Self::Clock, "Clock step", "What if a wall clock is moved by more than the lease?"),
    ];

    /// The name in files, links and options, such as `long-work`.
    pub fn name(self) -> String {
        kebab_name(self)
    }
}

fn kebab_name(variant: impl Serialize) -> String {
    serde_json::to_string(&variant).expect("a variant is written as a string").replace('"', "")
}

/// Faulty behaviour that a library could avoid, as opposed to the limitations of all leases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LibraryDefect {
    ForeignRelease,
    RenewalEnds,
    ExpiredGrant,
    LateStart,
    OwnKey,
    NeverFree,
    Hang,
    Crash,
}

impl LibraryDefect {
    /// Two sentences for a bug report on this defect: the observed behaviour and the expected behaviour.
    const fn observed_and_expected(self) -> (&'static str, &'static str) {
        match self {
            Self::ForeignRelease => (
                "A client removes a lock that another client holds",
                "A release removes the lock only if the caller still owns it.",
            ),
            Self::RenewalEnds => (
                "One failed renewal loses the lock, and the holder is not told",
                "The renewal is tried again while the lease lasts, or the holder is told.",
            ),
            Self::ExpiredGrant => (
                "Acquire succeeds although the lease has already ended",
                "An acquire that took longer than the lease fails, or is tried again.",
            ),
            Self::LateStart => (
                "A client that has waited longer than the lease is aborted at once",
                "The lease counts from the try that succeeded, not from the first one.",
            ),
            Self::OwnKey => (
                "After a lost reply, a client waits for its own lock",
                "A client that sends its request again recognises its own lock, or removes it.",
            ),
            Self::NeverFree => (
                "A waiter does not get the lock of a dead holder",
                "A waiting client takes over soon after the holder has died or its lease has ended.",
            ),
            Self::Hang => (
                "A client is stuck long after the fault has ended",
                "The client goes on or reports an error once the server can be reached again.",
            ),
            Self::Crash => (
                "An error in the background ends the whole process",
                "The error reaches the caller, who can handle it.",
            ),
        }
    }
}

impl SurveyAnswer {
    /// The answer with a symbol for its grade, so that colour is not the only cue.
    fn marked(&self) -> maud::Markup {
        let (class, mark) = match self.grade {
            SurveyGrade::NotTried => ("aside", ""),
            SurveyGrade::Fine => ("", ""),
            SurveyGrade::Disrupted => ("open", "△\u{a0}"),
            SurveyGrade::Broken => ("bad", "✗\u{a0}"),
        };
        let text =
            self.text.strip_suffix(" s").map_or(self.text.clone(), |number| format!("{number}\u{a0}s"));
        maud::html! { span class=(class) { (mark) (text) @if self.repeats == Some(false) { "\u{a0}†" } } }
    }
}
