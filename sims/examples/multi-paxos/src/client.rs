//! The client: it finds the leader, and counts its lease from before it asked.

use crate::bug::Bug;
use crate::protocol::{LONGEST_WAIT, Message, Outcome, Request, SERVERS, Verb};
use crate::transport::{receive, send};
use fencepost_io::net::TcpStream;
use fencepost_io::{
    AcquireRequest, Acquired, Cluster, Extended, Grant, Lease, Lock, Refusal, Released, Token, attempt_id,
    instant, mono,
};
use std::cell::{Cell, RefCell};
use std::io;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

const TIMEOUT: Duration = LONGEST_WAIT.saturating_add(Duration::from_millis(600));
const RETRY_PAUSE: Duration = Duration::from_millis(40);

pub struct Client {
    cluster: Cluster,
    /// The index of the server to ask next.
    leader: Cell<usize>,
    /// The open connections to each server that no call uses.
    idle: RefCell<[Vec<TcpStream>; SERVERS]>,
    bug: Option<Bug>,
}

impl Client {
    pub fn new(cluster: Cluster, bug: Option<Bug>) -> Client {
        Client { cluster, leader: Cell::new(0), idle: RefCell::default(), bug }
    }

    async fn exchange(&self, server: usize, request: &Request) -> io::Result<Message> {
        let idle = self.idle.borrow_mut()[server].pop();
        let mut stream = match idle {
            Some(stream) => stream,
            None => timeout(TIMEOUT, TcpStream::connect(self.cluster.servers[server])).await??,
        };
        send(&mut stream, &Message::Request(request.clone())).await?;
        let reply = timeout(TIMEOUT, receive(&mut stream)).await;
        if matches!(reply, Ok(Ok(_))) || (reply.is_err() && self.bug == Some(Bug::ReadsLateReply)) {
            self.idle.borrow_mut()[server].push(stream);
        }
        reply?
    }

    /// Repeats a request until a leader answers. Returns the outcome and the deadline of a grant; `None`
    /// after `until`.
    async fn call(&self, request: &Request, until: Instant) -> Option<(Outcome, Instant)> {
        loop {
            let (server, sent) = (self.leader.get(), Instant::now());
            self.leader.set(match self.exchange(server, request).await {
                // A tenth of the lease is left for clocks that drift.
                Ok(Message::Done(outcome)) => return Some((outcome, sent + self.cluster.ttl * 9 / 10)),
                Ok(Message::Redirect { leader: Some(leader) }) => leader,
                _ => (server + 1) % SERVERS,
            });
            if Instant::now() >= until {
                return None;
            }
            sleep(RETRY_PAUSE).await;
        }
    }
}

impl Lock for Client {
    /// The request that extends the lease.
    type Proof = Request;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Request> {
        let request = Request { lock: ask.name.to_string(), holder: attempt_id(), verb: Verb::Acquire };
        let until = instant(ask.wait_until);
        loop {
            match self.call(&request, until).await {
                Some((Outcome::Granted { token }, deadline)) if Instant::now() < deadline => {
                    let proof = Request { verb: Verb::Extend { token }, ..request };
                    let lease = Lease::until(Some(mono(deadline)));
                    return Acquired::Granted(Grant::new(proof, lease, Some(Token(token))));
                }
                Some(_) if Instant::now() < until => {}
                Some((Outcome::Refused, _)) => return Acquired::Refused(Refusal::TimedOut),
                _ => return Acquired::Unknown,
            }
        }
    }

    async fn extend(&self, proof: &Request) -> Extended {
        match self.call(proof, Instant::now() + self.cluster.ttl).await {
            Some((Outcome::Granted { .. }, deadline)) => Extended::Until(Some(mono(deadline))),
            Some((Outcome::Refused, _)) => Extended::NotHeld,
            _ => Extended::Unknown,
        }
    }

    async fn release(&self, proof: &Request) -> Released {
        let request = Request { verb: Verb::Release, ..proof.clone() };
        match self.call(&request, Instant::now() + self.cluster.ttl).await {
            Some((Outcome::Released, _)) => Released::Released,
            // A refusal may mean that an earlier try has released the lock.
            _ => Released::Unknown,
        }
    }
}
