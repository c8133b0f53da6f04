//! Tests lock services that users write, with servers of their own.

#![expect(clippy::disallowed_types, reason = "these tests are about code that uses them")]

mod causes;
mod disk;
mod examples;
mod like_tokio;
mod old_plans;
mod on_raft;
mod on_tokio;
mod ordinary_rust;
mod protocol_only;
mod redis_crate;
mod regressions;
mod tcp;
pub mod template;
mod together;
mod worlds;

use fencepost::Catalogue;
use fencepost::model::{Evidence, Finding, UnclearReason, Verdict};
use fencepost::sim::{RunResult, Runtime, SimSystem};
use fencepost_sweep::run_guarded;

/// A lock with a scenario, which is given without its title and its lock.
struct Trial {
    catalogue: Catalogue,
    scenario: fencepost::scenario::Scenario,
}

impl Trial {
    fn of(system: impl SimSystem + 'static, scenario: &str) -> Trial {
        let catalogue = fencepost::catalogue().with("mine", system);
        let text = format!("format = 3\ntitle = 'A test'\nlock = 'mine'\n{scenario}");
        let scenario = fencepost::scenario::parse("test", "test.toml", &text, &catalogue.vocabulary());
        Trial { scenario: scenario.unwrap_or_else(|errors| panic!("{}", errors.render(false))), catalogue }
    }

    fn run(&self, seed: u64, record: bool) -> RunResult {
        run_guarded(&self.catalogue, &self.scenario.plan("mine", seed), Runtime::best(), record).unwrap()
    }

    /// The number of the first `seeds` runs that violate the property. All others have to keep it.
    fn violations(&self, property: &str, seeds: u64) -> usize {
        let is_violated = |seed: &u64| match self.run(*seed, false).judgement.of(property).unwrap() {
            Verdict::Holds => false,
            Verdict::Violated(_) => true,
            other => panic!("`{property}` is {other:?} with seed {seed}"),
        };
        (0..seeds).filter(is_violated).count()
    }

    /// The lines that the first run logs, each after the name of its machine.
    fn log(&self) -> Vec<String> {
        use fencepost::model::{EventKind::Trace, TraceEvent::Printed};
        let run = self.run(0, true);
        let lines = run.history.iter().filter_map(|event| match &event.kind {
            Trace(Printed { process, line }) => Some(format!("{} {line}", run.roster.process(*process))),
            _ => None,
        });
        lines.collect()
    }

    /// The lines that a run logs, without machines, levels and modules.
    fn messages(&self, seed: u64) -> Vec<String> {
        use fencepost::model::{EventKind::Trace, TraceEvent::Printed};
        let run = self.run(seed, true);
        let lines = run.history.iter().filter_map(|event| match &event.kind {
            Trace(Printed { line, .. }) => Some(line.split_once(": ")?.1.to_owned()),
            _ => None,
        });
        lines.collect()
    }

    fn finding(&self) -> Finding {
        let run = self.run(0, false);
        match run.judgement.of("well-behaved").unwrap().violations().first().map(|it| &it.evidence) {
            Some(Evidence::Misbehaviour { finding, .. }) => finding.clone(),
            _ => panic!("nothing misbehaved: {:?}", run.judgement),
        }
    }

    /// The reason why nothing was judged in the first run.
    fn doubt(&self) -> String {
        let judgement = self.run(0, false).judgement;
        let mut offered = judgement.properties.iter().filter(|it| it.verdict != Verdict::NotOffered);
        assert!(offered.all(|it| matches!(it.verdict, Verdict::Unclear(_))), "{judgement:?}");
        match judgement.of("exclusive-belief") {
            Some(Verdict::Unclear(UnclearReason::NotSimulated(reason))) => reason.clone(),
            other => panic!("{other:?}"),
        }
    }
}

/// Verifies a lock with a planted bug, and returns the answer.
fn blame(system: impl SimSystem + 'static, effort: f64) -> String {
    let result = fencepost::verify("mine", system).effort(effort).run().unwrap();
    assert_eq!(result.exit, fencepost::Exit::Unexpected, "{}", result.message);
    result.message
}
