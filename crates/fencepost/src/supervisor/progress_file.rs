//! The file that a supervisor shares with its child. The first line has the child's instructions.
//! The child keeps overwriting the second line with its progress.

use super::WorkStart;
use fencepost_explore::Seeds;
use fencepost_model::{Finding, Plan};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::Path;

/// One run or a few, named so that another process can repeat them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Runs {
    /// Seeds of the row of a sweep that has this index.
    Seeds(usize, Seeds),
    Plan(Box<Plan>),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Instructions {
    pub began: WorkStart,
    /// Runs that never return. They are reported instead of run.
    pub fatal: Vec<(Runs, Finding)>,
    /// If set, the child makes one run at a time and records each. A sweep runs only these seeds.
    pub suspects: Option<Vec<(usize, Seeds)>>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct WorkProgress {
    pub is_done: bool,
    pub hung: Option<Runs>,
    /// The runs that each thread is making.
    pub running: BTreeMap<usize, Runs>,
}

/// The file, opened by the child.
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
        // If this fails, only the report on a run that ends the process becomes less precise.
        let _ = (self.file.seek(SeekFrom::Start(self.second_line)))
            .and_then(|_| self.file.write_all(line(&self.progress).as_bytes()));
    }

    /// A record that was only half written counts as empty.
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
