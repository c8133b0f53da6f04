use crate::{Transcript, run, run_in_chunks};
use fencepost_wire::http::{HttpSession, ResponseReader, ServiceRequest, Stub, is_request};
use fencepost_wire::{Call, Fact, Failure};
use serde_json::json;

fn play(program: &str) -> Transcript {
    let stubs =
        ["POST *.example.com/v1/* -> 201 {\"id\": 1}", "/v1/* -> 404"].map(|text| text.parse().unwrap());
    run(|| HttpSession::new("fallback", stubs.to_vec()), program, "")
}

fn call(program: &str) -> Call {
    match play(program).answered.remove(0).1.remove(0) {
        Fact::Called(call) => call,
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_first_matching_stub_answers() {
    let seen = play(
        "POST /v1/orders/17?a=1 HTTP/1.1\r\nHost: API.example.com:443\r\nExpect: 100-continue\r\n\
         Transfer-Encoding: chunked\r\n\r\n1;x\r\n[\r\n1\r\n]\r\n0\r\n\r\n\
         GET http://other/v1/x HTTP/1.1\r\n\r\nPOST /fail HTTP/1.1\r\n\r\nHEAD / HTTP/1.0\r\n\r\n",
    );
    let names: Vec<_> = seen.statements.iter().map(|statement| &statement.name).collect();
    assert_eq!(
        names,
        ["POST api.example.com/v1/orders/?", "GET other/v1/x", "POST fallback/fail", "HEAD fallback/"]
    );
    let statuses: Vec<_> = seen.to_program.split("HTTP/1.1 ").skip(1).map(|rest| &rest[..3]).collect();
    assert_eq!(statuses, ["100", "201", "404", "503", "200"]);
    assert!(matches!(seen.answered[2].1[..], [Fact::Failed { kind: Failure::Injected, .. }]));
    assert!(seen.closes && seen.to_program.ends_with("Content-Length: 2\r\n\r\n"));
}

#[test]
fn idempotency_keys_are_found() {
    let form = "POST / HTTP/1.1\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 24\r\n\r\n\
                a=1&a=%C3%A9&Idempoten=k";
    assert_eq!(call(form).body, json!({ "a": ["1", "é"], "Idempoten": "k" }));
    for program in
        [form, "POST /?idempotency_key=k HTTP/1.1\r\n\r\n", "PUT / HTTP/1.1\r\nPayPal-Request-Id: k\r\n\r\n"]
    {
        assert_eq!(call(program).key.as_deref(), Some("k"));
    }
    assert_eq!(call("POST / HTTP/1.1\r\n\r\n").key, None);
    let put = |body| call(&format!("PUT /a HTTP/1.1\r\nContent-Length: 1\r\n\r\n{body}")).key;
    assert!(put(1) == put(1) && put(1) != put(2));
}

#[test]
fn a_relay_keeps_the_order_of_answers() {
    let (first, last) =
        ("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n", "HTTP/1.0 201 OK\r\n\r\nuntil the end");
    let program = "HEAD / HTTP/1.1\r\n\r\nPOST /fail HTTP/1.1\r\n\r\nPOST / HTTP/1.1\r\n\r\n";
    let seen = run(|| HttpSession::relay("mock"), program, &format!("{first}{last}"));
    assert!(!seen.to_server.contains("fail"));
    assert!(seen.to_program.starts_with(&format!("{first}HTTP/1.1 503")) && seen.to_program.ends_with(last));
    assert!(matches!(seen.answered[2].1[..], [Fact::Called(_)]));
}

#[test]
fn http_2_is_opaque() {
    let preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    let seen = play(preface);
    assert_eq!((seen.answered, seen.closes), (vec![(0, vec![Fact::Opaque])], true));
    assert!(is_request(preface.as_bytes()) && is_request(b"POST /cut-o") && !is_request(b"GET /key\r\n"));
}

#[test]
fn a_stub_is_written_as_it_was_read() {
    for text in [
        "/* -> 500",
        "/a -> 302 -H 'Location: /b' -H \"A: 'b'\" moved",
        "POST a.example/b -> 200 {\"to\": \"->\"}",
    ] {
        assert_eq!(text.parse::<Stub>().unwrap().to_string(), text);
    }
    for text in
        ["", "/a", "host -> 200", "/a -> ok", "/a -> 99", "/a -> 200 -H A: b", "/a -> 200 -H 'A: b\r\nC: d'"]
    {
        assert!(text.parse::<Stub>().unwrap_err().starts_with("A stub needs"));
    }
}

#[test]
fn a_service_gets_a_whole_request_and_its_response_is_read() {
    let request =
        ServiceRequest { method: "POST".into(), target: "/buy".into(), headers: vec![], body: "n=1".into() };
    let sent = call(&String::from_utf8(request.encode("shop")).unwrap());
    assert_eq!((&*sent.host, sent.body), ("shop", json!({ "n": "1" })));
    let mut reader = ResponseReader::default();
    assert_eq!(reader.read(b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.0 500 Oops\r\n\r\n", false), []);
    let response = reader.read("€".repeat(2000).as_bytes(), true).remove(0);
    assert_eq!((response.status, response.body), (500, json!("€".repeat(1365))));
    assert_eq!(ResponseReader::default().read(b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\ncut", true), []);
}

#[test]
fn a_stub_sends_its_headers() {
    let stub = "/* -> 302 -H 'Set-Cookie: a=1' -H 'Set-Cookie: b=2' -H 'content-type: text/html' -H 'Content-Length: 9' hi";
    let seen = run(|| HttpSession::new("host", vec![stub.parse().unwrap()]), "POST / HTTP/1.1\r\n\r\n", "");
    let end = "Set-Cookie: a=1\r\nSet-Cookie: b=2\r\ncontent-type: text/html\r\nContent-Length: 2\r\n\r\nhi";
    assert!(seen.to_program.ends_with(end), "{}", seen.to_program);
    assert!(matches!(seen.answered[0].1[..], [Fact::Called(Call { status: Some(302), .. })]));
}

#[test]
fn compressed_bodies_are_decoded_or_else_digested() {
    let bodies = |coding: &str, bytes: &[u8]| {
        let message = |line: &str| {
            let head =
                format!("{line}\r\nContent-Encoding: {coding}\r\nContent-Length: {}\r\n\r\n", bytes.len());
            [head.as_bytes(), bytes].concat()
        };
        let seen = run_in_chunks(HttpSession::new("host", vec![]), &message("POST / HTTP/1.1"), b"", 9);
        let Fact::Called(call) = &seen.answered[0].1[0] else { panic!("{seen:?}") };
        assert_eq!(ResponseReader::default().read(&message("HTTP/1.1 200 OK"), false)[0].body, call.body);
        call.body.clone()
    };
    let cases: [(&str, &[u8]); 5] = [
        (
            "gzip",
            b"\x1f\x8b\x08\x00\x01\x00\x00\x00\x02\xff\xabV\xcaS\xb22\xac\x05\x00~;K\xd4\x07\x00\x00\x00",
        ),
        ("deflate", b"x\x9c\xabV\xcaS\xb22\xac\x05\x00\x08k\x02\x16"),
        ("deflate", b"\xabV\xcaS\xb22\xac\x05\x00"),
        ("br", b"\x0b\x03\x80{\x22n\x22:1}\x03"),
        ("zstd", b"(\xb5/\xfd \x079\x00\x00{\x22n\x22:1}"),
    ];
    for (coding, bytes) in cases {
        assert_eq!(bodies(coding, bytes), json!({"n": 1}), "{coding}");
    }
    assert_ne!(bodies("gzip", b"\x1f\x8b\xfe"), bodies("gzip", b"\x1f\x8b\xff"));
}
