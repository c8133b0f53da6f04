//! States the numbers on which the margins of a table rest.

use super::words::some_of;
use crate::formatting::{as_set, counted, distinct, with_units_joined};
use crate::width::{TEXT, wrapped};
use fencepost_explore::grid::{GridLock, GridTable};
use fencepost_model::Span;
use fencepost_scenario::Cure;
use fencepost_sweep::store::StoredJob;

/// The numbers of one cell, with its lock and the id of its scenario.
type Place<'a> = (&'a GridLock, &'a str, StoredJob);

/// The lease, renewal, work, latency, servers and largest faults in a sentence. An old run has only its leases.
pub(crate) fn sentence(table: &GridTable) -> String {
    let facts = Vec::from_iter(facts(table).into_iter().map(|(_, fact)| fact));
    if facts.is_empty() { String::new() } else { format!("Settings: {}.", facts.join(", ")) }
}

/// The parts of that sentence, each after its topic.
pub(crate) fn facts(table: &GridTable) -> Vec<(&'static str, String)> {
    let has_faults = table.columns.iter().any(|column| !column.faults.is_empty());
    let cells =
        table.cells().filter(|(_, column, _)| column.faults.is_empty() != has_faults && !column.is_aside());
    let places = Vec::from_iter(
        cells.filter_map(|(lock, column, cell)| Some((lock, &*column.scenario.id, cell.job?))),
    );
    if places.is_empty() {
        let leases = some_of(distinct(table.locks.iter().filter_map(GridLock::lease)));
        return Vec::from_iter((!leases.is_empty()).then(|| ("lease", format!("lease {leases}"))));
    }
    let facts: [fn(StoredJob) -> String; 5] = [
        |job| job.lease.map_or("no lease".to_owned(), |it| format!("lease {}", as_set(it))),
        |job| match job.renewal {
            Some(interval) => format!("renewed every {}", as_set(rounded(interval))),
            None if job.may_renew => "renewal as its client does it".to_owned(),
            None => "no renewal".to_owned(),
        },
        |job| format!("work up to {}", as_set(job.work)),
        |job| format!("latency up to {}", as_set(job.latency)),
        |job| counted(job.servers, "server"),
    ];
    let sizes = || places.iter().map(|(.., job)| job.largest_fault).filter(|size| *size > Span::ZERO);
    let faults = sizes().min().zip(sizes().max()).map(|(least, most)| match least == most {
        true => format!("faults up to {}", as_set(most)),
        false => format!("largest faults {} to {}", as_set(least), as_set(most)),
    });
    let timeouts = distinct(places.iter().filter_map(|(.., job)| job.write_timeout).map(as_set));
    let timeout = (!timeouts.is_empty()).then(|| format!("writes time out after {}", timeouts.join(" or ")));
    let facts = ["lease", "renewal", "work", "network", "servers"]
        .into_iter()
        .zip(facts.map(|it| described(&places, it)));
    facts.chain(timeout.map(|it| ("writes", it))).chain(faults.map(|it| ("faults", it))).collect()
}

/// The sentence for the terminal. No line ends between a number and its unit.
pub(crate) fn lines(table: &GridTable) -> String {
    wrapped("", "  ", &with_units_joined(&sentence(table), "\0"), TEXT).replace('\0', " ")
}

/// The most common value of a fact. The others follow in brackets, by lock, by scenario or by both.
fn described(places: &[Place<'_>], fact: fn(StoredJob) -> String) -> String {
    let all = Vec::from_iter(places.iter().map(|(lock, scenario, job)| (&*lock.name, *scenario, fact(*job))));
    let mut values = distinct(all.iter().map(|(.., value)| value));
    values.sort_by_cached_key(|value| all.iter().filter(|it| it.2 != **value).count());
    let exception = |value: &&String| {
        let places = || all.iter().filter(|it| it.2 == **value);
        let (locks, scenarios) = (distinct(places().map(|it| it.0)), distinct(places().map(|it| it.1)));
        let place = if all.iter().all(|it| !locks.contains(&it.0) || it.2 == **value) {
            without_twins(&locks)
        } else if all.iter().all(|it| !scenarios.contains(&it.1) || it.2 == **value) {
            format!("scenario {}", some_of(scenarios))
        } else {
            format!("{} in {}", without_twins(&locks), counted(scenarios.len() as u64, "scenario"))
        };
        format!("{place}: {value}")
    };
    match Vec::from_iter(values[1..].iter().map(exception)).join("; ") {
        none if none.is_empty() => values[0].clone(),
        exceptions => format!("{} ({exceptions})", values[0]),
    }
}

/// Lists locks. A name stands for its cures too.
pub(crate) fn without_twins(names: &[&str]) -> String {
    let is_implied = |name: &str| matches!(Cure::split(name), (plain, Some(_)) if names.contains(&plain));
    some_of(names.iter().filter(|name| !is_implied(name)))
}

/// Drops the microseconds of a time such as a third of a lease.
fn rounded(time: Span) -> Span {
    if time.as_millis() < 100 { time } else { Span::from_millis(time.as_millis()) }
}
