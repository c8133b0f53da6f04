//! Tests signals, clocks, and the start and end of programs.

use crate::{bash, finish, output_of, printed, python, settle, start, tracer};
use fencepost_machine::host::{ProgramExit, Woken};
use fencepost_model::StopFlag;
use std::path::Path;

#[test]
#[ignore = "needs tracing, python3"]
fn a_wait_after_a_signal_handler_has_its_own_deadline() {
    let script = r#"
import _thread
def expire(*_): raise TimeoutError
signal.signal(signal.SIGALRM, expire); lock = _thread.allocate_lock(); lock.acquire()
for wait in time.sleep, lambda seconds: lock.acquire(timeout=seconds):
    start = time.monotonic(); signal.setitimer(signal.ITIMER_REAL, 0.2)
    try: wait(8)
    except TimeoutError: wait(0.1)
    print(round(time.monotonic() - start, 2))"#;
    assert_eq!(output_of(script), "0.3\n0.3\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_terminated_program_runs_its_handler() {
    let host = &mut *tracer();
    let script = "signal.signal(15, lambda *_: (time.sleep(2), print('bye'), sys.exit())); time.sleep(99)";
    let mut started = start(host, &python(script));
    host.terminate(started.program);
    host.restrict_to(Woken::Servers);
    assert_eq!(finish(host, &mut started), "bye\n");
    assert_eq!(host.now().0, 2_000_000_000);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_forgotten_program_leaves_nothing_behind() {
    let host = &mut *tracer();
    let script = "s = create_server(('', 80)); signal.alarm(9); os.fork(); os.write(1, b'%d ' % os.getpid()); s.accept()";
    let mut started = start(host, &python(script));
    let processes = printed(&mut started);
    for _ in 0..2 {
        host.forget(started.program).unwrap();
    }
    for process in processes.split_whitespace() {
        assert!(!Path::new(&format!("/proc/{process}/fd/1")).exists());
    }
    assert_eq!(host.exit_of(started.program), Some(ProgramExit::Signal(9)));
    assert_eq!((host.next_deadline(started.program), host.listeners(started.program)), (None, vec![]));
    let unstarted = host.start_open(&bash("sleep 1"), 1).unwrap();
    host.forget(unstarted.program).unwrap();
    settle(host);
}

#[test]
#[ignore = "needs tracing, python3"]
fn the_machine_selects_clock_and_random_numbers() {
    let host = &mut *tracer();
    let [first, other, again] = [1, 2, 1].map(|machine| {
        let mut started = host.start_open(&python("print(time.time(), os.urandom(8))"), machine).unwrap();
        finish(host, &mut started)
    });
    assert!(first == again && first != other);
}

#[test]
#[ignore = "needs tracing, python3"]
fn all_clocks_step_including_those_of_later_servers() {
    let host = &mut *tracer();
    let mut early = start(host, &bash("sleep 0.1; date +%s"));
    host.step_all_clocks(5_000_000_000);
    let mut server = host.start_server(&bash("date +%s"), 1, &[]).unwrap();
    host.restrict_to(Woken::Only(early.program));
    assert_eq!([finish(host, &mut server), finish(host, &mut early)], ["1800000005\n"; 2]);
    assert_eq!(host.wall_at_start(), 1_800_000_005_000_000_000);
}

#[test]
#[ignore = "needs tracing, python3"]
fn the_stop_flag_interrupts_a_busy_program() {
    let (host, stop) = (&mut *tracer(), StopFlag::new());
    host.stop_on(stop.clone());
    host.start_open(&bash("while :; do :; done"), 1).unwrap();
    let error = host.settle(&mut || _ = stop.raise()).unwrap_err();
    assert_eq!(error.kind(), std::io::ErrorKind::Interrupted);
}

#[test]
#[ignore = "needs tracing, python3"]
fn polling_threads_let_time_pass_cheaply() {
    let script = r#"
import _thread
def poll(pause):
    global turns
    while True: pause(); turns += 1
turns = 0
for pause in os.sched_yield, lambda: time.sleep(2e-5): _thread.start_new_thread(poll, (pause,))
time.sleep(2); print(turns < 20000, flush=True); os._exit(0)"#;
    assert_eq!(output_of(script), "True\n");
}

/// Java 25 does this in some starts, while it loads a class.
#[test]
#[ignore = "needs tracing, python3"]
fn a_server_may_yield_until_a_sleeping_thread_wakes() {
    let script = r#"
import _thread
woken = []
_thread.start_new_thread(lambda: woken.append(time.sleep(0.01)), ())
while not woken: os.sched_yield()
print("ready")"#;
    let host = &mut *tracer();
    let mut server = host.start_server(&python(script), 1, &[]).unwrap();
    assert_eq!(finish(host, &mut server), "ready\n");
}
