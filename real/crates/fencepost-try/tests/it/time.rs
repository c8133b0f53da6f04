//! Tests virtual time, as a program sees it.

use crate::command;
use fencepost_machine::host::{Host, ProgramExit, StartedProgram};
use fencepost_machine::tracer::Tracer;
use std::io::Read;

/// Runs a shell script to its end, one deadline after the other. Returns the tracer and the output.
fn run(script: &str) -> (Tracer, StartedProgram, String) {
    let mut tracer = Tracer::new().expect("this machine allows tracing");
    let mut started = tracer.start(&command(&["sh", "-c", script], None), &[]).expect("`sh` can be started");
    let mut printed = String::new();
    while tracer.exit_of(started.program).is_none() {
        assert!(tracer.settle(&mut || {}).expect("the script can be traced"), "`{script}` is busy");
        let _ = started.output.read_to_string(&mut printed);
        let Some(next) = tracer.next_deadline(started.program) else { continue };
        tracer.advance(next);
        tracer.expire(started.program).expect("the script can be traced");
    }
    (tracer, started, printed)
}

#[test]
#[ignore = "needs tracing"]
fn a_program_sleeps_in_virtual_time() {
    let (tracer, started, printed) = run("a=$(date +%s); sleep 1000; b=$(date +%s); echo $((b - a))");
    assert_eq!(tracer.exit_of(started.program), Some(ProgramExit::Code(0)));
    assert_eq!(printed, "1000\n");
    assert_eq!(tracer.now().0 / 1_000_000_000, 1000);
}

/// All processes of a program have the same clock, and the tracer waits for all of them.
#[test]
#[ignore = "needs tracing"]
fn processes_that_it_starts_are_part_of_a_program() {
    let (tracer, _, printed) = run("(sleep 5; echo second) & (sleep 3; echo first) & wait; echo last");
    assert_eq!(printed, "first\nsecond\nlast\n");
    assert_eq!(tracer.now().0 / 1_000_000_000, 5);
}

#[test]
#[ignore = "needs tracing"]
fn the_clock_shows_the_same_in_each_run() {
    let look = || run("date +%s.%N; sleep 0.25; date +%s.%N; head -c 0 /dev/null").2;
    assert_eq!(look(), look());
}

/// Virtual time advances for a program that busy-waits on the clock, so that its loop ends.
#[test]
#[ignore = "needs tracing"]
fn time_passes_for_a_program_that_waits_by_reading_the_clock() {
    let (tracer, ..) =
        run("bash -c 'end=$((EPOCHSECONDS + 30)); while [ $EPOCHSECONDS -lt $end ]; do :; done'");
    let seconds = tracer.now().0 / 1_000_000_000;
    assert!((29..=31).contains(&seconds), "{seconds} s");
}

#[test]
#[ignore = "needs tracing"]
fn a_posix_timer_fires_in_virtual_time() {
    let (tracer, started, printed) = run("timeout 1000 sleep 2000; echo $?");
    assert_eq!((printed.as_str(), tracer.now().0 / 1_000_000_000), ("124\n", 1000));
    assert_eq!(tracer.troubles(started.program), []);
}

/// No process outlives the tracer, even one that ignores signals or starts its own session.
#[test]
#[ignore = "needs tracing"]
fn nothing_is_left_running() {
    let mut tracer = Tracer::new().expect("this machine allows tracing");
    let script = "trap '' TERM INT HUP; setsid sleep 987654 & echo $!; sleep 987654";
    let mut started = tracer.start(&command(&["sh", "-c", script], None), &[]).expect("`sh` can be started");
    assert!(tracer.settle(&mut || {}).expect("the script can be traced"));
    let mut printed = String::new();
    let _ = started.output.read_to_string(&mut printed);
    // A killed process stays in `/proc` as a zombie until its parent reaps it.
    let stat = format!("/proc/{}/stat", printed.trim());
    let runs = || std::fs::read_to_string(&stat).is_ok_and(|stat| !stat.contains(") Z "));
    assert!(runs(), "it printed {printed:?}");
    drop(tracer);
    assert!(!runs());
}
