//! The optional calls through which fencepost judges all servers together. Without the feature `simulator`, they are empty.
//!
//! A *term* is any number that grows from one leader to the next: a term of Raft, a ballot of Paxos, or a view. The
//! *index* of the first entry of a log is 1. A log may have gaps. Quorums are majorities.
#![cfg_attr(not(feature = "simulator"), expect(unused_variables, reason = "only the simulator listens"))]

#[cfg(feature = "simulator")]
use fencepost_model::{Digest, LogChange, ProcessId};
use std::hash::Hash;

/// In a simulated run, evaluates the values at once, and then lets the simulator take the step.
macro_rules! report {
    ($($name:ident = $value:expr,)* |$world:ident| $step:expr) => {
        #[cfg(feature = "simulator")]
        crate::simulated::report(|| {
            $(let $name = $value;)*
            crate::simulated::Call::Report(Box::new(move |$world| $step))
        });
    };
}

/// Reports that this server has just granted or extended a lock for one `ttl`, or has freed it (`None`). `holder` is
/// an [`attempt_id`](crate::attempt_id). An expiry needs no report.
///
/// This adds the property `exclusive-grant`. With a leader, only the leader reports, and one that was deposed without
/// knowing it is ignored. Otherwise a grant counts once a majority has reported it.
#[inline]
pub fn report_holder(lock: &str, holder: Option<u64>) {
    report!(lock = lock.to_owned(), |world| {
        holder.into_iter().for_each(|id| world.on_behalf_of_named((id, 0)));
        world.report_holder(&lock, holder);
    });
}

/// Like [`report_holder`] with `None`, but does nothing if the lock has another holder by now. So a leader may call it
/// while it replays its log.
#[inline]
pub fn report_freed(lock: &str, holder: u64) {
    report!(lock = lock.to_owned(), |world| world.report_freed(&lock, holder));
}

/// Reports that this server has begun to lead. No other may lead in the same term.
#[inline]
pub fn report_leader(term: u64) {
    report!(|world| world.report_log_change(LogChange::Elected { term }));
}

/// Reports a vote, or a promise of Paxos, just before it is sent. `candidate` is the index of a server, or `None` if the
/// term decides who may lead.
///
/// A server votes once in a term, and never answers in an earlier term afterwards. A leader needs the votes of a majority,
/// but its own needs no report.
#[inline]
pub fn report_vote(term: u64, candidate: Option<usize>) {
    report!(|world| world.report_log_change(LogChange::Voted { term, candidate: candidate.map(server) }));
}

/// Reports that this server is about to tell the leader of `term` that it has stored the entry at `index`, also as part of a
/// snapshot.
///
/// An entry is applied only after a majority has acknowledged it in one term. The leader's own copy needs no report.
#[inline]
pub fn report_ack(term: u64, index: u64) {
    report!(|world| world.report_log_change(LogChange::Acknowledged { term, index }));
}

/// Reports what this server knows when it takes part again after a start: its term, its vote in that term, and the index
/// of its last entry. It must not have forgotten a vote or an acknowledgement.
#[inline]
pub fn report_recovered(term: u64, vote: Option<usize>, last: u64) {
    report!(|world| world.report_log_change(LogChange::Recovered { term, vote: vote.map(server), last }));
}

/// Reports that this server has applied the committed entry at `index`. `result` is the replicated state afterwards, or
/// else the entry. It has to be the same on all servers.
#[inline]
pub fn report_applied(index: u64, result: &(impl Hash + ?Sized)) {
    report!(digest = digest_of(result), |world| world.report_applied(index, digest));
}

/// Reports that after the entry `previous`, an index and its term, the log has entries of just these terms. `previous` may be
/// the end of a snapshot, or `(0, 0)`. Call this at the start, and before a change is acknowledged or applied.
///
/// This is only for Raft's elections, which compare the last entries of logs. No server that lacks a committed entry may be
/// able to win one.
#[inline]
pub fn report_log(previous: (u64, u64), terms: impl IntoIterator<Item = u64>) {
    report!(terms = Vec::from_iter(terms), |world| world.report_log(previous, &terms));
}

/// Reports that this server begins to save or install a snapshot, so that faults can aim at that.
#[inline]
pub fn report_snapshot() {
    report!(|world| world.report_log_change(LogChange::Snapshotted));
}

/// Reports a state for the service's `with_invariant`. `state` is called only in a simulated run.
#[inline]
pub fn report_state<T: Send + 'static>(state: impl FnOnce() -> T) {
    report!(state = state(), |world| world.report_state(state));
}

#[cfg(feature = "simulator")]
const fn server(index: usize) -> ProcessId {
    ProcessId(index as u32)
}

#[cfg(feature = "simulator")]
fn digest_of(value: &(impl Hash + ?Sized)) -> u64 {
    let mut digest = Digest::default();
    value.hash(&mut digest);
    digest.value()
}
