//! Runs the baseline's version of each changed scenario with today's designs.

use super::baseline::Baseline;
use super::run::grid;
use super::storage::Folder;
use crate::progress::Progress;
use crate::supervisor::Supervision;
use fencepost_scenario::parse;
use fencepost_sweep::store::{Head, MeasurementScope, OldQuestion, StoredRow, StoredSweep};
use fencepost_sweep::{
    Catalogue, OutputFolder, Refused, SelectedScenario, Selection, StopFlag, SweepOptions, sweep_and_store,
};
use std::collections::BTreeMap;
use std::path::Path;

/// The folder that gets these scenarios, so that their runs can be replayed.
const FOLDER: &str = ".fencepost";

pub(super) struct OldQuestions<'a> {
    pub catalogue: &'a Catalogue,
    /// The header and the options of today's run.
    pub head: &'a Head,
    pub options: SweepOptions,
    pub supervision: &'a Supervision,
    pub stop: &'a StopFlag,
    pub shows_progress: bool,
}

impl OldQuestions<'_> {
    /// The rows of the old questions. `rows` are today's.
    pub fn answers(&self, baseline: &Baseline, rows: &[StoredRow]) -> Result<Vec<StoredRow>, Refused> {
        // Each design has its own times, and a sweep has only one scenario of each name.
        let mut by_design: BTreeMap<&str, Selection> = BTreeMap::new();
        for question in OldQuestion::all(self.catalogue, &baseline.rows, rows) {
            let scenario = self.scenario(&question)?;
            by_design.entry(&question.now.variant).or_default().scenarios.extend(scenario);
        }
        let options = SweepOptions { seeds: baseline.stored.head.asked.seeds, watch: None, ..self.options };
        let mut answers = Vec::new();
        for selection in by_design.values().filter(|it| !it.scenarios.is_empty() && !self.stop.is_raised()) {
            answers.extend(self.run(selection, options)?);
        }
        Ok(answers)
    }

    /// Writes the file of a question. `None` if it cannot be asked of today's lock.
    fn scenario(&self, question: &OldQuestion<'_>) -> Result<Option<SelectedScenario>, Refused> {
        let (vocabulary, id) = (self.catalogue.vocabulary(), &question.before.head.scenario);
        let Some(text) = question.scenario(&vocabulary) else { return Ok(None) };
        let name = format!("baseline/{}/{id}.toml", question.now.variant);
        let called = format!("{FOLDER}/{name}");
        let is_one_name = Path::new(&name).components().count() == 3 && question.now.variant != "..";
        let Some(scenario) = parse(id, &called, &text, &vocabulary).ok().filter(|_| is_one_name) else {
            return Ok(None);
        };
        OutputFolder::at(Path::new(FOLDER)).write(&name, text.as_bytes())?;
        Ok(Some(SelectedScenario { scenario, variants: vec![0], called }))
    }

    fn run(&self, selection: &Selection, options: SweepOptions) -> Result<Vec<StoredRow>, Refused> {
        let OldQuestions { catalogue, head, supervision, stop, .. } = *self;
        let began = supervision.began();
        let mut asked = head.asked.clone();
        asked.seeds = options.seeds;
        let head = Head::of(catalogue, selection, asked, head.partition, options.runtime, &began.at());
        let is_searched = head.asked.grid;
        let folder = Folder::Temporary(Folder::temporary(&began).path().with_added_extension("baseline"));
        let storage = folder.open(head, MeasurementScope::Comparison, &began)?;
        let store = Some(&storage.store);
        let summary = sweep_and_store(catalogue, selection, options, stop, store, &mut |_| {});
        if is_searched {
            let progress = Progress::with_lines("searches of the baseline's scenarios", self.shows_progress);
            grid::search(catalogue, (selection, options), supervision, stop, store, &progress)?;
        }
        storage.store.finish(&summary, &[])?;
        Ok(StoredSweep::open(&storage.store.dir)?.count_runs()?.rows)
    }
}
