//! Runs `fencepost try`, and stores its result.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use serde::{Deserialize, Serialize};

use super::case::{Case, Page};
use super::install::Installation;

/// The version of the stored files.
const VERSION: u32 = 1;
/// The most steps of a story that are stored. They end shortly after the first wrong step.
const MAX_STEPS: usize = 40;

/// The stored runs of a case, by the role of their version.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct CaseResult {
    version: u32,
    pub latest: BTreeMap<String, Run>,
    /// The first runs of a known bug, once later ones have replaced them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub first: BTreeMap<String, Run>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    Ok,
    Broken,
    #[default]
    Unclear,
    /// fencepost ended with an error, and wrote no report.
    Refused,
}

/// One search with one version of a package.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Run {
    pub package_version: String,
    pub install: String,
    pub options: String,
    pub env: BTreeMap<String, String>,
    pub verdict: Verdict,
    pub wall_seconds: f64,
    pub processor_seconds: f64,
    pub cores: usize,
    pub report: Report,
}

/// The part of `fencepost try --format json` that the pages show.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Report {
    pub setting: String,
    pub calm: String,
    pub findings: Vec<Finding>,
    /// The margin of a lock, or the times of a worker.
    pub tolerance: Option<String>,
    pub tried: Vec<String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tried_counts: BTreeMap<String, usize>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workers: Option<WorkerFigures>,
    pub untried: Option<String>,
    pub unclear: Vec<String>,
    pub is_complete: bool,
    pub runs: usize,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Finding {
    pub names: Vec<String>,
    pub is_harm: bool,
    pub is_accepted: bool,
    pub what: String,
    pub after: Vec<String>,
    pub faults: Vec<String>,
    pub why: Option<String>,
    pub repeat: String,
    pub story: Vec<Step>,
    /// The number of steps that are missing in `story`.
    #[serde(default)]
    pub omitted_steps: usize,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workers: Option<WorkerFinding>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct WorkerFigures {
    pub recovery: Option<Time>,
    pub times_vary: bool,
    pub deployment_is_kill: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct WorkerFinding {
    pub effect: String,
    pub fault: String,
    pub pause: Option<Time>,
    pub places: Option<(usize, usize)>,
}

/// A duration, rounded as the pages show it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Time {
    pub text: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Step {
    pub at: String,
    pub who: String,
    pub text: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wrong: Option<String>,
}

impl Finding {
    /// Whether a name begins with this text. A finding without a name has to contain it.
    pub fn is(&self, name: &str) -> bool {
        self.names.iter().any(|it| it.starts_with(name)) || self.names.is_empty() && self.what.contains(name)
    }

    /// The names of the finding, or its sentence if it has none.
    pub fn labels(&self) -> Vec<&str> {
        if self.names.is_empty() { vec![&self.what] } else { self.names.iter().map(String::as_str).collect() }
    }

    fn shorten(&mut self) {
        let wrong = self.story.iter().position(|step| step.wrong.is_some());
        let end = wrong.map_or(usize::MAX, |wrong| MAX_STEPS.max(wrong + 4)).min(self.story.len());
        let kept = self.story[end.saturating_sub(MAX_STEPS)..end].to_vec();
        self.omitted_steps = self.story.len() - kept.len();
        self.story = kept;
    }
}

impl Run {
    /// Runs the command of the case. Fails if the search was stopped from outside.
    #[expect(clippy::disallowed_types, reason = "the real time of a search is part of its result")]
    pub fn measure(fencepost: &Path, installation: &Installation) -> io::Result<Run> {
        let keys = &installation.case.keys;
        let mut shell = installation.shell(&format!("exec \"$0\" try --format json {}", keys.options));
        shell.arg(fencepost).env("FENCEPOST_STORE", "never").stdin(Stdio::null());
        let (start, used_before) = (std::time::Instant::now(), processor_seconds()?);
        let output = shell.output()?;
        let (wall, used) = (start.elapsed().as_secs_f64(), processor_seconds()? - used_before);
        let [text, errors] = [&output.stdout, &output.stderr]
            .map(|bytes| without_paths(&String::from_utf8_lossy(bytes), fencepost, &installation.folder));
        let (verdict, mut report): (Verdict, Report) = match output.status.code() {
            Some(code @ 0..=2) if !text.is_empty() => (
                [Verdict::Ok, Verdict::Broken, Verdict::Unclear][code as usize],
                serde_json::from_str(&text)?,
            ),
            Some(254 | 255) => {
                (Verdict::Refused, Report { unclear: vec![errors.trim().to_owned()], ..Report::default() })
            }
            _ => {
                return Err(io::Error::other(format!(
                    "fencepost gave no result ({}):\n{errors}",
                    output.status
                )));
            }
        };
        report.findings.iter_mut().for_each(Finding::shorten);
        Ok(Run {
            package_version: installation.version.to_owned(),
            install: installation.case.install().to_owned(),
            options: keys.options.clone(),
            env: keys.env.clone(),
            verdict,
            wall_seconds: (wall * 10.0).round() / 10.0,
            processor_seconds: (used * 10.0).round() / 10.0,
            cores: std::thread::available_parallelism()?.get(),
            report,
        })
    }

    /// The verdict and the names of all findings. A repeat of the run has to give the same.
    pub fn outline(&self) -> String {
        let names: Vec<&str> = self.report.findings.iter().flat_map(Finding::labels).collect();
        format!("{:?} [{}]", self.verdict, names.join(", "))
    }

    /// The findings that did damage, once with each of their labels.
    pub fn damage(&self) -> impl Iterator<Item = (&Finding, &str)> {
        let harmful = self.report.findings.iter().filter(|it| it.is_harm);
        harmful.flat_map(|it| it.labels().into_iter().map(move |label| (it, label)))
    }

    /// Whether the search was finished and left nothing open. Only then does a missing finding mean something.
    pub fn is_clear(&self) -> bool {
        self.report.unclear.is_empty()
    }

    pub fn print(&self) {
        let report = &self.report;
        println!("{}\n{}", report.setting, report.calm);
        for finding in &report.findings {
            let mark = if finding.is_harm { "BROKEN" } else { "note" };
            println!("\n{mark} {:?} {}\nNeeds {}", finding.names, finding.what, finding.after.join("; "));
            for Step { at, who, text, wrong } in &finding.story {
                let wrong = wrong.as_ref().map(|it| format!("   <- {it}")).unwrap_or_default();
                println!("{at:>9}s  {who}  {text}{wrong}");
            }
            println!("Repeat {}", finding.repeat);
        }
        report.tolerance.iter().chain(&report.untried).for_each(|line| println!("\n{line}"));
        report.unclear.iter().for_each(|line| println!("UNCLEAR {line}"));
        println!("Tried {}", report.tried.join(", "));
    }
}

/// The processor time of all child processes that have ended.
fn processor_seconds() -> io::Result<f64> {
    let stat = fs::read_to_string("/proc/self/stat")?;
    // `cutime` and `cstime` are in hundredths of a second.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace().skip(13).take(2);
    Ok(fields.filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() / 100.0)
}

/// Removes the folders of this machine from a text.
fn without_paths(text: &str, fencepost: &Path, installation: &Path) -> String {
    let text = text.replace(&*fencepost.to_string_lossy(), "fencepost");
    let text = text.replace(&*installation.to_string_lossy(), ".");
    let text = text.replace(&format!("{}/", std::env::temp_dir().display()), "$TMPDIR/");
    std::env::home_dir().map_or(text.clone(), |home| text.replace(&format!("{}/", home.display()), "~/"))
}

impl CaseResult {
    pub fn path(root: &Path, case: &Case) -> PathBuf {
        root.join(case.page.folder()).join("results").join(format!("{}.json", case.keys.id))
    }

    /// Reads the stored result, which is empty if the case has not run yet.
    pub fn load(root: &Path, case: &Case) -> io::Result<CaseResult> {
        let path = CaseResult::path(root, case);
        let result: CaseResult = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(CaseResult::default()),
            bytes => serde_json::from_slice(&bytes?)?,
        };
        let unknown = || io::Error::other(format!("{} does not have version {VERSION}", path.display()));
        (result.version == VERSION).then_some(result).ok_or_else(unknown)
    }

    /// Whether each version of the case has run, with the commands that the case has now.
    pub fn is_current(&self, case: &Case) -> bool {
        case.versions().into_iter().all(|(role, version)| {
            self.latest.get(role).is_some_and(|run| {
                (&*run.package_version, &*run.install, &run.options, &run.env)
                    == (version, case.install(), &case.keys.options, &case.keys.env)
            })
        })
    }

    /// Adds a run to the stored result. The first run of a known bug is kept.
    pub fn store(root: &Path, case: &Case, role: &str, run: Run) -> io::Result<()> {
        let mut result = CaseResult { version: VERSION, ..CaseResult::load(root, case)? };
        if let Some(earlier) = result.latest.insert(role.to_owned(), run)
            && case.page == Page::KnownBugs
        {
            result.first.entry(role.to_owned()).or_insert(earlier);
        }
        write_atomically(&CaseResult::path(root, case), &(serde_json::to_string_pretty(&result)? + "\n"))
    }
}

pub fn write_atomically(path: &Path, text: &str) -> io::Result<()> {
    let folder = path.parent().expect("a file is in a folder");
    fs::create_dir_all(folder)?;
    let mut file =
        tempfile::Builder::new().permissions(fs::Permissions::from_mode(0o644)).tempfile_in(folder)?;
    file.write_all(text.as_bytes())?;
    file.persist(path)?;
    Ok(())
}
