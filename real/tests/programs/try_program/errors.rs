//! An error or a kill may explain work that is missing. It explains no wrong work, and no loss behind a usual answer.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{CommandOutput, TempProject};
use crate::try_program::jobs::{job, service, try_with};

const ERRORS: [&str; 6] = ["--server", "model", "--faults", "error", "--request", "POST /"];

/// A service in which `read KEY` gives a number, or `None` after an error.
fn reading(handler: &str) -> TempProject {
    service(&format!("read = lambda key: int(n) if (n := ask('GET ' + key)).isdigit() else None\n{handler}"))
}

fn try_errors(handler: &str) -> CommandOutput {
    let seed = ["--before", "redis-cli MSET price 7 cached 7"];
    try_with(&reading(handler), &[&ERRORS[..], &seed].concat())
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_failed_read_is_no_empty_answer() {
    let add = |price: &str| {
        format!(
            "price = {price}\nif price is None: self.status = 503\nelse: ask(f'INCRBY total {{price + 1}}')"
        )
    };
    let words = [
        "error-ignored:total",
        "total is 9 instead of 16",
        "<- and goes on",
        "Cure Stop or try again after this error",
    ];
    try_errors(&add("read('price') or 0")).expect(1, &words);
    for price in ["read('price')", "read('price') or read('price')", "read('cached') or read('price')"] {
        try_errors(&add(price)).expect(0, &["error repl"]);
    }
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_copy_that_ignores_an_error_also_works_before_and_after_the_other() {
    let locked = |work: &str| {
        reading(&format!(
            "import time\nwhile ask('SET lock 1 NX EX 9') != 'OK': time.sleep(0.1)\n{work}\nask('DEL lock')"
        ))
    };
    let options = [&ERRORS[..], &["--before", "redis-cli SET price 7"]].concat();
    let cases = [
        (locked("if not read('seen'): ask('INCR seen')"), ":error:last", "seen is 2 instead of 1"),
        (reading("ask(f\"SETNX total {read('price') or 0}\")"), ":error:first", "total is 0 instead of 7"),
        // In an overlap, the other copy takes this claim first.
        (
            reading(
                "price = read('price') or 0\nif ask('SET sent 1 NX EX 9999') == 'OK': ask(f'SETNX total {price}')",
            ),
            ":error:first",
            "total is 0 instead of 7",
        ),
    ];
    for (project, ending, damage) in cases {
        let text = try_with(&project, &options).expect(1, &["error-ignored:", damage]);
        let name = text.split(' ').find(|word| word.ends_with(ending)).expect(&text);
        try_with(&project, &[&options[..], &["--replay", name]].concat()).expect(1, &[damage]);
    }
    try_with(&locked("if read('seen') == 0: ask('INCR seen')"), &options).expect(0, &["error repl"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn work_that_is_due_again_after_an_expiry_is_no_repeat() {
    let project = service("ask('INCR calls')\nif ask('SET sent 1 NX EX 600') == 'OK': ask('INCR mails')");
    try_with(&project, &[&ERRORS[..], &["-v", "--log", "log.json"]].concat()).expect(0, &["error repl"]);
    assert!(project.read("log.json").contains("\"First\""), "no run has a retry");
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn the_search_sends_an_error_that_clients_do_not_retry() {
    let project = job("ask 'INCR n'");
    for (options, code) in [(["--faults", "error"], "BUSY"), (["--fault", "w1:1:error"], "READONLY")] {
        try_with(&project, &[&["--server", "model", "-v", "--log", "log.json"], &options[..]].concat())
            .expect(0, &[]);
        assert!(project.read("log.json").contains(code), "{code}");
    }
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_job_must_not_write_what_a_failed_read_has_left() {
    let run = |on_error: &str| {
        let work = format!(
            r#"until [ "$(ask "SET lock 1 NX EX 9")" = +OK ]; do sleep 1; done; ask "GET other"
n=$(ask "GET n"); [[ $n = -* ]] && {on_error}; ask "SET n $((n + 1))"; ask "DEL lock""#
        );
        try_with(&job(&work), &["--server", "model", "--faults", "error", "--before", "redis-cli SET n 5"])
    };
    run("n=0").expect(1, &["error-ignored:n"]);
    run(r#"{ ask "SET failed 1"; ask "DEL lock"; exit; }"#).expect(0, &["error repl"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_failed_write_is_missed_although_the_later_ones_are_made() {
    let plan = |on_error: &str| {
        format!(
            "if read('planned') == 0:\n    made = [ask(f'SADD doses {{day}}').isdigit() for day in (1, 2)]\n    \
             if not all(made): {on_error}\n    if self.status == 200: ask('SET planned 1')"
        )
    };
    let run =
        |on_error| try_with(&reading(&plan(on_error)), &[&ERRORS[..], &["--role", "planned=noise"]].concat());
    run("pass").expect(1, &["half-done:doses"]);
    run("self.status = 503").expect(0, &["error repl"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_lost_write_counts_although_its_value_is_masked() {
    let reset = service("import os\nif ask('DEL token') == '1': ask(f'SET password {os.urandom(8).hex()}')");
    let options = [
        "--server",
        "model",
        "--faults",
        "kill",
        "--request",
        "POST /",
        "--before",
        "redis-cli MSET token 1 password old",
    ];
    try_with(&reset, &options).expect(1, &["half-done:password"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_lost_write_counts_although_its_key_is_written() {
    let run = |handler: &str, requests: &[&str]| {
        let requests = requests.iter().flat_map(|it| ["--request", *it]);
        try_with(
            &service(handler),
            &Vec::from_iter(["--server", "model", "--faults", "kill"].into_iter().chain(requests)),
        )
    };
    // The second write is to the key of the first, or the other request writes its key too.
    for (key, requests) in [("wallet", &["POST / -d 1"][..]), ("total", &["POST / -d 1", "POST / -d 2"])] {
        let two_steps =
            format!("if ask(f'HSETNX wallet {{self.body}} 1') == '1': ask('HINCRBY {key} sum 5')");
        run(&two_steps, requests).expect(1, &[&format!("half-done:{key}")]);
        let resumed =
            format!("ask(f'HSETNX wallet {{self.body}} 1'); ask(f'HSETNX {key} sum{{self.body}} 5')");
        run(&resumed, requests).expect(0, &["killed cop"]);
    }
}
