//! A real system as a lock of the catalogue.

use crate::descriptor::{MAX_SYSTEMS, descriptor};
use crate::file::{FileMistake, SystemFile, mistake};
use crate::programs::LAST_LINES;
use crate::run::Run;
use fencepost_lock::AnyLock;
use fencepost_model::{Descriptor, Plan, ProgramFailure, Roster, Span};
use fencepost_sim::{ClientContext, NoProjection, NotStarted, Projection, RealRun, Server, SimSystem};
use nix::fcntl::{Flock, FlockArg};
use std::fs::File;
use std::io::{self, Read};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::sync::OnceLock;

/// The programs that a system file names.
pub struct RealSystem {
    pub(crate) file: SystemFile,
    /// The folder of the file, in which its commands run.
    pub(crate) folder: PathBuf,
    pub(crate) settle: Span,
    descriptor: Descriptor,
    built: OnceLock<Result<(), Box<ProgramFailure>>>,
}

impl RealSystem {
    /// Checks the file. Nothing is started before the first run.
    pub fn new(name: &str, folder: PathBuf, file: SystemFile) -> Result<RealSystem, FileMistake> {
        file.check()?;
        let too_many =
            || mistake(&file.client, format!("there are more than {MAX_SYSTEMS} systems"), "remove some");
        let (settle, descriptor) = (file.settle()?, descriptor(name, &file).ok_or_else(too_many)?);
        Ok(RealSystem { file, folder, settle, descriptor, built: OnceLock::new() })
    }

    /// Runs the command `build` at the first call, in real time and without the seal.
    pub(crate) fn build(&self) -> Result<(), Box<ProgramFailure>> {
        let Some(command) = &self.file.build else { return Ok(()) };
        let cannot_start =
            |error| Err(ProgramFailure::new(format!("`build` did not start: {error}"), Vec::new()));
        self.built.get_or_init(|| self.run_build(command).unwrap_or_else(cannot_start)).clone()
    }

    fn run_build(&self, command: &str) -> io::Result<Result<(), Box<ProgramFailure>>> {
        // The systems in a folder may build the same files.
        let _turn =
            Flock::lock(File::open(&self.folder)?, FlockArg::LockExclusive).map_err(|(_, error)| error)?;
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("exec 2>&1\n{command}")]).current_dir(&self.folder);
        let mut child = shell.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()?;
        let (mut output, mut end) = (child.stdout.take().expect("the output is piped"), Vec::new());
        while output.by_ref().take(KEPT_BYTES as u64).read_to_end(&mut end)? > 0 {
            end.drain(..end.len().saturating_sub(KEPT_BYTES));
        }
        let (status, end) = (child.wait()?, String::from_utf8_lossy(&end));
        let lines: Vec<_> = end.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned).collect();
        let last_lines = lines[lines.len().saturating_sub(LAST_LINES)..].to_vec();
        Ok(if status.success() {
            Ok(())
        } else {
            Err(ProgramFailure::new(format!("`build` failed ({status})"), last_lines))
        })
    }
}

/// The size of the end of the output of `build` that is kept.
const KEPT_BYTES: usize = 1 << 14;

impl SimSystem for RealSystem {
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, _: &Plan, _: usize) -> Box<dyn Server> {
        unreachable!("the programs replace the servers")
    }

    fn lock(&self, _: ClientContext) -> Rc<dyn AnyLock> {
        unreachable!("the programs replace the lock")
    }

    fn projection(&self, _: &Plan, _: &Roster) -> Box<dyn Projection> {
        Box::new(NoProjection)
    }

    fn start_programs(&self, plan: &Plan, roster: &Roster) -> Result<Option<Box<dyn RealRun>>, NotStarted> {
        Run::start(self, plan, roster).map(Some)
    }
}
