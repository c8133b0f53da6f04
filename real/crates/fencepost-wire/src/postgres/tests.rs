use super::PostgresSession;
use super::message::encode;
use super::values::render;
use crate::sql::testing::{Turn, damaged, facts, play, seeded};
use crate::{Fact, Failure, Handling, Output, Session};
use proptest::prelude::*;

const STARTUP: &[u8] = b"\0\0\0\x12\0\x03\0\0user\0ann\0\0";
const SSL_REQUEST: &[u8] = b"\0\0\0\x08\x04\xd2\x16\x2f";
const COLUMN: &str = "T\0\x01sold\0\0\0\0\0\0\0\0\0\0\x17\0\x04\0\0\0\0\0\0";
/// The answers to an added statement.
const HIDDEN: &str = "3|1|2|CHIDDEN\0|3|3";

/// Encodes messages that are separated by `|`. Each begins with its tag.
fn messages(text: &str) -> Vec<u8> {
    text.split('|').flat_map(|message| encode(message.as_bytes()[0], &message.as_bytes()[1..])).collect()
}

fn exchange(request: &str, handling: Handling, answer: &str) -> Vec<Turn> {
    vec![Turn::Program(messages(request), handling), Turn::Server(messages(answer))]
}

fn query(sql: &str, answer: &str) -> Vec<Turn> {
    exchange(&format!("Q{sql}\0"), Handling::Normal, answer)
}

fn run(turns: &[Turn], size: usize) -> Output {
    let mut session = PostgresSession::new(false);
    play(
        &mut session,
        &[Turn::Program(STARTUP.into(), Handling::Normal), Turn::Server(messages("ZI"))],
        size,
    );
    play(&mut session, turns, size)
}

fn prepared_read() -> Vec<Turn> {
    let parse = "Ps\0select sold from item where id = $1 for update\0\0\0|DSs\0|H";
    let bind = "B\0s\0\0\x01\0\x01\0\x01\0\0\0\x04\0\0\0\x07\0\x01\0\x01|E\0\0\0\0\0|S";
    [
        query("begin isolation level repeatable read", "CBEGIN\0|ZT"),
        exchange(parse, Handling::Normal, &format!("1|t\0\x01\0\0\0\x17|{COLUMN}")),
        exchange(bind, Handling::Normal, "2|D\0\x01\0\0\0\x04\0\0\0\x05|CSELECT 1\0|ZT"),
        query("commit", "CCOMMIT\0|ZI"),
    ]
    .concat()
}

fn held_write(commit: &str) -> Vec<Turn> {
    let mut turns =
        exchange("Qdelete from item\0", Handling::HoldCommit, &format!("{HIDDEN}|CDELETE 2\0|ZT"));
    turns.extend([Turn::Commit, Turn::Server(messages(commit))]);
    turns
}

fn failed_commit() -> Vec<Turn> {
    let answer = "CROLLBACK\0|EC34000\0Mcursor \"fencepost_injected\" does not exist\0\0|ZI";
    [
        query("begin; delete from item", "CBEGIN\0|CDELETE 0\0|ZT"),
        exchange("Qcommit\0", Handling::Fail, answer),
    ]
    .concat()
}

fn two_writes(second: &str) -> Vec<Turn> {
    query("delete from a; delete from b", &format!("CBEGIN\0|ZT|CDELETE 1\0|ZT|{second}"))
}

fn everything() -> Vec<Turn> {
    [
        prepared_read(),
        two_writes("CDELETE 0\0|ZT|CCOMMIT\0|ZI"),
        held_write(&format!("{HIDDEN}|ZI")),
        failed_commit(),
    ]
    .concat()
}

#[test]
fn answers_requests_for_tls_and_finds_the_login() {
    let turns = [Turn::Program(SSL_REQUEST.into(), Handling::Normal)];
    assert!(play(&mut PostgresSession::new(true), &turns, 99).starts_tls);
    let mut session = PostgresSession::new(false);
    assert_eq!(play(&mut session, &turns, 99), Output { to_program: b"N".into(), ..Output::default() });
    assert!(session.wanted_tls());
    assert_eq!(session.receive(STARTUP)[0].login.as_ref().unwrap().database, "ann");
    assert!(!session.wanted_tls());
}

#[test]
fn follows_a_prepared_statement_in_a_transaction() {
    let expected = [
        Fact::TookSnapshot,
        Fact::Granted { lock: "item".into(), is_row: true },
        Fact::Read {
            object: "item".into(),
            result: "sold = 5".into(),
            cells: vec![("sold".into(), "5".into())],
        },
        Fact::Committed,
        Fact::Released { lock: "item".into() },
    ];
    assert_eq!(facts(&run(&prepared_read(), 999)), expected);
}

#[test]
fn a_lock_that_is_not_available_is_refused() {
    let turns = [
        query("begin; commit", "CBEGIN\0|CCOMMIT\0|ZI"),
        query("select pg_try_advisory_lock(1)", "D\0\x01\0\0\0\x01f|CSELECT 1\0|ZI"),
        query("begin; lock item nowait", "CBEGIN\0|EC55P03\0\0|ZE"),
        query("commit", "CROLLBACK\0|ZI"),
    ];
    let refused = |lock: &str| vec![Fact::Refused { lock: lock.into() }];
    let expected = [(1, refused("advisory lock 1")), (2, refused("item")), (3, vec![Fact::RolledBack])];
    assert_eq!(run(&turns.concat(), 999).answered, expected);
}

#[test]
fn a_notification_goes_out_with_its_commit() {
    let turns = [
        query("begin", "CBEGIN\0|ZT"),
        query("notify ship, '7'", "CNOTIFY\0|ZT"),
        query("savepoint a", "CSAVEPOINT\0|ZT"),
        query("notify undone", "CNOTIFY\0|ZT"),
        query("rollback to a", "CROLLBACK\0|ZT"),
        query("select pg_notify('mail', 'a'::text)", "CSELECT 1\0|ZT"),
    ];
    let ending =
        |word: &str| facts(&run(&[turns.concat(), query(word, &format!("C{word}\0|ZI"))].concat(), 999));
    let published = |channel: &str, message| Fact::Published { channel: channel.into(), message };
    assert_eq!(
        ending("COMMIT"),
        [published("ship", 7.into()), published("mail", "a".into()), Fact::Committed]
    );
    assert_eq!(ending("ROLLBACK"), [Fact::RolledBack]);
}

#[test]
fn the_statements_of_a_query_are_sent_one_by_one_in_a_transaction() {
    let wrote = |object: &str| vec![Fact::Wrote { object: object.into(), rows: 1 }];
    let output = run(&two_writes("CDELETE 1\0|ZT|CCOMMIT\0|ZI"), 1);
    assert_eq!(output.to_server, messages("QBEGIN\0|Qdelete from a\0|Q delete from b\0|QCOMMIT\0"));
    assert_eq!(output.to_program, messages("CDELETE 1\0|CDELETE 1\0|ZI"));
    assert_eq!(output.answered, [(1, wrote("a")), (2, wrote("b")), (3, vec![Fact::Committed])]);

    let failed = run(&two_writes(&format!("EC23503\0\0|ZE|{HIDDEN}|ZI")), 1);
    assert_eq!(failed.to_program, messages("CDELETE 1\0|EC23503\0\0|ZI"));
    assert!(matches!(facts(&failed)[1..], [Fact::Failed { .. }, Fact::RolledBack]));
    assert!(!String::from_utf8_lossy(&failed.to_server).contains("COMMIT"));
}

#[test]
fn a_session_can_ask_for_the_functions_unseen() {
    let mut session = PostgresSession::new(false).asking_for_functions(true);
    let answers = messages(&format!("ZI|{COLUMN}|D\0\x01\0\0\0\x03buy|CSELECT 1\0|ZI"));
    let turns = [Turn::Program(STARTUP.into(), Handling::Normal), Turn::Server(answers)];
    assert_eq!(play(&mut session, &turns, 1).to_program, messages("ZI"));
    let requests = session.receive(&messages("Qselect buy()\0|Qselect now()\0"));
    assert!(requests[0].statement.is_some() && requests[1].statement.is_none());
}

#[test]
fn a_held_answer_waits_for_its_commit() {
    let turns = held_write(&format!("{HIDDEN}|ZI"));
    let held = run(&turns[..2], 999);
    assert!(held.is_commit_held && held.to_program.is_empty());
    let output = run(&turns, 999);
    assert_eq!(output.to_program, messages("CDELETE 2\0|ZI"));
    assert_eq!(facts(&output), [Fact::Wrote { object: "item".into(), rows: 2 }, Fact::Committed]);
    let output = run(&held_write("3|1|2|EC40001\0\0|ZI"), 999);
    assert_eq!(output.to_program, messages("EC40001\0\0|ZI"));
    assert_eq!(facts(&output).last(), Some(&Fact::RolledBack));
}

#[test]
fn a_failed_commit_rolls_back() {
    let output = run(&failed_commit(), 999);
    assert!(matches!(
        output.answered[1].1[..],
        [Fact::Failed { kind: Failure::Injected, .. }, Fact::RolledBack]
    ));
    let shown = String::from_utf8_lossy(&output.to_program);
    assert!(shown.contains("57014") && !shown.contains("ROLLBACK"));
}

#[test]
fn renders_binary_values() {
    assert_eq!(render(Some(&59_i32.to_be_bytes()), 1082, &[1], 0), "'2000-02-29'");
    assert_eq!(render(Some(&(-1_i64).to_be_bytes()), 1184, &[1], 0), "'1999-12-31 23:59:59.999999'");
    assert_eq!(render(Some(&[0, 2, 0, 0, 0x40, 0, 0, 2, 0, 12, 0x13, 0x88]), 1700, &[1], 0), "-12.50");
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn chunking_changes_nothing(size in 1..60_usize) {
        prop_assert_eq!(run(&everything(), size), run(&everything(), 999));
    }

    #[test]
    fn damaged_bytes_do_not_panic(turns in damaged(everything()), size in 1..60_usize) {
        run(&turns, size);
    }

    #[test]
    fn no_binary_value_panics(
        bytes in prop::collection::vec(prop_oneof![any::<u8>(), 0..2_u8], 0..17),
        oid in prop::sample::select(vec![0, 20, 1007, 1082, 1083, 1114, 1700, 2950]),
    ) {
        render(Some(&bytes), oid, &[1], 0);
    }
}
