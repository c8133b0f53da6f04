//! Tests `fencepost try --store` with a small store that has a protocol of its own.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::CommandOutput;
use crate::try_program::jobs::{ADD, job, unwrapped};
use std::process::Command;
use std::sync::LazyLock;

/// Keeps values in memory, and measures their leases with the monotonic clock.
const STORE: &str = r#"
import _socket, _thread, time
values, listener = {}, _socket.socket()
listener.bind(("", 7000))
listener.listen()

def serve(client):
    while words := client.recv(99).split():
        verb, key, value, lease = (words + [b"0", b"inf"][len(words) - 2:])[:4]
        old, end = values.get(key, (b"0", 0))
        old = old if end > time.monotonic() else b"0"
        if verb == b"put" or verb == b"add" and old == b"0":
            values[key] = value, time.monotonic() + float(lease)
        if verb == b"drop" and old == value:
            del values[key]
        client.send(old + b"\n")

while True:
    _thread.start_new_thread(serve, (_socket.socket(fileno=listener._accept()[0]),))
"#;
const CLIENT: &str = r#"exec 4<>/dev/tcp/store.test/7000; store() { echo "$*" >&4; read -r old <&4; }"#;
/// The interpreter itself. A wrapper, such as that of pyenv, would take longer than the rest of a run.
pub static PYTHON: LazyLock<String> = LazyLock::new(|| {
    let output = CommandOutput::of(Command::new("python3").args(["-c", "import sys; print(sys.executable)"]));
    output.stdout.trim().to_owned()
});
const COUNT: &str = "store get n; store put n $((old + 1))";

fn try_store(script: &str, options: &[&str]) -> CommandOutput {
    let project = job(&format!("{CLIENT}\n{script}"));
    project.write("store.py", STORE);
    project.write("before.sh", format!("{CLIENT}\nstore put n 10"));
    project.write("after.sh", format!("{CLIENT}\nstore get n; echo n is $old; [ $old = 12 ]"));
    let mut command = project.command("try");
    command.args(["--store", &format!("exec {} -S store.py", *PYTHON), "--server", "model"]).args(options);
    unwrapped(command.args(["--", "bash", "job.sh"]))
}

/// Work under a lock that is given up at once if it is taken. An empty `lease` never ends.
fn locked(lease: &str, work: &str) -> String {
    format!("me=$SRANDOM; store add lock $me {lease}; [ $old = 0 ] || exit 0; {work}; store drop lock $me")
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_lease_in_a_store_ends_in_virtual_time() {
    try_store(&locked("100", ADD), &["--faults", "pause", "--lease", "2m"])
        .expect(1, &["your store behind port 7000", "lease-ran-out:n", "Safe up to a pause of 9"]);
    try_store(&locked("100", "ask 'INCR n'"), &["--faults", "kill"]).expect(0, &["killed copies"]);
    try_store(&locked("", "ask 'INCR n'"), &["--faults", "kill"])
        .expect(1, &["nobody can get the lock in the store"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn data_in_a_store_are_prepared_for_each_run_and_judged_by_the_check() {
    let options = ["--faults", "term", "--before", "bash before.sh", "--after", "bash after.sh"];
    try_store(COUNT, &options).expect(1, &["your check failed: n is 11", "Needs no fault"]);
    let waits = "until store add lock 1; [ $old = 0 ]; do sleep 1; done";
    try_store(&format!("{waits}; {COUNT}; store drop lock 1"), &options).expect(0, &["orders"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn what_cannot_be_seen_in_a_store_is_never_ok() {
    try_store(COUNT, &[]).expect(2, &["no work was seen", "`--after COMMAND`"]);
    try_store(&format!("{COUNT}; ask 'INCR visits'"), &["--no-fault"]).expect(2, &["`put n` depends on"]);
    let work = locked("1", "ask 'INCR n'");
    try_store(&work, &["--store", "exit 3"]).expect(254, &["`--store` ended with code 3 before it listened"]);
    let with_file = |file: &str| {
        let store = format!("echo >>{file}; sed s/7000/7001/ store.py | {} -S", *PYTHON);
        try_store(&work, &["--no-fault", "--allow", "files", "--store", &store])
    };
    with_file("data").expect(2, &["changes data, which outlasts the run"]);
    with_file("$TMPDIR/data").expect(0, &["port 7001"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_worker_is_killed_between_its_claim_in_a_store_and_its_work() {
    let worker = |take: &str, finish: &str| {
        let script =
            format!("while :; do if {take}; then sleep 2; echo charged; {finish}; fi; sleep 50; done");
        try_store(&script, &["--faults", "kill", "--before", "bash before.sh", "--effect", "charged"])
    };
    worker("store drop n 10; [ $old = 10 ]", ":").expect(1, &["job-lost:after-kill"]);
    let text =
        worker("store get n; [ $old = 10 ] && store add lease 1 30 && [ $old = 0 ]", "store drop n 10")
            .expect(1, &["not-idempotent"]);
    assert!(!text.contains("job-lost"), "{text}");
}
