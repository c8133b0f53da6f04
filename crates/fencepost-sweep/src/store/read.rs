//! Reads a stored sweep, even if its files were cut off at any point.

use super::count::{MissingRuns, RowCounter, StoredRow};
use super::files::{CaseHead, Head, RowHead, STORE_FORMAT, StoredRun};
use crate::{Partition, Refused};
use fencepost_files::cannot_read;
use fencepost_model::format_number;
use fencepost_model::partition::row_digest;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, ErrorKind};
use std::path::{Path, PathBuf};

/// The file that says what was run. A folder without it is not a stored sweep.
pub const RUN_FILE: &str = "run.json";
/// The file with one run on each line.
pub const RUNS_FILE: &str = "runs.jsonl";
/// The subfolder that holds a folder for each stored example of a violation.
pub(crate) const CASES: &str = "cases";
/// The file that describes a case.
pub(crate) const CASE_FILE: &str = "case.json";
const EDITED_HELP: &str = "somebody has written into it: run it again";

/// The folder of a stored sweep with its parsed `run.json`. The runs are read on demand.
#[derive(Clone, Debug)]
pub struct StoredSweep {
    pub dir: PathBuf,
    pub head: Head,
}

/// The results of a stored sweep, aggregated by scenario variant.
#[derive(Clone, Debug)]
pub struct CountedSweep {
    pub rows: Vec<StoredRow>,
    /// Whether the last line was cut off while it was written. Such a line is ignored.
    pub torn: bool,
    /// The requested runs that are missing, with one entry for each incomplete scenario variant.
    pub missing: Vec<MissingRuns>,
    /// The number of stored runs, including those that hung or in which fencepost itself panicked.
    pub runs: u64,
}

impl StoredSweep {
    /// Fails if the folder is not a stored sweep, or has a format that this build cannot read.
    pub fn open(dir: &Path) -> Result<StoredSweep, Refused> {
        let path = dir.join(RUN_FILE);
        let text = fs::read_to_string(&path).map_err(|error| match error.kind() {
            ErrorKind::NotFound | ErrorKind::NotADirectory => Refused::bad(
                format!("`{}` is not a stored run: it has no `{RUN_FILE}`", dir.display()),
                "`fencepost list runs` shows what is stored",
            ),
            _ => Refused::unreadable(&path, error, "look at the file"),
        })?;
        Ok(StoredSweep { dir: dir.to_owned(), head: versioned(&path, &text)? })
    }

    /// Whether a folder holds a stored run of any format, and not another program's `run.json`.
    pub fn is_in(dir: &Path) -> bool {
        let text = fs::read(dir.join(RUN_FILE)).unwrap_or_default();
        let head: serde_json::Value = serde_json::from_slice(&text).unwrap_or_default();
        head["format"].is_u64() && head["asked"].is_object() && head["rows"].is_array()
    }

    /// Every run, in the order in which they are stored.
    pub fn runs(&self) -> Result<StoredRuns, Refused> {
        let path = self.dir.join(RUNS_FILE);
        let lines = match File::open(&path) {
            // A missing file means no runs: the sweep was killed before it created the file.
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            file => Some(BufReader::new(file.map_err(|error| cannot_read(&path, &error))?)),
        };
        let mut runs = StoredRuns { lines, path, number: 0, torn: false, line: Vec::new() };
        if runs.line()? {
            versioned::<Versioned>(&runs.path, &String::from_utf8_lossy(&runs.line))?;
        }
        Ok(runs)
    }

    /// Reads all runs, compares each variant's results with its expectations, and lists the missing runs.
    pub fn count_runs(&self) -> Result<CountedSweep, Refused> {
        self.count_runs_with(&mut |_, _| {})
    }

    /// Like [`count_runs`](StoredSweep::count_runs), but also passes each run and the index of its scenario
    /// variant to `on_run`. This saves the caller a second pass over the file.
    pub fn count_runs_with(
        &self,
        on_run: &mut dyn FnMut(usize, &StoredRun),
    ) -> Result<CountedSweep, Refused> {
        let mut counted = RowCounter::new(&self.head);
        counted.add_searches(self.searches()?);
        let mut stored: Vec<StoredSeeds> = self.head.rows.iter().map(|_| StoredSeeds::default()).collect();
        let (mut runs, mut count) = (self.runs()?, 0);
        while let Some(run) = runs.next() {
            let run = run?;
            let Some(index) = counted.add(&run) else {
                let help = "the folder holds parts of different runs: run it again";
                return Err(runs.bad_line(&format!("is of a row that `{RUN_FILE}` has not"), help));
            };
            if !stored[index].add(&run) {
                return Err(runs.bad_line("is not in order", EDITED_HELP));
            }
            on_run(index, &run);
            count += 1;
        }
        let (mut rows, mut missing) = (counted.finish(self.head.partition.is_some()), Vec::new());
        for (row, stored) in rows.iter_mut().zip(&stored) {
            if let Some(runs) = self.missing(&row.head, stored) {
                row.missing = runs.seeds;
                missing.push(runs);
            }
        }
        Ok(CountedSweep { rows, torn: runs.torn, missing, runs: count })
    }

    fn missing(&self, row: &RowHead, stored: &StoredSeeds) -> Option<MissingRuns> {
        let digest = row_digest(&row.scenario, &row.variant);
        let is_in_partition =
            |seed: &u64| self.head.partition.is_none_or(|part: Partition| part.takes(digest, *seed));
        let end = stored.lost.unwrap_or(row.seeds.to);
        let (mut of, mut seeds, mut first, mut known) = (0, 0, None, stored.seeds.iter().peekable());
        for seed in (row.seeds.from..row.seeds.to).filter(is_in_partition) {
            of += 1;
            while known.peek().is_some_and(|range| range.1 <= seed) {
                known.next();
            }
            let is_stored = known.peek().is_some_and(|range| range.0 <= seed);
            if !is_stored && seed < end {
                seeds += 1;
                first.get_or_insert(seed);
            }
        }
        let first = first?;
        Some(MissingRuns { scenario: row.scenario.clone(), variant: row.variant.clone(), seeds, of, first })
    }

    /// The stored cases, sorted by the names of their folders. Incomplete ones are left out.
    pub fn cases(&self) -> Result<Vec<(PathBuf, CaseHead)>, Refused> {
        self.cases_in(CASES)
    }

    pub(super) fn cases_in(&self, subfolder: &str) -> Result<Vec<(PathBuf, CaseHead)>, Refused> {
        let folders = entries(&self.dir.join(subfolder))?.into_iter().filter(|folder| super::is_case(folder));
        folders.map(|folder| case_head(&folder).map(|head| (folder, head))).collect()
    }
}

/// The paths in a folder, sorted by name; empty if the folder does not exist.
pub(super) fn entries(folder: &Path) -> Result<Vec<PathBuf>, Refused> {
    let paths = fs::read_dir(folder).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<PathBuf> = match paths {
        Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
        paths => paths.map_err(|error| cannot_read(folder, &error))?,
    };
    paths.sort();
    Ok(paths)
}

pub fn case_head(folder: &Path) -> Result<CaseHead, Refused> {
    let path = folder.join(CASE_FILE);
    let text = fs::read_to_string(&path).map_err(|error| cannot_read(&path, &error))?;
    versioned(&path, &text)
}

/// The stored seeds of one scenario variant, as ascending half-open ranges.
#[derive(Default)]
struct StoredSeeds {
    seeds: Vec<(u64, u64)>,
    lost: Option<u64>,
}

impl StoredSeeds {
    /// Records the seed of a stored run. Returns `false` if the seed is a duplicate or out of order.
    fn add(&mut self, run: &StoredRun) -> bool {
        if run.lost.is_some() {
            self.lost = Some(run.seed);
        }
        match self.seeds.last_mut() {
            Some(range) if run.seed < range.1 => return false,
            Some(range) if range.1 == run.seed => range.1 += 1,
            _ => self.seeds.push((run.seed, run.seed + 1)),
        }
        true
    }
}

/// The runs of a stored sweep, read one after the other: they are never all in memory.
pub struct StoredRuns {
    lines: Option<BufReader<File>>,
    path: PathBuf,
    number: u64,
    torn: bool,
    line: Vec<u8>,
}

impl StoredRuns {
    /// An error about the line that was read last.
    fn bad_line(&self, problem: &str, help: &str) -> Refused {
        Refused::bad(format!("`{}` line {} {problem}", self.path.display(), self.number), help)
    }

    /// Reads one complete line. Returns `false` if there is none left.
    fn line(&mut self) -> Result<bool, Refused> {
        let Some(lines) = &mut self.lines else { return Ok(false) };
        self.line.clear();
        let read =
            lines.read_until(b'\n', &mut self.line).map_err(|error| cannot_read(&self.path, &error))?;
        if read == 0 || self.line.last() != Some(&b'\n') {
            self.torn = read > 0;
            self.lines = None;
            return Ok(false);
        }
        self.number += 1;
        Ok(true)
    }
}

impl Iterator for StoredRuns {
    type Item = Result<StoredRun, Refused>;

    fn next(&mut self) -> Option<Self::Item> {
        let run =
            self.line().map(|has_line| has_line.then(|| serde_json::from_slice(&self.line))).transpose()?;
        Some(run.and_then(|run| {
            run.map_err(|error| self.bad_line(&format!("is not a run: {error}"), EDITED_HELP))
        }))
    }
}

#[derive(Deserialize)]
struct Versioned {
    format: u64,
}

/// Parses a file, but checks its format number first.
pub(super) fn versioned<T: DeserializeOwned>(path: &Path, text: &str) -> Result<T, Refused> {
    let malformed = |error: serde_json::Error| {
        let message = format!("`{}` is not as it was written: {error}", path.display());
        Refused::bad(message, "run it again, or take another run: `fencepost list runs`")
    };
    let Versioned { format } = serde_json::from_str(text).map_err(malformed)?;
    if let Some(message) = format_number::newer(&format!("`{}`", path.display()), format, STORE_FORMAT) {
        return Err(Refused::bad(message, format_number::UPGRADE_HELP));
    }
    serde_json::from_str(text).map_err(malformed)
}
