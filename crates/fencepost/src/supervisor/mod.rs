//! Runs the command in a supervised child process, because the lock under test may overflow the stack, abort,
//! exit or hang.
//!
//! The child records in a small file which runs it is about to start. If it dies, the supervisor repeats
//! these runs one by one to find the culprit, and then restarts the command. The new child reports that run
//! as a finding about the lock instead of executing it. Running out of memory is no such finding, because it
//! depends on the machine.

pub(crate) mod fatal_plan;
mod progress_file;
mod signals;
mod start_time;
mod supervision;

pub(crate) use start_time::CommandStart;
pub(crate) use supervision::Supervision;

use crate::output::{print_stderr, unwritable};
use crate::typed_command;
use fencepost_model::Finding;
use fencepost_sweep::{Exit, StopFlag};
use progress_file::{Instructions, ProgressFile, Runs, WorkProgress};
use std::io::{self, BufRead, BufReader, ErrorKind, IsTerminal, Read, Write};
use std::process::{ChildStderr, ChildStdin, Command, ExitStatus, Stdio};
use std::sync::{Arc, Mutex};
use tempfile::TempPath;

/// The variable that gives a child the path of its [`ProgressFile`].
const PROGRESS_FILE: &str = "FENCEPOST_PROGRESS_FILE";
/// The supervisor gives up once this many plans have hung or crashed the child process.
const MAX_FATAL_PLANS: usize = 8;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum WorkKind {
    OneRun,
    Sweep,
    /// `compare` with locks of the user's. A restarted child gives another answer, so only that of the last is printed.
    Answer,
    /// Commands such as `explore`, `margin` and `shrink`, whose runs cannot be reproduced from a seed. Saving
    /// every plan would be too slow, so the child process saves plans only when it is rerun after a crash.
    EditedPlans,
}

/// The outcome of supervised work.
pub(crate) enum WorkOutcome {
    /// The child finished and exited with this code.
    Done(u8),
    /// The lock under test hung or crashed the child process. Only for commands that consist of a single run.
    Fatal(Finding),
    /// The child process died, but no single run reproduces the crash. Holds a description of its exit
    /// status.
    Unexplained(String),
    /// The child process ran out of memory, or was killed as the kernel does then. Holds a sentence that says which.
    OutOfMemory(&'static str),
}

/// Runs this process's command line in a child process, and restarts it if a lock crashes or hangs. Fails if
/// no child can be started; the caller then runs the command itself.
pub(crate) fn supervise(kind: WorkKind) -> io::Result<WorkOutcome> {
    let mut supervisor = Supervisor::new(kind)?;
    let mut instructions = Instructions { began: CommandStart::now(), fatal: Vec::new(), suspects: None };
    loop {
        let (status, progress) = supervisor.run_child(&instructions)?;
        if progress.is_done {
            return Ok(WorkOutcome::Done(exit_code(status, &instructions)));
        }
        if supervisor.stop.is_raised() {
            return Ok(WorkOutcome::Done(Exit::Stopped.code()));
        }
        if let Some(how) = supervisor.lack_of_memory {
            return Ok(WorkOutcome::OutOfMemory(how));
        }
        if kind != WorkKind::OneRun {
            print_stderr("the process ended early: looking for the run that causes this\n");
        }
        let first = finding(status, &progress);
        let found = supervisor.find_fatal_run(progress, &instructions)?;
        if supervisor.stop.is_raised() {
            return Ok(WorkOutcome::Done(Exit::Stopped.code()));
        }
        if let Some(how) = supervisor.lack_of_memory {
            return Ok(WorkOutcome::OutOfMemory(how));
        }
        if kind == WorkKind::OneRun {
            return Ok(WorkOutcome::Fatal(first));
        }
        let Some(found) = found.filter(|found| !instructions.fatal.contains(found)) else {
            return Ok(WorkOutcome::Unexplained(describe_exit(status)));
        };
        if let (Runs::Plan(plan), finding) = &found {
            fatal_plan::report(plan, finding);
            if instructions.fatal.len() + 1 == MAX_FATAL_PLANS {
                print_stderr(&format!("{MAX_FATAL_PLANS} runs never returned: stopping\n"));
                return Ok(WorkOutcome::Done(Exit::Unexpected.code()));
            }
        }
        instructions.fatal.push(found);
        print_stderr("starting again without that run\n");
    }
}

struct Supervisor {
    kind: WorkKind,
    progress_file: TempPath,
    /// The number of bytes of child output forwarded so far. A restarted child prints them again, so they are
    /// skipped.
    printed: u64,
    /// The child's standard input. Writing a byte asks the child to stop; end of file tells it that the
    /// supervisor has died.
    child_input: Arc<Mutex<Option<ChildStdin>>>,
    /// Raised at the first request to stop. No child is restarted after it.
    stop: StopFlag,
    /// The sign that the last child had too little memory; `None` if there was none.
    lack_of_memory: Option<&'static str>,
}

impl Supervisor {
    fn new(kind: WorkKind) -> io::Result<Supervisor> {
        let child_input: Arc<Mutex<Option<ChildStdin>>> = Arc::default();
        let stop = StopFlag::new();
        let (input, requested) = (child_input.clone(), stop.clone());
        // Forward requests to stop to the child. Ignore errors: a program that embeds fencepost may have installed its
        // own handler.
        let _ = signals::on_stop_request(move || {
            let mut input = input.lock().ok();
            requested.raise();
            if let Some(child) = input.as_deref_mut().and_then(Option::as_mut) {
                // Ignore errors: the child process may already have exited.
                let _ = child.write_all(b"s").and_then(|()| child.flush());
            }
        });
        let prefix = format!("fencepost-{}-", std::process::id());
        let progress_file = tempfile::Builder::new().prefix(&prefix).suffix(".progress").tempfile()?;
        let progress_file = progress_file.into_temp_path();
        Ok(Supervisor { kind, progress_file, printed: 0, child_input, stop, lack_of_memory: None })
    }

    fn run_child(&mut self, instructions: &Instructions) -> io::Result<(ExitStatus, WorkProgress)> {
        ProgressFile::create(&self.progress_file, instructions)?;
        let mut command = Command::new(std::env::current_exe()?);
        command.args(std::env::args_os().skip(1)).env(PROGRESS_FILE, &self.progress_file);
        command.env(typed_command::COMMAND, typed_command::program()).stdin(Stdio::piped());
        // Hide the output of a child that was started only to find which run crashes. Let other children
        // write directly to a terminal, because a pipe would break their progress bar.
        if instructions.suspects.is_some() {
            command.stdout(Stdio::null()).stderr(Stdio::piped());
        } else if self.kind != WorkKind::EditedPlans && !io::stdout().is_terminal() {
            command.stdout(Stdio::piped());
        }
        let mut child = command.spawn()?;
        if let Ok(mut input) = self.child_input.lock() {
            *input = child.stdin.take();
            if let Some(child) = input.as_mut().filter(|_| self.stop.is_raised()) {
                // The request came before this child. Ignore errors: it may already have exited.
                let _ = child.write_all(b"s");
            }
        }
        let mut answer = Vec::new();
        let passed = child.stdout.take().map_or(Ok(()), |mut output| match self.kind {
            WorkKind::Answer => output.read_to_end(&mut answer).map(drop),
            _ => forward_output(output, &mut self.printed),
        });
        let has_failed_allocation = child.stderr.take().is_some_and(reports_failed_allocation);
        let status = child.wait()?;
        if signals::was_stopped(status) {
            self.stop.raise();
        }
        self.lack_of_memory = lack_of_memory(status, has_failed_allocation);
        passed?;
        let progress = ProgressFile::read(&self.progress_file)?;
        if progress.is_done {
            forward_output(answer.as_slice(), &mut 0)?;
        }
        Ok((status, progress))
    }

    /// Finds the run that hung or crashed the child process, and how it failed. `None` if no single run
    /// reproduces the failure.
    fn find_fatal_run(
        &mut self,
        progress: WorkProgress,
        instructions: &Instructions,
    ) -> io::Result<Option<(Runs, Finding)>> {
        if let Some(hung) = progress.hung {
            return Ok(Some((hung, Finding::Hung)));
        }
        let suspects = progress.running.into_values().filter_map(|runs| match runs {
            Runs::Seeds(row, seeds) => Some((row, seeds)),
            Runs::Plan(_) => None,
        });
        let (status, mut progress) =
            self.run_child(&Instructions { suspects: Some(suspects.collect()), ..instructions.clone() })?;
        let finding = finding(status, &progress);
        let last = progress.hung.or(progress.running.remove(&0)).filter(|_| !progress.is_done);
        Ok(last.map(|run| (run, finding)))
    }
}

/// Forwards the child's output to standard output, skipping the first `printed` bytes, which an earlier child
/// has already produced. Stops without an error if standard output is closed.
fn forward_output(mut output: impl Read, printed: &mut u64) -> io::Result<()> {
    let (mut buffer, mut position, mut stdout) = ([0; 16 * 1024], 0_u64, io::stdout());
    loop {
        let count = match output.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(count) => count,
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            Err(error) => return Err(error),
        };
        let known = usize::try_from(printed.saturating_sub(position)).map_or(count, |known| known.min(count));
        position += count as u64;
        *printed = (*printed).max(position);
        match stdout.write_all(&buffer[known..count]).and_then(|()| stdout.flush()) {
            Ok(()) => {}
            Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(()),
            Err(error) => unwritable(&error),
        }
    }
}

/// Reads a child's standard error to its end, and looks for the message with which Rust aborts without memory.
fn reports_failed_allocation(errors: ChildStderr) -> bool {
    let lines = BufReader::new(errors).split(b'\n').map_while(Result::ok);
    lines.filter(|line| line.starts_with(b"memory allocation of ")).count() > 0
}

fn lack_of_memory(status: ExitStatus, has_failed_allocation: bool) -> Option<&'static str> {
    if has_failed_allocation {
        return Some("out of memory");
    }
    status
        .to_string()
        .contains("SIGKILL")
        .then_some("the process was killed, as happens when it is out of memory")
}

fn finding(status: ExitStatus, progress: &WorkProgress) -> Finding {
    if progress.hung.is_some() { Finding::Hung } else { Finding::EndedProcess(describe_exit(status)) }
}

/// The exit code to use once a child has finished. Plans that hung or crashed an earlier child count as
/// unexpected results.
fn exit_code(status: ExitStatus, instructions: &Instructions) -> u8 {
    let code = status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(u8::MAX);
    let is_cut_short = [Exit::Stopped.code(), Exit::Internal.code()].contains(&code);
    match instructions.fatal[..] {
        [(Runs::Plan(_), _), ..] if !is_cut_short => Exit::Unexpected.code(),
        _ => code,
    }
}

/// Describes how a process ended, without details that depend on the machine.
fn describe_exit(status: ExitStatus) -> String {
    let text = status.to_string().replace(" (core dumped)", "");
    if text.contains("SIGABRT") || text.contains("SIGSEGV") {
        return format!("{text}, as when the stack overflows");
    }
    text
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::os::unix::process::ExitStatusExt;

    #[test]
    fn the_kill_of_the_kernel_is_no_crash_of_the_lock() {
        let [killed, aborted] = [9, 6].map(ExitStatus::from_raw);
        assert!(lack_of_memory(killed, false).is_some_and(|how| how.contains("killed")));
        assert_eq!(lack_of_memory(aborted, false), None);
    }
}
