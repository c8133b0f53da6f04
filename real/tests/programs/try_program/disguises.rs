//! A race stays BROKEN under other names, with a compressed body, and with any output option. The tests of
//! `fencepost-try` disguise saved records in further ways.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::env_number;
use crate::try_program::jobs::{ADD, job, unwrapped};
use crate::try_program::tables::try_orders;
use rand::seq::IndexedRandom;
use rand::{SeedableRng, rngs::StdRng};

/// Words that suggest a harmless function, a lock, or a part of the report.
const WORDS: [&str; 10] = ["make", "get", "array", "json", "lock", "cache", "answers", "log", "pg", "to"];

/// `FENCEPOST_SEED` selects other names.
fn names<const N: usize>() -> [String; N] {
    let mut random = StdRng::seed_from_u64(env_number("FENCEPOST_SEED").unwrap_or(7));
    std::array::from_fn(|index| {
        format!("{}_{}", WORDS.choose(&mut random).unwrap(), ["seat", "place", "spot"][index])
    })
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn the_names_of_tables_and_functions_do_not_matter() {
    let [table, function] = names();
    let schema = format!(
        "create table {table} (seat int); create function {function}() returns int language sql as
         'insert into {table} select 7 where not exists (select from {table}) returning seat'"
    );
    try_orders(&schema, &format!("sql('select {function}()')")).expect(1, &[&format!("no-lock:{table}")]);
}

/// Each table is as one order leaves it, so only the stale read tells this write skew from steps that pass each other.
#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_view_or_a_function_hides_no_stale_read() {
    let side = |name| {
        format!(
            "create table {name} as select 0 as n; create view seen_{name} as table {name};
             create function get_{name}() returns int stable language sql as 'table {name}';"
        )
    };
    for source in ["seen_{other}", "get_{other}()"] {
        let work = format!(
            r#"own, other = sys.argv[1:]
n = sql(f"select * from {source}")
sql(f"update {{own}} set n = {{n}} + 1")"#
        );
        crate::try_program::tables::try_copies(
            &(side("a") + &side("b")),
            &work,
            "--faults none -- JOB a b // JOB b a",
        )
        .expect(1, &["no-lock:"]);
    }
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_compressed_body_is_compared() {
    let work = |number: &str| {
        format!(
            r#"import gzip
body = gzip.compress(b'{{"invoice": %s}}' % sql("{number}").encode(), mtime=time.time())
sql("insert into sent default values")
with socket.create_connection(("pay.test", 80)) as outside:
    outside.sendall(b"POST /invoices HTTP/1.0\r\nContent-Encoding: gzip\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
    outside.recv(999)"#
        )
    };
    let schema = "create table sent (); create table counter as select 0 as n";
    try_orders(schema, &work("select count(*) from sent")).expect(1, &["body.invoice is 0 instead of 1"]);
    try_orders(schema, &work("update counter set n = n + 1 returning n")).expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn an_output_option_changes_no_verdict() {
    let [key, other] = names();
    let work = ADD.replace("GET n", &format!("GET {key}")).replace("SET n", &format!("SET {key}"));
    let project = job(&format!("{}; ask 'INCR {other}'", work.replace("1))", "1)) EX 86400")));
    let options = "--verbose|--html a.html|--junit a.xml|--log a.json|--metrics a.txt|--alerts a.yml|--out a|--format json";
    for option in options.split('|') {
        let command = format!("try --server model --faults none {option} -- bash job.sh");
        unwrapped(&mut project.command(&command)).expect(1, &[&format!("no-lock:{key}")]);
    }
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn a_role_accepts_a_stale_value_in_one_column() {
    let schema = "create table page as select 0 as shown, 0 as sold; create table view ()";
    let work = |sold: &str| {
        format!(
            r#"sql("insert into view default values")
sql(f"update page set shown = {{sql('select count(*) from view')}}, sold = {sold} + 1")"#
        )
    };
    let run = |sold, role| {
        crate::try_program::tables::try_copies(
            schema,
            &work(sold),
            &format!("--faults none --role {role} -- JOB"),
        )
    };
    run("sold", "page.shwon=noise")
        .expect(1, &["page.shown is 1", "Given a role, but not seen: `page.shwon`"]);
    run("sold", "page.shown=noise").expect(0, &["page.shown = noise (as you said)"]);
    run("{sql('select sold from page')}", "page.shown=noise").expect(1, &["page.sold is 1"]);
    run("sold", "page=nois").expect(254, &["noise"]);
}
