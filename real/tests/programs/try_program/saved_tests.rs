//! Tests the plug-ins in `packages`, and the regression tests that `fencepost try --save-test` writes.

#![cfg(target_os = "linux")]

use crate::support::{BINARY, CommandOutput, ROOT, TempProject, command_in};
use std::path::Path;
use std::process::Command;

const RACY: &str = "redis-cli set stock $(($(redis-cli get stock) + 1))";
const FIXED: &str = "redis-cli incr stock";
/// An argument that would end a string or a comment in a careless test.
const AWKWARD: &str = "'\"\\n\n`${x}` é😀\u{2028}";

fn pytest(folder: impl AsRef<Path>) -> Command {
    let python = format!("{ROOT}/examples/services/django/.venv/bin/python");
    assert!(Path::new(&python).exists(), "run `cargo xtask programs` first");
    let mut command = command_in(folder, &python, "-B -m pytest -p fencepost -p no:cacheprovider");
    command.env("PYTHONPATH", format!("{ROOT}/packages/python")).env("FENCEPOST_BINARY", BINARY);
    command
}

fn node_test(folder: impl AsRef<Path>, file: &str) -> Command {
    let mut command = command_in(folder, "node", "--test --test-reporter tap");
    command.arg(file).env("FENCEPOST_BINARY", BINARY);
    command
}

#[test]
#[ignore = "needs tracing, examples, redis-server, postgres"]
fn the_pytest_plugin_passes_its_tests() {
    CommandOutput::of(&mut pytest(format!("{ROOT}/packages/python"))).expect(0, &["4 passed"]);
}

#[test]
#[ignore = "needs tracing, examples, redis-server, postgres"]
fn the_node_helper_passes_its_tests() {
    CommandOutput::of(&mut node_test(format!("{ROOT}/packages/npm"), "test/check.test.js"))
        .expect(0, &["pass 5"]);
}

/// Saves the race of a job in `file`, and runs that test before and after the fix. Returns its text.
fn fails_until_the_fix(project: &TempProject, file: &str, mut runner: Command) -> String {
    project.write("expected", AWKWARD);
    let write_job =
        |work: &str| project.write("job.sh", format!("test \"$1\" = \"$(cat expected)\" && {work}"));
    write_job(RACY);
    let mut search = project.command(&format!("try --faults kill --for 9m --save-test {file} -- sh job.sh"));
    CommandOutput::of(search.arg(AWKWARD)).expect(1, &[&format!("Wrote  {file}")]);
    CommandOutput::of(&mut runner).expect(1, &["an update was lost", "reads stock"]);
    write_job(FIXED);
    CommandOutput::of(&mut runner).expect(0, &[]);
    project.read(file)
}

#[test]
#[ignore = "needs tracing, examples, redis-server, postgres"]
fn a_try_file_fails_until_the_fix() {
    let project = TempProject::new();
    let text = fails_until_the_fix(&project, "race.toml", project.command("try race.toml"));
    assert!(text.contains("faults = \"none\"") && text.contains("no-lock:stock"), "{text}");
}

#[test]
#[ignore = "needs tracing, examples, redis-server, postgres"]
fn a_pytest_test_fails_until_the_fix() {
    let project = TempProject::new();
    project.write("tests/conftest.py", "");
    fails_until_the_fix(&project, "tests/test_a-race.py", pytest(project.path("tests")));
}

#[test]
#[ignore = "needs tracing, examples, redis-server, postgres"]
fn a_node_test_fails_until_the_fix() {
    let project = TempProject::new();
    project.write("tests/node_modules/.keep", "");
    std::os::unix::fs::symlink(format!("{ROOT}/packages/npm"), project.path("tests/node_modules/fencepost"))
        .unwrap();
    fails_until_the_fix(&project, "tests/race.test.mjs", node_test(project.path("tests"), "race.test.mjs"));
}

#[test]
#[ignore = "needs tracing, examples, redis-server, postgres"]
fn a_test_keeps_the_fault_that_its_finding_needs() {
    let project = TempProject::new();
    project.write("package.json", r#"{"devDependencies": {"jest": "30"}}"#);
    let mut search = project.command("try --faults pause,term --save-test lease.test.js --");
    CommandOutput::of(search.args([BINARY, "worker"])).expect(1, &["jest lease.test.js"]);
    let text = project.read("lease.test.js");
    assert!(text.contains("faults: \"pause\",") && text.contains("require(\"@jest/globals\")"), "{text}");
}

#[test]
#[ignore = "needs tracing, examples, redis-server, postgres"]
fn no_test_is_written_without_damage_or_over_a_file() {
    let project = TempProject::new();
    project.write("mine.toml", "mine");
    project
        .run(&format!("try --faults none --save-test a.toml -- {FIXED}"))
        .expect(0, &["No test was written"]);
    for (args, error) in [
        ("--save-test mine.toml -- true", "nothing is overwritten"),
        ("--save-test race.py -- true", "no test runner would find"),
        ("--save-test ../test_race.py -- true", "is outside the folder"),
        ("--save-test a.toml", "needs a program"),
        ("--save-test a.toml --no-fault -- true", "cannot be used with"),
        ("--faults none --inside a --outside b -- true", "no line that matches `--inside`"),
    ] {
        project.run(&format!("try {args}")).expect(254, &[error]);
    }
    assert_eq!((project.file_count(), project.read("mine.toml").as_str()), (1, "mine"));
}
