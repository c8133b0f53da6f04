//! Tests that ordinary clients run under `fencepost try` with their own configuration.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{CommandOutput, TempProject};
use crate::try_program::jobs::unwrapped;
use crate::try_program::stores::PYTHON;
use crate::try_program::tables::CLIENT;

fn try_python(script: &str) -> CommandOutput {
    let project = TempProject::new();
    project.write("job.py", script);
    unwrapped(project.command("try --no-fault --").args([&PYTHON, "-S", "job.py"]))
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_command_may_be_sent_in_two_writes() {
    for setting in ["", "redis.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 0)"] {
        let script = format!(
            r#"import socket
redis = socket.create_connection(("cache.test", 6379), timeout=5)
{setting}
for _ in range(20):
    redis.send(b"INCR "); redis.send(b"n\r\n")
    assert redis.recv(20).startswith(b":")"#
        );
        try_python(&script).expect(0, &["they change n"]);
    }
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_statement_is_cancelled_on_any_port() {
    let client = CLIENT.replace("5432", "6543").replace(
        "        if kind == b\"D\"",
        "        if kind == b\"K\": sys.key = body\n        if kind == b\"D\"",
    );
    let script = r#"
import threading
cancel = lambda: socket.create_connection(("db.test", 6543)).sendall(struct.pack(">II", 16, 80877102) + sys.key)
threading.Timer(0.1, cancel).start()
assert sql("select 1 from pg_sleep(5)") is None
sql("create table if not exists done ()")"#;
    try_python(&(client + script)).expect(0, &["PostgreSQL behind port 6543"]);
}

fn try_psql(url: &str, last_line: &str) -> CommandOutput {
    let project = TempProject::new();
    project.write("sql.sh", format!("psql -Xq '{url}' -c \"$1\" || exit\n{last_line}"));
    let mut command = project.command("try --no-fault --before");
    command.arg("sh sql.sh 'create table total as select 0 n'");
    unwrapped(command.args(["--", "sh", "sql.sh", "update total set n = n + 1"]))
}

#[test]
#[ignore = "needs tracing, postgres"]
fn a_client_of_postgresql_may_insist_on_a_certificate_and_a_password() {
    for options in ["sslmode=verify-full", "channel_binding=require"] {
        try_psql(&format!("postgresql://app:made-up@db.test/shop?{options}"), "")
            .expect(0, &["they change total"]);
    }
    try_psql(
        "postgresql://app:other@db.test/shop?sslmode=require&channel_binding=require",
        "echo its own fault; exit 1",
    )
    .expect(254, &["its own fault"]);
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_client_without_a_password_is_not_blamed_for_an_idle_connection() {
    let script = CLIENT.replace(
        "    value = None\n",
        "    value = None\n    if not kind and answers.peek(9)[8]: sys.exit('no password')\n",
    );
    try_python(&(script + "sys.exit('its own fault')")).expect(254, &["its own fault"]);
}
