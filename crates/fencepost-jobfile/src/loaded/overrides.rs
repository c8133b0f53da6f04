//! The job as it is with the values of a second place, such as the profile for production.

use super::LoadedJob;
use crate::JobLock;
use crate::reference::Place;
use crate::references::{References, UncheckedPlace};
use fencepost_scenario::Vocabulary;

/// Each needs a search of its own.
const MOST_OVERRIDES: usize = 6;
const WAY_OUT: &str = "if it does not count, list the files that do under `overrides`";

pub(super) struct Override {
    label: String,
    place: Place,
    /// The names of its locks end in the label.
    job: LoadedJob,
    /// The indexes of the locks that have one of its values.
    locks: Vec<usize>,
}

/// One lock of a job file, with the values of one place.
#[derive(Clone, Copy)]
pub struct PlacedLock<'a> {
    pub job: &'a LoadedJob,
    /// The position of the lock in its file.
    pub index: usize,
    /// The label and the first line of the second place; `None` for the values that the job file names.
    pub overridden: Option<(&'a str, &'a Place)>,
}

impl<'a> PlacedLock<'a> {
    pub fn lock(self) -> &'a JobLock {
        &self.job.file.locks[self.index]
    }
}

impl UncheckedPlace {
    pub fn sentence(&self) -> String {
        let UncheckedPlace { place: Place { key, file, .. }, why } = self;
        format!("`{key}` in `{file}` may override a value of the job, but {why}; {WAY_OUT}")
    }
}

impl LoadedJob {
    /// The locks of the file, followed by those that a second place gives other values.
    pub fn placed_locks(&self) -> Vec<PlacedLock<'_>> {
        let own = (0..self.file.locks.len()).map(|index| PlacedLock { job: self, index, overridden: None });
        let others = self.overrides.iter().flat_map(|Override { label, place, job, locks }| {
            locks.iter().map(move |&index| PlacedLock { job, index, overridden: Some((label, place)) })
        });
        own.chain(others).collect()
    }

    /// `text` is the job file as it is written.
    pub(super) fn add_overrides(&mut self, vocabulary: &Vocabulary, text: &str, references: &References) {
        self.unchecked = references.unreadable();
        for label in references.labels() {
            let overridden = references.overridden_by(label);
            let place = overridden[0].1.clone();
            match self.with_values_of(label, vocabulary, text, references) {
                Ok(job) if self.overrides.iter().any(|known| known.job.text == job.text) => {}
                Ok(_) if self.overrides.len() == MOST_OVERRIDES => {
                    let why = format!("only {MOST_OVERRIDES} such places are checked");
                    self.unchecked.push(UncheckedPlace { place, why });
                }
                Ok(job) => {
                    let is_affected = |index: &usize| {
                        let table = &self.file.locks[*index].table;
                        overridden.iter().any(|(keys, _)| keys[0] != "variant" || keys.starts_with(table))
                    };
                    let locks = (0..job.file.locks.len()).filter(is_affected).collect();
                    let Place { key, file, line } = &place;
                    self.notes.push(format!(
                        "`{key}` in `{file}`, line {line}, has another value, which `compare` checks in the rows that end in `-{label}`; {WAY_OUT}"
                    ));
                    self.overrides.push(Override { label: label.to_owned(), place, job, locks });
                }
                Err(why) => self.unchecked.push(UncheckedPlace { place, why: why.to_owned() }),
            }
        }
    }

    fn with_values_of(
        &self,
        label: &str,
        vocabulary: &Vocabulary,
        text: &str,
        references: &References,
    ) -> Result<LoadedJob, &'static str> {
        let job = LoadedJob::of_resolved(vocabulary, &self.path, text, references, Some(label));
        let job = job.and_then(|job| job.check_times().map(|()| job));
        let mut job = job.map_err(|_| "its value does not fit the lock")?;
        let shared =
            |it: &LoadedJob| (it.file.job.latency, it.file.job.write_timeout, it.file.job.obeys_deadline);
        if shared(&job) != shared(self) {
            return Err(
                "all rows of a table have the same network and writes, so it needs a job file of its own",
            );
        }
        job.file.locks.iter_mut().for_each(|lock| lock.variant.name += &format!("-{label}"));
        Ok(job)
    }
}
