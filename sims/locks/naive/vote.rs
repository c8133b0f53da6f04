//! Sends commands to all nodes, and deletes the keys that failed attempts leave behind.

use super::NaiveLock;
use crate::shared::polling::UndoOnDrop;
use crate::stores::Purpose;
use crate::stores::kv::{Answer, Command, Entry, KeyValue};
use fencepost_lock::{Env, Reply, join_all};
use fencepost_model::StoreValue;

/// The answers of the nodes, in the order of the nodes.
pub(super) struct Answers(Vec<Reply<Answer>>);

impl Answers {
    /// Number of nodes that gave this answer.
    pub fn count(&self, answer: Answer) -> usize {
        let answered = Reply::Done(answer);
        self.0.iter().filter(|reply| **reply == answered).count()
    }

    /// Number of nodes that answered at all.
    pub fn answer_count(&self) -> usize {
        self.0.iter().filter(|reply| matches!(reply, Reply::Done(_))).count()
    }

    pub fn are_all_refused(&self) -> bool {
        self.0.iter().all(|reply| *reply == Reply::Refused)
    }

    /// The client name that at least `majority` nodes store, if any.
    pub fn majority_value(&self, majority: usize) -> Option<StoreValue> {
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
    pub(super) async fn remove(&self, name: &Entry) -> Answers {
        let answers = self.ask_all(Purpose::Release, name.remove()).await;
        for (node, reply) in self.nodes.iter().zip(&answers.0) {
            if !matches!(reply, Reply::Done(_)) {
                self.remove_in_background(node.clone(), name.clone());
            }
        }
        answers
    }

    /// Returns a guard that deletes an abandoned attempt's keys in the background; `None` if `undo` is off.
    pub(super) fn remove_on_drop(&self, name: &Entry) -> Option<UndoOnDrop> {
        let (lock, name) = (self.clone(), name.clone());
        let remove = async move { drop(lock.remove(&name).await) };
        self.settings.undo.then(|| UndoOnDrop::spawning(&self.env, remove))
    }

    fn remove_in_background(&self, node: P, name: Entry) {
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
