//! A client holds a lock while a majority of the servers votes for it. Any two majorities share a server, so there is
//! one holder at a time, and each has a larger token than the last.

use super::protocol::{Answer, Request, Verb, receive, send};
use fencepost_io::net::TcpStream;
use fencepost_io::{
    AcquireRequest, Acquired, Cluster, Extended, Grant, Lease, Lock, Mono, Refusal, Released, Token,
    attempt_id, instant, mono,
};
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

pub struct Client {
    cluster: Cluster,
    /// The largest token that this client has heard of.
    last_token: AtomicU64,
}

impl Client {
    pub fn new(cluster: Cluster) -> Client {
        Client { cluster, last_token: AtomicU64::new(0) }
    }

    /// The end of a lease that is asked for now. A tenth is left for clocks that drift.
    fn deadline(&self) -> Mono {
        mono(Instant::now() + self.cluster.ttl * 9 / 10)
    }

    /// Sends a request to all servers. The requests go on if nobody waits for their answers.
    fn broadcast(&self, request: &Request) -> mpsc::UnboundedReceiver<Answer> {
        let (answers, received) = mpsc::unbounded_channel();
        for server in &self.cluster.servers {
            let (call, answers) =
                (timeout(self.cluster.ttl / 4, call(*server, request.clone())), answers.clone());
            tokio::spawn(async move {
                if let Ok(Ok(answer)) = call.await {
                    let _ = answers.send(answer);
                }
            });
        }
        received
    }

    /// The answer of the majority; `None` if there is none.
    async fn ask(&self, request: &Request) -> Option<bool> {
        let (mut answers, mut counts) = (self.broadcast(request), [0, 0]);
        while let Some(Answer { agrees, token }) = answers.recv().await {
            self.last_token.fetch_max(token, Relaxed);
            counts[usize::from(agrees)] += 1;
            if counts[usize::from(agrees)] > self.cluster.servers.len() / 2 {
                return Some(agrees);
            }
        }
        None
    }
}

async fn call(server: SocketAddr, request: Request) -> io::Result<Answer> {
    let mut stream = TcpStream::connect(server).await?;
    send(&mut stream, &request).await?;
    receive(&mut stream).await
}

impl Lock for Client {
    /// The request that was granted.
    type Proof = Request;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Request> {
        loop {
            let (token, deadline) = (self.last_token.fetch_add(1, Relaxed) + 1, self.deadline());
            let take = Request { lock: ask.name.to_string(), holder: attempt_id(), token, verb: Verb::Take };
            if self.ask(&take).await == Some(true) && Instant::now() < instant(deadline) {
                return Acquired::Granted(Grant::new(take, Lease::until(Some(deadline)), Some(Token(token))));
            }
            // Give back the votes of a minority. After a cancelled acquire, they end with their lease.
            self.broadcast(&Request { verb: Verb::Release, ..take });
            if Instant::now() >= instant(ask.wait_until) {
                return Acquired::Refused(Refusal::TimedOut);
            }
            sleep(Duration::from_millis(rand::random_range(20..200))).await;
        }
    }

    async fn extend(&self, take: &Request) -> Extended {
        let deadline = self.deadline();
        match self.ask(&Request { verb: Verb::Extend, ..take.clone() }).await {
            Some(true) => Extended::Until(Some(deadline)),
            Some(false) => Extended::NotHeld,
            None => Extended::Unknown,
        }
    }

    async fn release(&self, take: &Request) -> Released {
        match self.ask(&Request { verb: Verb::Release, ..take.clone() }).await {
            Some(true) => Released::Released,
            Some(false) => Released::NotHeld,
            None => Released::Unknown,
        }
    }
}
