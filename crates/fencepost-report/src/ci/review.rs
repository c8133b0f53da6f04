//! Tells a regression as a reviewer would: the changed setting, the margins that it has cost, and the way back.

use super::{CiFinding, RunVerdict};
use crate::formatting::{counted, list};
use crate::grid::margin::{size, tolerated};
use crate::hazard_floors;
use crate::paint::{BAD, GOOD, UNCLEAR, paint};
use crate::setting_changes::{changes_in_words, way_back};
use crate::width::{wrapped, wrapped_with_units};
use fencepost_job::Tolerated;
use fencepost_job::guard::{
    FloorVerdict, GuardResult, HazardFloor, Loss, Notice, NoticeLevel, Place, Regression,
};
use fencepost_model::FaultKind;
use fencepost_sweep::store::quoted;
use fencepost_sweep::{Exit, RowStatus};

pub(crate) fn headline(guard: &GuardResult, verdict: &RunVerdict<'_>) -> String {
    let file = &guard.file;
    match (verdict.summary.exit, verdict.warnings.len() as u64) {
        (Exit::AsExpected, 0) => format!("Passed: {file} keeps its margins"),
        (Exit::AsExpected, count) => {
            format!("Passed with {}: {file} keeps its floors", counted(count, "warning"))
        }
        (Exit::Unexpected, _) => format!("Failed: {file} does not keep its margins"),
        _ => format!("Unclear: the margins of {file} could not be checked"),
    }
}

/// Everything but the improvements. A warning has the status `Ok`.
pub(super) fn of_guard(guard: &GuardResult) -> Vec<CiFinding> {
    let mut all = Vec::from_iter(guard.regressions.iter().map(|it| of_regression(&guard.file, it)));
    all.extend(guard.hazard_floors.iter().filter_map(of_hazard_floor));
    for Notice { level, lock, place, text } in &guard.notices {
        if *level != NoticeLevel::Improvement {
            all.push(CiFinding { status: level.status(), ..finding(lock, place, text) });
        }
    }
    all.sort_by_key(|it| std::cmp::Reverse(it.status));
    all
}

fn finding(lock: &str, Place { file, line, key }: &Place, title: &str) -> CiFinding {
    CiFinding {
        scenario: String::new(),
        variant: lock.to_owned(),
        what: key.clone(),
        status: RowStatus::Unexpected,
        title: format!("{lock}: {title}"),
        text: String::new(),
        next: String::new(),
        path: file.clone(),
        line: *line,
    }
}

/// `None` if the floor is kept.
fn of_hazard_floor(floor: &HazardFloor) -> Option<CiFinding> {
    let status = floor.verdict.level()?.status();
    let mut found =
        CiFinding { status, ..finding(&floor.lock, &floor.place, &hazard_floors::verdict(floor)) };
    if let (FloorVerdict::Broken, Some(cell)) = (floor.verdict, &floor.cell) {
        found.text = story(&cell.tolerated, &cell.story);
        found.next = format!("fencepost replay {}", quoted(&cell.case));
    }
    Some(found)
}

fn of_regression(
    file: &str,
    Regression { lock, changes, place, losses, restoring_lease }: &Regression,
) -> CiFinding {
    let title = match changes.is_empty() {
        true => format!("{} too small", if losses.len() == 1 { "a margin is" } else { "margins are" }),
        false => changes_in_words(changes),
    };
    let mut lines = Vec::from_iter(losses.iter().map(loss_in_words));
    // A pause makes the plainest story, and is the last column.
    let told =
        losses.iter().map(|it| &it.now).rfind(|it| it.harm == losses[0].now.harm && !it.case.is_empty());
    lines.extend(told.map(|it| story(&it.tolerated, &it.story)));
    if losses.iter().any(|it| it.now.case.is_empty()) {
        lines.push(
            "These margins are for the baseline's work and latency. With those, `compare` shows the runs."
                .to_owned(),
        );
    }
    let lease = restoring_lease.map(|lease| format!("take a lease of {lease}"));
    let ways = Vec::from_iter((!changes.is_empty()).then(|| way_back(changes)).into_iter().chain(lease));
    lines.extend((!ways.is_empty()).then(|| format!("To restore it, {}.", ways.join(", or "))));
    let above_floor =
        list(losses.iter().filter(|it| it.floor.is_none()).map(|it| format!("`{}`", it.now.key())));
    lines.push(match above_floor.is_empty() {
        true => format!(
            "If it is intended, `fencepost compare {} --accept-weaker` lowers the floors.",
            quoted(file)
        ),
        false => format!("If it is intended, write new floors in the same change, also for {above_floor}."),
    });
    let next = told.map(|it| format!("fencepost replay {}", quoted(&it.case))).unwrap_or_default();
    CiFinding { text: lines.join("\n"), next, ..finding(lock, place, &title) }
}

fn story(tolerated: &Tolerated, sentence: &str) -> String {
    let fault = match tolerated {
        // The size of lost messages is their number.
        Tolerated::Margin(margin) if margin.fault.as_deref() == Some(FaultKind::Message.word()) => None,
        Tolerated::Margin(margin) => margin.fault.as_ref().zip(margin.breaks.map(|it| size(margin, it))),
        _ => None,
    };
    let fault = fault.map(|(fault, size)| format!("after a {fault} of {size}, ")).unwrap_or_default();
    format!("Story: {fault}{sentence}.")
}

fn loss_in_words(Loss { now, before, floor }: &Loss) -> String {
    let before =
        before.as_ref().map(|it| format!("{} before, ", tolerated(&it.tolerated))).unwrap_or_default();
    let floor = floor.map(|floor| format!(" (floor: {floor})")).unwrap_or_default();
    format!(
        "{}, {}: {before}{} now{floor}",
        now.faults.label(),
        now.harm.meaning(),
        tolerated(&now.tolerated)
    )
}

/// The findings and warnings about a job file, and the command for its improvements.
pub(crate) fn terminal(guard: &GuardResult, width: usize) -> String {
    let mut text = String::from_iter(of_guard(guard).iter().map(|remark| in_terminal(remark, width)));
    if let Some(first) = guard.notices.iter().find(|it| it.level == NoticeLevel::Improvement) {
        let note = format!(
            "Improved: {}. `fencepost compare {} --accept` raises the floors.",
            first.text,
            quoted(&guard.file)
        );
        text += &paint(GOOD, wrapped("", "  ", &note, width));
    }
    text
}

/// A finding or a warning after its place, with its details and its command.
pub(super) fn in_terminal(remark: &CiFinding, width: usize) -> String {
    let CiFinding { status, text: details, next, path, line, .. } = remark;
    let (style, label) = match status {
        RowStatus::Ok => (UNCLEAR, "warning: "),
        RowStatus::Unclear => (UNCLEAR, "unclear: "),
        _ => (BAD, ""),
    };
    let place = if path.is_empty() { String::new() } else { format!("{path}:{line}: ") };
    let mut text = paint(style, wrapped("", "  ", &format!("{place}{label}{}", remark.heading()), width));
    text.extend(details.lines().map(|it| wrapped_with_units("  ", "    ", it, width)));
    text.extend((!next.is_empty()).then(|| format!("  Next  {next}\n")));
    text
}
