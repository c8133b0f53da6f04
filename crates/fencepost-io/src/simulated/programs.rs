//! The parts that all runs of code on tokio share, whatever their servers are.

use super::client::{Jobs, Remote};
use super::host::{Host, Program};
use super::tcp::Network;
use fencepost_lock::AnyLock;
use fencepost_model::{Fault, Plan, ProcessId, Roster, UnclearReason};
use fencepost_sim::{NotStarted, Server, SimEnv};
use std::rc::Rc;

/// The reason why this build cannot simulate tokio; `None` if it can.
const UNFIT_BUILD: Option<&str> = if !cfg!(all(target_os = "linux", target_env = "gnu")) {
    Some("tokio can be simulated only on Linux with glibc; run the tests there, for example in a container")
} else if !cfg!(all(madsim, tokio_unstable)) {
    Some(
        "this build cannot control tokio's clock and `select!`. Build it with `--cfg madsim --cfg tokio_unstable`, \
         as `.cargo/config.toml` of a lock project does unless RUSTFLAGS is set",
    )
} else {
    None
};

/// The processes on tokio in one run.
pub(super) struct Programs {
    pub network: Rc<Network>,
    /// For each process.
    jobs: Vec<Jobs>,
    has_harsh_io: bool,
    hangs_tasks: bool,
}

impl Programs {
    /// Fails if this build cannot simulate tokio.
    pub fn start(plan: &Plan, roster: &Roster, network: Network) -> Result<Programs, NotStarted> {
        if let Some(reason) = UNFIT_BUILD {
            return Err(NotStarted::new(UnclearReason::NotSimulated(reason.to_owned()), Vec::new()));
        }
        Ok(Programs {
            network: Rc::new(network),
            jobs: roster.processes.iter().map(|_| Jobs::default()).collect(),
            has_harsh_io: plan.rules.harsh_io,
            hangs_tasks: plan.faults.iter().any(|it| matches!(it.what, Fault::Hang { background: true, .. })),
        })
    }

    pub fn host(&self, program: Program) -> Box<dyn Server> {
        Box::new(Host::new(program, self.network.clone(), self.has_harsh_io))
    }

    pub fn client(
        &self,
        process: ProcessId,
        lock: impl Fn() -> Rc<dyn AnyLock> + 'static,
    ) -> Box<dyn Server> {
        self.host(Program::Client(Box::new(lock), self.jobs[process.index()].clone()))
    }

    /// The lock that passes the calls of a workload on to its process.
    pub fn remote(&self, env: SimEnv) -> Remote {
        let jobs = self.jobs[env.process().index()].clone();
        Remote::new(env, jobs)
    }

    pub fn doubt(&self) -> Option<UnclearReason> {
        let reason = "a `hang` cannot stop single tasks of tokio; `pause` the client instead";
        self.hangs_tasks.then(|| UnclearReason::NotSimulated(reason.to_owned()))
    }
}
