//! The state of one tenure: the service's promises, the owner's belief, and the operations at the
//! resource.

use super::presence::Presence;
use super::promise::Promises;
use fencepost_model::{
    BeliefEnd, EndReason, Instant, LockId, Mode, NodeId, OpTag, OwnerId, Slot, Span, Token,
};

/// One holding of one lock by one owner.
#[derive(Clone, Debug, Default)]
pub struct Tenure {
    /// The acquire that created this tenure.
    pub attempt: OpTag,
    pub lock: LockId,
    /// The permit, if the lock is a semaphore.
    pub slot: Slot,
    pub mode: Mode,
    /// The tenure's position in the order of grants: newer tenures of a lock and slot have higher numbers.
    /// Assigned when the grant or the belief starts, whichever comes first; `None` before that.
    pub rank: Option<u32>,
    pub token: Option<Token>,
    pub promises: Promises,
    /// When a node first granted the lock for this tenure; `None` if none has.
    pub(crate) promised: Option<Instant>,
    /// The longest delay of a request that a node granted, and that node. It outlives the record of a refused acquire.
    pub(crate) slowest_vote: Option<(Span, NodeId)>,
    pub granted: bool,
    /// Whether a quorum of nodes has ever promised the lock at the same time.
    pub(crate) was_granted: bool,
    /// When a promise first ended and left fewer than a quorum.
    pub(crate) lapsed: Option<Instant>,
    /// Whether the grant began again after it had ended.
    pub(crate) was_revived: bool,
    /// Whether the time that some node promised has run out.
    pub(crate) has_run_out: bool,
    /// A bit for each [`EndReason`] for which a node dropped the lock while it was promised.
    dropped_early: u32,
    /// The owner whose request made a node drop the lock while it was promised.
    pub(crate) taken_over_by: Option<OwnerId>,
    /// Whether a node dropped the lock for a reason other than the end of its lease or session.
    pub(crate) was_removed: bool,
    /// Since when at least one node has stored the lock for this tenure; `None` if none does.
    pub kept_since: Option<Instant>,
    /// Whether a quorum of nodes stores the lock for this tenure.
    pub(crate) presence: Presence,
    /// When a quorum of nodes stopped storing it; `None` while one does.
    pub(crate) vanished: Option<Instant>,
    pub belief: Belief,
    /// The number of the tenure's operations that were sent after its deadline.
    pub(crate) sent_late: u32,
    /// The number of the tenure's commits that were sent after release was called.
    pub(crate) committed_late: u32,
    /// The event number of a job that the provider did for this tenure and that is not yet recorded at the
    /// resource.
    pub(crate) unrecorded_job: Option<u64>,
    /// The number of the tenure's operations that reached the resource as duplicates.
    pub(crate) duplicates: u32,
    /// The number of the event at which the last duplicate arrived.
    pub(crate) last_duplicate: Option<u64>,
    /// When the tenure's last operation reached the resource.
    pub(crate) last_operation: Option<Instant>,
    /// The longest delay of an operation that was under way when the belief ended.
    pub(crate) delay_past_belief: Span,
    /// A bit mask for detecting duplicates: bit n is set once the tenure's operation number n (below 64) has
    /// reached the resource.
    decided: u64,
    last_decided: Option<u32>,
}

/// The period in which an owner thinks that it holds the lock.
#[derive(Clone, Copy, Debug, Default)]
pub struct Belief {
    /// When the owner began to think that it held the lock; `None` if it never did.
    pub since: Option<Instant>,
    /// When the owner was last told of an extension.
    pub(crate) extended: Option<Instant>,
    pub ended: Option<Instant>,
    pub end_reason: Option<BeliefEnd>,
    pub has_deadline: bool,
    /// When the current deadline passed on the owner's own clock.
    pub deadline_passed_at: Option<Instant>,
    /// When a deadline first passed, even if an extension has since replaced it.
    pub(crate) first_overdue: Option<Instant>,
    /// The owner's longest pause past any deadline that a lease extension has since replaced.
    pub(crate) stopped_before: Span,
}

impl Belief {
    pub const fn is_open(&self) -> bool {
        self.since.is_some() && self.ended.is_none()
    }
}

impl Tenure {
    pub(crate) fn new(tag: OpTag, lock: LockId, slot: Slot, mode: Mode) -> Tenure {
        Tenure { attempt: tag.of_attempt(), lock, slot, mode, ..Tenure::default() }
    }

    pub const fn owner(&self) -> OwnerId {
        self.attempt.owner
    }

    pub fn conflicts(&self, other: &Tenure) -> bool {
        self.lock == other.lock
            && self.slot == other.slot
            && self.mode.conflicts(other.mode)
            && !self.is_other_mode_of(other)
    }

    /// Whether one owner holds both tenures in different modes, as it does during a downgrade.
    pub(crate) fn is_other_mode_of(&self, other: &Tenure) -> bool {
        let life = |tenure: &Tenure| (tenure.owner(), tenure.attempt.incarnation);
        self.mode != other.mode && life(self) == life(other)
    }

    /// Whether a promise ended before the owner learned of it. If a later try stores the same entry, the
    /// tenure begins afresh. One with a token keeps its place in the order.
    pub(crate) fn is_failed_try(&self) -> bool {
        self.belief.since.is_none() && self.token.is_none() && self.lapsed.is_some()
    }

    pub(crate) fn note_early_drop(&mut self, reason: EndReason) {
        self.dropped_early |= 1 << reason as u32;
    }

    pub(crate) fn was_dropped_early(&self, reason: EndReason) -> bool {
        self.dropped_early >> reason as u32 & 1 == 1
    }

    /// Records an operation at the resource. A repeated sequence number means that the operation
    /// was duplicated. Beyond the first 64 numbers, only an immediate repetition is noticed.
    pub(crate) fn decided(&mut self, sequence: u32, sent: Instant, (at, event): (Instant, u64)) {
        let bit = 1u64.checked_shl(sequence).unwrap_or(0);
        let again = self.decided & bit != 0 || self.last_decided == Some(sequence);
        self.decided |= bit;
        self.last_decided = Some(sequence);
        self.duplicates += u32::from(again);
        self.last_duplicate = again.then_some(event).or(self.last_duplicate);
        self.last_operation = Some(at);
        // An operation that leaves after a notice of loss was begun before it, and has waited for its connection.
        let was_lost = self.belief.end_reason == Some(BeliefEnd::Lost);
        if let Some(ended) = self.belief.ended.filter(|ended| sent <= *ended || was_lost) {
            self.delay_past_belief = self.delay_past_belief.max(at.since(sent.min(ended)));
        }
        let late = self.belief.deadline_passed_at.is_some_and(|reached| sent > reached);
        self.sent_late += u32::from(late);
    }
}
