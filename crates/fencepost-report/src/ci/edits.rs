//! Sums up the findings of a suite by the edit of a design that has caused them.

use super::CiFinding;
use crate::formatting::{counted, distinct};
use crate::grid::words::some_of;
use crate::setting_changes::{changes_in_words, way_back};
use fencepost_sweep::store::{Comparison, RowChanges, StoredRow};
use fencepost_sweep::{Harm, RowStatus};
use std::collections::{BTreeMap, BTreeSet};

/// The number of further effects that the review of an edit names.
const MOST_EFFECTS: usize = 3;

const TO_ACCEPT: &str = "To accept it, run the suite with `--against` and `--accept-weaker`, and commit the files that this changes.";

pub(super) struct Edits<'a> {
    comparison: &'a Comparison,
    rows: &'a [StoredRow],
    /// By scenario and variant: the rows whose lock has changed, unless they failed before and got no worse.
    edited: BTreeMap<(&'a str, &'a str), &'a RowChanges>,
}

impl<'a> Edits<'a> {
    /// `worse` are the findings and warnings of the comparison.
    pub fn of<'f>(
        comparison: &'a Comparison,
        rows: &'a [StoredRow],
        worse: impl Iterator<Item = &'f CiFinding>,
    ) -> Edits<'a> {
        let worse = BTreeSet::from_iter(worse.map(|it| (&it.scenario, &it.variant)));
        let is_cause = |row: &&RowChanges| {
            !row.settings.is_empty() && (row.was_ok || worse.contains(&(&row.scenario, &row.variant)))
        };
        let edited = comparison.rows.iter().filter(is_cause).map(|it| ((&*it.scenario, &*it.variant), it));
        Edits { comparison, rows, edited: edited.collect() }
    }

    /// `None` if no edit explains the finding.
    pub fn cause_of(&self, finding: &CiFinding) -> Option<&'a RowChanges> {
        let row = self.edited.get(&(finding.scenario.as_str(), finding.variant.as_str()));
        row.copied().filter(|_| finding.status != RowStatus::Crashed)
    }

    /// One finding for each edit that has caused any of these.
    pub fn reviews(&self, findings: &[CiFinding]) -> Vec<CiFinding> {
        let caused = Vec::from_iter(findings.iter().filter_map(|it| Some((self.cause_of(it)?, it))));
        let edit_of = |row: &'a RowChanges| (&row.settings, &row.place);
        let review = |edit| {
            let same = Vec::from_iter(caused.iter().filter(|(row, _)| edit_of(row) == edit));
            self.review(same[0].0, same.iter().map(|(_, finding)| *finding).collect())
        };
        distinct(caused.iter().map(|(row, _)| edit_of(row))).into_iter().map(review).collect()
    }

    fn review(&self, edit: &RowChanges, mut effects: Vec<&CiFinding>) -> CiFinding {
        effects.sort_by_key(|it| (std::cmp::Reverse(it.status), Harm::of_property(&it.what)));
        let (worst, designs) = (effects[0], some_of(distinct(effects.iter().map(|it| &it.variant))));
        let mut lines = vec![format!("In {}: {}", self.scenario_of(worst), worst.title)];
        // The text of a warning ends with the reason why it does not fail.
        let mut text = worst.text.lines().map(str::to_owned);
        lines.extend(if worst.status == RowStatus::Ok { text.next_back() } else { text.next() });
        lines.extend(further_effects(&effects));
        if worst.status > RowStatus::Ok {
            lines.push(format!("To undo it, {}.", way_back(&edit.settings)));
            lines.extend(self.way_to_accept(&effects));
        }
        let (path, line) = edit.place.clone().unwrap_or((worst.path.clone(), worst.line));
        CiFinding {
            scenario: String::new(),
            what: edit.settings[0].key.clone(),
            title: format!("{designs}: {}", changes_in_words(&edit.settings)),
            text: lines.join("\n"),
            path,
            line,
            ..worst.clone()
        }
    }

    /// The scenario of a finding, and whether that is the baseline's version.
    fn scenario_of(&self, finding: &CiFinding) -> String {
        let answer = self.comparison.answer(&finding.scenario, &finding.variant);
        match answer.filter(|row| finding.next.contains(&row.of.called)) {
            Some(_) => format!("{}, as the baseline ran it", finding.scenario),
            None => finding.scenario.clone(),
        }
    }

    /// `None` if the effects are only unclear.
    fn way_to_accept(&self, effects: &[&CiFinding]) -> Option<String> {
        let row_of = |it: &CiFinding| {
            self.rows.iter().find(|row| row.head.scenario == it.scenario && row.head.variant == it.variant)
        };
        let breaks_promise = |it: &&CiFinding| {
            row_of(it)
                .into_iter()
                .chain(self.comparison.answer(&it.scenario, &it.variant))
                .any(|row| row.breaks_promise_of(&it.what))
        };
        let failures =
            Vec::from_iter(effects.iter().copied().filter(|it| it.status == RowStatus::Unexpected));
        let deleted = distinct(failures.iter().filter(|it| row_of(it).is_none()).map(|it| &it.scenario));
        if failures.iter().any(breaks_promise) {
            Some("It cannot be accepted, because the lock breaks a guarantee of its own.".to_owned())
        } else if !deleted.is_empty() {
            Some(format!("{TO_ACCEPT} Keep {} until a later change.", some_of(deleted)))
        } else {
            (!failures.is_empty()).then(|| TO_ACCEPT.to_owned())
        }
    }
}

/// The worst effect in each of a few other scenarios, and the number of all.
fn further_effects(effects: &[&CiFinding]) -> Vec<String> {
    let mut scenarios = BTreeSet::from([&effects[0].scenario]);
    let others = effects.iter().filter(|it| scenarios.insert(&it.scenario)).take(MOST_EFFECTS);
    let mut lines = Vec::from_iter(others.map(|it| format!("In {}: {}", it.scenario, it.title)));
    let unnamed = effects.len() - 1 - lines.len();
    lines.extend(
        (unnamed > 0).then(|| format!("The details have {}.", counted(unnamed as u64, "further effect"))),
    );
    lines
}

/// The line that tells a single finding's cause.
pub(super) fn cause_in_words(edit: &RowChanges) -> String {
    let place = edit.place.as_ref().map(|(file, line)| format!(" at {file}:{line}")).unwrap_or_default();
    format!("The cause is the edit{place}: {}.", changes_in_words(&edit.settings))
}
