//! Writes a job file, and gives it today's margins as floors.

use super::GuardedLock;
use super::losses::{Floor, todays_floors};
use crate::kind::JobKind;
use crate::margins::limits::{GuardedHarm, LockLimits};
use crate::rows::JobRow;
use crate::scenarios::times::work_under;
use fencepost_explore::grid::{FaultFamily, Outage};
use fencepost_jobfile::{LoadedJob, toml_keys};
use fencepost_model::{Gate, Span};
use fencepost_scenario::{Accept, Figure, Job, Variant, Vocabulary};
use toml_edit::{DocumentMut, Key};

/// The oldest format that has floors for margins. Writing a newer one would lock out the builds that workflows have pinned.
const FORMAT_OF_FLOORS: i64 = 2;
/// The oldest format whose `workload` is run.
const FORMAT_OF_KINDS: i64 = 4;

/// The oldest format that has floors beside a partition.
const FORMAT_OF_PAIRS: i64 = 6;
/// The oldest format that has the floor `eviction`.
const FORMAT_OF_EVICTION: i64 = 7;
/// The oldest format that takes `renew = "0s"` under `[job]`.
const FORMAT_OF_NO_RENEWAL: i64 = 7;

const HEAD: &str = "\
# `fencepost compare lock.toml` fails if a margin falls below its floor. A floor of \"0s\" accepts that harm.
# A value can come from your application: lease = { from = \"application.yml\", key = \"lock.lease\" }
";

/// A job file without floors. `named` are the locks of `rows` before they took the numbers of the job.
pub fn new_file(named: &[Variant], rows: &[JobRow], vocabulary: &Vocabulary) -> String {
    let mut job = rows[0].job;
    if let [only] = rows {
        job.lease = only.lock.lease();
        job.work = Some(work_under(&job, &only.lock));
    }
    // A lock from a scenario file may state its lease itself, and no value may stand in two places.
    let is_usual = |lock: &Variant| {
        vocabulary.variant_named(&lock.name).is_some_and(|it| it.keys(vocabulary) == lock.keys(vocabulary))
    };
    let mut locks = Vec::from_iter(named);
    if !named.iter().all(is_usual) {
        locks = rows.iter().map(|row| &row.lock).collect();
        job = Job { lease: None, renew: None, servers: None, ..job };
    }
    let mut numbers = String::from_iter(job.workload.map(|name| format!("workload = \"{name}\"\n")));
    numbers += "\n[job]\n";
    numbers.extend(job.times().map(|(key, time)| format!("{key} = \"{time}\"\n")));
    numbers.extend(job.servers.map(|count| format!("servers = {count}\n")));
    let table =
        |lock: &&Variant| format!("\n[variant.{}]\n{}", Key::new(&lock.name), lines(lock, vocabulary));
    let format = match job {
        Job { renew: Some(Span::ZERO), .. } => FORMAT_OF_NO_RENEWAL,
        Job { workload: Some(_), .. } => FORMAT_OF_KINDS,
        _ => FORMAT_OF_FLOORS,
    };
    match locks[..] {
        [only] if rows[0].kind() != JobKind::Row => {
            format!("{HEAD}format = {format}\n{}\n{numbers}", only.keys(vocabulary).join("\n"))
        }
        [only] => format!("{HEAD}format = {format}\n{}{numbers}", lines(only, vocabulary)),
        _ => {
            format!("{HEAD}format = {format}\n{numbers}{}", String::from_iter(locks.iter().map(table)))
        }
    }
}

fn lines(lock: &Variant, vocabulary: &Vocabulary) -> String {
    let hint = "gate = \"none\"  # after a fix: \"if-version\", \"token\" or \"same-transaction\"".to_owned();
    let mut all = lock.keys(vocabulary);
    if lock.gate == Gate::None && !all.iter().any(|line| line.starts_with("gate")) {
        all.push(hint);
    }
    all.join("\n") + "\n"
}

/// `text` with the floors of these limits. `job` was read from it.
pub fn with_floors(text: &str, job: &LoadedJob, limits: &[LockLimits], accept: Accept) -> Option<String> {
    let mut document: DocumentMut = text.parse().ok()?;
    toml_keys::raise_format(&mut document, FORMAT_OF_FLOORS)?;
    let rows = Vec::from_iter(job.placed_locks().into_iter().zip(limits));
    for (placed, _) in rows.iter().filter(|(placed, _)| placed.overridden.is_none()) {
        // The rows of one lock share its floors, so the weakest sets them.
        let same_lock = rows.iter().filter(|(other, _)| other.index == placed.index);
        let all = same_lock.clone().flat_map(|(it, limits)| todays_floors(limits, it.lock().variant.gate));
        let mut all = Vec::from_iter(all);
        let (lock, old) = (placed.lock(), GuardedLock::of(*placed).floors);
        // A moving margin gets no floor. If its run breaks the old one, only the harm as a whole can be accepted.
        for moving in
            same_lock.clone().flat_map(|(_, limits)| limits.guarded()).filter(|it| it.tolerated.is_moving())
        {
            all.retain(|(column, floor)| column.key() != moving.key() || *floor == Floor::UpTo(Span::ZERO));
            if old.get(&moving.key()).is_some_and(|floor| floor.is_broken_by(&moving.tolerated)) {
                all.push((moving, Floor::UpTo(Span::ZERO)));
            }
        }
        let has_data = same_lock.clone().any(|(_, limits)| limits.of_data().next().is_some());
        // For a job without data, the worst that a change can do is to keep it from running.
        let is_limited = !has_data || lock.longest_outage.is_some();
        let path = [&lock.table[..], &["floor".to_owned(), Figure::Outage.word().to_owned()]].concat();
        if let Some(Some(Outage::Lasts(longest))) = same_lock.map(|(_, limits)| limits.outage).max()
            && let Some(floor) =
                Figure::Outage.accepted(lock.longest_outage.map(|it| it.0), longest.0, accept)
            && is_limited
            && !job.origins.contains_key(&path)
        {
            toml_keys::set(&mut document, &path, Some(Figure::Outage.to_toml(floor)))?;
        }
        for (column, own) in &all {
            let of_column = all.iter().filter(|(other, _)| other.key() == column.key());
            let floor = of_column.map(|(_, floor)| *floor).fold(*own, Floor::min);
            let is_wanted = match old.get(&column.key()) {
                Some(old) => floor > *old || floor < *old && accept == Accept::Weaker,
                // Behind a gate, a shorter lease shows only in the margins of two holders.
                None => column.harm == GuardedHarm::Data || lock.variant.gate != Gate::None || !has_data,
            };
            let path =
                Vec::from_iter(lock.table.iter().cloned().chain(column.key().split('.').map(str::to_owned)));
            if is_wanted && !job.origins.contains_key(&path) {
                toml_keys::set(&mut document, &path, Some(floor.to_string().into()))?;
                if column.faults.is_pair() {
                    toml_keys::raise_format(&mut document, FORMAT_OF_PAIRS)?;
                }
                if column.faults == FaultFamily::Eviction {
                    toml_keys::raise_format(&mut document, FORMAT_OF_EVICTION)?;
                }
            }
        }
    }
    Some(document.to_string())
}
