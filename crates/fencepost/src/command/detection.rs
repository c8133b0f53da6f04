//! `fencepost detection`: checks that the search strategies find the bugs deliberately planted in the locks.

use super::shared_args::{Common, Format};
use super::{Outcome, index};
use crate::output::{print, print_data, print_stderr};
use crate::stopwatch::Stopwatch;
use crate::supervisor::Supervision;
use crate::time_limit::TimeLimit;
use clap::Args;
use fencepost_explore::detection::{
    AttemptLimits, DetectionMethod, DetectionResult, PlantedDefect, false_alarms, planted, search_for_defect,
};
use fencepost_explore::search::SearchTarget;
use fencepost_model::Span;
use fencepost_report::detection::{DefectResult, DetectionHead, StrategyResult, summary};
use fencepost_scenario::{Scenario, Variant};
use fencepost_sim::Runtime;
use fencepost_sweep::{Catalogue, Exit, ReplayError, StopFlag, threads};
use fencepost_verify::{Effort, SearchLimits, Subject, Tally, Verifier};
use std::num::NonZero;
use std::time::Duration;

#[derive(Debug, Args)]
pub(crate) struct DetectionArgs {
    /// Test only this lock
    #[arg(long)]
    pub lock: Option<String>,
    /// Test only this defect
    #[arg(long)]
    pub defect: Option<String>,
    /// Amount of work for each defect without its scenario, as for `verify`
    #[arg(long, value_name = "N", default_value = "1")]
    pub effort: Effort,
    /// Time limit for each other strategy, defect and start
    #[arg(long = "for", value_name = "TIME", default_value = "60s")]
    pub budget: Span,
    /// Maximum number of runs for each other strategy, defect and start
    #[arg(long, value_name = "N", default_value_t = 20_000)]
    pub runs: u64,
    /// Number of runs without the defect for each strategy, to look for false alarms
    #[arg(long, value_name = "N", default_value_t = 200)]
    pub twin_runs: u64,
    /// Number of starts for each strategy and defect
    #[arg(long, value_name = "N", default_value_t = 3)]
    pub starts: u64,
    /// Number of threads [default: one per processor]
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<NonZero<usize>>,
    #[command(flatten)]
    pub common: Common,
}

/// Searches for each planted bug. Returns [`Exit::Unexpected`] if a bug is not found, or if the same lock
/// without the bug raises a false alarm.
pub(crate) fn detection(catalogue: &Catalogue, args: &DetectionArgs, supervision: &Supervision) -> Outcome {
    let (runtime, index) = (args.common.runtime()?, index(catalogue)?);
    let (stop, watch) = (supervision.stop_on_ctrl_c(), Stopwatch::start());
    let wanted = |name: &str, asked: Option<&str>| asked.is_none_or(|asked| asked == name);
    let lock = args.lock.as_deref().map(|lock| catalogue.lock_name(lock));
    let mut rows = Vec::new();
    if args.common.format == Format::Json {
        print_data(&head(args).line());
    }
    for planted in planted(catalogue, &index)? {
        if stop.is_raised() || !wanted(planted.lock, lock) || !wanted(planted.defect, args.defect.as_deref())
        {
            continue;
        }
        let row = DefectTest { catalogue, args, planted: &planted, runtime, stop: &stop }.run()?;
        match args.common.format {
            Format::Pretty => print(&row.describe()),
            Format::Json => print_data(&row.line()),
        }
        rows.push(row);
    }
    if args.common.format == Format::Pretty {
        print(&summary(&rows));
    }
    print_stderr(&format!("{watch}\n"));
    let alarms = rows.iter().any(|row| row.false_alarms() > 0);
    Ok(match (stop.is_raised(), alarms || rows.iter().any(|row| !row.caught)) {
        (true, _) => Exit::Stopped,
        (false, true) => Exit::Unexpected,
        (false, false) => Exit::AsExpected,
    })
}

/// Builds the header of the results: fencepost's version, and the time and run limits for finding each bug.
fn head(args: &DetectionArgs) -> DetectionHead {
    DetectionHead {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        most_millis: args.budget.0 / 1_000_000,
        most_runs: args.runs,
        twin_runs: args.twin_runs,
        starts: args.starts,
        jobs: threads(args.jobs) as u64,
    }
}

struct DefectTest<'a> {
    catalogue: &'a Catalogue,
    args: &'a DetectionArgs,
    planted: &'a PlantedDefect,
    runtime: Runtime,
    stop: &'a StopFlag,
}

impl DefectTest<'_> {
    fn run(&self) -> Result<DefectResult, ReplayError> {
        let PlantedDefect { lock, defect, place } = self.planted;
        let mut strategies = Vec::new();
        if let Some((scenario, variant)) = place {
            let target = SearchTarget::new(self.catalogue, scenario, variant, self.runtime)?;
            for (method, _) in DetectionMethod::ALL {
                strategies.push(self.measure(&target, method)?);
            }
            strategies.push(self.verify(scenario, &target.variant).map_err(ReplayError::Internal)?);
        }
        let place = place.as_ref().map(|(scenario, variant)| format!("{}/{variant}", scenario.id));
        let caught = strategies.iter().any(|result| result.caught > 0);
        Ok(DefectResult { lock: lock.to_string(), defect: defect.to_string(), place, caught, strategies })
    }

    /// Searches with nothing but the lock, its settings and its gate. The twin gets at least as many runs as the
    /// defect has needed.
    fn verify(&self, scenario: &Scenario, variant: &Variant) -> Result<StrategyResult, String> {
        let limits = SearchLimits { effort: Some(self.args.effort), partition: None, jobs: self.args.jobs };
        let search = |subject: &Subject, runs: u64| {
            let is_done = |tally: &Tally, _| {
                tally.first.is_some() || tally.coverage.runs >= runs || self.stop.is_raised()
            };
            Verifier::new(self.catalogue, subject, self.runtime).search(limits, &is_done)
        };
        let watch = Stopwatch::start();
        let found = search(&Subject::of(self.catalogue, scenario, variant), u64::MAX)?;
        let (runs, time) = (found.coverage.runs, watch.elapsed());
        let mut correct = scenario.clone();
        correct.variants = vec![Variant { defects: Vec::new(), ..variant.clone() }];
        let twin = search(
            &Subject::of(self.catalogue, &correct, &correct.variants[0]),
            self.args.twin_runs.max(found.first.map_or(0, |(_, run)| run)),
        )?;
        let alarms = Vec::from_iter(twin.first.map(|(property, run)| ("its twin".to_owned(), property, run)));
        Ok(StrategyResult::of_verify(
            DetectionResult { caught: found.first, runs, failed: None },
            time,
            alarms,
        ))
    }

    fn measure(
        &self,
        target: &SearchTarget<'_>,
        method: DetectionMethod,
    ) -> Result<StrategyResult, ReplayError> {
        let budget = AttemptLimits { runs: self.args.runs, jobs: self.args.jobs };
        let mut searches: Vec<(DetectionResult, Duration)> = Vec::new();
        let limit = || TimeLimit::start(Some(self.args.budget), self.stop, false);
        for start in (0..self.args.starts).take_while(|_| !self.stop.is_raised()) {
            let watch = Stopwatch::start();
            let found =
                limit().search(|stop| search_for_defect(target, method, start, budget, stop, &mut |_| {}));
            searches.push((found, watch.elapsed()));
        }
        let twins = AttemptLimits { runs: self.args.twin_runs, ..budget };
        let alarms = limit().search(|stop| {
            false_alarms(self.catalogue, self.planted, method, twins, self.runtime, stop, &mut |_| {})
        });
        Ok(StrategyResult::of(method, &searches, alarms.map_err(ReplayError::Internal)?))
    }
}
