//! Runs child processes, shows their output at once, and passes each line to the caller.

use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};

/// Whether the simulator is compiled with madsim, a deterministic async runtime. `RUSTFLAGS` selects this.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BuildRuntime {
    /// With madsim, the default of this repository.
    Madsim,
    /// Without madsim, as if the crates were a dependency of somebody else's crate.
    Bare,
}

impl BuildRuntime {
    /// The flags for the compiler and for rustdoc.
    ///
    /// `RUSTFLAGS` must always be set, even to an empty value. Measured: an empty `RUSTFLAGS`
    /// replaces the `rustflags` of the repository's configuration.
    /// `--config build.rustflags=[]` and an empty `CARGO_BUILD_RUSTFLAGS` leave it unchanged.
    pub fn flags(self) -> &'static str {
        match self {
            BuildRuntime::Madsim => "--cfg madsim --cfg tokio_unstable",
            BuildRuntime::Bare => "",
        }
    }
}

/// Creates a cargo command for this runtime. Warnings of `cargo doc` are errors.
pub fn cargo(root: &Path, runtime: BuildRuntime, args: &[&str]) -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| OsString::from("cargo")));
    command.current_dir(root).args(args);
    for stronger in ["CARGO_ENCODED_RUSTFLAGS", "CARGO_ENCODED_RUSTDOCFLAGS"] {
        command.env_remove(stronger);
    }
    command.env("RUSTFLAGS", runtime.flags());
    let rustdoc_flags = if args.starts_with(&["doc"]) { "-D warnings" } else { "" };
    command.env("RUSTDOCFLAGS", format!("{} {rustdoc_flags}", runtime.flags()).trim());
    if runtime == BuildRuntime::Bare {
        // Use a separate target folder, so that builds with and without madsim do not invalidate each other.
        command.env("CARGO_TARGET_DIR", target(root).join("bare"));
    }
    // `cargo xtask` sets these for its own package. The build script of ring watches them, and would run again.
    for name in std::env::vars_os().filter_map(|(name, _)| name.into_string().ok()) {
        if name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") {
            command.env_remove(name);
        }
    }
    if std::env::var_os("CI").is_some() {
        // No later build would use the data for incremental compilation.
        command.env("CARGO_INCREMENTAL", "0");
    }
    if io::stdout().is_terminal() {
        command.env("CARGO_TERM_COLOR", "always");
    }
    command
}

pub fn target(root: &Path) -> PathBuf {
    root.join(std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| OsString::from("target")))
}

/// Runs a command, prints its stdout and stderr interleaved, and passes every line to `read`.
///
/// Fails if the program cannot be started or its output cannot be read.
pub fn stream(command: Command, read: impl FnMut(&str)) -> io::Result<ExitStatus> {
    stream_to(io::stdout(), command, read)
}

fn stream_to(
    mut screen: impl Write,
    mut command: Command,
    mut read: impl FnMut(&str),
) -> io::Result<ExitStatus> {
    let (output, input) = io::pipe()?;
    command.stdin(Stdio::null()).stdout(input.try_clone()?).stderr(input);
    let mut child = command.spawn()?;
    // Close the command's copies of the pipe's write end, or reading would never reach end of file.
    drop(command);
    let mut output = BufReader::new(output);
    let mut line = Vec::new();
    while output.read_until(b'\n', &mut line)? > 0 {
        screen.write_all(&line)?;
        screen.flush()?;
        read(String::from_utf8_lossy(&line).trim_end());
        line.clear();
    }
    child.wait()
}

/// Runs a command and shows its output. Fails unless it succeeds.
pub fn run(command: Command) -> io::Result<()> {
    let program = command.get_program().to_owned();
    let status = stream(command, |_| {})?;
    let failed = || io::Error::other(format!("{} failed ({status})", program.display()));
    status.success().then_some(()).ok_or_else(failed)
}

/// Runs [`dev_program`] with these arguments, in the root of the checkout.
pub fn fencepost(root: &Path, args: &[&str]) -> io::Result<()> {
    let mut command = Command::new(dev_program(root)?);
    command.args(args).current_dir(root);
    run(command)
}

/// Builds the program for a task, and returns its path. `FENCEPOST` names another build.
pub fn dev_program(root: &Path) -> io::Result<PathBuf> {
    program(root, "dev", "debug")
}

/// Builds the program as it is installed, for a measurement, and returns its path. `FENCEPOST` names another build.
pub fn release_program(root: &Path) -> io::Result<PathBuf> {
    program(root, "release", "release")
}

fn program(root: &Path, profile: &str, folder: &str) -> io::Result<PathBuf> {
    if let Some(path) = std::env::var_os("FENCEPOST") {
        let unusable = |error| io::Error::other(format!("FENCEPOST={}: {error}", path.display()));
        return std::fs::canonicalize(&path).map_err(unusable);
    }
    run(cargo(root, BuildRuntime::Madsim, &["build", "--profile", profile, "--package", "fencepost"]))?;
    Ok(target(root).join(folder).join("fencepost"))
}

/// The program that the tests are built with.
pub fn program_of_tests(root: &Path) -> PathBuf {
    target(root).join("debug/fencepost-under-test")
}

/// Runs a command and returns its output. If it fails, the error contains what it printed.
pub fn output_of(command: &mut Command) -> io::Result<String> {
    let output = command.output()?;
    let [text, errors] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    if !output.status.success() {
        return Err(io::Error::other(format!("{} failed:\n{text}{errors}", command.get_program().display())));
    }
    Ok(text.trim().to_owned())
}

/// Whether the program starts and succeeds.
pub fn succeeds(program: &str, args: &[&str]) -> bool {
    output_of(Command::new(program).args(args)).is_ok()
}

/// The root of the checkout that this binary was built in.
pub fn root() -> PathBuf {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    here.ancestors().nth(2).expect("the crate is two folders below the root").to_owned()
}

pub fn is_ci() -> bool {
    std::env::var("CI").is_ok_and(|ci| ci == "true")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set_for(command: &Command, name: &str) -> Option<String> {
        let found = command.get_envs().find(|(key, _)| *key == name)?;
        found.1.map(|value| value.to_string_lossy().into_owned())
    }

    #[test]
    fn each_runtime_sets_its_own_flags_and_folder() {
        let root = Path::new("checkout");
        let default = cargo(root, BuildRuntime::Madsim, &["doc"]);
        assert_eq!(set_for(&default, "RUSTFLAGS").as_deref(), Some("--cfg madsim --cfg tokio_unstable"));
        assert_eq!(
            set_for(&default, "RUSTDOCFLAGS").as_deref(),
            Some("--cfg madsim --cfg tokio_unstable -D warnings")
        );
        let bare = cargo(root, BuildRuntime::Bare, &["test"]);
        assert_eq!(set_for(&bare, "RUSTFLAGS").as_deref(), Some(""), "unset would leave madsim in");
        assert_eq!(set_for(&bare, "RUSTDOCFLAGS").as_deref(), Some(""));
        assert!(set_for(&bare, "CARGO_TARGET_DIR").is_some_and(|folder| folder.ends_with("bare")));
    }

    #[test]
    fn both_outputs_come_in_order() {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", "echo one; echo two >&2; echo three; exit 3"]);
        let (mut screen, mut lines) = (Vec::new(), Vec::new());
        let status =
            stream_to(&mut screen, shell, |line| lines.push(line.to_owned())).expect("a shell starts");
        assert_eq!(lines, ["one", "two", "three"]);
        assert_eq!(screen, b"one\ntwo\nthree\n");
        assert_eq!(status.code(), Some(3));
    }
}
