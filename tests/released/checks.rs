//! Runs the commands in the `checks.toml` of a release on its files.

use super::Break;
use super::fields;
use super::job_files::JobCheck;
use super::release::{Release, files_in};
use crate::support::{BINARY, CommandOutput, TempProject};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::fs;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CheckList {
    check: Vec<Check>,
    #[serde(default)]
    pub job: Vec<JobCheck>,
}

impl CheckList {
    pub fn of(release: &Release) -> CheckList {
        toml::from_str(&release.read("checks.toml")).expect("checks.toml is valid")
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Check {
    /// The arguments, separated by spaces. `{fencepost}` stands for the path of the binary.
    run: String,
    /// Files to copy first, each with its new path.
    #[serde(default)]
    copy: BTreeMap<String, String>,
    #[serde(default)]
    exit: i32,
    /// Texts that the output has to contain.
    #[serde(default)]
    prints: Vec<String>,
    /// Texts that the output must not contain.
    #[serde(default)]
    omits: Vec<String>,
    /// The file in `json` with the release's own output, whose fields have to be kept.
    fields: Option<String>,
    /// A file that the command writes. `fields` then refers to it, and not to standard output.
    writes: Option<String>,
}

/// Runs either the checks that start other programs, or the rest.
pub fn breaks(release: &Release, with_programs: bool) -> Vec<Break> {
    let list = CheckList::of(release);
    let starts_programs = |check: &Check| check.run.starts_with("try ") || check.run == "new workflow";
    // Copying the files is faster than unpacking them for each check.
    let files = release.project();
    list.check
        .iter()
        .filter(|check| starts_programs(check) == with_programs)
        .flat_map(|check| check.breaks(release, &copy_of(&files)))
        .collect()
}

fn copy_of(original: &TempProject) -> TempProject {
    let copy = TempProject::new();
    for file in files_in(original.folder.path()) {
        copy.write(&file, fs::read(original.path(&file)).unwrap());
    }
    copy
}

impl Check {
    fn arguments(&self) -> impl Iterator<Item = &str> {
        self.run.split(' ').map(|word| if word == "{fencepost}" { BINARY } else { word })
    }

    /// A flag that makes a search try other runs; `None` for other commands. A search shows only the faults and
    /// assumptions of the first runs that break something, so one output may lack a kind.
    fn flag_for_other_runs(&self, number: u32) -> Option<[String; 2]> {
        match self.run.split(' ').next().filter(|_| self.writes.is_none())? {
            "explore" => Some(["--from".to_owned(), number.to_string()]),
            "verify" => Some(["--lease".to_owned(), format!("{number}s")]),
            _ => None,
        }
    }

    fn breaks(&self, release: &Release, project: &TempProject) -> Vec<Break> {
        self.copy.iter().for_each(|(source, target)| project.write(target, project.read(source)));
        let output = CommandOutput::of(project.command("").args(self.arguments()));
        let text = format!("{}{}", output.stdout, output.stderr);
        if output.code != self.exit {
            return vec![Break::new(
                &self.run,
                format!("exit code {}, not {}\n{text}", output.code, self.exit),
            )];
        }
        if let Some(missing) = self.prints.iter().find(|part| !text.contains(*part)) {
            return vec![Break::new(&self.run, format!("`{missing}` is not in:\n{text}"))];
        }
        if let Some(found) = self.omits.iter().find(|part| text.contains(*part)) {
            return vec![Break::new(&self.run, format!("`{found}` is in:\n{text}"))];
        }
        let Some(file) = &self.fields else { return Vec::new() };
        let mut json = self.writes.as_ref().map_or(output.stdout, |file| project.read(file));
        let head: serde_json::Value = match serde_json::Deserializer::from_str(&json).into_iter().next() {
            Some(Ok(head)) => head,
            _ => serde_json::Value::Null,
        };
        if !head["format"].is_u64() && !head["version"].is_u64() {
            return vec![Break::new(&self.run, "the output does not begin with its format number")];
        }
        let released = release.read(&format!("json/{file}"));
        for other_runs in (1..16).filter_map(|number| self.flag_for_other_runs(number)) {
            if fields::lost(&released, &json).is_empty() {
                break;
            }
            json += &CommandOutput::of(project.command("").args(self.arguments()).args(other_runs)).stdout;
        }
        let lost = fields::lost(&released, &json);
        lost.into_iter().map(|(path, message)| Break::new(format!("{file} {path}"), message)).collect()
    }
}
