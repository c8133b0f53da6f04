//! Tests `fencepost try` on programs that never end. Each planted bug has a correct twin.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{CommandOutput, TempProject};
use crate::try_program::jobs::unwrapped;
use fencepost_try::saved::SavedRuns;
use std::collections::BTreeSet;

const CLIENT: &str = r#"
import os, signal, socket, sys, time
has = lambda flag: flag in sys.argv
redis = socket.create_connection(("cache.test", 6379))
answers = redis.makefile()
me = os.urandom(4).hex()

def ask(command):
    redis.sendall(command.encode() + b"\r\n")
    line = answers.readline().strip()
    return None if line == "$-1" else answers.readline().strip() if line[0] == "$" else line[1:]

def call(key):
    with socket.create_connection(("pay.test", 80)) as outside:
        header = f"Idempotency-Key: {key}\r\n" if has("key") else ""
        outside.sendall(f"POST /charges HTTP/1.0\r\nHost: pay.test\r\n{header}Content-Length: 0\r\n\r\n".encode())
        outside.recv(999)
"#;

/// A queue whose jobs have a lease. It finishes its job after SIGTERM.
const QUEUE: &str = r#"
if has("add"):
    ask("RPUSH q:jobs 1")
    if has("listed"): ask("RPUSH q:new 1")
    while reads := has("status") and sys.argv[-1].split(","):
        status = {key: ask(f"EXISTS {key}") == "1" for key in reads}
        if has("looks") and not status["q:jobs"]: status["paid:1"] = ask("EXISTS paid:1") == "1"
        status["q:jobs"] or sys.exit(0 if status["paid:1"] else "the job is lost")
        time.sleep(1)
    while has("wait") and ask("LLEN q:jobs") != "0": time.sleep(0.5)
    sys.exit(has("wait") and ask("GET q:aborted") is not None)
stopping = []
signal.signal(signal.SIGTERM, lambda *_: os._exit(0) if has("abrupt") else stopping.append(1))
polls, lease = 0, 30 if has("long") else 999999 if has("counts") or has("peer") else 900
if has("peer"): (peer := socket.create_connection(("cache.test", 6379))).sendall(b"SUBSCRIBE peers\r\n")
while not stopping:
    job = ask("LPOP q:jobs" if has("pop") else "LINDEX q:jobs 0")
    if job and has("abort") and ask("GET q:lease"):
        ask("SET q:aborted 1 EX 99"); ask("DEL q:jobs")
    polls += 1
    if has("listed"): ask("LLEN q:new")
    if has("peer") and polls == 9 and ask("PUBLISH peers 1") == "2": ask("DEL q:lease")
    if has("beats"): ask("SET q:beat 1 EX 99")
    if has("counts") and polls == int(sys.argv[-1]) and not ask("GET q:overlooked"): ask("DEL q:lease")
    if not job or not has("no-claim") and not ask(f"SET q:lease {me} NX EX {lease}"):
        time.sleep(15)
        continue
    if has("listed"): ask("LPOP q:new")
    print("start", job)
    for _ in range(10 if has("long") else 0):
        time.sleep(10)
        if not (stopping and has("lazy")): ask(f"EXPIRE q:lease {lease}")
    began = time.time()
    time.sleep(2)
    if has("timeout") and time.time() > began + 180: continue
    if has("beats"): ask("SET q:beat 1 EX 99")
    if has("overlooks"): ask("SET q:overlooked 1 EX 999999")
    if has("count"): ask("INCR total")
    elif has("expiring"): exec(open("job.py").read())
    elif has("set"): ask(f"SET paid:{job} {time.time()}")
    elif has("mark-first"): ask(f"SET paid:{job} 1 NX") and call(job)
    elif has("call"): call(job)
    elif not has("once") or ask(f"SET paid:{job} 1 NX"): print("charged", job)
    if has("hasty") and stopping: redis.sendall(f"LREM q:jobs 1 {job}\r\n".encode()); os._exit(0)
    ask(f"LREM q:jobs 1 {job}")
"#;

/// A queue that prints its effect and acknowledges the job in one callback. SIGTERM ends it at once.
const EVENT_LOOP: &str = r#"
import select
if has("add"): ask("RPUSH q:jobs 1"); sys.exit()
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
(loop := select.epoll()).register(redis, select.EPOLLIN)
while True:
    if ask("LLEN q:jobs") != "0" and ask(f"SET q:lease {me} NX EX 60"):
        time.sleep(2)
        print("charged 1")
        redis.sendall(b"DEL q:jobs\r\n")
        has("blocking") or loop.poll()
        answers.readline()
    time.sleep(30)
"#;

/// A queue whose leader frees old claims 2 s after its election, and then every minute. Its term is 15 s.
const LED_QUEUE: &str = r#"
if has("add"): ask("RPUSH q:jobs 1"); sys.exit()
term = sweep = 0
while True:
    if time.time() > term: sweep = time.time() + 2
    term = time.time() + 15
    time.sleep(2.5)
    if sweep < time.time() < term:
        sweep += 60
        if time.time() - float(ask("GET q:claim") or "inf") > 3600: ask("DEL q:claim")
    if ask("LLEN q:jobs") != "0" and ask(f"SET q:claim {time.time()} NX"):
        time.sleep(2)
        print("charged 1")
        ask("DEL q:jobs q:claim")
"#;

/// A scheduler that fires each minute under a lock.
const CRON: &str = r#"
while True:
    time.sleep(60 - (time.time() - 5) % 60)
    tick = int(time.time() // 60)
    if has("no-lock") or ask(f"SET lock:{tick if has('per-tick') else ''} {me} NX EX {86400 * 9 if has('per-tick') else 8}"):
        call(tick) if has("call") else print("fired", tick)
        time.sleep(2)
        has("per-tick") or ask("DEL lock:")
"#;

/// A leader that reports every 10 s.
const LEADER: &str = r#"
leads = False
while True:
    if not leads: leads = ask(f"SET leader {me} NX {'' if has('for-ever') else 'EX 40'}")
    elif has("checks"): leads = ask("GET leader") == me
    if leads:
        has("for-ever") or ask("EXPIRE leader 40")
        print("fired")
    time.sleep(10)
"#;

fn project(program: &str) -> TempProject {
    let project = TempProject::new();
    project.write("w.py", format!("{CLIENT}{program}"));
    project
}

fn run(project: &TempProject, options: &[&str], program: &str) -> CommandOutput {
    let program = program.replace("w.py", "python3 -S w.py");
    unwrapped(project.command("try").args(options).arg("--").args(program.split(' ')))
}

fn queue(flags: &str, options: &[&str]) -> CommandOutput {
    let usual = ["--before", "python3 -S w.py add", "--effect", r"charged (\d+)"];
    run(&project(QUEUE), &[&usual, options].concat(), &format!("w.py {flags}"))
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_job_runs_twice_after_its_lease_unless_it_is_idempotent() {
    let output = queue("plain", &[]);
    let times = ["A pause of 15 minutes makes", "After a kill, the job runs again in 15 minutes"];
    let text =
        output.expect(1, &[&["lease-ran-out:after-pause", "not-idempotent:after-kill"][..], &times].concat());
    assert!(!text.contains("job-lost"), "{text}");
    queue("once", &[]).expect(0, &[&["this job survives a second run"][..], &times].concat());

    let name = text.split("--replay ").nth(1).and_then(|rest| rest.split(' ').next()).unwrap();
    let story = |text: &str| {
        text[text.find("BROKEN").unwrap()..text.find("Why").unwrap()].split("w1").skip(1).collect::<String>()
    };
    assert_eq!(story(&queue("plain", &["--replay", name]).expect(1, &["Tried 1 pause"])), story(&text));
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_log_keeps_its_fields_and_its_verdict() {
    let project = project(QUEUE);
    let options = ["--before", "python3 -S w.py add", "--faults", "kill", "--log", "log.json"];
    run(&project, &options, "w.py count").expect(1, &["not-idempotent:after-kill"]);
    let log: serde_json::Value = serde_json::from_str(&project.read("log.json")).unwrap();
    let fields = |it: &serde_json::Value| {
        let names: BTreeSet<&str> = it.as_object().unwrap().keys().map(String::as_str).collect();
        Vec::from_iter(names).join(" ")
    };
    assert_eq!(fields(&log), "hints surveys version without_faults worker_runs");
    let shown = &log["worker_runs"][0];
    assert_eq!(fields(shown), "end fault first_leap listens pace record resumed trial waiting wall_at_start");
    assert!(shown["record"]["servers"][0].as_str().unwrap().ends_with("behind port 6379"));
    let again = SavedRuns::from_json(&log.to_string()).unwrap().judge().unwrap();
    assert_eq!(again.found[0].names, ["not-idempotent:after-kill"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_run_is_found_by_its_name_although_its_time_has_moved() {
    let replay = |name| queue("beats", &["--replay", name]);
    replay("w1-at-20ms:kill").expect(0, &["Tried 1 kill"]);
    // The pause before the line is named by its time, and not by the heartbeat that comes with it.
    replay("w1-at-900ms:kill").expect(254, &["has no run", "Its runs are: w1-", "ms:pause"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_a_floor_and_accepted_names_keep_a_worker_green() {
    let known = ["--faults", "pause", "--floor"];
    queue("plain", &[&known[..], &["10m"]].concat()).expect(0, &["known", "The floor is 10 minutes"]);
    queue("plain", &[&known[..], &["20m"]].concat()).expect(1, &["lease-ran-out"]);
    queue("plain", &["--faults", "kill", "--accept", "not-idempotent"]).expect(0, &["known"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_the_contract_of_the_queue_is_told_from_a_bug_of_the_job() {
    let kill = ["--faults", "kill"];
    let text = queue("abort", &["--faults", "pause"]).stdout;
    assert!(text.contains("Tried") && !text.contains("survives a second run"), "{text}");
    queue("pop timeout", &["--faults", "pause"])
        .expect(1, &["job-lost:after-pause", "Needs a pause of 179 s"]);
    for flags in ["peer", "peer listed"] {
        let text = queue(flags, &["--faults", "pause,kill"]).expect(1, &["may have hidden its second run"]);
        assert!(!text.contains("job-lost"), "{text}");
    }
    queue("pop", &kill).expect(
        1,
        &[
            "not done within 24 hours",
            "at most once",
            "job-lost:after-kill",
            "Let the queue acknowledge only after the work",
        ],
    );
    queue("once", &kill).expect(0, &["survives"]);
    queue("mark-first", &kill).expect(1, &["POST pay.test/charges was never sent", "half-done:after-kill"]);
    queue("call", &kill).expect(1, &["POST pay.test/charges was sent again", "not-idempotent"]);
    queue("call key", &kill).expect(0, &["survives"]);
    queue("no-claim", &["--faults", "pause"]).expect(1, &["no-lock:no-fault"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_a_takeover_that_counts_polls_is_not_hidden_by_skipped_time() {
    queue("plain counts 300", &["--faults", "kill"]).expect(1, &["not-idempotent", "times vary a lot"]);
    queue("plain counts 0", &["--faults", "kill"]).expect(1, &["job-lost", "although it is still stored"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_a_job_that_waits_in_a_queue_which_recovers_by_chance_is_not_called_lost() {
    queue("once overlooks counts 300", &["--faults", "kill"]).expect(2, &["may have hidden its second run"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_repeated_call_is_not_excused_by_a_stub_that_refuses_every_call() {
    let options = ["--faults", "kill", "--stub", "POST pay.test/charges -> 404"];
    let test = |flags, more: &[&str]| {
        let project = project(
            &QUEUE.replace(r#"has("call"): call(job)"#, r#"has("call"): call(job); ask("SET paid 1")"#),
        );
        run(&project, &[&["--before", "python3 -S w.py add"], &options[..], more].concat(), flags)
    };
    test("w.py call", &[]).expect(2, &["POST pay.test/charges was sent too often"]);
    test("w.py call key", &[]).expect(0, &["survives"]);
    test("w.py call", &["--role", "POST pay.test/charges=noise"]).expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_write_counts_although_its_copy_ends_before_the_answer() {
    queue("once abrupt", &["--faults", "term"]).expect(0, &["deployments"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn an_acknowledgement_arrives_although_its_copy_ends_right_after_sending_it() {
    queue("hasty", &["--faults", "term"]).expect(0, &["deployments"]);
    let options = ["--before", "python3 -S w.py add", "--effect", r"charged (\d+)", "--faults", "term"];
    run(&project(EVENT_LOOP), &options, "w.py").expect(0, &["deployments"]);
    run(&project(EVENT_LOOP), &options, "w.py blocking").expect(1, &["not-idempotent:after-deployment"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_a_leader_whose_term_ends_in_each_leap_still_gets_to_its_sweep() {
    let options = ["--before", "python3 -S w.py add", "--effect", r"charged (\d+)", "--faults", "pause"];
    run(&project(LED_QUEUE), &options, "w.py").expect(1, &["lease-ran-out:after-pause"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_a_client_must_not_miss_a_job_that_ends_between_two_of_its_reads() {
    let options = ["--faults", "pause", "--effect", r"charged (\d+)"];
    let reads = |keys| run(&project(QUEUE), &options, &format!("w.py add status {keys} // w.py once"));
    reads("paid:1,q:jobs")
        .expect(1, &["job-aborted:after-pause", "the job is lost", "Do not take this failure as proof"]);
    reads("looks paid:1,q:jobs").expect(0, &["pauses"]);
    reads("q:jobs,paid:1").expect(0, &["pauses"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn the_data_of_the_job_are_judged_and_those_of_the_queue_are_not() {
    queue("count", &["--faults", "kill"]).expect(1, &["total is 2 instead of 1", "own: q:jobs"]);
    queue("set", &["--faults", "kill"]).expect(0, &["changes paid:?"]);
}

/// Kills a worker that does this job. Its second run comes 15 minutes later.
fn expiring(job: &str, options: &[&str]) -> CommandOutput {
    let project = project(QUEUE);
    project.write("job.py", job);
    let usual = ["--before", "python3 -S w.py add", "--faults", "kill"];
    run(&project, &[&usual, options].concat(), "w.py expiring")
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_counter_is_judged_although_the_run_outlasts_it() {
    expiring("ask('INCR total'); ask('EXPIRE total 3600')", &[])
        .expect(1, &["total is 2 instead of 1", "not-idempotent:after-kill"]);
    expiring("ask('SET paid 1'); ask(f'SET total {time.time()} EX 3600')", &[])
        .expect(0, &["changes paid and total", "survives"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_an_expiry_excuses_no_write_of_a_job() {
    let adds = "ask('SET paid 1'); ask(f'SET total {int(ask(\"GET total\") or 0) + 1} EX 3600')";
    expiring(adds, &[]).expect(1, &["total is 2 instead of 1"]);
    expiring(adds, &["--role", "total=noise"]).expect(0, &["survives"]);
    expiring("ask('INCR total'); ask('EXPIRE total 60')", &[]).expect(1, &["not-idempotent:after-kill"]);
    let fields = "ask('HINCRBY day count 1'); ask(f'HSET day at {time.time()}'); ask('EXPIRE day 3600')";
    expiring(fields, &[]).expect(1, &["is 2 instead of 1"]);

    let claims = format!("ask('SET total 0 NX EX 3600'); {adds}");
    expiring(&claims, &[]).expect(2, &["total looks like a lock"]);
    expiring(&claims, &["--role", "total=data"]).expect(1, &["total is 2 instead of 1"]);
    // A framework's copy of the result must not pass for the work.
    expiring("ask('SET result done EX 3600')", &[]).expect(2, &["no work was seen", "result"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_a_deployment_finds_a_renewal_that_stops() {
    let term = ["--faults", "term"];
    queue("long lazy", &term).expect(1, &["renewal-stopped:after-deployment"]);
    queue("long", &term).expect(0, &["deployments"]);
    queue("long pop", &[&term[..], &["--grace", "20s"]].concat())
        .expect(1, &["grace period of 20 s", "job-lost"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_a_client_that_is_told_of_a_failure_is_judged() {
    let options = ["--effect", "charged", "--faults", "pause"];
    let test =
        |flags| run(&project(QUEUE), &options, &format!("w.py add wait // w.py {flags} // w.py {flags}"));
    test("once abort").expect(1, &["job-aborted:after-pause"]);
    test("once").expect(0, &["pauses"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn work_that_cannot_be_seen_is_never_ok() {
    let project = project(QUEUE);
    run(&project, &["--before", "python3 -S w.py add"], "w.py")
        .expect(2, &["no work was seen", "\"charged 1\""]);
    run(&project, &["--effect", "charged"], "w.py")
        .expect(2, &["no work was seen", "add a job with `--before"]);
    queue("plain", &["--faults", "clock"]).expect(2, &["no fault was tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_late_copy_fires_a_tick_again_unless_the_lock_names_the_tick() {
    let cron = |flags: &str, faults| {
        run(&project(CRON), &["--effect", r"fired (\d+)", "--faults", faults], &format!("w.py {flags}"))
    };
    cron("plain", "pause").expect(
        1,
        &[
            "a tick fires twice",
            "a pause of 2.0",
            "late-copy:after-pause",
            "Put the tick's time into the lock's name",
        ],
    );
    cron("call", "pause").expect(1, &["was sent again", "late-copy:after-pause"]);
    cron("call no-lock", "pause").expect(1, &["no-lock:no-fault"]);
    cron("call per-tick", "pause,kill").expect(0, &["a tick is skipped", "skipped-tick:after-kill"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_the_tick_after_a_skipped_one_is_no_second_run() {
    let project = project(&format!("{CRON}    time.sleep(20); ask('SET beat 1 EX 99')\n"));
    let text = run(&project, &["--effect", r"fired (\d+)", "--faults", "kill"], "w.py call per-tick")
        .expect(0, &["a tick is skipped"]);
    assert!(!text.contains("runs again"), "{text}");
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_leader_must_get_its_lock_and_its_expiry_in_one_step() {
    let program = LEADER.replace("if has('for-ever') else", "if has('two-steps') else");
    let leader = |flags| run(&project(&program), &["--effect", "fired", "--faults", "kill"], flags);
    leader("w.py checks two-steps").expect(1, &["no-leader:after-kill", "EXPIRE leader"]);
    leader("w.py checks").expect(0, &["ticks are skipped"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_two_leaders_and_no_leader_are_found() {
    let leader = |flags: &str, faults| {
        run(&project(LEADER), &["--effect", "fired", "--faults", faults], &format!("w.py {flags}"))
    };
    leader("plain", "pause").expect(1, &["two-leaders:after-pause", "Renew only if the lock still has"]);
    let slow = project(&LEADER.replace("40", "400").replace("sleep(10)", "sleep(120)"));
    run(&slow, &["--effect", "fired", "--faults", "pause"], "w.py").expect(1, &["two-leaders:after-pause"]);
    let checked = leader("checks", "pause").expect(1, &["lease-ran-out:after-pause"]);
    assert!(!checked.contains("two-leaders"), "{checked}");
    leader("for-ever", "kill").expect(
        1,
        &["did not go on within 24 hours", "no-leader:after-kill", "Give the leader's lock an expiry"],
    );
    leader("checks", "kill").expect(0, &["ticks are skipped"]);
}

/// A leader that does a job which is due after a minute. All copies renew and release the lock, unless they check.
const SCHEDULER: &str = r#"
def leave(*_):
    if not has("deletes") and ask("GET leader") != me: sys.exit()
    ask("DEL leader"); sys.exit()
signal.signal(signal.SIGTERM, leave)
if has("add"): sys.exit(not ask(f"SET q:due {time.time() + 60}"))
leads = False
while True:
    leads = leads or ask(f"SET leader {me} NX EX 100")
    if leads or has("renews"): ask("EXPIRE leader 100")
    if leads and float(ask("GET q:due") or "inf") < time.time():
        ask("SET q:sending 1 EX 9"); print("charged 1"); ask("DEL q:due")
    time.sleep(20)
"#;

#[test]
#[ignore = "needs --long, tracing, redis-server, python3"]
fn long_sweep_a_copy_that_removes_or_renews_the_lock_of_another_is_named() {
    let test = |flags: &str, faults| {
        let options = ["--before", "python3 -S w.py add", "--effect", r"charged (\d+)", "--faults", faults];
        run(&project(SCHEDULER), &options, &format!("w.py {flags} // w.py {flags} second")).stdout
    };
    assert!(test("deletes", "term,pause").contains("foreign-release:leader"));
    assert!(test("renews", "kill").contains("stuck-lock:leader"));
    let correct = test("plain", "term,pause,kill");
    assert!(correct.contains("lease-ran-out") && !correct.contains(":leader"), "{correct}");
}

/// A queue in PostgreSQL whose tables only its stored functions touch. It never takes a job back.
const STORED_QUEUE: &str = r#"
import signal
if "add" in sys.argv:
    sql("""create table jobs(id int, state text); create table beats(n int); create table charges(job int);
        insert into jobs values (1, 'new'); insert into beats values (0);
        create function beat() returns void as $$ update beats set n = n + 1 $$ language sql;
        create function take() returns int as $$ update jobs set state = 'taken' where state = 'new' returning id $$ language sql;
        create function finish() returns void as $$ update jobs set state = 'done' $$ language sql""")
    sys.exit()
stopping = []
signal.signal(signal.SIGTERM, lambda *_: stopping.append(1))
while not stopping:
    committed("select beat()")
    if job := committed("select take()"):
        time.sleep(1)
        committed(f"insert into charges values ({job})", "select finish()")
    time.sleep(30)
"#;

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn the_tables_behind_the_stored_functions_of_a_queue_are_not_judged() {
    let project = TempProject::new();
    project.write("w.py", format!("{}{STORED_QUEUE}", crate::try_program::tables::CLIENT));
    let options = ["--before", "python3 -S w.py add", "--faults", "term,kill"];
    let text = run(&project, &options, "w.py")
        .expect(1, &["it changes charges.", "own: beats and jobs", "job-lost:after-kill"]);
    assert_eq!(text.matches("BROKEN").count(), 1, "{text}");
}

/// A queue in PostgreSQL. The first copy sweeps in a thread, and gives up or frees a job that started long ago.
const SWEPT_QUEUE: &str = r#"
import threading
if "add" in sys.argv:
    sql("create table jobs as select 'new' as state, 0.0::float as started")
    sys.exit()
save = lambda sql, state: sql(f"update jobs set state = '{state}', started = {time.time()}")

def sweep():
    exec(open("client.py").read(), own := {})
    while not time.sleep(60):
        is_stale = f"select 1 from jobs where state = 'taken' and started < {time.time() - 600}"
        if own["sql"]("select pg_try_advisory_lock(1)") == "t" and own["sql"](is_stale):
            save(own["sql"], "failed" if "gives-up" in sys.argv else "new")

threading.Thread(target=sweep).start()
while not time.sleep(70):
    started = time.time() if "atomic" in sys.argv else 0
    if sql(f"update jobs set started = {started}, state = 'taken' where state = 'new' returning 1"):
        save(sql, "taken")
        time.sleep(1)
        print("charged 1")
        sql("delete from jobs")
"#;

fn swept_queue(flags: &str, options: &[&str]) -> CommandOutput {
    let project = TempProject::new();
    project.write("client.py", crate::try_program::tables::CLIENT);
    project.write("w.py", format!("from client import *{SWEPT_QUEUE}"));
    let usual = ["--before", "python3 -S w.py add", "--effect", r"charged (\d+)"];
    run(&project, &[&usual, options].concat(), &format!("w.py {flags}"))
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3, postgres"]
fn long_sweep_a_late_statement_meets_the_sweep_of_its_own_copy() {
    let text = swept_queue("plain", &["--faults", "pause", "--floor", "60s"])
        .expect(1, &["lease-ran-out:after-delay"]);
    let name = text.split("--replay ").nth(1).and_then(|rest| rest.split(' ').next()).unwrap();
    swept_queue("plain", &["--replay", name]).expect(1, &["is 125 s late", "Tried 1 delay"]);
    swept_queue("atomic", &["--faults", "pause"]).expect(0, &["delays"]);
}

#[test]
#[ignore = "needs --long, tracing, redis-server, python3, postgres"]
fn long_sweep_a_job_that_a_sweep_gives_up_has_not_run_again() {
    let text = swept_queue("gives-up", &["--faults", "kill"]).expect(1, &["job-lost:after-kill"]);
    assert!(!text.contains("half-done") && !text.contains("runs again"), "{text}");
}

/// A queue in PostgreSQL whose poll writes to two tables in `WITH` clauses, if it finds a job.
const LOGGED_QUEUE: &str = r#"
if "add" in sys.argv:
    sql("create table jobs as select 1 as id; create table log (id int); create table charges (id int)")
    sys.exit()
while not time.sleep(30):
    if sql("with job as (delete from jobs returning id), logged as (insert into log table job) select id from job"):
        time.sleep(2)
        sql("insert into charges values (1)")
"#;

#[test]
#[ignore = "needs --long, tracing, redis-server, python3, postgres"]
fn long_sweep_a_claim_in_a_with_clause_is_told_from_an_empty_poll() {
    let project = TempProject::new();
    project.write("w.py", format!("{}{LOGGED_QUEUE}", crate::try_program::tables::CLIENT));
    let options = ["--before", "python3 -S w.py add", "--faults", "kill"];
    run(&project, &options, "w.py").expect(1, &["the job takes 2 s: it changes charges", "w1 with job as"]);
}
