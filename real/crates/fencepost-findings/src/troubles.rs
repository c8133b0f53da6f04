//! The things that a testbed could not see or control, and the servers of a run. A log has them as sentences.

use serde::{Deserialize, Serialize};
use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Trouble {
    Of(Actor, Problem),
    /// The sentence from a log.
    Worded(String),
}

/// A program on the testbed. The copies are one actor, so that a trouble of all of them is reported once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Actor {
    Program,
    Sender,
    Command,
    Mock,
    Store,
    Worker,
    Session,
}

/// The more likely a problem is to explain a failure, the earlier it comes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Problem {
    /// The certificate for this address was not accepted.
    Untrusted(String),
    NeedsSentinel,
    /// The login to this address needs more than a password.
    Login(String),
    /// A connection was refused. The port is the usual one of the server that this option starts.
    Refused {
        address: String,
        port: u16,
        server: String,
        option: String,
    },
    UnixSocket(String),
    UnknownProtocol(String),
    /// The server at this address would have to speak first.
    AwaitsGreeting(String),
    /// A command that the model of Redis does not know.
    UnknownCommand(String),
    /// A process that is no copy has connected.
    Intruder(String),
    /// A job listens on this port.
    Listens(u16),
    /// A system call whose time cannot be controlled.
    SystemCall(String),
    ReadsClock,
    /// A store has ended during a run, with this code or signal and this last line.
    Ended {
        code: i32,
        is_signal: bool,
        line: Option<String>,
    },
    /// The jobs of a request did not come to an end.
    NeverQuiet,
    SharedFile(String),
    ServerFile(String),
    /// A store has changed a file that the next run would find.
    LastingFile(String),
    UncheckedDatabase,
    LostOutput,
    /// A run of workers was ended after this many statements and lines.
    Overfull(usize),
}

/// A server of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Served {
    At(Backend, u16),
    /// The words from a log.
    Worded(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Backend {
    RealRedis,
    RedisModel,
    /// Another server that fencepost starts, by its name.
    Named(String),
    OwnStore,
    OwnDatabase,
}

impl From<String> for Trouble {
    fn from(sentence: String) -> Trouble {
        Trouble::Worded(sentence)
    }
}

impl From<Trouble> for String {
    fn from(trouble: Trouble) -> String {
        trouble.to_string()
    }
}

impl From<String> for Served {
    fn from(words: String) -> Served {
        Served::Worded(words)
    }
}

impl From<Served> for String {
    fn from(served: Served) -> String {
        served.to_string()
    }
}

impl fmt::Display for Served {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, port) = match self {
            Served::Worded(words) => return f.write_str(words),
            Served::At(Backend::RealRedis, port) => ("a `redis-server`", port),
            Served::At(Backend::RedisModel, port) => ("the model of Redis", port),
            Served::At(Backend::Named(name), port) => (name.as_str(), port),
            Served::At(Backend::OwnStore, port) => ("your store", port),
            Served::At(Backend::OwnDatabase, port) => ("your database", port),
        };
        write!(f, "{name} behind port {port}")
    }
}

impl Actor {
    pub(super) const fn words(self) -> &'static str {
        match self {
            Actor::Program => "the program",
            Actor::Sender => "the command of `--send`",
            Actor::Command => "the command of `--before` or `--after`",
            Actor::Mock => "the mock",
            Actor::Store => "the command of `--store`",
            Actor::Worker => "a worker",
            Actor::Session => "the command of `--session`",
        }
    }
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Trouble::Of(actor, problem) => f.write_str(&problem.sentence(actor.words())),
            Trouble::Worded(sentence) => f.write_str(sentence),
        }
    }
}

impl Problem {
    /// Says what has happened, and what to do about it.
    fn sentence(&self, who: &str) -> String {
        let ignore = |path: &str| {
            format!(
                "if it holds neither data nor a lock, type `--ignore-file {}`",
                shlex::try_quote(path).unwrap_or_default()
            )
        };
        match self {
            Problem::Untrusted(address) => format!(
                "{who} did not accept fencepost's certificate for {address}; let it trust the file in $SSL_CERT_FILE, or \
                 switch TLS off for the test"
            ),
            Problem::NeedsSentinel => format!(
                "{who} expects a Redis Sentinel; name its port and its primary, as in `--sentinel 26379=mymaster`"
            ),
            Problem::Login(address) => format!(
                "{who} insists on a login to {address} that fencepost cannot complete; switch off `channel_binding` and \
                 `require_auth` for the test"
            ),
            Problem::Refused { address, port, server, option } => format!(
                "{who} wanted to connect to {address}, which is not part of this test, and was refused; if that is \
                 its {server}, type `--{option} {port}`, and start any other store with `--store COMMAND`"
            ),
            Problem::UnixSocket(path) => format!(
                "{who} wanted to connect to the Unix socket {path}, and was refused; let it use TCP for the test"
            ),
            Problem::UnknownProtocol(address) => format!(
                "{who} speaks an unknown protocol to {address}, and was cut off; if that is its store, start it with \
                 `--store COMMAND`"
            ),
            Problem::AwaitsGreeting(address) => format!(
                "{who} waits for {address} to speak first; if that is MySQL or MariaDB, name the port with `--mysql PORT`, \
                 and else start it with `--store COMMAND`"
            ),
            Problem::UnknownCommand(command) => format!(
                "{who} sent `{command}`, which the model of Redis does not know; install `redis-server` and try again"
            ),
            Problem::Intruder(process) => format!(
                "{process} is not one of the copies, but connected to their port, where it was refused; if it works for a \
                 copy, let the copy start it, or else stop it for the test"
            ),
            Problem::Listens(port) => {
                format!("{who} listens on port {port}; name a request for it, as in `--request 'POST /buy'`")
            }
            Problem::SystemCall(call) => {
                format!("{who} uses `{call}`, whose time cannot be controlled; try `--real-time`")
            }
            Problem::ReadsClock => {
                format!("{who} reads the clock in an endless loop; let the loop end, or sleep in it")
            }
            Problem::Ended { code, is_signal, line } => {
                let how = if *is_signal { "was ended by signal" } else { "ended with code" };
                format!("{who} {how} {code} during a run{}", after_colon(line.as_deref()))
            }
            Problem::NeverQuiet => {
                "the jobs of a request did not come to an end, so their outcome is not known".to_owned()
            }
            Problem::SharedFile(path) => format!(
                "the copies share the file {path}, which is not compared, and which copies on different machines would not \
                 share; {}",
                ignore(path)
            ),
            Problem::ServerFile(path) => {
                format!("{who} lets a server write the file {path}, which is not compared; {}", ignore(path))
            }
            Problem::LastingFile(path) => {
                format!("{who} changes {path}, which outlasts the run; let it keep its files in $TMPDIR")
            }
            Problem::UncheckedDatabase => format!(
                "{who} writes to your database, whose data cannot be compared; check them with `--after COMMAND`"
            ),
            Problem::LostOutput => format!(
                "{who} printed so much that lines were lost, so `--inside` and `--effect` may have missed some; let it print less"
            ),
            Problem::Overfull(count) => {
                format!(
                    "a run ended early, after {count} statements and lines; let it poll or print less for the test"
                )
            }
        }
    }
}

pub(super) fn after_colon(line: Option<&str>) -> String {
    line.map(|line| format!(": {line}")).unwrap_or_default()
}
