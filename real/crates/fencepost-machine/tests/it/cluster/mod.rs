//! Runs small programs as the machines of a cluster.

mod disk;
mod like_linux;
mod limits;
mod network;
mod repeats;
mod world;

use crate::{bash, python};
use fencepost_machine::host::ProgramExit;
use fencepost_machine::{ClockReading, MachineInput, MachineOutput};
use world::{SECOND, World};

/// Runs a Python script on one machine until it has succeeded, and returns its lines.
fn output_of(script: &str) -> String {
    let mut world = World::new(1, &["solo"]);
    world.start(0, &python(script));
    world.run_for(100 * SECOND);
    let last = &world.history.last().unwrap().2;
    assert_eq!(*last, MachineOutput::Ended(ProgramExit::Code(0)), "{}", world.printed(0));
    world.printed(0)
}

#[test]
#[ignore = "needs tracing, python3"]
fn all_ways_to_read_a_clock_agree_also_after_a_fork() {
    let number = libc::SYS_clock_gettime;
    let script = format!(
        "
import ctypes
c, pair = ctypes.CDLL(None), (ctypes.c_long * 2)()
def check():
    for clock in 0, 1, 4, 5, 6, 7, 11:
        c.syscall({number}, clock, pair)
        assert time.clock_gettime_ns(clock) == pair[0] * 10**9 + pair[1]
    c.gettimeofday(pair, None)
    assert list(pair) == [c.time(None), time.time_ns() // 1000 % 10**6]
    print(pair[0] % 100)
check()
child = os.fork()
time.sleep(1.5 if child else 2.5), check()
sys.exit(child and os.wait()[1])"
    );
    assert_eq!(output_of(&script), "0\n1\n2\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn the_two_clocks_are_independent() {
    let mut world = World::new(1, &["solo"]);
    let script = "
began = time.monotonic()
time.sleep(5)
print(time.monotonic() - began, time.time())";
    let (machine, clocks) = (world.machines[0], |mono, wall| ClockReading { mono, wall });
    world.cluster.start(machine, &python(script), clocks(SECOND, 0)).unwrap();
    while let Some(at) = world.cluster.next_deadline(machine).filter(|at| *at < 6 * SECOND) {
        world.cluster.step(machine, clocks(at, 0), MachineInput::Time).unwrap();
    }
    let at = world.cluster.next_deadline(machine).unwrap();
    let outputs = world.cluster.step(machine, clocks(at, 77 * SECOND as i64), MachineInput::Time).unwrap();
    assert_eq!(outputs, [MachineOutput::Line("5.0 77.0".into()), MachineOutput::Ended(ProgramExit::Code(0))]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_wait_for_a_date_follows_a_jump_of_the_wall_clock() {
    let mut world = World::new(1, &["solo"]);
    let script = "import ctypes; ctypes.CDLL(None).clock_nanosleep(0, 1, (ctypes.c_long * 2)(60, 0), None)";
    let (machine, clocks) = (world.machines[0], |wall| ClockReading { mono: 0, wall });
    world.cluster.start(machine, &python(script), clocks(0)).unwrap();
    assert_eq!(world.cluster.next_deadline(machine), Some(60 * SECOND));
    world.cluster.step(machine, clocks(45 * SECOND as i64), MachineInput::Time).unwrap();
    assert_eq!(world.cluster.next_deadline(machine), Some(15 * SECOND));
}

#[test]
#[ignore = "needs tracing, python3"]
fn threads_signals_and_children_wait_in_virtual_time() {
    let script = "
import select, subprocess, threading
began = time.monotonic()
def show(what): print(what, round(time.monotonic() - began, 1))
thread = threading.Thread(target=time.sleep, args=[1])
thread.start(), thread.join(), show('joined')
threading.Event().wait(1), show('event')
select.select([os.pipe()[0]], [], [], 1), show('select')
signal.signal(signal.SIGALRM, lambda *_: show('alarm'))
signal.alarm(1), time.sleep(2), show('slept')
show(subprocess.run('sleep 1; echo child', shell=True, capture_output=True).stdout)
child = subprocess.Popen(['sleep', '50'])
time.sleep(1), child.kill(), show(child.wait())
while time.monotonic() < began + 7.1: pass
show('spun')";
    let expected =
        "joined 1.0\nevent 2.0\nselect 3.0\nalarm 4.0\nslept 5.0\nb'child\\n' 6.0\n-9 7.0\nspun 7.1\n";
    assert_eq!(output_of(script), expected);
}

#[test]
#[ignore = "needs tracing, python3"]
fn any_thread_can_end_its_process_or_execute_a_program() {
    let script = "
import threading
for action in lambda: os._exit(3), lambda: os.execvp('sh', ['sh', '-c', 'exit 4']):
    for is_first in True, False:
        if os.fork() == 0:
            tasks = [lambda: (time.sleep(1), action()), lambda: time.sleep(50)]
            threading.Thread(target=tasks[is_first]).start(), tasks[not is_first]()
        began = time.monotonic()
        print(os.wait()[1] >> 8, round(time.monotonic() - began))";
    assert_eq!(output_of(script), "3 1\n3 1\n4 1\n4 1\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn the_end_of_the_first_process_ends_the_machine_and_it_starts_again() {
    let mut world = World::new(1, &["solo"]);
    world.start(0, &bash("echo kept > file; sleep 99 & printf last >&2; exit 3"));
    let outputs: Vec<_> = world.history.drain(..).map(|it| it.2).collect();
    assert_eq!(
        outputs,
        [MachineOutput::ErrorLine("last".into()), MachineOutput::Ended(ProgramExit::Code(3))]
    );
    assert_eq!(world.cluster.next_deadline(world.machines[0]), None);
    world.start(0, &bash("cat file"));
    world.cluster.wipe(world.machines[0]).unwrap();
    world.start(0, &bash("ls | wc -l"));
    assert_eq!(world.printed(0), "kept\n0\n");
}

#[test]
#[ignore = "needs tracing"]
fn a_wrapper_with_many_children_starts_its_program_within_a_millisecond() {
    let mut world = World::new(1, &["solo"]);
    world.start(0, &bash("for n in {1..40}; do last=$(echo $n); done; exec echo $last"));
    world.run_for(SECOND / 1_000);
    assert_eq!(world.printed(0), "40\n");
}
