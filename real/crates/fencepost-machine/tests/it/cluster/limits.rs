//! Programs that misbehave, and runs that are stopped.

use super::world::{SECOND, World};
use crate::{bash, python};
use fencepost_machine::host::{ProgramCommand, ProgramExit, UncontrolledAction, short_sleep};
use fencepost_machine::{ClockReading, Cluster, MachineInput, MachineOutput};
use fencepost_model::StopFlag;
use std::io::ErrorKind;

fn last_output(command: &ProgramCommand) -> MachineOutput {
    let mut world = World::new(1, &["solo"]);
    world.start(0, command);
    world.run_for(SECOND);
    world.history.pop().unwrap().2
}

/// Whether a process has this word in its command line.
fn is_running(word: &str) -> bool {
    let lines = std::fs::read_dir("/proc").unwrap().map(|it| std::fs::read(it?.path().join("cmdline")));
    lines.flatten().any(|line| String::from_utf8_lossy(&line).contains(word))
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_flood_of_lines_is_cut_and_reported() {
    let mut world = World::new(1, &["solo"]);
    world.start(0, &bash("seq 100000"));
    assert_eq!(world.printed(0).lines().count(), 20_000);
    assert!(
        world.history.iter().any(|it| it.2 == MachineOutput::Uncontrolled(UncontrolledAction::LostOutput))
    );
}

#[test]
#[ignore = "needs tracing, python3"]
fn endless_output_ends_the_machine() {
    assert_eq!(last_output(&bash("cat /dev/zero")), MachineOutput::Busy);
}

#[test]
#[ignore = "needs tracing, python3"]
fn only_too_many_lines_end_the_machine() {
    assert_eq!(last_output(&bash("seq 1000000")), MachineOutput::Busy);
    assert_eq!(last_output(&bash("seq 20000")), MachineOutput::Ended(ProgramExit::Code(0)));
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_crash_is_an_output() {
    let crash = python("import ctypes; ctypes.string_at(0)");
    assert_eq!(last_output(&crash), MachineOutput::Ended(ProgramExit::Signal(libc::SIGSEGV)));
}

#[test]
#[ignore = "needs tracing, python3"]
fn too_many_processes_end_the_machine() {
    assert_eq!(last_output(&bash("for _ in {1..1100}; do read -t 9 <&0 & done; wait")), MachineOutput::Busy);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_flood_of_bytes_ends_the_sender_or_else_the_connection() {
    for (pause, expected) in [
        ("pass", MachineOutput::Busy),
        ("time.sleep(0.01)", MachineOutput::Uncontrolled(UncontrolledAction::Call("TCP flow control"))),
    ] {
        let mut world = World::new(1, &["deaf", "loud"]);
        world.start(0, &python("listener = create_server(('', 80)); peer = listener.accept(); input()"));
        let flood = format!(
            "peer = create_connection(('deaf', 80))\nwhile True: peer.sendall(bytes(1 << 23)); {pause}"
        );
        world.start(1, &python(&flood));
        let has_happened = (0..100).any(|_| {
            world.run_for(SECOND / 100);
            world.history.drain(..).any(|it| it.2 == expected)
        });
        assert!(has_happened, "{pause}");
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_stop_ends_a_spinning_machine_and_leaves_nothing() {
    let stop = StopFlag::new();
    let mut cluster = Cluster::new(1, stop.clone()).unwrap();
    let machine = cluster.add_machine("solo").unwrap();
    let (folder, word) = (cluster.real_folder(machine), format!("spinner-{}", std::process::id()));
    let script = "
if os.fork() == 0: os.setsid(), time.sleep(99)
time.sleep(0), open('spins', 'w')
while True: pass";
    let error = std::thread::scope(|scope| {
        scope.spawn(|| {
            while !folder.join("spins").exists() && !stop.is_raised() {
                short_sleep();
            }
            let was_running = is_running(&word);
            stop.raise();
            assert!(was_running);
        });
        let started =
            cluster.start(machine, &python(&format!("{script} # {word}")), ClockReading { mono: 0, wall: 0 });
        stop.raise();
        started
    });
    assert_eq!(error.unwrap_err().kind(), ErrorKind::Interrupted);
    drop(cluster);
    assert!(!is_running(&word) && !folder.exists());
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_loop_that_polls_makes_few_turns_and_sees_an_input_at_once() {
    for poll in [
        "select.select([0], [], [], 0)[0]",
        "events.poll(0)",
        "files.poll(0)",
        "sys.stdin.buffer.raw.read(1)",
    ] {
        let script = format!(
            "
import select
events, files, turns = select.epoll(), select.poll(), 0
events.register(0, select.EPOLLIN), files.register(0, select.POLLIN), os.set_blocking(0, False)
while not {poll}: turns += 1
print(turns)"
        );
        let mut world = World::new(1, &["solo"]);
        world.start(0, &python(&script));
        world.run_for(5 * SECOND);
        world.step(0, MachineInput::Line("go".into()));
        let turns: u32 = world.printed(0).trim().parse().expect(poll);
        assert!((500..10_000).contains(&turns), "{poll}: {turns}");
    }
}
