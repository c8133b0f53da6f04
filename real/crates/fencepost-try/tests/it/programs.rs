//! Runs the example programs of `examples/programs` in the same way as users would.

use crate::command;
use crate::harness::{Test, assert_ok, damage, loses_update, transcript};
use fencepost_machine::host::ProgramCommand;
use fencepost_model::Span;
use fencepost_try::fault::FaultType;
use serde::Deserialize;
use std::path::Path;

/// The languages whose programs the gate runs. Those in Java and Rust take minutes to build, so a long sweep has them.
pub const LANGUAGES: [&str; 3] = ["go", "node", "python"];

/// A program in the list that `cargo xtask programs` writes.
#[derive(Deserialize)]
struct Example {
    name: String,
    folder: String,
    command: Vec<String>,
    /// Why the example program could not be built, if so.
    problem: Option<String>,
}

pub fn program(name: &str) -> ProgramCommand {
    let list = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../target/programs.json");
    let list = std::fs::read_to_string(list).expect("run `cargo xtask programs` first");
    let examples: Vec<Example> = serde_json::from_str(&list).expect("the list of programs is valid JSON");
    let example =
        examples.into_iter().find(|example| example.name == name).expect("the program is in the list");
    assert_eq!(example.problem, None, "{name} is not installed");
    let words: Vec<&str> = example.command.iter().map(String::as_str).collect();
    command(&words, Some(&example.folder))
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn a_pause_before_the_write_loses_an_update_and_a_fencing_token_prevents_it() {
    check_pauses(&LANGUAGES);
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server"]
fn long_sweep_of_pauses_in_java_and_rust() {
    check_pauses(&["java", "rust"]);
}

fn check_pauses(languages: &[&str]) {
    for &language in languages {
        for (kind, is_harmed) in [("unfenced", true), ("fenced", false)] {
            let name = format!("{language}/{kind}");
            let program = program(&name);
            let report = Test::on_real_redis(program).pause_before_write();
            assert_eq!(
                (loses_update(&report), damage(&report).is_some()),
                (is_harmed, is_harmed),
                "{name}: {report:#?}"
            );
        }
    }
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server"]
fn long_sweep_a_fenced_program_comes_out_clean_under_every_kind_of_fault() {
    let program = program("go/fenced");
    let kinds = FaultType::ALL.into_iter().filter(|kind| *kind != FaultType::Failover).collect();
    assert_ok(&Test { kinds, depth: 1, ..Test::on_real_redis(program) }.search());
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn a_run_repeats() {
    check_repeats(&LANGUAGES, 3);
}

/// Java is left out, because Redisson's threads race for their connections.
#[test]
#[ignore = "needs --long, tracing, examples, redis-server"]
fn long_sweep_of_repeated_runs() {
    check_repeats(&["go", "node", "python", "rust"], 10);
}

/// Checks that everything happens in the same order in each run.
fn check_repeats(languages: &[&str], runs: usize) {
    for language in languages {
        let program = program(&format!("{language}/unfenced"));
        let test = Test::on_real_redis(program);
        let first = transcript(&test.run(&[]));
        for _ in 1..runs {
            let second = transcript(&test.run(&[]));
            let difference = first.iter().zip(&second).find(|(first, second)| first != second);
            assert_eq!(difference, None, "{language} took another course");
            assert_eq!(first.len(), second.len(), "{language}");
        }
    }
}

/// One failed renewal makes python-redis-lock lose an update, because its renewal thread silently exits.
#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn an_error_during_a_renewal_loses_an_update() {
    let mut program = program("python-redis-lock/unfenced");
    program.arguments.push("45".into());
    let test = Test::on_real_redis(program);
    let renewal =
        test.place(|step| step.sent.0 > Span::from_secs(10).0 && step.keys.iter().any(|key| key.is_written));
    let report = test.replay(&format!("{renewal}:error"));
    assert!(loses_update(&report), "{report:#?}");
}
