//! The scenarios that measure a lock itself: its cost, and the loss of one server. They are the same for every job.

use super::times::Times;
use super::writer::{ScenarioWriter, Schedule, at, count, range, time};
use crate::rows::JobRow;
use fencepost_model::{Span, UseCase};
use fencepost_scenario::{Job, Vocabulary};

/// The work in each tenure while a server is lost.
pub(crate) const SHORT_WORK: Span = Span::from_millis(50);
/// The time for which all servers are up, once they can grant the lock.
pub(crate) const BEFORE_LOSS: Span = Span::from_secs(2);
pub(crate) const AFTER_LOSS: Span = Span::from_secs(8);
/// Bounds a run that has to wait for a long lease.
const MOST_TENURES: u64 = 200;

/// The time at which the servers can grant the lock.
fn warm_up(row: &JobRow) -> Span {
    let times = Times::of(&row.job, &row.lock);
    times.start.saturating_mul(3) + times.election
}

pub(crate) fn time_of_loss(row: &JobRow) -> Span {
    warm_up(row) + BEFORE_LOSS
}

/// One client takes and releases the lock this many times, in a run whose length does not depend on that.
pub(crate) fn lone_client(row: &JobRow, tenures: u64, vocabulary: &Vocabulary) -> String {
    let mut workload = keys! { "hold": "1ms", "think": "10ms", "per-owner": count(tenures) };
    workload.insert("last-arrives", time(warm_up(row)));
    let length = warm_up(row) + Times::of(&row.job, &row.lock).start.saturating_mul(10);
    text(row, ("One client", 1), Schedule { length, workload, faults: Vec::new() }, vocabulary)
}

/// Three clients compete while this server is lost for good. The run goes on for `after` that.
pub(crate) fn lost_server(row: &JobRow, server: &str, after: Span, vocabulary: &Vocabulary) -> String {
    let think = range(Span::ZERO, Span::from_millis(10));
    let workload = keys! { "hold": time(SHORT_WORK), "think": think, "per-owner": count(MOST_TENURES) };
    let faults = vec![at(time(time_of_loss(row)), "power-cut", keys! { "who": server })];
    let length = time_of_loss(row) + after;
    text(row, ("A server is lost", 3), Schedule { length, workload, faults }, vocabulary)
}

fn text(
    row: &JobRow,
    (title, clients): (&str, u32),
    mut schedule: Schedule,
    vocabulary: &Vocabulary,
) -> String {
    schedule.workload.insert("use", UseCase::Repeatable.word().into());
    let job = Job { clients: Some(clients), latency: row.job.latency, ..Job::default() };
    let mut file = ScenarioWriter::new(title, 1, &job, schedule);
    // The runs must not depend on the name of the file in which one of them is stored.
    file.set(keys! { "drawn-as": "lock@0" });
    file.add_lock(&row.simulated(), None, vocabulary);
    file.into_text()
}
