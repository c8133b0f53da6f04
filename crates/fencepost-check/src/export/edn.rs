//! Writes a history as Jepsen stores it.

use super::{ACQUIRE, CallNames, GRANTED, Line, LineContent, name};
use fencepost_model::Roster;
use std::collections::BTreeMap;

pub(super) fn write(roster: &Roster, lines: &[Line]) -> String {
    let (mut text, mut processes, mut numbers) = (String::new(), BTreeMap::new(), 0_u64..);
    for (index, line) in lines.iter().enumerate() {
        let mut of_owner = |kind, call: CallNames| {
            let process = processes.entry(line.who).or_insert_with(|| numbers.next().expect("endless range"));
            (
                process.to_string(),
                kind,
                if call == ACQUIRE && line.shared { "acquire-shared" } else { call.name },
            )
        };
        let (process, kind, call) = match line.what {
            LineContent::Asks(call) => of_owner("invoke", call),
            LineContent::Done(call) => of_owner("ok", call),
            LineContent::Refused(call) => of_owner("fail", call),
            LineContent::Unknown(call) => of_owner("info", call),
            LineContent::Observed(by, name) => (format!(":{by}"), "info", name),
        };
        // Jepsen never reuses a process number after a call with an unknown outcome, so give the owner a new
        // number for its next call.
        if matches!(line.what, LineContent::Unknown(_)) {
            processes.remove(&line.who);
        }
        let (time, value) = (line.at.0, value(roster, line));
        text += &format!(
            "{{:index {index}, :time {time}, :process {process}, :type :{kind}, :f :{call}, :value {value}}}\n"
        );
    }
    text
}

fn value(roster: &Roster, line: &Line) -> String {
    let mut value = format!("{{:client {:?}", name(roster, line.who));
    let fence = line.token.map(|token| format!(", :fence {token}"));
    let tenure = line.tenure.map(|tenure| format!(", :tenure {tenure}"));
    let mode = (line.shared && line.what == GRANTED).then(|| ", :mode :shared".to_owned());
    let refused = line.is_refused.then(|| ", :accepted false".to_owned());
    let version = line.if_version.map(|version| format!(", :if-version {version}"));
    value.extend([fence, tenure, version, mode, refused].into_iter().flatten());
    value.push('}');
    match roster.locks.len() {
        0 | 1 => value,
        _ => format!("[{:?} {value}]", roster.lock(line.lock)),
    }
}
