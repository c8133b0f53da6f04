//! No input makes a session panic, and the size of the chunks does not change what it reports.

use crate::run_in_chunks;
use fencepost_wire::http::{HttpSession, ResponseReader, Stub};
use fencepost_wire::redis::RedisSession;
use fencepost_wire::smtp::SmtpSession;
use fencepost_wire::tls::Authority;
use fencepost_wire::{Session, shape};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

const COMMANDS: &str = "GET a\n|DEL fail\n|MULTI\n|EXEC\n|WATCH a\n|SUBSCRIBE a\n|UNSUBSCRIBE\n|EVAL |HELLO 3 AUTH|\
    XREAD |CLIENT REPLY SKIP\n|*2\r\n|$1\r\na\r\n|\n|\"|RESET\n";
const REPLIES: &str =
    "+OK\r\n|-ERR\r\n|*-1\r\n|*2\r\n|>2\r\n|$9\r\nsubscribe\r\n|$7\r\nmessage\r\n|:0\r\n|!1\r\n|%1\r\n";
const REQUESTS: &str = "POST /fail HTTP/1.1\r\n\r\n|HEAD / HTTP/1.1\r\n\r\n|PUT /?%é=% HTTP/1.0\r\n|\r\n|\r\n|\
    Content-Length: 2\r\n\r\n|Transfer-Encoding: chunked\r\n\r\n|Expect: 100-continue\r\n|0\r\n\r\n|ffffffffffffffff\r\n";
const RESPONSES: &str = "HTTP/1.1 200 OK\r\n|HTTP/1.1 100 Continue\r\n\r\n|HTTP/1.1 204 OK\r\n\r\n|\r\n|\
    Content-Length: 2\r\n\r\n|Transfer-Encoding: chunked\r\n\r\n|0\r\n\r\n";
const MAIL: &str =
    "EHLO\r\n|AUTH LOGIN\r\n|RCPT TO:<a>\r\nDATA\r\n|Subject: fail\r\n|\r\n|.\r\n|boundary=|QUIT\r\n";

/// Pieces of a protocol in any order, with some random bytes between them.
fn stream(pieces: &str) -> impl Strategy<Value = Vec<u8>> + use<> {
    let pieces = prop::sample::select(pieces.split('|').map(Vec::from).collect::<Vec<_>>());
    let piece = prop_oneof![9 => pieces, 1 => prop::collection::vec(any::<u8>(), 0..4)];
    prop::collection::vec(piece, 0..24).prop_map(|pieces| pieces.concat())
}

fn check<S: Session>(new: impl Fn() -> S, program: &[u8], server: &[u8], size: usize) {
    assert_eq!(
        run_in_chunks(new(), program, server, size),
        run_in_chunks(new(), program, server, usize::MAX)
    );
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 2000,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn redis(program in stream(COMMANDS), server in stream(REPLIES), size in 1..20_usize) {
        check(RedisSession::new, &program, &server, size);
    }

    #[test]
    fn http(program in stream(REQUESTS), server in stream(RESPONSES), size in 1..20_usize) {
        check(|| HttpSession::new("host", Vec::new()), &program, &[], size);
        check(|| HttpSession::relay("host"), &program, &server, size);
        let mut reader = ResponseReader::default();
        let mut responses: Vec<_> = server.chunks(size).flat_map(|chunk| reader.read(chunk, false)).collect();
        responses.extend(reader.read(&[], true));
        assert_eq!(responses, ResponseReader::default().read(&server, true));
    }

    #[test]
    fn smtp(program in stream(MAIL), size in 1..20_usize) {
        check(|| SmtpSession::new("host"), &program, &[], size);
    }

    #[test]
    fn tls(bytes in stream("\x16\x03\x01\0\x04|\x01\0\0\0|\x15\x03\x03\0\x02|\0"), size in 1..20_usize) {
        let mut connection = Authority::new().unwrap().accept("host");
        for chunk in bytes.chunks(size) {
            assert_eq!(connection.receive(chunk).unwrap_or_default(), b"");
            connection.take_output();
        }
    }

    #[test]
    fn texts(text in "([a-fA-Z0-9é/:=_ -]|->|word){0,40}") {
        assert!(shape(&text).len() <= text.len());
        text.parse::<Stub>().ok();
    }
}
