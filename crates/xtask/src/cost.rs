//! Measures the time and memory of a command.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{fs, io, thread};

/// The memory that one command may take.
pub const MAX_MEGABYTES: u64 = 300;
/// The shell keeps the output and the exit code. A command that takes 20 minutes gets the code 124.
const SCRIPT: &str = r#"timeout --foreground --kill-after 10 1200 "$@" > output 2>&1; echo $? > code"#;

pub struct MeasuredCommand {
    pub code: u8,
    pub output: String,
    pub seconds: f64,
    pub processor_seconds: f64,
    pub megabytes: u64,
}

impl MeasuredCommand {
    /// Spaces separate the `arguments`. No other child of this process may end meanwhile.
    pub fn run(program: &Path, folder: &Path, arguments: &str) -> io::Result<MeasuredCommand> {
        let mut command = Command::new("sh");
        command.args(["-c", SCRIPT, "sh"]).arg(program).args(arguments.split(' ')).current_dir(folder);
        let before = seconds_of_children()?;
        let (seconds, megabytes) = time_and_memory(&mut command)?;
        let processor_seconds = seconds_of_children()? - before;
        let read = |name| fs::read_to_string(folder.join(name));
        let code = read("code")?.trim().parse().map_err(io::Error::other)?;
        Ok(MeasuredCommand { code, output: read("output")?, seconds, processor_seconds, megabytes })
    }

    pub fn figures(&self) -> String {
        let MeasuredCommand { seconds, processor_seconds, megabytes, .. } = self;
        format!("{seconds:>6.1} s, {processor_seconds:>6.1} s of processor time {megabytes:>4} MB")
    }
}

/// Describes the failure if something took more memory than its limit; `None` if it did not.
pub fn excess_memory(name: &str, megabytes: u64, limit: u64) -> Option<String> {
    (megabytes > limit).then(|| format!("{name} took {megabytes} MB, and its limit is {limit} MB"))
}

/// The processor time of all children that have ended: `cutime` and `cstime` of proc(5), which count hundredths.
pub fn seconds_of_children() -> io::Result<f64> {
    let stat = fs::read_to_string("/proc/self/stat")?;
    let fields = Vec::from_iter(stat.rsplit(')').next().unwrap_or_default().split_whitespace());
    Ok(fields[13..15].iter().filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() / 100.0)
}

/// The seconds that a command takes, and the most megabytes that all its processes had at once.
#[expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark measures real time")]
pub fn time_and_memory(command: &mut Command) -> io::Result<(f64, u64)> {
    let start = std::time::Instant::now();
    let (mut child, mut peak) = (command.stdin(Stdio::null()).stdout(Stdio::null()).spawn()?, 0);
    loop {
        match child.try_wait()? {
            Some(status) if status.success() => {
                return Ok((start.elapsed().as_secs_f64(), peak * 1024 / 1_000_000));
            }
            Some(status) => return Err(io::Error::other(format!("the run ended with {status}"))),
            None => peak = peak.max(kibibytes(&child.id().to_string())),
        }
        thread::sleep(Duration::from_millis(250));
    }
}

/// The resident memory of a process and its descendants. A shared page counts once.
fn kibibytes(pid: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).unwrap_or_default();
    let own = status.split_once("\nPss:").and_then(|(_, rest)| rest.split_whitespace().next()?.parse().ok());
    own.unwrap_or(0) + children(pid).split_whitespace().map(kibibytes).sum::<u64>()
}

/// The ids of a process's children, separated by spaces.
pub fn children(pid: &str) -> String {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    threads.filter_map(|it| fs::read_to_string(it.path().join("children")).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_may_reach_its_limit() {
        assert_eq!(excess_memory("a run", 300, 300), None);
        assert_eq!(excess_memory("a run", 301, 300).unwrap(), "a run took 301 MB, and its limit is 300 MB");
    }
}
