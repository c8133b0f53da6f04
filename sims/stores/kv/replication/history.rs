//! A server's replication state: the stream's id, its offset, and a backlog for replicas that were briefly
//! disconnected.
//!
//! A stream has a random id (`master_replid`) and an offset in bytes. A promoted replica starts a new stream
//! at its current offset, and keeps the old id as its second one. Servers that are not beyond that offset in
//! the old stream can continue without a full resync.

use std::collections::VecDeque;

/// A server's position in the replication stream, and a backlog of recent bytes for partial resyncs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::stores::kv) struct ReplicationStream {
    pub id: u64,
    /// Length of the stream so far, in bytes.
    pub offset: u64,
    /// The previous stream's id, and the offset up to which it matches this one (`master_replid2`,
    /// `second_repl_offset`).
    second: Option<(u64, u64)>,
    /// The last bytes of the stream.
    backlog: VecDeque<u8>,
    /// Largest length of the backlog, in bytes (`repl-backlog-size`).
    backlog_size: usize,
}

impl ReplicationStream {
    pub fn new(id: u64, backlog_size: usize) -> ReplicationStream {
        ReplicationStream { id, offset: 0, second: None, backlog: VecDeque::new(), backlog_size }
    }

    pub fn append(&mut self, bytes: &[u8]) {
        self.offset += bytes.len() as u64;
        self.backlog.extend(bytes);
        let surplus = self.backlog.len().saturating_sub(self.backlog_size);
        self.backlog.drain(..surplus);
    }

    /// The bytes that a replica at `offset` of stream `id` lacks. `None` if it needs a full resync, because
    /// its stream is unknown, has diverged, or is older than the backlog.
    pub fn missing(&self, id: u64, offset: u64) -> Option<Vec<u8>> {
        let is_shared = id == self.id || self.second.is_some_and(|(old, upto)| id == old && offset <= upto);
        let lacks = self.offset.checked_sub(offset)? as usize;
        let begin = self.backlog.len().checked_sub(lacks)?;
        is_shared.then(|| self.backlog.iter().skip(begin).copied().collect())
    }

    /// Gives the stream a new identity, because the server is promoted.
    pub fn branch_off(&mut self, id: u64) {
        self.second = Some((self.id, self.offset));
        self.id = id;
    }

    /// Continues the primary's stream after a partial resync, possibly under a new id.
    pub fn continue_as(&mut self, id: u64) {
        if id != self.id {
            self.branch_off(id);
        }
    }

    pub fn backlog_size(&self) -> usize {
        self.backlog_size
    }

    /// Restarts at `offset` of stream `id`, as after a full resync.
    pub fn reset(&mut self, id: u64, offset: u64) {
        *self = ReplicationStream { id, offset, ..ReplicationStream::new(id, self.backlog_size) };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stream(text: &str) -> ReplicationStream {
        let mut history = ReplicationStream::new(1, 4);
        history.append(text.as_bytes());
        history
    }

    #[test]
    fn a_partial_resync_sends_the_missing_bytes() {
        let history = stream("abcdef");
        assert_eq!(history.missing(1, 6), Some(vec![]));
        assert_eq!(history.missing(1, 3), Some(b"def".to_vec()));
        assert_eq!(history.missing(1, 2), Some(b"cdef".to_vec()));
        assert_eq!(history.missing(1, 1), None, "the backlog has room for four");
        assert_eq!(history.missing(2, 6), None, "another stream");
        assert_eq!(history.missing(1, 7), None, "more than there is");
    }

    /// An old primary can resync partially only if it has written nothing since the streams diverged.
    #[test]
    fn the_old_stream_counts_up_to_where_the_new_one_left_it() {
        let (mut replica, mut primary) = (stream("abc"), stream("abc"));
        replica.branch_off(2);
        replica.append(b"x");
        assert_eq!(replica.missing(primary.id, primary.offset), Some(b"x".to_vec()));
        primary.append(b"d");
        assert_eq!(replica.missing(primary.id, primary.offset), None, "a write that the replica never had");
        assert_eq!(replica.missing(2, 3), Some(b"x".to_vec()));
    }

    #[test]
    fn a_full_resync_restarts_the_stream_at_its_offset() {
        let mut history = stream("abc");
        history.reset(7, 100);
        assert_eq!((history.missing(7, 100), history.missing(7, 99)), (Some(vec![]), None));
        history.continue_as(8);
        assert_eq!(history.missing(7, 100), Some(vec![]));
    }
}
