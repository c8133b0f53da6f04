//! The simulated database driver, through which locks in a client process use the SQL server.

use super::server::{Request, Response};
use super::{SqlAnswer, SqlError, Statement};
use crate::stores::Purpose;
use fencepost_lock::{Env, Notify, Reply, ResourceReply, ResourceRequest, timeout};
use fencepost_model::{Mono, ProcessId, Span};
use fencepost_sim::{ClientContext, DedicatedConnection, MessageLabel, SimEnv, label_of};
use std::cell::{Cell, RefCell};
use std::rc::Rc;

/// A connection with its session. It is never opened again after a failure, and closes when it is dropped.
pub(crate) struct SqlConnection {
    stream: DedicatedConnection,
    host: usize,
    client: Cell<Option<usize>>,
    is_broken: Cell<bool>,
    is_busy: Cell<bool>,
    done: Notify,
}

impl SqlConnection {
    pub fn is_broken(&self) -> bool {
        self.is_broken.get()
    }
}

/// A guard that reserves a connection for one statement.
struct StatementGuard<'a>(&'a SqlConnection);

impl Drop for StatementGuard<'_> {
    fn drop(&mut self) {
        self.0.is_busy.set(false);
        self.0.done.notify_all();
    }
}

/// A pool of connections to the primary. Like a connection string with two hosts, it tries the other
/// server when one fails.
pub(crate) struct SqlDriver {
    pub env: SimEnv,
    hosts: Rc<[ProcessId]>,
    host: Cell<usize>,
    /// Whether the client has seen the standby take over as primary. If so, it never tries the old primary
    /// again.
    has_failed_over: Cell<bool>,
    idle: RefCell<Vec<Rc<SqlConnection>>>,
}

impl SqlDriver {
    pub fn new(client: ClientContext) -> SqlDriver {
        let (host, has_failed_over, idle) = Default::default();
        let hosts = client.env.deployed_servers().unwrap_or(client.servers);
        SqlDriver { env: client.env, hosts, host, has_failed_over, idle }
    }

    /// Takes a connection from the pool, or makes a new one.
    pub fn connection(&self) -> Rc<SqlConnection> {
        let (mut idle, host) = (self.idle.borrow_mut(), self.host.get());
        idle.retain(|connection| connection.host == host && !connection.is_broken.get());
        idle.pop().unwrap_or_else(|| {
            let stream = self.env.dedicated_connection(self.hosts[host]);
            let (client, is_broken, is_busy, done) = Default::default();
            Rc::new(SqlConnection { stream, host, client, is_broken, is_busy, done })
        })
    }

    /// Returns a connection to the pool. Its database session keeps any locks that it holds.
    pub fn put_back(&self, connection: Rc<SqlConnection>) {
        self.idle.borrow_mut().push(connection);
    }

    /// Runs a statement on the connection `on`. The server lets it wait up to `wait` for a lock. If no reply
    /// has arrived by `until`, the connection is closed.
    pub async fn run(
        &self,
        on: &SqlConnection,
        purpose: Purpose,
        statement: Statement,
        wait: Span,
        until: Mono,
    ) -> Reply<SqlAnswer> {
        self.send(on, purpose.label(), self.request(statement, wait), until).await
    }

    fn request(&self, statement: Statement, wait: Span) -> Request {
        Request { client: None, statement, wait, access: None, needs_primary: self.hosts.len() > 1 }
    }

    /// Reads or writes the protected data in the session of `on`.
    pub async fn access_data(
        &self,
        on: &SqlConnection,
        access: ResourceRequest,
        until: Mono,
    ) -> Reply<ResourceReply> {
        data_in(self.send(on, label_of(access.operation), self.data_request(access), until).await)
    }

    /// Like [`access_data`](Self::access_data), on a pooled connection.
    pub async fn access_data_pooled(&self, access: ResourceRequest, until: Mono) -> Reply<ResourceReply> {
        data_in(self.send_pooled(label_of(access.operation), self.data_request(access), until).await)
    }

    fn data_request(&self, access: ResourceRequest) -> Request {
        Request { access: Some(access), ..self.request(Statement::Ping, Span::ZERO) }
    }

    async fn send(
        &self,
        on: &SqlConnection,
        label: MessageLabel,
        request: Request,
        until: Mono,
    ) -> Reply<SqlAnswer> {
        while on.is_busy.replace(true) {
            if timeout(&self.env, until, on.done.notified()).await.is_none() {
                return Reply::Refused;
            }
        }
        let _turn = StatementGuard(on);
        // Mark the connection as broken until the reply arrives, so that cancelling this call leaves it
        // unusable.
        if on.is_broken.replace(true) {
            return Reply::Refused;
        }
        let request = Request { client: on.client.get(), ..request };
        let reply: Reply<Response> = match request.access {
            Some(_) => on.stream.request_data(label, request, until).await,
            None => on.stream.request(label, request, until).await,
        };
        match reply {
            Reply::Done((answer, Some(client))) => {
                on.client.set(Some(client));
                on.is_broken.set(false);
                if on.host > 0 {
                    self.host.set(on.host);
                    self.has_failed_over.set(true);
                }
                return Reply::Done(answer);
            }
            Reply::Done((SqlAnswer::Failed(SqlError::SessionEnded), _)) => {}
            _ if self.has_failed_over.get() => {}
            _ => self.host.set((on.host + 1) % self.hosts.len()),
        }
        if matches!(reply, Reply::Unknown) { Reply::Unknown } else { Reply::Refused }
    }

    /// Runs a statement on a pooled connection. Tries another if the connection is closed or its server is
    /// not the primary.
    pub async fn run_pooled(
        &self,
        purpose: Purpose,
        statement: Statement,
        wait: Span,
        until: Mono,
    ) -> Reply<SqlAnswer> {
        self.send_pooled(purpose.label(), self.request(statement, wait), until).await
    }

    async fn send_pooled(&self, label: MessageLabel, request: Request, until: Mono) -> Reply<SqlAnswer> {
        let attempts = self.idle.borrow().len() + self.hosts.len();
        for _ in 0..attempts {
            let connection = self.connection();
            let reply = self.send(&connection, label, request.clone(), until).await;
            if reply != Reply::Refused {
                self.put_back(connection);
                return reply;
            }
            // An attempt without time would fail too, and turn the next call back to the silent server.
            if self.hosts.len() > 1 && self.env.mono() >= until {
                break;
            }
        }
        Reply::Refused
    }
}

fn data_in(reply: Reply<SqlAnswer>) -> Reply<ResourceReply> {
    match reply {
        Reply::Done(SqlAnswer::Data(reply)) => Reply::Done(reply),
        Reply::Unknown => Reply::Unknown,
        _ => Reply::Refused,
    }
}
