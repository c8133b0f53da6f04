//! The port to whichever server the sentinels name as the primary. It has the steps and times of the simulated one.

use super::subscription::{Publisher, TokioSubscription};
use super::{TokioKeyValue, address};
use crate::{SetupError, TokioEnv};
use fencepost_catalogue::stores::Purpose;
use fencepost_catalogue::stores::kv::{Answer, Command, KeyValue, PubSub, RequiredCopies};
use fencepost_lock::{Env, Reply};
use fencepost_model::{Mono, Span};
use redis::{ConnectionAddr, ConnectionInfo, IntoConnectionInfo};
use std::cell::RefCell;
use std::rc::Rc;

/// Time-out of a request for the primary's address, or for a server's role.
const LOOKUP_TIMEOUT: Span = Span::from_millis(100);
/// Pause before retrying, if no primary was known or the server took no command.
const PAUSE: Span = Span::from_millis(100);

/// The addresses of the sentinels, and the name under which they monitor the primary.
#[derive(Clone)]
pub struct Sentinels {
    addresses: Vec<ConnectionInfo>,
    name: String,
    login: ConnectionInfo,
}

impl Sentinels {
    pub fn new(
        addresses: impl IntoIterator<Item = impl IntoConnectionInfo>,
        name: &str,
    ) -> Result<Sentinels, SetupError> {
        let addresses = addresses.into_iter().map(address).collect::<Result<Vec<_>, _>>()?;
        if addresses.is_empty() {
            return Err(SetupError("at least one sentinel is needed".into()));
        }
        Ok(Sentinels { addresses, name: name.to_owned(), login: address("redis://primary")? })
    }

    /// Sets the user, password, database and TLS of the primary, with a URL such as `redis://:password@primary/2`.
    /// Its host and port are replaced by those that the sentinels name.
    pub fn with_primary_login(self, url: impl IntoConnectionInfo) -> Result<Sentinels, SetupError> {
        Ok(Sentinels { login: address(url)?, ..self })
    }

    fn primary_at(&self, host: String, port: u16) -> ConnectionInfo {
        self.login.clone().set_addr(match self.login.addr().clone() {
            ConnectionAddr::TcpTls { insecure, tls_params, .. } => {
                ConnectionAddr::TcpTls { host, port, insecure, tls_params }
            }
            _ => ConnectionAddr::Tcp(host, port),
        })
    }
}

/// A client of real servers with Sentinel. It asks for the primary, and asks again when that server stops
/// answering or takes no command.
#[derive(Clone)]
pub struct TokioFailoverKeyValue(Rc<Group>);

struct Group {
    env: TokioEnv,
    settings: Sentinels,
    sentinels: Vec<TokioKeyValue>,
    /// The server that a sentinel named last. It is kept while its role is in doubt, so that it can finish connecting.
    named: RefCell<Option<Rc<Primary>>>,
    primary: RefCell<Option<Rc<Primary>>>,
    /// The replica acknowledgements that acquires and extensions need; `None` if they do not wait.
    copies: Option<RequiredCopies>,
}

pub(super) struct Primary {
    pub shared: TokioKeyValue,
    /// Idle connections for commands with `WAIT`, which would block all others on the shared one.
    idle: RefCell<Vec<TokioKeyValue>>,
}

fn command(words: &[&str]) -> Command {
    Command::Redis(words.iter().map(|word| word.as_bytes().to_vec()).collect())
}

impl TokioFailoverKeyValue {
    pub(crate) fn new(env: TokioEnv, settings: Sentinels, copies: Option<RequiredCopies>) -> Self {
        let sentinels =
            settings.addresses.iter().map(|it| TokioKeyValue::new(env.clone(), it.clone())).collect();
        let (named, primary) = Default::default();
        TokioFailoverKeyValue(Rc::new(Group { env, settings, sentinels, named, primary, copies }))
    }

    /// Returns the known primary, or asks the sentinels for it. `None` if the deadline comes first.
    pub(super) async fn find(&self, deadline: Mono) -> Option<Rc<Primary>> {
        loop {
            for sentinel in &self.0.sentinels {
                if let Some(primary) = self.0.primary.borrow().clone() {
                    return Some(primary);
                }
                if let Some(primary) = Box::pin(self.ask(sentinel, deadline)).await {
                    self.0.primary.replace(Some(primary.clone()));
                    return Some(primary);
                }
                if self.0.env.mono() >= deadline {
                    return None;
                }
            }
            self.pause(deadline).await?;
        }
    }

    /// Asks one sentinel for the primary, and that server for its role.
    async fn ask(&self, sentinel: &TokioKeyValue, deadline: Mono) -> Option<Rc<Primary>> {
        let Group { env, settings, named, .. } = &*self.0;
        let until = || deadline.min(env.mono() + LOOKUP_TIMEOUT);
        let lookup = command(&["SENTINEL", "GET-MASTER-ADDR-BY-NAME", &settings.name]);
        let address = match sentinel.clone().send(lookup, None, until()).await.done()? {
            Answer::List(parts) => match &*parts {
                [Answer::Text(host), Answer::Text(port)] => {
                    settings.primary_at(host.to_string(), port.parse().ok()?)
                }
                _ => return None,
            },
            Answer::Error(text) => return sentinel.failed(text, Reply::Refused).done(),
            _ => {
                return sentinel.failed(format!("it monitors no `{}`", settings.name), Reply::Refused).done();
            }
        };
        let known = named.take().filter(|known| known.shared.address().addr() == address.addr());
        let primary = known.unwrap_or_else(|| {
            Rc::new(Primary { shared: TokioKeyValue::new(env.clone(), address), idle: RefCell::default() })
        });
        named.replace(Some(primary.clone()));
        match primary.shared.clone().send(command(&["ROLE"]), None, until()).await.done()? {
            Answer::List(role) if role.first() == Some(&Answer::Text("master".into())) => Some(primary),
            Answer::Error(text) => primary.shared.failed(text, Reply::Refused).done(),
            _ => primary.shared.failed("it is not the primary", Reply::Refused).done(),
        }
    }

    /// Waits before the next try. Returns `None` at once if the deadline would come first.
    async fn pause(&self, deadline: Mono) -> Option<()> {
        let next = Some(self.0.env.mono() + PAUSE).filter(|next| *next < deadline)?;
        self.0.env.sleep_until(next).await;
        Some(())
    }

    async fn send(self, purpose: Purpose, command: Command, deadline: Mono) -> Reply<Answer> {
        let copies = self.0.copies.filter(|_| matches!(purpose, Purpose::Acquire | Purpose::Extend));
        loop {
            let Some(primary) = self.find(deadline).await else { return Reply::Refused };
            let server = match copies {
                Some(_) => (primary.idle.borrow_mut().pop()).unwrap_or_else(|| {
                    TokioKeyValue::new(self.0.env.clone(), primary.shared.address().clone())
                }),
                None => primary.shared.clone(),
            };
            let reply = server.clone().send(command.clone(), copies, deadline).await;
            primary.idle.borrow_mut().extend(copies.map(|_| server));
            if matches!(reply, Reply::Done(_)) {
                return reply;
            }
            // Another server may be the primary by now. Only a command that was not executed is sent there.
            self.0.primary.replace(None);
            if reply == Reply::Unknown || self.pause(deadline).await.is_none() {
                return reply;
            }
        }
    }
}

impl KeyValue for TokioFailoverKeyValue {
    fn run(
        &self,
        purpose: Purpose,
        command: Command,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static {
        self.clone().send(purpose, command, deadline)
    }
}

impl PubSub for TokioFailoverKeyValue {
    type Subscription = TokioSubscription;

    fn subscription_connection(&self) -> TokioSubscription {
        TokioSubscription::new(self.0.env.clone(), Publisher::Primary(self.clone()))
    }
}
