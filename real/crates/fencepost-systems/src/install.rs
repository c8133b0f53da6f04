//! Looks for the programs that a system needs, and runs its command `build`, in real time and without the seal.

use crate::file::SystemFile;
use crate::programs::{LAST_LINES, Stop};
use crate::shipped;
use fencepost_model::{ProgramFailure, UnclearReason};
use std::fs::{File, create_dir_all};
use std::io::{self, Read};
use std::path::Path;
use std::process::{Command, Stdio};

/// The size of the end of the output of `build` that is kept.
const KEPT_BYTES: usize = 1 << 14;

/// Succeeds if a word of `$1` is a program in `PATH`, or a pattern that matches a file.
const FIND: &str =
    r#"for it in $1; do case $it in */*) test -e "$it" ;; *) command -v "$it" ;; esac && exit; done; exit 1"#;

pub(crate) type Installed = Result<(), UnclearReason>;

pub(crate) fn install(file: &SystemFile, folder: &Path, is_shipped: bool) -> Installed {
    if is_shipped {
        let unpacked =
            create_dir_all(folder).and_then(|()| take_turn(folder)).and_then(|_turn| shipped::unpack(folder));
        unpacked.map_err(|error| {
            failure(format!("`{}` cannot be written: {error}", folder.display()), Vec::new())
        })?;
    }
    let cannot_start = |error| Err(failure(format!("`sh` did not start: {error}"), Vec::new()));
    find_programs(file, folder).unwrap_or_else(cannot_start)?;
    file.build.as_ref().map_or(Ok(()), |command| build(command, folder).unwrap_or_else(cannot_start))
}

fn failure(what: String, last_lines: Vec<String>) -> UnclearReason {
    Stop::Failed(ProgramFailure::new(what, last_lines)).before_the_run()
}

fn shell(script: &str, folder: &Path) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-c", script]).current_dir(folder).stdin(Stdio::null());
    shell
}

fn find_programs(file: &SystemFile, folder: &Path) -> io::Result<Installed> {
    for (programs, command) in &file.needs {
        if !shell(FIND, folder).args(["sh", programs.get_ref()]).output()?.status.success() {
            let program = programs.get_ref().split_whitespace().next().unwrap_or_default().to_owned();
            return Ok(Err(UnclearReason::NotInstalled { program, command: command.get_ref().clone() }));
        }
    }
    Ok(Ok(()))
}

/// Locks a folder, because the systems in it may write the same files.
fn take_turn(folder: &Path) -> io::Result<File> {
    let turn = File::open(folder)?;
    turn.lock()?;
    Ok(turn)
}

fn build(command: &str, folder: &Path) -> io::Result<Installed> {
    let _turn = take_turn(folder)?;
    let mut child = shell(&format!("exec 2>&1\n{command}"), folder).stdout(Stdio::piped()).spawn()?;
    let (mut output, mut end) = (child.stdout.take().expect("the output is piped"), Vec::new());
    while output.by_ref().take(KEPT_BYTES as u64).read_to_end(&mut end)? > 0 {
        end.drain(..end.len().saturating_sub(KEPT_BYTES));
    }
    let (status, end) = (child.wait()?, String::from_utf8_lossy(&end));
    let lines: Vec<_> = end.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned).collect();
    let last_lines = lines[lines.len().saturating_sub(LAST_LINES)..].to_vec();
    Ok(if status.success() { Ok(()) } else { Err(failure(format!("`build` failed ({status})"), last_lines)) })
}
