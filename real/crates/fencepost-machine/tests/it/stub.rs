//! The calls that a process answers itself.

use crate::{finish, output_of, printed, python, settle, start, tracer};
use fencepost_model::{Instant, Span};

/// Each stop is a voluntary switch of context, which the kernel counts.
#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "needs tracing, python3"]
fn clock_readings_and_calls_for_unchanged_files_hardly_stop() {
    let script = r#"
import resource
def stops(call):
    before = resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw
    for _ in range(2000): call()
    return resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw - before
calls = time.monotonic, time.time, lambda: os.stat(sys.executable), lambda: os.path.exists('/missing'), os.times
print([stops(it) < 200 for it in calls])"#;
    assert_eq!(output_of(script), "[True, True, True, True, False]\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn all_functions_show_the_same_time() {
    let script = r#"
import ctypes
libc, value, zone, seconds = ctypes.CDLL(None), (ctypes.c_long * 2)(), ctypes.c_long(7), ctypes.c_long()
time.sleep(1.5); print(libc.gettimeofday(value, ctypes.byref(zone)), value[:], zone.value, libc.gettimeofday(None, None))
print(libc.time(None), libc.time(ctypes.byref(seconds)), seconds.value, time.time_ns(), time.monotonic_ns())"#;
    let expected =
        "0 [1800000001, 501000] 0 0\n1800000001 1800000001 1800000001 1800000001501000003 1001501000003\n";
    assert_eq!(output_of(script), expected);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_process_that_wakes_without_a_stop_sees_the_new_time() {
    let script = r#"
start, (near, far) = time.monotonic(), os.pipe()
if not os.fork(): os.read(near, 1); print(round(time.monotonic() - start)); os._exit(0)
time.sleep(900); os.write(far, b'x'); os.wait()"#;
    assert_eq!(output_of(script), "900\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_step_of_the_clock_reaches_a_process_in_an_untraced_call() {
    let script = "signal.signal(signal.SIGTERM, lambda *_: print(round(time.time() - start)))
start = time.time()
while True: signal.pause()";
    let host = &mut *tracer();
    let mut started = start(host, &python(script));
    host.step_clock(started.program, 5_000_000_000);
    host.terminate(started.program);
    settle(host);
    host.step_all_clocks(2_000_000_000);
    host.terminate(started.program);
    settle(host);
    assert_eq!(printed(&mut started), "5\n7\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_busy_wait_ends_on_time_and_its_readings_are_fast_again() {
    let script = r#"
import resource
end = time.monotonic() + 30
while time.monotonic() < end: pass
time.sleep(1); before = resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw
for _ in range(2000): time.time()
print(resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw - before < 200)"#;
    let host = &mut *tracer();
    let mut started = start(host, &python(script));
    let is_fast = finish(host, &mut started) == "True\n";
    assert_eq!(is_fast, cfg!(target_arch = "x86_64"));
    assert!((Span::from_secs(31)..Span::from_millis(31_100)).contains(&host.now().since(Instant::START)));
}
