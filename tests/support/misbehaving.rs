//! Locks whose code misbehaves in client `c1`. For other clients every acquire succeeds locally.

use super::Echo;
use super::script::machine_of;
use fencepost_catalogue::trivial;
use fencepost_lock::{
    AcquireRequest, Acquired, AnyLock, Env, ErasedLock, Extended, Lock, Released, Reply, Status,
};
use fencepost_model::{Cast, Descriptor, Plan, ProcessId, Refusal, Span};
use fencepost_sim::{ClientContext, MessageLabel, Projection, Server, SimEnv, SimSystem};
use std::future::{pending, poll_fn};
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;

/// How an acquire misbehaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misbehaviour {
    Panics,
    /// Panics in a spawned task.
    PanicsInTask,
    /// Reads the clock until it changes, which it never does.
    SpinsOnClock,
    /// Reads the clock like `SpinsOnClock`, with a value on its stack whose destructor calls the
    /// environment.
    SpinsWithGuard,
    /// Wakes itself up without using the environment.
    WakesItself,
    /// Sends message after message.
    Floods,
    NeverReturns,
    /// Sends a request that makes the server panic.
    BreaksServer,
}

/// A system whose lock misbehaves in this way.
pub struct MisbehavingSystem(pub Misbehaviour);

impl SimSystem for MisbehavingSystem {
    fn descriptor(&self) -> Descriptor {
        Descriptor { name: "naughty", ..Echo.descriptor() }
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        Echo.server(plan, index)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let machine = client.plan.machines.get(machine_of(&client.env));
        if machine.is_some_and(|machine| machine.name == "c1") {
            ErasedLock::boxed(MisbehavingLock { how: self.0, env: client.env, server: client.servers[0] })
        } else {
            trivial::none().lock(client)
        }
    }

    fn projection(&self, plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Echo.projection(plan, cast)
    }
}

struct MisbehavingLock {
    how: Misbehaviour,
    env: SimEnv,
    server: ProcessId,
}

impl MisbehavingLock {
    async fn ask(&self, what: &str) -> Reply<String> {
        let label = MessageLabel { ask: "acquire", answer: "acquire-reply" };
        let deadline = self.env.mono() + Span::from_millis(100);
        self.env.request(self.server, label, what.to_owned(), deadline).await
    }

    fn spin(&self) {
        let began = self.env.mono();
        while self.env.mono() == began {}
    }
}

/// Spawns a task when it is dropped, as the clean-up of a sound lock does.
struct SpawnOnDrop(SimEnv);

impl Drop for SpawnOnDrop {
    fn drop(&mut self) {
        self.0.spawn(async {});
    }
}

impl Lock for MisbehavingLock {
    type Proof = ();

    async fn acquire(&self, _ask: AcquireRequest) -> Acquired<()> {
        match self.how {
            Misbehaviour::Panics => panic!("no idea"),
            Misbehaviour::PanicsInTask => {
                self.env.spawn(async { panic!("no idea, later") });
                self.env.sleep(Span::from_millis(10)).await;
            }
            Misbehaviour::SpinsOnClock => self.spin(),
            Misbehaviour::SpinsWithGuard => {
                let _guard = SpawnOnDrop(self.env.clone());
                self.spin();
            }
            Misbehaviour::WakesItself => {
                poll_fn::<(), _>(|context| {
                    context.waker().wake_by_ref();
                    Poll::Pending
                })
                .await;
            }
            Misbehaviour::Floods => loop {
                self.ask("more").await;
            },
            Misbehaviour::NeverReturns => pending::<()>().await,
            Misbehaviour::BreaksServer => {
                self.ask("panic").await;
            }
        }
        Acquired::Refused(Refusal::Held)
    }

    async fn extend(&self, _proof: &()) -> Extended {
        Extended::NotHeld
    }

    async fn release(&self, _proof: &()) -> Released {
        Released::NotHeld
    }

    async fn status(&self, _name: Arc<str>, _proof: Option<&()>) -> Status {
        Status::Unknown
    }
}
