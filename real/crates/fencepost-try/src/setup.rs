//! The programs and servers of a run.

use crate::database::DatabaseRoute;
use crate::output_lines::LinePatterns;
use crate::seal::Seal;
use crate::store::{Replication, ServerKind};
use fencepost_findings::activity::Activities;
use fencepost_machine::host::{Host, ProgramCommand};
use fencepost_machine::in_virtual_time;
use fencepost_machine::real_time::RealTimeHost;
use fencepost_model::Span;
use fencepost_model::StopFlag;
use std::io;
use std::path::PathBuf;

/// The default limit on the virtual time of a fault-free run.
pub const USUAL_LIMIT: Span = Span::from_secs(300);

#[derive(Clone, Debug)]
pub struct Setup {
    /// The command for each competing process. Usually all run the same program.
    pub copies: Vec<ProgramCommand>,
    /// Each copy of the program starts this much later than the one before it.
    pub stagger: Span,
    /// The servers to start, each with the port on which programs expect it. The first is a Redis.
    pub servers: Vec<(ServerKind, u16)>,
    /// Whether the model of Redis stands in for `redis-server`.
    pub uses_model: bool,
    /// The replica of the first server; `None` if it has none.
    pub replication: Option<Replication>,
    /// The virtual time after which the programs are killed.
    pub limit: Span,
    /// Whether the programs run in real time, and are not traced.
    pub is_real_time: bool,
    /// Whether a copy that asks for its lock a second time counts as finished.
    pub ends_loops: bool,
    /// The user's own databases, which programs write to.
    pub databases: Vec<DatabaseRoute>,
    /// The shell commands that start further stores of the user.
    pub stores: Vec<String>,
    /// The programs that run beside each copy of a service, and those that run once beside all copies.
    pub workers: Vec<ProgramCommand>,
    pub schedulers: Vec<ProgramCommand>,
    /// The absolute paths of the folders of which each copy has its own.
    pub own_folders: Vec<PathBuf>,
    /// Prepares the data before the run.
    pub before: Option<ProgramCommand>,
    /// Checks the data after the run. An exit code other than 0 means that they are wrong.
    pub after: Option<ProgramCommand>,
    pub lines: LinePatterns,
    /// The number of copies that may be in the critical section at once; `None` for a mutex.
    pub permits: Option<usize>,
    pub seal: Seal,
    /// Patterns for the files that copies may share without making the result unclear.
    pub ignored_files: Vec<String>,
    /// Raising this flag aborts the run with [`std::io::ErrorKind::Interrupted`].
    pub stop: StopFlag,
    pub activities: Activities,
}

impl Setup {
    /// A setup with these programs and one `redis-server` on the default port.
    pub fn new(copies: Vec<ProgramCommand>) -> Setup {
        Setup {
            copies,
            stagger: Span::ZERO,
            servers: vec![(ServerKind::Redis, 6379)],
            uses_model: false,
            replication: None,
            limit: USUAL_LIMIT,
            is_real_time: false,
            ends_loops: false,
            databases: Vec::new(),
            stores: Vec::new(),
            workers: Vec::new(),
            schedulers: Vec::new(),
            own_folders: Vec::new(),
            before: None,
            after: None,
            lines: LinePatterns::default(),
            permits: None,
            seal: Seal::default(),
            ignored_files: Vec::new(),
            stop: StopFlag::new(),
            activities: Activities::default(),
        }
    }

    /// All programs beside the services, each with the copy to which it belongs.
    pub(crate) fn beside(&self) -> Vec<(ProgramCommand, Option<usize>)> {
        let workers = (0..self.copies.len())
            .flat_map(|copy| self.workers.iter().map(move |it| (it.clone(), Some(copy))));
        workers.chain(self.schedulers.iter().map(|it| (it.clone(), None))).collect()
    }

    /// Creates the host of a testbed.
    pub fn host(&self) -> io::Result<Box<dyn Host>> {
        match self.is_real_time {
            true => Ok(Box::new(RealTimeHost::new(self.stop.clone(), self.servers[0].1))),
            false => in_virtual_time(),
        }
    }

    /// Whether one of fencepost's servers has data that it cannot read.
    pub fn has_opaque_server(&self) -> bool {
        self.servers.iter().any(|(kind, _)| kind.is_opaque())
    }

    /// Whether time or data cannot be restored. Each run then gets new servers, and `--before` runs again.
    pub fn is_single_use(&self) -> bool {
        self.is_real_time || self.has_opaque_server() || !self.stores.is_empty() || !self.databases.is_empty()
    }

    /// All ports to which programs may connect, starting with the first Redis server's.
    pub fn ports(&self) -> Vec<u16> {
        let servers = self.servers.iter().map(|(_, port)| *port);
        let replicas = self.replication.iter().flat_map(Replication::ports);
        servers.chain(replicas).chain(self.databases.iter().map(|database| database.port)).collect()
    }

    /// The user's own database on this port; `None` if one of fencepost's servers answers there.
    pub(crate) fn database_at(&self, port: u16) -> Option<&DatabaseRoute> {
        self.databases.iter().find(|database| database.port == port)
    }

    /// The index of the server on this port; `None` for the user's own database.
    pub(crate) fn server_at(&self, port: u16) -> Option<usize> {
        // An unlisted port is that of a replica or a sentinel, which count as part of the first server.
        let server = self.servers.iter().position(|(_, of)| *of == port).unwrap_or(0);
        self.database_at(port).is_none().then_some(server)
    }

    pub(crate) fn kind_at(&self, port: u16) -> ServerKind {
        self.server_at(port).map_or(ServerKind::Postgres, |server| self.servers[server].0)
    }
}
