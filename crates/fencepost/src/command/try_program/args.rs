//! The options of `fencepost try`, from the command line and from a file.

use crate::scheduler::PartitionArg;
use clap::{Args, ValueEnum};
use fencepost_explore::Refused;
use fencepost_model::Span;
use fencepost_try::fault::{FaultMoment, InjectedFault, PlacedFault};
use fencepost_try::places::FaultType;
use serde::Deserialize;
use std::path::{Path, PathBuf};

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct TryArgs {
    /// File with these options; `fencepost new try` writes one
    pub file: Option<PathBuf>,
    /// Program to test, as you start it. Separate different programs, such as an old and a new
    /// version, with `//` [default: a small example program]
    #[arg(last = true, value_name = "PROGRAM")]
    pub program: Vec<String>,
    #[command(flatten)]
    pub options: Options,
    /// Run once, with a pause at a place that an earlier run has named, such as `w1:9:31s`
    #[arg(long, value_name = "PLACE:TIME", value_parser = pause)]
    pub pause: Vec<PlacedFault>,
    /// Run once, and break the connection at this place, so that a command or its reply is lost
    #[arg(long, value_name = "PLACE", value_parser = cut)]
    pub cut: Vec<PlacedFault>,
    /// Run once with another fault: `PLACE:kill`, `error`, `refuse:TIME`, `silence:TIME`, `restart`,
    /// `restart-empty`, `clock:TIME`, `server-clock:TIME`, `slow-work:TIME`, `failover`
    #[arg(long, value_name = "PLACE:FAULT", value_parser = planned)]
    pub fault: Vec<PlacedFault>,
    /// Run once without a fault, and show what happens
    #[arg(long, conflicts_with_all = ["pause", "cut", "fault"])]
    pub no_fault: bool,
    /// Try only part K of N of the faults, to split them between machines. With `auto` or `auto/N`,
    /// a Slurm array, Kubernetes or the CI server decides which part
    #[arg(long, value_name = "K/N", conflicts_with_all = ["pause", "cut", "fault"])]
    pub partition: Option<PartitionArg>,
    /// Also write the report as an HTML page
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Also write the report as JUnit
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    #[command(flatten)]
    pub monitoring: crate::command::monitoring::MonitoringArgs,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    pub format: TryFormat,
    /// Also show what was tried, and findings that did no damage
    #[arg(long, short)]
    pub verbose: bool,
}

/// Options that can also be set in a file.
#[derive(Clone, Debug, Default, Args, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(crate) struct Options {
    /// The program and its arguments, if they are set in a file.
    #[arg(skip)]
    pub program: Vec<String>,
    /// Port on which the program expects Redis, on any host. Several ports get a server each, as Redlock
    /// needs [default: 6379]
    #[arg(long, value_name = "PORT", value_delimiter = ',', help_heading = "Servers")]
    #[serde(deserialize_with = "one_or_several")]
    pub redis: Vec<u16>,
    /// Give Redis a replica that takes over behind the same port, and try failovers
    #[arg(long, help_heading = "Servers")]
    pub replica: bool,
    /// Give Redis a replica and a sentinel behind this port, and try failovers [default name: mymaster]
    #[arg(long, value_name = "PORT[=NAME]", help_heading = "Servers")]
    pub sentinel: Option<String>,
    /// Start a private PostgreSQL behind this port, with the user and the database `postgres`. With a URL,
    /// use that test database instead: it runs in real time, and `--before` has to reset its data
    #[arg(long, value_name = "PORT[=URL]", help_heading = "Servers")]
    pub postgres: Vec<String>,
    /// Start a private MariaDB behind this port, with the database `test`
    #[arg(long, value_name = "PORT", help_heading = "Servers")]
    pub mysql: Option<u16>,
    /// Start a private etcd behind this port
    #[arg(long, value_name = "PORT", help_heading = "Servers")]
    pub etcd: Option<u16>,
    /// Start a private ZooKeeper behind this port
    #[arg(long, value_name = "PORT", help_heading = "Servers")]
    pub zookeeper: Option<u16>,
    /// Start a private Consul behind this port
    #[arg(long, value_name = "PORT", help_heading = "Servers")]
    pub consul: Option<u16>,

    /// Redis server to use [default: a `redis-server` of this machine, or else the built-in model]
    #[arg(long, value_enum, help_heading = "Servers")]
    pub server: Option<Server>,
    /// Number of copies of the program [default: 2, or one more than `--permits`]
    #[arg(long, value_name = "N")]
    pub copies: Option<usize>,
    /// Start each copy this much later than the one before it
    #[arg(long, value_name = "TIME")]
    pub stagger: Option<Span>,
    /// Virtual time after which a run without faults is stopped [default: 5m]
    #[arg(long, value_name = "TIME")]
    pub limit: Option<Span>,
    /// Lease or session time-out of a semaphore, or of a lock that is not in Redis [default: 30s]
    #[arg(long, value_name = "TIME")]
    pub lease: Option<Span>,
    /// Test a semaphore: at most this many copies may be between `--inside` and `--outside`
    #[arg(long, value_name = "N")]
    pub permits: Option<usize>,
    /// Key of the lock, if it is not found automatically
    #[arg(long, value_name = "KEY")]
    pub lock: Vec<String>,
    /// Pattern of output lines that mean "I am in the critical section"
    #[arg(long, value_name = "REGEX")]
    pub inside: Option<String>,
    /// Pattern of output lines that mean "I have left the critical section". A lock that is not in Redis
    /// needs both patterns
    #[arg(long, value_name = "REGEX")]
    pub outside: Option<String>,
    /// Pattern of output lines that mean "the protected work is done". A group names the job, which
    /// must not be done twice: `charged order (\d+)`
    #[arg(long, value_name = "REGEX")]
    pub effect: Option<String>,
    /// Describe the damage in the words of this workload, such as `flash-sale` or `scheduler`
    #[arg(long, value_name = "NAME")]
    pub workload: Option<String>,
    /// Preset of the lock library, to compare the result with `fencepost advise` [default: recognised
    /// by its scripts]
    #[arg(long, value_name = "NAME")]
    pub preset: Option<String>,
    /// Command that prepares the data before each run
    #[arg(long, value_name = "COMMAND")]
    pub before: Option<String>,
    /// Command that checks the data after each run, and fails if it is wrong. `$FENCEPOST_SUCCEEDED`
    /// is the number of copies that ended with code 0
    #[arg(long, value_name = "COMMAND")]
    pub after: Option<String>,
    /// Kinds of faults to try [default: all]
    #[arg(long, value_enum, value_name = "KIND", value_delimiter = ',')]
    pub faults: Vec<FaultKindArg>,
    /// If no single fault does damage, go on with two faults in each run
    #[arg(long)]
    pub pairs: bool,
    /// Time limit of the search [default: 60s]
    #[arg(long = "for", value_name = "TIME")]
    #[serde(rename = "for")]
    pub budget: Option<Span>,
    /// Run in real time, if programs cannot be traced: on macOS, on ARM, and in some containers.
    /// Pauses take their full time, so fewer faults are tried, and `--for` defaults to 5 minutes
    #[arg(long)]
    pub real_time: bool,
    /// Number of runs at the same time [default: one per processor]
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Server {
    /// A `redis-server` that is started for each run
    Real,
    /// The built-in model of Redis
    Model,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum TryFormat {
    #[default]
    Pretty,
    Json,
    Github,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FaultKindArg {
    /// A copy is paused for longer than its lease
    Pause,
    /// A connection breaks, so that a command or its reply is lost
    Cut,
    /// A step of the work takes longer than the lease
    SlowWork,
    /// The server restarts, with or without its data
    Restart,
    /// A copy is killed
    Kill,
    /// Redis answers with an error
    Error,
    /// The server refuses connections for a while
    Refuse,
    /// A copy cannot reach the server for longer than its lease, and gets no error
    Silence,
    /// A clock is set
    Clock,
    /// A replica of Redis that is behind takes over; needs `--replica` or `--sentinel`
    Failover,
}

impl FaultKindArg {
    pub const fn kind(self) -> FaultType {
        match self {
            FaultKindArg::Pause => FaultType::Pause,
            FaultKindArg::Cut => FaultType::Cut,
            FaultKindArg::SlowWork => FaultType::SlowWork,
            FaultKindArg::Restart => FaultType::Restart,
            FaultKindArg::Failover => FaultType::Failover,
            FaultKindArg::Kill => FaultType::Kill,
            FaultKindArg::Error => FaultType::Error,
            FaultKindArg::Refuse => FaultType::Refuse,
            FaultKindArg::Silence => FaultType::Silence,
            FaultKindArg::Clock => FaultType::Clock,
        }
    }
}

impl TryArgs {
    /// The faults given on the command line for a single run; empty with `--no-fault`. `None` if fencepost
    /// should search for harmful faults itself.
    pub fn planned(&self) -> Option<Vec<PlacedFault>> {
        let mut faults = [&self.pause[..], &self.cut, &self.fault].concat();
        faults.sort();
        (self.no_fault || !faults.is_empty()).then_some(faults)
    }

    /// Fills in the options missing from the command line with those from the options file, if one was given.
    pub fn with_file(&self) -> Result<TryArgs, Refused> {
        let Some(path) = &self.file else { return Ok(self.clone()) };
        let help = "a program of yours comes after `--`: `fencepost try -- python worker.py`";
        let text = std::fs::read_to_string(path).map_err(|error| Refused::unreadable(path, error, help))?;
        let file: Options = toml::from_str(&text).map_err(|error| invalid_file(path, &error))?;
        let own = self.options.clone();
        let options = Options {
            redis: non_empty_or(own.redis, file.redis),
            replica: own.replica || file.replica,
            pairs: own.pairs || file.pairs,
            sentinel: own.sentinel.or(file.sentinel),
            mysql: own.mysql.or(file.mysql),
            etcd: own.etcd.or(file.etcd),
            zookeeper: own.zookeeper.or(file.zookeeper),
            consul: own.consul.or(file.consul),
            stagger: own.stagger.or(file.stagger),
            limit: own.limit.or(file.limit),
            lease: own.lease.or(file.lease),
            outside: own.outside.or(file.outside),
            server: own.server.or(file.server),
            copies: own.copies.or(file.copies),
            permits: own.permits.or(file.permits),
            program: Vec::new(),
            lock: non_empty_or(own.lock, file.lock),
            postgres: non_empty_or(own.postgres, file.postgres),
            inside: own.inside.or(file.inside),
            effect: own.effect.or(file.effect),
            workload: own.workload.or(file.workload),
            preset: own.preset.or(file.preset),
            before: own.before.or(file.before),
            after: own.after.or(file.after),
            faults: non_empty_or(own.faults, file.faults),
            budget: own.budget.or(file.budget),
            real_time: own.real_time || file.real_time,
            jobs: own.jobs.or(file.jobs),
        };
        let program = non_empty_or(self.program.clone(), file.program);
        Ok(TryArgs { program, options, ..self.clone() })
    }
}

fn one_or_several<'de, D: serde::Deserializer<'de>>(value: D) -> Result<Vec<u16>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected a port such as 6379, or a list of ports")]
    enum Ports {
        One(u16),
        Several(Vec<u16>),
    }
    Ok(match Ports::deserialize(value)? {
        Ports::One(port) => vec![port],
        Ports::Several(ports) => ports,
    })
}

/// Returns the first list, or the second one if the first is empty.
fn non_empty_or<T>(first: Vec<T>, second: Vec<T>) -> Vec<T> {
    if first.is_empty() { second } else { first }
}

fn invalid_file(path: &Path, error: &toml::de::Error) -> Refused {
    Refused::bad(
        format!("`{}` is no file for `fencepost try`\n{}", path.display(), error.to_string().trim_end()),
        "`fencepost new try` writes one to start from",
    )
}

fn pause(text: &str) -> Result<PlacedFault, String> {
    let (place, time) = text.rsplit_once(':').ok_or("it looks like `w1:9:31s`")?;
    Ok(PlacedFault { place: place.parse()?, fault: InjectedFault::Pause(span(time)?) })
}

fn cut(text: &str) -> Result<PlacedFault, String> {
    Ok(PlacedFault { place: text.parse()?, fault: InjectedFault::Cut })
}

fn planned(text: &str) -> Result<PlacedFault, String> {
    let mut parts = text.splitn(4, ':');
    let place: FaultMoment =
        format!("{}:{}", parts.next().unwrap_or(""), parts.next().unwrap_or("")).parse()?;
    let (kind, time) = (parts.next().unwrap_or(""), parts.next());
    let length = || span(time.ok_or_else(|| format!("`{kind}` needs a time, such as `{kind}:31s`"))?);
    let shift = || {
        let time = time.ok_or_else(|| format!("`{kind}` needs a time, such as `{kind}:-31s`"))?;
        let (sign, time) = time.strip_prefix('-').map_or((1, time), |time| (-1, time));
        Ok::<i64, String>(sign * span(time)?.0 as i64)
    };
    let fault = match kind {
        "pause" => InjectedFault::Pause(length()?),
        "cut" => InjectedFault::Cut,
        "kill" => InjectedFault::Kill,
        "error" => InjectedFault::Error,
        "refuse" => InjectedFault::Refuse(length()?),
        "silence" => InjectedFault::Silence(length()?),
        "slow-work" => InjectedFault::SlowWork(length()?),
        "restart" => InjectedFault::Restart { keeps_data: true },
        "restart-empty" => InjectedFault::Restart { keeps_data: false },
        "clock" => InjectedFault::SetClock(shift()?),
        "failover" => InjectedFault::Failover,
        "server-clock" | "redis-clock" => InjectedFault::SetStoreClock(shift()?),
        _ => return Err(format!("no fault is called `{kind}`; `--help` lists them")),
    };
    Ok(PlacedFault { place, fault })
}

fn span(text: &str) -> Result<Span, String> {
    text.parse().map_err(|_| format!("`{text}` is no time; a time looks like `31s` or `500ms`"))
}
