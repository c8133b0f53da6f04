//! The acquire attempts of an owner, and the delays of its messages.

use super::periods::Periods;
use super::upkeep::ExtendCall;
use fencepost_model::{Instant, LockId, OpTag, ProcessId, Span, TenureId};

#[derive(Clone, Debug, Default)]
pub struct OwnerAttempts {
    attempts: Vec<AcquireAttempt>,
    /// The lock that this owner keeps requesting, if it is the probe that checks availability at the end of a
    /// run.
    pub probing: Option<LockId>,
    /// Periods in which the lock's background tasks hung. These count as pauses, because they delay renewals
    /// and loss notifications.
    pub background_hangs: Periods,
}

#[derive(Clone, Debug, Default)]
pub struct AcquireAttempt {
    pub tag: OpTag,
    pub lock: LockId,
    pub invoked: Instant,
    /// Whether the acquire is still pending.
    pub open: bool,
    /// Whether a release for this attempt is still open.
    releasing: bool,
    pub(crate) release_called: Option<Instant>,
    /// When this attempt's acquire or release last returned.
    returned: Instant,
    /// The tenure that the owner obtained through this attempt.
    pub guards: Option<TenureId>,
    /// Whether the acquire was definitely refused.
    refused: bool,
    /// The longest delay of any message of this acquire attempt, from sending to processing.
    pub longest_delay: Span,
    /// The node that processed the message with the longest delay; `None` for the resource.
    pub slowest_target: Option<ProcessId>,
    /// The send time of the latest request that the store processed while this acquire was pending; `None` if
    /// it processed none.
    pub asked: Option<Instant>,
    /// The start of the store's current silence towards this owner: its last answer, or else the grant.
    pub heard: Instant,
    /// The last status call. Its answer renews nothing, and so ends no silence.
    pub status: Option<OpTag>,
    /// The last call to extend the lease.
    pub(crate) extend_call: Option<ExtendCall>,
    /// The last request that a replaced primary processed: when, and at which node.
    pub stale_answer: Option<(Instant, ProcessId)>,
    /// The longest time without an answer from the store since the owner got the lock.
    pub longest_silence: Span,
}

/// The number of recent acquires that stay tracked even if refused, because their messages may still arrive.
const REMEMBERED: usize = 8;

impl OwnerAttempts {
    pub fn invoked(&mut self, tag: OpTag, lock: LockId, at: Instant) {
        if self.attempts.len() == self.attempts.capacity() && self.attempts.len() > REMEMBERED {
            self.forget_refused();
        }
        self.attempts.push(AcquireAttempt {
            tag,
            lock,
            invoked: at,
            open: true,
            returned: at,
            heard: at,
            ..AcquireAttempt::default()
        });
    }

    /// Records that an acquire returned. Returns its lock if the acquire was still open.
    pub fn returned(&mut self, tag: OpTag, refused: bool, at: Instant) -> Option<LockId> {
        let attempt = self.attempt_mut(tag)?;
        attempt.refused = refused;
        attempt.returned = at;
        std::mem::replace(&mut attempt.open, false).then_some(attempt.lock)
    }

    /// Ends the pending calls of an owner that has stopped running: those of one incarnation, or all if
    /// `None`. Returns the locks that it was acquiring.
    pub fn ended(&mut self, incarnation: Option<u16>) -> impl Iterator<Item = LockId> {
        let of_that_life = move |attempt: &&mut AcquireAttempt| {
            incarnation.is_none_or(|life| attempt.tag.incarnation == life)
        };
        self.attempts.iter_mut().filter(of_that_life).filter_map(|attempt| {
            attempt.releasing = false;
            std::mem::replace(&mut attempt.open, false).then_some(attempt.lock)
        })
    }

    pub fn asks_for(&self, lock: LockId) -> bool {
        self.probing == Some(lock) || self.attempts.last().is_some_and(|last| last.open && last.lock == lock)
    }

    pub fn attempt(&self, tag: OpTag) -> Option<&AcquireAttempt> {
        self.attempts.iter().rev().find(|attempt| attempt.is(tag))
    }

    pub fn attempt_mut(&mut self, tag: OpTag) -> Option<&mut AcquireAttempt> {
        self.attempts.iter_mut().rev().find(|attempt| attempt.is(tag))
    }

    /// Drops refused attempts, except for the most recent ones. An attempt of unknown outcome is kept,
    /// because it may still be granted.
    fn forget_refused(&mut self) {
        let recent = self.attempts.len() - REMEMBERED;
        let mut index = 0;
        self.attempts.retain(|attempt| {
            index += 1;
            index > recent || !attempt.refused
        });
    }
}

impl AcquireAttempt {
    /// Whether the operation `tag` is this acquire, or was sent under the lock that this acquire obtained.
    fn is(&self, tag: OpTag) -> bool {
        self.tag.attempt == tag.attempt && self.tag.incarnation == tag.incarnation
    }

    pub fn release_invoked(&mut self, at: Instant) {
        self.releasing = true;
        self.release_called = Some(at);
    }

    pub fn release_returned(&mut self, at: Instant) {
        self.releasing = false;
        self.returned = at;
    }

    /// When this attempt's last acquire or release returned; `None` while one is open.
    pub fn idle_since(&self) -> Option<Instant> {
        (!self.open && !self.releasing).then_some(self.returned)
    }

    pub fn record_delay(&mut self, took: Span, to: Option<ProcessId>) {
        if took > self.longest_delay {
            self.longest_delay = took;
            self.slowest_target = to;
        }
    }

    /// Ends the store's silence, unless the request is a late one from before the acquire returned.
    pub fn answered(&mut self, sent: Instant, at: Instant) {
        if sent < self.returned {
            return;
        }
        self.longest_silence = self.longest_silence.max(at.since(self.heard));
        self.heard = at;
    }

    /// Starts measuring how long the new holder goes without an answer from the store. The time counts from
    /// the grant (`promised`), because the reply may have been delayed.
    pub fn believed(&mut self, promised: Instant) {
        self.longest_silence = Span::ZERO;
        self.heard = promised;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tag(attempt: u32) -> OpTag {
        OpTag { attempt, op: attempt, ..OpTag::default() }
    }

    /// Old refused acquires are dropped, so that an owner that polls for ever does not fill the memory.
    #[test]
    fn refused_attempts_are_forgotten_and_others_are_not() {
        let mut owner = OwnerAttempts::default();
        owner.invoked(tag(1), LockId(0), Instant(1));
        owner.returned(tag(1), false, Instant(1));
        for attempt in 2..1000 {
            owner.invoked(tag(attempt), LockId(0), Instant(u64::from(attempt)));
            owner.returned(tag(attempt), true, Instant(u64::from(attempt)));
        }
        assert!(owner.attempts.len() < 40, "{} attempts", owner.attempts.len());
        assert_eq!(owner.attempt(tag(1)).map(|attempt| attempt.invoked), Some(Instant(1)));
        assert_eq!(owner.attempt(tag(998)).map(|attempt| attempt.invoked), Some(Instant(998)));
    }

    /// The longest gap between the store's answers is kept, even if later gaps are short. It is reset when
    /// the owner gets the lock.
    #[test]
    fn the_longest_silence_of_a_belief_is_kept() {
        let mut owner = OwnerAttempts::default();
        owner.invoked(tag(1), LockId(0), Instant(0));
        let attempt = owner.attempt_mut(tag(1)).expect("the attempt was just recorded");
        attempt.answered(Instant(90), Instant(90));
        attempt.believed(Instant(100));
        assert_eq!(attempt.longest_silence, Span::ZERO);
        for at in [110, 150, 160] {
            attempt.answered(Instant(at), Instant(at));
        }
        assert_eq!((attempt.longest_silence, attempt.heard), (Span(40), Instant(160)));
    }
}
