//! `cargo xtask slurm` tests the job file of `fencepost new sweep slurm` on a real Slurm.
//!
//! One worker is killed while it writes its part of the sweep. `merge` must report that part, and after it is
//! rerun, the merged result must equal that of a single machine.

mod cluster;

use crate::outcome::TaskOutcome;
use crate::process::{dev_program, output_of, succeeds};
use cluster::Cluster;
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The part of the sweep whose worker is killed.
const KILLED: u32 = 3;

pub fn run(root: &Path, runs: u64, binary: Option<PathBuf>) -> TaskOutcome {
    if let Some(missing) = ["munged", "slurmctld", "slurmd"].iter().find(|name| !succeeds(name, &["-V"])) {
        let why = format!("`{missing}` is not in PATH: install slurmctld, slurmd, slurm-client and munge");
        eprintln!("{why}");
        return TaskOutcome::NotRun(why);
    }
    binary.map_or_else(|| dev_program(root), fs::canonicalize).and_then(|binary| sweep(&binary, runs)).into()
}

fn sweep(binary: &Path, runs: u64) -> io::Result<()> {
    let temporary = tempfile::tempdir()?;
    let folder = temporary.path();
    let cluster = Cluster::start(folder)?;
    let fencepost = |words: &str| output_of(cluster.command(binary).args(words.split(' ')));
    fs::write(folder.join("tiny.toml"), include_str!("tiny.toml"))?;
    fencepost(&format!("new sweep slurm -- tiny.toml --seeds {runs}"))?;

    println!("Submitting {runs} runs in 8 parts");
    let job = output_of(cluster.command("sbatch").args(["--parsable", "sweep.sh"]))?;
    let written = folder.join(format!("parts/part-{KILLED}/runs.jsonl"));
    wait_until("the worker writes", || Ok(fs::metadata(&written).is_ok_and(|file| file.len() > 10_000)))?;
    output_of(cluster.command("scancel").args(["--signal=KILL", "--full", &format!("{job}_{KILLED}")]))?;
    cluster.wait_for_jobs()?;
    match fencepost("merge parts --out merged") {
        Err(refusal) if refusal.to_string().contains(&format!("{KILLED}/8")) => {
            println!("Part {KILLED} was killed, and `merge` notices it:\n{refusal}");
        }
        other => return Err(io::Error::other(format!("`merge` does not name the killed part: {other:?}"))),
    }

    println!("Submitting part {KILLED} again");
    output_of(cluster.command("sbatch").args([&format!("--array={KILLED}"), "sweep.sh"]))?;
    cluster.wait_for_jobs()?;
    println!("{}", fencepost("merge parts --out merged")?);
    fencepost(&format!("run tiny.toml --seeds {runs} --quiet --out whole"))?;
    let bytes = compare(&folder.join("merged"), &folder.join("whole"))?;
    println!("The merged result equals that of one machine: {bytes} bytes");
    Ok(())
}

/// Compares two files or folders, and returns their size. Fails at the first difference.
fn compare(merged: &Path, whole: &Path) -> io::Result<usize> {
    if whole.is_dir() {
        let entries = fs::read_dir(merged)?.chain(fs::read_dir(whole)?);
        let names: BTreeSet<_> = entries.map(|entry| Ok(entry?.file_name())).collect::<io::Result<_>>()?;
        return names.iter().map(|name| compare(&merged.join(name), &whole.join(name))).sum();
    }
    let bytes = content(whole)?;
    if content(merged)? != bytes {
        return Err(io::Error::other(format!("{} differs from {}", merged.display(), whole.display())));
    }
    Ok(bytes.len())
}

/// Reads a file of a stored run, without the time at which the run began.
fn content(file: &Path) -> io::Result<Vec<u8>> {
    if !file.ends_with("run.json") {
        return fs::read(file);
    }
    let text = fs::read_to_string(file)?;
    let lines = text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("\"started\":"));
    Ok(lines.flat_map(str::bytes).collect())
}

/// Polls a condition, and gives up after half an hour.
#[expect(clippy::disallowed_methods, reason = "Slurm runs in real time")]
fn wait_until(what: &str, mut is_met: impl FnMut() -> io::Result<bool>) -> io::Result<()> {
    for _ in 0..9_000 {
        if is_met()? {
            return Ok(());
        }
        std::thread::sleep(Duration::from_millis(200));
    }
    Err(io::Error::other(format!("gave up waiting until {what}")))
}
