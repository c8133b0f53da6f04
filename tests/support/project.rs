//! Runs the command line in a temporary folder.

use super::BINARY;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use tempfile::TempDir;

/// The exit code and the output of a process.
pub struct CommandOutput {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

impl CommandOutput {
    pub fn of(command: &mut Command) -> CommandOutput {
        let output = command.output().unwrap_or_else(|error| panic!("{command:?} does not start: {error}"));
        let [stdout, stderr] =
            [output.stdout, output.stderr].map(|it| String::from_utf8_lossy(&it).into_owned());
        CommandOutput { code: output.status.code().expect("no signal ended the process"), stdout, stderr }
    }

    /// Checks the exit code, and that the output contains all these `parts`, wherever its lines wrap. Returns the output.
    #[track_caller]
    pub fn expect(&self, code: i32, parts: &[&str]) -> String {
        let text = format!("{}{}", self.stdout, self.stderr);
        assert_eq!(self.code, code, "{text}");
        let in_one_line = Vec::from_iter(text.split_whitespace()).join(" ");
        for part in parts {
            assert!(text.contains(part) || in_one_line.contains(part), "`{part}` is not in:\n{text}");
        }
        text
    }
}

/// Runs a command, which has to succeed, and returns its output.
#[track_caller]
pub fn succeed(command: &mut Command) -> String {
    CommandOutput::of(command).expect(0, &[])
}

/// The search path, with Python's own folder first if `python3` is the script of a version manager. Under the tracer,
/// such a script takes ten times as long as the interpreter.
static PATH: LazyLock<OsString> = LazyLock::new(|| {
    let python = Command::new("python3").args(["-c", "import sys; print(sys.executable)"]).output();
    let python =
        python.map(|it| PathBuf::from(String::from_utf8_lossy(&it.stdout).trim())).unwrap_or_default();
    let mut folders: Vec<PathBuf> =
        std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()).collect();
    let own = python.parent().filter(|own| own.is_dir() && !folders.iter().any(|it| it == own));
    folders.splice(..0, own.map(Path::to_owned));
    std::env::join_paths(folders).expect("the folders come from a search path")
});

/// A command whose output does not depend on the test's environment. Spaces separate the `args`.
pub fn command_in(folder: impl AsRef<Path>, program: &str, args: &str) -> Command {
    let mut command = Command::new(program);
    command.args(args.split_whitespace()).current_dir(folder).env("NO_COLOR", "1");
    // Fix the command name in hints. They would otherwise say `cargo run`, because cargo started this test.
    command.env("FENCEPOST_COMMAND", "fencepost");
    command.env_remove("COLUMNS").env_remove("FENCEPOST_STORE").env_remove("GITHUB_WORKSPACE");
    command.env("GITHUB_STEP_SUMMARY", "summary.md").env("PATH", &*PATH);
    command
}

/// The value of a numeric environment variable; `None` if it is not set.
pub fn env_number(name: &str) -> Option<u64> {
    std::env::var(name)
        .ok()
        .map(|text| text.parse().unwrap_or_else(|_| panic!("{name} is no number: {text}")))
}

/// Whether `cargo xtask test --long` has started the test. It starts only those that `sampled.txt` lists, so any other
/// test that asks this fails.
pub fn is_long() -> bool {
    let thread = std::thread::current();
    if let Some(test) = thread.name().filter(|name| name.contains("::") && !name.contains("long_sweep")) {
        let is_listed = include_str!("sampled.txt").lines().any(|start| test.starts_with(start));
        assert!(is_listed, "add {test} to tests/support/sampled.txt");
    }
    env_number("FENCEPOST_LONG").is_some()
}

/// The number of seeds of a sweep: few in the gate, and many with `cargo xtask test --long`.
pub fn seeds(few: u64, many: u64) -> u64 {
    if is_long() { many } else { few }
}

/// Takes every `step`th item in the gate, and all with `cargo xtask test --long`.
pub fn sample<T>(step: usize, all: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    all.into_iter().step_by(if is_long() { 1 } else { step })
}

#[expect(clippy::disallowed_methods, reason = "other processes run in real time")]
pub fn sleep_millis(millis: u64) {
    std::thread::sleep(std::time::Duration::from_millis(millis));
}

/// A user's folder outside the checkout, which is deleted after the test.
pub struct TempProject {
    pub folder: TempDir,
    pub(super) binary: &'static str,
    /// The environment variables that each command gets.
    pub variables: Vec<(&'static str, String)>,
}

impl TempProject {
    pub fn new() -> TempProject {
        TempProject {
            folder: tempfile::tempdir().expect("a temporary folder"),
            binary: BINARY,
            variables: Vec::new(),
        }
    }

    pub fn command(&self, args: &str) -> Command {
        let mut command = command_in(&self.folder, self.binary, args);
        command.envs(self.variables.clone());
        command
    }

    pub fn run(&self, args: &str) -> CommandOutput {
        CommandOutput::of(&mut self.command(args))
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The number of files and folders at the top of the project.
    pub fn file_count(&self) -> usize {
        fs::read_dir(&self.folder).unwrap().count()
    }

    /// Writes a file, and creates its folder if necessary.
    pub fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::create_dir_all(self.path(name).with_file_name("")).unwrap();
        fs::write(self.path(name), content).unwrap();
    }

    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }
}
