//! Parses the lines of old Jepsen logs, such as `INFO  jepsen.util - 0  :invoke  :acquire  nil`.

use super::ReadError;
use super::form::{self, Form};
use super::lexer::Syntax;

const TYPES: [&str; 4] = [":invoke", ":ok", ":fail", ":info"];

/// Whether a line describes an operation of a client.
pub(super) fn is_operation(text: &str) -> bool {
    let is_of_client = |record: Form| matches!(record.get("process"), Some(Form::Int(_)));
    let has_keyword = text.contains(" :") || text.contains("\t:");
    has_keyword && !text.contains(":process") && record(1, text).ok().flatten().is_some_and(is_of_client)
}

/// Whether a line has the keys of a Jepsen record, in EDN or JSON.
pub(super) fn mentions_record(text: &str) -> bool {
    [[":process ", ":type ", ":f "], ["\"process\"", "\"type\"", "\"f\""]]
        .iter()
        .any(|keys| keys.iter().all(|key| text.contains(key)))
}

/// Parses a log line; `None` if it does not describe an operation.
pub(super) fn record(line: u64, text: &str) -> Result<Option<Form>, ReadError> {
    let Some((before, kind, after)) = split(text) else { return Ok(None) };
    let process = before.split_whitespace().next_back().unwrap_or_default();
    let process = match process.parse::<i64>() {
        Ok(number) => Form::Int(number),
        Err(_) if process.starts_with(':') => Form::Word(process[1..].to_owned()),
        Err(_) => return Ok(None),
    };
    let after = after.trim_start();
    let end = after.find(char::is_whitespace).unwrap_or(after.len());
    let (call, value) = after.split_at(end);
    let word = |text: &str| Form::Word(text.trim_start_matches(':').to_owned());
    // Skip values logged by the nemesis (Jepsen's fault injector): they are not needed and may not be valid
    // EDN.
    let value =
        if matches!(process, Form::Int(_)) { form::of_text(value, line, Syntax::Edn)? } else { Form::Nil };
    let pair = |key: &str, value| (Form::Word(key.to_owned()), value);
    Ok(Some(Form::Map(vec![
        pair("process", process),
        pair("type", word(kind)),
        pair("f", word(call)),
        pair("value", value),
    ])))
}

/// Splits a line into the text before a type such as `:ok`, the type, and the text after it.
fn split(text: &str) -> Option<(&str, &str, &str)> {
    let mut at = 0;
    for word in text.split_whitespace() {
        let begin = at + text[at..].find(word)?;
        at = begin + word.len();
        if TYPES.contains(&word) {
            return Some((&text[..begin], word, &text[at..]));
        }
    }
    None
}
