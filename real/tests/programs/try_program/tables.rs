//! Tests that `fencepost try` tells a lock in a table from data, and names what is wrong with it.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{CommandOutput, TempProject};
use crate::try_program::jobs::unwrapped;

/// Defines `sql`, which runs a query in PostgreSQL and returns its value, and `committed` for a transaction.
pub const CLIENT: &str = r#"
import socket, struct, sys, time
database = socket.create_connection(("db.test", 5432))
answers = database.makefile("rb")

def send(kind, body):
    database.sendall(kind + struct.pack(">I", len(body) + 4) + body)
    value = None
    while kind != b"Z":
        kind, length = struct.unpack(">cI", answers.read(5))
        body = answers.read(length - 4)
        if kind == b"D": value = body[6:].decode()
    return value

sql = lambda text: send(b"Q", text.encode() + b"\0")
committed = lambda *texts: [sql(text) for text in ["begin", *texts, "commit"]][1]
send(b"", b"\0\3\0\0user\0postgres\0\0")
"#;

pub fn try_orders(schema: &str, work: &str) -> CommandOutput {
    try_copies(schema, work, "--faults none -- JOB")
}

/// Runs `try` with these arguments, in which `JOB` is the command of the work.
pub fn try_copies(schema: &str, work: &str, arguments: &str) -> CommandOutput {
    let project = TempProject::new();
    project.write("schema.py", format!("{CLIENT}sql({schema:?})\n"));
    project.write("job.py", format!("{CLIENT}{work}\n"));
    let python = &*crate::try_program::stores::PYTHON;
    let words =
        arguments.split(' ').flat_map(|it| if it == "JOB" { vec![python, "-S", "job.py"] } else { vec![it] });
    unwrapped(project.command("try").args(["--before", &format!("{python} -S schema.py")]).args(words))
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_release_in_a_transaction_does_not_hide_a_read_before_the_lock() {
    let schema = "create table turn as select false as taken; create table total as select 0 as n";
    let read = r#"n = sql("select n from total")"#;
    let take = r#"while sql("select taken from turn") == "t" or not sql("update turn set taken = true where not taken returning 1"):
    time.sleep(1)"#;
    let rest = r#"sql("select count(*) from total")
sql(f"update total set n = {n} + 1")
committed("update turn set taken = false")"#;
    try_orders(schema, &[read, take, rest].join("\n")).expect(1, &["read-before-lock:total"]);
    try_orders(schema, &[take, read, rest].join("\n")).expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_lock_on_a_row_of_its_own_is_not_blamed() {
    let schema = "create table gift as select generate_series(1, 2) as id; create table receipt (number int);
        create table log (took int)";
    let work = |row: &str| {
        format!(
            r#"began = time.time()
sql("select count(*) from gift")
sql("begin")
sql(f"select id from gift where id = {row} for update")
number = sql("select count(*) from receipt")
sql(f"insert into receipt values ({{number}})")
sql("commit")
with socket.create_connection(("mail.test", 80)) as outside:
    outside.sendall(f"POST /send HTTP/1.0\r\nContent-Length: 1\r\n\r\n{{number}}".encode())
    outside.recv(999)
sql(f"insert into log values ({{int((time.time() - began) * 1000)}})")"#
        )
    };
    let run = |row| try_copies(schema, &work(row), "--faults pause -- JOB 1 // JOB 2");
    let text = run("{sys.argv[1]}").expect(1, &["no-lock:receipt", "no-lock:POST"]);
    assert!(!text.contains("-before-") && !text.contains(":log"), "{text}");
    run("1").expect(0, &["pauses"]);
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_row_of_totals_that_the_first_copy_creates_is_no_lock() {
    let schema = "create table total (id int primary key, n int); create table vote (id serial)";
    let work = r#"if not sql("select id from total"): sql("insert into total values (1, 0) on conflict do nothing")
sql("insert into vote default values")
sql(f"update total set n = {sql('select count(*) from vote')}")"#;
    let report = try_orders(schema, work);
    assert!(!report.expect(1, &["no-lock:total"]).contains("the lock in"), "{}", report.stdout);
}

#[test]
#[ignore = "needs --long, tracing, postgres, python3"]
fn long_sweep_two_statements_deadlock_unless_they_write_their_rows_in_the_same_order() {
    let schema = "create table item (id int primary key, n int); insert into item values (1, 0), (2, 0);
        create function sell(a int, b int) returns int language sql as
        'update item set n = n + 1 where id = a; update item set n = n + 1 where id = b returning n'";
    let upsert = "insert into item values ({a}, 1), ({b}, 1) on conflict (id) do update set n = item.n + 1 returning n";
    for statement in ["select sell({a}, {b})", upsert] {
        let sell = |order: &str| {
            let work = format!("a, b = {order}(sys.argv[1:])\nassert sql(f'{statement}')");
            try_copies(schema, &work, "--faults none -- JOB 1 2 // JOB 2 1")
        };
        sell("list").expect(1, &["deadlock:failure", "two statements that run at the same time"]);
        sell("sorted").expect(0, &["Tried"]);
    }
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn heartbeats_in_a_table_must_go_on_after_an_error() {
    let schema = "create table lease as select now() as until; create table total as select 0 as n";
    let work = r#"if not sql("select from lease where until <= now() for update; update lease set until = now() + '2.5 s' where until <= now() returning 1"):
    sys.exit()
n, beats = int(sql("select n from total")), True
for _ in range(4):
    time.sleep(1)
    if beats and not sql("update lease set until = now() + '2.5 s' returning 1"): beats = GOES_ON
sql(f"update total set n = {n} + 1")
sql("update lease set until = now()")"#;
    let run = |goes_on| try_copies(schema, &work.replace("GOES_ON", goes_on), "--faults error -- JOB");
    run("False").expect(1, &["renewal-stopped:total", "one renewal that fails"]);
    run("True").expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_lock_in_the_script_of_a_migration_is_not_blamed() {
    let schema = "create table version (n int primary key); create table item (id int)";
    let work = r#"if not sql("select n from version"):
    committed("lock table item; alter table item add if not exists name text")
    assert sql("insert into version values (1) returning n")"#;
    let text = try_orders(schema, work).expect(1, &["no-lock:failure"]);
    assert!(!text.contains("-before-"), "{text}");
}

#[test]
#[ignore = "needs --long, tracing, postgres, python3"]
fn long_sweep_a_time_stamp_that_only_a_late_copy_sets_is_no_damage() {
    let schema = "create table total as select 0 as n, null::timestamptz as tidied";
    let work = r#"began = time.time()
sql("select n from total")
time.sleep(0.1)
sql(f"update total set n = {OLD} + 1")
if time.time() > began + 0.102: sql("update total set tidied = now()")"#;
    try_orders(schema, &work.replace("OLD", "'n'")).expect(0, &["without overlap too: total.tidied"]);
    try_orders(schema, &work.replace("OLD", "sql('select n from total')")).expect(1, &["total.n is 1"]);
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_time_stamp_that_repeats_set_in_other_rows_hides_no_damage() {
    let schema = "create table total as select generate_series(0, 999) id, 0 n, null::timestamptz seen";
    let work = r#"import random
sql(f"update total set seen = now() where id = {random.randrange(1, 1000)}")
sql(f"update total set n = {OLD} + 1 where id = 0")"#;
    try_orders(schema, &work.replace("OLD", "'n'")).expect(0, &["without overlap too: total.seen"]);
    try_orders(schema, &work.replace("OLD", "sql('select max(n) from total')")).expect(1, &["total.n is 1"]);
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_time_stamp_that_only_a_race_sets_is_damage() {
    let schema = "create table item as select null::timestamptz as sold, null::timestamptz as withdrawn";
    let work = r#"if sql("select 1 from item where sold is null and withdrawn is null"):
    sql(f"update item set {sys.argv[1]} = now()")"#;
    try_copies(schema, work, "--faults none -- JOB sold // JOB withdrawn").expect(1, &["no-lock:item"]);
}

#[test]
#[ignore = "needs --long, tracing, postgres, python3"]
fn long_sweep_a_lock_that_ends_with_its_statement_is_told_so() {
    let work = r#"sql("select pg_advisory_xact_lock(1)")
sql(f"with ignored as (update total set n = {sql('select n from total')} + 1) select where false")"#;
    let run = |work: &str| try_orders("create table total as select 0 as n", work);
    run(work).expect(1, &["release-before-commit:total", "takes and releases advisory lock 1"]);
    run(&work.replace("_xact", "")).expect(0, &["they change total"]);
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_failure_at_a_check_from_before_the_lock_is_not_blamed_on_a_later_write() {
    let schema = "create table parent as select 1 as id; create table page (slug text, live bool)";
    let work = |when_taken| {
        format!(
            r#"is_taken = lambda: sql("select count(*) from page") != "0"
if is_taken(): sys.exit()
sql("begin")
sql("select id from parent for update")
if is_taken(): {when_taken}
sql("insert into page values ('news', false)")
sql("commit")
sql("update page set live = true")"#
        )
    };
    try_orders(schema, &work("__import__(\"os\").abort()")).expect(1, &["read-before-lock:failure"]);
    try_orders(schema, &work("sys.exit()")).expect(0, &["Tried"]);
}
