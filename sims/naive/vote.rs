//! Sends commands to all nodes, and deletes the keys that failed attempts leave behind.

use super::NaiveLock;
use crate::stores::Purpose;
use crate::stores::kv::{Answer, Command, KeyValue, Script};
use fencepost_lock::{Env, Reply, join_all};
use fencepost_model::StoreValue;
use std::sync::Arc;

/// A lock's key, and the value that identifies a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Name {
    pub key: Arc<str>,
    pub value: StoreValue,
}

impl Name {
    /// Writes the client's name if the key is absent. Also succeeds if the key already has this name.
    pub fn set_if_absent(&self) -> Command {
        let (key, value) = (self.key.clone(), self.value);
        Command::Eval(Script::SetIfAbsentOrEqual { key, value, lives: None, counter: None })
    }

    pub fn write_over(&self) -> Command {
        Command::Set { key: self.key.clone(), value: self.value, lives: None }
    }

    pub fn read(&self) -> Command {
        Command::Get { key: self.key.clone() }
    }

    /// Deletes the key if it still has this client's name.
    pub fn remove(&self) -> Command {
        Command::Eval(Script::DeleteIfEqual { key: self.key.clone(), value: self.value })
    }
}

/// The answers of the nodes, in the order of the nodes.
pub(super) struct Answers(Vec<Reply<Answer>>);

impl Answers {
    /// Number of nodes that gave this answer.
    pub fn count(&self, answer: Answer) -> usize {
        let answered = Reply::Done(answer);
        self.0.iter().filter(|reply| **reply == answered).count()
    }

    /// Number of nodes that answered at all.
    pub fn heard(&self) -> usize {
        self.0.iter().filter(|reply| matches!(reply, Reply::Done(_))).count()
    }

    pub fn are_all_refused(&self) -> bool {
        self.0.iter().all(|reply| *reply == Reply::Refused)
    }

    /// The client name that at least `majority` nodes store, if any.
    pub fn elected(&self, majority: usize) -> Option<StoreValue> {
        let values = self.0.iter().filter_map(|reply| match reply {
            Reply::Done(Answer::Value(value)) => Some(*value),
            _ => None,
        });
        values.clone().find(|value| values.clone().filter(|other| other == value).count() >= majority)
    }
}

impl<E: Env, P: KeyValue> NaiveLock<E, P> {
    /// Sends a command to every node, and waits until each has answered or timed out.
    pub(super) async fn ask_all(&self, purpose: Purpose, command: Command) -> Answers {
        let until = self.env.mono() + self.settings.command_timeout;
        let asked = self.nodes.iter().map(|node| node.run(purpose, command.clone(), until));
        Answers(join_all(asked).await)
    }

    /// Deletes this client's key on every node, and returns the answers that arrive before the time-out.
    /// Background tasks retry on the other nodes.
    pub(super) async fn remove(&self, name: &Name) -> Answers {
        let until = self.env.mono() + self.settings.command_timeout;
        let asked = self.nodes.iter().map(|node| node.run(Purpose::Release, name.remove(), until));
        let answers = Answers(join_all(asked).await);
        for (node, reply) in self.nodes.iter().zip(&answers.0) {
            if !matches!(reply, Reply::Done(_)) {
                self.remove_at_last(node.clone(), name.clone());
            }
        }
        answers
    }

    fn remove_at_last(&self, node: P, name: Name) {
        let lock = self.clone();
        self.env.spawn(async move {
            loop {
                let until = lock.env.mono() + lock.settings.command_timeout;
                if let Reply::Done(_) = node.run(Purpose::Release, name.remove(), until).await {
                    return;
                }
                lock.env.sleep_until(until).await;
            }
        });
    }
}

/// Deletes an abandoned attempt's keys in the background when dropped, unless [settled](Votes::settled) was
/// called or the setting `undo` is off.
pub(super) struct Votes<E: Env, P: KeyValue> {
    lock: NaiveLock<E, P>,
    name: Name,
    settled: bool,
}

impl<E: Env, P: KeyValue> Votes<E, P> {
    pub fn of(lock: &NaiveLock<E, P>, name: &Name) -> Self {
        Votes { lock: lock.clone(), name: name.clone(), settled: !lock.settings.undo }
    }

    /// Disarms this guard, leaving the attempt's keys on the nodes.
    pub fn settled(mut self) {
        self.settled = true;
    }
}

impl<E: Env, P: KeyValue> Drop for Votes<E, P> {
    fn drop(&mut self) {
        if !self.settled {
            let (lock, name) = (self.lock.clone(), self.name.clone());
            self.lock.env.spawn(async move {
                lock.remove(&name).await;
            });
        }
    }
}
