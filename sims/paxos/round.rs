//! A round: the same request goes to every node, and replies from a majority are enough.

use super::PaxosLock;
use crate::stores::Purpose;
use crate::stores::register::{AcceptedVersion, RegisterAnswer, RegisterRequest, Registers, Version};
use fencepost_lock::{Env, Receiver, Reply, channel};
use fencepost_model::StoreValue;
use std::cell::Cell;
use std::rc::Rc;

/// Why a request to all nodes did not win a majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    /// Somebody else's ballot was larger.
    Outbid,
    /// Too few nodes answered.
    Silent,
}

/// The version of a register that was never written.
pub(super) const NOTHING: Version = Version { number: 0, content: None };

/// The accepted versions that nodes have reported.
#[derive(Clone, Debug, Default)]
pub(super) struct Seen {
    answers: Vec<Option<AcceptedVersion>>,
}

impl Seen {
    pub fn answers(&self) -> usize {
        self.answers.len()
    }

    /// The version that was accepted under the largest ballot; `None` if no node has accepted any.
    pub fn highest(&self) -> Option<AcceptedVersion> {
        self.answers.iter().flatten().max_by_key(|accepted| accepted.ballot).copied()
    }

    /// The newest version that the nodes reported, on which the next proposal must build.
    pub fn version(&self) -> Version {
        self.highest().map_or(NOTHING, |accepted| accepted.version)
    }

    /// Number of nodes whose content meets the condition. An empty register has the content `None`.
    pub fn count(&self, is_so: impl Fn(Option<StoreValue>) -> bool) -> usize {
        let content = |answer: &Option<AcceptedVersion>| answer.and_then(|accepted| accepted.version.content);
        self.answers.iter().filter(|answer| is_so(content(answer))).count()
    }

    /// Number of nodes that have exactly this version.
    pub fn showing(&self, version: Version) -> usize {
        let shows = |answer: &&AcceptedVersion| answer.version == version;
        self.answers.iter().flatten().filter(shows).count()
    }
}

/// Whether unanswered requests are retried.
#[derive(Clone)]
pub(super) enum RetryMode {
    /// Each node is asked once.
    Once,
    /// Each node is asked until it answers or the flag is set.
    UntilAnswered(Rc<Cell<bool>>),
}

impl<E: Env, P: Registers> PaxosLock<E, P> {
    /// Asks every node. Answers come in the order of their arrival. Requests go on even if nobody
    /// waits for them any more: a cancelled request costs a connection, and a slow node would never
    /// catch up.
    fn ask_all(
        &self,
        purpose: Purpose,
        request: &RegisterRequest,
        persistence: &RetryMode,
    ) -> Receiver<Reply<RegisterAnswer>> {
        let (answers, receiver) = channel();
        for node in self.nodes.iter() {
            let (lock, node, answers) = (self.clone(), node.clone(), answers.clone());
            let (request, persistence) = (request.clone(), persistence.clone());
            self.env.spawn(async move {
                loop {
                    let began = lock.env.mono();
                    let until = began + lock.settings.command_timeout;
                    let reply = node.run(purpose, request.clone(), until).await;
                    answers.send(reply);
                    let RetryMode::UntilAnswered(outdated) = &persistence else { return };
                    if matches!(reply, Reply::Done(_)) || outdated.get() {
                        return;
                    }
                    lock.env.sleep_until(until).await;
                    if outdated.get() {
                        return;
                    }
                }
            });
        }
        receiver
    }

    /// Asks every node for its state, by a read or a prepare. Waits for answers from a majority,
    /// and then until they are `enough` or every node has answered or timed out.
    pub(super) async fn read_state(
        &self,
        purpose: Purpose,
        request: RegisterRequest,
        enough: impl Fn(&Seen) -> bool,
    ) -> Result<Seen, Failure> {
        let mut answers = self.ask_all(purpose, &request, &RetryMode::Once);
        let (mut seen, mut outbid, mut silent) = (Seen::default(), 0, 0);
        while seen.answers() + outbid + silent < self.nodes.len() {
            match answers.receive().await {
                Some(Reply::Done(RegisterAnswer::State(accepted))) => {
                    accepted.iter().for_each(|accepted| self.heard_of(accepted.ballot));
                    seen.answers.push(accepted);
                }
                Some(Reply::Done(RegisterAnswer::Outbid(by))) => {
                    self.heard_of(by);
                    outbid += 1;
                }
                _ => silent += 1,
            }
            if seen.answers() >= self.settings.majority() && enough(&seen) {
                return Ok(seen);
            }
            if outbid + silent > self.nodes.len() - self.settings.majority() {
                return Err(if outbid > 0 { Failure::Outbid } else { Failure::Silent });
            }
        }
        Ok(seen)
    }

    /// Sends an accept to every node, and waits until a majority has accepted.
    pub(super) async fn send_accept(
        &self,
        purpose: Purpose,
        request: RegisterRequest,
        persistence: RetryMode,
    ) -> Result<(), Failure> {
        let mut answers = self.ask_all(purpose, &request, &persistence);
        let (mut accepted, mut outbid, mut silent) = (0, 0, 0);
        loop {
            match answers.receive().await {
                Some(Reply::Done(RegisterAnswer::Accepted)) => accepted += 1,
                Some(Reply::Done(RegisterAnswer::Outbid(by))) => {
                    self.heard_of(by);
                    outbid += 1;
                }
                _ => silent += 1,
            }
            if accepted >= self.settings.majority() {
                return Ok(());
            }
            if outbid + silent > self.nodes.len() - self.settings.majority() {
                return Err(if outbid > 0 { Failure::Outbid } else { Failure::Silent });
            }
        }
    }
}
