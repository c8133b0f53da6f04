//! Tests that time limits and signals end a command in the middle of a run, and keep its findings.

use crate::support::{CommandOutput, TempProject, sleep_millis};
use std::fs::{self, DirEntry};
use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Stdio};

/// A scenario with one run that takes minutes.
pub const ENDLESS: &str = "title = 't'\nseeds = 1\nlength = '24h'\nbudget.steps = 1000000000\nclients.count = 30\n\
                           workload = { hold = '5m', patience = '1h' }\nlock = 'redlock'\nsettings.ttl = '10m'\n";
pub const SIGINT: i32 = 2;
pub const SIGTERM: i32 = 15;

unsafe extern "C" {
    safe fn kill(process: i32, signal: i32) -> i32;
}

fn start(project: &TempProject, args: &str) -> Child {
    let mut command = project.command(args);
    command
        .env("TMPDIR", project.folder.path())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap()
}

fn output_of(child: Child) -> CommandOutput {
    let output = child.wait_with_output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
    CommandOutput { code: output.status.code().expect("the signal is handled"), stdout, stderr }
}

/// Runs a command, and sends it a signal soon after its supervisor has begun to listen.
pub fn stopped(project: &TempProject, args: &str, signal: i32) -> CommandOutput {
    let mut child = start(project, args);
    let progress_file = format!("fencepost-{}-", child.id());
    let is_progress_file = |file: DirEntry| file.file_name().to_string_lossy().starts_with(&progress_file);
    while !fs::read_dir(&project.folder).unwrap().flatten().any(is_progress_file) {
        assert!(child.try_wait().unwrap().is_none(), "{}", output_of(child).stderr);
        sleep_millis(5);
    }
    sleep_millis(200);
    kill(child.id() as i32, signal);
    output_of(child)
}

#[test]
fn a_signal_ends_a_long_run_and_blames_nobody() {
    let project = TempProject::new();
    project.write("s.toml", ENDLESS);
    for (args, signal) in
        [("replay s.toml", SIGINT), ("shrink s.toml", SIGTERM), ("explore s.toml --runs 9", SIGINT)]
    {
        let text = stopped(&project, args, signal).expect(130, &[]);
        assert!(!text.contains("bug") && !text.contains("well-behaved"), "{text}");
    }
}

#[test]
fn a_time_limit_ends_a_long_run_without_a_pass() {
    let project = TempProject::new();
    project.write("s.toml", ENDLESS);
    project.run("verify s.toml --for 1ms").expect(2, &["no run reached"]);
    for strategy in ["random", "systematic"] {
        project
            .run(&format!("explore s.toml --for 100ms --strategy {strategy}"))
            .expect(2, &["before its first result"]);
    }
}

#[test]
fn sigterm_keeps_the_findings_even_if_it_comes_twice() {
    let project = TempProject::new();
    let mut child = start(&project, "verify none raft --first --for 1h --junit junit.xml --out found");
    let (mut errors, mut text) = (BufReader::new(child.stderr.take().unwrap()), String::new());
    errors.read_line(&mut text).unwrap();
    assert!(text.starts_with("none: searched"), "{text}");
    for _ in 0..2 {
        kill(child.id() as i32, SIGTERM);
        sleep_millis(1);
    }
    output_of(child).expect(130, &["BROKEN", "stopped before its end"]);
    errors.read_to_string(&mut text).unwrap();
    assert!(project.read("junit.xml").contains("<failure"), "{text}");
    project.run("run found/regressions").expect(1, &[]);
}

#[test]
fn a_stopped_comparison_calls_nothing_safe() {
    let text = stopped(&TempProject::new(), "compare raft --lease 1h --seeds 1000", SIGINT).expect(130, &[]);
    let table = text.lines().skip_while(|line| !line.starts_with("Which faults can"));
    let rows = Vec::from_iter(table.take_while(|line| !line.is_empty()));
    assert!(rows.iter().any(|row| row.contains("not run")), "{text}");
    assert!(!rows.iter().any(|row| row.contains("safe")) && !text.contains("In CI"), "{text}");
}

#[test]
#[ignore = "needs the gate"]
fn the_time_limit_of_one_strategy_does_not_end_detection() {
    let limits = "--starts 1 --for 1ms --runs 1 --twin-runs 1";
    TempProject::new().run(&format!("detection --defect reentry-double-count {limits}")).expect(0, &[]);
}
