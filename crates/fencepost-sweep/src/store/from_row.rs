//! Converts the in-memory results of a scenario variant to their stored form.

use super::count::{StoredExample, StoredProperty, StoredRow, StoredStanding};
use super::files::{Head, StoredFault, StoredViolation};
use super::text_renderer::TextRenderer;
use crate::{PropertyResult, PropertyTally, Row, ViolationExample};

impl StoredRow {
    /// Converts a variant's in-memory results to the form they would have if read back from disk. Panics if
    /// `head` does not list the variant.
    pub fn of(row: &Row, head: &Head, renderer: &dyn TextRenderer) -> StoredRow {
        let is_it = |one: &&super::RowHead| one.scenario == row.scenario && one.variant == row.variant;
        let row_head = head.rows.iter().find(is_it).expect("the header lists every row of its sweep");
        let of = head.scenarios.iter().find(|scenario| scenario.id == row.scenario);
        let tally = &row.tally;
        let fault = |fault: &crate::FaultTally| StoredFault {
            word: fault.word.to_owned(),
            fired: fault.fired,
            not_fired: fault.not_fired,
            not_offered: fault.not_offered,
        };
        let known = |name: &String| match row.properties().find(|(tally, _)| tally.property == name) {
            Some((tally, opinion)) => property(tally, opinion, renderer),
            None => StoredProperty::empty(name),
        };
        StoredRow {
            head: super::RowHead {
                unused: row.unused.iter().filter(|it| it.matters).cloned().collect(),
                ..row_head.clone()
            },
            of: of.expect("the header lists every row of its sweep").clone(),
            status: row.status,
            properties: row_head.properties.iter().map(known).collect(),
            sights: row.sights.clone(),
            figures: tally.figures.clone(),
            shortfalls: row.shortfalls.clone(),
            seen: tally.seen.clone(),
            faults: tally.faults.iter().map(fault).collect(),
            runs: tally.runs,
            virtual_time: tally.virtual_time,
            messages: tally.messages,
            events: tally.events,
            syncs: tally.syncs,
            digest: tally.digest,
            crashes: tally.crashes,
            first_crash: tally.first_crash.clone(),
            lost: tally.lost,
            partial: row.partition.is_some(),
            missing: row.missing(),
            search: None,
        }
    }
}

fn property(tally: &PropertyTally, opinion: PropertyResult, renderer: &dyn TextRenderer) -> StoredProperty {
    let standings = tally.standings.iter().map(|one| {
        let ViolationExample { seed, violation, roster, .. } = &one.example;
        let violation = StoredViolation::of(tally.property, violation, roster, renderer);
        let example = StoredExample { seed: *seed, violation };
        StoredStanding { standing: one.standing.clone(), runs: one.runs, example }
    });
    StoredProperty {
        property: tally.property.to_owned(),
        opinion,
        broken: tally.broken,
        first: tally.first,
        standings: standings.collect(),
        unclear: tally.unclear,
        first_unclear: tally.first_unclear.as_ref().map(|(seed, why)| (*seed, renderer.why(why))),
        first_panic: tally.first_panic.as_ref().map(|(seed, message)| {
            (*seed, renderer.why(&fencepost_model::UnclearReason::CheckerPanicked(message.clone())))
        }),
        not_offered: tally.not_offered,
    }
}
