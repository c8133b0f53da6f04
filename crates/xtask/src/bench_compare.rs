//! `cargo xtask bench --only compare` measures the processor time of `compare` beside an earlier release, and that of long
//! leases and long work beside short ones.

use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::cost::{MAX_MEGABYTES, MeasuredCommand, processor_seconds_so_far};
use crate::process::{self, BuildRuntime, release_program};

const RELEASE: &str = "aaf5b78b";

/// Each command with its limit, as a share of the release's time.
const WHOLE_ANSWERS: [(&str, f64); 3] =
    [("compare", 0.6), ("compare --lease 30s --work 20s", 0.6), ("compare --lease 10m", 0.3)];

/// The same for the time until the table is printed. The release prints it last.
const TABLES: [(&str, f64); 2] = [("compare etcd-mutex", 0.55), ("compare consul", 0.55)];

/// Each command with a long time to append. It may take [`LONG_FACTOR`] times as long as with 30 s.
const LONG_TIMES: [(&str, &str); 3] = [
    ("compare redisson --work", "4h"),
    ("compare sql-lease --lease", "1h"),
    ("compare shedlock --lease", "15m"),
];
const LONG_FACTOR: f64 = 3.0;

pub fn misses(root: &Path) -> io::Result<Vec<String>> {
    let (program, release) = (release_program(root)?, build_release(root)?);
    let mut misses = Misses::default();
    for (command, limit) in WHOLE_ANSWERS {
        let before = measure(&release, command)?;
        let now = measure(&program, command)?;
        misses.check(command, &now, &before, limit);
    }
    for (command, limit) in TABLES {
        let before = measure(&release, command)?;
        let processor_seconds = seconds_until_table(&program, command)?;
        let now = MeasuredCommand { processor_seconds, ..measure(&program, command)? };
        misses.check(&format!("{command}, until its table"), &now, &before, limit);
    }
    for (command, time) in LONG_TIMES {
        let short = measure(&program, &format!("{command} 30s"))?;
        let command = format!("{command} {time}");
        misses.check(&command, &measure(&program, &command)?, &short, LONG_FACTOR);
    }
    Ok(misses.0)
}

#[derive(Default)]
struct Misses(Vec<String>);

impl Misses {
    fn check(&mut self, label: &str, now: &MeasuredCommand, reference: &MeasuredCommand, limit: f64) {
        let (seconds, before) = (now.processor_seconds, reference.processor_seconds);
        assert!(seconds > 0.0 && before > 0.0, "a time of zero was not measured");
        let ratio = seconds / before;
        println!(
            "{label:<40}{seconds:>6.1} s of {before:>6.1} s = {ratio:.2} (limit {limit:.2}) {:>4} MB",
            now.megabytes
        );
        if ratio > limit || now.megabytes > MAX_MEGABYTES {
            self.0.push(format!("`{label}` may take {limit} times as long, and {MAX_MEGABYTES} MB"));
        }
    }
}

/// Builds the release from the history of this repository, unless `FENCEPOST_RELEASE` names a build of it.
fn build_release(root: &Path) -> io::Result<PathBuf> {
    if let Some(path) = std::env::var_os("FENCEPOST_RELEASE") {
        return std::fs::canonicalize(path);
    }
    let checkout = process::target(root).join(RELEASE);
    if !checkout.exists() {
        process::output_of(Command::new("git").args(["clone", "--no-checkout"]).arg(root).arg(&checkout))?;
    }
    process::output_of(Command::new("git").args(["checkout", "--force", RELEASE]).current_dir(&checkout))?;
    // `compare` uses nothing of the feature `full`.
    let arguments = "build --release --locked --package fencepost --no-default-features --target-dir target";
    process::run(process::cargo(&checkout, BuildRuntime::Madsim, &Vec::from_iter(arguments.split(' '))))?;
    Ok(checkout.join("target/release/fencepost"))
}

fn measure(program: &Path, arguments: &str) -> io::Result<MeasuredCommand> {
    crate::baseline::measure(program, tempfile::tempdir()?.path(), arguments)
}

fn seconds_until_table(program: &Path, arguments: &str) -> io::Result<f64> {
    let folder = tempfile::tempdir()?;
    let mut command = Command::new(program);
    command.args(arguments.split(' ')).current_dir(&folder).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn()?;
    let mut seconds = None;
    for line in BufReader::new(child.stdout.take().expect("the output is piped")).lines() {
        if line?.starts_with("Settings:") {
            seconds = Some(processor_seconds_so_far(&child.id().to_string())?);
        }
    }
    child.wait()?;
    seconds.ok_or_else(|| io::Error::other(format!("`{arguments}` printed no table")))
}
