//! `cargo xtask gallery` recreates the example reports that are part of the repository.
//!
//! A test checks that they still have the same sections and rows as the current code. It ignores the numbers.

use crate::navigation::add_navigation;
use crate::outcome::TaskOutcome;
use crate::process::{self, release_program};
use crate::shipped::listed;
use crate::tools::Tools;
use std::fs;
use std::io;
use std::path::Path;
use std::process::Command;

/// The saved output of [`DETECT`]. The benchmark `verify` reads it too.
pub const DETECTION: &str = "reports/gallery/detection.jsonl";
const DETECT: &str = "detection --starts 1 --for 2s --runs 2000 --twin-runs 20 --format json";

const RUNS: &str = "reports/gallery/runs";
const SCENARIO_FOLDERS: [&str; 3] = ["scenarios", "lost-server", "operations"];

/// The servers of the real systems, and the languages of their clients.
const NEEDED: [&str; 8] =
    ["consul", "etcd", "kube-apiserver", "postgres", "redis-server", "zookeeper", "go", "python3"];

pub fn run(root: &Path) -> TaskOutcome {
    match Tools::find_or_install(NEEDED.iter()).problem(&NEEDED) {
        Some(problem) => TaskOutcome::NotRun(problem),
        None => write_pages(root).into(),
    }
}

/// Writes the answers of `compare` for the four locks and for all libraries to `reports/gallery`. The first also gets a
/// summary, a decision record and the search for planted bugs.
/// One more page has the suite that a team copies, and the last has real systems beside their models.
fn write_pages(root: &Path) -> io::Result<()> {
    // The pages name this folder in their commands, so its path is relative.
    let folder = Path::new(RUNS);
    if root.join(folder).exists() {
        fs::remove_dir_all(root.join(folder))?;
    }
    let program = release_program(root)?;
    let fencepost = |args: &[&str]| {
        let mut command = Command::new(&program);
        command.args(args).current_dir(root);
        process::run(command)
    };
    let detection = process::output_of(Command::new(&program).args(DETECT.split(' ')).current_dir(root))?;
    fs::write(root.join(DETECTION), detection + "\n")?;
    let four = folder.join("four-locks").display().to_string();
    fencepost(&["compare", "--seeds", "20", "--out", &four])?;
    fencepost(&["report", &four, "--out", "reports/gallery/index.html", "--detection", DETECTION])?;
    fencepost(&["report", &four, "--out", "reports/gallery/summary.md", "--summary"])?;
    fencepost(&["report", &four, "--out", "reports/gallery/decision.md", "--decision"])?;
    let stored = folder.join("libraries").display().to_string();
    let presets = listed(&program, "presets")?.join(",");
    fencepost(&["compare", &presets, "--out", &stored, "--html", "reports/gallery/comparison.html"])?;
    let stored = folder.join("team").display().to_string();
    // The shipped suite has no floors and no runs with many clients. A copy gets both, as that of a team may.
    let suite = folder.join("accepted/scenarios");
    copy_with_crowds(&root.join("scenarios/team"), &root.join(&suite))?;
    let suite = suite.display().to_string();
    fencepost(&["run", &suite, "--grid", "--accept", "--no-store"])?;
    fencepost(&["run", &suite, "--grid", "--out", &stored, "--html", "reports/gallery/suite.html"])?;
    let stored = folder.join("systems").display().to_string();
    fencepost(&["run", "real/systems/scenarios", "--ask", "--seeds", "5", "--measure", "--out", &stored])?;
    fencepost(&["report", &stored, "--out", "reports/gallery/systems.html"])?;
    keep_only_scenarios(&root.join(folder))?;
    add_navigation(root, "gallery")
}

fn copy_with_crowds(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let text = fs::read_to_string(entry.path())?.replace("# crowds-up-to =", "crowds-up-to =");
        fs::write(to.join(entry.file_name()), text)?;
    }
    Ok(())
}

/// Deletes all of the stored runs but the scenario files that `compare` has written, which the commands of the pages name.
fn keep_only_scenarios(runs: &Path) -> io::Result<()> {
    for run in fs::read_dir(runs)? {
        let run = run?.path();
        for entry in fs::read_dir(&run)? {
            let path = entry?.path();
            if path.is_file() {
                fs::remove_file(path)?;
            } else if !SCENARIO_FOLDERS.iter().any(|name| path.ends_with(name)) {
                fs::remove_dir_all(path)?;
            }
        }
    }
    Ok(())
}
