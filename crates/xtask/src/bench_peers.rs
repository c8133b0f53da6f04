//! `cargo xtask bench --only peers` runs one lock protocol on fencepost, madsim and turmoil. Only fencepost judges its runs.

use crate::process::{self, BuildRuntime};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

const FOLDER: &str = "sims/examples/peers";
const ROUNDS: usize = 7;
/// The turns of each client, on connections that stay open. A run then has 3,612 messages.
const CASE: [&str; 2] = ["75", "kept"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Profile {
    Release,
    /// The profile `dev` of a project that `fencepost new lock` writes.
    Generated,
}

struct Row {
    title: &'static str,
    package: &'static str,
    mode: &'static str,
    profile: Profile,
    /// The least speed, as a multiple of madsim's; `None` for a peer.
    least: Option<f64>,
}

const fn on_fencepost(title: &'static str, mode: &'static str, profile: Profile, least: f64) -> Row {
    Row { title, package: "on-fencepost", mode, profile, least: Some(least) }
}

const ROWS: [Row; 5] = [
    Row {
        title: "madsim, release",
        package: "on-madsim",
        mode: "plain",
        profile: Profile::Release,
        least: None,
    },
    Row {
        title: "turmoil, release",
        package: "on-turmoil",
        mode: "1",
        profile: Profile::Release,
        least: None,
    },
    on_fencepost("handlers like the shipped ones, release", "bare", Profile::Release, 5.0),
    on_fencepost("handlers, generated project", "handlers", Profile::Generated, 2.5),
    on_fencepost("tokio, generated project", "tokio", Profile::Generated, 0.7),
];

/// Prints the speeds, and returns the limits that were missed.
pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let programs = ROWS.iter().map(|row| build(root, row)).collect::<io::Result<Vec<_>>>()?;
    let mut times = ROWS.each_ref().map(|_| Vec::new());
    for _ in 0..ROUNDS {
        for ((row, program), times) in ROWS.iter().zip(&programs).zip(&mut times) {
            let runs = if row.package == "on-turmoil" { "1" } else { "50" };
            let output = process::output_of(Command::new(program).arg(row.mode).args(CASE).arg(runs))?;
            times.push(output.trim().parse::<f64>().map_err(io::Error::other)?);
        }
    }
    let medians = times.map(|mut all| {
        all.sort_by(f64::total_cmp);
        all[ROUNDS / 2]
    });
    println!("\n{:<40} {:>9} {:>9} {:>6}", "", "µs a run", "to madsim", "least");
    let mut misses = Vec::new();
    for (Row { title, least, .. }, time) in ROWS.iter().zip(medians) {
        let (speed, limit) = (medians[0] / time, least.map(|it| it.to_string()).unwrap_or_default());
        println!("{title:<40} {time:>9.0} {speed:>9.3} {limit:>6}");
        misses.extend(
            least.filter(|least| speed < *least).map(|_| format!("{title}: {speed:.2} times madsim")),
        );
    }
    Ok(misses)
}

/// Each package is built alone, so that turmoil's features of tokio do not reach the others.
fn build(root: &Path, row: &Row) -> io::Result<PathBuf> {
    let target = process::target(root).join("peers");
    let mut cargo = process::cargo(&root.join(FOLDER), BuildRuntime::Madsim, &["build", "-p", row.package]);
    cargo.env("CARGO_TARGET_DIR", &target);
    match row.profile {
        Profile::Release => cargo.arg("--release"),
        Profile::Generated => cargo.arg("--config").arg(generated_profile(root, &target)?),
    };
    process::run(cargo)?;
    Ok(target.join(if row.profile == Profile::Release { "release" } else { "debug" }).join(row.package))
}

/// Writes the profile of a new project as a configuration of cargo, and returns its path.
fn generated_profile(root: &Path, target: &Path) -> io::Result<PathBuf> {
    let folder = tempfile::tempdir()?;
    let mut new = Command::new(process::release_program(root)?);
    new.args(["new", "lock", "on-fencepost", "--template", "quorum", "--checkout"]).arg(root);
    process::output_of(new.current_dir(&folder))?;
    let manifest = fs::read_to_string(folder.path().join("on-fencepost/Cargo.toml"))?;
    let mut manifest: toml::Table = manifest.parse().map_err(io::Error::other)?;
    manifest.retain(|key, _| key == "profile");
    let path = target.join("generated.toml");
    fs::write(&path, manifest.to_string())?;
    Ok(path)
}
