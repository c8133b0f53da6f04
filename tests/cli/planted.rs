//! A `fencepost` binary with deliberately misbehaving locks, built as a lock's author would build it. Some of
//! them crash or hang their process.

mod on_store;

use fencepost::lock::{
    AcquireRequest, Acquired, AnyLock, Env, ErasedLock, Extended, Grant, Lease, Lock, Released,
};
use fencepost::model::{Descriptor, Plan, Roster, Span};
use fencepost::sim::{ClientContext, NoProjection, Projection, Server, SimEnv, SimSystem};
use fencepost_catalogue::EnabledDefects;
use fencepost_catalogue::redis::{self, RedisLock, RedisSettings};
use std::future::pending;
use std::hint::{black_box, spin_loop};
use std::process::ExitCode;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};

static CALLS: AtomicU64 = AtomicU64::new(1);

/// The bug planted in a test lock. It affects one acquire in four; the others succeed without contacting a
/// server.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Planted {
    Nothing,
    Panics,
    Spins,
    Floods,
    NeverReturns,
    /// Blocks its thread forever.
    Hangs,
    /// Recurses until the stack overflows.
    Overflows,
    /// Ends the process with exit code 0, as if all were well.
    Exits,
    /// Asks for more memory than any machine has.
    Allocates,
    CallsTokio,
    StartsThread,
    Sleeps,
    /// Waits for a time that depends on earlier runs.
    Fickle,
    /// Panics outside the code under test, as a bug in fencepost would.
    LacksProjection,
}

impl SimSystem for Planted {
    fn descriptor(&self) -> Descriptor {
        Descriptor { name: "planted", about: "no lock, and code that misbehaves", ..Descriptor::EMPTY }
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        unreachable!("case {}: there is no server {index}", plan.case)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        ErasedLock::boxed(PlantedLock { planted: *self, env: client.env })
    }

    fn projection(&self, _plan: &Plan, _roster: &Roster) -> Box<dyn Projection> {
        assert!(*self != Planted::LacksProjection, "planted");
        Box::new(NoProjection)
    }
}

struct PlantedLock {
    planted: Planted,
    env: SimEnv,
}

/// Uses more stack with each call, and cannot be compiled to a loop.
fn deeper(depth: u64) -> u64 {
    let frame = black_box([depth; 64]);
    if depth == 0 { 0 } else { deeper(depth + 1) + frame[depth as usize % 64] }
}

impl Lock for PlantedLock {
    type Proof = ();

    async fn acquire(&self, _ask: AcquireRequest) -> Acquired<()> {
        self.env.sleep(Span::from_millis(1)).await;
        if self.env.random().is_multiple_of(4) {
            match self.planted {
                Planted::Nothing | Planted::LacksProjection => {}
                Planted::Fickle => self.env.sleep(Span(CALLS.fetch_add(1, Ordering::Relaxed))).await,
                Planted::Panics => panic!("planted"),
                Planted::Spins => while self.env.mono() == self.env.mono() {},
                Planted::Floods => loop {
                    self.env.sleep(Span(1)).await;
                },
                Planted::NeverReturns => pending().await,
                Planted::Hangs => loop {
                    spin_loop();
                },
                Planted::Overflows => drop(black_box(deeper(1)).to_string()),
                Planted::Exits => std::process::exit(0),
                Planted::Allocates => drop(black_box(Vec::<u8>::with_capacity(1 << 60))),
                Planted::CallsTokio => drop(tokio::spawn(async {})),
                Planted::StartsThread => drop(std::thread::Builder::new().spawn(|| {})),
                #[expect(clippy::disallowed_methods, reason = "this is the planted bug")]
                Planted::Sleeps => std::thread::sleep(std::time::Duration::from_secs(3600)),
            }
        }
        Acquired::Granted(Grant::new((), Lease::default(), None))
    }

    async fn extend(&self, _proof: &()) -> Extended {
        Extended::Until(None)
    }

    async fn release(&self, _proof: &()) -> Released {
        Released::Released
    }
}

/// A Redis lock under development. With `MINE=worse` its release deletes the key of any owner, but
/// its data sheet stays the same.
fn mine() -> impl SimSystem {
    let is_worse = std::env::var_os("MINE").is_some_and(|version| version == "worse");
    redis::system(move |env, store, settings: RedisSettings| {
        let defects =
            EnabledDefects::named(redis::DESCRIPTOR.defects, &["release-no-owner-check".to_owned()]);
        let settings = if is_worse { settings.with(defects) } else { settings };
        RedisLock::new(env, store, settings)
    })
}

fn main() -> ExitCode {
    if std::env::var_os("ON_STORE").is_some() {
        return fencepost::run_cli(on_store::with_locks(fencepost::catalogue()));
    }
    let planted = [
        ("nothing", Planted::Nothing),
        ("panics", Planted::Panics),
        ("spins", Planted::Spins),
        ("floods", Planted::Floods),
        ("never-returns", Planted::NeverReturns),
        ("hangs", Planted::Hangs),
        ("overflows", Planted::Overflows),
        ("exits", Planted::Exits),
        ("allocates", Planted::Allocates),
        ("calls-tokio", Planted::CallsTokio),
        ("starts-thread", Planted::StartsThread),
        ("sleeps", Planted::Sleeps),
        ("fickle", Planted::Fickle),
        ("no-projection", Planted::LacksProjection),
    ];
    let locks = planted
        .into_iter()
        .fold(fencepost::catalogue(), |catalogue, (name, planted)| catalogue.with(name, planted));
    fencepost::run_cli(locks.with("mine", mine()))
}
