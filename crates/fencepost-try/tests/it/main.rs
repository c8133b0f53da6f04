//! Tests that run real programs. They are one binary, so that it is linked only once.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod evidence;
mod faults;
mod obstacles;
mod printed_lines;
mod programs;
mod real_time;
mod saved_logs;
mod stores;
mod time;

use fencepost_machine::host::ProgramCommand;
use fencepost_try::fault::FaultType;
use fencepost_try::lock_search::finding::ProgramFinding;
use fencepost_try::lock_search::log::{LogEntry, Observation};
use fencepost_try::lock_search::search::{FaultRun, FaultSearch};
use fencepost_try::setup::Setup;

fn command(words: &[&str], folder: Option<&str>) -> ProgramCommand {
    ProgramCommand { folder: folder.map(Into::into), ..ProgramCommand::new(words) }
}

/// A search with two copies of a program on the model of Redis. It only tries pauses.
fn pause_search(program: ProgramCommand) -> FaultSearch {
    let setup = Setup { uses_model: true, ..Setup::new(vec![program; 2]) };
    FaultSearch {
        setup,
        locks: Vec::new(),
        kinds: vec![FaultType::Pause],
        jobs: 2,
        lease: None,
        real_time: false,
    }
}

/// Like `pause_search`, but with a real `redis-server`.
fn on_real_redis(program: ProgramCommand) -> FaultSearch {
    let mut search = pause_search(program);
    search.setup.uses_model = false;
    search
}

fn loses_update(run: &FaultRun) -> bool {
    run.judged.findings.iter().any(|it| matches!(it, ProgramFinding::LostUpdate { .. }))
}

/// A shell script in which `ask` sends a command to Redis and prints the answer, or 0 if there is no such
/// key.
fn shell(script: &str) -> ProgramCommand {
    shell_on(6379, script)
}

fn shell_on(port: u16, script: &str) -> ProgramCommand {
    const ASK: &str = r#"
ask() {
    printf "$1\r\n" >&3
    read -r answer <&3
    case $answer in '$-1'*) answer=0 ;; '$'*|'*1'*) read -r answer <&3 ;; esac
    echo "${answer%$'\r'}"
}
"#;
    command(&["bash", "-c", &format!("exec 3<>/dev/tcp/127.0.0.1/{port}{ASK}{script}")], None)
}

/// The commands and replies of a run, in order, for comparing runs. Long replies are omitted, because those
/// to `INFO` contain memory and process details that vary.
fn transcript(log: &[LogEntry]) -> Vec<String> {
    let reported = log.iter().filter_map(|entry| match &entry.what {
        Observation::Sent { copy, words, .. } => {
            let words: Vec<_> = words.iter().map(|word| String::from_utf8_lossy(word)).collect();
            Some(format!("w{} sends {}", copy + 1, words.join(" ")))
        }
        Observation::Answered { copy, reply, .. } if reply.len() < 400 => {
            Some(format!("w{} sees {}", copy + 1, String::from_utf8_lossy(reply)))
        }
        Observation::Answered { copy, .. } => Some(format!("w{} sees a long answer", copy + 1)),
        Observation::Ended { copy, how } => Some(format!("w{} {how}", copy + 1)),
        _ => None,
    });
    reported.collect()
}
