//! Tests that code which hangs, overflows its stack or exits the process is reported with its case,
//! and that the results of all other runs are not lost.

use crate::support::{CommandOutput, TempProject, is_long};

const SCENARIO: &str = "
title = 'Code that misbehaves'
length = '2s'
seeds = 40
clients.count = 1
workload.hold = '10ms'
workload.per-owner = 1
budget.steps = 100000
expect.always = ['exclusive-effect']
";

pub fn project_with(locks: &[&str]) -> TempProject {
    let mut project =
        TempProject::with_planted_locks("planted.toml", &format!("{SCENARIO}locks = {locks:?}"));
    // Only the long sweeps wait for the whole ten seconds.
    if locks.contains(&"hangs") && !is_long() {
        project.variables.push(("FENCEPOST_TEST_HANG_CHECK_MS", "50".into()));
    }
    project
}

/// Finds the `well-behaved` violation of `lock` in the command's output. Returns its seed and its
/// description.
fn finding<'a>(text: &'a str, lock: &str) -> (u64, &'a str) {
    let prefix = format!("UNEXPECTED planted/{lock}@");
    let mut lines =
        text.lines().skip_while(|line| !(line.starts_with(&prefix) && line.contains(": well-behaved")));
    let line = lines.next().unwrap_or_else(|| panic!("no finding for {lock}: {text}"));
    let (seed, _) = line[prefix.len()..].split_once(':').expect("a colon follows the case");
    (seed.parse().expect("a seed"), lines.next().expect("a sentence").trim())
}

/// Checks that each crashing lock is reported with a reproducible case, and that the correct lock gets its
/// usual results.
fn assert_reported(locks: &[(&str, &str)]) {
    let names: Vec<&str> = locks.iter().map(|(name, _)| *name).chain(["nothing"]).collect();
    let project = project_with(&names);
    let text = project.run("run planted.toml").expect(1, &[]);
    for (lock, sentence) in locks {
        let (seed, message) = finding(&text, lock);
        assert!(message.contains(sentence), "{lock}: {message}");
        project.run(&format!("replay planted.toml/{lock}@{seed}")).expect(1, &[sentence]);
    }
    let line = text.lines().find(|line| line.trim_start().starts_with("nothing ")).expect(&text);
    assert!(line.contains("40 runs") && !line.contains("UNEXPECTED"), "{line}");
    assert_eq!(text.matches("Summary").count(), 1, "the table is printed once: {text}");
}

#[test]
fn misbehaviour_within_a_run_is_reported() {
    assert_reported(&[
        ("panics", "panicked: tests/cli/planted.rs:"),
        ("spins", "without letting time pass"),
        ("floods", "used up the run's budget"),
        ("never-returns", "never returned from acquire"),
    ]);
}

#[test]
#[cfg(all(madsim, target_os = "linux"))]
fn a_call_that_bypasses_the_simulator_is_reported_with_its_replacement() {
    for (lock, call, replacement) in [
        ("calls-tokio", "used tokio", "`env.spawn`"),
        ("starts-thread", "tried to start a thread", "`env.spawn`"),
        ("sleeps", "used `std::thread::sleep`", "`env.sleep(span).await`"),
    ] {
        assert_reported(&[(lock, call)]);
        project_with(&[lock]).run("run planted.toml").expect(1, &[replacement]);
    }
}

#[test]
fn a_crash_of_the_process_is_reported() {
    assert_reported(&[
        ("overflows", "ended the process that ran it"),
        ("exits", "ended the process that ran it"),
    ]);
}

#[test]
fn running_out_of_memory_is_no_finding() {
    let project = project_with(&["allocates"]);
    let (seed, _) = finding(&project_with(&["exits"]).run("run planted.toml").stdout, "exits");
    for args in ["run planted.toml", "explore planted.toml --runs 40", &format!("replay planted.toml@{seed}")]
    {
        let text = CommandOutput::of(project.command(args).env_remove("RUST_BACKTRACE"))
            .expect(254, &["error: out of memory"]);
        assert!(!text.contains("UNEXPECTED") && !text.contains("lock's code"), "{text}");
    }
}

#[test]
fn a_hang_is_reported() {
    assert_reported(&[("hangs", "did not return for 10 s")]);
}

#[test]
fn the_table_is_the_same_on_any_number_of_threads() {
    let project = project_with(&["nothing", "exits", "panics"]);
    let text_of = |jobs: &str| project.run(&format!("run planted.toml --jobs {jobs}")).stdout;
    assert_eq!(text_of("1"), text_of("3"));
}

/// If lock code crashes the process, `fencepost explore` saves the plan to a file, because no seed reproduces
/// a plan that it generated.
#[test]
fn a_search_names_the_plan_that_ends_the_process() {
    for lock in ["overflows", "exits"] {
        let project = project_with(&[lock, "nothing"]);
        let output = project.run("explore planted.toml --runs 40 --jobs 3");
        assert_plan_named(&project, lock, "ended the process that ran it", &output);
        let text = output.stdout;
        let mut lines = text.lines().skip_while(|line| !line.starts_with("planted/nothing"));
        assert!(lines.any(|line| line.trim_start().starts_with("limit reached")), "{text}");
        assert!(text.contains("well-behaved (its code failed) broke in"), "{text}");
    }
}

#[test]
fn a_plan_that_hangs_is_named() {
    let project = project_with(&["hangs"]);
    let output = project.run("explore planted.toml --runs 40");
    assert_plan_named(&project, "hangs", "did not return for 10 s", &output);
}

#[test]
fn margins_assumptions_and_shrinking_name_the_plan_that_ends_the_process() {
    let (seed, _) = finding(&project_with(&["exits"]).run("run planted.toml").stdout, "exits");
    let shrink = format!("shrink planted.toml/exits@{seed}");
    for args in ["margin planted.toml --axis pause.hold --steps 2", "necessary planted.toml", &shrink] {
        let project = project_with(&["exits"]);
        assert_plan_named(&project, "exits", "ended the process that ran it", &project.run(args));
    }
}

/// Checks that the output reports the lock's failure with `sentence`, and suggests a `fencepost replay`
/// command that reproduces it.
fn assert_plan_named(project: &TempProject, lock: &str, sentence: &str, output: &CommandOutput) {
    output.expect(1, &[]);
    let message = &output.stderr;
    assert!(message.contains(&format!("UNEXPECTED planted/{lock}@")), "{message}");
    assert!(message.contains(sentence), "{message}");
    let path = message.lines().find_map(|line| line.trim().strip_prefix("Next  fencepost replay "));
    project.run(&format!("replay {}", path.expect(message))).expect(1, &[sentence]);
}
