//! Hands a server and a client on tokio to the simulator.

use super::disk::FOLDER;
use super::host::Program;
use super::programs::Programs;
use super::tcp::{Network, address_of};
use crate::Cluster;
use fencepost_lock::{AnyLock, ErasedLock, LocalBoxFuture, Lock};
use fencepost_model::{ProcessId, UnclearReason};
use fencepost_sim::{ClientContext, FaultOutcome, RealRun, Server, Service};
use std::fmt::Display;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// The port in the address of each server.
const PORT: u16 = 7000;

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
            let servers = setup.servers.iter().map(|server| SocketAddr::new(address_of(*server), PORT));
            Ok(Box::new(Run {
                new_server: new_server.clone(),
                new_lock: new_lock.clone(),
                cluster: Cluster { servers: servers.collect(), ttl: Duration::from_nanos(setup.ttl.0) },
                programs: Programs::start(&setup.plan, roster, Network::of(roster, &setup.plan))?,
            }))
        }),
    )
}

struct Run {
    new_server: Arc<NewServer>,
    new_lock: Arc<NewLock>,
    cluster: Cluster,
    programs: Programs,
}

impl RealRun for Run {
    fn program(&self, process: ProcessId) -> Box<dyn Server> {
        let (cluster, index) = (self.cluster.clone(), process.index());
        let (server, lock) = (self.new_server.clone(), self.new_lock.clone());
        match index < cluster.servers.len() {
            true => self.programs.host(Program::Server(Box::new(move || server(cluster.clone(), index)))),
            false => self.programs.client(process, move || lock(cluster.clone())),
        }
    }

    fn lock(&self, ClientContext { env, .. }: ClientContext) -> Rc<dyn AnyLock> {
        ErasedLock::boxed(self.programs.remote(env))
    }

    fn doubt(&self, _: &[FaultOutcome]) -> Option<UnclearReason> {
        self.programs.doubt()
    }
}
