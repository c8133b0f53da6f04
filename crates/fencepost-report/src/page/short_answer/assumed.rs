//! Says what the answer has assumed about the job and its clients.

use crate::formatting::{as_set, decimal, distinct, either, in_words, list};
use fencepost_explore::grid::{FaultFamily, GridLock, GridTable};
use fencepost_job::{JobAnswer, JobKind, JobScenario, LARGEST_DRIFT, RowAnswer};
use fencepost_model::UseCase;
use fencepost_model::property_name::NO_LOST_UPDATE;

/// The names are those of shipped scenarios, each of which has the cure beside the mistake.
pub(super) const MISTAKES: &str = "No lock survives reading before the lock or from an old snapshot (`read-before-lock`), \
    committing after the release (`unlock-before-commit`), a writer without the lock (`writer-without-lock`), or a \
    holder that never releases (`leaked-lock`). `fencepost run NAME` shows each with its cure. `fencepost try` tests \
    your real code.";

/// A workload that only shares the fixes of its kind has its harm in its own words.
pub(super) fn question(job: &JobAnswer) -> String {
    let use_case = job.workload.as_deref().and_then(UseCase::of);
    let own = use_case.filter(|it| job.kind == JobKind::Row || *it == UseCase::Queue);
    match own.and_then(|it| it.loss(NO_LOST_UPDATE)) {
        Some(loss) => format!("After which faults did it happen that {}?", loss.sentence),
        None => format!("Which faults can {}?", job.kind.facts().harm),
    }
}

/// The kind of job, and the others if the user has named none.
pub(super) fn job(job: &JobAnswer) -> String {
    let others = JobKind::ALL.iter().filter(|(kind, ..)| ![job.kind, JobKind::Pool].contains(kind));
    let sentence = format!("The job {}.", job.kind.meaning());
    match &job.workload {
        None if job.kind == JobKind::Row => {
            format!(
                "{sentence} For another kind of job, add `--workload` with {}.",
                either(others.map(|(_, word, _)| word))
            )
        }
        Some(name) if job.kind == JobKind::Row && JobKind::of_workload(name).is_none() => {
            format!(
                "The job is the workload `{name}`. The table counts its lost updates, and no printed code has its steps."
            )
        }
        _ => sentence,
    }
}

/// Further parts of the sentence about the settings, each after its topic.
pub(super) fn facts(table: &GridTable, job: &JobAnswer) -> Vec<(&'static str, String)> {
    let has_drift = table.columns.iter().any(|column| column.scenario.id == JobScenario::ClocksDrift.word());
    let drift = has_drift.then(|| format!("drift up to {} %", decimal(LARGEST_DRIFT, 4)));
    let check = if job.obeys_deadline {
        "a holder checks its lease before it writes"
    } else {
        "a holder does not check its lease before it writes"
    };
    let blind = Vec::from_iter(job.named().filter(|row| row.releases_blindly).map(|row| &row.name));
    let releases = (!blind.is_empty()).then(|| format!("{} can release another holder's lock", list(blind)));
    let facts = [
        ("drift", drift),
        ("acquires", time_outs(job)),
        ("releases", releases),
        ("holders", Some(check.to_owned())),
        ("cost", cost(job)),
    ];
    facts.into_iter().filter_map(|(topic, fact)| Some((topic, fact?))).collect()
}

/// `None` if the table about the locks has it.
fn cost(job: &JobAnswer) -> Option<String> {
    let of_row = |row: &RowAnswer| {
        let cost = row.facts.as_ref()?.cost?;
        Some(format!(
            "{} takes {} and, with its release, {} messages",
            row.name,
            in_words(cost.time),
            cost.messages
        ))
    };
    let all = Vec::from_iter(job.named().filter(|_| !job.compares_locks).filter_map(of_row));
    (!all.is_empty()).then(|| format!("an acquire with {}", all.join("; one with ")))
}

/// The most common time-out, and the others in brackets.
fn time_outs(job: &JobAnswer) -> Option<String> {
    let all = Vec::from_iter(job.named().filter_map(|row| Some((&row.name, row.request_timeout?))));
    let mut times = distinct(all.iter().map(|(_, time)| *time));
    times.sort_by_key(|time| (all.iter().filter(|(_, other)| other != time).count(), *time));
    let exception =
        |time| format!("{}: {}", list(all.iter().filter(|it| it.1 == time).map(|it| it.0)), as_set(time));
    let (usual, others) = times.split_first()?;
    let others = Vec::from_iter(others.iter().copied().map(exception)).join("; ");
    let others = if others.is_empty() { others } else { format!(" ({others})") };
    Some(format!("acquires time out after {}{others}", as_set(*usual)))
}

/// Says whether faults have reached the store of the data; `None` if the job has no data.
pub(super) fn data(job: &JobAnswer) -> Option<String> {
    let with_lock =
        distinct(job.rows.iter().filter(|row| row.keeps_data_with_lock).map(|row| row.lock_name()));
    let sentence = match with_lock.is_empty() {
        true => "The database loses no write.".to_owned(),
        false => format!(
            "With {}, a failover or restore strikes the data too, unless you set `data=elsewhere`.",
            list(with_lock)
        ),
    };
    job.kind.has_data().then_some(sentence)
}

/// The configuration of Redis that the runs stand for; `None` if no lock is on Redis.
pub(super) fn redis(table: &GridTable) -> Option<String> {
    let is_on_redis = |lock: &GridLock| lock.head.lock.starts_with("redis") || lock.head.lock == "redlock";
    let is_evicted = |lock: &GridLock| !table.family(lock, FaultFamily::Eviction).is_empty();
    let (evicted, others): (Vec<_>, Vec<_>) =
        table.locks.iter().filter(|lock| is_on_redis(lock)).partition(|lock| is_evicted(lock));
    let eviction = match (evicted.is_empty(), others.is_empty()) {
        (true, true) => return None,
        (true, false) => "Redis evicts no key (`maxmemory-policy noeviction`)",
        (false, _) => "Redis evicts keys only where `eviction` is set",
    };
    Some(format!("{eviction}, and `aof-always` means `appendonly yes` with `appendfsync always`."))
}

/// `None` if every lock works across machines.
pub(super) fn one_machine(job: &JobAnswer) -> Option<String> {
    let local = Vec::from_iter(job.named().filter(|row| row.is_local).map(|row| &row.name));
    (!local.is_empty()).then(|| format!("With {}, all clients have to run on one machine.", list(local)))
}

/// The warnings of each named preset.
pub(super) fn warnings(job: &JobAnswer) -> Vec<(String, String)> {
    job.named().flat_map(|row| super::limits::labelled(&row.name, row.warnings.clone())).collect()
}
