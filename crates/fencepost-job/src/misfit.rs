//! Refuses a job that its locks cannot do, or that cannot be simulated.

use crate::kind::JobKind;
use crate::rows::JobRow;
use fencepost_model::Gate;
use fencepost_scenario::{Diagnostics, Job};
use fencepost_sweep::Refused;

/// Refuses a kind of job that one of these locks cannot do.
pub(crate) fn check_kinds(rows: &[JobRow]) -> Result<(), Refused> {
    let differs = |row: &&JobRow| row.kind().has_data() != rows[0].kind().has_data();
    if let Some(other) = rows.iter().find(differs) {
        let message = format!("`{}` and `{}` cannot do the same job", rows[0].lock.name, other.lock.name);
        return Err(Refused::bad(message, "compare a semaphore only with other semaphores"));
    }
    rows.iter().try_for_each(|row| {
        let Some((why, help)) = misfit(row) else { return Ok(()) };
        let (name, workload) = (&row.lock.name, row.job.workload.unwrap_or("row"));
        Err(Refused::bad(format!("`{name}` cannot run the workload `{workload}`: {why}"), help))
    })
}

/// Refuses a job whose generated scenario has errors. The user has not written that file, so its lines would not help.
pub(crate) fn beyond_simulator(job: &Job, errors: &Diagnostics) -> Refused {
    let (_, mut errors) = errors.with_lines();
    let (_, first) = errors.next().expect("a refused scenario has an error");
    let times = Vec::from_iter(job.times().map(|(name, time)| format!("{name} {time}")));
    let given = if times.is_empty() { "the lock's settings".to_owned() } else { times.join(", ") };
    Refused::bad(
        format!("this job cannot be simulated: {}", first.message),
        format!("a time is far too short or too long, so check {given}"),
    )
}

/// The reason and the help; `None` if the row can do its job.
fn misfit(row: &JobRow) -> Option<(&'static str, &'static str)> {
    let (kind, lock) = (row.kind(), row.simulated());
    let is_renewed = lock.renewal().is_some() || lock.features().keep_alive;
    Some(match kind {
        JobKind::Pool if !lock.is_semaphore() => {
            ("it is not a semaphore", "`fencepost list locks` shows the semaphores")
        }
        _ if lock.is_semaphore() && kind != JobKind::Pool => (
            "a semaphore admits several holders",
            "use the workload `pool`, or name the mutex of the same store",
        ),
        JobKind::Leader if lock.lease().is_some() && !is_renewed => (
            "its lease is not renewed, so no leader lasts",
            "add `--renew`, or name a lock that renews its lease",
        ),
        JobKind::Steps if lock.gate == Gate::SameTransaction => (
            "only single writes are simulated in the lock's own transaction",
            "write `gate = \"if-version\"` and `commit = \"before-release\"`",
        ),
        _ => (lock.misfit(row.use_case())?.1, "remove that key, or take the lock without its fix"),
    })
}
