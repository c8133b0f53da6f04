//! A round: the same request goes to every node, and replies from a majority are enough.

use super::QuorumLock;
use crate::stores::Purpose;
use crate::stores::register::{AcceptedVersion, RegisterAnswer, RegisterRequest, Registers, Version};
use fencepost_lock::{Env, Receiver, Reply, Sender, channel};
use fencepost_model::{Refusal, StoreValue};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// The reason why a round, or an attempt to acquire the lock, has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    /// Nodes rejected the request, because another client has used a higher ballot.
    Outbid,
    /// Too few nodes answered.
    Silent,
    /// Somebody else holds the lock. `certain` means that a majority of nodes confirmed this.
    Held { certain: bool },
    /// A majority accepted the proposal, but only after the lease was over.
    Late,
}

impl Failure {
    pub fn refusal(self) -> Refusal {
        match self {
            Failure::Held { certain: true } => Refusal::Held,
            Failure::Held { certain: false } | Failure::Outbid | Failure::Late => Refusal::TimedOut,
            Failure::Silent => Refusal::NoMajority,
        }
    }
}

/// The version of a register that was never written.
pub(super) const UNWRITTEN: Version = Version { number: 0, content: None };

/// The accepted versions that nodes have reported.
#[derive(Clone, Debug, Default)]
pub(super) struct NodeReports {
    answers: Vec<Option<AcceptedVersion>>,
}

impl NodeReports {
    /// The newest version that the nodes reported, on which the next proposal must build.
    pub fn version(&self) -> Version {
        let highest = self.answers.iter().flatten().max_by_key(|accepted| accepted.ballot);
        highest.map_or(UNWRITTEN, |accepted| accepted.version)
    }

    /// Counts the nodes whose register value satisfies `matches`. An empty register is passed as `None`.
    pub fn count(&self, matches: impl Fn(Option<StoreValue>) -> bool) -> usize {
        let content = |answer: &Option<AcceptedVersion>| answer.and_then(|accepted| accepted.version.content);
        self.answers.iter().filter(|answer| matches(content(answer))).count()
    }

    /// Number of nodes that have the same content as the newest version.
    pub fn agreeing(&self) -> usize {
        let newest = self.version().content;
        self.count(|content| content == newest)
    }

    /// Number of nodes that have exactly this version.
    pub fn count_version(&self, version: Version) -> usize {
        let shows = |answer: &&AcceptedVersion| answer.version == version;
        self.answers.iter().flatten().filter(shows).count()
    }
}

/// A flag that stops the retries of a request when it is set.
pub(super) type StopRetries = Rc<Cell<bool>>;

/// For each register, the channel that collects the answers to this process's latest prepare.
pub(super) type LatestPrepares = RefCell<BTreeMap<Arc<str>, Sender<Reply<RegisterAnswer>>>>;

impl<E: Env, P: Registers> QuorumLock<E, P> {
    /// Sends a request to every node, and returns a channel with the answers in order of arrival. Requests
    /// continue after the receiver is dropped: cancelling one would close its connection, and a slow node
    /// would never catch up.
    fn ask_all(
        &self,
        purpose: Purpose,
        request: &RegisterRequest,
        retries: Option<&StopRetries>,
    ) -> Receiver<Reply<RegisterAnswer>> {
        let (answers, receiver) = channel();
        if let (Some(latest), RegisterRequest::Prepare { key, .. }) = (&self.latest_prepares, request) {
            latest.borrow_mut().insert(key.clone(), answers.clone());
        }
        for node in self.nodes.iter() {
            let (lock, node, answers) = (self.clone(), node.clone(), answers.clone());
            let (request, retries) = (request.clone(), retries.cloned());
            self.env.spawn(async move {
                loop {
                    let until = lock.env.mono() + lock.settings.command_timeout;
                    let reply = node.run(purpose, request.clone(), until).await;
                    if let Some(latest) = &lock.latest_prepares
                        && let RegisterRequest::Prepare { key, .. } = &request
                        && let Reply::Done(RegisterAnswer::State(_)) = reply
                    {
                        latest.borrow()[key].send(reply);
                    } else {
                        answers.send(reply);
                    }
                    let Some(stop) = &retries else { return };
                    if matches!(reply, Reply::Done(_)) || stop.get() {
                        return;
                    }
                    lock.env.sleep_until_retry(until).await;
                    if stop.get() {
                        return;
                    }
                }
            });
        }
        receiver
    }

    /// Sends a request to every node, and collects replies until a majority has agreed and the predicate
    /// `enough` holds, or until every node has answered or timed out. With `retries`, a silent node is asked
    /// again until it answers.
    pub(super) async fn round(
        &self,
        purpose: Purpose,
        request: RegisterRequest,
        retries: Option<&StopRetries>,
        enough: impl Fn(&NodeReports) -> bool,
    ) -> Result<NodeReports, Failure> {
        let mut answers = self.ask_all(purpose, &request, retries);
        let (mut seen, mut outbid, mut silent) = (NodeReports::default(), 0, 0);
        while seen.answers.len() + outbid + silent < self.nodes.len() {
            match answers.receive().await {
                Some(Reply::Done(RegisterAnswer::State(accepted))) => {
                    accepted.iter().for_each(|accepted| self.observe_ballot(accepted.ballot));
                    seen.answers.push(accepted);
                }
                Some(Reply::Done(RegisterAnswer::Accepted)) => seen.answers.push(None),
                Some(Reply::Done(RegisterAnswer::Outbid(by))) => {
                    self.observe_ballot(by);
                    outbid += 1;
                }
                _ => silent += 1,
            }
            if seen.answers.len() >= self.settings.majority() && enough(&seen) {
                return Ok(seen);
            }
            if outbid + silent > self.nodes.len() - self.settings.majority() {
                return Err(if outbid > 0 { Failure::Outbid } else { Failure::Silent });
            }
        }
        Ok(seen)
    }
}
