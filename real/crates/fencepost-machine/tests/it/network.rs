//! Tests the open network.

use crate::{bash, finish, output_of, printed, python, settle, start, tracer};
use fencepost_machine::host::UncontrolledAction;
use fencepost_model::Instant;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::os::unix::net::{UnixListener, UnixStream};

/// Checks with a name server on loopback that queries are answered, before a test resolves any name.
const QUERY: &str = r#"
query = b"\0\7\1\0\0\1\0\0\0\0\0\0\2db\4test\0\0\1\0\1"
for family, server in (AF_INET, "127.0.0.9"), (AF_INET6, "::1"):
    s = socket(family, SOCK_DGRAM); s.settimeout(1); s.sendto(query, (server, 53))
    reply, source = s.recvfrom(512)
    assert source[:2] == (server, 53) and reply[-4] == 127 and 64 <= reply[-3] < 128
"#;

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn connections_to_all_hosts_are_accepted_with_their_names() {
    let host = &mut *tracer();
    let script = r#"
a = create_connection(("db.test", 5432)); assert a.getpeername() == (inet_ntoa(reply[-4:]), 5432)
assert [it[0] for it in getaddrinfo("db.test", 1, type=SOCK_STREAM)] == [AF_INET]
b = socket(AF_INET6); b.setsockopt(IPPROTO_IPV6, IPV6_V6ONLY, 1); b.setblocking(False)
print([b.connect_ex(("::1", 80)) for _ in range(3)], b.getpeername()[:2])
socket(AF_INET, SOCK_DGRAM).connect(("127.0.0.1", 81))
if os.fork() == 0: create_connection(("127.0.0.2", 82)); os._exit(0)
os.wait(); print(a.recv(9))"#;
    let mut started = start(host, &python(&format!("{QUERY}{script}")));
    let mut accepted = host.accept(started.program);
    let dialled: Vec<_> = accepted.iter().map(|it| (it.host.as_str(), it.port)).collect();
    assert_eq!(dialled, [("db.test", 5432), ("::1", 80), ("127.0.0.2", 82)], "{}", printed(&mut started));
    accepted[0].client.write_all(b"hi").unwrap();
    assert_eq!(finish(host, &mut started), "[115, 0, 106] ('::1', 80)\nb'hi'\n");
    assert_eq!((host.now(), host.troubles(started.program)), (Instant::START, vec![]));
}

#[test]
#[ignore = "needs tracing, python3"]
fn copies_listen_on_the_same_port() {
    let host = &mut *tracer();
    let real = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = real.local_addr().unwrap().port();
    let script = format!(
        r#"
a = create_server(("0.0.0.0", {port}), reuse_port=True); b = create_server(("::", 80), family=AF_INET6)
create_server(("127.0.0.1", 81)).close(); c = create_server(("127.0.0.1", 0))
assert a.getsockname() == ("0.0.0.0", {port}) and b.getsockname()[:2] == ("::", 80)
for listener, to in (a, ("127.0.0.1", {port})), (b, ("::1", 80)), (c, c.getsockname()):
    create_connection(to); assert listener.accept()[0].getsockname()[1] == to[1]
c.close()
if os.fork(): a.close(); os.wait()
else: a.accept()[0].send(b"hi")"#
    );
    for mut started in [start(host, &python(&script)), start(host, &python(&script))] {
        let listeners = host.listeners(started.program);
        let ports: Vec<u16> = listeners.iter().map(|it| it.0).collect();
        assert_eq!(ports, [port, 80], "{}", printed(&mut started));
        let (mut client, mut answer) = (TcpStream::connect(listeners[0].1).unwrap(), String::new());
        finish(host, &mut started);
        client.read_to_string(&mut answer).unwrap();
        assert_eq!(answer, "hi");
        assert!(host.accept(started.program).is_empty() && host.listeners(started.program).is_empty());
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn datagrams_reach_only_own_sockets() {
    let real = UdpSocket::bind("127.0.0.1:0").unwrap();
    real.set_nonblocking(true).unwrap();
    let port = real.local_addr().unwrap().port();
    let script = format!(
        r#"
a, b = socket(AF_INET, SOCK_DGRAM), socket(AF_INET, SOCK_DGRAM); b.bind(("0.0.0.0", 99))
print(a.sendto(b"lost", ("127.0.0.1", {port})), a.sendto(b"no query", ("127.0.0.9", 53)))
a.sendmsg([b"o", b"wn"], [], 0, ("127.0.0.1", 99)); data, source = b.recvfrom(9); b.sendto(data, source)
print(a.recvfrom(9)); a.connect(("127.0.0.1", {port})); print(os.write(a.fileno(), b"lost"))"#
    );
    assert_eq!(output_of(&script), "4 8\n(b'own', ('127.0.0.1', 99))\n4\n");
    assert!(real.recv(&mut [0; 9]).is_err());
}

#[test]
#[ignore = "needs tracing, python3"]
fn unix_sockets_are_private() {
    let (host, folder) = (&mut *tracer(), tempfile::tempdir().unwrap());
    let real = folder.path().join("real");
    let _service = UnixListener::bind(&real).unwrap();
    let mut command = python(
        r#"
assert socket(AF_UNIX).connect_ex("real") == 111
os.unlink("real")
if os.path.exists("control"): os.unlink("control")
s = socket(AF_UNIX); s.bind("control"); os.chmod("control", 0o600); s.listen(); time.sleep(1)
c = socket(AF_UNIX); c.connect(os.path.abspath("control")); s.accept()
print(s.getsockname(), c.getpeername()); os.unlink("control")"#,
    );
    command.folder = Some(folder.path().into());
    for mut started in [start(host, &command), start(host, &command)] {
        assert_eq!(finish(host, &mut started), "control control\n");
        assert_eq!(host.troubles(started.program), [UncontrolledAction::UnixSocket("real".into())]);
    }
    assert!(UnixStream::connect(real).is_ok() && !folder.path().join("control").exists());
}

#[test]
#[ignore = "needs tracing, python3"]
fn sends_are_held_and_connections_refused() {
    let host = &mut *tracer();
    let script =
        "exec 3<>/dev/tcp/127.0.0.1/7 4<>/dev/tcp/127.0.0.1/8; echo hi >&3; ! : <>/dev/tcp/127.0.0.1/7";
    let mut started = host.start_open(&bash(script), 1).unwrap();
    host.places(started.program).hold_from = Some(1);
    settle(host);
    assert_eq!(host.held(started.program), Some((7, &b"hi\n"[..])));
    host.refuse(started.program, true).unwrap();
    host.release(started.program).unwrap();
    assert!(finish(host, &mut started).contains("refused"));
    assert_eq!(host.accept(started.program).len(), 2);
}
