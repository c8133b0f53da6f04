//! Writes a sweep to a folder while it runs.
//!
//! Threads submit the lines for one chunk of runs at a time, in any order. Chunks are written in order, so
//! the files do not depend on the threads. A thread that is far ahead of the slowest one waits, which bounds
//! the memory for buffered chunks.
//!
//! If the process is killed at any moment, the folder has a `run.json`, complete lines (except perhaps the
//! last) and complete cases. If the disk is full, the sweep stops, and the folder is never marked as
//! finished.

use super::count::StoredRow;
use super::files::{Finished, Head, STORE_FORMAT};
use super::read::{RUN_FILE, RUNS_FILE, StoredSweep};
use super::text_renderer::TextRenderer;
use crate::output_folder::cannot_write;
use crate::selection::scenario_index::is_in_folder;
use crate::{COMPARISON, Exit, NotRepeated, OutputFolder, Refused, StopFlag, Summary};
use fencepost_scenario::Scenario;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::{Condvar, Mutex, MutexGuard};

/// The number of chunks that a thread may be ahead of the slowest one.
const MAX_CHUNKS_AHEAD: u64 = 256;
/// The marker file in a folder that is being written. Its content identifies the writer.
pub(crate) const WRITING: &str = "writing";

/// Writes the runs and the first violations of one sweep to a folder. All threads of the sweep share it.
pub struct Store {
    pub dir: PathBuf,
    /// Renders the descriptions and diagrams of stored violations.
    pub(crate) renderer: Box<dyn TextRenderer>,
    /// Selects the scenarios whose runs are stored with measurements.
    pub(crate) measured: MeasurementScope,
    head: Head,
    /// Identifies this process as the writer of the folder.
    token: String,
    state: Mutex<State>,
    /// Notified whenever results were written to disk. Wakes threads that wait because they are too far
    /// ahead.
    progressed: Condvar,
}

/// Selects the runs that are stored with measurements. These need more space than everything else.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum MeasurementScope {
    /// Store measurements only for scenarios in a folder named `comparison`, whose reports show them.
    #[default]
    Comparison,
    All,
}

struct State {
    file: File,
    /// The number of the chunk to write next.
    next: u64,
    /// Chunks that arrived out of order and wait for earlier ones.
    waiting: BTreeMap<u64, Vec<u8>>,
    /// Lines of `runs.jsonl` for runs that hung or crashed the process. The key is the number of the chunk of
    /// ordinary runs before which they must be written.
    before: BTreeMap<u64, Vec<u8>>,
    runs: u64,
    /// The first error. Nothing is written after it.
    failed: Option<Refused>,
}

impl Store {
    /// Creates the folder and writes `run.json`. The folder must be empty or not exist.
    ///
    /// `token` identifies the sweep. If an earlier process began the folder with the same token and
    /// did not finish it, its files are deleted first. The same holds for an attempt at the same sweep
    /// that was stopped or killed.
    pub fn create(
        dir: &Path,
        head: Head,
        token: &str,
        measured: MeasurementScope,
        renderer: Box<dyn TextRenderer>,
    ) -> Result<Store, Refused> {
        let folder = begin(dir, token, is_unfinished_attempt(dir, &head))?;
        folder.write_without_digest(RUN_FILE, &json(&head))?;
        let mut file = folder.add_growing(RUNS_FILE)?;
        let path = dir.join(RUNS_FILE);
        file.write_all(first_line().as_bytes()).map_err(|error| cannot_write(&path, &error))?;
        let state =
            State { file, next: 0, waiting: BTreeMap::new(), before: BTreeMap::new(), runs: 0, failed: None };
        Ok(Store {
            dir: dir.to_owned(),
            token: token.to_owned(),
            renderer,
            measured,
            head,
            state: Mutex::new(state),
            progressed: Condvar::new(),
        })
    }

    #[doc(hidden)]
    pub fn folder(&self) -> OutputFolder<'_> {
        OutputFolder::at(&self.dir)
    }

    /// Fails if another process has taken over this folder, as happens when a scheduler replaces a worker
    /// that it believes dead.
    pub(crate) fn check_owner(&self) -> Result<(), Refused> {
        if Store::is_begun_by(&self.dir, &self.token) {
            return Ok(());
        }
        let message = format!("another process has begun this run again in `{}`", self.dir.display());
        Err(Refused::bad(message, "wait for that process: it writes the same results"))
    }

    /// Whether `dir` holds unfinished results from the sweep that `token` identifies.
    pub fn is_begun_by(dir: &Path, token: &str) -> bool {
        fs::read_to_string(dir.join(WRITING)).is_ok_and(|found| found == token)
    }

    /// Whether the runs of this scenario are stored with measurements.
    pub(crate) fn measures(&self, scenario: &Scenario) -> bool {
        self.measured == MeasurementScope::All || is_in_folder(&scenario.path, COMPARISON)
    }

    /// Queues lines for `runs.jsonl` about runs that hung or crashed the process. They are written before the
    /// batch of ordinary runs numbered `chunk`, or at the end if there is no such batch.
    pub(crate) fn before(&self, chunk: u64, lines: &[u8]) {
        self.state().before.entry(chunk).or_default().extend_from_slice(lines);
    }

    /// Queues the lines for one numbered chunk of runs, and writes every chunk whose predecessors are
    /// written. Blocks while this chunk is too far ahead of the others.
    pub(crate) fn chunk(&self, number: u64, lines: Vec<u8>, stop: &StopFlag) {
        let mut state = self.state();
        while number >= state.next + MAX_CHUNKS_AHEAD && !stop.is_raised() && state.failed.is_none() {
            let wait = std::time::Duration::from_millis(50);
            state = self
                .progressed
                .wait_timeout(state, wait)
                .expect("no thread panics while it holds the mutex")
                .0;
        }
        state.waiting.insert(number, lines);
        let mut ready = Vec::new();
        let State { next, waiting, before, .. } = &mut *state;
        while let Some(lines) = waiting.remove(next) {
            ready.extend(before.remove(next).unwrap_or_default());
            ready.extend(lines);
            *next += 1;
        }
        self.append(&mut state, &ready);
        if state.failed.is_some() {
            stop.raise();
        }
        self.progressed.notify_all();
    }

    fn append(&self, state: &mut State, lines: &[u8]) {
        if state.failed.is_some() {
            return;
        }
        match state.file.write_all(lines) {
            Ok(()) => state.runs += lines.iter().filter(|byte| **byte == b'\n').count() as u64,
            Err(error) => state.failed = Some(cannot_write(&self.dir.join(RUNS_FILE), &error)),
        }
    }

    /// Records an error. Only the first one is kept and reported.
    pub(crate) fn fail(&self, refused: Refused) {
        self.state().failed.get_or_insert(refused);
    }

    /// Writes all buffered lines. Call this after the last chunk of runs has been submitted.
    pub(crate) fn close_runs(&self) {
        let mut state = self.state();
        let mut rest = std::mem::take(&mut state.before);
        for (number, lines) in std::mem::take(&mut state.waiting) {
            rest.entry(number).or_default().extend(lines);
        }
        self.append(&mut state, &rest.into_values().flatten().collect::<Vec<u8>>());
    }

    /// Records how the sweep ended. Fails if anything could not be written.
    pub fn finish(&self, summary: &Summary, not_repeated: &[NotRepeated]) -> Result<(), Refused> {
        let mut state = self.state();
        if let Some(refused) = &state.failed {
            return Err(refused.clone());
        }
        self.check_owner()?;
        let path = self.dir.join(RUNS_FILE);
        state.file.sync_all().map_err(|error| cannot_write(&path, &error))?;
        let finished = Finished {
            runs: state.runs,
            repeated: summary.repeated,
            not_repeated: not_repeated.to_vec(),
            stopped: summary.stopped,
            exit: summary.exit,
        };
        let head = Head { finished: Some(finished), ..self.head.clone() };
        end(self.folder(), &head).inspect_err(|refused| state.failed = Some(refused.clone()))
    }

    /// Gives the finished sweep the expectations of these rows, after `--accept` has changed their files.
    pub fn update_expectations(&self, rows: &[StoredRow], exit: Exit) -> Result<(), Refused> {
        let mut head = StoredSweep::open(&self.dir)?.head;
        for (stored, row) in head.rows.iter_mut().zip(rows) {
            (stored.expect, stored.design) = (row.head.expect.clone(), row.head.design.clone());
        }
        let first_rows = rows.chunk_by(|one, next| one.of.id == next.of.id).map(|same| &same[0]);
        head.scenarios.iter_mut().zip(first_rows).for_each(|(stored, row)| stored.digest = row.of.digest);
        head.finished.iter_mut().for_each(|end| end.exit = exit);
        self.folder().write_without_digest(RUN_FILE, &json(&head))?;
        self.folder().sort_manifest()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no thread panics while it holds the mutex")
    }
}

/// Marks a folder as being written. It must be empty, not exist, or hold an unfinished attempt that this one replaces.
///
/// An attempt is replaced if it has the same token, if it was killed before it wrote `run.json`, or if it
/// `is_same_sweep`. Only the files that it wrote are deleted.
pub(crate) fn begin<'a>(
    dir: &'a Path,
    token: &str,
    is_same_sweep: bool,
) -> Result<OutputFolder<'a>, Refused> {
    let folder = OutputFolder::at(dir);
    let is_replaced = is_same_sweep || Store::is_begun_by(dir, token) || !dir.join(RUN_FILE).exists();
    // An attempt that was stopped has removed its mark.
    let identifying_file = [WRITING, RUN_FILE].into_iter().find(|name| folder.owns(name));
    match identifying_file.filter(|_| is_replaced) {
        Some(last) => folder.remove_own_files(last).map_err(|error| cannot_write(dir, &error))?,
        None => folder.create_empty()?,
    }
    folder.add(WRITING, token.as_bytes())?;
    Ok(folder)
}

/// Writes the final `run.json`, and removes the mark of [`begin`].
pub(crate) fn end(folder: OutputFolder<'_>, head: &Head) -> Result<(), Refused> {
    folder.write_without_digest(RUN_FILE, &json(head))?;
    let marker = folder.path(WRITING);
    fs::remove_file(&marker).map_err(|error| cannot_write(&marker, &error))?;
    folder.sort_manifest()
}

pub(crate) fn first_line() -> String {
    format!("{{\"format\":{STORE_FORMAT}}}\n")
}

/// Whether the folder holds a stopped or killed attempt at the sweep that `head` describes. A part is replaced even
/// while its process seems to live, because that process may have run on another machine.
fn is_unfinished_attempt(dir: &Path, head: &Head) -> bool {
    let Ok(StoredSweep { head: found, .. }) = StoredSweep::open(dir) else { return false };
    if found.is_complete() || (head.partition.is_none() && is_written(dir)) {
        return false;
    }
    *head == Head { started: head.started.clone(), finished: None, ..found }
}

/// Whether a live process is still writing the folder, judging by the process id in the marker file. Always
/// `false` on systems without `/proc`.
pub(super) fn is_written(dir: &Path) -> bool {
    let Ok(token) = fs::read_to_string(dir.join(WRITING)) else { return false };
    let process = token.split('-').next().unwrap_or_default();
    process.parse::<u32>().is_ok_and(|process| Path::new("/proc").join(process.to_string()).exists())
}

/// Formats a small value as pretty-printed JSON.
pub(crate) fn json<T: serde::Serialize>(value: &T) -> Vec<u8> {
    let mut text = serde_json::to_vec_pretty(value).expect("all map keys of stored types are strings");
    text.push(b'\n');
    text
}
