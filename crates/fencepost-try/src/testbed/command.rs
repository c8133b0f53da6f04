//! Starts and resets a testbed, and runs the user's commands before and after the work.

use super::connection::Connection;
use super::{CopyState, PreparedData, Role, Subject, Testbed};
use crate::record::{Attempt, RunRecord, ending};
use crate::schedule::Schedule;
use crate::store::usual_server;
use crate::words::shorten;
use fencepost_machine::host::{Host, ProgramCommand, ProgramExit, UncontrolledAction, host_and_port};
use fencepost_model::{Instant, Span};
use fencepost_report::program::obstacles::{Failure, silent_failure};
use fencepost_report::program::troubles::{Problem, Trouble};
use std::io;
use std::sync::Arc;

/// The machines of the programs that are no copies. Those of the copies follow.
const BEFORE_MACHINE: usize = 1;
const AFTER_MACHINE: usize = 2;
const MOCK_MACHINE: usize = 3;
pub(super) const FIRST_COPY_MACHINE: usize = 4;

/// Each variation moves the counters for ids by this much, and the clocks by more than a second.
const ID_SHIFT: u32 = 100;
const CLOCK_SHIFT: Span = Span::from_millis(1_100);
/// The time for which a service that has started is watched for statements that it sends by itself.
const IDLE: Span = Span::from_secs(3);
/// The unit in which event loops count time.
const TIMER_RESOLUTION: Span = Span::from_millis(1);

impl Testbed {
    /// Runs the user's `--before` command, and returns the data that it leaves.
    pub fn prepare(subject: Arc<Subject>, host: Box<dyn Host>) -> io::Result<PreparedData> {
        let source = subject.setup.seal.files.clone();
        if subject.setup.before.is_none() || subject.setup.is_single_use() {
            return Ok(PreparedData::with_files(source));
        }
        let (mut testbed, files) = (Testbed::new(subject, host), source.fresh()?);
        testbed.host.set_files(files.clone());
        testbed.run_before()?;
        testbed.into_prepared(files)
    }

    fn run_before(&mut self) -> io::Result<()> {
        let Some(before) = self.subject.setup.before.clone() else { return Ok(()) };
        self.start_mock()?;
        if let Some(failure) = self.run_command(&before, BEFORE_MACHINE)? {
            return Err(self.error(Failure::Before(failure)));
        }
        self.remove(Role::Mock)?;
        self.take_server_files();
        self.wait(Span::from_millis(1))
    }

    /// Starts the servers with the prepared data and the services one after the other, and prepares a run.
    /// The services of testbeds with different numbers draw different random numbers.
    pub fn start(
        subject: Arc<Subject>,
        host: Box<dyn Host>,
        prepared: &PreparedData,
        schedule: &Schedule,
        number: usize,
    ) -> io::Result<Testbed> {
        let mut testbed = Testbed::new(subject, host);
        testbed.variation = schedule.variation();
        testbed.host.advance(Instant::START + prepared.took);
        testbed.files = prepared.files.clone();
        testbed.host.set_files(testbed.files.fresh()?);
        testbed.load(prepared)?;
        if testbed.subject.setup.is_single_use() {
            testbed.start_stores()?;
            testbed.run_before()?;
        }
        if testbed.subject.is_service() {
            testbed.copies.iter_mut().for_each(|copy| copy.starts = number);
            testbed.start_mock()?;
            (0..testbed.copies.len()).try_for_each(|copy| testbed.start_service(copy))?;
            testbed.learn_background()?;
        }
        testbed.take_server_files();
        testbed.save()?;
        testbed.step_all_clocks(testbed.clock_shift().0 as i64);
        testbed.began = testbed.host.now();
        let RunRecord { troubles, touched, .. } = std::mem::take(&mut testbed.record);
        if !testbed.reset(schedule)? {
            return Err(testbed.error(Failure::NotRestorable));
        }
        (testbed.record.troubles, testbed.record.touched) = (troubles, touched);
        testbed.is_spent = testbed.subject.setup.is_single_use();
        Ok(testbed)
    }

    /// Finds the statements that an idle service repeats, such as those of a poller.
    fn learn_background(&mut self) -> io::Result<()> {
        self.wait(Span::from_secs(1))?;
        self.copies.iter_mut().for_each(|copy| copy.attempt = Some(0));
        self.wait(IDLE)?;
        let counts = self.copies.iter_mut().flat_map(|copy| std::mem::take(&mut copy.counts));
        self.background = counts.filter(|(_, count)| *count > 1).map(|(name, _)| name).collect();
        self.copies.iter_mut().for_each(|copy| copy.attempt = None);
        Ok(())
    }

    fn start_mock(&mut self) -> io::Result<()> {
        let Some(mock) = self.subject.mock.clone() else { return Ok(()) };
        self.launch(Role::Mock, &mock, MOCK_MACHINE)?;
        self.await_listener(Role::Mock)
    }

    /// Prepares a run. Returns false if the testbed cannot be used any more.
    pub fn reset(&mut self, schedule: &Schedule) -> io::Result<bool> {
        let variation = schedule.variation();
        if self.is_spent {
            return Ok(false);
        }
        if !self.subject.is_service() {
            // Runtimes round their timers, so the monotonic clock has to be at the same fraction in each run.
            let now = self.host.now().0;
            self.host.advance(Instant(now.next_multiple_of(TIMER_RESOLUTION.0)));
        }
        self.step_all_clocks(-(self.skipped.0 as i64));
        self.skipped = Span::ZERO;
        if !self.subject.is_service() && !self.subject.setup.is_single_use() {
            self.host.set_files(self.files.fresh()?);
        }
        self.start_mock()?;
        let earlier_shift = self.clock_shift();
        self.variation = variation;
        self.step_all_clocks(self.clock_shift().0 as i64);
        if self.subject.is_service() {
            (0..self.copies.len()).try_for_each(|copy| self.start_service(copy))?;
        } else {
            // No program is left that could notice, so each run can begin at the same time of day.
            self.step_all_clocks(-((self.host.now().since(self.began) + earlier_shift).0 as i64));
        }
        if !self.restore(variation * ID_SHIFT)? {
            return Ok(false);
        }
        self.began = self.host.now();
        let (schedule, wall) = (schedule.clone(), self.wall_time());
        self.record = RunRecord { schedule, is_reached: true, wall, ..RunRecord::default() };
        Ok(true)
    }

    fn clock_shift(&self) -> Span {
        CLOCK_SHIFT.saturating_mul(self.variation.into())
    }

    /// Ends a run: reads the data, runs the user's check, and returns the record.
    pub fn finish(&mut self) -> io::Result<RunRecord> {
        for copy in 0..self.copies.len() {
            self.end_faults(copy)?;
            if !self.subject.is_service() || self.is_working(copy) {
                if let Some(port) = self.ports(copy).first().filter(|_| !self.subject.is_service()) {
                    self.trouble(Role::Copy(copy), Problem::Listens(*port));
                }
                let is_silent = |it: &&Connection| {
                    it.role == Role::Copy(copy)
                        && it.session.is_none()
                        && self.named_server(it.port).is_none()
                };
                let silent = self.connections.values().find(is_silent).map(Connection::address);
                if let Some(address) = silent.filter(|_| self.is_working(copy)) {
                    self.trouble(Role::Copy(copy), Problem::AwaitsGreeting(address));
                }
                if self.programs.get(&Role::Copy(copy)).is_some_and(|it| self.host.only_reads_clock(it.id)) {
                    self.trouble(Role::Copy(copy), Problem::ReadsClock);
                }
                self.keep_last_line(copy);
                self.remove(Role::Copy(copy))?;
            }
            self.remove(Role::Sender(copy))?;
            self.collect_troubles(Role::Copy(copy));
            let starts = if self.subject.is_service() { self.copies[copy].starts } else { 0 };
            self.copies[copy] = CopyState { starts, ..CopyState::default() };
        }
        self.wait(Span::from_millis(1))?;
        (self.record.changes, self.record.servers) = (self.changes()?, self.server_names());
        if let Some(mut after) = self.subject.setup.after.clone() {
            let succeeded = self.record.attempts.iter().filter(|it| Attempt::is_success(it)).count();
            after.environment.push(("FENCEPOST_SUCCEEDED".into(), succeeded.to_string().into()));
            self.record.failed_check = self.run_command(&after, AFTER_MACHINE)?;
        }
        self.check_stores();
        self.check_database();
        self.check_server_files();
        self.record.library = self.library.map(|library| library.preset.to_owned());
        if let Some(shared) = self.data_files.shared(&self.subject.setup) {
            self.report(Role::Copy(0), shared);
        }
        self.record.touched = self.take_touched();
        self.record.troubles.sort();
        self.record.troubles.dedup();
        Ok(std::mem::take(&mut self.record))
    }

    /// Runs a command of the user. Returns `None` on success, or else its last line or the way it ended.
    fn run_command(&mut self, command: &ProgramCommand, machine: usize) -> io::Result<Option<String>> {
        self.launch(Role::Command, command, machine)?;
        let events = std::mem::take(&mut self.record.events);
        let has_ended = self.run_until(self.subject.setup.limit, |it| it.programs[&Role::Command].has_ended);
        self.record.events = events;
        has_ended?;
        self.wait(Span::from_millis(1))?;
        let program = &self.programs[&Role::Command];
        let failure = match self.host.exit_of(program.id) {
            Some(ProgramExit::Code(0)) => None,
            exit => Some(exit.and(program.last_line.clone()).unwrap_or_else(|| silent_failure(ending(exit)))),
        };
        self.remove(Role::Command)?;
        Ok(failure.map(|failure| shorten(&failure, 200)))
    }

    /// The error for a failure, with the first trouble of the run.
    pub(super) fn error(&self, failure: Failure) -> io::Error {
        match self.record.troubles.first() {
            Some(trouble) => Failure::After(Box::new(failure), trouble.clone()).into(),
            None => failure.into(),
        }
    }

    pub(super) fn collect_troubles(&mut self, role: Role) {
        let Some(id) = self.programs.get(&role).map(|program| program.id) else { return };
        for trouble in self.host.take_troubles(id) {
            self.report(role, trouble);
        }
        let footprint = self.host.take_footprint(id);
        self.record.touched.add(&footprint);
        match role {
            // Only the files of a copy that is at work can hold the data of a run.
            Role::Copy(copy) if self.copies[copy].attempt.is_some() => self.data_files.add(copy, footprint),
            Role::Sender(copy) => self.record.touched.drop_local(self.ports(copy)),
            Role::Store(store) => self.check_store_files(store, &footprint),
            _ => {}
        }
    }

    pub(super) fn report(&mut self, role: Role, action: UncontrolledAction) {
        let problem = match action {
            UncontrolledAction::Call(call) => Problem::SystemCall(call.to_owned()),
            UncontrolledAction::Refused(host, port) => {
                let (server, option) = usual_server(port).unwrap_or(("Redis", "redis"));
                Problem::Refused {
                    address: host_and_port(&host, port),
                    port,
                    server: server.into(),
                    option: option.into(),
                }
            }
            UncontrolledAction::UnixSocket(path) => Problem::UnixSocket(path),
            UncontrolledAction::LostOutput => Problem::LostOutput,
            UncontrolledAction::UnknownProcess(process) => Problem::Intruder(process),
            UncontrolledAction::UnknownCommand(command) => Problem::UnknownCommand(command),
            UncontrolledAction::SharedFile(path) => Problem::SharedFile(path),
            UncontrolledAction::ServerFile(path) => Problem::ServerFile(path),
        };
        self.trouble(role, problem);
    }

    /// Records something that could not be seen or controlled.
    pub(super) fn trouble(&mut self, role: Role, problem: Problem) {
        self.record.troubles.push(Trouble::Of(role.actor(), problem));
    }
}
