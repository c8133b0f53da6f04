//! `fencepost new NAME`: writes a commented scenario to start from.

use super::write;
use crate::typed_command::quoted_path;
use fencepost_sweep::{Refused, SCENARIO_FOLDER};
use std::path::{Path, PathBuf};

/// The template of a new scenario file. A line that tells editors where the schema is gets prepended to it.
const TEMPLATE: &str = include_str!("scenario.toml");

/// Writes the scenario and returns the text to print.
pub(super) fn new(name: &str, out: Option<&Path>) -> Result<String, Refused> {
    let path = path(name, out)?;
    write(&path, text(&path))?;
    Ok(format!("Wrote  {}\nNext   fencepost run {}\n", path.display(), quoted_path(&path)))
}

/// Returns the path of the new scenario file. Fails if `name` is not a valid scenario id.
fn path(name: &str, out: Option<&Path>) -> Result<PathBuf, Refused> {
    let fits = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
    let is_name = (1..=64).contains(&name.len()) && name.chars().all(fits);
    if !is_name || name.starts_with(['.', '-']) {
        let help = "names have 1 to 64 letters, digits, `-`, `_` and `.`, and begin with a letter or digit";
        return Err(Refused::bad(format!("{name:?} is not a valid scenario name"), help));
    }
    Ok(out.map_or(Path::new(SCENARIO_FOLDER).join(format!("{name}.toml")), Path::to_owned))
}

fn text(path: &Path) -> String {
    format!("{}\n{TEMPLATE}", schema_line(path))
}

/// The first line of a scenario file. It tells editors where the schema is, relative to this file.
pub(in crate::command) fn schema_line(path: &Path) -> String {
    let folders: Vec<_> = path.parent().into_iter().flat_map(Path::components).collect();
    let below = folders.iter().rev().position(|folder| folder.as_os_str() == SCENARIO_FOLDER).unwrap_or(0);
    format!("#:schema {}scenario.schema.json\n", "../".repeat(below))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_sweep::{Exit, RunRequest, ScenarioIndex, Seeds, Selection, StopFlag, SweepOptions, sweep};
    use std::fs;

    #[test]
    fn a_new_scenario_runs_green() {
        let catalogue = crate::catalogue().with_scenario("mine/new.toml", TEMPLATE);
        let index = ScenarioIndex::built_in(&catalogue);
        let selection = Selection::resolve(&catalogue, &index, &RunRequest::of(&["mine"])).unwrap();
        let options = SweepOptions { seeds: Some(Seeds::first(10)), ..SweepOptions::default() };
        let summary = sweep(&catalogue, &selection, options, &StopFlag::new(), &mut |_| {});
        assert_eq!(summary.exit, Exit::AsExpected);
    }

    #[test]
    fn nothing_is_overwritten() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("mine.toml");
        new("mine", Some(&path)).expect("a new file");
        let refused = new("mine", Some(&path)).expect_err("the file exists").render(false);
        assert!(refused.contains("nothing is overwritten"), "{refused}");
        assert!(fs::read_to_string(&path).expect("the first file is kept").contains(TEMPLATE));
    }

    #[test]
    fn the_file_is_named_after_the_scenario() {
        assert_eq!(path("calm-2", None).expect("a name"), Path::new("scenarios/calm-2.toml"));
        let out = Path::new("elsewhere/a.toml");
        assert_eq!(path("calm", Some(out)).expect("a name"), out);
        for name in ["", "a/b", "../a", ".hidden", "-x", "é", "a b"] {
            assert!(path(name, None).is_err(), "{name}");
        }
    }

    #[test]
    fn the_schema_is_found_from_where_the_file_lies() {
        let first = |path: &str| text(Path::new(path)).lines().next().map(str::to_owned);
        assert_eq!(first("scenarios/a.toml").as_deref(), Some("#:schema scenario.schema.json"));
        assert_eq!(first("/x/scenarios/mine/a.toml").as_deref(), Some("#:schema ../scenario.schema.json"));
        assert_eq!(first("a.toml").as_deref(), Some("#:schema scenario.schema.json"));
    }
}
