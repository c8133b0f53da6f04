//! Sentences about servers that keep a replicated log.

use fencepost_model::{LogChange, ProtocolFlaw, Roster};

/// The rest of a sentence that begins with the server's name.
pub(super) fn flaw(flaw: ProtocolFlaw) -> String {
    match flaw {
        ProtocolFlaw::VotedTwice { term } => format!("voted for two candidates in term {term}"),
        ProtocolFlaw::WentBack { term, promised } => {
            format!("answered in term {term}, after it had moved on to term {promised}")
        }
        ProtocolFlaw::ForgotVote { term } => {
            format!("forgot in a restart what it had guaranteed in term {term}")
        }
        ProtocolFlaw::LedWithoutMajority { term, votes } => {
            format!("led in term {term}, but only {votes} of the servers had voted for it, itself included")
        }
        ProtocolFlaw::ForgotEntry { index } => {
            format!("lost entry {index} in a restart, after it had acknowledged it")
        }
        ProtocolFlaw::AppliedWithoutMajority { index } => {
            format!("applied entry {index}, which no majority had acknowledged in one term")
        }
        ProtocolFlaw::CouldLeadWithout { index } => {
            format!("lacked the committed entry {index}, but its log was new enough to win an election")
        }
    }
}

/// Says what a server does, after its name.
pub(crate) fn log_change(change: LogChange, roster: &Roster) -> String {
    // A user's code chooses these numbers.
    let name =
        |node: fencepost_model::NodeId| roster.processes.get(node.index()).map_or("nobody", |it| &it.name);
    let whom = |node: Option<_>| node.map_or(String::new(), |node| format!(" for {}", name(node)));
    match change {
        LogChange::Elected { term } => format!("becomes the leader of term {term}"),
        LogChange::Appended { index, term, .. } => format!("appends entry {index} of term {term}"),
        LogChange::Applied { index, .. } => format!("applies entry {index}"),
        LogChange::Found { .. } => "reads its log from disk".to_owned(),
        LogChange::Installed { index, .. } => format!("installs a snapshot up to entry {index}"),
        LogChange::Voted { term, candidate } => format!("votes{} in term {term}", whom(candidate)),
        LogChange::Acknowledged { term, index } => format!("acknowledges entry {index} in term {term}"),
        LogChange::Recovered { term, vote, last } => {
            let any = if vote.is_some() { "a" } else { "no" };
            format!("recovers term {term}, {any} vote{}, and a log up to entry {last}", whom(vote))
        }
        LogChange::Stored { last } => format!("has a log up to entry {last}"),
        LogChange::Snapshotted => "saves a snapshot".to_owned(),
        LogChange::Reconfigured { members } => {
            format!("takes part in a change of the cluster, whose size is now {members}")
        }
        LogChange::Damaged => "has a damaged or empty disk".to_owned(),
    }
}
