//! Checks the messages that transcripts give for conversations in each protocol.

use fencepost_wire::transcript::Transcripts;
use proptest::prelude::*;
use proptest::sample::Index;

/// The bytes of the client and of the server in alternation, beginning with the client.
type Turns = Vec<Vec<u8>>;

fn turns(texts: &[&str]) -> Turns {
    texts.iter().map(|text| text.replace('\n', "\r\n").into()).collect()
}

fn read(turns: &Turns, size: usize) -> Vec<String> {
    let (mut transcripts, mut messages) = (Transcripts::default(), Vec::new());
    for (turn, send) in turns.iter().zip([Transcripts::client_sent, Transcripts::server_sent].iter().cycle())
    {
        messages.extend(turn.chunks(size).flat_map(|chunk| send(&mut transcripts, (), chunk)));
    }
    for message in &messages {
        assert!((1..=24).contains(&message.name.len()) && message.text.chars().count() <= 110);
        assert!(!message.text.contains(char::is_control));
    }
    messages.iter().map(|message| format!("{}: {}", message.name, message.text)).collect()
}

#[track_caller]
fn check(turns: &Turns, expected: &[&str]) {
    assert_eq!(read(turns, usize::MAX), expected);
    assert_eq!(read(turns, 1), expected);
}

fn redis() -> Turns {
    turns(&[
        "*1\n$5\nmulti\nSET orders 3fa9c1d23fa9c1d23fa9c1d23fa9c1d2 NX\nEXEC\nSUBSCRIBE a b\nPING\n",
        "+OK\n>1\n+invalidate\n|1\n+a\n:1\n+QUEUED\n*2\n$-1\n*1\n$4\n\x1b\u{202e}\n\
         *3\n+subscribe\n+a\n:1\n*3\n+subscribe\n+b\n:2\n*3\n+message\n+a\n+0\n*2\n+pong\n$0\n\n",
    ])
}

fn tagged(messages: &[&[u8]]) -> Vec<u8> {
    messages
        .iter()
        .flat_map(|it| [&it[..1], &(it.len() as u32 + 3).to_be_bytes(), &it[1..]].concat())
        .collect()
}

fn postgres() -> Turns {
    vec![
        b"\0\0\0\x08\x04\xd2\x16\x2f".into(),
        b"N".into(),
        b"\0\0\0\x10\0\x03\0\0user\0a\0\0".into(),
        tagged(&[b"R\0\0\0\x03"]),
        tagged(&[b"phunter2\0", b"Ps\0SELECT f($1)\0\0\0", b"DSs\0", b"S"]),
        tagged(&[
            b"ZI",
            b"1",
            b"t\0\x01\0\0\0\x15",
            b"T\0\x01f\0\0\0\0\0\0\0\0\0\0\x10\0\0\0\0\0\0\0\0",
            b"ZI",
        ]),
        tagged(&[
            b"P\0oops\0\0\0",
            b"DS\0",
            b"S",
            b"B\0s\0\0\x01\0\x01\0\x01\0\0\0\x02\xff\xff\0\0",
            b"E\0\0\0\0\0",
            b"S",
        ]),
        tagged(&[
            b"ESERROR\0C42601\0Msyntax\0\0",
            b"ZI",
            b"2",
            b"A\0\0\0\0c\0hunter2\0",
            b"D\0\x01\0\0\0\x01t",
            b"CSELECT 1\0",
            b"ZI",
        ]),
    ]
}

fn packets(first: u8, payloads: &[&[u8]]) -> Vec<u8> {
    payloads
        .iter()
        .zip(first..)
        .flat_map(|(it, number)| [&[it.len() as u8, 0, 0, number], *it].concat())
        .collect()
}

/// A conversation with query attributes and cached column definitions.
fn mysql() -> Turns {
    let column = b"\x03def\0\0\0\x01f\0\0\x0c\0\0\0\0\0\0\x01\0\0\0\0\0";
    vec![
        vec![],
        packets(0, &[b"\x0a8\0....12345678\0\xff\xff...\xff\xff"]),
        packets(1, &[b"\0\x02\0\x09"]),
        packets(2, &[b"\0\0\0\x02\0\0\0"]),
        packets(0, &[b"\x16SELECT GET_LOCK(?, 0)"]),
        packets(1, &[b"\0\x07\0\0\0\x01\0\x01\0\0\0\0", column, column]),
        packets(0, &[b"\x17\x07\0\0\0\0\x01\0\0\0\x01\0\x01\xfe\0\0\x06orders"]),
        packets(1, &[b"\x01\0", b"\0\0\x01", b"\xfe\0\0\x02\0\0\0"]),
        packets(0, &[b"\x03\0\x01CREATE USER a IDENTIFIED BY 'hunter2'"]),
        packets(1, &[b"\xff\x28\x04#42000near 'hunt"]),
    ]
}

fn http() -> Turns {
    turns(&[
        "PUT /a?token=7&ttl=10 HTTP/1.1\nContent-Length: 7\n\nvalue=7HEAD / HTTP/1.1\n\nGET /watch HTTP/1.1\n\n",
        "HTTP/1.1 100 Continue\n\nHTTP/1.1 201 Created\nContent-Length: 4\n\ntrueHTTP/1.1 200 OK\nContent-Length: 4\n\n\
         HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n2\n{\"\nb\na\":1}\n{}\n\n0\n\n",
    ])
}

#[test]
fn redis_replies_find_their_commands_among_pushes() {
    check(
        &redis(),
        &[
            "multi: MULTI",
            "set: SET orders 3fa9c1d2… NX",
            "exec: EXEC",
            "subscribe: SUBSCRIBE a b",
            "ping: PING",
            "multi-reply: OK",
            "push: [invalidate]",
            "set-reply: QUEUED",
            r"exec-reply: [nil, [\u{1b}\u{202e}]]",
            "subscribe-reply: [subscribe, a, 1]",
            "subscribe-reply: [subscribe, b, 2]",
            "push: [message, a, 0]",
            "ping-reply: [pong, \"\"]",
        ],
    );
}

#[test]
fn prepared_statements_show_parameters_and_results() {
    check(
        &postgres(),
        &[
            "select: SELECT f(-1)",
            "oops-reply: ERROR 42601 syntax",
            "push: NOTIFY c ***",
            "select-reply: true",
        ],
    );
    check(
        &mysql(),
        &[
            "select: SELECT GET_LOCK('orders', 0)",
            "select-reply: 1",
            "create: CREATE USER a IDENTIFIED BY ***",
            "create-reply: ERROR 1064 ***",
        ],
    );
}

#[test]
fn http_streams_give_an_answer_and_then_pushes() {
    check(
        &http(),
        &[
            "put: PUT /a?token=***&ttl=10 value=7",
            "head: HEAD /",
            "get: GET /watch",
            "put-reply: 201 true",
            "head-reply: 200",
            "get-reply: 200 {\"a\":1}",
            "push: {}",
        ],
    );
}

#[test]
fn scripts_and_passwords_outlive_their_connection() {
    let mut transcripts = Transcripts::default();
    transcripts.client_sent(1, b"AUTH hunter2\nSCRIPT LOAD \"redis.call('get') redis.pcall('del')\"\n");
    transcripts.forget(&1);
    let sent = transcripts.client_sent(2, b"EVALSHA 0fe5c67c96d81f3a577f376673c5e9139a407c0c 1 orders\n");
    assert_eq!(sent[0].text, "EVALSHA (GET, DEL) orders");
    assert_eq!(
        transcripts.hide_passwords("hunter2 redis://:a@b@h:1/0 pg://u:a/b@h http://h:80/@a"),
        "*** redis://:***@h:1/0 pg://u:***@h http://h:80/@a"
    );
}

#[test]
fn no_part_of_a_password_is_shown() {
    let long = "hunt".repeat(100);
    let mut cases = vec![
        turns(&["CONFIG GET *\n", "%1\n$10\nmasterauth\n$4\nhunt\n"]),
        turns(&["MULTI\nACL GENPASS\nEXEC\n", "+OK\n+QUEUED\n*1\n$4\nhunt\n"]),
        turns(&["GET http://hunt@h/?api%5Fkey=hunt&a=%7B%22pwd%22:%22hunt1%22 HTTP/1.1\n\n"]),
        turns(&["GET /hunt HTTP/1.1\nAuthorization: Basic YTpodW50\n\n"]),
    ];
    for start in [
        "auth ",
        "AUTH u ",
        "HELLO 3 AUTH u ",
        "MIGRATE h 1 k 0 1 AUTH ",
        "MIGRATE h 1 k 0 1 AUTH2 u ",
        "CONFIG SET a b requirepass ",
        "ACL SETUSER u on >",
        "SENTINEL SET m auth-pass ",
    ] {
        cases.push(turns(&[&format!("{start}{long}\nECHO a{long}\n"), "-ERR bad 'hunt'\n"]));
    }
    for body in [
        r#"{"Password": "a\"hunt"}"#,
        r#"{"secrets":["a","hunt"]}"#,
        r#"{"a":"{\"token\":\"hunt"#,
        "a=1&pass=hunt",
    ] {
        cases.push(turns(&[&format!("POST / HTTP/1.1\nContent-Length: {}\n\n{body}", body.len())]));
    }
    for sql in [
        "ALTER ROLE a PASSWORD $$hunt$$",
        "ALTER ROLE a PASSWORD \"hunt\"",
        "DO $$ALTER ROLE a PASSWORD'hunt'$$",
        "SELECT dblink('password=hunt')",
        "INSERT INTO u (password, a) VALUES ('hunt', 1)",
    ] {
        cases.push(
            [postgres(), vec![tagged(&[format!("Q{sql}\0").as_bytes()]), tagged(&[b"EMnear hunt\0\0"])]]
                .concat(),
        );
    }
    for case in cases {
        let text = read(&case, 7).join("\n");
        assert!(text.contains("***") && !text.contains("hunt"), "{text}");
    }
}

#[test]
fn other_protocols_and_huge_messages_give_nothing() {
    let huge = "a".repeat(1 << 20);
    let (command, request) = (format!("SET a {huge}\n"), format!("GET / HTTP/1.1\nA: {huge}\n\n"));
    for start in
        ["PRI * HTTP/2.0\n\nSM\n\n", "\x16\x03\x01", "get a\n", "\0\0\0\x08\0\0\0\0", &command, &request]
    {
        for size in [1000, usize::MAX] {
            assert!(read(&turns(&[start, "+OK\n", "PING\n"]), size).is_empty(), "{start:.20}");
        }
    }
}

proptest! {
    #[test]
    fn chunking_does_not_matter_even_with_arbitrary_bytes(
        mut turns in prop::sample::select(vec![redis(), postgres(), mysql(), http(), vec![vec![]; 2]]),
        changes in prop::collection::vec(any::<(Index, Index, u8)>(), 0..4),
        (noisy, noise) in any::<(Index, Vec<u8>)>(),
        size in 1..20_usize,
    ) {
        noisy.get_mut(&mut turns).extend(noise);
        for (turn, at, byte) in changes {
            let turn = turn.get_mut(&mut turns);
            if !turn.is_empty() {
                *at.get_mut(turn) = byte;
            }
        }
        prop_assert_eq!(read(&turns, size), read(&turns, usize::MAX));
    }
}
