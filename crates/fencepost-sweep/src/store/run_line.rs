//! Converts a run to its stored form.

use super::files::{StoredFault, StoredRun, StoredUnclear, StoredViolation};
use super::text_renderer::TextRenderer;
use crate::run_monitor::fatal_violation;
use crate::{FatalRun, signed_size};
use fencepost_model::{
    CaseId, Evidence, FaultKind, Instant, Plan, PropertyReport, Roster, Span, UnclearReason, Verdict,
    Violation, property_name,
};
use fencepost_sim::{FaultOutcome, RunResult};

impl StoredRun {
    /// Builds the stored record of a run that finished normally.
    pub(crate) fn of(plan: &Plan, result: &RunResult, renderer: &dyn TextRenderer) -> StoredRun {
        let mut run = StoredRun {
            digest: result.digest,
            virtual_time: result.ended_at.since(Instant::START),
            messages: result.messages,
            events: result.events,
            syncs: result.syncs,
            seen: result.judgement.seen.clone(),
            faults: faults(plan, &result.fault_outcomes),
            fault_size: fault_size(plan, &result.fault_outcomes),
            fired: crate::results::tally::fired_places(plan, result).collect(),
            longest_outage: (result.events > 0).then_some(result.judgement.longest_outage),
            work: Some(result.judgement.work),
            measures: result.measures.clone(),
            ..StoredRun::named(&plan.case)
        };
        for report in &result.judgement.properties {
            run.add_verdict(report, &result.roster, renderer);
        }
        run
    }

    /// Builds the stored record of a run in which fencepost itself panicked.
    pub(crate) fn crashed(case: &CaseId, message: &str) -> StoredRun {
        StoredRun { crash: Some(message.to_owned()), ..StoredRun::named(case) }
    }

    /// Builds the stored record of a run that hung or crashed the process. Its only result is a violation of
    /// `well-behaved`.
    pub(crate) fn fatal(case: &CaseId, lost: &FatalRun, renderer: &dyn TextRenderer) -> StoredRun {
        let violation = fatal_violation(&lost.finding);
        let stored =
            StoredViolation::of(property_name::WELL_BEHAVED, &violation, &Roster::default(), renderer);

        StoredRun { broken: vec![stored], lost: Some(lost.finding.clone()), ..StoredRun::named(case) }
    }

    fn named(case: &CaseId) -> StoredRun {
        let CaseId { scenario, variant, seed } = case.clone();
        StoredRun { scenario, variant, seed, ..StoredRun::default() }
    }

    fn add_verdict(&mut self, report: &PropertyReport, roster: &Roster, renderer: &dyn TextRenderer) {
        let property = report.property;
        match &report.verdict {
            Verdict::Holds => {}
            Verdict::NotOffered => self.not_offered.push(property.to_owned()),
            Verdict::Unclear(why) => self.unclear.push(StoredUnclear {
                property: property.to_owned(),
                why: renderer.why(why),
                panicked: matches!(why, UnclearReason::CheckerPanicked(_)),
            }),
            Verdict::Violated(violations) => {
                let stored = |violation| StoredViolation::of(property, violation, roster, renderer);
                self.broken.extend(violations.iter().map(stored));
            }
        }
    }

    /// The size of the largest fault. Runs of format 2 have it only for pauses, in their measurements.
    #[doc(hidden)]
    pub fn size_of_fault(&self) -> Option<i64> {
        self.fault_size.or_else(|| {
            let windows = &self.measures.as_ref()?.windows;
            let longest = windows.iter().map(|window| window.until_us - window.from_us).max()?;
            windows
                .iter()
                .all(|window| window.word == FaultKind::Pause.word())
                .then_some(longest as i64 * 1_000)
        })
    }

    /// Serialises the run as a line of `runs.jsonl`, including the line break.
    pub(crate) fn line(&self) -> Vec<u8> {
        let mut line = serde_json::to_vec(self).expect("all map keys of a stored run are strings");
        line.push(b'\n');
        line
    }
}

impl StoredViolation {
    pub(crate) fn of(
        property: &str,
        violation: &Violation,
        roster: &Roster,
        renderer: &dyn TextRenderer,
    ) -> StoredViolation {
        StoredViolation {
            property: property.to_owned(),
            standing: violation.standing.clone(),
            at: violation.at,
            event: violation.event,
            lasted: lasted(&violation.evidence),
            sentence: renderer.violation(property, violation, roster),
            excuse: renderer.standing(&violation.standing),
        }
    }
}

fn lasted(evidence: &Evidence) -> Option<Span> {
    match evidence {
        Evidence::Overlap { from, until: Some(until), .. } => Some(until.since(*from)),
        _ => None,
    }
}

fn fault_size(plan: &Plan, fault_outcomes: &[FaultOutcome]) -> Option<i64> {
    let outcomes = plan.faults.iter().zip(fault_outcomes);
    let fired =
        outcomes.filter(|(_, outcome)| matches!(outcome, FaultOutcome::Fired { .. })).map(|(it, _)| &it.what);
    let kind = fired.clone().next()?.kind();
    let largest = fired.clone().filter_map(signed_size).max_by_key(|size| size.unsigned_abs());
    largest.filter(|_| fired.into_iter().all(|fault| fault.kind() == kind))
}

fn faults(plan: &Plan, fault_outcomes: &[FaultOutcome]) -> Vec<StoredFault> {
    let mut faults: Vec<StoredFault> = Vec::new();
    for (fault, outcome) in plan.faults.iter().zip(fault_outcomes) {
        let word = fault.what.word();
        let index = faults.iter().position(|known| known.word == word).unwrap_or_else(|| {
            faults.push(StoredFault { word: word.to_owned(), ..StoredFault::default() });
            faults.len() - 1
        });
        match outcome {
            FaultOutcome::Fired { .. } => faults[index].fired += 1,
            FaultOutcome::NotFired => faults[index].not_fired += 1,
            FaultOutcome::NotOffered => faults[index].not_offered += 1,
        }
    }
    faults
}
