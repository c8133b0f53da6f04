//! Lets the messages that repeat one backlog of entries share its memory.
//!
//! A follower that was paused answers all the heartbeats that it has missed, and the leader sends its backlog for each
//! answer. With a copy in each message, memory would grow with the square of the pause.

use super::record::StoredEntry;
use super::storage::{entry_of, stored};
use super::to_bytes;
use raft::eraftpb::{Message, MessageType};
use std::collections::BTreeMap;

/// Fewer entries stay in their message as they are.
const LEAST_SHARED: usize = 16;

/// The last backlog that went to each member or came from it, both as `entries` and packed into `context`.
#[derive(Default)]
pub(super) struct Backlogs(BTreeMap<u64, Message>);

impl Backlogs {
    /// Moves many entries into the field `context`, which appends do not use and whose clones share their bytes.
    pub fn pack(&mut self, message: &mut Message) {
        if message.entries.len() < LEAST_SHARED || message.get_msg_type() != MessageType::MsgAppend {
            return;
        }
        let (last, entries) = (self.0.entry(message.to).or_default(), message.take_entries());
        if last.entries != entries {
            last.context = to_bytes(&Vec::from_iter(entries.iter().map(stored))).into();
            last.entries = entries;
        }
        message.context = last.context.clone();
    }

    /// Restores a message as it was before [`pack`](Backlogs::pack).
    pub fn unpack(&mut self, message: &mut Message) {
        if message.context.is_empty() || message.get_msg_type() != MessageType::MsgAppend {
            return;
        }
        let (last, bytes) = (self.0.entry(message.from).or_default(), message.take_context());
        if last.context != bytes {
            let entries: Vec<StoredEntry> = postcard::from_bytes(&bytes).expect("a member has packed them");
            (last.entries, last.context) = (entries.into_iter().map(entry_of).collect(), bytes);
        }
        message.entries = last.entries.clone();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_backlogs_share_their_bytes_and_arrive_unchanged() {
        let append = |term| Message {
            msg_type: MessageType::MsgAppend,
            entries: (1..100).map(|index| entry_of(StoredEntry { index, term, data: vec![7] })).collect(),
            ..Message::default()
        };
        let (mut backlogs, mut sent) = (Backlogs::default(), [1, 1, 2].map(append));
        sent.iter_mut().for_each(|message| backlogs.pack(message));
        assert!(sent[0].entries.is_empty() && sent[0].context.as_ptr() == sent[1].context.as_ptr());
        sent.iter_mut().for_each(|message| backlogs.unpack(message));
        assert_eq!(sent, [1, 1, 2].map(append));
    }
}
