//! The command line of `fencepost run`.

use crate::command::shared_args::ExecutionArgs;
use crate::command::storage::{Folder, may_keep_unasked};
use crate::config;
use crate::scheduler::PartitionArg;
use crate::supervisor::CommandStart;
use clap::{Args, ValueEnum};
use fencepost_sweep::store::REPORTS;
use fencepost_sweep::{RunRequest, Seeds};
use std::path::{Path, PathBuf};

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct RunArgs {
    /// Scenario files, folders, ids, `scenario/variant`, or globs [default: the suites
    /// `regressions`, `smoke` and `classics`]
    pub what: Vec<String>,
    /// Show locks as rows and faults as columns, confirm each `no harm` by a search, and write a page
    #[arg(long)]
    pub grid: bool,
    /// Only ask what happens: ignore the violations under `[expect]`, and exit with 1 only if a
    /// lock breaks its own promise
    #[arg(long, conflicts_with_all = ["accept", "accept_weaker"])]
    pub ask: bool,
    /// Write the page to this file [default: with `--grid`, `index.html` next to the stored run]
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Number of seeds (`500`) or a range (`50..100`) [default: as declared in each scenario]
    #[arg(long, value_name = "N|A..B")]
    pub seeds: Option<Seeds>,
    /// Run only these locks or variants, such as `redis,quorum` or `'sql-*'`. A preset or a real system, such
    /// as `systems/etcd.toml`, joins every scenario, and so does any other lock with `--grid`
    #[arg(long, value_name = "LIST")]
    pub lock: Vec<String>,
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
    /// Also run the scenario with 1 to 10,000 clients and no faults, and write the page to this file
    #[arg(long, value_name = "FILE")]
    pub contention: Option<PathBuf>,
    /// Profile in `.config/fencepost.toml` for options not given here [default: default]
    #[arg(long, value_name = "NAME")]
    pub profile: Option<String>,
    /// Compare with a stored run, and exit with 1 if a safety property, a margin or a figure with a floor got worse
    #[arg(long, value_name = "RUN")]
    pub against: Option<String>,
    /// Update the expectations and floors of the scenarios, but do not add violations of safety
    #[arg(long)]
    pub accept: bool,
    /// Like `--accept`, but also accept safety violations outside the claims of the lock, broken floors, and whatever
    /// fails `--against`
    #[arg(long)]
    pub accept_weaker: bool,
    /// Store the run in `reports` [default: with `--grid`, or if that folder or
    /// `.config/fencepost.toml` exists]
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
        let lock = (!self.lock.is_empty()).then(|| self.lock.join(","));
        RunRequest { what: self.what.clone(), lock, scenario: self.scenario.clone() }
    }

    /// The folder for the run's results; `None` if nothing needs one.
    pub(super) fn folder(&self, began: &CommandStart) -> Option<Folder> {
        // Store results by default inside a project, which is recognised by `reports/` or
        // `.config/fencepost.toml`. The grid's page needs a place everywhere.
        let is_project = self.grid || Path::new(REPORTS).is_dir() || config::exists();
        let is_kept = self.store || self.out.is_some() || is_project && may_keep_unasked();
        if is_kept && !self.no_store {
            return Some(Folder::kept(self.out.as_deref(), &self.what, began));
        }
        self.reads_store().then(|| Folder::temporary(began))
    }

    /// Whether an output is read from the stored run, which therefore has to exist and to have measurements.
    pub fn reads_store(&self) -> bool {
        self.grid || self.html.is_some() || self.contention.is_some()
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
