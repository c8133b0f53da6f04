//! Ties a regression to the variant that it came from.

use super::scenario_index::SCENARIO_FOLDER;
use crate::{Catalogue, Refused, TextFile};
use fencepost_scenario::{Follows, Scenario, Vocabulary, parse};
use std::path::Path;

/// Parses the text of the scenario file at `path`, with the variant that it follows.
pub fn parse_file(id: &str, path: &str, text: &str, vocabulary: &Vocabulary) -> Result<Scenario, Refused> {
    let Some(follows) = Follows::find(text) else { return Ok(parse(id, path, text, vocabulary)?) };
    let error = |message| follows.error(path, message);
    let (file, name) =
        follows.origin.rsplit_once('/').ok_or_else(|| error("no variant is named".to_owned()))?;
    let file = project_of(path).join(file).display().to_string();
    let other =
        TextFile::SCENARIO.read(&file).map_err(|why| error(format!("`{file}` cannot be read: {why}")))?;
    let other = parse(id, &file, &other, vocabulary)?;
    let variant = other.variant(name).ok_or_else(|| error(format!("`{file}` has no variant `{name}`")))?;
    let mut scenario = parse(id, path, &follows.replaced_by(variant), vocabulary)?;
    scenario.follows = Some(follows.origin);
    Ok(scenario)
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
    let is_own = scenario.own_variants().iter().any(|it| it.name == variant)
        && !catalogue.is_shipped_scenario(scenario)
        && !scenario.repeats_one_run()
        && file.is_file()
        && TextFile::SCENARIO.read(&file).is_ok_and(|text| text == scenario.text());
    let path = file.strip_prefix(here).ok()?.to_str()?;
    is_own.then(|| format!("{path}/{variant}"))
}
