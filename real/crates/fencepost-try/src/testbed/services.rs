//! Starts the services and the workers beside them.

use super::command::FIRST_COPY_MACHINE;
use super::{Role, Testbed};
use crate::record::ending;
use crate::words::shorten;
use fencepost_findings::activity::Activity;
use fencepost_findings::obstacles::Failure;
use fencepost_findings::troubles::Problem;
use fencepost_machine::host::ProgramCommand;
use fencepost_model::{Instant, Span};
use std::io;
use std::net::SocketAddr;

/// The virtual time within which a service has to listen on a port.
const STARTUP: Span = Span::from_secs(120);
/// The time that a service gets to finish its start, once it listens.
const SETTLING: Span = Span::from_millis(500);
/// The time for which programs that have started are watched for statements that they send by themselves, without and
/// with workers.
const IDLE: [Span; 2] = [Span::from_secs(3), Span::from_secs(21)];
/// The watch goes on for this long, up to this many times, as long as the services send statements of a new kind.
const CALMING: Span = Span::from_secs(10);
const MAX_CALMING: usize = 6;
/// The least time for which a request and its jobs have to be silent, to count as finished.
const QUIET: [Span; 2] = [Testbed::LEAST_QUIET, Span::from_secs(5)];
/// The starts of one copy get this many different machines, and so different random numbers.
pub(super) const MACHINES_PER_COPY: usize = 4;
/// The machines of the workers begin here, above those of the stores.
const FIRST_WORKER_MACHINE: usize = 200;

impl Testbed {
    /// The shortest [`Testbed::quiet_time`].
    pub const LEAST_QUIET: Span = Span::from_secs(1);

    /// Starts all services and workers. They load at the same time, but each reaches its servers only once the one before
    /// it listens, because a start may create tables.
    pub(super) fn start_application(&mut self) -> io::Result<()> {
        let _starting = self.subject.setup.activities.begin(Activity::Start);
        let copies = 0..self.only_process.map_or(self.copies.len(), |only| only + 1);
        for copy in copies.clone() {
            self.launch_copy(copy)?;
            (self.copies[copy].paused_until, self.copies[copy].silent_until) =
                (Instant::NEVER, Instant::NEVER);
        }
        for copy in copies {
            (self.copies[copy].paused_until, self.copies[copy].silent_until) =
                (Instant::START, Instant::START);
            self.start_service(copy, false)?;
        }
        for (index, (command, copy)) in self.subject.setup.beside().into_iter().enumerate() {
            self.launch_with_folders(Role::Worker(index), copy, &command, FIRST_WORKER_MACHINE + index)?;
        }
        self.watch_idle_programs()?;
        match self.workers().find(|role| self.programs[role].has_ended) {
            Some(role) => {
                self.collect_troubles(role);
                let program = &self.programs[&role];
                let line = program.last_line.as_ref().map(|it| shorten(it, 200));
                Err(self.error(Failure::WorkerEnded(ending(self.host.exit_of(program.id)), line)))
            }
            None => Ok(()),
        }
    }

    pub(super) fn workers(&self) -> impl Iterator<Item = Role> + use<> {
        Vec::from_iter(self.programs.keys().copied().filter(|role| role.is_worker())).into_iter()
    }

    /// Finds the statements that idle programs send, such as those of a poller.
    fn watch_idle_programs(&mut self) -> io::Result<()> {
        let has_workers = usize::from(self.workers().count() > 0);
        self.wait(QUIET[has_workers])?;
        self.polls.start_watching();
        self.wait(IDLE[has_workers])?;
        // A service may spread the first turns of its scheduled tasks over some time.
        let mut known = 0;
        for _ in 0..MAX_CALMING {
            if std::mem::replace(&mut known, self.polls.watched_by_services()) == known {
                break;
            }
            self.wait(CALMING)?;
        }
        let now = self.host.now();
        let waiting = self.connections.values().flat_map(|connection| {
            let steps = connection.unanswered.values().filter(|it| now.since(it.since) > SETTLING);
            steps.map(|open| (connection.role, open.step.statement.name.clone()))
        });
        self.polls.stop_watching(waiting);
        Ok(())
    }

    /// The time for which a request and its jobs have to be silent, as long as their own times are not known.
    pub fn quiet_time(&self) -> Span {
        let has_workers = usize::from(self.workers().count() > 0);
        self.polls.longest_period(IDLE[has_workers]).max(QUIET[has_workers])
    }

    /// Reports a request whose jobs do not come to an end.
    pub fn report_busy_jobs(&mut self) {
        self.is_spent = true;
        self.trouble(Role::Worker(0), Problem::NeverQuiet);
    }

    /// Starts a service again if it has ended, and waits until it listens.
    pub(super) fn revive(&mut self, copy: usize) -> io::Result<()> {
        if self.process(copy) != Role::Copy(copy) || !self.listeners(Role::Copy(copy)).is_empty() {
            return Ok(());
        }
        let _starting = self.subject.setup.activities.begin(Activity::Start);
        self.start_service(copy, true)
    }

    fn start_service(&mut self, copy: usize, launches: bool) -> io::Result<()> {
        let attempt = self.copies[copy].attempt.take();
        self.starting = Some(Role::Copy(copy));
        if launches {
            self.launch_copy(copy)?;
        }
        self.await_listener(Role::Copy(copy))?;
        self.wait(SETTLING)?;
        self.collect_troubles(Role::Copy(copy));
        (self.copies[copy].attempt, self.starting) = (attempt, None);
        Ok(())
    }

    pub(super) fn launch_copy(&mut self, copy: usize) -> io::Result<()> {
        let (command, machine) = (self.subject.setup.copies[copy].clone(), self.next_machine(copy));
        self.launch_with_folders(Role::Copy(copy), Some(copy), &command, machine)?;
        self.host.step_clock(self.programs[&Role::Copy(copy)].id, self.copies[copy].clock_error);
        Ok(())
    }

    /// Starts a program with the own folders of this copy.
    fn launch_with_folders(
        &mut self,
        role: Role,
        copy: Option<usize>,
        command: &ProgramCommand,
        machine: usize,
    ) -> io::Result<()> {
        let Some(files) = copy.and_then(|copy| self.own_files.get(copy)) else {
            return self.launch(role, command, machine);
        };
        self.host.set_files(files.clone());
        let launched = self.launch(role, command, machine);
        self.host.set_files(self.shared_files.clone());
        launched
    }

    /// Gives the programs that start from now on files without changes.
    pub(super) fn renew_files(&mut self) -> io::Result<()> {
        let (shared, folders) = (self.files.fresh()?, &self.subject.setup.own_folders);
        let copies = if folders.is_empty() { 0 } else { self.copies.len() };
        let own = |_| shared.with_own(self.files.fresh()?, folders)?.ok_or(Failure::NoOwnFolders.into());
        self.own_files = (0..copies).map(own).collect::<io::Result<_>>()?;
        self.host.set_files(shared.clone());
        self.shared_files = shared;
        Ok(())
    }

    pub(super) fn next_machine(&mut self, copy: usize) -> usize {
        let start =
            self.variation as usize * MACHINES_PER_COPY + self.copies[copy].starts % MACHINES_PER_COPY;
        self.copies[copy].starts += 1;
        FIRST_COPY_MACHINE + copy + self.copies.len() * start
    }

    pub(super) fn await_listener(&mut self, role: Role) -> io::Result<()> {
        self.run_until(STARTUP, |it| it.programs[&role].has_ended || !it.listeners(role).is_empty())?;
        if !self.listeners(role).is_empty() {
            return Ok(());
        }
        self.collect_troubles(role);
        let program = &self.programs[&role];
        let copy = if let Role::Copy(copy) = role { Some(copy) } else { None };
        let (ending, line) =
            (ending(self.host.exit_of(program.id)), program.last_line.as_ref().map(|it| shorten(it, 200)));
        Err(self.error(Failure::NoListener { actor: role.actor(), copy, ending, limit: STARTUP, line }))
    }

    pub(super) fn listeners(&self, role: Role) -> Vec<(u16, SocketAddr)> {
        let program = self.programs.get(&role).filter(|program| !program.has_ended);
        program.map(|program| self.host.listeners(program.id)).unwrap_or_default()
    }

    /// The ports on which a copy listens, as it sees them.
    pub fn ports(&self, copy: usize) -> Vec<u16> {
        self.listeners(self.process(copy)).into_iter().map(|(port, _)| port).collect()
    }

    /// The service that the program in this role means by this port, and its real address; `None` if it means none.
    pub(super) fn service_at(&self, role: Role, port: u16) -> Option<(Role, SocketAddr)> {
        let service = match role {
            Role::Sender(copy) => self.process(copy),
            Role::Worker(_) if self.named_server(port).is_none() => self.process(0),
            Role::Session => self.process(0),
            Role::Copy(_) | Role::Command if !self.is_saved => role,
            _ => return None,
        };
        self.listeners(service)
            .into_iter()
            .find(|(own, _)| *own == port)
            .map(|(_, address)| (service, address))
    }
}
