//! A short summary for pull requests, in Markdown.

use super::format::{counted, list, rounded, share, thousands, time};
use super::recommendation::{LockResults, Requirement};
use super::safety::Safety;
use super::{DataSheets, LoadedRun, ReportContext};
use crate::comparison::change_in_words;
use crate::formatting::{either, escape_markdown, inline_code, short_name};
use fencepost_explore::RowStatus;
use fencepost_explore::store::quoted;
use std::fmt::Write;

/// The maximum number of results to list individually.
const ROWS: usize = 20;

/// Writes the Markdown summary of a stored run. It says whether the lock is safe, or which lock to choose,
/// and lists unexpected results and changes since the run `against`.
pub fn summary(loaded: &LoadedRun, sheets: &DataSheets, against: Option<&LoadedRun>) -> String {
    let report = ReportContext::of(loaded, sheets, against);
    let bad = loaded.unexpected();
    let rows = counted(loaded.rows.len() as u64, "row");
    let expected = status(loaded);
    let runs = thousands(loaded.runs());
    let title = if report.contest.is_empty() {
        let safety = Safety::of(loaded);
        format!("Is it safe? {}: {}", safety.word, escape_markdown(&safety.why))
    } else {
        "Which lock".to_owned()
    };
    let mut text = format!("# {title}\n\n{expected}: {rows}, {runs} stress runs.\n\n");
    if !bad.is_empty() {
        let _ = writeln!(text, "| row | what | repeat |\n| --- | --- | --- |");
        for row in bad.iter().take(ROWS) {
            let name = escape_markdown(&format!("{}/{}", row.head.scenario, row.head.variant));
            let broken = row.properties.iter().filter(|one| one.opinion.status() >= RowStatus::Unexpected);
            let (mut words, mut seed) = (Vec::new(), None);
            for property in broken {
                let short = short_name(&property.property);
                words.push(format!("{short} ({} of {})", property.broken, row.runs));
                seed = seed.or(property.first);
            }
            let repeat = seed
                .map(|seed| inline_code(&format!("fencepost replay {}", quoted(&row.typed(seed)))))
                .unwrap_or_default()
                .replace('|', "\\|");
            let _ = writeln!(text, "| {name} | {} | {repeat} |", escape_markdown(&list(&words)));
        }
        if bad.len() > ROWS {
            let _ = writeln!(text, "\nand {} more.", counted((bad.len() - ROWS) as u64, "row"));
        }
        text.push('\n');
    }
    if let Some(baseline) = against {
        let comparison = loaded.since(baseline);
        let (changed, worse) = (comparison.changes.len() as u64, comparison.worse().count());
        let _ =
            writeln!(text, "Against the baseline: {}, {worse} for the worse.\n", counted(changed, "change"));
        text.extend(baseline.incomplete().map(|why| format!("**The baseline is incomplete: {why}.**\n\n")));
        for change in comparison.worse().take(ROWS) {
            let row = escape_markdown(&format!("{}/{}", change.scenario, change.variant));
            let _ = writeln!(
                text,
                "- {row} `{}`: {}",
                escape_markdown(&change.property),
                change_in_words(change)
            );
        }
    }
    if !report.records.is_empty() {
        let _ = writeln!(
            text,
            "| the work touches | take | cost | in runs with faults |\n| --- | --- | --- | --- |"
        );
        let external = EXTERNAL_WORK.to_lowercase();
        let _ = writeln!(text, "| {external} | **no lock is enough**: {IDEMPOTENCY_ADVICE} | | |");
        for (requirement, question) in Requirement::ALL {
            let picks = report.picks(requirement);
            let (name, cost, failures) = picks.first().map_or_else(
                || ("none of these".to_owned(), String::new(), String::new()),
                |record| (names(requirement, &picks), costs(record), failure_shares(record)),
            );
            let _ = writeln!(text, "| {} | {name} | {cost} | {failures} |", question.to_lowercase());
        }
        let _ = writeln!(text, "\nOf stress runs, not a probability; servers are models.");
    }
    text
}

/// Says whether the results are complete and as expected.
pub(super) fn status(loaded: &LoadedRun) -> String {
    let rows = |status| loaded.rows.iter().filter(|row| row.status == status).count() as u64;
    let incomplete = loaded.incomplete();
    let deferred = if incomplete.is_some() { 0 } else { rows(RowStatus::Deferred) };
    let counts = [
        (loaded.unexpected().len() as u64, "row", "not as expected"),
        (rows(RowStatus::Unclear), "row", "unclear"),
        (deferred, "row", "not known without more runs"),
        (loaded.not_repeated(), "run", "did not repeat exactly"),
    ];
    let counts = counts.iter().filter(|(count, ..)| *count > 0);
    let found = list(counts.map(|(count, noun, state)| format!("{} {state}", counted(*count, noun))));
    match (incomplete, found.is_empty()) {
        (None, true) => "Everything is as the scenarios expect".to_owned(),
        (None, false) => found,
        (Some(why), true) => format!("**This run is incomplete: {why}.** Nothing was unexpected so far"),
        (Some(why), false) => format!("**This run is incomplete: {why}.** {found}"),
    }
}

/// The report's label for work with external side effects, which no lock can protect.
pub(super) const EXTERNAL_WORK: &str = "It charges a card, sends mail or calls a partner";
pub(super) const IDEMPOTENCY_ADVICE: &str =
    "send a key with each job that stays the same when it is tried again (`Idempotency-Key: order-4711`)";

/// Formats a recommendation: the lock to take with its libraries, what the runs show, and the alternatives.
pub(super) fn names(requirement: Requirement, picks: &[&LockResults<'_>]) -> String {
    let Some((pick, others)) = picks.split_first() else { return String::new() };
    let libraries = pick.libraries.map(|all| format!(": {}", either(all))).unwrap_or_default();
    let (headline, name) = (escape_markdown(&pick.headline(requirement)), escape_markdown(pick.name));
    let mut text = format!("**{headline}**{libraries} (in the report: {name})");
    if requirement != Requirement::Efficiency {
        let _ = write!(text, "; {}", pick.evidence().1);
    }
    if !others.is_empty() {
        let _ = write!(
            text,
            ". Alternatives: {}",
            either(others.iter().map(|it| escape_markdown(it.server_name())))
        );
    }
    text
}

pub(super) fn costs(record: &LockResults<'_>) -> String {
    let cost = record.cost.map_or_else(
        || "not measured".to_owned(),
        |cost| {
            format!(
                "{} messages, {} disk syncs and {} for each acquire",
                rounded(cost.messages),
                rounded(cost.syncs),
                time(cost.median_us)
            )
        },
    );
    match (record.server.count(), record.server.quantile(50)) {
        (0, _) => cost,
        (_, None) => format!("{cost}; not free again after its server dies"),
        (_, Some(median)) => format!("{cost}; free again {} after its server dies", time(median)),
    }
}

pub(super) fn failure_shares(record: &LockResults<'_>) -> String {
    let runs = record.runs;
    format!(
        "damage in {} of runs, two holders at once in {}, granted twice in {}",
        share(record.damaged, runs),
        share(record.believed_twice, runs),
        share(record.granted_twice, runs)
    )
}
