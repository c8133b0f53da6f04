//! `fencepost explore`: searches for violations until a limit is reached or every plan was tried.

use super::shared_args::{Common, Format};
use super::{Outcome, save_run, select};
use crate::output::{print, print_data, print_stderr};
use crate::progress::ProgressLine;
use crate::scheduler::PartitionArg;
use crate::stopwatch::{self, Stopwatch};
use crate::supervisor::Supervision;
use crate::time_limit::TimeLimit;
use crate::typed_command::quoted_path;
use clap::{Args, ValueEnum};
use fencepost_explore::search::{
    Deviation, FoundViolation, PartialStrategy, PlaceScope, RandomStrategy, SearchEnd, SearchFindings,
    SearchOptions, SearchProgress, SearchState, SearchTarget, StateError, Strategy, SystematicOptions,
    SystematicStrategy, search,
};
use fencepost_explore::{ViolationSignature, shrink_found};
use fencepost_model::Span;
use fencepost_model::lock_name::{PAXOS, QUORUM};
use fencepost_report::{search as report, shrunk};
use fencepost_sim::{INTERRUPTED, Interruption, Runtime};
use fencepost_sweep::store::old_runs::former_id;
use fencepost_sweep::{Catalogue, Exit, Partition, Refused, ReplayError, RunRequest, StopFlag};
use std::fs;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Interval at which the state of a search is saved.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Debug, Args)]
pub(crate) struct ExploreArgs {
    /// Scenario files, folders, ids, `scenario/variant`, or globs
    #[arg(required = true)]
    pub what: Vec<String>,
    /// Search only variants whose lock matches
    #[arg(long, value_name = "GLOB")]
    pub lock: Option<String>,
    /// Method of choosing plans
    #[arg(long, value_enum, default_value_t = StrategyArg::Random)]
    pub strategy: StrategyArg,
    /// Systematic: maximum number of faults in a plan
    #[arg(long, value_name = "N", default_value_t = 2)]
    pub deviations: usize,
    /// Systematic: points at which faults are injected
    #[arg(long, value_enum, default_value_t = Points::All)]
    pub points: Points,
    /// Systematic: kinds of faults, such as `pause,kill` [default: those in the scenario]
    #[arg(long, value_name = "KINDS", value_delimiter = ',')]
    pub kinds: Vec<String>,
    /// Systematic: do not skip plans that continue like an earlier one; slower, same result
    #[arg(long)]
    pub no_merge: bool,
    /// Random: first seed. Systematic: seed of the run without faults
    #[arg(long, value_name = "SEED", default_value_t = 0)]
    pub from: u64,
    /// Random: use the scenario as written, without varying its configuration
    #[arg(long)]
    pub as_written: bool,
    /// Time limit for each variant, such as `10m`
    #[arg(long = "for", value_name = "TIME")]
    pub budget: Option<Span>,
    /// Maximum number of runs for each variant
    #[arg(long, value_name = "N")]
    pub runs: Option<u64>,
    /// Stop at the first violation that the scenario does not expect. A random search without
    /// another limit ends after a minute
    #[arg(long)]
    pub first: bool,
    /// Shrink every violation, not only the most serious one
    #[arg(long, conflicts_with = "no_shrink")]
    pub shrink_all: bool,
    /// Do not shrink violations
    #[arg(long)]
    pub no_shrink: bool,
    /// Start over instead of continuing an interrupted search
    #[arg(long)]
    pub anew: bool,
    /// Search only part K of N, to split a search between machines. With `auto` or `auto/N`, a
    /// Slurm array, Kubernetes or the CI server decides which part
    #[arg(long, value_name = "K/N")]
    pub partition: Option<PartitionArg>,
    /// Number of threads [default: one per processor]
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<NonZero<usize>>,
    /// Folder for violations and interrupted searches
    #[arg(long, value_name = "FOLDER", default_value = ".fencepost")]
    pub folder: PathBuf,
    #[command(flatten)]
    pub common: Common,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum StrategyArg {
    /// Random plans, each with its own configuration
    Random,
    /// Every plan with a small number of faults
    Systematic,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Points {
    /// Every point of the run
    All,
    /// Points that involve a client's code
    Clients,
}

pub(crate) fn explore(catalogue: &Catalogue, args: &ExploreArgs, supervision: &Supervision) -> Outcome {
    let runtime = args.common.runtime()?;
    let request = RunRequest { what: args.what.clone(), lock: args.lock.clone(), scenario: None };
    let (selection, mut exit) = select(catalogue, &request)?;
    if args.strategy == StrategyArg::Random && args.budget.is_none() && args.runs.is_none() && !args.first {
        let help = "add `--for 1m`, `--runs 100000`, `--first` or `--strategy systematic`";
        return Err(Refused::bad("a random search has no end of its own", help).into());
    }
    let partition = args.partition.map(PartitionArg::resolve).transpose()?;
    let stop = supervision.stop_on_ctrl_c();
    for (scenario, variant) in selection.variants().take_while(|_| !stop.is_raised()) {
        let target = SearchTarget::new(catalogue, scenario, &variant.name, runtime)?;
        let resumes = supervision.is_restart() || !args.anew;
        let search =
            VariantSearch { catalogue, args, partition, resumes, target: &target, runtime, stop: &stop };
        exit = exit.worst(search.explore()?);
    }
    Ok(if stop.is_raised() { exit.worst(Exit::Stopped) } else { exit })
}

struct VariantSearch<'a> {
    catalogue: &'a Catalogue,
    args: &'a ExploreArgs,
    /// This machine's share of the search, from `--partition`; `None` for the whole search.
    partition: Option<Partition>,
    /// Whether to continue from the saved state of an interrupted search. With `--anew`, this happens only
    /// after the supervisor has restarted a crashed process.
    resumes: bool,
    target: &'a SearchTarget<'a>,
    runtime: Runtime,
    stop: &'a StopFlag,
}

impl VariantSearch<'_> {
    fn explore(&self) -> Result<Exit, ReplayError> {
        let is_endless = self.args.strategy == StrategyArg::Random && self.args.runs.is_none();
        let budget = self.args.budget.or(is_endless.then_some(Span::from_secs(60)));
        let limit = TimeLimit::start(budget, self.stop, self.target.variant.kind.is_real());
        let findings = match limit.search(|stop| self.find(&limit, stop)) {
            Err(ReplayError::Internal(message)) if message == INTERRUPTED => None,
            findings => findings?,
        };
        let Some(findings) = findings else {
            print_stderr("unclear: the search ended before its first result\n");
            return Ok(Exit::Unclear);
        };
        let most_severe = findings.most_severe(self.target);
        let is_shrunk = |found: &&FoundViolation| {
            !self.args.no_shrink
                && (self.args.shrink_all || most_severe.is_some_and(|it| std::ptr::eq(it, *found)))
        };
        limit.shrink(|stop| {
            findings.breaks.iter().filter(is_shrunk).for_each(|found| self.shrink(found, stop))
        });
        Ok(if findings.crashes > 0 {
            Exit::Internal
        } else if findings.unexpected(self.target).next().is_some() {
            Exit::Unexpected
        } else if findings.unclear.is_some() {
            Exit::Unclear
        } else {
            Exit::AsExpected
        })
    }

    /// Searches, and prints the findings. `None` if the search is stopped before it has any result.
    fn find(&self, limit: &TimeLimit<'_>, stop: &StopFlag) -> Result<Option<SearchFindings>, ReplayError> {
        let watch = Stopwatch::start();
        let strategy = self.strategy()?;
        let pretty = self.args.common.format == Format::Pretty;
        if pretty {
            print(&report::start_text(self.target, &*strategy));
        }
        let state = self.state_file(&*strategy);
        let mut progress = self.resume(&state, &*strategy)?;
        // The saved violations may not all have been run again, so leave their file as it is.
        if Interruption::is_active() {
            return Ok(None);
        }
        let (end, seconds) = self.search(&*strategy, &mut progress, &state, &watch, (limit, stop));
        match end {
            SearchEnd::Stopped | SearchEnd::RunsSpent => self.write(&state, &*strategy, &progress)?,
            // The search has finished, so delete the state that was saved for resuming it.
            SearchEnd::Exhausted | SearchEnd::Broken => drop(fs::remove_file(&state)),
        }
        if pretty {
            print(&report::end_text(self.target, &*strategy, end, &progress));
        } else {
            let value = report::to_json(self.target, &*strategy, end, &progress);
            print_data(&format!("{value}\n"));
        }
        print_stderr(&format!("{seconds}\n"));
        let has_result =
            end != SearchEnd::Stopped || progress.unit > 0 || !progress.findings.breaks.is_empty();
        Ok(has_result.then_some(progress.findings))
    }

    /// A file name suffix such as `.part-2-of-8`, so that machines that split a search can share one folder.
    fn part_name(&self) -> String {
        self.partition.map_or(String::new(), |it| format!(".part-{}-of-{}", it.part, it.of))
    }

    fn strategy(&self) -> Result<Box<dyn Strategy>, ReplayError> {
        let whole: Box<dyn Strategy> = match self.args.strategy {
            StrategyArg::Random => {
                Box::new(RandomStrategy { from: self.args.from, as_written: self.args.as_written })
            }
            StrategyArg::Systematic => {
                let options = SystematicOptions {
                    deviations: self.args.deviations,
                    reach: match self.args.points {
                        Points::All => PlaceScope::All,
                        Points::Clients => PlaceScope::Clients,
                    },
                    kinds: self.args.kinds.iter().map(|word| deviation(word)).collect::<Result<_, _>>()?,
                    seed: self.args.from,
                    merge: !self.args.no_merge,
                };
                Box::new(SystematicStrategy::new(self.target, options).map_err(ReplayError::Internal)?)
            }
        };
        Ok(match self.partition {
            Some(partition) => Box::new(PartialStrategy { whole, partition }),
            None => whole,
        })
    }

    /// Runs the search within its time limit. Returns how it ended, and a description of its speed.
    fn search(
        &self,
        strategy: &dyn Strategy,
        progress: &mut SearchProgress,
        state: &Path,
        watch: &Stopwatch,
        (limit, stop): (&TimeLimit<'_>, &StopFlag),
    ) -> (SearchEnd, String) {
        let is_unexpected: fn(&SearchTarget<'_>, &FoundViolation) -> bool =
            |target, found| found.is_unexpected(target);
        let until = self.args.first.then_some(is_unexpected);
        let options = SearchOptions { jobs: self.args.jobs, runs: self.args.runs, until };
        let before = progress.findings.runs;
        let (mut written, mut first_break, status_line) = (Duration::ZERO, None, ProgressLine::new());
        let end = search(self.target, strategy, options, progress, stop, &mut |progress| {
            let spent = watch.elapsed();
            if first_break.is_some() && !self.args.no_shrink && limit.is_time_to_shrink() {
                stop.raise();
            }
            if first_break.is_none() && !progress.findings.breaks.is_empty() {
                first_break = Some(spent);
            }
            let runs = progress.findings.runs - before;
            status_line.show(&report::progress_line(progress, watch.per_second(runs)));
            if spent >= written + CHECKPOINT_INTERVAL {
                written = spent;
                // Ignore errors when saving a checkpoint; the final save reports them.
                let _ = SearchState::of(self.target, strategy, progress).write(state);
            }
        });
        status_line.end();
        let runs = progress.findings.runs - before;
        let mut seconds = format!("{watch}, {} runs per second", watch.per_second(runs));
        if let Some(first) = first_break {
            seconds += &format!(", first violation after {}", stopwatch::seconds(first));
        }
        (end, seconds)
    }

    /// The file with the saved search. One that was saved before the scenario or lock was renamed stays in use.
    fn state_file(&self, strategy: &dyn Strategy) -> PathBuf {
        let file = |scenario: &str, variant: &str| {
            let name = format!("{scenario}.{variant}.{}{}.json", strategy.word(), self.part_name());
            self.args.folder.join("explore").join(name)
        };
        let (scenario, variant) = (self.target.scenario, &self.target.variant.name);
        let old_variant = Some(QUORUM).filter(|old| variant == PAXOS && scenario.variant(old).is_none());
        let current = file(&scenario.id, variant);
        let old = file(former_id(&scenario.id), old_variant.unwrap_or(variant));
        if !current.exists() && old.exists() { old } else { current }
    }

    fn resume(&self, state: &Path, strategy: &dyn Strategy) -> Result<SearchProgress, Refused> {
        if !self.resumes {
            // Delete the saved state, so that a later command does not resume from it.
            let _ = fs::remove_file(state);
            return Ok(SearchProgress::default());
        }
        let path = state.display();
        let help = "add `--anew` to start over";
        match SearchState::resume(state, self.target, strategy) {
            Ok(None) => Ok(SearchProgress::default()),
            Ok(Some(resumed)) => {
                print_stderr(&format!(
                    "continuing after {} runs, from `{path}`\n",
                    resumed.progress.findings.runs
                ));
                if resumed.is_rewound {
                    print_stderr(
                        "  the plans have changed: the findings are kept, and every plan is run again\n",
                    );
                }
                for property in resumed.not_reproduced.iter().filter(|_| !Interruption::is_active()) {
                    print_stderr(&format!("  a saved violation of `{property}` no longer occurs\n"));
                }
                Ok(resumed.progress)
            }
            Err(StateError::Another) => {
                print_stderr(&format!(
                    "starting over: `{path}` is about other options or another scenario\n"
                ));
                Ok(SearchProgress::default())
            }
            Err(StateError::Io(error)) => Err(Refused::unreadable(state, error, help)),
            Err(StateError::Unreadable(message)) => Err(Refused::bad(message, help)),
        }
    }

    fn write(&self, path: &Path, strategy: &dyn Strategy, progress: &SearchProgress) -> Result<(), Refused> {
        SearchState::of(self.target, strategy, progress)
            .write(path)
            .map_err(|error| Refused::unwritable(path, error, "name another folder with `--folder`"))
    }

    /// Shrinks a violation and writes it to a file.
    fn shrink(&self, found: &FoundViolation, stop: &StopFlag) {
        let watch = Stopwatch::start();
        let signature = ViolationSignature::of(found.property, &found.violation, &found.roster);
        let scenario = self.target.scenario;
        let (variant, part) = (&self.target.variant.name, self.part_name());
        let name = format!("found/{}-{variant}-{}-run-{}{part}", scenario.id, found.property, found.run);
        let smaller =
            shrink_found(self.catalogue, scenario, &found.plan, &signature, self.runtime, stop).ok();
        if smaller.is_some() {
            print_stderr(&format!("shrunk {} in {watch}\n", found.property));
        }
        let path =
            save_run(&self.args.folder, &name, smaller.as_ref().map(shrunk::regression_file), &found.plan);
        if let Some(path) = path.filter(|_| self.args.common.format == Format::Pretty) {
            print(&format!("  Next  fencepost replay {}\n", quoted_path(&path)));
        }
    }
}

fn deviation(word: &str) -> Result<Deviation, Refused> {
    let names = Deviation::ALL.iter().map(|(_, name, _)| *name);
    Deviation::of(word).ok_or_else(|| Refused::not_among(["kind of fault", "kinds"], word, names))
}
