//! The setup of a test: the program, its copies, and the Redis server.

use super::args::TryArgs;
use super::consent::Halt;
use super::options::{FaultKindArg, Options, Server};
use super::{secrets, servers, session};
use crate::scheduler::PartitionArg;
use fencepost_inputs::secrets::Secrets;
use fencepost_machine::host::ProgramCommand;
use fencepost_model::{Span, UseCase};
use fencepost_sweep::store::quoted;
use fencepost_sweep::{Partition, Refused, StopFlag, threads};
use fencepost_try::fault::{FaultType, PlacedFault};
use fencepost_try::history::roles::{ASSUMED_LEASE, Hints};
use fencepost_try::output_lines::LinePatterns;
use fencepost_try::schedule::Numbered;
use fencepost_try::session::Source;
use fencepost_try::setup::{Setup, USUAL_LIMIT};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The default port of Redis.
const REDIS_PORT: u16 = 6379;
/// Separates different programs on the command line.
const SEPARATOR: &str = "//";
/// The upper limit for `--copies`. Each copy of the program costs a process, pipes and connections, and
/// additional copies rarely reveal anything new.
const MAX_COPIES: usize = 64;

/// The options that say that the program is a service.
const SERVICE_OPTIONS: [&str; 3] = ["request", "send", "session"];

/// The default time limit of a search. A session gets twice as much.
const DEFAULT_BUDGET: Duration = Duration::from_secs(300);
/// With `--real-time`, the search's time limit also caps each run, but that cap is never lower than this.
const SHORTEST_LIMIT: Duration = Duration::from_secs(60);
/// The default limit on parallel runs. Each has its own servers and copies of the program.
const MAX_JOBS: usize = 8;

#[derive(Clone)]
pub(crate) struct TestSetup {
    pub args: TryArgs,
    pub secrets: Secrets,
    pub setup: Setup,
    /// The requests of `--session`; `None` without that option.
    pub session: Option<Source>,
    pub kinds: Vec<FaultType>,
    /// The number of runs at the same time.
    pub jobs: usize,
    pub budget: Duration,
    pub use_case: Option<UseCase>,
    /// This machine's share of the faults, from `--partition`; `None` for all of them.
    pub partition: Option<Partition>,
}

impl TestSetup {
    /// Prepares a test of the fixed example program, which uses a fencing token. Only pauses are injected.
    pub fn cure(stop: &StopFlag) -> Result<TestSetup, Refused> {
        let program =
            example_program(&Options::default()).into_iter().chain(["--fenced".to_owned()]).collect();
        let options =
            Options { faults: vec![FaultKindArg::Pause], server: Some(Server::Model), ..Options::default() };
        TestSetup::of(&TryArgs { program, options, ..TryArgs::default() }, stop)
    }

    /// Prepares a test. Raising `stop` ends its runs early.
    pub fn of(args: &TryArgs, stop: &StopFlag) -> Result<TestSetup, Refused> {
        let (mut secrets, mut args) = secrets::of(&args.with_file()?)?;
        if has_queue(&args) {
            args.options.copies.get_or_insert(3);
        }
        let options = &args.options;
        let is_example = args.program.is_empty();
        let mut setup = Setup {
            stagger: options.stagger.unwrap_or(Span::ZERO),
            limit: options.limit.unwrap_or(USUAL_LIMIT),
            stores: options.store.clone(),
            workers: options.worker.iter().map(|it| shell(it)).collect(),
            schedulers: options.scheduler.iter().map(|it| shell(it)).collect(),
            own_folders: options.own_folder.iter().map(|it| own_folder(it)).collect::<Result<_, _>>()?,
            before: options.before.as_deref().map(shell),
            after: options.after.as_deref().map(shell),
            lines: line_patterns(options)?,
            permits: options.permits,
            is_real_time: options.real_time,
            ignored_files: options.ignore_file.clone(),
            stop: stop.clone(),
            ..Setup::new(copies(&args)?)
        };
        check_permits(&setup)?;
        let is_service = options.first_set(&SERVICE_OPTIONS).is_some();
        if let Some(option) = options.first_set(&["worker", "scheduler"]).filter(|_| !is_service) {
            let help = "add `--request` or `--session`; a worker that is tested alone comes after `--`";
            return Err(Refused::bad(format!("`--{option}` runs beside a service"), help));
        }
        let needs_tracing = options.first_set(&["request", "send", "session", "store", "stub", "mock"]);
        if let Some(option) = needs_tracing.filter(|_| options.real_time) {
            let help = "in real time, fencepost sees only the connections of a job to Redis";
            return Err(Refused::bad(format!("`--{option}` does not work with `--real-time`"), help));
        }
        servers::choose(&mut setup, options, is_example)?;
        let kinds = fault_kinds(&args, &setup)?;
        let jobs = options.jobs.unwrap_or_else(|| threads(None).min(MAX_JOBS)).max(1);
        let session = session::source(&args)?;
        if let Some(Source::Listed(requests)) = &session {
            secrets.add_session(requests);
        }
        let budget = options.budget.map_or(DEFAULT_BUDGET * (1 + u32::from(session.is_some())), |budget| {
            Duration::from_nanos(budget.0)
        });
        // Disable parallel runs with `--real-time` or with the user's own database, because the runs would
        // share a port or data.
        let jobs = if options.real_time || !setup.databases.is_empty() { 1 } else { jobs };
        if options.real_time {
            let budget = budget.max(SHORTEST_LIMIT);
            setup.limit = setup.limit.min(Span(budget.as_nanos() as u64));
        }
        let partition = args.partition.map(PartitionArg::resolve).transpose()?;
        let use_case = options.workload.as_deref().map(use_case).transpose()?;
        Ok(TestSetup { setup, session, kinds, jobs, use_case, budget, partition, args, secrets })
    }

    /// The same test with a single copy; `None` if the user has chosen the copies.
    pub fn with_one_copy(&self) -> Option<TestSetup> {
        let is_chosen =
            self.args.options.copies.is_some() || self.args.program.iter().any(|it| it == SEPARATOR);
        let mut test = (!is_chosen).then(|| self.clone())?;
        test.args.options.copies = Some(1);
        test.setup.copies.truncate(1);
        Some(test)
    }

    /// The things that the user has said about the lock.
    pub fn hints(&self) -> Hints {
        let (options, setup) = (&self.args.options, &self.setup);
        let lease = options.lease.unwrap_or(ASSUMED_LEASE);
        // A Consul session may last twice its TTL, and its lock then stays blocked for the default lock-delay.
        // ZooKeeper ends a session only at its next tick.
        let lateness =
            [(options.consul, lease + Span::from_secs(20)), (options.zookeeper, Span::from_secs(2))];
        let lateness = lateness.into_iter().find_map(|(port, time)| port.map(|_| time)).unwrap_or(Span::ZERO);
        let is_assumed = setup.lines.has_inside() || setup.is_real_time || setup.has_opaque_server();
        Hints {
            keys: options.lock.clone(),
            lease: options.lease,
            pause: is_assumed.then(|| lease + lateness + Span::from_secs(1)),
            permits: options.permits,
            is_checked: options.after.is_some(),
            ..Hints::default()
        }
    }

    /// The most faults in a run with numbered places. A job gets such runs by default if its lock cannot be followed
    /// from key to key, or can be lost in a failover.
    pub fn depth(&self) -> usize {
        let (options, setup) = (&self.args.options, &self.setup);
        let is_hidden = setup.lines.has_inside() || setup.has_opaque_server() || setup.replication.is_some();
        if options.pairs {
            2
        } else {
            usize::from(is_hidden && options.first_set(&SERVICE_OPTIONS).is_none())
        }
    }

    /// The name of the only run to do; `None` for a search.
    pub fn replay(&self) -> Option<String> {
        self.args
            .replay
            .clone()
            .or(self.args.planned().map(|faults| Numbered { faults, stagger: None }.to_string()))
    }

    /// The real time after which runs are ended; `None` for the built-in example, which a slow machine may finish.
    pub fn time_limit(&self) -> Option<Duration> {
        (!self.args.program.is_empty() || self.args.options.budget.is_some()).then_some(self.budget)
    }

    /// Whether this is the built-in example, with brief output.
    pub fn is_short_example(&self) -> bool {
        self.args.program.is_empty()
            && !self.args.verbose
            && self.args.options.faults.is_empty()
            && self.replay().is_none()
    }

    /// The command line of the program under test.
    pub fn command_line(&self) -> String {
        if self.args.program.is_empty() {
            let own = example_program(&self.args.options);
            return format!("fencepost {}", own[1..].join(" "));
        }
        let words = self.args.program.iter().map(|word| quoted(word));
        words.collect::<Vec<_>>().join(" ")
    }

    /// Formats the command-line options that reproduce this test setup, each followed by a space.
    pub fn options(&self) -> String {
        self.args.options.flags()
    }

    /// Converts an I/O error that prevented a run into a message with a hint for the user.
    pub fn explain_io_error(&self, error: &io::Error) -> Refused {
        self.halt(error).into()
    }

    pub(super) fn halt(&self, error: &io::Error) -> Halt {
        Halt::Refused(match error.kind() {
            // For a missing executable, the error's text is just the program's name.
            io::ErrorKind::NotFound => {
                Refused::bad(format!("there is no program `{error}`"), missing_program(&error.to_string()))
            }
            io::ErrorKind::InvalidInput if error.raw_os_error().is_none() => Refused::bad(
                error.to_string(),
                "`fencepost try --help` lists the options; each command has to work by hand first",
            ),
            io::ErrorKind::ReadOnlyFilesystem if error.raw_os_error().is_none() => {
                return Halt::Files(error.to_string());
            }
            io::ErrorKind::QuotaExceeded if error.raw_os_error().is_none() => {
                Refused::bad(error.to_string(), "give it less to do")
            }
            io::ErrorKind::AddrInUse => Refused::bad(
                error.to_string(),
                "stop it for the test, or let the program use another port and name that with `--redis PORT`",
            ),
            // An OS error code means that the tracer was denied. The error for a non-executable program has none.
            io::ErrorKind::PermissionDenied if error.raw_os_error().is_some() => Refused::bad(
                "this machine does not let root trace a process of another user, such as PostgreSQL",
                "add `--cap-add SYS_PTRACE` to the container, or run fencepost as an ordinary user",
            ),
            io::ErrorKind::PermissionDenied => {
                Refused::bad(format!("`{error}` is not executable"), missing_program(&error.to_string()))
            }
            _ => Refused::bad(format!("the run broke down: {error}"), "type `fencepost try --help`"),
        })
    }
}

/// Whether the search needs a third copy, so that one waiter stands behind another in the queue of a lock. A check
/// of the user, or the place of a fault, may count on two.
fn has_queue(args: &TryArgs) -> bool {
    let options = &args.options;
    options.first_set(&["zookeeper", "etcd"]).is_some()
        && options.inside.is_some()
        && options.first_set(&["after", "permits"]).is_none()
        && args.planned().is_none()
        && !args.program.iter().any(|word| word == SEPARATOR)
}

/// The faults that the user has put at numbered places.
fn numbered(args: &TryArgs) -> Vec<PlacedFault> {
    args.planned().or_else(|| Some(Numbered::named(args.replay.as_deref()?)?.faults)).unwrap_or_default()
}

fn check_permits(setup: &Setup) -> Result<(), Refused> {
    match setup.permits {
        Some(permits) if !(1..setup.copies.len()).contains(&permits) => Err(Refused::bad(
            "`--permits` has to be at least 1, and less than the number of copies",
            "start more with `--copies N`",
        )),
        Some(_) if !setup.lines.has_inside() || !setup.lines.has_outside() => Err(Refused::bad(
            "the holders of a semaphore are known only by what the program prints",
            "name the first and the last line of the work with `--inside REGEX` and `--outside REGEX`",
        )),
        _ => Ok(()),
    }
}

/// The absolute path of a folder, which need not exist yet.
fn own_folder(path: &str) -> Result<PathBuf, Refused> {
    let absolute = Path::new(path).canonicalize().or_else(|_| std::path::absolute(path)).ok();
    absolute.filter(|it| !it.is_file() && it.parent().is_some()).ok_or_else(|| {
        Refused::bad(
            format!("`{path}` cannot be a copy's own folder"),
            "name a folder below the root, such as `data`",
        )
    })
}

fn use_case(name: &str) -> Result<UseCase, Refused> {
    let offered = UseCase::ALL.iter().filter(|(case, ..)| *case != UseCase::Uninterrupted);
    offered.clone().find(|(_, word, _)| *word == name).map(|(case, ..)| *case).ok_or_else(|| {
        let names: Vec<&str> = offered.map(|(_, name, _)| *name).collect();
        Refused::bad(
            format!("`--workload` cannot be `{name}`"),
            format!("choose one of: {}", names.join(", ")),
        )
    })
}

fn copies(args: &TryArgs) -> Result<Vec<ProgramCommand>, Refused> {
    let own = example_program(&args.options);
    let program = if args.program.is_empty() { &own } else { &args.program };
    let programs: Vec<&[String]> = program.split(|word| word == SEPARATOR).collect();
    if programs.iter().any(|program| program.is_empty()) {
        return Err(Refused::bad("there is no program", "type `fencepost try -- python worker.py`"));
    }
    let requests =
        args.options.request.len() + args.options.send.len() + usize::from(args.options.session.is_some());
    let count = args
        .options
        .copies
        .unwrap_or(args.options.permits.unwrap_or(1).saturating_add(1).max(2).max(requests));
    // A single copy can race with itself, if it has threads.
    let is_enough = count > 1 || count == 1 && requests == 0 && args.options.inside.is_none();
    let copies: Vec<_> = match (programs.as_slice(), count) {
        ([only], copies @ ..=MAX_COPIES) if is_enough => vec![ProgramCommand::new(only); copies],
        ([_], _) => {
            let message = format!("a test needs 2 to {MAX_COPIES} copies of the program");
            return Err(Refused::bad(message, "type `--copies 2`"));
        }
        (different, _) => different.iter().map(|program| ProgramCommand::new(program)).collect(),
    };
    if let Some(planned) = numbered(args).into_iter().find(|it| it.place.copy >= copies.len()) {
        let message =
            format!("there is no place {}, because only {} copies run", planned.place, copies.len());
        return Err(Refused::bad(message, "start more with `--copies N`"));
    }
    Ok(copies)
}

/// The kinds of faults to try. Fails if the user has named one that this setup does not allow.
fn fault_kinds(args: &TryArgs, setup: &Setup) -> Result<Vec<FaultType>, Refused> {
    let impossible = |kind: FaultType| match kind {
        // Clock steps and slow work need virtual time: in real time all programs share one clock, and single
        // threads cannot be stopped.
        FaultType::Clock | FaultType::SlowWork if args.options.real_time => Some(Refused::bad(
            "clocks and single threads cannot be controlled in real time",
            "leave out `--real-time`, or the faults `clock` and `slow-work`",
        )),
        FaultType::Failover if setup.replication.is_none() => Some(Refused::bad(
            "a failover needs a replica",
            "add `--replica`, or `--sentinel 26379=mymaster`",
        )),
        _ => None,
    };
    let kinds: Vec<FaultType> = args.options.faults.iter().copied().filter_map(FaultKindArg::kind).collect();
    let planned = numbered(args).into_iter().map(|planned| planned.fault.kind());
    match kinds.iter().copied().chain(planned).find_map(impossible) {
        Some(refused) => Err(refused),
        None if !args.options.faults.is_empty() => Ok(kinds),
        // For the example, try only pauses, which show best how a lock breaks.
        None if args.program.is_empty() && !args.verbose => Ok(vec![FaultType::Pause]),
        None => Ok(FaultType::ALL.into_iter().filter(|kind| impossible(*kind).is_none()).collect()),
    }
}

fn line_patterns(options: &Options) -> Result<LinePatterns, Refused> {
    LinePatterns::new(options.inside.as_deref(), options.outside.as_deref(), options.effect.as_deref())
        .map_err(|(name, why)| {
            Refused::bad(
                format!(
                    "`--{name}` is not a valid regular expression: {}",
                    why.trim_start_matches("error: ")
                ),
                "write a backslash before a character that stands for itself, such as `\\(`",
            )
        })
}

/// Suggests a command in place of a program that cannot be started.
fn missing_program(program: &str) -> String {
    let interpreters = [
        ("py", "python3"),
        ("js", "node"),
        ("mjs", "node"),
        ("rb", "ruby"),
        ("jar", "java -jar"),
        ("sh", "sh"),
    ];
    let ending = program.rsplit_once('.').map_or("", |(_, ending)| ending);
    let interpreter = interpreters.iter().find(|(of, _)| *of == ending);
    match interpreter {
        _ if program.contains(' ') => format!("leave out the quotes: `fencepost try -- {program}`"),
        Some((_, interpreter)) => format!("type `fencepost try -- {interpreter} {program}`"),
        None if !program.contains('/') && Path::new(program).is_file() => {
            format!("type `fencepost try -- ./{program}`")
        }
        None => "type the program as you start it by hand".to_owned(),
    }
}

/// The command line of the example program.
fn example_program(options: &Options) -> Vec<String> {
    let fencepost = std::env::current_exe().map_or("fencepost".to_owned(), |path| path.display().to_string());
    let mut words = vec![fencepost, "worker".to_owned()];
    if options.real_time {
        // In real time, give the example a short lease, because waiting out the default 30 s would take too
        // long.
        let port = options.redis.first().unwrap_or(&REDIS_PORT).to_string();
        words.extend(["--lease", "2s", "--redis", &port].map(str::to_owned));
    }
    words
}

pub(super) fn shell(text: &str) -> ProgramCommand {
    ProgramCommand::new(&["sh", "-c", text])
}
