//! Tells the checkers what a member promises to the others, and what it has after a restart.

use super::membership::place_of;
use super::storage::LogStorage;
use fencepost_model::{LogChange, ProcessId};
use fencepost_sim::ServerContext;
use raft::eraftpb::{Message, MessageType};

/// Reports the vote or the acknowledgement in a message that is about to go `to` another member.
pub(super) fn report_sent(world: &mut ServerContext<'_>, message: &Message, to: ProcessId) {
    let Message { term, index, reject, .. } = *message;
    world.report_log_change(match message.get_msg_type() {
        MessageType::MsgRequestVote => LogChange::Voted { term, candidate: Some(world.me()) },
        MessageType::MsgRequestVoteResponse if !reject => LogChange::Voted { term, candidate: Some(to) },
        MessageType::MsgAppendResponse if !reject => LogChange::Acknowledged { term, index },
        _ => return,
    });
}

pub(super) fn report_recovered(world: &mut ServerContext<'_>, storage: &LogStorage, members: &[ProcessId]) {
    let (state, last) = (storage.state(), storage.start().0 + storage.all().len() as u64);
    let vote = (state.vote > 0).then(|| members[place_of(state.vote)]);
    world.report_log_change(LogChange::Recovered { term: state.term, vote, last });
    world.report_log_change(LogChange::Stored { last });
}
