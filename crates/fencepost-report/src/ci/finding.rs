//! Lists the results of a sweep that are not as expected.

use crate::figures;
use crate::formatting::counted;
use fencepost_explore::grid::Harm;
use fencepost_sweep::store::{StoredProperty, StoredRow, quoted};
use fencepost_sweep::{ConditionResult, NotRepeated, PropertyResult, RowStatus};

/// A result that is not as expected.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct CiFinding {
    /// Empty if the finding is about the whole run. So are `variant`, `next` and `path` then.
    pub scenario: String,
    pub variant: String,
    /// The name of the property or expected event that this finding is about. It is `run` if a run crashed or
    /// was not deterministic.
    pub what: String,
    pub status: RowStatus,
    /// A short description, without the names of scenario and variant.
    pub title: String,
    /// Details, one sentence per line.
    pub text: String,
    /// The command to type next.
    pub next: String,
    pub path: String,
    /// The 1-based line in that file which states the unmet expectation.
    pub line: usize,
}

impl CiFinding {
    /// The title, after the names of scenario and variant if there are any.
    pub(crate) fn heading(&self) -> String {
        let CiFinding { scenario, variant, title, .. } = self;
        if scenario.is_empty() { title.clone() } else { format!("{scenario}/{variant}: {title}") }
    }
}

/// Returns everything that is not as expected, most severe first, otherwise in the order of `rows`.
pub fn findings(rows: &[StoredRow], not_repeated: &[NotRepeated]) -> Vec<CiFinding> {
    let mut all: Vec<CiFinding> = rows.iter().flat_map(|row| of_row(row, not_repeated)).collect();
    all.sort_by_key(|finding| std::cmp::Reverse(finding.status));
    all
}

/// Returns a reason why the run as a whole is unclear.
pub(super) fn of_whole_run(what: &str, title: &str, text: &str) -> CiFinding {
    let [what, title, text] = [what, title, text].map(str::to_owned);
    let (scenario, variant, next, path) = Default::default();
    CiFinding { scenario, variant, what, status: RowStatus::Unclear, title, text, next, path, line: 1 }
}

fn of_row(row: &StoredRow, not_repeated: &[NotRepeated]) -> Vec<CiFinding> {
    let mut all = Vec::new();
    if let Some(crash) = &row.first_crash {
        let title = "a mistake of fencepost itself".to_owned();
        all.push(finding(row, "run", RowStatus::Crashed, title, crash.message.clone(), Some(crash.seed)));
    }
    let of_this_row =
        |one: &&NotRepeated| one.case.scenario == row.head.scenario && one.case.variant == row.head.variant;
    for one in not_repeated.iter().filter(of_this_row) {
        let again = one.again.map_or("nothing".to_owned(), |digest| format!("{digest:016x}"));
        let text = format!(
            "digest {:016x}, and {again} the second time\nsomething in the run depends on more than its plan",
            one.first
        );
        let title = "a run did not repeat".to_owned();
        all.push(finding(row, "run", RowStatus::Crashed, title, text, Some(one.case.seed)));
    }
    all.extend(row.properties.iter().filter_map(|property| of_property(row, property)));
    all.extend(row.unexpected_in_search().map(|found| {
        let (name, plain) = (&found.property, row.head.describe(&found.property));
        let place = if row.breaks_promise(found) { " within the lock's assumptions" } else { "" };
        let title = format!("{name} ({plain}) breaks{place}");
        let text = format!(
            "{}\n{}\nno random run broke it{place}, but the search did",
            found.sentence, found.excuse
        );
        let next = format!("fencepost replay {}", quoted(&row.story(Harm::of_property(name))));
        CiFinding { next, ..finding(row, name, RowStatus::Unexpected, title, text, None) }
    }));
    all.extend(row.unclear_in_search().map(|why| {
        let found = finding(
            row,
            "search",
            RowStatus::Unclear,
            "the search is unclear".to_owned(),
            why.to_owned(),
            None,
        );
        CiFinding { next: format!("{} --grid", found.next), ..found }
    }));
    let unseen = row.sights.iter().filter(|(_, opinion)| *opinion == ConditionResult::NeverSeen);
    all.extend(unseen.map(|(sight, _)| {
        let text = format!(
            "none of {} saw it, so a property may have passed only because it did not happen",
            counted(row.runs, "run")
        );
        finding(row, sight, RowStatus::Unclear, format!("no run saw {sight}"), text, None)
    }));
    all.extend(row.shortfalls.iter().filter(|it| it.status > RowStatus::Deferred).map(|it| {
        let help =
            it.floor.map_or(figures::TO_ALLOW_NO_JOB.to_owned(), |_| figures::to_accept(&row.of.called));
        finding(row, it.figure.word(), it.status, it.sentence.clone(), help, Some(it.seed))
    }));
    all.extend(row.head.unused.iter().map(|unused| {
        let title = format!("{} is not used as given", unused.key);
        CiFinding {
            line: unused.line,
            ..finding(row, &unused.key, RowStatus::Unclear, title, unused.why.clone(), None)
        }
    }));
    all
}

/// Names the command that takes a harm out of a scenario's expectations.
pub(crate) fn to_accept_mend(scenario: &str) -> String {
    format!("If you have mended the lock, `fencepost run {} --accept` updates the file.", quoted(scenario))
}

fn of_property(row: &StoredRow, property: &StoredProperty) -> Option<CiFinding> {
    let name = property.property.as_str();
    let plain = row.head.describe(name);
    let (title, text, seed) = match property.opinion {
        PropertyResult::Broke | PropertyResult::BrokeInsideClaims => {
            let inside = property.opinion == PropertyResult::BrokeInsideClaims;
            let lead = if inside { "breaks within the lock's assumptions" } else { "breaks" };
            let worst = property.gravest()?;
            let violation = &worst.example.violation;
            let text = format!(
                "{}\n{}\n{} of {} broke it, of stress runs, not a probability",
                violation.sentence,
                violation.excuse,
                property.broken,
                counted(row.runs, "run")
            );
            (format!("{name} ({plain}) {lead}"), text, Some(worst.example.seed))
        }
        PropertyResult::NeverBroke => {
            let text = format!(
                "the scenario expects a break, and none came in {}\n{}",
                counted(row.runs, "run"),
                to_accept_mend(&row.of.called)
            );
            (format!("{name} ({plain}) never breaks"), text, None)
        }
        PropertyResult::Unclear => {
            let (seed, why) = property.first_unclear.clone()?;
            (format!("{name} ({plain}) is unclear"), why, Some(seed))
        }
        PropertyResult::CheckerPanicked => {
            let (seed, why) = property.first_panic.clone()?;
            (format!("the checker of {name} panicked, a mistake of fencepost itself"), why, Some(seed))
        }
        _ => return None,
    };
    Some(finding(row, name, property.opinion.status(), title, text, seed))
}

pub(super) fn finding(
    row: &StoredRow,
    what: &str,
    status: RowStatus,
    title: String,
    text: String,
    seed: Option<u64>,
) -> CiFinding {
    let next = match seed {
        Some(seed) => format!("fencepost replay {}", quoted(&row.typed(seed))),
        None => format!("fencepost run {} -v", quoted(&format!("{}/{}", row.of.called, row.head.variant))),
    };
    let (path, line) = row.place_of(what);
    CiFinding {
        scenario: row.head.scenario.clone(),
        variant: row.head.variant.clone(),
        what: what.to_owned(),
        status,
        title,
        text,
        next,
        path: path.to_owned(),
        line,
    }
}
