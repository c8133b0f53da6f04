//! The questions that the survey asks of a lock library, and its answers.

use crate::StoryStep;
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
    /// The command that runs the program with fencing tokens; `None` if there is no such program.
    pub fenced: Option<Vec<String>>,
    /// The value that serves as the fencing token.
    pub token: Option<String>,
    #[serde(default)]
    pub issue: Vec<KnownIssue>,
    /// The library's way to renew a lease, if this program does not use it.
    #[serde(default, skip_serializing)]
    pub renewal: Option<String>,
    /// The library's way to ask whether a lock is still held, if this program does not use it.
    #[serde(default, skip_serializing)]
    pub check: Option<String>,
    /// The conditions under which answers hold. Each is shown wherever its answer is.
    #[serde(default, skip_serializing)]
    pub condition: BTreeMap<SurveyQuestion, String>,
    /// The questions that a documented option is asked. Empty for a row of the main tables.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub questions: Vec<SurveyQuestion>,
    /// The length of the work for [`SurveyQuestion::NoFault`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub work: Option<Span>,
}

impl LibraryWorker {
    /// Whether this is a row of the table of documented options.
    pub fn is_option(&self) -> bool {
        !self.questions.is_empty()
    }

    /// Whether both lead to the same runs. Their descriptions may differ.
    pub fn runs_like(&self, other: &LibraryWorker) -> bool {
        let inputs = |it: &LibraryWorker| {
            let commands = (it.command.clone(), it.fenced.clone());
            (it.version.clone(), commands, it.store, it.lease, it.questions.clone(), it.work)
        };
        inputs(self) == inputs(other)
    }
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
    NoFault,
}

impl SurveyQuestion {
    /// Each question with its heading and its full text.
    pub const ALL: [(SurveyQuestion, &str, &str); 15] = [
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
        (Self::NoFault, "No fault", "Do two copies take turns if nothing goes wrong?"),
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
    WithoutFault,
}
