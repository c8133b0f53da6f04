//! Formats which faults a violation needs, and which assumptions a lock depends on.

use crate::formatting::{counted, in_words, thousands};
use crate::replay::described;
use crate::search::claim_status;
use crate::width::{TEXT, wrapped};
use fencepost_explore::necessary::{FaultNeed, Matrix, Necessary, Necessity};
use fencepost_model::property_name;
use serde_json::{Value, json};
use std::fmt::Write;

/// Lists the faults of a run and says which of them the violation needs.
pub fn to_text(case: &str, necessary: &Necessary) -> String {
    let property = necessary.signature.property;
    let plain = property_name::plain_description(property);
    let status = claim_status(&necessary.signature.standing);
    let mut text = wrapped("", "  ", &format!("{case}: {property} ({plain}) breaks, {status}"), TEXT);
    let line = |need: &FaultNeed| {
        let what = described(&need.fault);
        let how = match &need.need {
            Necessity::Idle => "did not take effect".to_owned(),
            Necessity::No => "not needed".to_owned(),
            Necessity::Yes(None) => "NEEDED".to_owned(),
            Necessity::Yes(Some((least, size))) => {
                format!("NEEDED; {} instead of {} is enough", rounded(least), rounded(size))
            }
        };
        format!("  {:<4} {what}\n       {how}\n", need.fault.name)
    };
    necessary.faults.iter().for_each(|need| text += &line(need));
    text += match necessary.faults.iter().any(|it| matches!(it.need, Necessity::Yes(_))) {
        true => "The needed faults are enough together.\n",
        false => "It also breaks without any fault.\n",
    };
    let _ = writeln!(text, "{}", counted(necessary.runs, "run"));
    text
}

/// Rounds the size of a fault if it is a duration.
fn rounded(size: &str) -> String {
    size.parse().map_or_else(|_| size.to_owned(), in_words)
}

/// Formats a table of the assumptions that a lock depends on. For each property and assumption, it counts the
/// violating runs that exceeded this assumption, alone or together with others.
pub fn matrix(name: &str, matrix: &Matrix) -> String {
    let runs = counted(matrix.findings.runs, "run");
    let mut text = format!("{name} · {runs}{}\n", if matrix.stopped { ", stopped early" } else { "" });
    let _ = writeln!(text, "  {:<17} {:<38} {:>6} {:>12}", "property", "assumption", "alone", "with others");
    for cell in &matrix.cells {
        let note = match (cell.claimed, cell.alone + cell.together) {
            (true, 0) => Some("no run shows that the lock needs this assumption"),
            (false, 1..) => Some("the lock does not list this assumption"),
            _ => None,
        };
        let _ = writeln!(
            text,
            "  {:<17} {:<38} {:>6} {:>12}",
            cell.property,
            cell.assumption.word(),
            thousands(cell.alone),
            thousands(cell.together)
        );
        note.iter().for_each(|note| text += &format!("  {:<17} {note}\n", ""));
    }
    for property in &matrix.too_strong {
        let _ = writeln!(text, "  UNEXPECTED: {property} broke although every assumption was true");
    }
    for property in &matrix.not_claimed {
        let _ = writeln!(text, "  {property} broke, which the lock gives no guarantee against");
    }
    text
}

pub fn to_json(name: &str, matrix: &Matrix) -> Value {
    let cells = matrix.cells.iter().map(|cell| {
        json!({
            "property": cell.property,
            "assumption": cell.assumption,
            "claimed": cell.claimed,
            "alone": cell.alone,
            "together": cell.together,
        })
    });
    json!({
        "event": "necessary",
        "format": crate::json::RESULT_FORMAT,
        "case": name,
        "runs": matrix.findings.runs,
        "stopped": matrix.stopped,
        "cells": cells.collect::<Vec<_>>(),
        "too-strong": matrix.too_strong,
        "not-claimed": matrix.not_claimed,
    })
}
