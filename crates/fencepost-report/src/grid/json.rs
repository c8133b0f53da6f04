//! The grid as one event of `run --format json`.

use super::short::{ShortCell, ShortGrid};
use fencepost_explore::grid::{Cell, Column, Doubt, Failure, FaultFamily, Grid, GridLock, GridTable};
use fencepost_sweep::store::StoredMargin;
use serde_json::{Value, json};

/// Formats the event `grid` with its line break.
pub fn json_line(grid: &Grid) -> String {
    let cells = Vec::from_iter(grid.cells().map(cell));
    let answers = Vec::from_iter(grid.tables.iter().flat_map(answers));
    format!("{}\n", json!({ "event": "grid", "cells": cells, "answers": answers }))
}

/// The cells of the short grid, row by row.
fn answers(table: &GridTable) -> Vec<Value> {
    let grid = ShortGrid::of(table);
    let answer = |(row, lock): (usize, &GridLock), (family, cells): &(FaultFamily, Vec<ShortCell<'_>>)| {
        let cell = &cells[row];
        json!({
            "variant": lock.head.variant,
            "faults": family.word(),
            "text": cell.text,
            "damage": cell.damage.word(),
            "margin": cell.margin.map(margin),
            "survived": cell.survived,
            "other_harms": cell.others.iter().map(|it| json!({ "harm": it.harm, "margin": it.margin.map(margin) })).collect::<Vec<_>>(),
        })
    };
    let rows = table.locks.iter().enumerate();
    rows.flat_map(|row| grid.columns.iter().map(move |column| answer(row, column))).collect()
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
        "survived": cell.survived(),
        "failures": cell.failures.iter().map(failure).collect::<Vec<_>>(),
        "not_offered": cell.not_offered,
        "unclear": unclear,
        "margin": cell.margin.as_ref().map(margin),
        "margins": cell.margins.iter().map(margin).collect::<Vec<_>>(),
        "longest_outage": cell.longest_outage.map(|(outage, _)| outage),
    })
}

fn margin((margin, case): &(StoredMargin, String)) -> Value {
    let mut value = json!(margin);
    value["case"] = json!(case);
    value["harm"] = json!(margin.harm());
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
