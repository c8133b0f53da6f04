//! Publish and subscribe. A message goes to the clients that are subscribed when it is published,
//! and is not kept for others.

use super::glob;
use super::reply::{Bytes, RespReply};
use super::server::ClientId;
use std::collections::BTreeMap;

/// The kind of name that a client subscribes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SubscriptionKind {
    Channel,
    /// All channels whose name matches a pattern.
    Pattern,
    /// A channel of `SPUBLISH`.
    ShardChannel,
}

/// The subscribers of every channel, in the order in which they subscribed.
#[derive(Clone, Debug, Default)]
pub struct Subscriptions(BTreeMap<(SubscriptionKind, Bytes), Vec<ClientId>>);

impl Subscriptions {
    pub fn subscribe(&mut self, connection: ClientId, topic: SubscriptionKind, name: &[u8]) {
        let subscribers = self.0.entry((topic, name.to_vec())).or_default();
        if !subscribers.contains(&connection) {
            subscribers.push(connection);
        }
    }

    pub fn unsubscribe(&mut self, connection: ClientId, topic: SubscriptionKind, name: &[u8]) {
        let key = (topic, name.to_vec());
        if let Some(subscribers) = self.0.get_mut(&key) {
            subscribers.retain(|other| *other != connection);
            if subscribers.is_empty() {
                self.0.remove(&key);
            }
        }
    }

    /// Ends all subscriptions of a connection.
    pub fn disconnect(&mut self, connection: ClientId) {
        self.0.retain(|_, subscribers| {
            subscribers.retain(|other| *other != connection);
            !subscribers.is_empty()
        });
    }

    pub fn has_any(&self, connection: ClientId) -> bool {
        self.0.values().any(|subscribers| subscribers.contains(&connection))
    }

    /// The names of this kind that a connection is subscribed to.
    pub fn of(&self, connection: ClientId, topic: SubscriptionKind) -> Vec<Bytes> {
        let own = self.0.iter().filter(|(_, subscribers)| subscribers.contains(&connection));
        own.filter(|((kind, _), _)| *kind == topic).map(|((_, name), _)| name.clone()).collect()
    }

    /// The channels or patterns that have subscribers, each with its subscriber count.
    pub fn all(&self, topic: SubscriptionKind) -> impl Iterator<Item = (&Bytes, usize)> {
        let of_topic = self.0.iter().filter(move |((kind, _), _)| *kind == topic);
        of_topic.map(|((_, name), subscribers)| (name, subscribers.len()))
    }

    /// Builds one message per subscriber: first for the channel's own subscribers, then for those of matching
    /// patterns.
    pub fn publish(
        &self,
        topic: SubscriptionKind,
        channel: &[u8],
        message: &[u8],
    ) -> Vec<(ClientId, RespReply)> {
        let push = |kind: &str, names: &[&[u8]]| {
            let parts = [kind.as_bytes()].into_iter().chain(names.iter().copied()).chain([message]);
            RespReply::Push(parts.map(RespReply::bulk).collect())
        };
        let kind = if topic == SubscriptionKind::ShardChannel { "smessage" } else { "message" };
        let direct = self.0.get(&(topic, channel.to_vec())).into_iter().flatten();
        let mut messages: Vec<_> = direct.map(|connection| (*connection, push(kind, &[channel]))).collect();
        if topic == SubscriptionKind::Channel {
            for ((kind, pattern), subscribers) in &self.0 {
                if *kind == SubscriptionKind::Pattern && glob::matches(pattern, channel) {
                    let message = push("pmessage", &[pattern, channel]);
                    messages.extend(subscribers.iter().map(|connection| (*connection, message.clone())));
                }
            }
        }
        messages
    }
}
