//! Tests the verdicts and options of `fencepost try` on small programs that need only bash and Python.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{CommandOutput, TempProject};

/// Defines `ask`, which sends a command to Redis and prints the answer, or 0 if there is no such key.
pub const ASK: &str = r#"
exec 3<>/dev/tcp/cache.test/6379
ask() {
    printf "$1\r\n" >&3
    read -r answer <&3
    case $answer in '$-1'*) answer=0 ;; '$'*) read -r answer <&3 ;; esac
    echo "${answer%$'\r'}"
}
"#;
pub const ADD: &str = r#"n=$(ask "GET n"); sleep 0.01; ask "SET n $((n + 1))""#;
pub const LOCK: &str = r#"until [ "$(ask "SET lock $RANDOM NX EX 10")" = +OK ]; do sleep 1; done"#;

/// A service whose handler for any request is the Python code in `handler.py`.
const SERVICE: &str = r#"
import http.server, json, socket, urllib.request

def ask(command):
    with socket.create_connection(("cache.test", 6379)) as redis, redis.makefile() as answer:
        redis.sendall(command.encode() + b"\r\n")
        line = answer.readline().strip()
        return "0" if line == "$-1" else answer.readline().strip() if line[0] == "$" else line[1:]

def call(url):
    return json.load(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, b"{}"))

seen = []

class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.status, self.body = 200, self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()
        self.reply, self.location = "", None
        exec(open("handler.py").read())
        self.send_response(self.status)
        if self.location: self.send_header("Location", self.location)
        self.end_headers()
        if self.reply: self.wfile.write(self.reply.encode())

    do_GET = do_POST

http.server.HTTPServer(("", 80), Handler).serve_forever()
"#;

pub fn job(script: &str) -> TempProject {
    let project = TempProject::new();
    project.write("job.sh", format!("{ASK}{script}\n"));
    project
}

pub fn service(handler: &str) -> TempProject {
    let project = TempProject::new();
    project.write("service.py", SERVICE);
    project.write("handler.py", handler);
    project
}

pub fn try_with(project: &TempProject, options: &[&str]) -> CommandOutput {
    let is_service = project.path("service.py").exists();
    let program = if is_service { ["python3", "service.py"] } else { ["bash", "job.sh"] };
    unwrapped(project.command("try").args(options).arg("--").args(program))
}

/// Runs a command, and joins the lines of its output, because sentences are wrapped at any word.
pub fn unwrapped(command: &mut std::process::Command) -> CommandOutput {
    let mut output = CommandOutput::of(command);
    let join = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    (output.stdout, output.stderr) = (join(&output.stdout), join(&output.stderr));
    output
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_program_without_a_lock_is_judged() {
    try_with(&job(ADD), &[]).expect(1, &["n is 1 instead of 2", "Needs no fault", "no-lock:n"]);
    try_with(&job(r#"ask "INCR n""#), &[]).expect(0, &["None of these faults did damage"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn the_same_command_gives_the_same_bytes_and_its_finding_can_be_replayed() {
    let project = job(&format!("{LOCK}; {ADD}; ask 'DEL lock'"));
    let first = try_with(&project, &["--faults", "pause"]).stdout;
    assert_eq!(first, try_with(&project, &["--faults", "pause"]).stdout);
    assert!(first.contains("Safe up to a pause of 9.98"), "{first}");
    let name = first.split("--replay ").nth(1).and_then(|rest| rest.split(' ').next()).unwrap();
    try_with(&project, &["--replay", name]).expect(1, &["lease-ran-out:n", "Tried 1 pause"]);
    try_with(&project, &["--replay", "w1-000000"]).expect(254, &["no run `w1-000000`"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn known_findings_keep_a_check_green_until_something_new_breaks() {
    let project = job(&format!("{LOCK}; {ADD}; ask 'DEL lock'"));
    project.write("try.toml", "floor = '9s'\naccept = 'lock-lost:n'\nfaults = ['pause', 'restart']\n");
    try_with(&project, &["try.toml"]).expect(0, &["known", "The floor is 9 s"]);
    try_with(&project, &["try.toml", "--floor", "20s"]).expect(1, &["lease-ran-out:n"]);
    try_with(&project, &["try.toml", "--forbid", "removed-lock"]).expect(1, &["removed lock while"]);
    project
        .write("job.sh", format!("{ASK}ask 'GET other'; {LOCK}; ask 'INCR visits'; {ADD}; ask 'DEL lock'"));
    try_with(&project, &["try.toml"]).expect(0, &["known"]);
    project.write("job.sh", format!("{ASK}{LOCK}; ask 'DEL lock'; {ADD}"));
    try_with(&project, &["try.toml"]).expect(1, &["release-before-commit:n"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn redis_starts_with_the_keys_and_scripts_that_the_preparation_has_left() {
    let project = job(r#"[ "$(ask 'GET id')" = "$(ask "EVALSHA $(ask 'GET sha') 0")" ] && ask 'INCR n'"#);
    let newest = "return(redis.call('XRANGE','jobs','-','+')[1][1])";
    let before = format!(
        r#"{ASK}ask "SET id $(ask 'XADD jobs * n 1')"; sleep 2; ask "SET sha $(ask "SCRIPT LOAD \"{newest}\"")""#
    );
    project.write("before.sh", before);
    try_with(&project, &["--no-fault", "--before", "bash before.sh"]).expect(0, &["they change n"]);
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd, python3"]
fn a_query_with_several_statements_keeps_its_meaning() {
    let script = r#"
pg() { psql -XAtqh db.test -U app postgres -c 'CREATE TEMP TABLE t (n int UNIQUE)' "${@/#/-c}" -c 'TABLE t' 2>/dev/null | xargs; }
my() { mariadb --no-defaults -NBfh db.test --delimiter=// test <<<"CREATE TEMPORARY TABLE t (n int UNIQUE)// $1// SELECT * FROM t//" 2>/dev/null | xargs; }
is() { [ "$1" = "$2" ] || { echo "$1 is not $2"; exit 1; }; }
add='INSERT INTO t VALUES'
is "$(pg "$add (1); SELECT n + 1 FROM t; $add (3) -- end")" '2 1 3'
is "$(pg "$add (1); $add (1); $add (2)" "$add (3)")" 3
is "$(pg "$add (1); COMMIT; $add (2); $add (2)")" 1
is "$(pg "$add (1); BEGIN; $add (2)" ROLLBACK)" ''
is "$(pg "BEGIN; $add (1); $add (1); COMMIT" "$add (2)" ROLLBACK "$add (3)")" 3
is "$(my "$add (1); SELECT n + 1 FROM t; $add (3); $add (3); $add (4)")" '2 1 3'
ask 'INCR n'"#;
    try_with(&job(script), &["--no-fault"]).expect(0, &["they end with code 0 and code 0"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_search_that_does_not_finish_is_unclear() {
    try_with(&job(r#"ask "INCR n""#), &["--for", "1ms"]).expect(2, &["no damage in 0 of"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn what_cannot_be_judged_is_never_ok() {
    for (script, reason) in [
        (
            "ask 'SET a 1'; echo no such table; exit 3",
            "ended with code 3 although it ran alone and without a fault: no such table",
        ),
        ("ask 'SET a 1'; sleep 500", "did not end within 300 s"),
        ("ask 'SET a 1'; sleep 1000000", "does not end, and no work was seen"),
        ("ask 'GET a'", "no work was seen"),
        ("ask 'INCR a'; echo AMQP >/dev/tcp/queue.test/5672", "unknown protocol to queue.test:5672"),
    ] {
        try_with(&job(script), &["--jobs", "1"]).expect(2, &[reason]);
    }
    let remembers = job(r#"echo >>count; for _ in $(seq $(wc -l <count)); do ask "RPUSH a 1"; done"#);
    try_with(&remembers, &["--jobs", "1", "--allow", "files"]).expect(2, &["gave different results, in a"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_late_entry_that_repeats_another_is_damage() {
    let append = |number: &str| {
        let work = format!(r#"n=$(ask "{number}"); sleep 0.01; ask "XADD invoices * number ${{n#:}}""#);
        try_with(&job(&format!("{LOCK}; {work}; ask 'DEL lock'")), &["--pause", "w1:5:11s"])
    };
    append("XLEN invoices").expect(1, &["lease-ran-out:invoices"]);
    // Each entry has a number of its own, and only their order differs.
    append("INCR number").expect(0, &["Tried 1 pause"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_test_with_its_own_threads_runs_as_one_copy() {
    let worker = |work: &str| format!("({ASK}{LOCK}; {work}; ask 'DEL lock') &\n");
    let test = |work: &str| job(&format!("ask FLUSHDB\n{}wait", worker(work).repeat(2)));
    try_with(&test(ADD), &["--faults", "slow-work"]).expect(1, &["1 copy of", "lease-ran-out:n"]);
    try_with(&test("ask 'INCR n'"), &["--faults", "slow-work"]).expect(0, &["1 copy of"]);
    try_with(&test(ADD), &["--copies", "2"]).expect(2, &["each copy empties Redis"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn noise_is_masked_and_named_but_hides_no_damage() {
    let stamp = r#"ask "SET seen $(date +%s)"; ask "SET job:$SRANDOM 1""#;
    try_with(&job(stamp), &["--faults", "kill"]).expect(0, &["vary: the name of job:?."]);
    try_with(&job(&format!("{stamp}; {ADD}")), &["--faults", "kill"]).expect(1, &["no-lock:n"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn the_data_are_prepared_once_and_checked_after_each_run() {
    let project = job(r#"[ "$(ask 'GET stock')" -gt 0 ] && ask 'DECR stock'; true"#);
    project.write("before.sh", format!("{ASK}echo >>prepared; ask 'SET stock 1'"));
    project
        .write("after.sh", format!(r#"{ASK}[ "$(ask 'GET stock')" -ge 0 ] || {{ echo oversold; exit 1; }}"#));
    let output = try_with(
        &project,
        &["--before", "bash before.sh", "--after", "bash after.sh", "--format", "json", "--allow", "files"],
    );
    output.expect(1, &["your check failed: oversold", "no-lock:stock"]);
    assert_eq!(project.read("prepared"), "\n");
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_value_of_the_program_stays_text() {
    let project = job(r#"n=$(ask "STRLEN n"); ask "SET n <b>\e]0;x\a${n#:}""#);
    let output = try_with(&project, &["--html", "page.html", "--faults", "kill"]);
    assert!(!output.expect(1, &["no-lock:n"]).contains(['\x1b', '\x07']));
    let page = project.read("page.html");
    assert!(page.contains("&lt;b&gt;") && page.contains(r#"<th scope="col">w2</th>"#), "{page}");
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_service_gets_its_requests_with_headers_and_bodies() {
    let project =
        service("key = self.headers['Item'] + self.body\nask(f'SET {key} {int(ask(\"GET \" + key)) + 1}')");
    let options = ["--faults", "clock", "-H", "Item: tea", "--request", "POST / -d cup"];
    try_with(&project, &options).expect(1, &["teacup is 1 instead of 2"]);
    try_with(&project, &[&options[..], &["--request", "POST / -d pot"]].concat()).expect(0, &["orders"]);
    let wrong = service("if self.body: self.status = 400\nelse: ask('INCR n')");
    try_with(&wrong, &["--request", "POST /", "--request", "POST / -d x"])
        .expect(2, &["w2 answered 400", "in every order"]);
    let send = r#"exec 3<>/dev/tcp/127.0.0.1/${FENCEPOST_URL##*:}; printf 'POST / HTTP/1.0\r\nItem: jam\r\n\r\n' >&3; cat <&3"#;
    project.write("send.sh", send);
    try_with(&project, &["--faults", "clock", "--send", "bash send.sh"])
        .expect(1, &["jam is 1 instead of 2", "answers 200"]);
    try_with(&project, &[]).expect(254, &["listens on port 80", "--request"]);
    try_with(&project, &["--request", "/", "--real-time"])
        .expect(254, &["`--request` does not work with `--real-time`"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn calls_to_the_outside_are_answered_by_a_stub_or_a_mock() {
    let project =
        service("if ask('GET paid') == '0':\n    ask('SET paid ' + call('https://pay.test/charges')['id'])");
    let options = ["--faults", "clock", "--request", "POST /"];
    try_with(&project, &options).expect(2, &["KeyError", "--stub"]);
    let twice = "POST pay.test/charges was sent twice instead of once";
    let stub = ["--stub", r#"POST pay.test/charges -> 201 {"id": "c1"}"#];
    try_with(&project, &[&options[..], &stub].concat()).expect(1, &[twice]);
    let mock = SERVICE
        .replace(r#"exec(open("handler.py").read())"#, "")
        .replace("self.end_headers()", r#"self.end_headers(); self.wfile.write(b'{"id": "c2"}')"#);
    project.write("mock.py", mock);
    try_with(&project, &[&options[..], &["--mock", "python3 mock.py"]].concat())
        .expect(1, &[twice, "paid = c2"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_service_that_remembers_requests_is_started_anew_for_each_run() {
    let project = service("if not seen:\n    ask(f'SET n {int(ask(\"GET n\")) + 1}')\nseen.append(1)");
    try_with(&project, &["--faults", "clock", "--request", "POST /"])
        .expect(1, &["starts the service anew", "no-lock:n"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn an_event_loop_that_waits_as_long_as_a_key_lasts_finds_it_gone() {
    let wait = "python3 -Sc 'import select; select.select([], [], [], 5)'";
    let script = format!(
        r#"for i in 1 2 3 4; do [ "$(ask "SET $$ 1 NX PX 5000")" = +OK ] || exit 1; {wait}; done; ask "INCR n""#
    );
    try_with(&job(&script), &["--replay", "together"]).expect(0, &[]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_copy_that_succeeds_without_its_usual_write_has_lost_it() {
    let run = |create: &str| {
        let project = job(&format!(
            r#"exists() {{ [ "$(ask "EXISTS title")" = :1 ]; }}
if [ $1 = read ]; then ask "HSETNX title text default"; elif exists; then ask "HSET title text new"; else {create}; fi"#
        ));
        let arguments = "try --faults none --server model -- bash job.sh read // bash job.sh write";
        unwrapped(&mut project.command(arguments))
    };
    run(r#"exists || ask "HSET title text new""#).expect(1, &["no-lock:title"]);
    run(r#"ask "HSET title text new""#).expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_copy_that_leaves_the_same_work_to_another_is_only_noted() {
    let project = job(
        r#"n=$(ask "GET busy"); [ $n = 1 ] && exit; ask "SET busy 1 EX 9"; ask "INCR n"; ask "SET busy 0 EX 9""#,
    );
    try_with(&project, &["--faults", "none", "--server", "model"]).expect(0, &["dropped-write:n"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn an_entry_of_a_cache_is_no_lock() {
    let project = job(
        r#"cached() { n=$(ask "GET cache"); [ $n != 0 ] || { n=$(ask "GET n"); ask "SET cache $n NX EX 60"; }; }
case $1 in read) cached ;; write) ask "SET n 2"; ask "DEL cache" ;; check) cached; [ $n = $(ask "GET n") ] ;; *) ask "SET n 1" ;; esac"#,
    );
    let mut command = project.command("try --faults none --server model");
    command.args(["--before", "bash job.sh", "--after", "bash job.sh check"]);
    let report = unwrapped(command.args("-- bash job.sh read // bash job.sh write".split(' ')));
    assert!(!report.expect(1, &["no-lock:check"]).contains("removed-lock"), "{}", report.stdout);
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_call_that_only_an_overlap_repeats_needs_a_lock() {
    let project = job(r#"[ $1 ] && { ask "SET due 1"; exit; }
[ $(ask "GET due") = 1 ] || exit 0
exec 4<>/dev/tcp/pay.test/80; printf "POST /charges HTTP/1.0\r\nContent-Length: 0\r\n\r\n" >&4; read -r <&4
ask "DEL due""#);
    let options = ["--faults", "none", "--server", "model", "--before", "bash job.sh prepare"];
    let text = try_with(&project, &options).expect(1, &["sent twice", "no-lock:POST"]);
    assert!(!text.contains("not-idempotent"), "{text}");
}
