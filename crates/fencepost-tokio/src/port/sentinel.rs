//! The port to whichever server the sentinels name as the primary. Its steps are those of [`FailoverClient`].

use super::connection::Role;
use super::subscription::{Publisher, TokioSubscription};
use super::{TokioKeyValue, address, renewal};
use crate::{SetupError, TokioEnv};
use fencepost_catalogue::stores::Purpose;
use fencepost_catalogue::stores::kv::{
    Answer, Command, FailoverClient, FailoverGroup, KeyValue, PubSub, RequiredCopies,
};
use fencepost_lock::Reply;
use fencepost_model::Mono;
use futures_util::FutureExt;
use redis::{ConnectionAddr, ConnectionInfo, IntoConnectionInfo};
use std::cell::{Cell, RefCell};
use std::rc::Rc;

/// The most connections for `WAIT` that stay open without a command.
const MAX_IDLE: usize = 32;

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

/// A client of real servers with Sentinel. It asks for the primary before each new connection, and after each
/// failure.
#[derive(Clone)]
pub struct TokioFailoverKeyValue(Rc<FailoverClient<TokioEnv, Group>>);

struct Group {
    env: TokioEnv,
    settings: Sentinels,
    sentinels: Vec<TokioKeyValue>,
    /// The server that a sentinel named last. Its connections stay open until one names another.
    named: RefCell<Option<Rc<Primary>>>,
    commands_sent: Rc<Cell<u64>>,
}

struct Primary {
    shared: TokioKeyValue,
    /// Idle connections for commands with `WAIT`, which would block all others on the shared one.
    idle: RefCell<Vec<TokioKeyValue>>,
}

impl TokioFailoverKeyValue {
    pub(crate) fn new(env: TokioEnv, settings: Sentinels, copies: Option<RequiredCopies>) -> Self {
        let sentinels =
            settings.addresses.iter().map(|it| TokioKeyValue::new(env.clone(), it.clone())).collect();
        let (named, commands_sent) = Default::default();
        let group = Group { env: env.clone(), settings, sentinels, named, commands_sent };
        TokioFailoverKeyValue(FailoverClient::new(env, group, copies))
    }

    /// Returns the server for a new connection; `None` if the deadline comes first.
    pub(super) async fn primary(&self, deadline: Mono) -> Option<TokioKeyValue> {
        Some(self.0.primary(deadline).await?.shared.clone())
    }
}

impl Group {
    fn port_to(&self, address: ConnectionInfo) -> TokioKeyValue {
        TokioKeyValue::with_role(self.env.clone(), address, Role::Primary, self.commands_sent.clone())
    }

    /// Reads a sentinel's answer. An error says why it names no primary.
    fn address_in(&self, answer: Answer) -> Result<ConnectionInfo, String> {
        if let Answer::List(parts) = &answer
            && let [Answer::Text(host), Answer::Text(port)] = &**parts
            && let Ok(port) = port.parse()
        {
            return Ok(self.settings.primary_at(host.to_string(), port));
        }
        Err(match answer {
            Answer::Error(text) => text.into(),
            _ => format!("it monitors no `{}`", self.settings.name),
        })
    }
}

impl FailoverGroup for Group {
    type Server = Rc<Primary>;

    fn monitor_count(&self) -> usize {
        self.sentinels.len()
    }

    async fn locate(&self, monitor: usize, deadline: Mono) -> Option<Rc<Primary>> {
        let (sentinel, words) =
            (&self.sentinels[monitor], ["SENTINEL", "GET-MASTER-ADDR-BY-NAME", &self.settings.name]);
        let lookup = Command::Redis(words.iter().map(|word| word.as_bytes().to_vec()).collect());
        let address = match self.address_in(sentinel.clone().send(lookup, None, deadline).await.done()?) {
            Ok(address) => address,
            Err(why) => return sentinel.failed(why, Reply::Refused).done(),
        };
        let mut named = self.named.borrow_mut();
        named.take_if(|known| known.shared.address().addr() != address.addr());
        let new = || Rc::new(Primary { shared: self.port_to(address), idle: RefCell::default() });
        Some(named.get_or_insert_with(new).clone())
    }

    fn is_connected(&self, primary: &Rc<Primary>, copies: Option<RequiredCopies>) -> bool {
        match copies {
            Some(_) => primary.idle.borrow().last().is_some_and(TokioKeyValue::is_connected),
            None => primary.shared.is_connected(),
        }
    }

    async fn send(
        &self,
        primary: &Rc<Primary>,
        _: Purpose,
        command: Command,
        copies: Option<RequiredCopies>,
        deadline: Mono,
    ) -> Reply<Answer> {
        if copies.is_none() {
            return primary.shared.clone().send(command, None, deadline).await;
        }
        let idle = primary.idle.borrow_mut().pop();
        let port = idle.unwrap_or_else(|| self.port_to(primary.shared.address().clone()));
        let reply = port.clone().send(command, copies, deadline).await;
        if port.is_connected() && primary.idle.borrow().len() < MAX_IDLE {
            primary.idle.borrow_mut().push(port);
        }
        reply
    }
}

impl KeyValue for TokioFailoverKeyValue {
    fn run(
        &self,
        purpose: Purpose,
        command: Command,
        deadline: Mono,
    ) -> impl Future<Output = Reply<Answer>> + 'static {
        let report = renewal::reporter(&self.0.group().env, purpose, &command);
        self.0.clone().send(purpose, command, deadline).inspect(report)
    }

    fn commands_sent(&self) -> Option<u64> {
        Some(self.0.group().commands_sent.get())
    }
}

impl PubSub for TokioFailoverKeyValue {
    type Subscription = TokioSubscription;

    fn subscription_connection(&self) -> TokioSubscription {
        TokioSubscription::new(self.0.group().env.clone(), Publisher::Primary(self.clone()))
    }
}
