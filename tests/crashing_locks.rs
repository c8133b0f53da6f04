//! Tests that code which hangs, overflows its stack or exits the process is reported with its case,
//! and that the results of all other runs are not lost.

use std::fs;
use std::process::{Command, Output};
use tempfile::TempDir;

const BINARY: &str = env!("CARGO_BIN_EXE_fencepost-planted");

const SCENARIO: &str = "
title = 'Code that misbehaves'
length = '2s'
seeds = 40
clients.count = 1
workload.hold = '10ms'
workload.per-owner = 1
budget.steps = 100000
locks = [LOCKS]
expect.always = ['exclusive-effect']
";

fn folder(locks: &[&str]) -> TempDir {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let locks: Vec<String> = locks.iter().map(|lock| format!("'{lock}'")).collect();
    let text = SCENARIO.replace("LOCKS", &locks.join(", "));
    fs::write(folder.path().join("planted.toml"), text).expect("a temporary folder");
    folder
}

fn fencepost(folder: &TempDir, args: &[&str]) -> Output {
    let mut command = Command::new(BINARY);
    command.args(args).current_dir(folder.path()).env("NO_COLOR", "1").env("FENCEPOST_COMMAND", "fencepost");
    command.output().expect("the binary runs")
}

fn stdout(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// The seed that is reported for this lock, and the description of what it did.
fn finding<'a>(text: &'a str, lock: &str) -> (u64, &'a str) {
    let lead = format!("UNEXPECTED planted/{lock}@");
    let mut lines =
        text.lines().skip_while(|line| !(line.starts_with(&lead) && line.contains(": well-behaved")));
    let line = lines.next().unwrap_or_else(|| panic!("nothing is told of {lock}: {text}"));
    let (seed, _) = line[lead.len()..].split_once(':').expect("the case ends there");
    (seed.parse().expect("a seed"), lines.next().expect("a sentence").trim())
}

/// Checks that each crashing lock is reported with a reproducible case, and that the correct lock gets its
/// usual results.
fn assert_reported(locks: &[(&str, &str)]) {
    let names: Vec<&str> = locks.iter().map(|(name, _)| *name).chain(["nothing"]).collect();
    let folder = folder(&names);
    let output = fencepost(&folder, &["run", "planted.toml"]);
    let text = stdout(&output);
    assert_eq!(output.status.code(), Some(1), "{text}{}", String::from_utf8_lossy(&output.stderr));
    for (lock, sentence) in locks {
        let (seed, said) = finding(&text, lock);
        assert!(said.contains(sentence), "{lock}: {said}");
        let again = fencepost(&folder, &["replay", &format!("planted.toml/{lock}@{seed}")]);
        assert_eq!(again.status.code(), Some(1), "{lock}: {}", stdout(&again));
        assert!(stdout(&again).contains(sentence), "{lock}: {}", stdout(&again));
    }
    let line = text
        .lines()
        .find(|line| line.trim_start().starts_with("nothing "))
        .expect("the last lock has its line");
    assert!(line.contains("40 runs") && !line.contains("UNEXPECTED"), "{line}");
    assert_eq!(text.matches("Summary").count(), 1, "the table is told once: {text}");
}

#[test]
fn what_can_be_contained_is_named() {
    assert_reported(&[
        ("panics", "panicked: planted"),
        ("spins", "without letting time pass"),
        ("floods", "used up the run's budget"),
        ("never-returns", "never returned from acquire"),
    ]);
}

#[test]
fn what_ends_the_process_is_named() {
    assert_reported(&[
        ("overflows", "ended the process that ran it"),
        ("exits", "ended the process that ran it"),
    ]);
}

#[test]
fn what_hangs_is_named() {
    assert_reported(&[("hangs", "did not return for 10 s")]);
}

#[test]
fn the_table_is_the_same_on_any_number_of_threads() {
    let folder = folder(&["nothing", "exits", "panics"]);
    let text_of = |jobs: &str| stdout(&fencepost(&folder, &["run", "planted.toml", "--jobs", jobs]));
    assert_eq!(text_of("1"), text_of("3"));
}

/// A search saves the plan that crashed the process to a file, because no seed reproduces it.
#[test]
fn a_search_names_the_plan_that_ends_the_process() {
    for (lock, sentence) in
        [("overflows", "ended the process that ran it"), ("exits", "ended the process that ran it")]
    {
        let folder = folder(&[lock, "nothing"]);
        let output = fencepost(&folder, &["explore", "planted.toml", "--runs", "40", "--jobs", "3"]);
        assert_plan_named(&folder, lock, sentence, &output);
        let text = stdout(&output);
        let mut lines = text.lines().skip_while(|line| !line.starts_with("planted/nothing"));
        assert!(lines.any(|line| line.trim_start().starts_with("limit reached")), "{text}");
        assert!(text.contains("well-behaved (its code failed) broke in"), "{text}");
    }
}

#[test]
fn a_plan_that_hangs_is_named() {
    let folder = folder(&["hangs"]);
    let output = fencepost(&folder, &["explore", "planted.toml", "--runs", "40"]);
    assert_plan_named(&folder, "hangs", "did not return for 10 s", &output);
}

#[test]
fn margins_assumptions_and_shrinking_name_the_plan_that_ends_the_process() {
    for args in [
        vec!["margin", "planted.toml", "--axis", "pause.hold", "--steps", "2"],
        vec!["necessary", "planted.toml"],
        vec!["shrink", "planted.toml/exits@SEED"],
    ] {
        let folder = folder(&["exits"]);
        let text = stdout(&fencepost(&folder, &["run", "planted.toml"]));
        let (seed, _) = finding(&text, "exits");
        let args: Vec<String> = args.iter().map(|arg| arg.replace("SEED", &seed.to_string())).collect();
        let args: Vec<&str> = args.iter().map(String::as_str).collect();
        assert_plan_named(&folder, "exits", "ended the process that ran it", &fencepost(&folder, &args));
    }
}

/// Checks that the command finished and named a plan that reproduces the failure.
fn assert_plan_named(folder: &TempDir, lock: &str, sentence: &str, output: &Output) {
    let said = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(1), "{said}");
    assert!(said.contains(&format!("UNEXPECTED planted/{lock}@")), "{said}");
    assert!(said.contains(sentence), "{said}");
    let path = said.lines().find_map(|line| line.trim().strip_prefix("Next  fencepost replay "));
    let again = fencepost(folder, &["replay", path.unwrap_or_else(|| panic!("no plan is named: {said}"))]);
    assert_eq!(again.status.code(), Some(1), "{}", stdout(&again));
    assert!(stdout(&again).contains(sentence), "{lock}: {}", stdout(&again));
}
