//! Gives locks the numbers of a job.

use fencepost_files::Refused;
use fencepost_model::number_text::counted;
use fencepost_model::{SettingSpec, SettingValue, Span};
use fencepost_scenario::{Adjustment, Job, Variant, Vocabulary};

/// A value to give to each lock.
struct Request {
    /// The option with its value, as the user has typed it.
    typed: String,
    wanted: Adjustment,
    /// Two ordinary values. A lock that takes both has a setting for this.
    usual: [Adjustment; 2],
    /// Describes what a lock has instead.
    present: fn(&Variant) -> String,
}

/// Gives each lock the lease, the renewal and the servers. Returns a note for each lock that has no such setting, with
/// the index of that lock. Fails if a value is out of a lock's range, or if no lock takes it.
pub fn apply_job(
    job: &Job,
    locks: &mut [Variant],
    vocabulary: &Vocabulary,
) -> Result<Vec<(usize, String)>, Refused> {
    let mut notes = Vec::new();
    for Request { typed, wanted, usual, present } in requests(job) {
        let noted = notes.len();
        for (index, lock) in locks.iter_mut().enumerate() {
            if let Some(adjusted) = lock.adjusted(wanted, vocabulary) {
                *lock = adjusted;
                continue;
            }
            let refusal = format!("`{}` cannot take `{typed}`", lock.name);
            let limit = exceeded_limit(lock, wanted, vocabulary);
            let keeps_model = |it: Variant| it.preset.is_some() || it.descriptor.name == lock.descriptor.name;
            if usual.iter().all(|value| lock.adjusted(*value, vocabulary).is_some_and(keeps_model)) {
                let name = lock.preset.as_ref().map_or(lock.descriptor.name, |chosen| chosen.preset.name);
                let help = format!("choose another value; `fencepost explain {name}` shows its settings");
                let reason = lock.objection(wanted).or(limit).map(|it| format!(": {it}")).unwrap_or_default();
                return Err(Refused::bad(refusal + &reason, help));
            }
            let reason = limit.unwrap_or_else(|| format!("it {}", present(lock)));
            notes.push((index, format!("{refusal}: {reason}")));
        }
        if let Some((_, note)) = notes.get(noted).filter(|_| notes.len() - noted == locks.len()) {
            return Err(Refused::bad(note, "leave that option out, or name another lock"));
        }
    }
    Ok(notes)
}

/// Names the largest number of servers that the lock can have, if more are wanted and the number is not fixed.
fn exceeded_limit(lock: &Variant, wanted: Adjustment, vocabulary: &Vocabulary) -> Option<String> {
    /// No lock can have more servers.
    const CEILING: u64 = 32;
    let Adjustment::Servers(count) = wanted else { return None };
    let most =
        (1..=CEILING).rfind(|count| lock.adjusted(Adjustment::Servers(*count), vocabulary).is_some())?;
    (count > most && most > lock.server_count()).then(|| format!("it can have at most {most} servers"))
}

/// Names the times of a library that have followed these numbers; `None` if there are none.
pub fn side_effects(job: &Job, before: &Variant, lock: &Variant) -> Option<String> {
    let has_followed = |(old, (spec, new)): ((_, SettingValue), (SettingSpec, SettingValue))| {
        let SettingValue::Span(time) = new else { return None };
        (old.1 != new && ![job.lease, job.renew].contains(&Some(time)))
            .then(|| format!("`{}` is {time}", spec.name))
    };
    let all = Vec::from_iter(before.options().into_iter().zip(lock.options()).filter_map(has_followed));
    (lock.preset.is_some() && !all.is_empty())
        .then(|| format!("to fit your numbers, {} in {}", all.join(" and "), lock.name))
}

fn requests(job: &Job) -> impl Iterator<Item = Request> {
    let lease = job.lease.map(|lease| Request {
        typed: format!("--lease {lease}"),
        wanted: Adjustment::Lease(lease),
        usual: [20, 30].map(Span::from_secs).map(Adjustment::Lease),
        present: |lock| {
            lock.lease().map_or("has no lease".to_owned(), |it| format!("keeps its lease of {it}"))
        },
    });
    let renewal = job.renew.map(|interval| Request {
        typed: format!("--renew {interval}"),
        wanted: Adjustment::Renewal(interval),
        usual: [1, 2].map(Span::from_secs).map(Adjustment::Renewal),
        present: |lock| {
            lock.renewal().map_or("has no such setting".to_owned(), |it| format!("renews every {it}"))
        },
    });
    let servers = job.servers.map(|count| Request {
        typed: format!("--servers {count}"),
        wanted: Adjustment::Servers(count),
        usual: [3, 5].map(Adjustment::Servers),
        present: |lock| format!("has {}", counted(lock.server_count(), "server")),
    });
    [lease, renewal, servers].into_iter().flatten()
}
