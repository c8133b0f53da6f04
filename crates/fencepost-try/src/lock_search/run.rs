//! Runs all instances ("copies") of the program under test once, together with their store.
//!
//! Virtual time stands still while any program works. When all of them wait, the earliest message
//! is delivered or the earliest deadline expires. At the same instant, messages come first, then
//! the store, then the copies in their order.

mod injection;
mod network;

use crate::fault::PlacedFault;
use crate::footprint::{DataFiles, Touched, server_file};
use crate::lock_search::log::{CommandIndex, LogEntry, NextAction, Observation};
use crate::lock_search::majority;
use crate::lock_search::program_copy::{CopyConnection, ProgramConnection, ProgramCopy};
use crate::output_lines::LineMeaning;
use crate::program_output::{self, MAX_OUTPUT_BYTES};
use crate::setup::Setup;
use crate::store::value::{LoggedValue, StoreKey};
use crate::store::{self, KeyReader, KeyWatch, ServerKind, TestServer, has_large_reply};
use fencepost_machine::host::{Host, ProgramCommand, ProgramExit, UncontrolledAction, Woken};
use fencepost_machine::runtimes;
use fencepost_model::{Instant, Span};
use std::collections::{BTreeMap, BTreeSet};
use std::io;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StopReason {
    Complete,
    OutOfTime,
    /// The time limit was reached while a program did nothing but read the clock in a loop.
    EndlessLoop,
    /// A program worked or printed for too long without waiting.
    Busy,
    /// All programs wait, and no event is left that could wake one.
    Deadlock,
}

#[derive(Clone, Debug)]
pub struct RunOutcome {
    /// The commands, replies, printed lines and faults of the run, in order.
    pub log: Vec<LogEntry>,
    pub end: StopReason,
    pub ended_at: Instant,
    /// The number of copies of the program that ran.
    pub copies: usize,
    /// All Redis keys with their values at the end of the run.
    pub data: BTreeMap<StoreKey, LoggedValue>,
    /// Program behaviour that fencepost could not control, such as TLS, each with the index of the program
    /// instance.
    pub troubles: Vec<(usize, UncontrolledAction)>,
    /// The last line that the user's check printed, if it failed; otherwise `None`.
    pub failed_check: Option<String>,
    /// The most connections that one copy of the program has opened.
    pub connections: usize,
    pub touched: Touched,
}

enum Message {
    Request {
        via: CopyConnection,
        command: CommandIndex,
        bytes: Vec<u8>,
    },
    Hangup {
        via: CopyConnection,
    },
    Reply {
        via: CopyConnection,
        /// The reply's data; `None` if the store has closed the connection instead.
        bytes: Option<Vec<u8>>,
        /// The injection point at which a fault delayed the reply, if any.
        delayed_at: Option<u64>,
    },
    /// Starts a fault that was postponed until a reply had been delivered.
    StartOf(PlacedFault, NextAction),
    /// Ends a fault whose duration has elapsed.
    EndOf(PlacedFault),
}

struct Server {
    process: Box<dyn TestServer>,
    keys: KeyWatch,
}

impl Server {
    fn reader<'a>(&'a mut self, host: &'a mut dyn Host) -> KeyReader<'a> {
        KeyReader { store: &mut *self.process, host, watch: &mut self.keys, others: Vec::new() }
    }
}

struct Run<'a> {
    setup: &'a Setup,
    host: Box<dyn Host>,
    servers: Vec<Server>,
    copies: Vec<ProgramCopy>,
    /// Messages by their time of arrival, then in the order in which they were sent.
    messages: BTreeMap<(Instant, u64), Message>,
    sent: u64,
    commands: usize,
    log: Vec<LogEntry>,
    /// The faults that have not been injected yet.
    faults: Vec<PlacedFault>,
    databases: BTreeSet<u32>,
    deadline: Instant,
    /// The program copy whose next command the store answers with an error.
    failing: Option<usize>,
}

/// Runs the programs once, with these faults.
///
/// Fails if a program cannot be started or the store breaks down. Everything that the programs do
/// is part of the outcome.
pub fn run(setup: &Setup, mut host: Box<dyn Host>, faults: &[PlacedFault]) -> io::Result<RunOutcome> {
    host.stop_on(setup.stop.clone());
    host.set_files(setup.seal.files.fresh()?);
    let start =
        |server| Ok(Server { process: store::start(setup, server, &mut *host)?, keys: KeyWatch::default() });
    let servers = (0..setup.servers.len()).map(start).collect::<io::Result<_>>()?;
    let mut run = Run {
        setup,
        host,
        servers,
        copies: Vec::new(),
        messages: BTreeMap::new(),
        sent: 0,
        commands: 0,
        log: Vec::new(),
        faults: Vec::new(),
        databases: BTreeSet::from([0]),
        deadline: Instant::START,
        failing: None,
    };
    if let Some(before) = &setup.before
        && let Some(failure) = run.run_user_command(before)?
    {
        return Err(io::Error::other(format!("the command that prepares the data failed: {failure}")));
    }
    run.start_programs(&setup.copies)?;
    let start = run.host.now();
    run.faults = faults.to_vec();
    (0..run.copies.len()).for_each(|copy| run.arm_next_fault(copy));
    let end = run.run_until_stop()?;
    run.finish(start, end)
}

impl Run<'_> {
    /// Starts these programs, and forgets the connections, messages and faults of any that ran before.
    fn start_programs(&mut self, commands: &[ProgramCommand]) -> io::Result<()> {
        self.disconnect(|_| true);
        (self.faults, self.failing) = (Vec::new(), None);
        self.copies.clear();
        self.messages.clear();
        self.deadline = Instant(self.host.now().0 + self.setup.limit.0);
        for (copy, mut command) in commands.iter().cloned().enumerate() {
            let delay = self.setup.stagger.saturating_mul(copy as u64);
            if delay > Span::ZERO {
                command.start_after(delay);
                self.deadline += self.setup.stagger;
            }
            self.copies.push(ProgramCopy::new(self.host.start(&command, &self.setup.ports())?));
        }
        Ok(())
    }

    /// Runs the user's `--before` or `--after` command against the run's store. Returns `None` on success, or
    /// else its last line of output or its exit status.
    fn run_user_command(&mut self, command: &ProgramCommand) -> io::Result<Option<String>> {
        self.start_programs(std::slice::from_ref(command))?;
        let (from, end) = (self.log.len(), self.run_until_stop()?);
        let printed = self.log[from..].iter().rev().find_map(|entry| match &entry.what {
            Observation::Printed { line, .. } if !line.is_empty() => Some(line.clone()),
            _ => None,
        });
        let ended = self.copies[0].ended;
        self.log.truncate(from);
        let is_right = end == StopReason::Complete && ended == Some(ProgramExit::Code(0));
        let how = ended.map_or_else(|| "it did not end".to_owned(), |ended| ended.to_string());
        Ok((!is_right).then(|| printed.unwrap_or(how)))
    }

    fn run_until_stop(&mut self) -> io::Result<StopReason> {
        loop {
            if self.setup.stop.is_raised() {
                return Err(io::ErrorKind::Interrupted.into());
            }
            if !self.settle()? {
                return Ok(StopReason::Busy);
            }
            self.collect_late_answers();
            if self.collect()? {
                continue;
            }
            let is_over = self.copies.iter().all(|copy| copy.ended.is_some());
            if is_over && !self.messages.values().any(|message| matches!(message, Message::Request { .. })) {
                return Ok(StopReason::Complete);
            }
            let Some((at, who)) = self.next() else { return Ok(StopReason::Deadlock) };
            if at > self.deadline {
                let mut copies = self.copies.iter();
                let is_loop = copies.any(|copy| self.host.only_reads_clock(copy.program));
                return Ok(if is_loop { StopReason::EndlessLoop } else { StopReason::OutOfTime });
            }
            self.host.advance(at);
            let faults = self.faults.len();
            let woken = self.fire(who)?;
            // Wait only for the programs that the event may have woken, unless a fault was injected, which
            // may affect any of them.
            if self.faults.len() == faults {
                self.host.restrict_to(woken);
            }
        }
    }

    fn fire(&mut self, next: EventSource) -> io::Result<Woken> {
        match next {
            EventSource::Message => {
                let (_, message) = self.messages.pop_first().expect("the next event is a queued message");
                let woken = match message {
                    Message::Request { .. } => Woken::Servers,
                    Message::Reply { via, .. } => Woken::Only(self.copies[via.copy].program),
                    _ => Woken::Any,
                };
                self.deliver(message).map(|()| woken)
            }
            EventSource::Server(server) => {
                self.servers[server].process.expire(&mut *self.host).map(|()| Woken::Servers)
            }
            EventSource::Copy(copy) => {
                let program = self.copies[copy].program;
                self.host.expire(program).map(|()| Woken::Only(program))
            }
        }
    }

    /// Lets all programs work until they wait. Returns false if one of them works for too long.
    fn settle(&mut self) -> io::Result<bool> {
        program_output::settle(&mut *self.host, self.copies.iter_mut().map(|copy| &mut copy.output))
    }

    /// The next event and its time; `None` if no event is left.
    fn next(&self) -> Option<(Instant, EventSource)> {
        let message = self.messages.keys().next().map(|(at, _)| (*at, EventSource::Message));
        let servers = self.servers.iter().enumerate().filter_map(|(index, server)| {
            Some((server.process.next_deadline(&*self.host)?, EventSource::Server(index)))
        });
        let running = self.copies.iter().enumerate().filter(|(_, copy)| copy.ended.is_none());
        let copies = running.filter_map(|(index, copy)| {
            let at = self.host.next_deadline(copy.program)?;
            Some((at.max(copy.paused_until), EventSource::Copy(index)))
        });
        message.into_iter().chain(servers).chain(copies).min()
    }

    fn send(&mut self, after: Span, message: Message) {
        self.sent += 1;
        self.messages.insert((Instant(self.host.now().0 + after.0), self.sent), message);
    }

    fn record(&mut self, what: Observation) {
        self.log.push(LogEntry { at: self.host.now(), what });
    }

    /// Records what the program copies and servers have done. Returns whether a copy can continue at once.
    fn collect(&mut self) -> io::Result<bool> {
        let mut can_continue = false;
        for copy in 0..self.copies.len() {
            let program = self.copies[copy].program;
            if !self.host.has_run(program) {
                continue;
            }
            can_continue |= self.collect_requests(copy)?;
            for line in self.copies[copy].output.take() {
                self.printed(copy, line);
            }
            can_continue |= self.inject_if_held(copy)?;
            let ended = self.host.exit_of(program);
            if let Some(how) = ended.filter(|_| self.copies[copy].ended.is_none()) {
                self.copies[copy].ended = Some(how);
                for line in self.copies[copy].output.take_all() {
                    self.printed(copy, line);
                }
                self.record(Observation::Ended { copy, how });
            }
        }
        for server in 0..self.servers.len() {
            let received = self.servers[server].process.receive(&mut *self.host)?;
            can_continue |= has_large_reply(&received);
            self.schedule_replies(server, received);
        }
        Ok(can_continue)
    }

    /// Logs a printed line. Once the program has printed too much, only lines that match the user's patterns
    /// are kept.
    fn printed(&mut self, copy: usize, line: String) {
        self.copies[copy].printed += line.len() + 1;
        let meaning = self.setup.lines.meaning(&line);
        let is_kept = meaning != LineMeaning::Nothing || self.copies[copy].printed < MAX_OUTPUT_BYTES;
        if is_kept && !line.starts_with(runtimes::JAVA_NOTE) {
            self.record(Observation::Printed { copy, line, meaning });
        }
    }

    fn deliver(&mut self, message: Message) -> io::Result<()> {
        match message {
            Message::Request { via, command, bytes } => self.execute(via, command, &bytes),
            Message::Hangup { via } => {
                self.hang_up(via);
                Ok(())
            }
            Message::Reply { via, bytes, delayed_at } => self.answer(via, bytes, delayed_at),
            Message::StartOf(planned, next_action) => self.inject(planned, &[], next_action),
            Message::EndOf(planned) => self.end_fault(planned),
        }
    }

    fn troubles(&self) -> Vec<(usize, UncontrolledAction)> {
        let mut troubles = Vec::new();
        for (index, copy) in self.copies.iter().enumerate() {
            let is_encrypted = copy.connections.iter().any(ProgramConnection::is_encrypted);
            troubles.extend(is_encrypted.then_some((index, UncontrolledAction::Tls)));
            let is_truncated =
                copy.output.is_truncated && (self.setup.lines.has_effect() || self.setup.lines.has_inside());
            troubles.extend(is_truncated.then_some((index, UncontrolledAction::LostOutput)));
            troubles.extend(self.host.troubles(copy.program).into_iter().map(|trouble| (index, trouble)));
        }
        let missing = self
            .servers
            .iter()
            .flat_map(|server| server.process.missing_features())
            .map(UncontrolledAction::UnknownCommand);
        troubles.extend(missing.map(|trouble| (0, trouble)));
        troubles
    }

    /// Kills the remaining programs, reads the store, and runs the user's check.
    fn finish(mut self, start: Instant, end: StopReason) -> io::Result<RunOutcome> {
        let ended_at = Instant(self.host.now().since(start).0);
        let connections = self.copies.iter().map(|copy| copy.connections.len()).max().unwrap_or(0);
        let succeeded = self.copies.iter().filter(|copy| copy.ended == Some(ProgramExit::Code(0))).count();
        for copy in self.copies.iter().filter(|copy| copy.ended.is_none()) {
            self.host.kill(copy.program);
        }
        let (mut data, mut failed_check) = (BTreeMap::new(), None);
        let (mut troubles, mut touched, mut data_files) =
            (self.troubles(), Touched::default(), DataFiles::default());
        for (index, copy) in self.copies.iter().enumerate() {
            let footprint = self.host.take_footprint(copy.program);
            touched.add(&footprint);
            data_files.add(index, footprint);
        }
        let of_servers =
            store::take_changed_files(self.servers.iter().map(|it| &*it.process), &mut *self.host);
        touched.add(&of_servers);
        touched.drop_local(self.setup.ports());
        let shared = data_files.shared(self.setup).or_else(|| server_file(&of_servers, self.setup));
        // The user's own check sees the files of the run.
        troubles.extend(shared.filter(|_| self.setup.after.is_none()).map(|it| (0, it)));
        if end != StopReason::Busy {
            self.settle()?;
            data = self.data()?;
            if let Some(mut after) = self.setup.after.clone() {
                after.environment.push(("FENCEPOST_SUCCEEDED".into(), succeeded.to_string().into()));
                failed_check = self.run_user_command(&after)?;
            }
        }
        self.log.iter_mut().for_each(|entry| entry.rebase_times(start));
        majority::combine(&mut self.log);
        let copies = self.setup.copies.len();
        Ok(RunOutcome {
            end,
            ended_at,
            copies,
            data,
            troubles,
            failed_check,
            connections,
            touched,
            log: self.log,
        })
    }

    /// Reads all keys of all Redis servers.
    fn data(&mut self) -> io::Result<BTreeMap<StoreKey, LoggedValue>> {
        let mut data = BTreeMap::new();
        let servers = self.servers.iter_mut().zip(&self.setup.servers);
        for (server, _) in servers.filter(|(_, (kind, _))| *kind == ServerKind::Redis) {
            for database in &self.databases {
                for change in server.reader(&mut *self.host).all(*database)? {
                    data.extend(change.after.map(|value| (change.key, value)));
                }
            }
        }
        Ok(data)
    }
}

/// The source of the next event. The order of the variants breaks ties between simultaneous events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum EventSource {
    Message,
    Server(usize),
    Copy(usize),
}

impl RunOutcome {
    /// The time of the first fault; `None` if there was none.
    pub fn fault_at(&self) -> Option<Instant> {
        self.first(|what| matches!(what, Observation::FaultInjected { .. }))
    }

    /// The time of the first observation of some kind; `None` if there was none.
    pub fn first(&self, is_wanted: impl Fn(&Observation) -> bool) -> Option<Instant> {
        self.log.iter().find(|entry| is_wanted(&entry.what)).map(|entry| entry.at)
    }

    /// How a copy of the program ended; `None` if it was still running.
    pub fn ended(&self, copy: usize) -> Option<ProgramExit> {
        self.log.iter().find_map(|entry| match entry.what {
            Observation::Ended { copy: of, how } if of == copy => Some(how),
            _ => None,
        })
    }
}
