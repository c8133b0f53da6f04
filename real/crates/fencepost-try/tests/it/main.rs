//! Tests that run real programs. They are one binary, so that it is linked only once.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod evidence;
mod faults;
mod harmless;
mod harness;
mod obstacles;
mod printed_lines;
mod programs;
mod real_time;
mod records;
mod saved_logs;
mod stores;
mod time;

use fencepost_machine::host::ProgramCommand;

fn command(words: &[&str], folder: Option<&str>) -> ProgramCommand {
    ProgramCommand { folder: folder.map(Into::into), ..ProgramCommand::new(words) }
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
