//! Words the search that `compare` makes for the bugs of a user's own locks.

use super::finding::CiFinding;
use crate::formatting::{counted, list};
use fencepost_job::{BugSearch, LockBug};
use fencepost_model::property_name::plain_description;
use fencepost_sweep::store::quoted;

pub(crate) fn sentence(search: &BugSearch) -> String {
    let BugSearch { lock, runs, .. } = search;
    match &search.bug {
        Some(bug) => format!("{lock} has a bug: {}. It is not recommended.", described(bug)),
        None if search.is_unclear => {
            format!("The search for the bugs of {lock} is unclear, so it is not recommended.")
        }
        None => format!("{lock} kept its guarantees in {} of `verify`.", counted(*runs, "run")),
    }
}

fn described(bug: &LockBug) -> String {
    let faults = list(bug.faults.iter().map(|kind| format!("`{kind}`")));
    let needs =
        if faults.is_empty() { "without a fault".to_owned() } else { format!("in a run with {faults}") };
    format!("{} ({}), {needs}", plain_description(&bug.property), bug.property)
}

/// `None` if the lock has kept its promises.
pub(crate) fn finding(search: &BugSearch) -> Option<CiFinding> {
    let (title, text, next) = match &search.bug {
        Some(bug) => ("has a bug", described(bug), format!("replay {}", quoted(&bug.file))),
        None if search.is_unclear => {
            let text = "some runs of the search could not be judged".to_owned();
            ("may have a bug", text, format!("verify {}", quoted(&search.lock)))
        }
        None => return None,
    };
    Some(CiFinding {
        scenario: String::new(),
        variant: search.lock.clone(),
        what: "bugs".to_owned(),
        status: search.status(),
        title: format!("{} {title}", search.lock),
        text,
        next: format!("fencepost {next}"),
        path: String::new(),
        line: 1,
    })
}
