//! The part that `compare` adds to a grid: scenarios that are stored with their results, and the short answer.

use crate::output::{print, terminal_width};
use crate::output_file::save;
use fencepost_explore::job::{JobScenario, WORK_ALONE};
use fencepost_model::FaultKind;
use fencepost_report::page::{DataSheets, LoadedRun, short_answer, story_command};
use fencepost_report::stored;
use fencepost_scenario::{ExpectationChange, NewExpectation, accept, parse};
use fencepost_sweep::store::StoredRow;
use fencepost_sweep::{
    Catalogue, Exit, Harm, NotRepeated, Refused, ScenarioIndex, SelectedScenario, Selection, Summary,
};
use std::path::Path;

pub(crate) struct JobSuite {
    pub scenarios: Vec<JobScenario>,
    /// Lines about numbers that a lock could not take, or that defeat each other.
    pub remarks: String,
}

impl JobSuite {
    /// The scenarios as files of this folder, except those whose target no lock has.
    /// Faults may do any harm outside the claims, but the work alone may not.
    pub(super) fn selection(&self, catalogue: &Catalogue, folder: &Path) -> Result<Selection, Refused> {
        let (mut selection, vocabulary) = (Selection::default(), catalogue.vocabulary());
        for JobScenario { id, text } in &self.scenarios {
            let called = folder.join(format!("{id}.toml")).display().to_string();
            let scenario = parse(id, &called, text, &vocabulary)?;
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
        let calm = selection.scenarios.iter_mut().filter(|chosen| chosen.scenario.id == WORK_ALONE);
        for allowed in calm.flat_map(|chosen| chosen.scenario.expect.may_break.values_mut()) {
            allowed.retain(|property| Harm::of_property(property) > Harm::Exclusion);
        }
        Ok(selection)
    }

    /// Prints the answer. Commands follow only if the run is complete and `is_kept`.
    pub(super) fn show(
        &self,
        catalogue: &Catalogue,
        loaded: &LoadedRun,
        not_repeated: &[NotRepeated],
        summary: &Summary,
        is_kept: bool,
    ) {
        let sheets = DataSheets::of(catalogue, &ScenarioIndex::default(), &loaded.head);
        print(&short_answer(loaded, &sheets, terminal_width()));
        if summary.exit != Exit::AsExpected {
            print(&stored::first_finding(&loaded.rows, not_repeated, summary));
        }
        print(&format!("\n{}", self.remarks));
        if is_kept && summary.exit != Exit::Stopped {
            print(&format!("{}In CI    {}\n", story_command(loaded), loaded.head.asked.command()));
        }
    }
}

/// Writes each scenario, and lets it tolerate the harms that were found and allowed. So it fails if anything gets worse.
pub(super) fn save_scenarios(selection: &Selection, rows: &[StoredRow]) -> Result<(), Refused> {
    for SelectedScenario { scenario, .. } in &selection.scenarios {
        let changes =
            Vec::from_iter(rows.iter().filter(|row| row.head.scenario == scenario.id).flat_map(tolerated));
        let path = Path::new(&scenario.path);
        let created = path.parent().map_or(Ok(()), std::fs::create_dir_all);
        created.map_err(|error| Refused::unwritable(path, error, "name another folder with `--out`"))?;
        save(path, &accept(scenario.text(), &changes).expect("the scenario was parsed from this text"))?;
    }
    Ok(())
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
