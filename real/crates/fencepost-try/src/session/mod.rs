//! Races the requests of a session: each that writes with itself, and with the others that use the same data.

mod lanes;
mod likeness;
mod races;
mod record;
mod runner;

pub use record::Source;

use crate::search::result::Findings;
use crate::search::{Pool, TryOptions};
use crate::testbed::PreparedData;
use fencepost_findings::obstacles::Failure;
use fencepost_findings::races::SessionFacts;
use races::Race;
use record::Recording;
use runner::Runner;
use std::io;
use wildmatch::WildMatch;

#[derive(Debug)]
pub struct SessionOptions {
    pub source: Source,
    /// The names of the only races to run; empty for all.
    pub only: Vec<String>,
    /// Patterns for the requests and races to leave out.
    pub skipped: Vec<String>,
}

/// The caller's side of a session.
pub struct SessionHooks<'a> {
    pub is_over: &'a (dyn Fn() -> bool + Sync),
    /// Whether the race with this name is this machine's to run.
    pub is_own: &'a dyn Fn(&str) -> bool,
    /// Gets the results once the session has run, and whenever a race has a new one.
    pub on_progress: &'a mut dyn FnMut(&SessionFacts),
}

/// The results of a session, and the runs of its last race.
pub type SessionResult = (SessionFacts, Option<Findings>);

impl SessionOptions {
    /// Runs the session and its races, until all are done or the time is over.
    pub fn run(&self, options: &TryOptions, hooks: &mut SessionHooks<'_>) -> io::Result<SessionResult> {
        let is_over = hooks.is_over;
        std::thread::scope(|scope| {
            let recorded = options.with_prepared(|options, prepared| {
                let start = || Pool::start(scope, options.jobs, (&options.subject, &prepared), is_over);
                let pools = [start(), start()];
                // A race that the user has named starts with the files of its own state.
                if self.only.is_empty() {
                    pools[0].start_early();
                }
                let recording = record::record(&options.subject, &prepared, &self.source)?;
                let has_failed = recording.failure.is_some() || recording.writing == 0;
                let recorded = (options.clone(), prepared, recording, pools);
                Ok(if has_failed { Err(recorded) } else { Ok(recorded) })
            })?;
            let (Ok((options, prepared, recording, pools)) | Err((options, prepared, recording, pools))) =
                recorded;
            let (all, unrelated) = races::races(&recording);
            let races = self.select(all, hooks.is_own)?;
            let mut facts = self.facts(&options, (&prepared, &recording), &races, unrelated);
            (hooks.on_progress)(&facts);
            let (options, prepared, recording) = (&options, &prepared, &recording);
            let runner = Runner { options, prepared, recording, is_over, is_whole: !self.only.is_empty() };
            let findings = runner.run(&races, &pools, &mut |index, outcome| {
                facts.races[index].outcome = outcome;
                (hooks.on_progress)(&facts);
            })?;
            Ok((facts, findings))
        })
    }

    /// The results before the first race.
    fn facts(
        &self,
        options: &TryOptions,
        (prepared, recording): (&PreparedData, &Recording),
        races: &[Race],
        unrelated: usize,
    ) -> SessionFacts {
        let mut touched = recording.summary.touched.clone();
        touched.merge(&prepared.touched);
        SessionFacts {
            copies: options.subject.work.len(),
            has_workers: !options.subject.setup.beside().is_empty(),
            requests: recording.exchanges.len(),
            writing: recording.writing,
            unrelated,
            races: races.iter().map(|race| race.row.clone()).collect(),
            failure: recording.failure.clone(),
            ports: recording.ports.clone(),
            servers: recording.summary.servers.clone(),
            troubles: recording.summary.troubles.clone(),
            contacts: touched.contacts.into_iter().collect(),
            files: touched.files.into_iter().collect(),
            skipped: self.skipped.clone(),
        }
    }

    fn select(&self, mut races: Vec<Race>, is_own: &dyn Fn(&str) -> bool) -> io::Result<Vec<Race>> {
        let known = Vec::from_iter(races.iter().map(|race| race.row.name()));
        if let Some(name) = self.only.iter().find(|name| !known.contains(name)) {
            return Err(Failure::NoSuchRace { name: name.clone(), known }.into());
        }
        let is_skipped =
            |name: &str| self.skipped.iter().any(|pattern| WildMatch::new(pattern).matches(name));
        races.retain(|Race { row, .. }| {
            (self.only.is_empty() || self.only.contains(&row.name()))
                && !row.requests().chain([row.name().as_str()]).any(is_skipped)
                && is_own(&row.name())
        });
        Ok(races)
    }
}
