//! The workload of `heap_loop.rs` in the simulator: the same clients, lock server, holds, retries
//! and latencies.

use fencepost_catalogue::catalogue;
use fencepost_lock::{LocalBoxFuture, ObservedEnv, Owner, Workload};
use fencepost_model::{LockId, Mode, Plan, Span, WorkloadSpec};
use fencepost_sim::{RunOptions, SimSystem, run};

/// A workload whose owners take the lock, hold it and release it until the time is over.
struct HoldOnly;

impl<E: ObservedEnv> Workload<E> for HoldOnly {
    fn spec(&self) -> WorkloadSpec {
        WorkloadSpec { name: "hold-only", about: "take, hold, give back" }
    }

    fn is_self_contained(&self) -> bool {
        true
    }

    fn owner(&self, owner: Owner<E>) -> LocalBoxFuture<()> {
        Box::pin(async move {
            while owner.may_begin() {
                if let Ok(guard) = owner.acquire(LockId(0), Mode::Exclusive).await {
                    fencepost_lock::Env::sleep(owner.env(), Span::from_millis(2)).await;
                    guard.release().await;
                }
            }
        })
    }
}

/// A run in which clients contend for one lock, ready to start.
pub struct Contention {
    plan: Plan,
    catalogue: fencepost_sweep::Catalogue,
}

impl Contention {
    /// Prepares a run with this many clients and virtual seconds.
    pub fn new(clients: usize, seconds: u64) -> Contention {
        let text = format!(
            r#"
            title = "the baseline's workload"
            length = "{seconds}s"
            clients = {{ count = {clients} }}
            network = {{ latency = {{ min = "500us", max = "2ms" }} }}
            workload = {{ use = "hold-only", lock = "key", patience = "300ms" }}
            budget = {{ steps = 1000000000, bytes = 1000000000 }}
            [variant.redis]
            lock = "redis"
            settings = {{ ttl = "1s", retry-min = "5ms", retry-max = "5ms" }}
            "#
        );
        let catalogue = catalogue().with_workload(HoldOnly);
        let plan = super::parse("contention", &text, &catalogue).plan("redis", 0);
        Contention { plan, catalogue }
    }

    /// Runs the benchmark and returns the number of delivered messages.
    pub fn run(&self, judge: bool) -> u64 {
        let system: &dyn SimSystem = self.catalogue.system("redis").expect("the Redis lock is built in");
        let options = RunOptions { judge, ..RunOptions::default() };
        run(&self.plan, system, &HoldOnly, options).messages
    }
}
