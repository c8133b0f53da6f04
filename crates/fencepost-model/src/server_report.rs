//! The optional reports of servers, and the ways in which they can contradict the rules of consensus.

use crate::LogChange;
use serde::{Deserialize, Serialize};

named! {
    /// A kind of report, named after its function. Each comment says what goes unjudged without it, and is printed.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    #[non_exhaustive]
    pub enum ServerReport {
        /// grants
        Holder = "report_holder",
        /// leaders
        Leader = "report_leader",
        /// votes
        Vote = "report_vote",
        /// acknowledgements
        Ack = "report_ack",
        /// what a restart forgets
        Recovered = "report_recovered",
        /// what is applied
        Applied = "report_applied",
        /// logs
        Log = "report_log",
    }
}

/// The kinds of report that occurred in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ServerReports(u8);

impl ServerReports {
    pub const fn insert(&mut self, report: ServerReport) {
        self.0 |= 1 << report as u8;
    }

    pub const fn contains(self, report: ServerReport) -> bool {
        self.0 >> report as u8 & 1 == 1
    }

    pub fn iter(self) -> impl Iterator<Item = ServerReport> {
        ServerReport::ALL.iter().map(|(report, ..)| *report).filter(move |report| self.contains(*report))
    }

    /// Adds the kind of report that causes this change.
    pub const fn note(&mut self, change: LogChange) {
        self.insert(match change {
            LogChange::Elected { .. } => ServerReport::Leader,
            LogChange::Voted { .. } => ServerReport::Vote,
            LogChange::Acknowledged { .. } => ServerReport::Ack,
            LogChange::Recovered { .. } => ServerReport::Recovered,
            LogChange::Applied { .. } => ServerReport::Applied,
            LogChange::Appended { .. } => ServerReport::Log,
            _ => return,
        });
    }
}

/// A step of one server that lets a later run elect two leaders, or lose a committed entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProtocolFlaw {
    VotedTwice {
        term: u64,
    },
    /// It voted or acknowledged in `term`, after it had done so in the later term `promised`.
    WentBack {
        term: u64,
        promised: u64,
    },
    /// It came back from a restart without this term, or without its vote in it.
    ForgotVote {
        term: u64,
    },
    /// `votes` includes its own.
    LedWithoutMajority {
        term: u64,
        votes: usize,
    },
    /// It came back from a restart without this entry, which it had acknowledged.
    ForgotEntry {
        index: u64,
    },
    AppliedWithoutMajority {
        index: u64,
    },
    /// It lacks this committed entry, but its log is new enough for the votes of a majority.
    CouldLeadWithout {
        index: u64,
    },
}

impl ProtocolFlaw {
    /// The name of the flaw, without its numbers.
    pub const fn word(self) -> &'static str {
        match self {
            ProtocolFlaw::VotedTwice { .. } => "voted-twice",
            ProtocolFlaw::WentBack { .. } => "went-back",
            ProtocolFlaw::ForgotVote { .. } => "forgot-vote",
            ProtocolFlaw::LedWithoutMajority { .. } => "led-without-majority",
            ProtocolFlaw::ForgotEntry { .. } => "forgot-entry",
            ProtocolFlaw::AppliedWithoutMajority { .. } => "applied-without-majority",
            ProtocolFlaw::CouldLeadWithout { .. } => "could-lead-without",
        }
    }
}
