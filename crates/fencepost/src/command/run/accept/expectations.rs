//! Chooses the violations that the files allow after a run.
//!
//! Violations inside the claims are never accepted, and other violations of safety only with
//! `--accept-weaker`. Expected violations that never occurred are removed, and so is allowed damage that the
//! search has ruled out.

use super::{Accepting, Edits};
use crate::output::print_stderr;
use fencepost_jobfile::DesignEdit;
use fencepost_scenario::{Accept, ExpectationChange, NewExpectation, Scenario};
use fencepost_sweep::PropertyResult;
use fencepost_sweep::store::{ChangeKind, PropertyChange, StoredProperty, StoredRow, is_safety};

impl Accepting<'_> {
    /// Prints a note for each result that cannot be accepted.
    pub(super) fn add_expectations(&self, scenario: &Scenario, row: &StoredRow, edits: &mut Edits) {
        let weaker = self.how == Accept::Weaker;
        for property in &row.properties {
            let name = &property.property;
            let change = self.changes_of(row).find(|it| it.property == *name);
            let is_worse = change.is_some_and(PropertyChange::can_be_accepted);
            let is_needed = is_worse || change.is_some_and(|it| it.kind == ChangeKind::Accepted);
            // Today's scenario may not show a violation that the baseline's does.
            let of_runs =
                accepted(row, property, weaker).filter(|it| *it != NewExpectation::Held || !is_needed);
            let of_baseline = weaker && is_worse && !row.head.expect.allows_by_name(name);
            if let Some(expected) = of_runs.or(of_baseline.then_some(NewExpectation::MayBreak)) {
                edits.expect(scenario, row, name, expected);
            }
        }
    }

    pub(super) fn changes_of<'a>(&'a self, row: &'a StoredRow) -> impl Iterator<Item = &'a PropertyChange> {
        let all = self.comparison.into_iter().flat_map(|comparison| &comparison.changes);
        all.filter(|it| it.scenario == row.head.scenario && it.variant == row.head.variant)
    }
}

impl Edits {
    fn expect(&mut self, scenario: &Scenario, row: &StoredRow, property: &str, expected: NewExpectation) {
        let (variant, is_allowed) = (&row.head.variant, expected != NewExpectation::Held);
        let is_required = scenario.expect.must_violate(variant, property);
        let is_in_design = row.head.design.as_ref().is_some_and(|design| match is_allowed {
            true => !is_required,
            false => design.lines.contains_key(property),
        });
        if is_in_design {
            let edit = if is_allowed { DesignEdit::Allow } else { DesignEdit::Forbid };
            self.edit_design(row, edit(property.to_owned()));
        } else {
            self.expectations.push(ExpectationChange {
                variant: variant.clone(),
                property: property.to_owned(),
                expected,
            });
        }
        let verb = match expected {
            NewExpectation::Broken if !is_in_design => "breaks",
            NewExpectation::Broken | NewExpectation::MayBreak => "may break",
            NewExpectation::Held => "no longer breaks",
        };
        self.tell(row, is_in_design, &format!("{variant} {verb} {property}"));
    }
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
    // A list for all variants is also about the designs that are added later.
    let is_own = row.head.design.is_none() || row.head.expect.allows_by_name(name);
    match opinion {
        PropertyResult::NeverBroke if is_found() => Some(NewExpectation::MayBreak),
        PropertyResult::NeverBroke => Some(NewExpectation::Held),
        PropertyResult::BrokeInsideClaims => {
            print_stderr(&format!(
                "note: {case} breaks {name}, which its lock guarantees to prevent: this is never accepted\n"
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
            if is_safety(name) && row.head.expect.may_break.contains(name) && !is_found() && is_own =>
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
