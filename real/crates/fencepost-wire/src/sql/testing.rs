//! Plays recorded bytes to a session.

use crate::{Fact, Handling, Output, Session};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

#[derive(Clone, Debug)]
pub(crate) enum Turn {
    Program(Vec<u8>, Handling),
    Server(Vec<u8>),
    Commit,
}

pub(crate) fn seeded() -> ProptestConfig {
    ProptestConfig {
        cases: 300,
        failure_persistence: None,
        rng_seed: RngSeed::Fixed(1),
        ..ProptestConfig::default()
    }
}

/// Plays the turns in chunks of `size` bytes, and returns the sum of the outputs.
pub(crate) fn play(session: &mut dyn Session, turns: &[Turn], size: usize) -> Output {
    let (mut outputs, mut ids) = (Vec::new(), 0..);
    for turn in turns {
        match turn {
            Turn::Program(bytes, handling) => {
                for chunk in bytes.chunks(size) {
                    for (request, id) in session.receive(chunk).into_iter().zip(&mut ids) {
                        outputs.push(session.forward(id, request, *handling));
                    }
                }
            }
            Turn::Server(bytes) => outputs.extend(bytes.chunks(size).map(|chunk| session.answer(chunk))),
            Turn::Commit => outputs.push(session.commit_held()),
        }
    }
    outputs.into_iter().fold(Output::default(), |mut sum, output| {
        sum.to_server.extend(output.to_server);
        sum.to_program.extend(output.to_program);
        sum.answered.extend(output.answered);
        sum.is_commit_held |= output.is_commit_held;
        sum.starts_tls |= output.starts_tls;
        sum
    })
}

pub(crate) fn facts(output: &Output) -> Vec<Fact> {
    output.answered.iter().flat_map(|(_, facts)| facts.clone()).collect()
}

/// Returns the turns with some of them swapped, and some bytes overwritten.
pub(crate) fn damaged(turns: Vec<Turn>) -> impl Strategy<Value = Vec<Turn>> {
    let edit = (0..turns.len(), 0..500_usize, prop_oneof![any::<u8>(), 0..8_u8, 250..=255_u8], 0..8);
    prop::collection::vec(edit, 1..6).prop_map(move |edits| {
        let mut turns = turns.clone();
        for (index, offset, byte, choice) in edits {
            let other = offset % turns.len();
            match &mut turns[index] {
                Turn::Program(bytes, _) | Turn::Server(bytes) if choice > 1 => {
                    let offset = offset % bytes.len();
                    bytes[offset] = byte;
                }
                _ => turns.swap(index, other),
            }
        }
        turns
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3000, ..seeded() })]

    #[test]
    fn no_sql_panics(words in prop::collection::vec(prop::sample::select(WORDS.split(' ').collect::<Vec<_>>()), 0..9)) {
        for sql in [words.join(" "), words.concat()] {
            for dialect in [super::Dialect::Postgres, super::Dialect::Mysql] {
                super::join(&super::analyse(&sql, dialect, &["'".into()]));
            }
        }
    }
}

const WORDS: &str = "select from update with as values in copy lock drop create index on for set use declare begin \
    end notify pg_notify = case get_lock pg_advisory_lock ( ( ) ) [ , ; . :: ' \" ` \\ $ $1 $a$ ? /* */ -- - 1 e é İ";
