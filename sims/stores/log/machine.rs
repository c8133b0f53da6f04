//! The interface between a replicated log and the state machine that applies its entries.

use fencepost_model::{EndReason, RowChange, Span, StoreValue};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The unique id of a command, which stays the same across retries: its session and sequence number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct CommandId {
    /// The session of one incarnation of a client process.
    pub session: u64,
    /// The command's number in the session, starting at 1.
    pub sequence: u64,
}

/// The log entry that is being applied. It collects the changes that its command makes to keys.
#[derive(Debug, Default)]
pub struct AppliedEntry {
    pub index: u64,
    /// The command's id; `None` if a leader proposed it itself.
    pub name: Option<CommandId>,
    /// The time left on this member's own timer, if the command expires a session or lease too early;
    /// otherwise `None`. It differs between members, so it must not affect the replicated state.
    pub too_early: Option<Span>,
    /// Whether the log may have gone back, so that its indexes can come again.
    pub(super) may_repeat: bool,
    /// The changes to report as store events, each with the command that it is attributed to.
    pub(super) rows: Vec<(Option<CommandId>, Arc<str>, RowChange)>,
}

/// A deterministic state machine: members that apply the same commands in the same order have the
/// same state and give the same answers.
pub trait StateMachine: 'static {
    /// A client's request that goes through the log.
    type Command: Clone + Serialize + DeserializeOwned + 'static;
    type Answer: Clone + Serialize + DeserializeOwned + 'static;
    /// A question about the newest state, which does not go through the log.
    type Query: Clone + 'static;
    /// An event that a client can wait for.
    type Watch: Clone + 'static;
    /// The answer to a query or a watch.
    type View: Clone + 'static;
    /// Something that ends after a time, such as a lease.
    type Deadline: Copy + Ord + 'static;

    /// Whether the end of one deadline can start another, as the end of a session starts Consul's lock-delay.
    const HAS_CHAINED_DEADLINES: bool = false;

    /// Applies a command, and records the changes to keys in `entry`.
    fn apply(&mut self, command: Self::Command, entry: &mut AppliedEntry) -> Self::Answer;

    fn query(&self, query: &Self::Query) -> Self::View;

    /// Answers a watch; `None` if its event has not happened yet.
    fn watch(&self, watch: &Self::Watch) -> Option<Self::View>;

    /// The deadline to restart when a client sends this watch, which shows that the client is alive.
    fn deadline_restarted_by(&self, _watch: &Self::Watch) -> Option<Self::Deadline> {
        None
    }

    /// All current deadlines, each with its duration. Each leader starts a timer when it first sees a
    /// deadline. To restart the timer, return a different `Deadline` value.
    fn deadlines(&self) -> Vec<(Self::Deadline, Span)>;

    /// Returns the deadlines that a new leader does not restart. Every member starts a timer for such a deadline when it
    /// applies the command that sets it.
    fn deadlines_of_every_member(&self) -> Vec<(Self::Deadline, Span)> {
        Vec::new()
    }

    /// The lease or session deadline that this query renews, if any. The leader restarts its timer when it
    /// answers the query.
    fn renewed_by(&self, _query: &Self::Query) -> Option<Self::Deadline> {
        None
    }

    /// The lease or session deadline that this command renews, if any. The leader restarts its timer when the
    /// command arrives.
    fn renewed_by_command(&self, _command: &Self::Command) -> Option<Self::Deadline> {
        None
    }

    /// The health check of the sender's machine that this command begins at the log index `index`, if any. A pause of
    /// the sender's process does not fail it.
    fn health_check_of(&self, _command: &Self::Command, _index: u64) -> Option<Self::Deadline> {
        None
    }

    /// Whether a follower may answer this renewal query itself, without waiting for the leader.
    fn is_answered_by_followers(&self, _query: &Self::Query) -> bool {
        false
    }

    /// The deadline whose expiry this command applies, if any.
    fn ended_by(&self, _command: &Self::Command) -> Option<Self::Deadline> {
        None
    }

    /// The command that a leader proposes when a deadline has passed.
    fn command_at_deadline(&self, deadline: Self::Deadline) -> Self::Command;

    /// Deletes all locks, as an operator would. Sessions and revisions stay. By default, everything is lost.
    #[doc(hidden)]
    fn delete_locks(&mut self, _index: u64) {
        self.restore(&[]);
    }

    /// Adds to the counters from which tokens come, apart from the index of the log.
    #[doc(hidden)]
    fn raise_tokens(&mut self, _by: u64) {}

    /// Whether a full store refuses this command.
    #[doc(hidden)]
    fn adds_data(&self, _command: &Self::Command) -> bool {
        true
    }

    /// Whether a leader sends its whole log again to a member that has lost it. Otherwise, as in etcd, that member
    /// exits.
    #[doc(hidden)]
    fn refills_empty_members(&self) -> bool {
        false
    }

    /// The whole state as bytes.
    fn snapshot(&self) -> Vec<u8>;

    /// Restores the state from a snapshot. An empty snapshot gives the initial state.
    fn restore(&mut self, snapshot: &[u8]);
}

pub(crate) fn to_bytes(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("postcard can serialize the value")
}

/// The inverse of [`to_bytes`]. An empty snapshot gives the initial state.
pub(crate) fn from_snapshot<T: DeserializeOwned + Default>(snapshot: &[u8]) -> T {
    match snapshot {
        [] => T::default(),
        bytes => postcard::from_bytes(bytes).expect("the snapshot was written by `to_bytes`"),
    }
}

impl AppliedEntry {
    pub fn at(index: u64) -> AppliedEntry {
        AppliedEntry { index, ..AppliedEntry::default() }
    }

    /// An id for a new session or lease. Real stores never repeat one, even if they lose their data.
    pub(crate) fn fresh_id(&self) -> u64 {
        self.name.filter(|_| self.may_repeat).map_or(self.index, |name| name.session >> 1)
    }

    /// Records a change that the current command made to a key.
    pub fn row(&mut self, key: &Arc<str>, change: RowChange) {
        self.rows.push((self.name, key.clone(), change));
    }

    /// Records that a key was deleted because its session or lease ended.
    pub fn ended_with_session(&mut self, key: &Arc<str>, value: StoreValue, mut reason: EndReason) {
        if self.too_early.is_some() {
            self.row(key, RowChange::Changed { value, lives: self.too_early });
            // The session or lease was ended too early. Report that as `Expired`, so that the checkers treat
            // the grant as valid for the remaining time.
            reason = EndReason::Expired;
        }
        self.row(key, RowChange::Removed { reason });
    }

    /// Records a change to a key, attributed to the earlier command `name`, such as a queued acquire.
    pub fn row_of(&mut self, name: CommandId, key: &Arc<str>, change: RowChange) {
        self.rows.push((Some(name), key.clone(), change));
    }
}
