//! The lock's background tasks: sending the node's heartbeats, and monitoring the key.

use super::ConsulSettings;
use crate::shared::session::SessionId;
use crate::stores::Purpose;
use crate::stores::consul::{ConsulKey, ConsulQuery, ConsulState, ConsulView, KeyChange};
use crate::stores::log::{LogClient, Members};
use fencepost_lock::{Env, Lease, Reply};
use fencepost_model::Mono;
use std::rc::Rc;
use std::sync::Arc;

/// Sends heartbeats for the session's node until the session ends. In a real cluster, the node's agent does
/// this.
pub(super) async fn send_node_heartbeats<E: Env, P: Members<ConsulState>>(
    env: E,
    log: LogClient<E, P, ConsulState>,
    settings: Rc<ConsulSettings>,
    session: SessionId,
) {
    loop {
        env.sleep(settings.node_heartbeat_interval()).await;
        let until = env.mono() + settings.command_timeout;
        let alive = log.query(Purpose::Extend, ConsulQuery::Alive { session }, until).await;
        if alive == Reply::Done(ConsulView::NoSession) {
            return;
        }
    }
}

/// Watches the lock's key, and notifies the owner if its session loses the key or the servers stop answering
/// (`monitorLock` in Consul's client).
pub(super) struct Monitor<E, P> {
    pub env: E,
    pub log: LogClient<E, P, ConsulState>,
    pub settings: Rc<ConsulSettings>,
    pub name: Arc<str>,
    /// The state of the lock's key when the owner acquired it.
    pub key: ConsulKey,
}

impl<E: Env, P: Members<ConsulState>> Monitor<E, P> {
    pub async fn run(mut self, lease: Lease) {
        let mut retries = self.settings.monitor_retries;
        loop {
            let until = self.env.mono() + self.settings.monitor_timeout;
            match self.has_key(until).await {
                Reply::Done(true) => retries = self.settings.monitor_retries,
                Reply::Unknown if retries > 0 => {
                    retries -= 1;
                    self.env.sleep(self.settings.monitor_retry_time).await;
                }
                _ if self.settings.loss_notice => return lease.lose(),
                _ => return,
            }
        }
    }

    /// Waits for a change of the key, and returns whether the session still has it.
    async fn has_key(&mut self, until: Mono) -> Reply<bool> {
        let change = KeyChange { key: self.name.clone(), after: self.key.modified };
        match self.log.watch_once(Purpose::Extend, &change, until).await {
            Reply::Done(Some(ConsulView::Key(key))) if key.session != self.key.session => Reply::Done(false),
            Reply::Done(Some(ConsulView::Key(key))) => {
                self.key = key;
                Reply::Done(true)
            }
            Reply::Done(_) => Reply::Done(true),
            _ => Reply::Unknown,
        }
    }
}
