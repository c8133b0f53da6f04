//! One pipelined connection, which all callers of a lock share.

use super::pipeline::Pipeline;
use crate::{TokioEnv, TokioTask};
use fencepost_lock::{Either, Env, Notify, TaskHandle, race, timeout};
use fencepost_model::Span;
use redis::aio::MultiplexedConnection;
use redis::{
    AsyncConnectionConfig, Cmd, ConnectionAddr, ConnectionInfo, RedisConnectionInfo, RedisResult, Value, cmd,
};
use std::cell::{Cell, OnceCell};
use std::rc::Rc;
use tokio::net::TcpStream;

/// Connecting has a time limit of its own, because it takes several round trips, and a command may allow only one.
const CONNECT_TIMEOUT: Span = Span::from_secs(2);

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
    Other(MultiplexedConnection),
}

impl Pipe {
    /// An error reply of the server is a `Value`.
    pub async fn send(&self, command: &Cmd) -> RedisResult<Value> {
        match self {
            Pipe::Tcp(pipeline) => pipeline.send(command).await,
            Pipe::Other(connection) => Box::pin(connection.clone().send_packed_command(command)).await,
        }
    }
}

impl Connection {
    pub fn open(env: &TokioEnv, server: ConnectionInfo) -> Connection {
        let state = Rc::new(State::default());
        Connection { task: env.spawn(drive(env.clone(), server, state.clone())), state }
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

    /// Makes later commands use a new connection. Those in flight still get their answers.
    pub fn retire(&self) {
        self.state.is_retired.set(true);
    }

    pub fn is_retired(&self) -> bool {
        self.state.is_retired.get()
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.cancel();
    }
}

/// Opens the connection, and reads and writes until it breaks.
async fn drive(env: TokioEnv, server: ConnectionInfo, state: Rc<State>) {
    let (opened, stream) = match timeout(&env, env.mono() + CONNECT_TIMEOUT, connect(&server)).await {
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
async fn connect(server: &ConnectionInfo) -> RedisResult<(Pipe, Option<TcpStream>)> {
    if let ConnectionAddr::Tcp(host, port) = server.addr() {
        let mut stream = TcpStream::connect((host.as_str(), *port)).await?;
        stream.set_nodelay(true)?;
        let pipeline = Rc::new(Pipeline::default());
        let drive = async {
            pipeline.drive(&mut stream).await;
            std::future::pending().await
        };
        let (Either::First(result) | Either::Second(result)) =
            race(greet(&pipeline, server.redis_settings()), drive).await;
        return result.map(|()| (Pipe::Tcp(pipeline), Some(stream)));
    }
    let config = AsyncConnectionConfig::new().set_response_timeout(None).set_connection_timeout(None);
    let tcp = server.tcp_settings().clone().set_nodelay(true);
    let client = redis::Client::open(server.clone().set_tcp_settings(tcp))?;
    Ok((Pipe::Other(client.get_multiplexed_async_connection_with_config(&config).await?), None))
}

/// Logs in, selects the database, and makes sure that a Redis answers before any command of a lock is sent.
async fn greet(pipeline: &Pipeline, login: &RedisConnectionInfo) -> RedisResult<()> {
    if let Some(password) = login.password() {
        pipeline.send(cmd("AUTH").arg(login.username()).arg(password)).await?.extract_error()?;
    }
    if login.db() != 0 {
        pipeline.send(cmd("SELECT").arg(login.db())).await?.extract_error()?;
    }
    // An error such as `LOADING` is an answer too.
    pipeline.send(&cmd("PING")).await.map(drop)
}
