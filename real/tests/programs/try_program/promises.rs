//! What a client was told has to be true once all faults and leases are over, and it has asked again.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::CommandOutput;
use crate::try_program::jobs::{job, service, try_with};
use crate::try_program::tables::CLIENT;

const PAY: &str = "urllib.request.urlopen(urllib.request.Request('http://pay.test/charges', b'{}', {'Idempotency-Key': 'order-7'}))";

fn try_service(handler: &str, seed: &str, options: &str) -> CommandOutput {
    let seed = format!("redis-cli MSET {seed}");
    let options = ["--request", "POST /", "--before", &seed].into_iter().chain(options.split(' '));
    try_with(&service(&handler.replace("PAY", PAY)), &Vec::from_iter(options))
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_refused_request_may_count_itself_but_not_keep_a_part_of_its_work() {
    let buy = |after: &str| {
        let swap = r#"f"EVAL \"if redis.call('get', KEYS[1]) == '{n}' then return redis.call('decr', KEYS[1]) end return -1\" 1 stock""#;
        let handler = format!("n = ask('GET stock')\nif ask({swap}) == '-1': self.status = 409\n{after}");
        try_service(&handler, "stock 5", "--faults none")
    };
    buy("ask('INCR requests')").expect(0, &[]);
    buy("ask(f'RPUSH audit {self.status}')").expect(0, &[]);
    buy("ask(f\"SET requests {int(ask('GET requests')) + 1}\")").expect(1, &["no-lock:requests"]);
    let sell_last = |refund: &str| {
        let handler = format!(
            "if ask('GET sold') != '0': self.status = 409\nelse:\n    ask('DECR credit')\n    \
             if ask('SET sold 1 NX') != 'OK': self.status = 409{refund}"
        );
        try_service(&handler, "credit 9", "--faults none")
    };
    sell_last("").expect(1, &["has left part of its work", "credit"]);
    sell_last("; ask('INCR credit')").expect(0, &[]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_counter_for_each_minute_may_be_spread_over_other_minutes() {
    let limited = |count: &str| {
        let key = "import time\nkey = f'calls:{int(time.time() // 60)}'";
        try_service(&format!("{key}\n{count}\nask('DECR stock')"), "stock 5", "--faults pause")
    };
    limited("ask(f'SET {key} 0 NX EX 60')\nask(f'INCR {key}')\nask(f'EXPIRE {key} 60')").expect(0, &[]);
    limited("ask(f\"SET {key} {int(ask('GET ' + key)) + 1} EX 60\")").expect(1, &["no-lock:calls"]);
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_claim_in_a_table_has_to_end() {
    let ship = |free: &str, options: &str| {
        let claim = format!("update orders set state = 'busy', since = now() where {free} returning 1");
        let project = service(&format!(
            "from client import sql\nif sql({claim:?}):\n    {PAY}\n    sql(\"update orders set state = 'paid'\")\nelse: self.status = 409"
        ));
        project.write("client.py", CLIENT);
        let table = "create table orders as select 'new' as state, now() as since";
        project.write("schema.py", format!("{CLIENT}sql({table:?})"));
        let usual = ["--request", "POST /", "--before", "python3 schema.py", "--faults", "kill"];
        try_with(&project, &Vec::from_iter(usual.into_iter().chain(options.split_whitespace())))
    };
    ship("state = 'new'", "").expect(1, &["stuck-claim:orders", "Cure Give the claim an expiry"]);
    ship("state = 'new'", "--accept stuck-claim").expect(0, &["stuck-claim:orders"]);
    ship("state = 'new' or state = 'busy' and since < now() - interval '5 minutes'", "")
        .expect(0, &["killed cop"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn work_that_is_marked_as_done_has_to_be_done() {
    let run =
        |handler: &str, options: &str| try_service(handler, "stock 5", &format!("--faults kill{options}"));
    run("if ask('SET paid 1 NX') == 'OK': PAY", "")
        .expect(1, &["half-done:", "never sent", "Cure Make the call first"]);
    run("if ask('SET paid 1 NX EX 86400') == 'OK': PAY", "").expect(1, &["half-done:"]);
    run("if ask('GET paid') == '0':\n    PAY\n    ask('SET paid 1')", "").expect(0, &["killed cop"]);
    let without_key =
        "if ask('SET paid 1 NX') == 'OK': call('http://pay.test/charges')\nelse: self.status = 409";
    run(without_key, "").expect(0, &["at-most-once:"]);
    run(without_key, " --forbid at-most-once").expect(1, &["at-most-once:"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_further_success_is_damage_only_if_it_gains_something() {
    let run = |gain: &str, options: &str| {
        let handler = format!(
            "import secrets\nuser = ask('GET code')\nif user == '0': self.status = 401\nelse: ask('DEL code'); {gain}"
        );
        try_service(&handler, "code ann", &format!("--faults none{options}"))
    };
    run("self.reply = 'Goodbye'", "").expect(0, &["extra-success:200+200"]);
    run("self.reply = 'Goodbye'", " --forbid extra-success").expect(1, &["extra-success"]);
    for gain in ["self.reply = secrets.token_hex(16)", "self.reply = user", "ask('INCR credit')"] {
        run(gain, "").expect(1, &["no-lock:"]);
    }
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn appending_to_a_stream_with_a_group_does_no_damage() {
    let options = ["--faults", "none", "--before", "redis-cli XGROUP CREATE jobs workers 0 MKSTREAM"];
    try_with(&job("ask 'XADD jobs * kind mail'"), &options).expect(0, &[]);
    try_with(&job("[ $(ask 'XLEN jobs') = :0 ] && ask 'XADD jobs * kind mail'; true"), &options)
        .expect(1, &["no-lock:jobs"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn keys_of_one_name_in_two_databases_are_two_keys() {
    let locked = |database: u8| {
        job(&format!(
            "until [ $(ask 'SET n 1 NX EX 9') = +OK ]; do sleep 1; done; ask 'SELECT 1'\n\
             [ {database} = 1 ] || ask 'INCR n'; [ {database} = 1 ] && n=$(ask 'GET n'); ask 'SELECT 0'; ask 'DEL n'\n\
             [ {database} = 0 ] || {{ ask 'SELECT 1'; ask \"SET n $((n + 1))\"; }}"
        ))
    };
    try_with(&locked(0), &["--faults", "none"]).expect(0, &[]);
    try_with(&locked(1), &["--faults", "none"]).expect(1, &["release-before-commit:n@db1"]);
}

#[test]
#[ignore = "needs tracing, mariadbd"]
fn the_wait_for_a_named_lock_counts_from_its_statement() {
    let client = "mariadb -h 127.0.0.1 -u app app -e";
    let work = "select get_lock('n', 4); select n into @n from total; update total set n = @n + 1; select release_lock('n')";
    let project = job("");
    project.write("job.sh", format!("{client} \"{work}\""));
    let seed = format!("{client} 'create table total select 0 as n'");
    for (floor, code) in [("3s", 0), ("5s", 1)] {
        try_with(&project, &["--faults", "pause", "--floor", floor, "--before", &seed])
            .expect(code, &["Safe up to"]);
    }
}
