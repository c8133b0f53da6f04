//! Hands a server and a client on tokio to the simulator.

use super::client::{Jobs, Remote};
use super::disk::FOLDER;
use super::host::{Host, Program};
use super::tcp::{Network, address_of};
use crate::Cluster;
use fencepost_lock::{AnyLock, ErasedLock, LocalBoxFuture, Lock};
use fencepost_model::{Fault, Plan, ProcessId, UnclearReason};
use fencepost_sim::{ClientContext, FaultOutcome, NotStarted, RealRun, Server, Service};
use std::fmt::Display;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// The port in the address of each server.
const PORT: u16 = 7000;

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

type NewServer = dyn Fn(Cluster, usize) -> LocalBoxFuture<String> + Send + Sync;
type NewLock = dyn Fn(Cluster) -> Rc<dyn AnyLock> + Send + Sync;

/// Makes a lock for fencepost out of a server and a client on tokio.
///
/// `serve` is the main function of the server with an index, which keeps its files in a folder. It must not
/// return. `client` makes the lock in a client process. Both are called on a new runtime at each start of their
/// process, so only the files outlive a crash.
///
/// # Panics
///
/// Panics unless there are 1 to 9 servers.
#[track_caller]
pub fn service<F, E: Display, L: Lock>(
    servers: usize,
    serve: impl Fn(Cluster, usize, PathBuf) -> F + Send + Sync + 'static,
    client: impl Fn(Cluster) -> L + Send + Sync + 'static,
) -> Service
where
    F: Future<Output = Result<(), E>> + 'static,
{
    let new_server: Arc<NewServer> = Arc::new(move |cluster, index| {
        let main = serve(cluster, index, FOLDER.into());
        Box::pin(async move {
            let error = main.await.err().map(|error| format!(" an error: {error}"));
            format!("its main function returned{}", error.unwrap_or_default())
        })
    });
    let new_lock: Arc<NewLock> = Arc::new(move |cluster| ErasedLock::boxed(client(cluster)));
    Service::on_tokio(
        servers,
        Box::new(move |setup, roster| {
            if let Some(reason) = UNFIT_BUILD {
                return Err(NotStarted::new(UnclearReason::NotSimulated(reason.to_owned()), Vec::new()));
            }
            let servers = setup.servers.iter().map(|server| SocketAddr::new(address_of(*server), PORT));
            Ok(Box::new(Run {
                new_server: new_server.clone(),
                new_lock: new_lock.clone(),
                cluster: Cluster { servers: servers.collect(), ttl: Duration::from_nanos(setup.ttl.0) },
                plan: setup.plan.clone(),
                network: Rc::new(Network::of(roster, &setup.plan)),
                jobs: roster.processes.iter().map(|_| Jobs::default()).collect(),
            }))
        }),
    )
}

struct Run {
    new_server: Arc<NewServer>,
    new_lock: Arc<NewLock>,
    cluster: Cluster,
    plan: Arc<Plan>,
    network: Rc<Network>,
    /// For each process.
    jobs: Vec<Jobs>,
}

impl RealRun for Run {
    fn program(&self, process: ProcessId) -> Box<dyn Server> {
        let (cluster, index) = (self.cluster.clone(), process.index());
        let (server, lock) = (self.new_server.clone(), self.new_lock.clone());
        let program = match index < cluster.servers.len() {
            true => Program::Server(Box::new(move || server(cluster.clone(), index))),
            false => Program::Client(Box::new(move || lock(cluster.clone())), self.jobs[index].clone()),
        };
        Box::new(Host::new(program, self.network.clone(), self.plan.rules.harsh_io))
    }

    fn lock(&self, ClientContext { env, .. }: ClientContext) -> Rc<dyn AnyLock> {
        let jobs = self.jobs[env.process().index()].clone();
        ErasedLock::boxed(Remote::new(env, jobs))
    }

    fn doubt(&self, _: &[FaultOutcome]) -> Option<UnclearReason> {
        let hangs = self.plan.faults.iter().any(|it| matches!(it.what, Fault::Hang { background: true, .. }));
        let reason = "a `hang` cannot stop single tasks of tokio; `pause` the client instead";
        hangs.then(|| UnclearReason::NotSimulated(reason.to_owned()))
    }
}
