//! Reads our own JSON Lines, with one event in each line. `history-format.md` describes them for
//! users.

use super::super::event::{Action, CallValue, HistoryEvent, Phase, Stamp};
use super::super::names::{HistoryOwnerId, NameTable, ObjectId};
use super::ReadError;
use super::limits::{KEYS, OWNERS};
use super::lines::Lines;
use serde::Deserialize;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::BufRead;

pub(super) const VERSION: u64 = 1;

#[derive(Deserialize)]
struct Line<'a> {
    t: Option<i64>,
    #[serde(borrow)]
    who: Option<Cow<'a, str>>,
    #[serde(borrow)]
    lock: Option<Cow<'a, str>>,
    #[serde(borrow)]
    op: Option<Cow<'a, str>>,
    #[serde(borrow)]
    mode: Option<Cow<'a, str>>,
    token: Option<u64>,
    tenure: Option<u64>,
    accepted: Option<bool>,
    #[serde(borrow)]
    history: Option<Cow<'a, str>>,
    version: Option<u64>,
    #[serde(borrow)]
    clocks: Option<Cow<'a, str>>,
}

pub(super) struct JsonLinesReader<R> {
    lines: Lines<R>,
    pub owners: NameTable,
    pub keys: NameTable,
    open: BTreeMap<(HistoryOwnerId, ObjectId), (Stamp, Action)>,
    events: u64,
    /// Whether the header says that one clock stamped all lines.
    pub is_one_clock: bool,
}

enum LineMeaning {
    Asks(Action),
    Done(Action),
    Refused,
    Unknown,
    ByService(Action),
    AtResource(Action),
}

const OPS: &str = "acquiring, acquired, releasing, released, extending, extended, refused, unknown, lost, \
                   granted, ended, read, write, charge";

impl<R: BufRead> JsonLinesReader<R> {
    pub fn new(lines: Lines<R>) -> JsonLinesReader<R> {
        let (owners, keys) = (NameTable::new(OWNERS), NameTable::new(KEYS));
        JsonLinesReader { lines, owners, keys, open: BTreeMap::new(), events: 0, is_one_clock: false }
    }

    pub fn next_event(&mut self) -> Result<Option<HistoryEvent>, ReadError> {
        loop {
            let Some((number, text)) = self.lines.next_line()? else { return Ok(None) };
            if text.trim_start().is_empty() {
                continue;
            }
            let line: Line<'_> = serde_json::from_str(text).map_err(|error| not_json(number, &error))?;
            if let Some(history) = &line.history {
                header(number, history, line.version)?;
                self.is_one_clock = self.events == 0 && line.clocks.as_deref() == Some("one");
                continue;
            }
            let op = line.op.as_deref().ok_or_else(|| missing(number, "op"))?;
            let who = line.who.as_deref().ok_or_else(|| missing(number, "who"))?;
            let said = said(op, line.mode.as_deref())
                .map_err(|(message, help)| ReadError::new(number, message, help))?;
            let who = self.owners.number(who).ok_or_else(|| too_many(number, "owners", OWNERS))?;
            let key = line.lock.as_deref().unwrap_or("lock");
            let key = self.keys.number(key).ok_or_else(|| too_many(number, "locks", KEYS))?;
            let stamp = Stamp { n: self.events, line: number, at: line.t };
            let (who, key) = (HistoryOwnerId(who), ObjectId(key));
            let optional = OptionalFields { tenure: line.tenure, accepted: line.accepted };
            let token = line.token.filter(|token| *token > 0);
            let event = understand(&mut self.open, said, stamp, (who, key), token, optional)?;
            self.events += 1;
            return Ok(Some(event));
        }
    }
}

struct OptionalFields {
    tenure: Option<u64>,
    accepted: Option<bool>,
}

/// Builds the event of a line, and pairs the end of a call with its start.
fn understand(
    open: &mut BTreeMap<(HistoryOwnerId, ObjectId), (Stamp, Action)>,
    said: LineMeaning,
    stamp: Stamp,
    whose: (HistoryOwnerId, ObjectId),
    token: Option<u64>,
    optional: OptionalFields,
) -> Result<HistoryEvent, ReadError> {
    let mut ended = |phase| {
        let Some((invoked, action)) = open.remove(&whose) else {
            let help = "log `acquiring`, `releasing` or `extending` before the call";
            return Err(ReadError::new(stamp.line, "it ends a call that was never made", help));
        };
        Ok((action, phase, Some(invoked)))
    };
    let (action, phase, invoked) = match said {
        LineMeaning::Refused => ended(Phase::Fail)?,
        LineMeaning::Unknown => ended(Phase::Info)?,
        LineMeaning::Asks(action) => {
            open.insert(whose, (stamp, action));
            (action, Phase::Invoke, None)
        }
        LineMeaning::Done(action) => {
            let invoked = match open.get(&whose) {
                Some((invoked, asked)) if *asked == action => {
                    let invoked = *invoked;
                    open.remove(&whose);
                    Some(invoked)
                }
                _ => None,
            };
            (action, Phase::Ok, invoked)
        }
        LineMeaning::ByService(action) => (action, Phase::Ok, None),
        LineMeaning::AtResource(action) => {
            (action, if optional.accepted == Some(false) { Phase::Fail } else { Phase::Ok }, None)
        }
    };
    let ((who, key), tenure, value) = (whose, optional.tenure, CallValue::None);
    Ok(HistoryEvent { stamp, invoked, key, who, action, phase, token, tenure, value })
}

fn said(op: &str, mode: Option<&str>) -> Result<LineMeaning, (String, String)> {
    let (acquire, granted) = match mode {
        None | Some("exclusive") => (Action::Acquire, Action::Granted),
        Some("shared") => (Action::AcquireShared, Action::GrantedShared),
        Some(mode) => {
            return Err((format!("there is no mode `{mode}`"), "`exclusive` or `shared`".to_owned()));
        }
    };
    Ok(match op {
        "acquiring" => LineMeaning::Asks(acquire),
        "acquired" => LineMeaning::Done(acquire),
        "releasing" => LineMeaning::Asks(Action::Release),
        "released" => LineMeaning::Done(Action::Release),
        "extending" => LineMeaning::Asks(Action::Extend),
        "extended" => LineMeaning::Done(Action::Extend),
        "refused" => LineMeaning::Refused,
        "unknown" => LineMeaning::Unknown,
        "lost" => LineMeaning::Done(Action::Lost),
        "granted" => LineMeaning::ByService(granted),
        "ended" => LineMeaning::ByService(Action::Ended),
        "read" => LineMeaning::AtResource(Action::GuardedRead),
        "write" => LineMeaning::AtResource(Action::GuardedWrite),
        "charge" => LineMeaning::AtResource(Action::Charge),
        _ => return Err((format!("there is no op `{}`", short(op)), format!("one of {OPS}"))),
    })
}

fn header(number: u64, history: &str, version: Option<u64>) -> Result<(), ReadError> {
    if history == "fencepost" && version == Some(VERSION) {
        return Ok(());
    }
    let message = format!("the header names `{}` in version {version:?}", short(history));
    Err(ReadError::new(number, message, r#"this reads {"history": "fencepost", "version": 1}"#))
}

fn not_json(number: u64, error: &serde_json::Error) -> ReadError {
    let text = error.to_string();
    // Drop the parser's own line number: it sees only this line.
    let text = text.split(" at line ").next().unwrap_or(&text).to_owned();
    let message = format!("column {}: {text}", error.column());
    ReadError::new(
        number,
        message,
        r#"a line is {"t": 1, "who": "a", "lock": "l", "op": "acquired", "token": 7}"#,
    )
}

fn missing(number: u64, field: &str) -> ReadError {
    ReadError::new(number, format!("there is no `{field}`"), "each event has at least `who` and `op`")
}

pub(super) fn too_many(number: u64, what: &str, limit: usize) -> ReadError {
    ReadError::new(number, format!("there are more than {limit} {what}"), "give the history in parts")
}

pub(super) fn short(text: &str) -> String {
    let kept: String = text.chars().take(40).collect();
    if kept.len() < text.len() { kept + "…" } else { kept }
}
