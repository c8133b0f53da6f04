//! The sentences about a lock that the terminal and the page share.

use super::answer::LockAnswer;

use crate::formatting::{list, roughly};
use crate::page::format::{counted, thousands};

use crate::width::one_line;
use fencepost_model::{FaultKind, Span};

use fencepost_verify::{CLIENT_ASSUMPTIONS, Routines, SERVICE_ASSUMPTIONS, USUAL_ASSUMPTIONS};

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
            (count @ 1.., _) => format!("{name} breaks {}", counted(count as u64, "guarantee")),
            _ if self.has_failed() => {
                format!("the settings of {name} defeat themselves: {}", self.contradictions.join("; "))
            }
            _ if !self.unclear().is_empty() => format!("it is not known whether {name} keeps its guarantees"),
            (_, Some(part)) => {
                format!("{name} broke no guarantee in part {part}; `fencepost merge` judges the whole")
            }
            _ if !self.coverage.accepted.is_empty() => format!(
                "no new bug was found: {name} has {}",
                counted(self.coverage.accepted.len() as u64, "accepted finding")
            ),
            (_, None) => {
                format!("No bug found in {}: {name} kept its guarantees.", counted(self.coverage.runs, "run"))
            }
        }
    }

    pub(super) fn effort(&self) -> String {
        let simulated = roughly(Span::from_millis(1).saturating_mul(self.coverage.simulated_millis));
        let inside = match self.settings.is_empty() {
            true => String::new(),
            false => format!(", {} within its assumptions", thousands(self.coverage.inside.runs)),
        };
        let cut = match self.coverage.cut_short {
            0 => String::new(),
            runs => format!(", {runs} cut short"),
        };
        format!(
            "{} · {}{cut}{inside} · {simulated} simulated",
            counted(self.coverage.worlds, "random scenario"),
            counted(self.coverage.runs, "run")
        )
    }

    /// Says when the promises count that no data sheet describes: a lead, and the conditions.
    fn assumptions(&self) -> (&'static str, String) {
        let (stated, usual) = (
            "it is checked against the guarantees of its file, as long as",
            "this lock states no guarantees, so it is checked against the usual guarantees of a lease lock, as long as",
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

    fn untried(&self) -> Vec<String> {
        let Routines { planned, runs, .. } = self.coverage.routines;
        let lacks_commands =
            planned > 0 && runs >= planned && !self.coverage.faults.contains_key(FaultKind::Message.word());
        let commands =
            lacks_commands.then(|| "faults at single commands: no run showed a whole turn".to_owned());
        self.not_tried.iter().cloned().chain(commands).collect()
    }

    /// The lists that are not empty.
    pub(super) fn facts(&self) -> Vec<Facts> {
        let coverage = &self.coverage;
        let facts = |label, lead, items| Facts { label, lead, items };
        let line = |text: String| Vec::from_iter((!text.is_empty()).then_some(text));
        let (lead, assumed) = self.assumptions();
        let mut all = vec![
            facts("Settings", "", line(self.settings.clone())),
            facts("Assumed", lead, Vec::from_iter(self.usual_promises.then_some(assumed))),
        ];
        if self.broken.is_empty() {
            let inside = &coverage.inside;
            // A result of format 1 has not counted the runs inside the claims.
            let is_counted = !self.settings.is_empty();
            let faults = coverage.faults.keys().map(|it| (it.as_str(), inside.faults.contains(it)));
            let reached = coverage.reached.iter().map(|it| (it.meaning(), inside.reached.contains(it)));
            let [faults, reached] = [Vec::from_iter(faults), Vec::from_iter(reached)];
            let names = |all: &[(&str, bool)], wanted: bool| {
                line(list(all.iter().filter(|it| (it.1 || !is_counted) == wanted).map(|it| it.0)))
            };
            let promise = |name: &String| match inside.promises.get(name).copied().unwrap_or(0) {
                _ if !is_counted => name.clone(),
                runs => format!("{name} ({runs})"),
            };
            let lead = if is_counted { "with the number of runs that could have broken each: " } else { "" };
            let promises =
                line(list(coverage.promises.iter().map(promise))).into_iter().map(|it| format!("{lead}{it}"));
            let unseen = self.possible_reports.difference(&coverage.reported);
            let unseen = list(unseen.map(|it| format!("{} (`{}`)", it.meaning(), it.word())));
            all.extend([
                facts("Checked", "", promises.collect()),
                facts("Faults", "", names(&faults, true)),
                facts("Reached", "", names(&reached, true)),
                facts(
                    "Untested",
                    "these occurred only in runs that could not have broken a guarantee:",
                    names(&[faults, reached].concat(), false),
                ),
                facts(
                    "Unseen",
                    "the servers did not report these, so a bug there is found only if a client notices it:",
                    line(unseen),
                ),
                facts("Left out", "the answer says nothing about", self.untried()),
            ]);
        }
        let accepted = self.accepted.iter().map(|(name, why)| {
            match (coverage.accepted.get(name), [name, why].map(|it| one_line(it))) {
                (Some(runs), [name, why]) => format!("{name}, in {}: {why}", counted(*runs, "run")),
                (None, [name, _]) => format!("{name} did not occur"),
            }
        });
        let expired = "some grants came with a `valid_ms` of 0 or less, and were given back; after a blocking acquire, answer `\"leased\": true` instead";
        all.push(facts("Accepted", "", accepted.collect()));
        all.push(facts(
            "Note",
            "",
            Vec::from_iter(coverage.routines.has_expired_grant.then(|| expired.to_owned())),
        ));
        all.push(facts("Unclear", "", self.unclear()));
        all.retain(|it| !it.items.is_empty());
        all
    }
}
