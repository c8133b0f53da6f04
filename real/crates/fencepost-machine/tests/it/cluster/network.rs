//! Connections and datagrams between machines.

use super::world::{SECOND, World};
use crate::python;
use fencepost_machine::host::UncontrolledAction;
use fencepost_machine::{ClockReading, MachineInput, MachineOutput};

#[test]
#[ignore = "needs tracing, python3"]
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
    assert_eq!(world.printed(1), "server ('10.77.0.1', 80) got 5 from 10.77.0.2 ('10.77.0.1', 80) 0.004\n");
    assert_eq!(
        world.printed(2),
        "server ('10.77.0.1', 80) got 3000000 from 10.77.0.3 ('10.77.0.1', 80) 0.004\n"
    );
}

#[test]
#[ignore = "needs tracing, python3"]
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
#[ignore = "needs tracing, python3"]
fn a_closed_port_refuses_and_a_killed_peer_resets() {
    let mut world = World::new(1, &["server", "client"]);
    world.start(0, &python("listener = create_server(('', 80)); peer = listener.accept(); time.sleep(99)"));
    let client = "
for port, timeout in (81, None), (81, 5), (80, 5):
    try: create_connection(('server', port), timeout).recv(1)
    except ConnectionRefusedError: print('refused', port)
    except ConnectionResetError: print('reset', port)";
    world.start(1, &python(client));
    world.run_for(SECOND);
    assert_eq!(world.printed(1), "refused 81\nrefused 81\n");
    world.kill(0);
    world.run_for(SECOND);
    assert_eq!(world.printed(1), "refused 81\nrefused 81\nreset 80\n");
}

#[test]
#[ignore = "needs tracing, python3"]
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
#[ignore = "needs tracing, python3"]
fn a_connect_waits_for_the_answer_through_signals_or_times_out() {
    let mut world = World::new(1, &["client", "silent"]);
    let script = "
import errno, struct
def show(what): print(what, round(time.monotonic() - began))
began = time.monotonic()
try: create_connection(('silent', 80), 2)
except TimeoutError: show('timed out')
limited = socket()
limited.setsockopt(SOL_SOCKET, SO_SNDTIMEO, struct.pack('ll', 1, 0))
show(errno.errorcode[limited.connect_ex(('silent', 80))])
signal.signal(signal.SIGALRM, lambda *_: None), signal.alarm(1)
create_connection(('silent', 80)).send(b'hi'), show('connected')";
    let (machine, clocks) = (world.machines[0], |mono| ClockReading { mono, wall: 0 });
    let mut outputs = world.cluster.start(machine, &python(script), clocks(0)).unwrap();
    while let Some(at) = world.cluster.next_deadline(machine).filter(|at| *at < 9 * SECOND) {
        outputs.extend(world.cluster.step(machine, clocks(at), MachineInput::Time).unwrap());
    }
    let Some(&MachineOutput::Connect { stream, .. }) = outputs.last() else { panic!("{outputs:?}") };
    let answer = MachineInput::Data { stream, bytes: Vec::new() };
    outputs.extend(world.cluster.step(machine, clocks(9 * SECOND), answer).unwrap());
    let seen = outputs.into_iter().filter_map(|output| match output {
        MachineOutput::Line(line) | MachineOutput::ErrorLine(line) => Some(line),
        MachineOutput::Data { bytes, .. } => String::from_utf8(bytes).ok(),
        _ => None,
    });
    assert_eq!(seen.collect::<Vec<_>>(), ["timed out 2", "EINPROGRESS 3", "hi", "connected 9"]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_connect_without_an_answer_ends_after_131_seconds() {
    let mut world = World::new(1, &["client", "silent"]);
    let script = "print(os.strerror(socket().connect_ex(('silent', 80))))";
    let (machine, clocks) = (world.machines[0], |mono| ClockReading { mono, wall: 0 });
    world.cluster.start(machine, &python(script), clocks(0)).unwrap();
    assert_eq!(world.cluster.next_deadline(machine), Some(131 * SECOND));
    let outputs = world.cluster.step(machine, clocks(131 * SECOND), MachineInput::Time).unwrap();
    assert!(outputs.contains(&MachineOutput::Line("Connection timed out".into())), "{outputs:?}");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_machine_has_only_its_own_interfaces() {
    let mut world = World::new(1, &["other", "own"]);
    let script = "
from ctypes import *
class Entry(Structure): pass
Entry._fields_ = [('next', POINTER(Entry)), ('name', c_char_p), ('flags', c_uint), ('address', POINTER(c_ubyte))]
entry = POINTER(Entry)()
CDLL(None).getifaddrs(byref(entry))
while entry:
    address = entry[0].address
    if address and address[0] == AF_INET: print(entry[0].name.decode(), *address[4:8])
    entry = entry[0].next";
    world.start(1, &python(script));
    assert_eq!(world.printed(1), "lo 127 0 0 1\neth0 10 77 0 2\n");
}

#[test]
#[ignore = "needs tracing, python3"]
fn only_a_socket_with_keep_alive_probes_its_silent_peer() {
    let mut world = World::new(1, &["server", "client"]);
    let client = "
plain, probing = create_connection(('server', 80)), create_connection(('server', 80))
probing.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1), probing.setsockopt(SOL_TCP, TCP_KEEPIDLE, 15)
input()";
    world.start(
        0,
        &python(
            "own = create_server(('', 80)); one, other = own.accept(), own.accept(); print(other[0].recv(1))",
        ),
    );
    world.start(1, &python(client));
    world.run_for(50 * SECOND);
    let probes = world.history.iter().filter(|it| it.1 == 1 && matches!(it.2, MachineOutput::Data { .. }));
    assert_eq!(probes.map(|it| it.0 / SECOND).collect::<Vec<_>>(), [15, 30, 45]);
    assert_eq!(world.printed(0), "");
}
