//! The port to one real server.

use super::commands::{ScriptHashes, decode, encode, error_text, wrote_nothing};
use super::connection::{Connection, Pipe};
use super::subscription::{Publisher, TokioSubscription};
use crate::TokioEnv;
use fencepost_catalogue::stores::Purpose;
use fencepost_catalogue::stores::kv::{Answer, Command, KeyValue, PubSub, RequiredCopies};
use fencepost_lock::{Reply, timeout};
use fencepost_model::Mono;
use redis::{ConnectionInfo, RedisResult, Value};
use std::cell::RefCell;
use std::fmt::Display;
use std::pin::pin;
use std::rc::Rc;

/// A client of one real Redis. It connects when it is first used, and again after an error or a time-out. It
/// never repeats a command that the server may have executed.
#[derive(Clone)]
pub struct TokioKeyValue(Rc<Server>);

struct Server {
    env: TokioEnv,
    address: ConnectionInfo,
    connection: RefCell<Option<Rc<Connection>>>,
    hashes: ScriptHashes,
}

impl TokioKeyValue {
    pub(crate) fn new(env: TokioEnv, address: ConnectionInfo) -> TokioKeyValue {
        let (connection, hashes) = Default::default();
        TokioKeyValue(Rc::new(Server { env, address, connection, hashes }))
    }

    pub(super) fn address(&self) -> &ConnectionInfo {
        &self.0.address
    }

    fn connection(&self) -> Rc<Connection> {
        let mut current = self.0.connection.borrow_mut();
        current.take_if(|connection| connection.is_retired());
        current.get_or_insert_with(|| Rc::new(Connection::open(&self.0.env, self.0.address.clone()))).clone()
    }

    #[cold]
    pub(super) fn failed<T>(&self, why: impl Display, reply: Reply<T>) -> Reply<T> {
        self.0.env.note_error(format!("{}: {why}", self.0.address.addr()));
        reply
    }

    /// Sends a command. With `copies`, it is followed by `WAIT`, which blocks the connection.
    pub(super) async fn send(
        self,
        command: Command,
        copies: Option<RequiredCopies>,
        deadline: Mono,
    ) -> Reply<Answer> {
        let (env, connection) = (&self.0.env, self.connection());
        let pipe = match timeout(env, deadline, connection.opened()).await {
            Some(Ok(pipe)) => pipe,
            Some(Err(why)) => return self.failed(why, Reply::Refused),
            None => return self.failed("no connection in time", Reply::Refused),
        };
        let exchanged = timeout(env, deadline, pin!(self.exchange(pipe, &command, copies))).await;
        let why = match exchanged {
            Some(Ok(reply)) => return reply,
            Some(Err(error)) => error.to_string(),
            None => "no answer in time".to_owned(),
        };
        connection.retire();
        self.failed(why, Reply::Unknown)
    }

    async fn exchange(
        &self,
        pipe: &Pipe,
        command: &Command,
        copies: Option<RequiredCopies>,
    ) -> RedisResult<Reply<Answer>> {
        let mut hashes = Some(&self.0.hashes);
        let answer = loop {
            match pipe.send(&encode(command, hashes)).await? {
                Value::ServerError(error) if error.code() == "NOSCRIPT" && hashes.is_some() => hashes = None,
                value => match decode(command, value) {
                    Ok(answer) => break answer,
                    Err(error) => return Ok(self.failed(error_text(&error), Reply::Refused)),
                },
            }
        };
        match copies.filter(|_| !wrote_nothing(command, &answer)) {
            Some(copies) if !Box::pin(are_confirmed(pipe, copies)).await? => {
                Ok(self.failed("too few replicas confirmed the write", Reply::Done(Answer::TooFewCopies)))
            }
            _ => Ok(Reply::Done(answer)),
        }
    }
}

/// Waits until enough replicas have the last write of this connection.
async fn are_confirmed(pipe: &Pipe, copies: RequiredCopies) -> RedisResult<bool> {
    // To Redis, a time-out of zero means none.
    let millis = copies.timeout.as_millis().max(1);
    let reply = pipe.send(redis::cmd("WAIT").arg(copies.replicas).arg(millis)).await?;
    let confirmed: usize = redis::from_redis_value(reply.extract_error()?)?;
    Ok(confirmed >= copies.replicas)
}

impl KeyValue for TokioKeyValue {
    fn run(
        &self,
        _: Purpose,
        command: Command,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static {
        self.clone().send(command, None, deadline)
    }
}

impl PubSub for TokioKeyValue {
    type Subscription = TokioSubscription;

    fn subscription_connection(&self) -> TokioSubscription {
        TokioSubscription::new(self.0.env.clone(), Publisher::Server(self.clone()))
    }
}
