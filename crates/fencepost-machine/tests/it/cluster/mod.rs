//! Runs small programs as the machines of a cluster.

mod disk;
mod repeats;
mod world;

use crate::{bash, python};
use fencepost_machine::host::{ProgramExit, UncontrolledAction};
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
fn machines_talk_by_name_and_see_each_others_addresses() {
    let mut world = World::new(1, &["server", "one", "two"]);
    let server = "
listener = create_server(('', 80))
while True:
    peer, (host, _) = listener.accept()
    size = len(peer.makefile('rb').read())
    peer.sendall(f'{gethostname()} {peer.getsockname()} got {size} from {host}'.encode())
    peer.close()";
    let client = "
for line in sys.stdin:
    began = time.monotonic()
    server = create_connection(('server', 80))
    server.sendall(b'x' * int(line))
    server.shutdown(SHUT_WR)
    print(server.makefile().read(), server.getpeername(), round(time.monotonic() - began, 4))";
    for (machine, script) in [server, client, client].into_iter().enumerate() {
        world.start(machine, &python(script));
    }
    for (machine, size) in [(1, "5"), (2, "3000000")] {
        world.step(machine, MachineInput::Line(size.into()));
        world.run_for(SECOND);
    }
    assert_eq!(world.printed(1), "server ('10.77.0.1', 80) got 5 from 10.77.0.2 ('10.77.0.1', 80) 0.002\n");
    assert_eq!(
        world.printed(2),
        "server ('10.77.0.1', 80) got 3000000 from 10.77.0.3 ('10.77.0.1', 80) 0.002\n"
    );
}

#[test]
fn datagrams_reach_other_machines_and_show_their_sender() {
    let mut world = World::new(1, &["server", "client"]);
    let server = "
own = socket(type=SOCK_DGRAM)
own.bind(('server', 53))
while True:
    data, sender = own.recvfrom(99)
    own.sendto(data + repr(sender).encode(), sender)";
    let client = "
loose, connected = socket(type=SOCK_DGRAM), socket(type=SOCK_DGRAM)
loose.sendto(b'lost', ('server', 54)), loose.sendto(b'a', ('server', 53)), print(loose.recvfrom(99))
connected.connect(('server', 53)), connected.send(b'b'), print(connected.recv(99), connected.getsockname())
loose.sendto(b'c', ('elsewhere.test', 54))";
    world.start(0, &python(server));
    world.start(1, &python(client));
    world.run_for(SECOND);
    let expected = r#"(b"a('10.77.0.2', 32768)", ('10.77.0.1', 53))
b"b('10.77.0.2', 32769)" ('10.77.0.2', 32769)
"#;
    assert_eq!(world.printed(1), expected);
    let report = MachineOutput::Uncontrolled(UncontrolledAction::Refused("elsewhere.test".into(), 54));
    assert!(world.history.iter().any(|it| it.2 == report));
}

#[test]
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
fn a_closed_port_and_a_killed_peer_reset_the_connection() {
    let mut world = World::new(1, &["server", "client"]);
    world.start(0, &python("listener = create_server(('', 80)); peer = listener.accept(); time.sleep(99)"));
    let client = "
for port in 81, 80:
    try: create_connection(('server', port)).recv(1)
    except ConnectionResetError: print('reset', port)";
    world.start(1, &python(client));
    world.run_for(SECOND);
    assert_eq!(world.printed(1), "reset 81\n");
    world.kill(0);
    world.run_for(SECOND);
    assert_eq!(world.printed(1), "reset 81\nreset 80\n");
}

#[test]
fn a_machine_reaches_itself_and_nothing_outside() {
    let mut world = World::new(1, &["solo"]);
    let outside = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let (port, folder) = (outside.local_addr().unwrap().port(), tempfile::tempdir().unwrap());
    let script = format!(
        "
listener = create_server(('', 80))
for host in 'localhost', 'solo':
    create_connection((host, 80)).send(b'hi')
    print(listener.accept()[0].recv(2))
for host in '127.0.0.1', 'elsewhere.test':
    try: create_connection((host, {port}))
    except ConnectionRefusedError: print('refused')
for create in lambda path: open(path, 'w'), lambda path: socket(AF_UNIX).bind(path):
    try: create('{}/file')
    except OSError as error: print(error.strerror)
open('own', 'w'), open(os.environ['TMPDIR'] + '/temporary', 'w'), socket(AF_UNIX).bind('socket')
print(os.getcwd(), sorted(os.listdir()))",
        folder.path().display()
    );
    world.start(0, &python(&script));
    world.run_for(SECOND);
    let refused = "refused\nrefused\nRead-only file system\nRead-only file system\n";
    assert_eq!(
        world.printed(0),
        format!("b'hi'\nb'hi'\n{refused}/var/tmp/fencepost/solo ['own', 'socket']\n")
    );
    let report = MachineOutput::Uncontrolled(UncontrolledAction::Refused("elsewhere.test".into(), port));
    assert!(world.history.iter().any(|it| it.2 == report));
    outside.set_nonblocking(true).unwrap();
    assert!(outside.accept().is_err());
    assert_eq!(folder.path().read_dir().unwrap().count(), 0);
    let own = world.cluster.real_folder(world.machines[0]);
    assert!(own.join("own").exists());
    drop(world);
    assert!(!own.exists());
}

#[test]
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
fn a_flood_of_lines_is_cut_and_reported() {
    let mut world = World::new(1, &["solo"]);
    world.start(0, &bash("seq 100000"));
    assert_eq!(world.printed(0).lines().count(), 20_000);
    assert!(
        world.history.iter().any(|it| it.2 == MachineOutput::Uncontrolled(UncontrolledAction::LostOutput))
    );
}
