//! Drives the sessions for Redis, HTTP and SMTP as the proxy does.

mod chunking;
mod http;
mod redis;
mod smtp;
mod transcript;

use fencepost_wire::{Fact, Handling, Session, Statement};

/// Everything that a session has produced.
#[derive(Debug, Default, PartialEq)]
struct Transcript {
    statements: Vec<Statement>,
    to_server: String,
    to_program: String,
    answered: Vec<(usize, Vec<Fact>)>,
    starts_tls: bool,
    closes: bool,
}

/// Sends the bytes of the program and then those of the server, in chunks of `size`.
/// Statements that contain `fail` get [`Handling::Fail`].
fn run_in_chunks(mut session: impl Session, program: &[u8], server: &[u8], size: usize) -> Transcript {
    let (mut transcript, mut outputs) = (Transcript::default(), Vec::new());
    for chunk in program.chunks(size) {
        for request in session.receive(chunk) {
            let id = transcript.statements.len();
            let fails = request.statement.as_ref().is_some_and(|statement| statement.text.contains("fail"));
            transcript.statements.extend(request.statement.clone());
            outputs.push(session.forward(id, request, if fails { Handling::Fail } else { Handling::Normal }));
        }
    }
    outputs.extend(server.chunks(size).map(|chunk| session.answer(chunk)));
    for output in outputs {
        transcript.to_server.extend(output.to_server.into_iter().map(char::from));
        transcript.to_program.extend(output.to_program.into_iter().map(char::from));
        transcript.answered.extend(output.answered);
        transcript.starts_tls |= output.starts_tls;
        transcript.closes |= output.closes;
    }
    transcript
}

/// Runs a conversation at once and byte by byte, which must give the same transcript.
fn run<S: Session>(new: impl Fn() -> S, program: &str, server: &str) -> Transcript {
    let [whole, split] =
        [usize::MAX, 1].map(|size| run_in_chunks(new(), program.as_bytes(), server.as_bytes(), size));
    assert_eq!(whole, split);
    whole
}
