use crate::server::{Process, Server, objects, summary, undo};
use fencepost_wire::mysql::MysqlContents;
use fencepost_wire::{Contents, Login};
use serde_json::json;

const START: &str = "set -- --no-defaults --datadir=$PWD/data --tmpdir=$PWD --skip-name-resolve \
    --innodb-buffer-pool-size=16M \
    --innodb-log-file-size=4M --innodb-use-native-aio=0 --innodb-flush-method=nosync --debug-no-sync \
    --innodb-stats-persistent=0
    [ -d data ] || mariadb-install-db $* --auth-root-authentication-method=normal --skip-test-db
    exec mariadbd $* --port=$PORT --bind-address=127.0.0.1 --socket=socket";

/// Starts a server, and a shell that is connected to its database `shop`.
fn start(contents: &mut MysqlContents) -> (Server, Process) {
    let mut server = Server::start(START, "ready for connections");
    contents.admit(&mut server, &Login { user: "app".to_owned(), database: "shop".to_owned() }).unwrap();
    let program = server.spawn(
        "exec mariadb --no-defaults -nNB --default-character-set=utf8mb4 -h 127.0.0.1 -P $PORT -u root shop",
    );
    (server, program)
}

const SCHEMA: &str = r#"
    CREATE TABLE item (id int AUTO_INCREMENT PRIMARY KEY, sold int, twice int AS (sold * 2) STORED);
    CREATE TABLE sale (id tinyint AUTO_INCREMENT PRIMARY KEY, item int,
        FOREIGN KEY (item) REFERENCES item (id) ON DELETE CASCADE);
    INSERT INTO item (sold) VALUES (0), (5), (7); INSERT INTO sale (item) VALUES (1);
    CREATE TABLE `o'd` (a varchar(9) CHARSET latin1, b varchar(9) CHARSET utf8mb4, n decimal(30, 20),
        j json, x blob,
        f float, bits bit(9), t timestamp(6) NULL, p point, z int(4) ZEROFILL, e enum('x', 'y'), u uuid);
    INSERT INTO `o'd` VALUES ('é\\', '''', 0.12345678901234567890, '{"a": 1}',
        x'00ff', 1.2345678, 300, NOW(6),
        POINT(1, 2), 7, 'y', UUID());
    CREATE TABLE pair (a varchar(9), b varbinary(9), PRIMARY KEY (a, b)); INSERT INTO pair VALUES ('ab', 'c');
    CREATE TABLE log (n int) ENGINE MyISAM; INSERT INTO log VALUES (3), (1), (1);
    CREATE TABLE watched (n int); CREATE TRIGGER note AFTER INSERT ON watched FOR EACH ROW SET @n = 1;
    CREATE VIEW total AS SELECT SUM(sold) FROM item; CREATE SEQUENCE ticket;
    CREATE FUNCTION Make_Sale() RETURNS int RETURN 1;
    CREATE DATABASE audit; CREATE TABLE audit.log (n int)"#;

#[test]
#[ignore = "needs shell, mariadbd"]
fn changes_are_seen_and_undone() {
    let contents = &mut MysqlContents::default();
    let (server, program) = &mut start(contents);
    program.sql(SCHEMA);
    contents.save(server).unwrap();
    let known = contents.definitions(server, "").unwrap();
    assert!(known.uses_tables("make_sale") && !known.uses_tables("now"), "{known:?}");
    contents.admit(server, &Login { user: "late".to_owned(), database: "we`ird'".to_owned() }).unwrap();
    assert_eq!(undo(contents, server), []);
    rows(server, contents, program);
    locks(server, contents, program);
    schema(server, contents, program);
}

fn rows(server: &mut Server, contents: &mut MysqlContents, program: &mut Process) {
    let dump = "SELECT * FROM item; SELECT * FROM log; CHECKSUM TABLE sale, `o'd`, pair";
    let (saved, versions) = (program.sql(dump), contents.versions(server).unwrap());
    program.sql("UPDATE item SET sold = 1 WHERE id = 1");
    let after = contents.versions(server).unwrap();
    assert_eq!(after.keys().filter(|name| after[*name] != versions[*name]).collect::<Vec<_>>(), ["item"]);
    let changes = undo(contents, server);
    let expected = json!({"item": [[{"id": 1, "sold": 1, "twice": 2}], [{"id": 1, "sold": 0, "twice": 0}]]});
    assert_eq!((summary(&changes), &changes[0].generated[..]), (expected, &["id".to_owned()][..]));
    program.sql("DELETE FROM `o'd`");
    let row = &undo(contents, server)[0].removed[0];
    let expected = json!(["0.12345678901234567890", r#"{"a": 1}"#, "\\x00ff", 7]);
    assert_eq!(json!([row["n"], row["j"], row["x"], row["z"]]), expected);
    for (statement, expected) in [
        ("DELETE FROM item", "item sale"),
        ("INSERT INTO log VALUES (1); INSERT INTO audit.log VALUES (1)", "audit/log shop/log"),
        ("TRUNCATE log", "shop/log"),
        ("UPDATE `o'd` SET f = 1.2345679 + 0.000001", "o'd"),
        ("UPDATE pair SET a = 'a', b = 'bc'", "pair"),
        ("UPDATE pair SET a = 'AB'", "pair"),
        ("CREATE TEMPORARY TABLE mine (n int); INSERT INTO mine VALUES (1)", ""),
    ] {
        program.sql(statement);
        assert_eq!(objects(&undo(contents, server)), expected, "{statement}");
        assert_eq!(program.sql(dump), saved, "{statement}");
    }
    for (shift, expected) in [(200, "404\t2\t201"), (0, "4\t2\t1")] {
        assert!(contents.restore(server, shift).unwrap());
        program.sql("INSERT INTO item () VALUES (); INSERT INTO sale () VALUES ()");
        let ids = "SELECT (SELECT MAX(id) FROM item), (SELECT MAX(id) FROM sale), NEXTVAL(ticket)";
        assert_eq!(program.sql(ids), expected);
    }
    undo(contents, server);
}

fn locks(server: &mut Server, contents: &mut MysqlContents, program: &mut Process) {
    program.sql("UPDATE item SET sold = 1; BEGIN; SELECT * FROM item");
    assert_eq!(objects(&undo(contents, server)), "item");
    program.sql("COMMIT; UPDATE item SET sold = 1; BEGIN; DELETE FROM pair; SELECT * FROM item FOR UPDATE");
    assert_eq!(objects(&contents.changes(server).unwrap()), "item");
    assert!(!contents.restore(server, 0).unwrap());
    program.sql("ROLLBACK; LOCK TABLES item WRITE");
    assert_eq!(contents.versions(server).unwrap()["item"], "locked");
    assert_eq!(summary(&contents.changes(server).unwrap()), json!({"item": [[{"(locked)": true}], []]}));
    assert!(!contents.restore(server, 0).unwrap());
    program.sql("UNLOCK TABLES");
    assert_eq!(objects(&undo(contents, server)), "item");
}

fn schema(server: &mut Server, contents: &mut MysqlContents, program: &mut Process) {
    for (statement, reverse, expected) in [
        ("CREATE TABLE new AS SELECT 1 n", "DROP TABLE new", "new schema"),
        ("ALTER TABLE item ADD x int DEFAULT 1", "ALTER TABLE item DROP x", "item schema"),
        ("RENAME TABLE pair TO p", "RENAME TABLE p TO pair", "p pair schema"),
        ("CREATE INDEX i ON item (sold)", "DROP INDEX i ON item", "schema"),
        ("EXECUTE IMMEDIATE 'CREATE VIEW v AS SELECT 1'", "DROP VIEW v", "schema"),
        ("CREATE USER u", "DROP USER u", "schema"),
        ("CREATE DATABASE d", "DROP DATABASE d", "schema"),
        ("INSERT INTO watched VALUES (1)", "DELETE FROM watched", "watched"),
    ] {
        program.sql(statement);
        assert_eq!(objects(&contents.changes(server).unwrap()), expected, "{statement}");
        assert!(!contents.restore(server, 0).unwrap(), "{statement}");
        program.sql(reverse);
        assert_eq!(undo(contents, server), [], "{reverse}");
    }
    program.sql("DELETE FROM item WHERE id = 2; FLUSH TABLES");
    server.restart();
    contents.reconnect();
    assert_eq!(summary(&undo(contents, server)), json!({"item": [[], [{"id": 2, "sold": 5, "twice": 10}]]}));
}

#[test]
#[ignore = "needs shell, mariadbd"]
fn only_the_changed_rows_of_a_large_table_are_reported() {
    let contents = &mut MysqlContents::default();
    let (server, program) = &mut start(contents);
    program
        .sql("CREATE TABLE big (id int PRIMARY KEY, t varchar(9)) SELECT seq id, 'a' t FROM seq_1_to_100000");
    contents.save(server).unwrap();
    for _ in 0..2 {
        program.sql("UPDATE big SET t = 'b' WHERE id = 500; DELETE FROM big WHERE id = 90000");
        let changes = undo(contents, server);
        assert_eq!(json!(changes[0].added), json!([{"id": 500, "t": "b"}]));
        assert_eq!(changes[0].removed.len(), 2);
    }
    assert_eq!(program.sql("SELECT COUNT(*), MAX(t) FROM big"), "100000\ta");
}

#[test]
#[ignore = "needs shell, mariadbd"]
fn a_journal_misses_no_change_of_a_large_table() {
    let contents = &mut MysqlContents::default();
    let (server, program) = &mut start(contents);
    program.sql(
        "CREATE TABLE big (id int PRIMARY KEY, t varchar(9), u int) SELECT seq id, 'a' t, 0 u FROM seq_1_to_6000;
        CREATE TABLE child (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES big (id) ON DELETE CASCADE) SELECT id FROM big;
        CREATE TABLE emptied (id int PRIMARY KEY) SELECT id FROM big",
    );
    contents.save(server).unwrap();
    assert_eq!(program.sql("SELECT DISTINCT event_object_table FROM information_schema.triggers WHERE trigger_schema = 'shop' ORDER BY 1"), "big\nemptied");
    program.sql("UPDATE big SET t = 'b' WHERE id = 7; DELETE FROM big WHERE id = 7; BEGIN; UPDATE big SET u = 1; ROLLBACK");
    let expected = json!({"big": [[], [{"id": 7, "t": "a", "u": 0}]], "child": [[], [{"id": 7}]]});
    assert_eq!(summary(&undo(contents, server)), expected);
    program.sql("TRUNCATE emptied");
    assert_eq!(contents.changes(server).unwrap()[0].added[0]["(rows)"], 0);
    assert!(!contents.restore(server, 0).unwrap());
    program.sql("ALTER TABLE big DROP u");
    let first = contents.changes(server).unwrap().remove(0).added.remove(0);
    program.sql("UPDATE big SET t = 'b' WHERE id = 7");
    let second = contents.changes(server).unwrap().remove(0).added.remove(0);
    assert!(first["id"] == second["id"] && first["t"] != second["t"]);
}

#[test]
#[ignore = "needs shell, mariadbd"]
fn the_catalogue_says_what_a_view_reads() {
    let contents = &mut MysqlContents::default();
    let (server, program) = &mut start(contents);
    program.sql("CREATE TABLE base (n INT); CREATE VIEW shown AS SELECT n FROM base");
    assert_eq!(contents.definitions(server, "").unwrap().behind("shown"), ["base"]);
}
