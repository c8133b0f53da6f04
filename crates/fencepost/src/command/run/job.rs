//! The part that `compare` adds to a grid: scenarios that are stored with their results, and the short answer.

use super::guard::{Guard, GuardArgs};
use crate::output::{print, terminal_width};
use crate::output_file::save;
use crate::progress::Progress;
use crate::typed_command::quoted_path;
use fencepost_explore::grid::WorstRuns;
use fencepost_job::file::{self, LoadedJob};
use fencepost_job::guard::writing::{Accept, new_file, with_floors};
use fencepost_job::{JobAnswer, JobRow, JobScenario, OperationEffect, SearchedJob, WhatIf, with_cures};
use fencepost_model::FaultKind;
use fencepost_report::page::{DataSheets, LoadedRun, short_answer, story_command};
use fencepost_report::stored;
use fencepost_scenario::{ExpectationChange, Job, NewExpectation, Variant, accept, parse};
use fencepost_sweep::job::{apply_job, side_effects};
use fencepost_sweep::store::{Store, StoredRow, StoredSweep};
use fencepost_sweep::{Catalogue, Exit, Harm, NotRepeated, Refused, SelectedScenario, Selection, Summary};
use std::collections::BTreeMap;
use std::path::Path;

pub(crate) struct JobSuite {
    rows: Vec<JobRow>,
    /// The parts of the answer that are known before the runs.
    answer: JobAnswer,
    source: Source,
}

enum Source {
    /// The job as the text of a file, without floors.
    CommandLine(String),
    File(Box<Guard>),
}

impl JobSuite {
    pub fn of_locks(
        catalogue: &Catalogue,
        named: &[Variant],
        job: Job,
        are_named: bool,
    ) -> Result<JobSuite, Refused> {
        let (vocabulary, mut locks) = (catalogue.vocabulary(), named.to_vec());
        let mut notes =
            Vec::from_iter(apply_job(&job, &mut locks, &vocabulary)?.into_iter().map(|(_, note)| note));
        notes.extend(named.iter().zip(&locks).filter_map(|(before, lock)| side_effects(&job, before, lock)));
        let rows = Vec::from_iter(locks.into_iter().map(|lock| JobRow { job, lock, cure_of: None }));
        Ok(JobSuite {
            source: Source::CommandLine(new_file(named, &rows, &vocabulary)),
            rows: with_cures(&rows, &vocabulary),
            answer: JobAnswer { are_named, notes, ..JobAnswer::default() },
        })
    }

    /// A file with floors runs in CI, where cures would only cost time.
    pub fn of_file(catalogue: &Catalogue, path: &Path, args: &GuardArgs) -> Result<JobSuite, Refused> {
        let guard = Guard::open(catalogue, path, args)?;
        let rows = guard.job.rows(catalogue)?;
        let notes = guard.job.notes.iter().cloned().chain(guard.job.unused_note()).collect();
        Ok(JobSuite {
            rows: if guard.judges() { rows } else { with_cures(&rows, &catalogue.vocabulary()) },
            answer: JobAnswer {
                are_named: true,
                notes,
                measured: guard.job.measured(),
                untested_workload: guard.job.file.locks[0].advice.use_case.map(|it| it.word().to_owned()),
                ..JobAnswer::default()
            },
            source: Source::File(Box::new(guard)),
        })
    }

    /// The scenarios as files of this folder, except those whose target no lock has.
    /// Faults may do any harm outside the claims, but the work alone may not.
    pub(super) fn selection(&self, catalogue: &Catalogue, folder: &Path) -> Result<Selection, Refused> {
        let (mut selection, vocabulary) = (Selection::default(), catalogue.vocabulary());
        for (kind, id, _) in JobScenario::ALL {
            let called = folder.join(format!("{id}.toml")).display().to_string();
            let scenario = parse(id, &called, &kind.text(&self.rows, &vocabulary), &vocabulary)?;
            let lacks_target =
                |kind: &FaultKind| scenario.variants[0].unused.iter().any(|it| it.key == kind.word());
            if scenario.fault_kinds().iter().any(lacks_target) {
                continue;
            }
            selection.scenarios.push(SelectedScenario {
                variants: (0..scenario.variants.len()).collect(),
                scenario,
                called,
            });
        }
        selection.expect_nothing(catalogue);
        let calm =
            selection.scenarios.iter_mut().filter(|chosen| chosen.scenario.id == JobScenario::Work.word());
        for allowed in calm.flat_map(|chosen| chosen.scenario.expect.may_break.values_mut()) {
            allowed.retain(|property| Harm::of_property(property) > Harm::Exclusion);
        }
        Ok(selection)
    }

    /// Makes the runs that follow the grid, and stores the answer and the job file.
    pub(super) fn conclude(
        &self,
        what_if: WhatIf<'_>,
        store: &Store,
        worst: &BTreeMap<usize, WorstRuns>,
        threads: usize,
    ) -> Result<(), Refused> {
        let grid = LoadedRun::of(&StoredSweep::open(&store.dir)?)?.grid;
        let table = grid.main_table().expect("a job has scenarios");
        let searched = SearchedJob { what_if, rows: &self.rows, table, worst, threads };
        let mut answer = JobAnswer { rows: searched.answers(), ..self.answer.clone() };
        if !self.judges() && !what_if.stop.is_raised() {
            let progress = Progress::counting("changes", true);
            searched.try_changes(&mut answer.rows, &|done, of| progress.set_position(done, of));
            progress.finish();
        }
        match &self.source {
            Source::File(guard) => answer.guard = Some(guard.judge(searched, &answer.rows)?),
            Source::CommandLine(_) if what_if.stop.is_raised() => {}
            Source::CommandLine(text) => {
                // A job file cannot state everything, such as a planted bug. Then the scenarios are the guard.
                let path = store.dir.join(file::FILE);
                let job = LoadedJob::of_text(what_if.catalogue, &path, text).ok();
                let text = job.and_then(|job| with_floors(text, &job, &answer.rows, Accept::Stronger));
                text.map(|text| save(&path, &text)).transpose()?;
            }
        }
        for row in &answer.rows {
            let mut harmful = row.operations.iter().filter(|it| it.effect != OperationEffect::NoHarm);
            harmful.try_for_each(|it| save_with_folder(&store.dir.join(it.file(&row.name)), &it.scenario))?;
        }
        store.store_answer(&answer)
    }

    fn judges(&self) -> bool {
        matches!(&self.source, Source::File(guard) if guard.judges())
    }

    /// Prints the answer. Commands follow only if the run is complete and is kept in a `folder`.
    pub(super) fn show(
        &self,
        sheets: &DataSheets,
        loaded: &LoadedRun,
        not_repeated: &[NotRepeated],
        summary: &Summary,
        folder: Option<&Path>,
    ) {
        print(&short_answer(loaded, sheets, terminal_width()));
        if summary.exit != Exit::AsExpected {
            print(&stored::first_finding(&loaded.rows, not_repeated, summary));
        }
        let Some(folder) = folder.filter(|_| summary.exit != Exit::Stopped && !self.judges()) else { return };
        let written = folder.join(file::FILE);
        let to_guard = match &self.source {
            Source::File(guard) => {
                format!("Floors   fencepost compare {} --accept", quoted_path(&guard.job.path))
            }
            Source::CommandLine(_) if written.exists() => {
                format!("In CI    fencepost compare {}", quoted_path(&written))
            }
            Source::CommandLine(_) => format!("In CI    {}", loaded.head.asked.command()),
        };
        print(&format!("\n{}{to_guard}\n", story_command(loaded)));
    }
}

/// Writes each scenario, and lets it tolerate the harms that were found and allowed. So it fails if anything gets worse.
pub(super) fn save_scenarios(selection: &Selection, rows: &[StoredRow]) -> Result<(), Refused> {
    for SelectedScenario { scenario, .. } in &selection.scenarios {
        let changes =
            Vec::from_iter(rows.iter().filter(|row| row.head.scenario == scenario.id).flat_map(tolerated));
        let path = Path::new(&scenario.path);
        save_with_folder(
            path,
            &accept(scenario.text(), &changes).expect("the scenario was parsed from this text"),
        )?;
    }
    Ok(())
}

fn save_with_folder(path: &Path, text: &str) -> Result<(), Refused> {
    let created = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    created.map_err(|error| Refused::unwritable(path, error, "name another folder with `--out`"))?;
    save(path, text)
}

fn tolerated(row: &StoredRow) -> impl Iterator<Item = ExpectationChange> {
    let is_found = |name: &String| row.search.iter().flat_map(|it| &it.found).any(|it| it.property == *name);
    let broken = row.properties.iter().filter(move |it| it.broken > 0 || is_found(&it.property));
    broken.filter(|it| row.head.expect.may_break.contains(&it.property)).map(|it| ExpectationChange {
        variant: row.head.variant.clone(),
        property: it.property.clone(),
        expected: NewExpectation::MayBreak,
    })
}
