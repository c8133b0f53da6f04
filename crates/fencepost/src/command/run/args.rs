//! The command line of `fencepost run`.

use crate::command::shared_args::ExecutionArgs;
use crate::scheduler::PartitionArg;
use clap::{Args, ValueEnum};
use fencepost_explore::{RunRequest, Seeds};
use std::path::PathBuf;

#[derive(Clone, Debug, Args)]
pub(crate) struct RunArgs {
    /// Scenario files, folders, ids, `scenario/variant`, or globs [default: the suites
    /// `regressions`, `smoke` and `classics`]
    pub what: Vec<String>,
    /// Number of seeds (`500`) or a range (`50..100`) [default: as declared in each scenario]
    #[arg(long, value_name = "N|A..B")]
    pub seeds: Option<Seeds>,
    /// Run only variants whose lock matches
    #[arg(long, value_name = "GLOB")]
    pub lock: Option<String>,
    /// Run only scenarios whose id matches
    #[arg(long, value_name = "GLOB")]
    pub scenario: Option<String>,
    #[command(flatten)]
    pub execution: ExecutionArgs,
    /// Output format [default: pretty]
    #[arg(long, value_enum)]
    pub format: Option<RunFormat>,
    /// Also write the results as JUnit
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    #[command(flatten)]
    pub monitoring: crate::command::monitoring::MonitoringArgs,
    /// Also run the scenario with 1 to 10,000 clients and no faults, and write a page about it
    #[arg(long, value_name = "FILE")]
    pub contention: Option<PathBuf>,
    /// Profile in `.config/fencepost.toml` for options not given here [default: default]
    #[arg(long, value_name = "NAME")]
    pub profile: Option<String>,
    /// Compare with a stored run, and exit with 1 if a safety property got worse
    #[arg(long, value_name = "RUN")]
    pub against: Option<String>,
    /// Update the expectations in scenario files, but do not add violations of safety
    #[arg(long)]
    pub accept: bool,
    /// Like `--accept`, but also accept safety violations outside the claims of the lock
    #[arg(long)]
    pub accept_weaker: bool,
    /// Store the run in `reports` [default: if that folder or `.config/fencepost.toml` exists]
    #[arg(long, conflicts_with = "no_store")]
    pub store: bool,
    /// Do not store the run
    #[arg(long)]
    pub no_store: bool,
    /// Store the run in this folder
    #[arg(long, value_name = "DIR", conflicts_with = "no_store")]
    pub out: Option<PathBuf>,
    /// Also store measurements of every run: latencies, hand-overs, and recovery after crashes
    #[arg(long)]
    pub measure: bool,
    /// Run only part K of N, to split a run between machines; `fencepost merge` joins the parts.
    /// With `auto` or `auto/N`, a Slurm array, Kubernetes or the CI server decides which part
    #[arg(long, value_name = "K/N")]
    pub partition: Option<PartitionArg>,
    /// Show only results that are not as expected
    #[arg(long, short, conflicts_with = "verbose")]
    pub quiet: bool,
    /// Also show the events and faults that occurred
    #[arg(long, short)]
    pub verbose: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum RunFormat {
    #[default]
    Pretty,
    Json,
    /// Like `pretty`, with annotations at the lines of `[expect]` and a summary of the job
    Github,
}

impl RunArgs {
    pub fn request(&self) -> RunRequest {
        RunRequest { what: self.what.clone(), lock: self.lock.clone(), scenario: self.scenario.clone() }
    }
}

/// Parses the arguments that follow `fencepost run`.
#[cfg(test)]
pub(crate) fn run_args(typed: &[&str]) -> RunArgs {
    use crate::cli::Cli;
    use crate::command::Command;
    use clap::Parser;
    match Cli::parse_from(["fencepost", "run"].iter().chain(typed)).command {
        Command::Run(args) => args,
        other => panic!("{other:?}"),
    }
}
