use super::MysqlSession;
use super::packet::encode;
use crate::sql::testing::{Turn, damaged, facts, play, seeded};
use crate::{Fact, Failure, Handling, Login, Output, Session};
use proptest::prelude::*;

/// A greeting that offers every capability.
const GREETING: &[u8] =
    b"\x0a10.11\0\x01\0\0\0challeng\0\xff\xff\x2d\x02\0\xff\xff\x15\0\0\0\0\0\0\x1d\0\0\0";
const IDLE: &[u8] = b"\0\0\0\x02\0\0\0";
const OPEN: &[u8] = b"\0\0\0\x03\0\0\0";
const EOF: &[u8] = b"\xfe\0\0\x03\0";
const COLUMN: &[u8] = b"\x03def\0\0\0\x04sold\0\x0c\x3f\0\x0b\0\0\0\x03\0\0\0\0\0";
const WITH_TYPES: &[u8] = b"\x17\x07\0\0\0\0\x01\0\0\0\0\x01\x01\0\xff";
const WITHOUT_TYPES: &[u8] = b"\x17\x07\0\0\0\0\x01\0\0\0\0\0\xff";

fn response(capabilities: u32) -> Vec<u8> {
    [&capabilities.to_le_bytes()[..], &[0; 28], b"ann\0\0shop\0"].concat()
}

fn answer(payloads: &[&[u8]]) -> Turn {
    Turn::Server(payloads.iter().zip(1..).flat_map(|(payload, sequence)| encode(sequence, payload)).collect())
}

fn exchange(command: &[u8], handling: Handling, payloads: &[&[u8]]) -> Vec<Turn> {
    vec![Turn::Program(encode(0, command), handling), answer(payloads)]
}

fn query(sql: &str, payloads: &[&[u8]]) -> Vec<Turn> {
    exchange(format!("\x03{sql}").as_bytes(), Handling::Normal, payloads)
}

fn log_in(capabilities: u32) -> Vec<Turn> {
    let response = Turn::Program(encode(1, &response(capabilities)), Handling::Normal);
    vec![Turn::Server(encode(0, GREETING)), response, Turn::Server(encode(2, IDLE))]
}

fn run(turns: &[Turn], capabilities: u32) -> Output {
    let mut session = MysqlSession::new(false);
    play(&mut session, &log_in(capabilities), 999);
    play(&mut session, turns, 999)
}

fn lost_update() -> Vec<Turn> {
    let same_value = b"\0\0\0\x03\0\0\0\x28Rows matched: 1  Changed: 0  Warnings: 0";
    [
        query("begin", &[OPEN]),
        query("select sold from Item", &[b"\x01", COLUMN, EOF, b"\x015", EOF]),
        query("update Item set sold = 6", &[same_value]),
        query("commit", &[IDLE]),
    ]
    .concat()
}

fn failed_execution() -> Vec<Turn> {
    let prepared = b"\0\x07\0\0\0\0\0\x01\0\0\0\0";
    [
        exchange(b"\x16delete from item where id = ?", Handling::Normal, &[prepared, COLUMN, EOF]),
        exchange(WITH_TYPES, Handling::Fail, &[IDLE]),
        exchange(WITHOUT_TYPES, Handling::Normal, &[IDLE]),
    ]
    .concat()
}

fn held_write() -> Vec<Turn> {
    let mut turns = exchange(b"\x03delete from item", Handling::HoldCommit, &[OPEN]);
    turns.extend([answer(&[b"\0\x02\0\x03\0\0\0"]), Turn::Commit, answer(&[IDLE])]);
    turns
}

fn everything() -> Vec<Turn> {
    [log_in(0x8208), lost_update(), failed_execution(), held_write()].concat()
}

#[test]
fn the_greeting_offers_only_what_is_followed() {
    let mut session = MysqlSession::new(false);
    let greeting = session.answer(&encode(0, GREETING)).to_program;
    assert_eq!(&greeting[24..26], b"\xdf\xf7");
    assert!(greeting.ends_with(&[0; 4]) && session.wanted_tls());
    let login = session.receive(&encode(1, &response(0x8208))).remove(0).login;
    assert_eq!(login, Some(Login { user: "ann".into(), database: "shop".into() }));
    assert!(!session.wanted_tls());
    let login = session.receive(&encode(0, b"\x03USE Other")).remove(0).login;
    assert_eq!(login, Some(Login { user: "ann".into(), database: "Other".into() }));
}

#[test]
fn the_server_does_not_notice_tls() {
    let mut session = MysqlSession::new(true);
    session.answer(&encode(0, GREETING));
    let request = session.receive(&[&encode(1, &response(0x8a08)[..32])[..], b"hello"].concat()).remove(0);
    assert_eq!(&request.bytes[36..], b"hello");
    assert_eq!(
        session.forward(0, request, Handling::Normal),
        Output { starts_tls: true, ..Output::default() }
    );
    let turns =
        [Turn::Program(encode(2, &response(0x8a08)), Handling::Normal), Turn::Server(encode(2, IDLE))];
    let output = play(&mut session, &turns, 1);
    assert_eq!(
        (output.to_server, output.to_program),
        (encode(1, &[&response(0x8208)[..32], b"root\0\0shop\0"].concat()), encode(3, IDLE))
    );
}

#[test]
fn an_update_to_the_same_value_is_a_write() {
    let read = Fact::Read {
        object: "Item".into(),
        result: "sold = 5".into(),
        cells: vec![("sold".into(), "5".into())],
    };
    let wrote = Fact::Wrote { object: "Item".into(), rows: 1 };
    assert_eq!(facts(&run(&lost_update(), 0x8208)), [Fact::TookSnapshot, read, wrote, Fact::Committed]);
}

#[test]
fn follows_results_without_eof_packets() {
    let turns = query("select get_lock('a', 0)", &[b"\x01", COLUMN, b"\x010", b"\xfe\0\0\x02\0\0\0"]);
    assert_eq!(facts(&run(&turns, 0x0100_8208)), [Fact::Refused { lock: "lock a".into() }]);
}

#[test]
fn ddl_commits_the_transaction_before_it() {
    let turns = [&lost_update()[..6], &query("drop table a", &[IDLE])].concat();
    let dropped = Fact::Wrote { object: "a".into(), rows: 0 };
    assert_eq!(run(&turns, 0x8208).answered[2].1, [Fact::Committed, dropped, Fact::Committed]);
}

#[test]
fn the_types_of_a_failed_execution_reach_the_server_later() {
    let output = run(&failed_execution(), 0x8208);
    assert!(matches!(
        facts(&output)[..],
        [Fact::Failed { kind: Failure::Injected, .. }, Fact::Unmatched { .. }]
    ));
    assert!(output.to_server.ends_with(&[encode(0, b"\x1a\x07\0\0\0"), encode(0, WITH_TYPES)].concat()));
}

#[test]
fn the_statements_of_a_query_are_sent_one_by_one_until_one_fails() {
    const ERROR: &[u8] = b"\xff\x26\x04#23000";
    let turns =
        [query("delete from a;delete from b;delete from c", &[IDLE]), vec![answer(&[ERROR])]].concat();
    let output = run(&turns, 0x1_8208);
    assert_eq!(output.to_server, [encode(0, b"\x03delete from a"), encode(0, b"\x03delete from b")].concat());
    assert_eq!(output.to_program, [encode(1, b"\0\0\0\x0a\0\0\0"), encode(2, ERROR)].concat());
    assert_eq!(output.answered.iter().map(|(_, facts)| facts.len()).collect::<Vec<_>>(), [1, 1, 0]);
    assert_eq!(
        run(&turns[..1], 0x8208).to_server,
        encode(0, b"\x03delete from a;delete from b;delete from c")
    );
}

#[test]
fn a_held_answer_waits_for_its_commit() {
    let held = run(&held_write()[..3], 0x8208);
    assert!(held.is_commit_held && held.to_program.is_empty());
    let output = run(&held_write(), 0x8208);
    assert_eq!(output.to_program, encode(1, b"\0\x02\0\x02\0\0\0"));
    assert_eq!(facts(&output), [Fact::Wrote { object: "item".into(), rows: 2 }, Fact::Committed]);
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn chunking_changes_nothing(size in 1..60_usize) {
        let whole = play(&mut MysqlSession::new(false), &everything(), 999);
        prop_assert_eq!(play(&mut MysqlSession::new(false), &everything(), size), whole);
    }

    #[test]
    fn damaged_bytes_do_not_panic(turns in damaged(everything()), size in 1..60_usize, offers_tls: bool) {
        play(&mut MysqlSession::new(offers_tls), &turns, size);
    }
}
