//! The commands and their arguments. Their comments are the text of `--help`.

use crate::command::{
    advise, check, compare, detection, explore, margin, necessary, remedies, survey, try_program,
};
use crate::scheduler::PartitionArg;
use clap::{Args, Parser, Subcommand, ValueEnum};
use fencepost_explore::advise::{AdviseOptions, PlaceSample};
use fencepost_explore::{Refused, RunRequest, Seeds};
use fencepost_model::Span;
use fencepost_sim::Runtime;
use std::num::NonZero;
use std::path::PathBuf;

/// Is your distributed lock safe, under which faults, and by what margin?
#[derive(Debug, Parser)]
#[command(name = "fencepost", bin_name = "fencepost", version, max_term_width = 80, arg_required_else_help = true, after_help = AFTER)]
pub(crate) struct Cli {
    #[command(subcommand)]
    pub command: Command,
}

const AFTER: &str = "\
Examples:
  fencepost try                      how a pause loses an update
  fencepost try -- python worker.py  your own program, in any language
  fencepost run classics             how locks fail, and what prevents it

Exit codes: 0 as expected, 1 unexpected, 2 unclear, 3 a run did not repeat,
4 nothing selected, 130 stopped, 254 wrong input, 255 a bug in fencepost.";

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Test your own program under pauses and other faults
    Try(Box<try_program::TryArgs>),
    /// Run simulated locks under faults
    Run(RunArgs),
    /// Search for failures, with random faults or every combination
    Explore(explore::ExploreArgs),
    /// Find how large a fault the lock tolerates
    Margin(margin::MarginArgs),
    /// Check your lock's settings against your pauses and outages
    Advise(advise::AdviseArgs),
    /// Compare changes that could make your lock safe
    Remedies(remedies::RemediesArgs),
    /// Compare your own lock with one that ships, and show only what differs
    Compare(compare::CompareArgs),
    /// Find which faults a failure needs
    Necessary(necessary::NecessaryArgs),
    /// Check that the searches find known bugs
    Detection(detection::DetectionArgs),
    /// The old name of `detection`, with the old event names in its JSON
    #[command(hide = true)]
    Teeth(detection::DetectionArgs),
    /// Run one case again and show what happened
    Replay(ReplayArgs),
    /// Write the smallest scenario that still fails
    Shrink(ShrinkArgs),
    /// Judge a recorded history, from production, Jepsen or your tests
    Check(check::CheckArgs),
    /// List scenarios, locks, library presets or stored runs
    List(ListArgs),
    /// Explain a term, an exit code, a lock or a library
    Explain(ExplainArgs),
    /// Create a file or project to start from
    New(NewArgs),
    /// Join the parts of a run that was split between machines
    Merge(MergeArgs),
    /// Write an HTML page about a stored run
    Report(ReportArgs),
    /// Delete old stored runs
    Prune(PruneArgs),
    /// Print the JSON schema of scenario or advice files
    Schema(SchemaArgs),
    /// Print a completion script for your shell
    Completions(CompletionsArgs),
    /// Write the man pages
    #[command(hide = true)]
    Man(ManArgs),
    /// Run the example program that `try` uses if it is given none
    #[command(hide = true)]
    Worker(WorkerArgs),
    /// Run the workers of many lock libraries under faults, and write pages about them
    #[command(hide = true)]
    Survey(survey::SurveyArgs),
}

#[derive(Debug, Args)]
pub(crate) struct SchemaArgs {
    /// Kind of file
    #[arg(value_enum, default_value = "scenario")]
    pub of: SchemaOf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum SchemaOf {
    /// Scenario files
    Scenario,
    /// Advice files, which `fencepost advise` reads
    Advice,
    /// Files with options for `fencepost try`
    Try,
}

#[derive(Debug, Args)]
pub(crate) struct CompletionsArgs {
    /// Shell to complete commands in
    #[arg(value_enum)]
    pub shell: clap_complete::Shell,
}

#[derive(Debug, Args)]
pub(crate) struct WorkerArgs {
    /// Send a fencing token with each write
    #[arg(long)]
    pub fenced: bool,
    /// Duration of the lease
    #[arg(long, value_name = "TIME", default_value = "30s", hide = true)]
    pub lease: Span,
    /// Port of Redis
    #[arg(long, value_name = "PORT", default_value_t = 6379, hide = true)]
    pub redis: u16,
}

#[derive(Debug, Args)]
pub(crate) struct ManArgs {
    /// Folder to write to
    #[arg(long, value_name = "FOLDER")]
    pub out: PathBuf,
}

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

#[derive(Debug, Args)]
pub(crate) struct ReplayArgs {
    /// Case such as `pause-past-lease/plain@17`, stored case, scenario with one run, or JSON plan
    pub case: String,
    #[command(flatten)]
    pub common: Common,
    /// Also show messages and planned faults
    #[arg(long, short)]
    pub verbose: bool,
    /// Show every event, not only those of the tenures that matter
    #[arg(long)]
    pub all: bool,
    /// Print the plan as JSON instead of running it
    #[arg(long)]
    pub plan: bool,
    /// Print the run as a history for `fencepost check` or other tools
    #[arg(long, value_enum, conflicts_with_all = ["plan", "format", "verbose", "all", "svg", "messages", "html"])]
    pub export: Option<Export>,
    /// Draw the run as a diagram into an SVG file; `-` writes to standard output
    #[arg(long, value_name = "FILE", conflicts_with_all = ["plan", "format", "verbose"])]
    pub svg: Option<PathBuf>,
    /// Draw the messages between processes into an SVG file; `-` writes to standard output
    #[arg(long, value_name = "FILE", conflicts_with_all = ["plan", "format", "verbose"])]
    pub messages: Option<PathBuf>,
    /// Write an HTML page with the story and both diagrams; `-` writes to standard output
    #[arg(long, value_name = "FILE", conflicts_with_all = ["plan", "format", "verbose"])]
    pub html: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Export {
    /// The format in which Jepsen stores histories
    Edn,
    /// JSON Lines in fencepost's own format
    Jsonl,
}

#[derive(Debug, Args)]
pub(crate) struct ShrinkArgs {
    /// Case such as `pause-past-lease/plain@17`, or scenario file with one run
    pub case: String,
    /// The violated property to preserve [default: the most serious]
    #[arg(long, value_name = "PROPERTY")]
    pub keep: Option<String>,
    /// File to write; `-` writes to standard output [default: a new file in
    /// `scenarios/regressions`]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Runtime under the simulator [default: the best in this build]
    #[arg(long, value_enum, alias = fencepost_model::compat::RUNTIME_FLAG)]
    pub runtime: Option<RuntimeArg>,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct ExecutionArgs {
    /// Number of threads [default: one per processor]
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<NonZero<usize>>,
    /// Runtime under the simulator [default: the best in this build]
    #[arg(long, value_enum, alias = fencepost_model::compat::RUNTIME_FLAG)]
    pub runtime: Option<RuntimeArg>,
}

#[derive(Debug, Args)]
pub(crate) struct Common {
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Pretty)]
    pub format: Format,
    /// Runtime under the simulator [default: the best in this build]
    #[arg(long, value_enum, alias = fencepost_model::compat::RUNTIME_FLAG)]
    pub runtime: Option<RuntimeArg>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    Pretty,
    Json,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum RunFormat {
    #[default]
    Pretty,
    Json,
    /// Like `pretty`, with annotations at the lines of `[expect]` and a summary of the job
    Github,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum RuntimeArg {
    /// A madsim runtime, which also controls clocks and random numbers that libraries read directly
    Madsim,
    /// No runtime
    Bare,
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Kind of items
    #[arg(value_enum, default_value_t = Kind::Scenarios)]
    pub kind: Kind,
    /// For scenarios: suite to list, such as `zoo` [default: the classics and your own]
    pub suite: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Kind {
    Scenarios,
    Locks,
    Presets,
    Properties,
    Workloads,
    /// Stored runs
    Runs,
}

#[derive(Debug, Args)]
pub(crate) struct MergeArgs {
    /// Folders of all parts, a folder that contains them, or its URL in an object store
    /// (`s3://bucket/folder`)
    #[arg(required = true)]
    pub parts: Vec<PathBuf>,
    /// Folder for the merged results
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
    /// Output format
    #[arg(long, value_enum, default_value_t = MergeFormat::Pretty)]
    pub format: MergeFormat,
    /// Also write the results as JUnit
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Compare with a stored run, and exit with 1 if a safety property got worse
    #[arg(long, value_name = "RUN")]
    pub against: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum MergeFormat {
    Pretty,
    /// Like `pretty`, with annotations at the lines of `[expect]` and a summary of the job
    Github,
}

#[derive(Debug, Args)]
pub(crate) struct ReportArgs {
    /// Stored run, as a folder or a name in `reports` [default: the newest]
    pub run: Option<String>,
    /// Earlier run to compare with
    #[arg(long, value_name = "RUN")]
    pub against: Option<String>,
    /// Include the results of `fencepost detection --format json` from this file
    #[arg(long, value_name = "FILE", conflicts_with_all = ["summary", "decision"], alias = "teeth")]
    pub detection: Option<PathBuf>,
    /// File to write; `-` writes to standard output [default: `index.html` next to the run]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Write a short Markdown summary for a pull request instead
    #[arg(long, conflicts_with = "decision")]
    pub summary: bool,
    /// Write a Markdown decision record instead
    #[arg(long, conflicts_with = "against")]
    pub decision: bool,
}

#[derive(Debug, Args)]
pub(crate) struct PruneArgs {
    /// Number of newest runs to keep
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub keep: usize,
    /// List the runs that would be deleted, without deleting them
    #[arg(long)]
    pub dry_run: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ExplainArgs {
    /// Term such as `exclusive-belief`, `bounded pause`, `redis`, `hold`, or an exit code such as
    /// `3` [default: list all terms]
    pub word: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct NewArgs {
    /// `NAME` for a scenario in `scenarios/NAME.toml`; `lock NAME` for a project with your own
    /// lock; `advice` for an advice file; `try` for a try file that fits the project here;
    /// `workflow advice`, `workflow try` or `workflow lock` for a check on GitHub Actions; `sweep
    /// slurm`, `sweep kubernetes` or `sweep github` to split a run between machines
    #[arg(required = true, num_args = 1..=2, value_name = "WHAT")]
    pub what: Vec<String>,
    /// Write to this file or folder instead
    #[arg(long, value_name = "PATH")]
    pub out: Option<PathBuf>,
    /// For `lock`: the fencepost checkout that the project depends on [default: the checkout around
    /// here, or else the source that this program was installed from]
    #[arg(long, value_name = "FOLDER")]
    pub checkout: Option<PathBuf>,
    /// For GitHub: address of a release of fencepost for the runner to download [default: the runner
    /// builds fencepost once, from the source of this program]
    #[arg(long, value_name = "URL")]
    pub binary: Option<String>,
    /// For `sweep` and `workflow try`: number of parts [default: 8 for a sweep]
    #[arg(long, value_name = "N")]
    pub parts: Option<u64>,
    /// For `try` and `workflow try`: the program to test. For `sweep`: the arguments of `fencepost
    /// run`
    #[arg(last = true)]
    pub words: Vec<String>,
}

impl RunArgs {
    pub fn request(&self) -> RunRequest {
        RunRequest { what: self.what.clone(), lock: self.lock.clone(), scenario: self.scenario.clone() }
    }
}

impl ExecutionArgs {
    pub fn advise_options(&self) -> Result<AdviseOptions, Refused> {
        Ok(AdviseOptions { runtime: runtime(self.runtime)?, jobs: self.jobs, places: PlaceSample::All })
    }
}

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

/// Parses the arguments that follow `fencepost run`.
#[cfg(test)]
pub(crate) fn run_args(typed: &[&str]) -> RunArgs {
    match Cli::parse_from(["fencepost", "run"].iter().chain(typed)).command {
        Command::Run(args) => args,
        other => panic!("{other:?}"),
    }
}
