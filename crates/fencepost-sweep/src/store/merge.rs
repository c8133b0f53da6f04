//! Merges the parts of a sweep that were run on several machines. The result has the same bytes as
//! if one machine had run the whole sweep, except for the start time.

use super::count::{RowCounter, StoredRow};
use super::crowds::write_crowds;
use super::files::{CaseHead, Finished, Head, StoredRun, case_folder};
use super::head::RowIndices;
use super::parts::{command, complete_set};
use super::read::{CASES, RUNS_FILE, StoredRuns, StoredSweep, entries};
use super::searches::{SEARCH_FILE, STORIES, StoredSearch, write_searches};
use super::write::{WRITING, begin, end};
use crate::output_folder::cannot_write;
use crate::{NotRepeated, OutputFolder, Refused, Summary};
use fencepost_files::cannot_read;
use fencepost_model::partition::{is_sample, row_digest};
use std::collections::BTreeSet;
use std::fs;
use std::io::{BufWriter, Write};
use std::iter::Peekable;
use std::path::Path;

/// Merges parts into a folder, which must be empty or not exist.
///
/// Fails if the parts do not belong to one sweep: they differ in version, runtime, request or the
/// text of a scenario. Also fails if a part is missing, unfinished, damaged or given twice. Nothing
/// is left in the folder then.
pub fn merge(parts: &[StoredSweep], out: &Path, token: &str) -> Result<StoredSweep, Refused> {
    let parts = complete_set(parts)?;
    let is_new = !out.is_dir();
    let folder = begin(out, token, false)?;
    write_whole(&parts, folder).inspect_err(|_| {
        // Ignore a failed clean-up, so that the original error is reported.
        let _ = folder.remove_own_files(WRITING);
        if is_new {
            let _ = fs::remove_dir(out);
        }
    })?;
    StoredSweep::open(out)
}

fn write_whole(parts: &[&StoredSweep], out: OutputFolder<'_>) -> Result<(), Refused> {
    let started = parts.iter().map(|part| part.head.started.clone()).min().unwrap_or_default();
    let head = Head {
        format: super::STORE_FORMAT,
        partition: None,
        started,
        finished: None,
        ..parts[0].head.clone()
    };
    // Write `run.json` last, so that an incomplete folder is not mistaken for a stored run.
    let joined = join(parts, &head, out)?;
    end(out, &Head { finished: Some(joined), ..head })
}

/// Merges the runs from all parts of a split sweep into one sorted `runs.jsonl` in `out`. Also copies the
/// stored examples of violations.
fn join(parts: &[&StoredSweep], head: &Head, out: OutputFolder<'_>) -> Result<Finished, Refused> {
    let path = out.path(RUNS_FILE);
    let mut lines = BufWriter::new(out.add_growing(RUNS_FILE)?);
    let mut written = lines.write_all(super::write::first_line().as_bytes());
    let (mut counted, mut runs, mut samples) = (RowCounter::new(head), 0, 0);
    let mut whole = InOrder::new(parts, head)?;
    while let Some(run) = whole.next()? {
        counted.add(&run);
        runs += 1;
        samples += u64::from(is_repeated(&run));
        written = written.and_then(|()| lines.write_all(&run.line()));
    }
    whole.check_counts(parts)?;
    let closed = written.and_then(|()| lines.into_inner().map_err(|error| error.into_error())?.sync_all());
    closed.map_err(|error| cannot_write(&path, &error))?;
    counted.add_searches(join_searches(parts, head, out)?);
    join_crowds(parts, head, out)?;
    let rows = counted.finish(false);
    let firsts = first_violations(&rows);
    copy_cases(parts, &firsts, out)?;
    let more =
        firsts.iter().filter(|(scenario, variant, seed)| !is_sample(row_digest(scenario, variant), *seed));
    let ends: Vec<&Finished> = parts.iter().filter_map(|part| part.head.finished.as_ref()).collect();
    let repeated = samples + more.count() as u64;
    let not_repeated = differing(&ends, head);
    let mut summary = Summary::of_stored(&rows);
    summary.close(repeated, not_repeated.len() as u64, false);
    Ok(Finished { runs, repeated, not_repeated, stopped: false, exit: summary.exit })
}

/// Writes the searches of all parts to `out`, in the order of the rows, and copies their stories.
fn join_searches(
    parts: &[&StoredSweep],
    head: &Head,
    out: OutputFolder<'_>,
) -> Result<Vec<StoredSearch>, Refused> {
    let (mut searches, rows) = (Vec::new(), head.row_indices());
    for part in parts {
        if head.asked.grid && !part.dir.join(SEARCH_FILE).is_file() {
            let message = format!("`{}` is damaged: it lacks `{SEARCH_FILE}`", part.dir.display());
            return Err(Refused::bad(message, "copy it again, or delete it and run it again"));
        }
        searches.extend(part.searches()?);
        for (folder, _) in part.stories()? {
            copy(&folder, out, &Path::new(STORIES).join(folder.file_name().unwrap_or_default()))?;
        }
    }
    searches.sort_by_cached_key(|search| rows.get(&(search.scenario.clone(), search.variant.clone())));
    if head.asked.grid {
        write_searches(out, searches.clone())?;
    }
    Ok(searches)
}

fn join_crowds(parts: &[&StoredSweep], head: &Head, out: OutputFolder<'_>) -> Result<(), Refused> {
    let (mut crowds, rows) = (Vec::new(), head.row_indices());
    for part in parts {
        crowds.extend(part.crowds()?);
    }
    crowds.sort_by_cached_key(|it| rows.get(&(it.scenario.clone(), it.variant.clone())));
    write_crowds(out, crowds)
}

fn is_repeated(run: &StoredRun) -> bool {
    let completed = run.crash.is_none() && run.lost.is_none();
    completed && is_sample(row_digest(&run.scenario, &run.variant), run.seed)
}

/// The runs that gave a different digest when they were repeated, ordered by scenario variant.
fn differing(ends: &[&Finished], head: &Head) -> Vec<NotRepeated> {
    let mut all: Vec<NotRepeated> = ends.iter().flat_map(|end| end.not_repeated.clone()).collect();
    let index = |one: &NotRepeated| {
        head.rows.iter().position(|row| row.scenario == one.case.scenario && row.variant == one.case.variant)
    };
    all.sort_by_key(|one| (index(one), one.case.seed));
    all
}

/// Lists the runs to keep as examples, as (scenario, variant, seed). For each variant and kind of violation,
/// that is the run with the smallest seed.
fn first_violations(rows: &[StoredRow]) -> BTreeSet<(String, String, u64)> {
    let mut firsts = BTreeSet::new();
    for row in rows {
        let standings = row.properties.iter().flat_map(|property| &property.standings);
        let seeds = standings.map(|one| one.example.seed).filter(|seed| row.lost != Some(*seed));
        firsts.extend(seeds.map(|seed| (row.head.scenario.clone(), row.head.variant.clone(), seed)));
    }
    firsts
}

/// Copies the stored examples of violations. Each part stores its own first example of each kind; only the
/// first in the whole sweep is kept.
fn copy_cases(
    parts: &[&StoredSweep],
    firsts: &BTreeSet<(String, String, u64)>,
    out: OutputFolder<'_>,
) -> Result<(), Refused> {
    for part in parts {
        for (folder, CaseHead { scenario, variant, seed, .. }) in part.cases()? {
            let name = case_folder(&scenario, &variant, seed);
            if firsts.contains(&(scenario, variant, seed)) {
                copy(&folder, out, &Path::new(CASES).join(name))?;
            }
        }
    }
    Ok(())
}

fn copy(from: &Path, out: OutputFolder<'_>, to: &Path) -> Result<(), Refused> {
    for file in entries(from)? {
        let bytes = fs::read(&file).map_err(|error| cannot_read(&file, &error))?;
        out.add(to.join(file.file_name().unwrap_or_default()), &bytes)?;
    }
    Ok(())
}

/// Reads the runs of all parts of a sweep, ordered by scenario variant and seed.
struct InOrder {
    parts: Vec<Peekable<StoredRuns>>,
    /// The number of runs that were read from each part.
    read: Vec<u64>,
    row_indices: RowIndices,
    last: Option<(usize, u64)>,
    /// The index of the scenario variant in which a run hung or crashed the process. The merge drops that
    /// variant's later seeds, because a sweep on a single machine would have skipped them.
    lost: Option<usize>,
}

impl InOrder {
    fn new(parts: &[&StoredSweep], head: &Head) -> Result<InOrder, Refused> {
        let read = vec![0; parts.len()];
        let parts: Result<Vec<_>, Refused> = parts.iter().map(|part| Ok(part.runs()?.peekable())).collect();
        Ok(InOrder { parts: parts?, read, row_indices: head.row_indices(), last: None, lost: None })
    }

    /// Fails if a part's number of runs differs from the recorded one, as after a truncated copy.
    fn check_counts(&self, parts: &[&StoredSweep]) -> Result<(), Refused> {
        for (part, read) in parts.iter().zip(&self.read) {
            let Head { finished: Some(finished), partition: Some(number), .. } = &part.head else { continue };
            if finished.runs != *read {
                let (name, runs) = (part.dir.display(), finished.runs);
                let message = format!("`{name}` is damaged: it has {read} of its {runs} runs");
                let help =
                    format!("copy it again, or delete it and run it again\n    {}", command(parts, *number));
                return Err(Refused::bad(message, help));
            }
        }
        Ok(())
    }

    fn next(&mut self) -> Result<Option<StoredRun>, Refused> {
        loop {
            let mut first: Option<((usize, u64), usize)> = None;
            for number in 0..self.parts.len() {
                let key = match self.parts[number].peek() {
                    None => continue,
                    Some(Err(refused)) => return Err(refused.clone()),
                    Some(Ok(run)) => key_of(&self.row_indices, run)?,
                };
                if first.is_none_or(|(known, _)| key < known) {
                    first = Some((key, number));
                }
            }
            let Some((key, number)) = first else { return Ok(None) };
            let run = self.parts[number].next().expect("this part's next run was just peeked at")?;
            self.read[number] += 1;
            if self.last == Some(key) {
                let message = format!("`{}/{}@{}` is in two parts", run.scenario, run.variant, run.seed);
                return Err(Refused::bad(message, "name each part once"));
            }
            self.last = Some(key);
            if self.lost == Some(key.0) {
                continue;
            }
            if run.lost.is_some() {
                self.lost = Some(key.0);
            }
            return Ok(Some(run));
        }
    }
}

/// A run's sort key in the merged sweep: the index of its scenario variant, and its seed.
fn key_of(row_indices: &RowIndices, run: &StoredRun) -> Result<(usize, u64), Refused> {
    let row = row_indices.get(&(run.scenario.clone(), run.variant.clone())).ok_or_else(|| {
        let message = format!("`{}/{}` is stored and was not asked for", run.scenario, run.variant);
        Refused::bad(message, "somebody has written into a part: run it again")
    })?;
    Ok((*row, run.seed))
}
