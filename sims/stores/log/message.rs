//! Messages between clients and members of a log.

use super::{CommandId, StateMachine};
use serde::{Deserialize, Serialize};

/// A client's request to a member.
#[derive(Clone, Debug)]
pub enum LogRequest<C, Q, W> {
    /// Asks the member to append a proposal to the log.
    Propose(Proposal<C>),
    /// Asks the member to answer a query from the newest state, without writing to the log.
    Query(Q),
    /// Asks the member to reply once the watched event has happened.
    Watch(W),
}

pub(super) type LogRequestOf<M> =
    LogRequest<<M as StateMachine>::Command, <M as StateMachine>::Query, <M as StateMachine>::Watch>;

/// A member's answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogAnswer<A, V> {
    /// A session was opened, with this number.
    Opened(u64),
    /// The command was applied, now or on an earlier try.
    Done(A),
    /// The command will not be applied, because the client has cancelled or abandoned it.
    Cancelled,
    /// The session is unknown or has been dropped.
    NoSession,
    /// The answer to a query or a watch.
    View(V),
    /// The watched event has not happened yet; ask again.
    NotYet,
    /// This member is not the leader, and did nothing.
    NotLeader {
        /// Index of the leader among the members; `None` if this member knows of no other leader.
        hint: Option<usize>,
    },
    /// The member stopped being the leader while it handled the request. The client's command may have been
    /// applied, or may be applied later.
    Deposed,
}

pub(super) type LogAnswerOf<M> = LogAnswer<<M as StateMachine>::Answer, <M as StateMachine>::View>;

/// The content of a log entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Proposal<C> {
    /// Opens a session; its number is the index of this entry.
    Open,
    /// A client's command.
    Call {
        name: CommandId,
        /// The lowest sequence number for which the client still needs an answer. Servers may discard cached
        /// answers below it.
        acked: u64,
        /// The sequence number of an earlier command to cancel, unless it has already been applied.
        cancels: Option<u64>,
        command: C,
    },
    /// A command that a leader proposes itself, because a deadline has passed.
    Own(C),
    /// A client's command without a session. It is applied each time it arrives.
    Plain {
        /// A unique id, used to attribute the command's effects to its sender.
        name: CommandId,
        command: C,
    },
    /// The request of an operator that has this number, such as a change of members.
    Operator(usize),
}
