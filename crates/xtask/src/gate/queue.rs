//! Runs tests of many binaries from one queue, each in a process of its own, so that no processor waits between binaries.
//!
//! The queue is not `cargo-nextest`, which cannot select tests by the reason in `ignore`.

use super::needs::Selection;
use super::processors;
use super::test_list::ListedTest;
use super::test_results::TestResults;
use super::tier::Tier;
use crate::outcome::TaskOutcome;
use crate::process;
use std::io::{self, Read, Seek};
use std::process::{Command, Stdio};
use std::sync::{Mutex, mpsc};
use std::{env, thread};

pub fn run(selection: Selection, tier: Tier, results: &mut TestResults) -> io::Result<TaskOutcome> {
    let toolchain = process::output_of(Command::new("rustc").args(["--print", "sysroot"]))? + "/bin";
    let mut tests = selection.runnable;
    // Most tests without needs are short, so they come last and fill the gaps.
    tests.sort_by_key(|test| test.reason.is_none());
    let queue = Mutex::new(tests.iter());
    let next = || queue.lock().expect("taking a test does not panic").next();
    let (sender, finished) = mpsc::channel();
    thread::scope(|scope| {
        for (index, sender) in vec![sender; threads()].into_iter().enumerate() {
            let all = std::iter::from_fn(next).map(|test| run_one(test, tier, &toolchain));
            scope.spawn(move || {
                // The last long sweep needs all processors. So that tier also runs each test with several jobs.
                if tier != Tier::Long
                    && let Err(error) = processors::keep_on(index)
                {
                    println!("tests cannot be kept on one processor, and will take longer: {error}");
                }
                all.for_each(|result| drop(sender.send(result)));
            });
        }
        finished.iter().for_each(|result| results.add(&result));
    });
    (results.left_out, results.not_run) = (selection.left_out, selection.not_run);
    Ok(match results.not_run.len() {
        count if count == 0 || results.failed > 0 => results.judge(true),
        count => TaskOutcome::NotRun(format!("{count} tests cannot run here; they are listed above")),
    })
}

/// One for each processor. While a test waits, its processor compiles for later steps.
fn threads() -> usize {
    let wanted = env::var("RUST_TEST_THREADS").ok().and_then(|count| count.parse().ok());
    wanted.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from))
}

/// Prints the result in cargo's format, after the test's output if it fails.
#[expect(clippy::disallowed_types, reason = "tasks report wall time and simulate nothing")]
fn run_one(test: &ListedTest, tier: Tier, toolchain: &str) -> TestResults {
    let mut command = Command::new(&test.binary);
    command.args(["--include-ignored", "--exact", &test.name]).current_dir(&test.folder);
    command.env("CARGO", format!("{toolchain}/cargo")).env("CARGO_MANIFEST_DIR", &test.folder);
    command.envs(tier.variable()).envs(test.reason.is_none().then_some(("PATH", toolchain)));
    let begun = std::time::Instant::now();
    let failure = pass(command).err();
    let (word, failed) = if failure.is_some() { ("FAILED", 1) } else { ("ok", 0) };
    let line = format!("test {} ... {word} <{:.3}s>", test.name, begun.elapsed().as_secs_f64());
    println!("{}{line}", failure.map(|output| format!("{output}\n")).unwrap_or_default());
    let mut results = TestResults { binaries: 1, passed: 1 - failed, failed, ..TestResults::default() };
    results.read(&line);
    results
}

/// Fails with the command's output, unless it has run one test and passed it.
fn pass(mut command: Command) -> io::Result<()> {
    // A pipe would stay open for as long as a server that a failed test has left behind.
    let (mut file, mut output) = (tempfile::tempfile()?, Vec::new());
    let status = command.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file.try_clone()?).status()?;
    file.rewind()?;
    file.read_to_end(&mut output)?;
    let output = String::from_utf8_lossy(&output);
    let has_passed = status.success() && output.contains("test result: ok. 1 passed;");
    has_passed.then_some(()).ok_or_else(|| io::Error::other(format!("{output}{status}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(names: &[&str], not_run: Vec<(String, String)>) -> (&'static str, u32) {
        let test = |name: &&str| ListedTest {
            name: (*name).to_owned(),
            reason: None,
            binary: env::current_exe().unwrap(),
            folder: process::root(),
        };
        let selection = Selection { runnable: names.iter().map(test).collect(), left_out: 0, not_run };
        let mut results = TestResults::default();
        (run(selection, Tier::Whole, &mut results).unwrap().word(), results.passed)
    }

    #[test]
    fn a_test_that_did_not_run_is_no_pass() {
        let (good, lacking) = ("outcome::tests::the_worst_decides", vec![("c".into(), "etcd".into())]);
        assert_eq!(outcome(&[good; 5], vec![]), ("passed", 5));
        assert_eq!(outcome(&[good], lacking.clone()), ("NOT RUN", 1));
        assert_eq!(outcome(&[good, "no_such_test"], lacking), ("FAILED", 1));
        assert_eq!(outcome(&["--no-such-flag"], vec![]), ("FAILED", 0));
        assert_eq!(outcome(&[], vec![]), ("FAILED", 0));
    }
}
