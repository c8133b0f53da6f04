use super::{Dialect, Forecast, analyse, join};
use crate::StatementKind::{Lock, Read, Write};
use crate::{Definitions, Statement, Verb};

fn statement(sql: &str, dialect: Dialect) -> Option<Statement> {
    let (mut forecast, mut analyses) = (Forecast::new(dialect), analyse(sql, dialect, &[]));
    let rows = |rows: &[&[&str]]| {
        rows.iter().map(|row| row.iter().map(|it| Some((*it).to_owned())).collect()).collect()
    };
    let views = rows(&[
        &["open", "select `s`.`a` from (`shop`.`paid` join `shop`.`stock`)"],
        &["paid", "TABLE orders"],
    ]);
    forecast.definitions =
        Definitions::new(rows(&[&["buy"], &["make_booking"], &["log"]]), views, Dialect::Mysql);
    analyses.iter_mut().filter(|it| !it.ends_transaction()).for_each(|it| forecast.admit(it));
    join(&analyses)
}

#[test]
fn names_do_not_depend_on_values_or_drivers() {
    let cases = [
        (
            "UPDATE \"Item\" SET a=-1.5e-3, b = NULL /* x /* y */ */ WHERE c=$1",
            "update item set a = ?, b = ? where c = ?",
        ),
        (
            "select a - 1 from t where b in (1, 2,3) and c is not null",
            "select a - ? from t where b in (?) and c is not null",
        ),
        ("insert into t values ('a''b'::text, E'\\''), ($x$;$x$, 2) -- c", "insert into t values (?, ?)"),
        ("ROLLBACK TO SAVEPOINT \"s140_x1\"", "rollback to savepoint ?"),
        ("DECLARE c_17 CURSOR FOR SELECT * FROM t", "declare ? cursor for select * from t"),
        ("begin; delete from a; delete from a; set x = 1; delete from b", "delete from a; delete from b"),
    ];
    for (sql, name) in cases {
        assert_eq!(statement(sql, Dialect::Postgres).unwrap().name, name);
    }
    let mysql = statement("SELECT `a` FROM t WHERE b = \"x\\\"\" AND c = ? # d", Dialect::Mysql);
    assert_eq!(mysql.unwrap().name, "select a from t where b = ? and c = ?");
}

#[test]
fn finds_kinds_and_objects() {
    let cases = [
        ("select extract(epoch from a), count(*) from public.t, u join v using (id)", Read, "t,u,v"),
        (
            "select * from (a join b on x) where c is distinct from d and e in (select 1 from f)",
            Read,
            "a,b,f",
        ),
        ("select x::numeric(3, 1) from unnest($1) u(x), pg_catalog.pg_class", Read, "pg_class"),
        ("with j as (select id from job for update skip locked) update job set a = 1 from j", Write, "job"),
        ("with a(x) as (delete from t returning x), b as (select 1) select * from a, b", Write, "t"),
        ("insert into t (a) select 1 from u on conflict (a) do update set a = 1, b = 2", Write, "t,u"),
        ("merge into t using u on a when matched then update set a = 1", Write, "t,u"),
        ("select * from t for no key update of t nowait", Lock, "t"),
        ("select pg_try_advisory_xact_lock('7'::int, hashtext('a'))", Lock, "advisory lock 7, hashtext(a)"),
        ("select * from a, (select * from c) d where x in (select x from b) for share", Lock, "a,c,b"),
        ("insert into temp (a) values (1)", Write, "temp"),
        ("lock table a, b in exclusive mode", Lock, "a,b"),
        ("select * from buy(1)", Write, ""),
        ("select make_booking(7)", Write, ""),
        ("select distinct on (a) audit.\"LOG\"(a) from t", Write, "t"),
        ("select a from open", Read, "open,paid,stock,orders"),
        ("listen jobs", Read, "jobs"),
        ("do $$ begin perform 1; end $$", Write, ""),
        ("create unique index if not exists i on s.t (a, b)", Write, "t"),
        ("create function f() returns int begin atomic select 1; end; drop table a, b", Write, "f,a,b"),
        ("copy t (a) from stdin", Write, "t"),
    ];
    for (sql, kind, objects) in cases {
        let found = statement(sql, Dialect::Postgres).unwrap();
        assert_eq!((found.kind, found.objects.join(",").as_str()), (kind, objects), "{sql}");
    }
    let found = statement("select get_lock(concat('a', 1), 10)", Dialect::Mysql).unwrap();
    assert_eq!(found.objects, ["lock concat(a, 1)"]);
}

#[test]
fn statements_without_data_are_none() {
    for sql in [
        "",
        "begin",
        "set a = 1",
        "show all",
        "savepoint a",
        "select 1, pg_catalog.version()",
        "deallocate a",
    ] {
        assert_eq!(statement(sql, Dialect::Postgres), None, "{sql}");
    }
}

#[test]
fn text_has_the_values_and_a_limit() {
    let text = |value: String| {
        join(&analyse("DELETE FROM t\n WHERE a=$1", Dialect::Postgres, &[value])).unwrap().text
    };
    assert_eq!(text("'x'".into()), "DELETE FROM t WHERE a='x'");
    assert_eq!(text("é".repeat(400)).chars().count(), 300);
}

#[test]
fn finds_verbs_and_assigned_columns() {
    let cases = [
        ("insert into t select 1 from u for update on conflict do nothing", Verb::Add, ""),
        (
            "insert into t values (1) on conflict (a) do update set n = t.n + 1 where b",
            Verb::Upsert,
            "n: t.n + 1",
        ),
        (
            "insert into t set a = 1 on duplicate key update n = f(1, 2), m = 3",
            Verb::Upsert,
            "n: f(1, 2); m: 3",
        ),
        (
            "update t set t.a = case when b then 1 end, (c, d) = (1, 2) from u",
            Verb::Update,
            "a: case when b then 1 end; c: (1, 2); d: (1, 2)",
        ),
        ("with j as (select 1 from t for update) delete from t", Verb::Remove, ""),
        ("with j as (update t set a = 'x') insert into u values (1)", Verb::Other, "a: 'x'"),
    ];
    for (sql, verb, assigned) in cases {
        let found = statement(sql, Dialect::Postgres).unwrap();
        let columns: Vec<_> = found.assigned.iter().map(|(name, value)| format!("{name}: {value}")).collect();
        assert_eq!(
            (found.verb, Verb::of_name(&found.name), &*columns.join("; ")),
            (verb, verb, assigned),
            "{sql}"
        );
    }
    let names = ["RPUSH jobs", "EXEC [INCR a; EXPIRE a]", "EXEC [INCR a; DEL b]", "DELETE host/a"];
    assert_eq!(names.map(Verb::of_name), [Verb::Add, Verb::Add, Verb::Other, Verb::Other]);
}

#[test]
fn a_function_is_known_before_its_transaction_commits() {
    let sql = "create function s.to_do() returns void as 'delete from t'; select to_do()";
    assert!(statement(sql, Dialect::Postgres).unwrap().hides_writes);
}
