//! The project's own tasks: `cargo xtask test`, `tidy`, `shipped`, `programs`, `libraries`, `packages`,
//! `gallery`, `bench`, `slurm`, `conformance`, `arm` and `dist`.
//!
//! This crate depends on no other crate of the project, so it works even if they do not compile.

mod aim;
mod arm;
mod baseline;
mod bench;
mod bench_compare;
mod bench_library;
mod bench_page;
mod bench_peers;
mod bench_searches;
mod bench_size;
mod bench_start;
mod bench_systems;
mod bench_try;
mod bench_verify;
mod callgrind;
mod conformance;
mod cost;
mod dist;
mod gallery;
mod gate;
mod libraries;
mod long;
mod navigation;
mod outcome;
mod packages;
mod process;
mod programs;
mod shipped;
mod slurm;
mod tidy;
mod time_limit;
mod tools;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use crate::gate::part::Part;
use crate::gate::partition::Partition;
use crate::gate::plan::Plan;
use crate::gate::sixth::{self, Sixth};
use crate::long::LongPlan;
use crate::outcome::TaskOutcome;
use crate::process::root;
use crate::programs::ProgramSelection;

use clap::{Parser, Subcommand, value_parser};

#[derive(Parser)]
#[command(bin_name = "cargo xtask", about = "The project's chores")]
struct Cli {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Run the gate, or some of its parts
    Test {
        /// The parts to run whole [default: all parts, with a sixth of the tests of real programs]
        #[arg(value_enum)]
        parts: Vec<Part>,
        /// The same as `lints workbench`
        #[arg(long, conflicts_with_all = ["parts", "long"], hide = true)]
        fast: bool,
        /// The same as naming no part
        #[arg(long, conflicts_with_all = ["parts", "fast", "long"], hide = true)]
        quick: bool,
        /// In place of the gate, run the audit and a sixth of the other long sweeps
        #[arg(long, conflicts_with = "parts")]
        long: bool,
        /// Run all six sixths. With `--long`, that takes many hours
        #[arg(long)]
        all: bool,
        /// Run this sixth, from 1 to 6 [default: the commit's hash chooses it]
        #[arg(long, value_name = "K", conflicts_with = "all", value_parser = value_parser!(u8).range(1..=i64::from(sixth::COUNT)))]
        sixth: Option<u8>,
        /// Build the tests, and only print the steps and tests that would run
        #[arg(long)]
        list: bool,
        /// The seed from which the audit of `--long` draws its settings [default: a new one]
        #[arg(long, requires = "long")]
        seed: Option<u32>,
        /// Run only the share of one machine. Together, the shares run everything
        #[arg(long, value_name = "K/N", default_value = "1/1")]
        partition: Partition,
        /// Take the result of `cargo test` from this log, which `.ci/run` writes
        #[arg(long, value_name = "LOG", conflicts_with = "long", hide = true)]
        after: Option<PathBuf>,
    },
    /// Check the project's own rules
    Tidy,
    /// Run each suite, and `verify` and `compare` for each model and preset; fail on any unexpected verdict
    Shipped {
        /// Run only the commands with one of these words, such as `verify`, `zoo` or `redlock` [default: all]
        words: Vec<String>,
    },
    /// Install what the example programs need, and list the programs for tests
    Programs {
        /// Prepare every project, not only those that tests use
        #[arg(long)]
        all: bool,
        /// Only run the linters and type checkers of the example services, the plug-ins and the stepper
        #[arg(long)]
        lint: bool,
    },
    /// Run every lock library under faults, and recreate the page in real/reports/libraries
    Libraries {
        /// Further arguments for `fencepost survey`
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        args: Vec<String>,
    },
    /// Run `fencepost try` on other people's packages, and recreate the pages about known bugs, new bugs and queues
    Packages(packages::Options),
    /// Recreate the example report in reports/gallery
    Gallery,
    /// Measure times, instructions and memory; fail if fencepost has become slower or larger
    Bench {
        /// Take only this measurement [default: `times`, `instructions` and `memory`]
        #[arg(long, value_enum)]
        only: Option<bench::Measurement>,
    },
    /// Run a sweep on a private Slurm, kill one worker, and compare the result with that of one machine
    Slurm {
        /// Number of runs; with too few, the worker is done before it can be killed
        #[arg(long, default_value_t = 1_000_000)]
        runs: u64,
        /// The fencepost program to test [default: a build of this checkout]
        #[arg(long)]
        binary: Option<PathBuf>,
    },
    /// Run tests of CPython and Go natively and in virtual time, and compare their results
    Conformance(conformance::Options),
    /// Run the tracer's tests and the first example on an emulated aarch64 machine
    Arm(arm::Options),
    /// Build the archives, wheels and npm packages of a release, and the recipe of its container image
    Dist {
        /// Build only for this machine's processor [default: x86-64 and aarch64]
        #[arg(long)]
        native: bool,
        /// The cargo profile to build with
        #[arg(long, default_value = "dist")]
        profile: String,
    },
}

/// The sixth that a run of the tests includes; `None` for all.
fn choose_sixth(root: &Path, number: Option<u8>, runs_whole: bool) -> Option<Sixth> {
    match number {
        Some(number) => Some(Sixth::named(number)),
        None if runs_whole => None,
        None => Some(Sixth::of_checkout(root)),
    }
}

fn main() -> ExitCode {
    if let Some(path) = tools::search_path() {
        // SAFETY: no other thread exists yet.
        unsafe { std::env::set_var("PATH", path) };
    }
    let root = root();
    let outcome = match Cli::parse().task {
        Task::Test { long: true, all, sixth, list, seed, partition, .. } => {
            let sixth = choose_sixth(&root, sixth, all);
            let plan = LongPlan { sixth, seed: seed.unwrap_or_else(long::new_seed), partition };
            if list { long::list(&root, &plan).into() } else { long::run(&root, &plan) }
        }
        Task::Test { parts, fast, all, sixth, list, partition, after, .. } => {
            let named = if fast { vec![Part::Lints, Part::Workbench] } else { parts };
            let sixth = choose_sixth(&root, sixth, all || !named.is_empty());
            let parts = if named.is_empty() { Part::ALL.to_vec() } else { named };
            let plan = Plan { parts, sixth, partition };
            if list { gate::list(&root, &plan).into() } else { gate::run(&root, &plan, after.as_deref()) }
        }
        Task::Tidy => tidy::run(&root),
        Task::Shipped { words } => shipped::run(&root, &words),
        Task::Programs { all, lint } => {
            let selection = if all { ProgramSelection::All } else { ProgramSelection::Tested };
            if lint { programs::services::lint(&root, selection) } else { programs::run(&root, selection) }
        }
        Task::Libraries { args } => libraries::run(&root, &args),
        Task::Packages(options) => packages::run(&root, &options).into(),
        Task::Gallery => gallery::run(&root),
        Task::Bench { only } => bench::run(&root, only),
        Task::Slurm { runs, binary } => slurm::run(&root, runs, binary),
        Task::Conformance(options) => conformance::run(&root, &options),
        Task::Arm(options) => arm::run(&root, &options),
        Task::Dist { native, profile } => dist::run(&root, &profile, native).into(),
    };
    if let TaskOutcome::Failed(why) = &outcome
        && !why.is_empty()
    {
        eprintln!("error: {why}");
    }
    outcome.exit_code()
}
