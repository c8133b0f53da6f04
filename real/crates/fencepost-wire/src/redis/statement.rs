//! Describes Redis commands and transactions as statements.

use super::{frame, keys};
use crate::text::{digest, one_line};
use crate::{Statement, StatementKind, Verb, shape};
use std::collections::BTreeSet;

/// Describes one command; `None` if it touches no data.
pub fn of_command(words: &[Vec<u8>]) -> Option<Statement> {
    if !keys::touches_data(words) {
        return None;
    }
    let command = lossy(&frame::name(words));
    let (title, skipped) = match (command.as_str(), words.get(1)) {
        ("EVAL" | "EVAL_RO", Some(script)) => (format!("script {:.8}", digest(script)), 3),
        ("EVALSHA" | "EVALSHA_RO", Some(sha)) => (format!("script {:.8}", lossy(sha).to_lowercase()), 3),
        ("FCALL" | "FCALL_RO", Some(function)) => (format!("{command} {}", lossy(function)), 3),
        _ => (command, 1),
    };
    let verb = keys::verb(&frame::name(words));
    let objects = match verb {
        Verb::Listen => distinct(words[1..].iter().map(|channel| lossy(channel))),
        _ => distinct(keys::keys_of(words).into_iter().map(lossy)),
    };
    let shapes = distinct(objects.iter().map(|key| shape(key)));
    let arguments: Vec<_> = words.iter().skip(skipped).take(60).map(|word| readable(word)).collect();
    Some(Statement {
        name: format!("{title} {}", shapes.join(" ")).trim_end().to_owned(),
        text: one_line(&format!("{title} {}", arguments.join(" "))),
        kind: if keys::is_read_only(words) { StatementKind::Read } else { StatementKind::Write },
        objects,
        verb,
        ..Statement::default()
    })
}

/// Describes the `EXEC` that runs these commands.
pub fn of_transaction(commands: &[Vec<Vec<u8>>]) -> Statement {
    let queued: Vec<_> = commands.iter().filter_map(|words| of_command(words)).collect();
    let names = distinct(queued.iter().map(|statement| statement.name.clone()));
    let texts: Vec<_> = queued.iter().map(|statement| statement.text.as_str()).collect();
    let writes = queued.iter().filter(|statement| statement.kind == StatementKind::Write);
    Statement {
        name: format!("EXEC [{}]", names.join("; ")),
        text: one_line(&format!("EXEC [{}]", texts.join("; "))),
        kind: if writes.clone().next().is_some() { StatementKind::Write } else { StatementKind::Read },
        objects: distinct(queued.iter().flat_map(|statement| statement.objects.clone())),
        verb: Verb::common(writes.map(|statement| statement.verb)),
        ..Statement::default()
    }
}

pub fn lossy(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn readable(word: &[u8]) -> String {
    match std::str::from_utf8(word) {
        Ok("") => "\"\"".to_owned(),
        Ok(text) if !text.contains(|c: char| c.is_control() && !c.is_whitespace()) => one_line(text),
        _ => format!("<{} bytes>", word.len()),
    }
}

/// Removes repetitions, and keeps the order.
pub fn distinct(texts: impl Iterator<Item = String>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    texts.filter(|text| seen.insert(text.clone())).collect()
}
