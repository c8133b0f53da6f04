//! A state machine of one's own on the Raft log. The guide quotes it.

use super::blame;
use fencepost::lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Reply};
use fencepost::model::{Refusal, Span, Token};
use fencepost::raft::{self, RaftLog, ReplicatedState};
use fencepost::sim::{Service, SimEnv};
use fencepost::stores::Purpose;
use serde::{Deserialize, Serialize};
use std::collections::HashMap;

/// The token and the length of the lease on each lock.
#[derive(Default, Serialize, Deserialize)]
struct Table(HashMap<String, (u64, Span)>);

#[derive(Clone, Serialize, Deserialize)]
enum Command {
    Take(String, Span),
    Free(u64),
    /// A planted bug.
    FreeWhoeverHolds(String),
}

impl ReplicatedState for Table {
    type Command = Command;
    type Answer = Option<u64>;

    fn apply(&mut self, command: Command, index: u64) -> Option<u64> {
        match command {
            Command::Take(lock, ttl) => {
                Some(self.0.entry(lock).or_insert((index, ttl)).0).filter(|it| *it == index)
            }
            Command::Free(token) => self.0.extract_if(|_, lease| lease.0 == token).next().map(|_| token),
            Command::FreeWhoeverHolds(lock) => self.0.remove(&lock).map(|lease| lease.0),
        }
    }

    fn leases(&self) -> Vec<(u64, Span)> {
        self.0.values().copied().collect()
    }

    fn expiry(&self, token: u64) -> Command {
        Command::Free(token)
    }
}

struct Client {
    env: SimEnv,
    log: RaftLog<Table>,
    ttl: Span,
    checks_owner: bool,
}

impl Lock for Client {
    type Proof = Command;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Command> {
        while self.env.mono() < ask.wait_until {
            let (lock, deadline) = (ask.name.to_string(), self.env.mono() + self.ttl.millionths(900_000));
            let reply =
                self.log.call(Purpose::Acquire, Command::Take(lock.clone(), self.ttl), deadline).await;
            if let (Reply::Done(Some(token)), true) = (reply, self.env.mono() < deadline) {
                let free =
                    if self.checks_owner { Command::Free(token) } else { Command::FreeWhoeverHolds(lock) };
                return Acquired::Granted(Grant::new(free, Lease::until(Some(deadline)), Some(Token(token))));
            }
            self.env.sleep(Span::from_millis(100)).await;
        }
        Acquired::Refused(Refusal::TimedOut)
    }

    async fn extend(&self, _: &Command) -> Extended {
        Extended::Unreachable
    }

    async fn release(&self, free: &Command) -> Released {
        let reply = self.log.call(Purpose::Release, free.clone(), self.env.mono() + self.ttl).await;
        reply.released_if(|token| token.is_some())
    }
}

pub fn service(checks_owner: bool) -> Service {
    raft::service(3, move |env, log, setup| Client { env, log, ttl: setup.ttl, checks_owner })
        .without_extend()
}

#[test]
#[ignore = "needs the gate"]
fn verify_passes_it_and_finds_its_planted_bug() {
    fencepost::verify("mine", service(true).with_tokens()).effort(0.02).assert_held();
    assert!(blame(service(false).with_tokens(), 0.2).contains("exclusive-belief"));
}

#[test]
fn tokens_that_nobody_would_check_make_the_result_unclear() {
    let result = fencepost::verify("mine", service(true)).run().unwrap();
    assert_eq!(result.exit, fencepost::Exit::Unclear);
    assert!(result.message.contains("`with_tokens()`"), "{}", result.message);
}
