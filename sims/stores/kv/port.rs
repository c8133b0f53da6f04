//! The interface through which a lock uses a key-value server.

use super::{Answer, Command};
use crate::stores::Purpose;
use fencepost_lock::Reply;
use fencepost_model::Mono;
use std::future::Future;
use std::sync::Arc;

/// A connection to a key-value server.
pub trait KeyValue: Clone + 'static {
    /// Sends a command, and waits for its answer until `deadline` on the local monotonic clock.
    fn run(
        &self,
        purpose: Purpose,
        command: Command,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static;

    /// The number of commands that this port and its clones may have sent so far; `None` if it does not count them.
    /// A cancelled command needs no clean-up if this number has not changed.
    fn commands_sent(&self) -> Option<u64> {
        None
    }
}

/// A connection to a key-value server that also has publish and subscribe.
pub trait PubSub: KeyValue {
    /// A separate connection for one subscription.
    type Subscription: SubscriptionConnection;

    /// Creates a separate connection. It is opened by the first request on it.
    fn subscription_connection(&self) -> Self::Subscription;
}

/// A connection that is used by one subscription only. The subscription ends if a request on it is
/// dropped or times out.
pub trait SubscriptionConnection: 'static {
    /// Sends a request, and waits for its answer until `deadline` on the local monotonic clock.
    /// Only one request may be open at a time.
    fn ask(
        &self,
        asked: SubscriptionRequest,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static;
}

/// A request on a subscription's connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SubscriptionRequest {
    /// `SUBSCRIBE channel`: [`Answer::Ok`].
    Subscribe { channel: Arc<str> },
    /// Asks for the next message: [`Answer::Ok`] when there is one, or [`Answer::Nil`] at once if
    /// this connection has no subscription.
    Next,
}
