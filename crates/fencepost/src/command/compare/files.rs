//! The files that `compare` writes beside its results: scenarios, operations and the job file.

use crate::output::print_stderr;
use crate::output_file::save_edited;
use fencepost_job::{JobAnswer, MistakeResult, OperationEffect, Request, ServerLoss};
use fencepost_jobfile::{FILE, read_text};
use fencepost_scenario::{ExpectationChange, NewExpectation, accept};
use fencepost_sweep::edited_file::with_line_ends_of;
use fencepost_sweep::store::StoredRow;
use fencepost_sweep::{
    Catalogue, OutputFolder, Refused, SCENARIO_FOLDER, SelectedScenario, Selection, TextFile,
};
use std::path::Path;

/// Writes a new job file to the folder, or the accepted floors to the user's own.
pub(super) fn save_job_file(
    catalogue: &Catalogue,
    request: &Request,
    answer: &JobAnswer,
    folder: OutputFolder<'_>,
) -> Result<(), Refused> {
    let Some((guard, result)) = request.guard().zip(answer.guard.as_ref()) else {
        let path = folder.path(FILE);
        let text = request.job_file(catalogue, &path, &answer.named_limits());
        return text.map_or(Ok(()), |text| folder.write(FILE, text.as_bytes()));
    };
    if guard.accept.is_some() && read_text(&guard.job.path)? != guard.text {
        return Err(Refused::bad(format!("`{}` was changed during the run", result.file), "run it again"));
    }
    if let Some(text) = &result.accepted_text {
        let path = &guard.job.path;
        let unchanged =
            |error| Refused::unreadable(path, error, "then run it again, so that it can be updated");
        let original = TextFile::JOB.read_to_edit(path).map_err(unchanged)?;
        save_edited(path, &with_line_ends_of(&original, text))?;
        print_stderr(&format!("Updated  {}\n", result.file));
    }
    Ok(())
}

/// Writes the scenarios of a stated mistake, of each lost server, and of each operation that was not harmless.
pub(super) fn save_further_scenarios(answer: &JobAnswer, folder: OutputFolder<'_>) -> Result<(), Refused> {
    if let Some(mistake) = &answer.mistake {
        folder.write(MistakeResult::FILE, mistake.scenario.as_bytes())?;
    }
    for row in &answer.rows {
        if let Some(loss) = row.facts.as_ref().and_then(|facts| facts.server_loss.as_ref()) {
            folder.write(ServerLoss::file(&row.name), loss.scenario.as_bytes())?;
        }
        let mut harmful = row.operations.iter().filter(|it| it.effect != OperationEffect::NoHarm);
        harmful.try_for_each(|it| folder.write(it.file(&row.name), it.scenario.as_bytes()))?;
    }
    Ok(())
}

/// Writes each scenario, and lets it tolerate the harms that were found and allowed. So it fails if anything gets worse.
pub(super) fn save_scenarios(
    selection: &Selection,
    rows: &[StoredRow],
    folder: OutputFolder<'_>,
) -> Result<(), Refused> {
    for SelectedScenario { scenario, .. } in &selection.scenarios {
        let changes =
            Vec::from_iter(rows.iter().filter(|row| row.head.scenario == scenario.id).flat_map(tolerated));
        let text = accept(scenario.text(), &changes).expect("the scenario was parsed from this text");
        folder.write(Path::new(SCENARIO_FOLDER).join(format!("{}.toml", scenario.id)), text.as_bytes())?;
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
