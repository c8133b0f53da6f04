//! Reads test results from the output of a step. A step whose tests did not run has not passed.

use crate::outcome::TaskOutcome;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TestResults {
    /// The number of test binaries that reported a result.
    pub binaries: u32,
    pub passed: u32,
    pub failed: u32,
    /// The number of tests that were skipped because of an `ignore` attribute.
    pub ignored: u32,
    /// The names of these tests, each with the text of its attribute.
    pub reasons: Vec<(String, String)>,
    pub long_sweeps_left_out: usize,
    /// The number of tests of real programs that were left out, because it was not their turn.
    pub in_other_sixths: usize,
    /// The tests that this machine cannot run, each with what it lacks.
    pub not_run: Vec<(String, String)>,
    /// The lines that name failed tests.
    pub failures: Vec<String>,
    /// The seconds that each test took, with its name.
    pub times: Vec<(f64, String)>,
}

impl TestResults {
    /// Prints the result of one test in cargo's format, and returns it.
    pub fn announce(name: &str, has_passed: bool, seconds: f64) -> TestResults {
        let (word, passed) = if has_passed { ("ok", 1) } else { ("FAILED", 0) };
        let line = format!("test {name} ... {word} <{seconds:.3}s>");
        println!("{line}");
        let mut results = TestResults { binaries: 1, passed, failed: 1 - passed, ..TestResults::default() };
        results.read(&line);
        results
    }

    pub fn read(&mut self, line: &str) {
        let (line, seconds) =
            line.strip_suffix("s>").and_then(|it| it.rsplit_once(" <")).unwrap_or((line, ""));
        let test = line.strip_prefix("test ").and_then(|it| it.split_once(" ... "));
        self.times.extend(seconds.parse().ok().zip(test.map(|(name, _)| name.to_owned())));
        if let Some(result) = line.strip_prefix("test result: ") {
            self.binaries += 1;
            self.passed += count(result, "passed");
            self.failed += count(result, "failed");
            self.ignored += count(result, "ignored");
        } else if let Some((test, reason)) =
            line.strip_prefix("test ").and_then(|it| it.split_once(" ... ignored"))
        {
            let test = test.trim_end_matches(" - should panic");
            self.reasons.push((test.to_owned(), reason.trim_start_matches(", ").to_owned()));
        } else if line.starts_with("test ") && line.ends_with("FAILED") {
            self.failures.push(line.to_owned());
        }
    }

    pub fn add(&mut self, other: &TestResults) {
        self.binaries += other.binaries;
        self.passed += other.passed;
        self.failed += other.failed;
        self.long_sweeps_left_out += other.long_sweeps_left_out;
        self.in_other_sixths += other.in_other_sixths;
        self.not_run.extend_from_slice(&other.not_run);
        self.failures.extend_from_slice(&other.failures);
        self.times.extend_from_slice(&other.times);
    }

    /// Decides from the test counts whether a step passed. `succeeded` says whether cargo exited
    /// successfully.
    pub fn judge(&self, succeeded: bool) -> TaskOutcome {
        if self.binaries == 0 {
            TaskOutcome::Failed("did not compile, or no test binary ran to its end".into())
        } else if self.failed > 0 {
            TaskOutcome::Failed(format!("{} tests failed", self.failed))
        } else if !succeeded {
            TaskOutcome::failed()
        } else if self.ignored as usize != self.reasons.len() {
            TaskOutcome::Failed("the names of the ignored tests could not be read".into())
        } else if let Some((test, _)) = self.reasons.iter().find(|(_, reason)| reason.is_empty()) {
            TaskOutcome::Failed(format!("{test} is switched off"))
        } else if self.passed == 0 {
            TaskOutcome::Failed("selected no test".into())
        } else {
            TaskOutcome::Passed
        }
    }

    /// Like [`TestResults::judge`], for tests that ran one by one, as far as their needs were met.
    pub fn judge_with_needs(&self) -> TaskOutcome {
        match self.not_run.len() {
            count if count == 0 || self.failed > 0 => self.judge(true),
            count => TaskOutcome::NotRun(format!("{count} tests cannot run here; they are listed above")),
        }
    }

    /// The sum of all results, in the format that cargo uses for one binary.
    pub fn total(&self, seconds: f64) -> String {
        let word = if self.failed == 0 { "ok" } else { "FAILED" };
        let TestResults { passed, failed, .. } = self;
        let ignored = self.not_run.len();
        let left_out = self.long_sweeps_left_out + self.in_other_sixths;
        format!(
            "test result: {word}. {passed} passed; {failed} failed; {ignored} ignored; 0 measured; \
             {left_out} filtered out; finished in {seconds:.2}s"
        )
    }
}

/// The number before a word, as in `3 passed;`; 0 if the word is missing.
fn count(result: &str, word: &str) -> u32 {
    let words: Vec<&str> = result.split([' ', ';']).filter(|word| !word.is_empty()).collect();
    words.windows(2).find(|pair| pair[1] == word).and_then(|pair| pair[0].parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(lines: &[&str]) -> TestResults {
        let mut tests = TestResults::default();
        lines.iter().for_each(|line| tests.read(line));
        tests
    }

    const GOOD: &str =
        "test result: ok. 3 passed; 0 failed; 0 ignored; 0 measured; 9 filtered out; finished in 0.1s";
    const BAD: &str = "test result: FAILED. 2 passed; 1 failed; 0 ignored; 0 measured; 0 filtered out";

    #[test]
    fn results_add_up_and_failures_are_named() {
        let tests = of(&["running 3 tests", GOOD, "test layering::line ... FAILED", BAD]);
        assert_eq!((tests.binaries, tests.passed, tests.failed), (2, 5, 1));
        assert_eq!(tests.failures, ["test layering::line ... FAILED"]);
        assert_eq!(tests.judge(false), TaskOutcome::Failed("1 tests failed".into()));
        assert!(tests.total(1.5).starts_with("test result: FAILED. 5 passed; 1 failed; 0 ignored;"));
    }

    #[test]
    fn ignored_tests_are_read_with_their_reasons() {
        let tests =
            of(&["test a::b ... ignored, needs go, etcd", "test c ... ignored", "test ignored ... ok"]);
        assert_eq!(tests.reasons, [("a::b".into(), "needs go, etcd".into()), ("c".into(), String::new())]);
    }

    #[test]
    fn no_tests_are_no_pass() {
        assert_eq!(of(&[GOOD]).judge(true), TaskOutcome::Passed);
        assert_ne!(of(&[GOOD]).judge(false), TaskOutcome::Passed);
        assert_ne!(of(&[]).judge(true), TaskOutcome::Passed);
        assert_ne!(of(&["test result: ok. 0 passed; 0 failed; 0 ignored"]).judge(true), TaskOutcome::Passed);
        assert_ne!(of(&["test result: ok. 1 passed; 0 failed; 1 ignored"]).judge(true), TaskOutcome::Passed);
    }
}
