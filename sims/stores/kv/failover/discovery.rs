//! How clients find the current primary.

use super::super::replication::CommandWithWait;
use super::super::{
    Answer, Command, FailoverClient, FailoverGroup, KeyValue, PubSub, RequiredCopies, SimSubscription,
    SubscriptionConnection, SubscriptionRequest,
};
use crate::stores::Purpose;
use fencepost_lock::Reply;
use fencepost_model::{Mono, ProcessId};
use fencepost_sim::{MessageLabel, SimEnv};
use std::cell::{Cell, RefCell};
use std::future::Future;
use std::rc::Rc;

/// Asks which server is primary: `SENTINEL GET-MASTER-ADDR-BY-NAME`, or a look-up of the service's
/// name. The answer is an `Option<ProcessId>`.
#[derive(Clone, Copy, Debug)]
pub(super) struct WhoIsPrimary;

const LOOKUP: MessageLabel = MessageLabel { ask: "locate", answer: "locate-reply" };

/// A client for simulated servers with failover. It asks a sentinel or the hosted service for the primary
/// before each new connection, and after each failure. Source: the Sentinel client specification.
#[derive(Clone)]
pub struct SimFailoverKeyValue(Rc<FailoverClient<SimEnv, SimGroup>>);

impl SimFailoverKeyValue {
    /// Creates a client on the machine of `env`. `monitors` are the sentinels or the hosted service. `copies`
    /// are the replica acknowledgements that acquires and extensions wait for.
    pub fn new(
        env: SimEnv,
        monitors: Rc<[ProcessId]>,
        copies: Option<RequiredCopies>,
    ) -> SimFailoverKeyValue {
        SimFailoverKeyValue::at(None, env, monitors, copies)
    }

    /// Like `new`, but a client with a `fixed` address asks no monitor.
    pub(crate) fn at(
        fixed: Option<ProcessId>,
        env: SimEnv,
        monitors: Rc<[ProcessId]>,
        copies: Option<RequiredCopies>,
    ) -> SimFailoverKeyValue {
        let group = SimGroup { env: env.clone(), monitors, fixed, commands_sent: Cell::new(0) };
        SimFailoverKeyValue(FailoverClient::new(env, group, copies))
    }
}

struct SimGroup {
    env: SimEnv,
    monitors: Rc<[ProcessId]>,
    /// The address that the client is configured with; `None` if it asks the monitors.
    fixed: Option<ProcessId>,
    commands_sent: Cell<u64>,
}

impl FailoverGroup for SimGroup {
    type Server = ProcessId;

    fn monitor_count(&self) -> usize {
        self.monitors.len()
    }

    async fn locate(&self, monitor: usize, deadline: Mono) -> Option<ProcessId> {
        if let Some(server) = self.fixed {
            return Some(server);
        }
        let reported: Reply<Option<ProcessId>> =
            self.env.request(self.monitors[monitor], LOOKUP, WhoIsPrimary, deadline).await;
        reported.done().flatten()
    }

    fn is_connected(&self, server: &ProcessId, _: Option<RequiredCopies>) -> bool {
        self.env.has_idle_connection(*server)
    }

    async fn send(
        &self,
        server: &ProcessId,
        purpose: Purpose,
        command: Command,
        copies: Option<RequiredCopies>,
        deadline: Mono,
    ) -> Reply<Answer> {
        self.commands_sent.set(self.commands_sent.get() + 1);
        match copies {
            Some(copies) => {
                let waited = CommandWithWait { command, copies };
                self.env.request(*server, purpose.label(), waited, deadline).await
            }
            None => self.env.request(*server, purpose.label(), command, deadline).await,
        }
    }
}

impl PubSub for SimFailoverKeyValue {
    type Subscription = SimFailoverSubscription;

    fn subscription_connection(&self) -> SimFailoverSubscription {
        SimFailoverSubscription { store: self.clone(), at: Rc::default() }
    }
}

/// A subscription's connection to the server that is primary when the client subscribes. It stays
/// there when another server is promoted, and then gets no more messages.
pub struct SimFailoverSubscription {
    store: SimFailoverKeyValue,
    at: Rc<RefCell<Option<Rc<SimSubscription>>>>,
}

impl SubscriptionConnection for SimFailoverSubscription {
    fn ask(
        &self,
        asked: SubscriptionRequest,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static {
        let (store, at) = (self.store.clone(), self.at.clone());
        async move {
            if matches!(asked, SubscriptionRequest::Subscribe { .. }) {
                let Some(primary) = store.0.primary(deadline).await else { return Reply::Refused };
                *at.borrow_mut() =
                    Some(Rc::new(SimSubscription::new(store.0.group().env.dedicated_connection(primary))));
            }
            let connection = at.borrow().clone();
            match connection {
                Some(connection) => connection.ask(asked, deadline).await,
                None => Reply::Refused,
            }
        }
    }
}

impl KeyValue for SimFailoverKeyValue {
    fn run(
        &self,
        purpose: Purpose,
        command: Command,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static {
        self.0.clone().send(purpose, command, deadline)
    }

    fn commands_sent(&self) -> Option<u64> {
        Some(self.0.group().commands_sent.get())
    }
}
