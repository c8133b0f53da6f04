//! The interface through which a lock uses a key-value server.

use super::{Answer, Command, SubscriptionRequest};
use crate::stores::Purpose;
use fencepost_lock::Reply;
use fencepost_model::{Mono, ProcessId};
use fencepost_sim::{self as sim, SimEnv};
use std::future::Future;

/// A connection to a key-value server.
pub trait KeyValue: Clone + 'static {
    /// Sends a command, and waits for its answer until `deadline` on the local monotonic clock.
    fn run(
        &self,
        purpose: Purpose,
        command: Command,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static;
}

/// A connection to a key-value server that also has publish and subscribe.
pub trait PubSub: KeyValue {
    /// A separate connection for one subscription.
    type Subscription: SubscriptionConnection;

    /// Creates a separate connection. It is opened by the first request on it.
    fn subscription_connection(&self) -> Self::Subscription;

    #[doc(hidden)]
    #[deprecated = "use `subscription_connection`"]
    fn line(&self) -> Self::Subscription {
        self.subscription_connection()
    }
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

/// A simulated connection to one key-value server.
#[derive(Clone)]
pub struct SimKeyValue {
    env: SimEnv,
    server: ProcessId,
}

impl SimKeyValue {
    pub fn new(env: SimEnv, server: ProcessId) -> SimKeyValue {
        SimKeyValue { env, server }
    }
}

impl KeyValue for SimKeyValue {
    fn run(
        &self,
        purpose: Purpose,
        command: Command,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static {
        self.env.request(self.server, purpose.label(), command, deadline)
    }
}

impl PubSub for SimKeyValue {
    type Subscription = SimSubscription;

    fn subscription_connection(&self) -> SimSubscription {
        SimSubscription::new(self.env.dedicated_connection(self.server))
    }
}

/// A subscription's connection in the simulated world.
pub struct SimSubscription(sim::DedicatedConnection);

impl SimSubscription {
    pub fn new(connection: sim::DedicatedConnection) -> SimSubscription {
        SimSubscription(connection)
    }
}

impl SubscriptionConnection for SimSubscription {
    fn ask(
        &self,
        asked: SubscriptionRequest,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static {
        let purpose = match asked {
            SubscriptionRequest::Subscribe { .. } => Purpose::Subscribe,
            SubscriptionRequest::Next => Purpose::Listen,
        };
        self.0.request(purpose.label(), asked, deadline)
    }
}
