//! One pipelined connection, which all callers of a lock share.

use crate::{TokioEnv, TokioTask};
use fencepost_lock::{Env, Notify, TaskHandle, timeout};
use fencepost_model::Span;
use redis::aio::MultiplexedConnection;
use redis::{AsyncConnectionConfig, ConnectionAddr, ConnectionInfo, RedisResult};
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
    opened: OnceCell<Result<MultiplexedConnection, String>>,
    was_opened: Notify,
    is_retired: Cell<bool>,
}

impl Connection {
    pub fn open(env: &TokioEnv, server: ConnectionInfo) -> Connection {
        let state = Rc::new(State::default());
        Connection { task: env.spawn(drive(env.clone(), server, state.clone())), state }
    }

    /// Waits until the connection is open. An error says why it cannot be opened.
    pub async fn opened(&self) -> Result<MultiplexedConnection, String> {
        loop {
            match self.state.opened.get() {
                Some(opened) => return opened.clone(),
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
    let (opened, driver) = match timeout(&env, env.mono() + CONNECT_TIMEOUT, connect(&server)).await {
        Some(Ok((connection, driver))) => (Ok(connection), driver),
        Some(Err(error)) => (Err(error.to_string()), None),
        None => (Err(format!("no connection within {CONNECT_TIMEOUT}")), None),
    };
    state.is_retired.set(opened.is_err());
    state.opened.get_or_init(|| opened);
    state.was_opened.notify_all();
    if let Some(driver) = driver {
        driver.await;
        state.is_retired.set(true);
    }
}

/// For plain TCP, also returns the future that reads and writes. It then runs in the lock's task, which is faster,
/// and shows at once when the server closes the connection. For TLS and Unix sockets, `redis` spawns it.
async fn connect(
    server: &ConnectionInfo,
) -> RedisResult<(MultiplexedConnection, Option<impl Future<Output = ()>>)> {
    let config = AsyncConnectionConfig::new().set_response_timeout(None).set_connection_timeout(None);
    if let ConnectionAddr::Tcp(host, port) = server.addr() {
        let stream = TcpStream::connect((host.as_str(), *port)).await?;
        stream.set_nodelay(true)?;
        let (connection, driver) =
            MultiplexedConnection::new_with_config(server.redis_settings(), stream, config).await?;
        return Ok((connection, Some(driver)));
    }
    let tcp = server.tcp_settings().clone().set_nodelay(true);
    let client = redis::Client::open(server.clone().set_tcp_settings(tcp))?;
    Ok((client.get_multiplexed_async_connection_with_config(&config).await?, None))
}
