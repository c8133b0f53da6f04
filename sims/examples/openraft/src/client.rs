//! The client: it finds the leader, and counts its lease from before it asked.

use crate::bug::Bug;
use crate::rpc::{Answer, Peer, Request};
use crate::server::LONGEST_WAIT;
use crate::types::{Command, Verb};
use fencepost_io::{
    AcquireRequest, Acquired, Cluster, Extended, Grant, Lease, Lock, Mono, Refusal, Released, Token,
    attempt_id, instant, mono,
};
use std::cell::{Cell, RefCell};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

const TIMEOUT: Duration = LONGEST_WAIT.saturating_add(Duration::from_millis(600));
const PAUSE: Duration = Duration::from_millis(40);

pub struct Client {
    cluster: Cluster,
    /// The index of the server to ask next.
    leader: Cell<usize>,
    /// Open connections that no call uses.
    idle: RefCell<Vec<(usize, Peer)>>,
    bug: Option<Bug>,
}

impl Client {
    pub fn new(cluster: Cluster, bug: Option<Bug>) -> Client {
        Client { cluster, leader: Cell::new(0), idle: RefCell::default(), bug }
    }

    /// Repeats a command until a leader answers. Returns the token and the deadline of the lease, if it agrees.
    async fn call(&self, command: &Command, until: Instant) -> Result<Option<(u64, Mono)>, Refusal> {
        loop {
            let (server, sent) = (self.leader.get(), Instant::now());
            let idle = self.idle.borrow_mut().pop().filter(|(to, _)| *to == server);
            let mut peer =
                idle.map_or_else(|| Peer::at(self.cluster.servers[server].to_string()), |(_, it)| it);
            let hint = match timeout(TIMEOUT, peer.call(&Request::Lock(command.clone()))).await {
                Ok(Ok(Answer::Done(token))) => {
                    self.idle.borrow_mut().push((server, peer));
                    let began = if self.bug == Some(Bug::CountsFromAnswer) { Instant::now() } else { sent };
                    // A tenth of the lease is left for clocks that drift.
                    return Ok(token.map(|token| (token, mono(began + self.cluster.ttl * 9 / 10))));
                }
                Ok(Ok(Answer::NotLeader(hint))) => hint,
                _ => None,
            };
            self.leader.set(hint.map_or((server + 1) % self.cluster.servers.len(), |it| it as usize));
            if Instant::now() >= until {
                return Err(Refusal::TimedOut);
            }
            sleep(PAUSE).await;
        }
    }

    async fn again(&self, take: &Command, verb: Verb) -> Result<Option<(u64, Mono)>, Refusal> {
        self.call(&Command { verb, ..take.clone() }, Instant::now() + self.cluster.ttl).await
    }
}

impl Lock for Client {
    type Proof = Command;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Command> {
        let take = Command { lock: ask.name.to_string(), holder: attempt_id(), verb: Verb::Take };
        loop {
            match self.call(&take, instant(ask.wait_until)).await {
                Ok(Some((token, deadline))) if Instant::now() < instant(deadline) => {
                    return Acquired::Granted(Grant::new(
                        take,
                        Lease::until(Some(deadline)),
                        Some(Token(token)),
                    ));
                }
                // A leader that is cut off refuses from its memory for ever, so the next acquire asks another.
                Ok(_) if Instant::now() >= instant(ask.wait_until) => {
                    self.leader.set((self.leader.get() + 1) % self.cluster.servers.len());
                    return Acquired::Refused(Refusal::TimedOut);
                }
                Ok(_) => {}
                Err(_) => return Acquired::Unknown,
            }
        }
    }

    async fn extend(&self, take: &Command) -> Extended {
        match self.again(take, Verb::Extend).await {
            Ok(Some((_, deadline))) => Extended::Until(Some(deadline)),
            Ok(None) => Extended::NotHeld,
            Err(_) => Extended::Unknown,
        }
    }

    async fn release(&self, take: &Command) -> Released {
        match self.again(take, Verb::Release).await {
            Ok(Some(_)) => Released::Released,
            // An earlier try may have released it.
            Ok(None) | Err(_) => Released::Unknown,
        }
    }
}
