//! `cargo xtask shipped` runs everything that ships as a user would: each suite with its own seeds, and `verify` and
//! `compare` for each model and preset at their defaults.

use std::path::Path;
use std::process::Command;
use std::{fs, io};

use crate::cost::{MAX_MEGABYTES, MeasuredCommand};
use crate::outcome::TaskOutcome;
use crate::process::release_program;

/// A command that is right to fail, or to be unclear.
struct ExpectedFailure {
    command: &'static str,
    code: u8,
    /// A part of the output that names the cause.
    prints: &'static str,
}

/// All other commands have to end with 0.
const EXPECTED_FAILURES: &[ExpectedFailure] = &[
    // These two presets have their libraries' bugs.
    ExpectedFailure { command: "verify redsync", code: 1, prints: "(no-lost-update)" },
    ExpectedFailure { command: "verify go-lockfile", code: 1, prints: "(exclusive-grant)" },
    // These three are no locks.
    ExpectedFailure { command: "verify none", code: 1, prints: "(exclusive-belief)" },
    ExpectedFailure { command: "verify always", code: 1, prints: "(exclusive-grant)" },
    ExpectedFailure { command: "verify never", code: 1, prints: "(progress)" },
    ExpectedFailure { command: "compare none", code: 1, prints: "UNEXPECTED job-work/" },
    ExpectedFailure { command: "compare always", code: 1, prints: "UNEXPECTED job-work/" },
    ExpectedFailure { command: "compare never", code: 2, prints: "never had a holder" },
];

/// Runs the commands that have one of these words, or all if there is none.
pub fn run(root: &Path, words: &[String]) -> TaskOutcome {
    match surprises(root, words) {
        Ok(surprises) if surprises.is_empty() => TaskOutcome::Passed,
        Ok(surprises) => TaskOutcome::Failed(surprises.join("; ")),
        Err(error) => TaskOutcome::Failed(error.to_string()),
    }
}

fn surprises(root: &Path, words: &[String]) -> io::Result<Vec<String>> {
    let program = release_program(root)?;
    let mut surprises = Vec::new();
    for command in selected(commands(root, &program)?, words).map_err(io::Error::other)? {
        surprises.extend(run_one(&program, &command)?.surprise);
    }
    Ok(surprises)
}

/// `run` for each suite, and `verify` and `compare` for each lock.
pub fn commands(root: &Path, program: &Path) -> io::Result<Vec<String>> {
    let mut commands = Vec::from_iter(suites(root)?.iter().map(|suite| format!("run {suite}")));
    for lock in locks(program)? {
        commands.extend([format!("verify {lock}"), format!("compare {lock}")]);
    }
    Ok(commands)
}

pub struct ShippedResult {
    pub seconds: f64,
    /// `None` if the result is the expected one.
    pub surprise: Option<String>,
}

/// Runs a command in an empty folder, and prints its verdict and its cost.
pub fn run_one(program: &Path, command: &str) -> io::Result<ShippedResult> {
    let folder = tempfile::tempdir()?;
    if command == "run team" {
        copy_team_suite(&folder.path().join("team"))?;
    }
    let result = MeasuredCommand::run(program, folder.path(), command)?;
    println!("{command:<32}{:<9}{}", verdict(result.code), result.figures());
    let surprise = surprise(command, &result).map(|surprise| format!("`{command}` {surprise}"));
    if let Some(surprise) = &surprise {
        eprintln!("SURPRISE: {surprise}\n{}", result.output);
    }
    Ok(ShippedResult { seconds: result.seconds, surprise })
}

/// The program does not run this suite by its name, because users edit a copy of it.
fn copy_team_suite(copy: &Path) -> io::Result<()> {
    fs::create_dir(copy)?;
    for entry in fs::read_dir(crate::root().join("scenarios/team"))? {
        let entry = entry?;
        fs::copy(entry.path(), copy.join(entry.file_name()))?;
    }
    Ok(())
}

fn selected(mut commands: Vec<String>, words: &[String]) -> Result<Vec<String>, String> {
    let has = |command: &str, word: &str| command.split(' ').any(|it| it == word);
    if let Some(unknown) = words.iter().find(|word| !commands.iter().any(|command| has(command, word))) {
        return Err(format!("`{unknown}` is no command, suite, model or preset"));
    }
    commands.retain(|command| words.is_empty() || words.iter().any(|word| has(command, word)));
    Ok(commands)
}

fn verdict(code: u8) -> &'static str {
    match code {
        0 => "passed",
        1 => "failed",
        2 => "unclear",
        124 => "too slow",
        _ => "error",
    }
}

/// `None` if the result is the expected one. Times depend on the machine, so they are only printed.
fn surprise(command: &str, result: &MeasuredCommand) -> Option<String> {
    let failure = EXPECTED_FAILURES.iter().find(|it| it.command == command);
    let expected = failure.map_or(0, |it| it.code);
    if result.code != expected {
        return Some(format!("ended with {}, and not with {expected}", result.code));
    }
    if let Some(failure) = failure.filter(|it| !result.output.contains(it.prints)) {
        return Some(format!("failed without printing `{}`", failure.prints));
    }
    (result.megabytes > MAX_MEGABYTES).then(|| format!("took more than {MAX_MEGABYTES} MB"))
}

fn suites(root: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(root.join("scenarios"))? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            names.push(entry.file_name().to_string_lossy().into_owned());
        }
    }
    names.sort();
    Ok(names)
}

/// The names of all models and presets.
fn locks(program: &Path) -> io::Result<Vec<String>> {
    let mut names = [listed(program, "locks")?, listed(program, "presets")?].concat();
    names.retain(|name| !name.starts_with("real-"));
    Ok(names)
}

/// The names that `fencepost list` prints for this topic.
pub fn listed(program: &Path, topic: &str) -> io::Result<Vec<String>> {
    let output = Command::new(program).args(["list", topic]).output()?;
    let text = String::from_utf8_lossy(&output.stdout);
    let rows = text.lines().filter_map(|line| line.strip_prefix("  ")?.split_once("  "));
    let names = Vec::from_iter(rows.map(|(name, _)| name.to_owned()).filter(|name| !name.is_empty()));
    if names.is_empty() {
        Err(io::Error::other(format!("`list {topic}` prints no names")))
    } else {
        Ok(names)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_verdict_another_cause_or_too_much_memory_is_a_surprise() {
        let is_surprise = |command, code, output: &str, megabytes| {
            let output = output.to_owned();
            let result = MeasuredCommand { code, output, seconds: 1.0, processor_seconds: 1.0, megabytes };
            surprise(command, &result).is_some()
        };
        assert!(!is_surprise("verify raft", 0, "", MAX_MEGABYTES));
        assert!(is_surprise("verify raft", 0, "", MAX_MEGABYTES + 1));
        assert!([1, 2, 124, 255].into_iter().all(|code| is_surprise("verify raft", code, "", 1)));
        let ExpectedFailure { command, prints, .. } = EXPECTED_FAILURES[0];
        assert!(!is_surprise(command, 1, prints, 1));
        assert!(is_surprise(command, 0, prints, 1));
        assert!(is_surprise(command, 1, "something else", 1));
    }

    #[test]
    fn a_word_that_selects_nothing_is_refused() {
        let commands = || ["verify redis", "verify redis-py", "run zoo"].map(String::from).to_vec();
        assert_eq!(selected(commands(), &[]), Ok(commands()));
        assert_eq!(selected(commands(), &["redis".into()]), Ok(vec!["verify redis".into()]));
        assert!(selected(commands(), &["zoo".into(), "reds".into()]).is_err());
    }
}
