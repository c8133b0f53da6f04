//! `cargo xtask test --long` runs the audit, and a sixth of the other sweeps that are too long for the gate.

mod sweeps;

use crate::gate::needs::Needs;
use crate::gate::partition::Partition;
use crate::gate::sixth::{Division, Sixth};
use crate::gate::summary::{self, StepResult};
use crate::gate::test_list;
use crate::gate::test_results::TestResults;
use crate::outcome::TaskOutcome;
use crate::programs::ProgramSelection;
use crate::{process, shipped};
use std::io;
use std::path::Path;
use sweeps::{Group, Sweep};

const PART: &str = "long";

/// The sixth, the audit's seed and this machine's share of a run of the long sweeps.
pub struct LongPlan {
    /// `None` for all sweeps, and all batches of the audit.
    pub sixth: Option<Sixth>,
    pub seed: u32,
    pub partition: Partition,
}

pub fn run(root: &Path, plan: &LongPlan) -> TaskOutcome {
    println!("{}", plan.title());
    let mut sweeps = Division { chosen: Vec::new(), left_out: Vec::new() };
    let mut rows = vec![StepResult::measure(PART, "build", |results| {
        sweeps = build(root, plan).map_err(|error| error.to_string())?;
        results.long_sweeps_left_out = sweeps.left_out.len();
        Ok(TaskOutcome::Passed)
    })];
    let mut needs = Needs::of(ProgramSelection::Swept);
    for group in groups(&sweeps.chosen) {
        let name = group[0].group.name();
        println!("\n[{PART}] {name}");
        rows.push(StepResult::measure(PART, name, |results| run_group(root, group, &mut needs, results)));
    }
    summary::finish(&rows, &needs, &plan.note(&sweeps.left_out))
}

/// Prints the sweeps that [`run`] would run, one on each line.
pub fn list(root: &Path, plan: &LongPlan) -> io::Result<()> {
    for sweep in build(root, plan)?.chosen {
        println!("{}: {}", sweep.group.name(), sweep.name());
    }
    Ok(())
}

/// The seconds since 1970, which no earlier run has had.
#[expect(clippy::disallowed_types, reason = "the seed is printed, and can be given")]
pub fn new_seed() -> u32 {
    let now = std::time::SystemTime::UNIX_EPOCH.elapsed().expect("the clock is set");
    now.as_secs() as u32
}

/// Builds the tests, and lists the sweeps.
fn build(root: &Path, plan: &LongPlan) -> io::Result<Division<Sweep>> {
    let tests = test_list::all(root)?;
    let commands = shipped::commands(root, &process::program_of_tests(root))?;
    let sweeps = sweeps::all(&tests, &commands, plan.seed, plan.sixth.is_none()).map_err(io::Error::other)?;
    Ok(plan.choose(sweeps))
}

fn groups(sweeps: &[Sweep]) -> impl Iterator<Item = &[Sweep]> {
    sweeps.chunk_by(|one, next| one.group == next.group)
}

/// Runs the sweeps one after the other, each with all processors.
fn run_group(
    root: &Path,
    sweeps: &[Sweep],
    needs: &mut Needs,
    results: &mut TestResults,
) -> Result<TaskOutcome, String> {
    for sweep in sweeps {
        results.add(&sweep.run(root, needs)?);
    }
    Ok(results.judge_with_needs())
}

impl LongPlan {
    /// Keeps this machine's share of the audit and the sixth.
    fn choose(&self, sweeps: Vec<Sweep>) -> Division<Sweep> {
        let division = Division::of(sweeps, self.sixth.as_ref(), |sweep| sweep.group != Group::Audit);
        Division { chosen: self.partition.share(division.chosen), left_out: division.left_out }
    }

    fn title(&self) -> String {
        let others = self.sixth.as_ref().map_or("all".to_owned(), Sixth::to_string);
        format!("This run has the audit with the seed {}, and {others} of the other sweeps.", self.seed)
    }

    /// The lines of the summary that say what was left out, and how to run it.
    fn note(&self, left_out: &[Sweep]) -> String {
        let title = self.title();
        let seed = self.seed;
        let Some(sixth) = &self.sixth else {
            return format!("{title}\n`--seed {seed}` draws the same settings again.\n");
        };
        let counts = groups(left_out).map(|group| format!("{} of `{}`", group.len(), group[0].group.name()));
        let counts = Vec::from_iter(counts).join(", ");
        let number = sixth.number();
        format!(
            "{title}\n\
             Left out: {counts}.\n\
             `cargo xtask test --long --all` runs everything, and \
             `cargo xtask test --long --sixth {number} --seed {seed}` repeats this run.\n"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::sweeps::SweepAction;
    use super::*;
    use crate::gate::sixth::COUNT;

    fn sweeps() -> Vec<Sweep> {
        let mut sweeps = Vec::new();
        for (group, count) in [(Group::Audit, 3), (Group::Compare, 13), (Group::Suites, 4), (Group::Other, 9)]
        {
            for number in 0..count {
                sweeps.push(Sweep { group, action: SweepAction::Command(format!("{group:?} {number}")) });
            }
        }
        sweeps
    }

    fn plan(sixth: Option<u8>) -> LongPlan {
        LongPlan { sixth: sixth.map(Sixth::named), seed: 77, partition: Partition::new(1, 1) }
    }

    fn runs(sweep: &Sweep, chosen: &[Sweep]) -> usize {
        chosen.iter().filter(|it| it.name() == sweep.name()).count()
    }

    #[test]
    fn the_six_sixths_together_are_all_sweeps_and_each_has_the_audit() {
        let chosen =
            Vec::from_iter((1..=COUNT).flat_map(|number| plan(Some(number)).choose(sweeps()).chosen));
        for sweep in sweeps() {
            let expected = if sweep.group == Group::Audit { 6 } else { 1 };
            assert_eq!(runs(&sweep, &chosen), expected, "{}", sweep.name());
        }
    }

    #[test]
    fn eight_machines_together_run_each_sweep_once() {
        let mut chosen = Vec::new();
        for machine in 1..=8 {
            let plan = LongPlan { partition: Partition::new(machine, 8), ..plan(None) };
            chosen.extend(plan.choose(sweeps()).chosen);
        }
        assert!(sweeps().iter().all(|sweep| runs(sweep, &chosen) == 1));
    }

    #[test]
    fn the_note_says_what_was_left_out_and_how_to_run_it() {
        let plan = plan(Some(2));
        let expected = "This run has the audit with the seed 77, and sixth 2 of the other sweeps.
Left out: 11 of `compare`, 3 of `suites`, 7 of `other sweeps`.
`cargo xtask test --long --all` runs everything, and `cargo xtask test --long --sixth 2 --seed 77` repeats this run.
";
        assert_eq!(plan.note(&plan.choose(sweeps()).left_out), expected);
    }
}
