//! The locks `always` and `never`: a server that grants every acquire, or refuses every one.

use fencepost_lock::{
    AcquireRequest, Acquired, AnyLock, Env, ErasedLock, Extended, Grant, Lease, Lock, Released, Reply, Status,
};
use fencepost_model::{
    Cast, Descriptor, EndReason, Features, LockId, MachineSpec, Mode, OpTag, Plan, ProcessId, Refusal,
    RowChange, Slot, Span, StoreEvent, StoreValue,
};
use fencepost_sim::{
    ClientContext, DeathCause, MessageLabel, Projection, ReplyTo, Server, ServerContext, SimEnv, SimSystem,
    StartKind, TenureChange, WallClocks,
};
use std::any::Any;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

const TIMEOUT: Span = Span::from_millis(500);
const PAUSE: Span = Span::from_millis(40);

/// A lock whose server either grants every acquire or refuses every acquire.
#[derive(Clone, Copy, Debug)]
pub struct FixedAnswer {
    generous: bool,
}

impl FixedAnswer {
    /// The lock `always`, which grants every acquire.
    pub const ALWAYS: FixedAnswer = FixedAnswer { generous: true };
    /// The lock `never`, which refuses every acquire.
    pub const NEVER: FixedAnswer = FixedAnswer { generous: false };
}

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

impl SimSystem for FixedAnswer {
    fn descriptor(&self) -> Descriptor {
        if self.generous {
            DESCRIPTOR
        } else {
            Descriptor { name: "never", about: "a service that gives the lock to nobody", ..DESCRIPTOR }
        }
    }

    fn server(&self, _plan: &Plan, _index: usize) -> Box<dyn Server> {
        Box::new(FixedAnswerServer { generous: self.generous, tickets: 0, out: BTreeMap::new() })
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        ErasedLock::boxed(FixedAnswerLock { env: client.env, desk: client.servers[0] })
    }

    fn projection(&self, _plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        let locks = cast.locks.iter().map(|lock| lock.name.clone()).collect();
        Box::new(FixedAnswerProjection { locks, tickets: BTreeMap::new() })
    }
}

#[derive(Clone)]
enum Request {
    Ticket(Arc<str>),
    Return(u64),
}

struct FixedAnswerServer {
    generous: bool,
    tickets: u64,
    out: BTreeMap<u64, Arc<str>>,
}

impl Server for FixedAnswerServer {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        world.report_up(boot == StartKind::Again);
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let request: Request = *body.downcast().expect("the desk is asked in its own type");
        let answer: Option<u64> = match request {
            Request::Ticket(name) if self.generous => {
                self.tickets += 1;
                let key: Arc<str> = Arc::from(format!("{name}#{}", self.tickets));
                world.report_row(
                    &key,
                    RowChange::Created { value: StoreValue::Integer(self.tickets as i64), lives: None },
                );
                self.out.insert(self.tickets, key);
                Some(self.tickets)
            }
            Request::Ticket(_) => None,
            Request::Return(ticket) => self.out.remove(&ticket).map(|key| {
                world.report_row(&key, RowChange::Removed { reason: EndReason::Released });
                ticket
            }),
        };
        world.reply(&from, answer);
    }

    fn died(&mut self, world: &mut ServerContext<'_>, _death: DeathCause) {
        for (_, key) in std::mem::take(&mut self.out) {
            world.report_row(&key, RowChange::Removed { reason: EndReason::LostInRestart });
        }
    }
}

struct FixedAnswerLock {
    env: SimEnv,
    desk: ProcessId,
}

impl FixedAnswerLock {
    async fn ask(&self, label: MessageLabel, request: Request) -> Reply<Option<u64>> {
        self.env.request(self.desk, label, request, self.env.mono() + TIMEOUT).await
    }
}

impl Lock for FixedAnswerLock {
    type Proof = u64;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<u64> {
        let label = MessageLabel { ask: "acquire", answer: "acquire-reply" };
        loop {
            match self.ask(label, Request::Ticket(ask.name.clone())).await {
                Reply::Done(Some(proof)) => {
                    return Acquired::Granted(Grant {
                        proof,
                        lease: Lease::default(),
                        token: None,
                        slot: Slot(0),
                    });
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
        let label = MessageLabel { ask: "release", answer: "release-reply" };
        match self.ask(label, Request::Return(*proof)).await {
            Reply::Done(Some(_)) => Released::Released,
            Reply::Done(None) => Released::NotHeld,
            Reply::Refused => Released::Unreachable,
            Reply::Unknown => Released::Unknown,
        }
    }

    async fn status(&self, _name: Arc<str>, _proof: Option<&u64>) -> Status {
        Status::Unknown
    }
}

/// Treats every grant that has not been released as a tenure.
struct FixedAnswerProjection {
    locks: Vec<Arc<str>>,
    tickets: BTreeMap<Arc<str>, OpTag>,
}

impl Projection for FixedAnswerProjection {
    fn project(&mut self, event: &StoreEvent, _wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let StoreEvent::Row { node, key, change, tag, .. } = event else { return };
        match (change, tag) {
            (RowChange::Created { .. }, Some(tag)) => {
                let name = key.rsplit_once('#').map_or(&**key, |(name, _)| name);
                let Some(lock) = self.locks.iter().position(|lock| **lock == *name) else { return };
                self.tickets.insert(key.clone(), *tag);
                changes.push(TenureChange::Granted {
                    node: *node,
                    created_by: *tag,
                    lock: LockId(lock as u16),
                    slot: Slot(0),
                    mode: Mode::Exclusive,
                    promised: None,
                    token: None,
                });
            }
            (RowChange::Removed { reason }, _) => {
                if let Some(created_by) = self.tickets.remove(key) {
                    changes.push(TenureChange::Gone { node: *node, created_by, reason: *reason });
                }
            }
            _ => {}
        }
    }
}
