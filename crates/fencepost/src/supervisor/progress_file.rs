//! The file that a supervisor shares with its child. The first line has the child's instructions.
//! The child keeps overwriting the second line with its progress.

use super::CommandStart;
use fencepost_model::{Finding, Plan};
use fencepost_sweep::Seeds;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::Path;

/// Identifies one or more simulation runs, so that another process can repeat them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Runs {
    /// The index of a scenario variant within a sweep, and a range of its seeds.
    Seeds(usize, Seeds),
    Plan(Box<Plan>),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Instructions {
    pub began: CommandStart,
    /// Runs that hung or crashed an earlier child process. They are reported without being run again.
    pub fatal: Vec<(Runs, Finding)>,
    /// If set, the child looks for the run that caused a crash, by executing and recording one run at a time.
    /// A sweep is limited to these variant indices and seeds.
    pub suspects: Option<Vec<(usize, Seeds)>>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct WorkProgress {
    pub is_done: bool,
    pub hung: Option<Runs>,
    /// The runs in progress, by thread index.
    pub running: BTreeMap<usize, Runs>,
}

/// The child process's handle on the file in which it reports progress to its supervisor.
pub(super) struct ProgressFile {
    file: File,
    second_line: u64,
    progress: WorkProgress,
}

impl ProgressFile {
    pub fn create(path: &Path, instructions: &Instructions) -> io::Result<()> {
        fs::write(path, line(instructions) + &line(&WorkProgress::default()))
    }

    pub fn open(path: &Path) -> io::Result<(ProgressFile, Instructions)> {
        let (first, file) = (read_line(path, 0)?, File::options().write(true).open(path)?);
        let file =
            ProgressFile { file, second_line: first.len() as u64 + 1, progress: WorkProgress::default() };
        Ok((file, serde_json::from_slice(&first)?))
    }

    pub fn record(&mut self, change: impl FnOnce(&mut WorkProgress)) {
        change(&mut self.progress);
        // Ignore write errors: they only make it harder for the supervisor to tell which run caused a crash.
        let _ = (self.file.seek(SeekFrom::Start(self.second_line)))
            .and_then(|_| self.file.write_all(line(&self.progress).as_bytes()));
    }

    /// Reads the progress that the child process last recorded. A half-written record counts as no progress.
    pub fn read(path: &Path) -> io::Result<WorkProgress> {
        Ok(serde_json::from_slice(&read_line(path, 1)?).unwrap_or_default())
    }
}

fn line(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("plain data can be written as JSON") + "\n"
}

fn read_line(path: &Path, index: usize) -> io::Result<Vec<u8>> {
    Ok(fs::read(path)?.split(|byte| *byte == b'\n').nth(index).unwrap_or_default().to_vec())
}
