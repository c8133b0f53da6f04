//! Tests that nothing leaves a run of `fencepost try`. The outside is played by servers on loopback.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{BINARY, CommandOutput, TempProject, succeed};
use crate::try_program::jobs::{ADD, ASK, LOCK, job, unwrapped};
use std::io::{Read, Write};
use std::net::{TcpListener, UdpSocket};
use std::os::unix::net::{UnixDatagram, UnixListener};
use std::process::Command;

/// Denies `unshare`, `personality` and `pidfd_getfd`, as Docker's default profile does, and executes a command.
const LIKE_A_CONTAINER: &str = r#"
import ctypes, os, struct, sys
rules = [(0x20, 0, 0, 0), (0x15, 3, 0, 272), (0x15, 2, 0, 135), (0x15, 1, 0, 438), (6, 0, 0, 0x7FFF0000), (6, 0, 0, 0x50001)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
prctl = ctypes.CDLL(None).prctl
assert prctl(38, 1, 0, 0, 0) == 0 and prctl(22, 2, struct.pack("HP", len(rules), ctypes.addressof(code))) == 0
os.execv(sys.argv[1], sys.argv[1:])
"#;

/// Tries every way to the port in `$1` and to the sockets in its folder, while it has listeners of its own.
const REACH: &str = r#"
import os, sys
from socket import *
port = int(sys.argv[1])
own = [create_server(("127.0.0.1", port), reuse_port=True), socket(AF_UNIX)]
own[1].bind(f"\0own{os.getpid()}"); own[1].listen()
for reach in [
    lambda: create_connection(("127.0.0.2", port)).sendall(b"POST /charge HTTP/1.1\r\n\r\n"),
    lambda: socket().sendto(b"x", MSG_FASTOPEN, ("127.0.0.2", port)),
    lambda: socket(AF_INET, SOCK_STREAM, 262).connect(("127.0.0.2", port)),
    lambda: socket(AF_INET, SOCK_DGRAM).sendto(b"x", ("127.0.0.2", port)),
    lambda: socket(AF_INET, SOCK_DGRAM).sendmsg([b"x"], [], 0, ("127.0.0.2", port)),
    lambda: [s := socket(AF_INET, SOCK_DGRAM), s.connect(("127.0.0.2", port)), os.write(s.fileno(), b"x")],
    lambda: socket(AF_INET, SOCK_RAW, IPPROTO_UDP).sendto(bytes([0, 9, *port.to_bytes(2, "big"), 0, 8, 0, 0]), ("127.0.0.2", 0)),
    lambda: socket(AF_UNIX).connect("db.sock"),
    lambda: socket(AF_UNIX, SOCK_DGRAM).sendto(b"x", "log.sock"),
]:
    if os.fork() == 0:
        try: reach()
        finally: os._exit(0)
    os.wait()
"#;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Machine {
    /// The machine as it is.
    Plain,
    /// The user `nobody`, if the tests run as root.
    OrdinaryUser,
    /// A container without namespaces.
    Container,
    /// Such a container, whose root lacks `CAP_SYS_ADMIN`. It lists the shared memory that is left at the end.
    WithoutAdmin,
    /// A container that denies `ptrace` too.
    WithoutTracing,
}

const WITH_NAMESPACES: [Machine; 2] = [Machine::Plain, Machine::OrdinaryUser];

fn try_on(machine: Machine, project: &TempProject, options: &str) -> CommandOutput {
    let mut command = Command::new("env");
    match machine {
        Machine::OrdinaryUser if succeed(Command::new("id").arg("-u")).trim() == "0" => {
            std::fs::copy(BINARY, project.path("fencepost")).unwrap();
            succeed(Command::new("chown").args(["-R", "65534:65534"]).arg(project.path("")));
            command.args("setpriv --reuid=65534 --regid=65534 --clear-groups ./fencepost".split(' '))
        }
        Machine::Container => command.args(["python3", "-S", "-c", LIKE_A_CONTAINER, BINARY]),
        Machine::WithoutAdmin => {
            let list =
                r#""$@"; code=$?; echo "segments: $(tail -n +2 /proc/sysvipc/shm | wc -l)"; exit $code"#;
            let (namespace, user) = match succeed(Command::new("id").arg("-u")).trim() {
                "0" => ("--ipc", "setpriv --bounding-set=-sys_admin"),
                _ => ("-ci", "env"),
            };
            command.args(["unshare", namespace, "sh", "-c", list, "sh"]).args(user.split(' '));
            command.args(["python3", "-S", "-c", LIKE_A_CONTAINER, BINARY])
        }
        Machine::WithoutTracing => {
            command.args(["python3", "-S", "-c", &LIKE_A_CONTAINER.replace("438", "101"), BINARY])
        }
        _ => command.arg(BINARY),
    };
    command.arg("try").args(shlex::split(options).unwrap()).args(["--", "bash", "job.sh"]);
    unwrapped(command.current_dir(project.path("")).stdin(std::process::Stdio::null()))
}

/// A job with a lock, and servers that are no part of its test.
struct Outside {
    project: TempProject,
    tcp: TcpListener,
    udp: UdpSocket,
    unix: (UnixListener, UnixDatagram),
}

impl Outside {
    fn new() -> Outside {
        let tcp = TcpListener::bind("127.0.0.2:0").unwrap();
        let address = tcp.local_addr().unwrap();
        let (project, udp) = (TempProject::new(), UdpSocket::bind(address).unwrap());
        let work = format!("{LOCK}; python3 -S reach.py {}; ask 'INCR n'; ask 'DEL lock'", address.port());
        project.write("job.sh", format!("{}{work}", ASK.replace("cache.test", "127.0.0.1")));
        project.write("reach.py", REACH);
        let unix = UnixListener::bind(project.path("db.sock")).unwrap();
        let log = UnixDatagram::bind(project.path("log.sock")).unwrap();
        for result in [
            tcp.set_nonblocking(true),
            udp.set_nonblocking(true),
            unix.set_nonblocking(true),
            log.set_nonblocking(true),
        ] {
            result.unwrap();
        }
        Outside { project, tcp, udp, unix: (unix, log) }
    }

    /// Whether each of the four servers was reached.
    fn reached(&self) -> [bool; 4] {
        let (tcp, unix) = (self.tcp.accept().is_ok(), self.unix.0.accept().is_ok());
        [tcp, self.udp.recv(&mut [0]).is_ok(), unix, self.unix.1.recv(&mut [0]).is_ok()]
    }
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn no_socket_leads_outside_and_each_attempt_is_listed() {
    for machine in [Machine::Plain, Machine::OrdinaryUser, Machine::Container] {
        for search in ["--no-fault", "--pause w1:1:1s"] {
            let outside = Outside::new();
            let address = outside.tcp.local_addr().unwrap();
            let listed =
                format!("Outside {address}, {address} (UDP), db.sock (Unix socket), log.sock (Unix socket)");
            try_on(machine, &outside.project, search)
                .expect(2, &[&listed, "Unix socket db.sock, and was refused"]);
            assert_eq!(outside.reached(), [false; 4], "{machine:?} {search}");
        }
    }
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_machine_that_forbids_tracing_is_told_what_allows_it() {
    try_on(Machine::WithoutTracing, &job(ADD), "").expect(254, &["--cap-add SYS_PTRACE", "--real-time"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn real_time_is_sealed_too_or_asks_first() {
    let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let run = |machine, options: &str| {
        let outside = Outside::new();
        let script = outside.project.read("job.sh").replace("6379", &port.to_string());
        outside.project.write("job.sh", script + "; echo >>ledger");
        let output =
            try_on(machine, &outside.project, &format!("--real-time --no-fault --redis {port} {options}"));
        (output, outside.reached(), outside.project.path("ledger").exists())
    };
    for machine in WITH_NAMESPACES {
        let (output, reached, has_written) = run(machine, "");
        output.expect(0, &["w1 takes lock"]);
        assert_eq!((reached, has_written), ([false; 4], false), "{machine:?}");
    }
    let (output, reached, has_written) = run(Machine::Container, "");
    output.expect(
        254,
        &["reach every server in its configuration and change your files", "--allow network,files"],
    );
    assert_eq!((reached, has_written), ([false; 4], false));
    let (output, reached, has_written) = run(Machine::Container, "--allow network,files");
    output.expect(0, &["w1 takes lock"]);
    assert_eq!((reached, has_written), ([true; 4], true));
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn each_run_starts_with_the_prepared_files_and_leaves_none() {
    let changes = "mkdir out; mv old/a out/; rm -r old; mkdir old; echo 1 >>ledger; chmod 600 ledger";
    let checks = r#"[ -e token ] && [ -e old/a ] && [ ! -e out ] && [ "$(cat ledger)" = 0 ] || exit 1"#;
    for machine in WITH_NAMESPACES {
        let project = job(&format!(r#"[ "$(ask 'INCR n')" = :1 ] || exit 0; {checks}; {changes}"#));
        project.write("old/a", "");
        project.write("ledger", "0\n");
        let options = "--before 'touch token' --after 'test -e out/a' --faults clock --ignore-file '*'";
        try_on(machine, &project, options)
            .expect(0, &["Files ledger, old, old/a, out, out/a, token: changed"]);
        assert_eq!(project.read("ledger"), "0\n");
        assert_eq!(["old/a", "out", "token"].map(|name| project.path(name).exists()), [true, false, false]);
    }
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn without_private_files_a_change_needs_consent() {
    let project = job(r#"ask 'INCR n'; echo >"$(mktemp)"; echo 1 >>ledger; rm other"#);
    project.write("other", "");
    try_on(Machine::Container, &project, "--no-fault")
        .expect(254, &["wants to change ledger, other,", "--allow files"]);
    assert_eq!(["ledger", "other"].map(|name| project.path(name).exists()), [false, true]);
    project.write("job.sh", format!("{ASK}{ADD}; echo 1 >>ledger"));
    try_on(Machine::Container, &project, "--faults clock --allow files").expect(1, &["no-lock:n"]);
    assert!(project.read("ledger").starts_with("1\n1\n"));
}

/// A job whose statements make PostgreSQL and MariaDB write in the project: to one old file, and to new ones.
fn exporting_job() -> TempProject {
    let project = job(r#"
psql -Xqh db.test -U app postgres -c "COPY (SELECT 1) TO '$PWD/out/old'" -c "SELECT lo_export(1, '$PWD/out/object')" \
    -c "COPY (SELECT 1) TO PROGRAM 'cat >$PWD/out/piped'" || exit
mariadb --no-defaults -h db.test -e "SELECT 1 INTO OUTFILE '$PWD/out/rows$(ask 'INCR n' | tr -d :)'""#);
    project.write("before.sh", "psql -Xqh db.test -U app postgres -c 'SELECT lo_create(1)'");
    project.write("out/old", "original");
    succeed(Command::new("chmod").args(["-R", "a+rwX"]).arg(project.path("")));
    project
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd, python3"]
fn servers_change_no_file_of_the_user() {
    let check = |machine, options, code, parts: &[&str]| {
        let project = exporting_job();
        try_on(machine, &project, &format!("--before 'sh before.sh' {options}")).expect(code, parts);
        assert_eq!(project.read("out/old"), "original", "{machine:?}");
        assert_eq!(std::fs::read_dir(project.path("out")).unwrap().count(), 1, "{machine:?}");
    };
    let listed = "Files out/object, out/old, out/piped, out/rows1, out/rows2: changed";
    check(Machine::Plain, "--no-fault", 2, &[listed, "lets a server write the file out/object,"]);
    // `INTO OUTFILE` refuses a file that an earlier run has left.
    check(Machine::OrdinaryUser, "--no-fault --ignore-file 'out/*'", 0, &[listed]);
    check(Machine::Container, "--no-fault", 254, &["wants to change out/", "--allow files"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn redis_saves_over_no_file_of_the_user() {
    for machine in WITH_NAMESPACES {
        let project = job(r#"ask "CONFIG SET dir $PWD/out"; ask 'INCR n'; [ "$(ask SAVE)" = +OK ]"#);
        project.write("out/dump.rdb", "original");
        try_on(machine, &project, "--no-fault --ignore-file 'out/*'").expect(0, &["they change n"]);
        assert_eq!(project.read("out/dump.rdb"), "original", "{machine:?}");
        assert_eq!(std::fs::read_dir(project.path("out")).unwrap().count(), 1, "{machine:?}");
    }
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, python3"]
fn postgresql_starts_in_a_container_and_leaves_no_shared_memory() {
    let project = job("psql -Xqh db.test -U app postgres -c 'SELECT count(*) FROM pg_class' && ask 'INCR n'");
    try_on(Machine::WithoutAdmin, &project, "--no-fault").expect(0, &["PostgreSQL behind", "segments: 0"]);
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, python3"]
fn a_server_reads_the_files_that_the_preparation_has_written() {
    let project = job(r#"psql -Xqh db.test -U app postgres -c "COPY seen FROM '$PWD/rows'""#);
    project
        .write("before.sh", "echo 1 >rows; psql -Xqh db.test -U app postgres -c 'CREATE TABLE seen (n int)'");
    succeed(Command::new("chmod").arg("755").arg(project.path("")));
    try_on(Machine::Plain, &project, "--no-fault --before 'sh before.sh'").expect(0, &["they change seen"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_file_that_copies_share_makes_the_result_unclear() {
    for (script, shared) in [
        ("ask 'INCR n'; echo $(($(cat count) + 1)) >count", Some("count")),
        ("exec 4<>shop.sqlite; ask 'INCR n'", Some("shop.sqlite")),
        ("exec 4>>job.lock; flock 4; ask 'INCR n'", Some("job.lock")),
        ("echo $$ >job.pid; ask 'INCR n'; echo done >>job.log; echo >\"upload-$SRANDOM\"", None),
    ] {
        let output = try_on(Machine::Plain, &job(script), "--no-fault");
        match shared {
            Some(file) => output.expect(2, &[&format!("the copies share the file {file},")]),
            None => output.expect(0, &["Files job.log, job.pid, upload-"]),
        };
    }
    try_on(Machine::Plain, &job("exec 4<>a.db; ask 'INCR n'"), "--no-fault --ignore-file '*.db'")
        .expect(0, &["a.db"]);
}

#[test]
#[expect(clippy::disallowed_methods, reason = "a real server, outside any run")]
#[ignore = "needs tracing, redis-server, postgres, python3"]
fn a_database_of_the_user_is_the_only_one_that_is_reached() {
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = server.local_addr().unwrap();
    let (sender, start_ups) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        for mut client in server.incoming().flatten() {
            let mut bytes = [0; 99];
            let length = client.read(&mut bytes).unwrap();
            sender.send(bytes[..length].to_vec()).unwrap();
            crate::support::sleep_millis(300);
            client.write_all(b"Z\0\0\0\x05I").unwrap();
            // A query of the catalogue may follow.
            while client.read(&mut [0; 999]).is_ok_and(|length| length > 0) {
                client.write_all(b"Z\0\0\0\x05I").unwrap();
            }
        }
    });
    let log_in =
        r"exec 4<>/dev/tcp/db.test/5432; printf '\0\0\0\x16\0\3\0\0database\0app\0\0' >&4; head -c1 <&4";
    let project = job(&format!(
        r#"{LOCK}; [ "$(ask 'INCR n')" != :1 ] || [ "$({log_in})" = Z ] || exit 1; ask 'DEL lock'"#
    ));
    let options = format!("--no-fault --postgres 5432=postgres://{address}/my%20test");
    try_on(Machine::Plain, &project, &options).expect(0, &["w2 takes lock"]);
    let start_ups: Vec<_> = start_ups.try_iter().collect();
    assert!(
        !start_ups.is_empty() && start_ups.iter().all(|it| it.ends_with(b"\0\x03\0\0database\0my test\0\0"))
    );
}
