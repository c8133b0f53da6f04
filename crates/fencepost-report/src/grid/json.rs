//! The grid as one event of `run --format json`.

use fencepost_explore::grid::{Cell, Column, Doubt, Failure, Grid, GridLock};
use fencepost_sweep::store::StoredMargin;
use serde_json::{Value, json};

/// Formats the event `grid` with its line break.
pub fn json_line(grid: &Grid) -> String {
    format!("{}\n", json!({ "event": "grid", "cells": grid.cells().map(cell).collect::<Vec<_>>() }))
}

fn cell((lock, column, cell): (&GridLock, &Column, &Cell)) -> Value {
    let unclear = match &cell.doubt {
        Some(Doubt::Unclear(why)) => Some(why),
        _ => None,
    };
    json!({
        "scenario": column.scenario.id,
        "variant": lock.head.variant,
        "lock": lock.head.lock,
        "verdict": cell.verdict(),
        "runs": cell.runs,
        "searched": cell.searched,
        "failures": cell.failures.iter().map(failure).collect::<Vec<_>>(),
        "not_offered": cell.not_offered,
        "unclear": unclear,
        "margin": cell.margin.as_ref().map(margin),
        "longest_outage": cell.longest_outage.map(|(outage, _)| outage),
    })
}

fn margin((margin, case): &(StoredMargin, String)) -> Value {
    let mut value = json!(margin);
    value["case"] = json!(case);
    value
}

fn failure(failure: &Failure) -> Value {
    json!({
        "harm": failure.harm,
        "runs": failure.runs,
        "case": failure.case,
        "property": failure.violation.property,
        "inside_claims": failure.is_inside_claims(),
        "sentence": failure.violation.sentence,
    })
}
