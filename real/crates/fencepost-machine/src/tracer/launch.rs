//! Prepares everything that a child process needs between `fork` and `exec`.

use super::filter::FilterOptions;
use crate::files::{Entrance, Files};
use crate::runtimes;
use seccompiler::BpfProgram;
use std::ffi::{CString, OsStr, OsString, c_char};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// The exit code of a child whose program could not be started.
const NOT_STARTED: i32 = 127;

/// A program with its arguments and environment, in the format that the kernel expects.
#[derive(Debug)]
pub(super) struct Launch {
    program: CString,
    arguments: CStringArray,
    environment: CStringArray,
    entrance: Entrance,
    pub input: OwnedFd,
    output: OwnedFd,
    errors: OwnedFd,
    filter: &'static BpfProgram,
    parent: u32,
    #[cfg(target_arch = "x86_64")]
    has_real_counter: bool,
}

/// Strings, and the null-terminated list of pointers to them that `execve` expects.
#[derive(Debug)]
struct CStringArray {
    _strings: Vec<CString>,
    list: Vec<*const c_char>,
}

impl CStringArray {
    fn new(texts: impl Iterator<Item = OsString>) -> io::Result<CStringArray> {
        let strings = texts.map(|it| text(&it)).collect::<io::Result<Vec<_>>>()?;
        let mut list: Vec<*const c_char> = strings.iter().map(|string| string.as_ptr()).collect();
        list.push(std::ptr::null());
        Ok(CStringArray { _strings: strings, list })
    }
}

impl Launch {
    /// Resolves the program's path and prepares the arguments of `execve`. Fails if the program is missing or
    /// not executable.
    pub fn new(
        command: &super::ProgramCommand,
        (output, errors): (OwnedFd, OwnedFd),
        options: FilterOptions,
        files: &Files,
    ) -> io::Result<Launch> {
        let program = find(&command.program, command.folder.as_deref(), files)?;
        let arguments = [&command.program].into_iter().chain(&command.arguments).cloned();
        let variables = runtimes::environment(&command.environment, files).into_iter();
        let environment = variables.map(|(name, value)| [name, value].join(OsStr::new("=")));
        Ok(Launch {
            program: text(program.as_os_str())?,
            arguments: CStringArray::new(arguments)?,
            environment: CStringArray::new(environment)?,
            entrance: files.entrance(command.folder.as_deref(), options == FilterOptions::Server)?,
            input: std::fs::File::open("/dev/null")?.into(),
            output,
            errors,
            filter: super::filter::filter(options),
            parent: std::process::id(),
            #[cfg(target_arch = "x86_64")]
            has_real_counter: command.has_real_counter,
        })
    }

    /// Sets up the child process and executes the program. Runs after `fork`, so it must not allocate memory
    /// or take a lock.
    #[allow(unsafe_code, reason = "only system calls, on memory that was prepared before the fork")]
    pub fn run_in_child(&self) -> ! {
        // SAFETY: every pointer was made before the fork and lives in this copy of the memory.
        unsafe {
            libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
            // Exit if fencepost has already died, because nothing would ever kill this process.
            if libc::getppid() as u32 != self.parent {
                libc::_exit(NOT_STARTED);
            }
            // Start a new process group, so that Ctrl-C reaches only fencepost, which then kills the
            // programs.
            libc::setpgid(0, 0);
            self.redirect();
            self.execute(|| _ = libc::raise(libc::SIGSTOP))
        }
    }

    /// Gives the child process its standard input, output and error.
    #[allow(unsafe_code, reason = "`dup2` replaces descriptors that the standard library owns")]
    pub fn redirect(&self) {
        for (number, file) in [&self.input, &self.output, &self.errors].into_iter().enumerate() {
            // SAFETY: the child does not use the former descriptors.
            unsafe { libc::dup2(file.as_raw_fd(), number as i32) };
        }
    }

    /// Executes the program in the child process. `await_tracer` returns once the process is traced.
    #[allow(unsafe_code, reason = "only system calls, on memory that was prepared before the fork")]
    pub fn execute(&self, await_tracer: impl Fn()) -> ! {
        // SAFETY: every pointer was made before the fork and lives in this copy of the memory.
        unsafe {
            let mut signals = std::mem::zeroed();
            libc::sigemptyset(&raw mut signals);
            libc::sigprocmask(libc::SIG_SETMASK, &raw const signals, std::ptr::null_mut());
            libc::signal(libc::SIGPIPE, libc::SIG_DFL);
            // Disable address space randomisation, because some programs print addresses or sort by them.
            libc::personality(libc::ADDR_NO_RANDOMIZE as libc::c_ulong);
            // A descriptor that fencepost has inherited may lead outside the run.
            libc::syscall(libc::SYS_close_range, 3, u32::MAX, libc::CLOSE_RANGE_CLOEXEC);
            let in_folder = self.entrance.enter().is_ok();
            await_tracer();
            // Make reading the time-stamp counter a fault, so that the tracer can answer it.
            #[cfg(target_arch = "x86_64")]
            if !self.has_real_counter {
                libc::prctl(libc::PR_SET_TSC, libc::PR_TSC_SIGSEGV);
            }
            if in_folder && seccompiler::apply_filter(self.filter).is_ok() {
                let (arguments, environment) = (self.arguments.list.as_ptr(), self.environment.list.as_ptr());
                libc::execve(self.program.as_ptr(), arguments, environment);
            }
            libc::_exit(NOT_STARTED)
        }
    }
}

fn text(text: &OsStr) -> io::Result<CString> {
    Ok(CString::new(text.as_bytes())?)
}

/// The file that a shell would run for this name.
fn find(program: &OsStr, folder: Option<&Path>, files: &Files) -> io::Result<PathBuf> {
    let is_program = |path: &PathBuf| {
        files.view(path).metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
    };
    let candidates: Vec<PathBuf> = if program.as_bytes().contains(&b'/') {
        vec![std::path::absolute(folder.unwrap_or(Path::new("")).join(program))?]
    } else {
        let folders = std::env::var_os("PATH").unwrap_or_default();
        std::env::split_paths(&folders).map(|folder| folder.join(program)).collect()
    };
    let exists = candidates.iter().any(|path| files.view(path).exists());
    candidates.into_iter().find(is_program).ok_or_else(|| {
        let kind = if exists { io::ErrorKind::PermissionDenied } else { io::ErrorKind::NotFound };
        io::Error::new(kind, program.to_string_lossy())
    })
}
