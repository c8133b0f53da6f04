//! The reasons why a program cannot be started or judged, and what to do about them.

use super::facts::{Difference, Ending};
use super::troubles::{Actor, Trouble, after_colon};
use super::words::{copy_name, list, long_time, shorten, some_of, time};
use fencepost_model::Span;
use std::{fmt, io};

/// The answer of a copy. `body` is that of a refused request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reply {
    pub copy: usize,
    pub ending: Ending,
    pub body: Option<String>,
}

/// The reason why the runs without overlap or faults are no basis for a verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Obstacle {
    FailsAlone {
        reply: Reply,
        is_service: bool,
        limit: Span,
        /// The number of statements after which the run was ended; `None` if it had fewer.
        statements: Option<usize>,
        /// The last error or line.
        reason: Option<String>,
        /// Whether its calls got the default answer.
        has_bare_calls: bool,
    },
    EmptiesRedis,
    /// No line has matched the pattern of this option.
    UnmatchedPattern(&'static str),
    NoWork {
        reply: Reply,
        is_service: bool,
        uses_store: bool,
    },
    AlwaysRefused(Reply),
    /// A request had this status in its session. Alone, it ends otherwise or lacks the writes to these items.
    NotRepeated {
        status: u16,
        ending: Ending,
        missing: Vec<String>,
    },
    /// A request of a session does its work in no order, and ends like this.
    NeverAccepted(Ending),
    /// Repeats differ in these data; `None` if they differ in the answers or the check.
    Varies(Option<Box<Difference>>),
    /// A client of workers has failed, with this last line.
    ClientFails(Reply, Option<String>),
    /// This copy is the second of a client.
    SecondClient(usize),
    /// No work of a worker was seen. One of the `lines` may stand for it.
    NoJob {
        watched: Span,
        ignored: Vec<String>,
        lines: Vec<String>,
        has_before: bool,
        listens: bool,
    },
    CheckFails(String),
    JobVaries(Vec<String>),
    OutOfTime(Span),
}

impl Reply {
    fn words(&self) -> String {
        let body = self.body.as_ref().map(|body| format!(" with {}", shorten(body, 100)));
        format!("{} {}{}", copy_name(self.copy), self.ending.words(true), body.unwrap_or_default())
    }
}

impl Obstacle {
    /// The message and the advice. A trouble of the run is the better advice.
    pub fn explain(&self, trouble: Option<&Trouble>) -> (String, String) {
        (self.message(), trouble.map_or_else(|| self.help(), Trouble::to_string))
    }

    fn message(&self) -> String {
        match self {
            Obstacle::FailsAlone { reply, is_service, limit, statements, reason, .. } => {
                let how = match (reply.ending, statements) {
                    (Ending::Never, Some(count)) => format!("sent more than {count} statements"),
                    (Ending::Never, None) if *is_service => format!("did not answer within {}", time(*limit)),
                    (Ending::Never, None) => format!("did not end within {}", time(*limit)),
                    (ending, _) => ending.words(true),
                };
                let (who, reason) = (copy_name(reply.copy), after_colon(reason.as_deref()));
                format!("{who} {how} although it ran alone and without a fault{reason}")
            }
            Obstacle::EmptiesRedis => {
                "each copy empties Redis before its work, so two of them destroy each other's data".to_owned()
            }
            Obstacle::UnmatchedPattern(option) => {
                format!("the program printed no line that matches `{option}`")
            }
            Obstacle::NoWork { reply, .. } => {
                format!("no work was seen: {}, and changed no table or key and called nobody", reply.words())
            }
            Obstacle::AlwaysRefused(reply) => {
                format!("{} in every order, and changed nothing", reply.words())
            }
            Obstacle::NotRepeated { status, ending, missing } => {
                let lacks = if missing.is_empty() {
                    String::new()
                } else {
                    format!(" without writing {}", some_of(missing.clone()))
                };
                format!("the request got {status} in the session, but alone it {}{lacks}", ending.words(true))
            }
            Obstacle::NeverAccepted(ending) => format!("a request {} in every order", ending.words(true)),
            Obstacle::Varies(difference) => {
                let data = difference.as_ref().map(|it| format!("{} ({})", it.item.name, it.sentence()));
                let what = data.as_deref().unwrap_or("the answers or the check");
                format!("the same work without overlap gave different results, in {what}")
            }
            Obstacle::ClientFails(reply, line) => {
                let (who, line) = (copy_name(reply.copy), after_colon(line.as_deref()));
                format!("{who} failed ({}) without a fault{line}", reply.ending.label())
            }
            Obstacle::SecondClient(copy) => {
                format!("{} is a second copy of a program that ends", copy_name(*copy))
            }
            Obstacle::NoJob { watched, ignored, .. } => {
                let own = (!ignored.is_empty()).then(|| {
                    format!(
                        ", apart from what belongs to the queue or what each copy repeats ({})",
                        some_of(ignored.clone())
                    )
                });
                let (watched, own) = (long_time(*watched), own.unwrap_or_default());
                format!(
                    "the program does not end, and no work was seen in {watched}: no line of `--effect`, call, row or key{own}"
                )
            }
            Obstacle::CheckFails(line) => format!("your check failed without a fault: {line}"),
            Obstacle::JobVaries(names) => {
                format!("the same job without a fault gave different results, in {}", list(names.clone()))
            }
            Obstacle::OutOfTime(limit) => {
                format!("the time limit of {} ended before the program had run without faults", time(*limit))
            }
        }
    }

    fn help(&self) -> String {
        let help = match self {
            Obstacle::FailsAlone { reply, is_service, statements, has_bare_calls, .. } => {
                let help = match reply.ending {
                    Ending::Never if statements.is_some() => "give it less to do for the test",
                    Ending::Never if *is_service => "try the request by hand",
                    Ending::Never => "a longer `--limit` gives it more time",
                    _ => "it has to work by itself first; `--before COMMAND` prepares its data",
                };
                let stub = ", and `--stub` answers its calls with more than `200 {}`, as `--store COMMAND` does for a store";
                return format!("{help}{}", if *has_bare_calls { stub } else { "" });
            }
            Obstacle::NoJob { lines, has_before, listens, .. } => {
                let quoted = lines.iter().map(|line| format!("\"{}\"", shorten(line, 50).replace('`', "'")));
                let such_as =
                    if lines.is_empty() { String::new() } else { format!(" (it prints {})", list(quoted)) };
                let add = if *has_before { "" } else { "add a job with `--before COMMAND`, or " };
                let request = if *listens { "; a service needs `--request 'POST /buy'`" } else { "" };
                return format!(
                    "{add}name the line that means \"done\", as in `--effect 'charged order (\\d+)'`{such_as}{request}"
                );
            }
            Obstacle::EmptiesRedis => "`--copies 1` lets the threads of one copy race",
            Obstacle::UnmatchedPattern(_) => "correct the pattern",
            Obstacle::NoWork { uses_store: true, .. } => {
                "the data in the store cannot be compared, so check them with `--after COMMAND`"
            }
            Obstacle::NoWork { is_service: true, .. } => {
                "check the request, and prepare its data with `--before COMMAND`"
            }
            Obstacle::NoWork { .. } => {
                "if it prints a line when its work is done, name that line with `--effect REGEX`"
            }
            Obstacle::NotRepeated { .. } => {
                "it may need a one-time value; test it with `--send`, or leave it out with `--skip`"
            }
            Obstacle::AlwaysRefused(_) | Obstacle::NeverAccepted(_) => {
                "check that request, and prepare its data with `--before COMMAND`"
            }
            Obstacle::Varies(_) => {
                "make the work the same each time, and keep its data in the servers and not in files"
            }
            Obstacle::ClientFails(..) => "it has to work by hand first; `--before COMMAND` prepares its data",
            Obstacle::SecondClient(_) => "name that program only once",
            Obstacle::CheckFails(_) => "it has to pass once the job is done",
            Obstacle::JobVaries(_) => "make the work the same each time",
            Obstacle::OutOfTime(_) => "give it less to do, or more time with `--for TIME`",
        };
        help.to_owned()
    }
}

/// The reason why a run cannot be done. It travels inside an [`io::Error`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The command of `--before` has failed with this line.
    Before(String),
    NotRestorable,
    /// A program has ended without a port, or has none after `limit`. `copy` is `None` for other actors.
    NoListener {
        actor: Actor,
        copy: Option<usize>,
        ending: Ending,
        limit: Span,
        line: Option<String>,
    },
    StoppedListening,
    /// A worker has ended before the first request, with this last line.
    WorkerEnded(Ending, Option<String>),
    NoOwnFolders,
    /// A failure with the first trouble of its run, which is often its cause.
    After(Box<Failure>, Trouble),
    /// `--replay` has named no run. `known` is empty if there are too many names to list.
    NoSuchRun {
        name: String,
        known: Vec<String>,
    },
    NoSuchRace {
        name: String,
        known: Vec<String>,
    },
    /// A session has passed one of these limits.
    LongSession {
        requests: usize,
        kinds: usize,
        bytes: usize,
    },
    /// A run did not get to these numbered places.
    NotReached(Vec<String>),
    Restless,
    /// A message has more than this many bytes.
    TooLarge(usize),
    NotInstalled {
        file: &'static str,
        package: Option<&'static str>,
        server: &'static str,
    },
    /// A server or its installer did not start, and printed this last line.
    DidNotStart(&'static str, Option<String>),
    /// The user's database at this address could not be reached, with the system's error.
    NoDatabase(String, String),
}

impl Failure {
    /// The copy that runs without listening on a port; `None` for other failures.
    pub fn copy_without_port(&self) -> Option<usize> {
        match self {
            Failure::NoListener { copy, ending: Ending::Never, .. } => *copy,
            Failure::After(failure, _) => failure.copy_without_port(),
            _ => None,
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Failure::Before(line) => write!(f, "the command that prepares the data failed: {line}"),
            Failure::NotRestorable => f.write_str(
                "the data cannot be restored between runs, because the idle service locks or changes tables",
            ),
            Failure::NoListener { actor, copy, ending, limit, line } => {
                let how = match ending {
                    Ending::Never => format!("did not listen on a TCP port within {}", time(*limit)),
                    ending => format!("{} before it listened on a port", ending.words(true)),
                };
                write!(
                    f,
                    "{} {how}{}",
                    copy.map_or(actor.words().to_owned(), copy_name),
                    after_colon(line.as_deref())
                )
            }
            Failure::StoppedListening => f.write_str("the service has stopped listening"),
            Failure::WorkerEnded(ending, line) => {
                write!(
                    f,
                    "a worker {} before the first request{}",
                    ending.words(true),
                    after_colon(line.as_deref())
                )
            }
            Failure::NoOwnFolders => f.write_str(
                "`--own-folder` needs private files, which this machine or `--allow files` rules out",
            ),
            Failure::After(failure, trouble) => write!(f, "{failure}; {trouble}"),
            Failure::NoSuchRun { name, known } => {
                write!(f, "this program has no run `{name}`; its statements may have changed")?;
                if known.is_empty() { Ok(()) } else { write!(f, ". Its runs are: {}", known.join(", ")) }
            }
            Failure::NoSuchRace { name, known } => {
                let known = Vec::from_iter(known.iter().map(|name| format!("`{name}`")));
                write!(f, "the session has no race `{name}`. Its races are: {}", known.join(", "))
            }
            Failure::LongSession { requests, kinds, bytes } => write!(
                f,
                "a session may have {requests} requests, {kinds} kinds of them that write, and {} MB",
                bytes >> 20
            ),
            Failure::NotReached(places) => {
                write!(
                    f,
                    "the program did not get to {} in this run, so nothing was tried",
                    places.join(" and ")
                )
            }
            Failure::Restless => f.write_str("a program works or prints without a break"),
            Failure::TooLarge(bytes) => {
                write!(f, "a request, a reply or a value is larger than {} MiB", bytes >> 20)
            }
            Failure::NotInstalled { file, package, server } => {
                let source =
                    package.map_or(format!("a release of {server}"), |it| format!("the package {it}"));
                write!(f, "`{file}` was not found; it comes with {source}")
            }
            Failure::DidNotStart(server, line) => {
                write!(f, "{server} did not start: {}", line.as_deref().unwrap_or("it printed nothing"))
            }
            Failure::NoDatabase(address, error) => {
                write!(f, "the database at {address} does not answer: {error}")
            }
        }
    }
}

impl std::error::Error for Failure {}

impl From<Failure> for io::Error {
    fn from(failure: Failure) -> io::Error {
        let kind = match failure {
            Failure::Restless | Failure::TooLarge(_) | Failure::LongSession { .. } => {
                io::ErrorKind::QuotaExceeded
            }
            Failure::NotInstalled { .. } | Failure::DidNotStart(..) | Failure::NoDatabase(..) => {
                io::ErrorKind::Other
            }
            _ => io::ErrorKind::InvalidInput,
        };
        io::Error::new(kind, failure)
    }
}

/// Stands for the last line of a command that has printed none, or has not ended.
pub fn silent_failure(ending: Ending) -> String {
    if ending == Ending::Never { "it did not end".to_owned() } else { format!("it {}", ending.words(true)) }
}
