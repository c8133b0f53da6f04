//! Compares the SQL database model with real PostgreSQL and MariaDB servers.

mod pair;
mod recipes;
mod sequence;
mod text;
mod wire;

use crate::real_server::RealServer;
use crate::sequences::{Choices, sequence_count};
use fencepost_catalogue::stores::sql::{Dialect, Isolation, SqlEngine, SqlRules};
use fencepost_model::Span;
use fencepost_try::store::{ServerKind, StoreLink};
use pair::{Pair, Stop};
use sequence::SqlSequence;
use std::ops::Range;

struct Database {
    real: RealServer,
    dialect: Dialect,
    used: Vec<StoreLink>,
}

impl Database {
    /// Runs one random statement sequence on the real database and on a model of the dialect `model_dialect`.
    /// Returns the result of the comparison and a transcript.
    fn run(&mut self, number: u64, model_dialect: Dialect) -> (Result<(), Stop>, String) {
        let mut choices = Choices::new(number);
        let rules = SqlRules {
            dialect: self.dialect,
            isolation: choices.one_of(&[
                Isolation::ReadCommitted,
                Isolation::RepeatableRead,
                Isolation::Serializable,
            ]),
            idle_timeout: (choices.below(8) == 0).then_some(Span::from_secs(2)),
            one_lock_per_session: false,
        };
        let model = SqlEngine::new(SqlRules { dialect: model_dialect, ..rules });
        let transcript = vec![format!("sequence {number}, {rules:?}")];
        let pair =
            Pair { real: &mut self.real, rules, model, twins: Vec::new(), transcript, clock_offset: 0 };
        let mut sequence = SqlSequence { pair, number, choices };
        let end = sequence.run(&mut self.used);
        let transcript = sequence.pair.transcript.join("\n");

        self.used.extend(sequence.pair.close());
        (end, transcript)
    }
}

/// Checks that the real database matches the model of `dialect` but not that of `other`, and that all
/// `situations` occur. Long tests are split between several servers.
fn compare(kind: ServerKind, dialect: Dialect, other: Dialect, situations: &[&str]) {
    let count = sequence_count(100);
    let servers = (count / 2_500).clamp(1, 4);
    std::thread::scope(|scope| {
        for nth in 0..servers {
            let numbers = count * nth / servers..count * (nth + 1) / servers;
            scope.spawn(move || compare_on_one_server(kind, dialect, other, situations, numbers));
        }
    });
}

fn compare_on_one_server(
    kind: ServerKind,
    dialect: Dialect,
    other: Dialect,
    situations: &[&str],
    numbers: Range<u64>,
) {
    let mut real = RealServer::start(kind);
    let link = wire::log_in(&mut real, dialect);
    pair::prepare(&mut real, dialect, link, text::TABLE);
    let mut database = Database { real, dialect, used: vec![link] };
    let (mut differences, mut other_victims, mut races) = (0, 0, 0);
    let mut seen: Vec<(&str, usize)> =
        situations.iter().chain(&COMMON_SITUATIONS).map(|text| (*text, 0)).collect();
    for number in numbers.clone().chain(RACES.into_iter().filter(|race| !numbers.contains(race))) {
        let (end, transcript) = database.run(number, dialect);
        seen.iter_mut().for_each(|(text, times)| *times += transcript.matches(*text).count());
        match end {
            Ok(()) => {}
            Err(Stop::OtherVictim) => other_victims += 1,
            Err(Stop::Race) => races += 1,
            Err(Stop::Differs(how)) => {
                differences += 1;
                println!("{transcript}\n{how}\n");
                assert!(differences < 10, "too many sequences differ to go on");
            }
        }
    }
    println!(
        "{dialect:?}, sequences {numbers:?}, {other_victims} ended at another deadlock victim, {races} at a race: {seen:?}"
    );
    assert_eq!(differences, 0, "sequences differ");
    assert!(seen.iter().all(|(_, times)| *times > 0), "{seen:?}");
    let differs = |number| matches!(database.run(number, other).0, Err(Stop::Differs(_)));
    assert!((numbers.end..numbers.end + 50).any(differs), "the model of the other product passes, too");
}

/// The numbers of two random statement sequences that are always tested, because they trigger a rare race in
/// PostgreSQL.
const RACES: [u64; 2] = [4891, 5924];

/// Strings that must appear in the transcripts of both PostgreSQL and MariaDB, to show that the random
/// statements cover these situations.
const COMMON_SITUATIONS: [&str; 8] =
    ["gets", "SHARE", "DuplicateKey", "LockTimeout", "Deadlock", "idle for", "disconnects", "restarts"];

#[test]
#[ignore = "needs tracing, postgres, mariadbd"]
fn the_model_agrees_with_postgresql() {
    compare(
        ServerKind::Postgres,
        Dialect::Postgres,
        Dialect::Mysql,
        &["Serialization", "no serial order", "TransactionAborted"],
    );
}

#[test]
#[ignore = "needs tracing, postgres, mariadbd"]
fn the_model_agrees_with_mariadb() {
    compare(ServerKind::Mysql, Dialect::Mysql, Dialect::Postgres, &[]);
}
