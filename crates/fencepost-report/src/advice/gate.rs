//! Reports of `fencepost advise --gate`, which fails if new settings tolerate too little.

use super::changes::{Suggestion, suggestions};
use super::words::KEEPS_LOCK;
use super::{hazard_name, headline, named_rows, tolerance, words};
use crate::ci::annotation_at;
use crate::formatting::escape_markdown;
use fencepost_job::advise::{AdviceResult, HazardResult, MeasuredTolerance, amount};
use fencepost_job::guard::{HeadroomLoss, HeadroomLossReason, OptionDifference, changes};
use fencepost_model::Hazard;
use fencepost_scenario::{Advice, LeastTolerance};
use std::fmt::Write;

/// Lists every hazard for which the lock's tolerance is now too low, or says that all is well.
pub fn verdict(advice: &Advice, old: Option<&Advice>, shortfalls: &[HeadroomLoss]) -> String {
    if shortfalls.is_empty() {
        return format!("CI check passed; it covers {}\n", covered(advice, old.is_some()));
    }
    let mut text = "CI check FAILED\n".to_owned();
    for shortfall in shortfalls {
        let _ = writeln!(text, "  {}:{}  {}", advice.path, shortfall.line, sentence(advice, old, shortfall));
    }
    text
}

/// Lists what `advise --gate` checked, so that a pass is not mistaken for proof that the lock is safe.
fn covered(advice: &Advice, has_old: bool) -> String {
    let mut failures: Vec<&str> = advice.floor.iter().map(|floor| plural_name(floor.hazard)).collect();
    failures.extend(advice.keeps_lock_floor.map(|_| "keeping the lock in outages"));
    let failures = failures.join(", ");
    match (failures.is_empty(), has_old) {
        (true, false) => "nothing, because `[floor]` is empty".to_owned(),
        (true, true) => "only headroom that the change takes away".to_owned(),
        (false, false) => format!("{failures} only"),
        (false, true) => format!("only {failures}, and headroom that the change takes away"),
    }
}

fn plural_name(hazard: Hazard) -> &'static str {
    match hazard {
        Hazard::Pause => "pauses",
        Hazard::Unreachable => "outages",
        Hazard::Failover => "failovers",
        Hazard::ClockStep => "clock steps",
        Hazard::Drift => "clock drift",
        Hazard::LostReply => "lost replies",
        Hazard::Death => "deaths of holders",
    }
}

/// One GitHub annotation for each hazard for which the tolerance is now too low. `file` is the path of the
/// advice file relative to the repository root, if it is in a repository.
pub fn annotations(
    advice: &Advice,
    old: Option<&Advice>,
    shortfalls: &[HeadroomLoss],
    file: Option<&str>,
) -> String {
    let annotation = |shortfall: &HeadroomLoss| {
        let title = match &shortfall.unused {
            Some(unused) => format!("{} is not used as given", unused.key),
            None => format!("headroom for {} falls", name(shortfall)),
        };
        annotation_at("error", file, shortfall.line, &title, &sentence(advice, old, shortfall), "")
    };
    shortfalls.iter().map(annotation).collect()
}

/// Describes one failure: `lockWatchdogTimeout 30s → 5s: safe pause 20s → 3.3s, floor 5s`.
#[doc(hidden)]
pub fn sentence(advice: &Advice, old: Option<&Advice>, shortfall: &HeadroomLoss) -> String {
    let changed: Vec<String> =
        old.map(|old| changes(advice, old)).unwrap_or_default().iter().map(option_change).collect();
    let what = if changed.is_empty() { String::new() } else { format!("{}: ", changed.join(", ")) };
    let now = match shortfall.now {
        MeasuredTolerance::Everything { .. } => "not promised".to_owned(),
        now => measured(shortfall.hazard, now),
    };
    let moved = match shortfall.before {
        Some(before) if before != shortfall.now => format!("{} → {now}", measured(shortfall.hazard, before)),
        _ => now,
    };
    let why = match shortfall.why {
        HeadroomLossReason::BelowFloor(least) | HeadroomLossReason::LosesLock(least) => match least {
            LeastTolerance::Hold => ", floor: it has to hold".to_owned(),
            LeastTolerance::UpTo(least) => {
                format!(", floor {}", words::hazard_amount(shortfall.hazard, amount(least)))
            }
        },
        HeadroomLossReason::NotEnoughAnyMore => ", which is not enough any more".to_owned(),
        HeadroomLossReason::ValueNotUsed => {
            return shortfall.unused.iter().map(ToString::to_string).collect();
        }
    };
    format!("{what}{} {moved}{why}", tolerance_label(shortfall))
}

/// The name of the table's row that failed.
fn name(shortfall: &HeadroomLoss) -> &'static str {
    if matches!(shortfall.why, HeadroomLossReason::LosesLock(_)) {
        KEEPS_LOCK
    } else {
        hazard_name(shortfall.hazard)
    }
}

fn tolerance_label(shortfall: &HeadroomLoss) -> String {
    match shortfall.hazard {
        _ if name(shortfall) == KEEPS_LOCK => "outage in which a holder keeps its lock".to_owned(),
        Hazard::Death => "free again after a death".to_owned(),
        hazard => format!("safe {}", hazard_name(hazard)),
    }
}

fn option_change(change: &OptionDifference) -> String {
    let text_of = |value: &Option<fencepost_model::SettingValue>| {
        value.as_ref().map_or_else(|| "none".to_owned(), ToString::to_string)
    };
    format!("{} {} → {}", change.option, text_of(&change.before), text_of(&change.now))
}

fn measured(hazard: Hazard, measured: MeasuredTolerance) -> String {
    match measured {
        MeasuredTolerance::NotTried => "not offered".to_owned(),
        MeasuredTolerance::Everything { .. } => "any".to_owned(),
        MeasuredTolerance::Nothing => "none".to_owned(),
        MeasuredTolerance::UpTo { safe, .. } => words::hazard_amount(hazard, safe),
        MeasuredTolerance::Within(longest) => words::hazard_amount(hazard, longest),
        MeasuredTolerance::Never => "never".to_owned(),
    }
}

/// Formats advice and verdict as a Markdown table. `old` adds a column for the earlier settings.
pub fn markdown(
    (advice, advised): (&Advice, &AdviceResult),
    old: Option<(&Advice, &AdviceResult)>,
    shortfalls: &[HeadroomLoss],
) -> String {
    let verdict = if shortfalls.is_empty() { "CI check passed" } else { "CI check FAILED" };
    let title = advice.title.as_deref().unwrap_or(&advice.variant.name);
    let answer = escape_markdown(&headline::headline(advice, advised));
    let mut text = format!("### {}: {verdict}\n\n{answer}\n\n", escape_markdown(title));
    text += match old {
        Some(_) => "| hazard | before | tolerated | yours | headroom | floor |\n|---|---|---|---|---|---|\n",
        None => "| hazard | tolerated | yours | headroom | floor |\n|---|---|---|---|---|\n",
    };
    for (word, row) in named_rows(advised) {
        let has_failed = shortfalls.iter().any(|it| it.unused.is_none() && name(it) == word);
        let name = if has_failed { format!("**{word}**") } else { word.to_owned() };
        let before = old.map(|(_, old)| named_rows(old).find(|(known, _)| *known == word));
        let before = before.map(|before| before.map_or_else(|| "-".to_owned(), |(_, row)| tolerance(row)));
        let before = before.map(|before| format!(" {before} |")).unwrap_or_default();
        let cells =
            [tolerance(row), headline::user_amount(row), super::headroom(row), floor(advice, word, row)];
        let _ = writeln!(text, "| {name} |{before} {} |", cells.join(" | "));
    }
    for shortfall in shortfalls {
        let sentence = sentence(advice, old.map(|(advice, _)| advice), shortfall);
        let _ = writeln!(text, "\n{}", escape_markdown(&sentence));
    }
    for (cause, how_long) in super::overlap::causes(advice, advised) {
        let _ = writeln!(text, "\nTwo holders ({cause}): {}.", escape_markdown(&how_long));
    }
    for Suggestion { code, reason } in suggestions(advice, advised).iter().filter(|_| !shortfalls.is_empty())
    {
        let _ = writeln!(text, "\n```\n{code}\n```\n\n{}", escape_markdown(reason));
    }
    for sentence in crate::unused::without_effect(&advised.unused) {
        let _ = writeln!(text, "\n{}.", escape_markdown(&sentence));
    }
    if shortfalls.is_empty() {
        let covered = covered(advice, old.is_some());
        let _ = writeln!(text, "\nThe check covers {covered}.");
    }
    text + "\nThis guards settings, not the code of the library that reads them.\n"
}

fn floor(advice: &Advice, name: &str, row: &HazardResult) -> String {
    let floor = advice.floor.iter().find(|floor| floor.hazard == row.hazard);
    match if name == KEEPS_LOCK { advice.keeps_lock_floor } else { floor.map(|floor| floor.least) } {
        None => "-".to_owned(),
        Some(LeastTolerance::Hold) => "hold".to_owned(),
        Some(LeastTolerance::UpTo(least)) => words::hazard_amount(row.hazard, amount(least)),
    }
}
