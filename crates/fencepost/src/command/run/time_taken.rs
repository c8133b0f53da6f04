//! Reports how long `fencepost run` took, and estimates how long it would take with 1,000 seeds.

use super::args::RunArgs;
use fencepost_sweep::{Row, Selection, Summary};
use std::time::Duration;

/// The number of seeds in a thorough run, enough to find rare failures.
const THOROUGH: u64 = 1_000;

/// Counts the simulated events, and extrapolates them to 1,000 seeds to estimate the time of a thorough run.
#[derive(Default)]
pub(super) struct TimeTaken {
    done: f64,
    thorough: f64,
}

impl TimeTaken {
    pub fn add(&mut self, row: &Row, selection: &Selection) {
        let chosen = selection.scenarios.iter().find(|chosen| chosen.scenario.id == row.scenario);
        let most = chosen.and_then(|chosen| chosen.scenario.seeds_max).unwrap_or(THOROUGH);
        let events = row.tally.events as f64;
        self.done += events;
        self.thorough += events / row.tally.runs.max(1) as f64 * most.min(THOROUGH) as f64;
    }

    /// Formats the line that says how long the run took, for standard error.
    pub fn describe(&self, args: &RunArgs, threads: usize, summary: &Summary, took: Duration) -> String {
        let seconds = took.as_secs_f64();
        if args.verbose {
            let rate = (summary.runs as f64 / seconds.max(1e-3)).round();
            return format!("{seconds:.1} s on {threads} threads, {rate} runs per second\n");
        }
        let times = self.thorough / self.done.max(1.0);
        let is_whole = args.partition.is_none() && !summary.stopped;
        if is_whole && times > 1.5 {
            let time = roughly(seconds * times);
            return format!(
                "{seconds:.1} s. Add -v for details, or --seeds {THOROUGH} for rarer failures ({time}).\n"
            );
        }
        format!("{seconds:.1} s. Add -v for details.\n")
    }
}

fn roughly(seconds: f64) -> String {
    match seconds {
        ..1.0 => "1 s".to_owned(),
        ..90.0 => format!("about {seconds:.0} s"),
        ..5_400.0 => format!("about {:.0} min", seconds / 60.0),
        _ => format!("about {:.0} h", seconds / 3_600.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::run::args::run_args;

    fn describe(typed: &[&str], taken: &TimeTaken) -> String {
        taken.describe(
            &run_args(typed),
            2,
            &Summary { runs: 500, ..Summary::default() },
            Duration::from_secs(10),
        )
    }

    #[test]
    fn a_thorough_run_is_one_flag_away_and_its_time_is_known() {
        let taken = TimeTaken { done: 1e6, thorough: 24e6 };
        let line = describe(&[], &taken);
        assert_eq!(line, "10.0 s. Add -v for details, or --seeds 1000 for rarer failures (about 4 min).\n");
        assert!(line.chars().count() <= 80, "{line}");
        assert_eq!(describe(&["--seeds", "7"], &taken), line);
        assert_eq!(describe(&["--partition", "1/2"], &taken), "10.0 s. Add -v for details.\n");
        assert_eq!(describe(&["-v"], &taken), "10.0 s on 2 threads, 50 runs per second\n");
    }
}
