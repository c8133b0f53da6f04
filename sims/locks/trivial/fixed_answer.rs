//! The locks `always` and `never`: a server that grants every acquire, or refuses every one.

use crate::SystemParts;
use crate::sql_session::SessionProjection;
use crate::stores::Purpose;
use fencepost_lock::{
    AcquireRequest, Acquired, Env, ErasedLock, Extended, Grant, Lease, Lock, Released, Reply,
};
use fencepost_model::{
    Descriptor, EndReason, Features, MachineSpec, ProcessId, Refusal, RowChange, Span, StoreValue,
};
use fencepost_sim::{DeathCause, ReplyTo, Server, ServerContext, SimEnv, StartKind};
use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;

const TIMEOUT: Span = Span::from_millis(500);
const PAUSE: Span = Span::from_millis(40);

const DESCRIPTOR: Descriptor = Descriptor {
    name: "always",
    about: "a service that gives the lock to everybody",
    features: |_| Features { extend: true, ..Features::default() },
    roles: &[("store", "the only server")],
    machines: |_| vec![MachineSpec { name: "desk".to_owned(), role: "store" }],
    rightful_ends: &[EndReason::Released],
    claims: super::claims,
    ..Descriptor::EMPTY
};

pub(super) fn always() -> SystemParts {
    SystemParts {
        descriptor: DESCRIPTOR,
        server: |_, _| Box::new(FixedAnswerServer { grants: true, ..Default::default() }),
        lock: |client| ErasedLock::boxed(FixedAnswerLock { env: client.env, server: client.servers[0] }),
        projection: |_, roster| Box::new(SessionProjection::new(roster)),
        properties: Vec::new,
        unused_settings: |_| Vec::new(),
        is_self_contained: false,
    }
}

pub(super) fn never() -> SystemParts {
    let descriptor =
        Descriptor { name: "never", about: "a service that gives the lock to nobody", ..DESCRIPTOR };
    SystemParts { descriptor, server: |_, _| Box::new(FixedAnswerServer::default()), ..always() }
}

#[derive(Clone)]
enum Request {
    Ticket(Arc<str>),
    Return(u64),
}

#[derive(Default)]
struct FixedAnswerServer {
    grants: bool,
    tickets: u64,
    issued: BTreeMap<u64, Arc<str>>,
}

impl Server for FixedAnswerServer {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        world.report_up(boot == StartKind::Again);
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let request: Request = *body.downcast().expect("clients send a `Request`");
        let answer: Option<u64> = match request {
            Request::Ticket(name) if self.grants => {
                self.tickets += 1;
                let key: Arc<str> = Arc::from(format!("{name}#{}", self.tickets));
                world.report_row(
                    &key,
                    RowChange::Created { value: StoreValue::Integer(self.tickets as i64), lives: None },
                );
                self.issued.insert(self.tickets, key);
                Some(self.tickets)
            }
            Request::Ticket(_) => None,
            Request::Return(ticket) => self.issued.remove(&ticket).map(|key| {
                world.report_row(&key, RowChange::Removed { reason: EndReason::Released });
                ticket
            }),
        };
        world.reply(&from, answer);
    }

    fn offers(&self, _: fencepost_model::FaultKind) -> bool {
        false
    }

    fn died(&mut self, world: &mut ServerContext<'_>, _death: DeathCause) {
        for (_, key) in std::mem::take(&mut self.issued) {
            world.report_row(&key, RowChange::Removed { reason: EndReason::LostInRestart });
        }
    }
}

struct FixedAnswerLock {
    env: SimEnv,
    server: ProcessId,
}

impl FixedAnswerLock {
    async fn ask(&self, purpose: Purpose, request: Request) -> Reply<Option<u64>> {
        self.env.request(self.server, purpose.label(), request, self.env.mono() + TIMEOUT).await
    }
}

impl Lock for FixedAnswerLock {
    type Proof = u64;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<u64> {
        loop {
            match self.ask(Purpose::Acquire, Request::Ticket(ask.name.clone())).await {
                Reply::Done(Some(proof)) => {
                    return Acquired::Granted(Grant::new(proof, Lease::default(), None));
                }
                Reply::Done(None) | Reply::Refused if self.env.mono() + PAUSE < ask.wait_until => {
                    self.env.sleep(PAUSE).await;
                }
                Reply::Done(None) => return Acquired::Refused(Refusal::Held),
                Reply::Refused => return Acquired::Refused(Refusal::Unreachable),
                Reply::Unknown => return Acquired::Unknown,
            }
        }
    }

    async fn extend(&self, _proof: &u64) -> Extended {
        Extended::Until(None)
    }

    async fn release(&self, proof: &u64) -> Released {
        self.ask(Purpose::Release, Request::Return(*proof)).await.released_if(|ticket| ticket.is_some())
    }
}
