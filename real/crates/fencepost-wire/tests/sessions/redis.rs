use crate::run;
use fencepost_wire::redis::RedisSession;
use fencepost_wire::{Fact, Failure, Session, StatementKind, Verb};

const BUSY: &str =
    "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n";

#[test]
fn a_script_has_one_name_for_eval_and_evalsha() {
    let program =
        "PING\nEVALSHA E0E1F9FABFC9D4800C877A703B823AC0578FF8DB 1 lock:1\nEVAL 'return 1' 1 lock:2\n";
    let seen = run(RedisSession::new, program, "+PONG\r\n-NOSCRIPT No matching script\r\n:1\r\n");
    assert!(seen.statements.iter().all(|statement| statement.name == "script e0e1f9fa lock:?"));
    assert!(matches!(seen.answered[0].1[..], [Fact::Failed { kind: Failure::Resend, .. }]));
    assert_eq!(seen.answered[1], (1, vec![]));
}

#[test]
fn exec_stands_for_its_transaction() {
    let server = "+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*-1\r\n";
    let seen = run(RedisSession::new, "WATCH w\nMULTI\nGET a:1\nINCR b\nEXEC\n", server);
    assert_eq!(seen.statements[0].kind, StatementKind::Read);
    assert_eq!(
        (&*seen.statements[1].name, seen.statements[1].kind),
        ("EXEC [GET a:?; INCR b]", StatementKind::Write)
    );
    assert_eq!(seen.answered[1].1[0], Fact::Unmatched { object: "w".into() });
    assert!(matches!(seen.answered[1].1[1..], [Fact::Failed { kind: Failure::Conflict, .. }]));
}

#[test]
fn a_message_is_published_unless_its_transaction_is_dropped() {
    let program = "PUBLISH a 1\nMULTI\nPUBLISH b 2\nDISCARD\nMULTI\nPUBLISH c x\nEXEC\n";
    let seen =
        run(RedisSession::new, program, ":0\r\n+OK\r\n+QUEUED\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:0\r\n");
    let published = |channel: &str, message| vec![Fact::Published { channel: channel.into(), message }];
    assert_eq!(seen.answered, [(0, published("a", 1.into())), (1, published("c", "x".into()))]);
}

#[test]
fn injected_errors_keep_their_place() {
    let program = "GET a\nDEL fail\nMULTI\nDEL fail\nEXEC\nGET b\n";
    let seen = run(RedisSession::new, program, "_\r\n+OK\r\n+QUEUED\r\n+OK\r\n_\r\n");
    assert_eq!(seen.to_server, "GET a\nMULTI\nDEL fail\n*1\r\n$7\r\nDISCARD\r\nGET b\n");
    assert_eq!(seen.to_program, format!("_\r\n{BUSY}+OK\r\n+QUEUED\r\n{BUSY}_\r\n"));
}

#[test]
fn any_login_becomes_the_default_user() {
    let seen = run(RedisSession::new, "AUTH secret\nHELLO 3 SETNAME auth AUTH ann secret\n", "");
    assert_eq!((seen.to_server.matches("default").count(), seen.to_server.contains("ann")), (2, false));
}

#[test]
fn published_messages_are_no_replies() {
    for kind in ['*', '>'] {
        let event =
            |name: &str, count| format!("{kind}3\r\n${}\r\n{name}\r\n$1\r\na\r\n:{count}\r\n", name.len());
        let events =
            [("subscribe", 1), ("subscribe", 2), ("message", 0), ("unsubscribe", 1), ("unsubscribe", 0)];
        let server =
            events.map(|(name, count)| event(name, count)).concat() + "*1\r\n$7\r\nmessage\r\n-ERR no\r\n";
        let seen = run(RedisSession::new, "SUBSCRIBE a b\nUNSUBSCRIBE\nLRANGE l 0 1\nGET l\n", &server);
        assert_eq!(seen.answered.iter().map(|(_, facts)| facts.len()).collect::<Vec<_>>(), [0, 0, 1]);
        assert_eq!((&*seen.statements[0].name, seen.statements[0].verb), ("SUBSCRIBE a b", Verb::Listen));
        assert_eq!(seen.to_program, server);
    }
}

#[test]
fn a_partial_reply_is_passed_on_at_once() {
    assert_eq!(RedisSession::new().answer(b"$9\r\nab").to_program, b"$9\r\nab");
}

#[test]
fn a_transaction_accesses_its_keys_when_it_is_executed() {
    let requests = RedisSession::new().receive(b"SELECT 3\nWATCH a\nMULTI\nSET b 1 nx\nEXEC\nDEL b\n");
    let [queued, exec, next] = [3, 4, 5].map(|index| requests[index].access.clone().unwrap());
    assert!(queued.keys().is_empty() && exec.is_checked && exec.is_if_missing() && !next.is_checked);
    assert_eq!((exec.database, exec.keys()), (3, [&b"b"[..]].into()));
}
