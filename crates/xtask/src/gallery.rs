//! `cargo xtask gallery` recreates the example report that is part of the repository.
//!
//! A test checks that the report still has the same sections and rows as the current code, and rests on enough
//! runs. It ignores the other numbers.

use crate::process::{fencepost, target};
use std::fs;
use std::io;
use std::path::Path;

/// The number of seeds for each row of the report's tables. With 12 scenarios that have faults, this gives each lock
/// the 600 runs from which the report calls it safe.
const SEEDS: &str = "56";

/// The saved output of `fencepost detection --format json`, which takes minutes to create.
const DETECTION: &str = "reports/gallery/detection.jsonl";

/// Runs the `comparison` suite, and writes its HTML report, summary and decision record to `reports/gallery`.
pub fn run(root: &Path) -> io::Result<()> {
    let stored = target(root).join("gallery");
    if stored.exists() {
        fs::remove_dir_all(&stored)?;
    }
    let stored = &*stored.to_string_lossy();
    fencepost(root, &["run", "comparison", "--seeds", SEEDS, "--out", stored])?;
    fencepost(root, &["report", stored, "--out", "reports/gallery/index.html", "--detection", DETECTION])?;
    fencepost(root, &["report", stored, "--out", "reports/gallery/summary.md", "--summary"])?;
    fencepost(root, &["report", stored, "--out", "reports/gallery/decision.md", "--decision"])
}
