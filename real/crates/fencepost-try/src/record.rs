//! The record of one run on a testbed. It is plain data, so a judge can be tested on a saved one.

use crate::fault::{FaultMoment, InjectedFault};
use crate::footprint::Touched;
use crate::schedule::{Moment, Schedule};
use fencepost_findings::facts::{Ending, Store};
use fencepost_findings::troubles::{Served, Trouble};
use fencepost_machine::host::ProgramExit;
use fencepost_model::{Instant, Span};
use fencepost_wire::{Change, Fact, Failure, Statement, StatementKind, shape};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};

/// A run with more events than this does not end, as far as a search is concerned.
pub const MAX_EVENTS: usize = 20_000;

/// Everything that a run did and left behind. Its times count from the start of the run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunRecord {
    pub schedule: Schedule,
    /// Whether the run got to all places of its schedule.
    pub is_reached: bool,
    pub attempts: Vec<Attempt>,
    pub events: Vec<RunEvent>,
    /// The changes of all tables and keys.
    pub changes: Vec<Change>,
    /// The last line that the user's check printed; `None` if it passed or there is none.
    pub failed_check: Option<String>,
    /// The things that could not be seen or controlled.
    pub troubles: Vec<Trouble>,
    pub servers: Vec<Served>,
    /// The preset of the lock library whose scripts were sent; `None` if none is known.
    pub library: Option<String>,
    #[serde(default)]
    pub touched: Touched,
    /// The kind and the port of each server, by its index.
    #[serde(default)]
    pub stores: Vec<(Store, u16)>,
    /// The time of day at the start, as the time since 1970; zero if it is not known.
    #[serde(default, deserialize_with = "time_since_1970")]
    pub wall: Span,
    #[serde(skip)]
    pub watch: Watch,
    /// The sends and answers with their numbers. Only a run with numbered places lists them.
    #[serde(skip)]
    pub places: Vec<NumberedPlace>,
}

/// The observation of copies that never end; empty for other runs. Their record lacks most repeats of a statement that
/// changes nothing.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Watch {
    /// The fault that the run is about; `None` if there is none.
    pub struck: Option<Struck>,
    /// The end of the pause or the delay; `None` if there was none.
    pub resumed: Option<Instant>,
    /// The start of the first leap after the fault; `None` if time ran normally from there on.
    pub first_leap: Option<Instant>,
    pub end: Instant,
    /// The statements that still waited for their answer at the end.
    pub waiting: Vec<Statement>,
    /// Whether a copy listened on a port at the end.
    pub listens: bool,
}

/// A fault with the index of its event.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Struck {
    pub index: usize,
    pub at: Instant,
    pub attempt: usize,
    pub fault: InjectedFault,
}

impl Watch {
    /// The index of the fault among the events; 0 if there was none.
    pub fn index(&self) -> usize {
        self.struck.map_or(0, |it| it.index)
    }

    /// The time of the fault; the start of the run if there was none.
    pub fn struck_at(&self) -> Instant {
        self.struck.map_or(Instant::START, |it| it.at)
    }

    /// The attempt that met the fault; `None` if there was none.
    pub fn victim(&self) -> Option<usize> {
        self.struck.map(|it| it.attempt)
    }

    pub fn fault(&self) -> Option<InjectedFault> {
        self.struck.map(|it| it.fault)
    }

    /// Whether the fault is that one statement is late, while the rest of its copy goes on.
    pub fn is_delayed(&self) -> bool {
        matches!(self.fault(), Some(InjectedFault::SlowWork(_)))
    }

    /// The length of the pause or the delay; `None` if there was none.
    pub fn pause(&self) -> Option<Span> {
        self.resumed.map(|resumed| resumed.since(self.struck_at()))
    }

    /// The time since which nothing has held the copies back.
    pub fn free_since(&self) -> Instant {
        self.resumed.unwrap_or(self.struck_at())
    }

    /// Whether a moment of a run without faults comes so late that no job can be the cause of its event.
    pub const fn is_late(&self, at: Instant) -> bool {
        at.0 >= self.end.0 / 3
    }
}

/// Reads a span that is longer than any that a user may write.
pub(crate) fn time_since_1970<'de, D: Deserializer<'de>>(from: D) -> Result<Span, D::Error> {
    let time = humantime::parse_duration(&String::deserialize(from)?).map_err(D::Error::custom)?;
    u64::try_from(time.as_nanos()).map(Span).map_err(D::Error::custom)
}

/// A send of a copy, or an answer that has arrived for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NumberedPlace {
    pub place: FaultMoment,
    pub at: Instant,
    pub connection: usize,
    pub is_send: bool,
}

/// One piece of work: a request to a service, or a start of a program that ends.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Attempt {
    pub copy: usize,
    pub began: Instant,
    /// The answer and its time; `None` if the copy never answered.
    pub answer: Option<(Instant, Answer)>,
    /// The printed line that best explains a failure.
    pub last_line: Option<String>,
    /// The statuses of the requests that may write, if the user's command has sent several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub statuses: Vec<u16>,
    /// Whether it went to the process of another copy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shares_process: bool,
    /// Whether a header of its answer may hand the client a value, as a new cookie does.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_token: bool,
}

/// The way in which an attempt ended.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    Http {
        status: u16,
        body: serde_json::Value,
    },
    Exit(ProgramExit),
    /// The service closed the connection without an answer.
    Dropped,
}

/// Something that happened to the attempt with this index.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunEvent {
    pub at: Instant,
    pub attempt: usize,
    pub what: Happening,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Happening {
    /// A server answered a statement.
    Step(Step),
    /// The copy printed a line that matches `--effect`. `job` is the pattern's group, if it has one.
    Printed {
        line: String,
        job: Option<String>,
    },
    /// The copy printed a line that matches `--inside`: it is in the critical section from now on.
    Entered {
        line: String,
    },
    /// The copy printed a line that matches `--outside`.
    Left {
        line: String,
    },
    /// The copy printed any other line. Only runs of workers record these.
    Logged {
        line: String,
    },
    /// The copy was stopped at a statement.
    Held {
        moment: Moment,
        statement: Statement,
    },
    Resumed,
    Fault(InjectedFault),
    Answered,
}

/// A statement with its result.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Step {
    pub statement: Statement,
    /// The position among the attempt's statements with this name, from 1.
    pub count: u32,
    pub sent: Instant,
    /// The number of the connection. Transactions do not cross connections.
    pub connection: usize,
    /// The index of the server; `None` for the outside.
    pub server: Option<usize>,
    pub facts: Vec<Fact>,
    /// The Redis keys that the statement names.
    pub keys: Vec<KeyUse>,
    /// Whether the statement can be stopped between its work and its commit.
    pub can_hold_commit: bool,
    #[serde(default, skip_serializing_if = "Origin::is_request")]
    pub origin: Origin,
}

/// The reason why a service or a worker has sent a statement.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    #[default]
    Request,
    /// It asks for work this often, and has found some this time.
    Poll(Span),
    /// It does the work that a request has left behind.
    Job,
}

impl Origin {
    pub fn is_request(&self) -> bool {
        *self == Origin::Request
    }
}

impl Step {
    /// Whether the statement neither writes nor locks.
    pub fn only_reads(&self) -> bool {
        let ends = matches!(self.statement.kind, StatementKind::Commit | StatementKind::Rollback);
        self.statement.kind == StatementKind::Read || ends
    }

    pub fn has_failed(&self) -> bool {
        self.facts.iter().any(|fact| matches!(fact, Fact::Failed { .. }))
    }

    pub fn has_injected_error(&self) -> bool {
        self.facts.iter().any(|fact| matches!(fact, Fact::Failed { kind: Failure::Injected, .. }))
    }

    /// Whether the step may write tables that it does not name, as the call of a stored function does.
    pub fn is_function_call(&self) -> bool {
        let Statement { kind, objects, .. } = &self.statement;
        *kind == StatementKind::Write && objects.is_empty() && self.keys.is_empty() && self.server.is_some()
    }
}

/// A Redis key before and after a command.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct KeyUse {
    pub name: String,
    /// The number of the database. [`Step::server`] has the server.
    #[serde(default)]
    pub database: u32,
    /// `None` if the key did not exist.
    pub before: Option<KeyValue>,
    pub after: Option<KeyValue>,
    /// Whether the command wrote the key, even if its value stayed the same.
    pub is_written: bool,
    pub condition: Condition,
}

/// The check that a Redis command makes before it writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Condition {
    #[default]
    None,
    /// The command writes only if the key is missing, as `SET … NX` does.
    IfMissing,
    /// A script or a watched transaction, which may check anything.
    Unknown,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct KeyValue {
    /// The beginning of the value.
    pub text: String,
    pub expires: Option<Instant>,
}

impl Answer {
    pub const fn is_success(&self) -> bool {
        matches!(self, Answer::Http { status: ..400, .. } | Answer::Exit(ProgramExit::Code(0)))
    }

    /// Whether the copy broke down, and did not just refuse the work. An exit code may mean either.
    pub const fn is_crash(&self) -> bool {
        match self {
            Answer::Http { status, .. } => *status >= 500 && *status != 503,
            Answer::Exit(exit) => matches!(exit, ProgramExit::Signal(_)),
            Answer::Dropped => true,
        }
    }
}

/// The end of a program; `exit` is `None` if it still runs.
pub const fn ending(exit: Option<ProgramExit>) -> Ending {
    match exit {
        Some(ProgramExit::Code(code)) => Ending::Code(code),
        Some(ProgramExit::Signal(signal)) => Ending::Signal(signal),
        None => Ending::Never,
    }
}

impl Attempt {
    pub fn answer(&self) -> Option<&Answer> {
        self.answer.as_ref().map(|(_, answer)| answer)
    }

    pub fn is_success(&self) -> bool {
        self.answer().is_some_and(Answer::is_success)
    }

    pub fn ending(&self) -> Ending {
        match self.answer() {
            Some(Answer::Http { status, .. }) => Ending::Status(*status),
            Some(Answer::Exit(exit)) => ending(Some(*exit)),
            Some(Answer::Dropped) => Ending::Dropped,
            None => Ending::Never,
        }
    }

    /// The body of an HTTP answer without its numbers and tokens; `None` for other answers.
    pub fn form(&self) -> Option<String> {
        match self.answer() {
            Some(Answer::Http { body, .. }) => Some(shape(&body.to_string())),
            _ => None,
        }
    }

    pub fn label(&self) -> String {
        self.ending().label()
    }
}

impl RunEvent {
    pub const fn step(&self) -> Option<&Step> {
        match &self.what {
            Happening::Step(step) => Some(step),
            _ => None,
        }
    }
}

impl RunRecord {
    /// The steps of an attempt, each with the index of its event.
    pub fn steps(&self, attempt: usize) -> impl Iterator<Item = (usize, &Step)> {
        let own = self.events.iter().enumerate().filter(move |(_, event)| event.attempt == attempt);
        own.filter_map(|(index, event)| Some((index, event.step()?)))
    }

    /// The numbered place at which the step of this event was sent, or at which its answer arrived; `None` if there is
    /// none.
    pub fn place_of(&self, event: &RunEvent, is_send: bool) -> Option<&NumberedPlace> {
        let step = event.step()?;
        let mut own =
            self.places.iter().filter(|it| it.connection == step.connection && it.is_send == is_send);
        if is_send { own.rfind(|it| it.at < step.sent) } else { own.find(|it| it.at > event.at) }
    }

    /// The facts of all attempts.
    pub fn facts(&self) -> impl Iterator<Item = &Fact> {
        self.events.iter().filter_map(RunEvent::step).flat_map(|step| &step.facts)
    }

    /// The time at which the first attempt that was held stopped, and the time for which it stood still.
    /// `None` if nobody was held.
    pub fn delay(&self) -> Option<(Instant, Span)> {
        let fault = self.events.iter().position(|it| matches!(it.what, Happening::Fault(_)));
        let stop =
            fault.or_else(|| self.events.iter().position(|it| matches!(it.what, Happening::Held { .. })))?;
        let RunEvent { at, attempt, .. } = self.events[stop];
        let resumed =
            self.events[stop..].iter().find(|it| it.attempt == attempt && it.what == Happening::Resumed);
        Some((at, resumed.map_or(Span::ZERO, |resumed| resumed.at.since(at))))
    }

    /// The time of the last event.
    pub fn end(&self) -> Instant {
        self.events.last().map_or(Instant::START, |event| event.at)
    }
}
