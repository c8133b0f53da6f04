//! Finds out how a statement writes: its verb, the columns that it sets, and the messages that it publishes.

use super::tables::table_at;
use super::text::{after_cast, shorten, with_values};
use super::tokens::{Kind, Token, after_brackets, at, is_in};
use crate::text::content;
use crate::{Fact, Verb};

/// The most columns that are kept of a row, and the most characters of each value.
const MAX_COLUMNS: usize = 64;
const MAX_VALUE_CHARS: usize = 80;

pub(super) fn cells(row: &[(String, String)]) -> Vec<(String, String)> {
    let cell = |(name, value): &(String, String)| (name.clone(), shorten(value.clone(), MAX_VALUE_CHARS));
    row.iter().take(MAX_COLUMNS).map(cell).collect()
}

/// Returns the verb that all writes of the statement share, including those in a `WITH` clause.
pub(super) fn verb(tokens: &[Token]) -> Verb {
    let mut verbs = Vec::new();
    for (index, token) in tokens.iter().enumerate() {
        let (previous, next) = (at(tokens, index.wrapping_sub(1)), at(tokens, index + 1));
        let starts = index == 0 || at(tokens, 0) == "with" && is_in(previous, "( )") && next != "(";
        match token.syntax() {
            "insert" if starts => verbs.push(Verb::Add),
            "update" if starts => verbs.push(Verb::Update),
            "delete" if starts => verbs.push(Verb::Remove),
            "replace" | "merge" if starts => verbs.push(Verb::Upsert),
            "listen" if starts => verbs.push(Verb::Listen),
            "update" if updates_on_conflict(tokens, index) => {
                verbs.last_mut().into_iter().for_each(|verb| *verb = Verb::Upsert)
            }
            _ => {}
        }
    }
    Verb::common(verbs)
}

fn updates_on_conflict(tokens: &[Token], update: usize) -> bool {
    at(tokens, update.wrapping_sub(1)) == "do" || at(tokens, update.wrapping_sub(2)) == "duplicate"
}

/// Returns the columns that follow `UPDATE`, each with its value or expression.
pub(super) fn assigned(sql: &str, tokens: &[Token], values: &[String]) -> Vec<(String, String)> {
    let (mut found, mut is_update) = (Vec::new(), false);
    if !is_in(at(tokens, 0), "update insert merge with") {
        return found;
    }
    for (index, token) in tokens.iter().enumerate() {
        is_update |= token.syntax() == "update";
        let is_mysql_upsert = token.syntax() == "update" && at(tokens, index.wrapping_sub(2)) == "duplicate";
        if !(is_mysql_upsert || token.syntax() == "set" && std::mem::take(&mut is_update)) {
            continue;
        }
        for item in list(&tokens[index + 1..], "from where returning order limit when") {
            let Some(equals) = item.iter().position(|token| token.syntax() == "=") else { continue };
            let columns = if at(item, 0) == "(" { list(&item[1..], "") } else { vec![item] };
            let value = with_values(sql, &item[equals + 1..], values);
            let names = columns.into_iter().filter_map(|column| table_at(column, 0));
            found.extend(names.map(|(name, _)| (name.to_owned(), value.clone())));
        }
    }
    cells(&found)
}

/// Splits a list at its commas. It ends at a closing bracket, or at one of the words `ends`.
fn list<'a>(tokens: &'a [Token], ends: &str) -> Vec<&'a [Token]> {
    let (mut items, mut start, mut index, mut cases) = (Vec::new(), 0, 0, 0);
    while let Some(token) = tokens.get(index) {
        match token.syntax() {
            "(" | "[" => index = after_brackets(tokens, index) - 1,
            "case" => cases += 1,
            "end" => cases -= 1,
            "," => items.push(&tokens[std::mem::replace(&mut start, index + 1)..index]),
            ")" => break,
            "" => {}
            word if cases <= 0 && is_in(word, ends) && at(tokens, index.wrapping_sub(1)) != "distinct" => {
                break;
            }
            _ => {}
        }
        index += 1;
    }
    items.push(&tokens[start..index]);
    items
}

/// Returns the channel and the message of `NOTIFY`, or of each call of `pg_notify`. An argument that the server
/// computes stays an expression.
pub(super) fn notifications(sql: &str, tokens: &[Token], values: &[String]) -> Vec<Fact> {
    let text = |argument: Option<&&[Token]>| match argument.copied().unwrap_or_default() {
        all @ [first, rest @ ..]
            if rest.is_empty() || at(all, 1) == "::" && after_cast(all, 1) >= all.len() =>
        {
            match first.kind {
                Kind::Parameter(index) if index < values.len() => unquoted(&values[index]),
                _ => first.value.clone(),
            }
        }
        all => with_values(sql, all, values),
    };
    let start = |index: usize| match at(tokens, index) {
        "notify" if index == 0 => Some(1),
        "pg_notify" if at(tokens, index + 1) == "(" && at(tokens, 0) != "create" => Some(index + 2),
        _ => None,
    };
    let arguments = (0..tokens.len()).filter_map(start).map(|start| list(&tokens[start..], ""));
    arguments
        .map(|it| Fact::Published { channel: text(it.first()), message: content(text(it.get(1)).as_bytes()) })
        .collect()
}

/// Returns the text that an SQL value stands for.
pub(super) fn unquoted(value: &str) -> String {
    let text = value.strip_prefix('\'').and_then(|text| text.strip_suffix('\''));
    text.map_or(value.to_owned(), |text| text.replace("''", "'"))
}
