//! `cargo xtask test --long` runs the sweeps that are too long for the gate, within two hours of processor time.
//!
//! The audit and `compare` run whole. The suites, `verify` and the other sweeps share the rest of the time, and take turns.

mod sweeps;
mod turns;

use crate::gate::needs::Needs;
use crate::gate::partition::Partition;
use crate::gate::summary::{self, StepResult, processor_seconds};
use crate::gate::test_list;
use crate::gate::test_results::TestResults;
use crate::outcome::TaskOutcome;
use crate::programs::ProgramSelection;
use crate::{process, shipped};
use std::io;
use std::path::Path;
use sweeps::{Sweep, SweepGroup};
use turns::Turns;

const PART: &str = "long";
/// No further turn begins after this much processor time. The longest sweep takes about 20 minutes.
const LAST_TURN_SECONDS: f64 = 100.0 * 60.0;

#[derive(Clone, Copy)]
pub struct Options {
    pub runs_all: bool,
    /// `None` for a new one.
    pub seed: Option<u32>,
    pub partition: Partition,
}

pub fn run(root: &Path, options: Options) -> TaskOutcome {
    let seed = options.seed.unwrap_or_else(new_seed);
    let repeat = format!("The audit has the seed {seed}. `--seed {seed}` draws its settings again.");
    println!("{repeat}");
    let mut groups = Vec::new();
    let mut rows = vec![StepResult::measure(PART, "build", |_| {
        groups = build(root, seed, options).map_err(|error| error.to_string())?;
        Ok(TaskOutcome::Passed)
    })];
    let turns = Turns::load(process::target(root).join("long-turns.txt"));
    let mut runner = Runner { root, needs: Needs::of(ProgramSelection::Swept), turns, left_out: Vec::new() };
    for (index, group) in groups.iter_mut().enumerate() {
        let mut deadline = None;
        if group.takes_turns && !options.runs_all {
            runner.turns.sort(&mut group.sweeps, Sweep::name, seed);
            deadline = Some(deadline_of_turn(processor_seconds(), sweeps::GROUPS - index));
        }
        println!("\n[{PART}] {}", group.name);
        rows.push(StepResult::measure(PART, group.name, |tests| runner.run(group, deadline, tests)));
    }
    runner.left_out.sort();
    println!("\n{}{repeat}", String::from_iter(runner.left_out.iter().map(|it| format!("left out: {it}\n"))));
    summary::finish(&rows, &runner.needs)
}

/// The seconds since 1970, which no earlier run has had.
#[expect(clippy::disallowed_types, reason = "the seed is printed, and can be given")]
fn new_seed() -> u32 {
    let now = std::time::SystemTime::UNIX_EPOCH.elapsed().expect("the clock is set");
    now.as_secs() as u32
}

/// Builds the tests, and returns this machine's share of the sweeps.
fn build(root: &Path, seed: u32, options: Options) -> io::Result<Vec<SweepGroup>> {
    let tests = test_list::all(root)?;
    let commands = shipped::commands(root, &process::program_of_tests(root))?;
    let groups = sweeps::all(&tests, &commands, seed, options.runs_all).map_err(io::Error::other)?;
    let share = |group: SweepGroup| SweepGroup { sweeps: options.partition.share(group.sweeps), ..group };
    Ok(groups.into_iter().map(share).collect())
}

/// The processor time at which a group begins no further sweep. The remaining groups get equal shares of what is left.
fn deadline_of_turn(used: f64, remaining_groups: usize) -> f64 {
    used + (LAST_TURN_SECONDS - used) / remaining_groups as f64
}

struct Runner<'a> {
    root: &'a Path,
    needs: Needs,
    turns: Turns,
    left_out: Vec<String>,
}

impl Runner<'_> {
    /// Runs the sweeps one after the other, each with all processors. The first one always runs.
    fn run(
        &mut self,
        group: &SweepGroup,
        deadline: Option<f64>,
        results: &mut TestResults,
    ) -> Result<TaskOutcome, String> {
        for sweep in &group.sweeps {
            if results.binaries > 0 && deadline.is_some_and(|deadline| processor_seconds() > deadline) {
                self.left_out.push(sweep.name().to_owned());
                results.left_out += 1;
                continue;
            }
            let result = sweep.run(self.root, &mut self.needs)?;
            if group.takes_turns && result.passed > 0 {
                self.turns.record(sweep.name()).map_err(|error| error.to_string())?;
            }
            results.add(&result);
        }
        // With `--partition`, a machine may have no share of a small group.
        Ok(if group.sweeps.is_empty() { TaskOutcome::Passed } else { results.judge_with_needs() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_groups_share_the_time_that_is_left() {
        assert_eq!(deadline_of_turn(70.0 * 60.0, 3), 80.0 * 60.0);
        assert_eq!(deadline_of_turn(84.0 * 60.0, 2), 92.0 * 60.0);
        assert_eq!(deadline_of_turn(95.0 * 60.0, 1), LAST_TURN_SECONDS);
        assert!(deadline_of_turn(130.0 * 60.0, 3) < 130.0 * 60.0);
    }
}
