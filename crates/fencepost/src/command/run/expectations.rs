//! Updates the expectations in scenario files with the results of a run.
//!
//! Violations inside the claims are never accepted, and other violations of safety only with
//! `--accept-weaker`. Expected violations that never occurred are removed, and so is allowed damage that the
//! search has ruled out.

use crate::output::print_stderr;
use crate::output_file::save_edited;
use fencepost_scenario::{ExpectationChange, NewExpectation, Scenario};
use fencepost_sweep::edited_file::with_line_ends_of;
use fencepost_sweep::selection::origin::parse_file;
use fencepost_sweep::store::{ScenarioHead, StoredProperty, StoredRow, is_safety};
use fencepost_sweep::{Catalogue, PropertyResult, Refused, TextFile};
use std::path::Path;

/// Writes new expectations into a scenario's file and updates its `rows` to match. Prints a note for each result
/// that cannot be accepted.
pub(super) fn accept(
    catalogue: &Catalogue,
    scenario: &Scenario,
    rows: &mut [StoredRow],
    weaker: bool,
) -> Result<(), Refused> {
    let changes: Vec<ExpectationChange> = rows.iter().flat_map(|row| changes(row, weaker)).collect();
    if changes.is_empty() {
        return Ok(());
    }
    let edit = |text: &str| fencepost_scenario::accept(&scenario.expect.by_variant_in(text)?, &changes).ok();
    let is_applied = |changed: &Scenario| {
        changes.iter().all(|change| {
            changed.expect.may_violate(&change.variant, &change.property)
                == (change.expected != NewExpectation::Held)
        })
    };
    edit_file(catalogue, rows, "[expect]", edit, is_applied)?;
    for change in &changes {
        let word = match change.expected {
            NewExpectation::Broken => "breaks",
            NewExpectation::MayBreak => "may break",
            NewExpectation::Held => "holds",
        };
        print_stderr(&format!("Accepted {}: {} {word} {}\n", scenario.path, change.variant, change.property));
    }
    rows.iter_mut().for_each(|row| row.accept(&changes));
    Ok(())
}

fn changes(row: &StoredRow, weaker: bool) -> Vec<ExpectationChange> {
    let change = |property: &StoredProperty| {
        let expected = accepted(row, property, weaker)?;
        let (variant, property) = (row.head.variant.clone(), property.property.clone());
        Some(ExpectationChange { variant, property, expected })
    };
    row.properties.iter().filter_map(change).collect()
}

/// The new expectation for a property. `None` if it stays the same.
fn accepted(row: &StoredRow, property: &StoredProperty, weaker: bool) -> Option<NewExpectation> {
    let (case, name) = (format!("{}/{}", row.of.called, row.head.variant), &property.property);
    let opinion = match row.unexpected_in_search().find(|found| found.property == *name) {
        Some(found) if row.breaks_promise(found) => PropertyResult::BrokeInsideClaims,
        Some(_) => PropertyResult::Broke,
        None => property.opinion,
    };
    let is_found = || row.search.iter().flat_map(|search| &search.found).any(|found| found.property == *name);
    match opinion {
        PropertyResult::NeverBroke if is_found() => Some(NewExpectation::MayBreak),
        PropertyResult::NeverBroke => Some(NewExpectation::Held),
        PropertyResult::BrokeInsideClaims => {
            print_stderr(&format!(
                "note: {case} breaks {name}, which its lock promises to prevent: this is never accepted\n"
            ));
            None
        }
        PropertyResult::Broke if is_safety(name) && !weaker => {
            print_stderr(&format!(
                "note: {case} breaks {name}: add `--accept-weaker` to accept violations of safety\n"
            ));
            None
        }
        // Mark the violation as allowed rather than required. It needs the search, or a seed that the scenario
        // does not run by default, so a default run would miss it.
        PropertyResult::Broke if property.first.is_none_or(|seed| seed >= row.of.seeds) => {
            Some(NewExpectation::MayBreak)
        }
        PropertyResult::Broke => Some(NewExpectation::Broken),
        PropertyResult::Held
            if is_safety(name) && row.head.expect.may_break.contains(name) && !is_found() =>
        {
            if row.search.is_none() {
                print_stderr(&format!(
                    "note: {case} may still break {name}: add `--grid` to rule that out\n"
                ));
            }
            is_thorough(row).then_some(NewExpectation::Held)
        }
        _ => None,
    }
}

/// Whether all the scenario's seeds were run, and the search vouches for what it did not find.
fn is_thorough(row: &StoredRow) -> bool {
    row.has_all_seeds() && row.search.as_ref().is_some_and(|search| search.unclear.is_none())
}

/// Changes one table in the file of these rows, and returns the new scenario. Fails if the file has changed since it was run.
pub(super) fn edit_file(
    catalogue: &Catalogue,
    rows: &mut [StoredRow],
    table: &str,
    edit: impl Fn(&str) -> Option<String>,
    is_applied: impl Fn(&Scenario) -> bool,
) -> Result<Scenario, Refused> {
    let ScenarioHead { id, path, digest, .. } = &rows[0].of;
    let text = TextFile::SCENARIO.read_to_edit(path).map_err(|error| {
        let help = "only scenario files can be changed, not built-in scenarios";
        Refused::unreadable(path, error, help)
    })?;
    let vocabulary = catalogue.vocabulary();
    let is_what_was_run =
        parse_file(id, path, &text, &vocabulary).is_ok_and(|scenario| scenario.digest == *digest);
    if !is_what_was_run {
        return Err(Refused::bad(format!("`{path}` was changed during the run"), "run it again"));
    }
    let unchangeable = || Refused::bad(format!("`{table}` of `{path}` cannot be changed"), "edit it by hand");
    let changed = edit(&text).ok_or_else(unchangeable)?;
    let changed = with_line_ends_of(&text, &changed);
    let scenario = parse_file(id, path, &changed, &vocabulary)?;
    if !is_applied(&scenario) {
        return Err(unchangeable());
    }
    save_edited(Path::new(path), &changed)?;
    rows.iter_mut().for_each(|row| row.of.digest = scenario.digest);
    Ok(scenario)
}
