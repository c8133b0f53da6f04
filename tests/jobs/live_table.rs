//! The table that a terminal shows while `compare` runs.

use crate::support::job::{job, store_answer};
use crate::support::{CATALOGUE, INDEX, TempProject};
use fencepost_job::{JobEvent, Request, Wanted, named_variants};
use fencepost_report::page::table_so_far;
use std::collections::BTreeMap;
use std::sync::Mutex;

/// Every table that the search shows, in order.
fn tables(locks: &[&str]) -> Vec<String> {
    let project = TempProject::new();
    let locks = named_variants(&CATALOGUE, &INDEX, locks).unwrap();
    let request = Request::of_locks(&CATALOGUE, &locks, job("2s", "300ms")).unwrap();
    let shown = Mutex::new(Vec::new());
    let show = |event: JobEvent<'_>| {
        if let JobEvent::Cells(so_far) = event {
            let (table, answer) = so_far();
            let text =
                anstream::adapter::strip_str(&table_so_far(&table, &answer, 80, usize::MAX)).to_string();
            shown.lock().unwrap().push(text);
        }
    };
    store_answer(&request, Wanted::Table, &project.path("job"), &show);
    shown.into_inner().unwrap()
}

/// The cells of each row, by its label.
fn cells(table: &str) -> BTreeMap<&str, Vec<&str>> {
    let rows = table.lines().map(|line| line.split("  ").map(str::trim).filter(|it| !it.is_empty()));
    let rows = rows.filter_map(|mut row| Some((row.next()?, row.collect::<Vec<_>>())));
    rows.filter(|(_, cells)| !cells.is_empty()).collect()
}

#[test]
#[ignore = "needs the gate"]
fn each_cell_is_empty_until_it_has_its_final_value() {
    for locks in [&["redis", "coordinator"][..], &["redis"]] {
        let tables = tables(locks);
        let last = cells(tables.last().unwrap());
        let empty = |table: &String| table.matches('…').count();
        assert!(tables.is_sorted_by(|one, next| empty(one) >= empty(next)), "{tables:#?}");
        assert!(empty(&tables[0]) > empty(&tables[tables.len() / 2]) && empty(tables.last().unwrap()) == 0);
        for table in &tables {
            for (label, row) in cells(table) {
                let is_final = |(cell, last): (&&str, &&str)| *cell == "…" || cell == last;
                assert!(row.iter().zip(&last[label]).all(is_final), "{table}\n{last:?}");
            }
        }
    }
}
