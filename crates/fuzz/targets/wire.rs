//! Plays a conversation to a session of `fencepost-wire`.
//!
//! The first byte selects the protocol. Each further line is a turn, whose first byte says who speaks: `<`
//! the server, `>` the program, `!` and `^` the program with a failed statement or a held commit. `.` commits
//! the held statement. In a turn, `|` ends a message, which gets the framing of its protocol, and `~0a` is a
//! byte in hexadecimal. A turn that begins with `=` after its first byte is not framed.
#![no_main]

use fencepost_wire::http::ResponseReader;
use fencepost_wire::protocol::{self, HTTP, MYSQL, POSTGRES, REDIS, SMTP};
use fencepost_wire::{Handling, Peer, Protocol, shape};

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let Some((&selector, turns)) = input.split_first() else { return };
    let protocol = [&REDIS, &POSTGRES, &MYSQL, &HTTP, &SMTP][usize::from(selector & 7) % 5];
    let is_variant = selector & 8 != 0;
    let peer = Peer { host: "host", offers_tls: is_variant, stubs: &[], is_relayed: is_variant };
    let chunk_size = if selector & 0x80 == 0 { usize::MAX } else { 3 };
    let (mut session, mut responses, mut ids) = ((protocol.session)(&peer), ResponseReader::default(), 0..);
    session.greeting();
    for (&speaker, turn) in turns.split(|byte| *byte == b'\n').filter_map(<[u8]>::split_first) {
        if speaker == b'.' {
            session.commit_held();
        }
        for chunk in frame(protocol, turn).chunks(chunk_size) {
            if speaker == b'<' {
                session.answer(chunk);
                responses.read(chunk, false);
                continue;
            }
            protocol::recognise(chunk);
            for (request, id) in
                session.receive(&chunk[..session.plain_length(chunk)]).into_iter().zip(&mut ids)
            {
                request.statement.as_ref().map(|statement| shape(&statement.text));
                let handling = match speaker {
                    b'!' if request.statement.is_some() => Handling::Fail,
                    b'^' if request.can_hold_commit => Handling::HoldCommit,
                    _ => Handling::Normal,
                };
                session.forward(id, request, handling);
            }
        }
    }
    responses.read(&[], true);
    session.wanted_tls();
});

fn frame(protocol: &Protocol, turn: &[u8]) -> Vec<u8> {
    if let Some(raw) = turn.strip_prefix(b"=") {
        return unescape(raw);
    }
    let framed = turn.split(|byte| *byte == b'|').map(unescape).map(|message| match message.split_first() {
        Some((tag, body)) if protocol.name == POSTGRES.name => {
            [&[*tag][..], &(body.len() as u32 + 4).to_be_bytes(), body].concat()
        }
        Some((sequence, body)) if protocol.name == MYSQL.name => {
            [&body.len().to_le_bytes()[..3], &[*sequence], body].concat()
        }
        _ => [&message[..], b"\r\n"].concat(),
    });
    framed.flatten().collect()
}

fn unescape(mut text: &[u8]) -> Vec<u8> {
    let digit = |byte: &u8| char::from(*byte).to_digit(16);
    let mut bytes = Vec::new();
    while let [first, rest @ ..] = text {
        text = rest;
        match (first, rest.first().and_then(digit), rest.get(1).and_then(digit)) {
            (b'~', Some(high), Some(low)) => {
                bytes.push((high * 16 + low) as u8);
                text = &rest[2..];
            }
            _ => bytes.push(*first),
        }
    }
    bytes
}
