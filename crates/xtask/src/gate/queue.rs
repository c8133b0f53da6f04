//! Runs tests of many binaries from one queue, each in a process of its own, so that no processor waits between binaries.
//!
//! The queue is not `cargo-nextest`, which cannot select tests by the reason in `ignore`.

use super::needs::{Selection, needs_only_rust};
use super::processors;
use super::test_list::ListedTest;
use super::test_results::TestResults;
use crate::outcome::TaskOutcome;
use crate::process;
use std::io::{self, Read, Seek};
use std::process::{Command, Stdio};
use std::sync::{LazyLock, Mutex, mpsc};
use std::time::Duration;
use std::{env, thread};

/// A test that takes longer is stopped, and fails.
const TIME_LIMIT: Duration = Duration::from_secs(3_600);

/// The folder with `cargo` and `rustc`.
static TOOLCHAIN: LazyLock<String> = LazyLock::new(|| {
    let sysroot = process::output_of(Command::new("rustc").args(["--print", "sysroot"]));
    sysroot.expect("rustc has just built the tests") + "/bin"
});

pub fn run(selection: Selection, results: &mut TestResults) -> TaskOutcome {
    let mut tests = selection.runnable;
    // Most tests without needs are short, so they come last and fill the gaps.
    tests.sort_by_key(|test| test.reason.is_none());
    let queue = Mutex::new(tests.iter());
    let next = || queue.lock().expect("taking a test does not panic").next();
    let (sender, finished) = mpsc::channel();
    thread::scope(|scope| {
        for (index, sender) in vec![sender; threads()].into_iter().enumerate() {
            let all = std::iter::from_fn(next).map(|test| run_one(test, &[]));
            scope.spawn(move || {
                if let Err(error) = processors::keep_on(index) {
                    println!("tests cannot be kept on one processor, and will take longer: {error}");
                }
                all.for_each(|result| drop(sender.send(result)));
            });
        }
        finished.iter().for_each(|result| results.add(&result));
    });
    results.not_run = selection.not_run;
    results.judge_with_needs()
}

/// One for each processor.
fn threads() -> usize {
    let wanted = env::var("RUST_TEST_THREADS").ok().and_then(|count| count.parse().ok());
    wanted.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from))
}

/// Runs a test with these environment variables. Prints the result in cargo's format, after the test's output if it fails.
#[expect(clippy::disallowed_types, reason = "tasks report wall time and simulate nothing")]
pub fn run_one(test: &ListedTest, variables: &[(&str, String)]) -> TestResults {
    let mut command = Command::new(&test.binary);
    command.args(["--include-ignored", "--exact", &test.name]).current_dir(&test.folder);
    command.env("CARGO", format!("{}/cargo", *TOOLCHAIN)).env("CARGO_MANIFEST_DIR", &test.folder);
    command.envs(variables.iter().cloned()).envs(needs_only_rust(test).then_some(("PATH", &*TOOLCHAIN)));
    let begun = std::time::Instant::now();
    let failure = pass(command).err();
    if let Some(output) = &failure {
        println!("{output}");
    }
    TestResults::announce(&test.name, failure.is_none(), begun.elapsed().as_secs_f64())
}

/// Fails with the command's output, unless it has run one test and passed it.
fn pass(mut command: Command) -> io::Result<()> {
    // A pipe would stay open for as long as a server that a failed test has left behind.
    let (mut file, mut output) = (tempfile::tempfile()?, Vec::new());
    command.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file.try_clone()?);
    let status = crate::time_limit::wait(command.spawn()?, TIME_LIMIT)?;
    file.rewind()?;
    file.read_to_end(&mut output)?;
    let output = String::from_utf8_lossy(&output);
    match status {
        Some(status) if status.success() && output.contains("test result: ok. 1 passed;") => Ok(()),
        Some(status) => Err(io::Error::other(format!("{output}{status}"))),
        None => Err(io::Error::other(format!("{output}stopped after {} min", TIME_LIMIT.as_secs() / 60))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(names: &[&str], not_run: Vec<(String, String)>) -> (&'static str, u32) {
        let test = |name: &&str| ListedTest {
            name: (*name).to_owned(),
            binary: env::current_exe().unwrap(),
            folder: process::root(),
            ..ListedTest::default()
        };
        let selection = Selection { runnable: names.iter().map(test).collect(), not_run };
        let mut results = TestResults::default();
        (run(selection, &mut results).word(), results.passed)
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
