//! The events of a run. Checkers see these and nothing else.
//!
//! The frequent enums are `repr(u8)`, because a plain tag is cheaper to match than one hidden in a field.

use crate::{
    Access, FaultId, Finding, Instant, LockId, LogChange, MachineId, Mode, Mono, NodeId, OpTag, OwnerId,
    ProcessId, Slot, Span, Struck, TenureId, Token,
};
use serde::Serialize;
use std::sync::Arc;

/// An event of a run. If several happen at the same instant, those that no simulated process can see, such as
/// the end of a promised lease, come first.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Event {
    /// The position in the total order of events, from 0.
    pub n: u64,
    pub at: Instant,
    #[serde(flatten)]
    pub kind: EventKind,
}

impl Event {
    /// The operation that the resource or a provider accepted; `None` for every other event.
    #[inline]
    pub const fn accepted(&self) -> Option<(OpTag, TenureId, LockId, Access)> {
        match self.kind {
            EventKind::Resource(ResourceEvent::Decided {
                tag, tenure, lock, access, accepted: true, ..
            }) => Some((tag, tenure, lock, access)),
            _ => None,
        }
    }
}

/// An event, grouped by its source.
#[derive(Clone, Debug, PartialEq, Hash, Serialize)]
#[serde(tag = "from", rename_all = "kebab-case")]
#[repr(u8)]
pub enum EventKind {
    /// An owner's call to the lock, or a change in whether the owner thinks it holds the lock.
    Client(ClientEvent),
    /// A change in a server's data store. Servers know nothing about locks.
    Store(StoreEvent),
    /// A change in what the lock service has granted, derived from store events or caused by a lease running
    /// out.
    Tenure(TenureEvent),
    /// An operation at the resource that the lock protects, or at the external provider.
    Resource(ResourceEvent),
    /// Faults, and changes of clocks and processes.
    World(WorldEvent),
    /// Messages. They are only recorded for people who read the run; no checker may need them.
    Trace(TraceEvent),
}

impl EventKind {
    /// The tenure that the event belongs to; `None` if it names none.
    pub fn tenure(&self) -> Option<TenureId> {
        match self {
            EventKind::Tenure(event) => event.promise().map(|(tenure, _)| tenure),
            EventKind::Client(
                ClientEvent::BeliefStarted { tenure, .. }
                | ClientEvent::BeliefExtended { tenure, .. }
                | ClientEvent::DeadlineReached { tenure }
                | ClientEvent::BeliefEnded { tenure, .. },
            )
            | EventKind::Resource(ResourceEvent::Decided { tenure, .. }) => Some(*tenure),
            _ => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Call {
    Acquire,
    Extend,
    Release,
    /// Asks who holds the lock.
    Status,
    /// Enters a re-entrant lock that the owner already holds.
    Enter,
    /// Gives back one of several holds of a re-entrant lock.
    Leave,
}

/// Why a call was refused. Only [`Refusal::Held`] makes a statement about the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Refusal {
    /// Somebody else holds the lock.
    Held,
    /// The caller's time limit ran out while others held the lock.
    TimedOut,
    /// No majority of the nodes granted the lock.
    NoMajority,
    /// The service keeps the lock closed for a while after its holder failed.
    LockDelay,
    /// The caller gave up.
    Cancelled,
    /// The service could not be reached, and no request was sent.
    Unreachable,
}

/// The result that a call to the lock returned to the owner's code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case", tag = "outcome")]
#[repr(u8)]
pub enum Outcome {
    /// For acquire: the caller holds the lock.
    Granted {
        /// When the lease ends on the caller's monotonic clock. `None` if the lock is held until it
        /// is released or lost.
        deadline: Option<Mono>,
        /// The fencing token; `None` if the lock issues none.
        token: Option<Token>,
    },
    /// For extend: the caller keeps the lock.
    Extended {
        deadline: Option<Mono>,
    },
    /// For release: the caller held the lock and has released it.
    Released,
    /// For extend or release: the caller no longer held the lock.
    NotHeld,
    Free,
    Held {
        /// Whether the caller is the holder.
        by_me: bool,
    },
    /// The call was definitely refused.
    Refused {
        reason: Refusal,
    },
    /// The call may have taken effect.
    Unknown,
    /// For enter and leave: the caller holds the lock this many times.
    Counted {
        holds: u32,
    },
    /// Like `Counted`, for a lock that returns the fencing token again on re-entry.
    CountedWithToken {
        holds: u32,
        token: Token,
    },
}

/// Why an owner no longer thinks that it holds the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum BeliefEnd {
    Released,
    Lost,
    /// The deadline passed. An owner whose process was stopped notices this when it resumes.
    DeadlinePassed,
    /// The owner's process was killed or its machine lost power.
    Died,
    /// The owner's task ended or panicked without releasing the lock.
    TaskEnded,
}

/// Client-side events: an owner's calls to the lock, and changes in its belief. A belief lasts as long as the
/// owner has reason to think that it holds the lock.
#[derive(Clone, Debug, PartialEq, Hash, Serialize)]
#[serde(rename_all = "kebab-case", tag = "event")]
#[repr(u8)]
pub enum ClientEvent {
    Invoked {
        tag: OpTag,
        call: Call,
        lock: LockId,
    },
    Returned {
        tag: OpTag,
        call: Call,
        lock: LockId,
        #[serde(flatten)]
        outcome: Outcome,
    },
    /// An acquire succeeded. From now on, the owner thinks that it holds the lock.
    BeliefStarted {
        /// The tenure that the owner thinks it holds. A fresh id if the service never granted the lock.
        tenure: TenureId,
        tag: OpTag,
        lock: LockId,
        slot: Slot,
        mode: Mode,
        /// When the lease ends on the owner's monotonic clock; `None` if there is no deadline.
        deadline: Option<Mono>,
        token: Option<Token>,
    },
    /// The owner was told of a new deadline while it still held the lock.
    BeliefExtended {
        tenure: TenureId,
        deadline: Option<Mono>,
    },
    /// The deadline passed on the owner's monotonic clock, whether or not its process is running.
    /// The belief ends now, or when a stopped process resumes.
    DeadlineReached {
        tenure: TenureId,
    },
    /// The owner no longer thinks that it holds the lock. This is final: acquiring the lock again starts a
    /// new belief.
    BeliefEnded {
        tenure: TenureId,
        why: BeliefEnd,
    },
    /// The owner did not send an operation, because its deadline had passed or it knew that the
    /// lock was lost.
    HeldBack {
        /// Identifies the acquire that got the lock under which the operation would have been sent.
        tag: OpTag,
    },
    Finished {
        owner: OwnerId,
        incarnation: u16,
    },
    /// The code of the lock or the workload misbehaved.
    Misbehaved {
        /// The owner whose code misbehaved; `None` if it was a server's code.
        owner: Option<OwnerId>,
        finding: Finding,
    },
}

/// A value in a store, as far as checkers need it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum StoreValue {
    /// A number, such as the value of a counter.
    Integer(i64),
    /// Bytes that can only be compared for equality, such as a random value.
    Opaque(u64),
}

/// The effect of a command on a row: a key, a node or a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum RowChange {
    Created {
        value: StoreValue,
        /// The row's time to live; `None` if it never expires.
        lives: Option<Span>,
    },
    Changed {
        value: StoreValue,
        /// The row's time to live from now; `None` if the command did not set one.
        lives: Option<Span>,
    },
    Removed {
        reason: EndReason,
    },
    /// A command targeted the row but left it unchanged.
    Attempted,
}

/// Why a store dropped a lock or another row. [`Descriptor::rightful_ends`](crate::Descriptor::rightful_ends)
/// lists the reasons that legitimately end a grant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EndReason {
    /// Released by the tenure's own holder, or undone by the acquire that created it.
    Released,
    /// Deleted by a command. The store cannot tell whether the holder or another owner sent it; the lock's
    /// `Projection` works that out.
    Deleted,
    /// Removed by an operation of another tenure.
    RemovedByOther,
    /// Overwritten by an operation of another tenure.
    Overwritten,
    /// The row's time to live ran out on the store's clock.
    Expired,
    /// The holder's session ended, in a way that the service documents.
    SessionEnded,
    /// Removed by an administrator, in a way that the service documents.
    Forced,
    Evicted,
    /// The row was missing after a restart of the store.
    LostInRestart,
    /// The data was lost because a replica that lacked it was promoted.
    LostInFailover,
    /// Discarded when a former primary resynchronised with its successor.
    RolledBack,
    /// Lost before the node had sent the reply granting the lock, so nobody was promised anything.
    NeverPromised,
    /// The lock was released at another node. This node missed the release, but received a value written
    /// after it.
    ReleasedElsewhere,
    /// The lease has run out at the node that granted it first. This node had joined that grant later.
    ExpiredElsewhere,
}

/// Events that servers report about their data stores.
#[derive(Clone, Debug, PartialEq, Hash, Serialize)]
#[serde(rename_all = "kebab-case", tag = "event")]
#[repr(u8)]
pub enum StoreEvent {
    /// A command changed a row, or tried to.
    Row {
        node: NodeId,
        key: Arc<str>,
        #[serde(flatten)]
        change: RowChange,
        /// The operation that caused the change; `None` if the store did it by itself.
        tag: Option<OpTag>,
        /// When the message that caused the change was sent; `None` if no single message did.
        sent: Option<Instant>,
        /// Whether the server applied the change as primary. A change on a replica never counts as granting a
        /// lock.
        primary: bool,
    },
    Answered {
        node: NodeId,
        tag: OpTag,
        /// When the client sent the request that is being answered. This tells apart several requests of one
        /// operation.
        sent: Instant,
    },
    NodeUp {
        node: NodeId,
        /// Whether the server lost rows that it had before.
        lost_rows: bool,
    },
    NodeDown {
        node: NodeId,
    },
    Promoted {
        node: NodeId,
    },
    Demoted {
        node: NodeId,
    },
    /// A server's copy of a replicated log changed.
    Log {
        node: NodeId,
        #[serde(flatten)]
        change: LogChange,
    },
    /// A report of this server has led to the first check of a service's own invariant, or to its first failure.
    Invariant {
        node: NodeId,
        name: &'static str,
        failure: Option<Arc<str>>,
    },
}

/// Changes in the locks that individual nodes have granted. Derived from the low-level store events.
#[derive(Clone, Debug, PartialEq, Hash, Serialize)]
#[serde(rename_all = "kebab-case", tag = "event")]
#[repr(u8)]
pub enum TenureEvent {
    Granted {
        tenure: TenureId,
        node: NodeId,
        /// The operation that wrote the lock to the store.
        tag: OpTag,
        lock: LockId,
        slot: Slot,
        mode: Mode,
        /// The lease duration; `None` if the grant lasts until the lock is released.
        promised: Option<Span>,
        token: Option<Token>,
    },
    Extended {
        tenure: TenureId,
        node: NodeId,
        /// The new lease duration, counted from now; `None` if the grant lasts until the lock is released.
        promised: Option<Span>,
    },
    /// A node no longer stores the lock that it granted, whether it was released, expired or lost.
    Gone { tenure: TenureId, node: NodeId, reason: EndReason },
    /// The granted lease ran out, as measured by the node's hardware clock. Wall-clock jumps do not affect
    /// this.
    PromiseEnded { tenure: TenureId, node: NodeId },
    /// The service put an acquire into its queue of waiters.
    Waits { tag: OpTag, lock: LockId, node: NodeId },
    /// An acquire left the queue without a grant, because its owner withdrew it or stopped responding.
    WaitsNoMore { tag: OpTag, lock: LockId, node: NodeId },
}

impl TenureEvent {
    /// The tenure whose grant this event changes, and the node that granted it. `None` if the event only
    /// changes the queue of waiters.
    #[inline]
    pub const fn promise(&self) -> Option<(TenureId, NodeId)> {
        match *self {
            TenureEvent::Granted { tenure, node, .. }
            | TenureEvent::Extended { tenure, node, .. }
            | TenureEvent::Gone { tenure, node, .. }
            | TenureEvent::PromiseEnded { tenure, node } => Some((tenure, node)),
            TenureEvent::Waits { .. } | TenureEvent::WaitsNoMore { .. } => None,
        }
    }
}

/// Operations accepted or refused by the protected resource or the external provider, in processing order.
#[derive(Clone, Debug, PartialEq, Hash, Serialize)]
#[serde(rename_all = "kebab-case", tag = "event")]
pub enum ResourceEvent {
    /// The gate accepted or refused an operation, or a transaction was committed.
    Decided {
        /// Identifies the operation, and the acquire that obtained the lock for it.
        tag: OpTag,
        tenure: TenureId,
        lock: LockId,
        #[serde(flatten)]
        access: Access,
        token: Option<Token>,
        /// The operation's number within the tenure.
        sequence: u32,
        accepted: bool,
        sent: Instant,
    },
}

/// The time for which a fault may slow down or block the lock; zero for an instantaneous fault. Excludes
/// server downtime, which is tracked through restart events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Disturbance(pub Span);

impl std::hash::Hash for Disturbance {
    /// Hashes nothing: the duration follows from the plan, so it adds no information to a run's digest.
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

/// Events of the simulated machines and processes, and of faults.
#[derive(Clone, Debug, PartialEq, Hash, Serialize)]
#[serde(rename_all = "kebab-case", tag = "event")]
pub enum WorldEvent {
    Fired {
        fault: FaultId,
        /// The name of the machine, process, owner or message that was hit. Commas separate several.
        target: Arc<str>,
        lasts: Disturbance,
        #[serde(skip)]
        struck: Arc<Struck>,
    },
    /// A temporary fault has ended.
    Healed {
        fault: FaultId,
    },
    /// A process was paused. Its clocks keep running, and incoming messages are queued.
    Paused {
        process: ProcessId,
    },
    Resumed {
        process: ProcessId,
    },
    Killed {
        process: ProcessId,
    },
    PowerLost {
        machine: MachineId,
    },
    Started {
        process: ProcessId,
        /// The number of restarts before this start.
        incarnation: u16,
    },
    /// A machine was suspended. Its monotonic clock stands still from now on.
    Suspended {
        machine: MachineId,
    },
    Woken {
        machine: MachineId,
    },
    Stepped {
        machine: MachineId,
        /// The jump of the wall clock in nanoseconds; positive is forward.
        by: i64,
    },
    RateChanged {
        machine: MachineId,
        /// The rate error in parts per million; positive if it runs fast.
        ppm: i32,
    },
    /// The run's final fault-free period began: all faults end, and crashed servers restart.
    CalmTail,
    /// A probe, or an owner whose last call failed, requests the lock after all faults have ended, until it gets it.
    Probing {
        owner: OwnerId,
        lock: LockId,
    },
    /// A task of an owner stopped, while the rest of its process goes on.
    Hung {
        owner: OwnerId,
        /// `true` for the lock's work in the background, `false` for the owner's own work.
        background: bool,
    },
    /// A hung task has resumed.
    Continued {
        owner: OwnerId,
        background: bool,
    },
}

/// Messages and broken connections, for people who replay a run.
#[derive(Clone, Debug, PartialEq, Hash, Serialize)]
#[serde(rename_all = "kebab-case", tag = "event")]
pub enum TraceEvent {
    Sent {
        source: ProcessId,
        target: ProcessId,
        /// The kind of message, such as `acquire` or `acquire-reply`.
        label: &'static str,
    },
    Delivered {
        source: ProcessId,
        target: ProcessId,
        label: &'static str,
        sent: Instant,
    },
    /// A message was lost, or is held back by a partition.
    HeldUp {
        source: ProcessId,
        target: ProcessId,
        label: &'static str,
        /// Why the message did not arrive: `lost` or `cut`.
        by: &'static str,
    },
    Broken {
        /// The process that notices the broken connection.
        at: ProcessId,
        peer: ProcessId,
        /// Why the connection broke: `reset` or `timed out`.
        how: &'static str,
    },
    /// A program of a real system printed a line, or simulated code logged one.
    Printed {
        process: ProcessId,
        line: Arc<str>,
    },
    /// The contents of a message between a real client and a server. It directly precedes the message's `Sent`, and
    /// directly follows its `Delivered`.
    Command {
        source: ProcessId,
        target: ProcessId,
        /// The kind by which a fault selects the message, such as `release-reply`.
        kind: &'static str,
        /// The names of the commands that it has or answers, or the size of a message that cannot be read.
        name: Arc<str>,
        /// The commands or answers, without passwords; empty if they cannot be read.
        text: Arc<str>,
        /// The time that the message took; `None` when it leaves.
        took: Option<Span>,
    },
    /// A real system chose this leader before the run began.
    LeadsAtFirst {
        process: ProcessId,
    },
    /// A fault has changed a file, or has made a call on it fail.
    File {
        process: ProcessId,
        /// The rest of a sentence that begins with the server's name, such as "lost the last 12 bytes of `journal`".
        what: Arc<str>,
    },
}
