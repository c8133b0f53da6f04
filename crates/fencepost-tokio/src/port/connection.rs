//! One pipelined connection, which all callers of a lock share.

use super::pipeline::Pipeline;
use crate::{TokioEnv, TokioTask};
use fencepost_lock::{Either, Env, Notify, TaskHandle, join_all, race, timeout};
use fencepost_model::Span;
use futures_util::FutureExt;
use redis::aio::MultiplexedConnection;
use redis::{
    AsyncConnectionConfig, Cmd, ConnectionAddr, ConnectionInfo, RedisConnectionInfo, RedisResult, Value, cmd,
};
use std::cell::{Cell, OnceCell};
use std::io;
use std::rc::Rc;
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// Connecting has a time limit of its own, because it takes several round trips, and a command may allow only one.
const CONNECT_TIMEOUT: Span = Span::from_secs(2);

/// The kind of server that a new connection has to find.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Any,
    Primary,
}

/// A connection that is being opened, is open, or has ended. Dropping it closes the socket.
pub(super) struct Connection {
    state: Rc<State>,
    task: TokioTask,
}

#[derive(Default)]
struct State {
    /// The result of opening the connection.
    opened: OnceCell<Result<Pipe, String>>,
    was_opened: Notify,
    is_retired: Cell<bool>,
}

pub(super) enum Pipe {
    Tcp(Rc<Pipeline>),
    /// TLS or a Unix socket, which the crate `redis` drives in a task of tokio.
    Other {
        connection: MultiplexedConnection,
        /// The owner of that task, which aborts it on drop; `None` if the connection owns it.
        _driver: Option<JoinSet<()>>,
    },
}

impl Pipe {
    /// An error reply of the server is a `Value`.
    pub async fn send(&self, command: &Cmd) -> RedisResult<Value> {
        match self {
            Pipe::Tcp(pipeline) => pipeline.send(command).await,
            Pipe::Other { connection, .. } => Box::pin(connection.clone().send_packed_command(command)).await,
        }
    }

    /// Whether the task of the crate `redis` has ended. A `PING` then fails at its first poll. On an open
    /// connection, the crate discards the dropped `PING`.
    fn has_lost_its_task(&self) -> bool {
        matches!(self, Pipe::Other { .. }) && matches!(self.send(&cmd("PING")).now_or_never(), Some(Err(_)))
    }
}

impl Connection {
    pub fn open(env: &TokioEnv, server: ConnectionInfo, role: Role) -> Connection {
        let state = Rc::new(State::default());
        Connection { task: env.spawn_daemon(drive(env.clone(), server, role, state.clone())), state }
    }

    /// Waits until the connection is open. An error says why it cannot be opened.
    pub async fn opened(&self) -> Result<&Pipe, &String> {
        loop {
            match self.state.opened.get() {
                Some(opened) => return opened.as_ref(),
                None => self.state.was_opened.notified().await,
            }
        }
    }

    pub fn is_opening(&self) -> bool {
        self.state.opened.get().is_none()
    }

    /// Makes later commands use a new connection. Those in flight still get their answers.
    pub fn retire(&self) {
        self.state.is_retired.set(true);
    }

    pub fn is_retired(&self) -> bool {
        let pipe = self.state.opened.get().and_then(|opened| opened.as_ref().ok());
        self.state.is_retired.get() || pipe.is_some_and(Pipe::has_lost_its_task)
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.cancel();
    }
}

/// Opens the connection, and reads and writes until it breaks.
async fn drive(env: TokioEnv, server: ConnectionInfo, role: Role, state: Rc<State>) {
    let (opened, stream) = match timeout(&env, env.mono() + CONNECT_TIMEOUT, connect(&server, role)).await {
        Some(Ok((pipe, stream))) => (Ok(pipe), stream),
        Some(Err(error)) => (Err(error.to_string()), None),
        None => (Err(format!("no connection within {CONNECT_TIMEOUT}")), None),
    };
    state.is_retired.set(opened.is_err());
    let opened = state.opened.get_or_init(|| opened);
    state.was_opened.notify_all();
    if let (Ok(Pipe::Tcp(pipeline)), Some(mut stream)) = (opened, stream) {
        pipeline.drive(&mut stream).await;
        state.is_retired.set(true);
    }
}

/// For plain TCP, also returns the stream, which the caller has to drive.
async fn connect(server: &ConnectionInfo, role: Role) -> RedisResult<(Pipe, Option<TcpStream>)> {
    if let ConnectionAddr::Tcp(host, port) = server.addr() {
        let mut stream = TcpStream::connect((host.as_str(), *port)).await?;
        stream.set_nodelay(true)?;
        let pipeline = Rc::new(Pipeline::default());
        let pipe = Pipe::Tcp(pipeline.clone());
        let drive = async {
            pipeline.drive(&mut stream).await;
            std::future::pending().await
        };
        let (Either::First(result) | Either::Second(result)) =
            race(greet(&pipe, login_commands(server.redis_settings()), role), drive).await;
        return result.map(|()| (pipe, Some(stream)));
    }
    let pipe = connect_multiplexed(server).await?;
    if role == Role::Primary {
        greet(&pipe, Vec::new(), role).await?;
    }
    Ok((pipe, None))
}

/// The crate `redis` logs in, and has had an answer when this returns.
async fn connect_multiplexed(server: &ConnectionInfo) -> RedisResult<Pipe> {
    let config = AsyncConnectionConfig::new().set_response_timeout(None).set_connection_timeout(None);
    #[cfg(feature = "tls")]
    if let Some(stream) = super::tls::open_with_ring(server.addr()).await? {
        let (connection, driver) =
            MultiplexedConnection::new_with_config(server.redis_settings(), stream, config).await?;
        return Ok(Pipe::Other { connection, _driver: Some(JoinSet::from_iter([driver])) });
    }
    let tcp = server.tcp_settings().clone().set_nodelay(true);
    let client = redis::Client::open(server.clone().set_tcp_settings(tcp))?;
    let connection = client.get_multiplexed_async_connection_with_config(&config).await?;
    Ok(Pipe::Other { connection, _driver: None })
}

fn login_commands(login: &RedisConnectionInfo) -> Vec<Cmd> {
    let auth = login.password().map(|password| cmd("AUTH").arg(login.username()).arg(password).clone());
    auth.into_iter().chain((login.db() != 0).then(|| cmd("SELECT").arg(login.db()).clone())).collect()
}

/// Sends the commands of the login, and makes sure that a Redis in this role answers. It takes one round trip.
async fn greet(pipe: &Pipe, mut commands: Vec<Cmd>, role: Role) -> RedisResult<()> {
    commands.push(cmd(if role == Role::Primary { "ROLE" } else { "PING" }));
    let mut replies = join_all(commands.iter().map(|command| pipe.send(command))).await;
    let last = replies.pop().expect("each command has a reply");
    replies.into_iter().try_for_each(|reply| reply?.extract_error().map(drop))?;
    // To `PING`, an error such as `LOADING` is an answer too.
    match last? {
        _ if role == Role::Any => Ok(()),
        Value::Array(parts) if parts.first() == Some(&Value::BulkString(b"master".into())) => Ok(()),
        other => other.extract_error().and(Err(io::Error::other("it is not the primary").into())),
    }
}
