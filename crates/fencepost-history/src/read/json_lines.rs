//! Reads our own JSON Lines, with one event in each line. `history-format.md` describes them for
//! users.

use super::ReadError;
use super::limits::{KEYS, OWNERS};
use super::lines::Lines;
use crate::{Action, CallValue, HistoryEvent, HistoryOwnerId, NameTable, ObjectId, Phase, Stamp};
use fencepost_model::format_number;
use serde::Deserialize;
use std::borrow::Cow;
use std::collections::btree_map::{BTreeMap, Entry};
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
    /// Whether the file's header declares that all timestamps come from the same clock.
    pub is_one_clock: bool,
}

enum LineMeaning {
    Invokes(Action),
    Done(Action),
    /// The open call was refused, or its outcome is unknown.
    Ends(Phase),
    /// An observation by the service or the resource.
    Observed(Action, Phase),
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
            let meaning = meaning(number, op, &line)?;
            let who = self.owners.number(who).ok_or_else(|| too_many(number, "owners", OWNERS))?;
            let key = line.lock.as_deref().unwrap_or("lock");
            let key = self.keys.number(key).ok_or_else(|| too_many(number, "locks", KEYS))?;
            let stamp = Stamp { n: self.events, line: number, at: line.t };
            let (who, key) = (HistoryOwnerId(who), ObjectId(key));
            let (token, tenure, value) =
                (line.token.filter(|token| *token > 0), line.tenure, CallValue::None);
            let (action, phase, invoked) = self.pair(meaning, stamp, (who, key))?;
            self.events += 1;
            return Ok(Some(HistoryEvent { stamp, invoked, key, who, action, phase, token, tenure, value }));
        }
    }

    /// Pairs the end of a call with its start. Returns the line's action and phase, and when its call began.
    fn pair(
        &mut self,
        meaning: LineMeaning,
        stamp: Stamp,
        caller: (HistoryOwnerId, ObjectId),
    ) -> Result<(Action, Phase, Option<Stamp>), ReadError> {
        Ok(match (meaning, self.open.entry(caller)) {
            (LineMeaning::Invokes(action), _) => {
                self.open.insert(caller, (stamp, action));
                (action, Phase::Invoke, None)
            }
            (LineMeaning::Done(action), Entry::Occupied(call)) if call.get().1 == action => {
                (action, Phase::Ok, Some(call.remove().0))
            }
            (LineMeaning::Done(action), _) => (action, Phase::Ok, None),
            (LineMeaning::Ends(phase), Entry::Occupied(call)) => {
                let (invoked, action) = call.remove();
                (action, phase, Some(invoked))
            }
            (LineMeaning::Ends(_), Entry::Vacant(_)) => {
                let help = "log `acquiring`, `releasing` or `extending` before the call";
                return Err(ReadError::new(stamp.line, "it ends a call that was never made", help));
            }
            (LineMeaning::Observed(action, phase), _) => (action, phase, None),
        })
    }
}

fn meaning(number: u64, op: &str, line: &Line<'_>) -> Result<LineMeaning, ReadError> {
    let refuse = |message: String, help: &str| Err(ReadError::new(number, message, help));
    let at_resource = if line.accepted == Some(false) { Phase::Fail } else { Phase::Ok };
    let (acquire, granted) = match line.mode.as_deref() {
        None | Some("exclusive") => (Action::Acquire, Action::Granted),
        Some("shared") => (Action::AcquireShared, Action::GrantedShared),
        Some(mode) => return refuse(format!("there is no mode `{mode}`"), "`exclusive` or `shared`"),
    };
    Ok(match op {
        "acquiring" => LineMeaning::Invokes(acquire),
        "acquired" => LineMeaning::Done(acquire),
        "releasing" => LineMeaning::Invokes(Action::Release),
        "released" => LineMeaning::Done(Action::Release),
        "extending" => LineMeaning::Invokes(Action::Extend),
        "extended" => LineMeaning::Done(Action::Extend),
        "refused" => LineMeaning::Ends(Phase::Fail),
        "unknown" => LineMeaning::Ends(Phase::Info),
        "lost" => LineMeaning::Done(Action::Lost),
        "granted" => LineMeaning::Observed(granted, Phase::Ok),
        "ended" => LineMeaning::Observed(Action::Ended, Phase::Ok),
        "read" => LineMeaning::Observed(Action::GuardedRead, at_resource),
        "write" => LineMeaning::Observed(Action::GuardedWrite, at_resource),
        "charge" => LineMeaning::Observed(Action::Charge, at_resource),
        _ => return refuse(format!("there is no op `{}`", shortened(op)), &format!("one of {OPS}")),
    })
}

fn header(number: u64, history: &str, version: Option<u64>) -> Result<(), ReadError> {
    if history == "fencepost" && version == Some(VERSION) {
        return Ok(());
    }
    if let Some(message) = version.and_then(|it| format_number::newer("the history", it, VERSION as u32)) {
        return Err(ReadError::new(number, message, format_number::UPGRADE_HELP));
    }
    let message = format!("the header names `{}` in version {version:?}", shortened(history));
    Err(ReadError::new(number, message, r#"this reads {"history": "fencepost", "version": 1}"#))
}

fn not_json(number: u64, error: &serde_json::Error) -> ReadError {
    let text = error.to_string();
    // Drop the parser's own line number: it sees only this line.
    let text = text.split(" at line ").next().unwrap_or(&text).to_owned();
    let message = format!("column {}: {text}", error.column());
    let help = r#"a line is {"t": 1, "who": "a", "lock": "l", "op": "acquired", "token": 7}"#;
    ReadError::new(number, message, help)
}

fn missing(number: u64, field: &str) -> ReadError {
    ReadError::new(number, format!("there is no `{field}`"), "each event has at least `who` and `op`")
}

pub(super) fn too_many(number: u64, what: &str, limit: usize) -> ReadError {
    ReadError::new(number, format!("there are more than {limit} {what}"), "give the history in parts")
}

pub(super) fn shortened(text: &str) -> String {
    let kept: String = text.chars().take(40).collect();
    if kept.len() < text.len() { kept + "…" } else { kept }
}
