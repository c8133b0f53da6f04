//! The sentences about a lock that the terminal and the page share.

use super::answer::LockAnswer;
use crate::assumption_text;
use crate::formatting::{list, roughly};
use crate::page::format::counted;
use fencepost_explore::harm_rank;
use fencepost_model::Span;
use fencepost_model::property_name::plain_description;
use fencepost_verify::{CLIENT_ASSUMPTIONS, Excess, SERVICE_ASSUMPTIONS, USUAL_ASSUMPTIONS};

/// A list of statements about a lock.
pub(super) struct Facts {
    /// One word for the terminal's margin.
    pub label: &'static str,
    pub lead: &'static str,
    pub items: Vec<String>,
}

impl LockAnswer {
    pub(super) fn headline(&self) -> String {
        let (name, broken) =
            (&self.name, self.broken.iter().flat_map(|it| it.also.iter().chain([&it.property])));
        match (std::collections::BTreeSet::from_iter(broken).len(), self.partition) {
            (count @ 1.., _) => format!("{name} breaks {}", counted(count as u64, "promise")),
            _ if !self.unclear().is_empty() => format!("it is not known whether {name} keeps its promises"),
            (_, Some(part)) => {
                format!("{name} broke no promise in part {part}; `fencepost merge` judges the whole")
            }
            (_, None) => format!("{name} kept its promises in every run"),
        }
    }

    pub(super) fn effort(&self) -> String {
        let simulated = roughly(Span::from_millis(1).saturating_mul(self.coverage.simulated_millis));
        let cut = match self.coverage.cut_short {
            0 => String::new(),
            runs => format!(", {runs} cut short"),
        };
        format!(
            "{} · {}{cut} · {simulated} simulated",
            counted(self.coverage.worlds, "world"),
            counted(self.coverage.runs, "run")
        )
    }

    /// Says when the promises count that no data sheet describes: a lead, and the conditions.
    fn assumptions(&self) -> (&'static str, String) {
        let (stated, usual) = (
            "it is held to the promises of its file, as long as",
            "no data sheet says when this lock excludes, so it is held to the usual promises of a lease lock, as long as",
        );
        match &self.tolerates {
            Some(faults) if faults.is_empty() => {
                (stated, format!("{CLIENT_ASSUMPTIONS}, and there is no fault"))
            }
            Some(faults) => {
                (stated, format!("{CLIENT_ASSUMPTIONS}, and the only faults are {}", list(faults)))
            }
            None if self.counts_crashes => (usual, SERVICE_ASSUMPTIONS.to_owned()),
            None => (usual, USUAL_ASSUMPTIONS.to_owned()),
        }
    }

    /// The lists that are not empty. A broken lock has no account of its limits, because its bug distorts that.
    pub(super) fn facts(&self) -> Vec<Facts> {
        let coverage = &self.coverage;
        let facts = |label, lead, items| Facts { label, lead, items };
        let line = |text: String| Vec::from_iter((!text.is_empty()).then_some(text));
        let (lead, assumed) = self.assumptions();
        let mut all = vec![facts("Assumed", lead, Vec::from_iter(self.usual_promises.then_some(assumed)))];
        if self.broken.is_empty() {
            let mut outside = Vec::from_iter(coverage.outside.values().map(excess));
            outside.sort_by_key(|(rank, _)| *rank);
            let mut unpromised = Vec::from_iter(&coverage.unpromised);
            unpromised.sort_by_key(|(property, _)| harm_rank(property));
            let unpromised = unpromised.into_iter().map(|(property, faults)| match faults.is_empty() {
                true => format!("{}, without any fault", plain_description(property)),
                false => format!("{}, in a run with {}", plain_description(property), list(faults)),
            });
            all.extend([
                facts("Promises", "", line(list(&coverage.promises))),
                facts("Faults", "", line(list(coverage.faults.keys()))),
                facts("Reached", "", line(list(coverage.reached.iter().map(|it| it.meaning())))),
                facts(
                    "Limits",
                    "outside its assumptions it fails; the worst harm, and the smallest excess that did any:",
                    outside.into_iter().map(|(_, it)| it).collect(),
                ),
                facts(
                    "Beware",
                    "it does not promise to prevent these, and they happened:",
                    unpromised.collect(),
                ),
            ]);
        }
        all.push(facts("Unclear", "", self.unclear()));
        all.retain(|it| !it.items.is_empty());
        all
    }
}

/// Describes an excess, and returns the rank of its harm too.
fn excess(Excess { properties, smallest }: &Excess) -> (usize, String) {
    let worst = properties.iter().min_by_key(|it| harm_rank(it)).map_or("", String::as_str);
    let cause = assumption_text::exceeded(std::slice::from_ref(smallest));
    (harm_rank(worst), format!("{}: {cause}", plain_description(worst)))
}
