//! Runs small programs natively and as a machine. Both have to see the same.

use super::output_of;
use super::world::{SECOND, World};
use crate::python;
use fencepost_machine::{MachineInput, RoundTrips};
use std::process::Command;

fn native_output_of(script: &str) -> String {
    let command = python(script);
    let output = Command::new(command.program).args(command.arguments).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn both_print(script: &str, expected: &str) {
    assert_eq!(native_output_of(script), expected, "natively");
    assert_eq!(output_of(script), expected, "as a machine");
}

#[test]
#[ignore = "needs tracing, python3"]
fn all_views_of_the_interfaces_agree() {
    let script = "
import array, fcntl, struct
room, names = array.array('B', bytes(40_000)), {name for _, name in if_nameindex()}
size = struct.unpack('iP', fcntl.ioctl(socket(), 0x8912, struct.pack('iP', len(room), room.buffer_info()[0])))[0]
listed = {bytes(room[at:at + 16]).split(b'\\0')[0].decode().split(':')[0] for at in range(0, size, 40)}
column = lambda path, skip: {it.split()[0].split(':')[0] for it in open(path).readlines()[skip:]}
print('lo' in listed, listed <= names, column('/proc/net/dev', 2) == names, column('/proc/net/route', 1) <= names | {'*'})";
    both_print(script, "True True True True\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_machine_has_a_name_a_route_and_an_ordinary_user() {
    let script = "
print(getfqdn(), gethostbyaddr(gethostbyname(gethostname())), open('/etc/hostname').read().strip())
print(open('/proc/net/route').readlines()[1].split()[:2])
print(os.getuid() != 0, os.stat('.').st_uid == os.getuid(), open('/proc/self/status').read().count('CapEff:\\t' + '0' * 16))";
    assert_eq!(
        output_of(script),
        "solo ('solo', [], ['10.77.0.1']) solo\n['eth0', '00000000']\nTrue True 1\n"
    );
}

#[test]
#[ignore = "needs tracing, python3"]
fn tmp_takes_files_and_sockets() {
    let script = "
import tempfile
with tempfile.TemporaryDirectory(dir='/tmp') as folder:
    server, client = socket(AF_UNIX), socket(AF_UNIX)
    server.bind(folder + '/socket'), server.listen(), client.connect(folder + '/socket'), client.send(b'hi')
    open(folder + '/file', 'w')
    print(server.accept()[0].recv(2), sorted(os.listdir(folder)))";
    both_print(script, "b'hi' ['file', 'socket']\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_signalfd_wakes_every_wait_in_every_process() {
    let script = "
import ctypes, select, struct
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGUSR1})
def hears(how, before):
    bell, events = ctypes.CDLL(None).signalfd(-1, struct.pack('Q120x', 1 << signal.SIGUSR1 - 1), 0), select.epoll()
    events.register(bell, select.EPOLLIN), before()
    wait = {'epoll': lambda: events.poll(20), 'select': lambda: select.select([bell], [], [], 20)[0], 'read': lambda: 1}
    return len(wait[how]() and os.read(bell, 128))
for how in 'epoll', 'select', 'read':
    children = [os.fork() or os._exit(hears(how, int)) for _ in range(3)]
    time.sleep(0.2)
    for child in children: os.kill(child, signal.SIGUSR1)
    print(*(os.wait()[1] >> 8 for _ in children), hears(how, lambda: os.kill(os.getpid(), signal.SIGUSR1)))";
    both_print(script, &"128 128 128 128\n".repeat(3));
}

#[test]
#[ignore = "needs tracing, python3"]
fn an_accepted_socket_inherits_its_timers() {
    let script = "
listener = create_server(('127.0.0.1', 0))
options = (SOL_SOCKET, SO_KEEPALIVE), *((SOL_TCP, it) for it in (TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT, TCP_USER_TIMEOUT))
for value, option in enumerate(options, 1): listener.setsockopt(*option, value)
client, accepted = create_connection(listener.getsockname()), listener.accept()[0]
print(*(accepted.getsockopt(*it) for it in options), client.getsockopt(SOL_TCP, TCP_KEEPCNT) > 0)
try: client.setsockopt(SOL_TCP, TCP_KEEPIDLE, 0)
except OSError as error: print(error.strerror)";
    both_print(script, "1 2 3 4 5 True\nInvalid argument\n");
}

/// Prints how the connections to a silent peer end, in that order. They do so after 1, 3, 5 and 7 s, or not at all.
const SILENT_PEER: &str = "
import select
probing = {TCP_KEEPIDLE: 1, TCP_KEEPINTVL: 1, TCP_KEEPCNT: 2}
cases = {'plain': {}, 'idle': {TCP_USER_TIMEOUT: 800}, 'sends': {TCP_USER_TIMEOUT: 800}, 'probes': probing,
    'sends and probes': probing, 'both': {**probing, TCP_USER_TIMEOUT: 4500}, 'slow': {**probing, TCP_KEEPINTVL: 3}}
names = {create_connection(address): name for name in cases}
cut()
for own, name in names.items():
    for option, value in cases[name].items(): own.setsockopt(SOL_TCP, option, value)
    own.setsockopt(SOL_SOCKET, SO_KEEPALIVE, TCP_KEEPIDLE in cases[name])
    if 'sends' in name: own.send(b'x')
while ready := select.select(names, [], [], 5)[0]:
    try: ready[0].recv(1)
    except OSError as error: print(names.pop(ready[0]), error.strerror, ready[0].recv(1))";

#[test]
#[ignore = "needs tracing, python3"]
fn keep_alive_and_user_time_outs_end_the_same_connections() {
    let expected =
        ["sends", "probes", "both", "slow"].map(|it| format!("{it} Connection timed out b''\n")).concat();
    // A socket filter that drops every packet stands in for the partition.
    let native = "
import ctypes, struct
listener, peers, drop = create_server(('127.0.0.1', 0)), [], ctypes.c_uint64(6)
address = listener.getsockname()
def cut():
    peers.extend(listener.accept()[0] for _ in cases)
    for peer in peers: peer.setsockopt(SOL_SOCKET, 26, struct.pack('HP', 1, ctypes.addressof(drop)))";
    assert_eq!(native_output_of(&format!("{native}{SILENT_PEER}")), expected);
    for (round_trip, expected) in [(None, &*expected), (Some(fencepost_model::Span::from_millis(500)), "")] {
        let mut world = World::new(1, &["server", "client"]);
        world.start(0, &python("listener = create_server(('', 80)); input()"));
        world.start(1, &python(&format!("address, cut = ('server', 80), input{SILENT_PEER}")));
        world.run_for(SECOND / 10);
        let added = [(world.machines[0], round_trip)].into();
        world.cluster.set_round_trips(world.machines[1], RoundTrips { added, ..RoundTrips::default() });
        world.step(1, MachineInput::Line(String::new()));
        world.run_for(20 * SECOND);
        assert_eq!(world.printed(1), expected);
        let ends = world
            .history
            .iter()
            .filter(|it| matches!(it.2, fencepost_machine::MachineOutput::TimedOut { .. }));
        assert_eq!(Vec::from_iter(ends.map(|it| it.0 / SECOND)), [1, 3, 5, 7][..expected.lines().count()]);
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn time_passes_for_a_loop_around_a_timer_that_is_always_due() {
    let script = "
import ctypes, struct
c, end = ctypes.CDLL(None), time.monotonic() + 0.01
timer = c.timerfd_create(1, 0)
while time.monotonic() < end: c.timerfd_settime(timer, 1, struct.pack('4q', 0, 0, 0, 1), None), os.read(timer, 8)
print('over')";
    both_print(script, "over\n");
}

#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "needs tracing, python3"]
fn a_spin_on_a_variable_is_preempted_and_a_computation_is_not() {
    let script = "
import ctypes, threading
c, lock = ctypes.CDLL(None), ctypes.byref(ctypes.c_int())
c.pthread_spin_init(lock, 0), c.pthread_spin_lock(lock)
threading.Timer(0.005, c.pthread_spin_unlock, [lock]).start()
print(c.pthread_spin_lock(lock))";
    both_print(script, "0\n");
    assert_eq!(
        output_of("began = time.monotonic(); sum(range(10**8)); print(time.monotonic() - began)"),
        "0.0\n"
    );
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_connect_on_loopback_gives_its_result_later() {
    let script = "
import select
server, blocking = socket(), socket()
server.bind(('127.0.0.1', 0))
for _ in range(2):
    own = socket(type=SOCK_STREAM | SOCK_NONBLOCK)
    print(own.connect_ex(server.getsockname()), len(select.select([], [own], [], 20)[1]), own.getsockopt(SOL_SOCKET, SO_ERROR))
    print(blocking.connect_ex(server.getsockname())), server.listen()";
    both_print(script, "115 1 111\n111\n115 1 0\n0\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn the_status_of_a_process_can_be_read_until_it_is_gone() {
    let script = "
child = os.fork() or time.sleep(50)
early, late = (open(f'/proc/{child}/stat') for _ in range(2))
fields = early.read().split()
print(int(fields[0]) == child, int(fields[3]) == os.getpid(), len(fields))
os.kill(child, 9), os.wait()
try: late.read()
except OSError as error: print(error.strerror)";
    both_print(script, "True True 52\nNo such process\n");
}
