//! Gives a service the requests of a session, one at a time.

use super::connection::{Connection, Reply};
use super::{Message, PreparedData, Role, Testbed, Work};
use crate::record::RunRecord;
use fencepost_findings::activity::Activity;
use fencepost_machine::files::TreeCopier;
use fencepost_machine::host::ProgramCommand;
use fencepost_model::{Instant, Span};
use fencepost_wire::http::{Exchange, WholeResponse};
use std::io;

const SESSION_MACHINE: usize = 300;
/// The time after which a response is taken as it is, as that of a stream of events has to be.
const PATIENCE: Span = Span::from_secs(30);
/// The time for which a request that has only read has to be silent.
const AFTER_A_READ: Span = Span::from_millis(20);

/// A request of a session with all that came of it.
#[derive(Debug)]
pub struct Served {
    pub exchange: Exchange,
    pub record: RunRecord,
    /// The bytes of the response.
    raw: Vec<u8>,
}

impl Testbed {
    /// Starts the user's command, whose requests [`Testbed::next_request`] then returns.
    pub fn start_session(&mut self, command: &ProgramCommand) -> io::Result<()> {
        let (mut command, port) = (command.clone(), self.listener(0, None)?.0);
        command.environment.push(("FENCEPOST_URL".into(), format!("http://127.0.0.1:{port}").into()));
        self.launch(Role::Session, &command, SESSION_MACHINE)
    }

    /// Lets the command run up to its next request, and returns that with its connection; `None` at its end.
    pub fn next_request(&mut self) -> io::Result<Option<(usize, Exchange)>> {
        self.session_state.is_waiting = false;
        let is_ready =
            |it: &Testbed| !it.session_state.inbox.is_empty() || it.programs[&Role::Session].has_ended;
        self.run_until(self.subject.setup.limit, is_ready)?;
        // Its time-outs must not end while the service is watched for late statements.
        self.session_state.is_waiting = true;
        Ok(self.session_state.inbox.pop_front())
    }

    /// Passes a response on to the command.
    pub fn respond(&mut self, connection: usize, served: &Served) -> io::Result<()> {
        self.deliver(connection, Message::Reply(Reply { bytes: served.raw.clone(), closes: true }))?;
        self.wait(Span::ZERO)
    }

    /// Ends the command. Returns its last line or the way it ended, if it has failed.
    pub fn end_session(&mut self) -> io::Result<Option<String>> {
        self.end_command(Role::Session)
    }

    /// Sends a request to the first copy, and waits until it and its jobs are finished. `sent` has the tokens of an
    /// earlier session, which are replaced, and the response of that session, if it is known.
    pub fn serve_again(&mut self, sent: &Exchange) -> io::Result<Served> {
        let request = self.session_state.tokens.replace(&sent.request);
        let served = self.serve(Exchange { request, host: sent.host.clone(), ..Exchange::default() })?;
        self.session_state.tokens.learn(sent.response.as_ref(), served.exchange.response.as_ref());
        Ok(served)
    }

    /// Sends a request as it is to the first copy, and waits until it and its jobs are finished.
    pub fn serve(&mut self, mut exchange: Exchange) -> io::Result<Served> {
        self.session_state.response_bytes = Some(Vec::new());
        self.begin_with(0, Work::of(&exchange))?;
        self.run_until(PATIENCE, |it| !it.is_working(0))?;
        let give_up = self.now() + self.subject.setup.limit;
        while !self.is_overfull() {
            let has_read = exchange.request.is_safe() && self.record.steps(0).all(|(_, it)| it.only_reads());
            let quiet = self.active_at(0) + if has_read { AFTER_A_READ } else { self.quiet_time() };
            if self.now() >= give_up {
                self.report_busy_jobs();
                break;
            }
            if self.now() >= quiet && !self.has_open_statement(0) {
                break;
            }
            self.wait(quiet.since(self.now()).max(AFTER_A_READ))?;
        }
        self.session_state.is_copied &= self.record.steps(0).all(|(_, step)| step.only_reads());
        let raw = self.session_state.response_bytes.take().unwrap_or_default();
        exchange.response = WholeResponse::parse(&raw);
        let RunRecord { attempts, events, .. } = &mut self.record;
        let record = RunRecord {
            attempts: std::mem::take(attempts),
            events: std::mem::take(events),
            ..RunRecord::default()
        };
        self.forget_attempt(0);
        Ok(Served { exchange, record, raw })
    }

    /// Whether a request or the command may have changed data since the last call of [`Testbed::snapshot`].
    pub const fn has_written(&self) -> bool {
        !self.session_state.is_copied
    }

    /// Copies the present data and files, while everything stays up.
    pub fn snapshot(&mut self, copier: &mut TreeCopier) -> io::Result<PreparedData> {
        self.session_state.is_copied = true;
        let files = self.shared_files.snapshot(copier)?;
        let (took, wall) = (self.host.now().since(Instant::START), self.wall_time());
        Ok(PreparedData { servers: self.copy_data(copier)?, took, wall, files, ..PreparedData::default() })
    }

    /// Replaces the servers by ones with these data, while the services stay up and keep their files. Returns false if the
    /// testbed cannot be used any more.
    pub fn move_to(&mut self, prepared: &PreparedData) -> io::Result<bool> {
        if self.is_spent || self.has_kept_set_up {
            return Ok(false);
        }
        let _starting = self.subject.setup.activities.begin(Activity::Servers);
        self.disconnect(Connection::is_to_server);
        for program in std::mem::take(&mut self.servers).iter().flat_map(|server| server.process.programs()) {
            self.host.forget(program)?;
        }
        self.end_skipping();
        self.shift_clocks(prepared.wall.saturating_sub(self.wall_time()));
        self.is_saved = false;
        self.load(prepared)?;
        self.wait(self.quiet_time())?;
        self.take_server_files();
        self.save()?;
        Ok(self.workers().all(|role| !self.programs[&role].has_ended))
    }
}
