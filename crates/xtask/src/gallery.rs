//! `cargo xtask gallery` recreates the example report that is part of the repository.
//!
//! It runs only a few seeds, so the counts in the report are small. A test checks that the report
//! still has the same sections and rows as the current code, but ignores its numbers.

use crate::outcome::TaskOutcome;
use crate::process::{BuildRuntime, cargo, stream, target};
use std::fs;
use std::io;
use std::path::Path;

/// The number of seeds for each row of the report's tables.
const SEEDS: &str = "8";

/// The saved output of `fencepost detection --format json`, which takes minutes to create.
const DETECTION: &str = "detection.jsonl";

/// Runs the comparison and writes its page, its summary and its decision record.
pub fn run(root: &Path) -> TaskOutcome {
    match made(root) {
        Ok(true) => TaskOutcome::Passed,
        Ok(false) => TaskOutcome::failed(),
        Err(error) => TaskOutcome::Failed(error.to_string()),
    }
}

fn made(root: &Path) -> io::Result<bool> {
    let (stored, gallery) = (target(root).join("gallery"), root.join("reports/gallery"));
    if stored.exists() {
        fs::remove_dir_all(&stored)?;
    }
    fs::create_dir_all(&gallery)?;
    let stored = stored.to_string_lossy().into_owned();
    if !fencepost(root, &["run", "comparison", "--seeds", SEEDS, "--out", &stored])? {
        return Ok(false);
    }
    let detection = gallery.join(DETECTION).to_string_lossy().into_owned();
    for (file, form) in [
        ("index.html", vec!["--detection", &detection]),
        ("summary.md", vec!["--summary"]),
        ("decision.md", vec!["--decision"]),
    ] {
        let out = gallery.join(file).to_string_lossy().into_owned();
        let mut words = vec!["report", &stored, "--out", &out];
        words.extend(form);
        if !fencepost(root, &words)? {
            return Ok(false);
        }
    }
    Ok(true)
}

fn fencepost(root: &Path, words: &[&str]) -> io::Result<bool> {
    let mut args = vec!["run", "--release", "--quiet", "-p", "fencepost", "--"];
    args.extend(words);
    Ok(stream(cargo(root, BuildRuntime::Madsim, &args, ""), |_| {})?.success())
}
