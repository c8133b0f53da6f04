//! Publish and subscribe: the channel of each connection, and the messages that it has not read.
//!
//! As in Redis, a message goes to those who are subscribed when it is published, and to nobody
//! later. A subscription ends with its connection, and all of them end with the process. A client
//! asks for each message. If one is published before the client asks, it waits on the connection,
//! as in a socket.

use super::{Answer, SubscriptionRequest};
use fencepost_sim::{ConnectionId, ReplyTo};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The subscriptions of a server, by connection.
#[derive(Default)]
pub(super) struct Subscriptions(BTreeMap<ConnectionId, Subscriber>);

struct Subscriber {
    channel: Arc<str>,
    /// Number of published messages that the client has not asked for yet.
    unread: u32,
    /// The client's open request for the next message.
    asks: Option<ReplyTo>,
}

impl Subscriber {
    /// Delivers a message to this subscriber. Returns the reply if the client is waiting for one.
    fn deliver(&mut self) -> Option<(ReplyTo, Answer)> {
        let asks = self.asks.take();
        self.unread += u32::from(asks.is_none());
        asks.map(|to| (to, Answer::Ok))
    }
}

impl Subscriptions {
    /// Handles a request. Returns the answer if there is one already.
    pub fn take(&mut self, from: ReplyTo, asked: SubscriptionRequest) -> Option<(ReplyTo, Answer)> {
        let connection = from.connection()?;
        match asked {
            SubscriptionRequest::Subscribe { channel } => {
                self.0.insert(connection, Subscriber { channel, unread: 0, asks: None });
                Some((from, Answer::Ok))
            }
            SubscriptionRequest::Next => {
                let Some(subscriber) = self.0.get_mut(&connection) else { return Some((from, Answer::Nil)) };
                if subscriber.unread == 0 {
                    subscriber.asks = Some(from);
                    return None;
                }
                subscriber.unread -= 1;
                Some((from, Answer::Ok))
            }
        }
    }

    /// Publishes a message. Returns the answers for the subscribers that are waiting for one.
    pub fn publish(&mut self, channel: &str) -> impl Iterator<Item = (ReplyTo, Answer)> {
        let listening = self.0.values_mut().filter(move |it| *it.channel == *channel);
        listening.filter_map(Subscriber::deliver).collect::<Vec<_>>().into_iter()
    }

    /// The channel of each subscriber.
    pub fn channels(&self) -> impl Iterator<Item = &str> {
        self.0.values().map(|subscriber| &*subscriber.channel)
    }

    /// Delivers a message to the subscriber at index `place` of [`Subscriptions::channels`].
    pub fn deliver(&mut self, place: usize) -> Option<(ReplyTo, Answer)> {
        self.0.values_mut().nth(place)?.deliver()
    }

    pub fn closed(&mut self, connection: ConnectionId) {
        self.0.remove(&connection);
    }

    pub fn forget(&mut self) {
        self.0.clear();
    }
}
