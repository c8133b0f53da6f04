//! Applies the first cure that `fencepost try` names for each cause, and checks that the finding is gone.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{CommandOutput, ROOT};
use crate::try_program::jobs::{ADD, job, service, try_with, unwrapped};
use crate::try_program::locks::LOCK;
use fencepost_report::program::causes::Cause;
use fencepost_report::program::facts::{Situation, Store};

/// `charge KEY` calls the outside, and `fenced N` writes `n` only if it still has the value that was read.
const HELPERS: &str = r#"
charge() {
    exec 4<>/dev/tcp/pay.test/80
    printf "POST /charges HTTP/1.0\r\n${1:+Idempotency-Key: $1\r\n}Content-Length: 0\r\n\r\n" >&4; read -r <&4
}
fenced() { [ "$(ask "EVAL \"if (redis.call('get', KEYS[1]) or '0') == '$1' then return redis.call('incr', KEYS[1]) end return 0\" 1 n")" != :0 ]; }
"#;

fn run(work: &str, options: &str) -> CommandOutput {
    let project = job(&format!("{LOCK}{HELPERS}{}", work.replace("ADD", ADD)));
    project.write(
        "check.sh",
        format!(r#"{}[ "$(ask 'GET a')" = "$(ask 'GET b')" ]"#, crate::try_program::jobs::ASK),
    );
    let mut command = project.command(&format!("try --server model --faults {options}"));
    if work.contains("INCR b") {
        command.args(["--after", "bash check.sh"]);
    }
    let second = if work.contains("[ $1 ]") { "// bash job.sh second" } else { "" };
    unwrapped(command.args(["--", "bash", "job.sh"]).args(second.split_whitespace()))
}

fn cures(name: &str, faults: &str, broken: &str, cure: &str, cured: &str) {
    run(broken, faults).expect(1, &[name, &format!("Cure {cure}")]);
    let text = run(cured, faults).expect(0, &["Tried"]);
    assert!(!text.contains(name), "{text}");
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn locks_that_miss_the_work() {
    let locked = "acquire; ADD; release";
    cures("no-lock:n", "none", "ADD", "Let Redis decide in one step: a command such as INCR", "ask 'INCR n'");
    let own_key = r#"ask "SET lock:$me 1 NX EX 9"; ADD; ask "DEL lock:$me""#;
    cures("wrong-key:n", "none", own_key, "Name the lock after the data", locked);
    let early = r#"n=$(ask "GET n"); acquire; ask "SET n $((n + 1))"; release"#;
    cures("read-before-lock:n", "none", early, "Take the lock first, and read afterwards", locked);
    let late = r#"acquire; n=$(ask "GET n"); release; ask "SET n $((n + 1))""#;
    cures("release-before-commit:n", "none", late, "Release the lock after the last write", locked);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn locks_that_let_two_in() {
    let locked = "acquire; ADD; release";
    let two_steps = r#"until [ $(ask "EXISTS lock") = :0 ]; do sleep 0.5; done; ask "SET lock $me EX 9"; ADD; ask "DEL lock""#;
    cures("lock-not-atomic:n", "none", two_steps, "Take the lock in one step", locked);
    let twice = r#"acquire; n=$(ask "GET n"); release; acquire; ask "SET n $((n + 1))"; release"#;
    cures("not-covered:n", "none", twice, "Hold one lock from the first read", locked);
    let slow = |step| {
        format!(
            r#"acquire; n=$(ask "GET n"); for _ in 1 2; do sleep 0.6; {step}; done; ask "SET n $((n + 1))"; release"#
        )
    };
    run(&slow("true"), "none").expect(1, &["lease-too-short:n", "Cure Renew the lease during the work"]);
    // A delay that outlasts the lease still breaks this lock.
    let renewed = run(&slow("renew"), "none").expect(1, &["Safe up to a pause of"]);
    assert!(!renewed.contains("lease-too-short"), "{renewed}");
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn leases_that_end() {
    let (locked, cure) = ("acquire; ADD; release", "Let Redis refuse the late write");
    let fenced = r#"acquire; n=$(ask "GET n"); sleep 0.01; fenced $n || exit 1; release"#;
    cures("lease-ran-out:n", "pause", locked, cure, fenced);
    cures("lock-lost:n", "clock", locked, cure, fenced);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn faults_between_two_steps() {
    let pay = |key| {
        format!(r#"acquire; [ $(ask "GET paid") = 1 ] || {{ charge {key}; ask "SET paid 1"; }}; release"#)
    };
    cures("not-idempotent:POST", "kill", &pay(""), "Send an idempotency key", &pay("order-7"));
    let forever = r#"until [ $(ask "SETNX lock $me") = :1 ]; do sleep 0.5; done; ask "INCR n"; release"#;
    cures(
        "stuck-lock:lock",
        "kill",
        forever,
        "Take the lock and set its expiry",
        "acquire; ask 'INCR n'; release",
    );
    let in_script =
        |first, second| format!(r#"ask "EVAL \"redis.call({first}) redis.call({second})\" 2 a b""#);
    let counter = r#"[ $(ask "INCR a") = :1 ] && ask "EXPIRE a 60"; true"#;
    cures(
        "no-expiry:a",
        "kill",
        counter,
        "Write the key and set its expiry",
        &in_script("'incr', 'a'", "'expire', 'a', 60"),
    );
    let both = in_script("'incr', 'a'", "'incr', 'b'") + " # INCR b";
    cures(
        "no-overlap:check",
        "kill",
        "ask 'INCR a'; ask 'INCR b'",
        "Do all writes in one transaction",
        &both,
    );
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_request_that_is_left_half_done() {
    let run = |handler| {
        try_with(&service(handler), &["--server", "model", "--faults", "kill", "--request", "POST /"])
    };
    let two_steps = "if ask('SADD seen 7') == '1': ask('INCR credits')";
    run(two_steps)
        .expect(1, &["half-done:credits", "Cure Do both writes in one transaction or script", ":kill:retry"]);
    let script = r#"ask("""EVAL "if redis.call('sadd', 'seen', 7) == 1 then redis.call('incr', 'credits') end return 1" 2 seen credits""")"#;
    run(script).expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, python3"]
fn waits_that_never_end() {
    let both = |first, second| {
        let take = |key| format!(r#"until [ $(ask "SETNX {key} $me") = :1 ]; do sleep 3; done"#);
        format!(r#"{}; {}; ask "INCR n"; ask "DEL a b""#, take(first), take(second))
    };

    let either = format!("if [ $1 ]; then {}; else {}; fi", both("b", "a"), both("a", "b"));
    cures("deadlock:hang", "none", &either, "Take locks and update rows in one fixed order", &both("a", "b"));
    let pool = |give_back: &str| {
        let work = format!(
            r#"free = 1
while sql("select pg_try_advisory_lock(1)") == "f":
    free -= 1
    {give_back}
    time.sleep(0.1 if free else 1e6)
sql("update total set n = n + 1"); sql("select pg_advisory_unlock(1)")"#
        );
        crate::try_program::tables::try_orders("create table total as select 0 as n", &work)
    };
    pool("pass").expect(1, &["endless-wait:hang", "Cure Give back what a refused try has taken"]);
    pool("free += 1").expect(0, &["Tried"]);
}

/// The other causes have their broken program and its cured twin next to the tests of errors, locks and workers. Each
/// test quotes the cure that its twin applies.
#[test]
fn each_cause_has_a_test() {
    let source =
        |name| std::fs::read_to_string(format!("{ROOT}/tests/programs/try_program/{name}.rs")).unwrap();
    let sources =
        ["cures", "errors", "locks", "promises", "workers", "applications/deployment"].map(source).concat();
    let in_redis = Situation { store: Store::Redis, ..Situation::default() };
    let is_tested = |cause: Cause, name: &str| {
        let cures = [in_redis, Situation { has_workers: true, ..in_redis }].map(|it| cause.cure(&it));
        let is_quoted = |cure: &String| cure.get(..20).is_some_and(|start| sources.contains(start));
        sources.contains(&format!("\"{name}")) && cures.iter().any(is_quoted)
    };
    assert_eq!(Vec::from_iter(Cause::ALL.iter().filter(|it| !is_tested(it.0, it.1)).map(|it| it.1)), [""; 0]);
}
