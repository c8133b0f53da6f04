//! Starts and resets a testbed, and runs the user's commands before and after the work.

use super::connection::Connection;
use super::{PreparedData, Role, Subject, Testbed};
use crate::record::{Attempt, RunRecord, ending};
use crate::schedule::Schedule;
use crate::store::usual_server;
use crate::words::shorten;
use fencepost_findings::activity::Activity;
use fencepost_findings::obstacles::{Failure, silent_failure};
use fencepost_findings::troubles::{Problem, Trouble};
use fencepost_machine::host::{Host, ProgramCommand, ProgramExit, UncontrolledAction, host_and_port};
use fencepost_model::{Instant, Span};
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
/// The unit in which event loops count time.
const TIMER_RESOLUTION: Span = Span::from_millis(1);

impl Testbed {
    /// Runs the user's `--before` command, and returns the data that it leaves.
    pub fn prepare(subject: Arc<Subject>, host: Box<dyn Host>) -> io::Result<PreparedData> {
        let source = subject.setup.seal.files.clone();
        if subject.setup.before.is_none() || subject.setup.is_single_use() {
            return Ok(PreparedData::with_files(source));
        }
        let mut testbed = Testbed::new(subject.clone(), host);
        loop {
            let (files, is_repeat) = (source.fresh()?, !testbed.own_ports.is_empty());
            testbed.host.set_files(files.clone());
            let result = testbed.run_before();
            // If the stub has answered for a server that started late, the command has to run again.
            let own = std::mem::take(&mut testbed.own_ports);
            if is_repeat || own.is_disjoint(&testbed.stubbed_ports) {
                return result.and_then(|()| testbed.into_prepared(files));
            }
            // A thread can trace for only one testbed at a time.
            drop(testbed);
            testbed = Testbed::new(subject.clone(), subject.setup.host()?);
            testbed.own_ports = own;
        }
    }

    fn run_before(&mut self) -> io::Result<()> {
        let Some(before) = self.subject.setup.before.clone() else { return Ok(()) };
        let _running = self.subject.setup.activities.begin(Activity::Before);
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
        testbed.renew_files()?;
        let starting = testbed.subject.setup.activities.begin(Activity::Servers);
        testbed.load(prepared)?;
        drop(starting);
        if testbed.subject.setup.is_single_use() {
            testbed.start_stores()?;
            testbed.run_before()?;
        }
        if testbed.subject.is_service() {
            testbed.copies.iter_mut().for_each(|copy| copy.starts = number);
            testbed.start_mock()?;
            testbed.start_application()?;
            for exchange in testbed.subject.prelude.clone().iter().flat_map(|all| all.iter()) {
                testbed.serve_again(exchange)?;
            }
        }
        testbed.take_server_files();
        testbed.save()?;
        if testbed.subject.keeps_set_up() {
            testbed.warm_up()?;
        }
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

    fn start_mock(&mut self) -> io::Result<()> {
        let Some(mock) = self.subject.mock.clone() else { return Ok(()) };
        self.launch(Role::Mock, &mock, MOCK_MACHINE)?;
        self.await_listener(Role::Mock)
    }

    /// Gives the same services other work from the next run on.
    pub fn set_subject(&mut self, subject: Arc<Subject>) {
        self.subject = subject;
    }

    /// Prepares a run. Returns false if the testbed cannot be used any more.
    pub fn reset(&mut self, schedule: &Schedule) -> io::Result<bool> {
        let variation = schedule.variation();
        if self.is_spent || !self.keep_set_up()? {
            return Ok(false);
        }
        if !self.subject.is_service() {
            // Runtimes round their timers, so the monotonic clock has to be at the same fraction in each run.
            let now = self.host.now().0;
            self.host.advance(Instant(now.next_multiple_of(TIMER_RESOLUTION.0)));
        }
        self.end_skipping();
        if !self.subject.is_service() && !self.subject.setup.is_single_use() {
            self.renew_files()?;
        }
        self.start_mock()?;
        let earlier_shift = self.clock_shift();
        self.variation = variation;
        self.step_all_clocks(self.clock_shift().0 as i64);
        if self.subject.is_service() {
            (0..self.copies.len()).try_for_each(|copy| self.revive(copy))?;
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
                self.is_spent |= self.subject.prelude.is_some();
                self.remove(self.process(copy))?;
            }
            self.remove(Role::Sender(copy))?;
            self.collect_troubles(Role::Copy(copy));
            self.forget_attempt(copy);
        }
        self.only_process = self.subject.prelude.as_ref().map(|_| 0);
        self.wait(Span::from_millis(1))?;
        (self.record.changes, self.record.servers) = (self.changes()?, self.server_names());
        if let Some(mut after) = self.subject.setup.after.clone() {
            let succeeded = self.record.attempts.iter().filter(|it| Attempt::is_success(it)).count();
            after.environment.push(("FENCEPOST_SUCCEEDED".into(), succeeded.to_string().into()));
            self.record.failed_check = self.run_command(&after, AFTER_MACHINE)?;
        }
        self.note_set_up();
        self.check_helpers();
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
        self.end_command(Role::Command)
    }

    /// Ends the command in this role. Returns `None` if it has succeeded, or else its last line or the way it ended.
    pub(super) fn end_command(&mut self, role: Role) -> io::Result<Option<String>> {
        let program = &self.programs[&role];
        let failure = match self.host.exit_of(program.id) {
            Some(ProgramExit::Code(0)) => None,
            exit => Some(exit.and(program.last_line.clone()).unwrap_or_else(|| silent_failure(ending(exit)))),
        };
        self.remove(role)?;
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
            Role::Session | Role::Worker(_) => self.record.touched.drop_local(self.ports(0)),
            Role::Command => self.record.touched.drop_local(self.own_ports.iter().copied()),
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
