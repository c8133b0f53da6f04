//! A job file on disk, with the values that it takes from the application's own configuration.

mod designs;
mod overrides;

pub use overrides::PlacedLock;

use crate::keys::JOB_TIMES;
use crate::reference::Place;
use crate::references::{References, Resolved, UncheckedPlace};
use crate::{JobFile, apply_job, is_job_file, parse_job, side_effects};
use fencepost_files::text_stream::unpacked;
use fencepost_files::{Refused, TextFile};
use fencepost_scenario::{Job, Variant, Vocabulary};
use overrides::Override;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The usual name of a job file.
pub const FILE: &str = "lock.toml";

pub struct LoadedJob {
    pub path: PathBuf,
    /// Its locks have the numbers of `[job]`.
    pub file: JobFile,
    /// Sentences about values that are not used as they stand.
    pub notes: Vec<String>,
    /// The text with the application's values in it.
    pub text: String,
    /// The place of each such value, by its keys in the job file.
    pub origins: BTreeMap<Vec<String>, Place>,
    /// The reference to each such value, in one spelling.
    pub references: BTreeMap<Vec<String>, String>,
    overrides: Vec<Override>,
    pub unchecked: Vec<UncheckedPlace>,
}

pub fn is_job(path: &Path) -> bool {
    path.is_file() && is_job_file(&skimmed(path))
}

/// The text by which a file's kind is told; empty if it cannot be read. A job file in a wrong encoding has to be
/// found too, so that it fails its check instead of being left out.
pub fn skimmed(path: &Path) -> String {
    let text = TextFile::JOB.read_lossy(path).map(|it| it.text);
    text.unwrap_or_default().replace('\0', "")
}

pub fn read_text(path: &Path) -> Result<String, Refused> {
    let help = "name a job file; `fencepost new job` writes one to start from";
    TextFile::JOB.read(path).map_err(|error| Refused::unreadable(path, error, help))
}

impl LoadedJob {
    /// The files that it names are relative to its folder.
    pub fn read(vocabulary: &Vocabulary, path: &Path) -> Result<LoadedJob, Refused> {
        LoadedJob::of_text(vocabulary, path, &read_text(path)?)
    }

    pub fn of_text(vocabulary: &Vocabulary, path: &Path, text: &str) -> Result<LoadedJob, Refused> {
        let references = References::read(path, text, vocabulary)?;
        let mut job = LoadedJob::of_resolved(vocabulary, path, text, &references, None)?;
        job.add_overrides(vocabulary, text, &references);
        Ok(job)
    }

    /// The job with the values of the place that has this label, or else of the named places.
    fn of_resolved(
        vocabulary: &Vocabulary,
        path: &Path,
        text: &str,
        references: &References,
        label: Option<&str>,
    ) -> Result<LoadedJob, Refused> {
        let resolved = references.resolve(text, label);
        let log = |name: &str| {
            let log = TextFile::LOG.read_through(&path.with_file_name("").join(name), unpacked);
            log.map(|it| it.text.into_bytes()).map_err(|error| error.to_string())
        };
        let mut file = parse_job(&path.display().to_string(), &resolved.text, vocabulary, &log)
            .map_err(|errors| errors.moved_to(text, |error| resolved.relocate(error)))?;
        let Resolved { text, origins, .. } = resolved;
        let mut notes = references.notes();
        let mut locks = Vec::from_iter(file.locks.iter().map(|it| it.variant.clone()));
        let job = file.job;
        let not_taken = apply_job(&job, &mut locks, vocabulary);
        notes.extend(not_taken.map_err(|refused| in_file(refused, path))?.into_iter().map(|(_, note)| note));
        for (stated, lock) in file.locks.iter_mut().zip(locks) {
            for (spec, value) in
                stated.variant.options().into_iter().filter(|(spec, _)| stated.states(spec.name))
            {
                if lock.options().iter().any(|(same, other)| same.name == spec.name && *other != value) {
                    let message = format!("in `{}`, `[job]` contradicts `{}`", path.display(), spec.name);
                    return Err(Refused::bad(message, "give the value in one of the two places"));
                }
            }
            notes.extend(side_effects(&job, &stated.variant, &lock));
            stated.variant = lock;
        }
        Ok(LoadedJob {
            path: path.to_owned(),
            file,
            notes,
            text,
            origins,
            references: references.spellings(),
            overrides: Vec::new(),
            unchecked: Vec::new(),
        })
    }

    /// Fails if `compare` cannot simulate the job's work or latency.
    pub fn check_times(&self) -> Result<(), Refused> {
        let Job { work, latency, .. } = self.file.job;
        let Some(time) = work.into_iter().chain(latency).find(|time| !JOB_TIMES.contains(time)) else {
            return Ok(());
        };
        let message = format!("in `{}`, work or a latency of {time} is out of range", self.path.display());
        Err(Refused::bad(message, format!("`compare` takes {} to {}", JOB_TIMES.start(), JOB_TIMES.end())))
    }

    /// The lock at this position, with a replica if the file describes a failover.
    pub fn variant(&self, index: usize, vocabulary: &Vocabulary) -> Variant {
        let stated = &self.file.locks[index];
        let implied = stated.implied.clone().filter(|_| self.file.job.servers.is_none());
        let lock = implied.and_then(|(option, value)| stated.variant.with_option(option, value, vocabulary));
        lock.unwrap_or_else(|| stated.variant.clone())
    }
}

/// Tells a refusal of the command line's options as one of the keys under `[job]`.
fn in_file(refused: Refused, path: &Path) -> Refused {
    match refused {
        Refused::Bad { message, help } => {
            Refused::bad(format!("in `{}`, {}", path.display(), message.replace("`--", "`job.")), help)
        }
        other => other,
    }
}
