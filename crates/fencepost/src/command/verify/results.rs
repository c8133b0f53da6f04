//! Prints and stores the results of a verification, whether it ran here or was merged from parts.

use crate::command::outcome::append_to_job_summary;
use crate::command::run::args::RunFormat;
use crate::output::{print, print_data, print_stderr};
use crate::output_file::{save, save_and_say};
use fencepost_report::verify::{self as report, LockAnswer, PromiseReport};
use fencepost_sweep::{Exit, REGRESSIONS, Refused, SCENARIO_FOLDER};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The name of a stored [`Verification`] in its folder.
pub(crate) const FILE: &str = "verify.json";
/// Format 1 has no runs for limits, does not count the runs inside the claims, and passes settings that defeat themselves.
pub(crate) const FORMAT: u32 = 2;

#[derive(Serialize, Deserialize)]
pub(crate) struct Verification {
    pub version: String,
    /// The value of `--for`, or else of `--effort`.
    pub effort: String,
    pub answers: Vec<LockAnswer>,
}

pub(crate) struct Outputs<'a> {
    pub format: RunFormat,
    pub junit: Option<&'a Path>,
    pub html: Option<&'a Path>,
    pub out: Option<&'a Path>,
}

impl Verification {
    pub fn publish(mut self, outputs: &Outputs<'_>) -> Result<Exit, Refused> {
        let folder = outputs.out.unwrap_or(Path::new(SCENARIO_FOLDER)).join(REGRESSIONS);
        let mut taken = BTreeSet::new();
        for (index, answer) in self.answers.iter_mut().enumerate() {
            for broken in &mut answer.broken {
                // A finding may have taken a night, so it is printed if it cannot be written.
                let print_instead =
                    |refused: Refused| print_stderr(&format!("{refused}\n\n{}\n", broken.regression));
                broken.kept = keep(&folder, &answer.name, broken).map_err(print_instead).ok();
            }
            keep_limits(&outputs.out.unwrap_or(Path::new(".fencepost")).join("limits"), answer, &mut taken);
            match outputs.format {
                RunFormat::Json => print_data(&answer.line()),
                _ => print(&format!("{}{}", if index > 0 { "\n" } else { "" }, report::text(answer))),
            }
            if outputs.format == RunFormat::Github {
                print_data(&report::annotations(answer));
                append_to_job_summary(&report::job_summary(answer));
            }
        }
        if let Some(out) = outputs.out {
            let mut stored = serde_json::json!(self);
            stored["format"] = FORMAT.into();
            save(&out.join(FILE), &stored.to_string())?;
        }
        outputs.junit.map(|path| save(path, &report::junit(&self.answers))).transpose()?;
        let page = outputs.html.map(Path::to_owned).or(outputs.out.map(|out| out.join("index.html")));
        page.map(|path| save_and_say("Page      ", &path, &report::page(&self.answers))).transpose()?;
        Ok(self.answers.iter().map(LockAnswer::exit).fold(Exit::AsExpected, Exit::worst))
    }
}

/// Writes the run of each limit over that of an earlier command. `taken` has the paths that this one has used.
fn keep_limits(folder: &Path, answer: &mut LockAnswer, taken: &mut BTreeSet<PathBuf>) {
    for limit in answer.limits.iter_mut().filter(|limit| !limit.run.is_empty()) {
        let stem = format!("{}-{}", answer.name, limit.name);
        match write(folder, &stem, &limit.run, |path| taken.insert(path.clone())) {
            Ok(path) => limit.kept = Some(path),
            Err(refused) => {
                return print_stderr(&format!("note: the limits cannot be replayed\n{refused}\n"));
            }
        }
    }
}

/// Writes the file of a broken promise, and returns its path. A different file of that name is left alone.
fn keep(folder: &Path, lock: &str, broken: &PromiseReport) -> Result<String, Refused> {
    let is_free =
        |path: &PathBuf| !path.exists() || fs::read_to_string(path).is_ok_and(|it| it == broken.regression);
    write(folder, &format!("{lock}-{}", broken.property), &broken.regression, is_free)
}

/// Writes a scenario or a plan under the first free name with this stem.
fn write(
    folder: &Path,
    stem: &str,
    text: &str,
    is_free: impl FnMut(&PathBuf) -> bool,
) -> Result<String, Refused> {
    fs::create_dir_all(folder)
        .map_err(|error| Refused::unwritable(folder, error, "name another folder with `--out`"))?;
    let stem = stem.replace(|it: char| !it.is_ascii_alphanumeric(), "-");
    let extension = if text.starts_with('{') { "json" } else { "toml" };
    let suffixes = [String::new()].into_iter().chain((2..).map(|number| format!("-{number}")));
    let mut paths = suffixes.map(|suffix| folder.join(format!("{stem}{suffix}.{extension}")));
    let path = paths.find(is_free).expect("the range of numbers is endless");
    save(&path, text).map(|()| path.display().to_string())
}
