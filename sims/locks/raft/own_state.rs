//! A user's own state machine on the replicated log.

use super::RaftSettings;
use crate::stores::Purpose;
use crate::stores::log::{
    AppliedEntry, CommandOutcome, LogClient, LogServer, SimMembers, StateMachine, from_snapshot, to_bytes,
};
use fencepost_lock::{Lock, Reply};
use fencepost_model::{Mono, Settings, Span};
use fencepost_sim::{Service, ServiceSetup, SimEnv};
use serde::{Serialize, de::DeserializeOwned};
use std::convert::Infallible;

/// The state of a lock service, which every server changes by the same commands in the same order. So it must
/// read no clock and draw no random number.
pub trait ReplicatedState: Default + Serialize + DeserializeOwned + 'static {
    type Command: Clone + Serialize + DeserializeOwned + 'static;
    type Answer: Clone + Serialize + DeserializeOwned + 'static;

    /// Applies the command at this index of the log. Indices only grow, so they can serve as fencing tokens.
    fn apply(&mut self, command: Self::Command, index: u64) -> Self::Answer;

    /// The leases that run, each with a number and its length. A leader counts each from when it first sees the
    /// number, so an extended lease needs a new one.
    fn leases(&self) -> Vec<(u64, Span)>;

    /// The command that the leader appends when this lease is over. The lease may be gone before it is applied.
    fn expiry(&self, lease: u64) -> Self::Command;
}

/// Runs your state machine on the Raft log of the lock `raft`, with its default times. `client` makes the lock in a
/// client process.
///
/// # Panics
///
/// Panics unless there are 1 to 9 servers.
#[track_caller]
pub fn service<S: ReplicatedState, L: Lock>(
    servers: usize,
    client: impl Fn(SimEnv, RaftLog<S>, &ServiceSetup) -> L + Send + Sync + 'static,
) -> Service {
    let defaults = || RaftSettings::of(&Settings::defaults(RaftSettings::SPECS));
    let server = move |setup: &ServiceSetup, index| {
        LogServer::boxed(defaults().log(), &setup.plan, index, Own(S::default()))
    };
    let lock = move |env: SimEnv, setup: &ServiceSetup| {
        let RaftSettings { command_timeout, retry_min, .. } = defaults();
        let members = SimMembers::new(env.clone(), setup.servers.as_slice().into());
        client(env.clone(), RaftLog(LogClient::new(env, members, command_timeout, retry_min)), setup)
    };
    Service::of_boxed(servers, server, lock).with_leader()
}

/// A client's connection to the log.
pub struct RaftLog<S>(LogClient<SimEnv, SimMembers, Own<S>>);

impl<S> Clone for RaftLog<S> {
    fn clone(&self) -> Self {
        RaftLog(self.0.clone())
    }
}

impl<S: ReplicatedState> RaftLog<S> {
    /// Finds the leader, and repeats the command until it is answered or `until` has passed. It is applied at most
    /// once. `purpose` names the messages for faults.
    pub async fn call(&self, purpose: Purpose, command: S::Command, until: Mono) -> Reply<S::Answer> {
        let Reply::Done(pending) = self.0.begin_command(purpose, until).await else { return Reply::Refused };
        match self.0.call(purpose, &pending, None, command, until).await {
            Reply::Done(CommandOutcome::Done(answer)) => Reply::Done(answer),
            Reply::Done(CommandOutcome::NotApplied) | Reply::Refused => Reply::Refused,
            Reply::Unknown => Reply::Unknown,
        }
    }
}

/// A state machine without queries and watches.
struct Own<S>(S);

impl<S: ReplicatedState> StateMachine for Own<S> {
    type Command = S::Command;
    type Answer = S::Answer;
    type Query = Infallible;
    type Watch = Infallible;
    type View = Infallible;
    type Deadline = u64;

    fn apply(&mut self, command: S::Command, entry: &mut AppliedEntry) -> S::Answer {
        self.0.apply(command, entry.index)
    }

    fn query(&self, query: &Infallible) -> Infallible {
        *query
    }

    fn watch(&self, watch: &Infallible) -> Option<Infallible> {
        match *watch {}
    }

    fn deadlines(&self) -> Vec<(u64, Span)> {
        self.0.leases()
    }

    fn command_at_deadline(&self, lease: u64) -> S::Command {
        self.0.expiry(lease)
    }

    fn snapshot(&self) -> Vec<u8> {
        to_bytes(&self.0)
    }

    fn restore(&mut self, snapshot: &[u8]) {
        self.0 = from_snapshot(snapshot);
    }
}
