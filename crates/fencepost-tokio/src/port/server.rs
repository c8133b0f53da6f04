//! The port to one real server.

use super::address::error_at;
use super::commands::{
    ScriptHashes, decode, encode, error_text, is_expected, is_from_replica, unexpected, wrote_nothing,
};
use super::connection::{Connection, Pipe, Role};
use super::renewal;
use super::subscription::{Publisher, TokioSubscription};
use crate::TokioEnv;
use fencepost_catalogue::stores::Purpose;
use fencepost_catalogue::stores::kv::{Answer, Command, KeyValue, PubSub, RequiredCopies};
use fencepost_lock::{Env, Reply, timeout};
use fencepost_model::Mono;
use futures_util::FutureExt;
use redis::{ConnectionInfo, RedisResult, Value};
use std::cell::{Cell, RefCell};
use std::fmt::Display;
use std::pin::pin;
use std::rc::Rc;

/// A client of one real Redis. It connects when it is first used, and again after an error, a time-out or an
/// answer from a replica. It never repeats a command that the server may have executed.
#[derive(Clone)]
pub struct TokioKeyValue(Rc<Server>);

struct Server {
    env: TokioEnv,
    address: ConnectionInfo,
    role: Role,
    /// The ports to the primaries of one group share this count.
    commands_sent: Rc<Cell<u64>>,
    connection: RefCell<Option<Rc<Connection>>>,
    hashes: ScriptHashes,
}

impl TokioKeyValue {
    pub(crate) fn new(env: TokioEnv, address: ConnectionInfo) -> TokioKeyValue {
        TokioKeyValue::with_role(env, address, Role::Any, Rc::default())
    }

    pub(super) fn with_role(
        env: TokioEnv,
        address: ConnectionInfo,
        role: Role,
        commands_sent: Rc<Cell<u64>>,
    ) -> TokioKeyValue {
        let (connection, hashes) = Default::default();
        TokioKeyValue(Rc::new(Server { env, address, role, commands_sent, connection, hashes }))
    }

    pub(super) fn address(&self) -> &ConnectionInfo {
        &self.0.address
    }

    /// Whether the next command will use an existing connection, which may still be opening.
    pub(super) fn is_connected(&self) -> bool {
        self.0.connection.borrow().as_ref().is_some_and(|connection| !connection.is_retired())
    }

    fn connection(&self) -> Rc<Connection> {
        let mut current = self.0.connection.borrow_mut();
        current.take_if(|connection| connection.is_retired());
        current
            .get_or_insert_with(|| {
                Rc::new(Connection::open(&self.0.env, self.0.address.clone(), self.0.role))
            })
            .clone()
    }

    #[cold]
    pub(super) fn failed<T>(&self, why: impl Display, reply: Reply<T>) -> Reply<T> {
        self.0.env.note_error(error_at(&self.0.address, why));
        reply
    }

    /// Sends a command. With `copies`, it is followed by `WAIT`, which blocks the connection.
    ///
    /// A new connection has to open before the deadline. The time that this takes is then added to the deadline.
    pub(super) async fn send(
        self,
        command: Command,
        copies: Option<RequiredCopies>,
        deadline: Mono,
    ) -> Reply<Answer> {
        let (env, connection) = (&self.0.env, self.connection());
        let waits_since = connection.is_opening().then(|| env.mono());
        let pipe = match timeout(env, deadline, connection.opened()).await {
            Some(Ok(pipe)) => pipe,
            Some(Err(why)) => return self.failed(why, Reply::Refused),
            None => return self.failed("no connection in time", Reply::Refused),
        };
        let deadline = waits_since.map_or(deadline, |since| deadline + env.mono().since(since));
        self.0.commands_sent.set(self.0.commands_sent.get() + 1);
        let exchanged =
            timeout(env, deadline, pin!(self.exchange(&connection, pipe, &command, copies))).await;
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
        connection: &Connection,
        pipe: &Pipe,
        command: &Command,
        copies: Option<RequiredCopies>,
    ) -> RedisResult<Reply<Answer>> {
        let mut hashes = Some(&self.0.hashes);
        let answer = loop {
            match pipe.send(&encode(command, hashes)).await? {
                Value::ServerError(error) if error.code() == "NOSCRIPT" && hashes.is_some() => hashes = None,
                value if !is_expected(command, &value) => return Err(unexpected(&value)),
                value => match decode(command, value) {
                    Ok(answer) => break answer,
                    Err(error) => {
                        // The address may lead to another server by now.
                        if is_from_replica(&error) {
                            connection.retire();
                        }
                        return Ok(self.failed(error_text(&error), Reply::Refused));
                    }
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
    match reply.extract_error()? {
        Value::Int(confirmed) => Ok(confirmed >= copies.replicas as i64),
        other => Err(unexpected(&other)),
    }
}

impl KeyValue for TokioKeyValue {
    fn run(
        &self,
        purpose: Purpose,
        command: Command,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static {
        let report = renewal::reporter(&self.0.env, purpose, &command);
        self.clone().send(command, None, deadline).inspect(report)
    }

    fn commands_sent(&self) -> Option<u64> {
        Some(self.0.commands_sent.get())
    }
}

impl PubSub for TokioKeyValue {
    type Subscription = TokioSubscription;

    fn subscription_connection(&self) -> TokioSubscription {
        TokioSubscription::new(self.0.env.clone(), Publisher::Server(self.clone()))
    }
}
