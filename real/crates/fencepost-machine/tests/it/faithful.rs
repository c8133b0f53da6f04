//! Runs scripts natively and traced, and compares what they print.

use crate::{finish, output_of, python, start, tracer};
use std::process::Command;

/// `waits` prints a call's result or error, and whether it took at least 30 ms.
const PRELUDE: &str = r#"
import _thread, ctypes, errno, select, struct
libc = ctypes.CDLL(None, use_errno=True); MS = 1000000
def c(result): return errno.errorcode[ctypes.get_errno()] if result == -1 else result
def longs(*values): return (ctypes.c_long * len(values))(*values)
def outcome(call):
    try: return call()
    except OSError as error: return errno.errorcode[error.errno]
def waits(call):
    start = time.monotonic(); print(outcome(call), time.monotonic() - start > 0.025)
"#;

/// Asserts that the script prints `expected` both natively and traced. Returns the virtual milliseconds.
fn both_print(script: &str, expected: &str) -> u64 {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let mut command = python(&format!("{PRELUDE}{script}"));
    let mut native = Command::new(&command.program);
    let native = native.args(&command.arguments).env("PYTHONUNBUFFERED", "1").current_dir(&folders[0]);
    let native = native.output().unwrap();
    assert_eq!(String::from_utf8_lossy(&[native.stdout, native.stderr].concat()), expected, "natively");
    command.folder = Some(folders[1].path().into());
    let host = &mut *tracer();
    let mut started = start(host, &command);
    assert_eq!(finish(host, &mut started), expected, "traced");
    host.now().0 / 1_000_000
}

#[test]
#[ignore = "needs tracing, python3"]
fn ignored_signals_do_not_disturb_a_wait() {
    let script = r#"
signal.signal(signal.SIGALRM, signal.SIG_IGN); signal.setitimer(signal.ITIMER_REAL, 0.007, 0.007)
poller, events, time_left = select.epoll(), longs(0, 0), longs(0, 30000)
waits(lambda: c(libc.epoll_wait(poller.fileno(), events, 1, 30)))
waits(lambda: c(libc.poll(None, 0, 30)))
waits(lambda: c(libc.nanosleep(longs(0, 30 * MS), None)))
waits(lambda: c(libc.sigtimedwait(longs(*[0] * 16), None, longs(0, 30 * MS))))
waits(lambda: (c(libc.select(0, None, None, None, time_left)), time_left[:]))"#;
    assert_eq!(both_print(script, "0 True\n0 True\n0 True\nEAGAIN True\n(0, [0, 0]) True\n"), 150);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_handler_ends_a_sleep_and_restarts_a_receive() {
    let script = r#"
near, far = socketpair(); far.setblocking(False); signal.set_wakeup_fd(far.fileno())
signal.signal(signal.SIGALRM, lambda *_: None); signal.siginterrupt(signal.SIGALRM, False)
signal.setitimer(signal.ITIMER_REAL, 0.03); print(c(libc.recv(near.fileno(), longs(0), 1, 0)))
signal.setitimer(signal.ITIMER_REAL, 0.03, 0.03); left = longs(0, 0)
print(c(libc.nanosleep(longs(900, 0), left)), 800 < left[0] < 900); signal.alarm(0)"#;
    assert_eq!(both_print(script, "1\nEINTR True\n"), 60);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_stopped_process_waits_until_it_is_continued() {
    let script = r#"
child = os.fork()
if not child:
    os.kill(os.getpid(), signal.SIGSTOP); print('continued'); time.sleep(0.03); os._exit(3)
print(os.WIFSTOPPED(os.waitpid(child, os.WUNTRACED)[1])); time.sleep(0.03)
print('continuing'); os.kill(child, signal.SIGCONT); print(os.waitpid(child, 0)[1] >> 8)"#;
    assert_eq!(both_print(script, "True\ncontinuing\ncontinued\n3\n"), 60);
}

#[test]
#[ignore = "needs tracing, python3"]
fn bad_arguments_get_the_errors_of_the_kernel() {
    let script = r#"
print(c(libc.nanosleep(longs(0, 2000 * MS), None)), c(libc.nanosleep(longs(-1, 0), None)), c(libc.nanosleep(8, None)))
print(c(libc.getitimer(0, 8)), c(libc.timerfd_settime(1, 0, longs(0, 0, 1, 0), None)))
s = socket(); print([c(libc.setsockopt(it, SOL_SOCKET, SO_RCVTIMEO, longs(0, MS), 16)) for it in (1, 99, s.fileno())])"#;
    both_print(script, "EINVAL EINVAL EFAULT\nEFAULT EINVAL\n['ENOTSOCK', 'EBADF', 'EDOM']\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn sockets_time_out_in_every_call() {
    let script = r#"
timeout = struct.pack('ll', 0, 40000); server = create_server(('127.0.0.1', 0))
server.setsockopt(SOL_SOCKET, SO_RCVTIMEO, timeout); waits(server.accept)
client = create_connection(server.getsockname()); accepted = server.accept()[0]; copy = os.dup(accepted.fileno())
print(accepted.getsockopt(SOL_SOCKET, SO_RCVTIMEO, 16) == timeout)
waits(lambda: os.read(copy, 1)); waits(lambda: accepted.recv(1))
if not os.fork(): waits(lambda: os.readv(copy, [bytearray(1)])); os._exit(0)
os.wait(); near, far = socketpair(); near.setsockopt(SOL_SOCKET, SO_SNDTIMEO, timeout)
waits(lambda: 0 < near.send(bytes(8 * MS)) < 8 * MS); waits(lambda: os.write(near.fileno(), bytes(MS)))"#;
    let expected = "EAGAIN True\nTrue\nEAGAIN True\nEAGAIN True\nEAGAIN True\nTrue True\nEAGAIN True\n";
    assert_eq!(both_print(script, expected), 240);
}

#[test]
#[ignore = "needs tracing, python3"]
fn signal_timers_fire_and_can_be_read() {
    let script = r#"
signal.setitimer(signal.ITIMER_REAL, 900, 7); left, every = signal.getitimer(signal.ITIMER_REAL)
print(800 < left <= 900, every, signal.setitimer(signal.ITIMER_REAL, 0)[1], signal.alarm(0))
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM]); timer, setting = ctypes.c_void_p(), longs(0, 0, 0, 0)
libc.timer_create(time.CLOCK_REALTIME, None, ctypes.byref(timer))
libc.timer_settime(timer, 0, longs(0, 10 * MS, 0, 10 * MS), None); time.sleep(0.045)
print(signal.sigwaitinfo([signal.SIGALRM]).si_code, libc.timer_getoverrun(timer) >= 3)
libc.timer_gettime(timer, setting); print(setting[:3], c(libc.timer_delete(timer)), c(libc.timer_gettime(timer, setting)))
done = _thread.allocate_lock(); done.acquire()
notify = ctypes.CFUNCTYPE(None, ctypes.c_long)(lambda value: (print(value), done.release()))
SIGEV_THREAD = 2; event = longs(77, SIGEV_THREAD << 32, ctypes.cast(notify, ctypes.c_void_p).value, *[0] * 5)
libc.timer_create(time.CLOCK_MONOTONIC, event, ctypes.byref(timer))
libc.timer_settime(timer, 1, longs(0, 0, *divmod(time.monotonic_ns() + 30 * MS, 1000 * MS)), None); done.acquire()"#;
    assert_eq!(both_print(script, "True 7.0 7.0 0\n-2 True\n[0, 10000000, 0] 0 EINVAL\n77\n"), 75);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_timer_file_survives_dup_and_forgets_expirations_when_set() {
    let script = r#"
start = time.monotonic(); first = libc.timerfd_create(time.CLOCK_MONOTONIC, 0)
libc.timerfd_settime(first, 0, longs(0, 10 * MS, 0, 30 * MS), None)
timer, setting = os.dup(first), longs(0, 0, 0, 0); os.close(first)
print(len(os.read(timer, 8)), time.monotonic() - start > 0.025); time.sleep(0.015)
libc.timerfd_settime(timer, 0, longs(7, 0, 900, 0), setting); print(setting[:2], select.select([timer], [], [], 0)[0])
libc.timerfd_gettime(timer, setting); print(setting[0], 800 < setting[2] <= 900)"#;
    assert_eq!(both_print(script, "8 True\n[0, 10000000] []\n7 True\n"), 45);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_priority_inheriting_mutex_times_out_by_the_wall_clock() {
    let script = r#"
attributes, mutex, done = longs(0), longs(*[0] * 8), _thread.allocate_lock(); done.acquire()
libc.pthread_mutexattr_setprotocol(attributes, 1); libc.pthread_mutex_init(mutex, attributes); libc.pthread_mutex_lock(mutex)
def lock(): return errno.errorcode[libc.pthread_mutex_timedlock(mutex, longs(*divmod(time.time_ns() + 30 * MS, 1000 * MS)))]
_thread.start_new_thread(lambda: (waits(lock), done.release()), ()); done.acquire()"#;
    assert_eq!(both_print(script, "ETIMEDOUT True\n"), 30);
}

#[test]
#[ignore = "needs tracing, python3"]
fn files_age_by_the_clock_of_the_program() {
    let script = r#"
def is_since(path, start): return start - 0.02 < os.stat(path).st_mtime <= time.time()
start = time.time(); os.mkdir('folder'); file = open('folder/file', 'wb', 0); open('other', 'w').close(); time.sleep(0.05)
print([is_since(it, start) for it in ('folder', 'folder/file', 'other')], is_since('other', time.time()))
start = time.time(); file.write(b'x'); os.utime('other'); print([is_since(it, start) for it in ('folder', 'folder/file', 'other')])
os.rename('other', 'folder/other'); print(is_since('folder', start), os.fstat(file.fileno()).st_ctime > start - 0.02)
for stamp in 5, time.time_ns() - MS, time.time_ns() + 10**15:
    os.utime('folder', ns=(7, stamp)); print(os.stat('folder').st_mtime_ns == stamp, os.stat('folder').st_atime_ns)
status = longs(*[0] * 32); libc.statx(-100, b'folder/file', 0, 0x7ff, status)
print(status[14] * 1000 * MS + status[15] == os.stat('folder/file').st_mtime_ns, os.stat(os.__file__).st_mtime_ns)"#;
    let source = python("print(os.stat(os.__file__).st_mtime_ns)");
    let source = Command::new(source.program).args(source.arguments).output().unwrap().stdout;
    let ages = "[True, True, True] False\n[False, True, True]\nTrue True\nTrue 7\nTrue 7\nTrue 7\nTrue ";
    both_print(script, &format!("{ages}{}", String::from_utf8_lossy(&source)));
}

#[test]
#[ignore = "needs tracing, python3"]
fn all_clocks_advance_together() {
    let script = r#"
def uptime(): info = longs(*[0] * 16); libc.sysinfo(info); return info[0]
start = os.times().elapsed; time.sleep(0.05); print(os.times().elapsed - start > 0.035)
def boot(): return time.clock_gettime(time.CLOCK_BOOTTIME)
print(boot() - 1 <= uptime() <= boot() + 1)"#;
    both_print(script, "True\nTrue\n");
    let script = "start = os.times().elapsed; time.sleep(900); print(round(os.times().elapsed - start))";
    assert_eq!(crate::output_of(script), "900\n");
}

#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "needs tracing, python3"]
fn the_time_stamp_counter_follows_the_clock() {
    let counter = r#"
import ctypes, mmap
def function(code):
    page = mmap.mmap(-1, 4096, prot=7); page.write(bytes.fromhex(code + '48c1e220 4809d0 c3')); pages.append(page)
    return ctypes.CFUNCTYPE(ctypes.c_uint64)(ctypes.addressof(ctypes.c_char.from_buffer(page)))
pages = []; rdtsc, rdtscp = function('0f31'), function('0f01f9')
def during(seconds): start = rdtsc(); time.sleep(seconds); return rdtscp() - start
"#;
    both_print(&format!("{counter}print(rdtsc() < rdtscp(), during(0.03) > 10 * MS)"), "True True\n");
    assert_eq!(crate::output_of(&format!("{counter}print(round(during(900) / during(1)))")), "900\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_port_can_be_bound_twice_only_with_the_option_for_it() {
    let script = r#"
for shares in False, True:
    first = create_server(('127.0.0.1', 0), reuse_port=shares)
    print(outcome(lambda: create_server(first.getsockname(), reuse_port=shares).close()))"#;
    both_print(script, "EADDRINUSE\nNone\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_datagram_can_be_answered() {
    let script = r#"
def talk(family, server_name, client_name):
    server, client = socket(family, SOCK_DGRAM), socket(family, SOCK_DGRAM); server.bind(server_name)
    if client_name is not None: client.bind(client_name)
    client.sendto(b'ping', server.getsockname()); text, sender = server.recvfrom(9); server.sendto(b'pong', sender)
    reply, sender = client.recvfrom(9); return text, reply, family == AF_UNIX or sender == server.getsockname()
has_ipv6 = outcome(lambda: socket(AF_INET6, SOCK_DGRAM).bind(('::1', 0))) is None
inet, host = (AF_INET6, '::1') if has_ipv6 else (AF_INET, '127.0.0.1')
print({talk(AF_UNIX, 'server', 'client'), talk(AF_UNIX, '', ''), talk(inet, (host, 0), (host, 0)), talk(inet, (host, 0), None)})"#;
    both_print(script, "{(b'ping', b'pong', True)}\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_timer_fires_on_time_while_the_program_keeps_reading_the_clock() {
    let script = r#"
fired = []; signal.signal(signal.SIGALRM, lambda *_: fired.append(True)); signal.setitimer(signal.ITIMER_REAL, 0.001)
while not fired: time.monotonic()
print(fired)"#;
    assert_eq!(both_print(script, "[True]\n"), 1);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_loop_that_waits_for_the_clock_to_move_ends_soon() {
    let script =
        "start, turns = time.monotonic(), 0\nwhile time.monotonic() == start: turns += 1\nprint(turns < 200)";
    assert_eq!(output_of(script), "True\n");
}
