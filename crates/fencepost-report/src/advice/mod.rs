//! Advice on a lock: how much of each hazard it tolerates, how much occurs, and the headroom.

mod changes;
mod gate;
mod headline;
mod loss;
mod map;
mod overlap;
mod page;

use crate::formatting::counted;
use crate::hazard_words as words;
use crate::width::hanging;
use fencepost_explore::margin::Axis;
use fencepost_job::advise::{
    AdviceResult, Agreement, HazardResult, Headroom, MeasuredTolerance, Proposal, amount,
};
use fencepost_model::{Hazard, ToleratedAmount, UnusedValue, property_name};
use fencepost_scenario::{Advice, TimeSample};
use serde_json::{Value, json};
use std::fmt::Write;
use words::{KEEPS_LOCK, KEEPS_LOCK_MEANING};

pub(crate) use changes::assignment;
pub use gate::{annotations, markdown, sentence as shortfall_in_words, verdict};
pub use headline::headline;
pub(crate) use headline::noun;
pub use map::map;
pub use page::{PageExtras, page};
pub(crate) use words::{hazard_amount, hazard_name};
pub use words::{headroom, tolerance};

/// Formats the advice for the terminal: the answer, the table, what to change, and what was assumed.
pub fn describe(advice: &Advice, advised: &AdviceResult) -> String {
    let mut text = String::new();
    if !advised.stopped {
        let _ = writeln!(text, "{}\n", hanging(&headline(advice, advised), 0));
    }
    text += &table(advised);
    for row in advised.disagreements() {
        let sentence =
            format!("For `{}`, formula and search differ; the table shows the worse value.", row.hazard);
        let _ = writeln!(text, "  {}", hanging(&sentence, 2));
    }
    text += &not_as_given(advice, advised);
    if !advised.stopped {
        text += &overlap::describe(advice, advised);
        text += &missing_keys_text(advice, advised);
        text += &changes::describe(advice, advised);
    }
    text += &loss::describe(advised);
    text += &format!("\n{}", assumptions(advice, advised));
    if advised.stopped {
        let rest = Hazard::ALL.iter().map(|(hazard, ..)| *hazard);
        let rest = rest.filter(|hazard| advised.rows.iter().all(|row| row.hazard != *hazard));
        let rest: Vec<&str> = rest.map(hazard_name).collect();
        let _ = writeln!(text, "\nStopped before it was done; not tried: {}", rest.join(", "));
    }
    text
}

/// Shows where each tolerance comes from: its formula, and the value measured by simulation.
pub fn derivation(advised: &AdviceResult) -> String {
    let mut text = "\nWhere the figures come from\n".to_owned();
    for (name, row) in named_rows(advised) {
        for (index, note) in notes(name, row).into_iter().enumerate() {
            let name = if index == 0 { name } else { "" };
            let _ = writeln!(text, "  {name:<12} {}", hanging(&note, INDENT));
        }
    }
    let _ = writeln!(text, "  {}", counted(advised.runs, "run"));
    text
}

/// The terminal column at which the text after a hazard's name begins.
const INDENT: usize = 15;

/// The rows of the table with their names: the hazards, and then the outage in which a holder keeps its lock.
fn named_rows(advised: &AdviceResult) -> impl Iterator<Item = (&'static str, &HazardResult)> {
    let hazards = advised.rows.iter().map(|row| (hazard_name(row.hazard), row));
    hazards.chain(advised.keeps_lock.iter().map(|row| (KEEPS_LOCK, row)))
}

fn table(advised: &AdviceResult) -> String {
    let mut text = format!("  {:<12} {:<22} {:<10} headroom\n", "hazard", "tolerated", "yours");
    for (name, row) in named_rows(advised) {
        let (tolerance, yours, headroom) = (tolerance(row), headline::user_amount(row), headroom(row));
        let _ = writeln!(text, "  {name:<12} {tolerance:<22} {yours:<10} {headroom}");
    }
    if advised.keeps_lock.is_some() {
        let _ = writeln!(text, "  ({KEEPS_LOCK}: {KEEPS_LOCK_MEANING})");
    }
    text
}

/// Lists the values that could change the answer, but were left out or replaced. Empty if there are none.
fn not_as_given(advice: &Advice, advised: &AdviceResult) -> String {
    let line =
        |unused: &UnusedValue| format!("  - {}\n", hanging(&format!("line {}: {unused}", unused.line), 4));
    let lines: String = advised.not_as_given().map(line).collect();
    if lines.is_empty() {
        lines
    } else {
        format!("\nWhat this answer leaves out of {}\n{lines}", advice.path)
    }
}

/// Lists, with examples, the keys that the advice file lacks. Empty if it lacks none.
fn missing_keys_text(advice: &Advice, advised: &AdviceResult) -> String {
    let questions = headline::missing_keys(advice, advised);
    if questions.is_empty() {
        return String::new();
    }
    let mut text = format!("\nAdd your own values to {}\n", advice.path);
    let mut last = "";
    for question in questions {
        let place = question.table_name(advice);
        if std::mem::replace(&mut last, place) != place {
            let _ = writeln!(text, "  in {place}");
        }
        let _ = writeln!(text, "    {:<28}  {}", question.example, question.why);
    }
    text
}

/// Formats the section "What this answer assumes": the lock, its settings, and how it is used without faults.
fn assumptions(advice: &Advice, advised: &AdviceResult) -> String {
    let mut text = "What this answer assumes\n".to_owned();
    let mut lines = vec![lock_description(advice), usage(advice, advised)];
    lines.extend(advice.assumed_units());
    lines.extend(advised.calm.assumed.iter().cloned());
    lines.extend(data_during_outage(advised).filter(|_| !advice.variant.is_semaphore()));
    lines.extend(log_summaries(advice));
    lines.extend(crate::unused::without_effect(&advised.unused));
    for line in lines {
        let _ = writeln!(text, "  - {}", hanging(&line, 4));
    }
    text
}

/// Warns that a store outage delays writes like a client pause if the data lives on the lock's server. Real
/// runs of redis-py and redsync lost an update this way.
fn data_during_outage(advised: &AdviceResult) -> Option<String> {
    let row = |hazard| advised.rows.iter().find(|row| row.hazard == hazard);
    let (pause, outage) = (row(Hazard::Pause)?, row(Hazard::Unreachable)?);
    let matters =
        outage.headroom == Headroom::Unlimited && matches!(pause.measured, MeasuredTolerance::UpTo { .. });
    matters.then(|| {
        format!(
            "your data stay reachable during an outage. If they are on the lock's server, the outage delays \
             a write as a pause does, and the lock tolerates at most {}",
            words::tolerance(pause)
        )
    })
}

/// Describes hold times, response times, and whether owners obey their deadline.
fn usage(advice: &Advice, advised: &AdviceResult) -> String {
    let calm = &advised.calm;
    let held = calm.hold.map_or_else(
        || "held for an unknown time".to_owned(),
        |hold| format!("held for up to {}", words::exact(hold)),
    );
    let stops = advice.obeys_deadline && advice.variant.features().deadline;
    let obeys = if stops { ", the owner stops at its deadline" } else { "" };
    format!("{held}, round trips of up to {}{obeys}", calm.round_trip)
}

pub(crate) fn lock_description(advice: &Advice) -> String {
    let lock = advice.variant.descriptor.name;
    let like = advice.variant.preset.as_ref().map_or_else(
        || format!("`{lock}`"),
        |chosen| format!("settings of {}, on our model `{lock}`", chosen.preset.name),
    );
    let title = advice.title.as_deref().map_or_else(String::new, |title| format!("{title} · "));
    format!("{title}{like}")
}

/// Summarises the pauses read from log files, and the lines that could not be read.
fn log_summaries(advice: &Advice) -> Vec<String> {
    let environment = &advice.environment;
    let samples = [&environment.pause, &environment.unreachable, &environment.round_trip];
    let of = |sample: &TimeSample| {
        let source = sample.from.as_ref()?;
        let pauses = counted(sample.count.unwrap_or(0), "pause");
        let mut text = format!("{}: {pauses}, the longest {}", source.file, words::long(sample.max));
        if source.unreadable_lines > 0 {
            let lines = counted(source.unreadable_lines as u64, "line");
            let _ = write!(text, "; {lines} that may report a stop could not be read");
        }
        if let Some((number, line)) = source.examples.first() {
            let _ = write!(text, ", such as line {number}: {line}");
        }
        Some(text)
    };
    samples.into_iter().flatten().filter_map(of).collect()
}

/// Explains a hazard's result: the source of its figure, the broken property, and a setting that would help.
fn notes(name: &str, row: &HazardResult) -> Vec<String> {
    let mut notes: Vec<String> = Vec::new();
    if matches!(row.headroom, Headroom::NotKnown(_) | Headroom::BrokenAnyway) {
        return notes;
    }
    if let Some(formula) = &row.formula {
        notes.push(format!("formula: {}{}", formula.arithmetic, formula_result(row, formula.limit)));
    }
    notes.push(if name == KEEPS_LOCK { keeps_lock_note(row) } else { search_note(row) });
    if let Some((property, _)) = &row.failing_run {
        notes.push(format!("then {property} breaks: {}", property_name::plain_description(property)));
    }
    notes
}

fn formula_result(row: &HazardResult, limit: ToleratedAmount) -> String {
    match limit {
        ToleratedAmount::Nothing | ToleratedAmount::Everything => String::new(),
        ToleratedAmount::UpTo(limit) => format!(" = {}", words::value(row.axis, amount(limit))),
    }
}

fn keeps_lock_note(row: &HazardResult) -> String {
    let places = counted(row.placements as u64, "place");
    match row.searched {
        MeasuredTolerance::UpTo { safe, .. } => {
            format!("search at {places}: a holder loses its lock beyond {}", words::value(None, safe))
        }
        MeasuredTolerance::Everything { tried } if tried > 0 => {
            format!("search at {places}: every holder keeps its lock up to {}", words::value(None, tried))
        }
        _ => "search: not needed".to_owned(),
    }
}

fn search_note(row: &HazardResult) -> String {
    let places = counted(row.placements as u64, "place");
    let value = |amount| words::value(row.axis, amount);
    let found = match row.searched {
        MeasuredTolerance::NotTried if row.formula.is_some() => {
            return "search: not done, because runs with replicas and so long a lease take too long"
                .to_owned();
        }
        MeasuredTolerance::NotTried => {
            return "search: this hazard cannot affect this lock".to_owned();
        }
        MeasuredTolerance::Everything { tried } => format!("no harm up to {}", value(tried)),
        MeasuredTolerance::Nothing => "harm at the smallest amount".to_owned(),
        MeasuredTolerance::UpTo { safe, breaks } => {
            format!("safe up to {}, harm from {} on", value(safe), value(breaks))
        }
        MeasuredTolerance::Within(longest) => format!("the longest was {}", words::value(None, longest)),
        MeasuredTolerance::Never => "nobody else ever got the lock".to_owned(),
    };
    let agree = match row.agreement {
        Agreement::NoFormula => "",
        Agreement::Agree => ": agrees",
        Agreement::NotShown => ": no harm here, but nothing guarantees that",
        Agreement::TooStrong | Agreement::TooWeak => {
            "; formula and search differ, and the worse value counts"
        }
    };
    format!("search at {places}: {found}{agree}")
}

/// The largest amount that is known to be tolerated; `None` if there is no such figure.
fn safe_amount(row: &HazardResult) -> Option<u64> {
    match row.measured {
        MeasuredTolerance::UpTo { safe, .. } | MeasuredTolerance::Everything { tried: safe } => Some(safe),
        MeasuredTolerance::Nothing => Some(0),
        _ => None,
    }
}

/// The advice as one JSON object.
pub fn to_json(advice: &Advice, advised: &AdviceResult) -> Value {
    let rows = advised.rows.iter().map(|row| {
        json!({
            "hazard": row.hazard,
            "axis": row.axis.map(Axis::word),
            "formula": row.formula,
            "stands": tolerance(row),
            "safe": safe_amount(row),
            "free-again": match row.measured {
                MeasuredTolerance::Within(longest) => Some(longest),
                _ => None,
            },
            "yours": row.user_amount,
            "headroom": headroom(row),
            "room": headroom(row),
            "agrees": !matches!(row.agreement, Agreement::TooStrong | Agreement::TooWeak),
            "breaks": row.failing_run.as_ref().map(|(property, _)| property),
            "placements": row.placements,
        })
    });
    let mut suggested = Vec::new();
    for (number, Proposal { changes: together, .. }) in advised.proposals().iter().enumerate() {
        suggested.extend(together.iter().map(|change| {
            let (now, then) = (change.now.to_string(), change.then.to_string());
            let code = changes::code(advice, together, change);
            json!({ "option": change.option, "now": now, "then": then, "code": code, "proposal": number })
        }));
    }
    // Scripts take `null` in `worst` to mean that no hazard breaks the lock.
    let is_in_doubt = |row: &&fencepost_job::advise::HazardResult| {
        use fencepost_job::advise::Headroom::{NotKnown, NotPromised};
        matches!(row.headroom, NotKnown(_) | NotPromised)
    };
    json!({
        "event": "advice",
        "format": crate::json::RESULT_FORMAT,
        "file": advice.path,
        "lock": advice.variant.descriptor.name,
        "preset": advice.variant.preset.as_ref().map(|chosen| chosen.preset.name),
        "safe": advised.is_safe().filter(|is_safe| !is_safe || headline::unread_lines(advice) == 0),
        "answer": headline(advice, advised),
        "say-first": headline::missing_keys(advice, advised).iter().map(|question| question.key).collect::<Vec<_>>(),
        "changes": suggested,
        "hold": advised.calm.hold,
        "round-trip": advised.calm.round_trip,
        "assumed": ([advised.calm.assumed.clone(), advice.assumed_units()].concat()),
        "unused": advised.unused,
        "two-holders": advised.two_holders(advice).iter().map(|it| json!({ "hazard": it.hazard, "up-to": it.longest })).collect::<Vec<_>>(),
        "hazards": rows.collect::<Vec<_>>(),
        "keeps-lock": advised.keeps_lock.as_ref().map(|row| json!({
            "stands": tolerance(row),
            "up-to": safe_amount(row),
            "yours": row.user_amount,
            "headroom": headroom(row),
            "enough": row.user_amount.and(safe_amount(row)).map(|_| !words::is_exceeded(row)),
        })),
        "worst": advised.worst().or_else(|| advised.rows.iter().find(is_in_doubt)).map(|row| row.hazard),
        "runs": advised.runs,
        "stopped": advised.stopped,
    })
}
