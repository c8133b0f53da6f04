//! Writes a sweep to a folder while it runs.
//!
//! Threads submit the lines for one chunk of runs at a time, in any order. Chunks are written in order, so
//! the files do not depend on the threads. A thread that is far ahead of the slowest one waits, which bounds
//! the memory for buffered chunks.
//!
//! If the process is killed at any moment, the folder has a `run.json`, complete lines (except perhaps the
//! last) and complete cases. If the disk is full, the sweep stops, and the folder is never marked as
//! finished.

use super::files::{Finished, Head, STORE_FORMAT};
use super::read::{RUN_FILE, RUNS_FILE, StoredSweep};
use super::text_renderer::TextRenderer;
use crate::selection::scenario_index::is_in_folder;
use crate::{COMPARISON, NotRepeated, Refused, StopFlag, Summary};
use fencepost_scenario::Scenario;
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{ErrorKind, Write};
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
    /// did not finish it, the folder is emptied first. The same holds for an unfinished part of the
    /// same sweep: its worker was lost, and this one replaces it.
    pub fn create(
        dir: &Path,
        head: Head,
        token: &str,
        measured: MeasurementScope,
        renderer: Box<dyn TextRenderer>,
    ) -> Result<Store, Refused> {
        clear_unfinished(dir, &head)?;
        begin(dir, token)?;
        write_atomically(&dir.join(RUN_FILE), &json(&head))?;
        let path = dir.join(RUNS_FILE);
        let file = OpenOptions::new().append(true).create_new(true).open(&path);
        let mut file = file.map_err(|error| cannot_write(&path, &error))?;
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
        let finished = write_atomically(&self.dir.join(RUN_FILE), &json(&head));
        state.failed = finished.as_ref().err().cloned();
        finished?;
        let marker = self.dir.join(WRITING);
        fs::remove_file(&marker).map_err(|error| cannot_write(&marker, &error))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no thread panics while it holds the mutex")
    }
}

/// Creates a folder, which must be empty or not exist, and marks it as being written.
pub(crate) fn begin(dir: &Path, token: &str) -> Result<(), Refused> {
    fs::create_dir_all(dir).map_err(|error| cannot_write(dir, &error))?;
    clear_own(dir, token)?;
    if fs::read_dir(dir).map_err(|error| cannot_write(dir, &error))?.next().is_some() {
        let message = format!("`{}` is not empty", dir.display());
        return Err(Refused::bad(message, "name another folder: nothing is overwritten"));
    }
    write_atomically(&dir.join(WRITING), token.as_bytes())
}

pub(crate) fn first_line() -> String {
    format!("{{\"format\":{STORE_FORMAT}}}\n")
}

/// Empties a folder left by an earlier process of the same sweep, or by one that was killed before it wrote
/// `run.json`.
fn clear_own(dir: &Path, token: &str) -> Result<(), Refused> {
    let has_no_head = || dir.join(WRITING).is_file() && !dir.join(RUN_FILE).exists();
    if Store::is_begun_by(dir, token) || has_no_head() { clear(dir) } else { Ok(()) }
}

/// Empties the folder if it holds an unfinished attempt at the part of the sweep that `head` describes.
fn clear_unfinished(dir: &Path, head: &Head) -> Result<(), Refused> {
    let Ok(StoredSweep { head: found, .. }) = StoredSweep::open(dir) else { return Ok(()) };
    let is_same = found == Head { started: found.started.clone(), ..head.clone() };
    if is_same && head.partition.is_some() { clear(dir) } else { Ok(()) }
}

fn clear(dir: &Path) -> Result<(), Refused> {
    fs::remove_dir_all(dir).and_then(|()| fs::create_dir(dir)).map_err(|error| cannot_write(dir, &error))
}

/// Replaces a file atomically: other processes see either the old content or the new.
pub(crate) fn write_atomically(path: &Path, bytes: &[u8]) -> Result<(), Refused> {
    let temporary = path.with_extension("tmp");
    let written = File::create(&temporary).and_then(|mut file| {
        file.write_all(bytes)?;
        file.sync_all()
    });
    written.and_then(|()| fs::rename(&temporary, path)).map_err(|error| {
        let _ = fs::remove_file(&temporary);
        cannot_write(path, &error)
    })
}

/// Formats a small value as pretty-printed JSON.
pub(crate) fn json<T: serde::Serialize>(value: &T) -> Vec<u8> {
    let mut text = serde_json::to_vec_pretty(value).expect("all map keys of stored types are strings");
    text.push(b'\n');
    text
}

pub(crate) fn cannot_write(path: &Path, error: &std::io::Error) -> Refused {
    let help = match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
            "make room on that disk, name another folder with `--out`, or keep nothing with `--no-store`"
        }
        _ => "name another folder with `--out`, or keep nothing with `--no-store`",
    };
    Refused::unwritable(path, error, help)
}
