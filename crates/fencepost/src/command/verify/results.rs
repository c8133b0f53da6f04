//! Prints and stores the results of a verification, whether it ran here or was merged from parts.

use crate::command::outcome::append_to_job_summary;
use crate::command::run::args::RunFormat;
use crate::exit_code;
use crate::numbered_file::{free_name, save_finding, save_working_file};
use crate::output::{print, print_data, print_stderr};
use crate::output_file::{save, save_page};
use crate::output_kind::OutputKind;
use fencepost_report::json::read_up_to;
use fencepost_report::verify::{self as report, LockAnswer, PromiseReport};
use fencepost_sweep::{Exit, OutputFolder, Partition, REGRESSIONS, Refused, SCENARIO_FOLDER, TextFile};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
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
    pub fn partition(&self) -> Partition {
        let named = self.answers.first().and_then(|answer| answer.partition);
        named.unwrap_or(Partition { part: 1, of: 1 })
    }

    pub fn is_stopped(&self) -> bool {
        self.answers.iter().any(|answer| answer.stopped)
    }

    /// Names the first difference between the two commands, apart from their partitions; `None` if there is none.
    pub fn difference(&self, other: &Verification) -> Option<&'static str> {
        if self.version != other.version {
            Some("the version of fencepost")
        } else if self.effort != other.effort {
            Some("`--effort` or `--for`")
        } else if self.locks().ne(other.locks()) {
            Some("their locks")
        } else {
            None
        }
    }

    fn locks(&self) -> impl Iterator<Item = [&String; 2]> {
        self.answers.iter().map(|answer| [&answer.variant, &answer.settings])
    }

    /// Creates the folder for the results. It has to be empty, unless the same command was stopped in it. The results
    /// of that attempt then stay until [`publish`](Self::publish) replaces them, and its findings stay for good.
    pub fn prepare_folder(&self, out: &Path) -> Result<(), Refused> {
        let folder = OutputFolder::at(out);
        let text = TextFile::RESULTS.read(folder.path(FILE)).unwrap_or_default();
        let is_stopped_attempt = read_up_to::<Verification>(FORMAT, &text).is_ok_and(|found| {
            found.is_stopped() && found.partition() == self.partition() && found.difference(self).is_none()
        });
        if is_stopped_attempt && folder.owns(FILE) { Ok(()) } else { folder.create_empty() }
    }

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
            keep_limits(outputs.out.unwrap_or(Path::new(".fencepost")), answer, &mut taken);
            match outputs.format {
                RunFormat::Json => print_data(&answer.line(exit_code::of_lock(answer))),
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
            OutputFolder::at(out).write(FILE, stored.to_string().as_bytes())?;
        }
        outputs.junit.map(|path| save(OutputKind::Junit, path, &report::junit(&self.answers))).transpose()?;
        save_page("Page      ", outputs.html, outputs.out, || Ok(report::page(&self.answers)))?;
        Ok(self.answers.iter().map(exit_code::of_lock).fold(Exit::AsExpected, Exit::worst))
    }
}

/// Writes the run of each limit over that of an earlier command. `taken` has the names that this one has used.
fn keep_limits(folder: &Path, answer: &mut LockAnswer, taken: &mut BTreeSet<PathBuf>) {
    let limits = answer.limits.iter_mut().zip(report::limit_letters());
    for (limit, letter) in limits.filter(|(limit, _)| !limit.run.is_empty()) {
        let name = Path::new("limits").join(file_name(&format!("{}-{letter}", answer.name), &limit.run));
        let name = free_name(&name, |name| taken.insert(name.to_owned()));
        match save_working_file(folder, &name, &limit.run) {
            Ok(path) => limit.kept = Some(path.display().to_string()),
            Err(refused) => {
                return print_stderr(&format!("note: the limits cannot be replayed\n{refused}\n"));
            }
        }
    }
}

/// Writes the file of a broken promise, and returns its path. A different file of that name is left alone.
fn keep(folder: &Path, lock: &str, broken: &PromiseReport) -> Result<String, Refused> {
    let name = file_name(&format!("{lock}-{}", broken.property), &broken.regression);
    let saved = save_finding(&folder.join(name), &broken.regression);
    let path =
        saved.map_err(|error| Refused::unwritable(folder, error, "name another folder with `--out`"))?;
    Ok(path.display().to_string())
}

/// The name for a file with this text, which is a scenario or a plan.
fn file_name(stem: &str, text: &str) -> String {
    let stem = stem.replace(|it: char| !it.is_ascii_alphanumeric(), "-");
    format!("{stem}.{}", if text.starts_with('{') { "json" } else { "toml" })
}
