//! The survey of real lock libraries: its recorded results, and the page that shows them.

mod cell;
mod index;

pub use index::index_page;

pub use fencepost_findings::survey::{
    KnownIssue, LibraryDefect, LibraryWorker, SurveyAnswer, SurveyGrade, SurveyQuestion, SurveyRun,
    SurveyedStore,
};

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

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

/// Two sentences about this defect: the observed behaviour and the expected behaviour.
const fn observed_and_expected(defect: LibraryDefect) -> (&'static str, &'static str) {
    match defect {
        LibraryDefect::ForeignRelease => (
            "A client removes a lock that another client holds",
            "A release removes the lock only if the caller still owns it.",
        ),
        LibraryDefect::RenewalEnds => (
            "One failed renewal loses the lock, and the holder is not told",
            "The renewal is tried again while the lease lasts, or the holder is told.",
        ),
        LibraryDefect::ExpiredGrant => (
            "Acquire succeeds although the lease has already ended",
            "An acquire that took longer than the lease fails, or is tried again.",
        ),
        LibraryDefect::LateStart => (
            "A client that has waited longer than the lease is aborted at once",
            "The lease counts from the try that succeeded, not from the first one.",
        ),
        LibraryDefect::OwnKey => (
            "After a lost reply, a client waits for its own lock",
            "A client that sends its request again recognises its own lock, or removes it.",
        ),
        LibraryDefect::NeverFree => (
            "A waiter does not get the lock of a dead holder",
            "A waiting client takes over soon after the holder has died or its lease has ended.",
        ),
        LibraryDefect::Hang => (
            "A client is stuck long after the fault has ended",
            "The client goes on or reports an error once the server can be reached again.",
        ),
        LibraryDefect::Crash => (
            "An error in the background ends the whole process",
            "The error reaches the caller, who can handle it.",
        ),
        LibraryDefect::WithoutFault => (
            "The lock fails without any fault",
            "Both copies do their work, one after the other. A value that cannot work is refused at once.",
        ),
    }
}
