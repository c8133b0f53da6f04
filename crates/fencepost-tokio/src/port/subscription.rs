//! A connection on which a waiter hears of releases.

use super::{TokioFailoverKeyValue, TokioKeyValue};
use crate::TokioEnv;
use fencepost_catalogue::stores::kv::{Answer, SubscriptionConnection, SubscriptionRequest};
use fencepost_lock::{Reply, timeout};
use fencepost_model::Mono;
use futures_util::StreamExt;
use redis::aio::PubSub;
use redis::{ConnectionInfo, RedisResult};
use std::cell::Cell;
use std::rc::Rc;

/// A subscription at a real Redis. After a failover, it stays at the former primary until that closes it.
#[derive(Clone)]
pub struct TokioSubscription {
    env: TokioEnv,
    publisher: Publisher,
    /// A request takes the connection out, so that dropping the request closes it.
    open: Rc<Cell<Option<PubSub>>>,
}

#[derive(Clone)]
pub(super) enum Publisher {
    Server(TokioKeyValue),
    Primary(TokioFailoverKeyValue),
}

impl TokioSubscription {
    pub(super) fn new(env: TokioEnv, publisher: Publisher) -> TokioSubscription {
        TokioSubscription { env, publisher, open: Rc::default() }
    }

    async fn subscribe(&self, channel: &str, deadline: Mono) -> Reply<Answer> {
        self.open.set(None);
        let server = match &self.publisher {
            Publisher::Server(server) => Some(server.clone()),
            Publisher::Primary(group) => group.primary(deadline).await,
        };
        let Some(server) = server else { return Reply::Refused };
        let subscribed = async {
            let mut connection = Box::pin(connect(server.address())).await?;
            connection.subscribe(channel).await?;
            self.open.set(Some(connection));
            RedisResult::Ok(())
        };
        match timeout(&self.env, deadline, subscribed).await {
            Some(Ok(())) => Reply::Done(Answer::Ok),
            Some(Err(error)) => server.failed(error, Reply::Refused),
            None => Reply::Unknown,
        }
    }

    async fn next(&self, deadline: Mono) -> Reply<Answer> {
        let Some(mut connection) = self.open.take() else { return Reply::Done(Answer::Nil) };
        if timeout(&self.env, deadline, connection.on_message().next()).await.flatten().is_none() {
            return Reply::Unknown;
        }
        self.open.set(Some(connection));
        Reply::Done(Answer::Ok)
    }
}

async fn connect(server: &ConnectionInfo) -> RedisResult<PubSub> {
    #[cfg(feature = "tls")]
    if let Some(stream) = super::tls::open_with_ring(server.addr()).await? {
        return PubSub::new(server.redis_settings(), stream).await;
    }
    redis::Client::open(server.clone())?.get_async_pubsub().await
}

impl SubscriptionConnection for TokioSubscription {
    fn ask(
        &self,
        asked: SubscriptionRequest,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static {
        let subscription = self.clone();
        async move {
            match asked {
                SubscriptionRequest::Subscribe { channel } => {
                    subscription.subscribe(&channel, deadline).await
                }
                SubscriptionRequest::Next => subscription.next(deadline).await,
            }
        }
    }
}
