//! A job file on disk, with the values that it takes from the application's own configuration.
//!
//! | file | contents |
//! | --- | --- |
//! | `reference.rs`, `references.rs` | `{ from = FILE, key = KEY }` in the place of a value |
//! | `config/` | the values of one key in YAML, TOML, JSON, properties and `.env` files |
//! | `source/` | one value in source code |
//! | `typed_value.rs` | such a value as a time, a word or a number |
//! | `overrides.rs` | the job with the values of a second place |
//! | `keys.rs` | the keys of a TOML text, with their places |

#[cfg(feature = "full")]
mod config;
pub mod keys;
pub(crate) mod overrides;
pub(crate) mod reference;
mod references;
#[cfg(feature = "full")]
mod source;
mod typed_value;

use crate::margins::hazard::{HazardFacts, stated_amount};
use crate::rows::JobRow;
use fencepost_explore::grid::FaultFamily;
use fencepost_model::{Hazard, Span};
use fencepost_scenario::keys::JOB_TIMES;
use fencepost_scenario::{Advice, Job, JobFile, JobLock, is_job_file, parse_job};
use fencepost_sweep::job::{apply_job, side_effects};
use fencepost_sweep::store::SettingChange;
use fencepost_sweep::text_stream::unpacked;
use fencepost_sweep::{Catalogue, Refused, TextFile};
use overrides::{Override, PlacedLock};
use reference::Place;
use references::{References, Resolved, UncheckedPlace};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The usual name of a job file.
pub const FILE: &str = "lock.toml";
/// A floor or a measurement makes the faults larger, but not beyond this many leases, or else [`LONG_FAULT`].
const MOST_LEASES: u64 = 100;
const LONG_FAULT: Span = Span::from_secs(3_600);
pub struct LoadedJob {
    pub path: PathBuf,
    /// Its locks have the numbers of `[job]`.
    pub file: JobFile,
    /// Sentences about values that are not used as they stand.
    pub notes: Vec<String>,
    /// The text with the application's values in it.
    pub(crate) text: String,
    /// The place of each such value, by its keys in the job file.
    pub(crate) origins: BTreeMap<Vec<String>, Place>,
    /// The reference to each such value, in one spelling.
    pub(crate) references: BTreeMap<Vec<String>, String>,
    overrides: Vec<Override>,
    pub(crate) unchecked: Vec<UncheckedPlace>,
}

pub fn is_job(path: &Path) -> bool {
    path.is_file() && is_job_file(&skimmed(path))
}

/// The text by which a file's kind is told; empty if it cannot be read. A job file in a wrong encoding has to be
/// found too, so that it fails its check instead of being left out.
pub fn skimmed(path: &Path) -> String {
    let text = TextFile::ADVICE.read_lossy(path).map(|it| it.text);
    text.unwrap_or_default().replace('\0', "")
}

pub fn read_text(path: &Path) -> Result<String, Refused> {
    let help = "name an advice file; `fencepost new advice` writes one to start from";
    TextFile::ADVICE.read(path).map_err(|error| Refused::unreadable(path, error, help))
}

impl LoadedJob {
    /// The files that it names are relative to its folder.
    pub fn read(catalogue: &Catalogue, path: &Path) -> Result<LoadedJob, Refused> {
        LoadedJob::of_text(catalogue, path, &read_text(path)?)
    }

    pub fn of_text(catalogue: &Catalogue, path: &Path, text: &str) -> Result<LoadedJob, Refused> {
        let references = References::read(path, text, &catalogue.vocabulary())?;
        let mut job = LoadedJob::of_resolved(catalogue, path, text, &references, None)?;
        job.add_overrides(catalogue, text, &references);
        Ok(job)
    }

    /// The job with the values of the place that has this label, or else of the named places.
    fn of_resolved(
        catalogue: &Catalogue,
        path: &Path,
        text: &str,
        references: &References,
        label: Option<&str>,
    ) -> Result<LoadedJob, Refused> {
        let vocabulary = catalogue.vocabulary();
        let resolved = references.resolve(text, label);
        let log = |name: &str| {
            let log = TextFile::LOG.read_through(&path.with_file_name("").join(name), unpacked);
            log.map(|it| it.text.into_bytes()).map_err(|error| error.to_string())
        };
        let mut file = parse_job(&path.display().to_string(), &resolved.text, &vocabulary, &log)
            .map_err(|errors| errors.moved_to(text, |error| resolved.relocate(error)))?;
        let Resolved { text, origins, .. } = resolved;
        let mut notes = references.notes();
        let mut locks = Vec::from_iter(file.locks.iter().map(|it| it.advice.variant.clone()));
        let job = file.job;
        let not_taken = apply_job(&job, &mut locks, &vocabulary);
        notes.extend(not_taken.map_err(|refused| in_file(refused, path))?.into_iter().map(|(_, note)| note));
        for (JobLock { advice, .. }, lock) in file.locks.iter_mut().zip(locks) {
            let stated = advice.variant.options().into_iter().filter(|(spec, _)| states(advice, spec.name));
            for (spec, value) in stated {
                if lock.options().iter().any(|(same, other)| same.name == spec.name && *other != value) {
                    let message = format!("in `{}`, `[job]` contradicts `{}`", path.display(), spec.name);
                    return Err(Refused::bad(message, "give the value in one of the two places"));
                }
            }
            notes.extend(side_effects(&job, &advice.variant, &lock));
            advice.variant = lock;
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

    /// One row for each lock, and a further one for each place that overrides its values.
    pub fn rows(&self, catalogue: &Catalogue) -> Result<Vec<JobRow>, Refused> {
        self.placed_locks()
            .into_iter()
            .map(|PlacedLock { job, index, .. }| job.row(catalogue, index))
            .collect()
    }

    fn row(&self, catalogue: &Catalogue, index: usize) -> Result<JobRow, Refused> {
        let Job { work, latency, servers, .. } = self.file.job;
        if let Some(time) = work.into_iter().chain(latency).find(|time| !JOB_TIMES.contains(time)) {
            let message =
                format!("in `{}`, work or a latency of {time} is out of range", self.path.display());
            return Err(Refused::bad(
                message,
                format!("`compare` takes {} to {}", JOB_TIMES.start(), JOB_TIMES.end()),
            ));
        }
        let JobLock { advice, margins, .. } = &self.file.locks[index];
        let implied = advice.implied.clone();
        let lock = implied
            .and_then(|(option, value)| advice.variant.with_option(option, value, &catalogue.vocabulary()));
        let lock = lock.filter(|_| servers.is_none()).unwrap_or_else(|| advice.variant.clone());
        let most = lock.lease().unwrap_or_default().saturating_mul(MOST_LEASES).max(LONG_FAULT);
        let sizes = margins.iter().filter_map(|it| it.least).chain(self.measured().into_values());
        let job = Job { largest_fault: sizes.max().map(|size| size.min(most)), ..advice.job };
        Ok(JobRow::named(job, lock))
    }

    /// The largest faults under `[environment]`.
    pub fn measured(&self) -> BTreeMap<FaultFamily, Span> {
        let advice = &self.file.locks[0].advice;
        let size = |hazard| Some((HazardFacts::of(hazard).column?, Span(stated_amount(hazard, advice)?)));
        Hazard::ALL.iter().filter_map(|(hazard, ..)| size(*hazard)).collect()
    }

    /// The row of one lock if a key had its old value; `None` if the file is not valid then.
    pub fn reverted(&self, catalogue: &Catalogue, index: usize, change: &SettingChange) -> Option<JobRow> {
        let own = Vec::from_iter(change.key.split('.').map(str::to_owned));
        let is_of_lock = fencepost_scenario::keys::JOB_VARIANT.key(&own[0]).is_some();
        let path = if is_of_lock { [&self.file.locks[index].table[..], &own].concat() } else { own };
        let mut document = self.text.parse().ok()?;
        keys::set(&mut document, &path, change.before.as_deref().map(str::parse).transpose().ok()?)?;
        let old = LoadedJob::of_text(catalogue, &self.path, &document.to_string()).ok()?;
        let mut row = old.rows(catalogue).ok()?.into_iter().nth(index)?;
        row.lock.name.clone_from(&self.file.locks[index].advice.variant.name);
        Some(row)
    }
}

fn states(advice: &Advice, option: &str) -> bool {
    advice.overrides(option) || advice.line_of(&format!("lock.{option}")).is_some()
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
