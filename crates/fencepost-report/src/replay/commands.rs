//! Lists the commands of real clients that led to a violation, in the order in which they reached the servers.

use super::focus::Focus;
use super::mark::LONG_DELAY;
use super::recorded_run::RecordedRun;
use crate::formatting::counted;
use crate::width::one_line;
use fencepost_model::{
    Call, ClientEvent, EndReason, Event, EventKind, Evidence, Fault, Instant, PacketFault, ProcessId,
    ProcessRole, Span, TenureEvent, TraceEvent, WorldEvent,
};

/// The most rows, and how many of them come from the beginning of the story.
const MAX_ROWS: usize = 24;
const FIRST_ROWS: usize = 6;
/// The commands that are shown only if a fault has hit them.
const HOUSEKEEPING: [&str; 3] = ["hello", "client", "ping"];

struct Row<'a> {
    at: Instant,
    client: ProcessId,
    /// `None` for a line between the client and its owner.
    server: Option<ProcessId>,
    name: &'a str,
    text: String,
    reply: Option<&'a str>,
    /// The fate of the command or its reply, if a fault hit one of them.
    remark: String,
    /// The number of equal rows that this one stands for too.
    repeats: u64,
}

/// One line for each row; none if no command could be read and no call failed.
pub(super) fn lines(run: &RecordedRun<'_>) -> Vec<String> {
    if !run.history.iter().any(|it| matches!(it.kind, EventKind::Trace(TraceEvent::Command { .. }))) {
        return Vec::new();
    }
    let focus = Focus::of(run, 0);
    let (from, until) = period(run, &focus);
    let mut rows = Vec::new();
    let events = run.history.iter().enumerate().filter(|(_, it)| (from..=until).contains(&it.at));
    events.for_each(|(index, event)| add(&mut rows, run, &focus, index, event));
    let holders = Vec::from_iter(rows.iter().filter(|row| row.server.is_none()).map(|row| row.client));
    rows.retain(|row| {
        let is_bystander = run.roster.processes[row.client.index()].role == ProcessRole::Probe
            && !holders.contains(&row.client);
        !row.remark.is_empty()
            || !is_bystander && !row.name.split("; ").all(|name| HOUSEKEEPING.contains(&name))
    });
    if rows.iter().all(|row| row.name.is_empty()) {
        return Vec::new();
    }
    let rows = without_repeats(rows);
    let mut struck = (0..rows.len()).rev().filter(|index| !rows[*index].remark.is_empty());
    let oldest_struck = struck.nth(FIRST_ROWS).map_or(0, |index| index + 1);
    let (mut lines, mut skipped) = (Vec::new(), 0);
    for (index, row) in rows.iter().enumerate() {
        let is_struck = !row.remark.is_empty() && index >= oldest_struck;
        if index >= FIRST_ROWS && index + MAX_ROWS - FIRST_ROWS < rows.len() && !is_struck {
            skipped += 1 + row.repeats;
            continue;
        }
        lines.extend(
            (skipped > 0)
                .then(|| format!("{:>8}  {} left out", "…", counted(std::mem::take(&mut skipped), "line"))),
        );
        lines.push(row.line(run));
    }
    lines
}

/// The time from just before the first grant of the story to the violation.
fn period(run: &RecordedRun<'_>, focus: &Focus) -> (Instant, Instant) {
    let (from, until) =
        (if focus.tenures.is_empty() { Instant::START } else { focus.window.0 }, focus.window.1);
    let (from, until) = match run.main_violation().map(|(_, it)| (&it.evidence, it.at)) {
        Some((Evidence::Caller { since, .. }, at)) => (from.min(*since), at),
        Some((_, at)) => (from, at),
        None => (from, until),
    };
    let is_acquire = |it: &&Event| {
        it.at < from && matches!(it.kind, EventKind::Client(ClientEvent::Invoked { call: Call::Acquire, .. }))
    };
    (run.history.iter().rfind(is_acquire).map_or(from, |it| it.at).min(from - LONG_DELAY), until)
}

fn add<'a>(rows: &mut Vec<Row<'a>>, run: &RecordedRun<'a>, focus: &Focus, index: usize, event: &'a Event) {
    let row = |client, server, name, text| Row {
        at: event.at,
        client,
        server,
        name,
        text,
        reply: None,
        remark: String::new(),
        repeats: 0,
    };
    match &event.kind {
        EventKind::Client(ClientEvent::BeliefStarted { tag, lock, .. }) => {
            let text = format!(
                "reports that {} holds {}",
                run.roster.owner_label(tag.owner),
                run.roster.lock(*lock)
            );
            rows.push(row(run.roster.process_of(tag.owner), None, "", text));
        }
        EventKind::Trace(TraceEvent::Printed { process, line }) => {
            rows.extend(news_in(line).map(|(name, text)| row(*process, None, name, text)));
        }
        EventKind::Trace(TraceEvent::Command { source, target, name, text, took, .. })
            if !text.is_empty() =>
        {
            let Some(fate) = fate(run, index, *took) else { return };
            let remark =
                |what: &str| if fate.is_empty() { String::new() } else { format!(" [{what} {fate}]") };
            if run.roster.processes[source.index()].role != ProcessRole::Server {
                let effect = if ends_held_lock(run, focus, index) {
                    " [DELETES a lock that is still held]"
                } else {
                    ""
                };
                return rows.push(Row {
                    remark: remark("command") + effect,
                    ..row(*source, Some(*target), name, text.to_string())
                });
            }
            let request = rows
                .iter_mut()
                .rev()
                .take(MAX_ROWS)
                .find(|it| (it.client, it.server, it.name) == (*target, Some(*source), name));
            match request.filter(|it| it.reply.is_none() && event.at.since(it.at) <= LONG_DELAY) {
                Some(request) => {
                    (request.reply, request.remark) =
                        (Some(&**text), request.remark.clone() + &remark("reply"))
                }
                None => rows.push(Row {
                    reply: Some(text),
                    remark: remark("reply"),
                    ..row(*target, Some(*source), name, String::new())
                }),
            }
        }
        _ => {}
    }
}

/// Whether the command that arrives with this event removes a lock on which its holder still relies. Only a simulated
/// server shows that.
fn ends_held_lock(run: &RecordedRun<'_>, focus: &Focus, index: usize) -> bool {
    let is_effect = |event: &&Event| !matches!(event.kind, EventKind::Trace(_));
    run.history[index + 1..].iter().take_while(is_effect).any(|event| match event.kind {
        EventKind::Tenure(TenureEvent::Gone { tenure, reason, .. }) if reason != EndReason::Expired => {
            event.at == run.history[index].at
                && focus.timeline.believed_at(index).any(|it| it.tenure == tenure)
        }
        _ => false,
    })
}

/// Says what is unusual about a message. `None` if it only leaves, and no fault hits it.
fn fate(run: &RecordedRun<'_>, index: usize, took: Option<Span>) -> Option<String> {
    if let Some(took) = took {
        return Some(if took > LONG_DELAY {
            format!("arrives {} LATE", took.in_seconds())
        } else {
            String::new()
        });
    }
    // The event `Sent` stands between a command and its fault.
    let EventKind::World(WorldEvent::Fired { fault, .. }) = run.history.get(index + 2)?.kind else {
        return None;
    };
    match run.faults[fault.index()].what {
        Fault::Message { effect: PacketFault::Lose, .. } => {
            Some("is LOST, and the connection reset".to_owned())
        }
        Fault::Message { .. } => Some("leaves, and is HELD UP".to_owned()),
        _ => None,
    }
}

/// The name and the text of a row for a call under a lock, an error or a loss.
fn news_in(line: &str) -> Option<(&'static str, String)> {
    let json: serde_json::Value = serde_json::from_str(line.strip_prefix(['←', '→'])?).ok()?;
    match ["op", "error", "lost"].map(|key| json[key].as_str()) {
        [Some("release"), ..] => Some(("", "is asked to release".to_owned())),
        [Some("enter"), ..] => Some(("", "is asked for a second acquire".to_owned())),
        [Some("leave"), ..] => Some(("", "is asked to undo that acquire".to_owned())),
        [Some("cancel"), ..] => Some(("", "is asked to cancel its acquire".to_owned())),
        [Some("status"), ..] => Some(("", "is asked whether it holds the lock".to_owned())),
        [_, Some(error), _] => Some(("error", format!("answers with an error: {}", one_line(error)))),
        [.., Some(lock)] => Some(("", format!("says that {} is lost", one_line(lock)))),
        _ => None,
    }
}

/// Joins the equal commands with equal replies of a client that polls, until something new happens.
fn without_repeats(all: Vec<Row<'_>>) -> Vec<Row<'_>> {
    let (mut kept, mut start): (Vec<Row<'_>>, usize) = (Vec::new(), 0);
    // A remaining time in a reply differs in each round.
    let shape = |reply: Option<&str>| {
        reply.map(
            |it| if it.len() > 2 { it.replace(|it: char| it.is_ascii_digit(), "") } else { it.to_owned() },
        )
    };
    for row in all {
        let is_news = row.name.is_empty() || !row.remark.is_empty();
        let is_equal = |it: &&mut Row<'_>| {
            (it.client, it.server, it.name) == (row.client, row.server, row.name)
                && shape(it.reply) == shape(row.reply)
        };
        match kept[start..].iter_mut().rev().take(MAX_ROWS).find(is_equal).filter(|_| !is_news) {
            Some(earlier) => earlier.repeats += 1,
            None => kept.push(row),
        }
        if is_news {
            start = kept.len();
        }
    }
    kept
}

impl Row<'_> {
    fn line(&self, run: &RecordedRun<'_>) -> String {
        let server = self
            .server
            .filter(|_| run.has_several_servers())
            .map(|it| format!("{}: ", run.roster.process(it)));
        let reply = self.reply.map(|it| format!(" → {it}"));
        let repeats = (self.repeats > 0).then(|| format!(" (and {} more)", self.repeats));
        let [server, reply, repeats] = [server, reply, repeats].map(Option::unwrap_or_default);
        let text = if self.text.is_empty() { "…" } else { &self.text };
        format!(
            "{:>8}  {}  {server}{text}{reply}{}{repeats}",
            self.at.in_seconds(),
            run.roster.process(self.client),
            self.remark
        )
    }
}
