//! A session copies the files of SQL servers, and a service stays up although its first request creates tables.

use super::try_in;
use crate::support::{CommandOutput, TempProject};
use crate::try_program::stores::PYTHON;

const MARIADB: &str = "import subprocess\nsql = lambda text: subprocess.getoutput(f'mariadb -h 127.0.0.1 -N test -e \"{text}\"')";

/// Tries a service whose handler is this Python code. It has `sql`, and the request's `path`, and returns a status.
fn try_service(client: &str, handler: &str, options: &str) -> CommandOutput {
    let project = TempProject::new();
    let handler = handler.replace('\n', "\n    ");
    project.write(
        "web.py",
        format!(
            "{client}\nfrom http.server import *\ndef handle(path):\n    {handler}\n\
             class Web(BaseHTTPRequestHandler):\n    def do_POST(self):\n        \
             self.send_response(handle(self.path)); self.end_headers()\n\
             HTTPServer(('127.0.0.1', 8000), Web).serve_forever()\n"
        ),
    );
    let faults = if options.contains("--faults") { "" } else { "--faults none" };
    try_in(&project, &format!("{faults} --jobs 1 {options}"), &format!("{} -S web.py", *PYTHON))
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, python3, curl"]
fn the_first_request_may_create_a_table() {
    let set_up = r#"if not sql("select 1 from pg_tables where tablename = 'total'"):
    committed("select pg_advisory_xact_lock(1)", "create table if not exists total (n int)")
"#;
    let run = |work| {
        try_service(
            crate::try_program::tables::CLIENT,
            &format!("{set_up}{work}\nreturn 200"),
            "--request 'POST /'",
        )
    };
    let text = run(r#"sql(f"insert into total values ({sql('select count(*) from total')})")"#)
        .expect(1, &["no-lock:total"]);
    assert!(
        text.contains("the runs started with them") && !text.contains("starts the service anew"),
        "{text}"
    );
    run(r#"sql("insert into total values (1)")"#).expect(0, &["the runs started with them"]);
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd, python3, curl"]
fn a_race_starts_with_the_rows_that_the_session_had_written() {
    let handler = r#"if path == "/open":
    sql("create table if not exists coupon (used int)")
    return 200 if sql("insert into coupon values (0)") else 201
if sql("select max(used) from coupon") == "1":
    return 409
sql("update coupon set used = used + 1")
return 200"#;
    let session = "--session 'curl -X POST localhost:8000/open localhost:8000/use' --race 'POST /use'";
    for client in [crate::try_program::tables::CLIENT, MARIADB] {
        try_service(client, handler, session).expect(1, &["coupon.used is 2 instead of 1"]);
    }
}

#[test]
#[ignore = "needs tracing, redis-server, mariadbd, python3, curl"]
fn mariadb_says_which_table_of_a_join_was_written() {
    let schema = "create table shop (id int); create table stock (n int); insert into shop values (1); insert into stock values (5)";
    let options = format!(
        "--before 'mariadb -h 127.0.0.1 test -e \"{schema}\"' --session 'curl -X POST localhost:8000/sell localhost:8000/fill' \
         --race 'POST /sell with POST /fill'"
    );
    let run = |value| {
        let handler = format!(
            r#"n = sql("select n from stock")
sql(f"update shop, stock set stock.n = {value} + {{5 if path == '/fill' else -1}}")
return 200"#
        );
        try_service(MARIADB, &handler, &options)
    };
    run("{n}").expect(1, &["no-lock:stock", "+ 5 <- overtakes that read"]);
    run("stock.n").expect(0, &["ok POST /sell with POST /fill"]);
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, python3, curl"]
fn a_failed_write_is_missed_in_a_transaction_that_has_written_its_table() {
    let run = |on_error: &str| {
        let handler = format!(
            r#"sql("begin"); sql("update account set n = n - 1 where id = 1"); sql("savepoint credit")
if not sql("update account set n = n + 1 where id = 2 returning 1"): {on_error}
return sql("commit") or 200"#
        );
        let seed =
            "psql -h db.test -U postgres -c 'create table account as select generate_series(1, 2) id, 0 n'";
        let options = format!("--faults error --before \"{seed}\" --request 'POST /'");
        try_service(crate::try_program::tables::CLIENT, &handler, &options)
    };
    run(r#"sql("rollback to credit")"#).expect(1, &["half-done:account"]);
    run(r#"return sql("rollback") or 500"#).expect(0, &["error repl"]);
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, python3, curl"]
fn a_failed_read_does_not_excuse_a_write_that_is_left_out() {
    let run = |on_error: &str| {
        let handler = format!(
            r#"lines = sql("select count(*) from line")
if not lines: {on_error}
sql("begin")
if lines: sql("update stock set n = n + 1")
return 200 if sql("insert into refund values (1) returning 1") and not sql("commit") else sql("rollback") or 500"#
        );
        let tables = "create table line (); create table stock as select 0 n; create table refund (n int)";
        let options = format!(
            "--faults error --before \"psql -h db.test -U postgres -c '{tables}'\" --request 'POST /'"
        );
        try_service(crate::try_program::tables::CLIENT, &handler, &options)
    };
    run("pass").expect(1, &["error-ignored:stock"]);
    run("return 500").expect(0, &["error repl"]);
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, python3, curl"]
fn a_request_may_do_less_in_a_race_than_in_its_session() {
    // `/use` needs the ticket, and after that `/join` finds its member.
    let run = |count: &str| {
        let handler = format!(
            r#"if path == '/ticket': return sql("insert into ticket values (1)") or 200
if path == '/use' and not sql("select 1 from ticket"): return 404
if path == '/join': sql("insert into member values (1) on conflict do nothing")
return sql(f"update total set n = {count} + 1") or 200"#
        );
        let tables = "create table ticket (n int); create table member (n int unique); create table total as select 0 n";
        let session = "curl -X POST localhost:8000/join localhost:8000/ticket localhost:8000/use";
        let options = format!(
            "--before \"psql -h db.test -U postgres -c '{tables}'\" --session '{session}' --race 'POST /join with POST /use'"
        );
        try_service(crate::try_program::tables::CLIENT, &handler, &options)
    };
    run("{sql('select n from total')}").expect(1, &["no-lock:total"]);
    run("n").expect(0, &["ok POST /join with POST /use"]);
}
