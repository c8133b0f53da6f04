//! The arguments that several commands have in common.

use clap::{Args, ValueEnum};
use fencepost_jobfile::keys::JOB_TIMES;
use fencepost_model::Span;
use fencepost_scenario::Job;
use fencepost_sim::Runtime;
use fencepost_sweep::Refused;
use std::num::NonZero;

/// The numbers of the user's job, for `compare` and `verify`.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct JobArgs {
    /// Length of the lease, such as `30s` [default: the lock's own]
    #[arg(long, value_name = "TIME", alias = "ttl", value_parser = time_of_job)]
    lease: Option<Span>,
    /// Longest work under the lock
    #[arg(long, value_name = "TIME", value_parser = time_of_job)]
    work: Option<Span>,
    /// Time between two renewals in the background; `0s` for none
    #[arg(long, value_name = "TIME", value_parser = renewal)]
    renew: Option<Span>,
    /// Number of servers that keep the lock, including replicas
    #[arg(long, value_name = "N")]
    servers: Option<NonZero<u64>>,
    /// Longest time that a message travels one way
    #[arg(long, value_name = "TIME", value_parser = time_of_job)]
    latency: Option<Span>,
}

impl JobArgs {
    pub fn job(self) -> Job {
        let JobArgs { lease, work, renew, servers, latency } = self;
        Job { lease, work, renew, servers: servers.map(NonZero::get), latency, ..Job::default() }
    }
}

fn renewal(text: &str) -> Result<Span, String> {
    if text.parse() == Ok(Span::ZERO) { Ok(Span::ZERO) } else { time_of_job(text) }
}

pub(crate) fn time_of_job(text: &str) -> Result<Span, String> {
    let help = || format!("write a time from {} to {}, such as `30s`", JOB_TIMES.start(), JOB_TIMES.end());
    Some(text.parse()?).filter(|time| JOB_TIMES.contains(time)).ok_or_else(help)
}

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ExecutionArgs {
    /// Number of threads [default: one per processor]
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<NonZero<usize>>,
    /// Runtime under the simulator [default: the best in this build]
    #[arg(long, value_enum)]
    pub runtime: Option<RuntimeArg>,
}

#[derive(Debug, Args)]
pub(crate) struct Common {
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Pretty)]
    pub format: Format,
    /// Runtime under the simulator [default: the best in this build]
    #[arg(long, value_enum)]
    pub runtime: Option<RuntimeArg>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    Pretty,
    Json,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum RuntimeArg {
    /// A madsim runtime, which also controls clocks and random numbers that libraries read directly
    Madsim,
    /// No runtime. Your own code still gets madsim, if the build has it
    Bare,
}

impl ExecutionArgs {}

impl Common {
    pub fn runtime(&self) -> Result<Runtime, Refused> {
        runtime(self.runtime)
    }
}

/// Returns the runtime for the simulator. Fails if this build does not include it.
pub(crate) fn runtime(word: Option<RuntimeArg>) -> Result<Runtime, Refused> {
    let runtime = match word {
        None => Runtime::best(),
        Some(RuntimeArg::Madsim) => Runtime::Madsim,
        Some(RuntimeArg::Bare) => Runtime::Bare,
    };
    if runtime.is_available() {
        return Ok(runtime);
    }
    Err(Refused::bad(
        format!("this build has no {} runtime", runtime.word()),
        "build in the checkout, whose .cargo/config.toml sets `--cfg madsim`, with RUSTFLAGS unset",
    ))
}
