//! Connects the port to a simulated server.

use super::{Answer, Command, KeyValue, PubSub, SubscriptionConnection, SubscriptionRequest};
use crate::stores::Purpose;
use fencepost_lock::Reply;
use fencepost_model::{Mono, ProcessId};
use fencepost_sim::{self as sim, SimEnv};
use std::future::Future;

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
