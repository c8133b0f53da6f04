//! Servers and services that stay up in one virtual time, while one run after the other takes place.
//!
//! The testbed carries every message. It can hold a copy at a statement, and it records what each statement
//! did. It knows no lock, and decides nothing: [`crate::search`] does that.

mod command;
mod connection;
mod copy;
mod faults;
mod key_names;
mod keys;
mod leap;
mod lock_servers;
mod login;
mod network;
mod numbered;
mod own_database;
mod own_links;
mod own_port;
mod owners;
mod polls;
mod role;
mod server;
mod servers;
mod services;
mod session;
mod session_state;
mod set_up;
mod spinning;
mod steps;
mod stores;
mod subject;
mod turns;
mod work;

pub use copy::Gate;
pub use key_names::KeyNames;
pub use servers::PreparedData;
pub use session::Served;
pub use subject::{Certificates, Logins, Subject, Work};

use crate::footprint::DataFiles;
use crate::library::LockLibrary;
use crate::output_lines::{LineMeaning, is_message};
use crate::program_output::{self, ProgramOutput};
use crate::record::{Happening, MAX_EVENTS, RunEvent, RunRecord};
use crate::store::ServerKind;
use connection::Connection;
use copy::{CopyState, Hold};
use fencepost_findings::obstacles::Failure;
use fencepost_findings::troubles::Problem;
use fencepost_machine::files::{FileSource, Files};
use fencepost_machine::host::{Host, ProgramCommand, ProgramId, Woken};
use fencepost_machine::runtimes;
use fencepost_model::{Instant, Span};
use fencepost_wire::Request;
use polls::Polls;
use role::{Owner, Role};
use server::Server;
use session_state::SessionState;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

/// The longest time by which a timer fires late in [`Testbed::doze`].
const NAP: Span = Span::from_secs(3);

pub struct Testbed {
    subject: Arc<Subject>,
    host: Box<dyn Host>,
    servers: Vec<Server>,
    programs: BTreeMap<Role, Program>,
    copies: Vec<CopyState>,
    connections: BTreeMap<usize, Connection>,
    /// Messages by their time of arrival, then in the order in which they were sent.
    messages: BTreeMap<(Instant, usize), (usize, Message)>,
    /// The last number that a message, a request or a connection got.
    numbered: usize,
    polls: Polls,
    /// The copy whose process serves all requests; `None` if each copy serves its own.
    only_process: Option<usize>,
    /// The service that is starting, whose statements belong to no attempt.
    starting: Option<Role>,
    /// The local ports for which the stub has answered before the first run, and those on which `--before` listens.
    stubbed_ports: BTreeSet<u16>,
    own_ports: BTreeSet<u16>,
    session_state: SessionState,
    /// The tables that the last run has written while it changed the schema, and whether the saved data have all that.
    set_up_tables: BTreeSet<String>,
    has_kept_set_up: bool,
    /// The record of the current run.
    pub record: RunRecord,
    /// The host's time at the start of the run.
    began: Instant,
    /// The time that this run has skipped by setting all wall clocks forward.
    skipped: Span,
    /// The time until which timers wait, and the program whose timers do not; `None` if none wait.
    dozing: Option<(Instant, Role)>,
    /// The time until which the timers of programs wait after a leap, so that the servers answer first.
    waking: Instant,
    /// Whether the copies never end. Then all their lines are recorded, and an idle Redis wakes up seldom.
    pub has_workers: bool,
    variation: u32,
    /// Whether a fault has done something that [`Testbed::reset`] cannot undo.
    is_spent: bool,
    /// Whether the start is over, and the data of the servers have been saved.
    is_saved: bool,
    /// A server whose wall clock is off, and its distance from the true time in nanoseconds.
    server_clock_error: Option<(usize, i64)>,
    /// The shapes of the keys that are known to be locks.
    lock_keys: BTreeSet<String>,
    /// The servers that a silent network hides; empty for all.
    silenced: Vec<usize>,
    /// Whether new connections are refused, also those of programs that start later.
    is_refusing: bool,
    /// Whether the run counts and lists its numbered places.
    counts_places: bool,
    /// The lock library that was recognised by its scripts, which a program may send only once.
    library: Option<LockLibrary>,
    /// Gives each run of a job its files. Services keep theirs as long as they keep their memory.
    files: FileSource,
    /// The files of this run, and the same with the own folders of each copy.
    shared_files: Files,
    own_files: Vec<Files>,
    data_files: DataFiles,
    /// The temporary folder of each store of the user.
    store_folders: Vec<tempfile::TempDir>,
}

struct Program {
    id: ProgramId,
    output: ProgramOutput,
    last_line: Option<String>,
    has_ended: bool,
    /// The owner of the answer or request that has just woken it; `None` if something else has.
    woken_for: Option<Owner>,
    /// The latest owner that it was woken for.
    worked_for: Option<Owner>,
    /// The host's time at which it last sent something.
    sent_at: Instant,
}

enum Message {
    Request(Request, Option<Owner>),
    Hangup,
    /// A reminder to look whether the program's own server listens.
    Check,
    Reply(connection::Reply),
}

/// The source of the next event. The order of the variants breaks ties between simultaneous events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Source {
    Message((Instant, usize)),
    Server(usize),
    Program(Role),
}

impl Testbed {
    fn new(subject: Arc<Subject>, mut host: Box<dyn Host>) -> Testbed {
        host.stop_on(subject.setup.stop.clone());
        Testbed {
            copies: subject.setup.copies.iter().map(|_| CopyState::default()).collect(),
            only_process: subject.prelude.as_ref().map(|_| 0),
            subject,
            host,
            servers: Vec::new(),
            programs: BTreeMap::new(),
            connections: BTreeMap::new(),
            messages: BTreeMap::new(),
            numbered: 0,
            polls: Polls::default(),
            starting: None,
            stubbed_ports: BTreeSet::new(),
            own_ports: BTreeSet::new(),
            session_state: SessionState::default(),
            set_up_tables: BTreeSet::new(),
            has_kept_set_up: false,
            shared_files: Files::default(),
            own_files: Vec::new(),
            record: RunRecord::default(),
            began: Instant::START,
            skipped: Span::ZERO,
            dozing: None,
            waking: Instant::START,
            has_workers: false,
            variation: 0,
            is_spent: false,
            is_saved: false,
            server_clock_error: None,
            lock_keys: BTreeSet::new(),
            silenced: Vec::new(),
            is_refusing: false,
            counts_places: false,
            library: None,
            files: FileSource::default(),
            data_files: DataFiles::default(),
            store_folders: Vec::new(),
        }
    }

    /// The time since the start of the run.
    pub fn now(&self) -> Instant {
        self.in_run(self.host.now())
    }

    fn in_run(&self, at: Instant) -> Instant {
        Instant(at.since(self.began).0) + self.skipped
    }

    /// Lets everything run until `is_done` holds, for at most `longest`. Returns whether it holds.
    pub fn run_until(
        &mut self,
        longest: Span,
        mut is_done: impl FnMut(&Testbed) -> bool,
    ) -> io::Result<bool> {
        let end = self.host.now() + longest;
        self.host.restrict_to(Woken::Any);
        loop {
            if self.subject.setup.stop.is_raised() {
                return Err(io::ErrorKind::Interrupted.into());
            }
            let outputs = self.programs.values_mut().map(|program| &mut program.output);
            if !program_output::settle(&mut *self.host, outputs)? {
                return Err(Failure::Restless.into());
            }
            if self.collect()? {
                continue;
            }
            if is_done(self) {
                return Ok(true);
            }
            if self.is_overfull() {
                return Ok(false);
            }
            let Some((at, source)) = self.next().filter(|(at, _)| *at <= end) else {
                self.host.advance(end);
                return Ok(false);
            };
            self.host.advance(at);
            let woken = self.fire(source)?;
            self.host.restrict_to(woken);
        }
    }

    /// Says how often the copies usually send each statement. In this run, further ones count as polls.
    pub fn expect_counts(&mut self, usual: &BTreeMap<String, u32>) {
        self.copies.iter_mut().for_each(|copy| copy.spinning.usual.clone_from(usual));
    }

    /// Whether the run has so many events that time does not go on any more.
    pub fn is_overfull(&self) -> bool {
        self.record.events.len() > MAX_EVENTS
    }

    /// Lets everything run for this long.
    pub fn wait(&mut self, time: Span) -> io::Result<()> {
        self.run_until(time, |_| false).map(drop)
    }

    /// Lets time pass while only this copy matters. The timers of everything else fire late and seldom, because
    /// idle servers and services wake up many times a second.
    pub fn doze(&mut self, time: Span, awake: usize) -> io::Result<()> {
        let end = self.host.now() + time;
        while self.host.now() < end && !self.is_overfull() {
            let nap = end.since(self.host.now()).min(NAP);
            self.dozing = Some((self.host.now() + nap, Role::Copy(awake)));
            let waited = self.wait(nap);
            self.dozing = None;
            waited?;
        }
        Ok(())
    }

    /// Lets time pass without running anything, by setting all wall clocks forward.
    pub fn skip(&mut self, time: Span) {
        debug_assert!(!self.subject.setup.is_real_time, "real time cannot be skipped");
        self.step_all_clocks(time.0 as i64);
        self.skipped += time;
    }

    /// Sets all wall clocks back by the time that the last run has skipped.
    fn end_skipping(&mut self) {
        self.step_all_clocks(-(self.skipped.0 as i64));
        self.skipped = Span::ZERO;
    }

    fn step_all_clocks(&mut self, nanos: i64) {
        self.host.step_all_clocks(nanos);
        self.servers.iter_mut().for_each(|server| server.process.follow_all_clocks(nanos));
    }

    /// The next event and its time; `None` if no event is left.
    fn next(&self) -> Option<(Instant, Source)> {
        let messages = self.messages.iter().map(|(key, (connection, message))| {
            (key.0.max(self.blocked_until(*connection, message)), Source::Message(*key))
        });
        let dozing = self.dozing.filter(|_| !self.subject.setup.is_real_time);
        let dozing_until =
            |role| dozing.filter(|(_, awake)| Some(*awake) != role).map_or(Instant::START, |it| it.0);
        let servers = self.servers.iter().enumerate().filter_map(|(index, server)| {
            let due = server.process.next_deadline(&*self.host)?.max(dozing_until(None));
            Some((
                if server.kind == ServerKind::Redis { self.redis_wakes(due) } else { due },
                Source::Server(index),
            ))
        });
        let programs = self.programs.iter().filter_map(|(role, program)| {
            let earliest = self.paused_until(*role).max(dozing_until(Some(*role))).max(self.waking);
            Some((self.host.next_deadline(program.id)?.max(earliest), Source::Program(*role)))
        });
        messages.chain(servers).chain(programs).min()
    }

    /// The time until which the timers of a program and the answers for it wait.
    fn paused_until(&self, role: Role) -> Instant {
        let copies = self
            .copies
            .iter()
            .enumerate()
            .filter(|(copy, it)| it.paused.unwrap_or(Role::Copy(*copy)) == role);
        let session = (role == Role::Session && self.session_state.is_waiting).then_some(Instant::NEVER);
        copies.map(|(_, it)| it.paused_until).chain(session).max().unwrap_or(Instant::START)
    }

    fn fire(&mut self, source: Source) -> io::Result<Woken> {
        match source {
            Source::Message(key) if self.counts_places && self.hold_at_reply(key) => Ok(Woken::Servers),
            Source::Message(key) => {
                let (connection, message) = self.messages.remove(&key).expect("the next event is queued");
                self.deliver(connection, message)
            }
            Source::Server(server) => {
                self.servers[server].process.expire(&mut *self.host).map(|()| Woken::Servers)
            }
            Source::Program(role) => {
                let program = self.programs[&role].id;
                self.wake(role, None);
                self.host.expire(program).map(|()| Woken::Only(program))
            }
        }
    }

    /// Takes in what the programs and servers have done. Returns whether one of them can go on at once.
    fn collect(&mut self) -> io::Result<bool> {
        let mut can_continue = false;
        let programs: Vec<_> = self.programs.iter().map(|(role, program)| (*role, program.id)).collect();
        for (role, id) in programs {
            if self.host.has_run(id) {
                can_continue |= self.collect_requests(role, id)?;
                self.collect_output(role);
                self.collect_answers(role)?;
                match role {
                    Role::Copy(copy) => self.hold_at_send(copy),
                    Role::Command if !self.is_saved => self.note_own_ports(),
                    _ => {}
                }
            }
        }
        self.collect_database_answers()?;
        Ok(self.collect_replies()? | can_continue)
    }

    fn collect_output(&mut self, role: Role) {
        let Some(program) = self.programs.get_mut(&role) else { return };
        program.has_ended = self.host.exit_of(program.id).is_some();
        let lines = if program.has_ended { program.output.take_all() } else { program.output.take() };
        let last = lines.iter().rfind(|line| is_message(line) && !line.starts_with(runtimes::JAVA_NOTE));
        program.last_line = last.cloned().or(program.last_line.take());
        let own = if let Role::Copy(copy) = role { Some(copy) } else { None };
        let owner = program.woken_for.or(program.worked_for.filter(|_| own.is_none()));
        let Some(copy) = owner.map(|it| it.copy).filter(|_| role.is_worker() || own.is_some()).or(own) else {
            return;
        };
        let patterns = &self.subject.setup.lines;
        if std::mem::take(&mut program.output.is_truncated)
            && (patterns.has_effect() || patterns.has_inside())
        {
            self.trouble(role, Problem::LostOutput);
        }
        for line in lines {
            self.copies[copy].printed_at = Some(self.now());
            match self.subject.setup.lines.meaning(&line) {
                LineMeaning::Effect { job } => self.note(copy, Happening::Printed { line, job }),
                LineMeaning::Inside => self.note(copy, Happening::Entered { line }),
                LineMeaning::Outside => self.note(copy, Happening::Left { line }),
                _ if self.has_workers && is_message(&line) => self.note(copy, Happening::Logged { line }),
                _ => {}
            }
        }
    }

    /// Starts a program in this role, in place of any earlier one. `machine` selects its random numbers.
    fn launch(&mut self, role: Role, command: &ProgramCommand, machine: usize) -> io::Result<()> {
        self.remove(role)?;
        let mut command = command.clone();
        command.environment.extend(self.subject.certificates.variables());
        let started = self.host.start_open(&command, machine)?;
        self.host.refuse(started.program, self.is_refusing)?;
        let output = ProgramOutput::new(started.output, started.errors);
        let (id, sent_at) = (started.program, self.host.now());
        let program = Program {
            id,
            output,
            last_line: None,
            has_ended: false,
            woken_for: None,
            worked_for: None,
            sent_at,
        };
        self.programs.insert(role, program);
        Ok(())
    }

    /// Ends the program in this role, with all its connections.
    fn remove(&mut self, role: Role) -> io::Result<()> {
        self.collect_troubles(role);
        self.disconnect(|connection| connection.role == role);
        self.programs.remove(&role).map_or(Ok(()), |program| self.host.forget(program.id))
    }

    fn copy_of(&self, role: Role) -> Option<&CopyState> {
        match role {
            Role::Copy(copy) => Some(&self.copies[copy]),
            _ => None,
        }
    }

    /// Adds an event to the copy's latest attempt, if it has one.
    fn note(&mut self, copy: usize, what: Happening) {
        if let Some(attempt) = self.copies[copy].attempt {
            self.record.events.push(RunEvent { at: self.now(), attempt, what });
        }
    }

    fn number(&mut self) -> usize {
        self.numbered += 1;
        self.numbered
    }
}
