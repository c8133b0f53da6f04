use crate::server::{Process, Server, objects, summary, undo};
use fencepost_wire::postgres::PostgresContents;
use fencepost_wire::{Contents, Login};
use serde_json::json;

const START: &str =
    "[ -d data ] || initdb -D data -A trust -U postgres -E UTF8 --locale=C --no-sync --wal-segsize=1
    exec postgres -D data -p $PORT -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c fsync=off \
    -c shared_buffers=16MB -c autovacuum=off -c log_checkpoints=off";

fn psql(server: &Server, database: &str) -> Process {
    server.spawn(&format!("exec psql -XAtq -v ON_ERROR_STOP=1 -h 127.0.0.1 -p $PORT -U postgres {database}"))
}

fn login(user: &str, database: &str) -> Login {
    Login { user: user.to_owned(), database: database.to_owned() }
}

const SCHEMA: &str = r#"
    CREATE TABLE item (id serial PRIMARY KEY, sold int, twice int GENERATED ALWAYS AS (sold * 2) STORED);
    CREATE TABLE sale (id int GENERATED ALWAYS AS IDENTITY, item int REFERENCES item ON DELETE CASCADE);
    INSERT INTO item (sold) VALUES (0), (5), (7); INSERT INTO sale (item) VALUES (1);
    CREATE TABLE "o'd d" (t text, n numeric, j json, b bytea, part float8[]);
    INSERT INTO "o'd d" VALUES (E'a\t\\N\n', 0.12345678901234567890, 'null', '\x00ff', '{0.1,NaN}');
    CREATE TABLE log (n int); CREATE TABLE child () INHERITS (log); INSERT INTO log VALUES (1), (1);
    INSERT INTO child VALUES (2);
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN INSERT INTO log VALUES (9); RETURN NULL; END';
    CREATE FUNCTION make_sale() RETURNS void LANGUAGE sql AS 'INSERT INTO sale (item) VALUES (1)';
    CREATE TRIGGER note AFTER INSERT OR DELETE ON sale EXECUTE FUNCTION note();
    CREATE TABLE event (n int) PARTITION BY LIST (n); CREATE TABLE rest PARTITION OF event DEFAULT;
    CREATE TABLE one PARTITION OF event FOR VALUES IN (1); INSERT INTO event VALUES (1);
    CREATE MATERIALIZED VIEW total AS SELECT sum(sold) FROM item;
    CREATE SCHEMA audit; CREATE TABLE audit.log (n int);
    CREATE TABLE wide (id int PRIMARY KEY, t text); CREATE TABLE link (id int REFERENCES wide);
    INSERT INTO wide SELECT n, repeat('x', n * 37 % 900) FROM generate_series(1, 300) n;
    DELETE FROM wide WHERE id % 7 = 0;
    CREATE SEQUENCE small MAXVALUE 10; CREATE SEQUENCE cached CACHE 20"#;

#[test]
#[ignore = "needs shell, postgres"]
fn changes_are_seen_and_undone() {
    let (server, contents) = (&mut Server::start(START, "ready to accept"), &mut PostgresContents::default());
    contents.admit(server, &login("a\"b'c", "shop")).unwrap();
    psql(server, "postgres").sql("DROP DATABASE shop; CREATE DATABASE shop");
    let program = &mut psql(server, "shop");
    program.sql(SCHEMA);
    program.sql("CREATE TABLE base (n INT); CREATE VIEW shown AS SELECT n FROM base");
    contents.save(server).unwrap();
    let known = contents.definitions(server, "shop").unwrap();
    assert!(known.behind("shown").contains(&"base".to_owned()) && known.behind("base").is_empty());
    assert_eq!(
        ["make_sale", "setval", "make_date", "nextval", "random", "pg_sleep"].map(|it| known.uses_tables(it)),
        [true, true, false, false, false, false],
        "{known:?}"
    );
    contents.admit(server, &login("late", "we\"ird'")).unwrap();
    assert_eq!(undo(contents, server), []);
    rows(server, contents, program);
    locks(server, contents, program);
    schema(server, contents, program);
}

fn rows(server: &mut Server, contents: &mut PostgresContents, program: &mut Process) {
    let dump = r#"TABLE item; TABLE sale; TABLE "o'd d"; TABLE log; TABLE event; TABLE total; TABLE wide"#;
    let (saved, versions) = (program.sql(dump), contents.versions(server).unwrap());
    program.sql("UPDATE item SET sold = 1 WHERE id = 1");
    let after = contents.versions(server).unwrap();
    assert_eq!(after.keys().filter(|name| after[*name] != versions[*name]).collect::<Vec<_>>(), ["item"]);
    let changes = undo(contents, server);
    let expected = json!({"item": [[{"id": 1, "sold": 1, "twice": 2}], [{"id": 1, "sold": 0, "twice": 0}]]});
    assert_eq!((summary(&changes), &changes[0].generated[..]), (expected, &["id".to_owned()][..]));
    program.sql(r#"DELETE FROM "o'd d""#);
    assert_eq!(undo(contents, server)[0].removed[0]["n"], "0.12345678901234567890");
    for (statement, expected) in [
        ("DELETE FROM item", "item public.log sale"),
        ("INSERT INTO log VALUES (1); INSERT INTO audit.log VALUES (1)", "audit.log public.log"),
        ("TRUNCATE log", "child public.log"),
        (r#"UPDATE "o'd d" SET j = NULL"#, "o'd d"),
        ("UPDATE event SET n = 2", "event"),
        ("UPDATE item SET sold = 3; REFRESH MATERIALIZED VIEW total", "item total"),
        ("UPDATE wide SET t = '' WHERE id = 2", "wide"),
        ("UPDATE item SET sold = sold WHERE id = 1", ""),
        ("CREATE TEMP TABLE mine (id serial PRIMARY KEY); INSERT INTO mine DEFAULT VALUES", ""),
    ] {
        program.sql(statement);
        assert_eq!(objects(&undo(contents, server)), expected, "{statement}");
        assert_eq!(program.sql(dump), saved, "{statement}");
    }
    assert_eq!(program.sql("SELECT relhastriggers FROM pg_class WHERE relname = 'wide'"), "t");
    for _ in 0..3 {
        program.sql("UPDATE item SET sold = 1 WHERE id = 1");
        assert!(contents.restore(server, 100).unwrap());
        let next =
            "SELECT nextval('item_id_seq'), nextval('small'), nextval('cached'), array_agg(id) FROM item";
        assert_eq!(program.sql(next), "104|1|401|{1,2,3}");
    }
}

fn locks(server: &mut Server, contents: &mut PostgresContents, program: &mut Process) {
    program.sql("UPDATE item SET sold = 1; BEGIN; TABLE item");
    assert_eq!(objects(&undo(contents, server)), "item");
    program.sql("COMMIT; UPDATE item SET sold = 1; BEGIN; DELETE FROM wide; SELECT FROM item FOR UPDATE");
    assert_eq!(objects(&contents.changes(server).unwrap()), "item");
    assert!(!contents.restore(server, 0).unwrap());
    program.sql("LOCK item");
    assert_eq!(contents.versions(server).unwrap()["item"], "locked");
    assert_eq!(summary(&contents.changes(server).unwrap()), json!({"item": [[{"(locked)": true}], []]}));
    psql(server, "shop").sql("CREATE TABLE other ()");
    assert_eq!(objects(&contents.changes(server).unwrap()), "item schema");
    assert!(!contents.restore(server, 0).unwrap());
    program.sql("ROLLBACK; DROP TABLE other");
    assert_eq!(objects(&undo(contents, server)), "item");
}

fn schema(server: &mut Server, contents: &mut PostgresContents, program: &mut Process) {
    for (statement, reverse, expected) in [
        ("CREATE TABLE new AS SELECT 1", "DROP TABLE new", "new schema"),
        ("ALTER TABLE item ADD x int DEFAULT 1", "ALTER TABLE item DROP x", "item schema"),
        ("ALTER TABLE wide RENAME TO w", "ALTER TABLE w RENAME TO wide", "schema w wide"),
        ("CREATE INDEX i ON item (sold)", "DROP INDEX i", "schema"),
        ("CREATE TYPE mood AS ENUM ('ok')", "DROP TYPE mood", "schema"),
        ("CREATE FUNCTION f() RETURNS int RETURN 1", "DROP FUNCTION f", "schema"),
        ("CREATE ROLE r", "DROP ROLE r", "schema"),
        ("CREATE DATABASE d", "DROP DATABASE d (FORCE)", "schema"),
        ("SELECT lo_from_bytea(7, 'a')", "SELECT lo_unlink(7)", "pg_largeobject pg_largeobject_metadata"),
    ] {
        program.sql(statement);
        assert_eq!(objects(&contents.changes(server).unwrap()), expected, "{statement}");
        assert!(!contents.restore(server, 0).unwrap(), "{statement}");
        program.sql(reverse);
        assert_eq!(undo(contents, server), [], "{reverse}");
    }
    program.sql(
        "ALTER TABLE sale DISABLE TRIGGER note; DELETE FROM item WHERE id = 2;
        ALTER TABLE sale ENABLE TRIGGER note",
    );
    server.restart();
    contents.reconnect();
    assert_eq!(summary(&undo(contents, server)), json!({"item": [[], [{"id": 2, "sold": 5, "twice": 10}]]}));
}

#[test]
#[ignore = "needs shell, postgres"]
fn a_large_table_is_compared_by_its_journal() {
    let (server, contents) = (&mut Server::start(START, "ready to accept"), &mut PostgresContents::default());
    let mut program = psql(server, "postgres");
    program.sql("CREATE TABLE big (id int PRIMARY KEY, t text)");
    program.sql("INSERT INTO big SELECT n, 'a' FROM generate_series(1, 100000) n");
    program.sql("SELECT format('CREATE TABLE t%s (id serial)', n) FROM generate_series(1, 150) n \\gexec\n");
    contents.save(server).unwrap();
    for _ in 0..3 {
        program.sql("UPDATE big SET t = 'b' WHERE id = 500; DELETE FROM big WHERE id = 90000");
        let changes = undo(contents, server);
        assert_eq!(json!(changes[0].added), json!([{"id": 500, "t": "b"}]));
        assert_eq!(changes[0].removed.len(), 2);
    }
    assert_eq!(program.sql("SELECT count(*), max(t) FROM big"), "100000|a");
    assert_eq!(
        program.sql("SELECT tgrelid::regclass FROM pg_trigger WHERE tgname = 'fencepost_journal'"),
        "big"
    );
    program.sql("SET session_replication_role = replica; UPDATE big SET t = 'c' WHERE id = 7; UPDATE big SET t = 'd' WHERE id = 7");
    program.sql("BEGIN; DELETE FROM big WHERE id = 8; ROLLBACK; UPDATE big SET t = t WHERE id = 9");
    assert_eq!(
        summary(&undo(contents, server)),
        json!({"big": [[{"id": 7, "t": "d"}], [{"id": 7, "t": "a"}]]})
    );
    program.sql("TRUNCATE big; INSERT INTO big VALUES (1, 'a')");
    let first = contents.changes(server).unwrap().remove(0).added.remove(0);
    assert_eq!((&first["(rows)"], contents.restore(server, 0).unwrap()), (&json!(1), false));
    program.sql("UPDATE big SET t = 'b'");
    let second = contents.changes(server).unwrap().remove(0).added.remove(0);
    assert!(first["id"] == second["id"] && first["t"] != second["t"]);
    program.sql("CREATE UNLOGGED TABLE huge AS SELECT FROM generate_series(0, 1000000)");
    assert!(contents.changes(server).unwrap_err().to_string().contains("at most 1000000 rows"));
}
