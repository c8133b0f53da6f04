//! Selects the steps to show of a run that has too many. The steps that prove the worst violation always stay.

use super::{Step, StepKind};
use crate::formatting::counted;

/// The bytes that a step takes in a page, without the text of a log line.
const STEP_BYTES: usize = 24;

#[derive(Clone, Copy)]
pub(crate) struct StepLimits {
    /// The number of main steps around the violation. There are more if its proof spans more.
    pub main: usize,
    /// The room for messages, log lines and routine events.
    pub minor_bytes: usize,
}

impl StepLimits {
    pub const NONE: StepLimits = StepLimits { main: usize::MAX, minor_bytes: usize::MAX };
    /// For a page about one run.
    pub const PAGE: StepLimits = StepLimits { main: 30_000, minor_bytes: 150_000 * STEP_BYTES };
    /// For a broken promise. The page of `verify` has only a few.
    pub const PROMISE: StepLimits = StepLimits { main: 500, minor_bytes: 3_000 * STEP_BYTES };
    /// For one of many stories in a report.
    pub const STORY: StepLimits = StepLimits { main: 60, minor_bytes: 200 * STEP_BYTES };
    /// For a picture with a row for each step.
    pub const PICTURE: StepLimits = StepLimits { main: 30, minor_bytes: 90 * STEP_BYTES };
}

/// Keeps one period of the run with all its main steps, and the minor steps that are nearest to the proof.
pub(super) fn excerpt(mut steps: Vec<Step>, limits: StepLimits) -> Vec<Step> {
    let (from, until) = period(&steps, limits.main);
    steps.truncate(until);
    steps.drain(..from);
    let is_kept = nearest(&steps, limits.minor_bytes);
    let (mut kept, mut skipped) = (Vec::new(), 0);
    for (index, step) in steps.into_iter().enumerate() {
        if is_kept[index] {
            kept.push(step);
            continue;
        }
        skipped += 1;
        if is_kept.get(index + 1) != Some(&false) {
            let text = format!("{} left out", counted(std::mem::take(&mut skipped), "minor step"));
            kept.push(Step::new(step.event, step.at, StepKind::Gap, text));
        }
    }
    kept
}

/// The range of steps that has the proof and `most` main steps. Three quarters of them precede the proof's end.
fn period(steps: &[Step], most: usize) -> (usize, usize) {
    let main = Vec::from_iter((0..steps.len()).filter(|index| steps[*index].is_main()));
    if main.len() <= most {
        return (0, steps.len());
    }
    let is_proof = |index: &usize| steps[*index].is_proof;
    let proof_end = main.iter().rposition(is_proof).unwrap_or(0);
    let end = (proof_end + most / 4).max(most).min(main.len());
    let start = (end - most).min(main.iter().position(is_proof).unwrap_or(0));
    (start.checked_sub(1).map_or(0, |before| main[before] + 1), main.get(end).copied().unwrap_or(steps.len()))
}

/// Returns for each step whether it stays.
fn nearest(steps: &[Step], mut room: usize) -> Vec<bool> {
    let bytes = |step: &Step| STEP_BYTES + if step.kind == StepKind::Log { step.text.len() } else { 0 };
    let mut minor = Vec::from_iter((0..steps.len()).filter(|index| !steps[*index].is_main()));
    if minor.iter().map(|index| bytes(&steps[*index])).sum::<usize>() <= room {
        return vec![true; steps.len()];
    }
    let proof = Vec::from_iter((0..steps.len()).filter(|index| steps[*index].is_proof));
    // Causes come before their effects, so a step after a part of the proof counts as further away.
    let distance = |index: usize, part: usize| if index < part { part - index } else { 3 * (index - part) };
    // A log line says more than a message.
    let weight = |index: usize| if steps[index].kind == StepKind::Log { 1 } else { 8 };
    minor.sort_by_cached_key(|index| proof.iter().map(|part| weight(*index) * distance(*index, *part)).min());
    let mut is_kept = Vec::from_iter(steps.iter().map(Step::is_main));
    for index in minor {
        let Some(rest) = room.checked_sub(bytes(&steps[index])) else { break };
        (room, is_kept[index]) = (rest, true);
    }
    is_kept
}
