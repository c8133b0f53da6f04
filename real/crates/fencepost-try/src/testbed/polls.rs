//! Knows the statements that idle programs send by themselves, and tells when one of them has found work.

use super::role::Role;
use crate::record::Step;
use fencepost_model::{Digest, Instant, Span};
use fencepost_wire::{Fact, StatementKind};
use std::collections::{BTreeMap, BTreeSet};

/// A statement that gets its answer later than this has waited in the server.
const BLOCKED: Span = Span::from_millis(10);
/// The replies of Redis that stand for nothing.
const EMPTY_REPLIES: [&[u8]; 5] = [b"*-1\r\n", b"$-1\r\n", b"_\r\n", b"*0\r\n", b":0\r\n"];

#[derive(Debug, Default)]
pub(super) struct Polls {
    /// By whether a worker sends it, and by name.
    known: BTreeMap<(bool, String), Poll>,
    /// The statements of each program while it is watched; `None` at other times.
    watched: Option<BTreeMap<(Role, String), Poll>>,
    /// The latest result of each statement that belongs to no attempt.
    latest: BTreeMap<(Role, String), u64>,
}

#[derive(Debug, Default)]
struct Poll {
    count: usize,
    last: Instant,
    /// The longest time from an answer to the next of them. It is short if they wait in the server.
    period: Span,
    /// The digests of its results in an idle program.
    results: BTreeSet<u64>,
    /// Whether it has changed something, as a heartbeat does.
    writes: bool,
}

impl Polls {
    pub fn start_watching(&mut self) {
        self.watched = Some(BTreeMap::new());
    }

    pub const fn is_watching(&self) -> bool {
        self.watched.is_some()
    }

    /// Keeps all that a worker has sent, what a service has repeated, and the statements that still wait in a server.
    pub fn stop_watching(&mut self, waiting: impl Iterator<Item = (Role, String)>) {
        for ((role, name), seen) in self.watched.take().unwrap_or_default() {
            if seen.count > 1 || role.is_worker() {
                let known = self.known.entry((role.is_worker(), name)).or_default();
                known.results.extend(seen.results);
                (known.period, known.writes) = (known.period.max(seen.period), known.writes || seen.writes);
            }
        }
        waiting.for_each(|(role, name)| _ = self.known.entry((role.is_worker(), name)).or_default());
    }

    /// The time between two such statements of an idle program; `None` if it sends none.
    pub fn period(&self, role: Role, name: &str) -> Option<Span> {
        self.known.get(&(role.is_worker(), name.to_owned())).map(|poll| poll.period)
    }

    /// The number of different statements that the services have sent since the watch began.
    pub fn watched_by_services(&self) -> usize {
        self.watched.iter().flat_map(BTreeMap::keys).filter(|(role, _)| !role.is_worker()).count()
    }

    /// The longest time for which a job may wait for a poll, among the polls that come at least this often.
    pub fn longest_period(&self, limit: Span) -> Span {
        let periods = self.known.values().filter(|it| !it.writes).map(|it| it.period);
        periods.filter(|period| *period <= limit).max().unwrap_or(Span::ZERO)
    }

    /// Takes a statement that belongs to no attempt with the times of its arrival and its answer, and returns whether it has found work. `reply` is empty unless the
    /// server is a Redis, whose answers give no facts.
    pub fn has_found_work(
        &mut self,
        role: Role,
        step: &Step,
        reply: &[u8],
        (since, now): (Instant, Instant),
    ) -> bool {
        let mut digest = Digest::default();
        format!("{:?}{reply:?}", step.facts).bytes().for_each(|byte| digest.fold(byte.into()));
        let (result, key) = (digest.value(), (role, step.statement.name.clone()));
        let writes =
            step.facts.iter().any(|fact| matches!(fact, Fact::Wrote { .. } | Fact::Published { .. }));
        if let Some(watched) = &mut self.watched {
            let poll = watched.entry(key).or_insert(Poll { last: now, ..Poll::default() });
            poll.period = poll.period.max(since.since(poll.last));
            (poll.count, poll.last, poll.writes) = (poll.count + 1, now, poll.writes || writes);
            poll.results.insert(result);
            return false;
        }
        let has_data = !step.statement.objects.is_empty()
            && !reply.is_empty()
            && !EMPTY_REPLIES.contains(&reply)
            || step.facts.iter().any(|fact| matches!(fact, Fact::Read { cells, .. } if !cells.is_empty()));
        // A poll whose result varies without any work says nothing.
        let idle = self.known.get(&(role.is_worker(), key.1.clone())).map(|poll| &poll.results);
        let is_usual =
            idle.is_some_and(|it| it.len() > 1 && (writes || !reply.is_empty()) || it.contains(&result));
        let has_waited = now.since(since) > BLOCKED;
        let is_new = self.latest.insert(key, result) != Some(result) || has_waited;
        let is_end = matches!(step.statement.kind, StatementKind::Commit | StatementKind::Rollback);
        !is_usual && !is_end && (writes || has_data && is_new)
    }
}
