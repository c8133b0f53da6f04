//! Real processes as passive machines. The caller owns time, the network and the faults.

#[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
mod unsupported;

#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub use crate::tracer::cluster::Cluster;
#[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
pub use unsupported::Cluster;

use crate::host::{ProgramExit, UncontrolledAction};
use fencepost_model::{Span, TcpSchedule};
use std::collections::BTreeMap;

/// The times in which the other machines acknowledge a packet.
#[derive(Clone, Debug, Default)]
pub struct RoundTrips {
    /// The time without faults, to which TCP has adapted its retransmissions.
    pub usual: Span,
    /// The time that faults add for a machine; `None` if it cannot answer.
    pub added: BTreeMap<MachineId, Option<Span>>,
    /// The schedule of retransmissions on a network without latency.
    pub schedule: TcpSchedule,
}

/// Identifies a machine by the order in which it was added.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MachineId(pub(crate) usize);

/// One end of a TCP connection. A cluster never uses an id twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StreamId(pub(crate) u64);

/// The clocks of a machine, in nanoseconds.
#[derive(Clone, Copy, Debug)]
pub struct ClockReading {
    /// The monotonic clock. Programs see 1,000 s more, because some runtimes take 0 for an error.
    pub mono: u64,
    /// The time since 1970.
    pub wall: i64,
}

/// An event for a machine. Each also fires the deadlines that are due.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MachineInput {
    Time,
    /// A line for standard input, without the newline.
    Line(String),
    /// An incoming connection. The output is `Data` without bytes, or `Closed { reset: true }` if nobody listens.
    Connect {
        stream: StreamId,
        from: MachineId,
        port: u16,
    },
    /// Bytes of any length. They are dropped if the program has closed the stream.
    Data {
        stream: StreamId,
        bytes: Vec<u8>,
    },
    /// The peer sends no more. Without `reset`, the program may still send, and `Closed` follows when it closes.
    /// After `reset`, the stream has no more output.
    Close {
        stream: StreamId,
        reset: bool,
    },
    /// A UDP datagram. It is dropped if no socket has the port, or if that socket's buffer is full.
    Datagram {
        from: MachineId,
        from_port: u16,
        port: u16,
        bytes: Vec<u8>,
    },
    /// The oldest pending sync is done.
    Synced,
}

/// Something that a machine has done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MachineOutput {
    /// A line of standard output. Invalid UTF-8 is replaced.
    Line(String),
    ErrorLine(String),
    /// The program has dialled another machine. Its `connect` succeeds at the first `Data` on the stream, which may be
    /// empty. It is refused if `Close` comes first.
    Connect {
        stream: StreamId,
        to: MachineId,
        port: u16,
    },
    /// Without bytes, this accepts a connection or is a keep-alive probe. The caller passes it on all the same.
    Data {
        stream: StreamId,
        bytes: Vec<u8>,
    },
    /// The program sends no more; at most once for a stream. `reset` means that it has left bytes unread.
    Closed {
        stream: StreamId,
        reset: bool,
    },
    /// TCP has given up, because the peer did not answer. Bytes that a partition holds back are never sent.
    TimedOut {
        stream: StreamId,
    },
    /// A UDP datagram for another machine.
    Datagram {
        to: MachineId,
        from_port: u16,
        port: u16,
        bytes: Vec<u8>,
    },
    /// A thread syncs a file, and stays blocked until [`MachineInput::Synced`].
    Sync,
    /// A write or a sync has failed, in the story's words.
    DiskError(String),
    /// The first process has ended. The machine is now as after `kill`.
    Ended(ProgramExit),
    /// The machine has computed, sent or written too much without waiting, or has too many threads. It has been killed.
    Busy,
    /// Each action is reported once for each start.
    Uncontrolled(UncontrolledAction),
}
