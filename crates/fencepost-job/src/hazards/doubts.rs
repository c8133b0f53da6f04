//! The reasons not to trust a cell that looks good: a figure that the job file lacks, or a value that no run uses.

use crate::rows::{JobRow, is_local};
use crate::settings::{has_replicas, is_set_to, span_of};
use fencepost_jobfile::JobLock;
use fencepost_model::{Gate, Hazard, Span, UnusedValue};
use serde::{Deserialize, Serialize};

/// A figure that a margin depends on, but that the job file leaves out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MissingFigure {
    /// The time for which the lock is held: `holds` or `job.work`.
    Holds,
    /// The replication and the persistence of the store.
    Deployment,
}

/// `None` if the file says enough about this hazard.
pub(crate) fn missing_figure(stated: &JobLock, row: &JobRow, hazard: Hazard) -> Option<MissingFigure> {
    if hazard == Hazard::Failover && lacks_deployment(stated) {
        return Some(MissingFigure::Deployment);
    }
    let depends_on_work = match hazard {
        Hazard::Death => false,
        Hazard::KeepsLock => true,
        // A check at the data protects it however long the work takes.
        _ => row.lock.gate == Gate::None,
    };
    (depends_on_work && row.job.work.is_none() && row.lock.lease().is_some()).then_some(MissingFigure::Holds)
}

/// Whether the file leaves out a key that decides what a failover loses.
fn lacks_deployment(stated: &JobLock) -> bool {
    let lock = &stated.variant;
    // A stated lag implies the replicas.
    let lacks = |key: &str| !stated.states(key) && stated.implied.as_ref().is_none_or(|(it, _)| *it != key);
    if lock.settings.get("replication").is_some() {
        // A connection pooler matters only if the lock is tied to the database session.
        return lacks("replication") || is_set_to(lock, "scope", "session") && lacks("pooler");
    }
    if lock.settings.get("mount").is_some() {
        return lacks("mount");
    }
    if lock.settings.get("persistence").is_none() {
        return false;
    }
    // Several servers are taken to have no replicas, unless the file speaks of a promotion.
    let promotes = stated.line_of("environment.failover.promote").is_some();
    let has_option = lock.preset.as_ref().is_some_and(|chosen| chosen.options.get("replicas").is_some());
    let may_have_replicas = match promotes {
        true => has_option || lock.settings.get("replicas").is_some(),
        false => has_option && lock.server_count() == 1,
    };
    !has_replicas(lock) && (lacks("persistence") || may_have_replicas && lacks("replicas"))
}

/// The values that could change a margin, but that the runs leave out or replace. They are in the order of the file.
pub(crate) fn unused_values(stated: &JobLock) -> Vec<UnusedValue> {
    let mut all = stated.variant.unused.clone();
    for (table, key, why) in [
        ("settings.", "short-ttl", short_lease(stated)),
        ("environment.", "failover.lag", replication_lag(stated)),
        (
            "",
            "mistake",
            stated.job.mistake.map(|_| "the table is that of the job without its mistake".to_owned()),
        ),
    ] {
        let line = stated.line_of(&format!("{table}{key}"));
        let is_new = all.iter().all(|known| known.key != key);
        if is_new && let Some((why, line)) = why.zip(line) {
            all.push(UnusedValue::not_as_given(key, why).at_line(line));
        }
    }
    all.retain(|unused| unused.matters);
    all.sort_by_key(|unused| unused.line);
    all
}

fn short_lease(stated: &JobLock) -> Option<String> {
    let why = "the table has no readers; write the shortest lease as `ttl`";
    (span_of(&stated.variant, "short-ttl")? > Span::ZERO).then(|| why.to_owned())
}

/// A lag is harmless to leave out if no replica can be behind when it takes over.
fn replication_lag(stated: &JobLock) -> Option<String> {
    let lock = &stated.variant;
    let has = |setting| lock.settings.get(setting).is_some();
    let writes_to_majority = !has("persistence") && (has("members") || lock.server_count() > 1);
    let has_no_server = lock.server_count() == 0 || is_local(lock);
    if has_replicas(lock) || stated.states_replicas() || writes_to_majority || has_no_server {
        return None;
    }
    let name = lock.descriptor.name;
    let other = if name == "redis" { "write `lock = \"redis-failover\"`, or " } else { "" };
    Some(format!(
        "the model `{name}` has no replicas, and one that is behind can lose a lock; {other}remove `lag` if no \
         such replica ever takes over"
    ))
}
