//! Modes: `tokio`; `handlers`, a `sim::Service`; and `bare`, the same declared self-contained, as the shipped locks are.
//! Every run is judged.

#[path = "../../protocol.rs"]
mod protocol;

use fencepost_io::net;
use fencepost_lock::*;
use fencepost_model::{Descriptor, LockId, LockKind, Mode, Plan, ProcessId, Roster, Span, WorkloadSpec};
use fencepost_sim::*;
use fencepost_sweep::{Catalogue, SeedRunner};
use protocol::{Case, Client, LEASE, PATIENCE, RELEASE, count_message, decide};
use std::{any::Any, rc::Rc, time::Duration};

fn span(time: Duration) -> Span {
    Span(time.as_nanos() as u64)
}

enum Majority {
    Tokio(Box<Client>),
    Handlers(SimEnv, Vec<ProcessId>),
}

impl Majority {
    async fn ask(&self, label: MessageLabel, request: u64) -> bool {
        let (env, servers) = match self {
            Majority::Tokio(client) => return client.ask(request).await,
            Majority::Handlers(env, servers) => (env, servers),
        };
        let deadline = env.mono() + span(PATIENCE);
        let answers =
            join_all(servers.iter().map(|server| env.request(*server, label, request, deadline))).await;
        answers.iter().inspect(|_| count_message()).filter(|it| **it == Reply::Done(true)).count() >= 2
    }
}

impl Lock for Majority {
    type Proof = u64;

    async fn acquire(&self, _: AcquireRequest) -> Acquired<u64> {
        let (id, now) = match self {
            Majority::Tokio(_) => {
                (fencepost_io::attempt_id(), fencepost_io::mono(tokio::time::Instant::now()))
            }
            Majority::Handlers(env, _) => (env.random(), env.mono()),
        };
        assert!(self.ask(MessageLabel::ACQUIRE, id >> 1).await);
        Acquired::Granted(Grant::until(now + span(LEASE * 9 / 10), id >> 1))
    }

    async fn extend(&self, _: &u64) -> Extended {
        Extended::Unknown
    }

    async fn release(&self, id: &u64) -> Released {
        assert!(self.ask(MessageLabel::RELEASE, id | RELEASE).await);
        Released::Released
    }
}

struct Voter(Option<(u64, fencepost_model::Mono)>);

impl Server for Voter {
    fn start(&mut self, _: &mut ServerContext<'_>, _: StartKind) {}

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        count_message();
        let now = world.mono();
        world.reply(&from, decide(&mut self.0, *body.downcast().unwrap(), now, now + span(LEASE)));
    }

    fn died(&mut self, _: &mut ServerContext<'_>, _: DeathCause) {}
}

struct SelfContained(Service);

impl SimSystem for SelfContained {
    fn is_self_contained(&self) -> bool {
        true
    }
    fn descriptor(&self) -> Descriptor {
        self.0.descriptor()
    }
    fn kind(&self) -> LockKind {
        self.0.kind()
    }
    fn server(&self, _: &Plan, _: usize) -> Box<dyn Server> {
        Box::new(Voter(None))
    }
    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        self.0.lock(client)
    }
    fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection> {
        self.0.projection(plan, roster)
    }
}

/// The turns of the four clients. The fifth is the probe, which ends every run.
struct Turns(Case);

impl Workload<SimEnv> for Turns {
    fn spec(&self) -> WorkloadSpec {
        WorkloadSpec { name: "register", about: "fixed turns" }
    }

    fn is_self_contained(&self) -> bool {
        true
    }

    fn owner(&self, owner: Owner<SimEnv>) -> LocalBoxFuture<()> {
        let (case, began) = (self.0, owner.env().mono());
        Box::pin(async move {
            for turn in 0..case.turns {
                let (at, hold) = case.turn(owner.env().process().0 % protocol::CLIENTS, turn);
                owner.env().sleep_until(began + span(at)).await;
                let Ok(guard) = owner.acquire(LockId(0), Mode::Exclusive).await else { panic!("refused") };
                owner.env().sleep(span(hold)).await;
                guard.release().await;
            }
        })
    }
}

const SCENARIO: &str = "title = 'Turns'\nlock = 'mine'\nlength = '30s'\nsettings = { ttl = '10s' }\n\
    [clients]\ncount = 4\n[network]\nlatency = { min = '1ms', max = '10ms' }";

fn main() {
    protocol::measure(|mode, case| {
        let handlers =
            Service::new(3, |_, _| Voter(None), |env, it| Majority::Handlers(env, it.servers.clone()));
        let on_tokio = fencepost_io::service(
            3,
            |cluster, index, _| protocol::serve(cluster.servers[index]),
            move |cluster| Majority::Tokio(Box::new(Client::new(cluster.servers.try_into().unwrap(), case))),
        );
        let catalogue = Catalogue::new().with_workload(Turns(case));
        let catalogue = Box::leak(Box::new(match mode {
            "tokio" => catalogue.with("mine", on_tokio),
            "handlers" => catalogue.with("mine", handlers),
            _ => catalogue.with("mine", SelfContained(handlers)),
        }));
        let scenario =
            fencepost_scenario::parse("turns", "turns.toml", SCENARIO, &catalogue.vocabulary()).unwrap();
        let mut runner = SeedRunner::new(catalogue, Box::leak(Box::new(scenario)).plans("mine"));
        move |seed| drop(runner.run(seed, RunOptions::default()).unwrap())
    });
}
