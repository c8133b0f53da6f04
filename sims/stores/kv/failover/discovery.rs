//! How clients find the current primary.

use super::super::replication::CommandWithWait;
use super::super::{
    Answer, Command, KeyValue, LOOKUP_TIMEOUT, PubSub, RequiredCopies, SimSubscription,
    SubscriptionConnection, SubscriptionRequest,
};
use crate::stores::Purpose;
use fencepost_lock::{Env, Reply};
use fencepost_model::{Mono, ProcessId, Span};
use fencepost_sim::{MessageLabel, SimEnv};
use std::cell::{Cell, RefCell};
use std::future::Future;
use std::rc::Rc;

/// Asks which server is primary: `SENTINEL GET-MASTER-ADDR-BY-NAME`, or a look-up of the service's
/// name. The answer is an `Option<ProcessId>`.
#[derive(Clone, Copy, Debug)]
pub(super) struct WhoIsPrimary;

const LOOKUP: MessageLabel = MessageLabel { ask: "locate", answer: "locate-reply" };
/// Pause before retrying, if no primary was known or the server turned out to be a replica.
const PAUSE: Span = Span::from_millis(100);

/// A client for simulated servers with failover. It asks a sentinel or the hosted service for the primary,
/// and asks again when that server stops answering or says that it is a replica. Source: the Sentinel client
/// guidelines.
#[derive(Clone)]
pub struct SimFailoverKeyValue {
    env: SimEnv,
    monitors: Rc<[ProcessId]>,
    primary: Rc<Cell<Option<ProcessId>>>,
    /// The replica acknowledgements (`WAIT`) that acquires and extensions need; `None` if they do not wait.
    copies: Option<RequiredCopies>,
}

impl SimFailoverKeyValue {
    /// Creates a client on the machine of `env`. `monitors` are the sentinels or the hosted service. `copies`
    /// are the replica acknowledgements that acquires and extensions wait for.
    pub fn new(
        env: SimEnv,
        monitors: Rc<[ProcessId]>,
        copies: Option<RequiredCopies>,
    ) -> SimFailoverKeyValue {
        SimFailoverKeyValue { env, monitors, primary: Rc::default(), copies }
    }

    /// Returns the known primary, or asks the sentinels or the hosted service for it. `None` if the deadline
    /// comes first.
    async fn find(&self, deadline: Mono) -> Option<ProcessId> {
        loop {
            if let Some(primary) = self.primary.get() {
                return Some(primary);
            }
            for server in self.monitors.iter() {
                let until = deadline.min(self.env.mono() + LOOKUP_TIMEOUT);
                let reported: Reply<Option<ProcessId>> =
                    self.env.request(*server, LOOKUP, WhoIsPrimary, until).await;
                if let Reply::Done(Some(primary)) = reported {
                    self.primary.set(Some(primary));
                    return Some(primary);
                }
                if self.env.mono() >= deadline {
                    return None;
                }
            }
            self.pause(deadline).await?;
        }
    }

    /// Waits before the next try. Returns `None` at once if the deadline would come first.
    async fn pause(&self, deadline: Mono) -> Option<()> {
        let next = self.env.mono() + PAUSE;
        if next >= deadline {
            return None;
        }
        self.env.sleep_until(next).await;
        Some(())
    }

    async fn send(self, purpose: Purpose, command: Command, deadline: Mono) -> Reply<Answer> {
        let copies = self.copies.filter(|_| matches!(purpose, Purpose::Acquire | Purpose::Extend));
        loop {
            let Some(primary) = self.find(deadline).await else { return Reply::Refused };
            let command = command.clone();
            let reply = match copies {
                Some(copies) => {
                    let waited = CommandWithWait { command, copies };
                    self.env.request(primary, purpose.label(), waited, deadline).await
                }
                None => self.env.request(primary, purpose.label(), command, deadline).await,
            };
            match reply {
                Reply::Done(Answer::ReadOnly) | Reply::Refused => {}
                Reply::Unknown => {
                    self.primary.set(None);
                    return Reply::Unknown;
                }
                answered => return answered,
            }
            // The command was not executed. Another server may be primary by now.
            self.primary.set(None);
            if self.pause(deadline).await.is_none() {
                return Reply::Refused;
            }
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
                let Some(primary) = store.find(deadline).await else { return Reply::Refused };
                *at.borrow_mut() =
                    Some(Rc::new(SimSubscription::new(store.env.dedicated_connection(primary))));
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
        self.clone().send(purpose, command, deadline)
    }
}
