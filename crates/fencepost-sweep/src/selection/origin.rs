//! Gives a scenario the locks that it takes from other files: a team's designs, or the variant that a regression follows.

use super::scenario_index::{SCENARIO_FOLDER, scenario_files_in};
use crate::{Catalogue, Refused, TextFile};
use fencepost_jobfile::LoadedJob;
use fencepost_scenario::{FileReference, Scenario, Vocabulary, parse};
use std::path::{Path, PathBuf};

/// Parses the text of the scenario file at `path`, with its designs and the variant that it follows.
pub fn parse_file(id: &str, path: &str, text: &str, vocabulary: &Vocabulary) -> Result<Scenario, Refused> {
    let Some(follows) = FileReference::follows(text) else {
        return parse_with_designs(id, path, text, vocabulary);
    };
    let error = |message| follows.error(path, message);
    let (file, name) =
        follows.target.rsplit_once('/').ok_or_else(|| error("no variant is named".to_owned()))?;
    let file = project_of(path).join(file).display().to_string();
    let other =
        TextFile::SCENARIO.read(&file).map_err(|why| error(format!("`{file}` cannot be read: {why}")))?;
    let other = parse_with_designs(id, &file, &other, vocabulary)?;
    let variant = other.variant(name).ok_or_else(|| error(format!("`{file}` has no variant `{name}`")))?;
    let mut scenario = parse_with_designs(id, path, &follows.with_variant(variant), vocabulary)?;
    scenario.follows = Some(follows.target);
    Ok(scenario)
}

fn parse_with_designs(
    id: &str,
    path: &str,
    text: &str,
    vocabulary: &Vocabulary,
) -> Result<Scenario, Refused> {
    let (text, designs) = with_designs(path, text, vocabulary)?;
    let mut scenario = parse(id, path, &text, vocabulary)?;
    if let Some(designs) = designs {
        designs.add_designs_to(&mut scenario, &|other| is_scenario_near(path, other));
    }
    Ok(scenario)
}

/// Whether a file in the folder of this scenario, or elsewhere in its project's scenarios, has the id.
fn is_scenario_near(path: &str, id: &str) -> bool {
    let in_project = || scenario_files_in(&project_of(path).join(SCENARIO_FOLDER)).unwrap_or_default();
    Path::new(path).with_file_name(format!("{id}.toml")).is_file()
        || in_project().iter().any(|it| it.id == id)
}

/// The file of designs that the scenario at `path` names; `None` if it names none.
pub fn designs_file(path: &Path, text: &str) -> Option<PathBuf> {
    FileReference::lock_list(text).map(|list| path.with_file_name("").join(list.target))
}

/// The text of a scenario with its designs written out, and their file. They are the rows that `compare` has for it.
fn with_designs(
    path: &str,
    text: &str,
    vocabulary: &Vocabulary,
) -> Result<(String, Option<LoadedJob>), Refused> {
    let Some((list, file)) = FileReference::lock_list(text).zip(designs_file(Path::new(path), text)) else {
        return Ok((text.to_owned(), None));
    };
    let unreadable = |why| list.error(path, format!("`{}` cannot be read: {why}", file.display()));
    let job = LoadedJob::of_text(vocabulary, &file, &TextFile::JOB.read(&file).map_err(unreadable)?)?;
    if let Some(place) = job.unchecked.first() {
        return Err(list.error(path, place.sentence()).into());
    }
    let designs = Vec::from_iter(job.placed_locks().iter().map(|it| it.job.variant(it.index, vocabulary)));
    Ok((list.with_designs(&designs, vocabulary), Some(job)))
}

/// The folder above the scenario folder in this path, or else the current one.
fn project_of(path: &str) -> &Path {
    let scenarios = Path::new(path).ancestors().find(|folder| folder.ends_with(SCENARIO_FOLDER));
    scenarios.and_then(Path::parent).unwrap_or(Path::new(""))
}

/// The value of `follows` for a regression of this variant. `None` unless the user has written the variant into a file
/// below the current folder, because no other file is sure to be there on another machine.
pub fn origin_of(catalogue: &Catalogue, scenario: &Scenario, variant: &str) -> Option<String> {
    if let Some(origin) = &scenario.follows {
        return origin.ends_with(&format!("/{variant}")).then(|| origin.clone());
    }
    let (here, file) = (Path::new(".").canonicalize().ok()?, Path::new(&scenario.path).canonicalize().ok()?);
    let is_its_text = |text: &str| {
        with_designs(&scenario.path, text, &catalogue.vocabulary())
            .is_ok_and(|(text, _)| text == scenario.text())
    };
    let is_own = scenario.own_variants().iter().any(|it| it.name == variant)
        && !catalogue.is_shipped_scenario(scenario)
        && !scenario.repeats_one_run()
        && file.is_file()
        && TextFile::SCENARIO.read(&file).is_ok_and(|text| is_its_text(&text));
    let path = file.strip_prefix(here).ok()?.to_str()?;
    is_own.then(|| format!("{path}/{variant}"))
}
