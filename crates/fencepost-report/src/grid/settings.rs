//! States the numbers on which the margins of a table rest.

use super::words::some_of;
use crate::formatting::{as_set, counted, distinct, with_units_joined};
use crate::width::{TEXT, wrapped};
use fencepost_explore::grid::{GridLock, GridTable};
use fencepost_model::Span;
use fencepost_scenario::FENCED;
use fencepost_sweep::store::StoredJob;

/// The numbers of one cell, with its lock and the id of its scenario.
type Place<'a> = (&'a GridLock, &'a str, StoredJob);

/// The lease, renewal, work, latency, servers and largest faults in a sentence. An old run has only its leases.
pub(crate) fn sentence(table: &GridTable) -> String {
    let has_faults = table.columns.iter().any(|column| !column.faults.is_empty());
    let cells = table.cells().filter(|(_, column, _)| column.faults.is_empty() != has_faults);
    let places = Vec::from_iter(
        cells.filter_map(|(lock, column, cell)| Some((lock, &*column.scenario.id, cell.job?))),
    );
    if places.is_empty() {
        let leases = some_of(distinct(table.locks.iter().filter_map(GridLock::lease)));
        return if leases.is_empty() { leases } else { format!("Settings: lease {leases}.") };
    }
    let facts: [fn(StoredJob) -> String; 5] = [
        |job| job.lease.map_or("no lease".to_owned(), |it| format!("lease {}", as_set(it))),
        |job| match job.renewal {
            Some(interval) => format!("renewed every {}", as_set(interval)),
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
    let facts = facts.map(|fact| described(&places, fact)).into_iter();
    format!("Settings: {}.", Vec::from_iter(facts.chain(timeout).chain(faults)).join(", "))
}

/// The sentence for the terminal. No line ends between a number and its unit.
pub(crate) fn lines(table: &GridTable) -> String {
    wrapped("", "  ", &with_units_joined(&sentence(table), "\0"), TEXT).replace('\0', " ")
}

/// The most common value of a fact. The others follow in brackets, by lock or else by scenario.
fn described(places: &[Place<'_>], fact: fn(StoredJob) -> String) -> String {
    let all = Vec::from_iter(places.iter().map(|(lock, scenario, job)| (&*lock.name, *scenario, fact(*job))));
    let mut values = distinct(all.iter().map(|(.., value)| value));
    values.sort_by_cached_key(|value| all.iter().filter(|it| it.2 != **value).count());
    let is_by_lock =
        all.chunk_by(|one, next| one.0 == next.0).all(|row| row.iter().all(|it| it.2 == row[0].2));
    let exception = |value: &&String| {
        let places = all.iter().filter(|it| it.2 == **value);
        let names = distinct(places.map(|(lock, scenario, _)| if is_by_lock { *lock } else { *scenario }));
        format!("{}{}: {value}", if is_by_lock { "" } else { "scenario " }, without_twins(&names))
    };
    match Vec::from_iter(values[1..].iter().map(exception)).join("; ") {
        none if none.is_empty() => values[0].clone(),
        exceptions => format!("{} ({exceptions})", values[0]),
    }
}

/// Lists locks. A name stands for its fenced twin too.
pub(crate) fn without_twins(names: &[&str]) -> String {
    some_of(names.iter().filter(|name| name.strip_suffix(FENCED).is_none_or(|plain| !names.contains(&plain))))
}
