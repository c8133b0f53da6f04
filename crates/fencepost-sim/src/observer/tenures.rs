//! Numbers the tenures of a run (one holding of a lock by one owner), and keeps the timers that end their
//! leases and deadlines. The rules for when a promise ends are the checker's: see [`Promises`].

use crate::machine::machine_of;
use fencepost_check::{NodePromise, NodeRoles, Promises};
use fencepost_model::{BeliefEnd, Instant, MachineId, Mono, NodeId, OpTag, OwnerId, ProcessId, TenureId};
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// The number of recent tenures per owner that can be looked up by the acquire that created them. If a
/// delayed message of an older acquire still takes the lock, it starts a new tenure.
const MAX_TRACKED: usize = 64;

/// A timer for the expiry of a grant or of an owner's deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ObserverTimer {
    /// A node's grant runs out on the node's oscillator.
    Promise { tenure: TenureId, node: NodeId, generation: u32 },
    /// An owner's deadline passes on the owner's monotonic clock.
    Deadline { tenure: TenureId, generation: u32 },
}

/// The reading, on one of the machine's clocks, at which a timer is due.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reading {
    Oscillator(u64),
    Mono(Mono),
}

#[derive(Default)]
struct LeaseTimer {
    /// When the grant expires on the node's hardware clock. `None` if it lasts until the lock is released.
    until: Option<u64>,
    /// The number of times that the timer was set. Only the latest one may fire.
    generation: u32,
}

pub(crate) struct Belief {
    pub process: ProcessId,
    pub deadline: Option<Mono>,
    /// Set if the owner will stop thinking that it holds the lock as soon as its paused process resumes.
    /// Holds the reason.
    pub ends_on_resume: Option<BeliefEnd>,
    generation: u32,
}

struct Tenure {
    owner: OwnerId,
    /// Distinguishes the tenures that retries within one acquire create. The id comes from
    /// `Projection::state`.
    state: u64,
    promises: Promises<LeaseTimer>,
    belief: Option<Belief>,
}

/// The latest tenures of an owner, in the order in which they began.
#[derive(Clone, Default)]
struct Attempts {
    known: Vec<(OpTag, TenureId)>,
    /// Whether an earlier acquire's tenure began after a later acquire's. If not, the list is sorted by
    /// acquire, and a lookup can stop early.
    is_out_of_order: bool,
}

impl Attempts {
    fn clear(&mut self) {
        let Attempts { known, is_out_of_order } = self;
        known.clear();
        *is_out_of_order = false;
    }

    fn add(&mut self, tag: OpTag, tenure: TenureId, all: &[Tenure]) {
        self.is_out_of_order |= self.known.last().is_some_and(|(last, _)| *last > tag);
        if self.known.len() >= 2 * MAX_TRACKED {
            self.known.sort_by_key(|(tag, _)| *tag);
            // Keep a tenure as long as a node or its owner can still end it, even after many retries.
            let is_over = |it: &Tenure| it.belief.is_none() && it.promises.nodes_with_state() == 0;
            let old = ..self.known.len() - MAX_TRACKED;
            self.known.extract_if(old, |(_, tenure)| is_over(&all[tenure.index()])).for_each(drop);
        }
        self.known.push((tag, tenure));
    }

    /// The tenures of an operation, newest first.
    fn tenures_of(&self, tag: OpTag) -> impl Iterator<Item = TenureId> + '_ {
        let mut recent = self.known.iter();
        std::iter::from_fn(move || {
            loop {
                let (of, tenure) = recent.next_back()?;
                if *of == tag {
                    return Some(*tenure);
                }
                if !self.is_out_of_order && (of.incarnation, of.attempt) < (tag.incarnation, tag.attempt) {
                    return None;
                }
            }
        })
    }
}

/// The tenures of a run.
#[derive(Default)]
pub(crate) struct Tenures {
    pub roles: NodeRoles,
    tenures: Vec<Tenure>,
    /// Indexed by owner.
    attempts: Vec<Attempts>,
    /// The tenures whose owners currently think they hold the lock, oldest first.
    believed: Vec<TenureId>,
    timers: BinaryHeap<Reverse<(Instant, u64, ObserverTimer)>>,
    sequence: u64,
}

impl Tenures {
    pub fn begin(&mut self, owners: usize, roles: NodeRoles) {
        self.attempts.resize_with(owners, Attempts::default);
        self.roles = roles;
    }

    pub fn clear(&mut self) {
        let Tenures { roles, tenures, attempts, believed, timers, sequence } = self;
        (*roles, *sequence) = (NodeRoles::default(), 0);
        tenures.clear();
        attempts.iter_mut().for_each(Attempts::clear);
        believed.clear();
        timers.clear();
    }

    /// Keeps only what the owners know. An acquire that succeeds from now on begins a new tenure.
    pub fn forget_grants(&mut self) {
        self.tenures.iter_mut().for_each(|tenure| tenure.promises = Promises::default());
        for attempts in &mut self.attempts {
            attempts.known.retain(|(_, tenure)| self.believed.contains(tenure));
        }
    }

    /// The recent tenures that this operation's acquire created, newest first.
    fn tenures_of(&self, tag: OpTag) -> impl Iterator<Item = TenureId> + '_ {
        self.attempts[tag.owner.index()].tenures_of(tag)
    }

    /// Returns the newest tenure that this acquire created. Starts a new tenure if none is known.
    pub fn tenure_of(&mut self, tag: OpTag) -> TenureId {
        let known = self.tenures_of(tag).next();
        known.unwrap_or_else(|| self.new_tenure(tag, 0))
    }

    /// The tenure that a successful acquire obtained. If retries created several, picks the one stored on the
    /// most nodes, then the newest. The newest alone could stem from a delayed message of an earlier try.
    pub fn tenure_won(&mut self, tag: OpTag) -> TenureId {
        let copies =
            |tenure: &TenureId| self.tenures[tenure.index()].promises.votes(self.roles, |it| it.kept);
        let won = self
            .tenures_of(tag)
            .reduce(|newer, older| if copies(&older) > copies(&newer) { older } else { newer });
        won.unwrap_or_else(|| self.new_tenure(tag, 0))
    }

    /// Returns the tenure for a lock entry that the acquire `created_by` has just created on a node.
    ///
    /// `state` is the entry's id from `Projection::state`; entries with the same id share a tenure. The
    /// exception is the default id 0: recreating a lost entry then starts a new tenure, even within one
    /// acquire.
    pub fn tenure_created(&mut self, created_by: OpTag, node: NodeId, state: u64) -> TenureId {
        let newest = self.tenures_of(created_by).find(|tenure| self.tenures[tenure.index()].state == state);
        let was_lost = |tenure: TenureId| {
            let promises = &self.tenures[tenure.index()].promises;
            if self.roles.is_one_enough {
                promises.iter().next().is_some() && promises.nodes_with_state() == 0
            } else {
                promises.get(node).is_some_and(|promise| !promise.kept)
            }
        };
        match newest {
            Some(tenure) if state != 0 || !was_lost(tenure) => tenure,
            _ => self.new_tenure(created_by, state),
        }
    }

    /// Returns the tenure of the lock entry that the acquire `created_by` stored on `node`. If there are
    /// several, prefers the tenure that the node still stores, then one inherited from another server, then
    /// the node's latest. `entry` is the entry's id, if the projection knows it.
    pub fn tenure_stored(&mut self, created_by: OpTag, node: NodeId, entry: Option<u64>) -> TenureId {
        let with_id = |id| self.tenures_of(created_by).find(|it| self.tenures[it.index()].state == id);
        if let Some(tenure) = entry.and_then(with_id) {
            return tenure;
        }
        let newest = |wanted: &dyn Fn(&NodePromise<LeaseTimer>) -> bool| {
            let has = |tenure: &TenureId| self.tenures[tenure.index()].promises.iter().any(wanted);
            self.tenures_of(created_by).find(has)
        };
        let kept = newest(&|promise| promise.node == node && promise.kept);
        let taken_over = || newest(&|promise| promise.kept && self.roles.share_a_copy(node, promise.node));
        let had = || newest(&|promise| promise.node == node);
        kept.or_else(taken_over).or_else(had).unwrap_or_else(|| self.tenure_of(created_by))
    }

    /// The tenure that the owner obtained from this acquire, even if the lock entry has since been recreated.
    pub fn tenure_held(&mut self, attempt: OpTag) -> TenureId {
        let believed = self.tenures_of(attempt).find(|tenure| self.belief(*tenure).is_some());
        believed.unwrap_or_else(|| self.tenure_of(attempt))
    }

    fn new_tenure(&mut self, created_by: OpTag, state: u64) -> TenureId {
        let tenure = TenureId(u32::try_from(self.tenures.len()).expect("fewer than 2^32 tenures"));
        let promises = Promises::default();
        self.tenures.push(Tenure { owner: created_by.owner, state, promises, belief: None });
        self.attempts[created_by.owner.index()].add(created_by, tenure, &self.tenures);
        tenure
    }

    pub fn owner_of(&self, tenure: TenureId) -> OwnerId {
        self.tenures[tenure.index()].owner
    }

    /// Notes that a node granted a lock or extended its grant. Returns the timer to schedule.
    pub fn promised(&mut self, tenure: TenureId, node: NodeId, until: Option<u64>) -> Option<ObserverTimer> {
        let timer = self.tenures[tenure.index()].promises.granted(node);
        *timer = LeaseTimer { until, generation: timer.generation + 1 };
        until.map(|_| ObserverTimer::Promise { tenure, node, generation: timer.generation })
    }

    /// Starts an owner's belief that it holds the lock. Returns the timer to schedule.
    pub fn start_belief(
        &mut self,
        tenure: TenureId,
        process: ProcessId,
        deadline: Option<Mono>,
    ) -> Option<ObserverTimer> {
        self.tenures[tenure.index()].belief =
            Some(Belief { process, deadline, ends_on_resume: None, generation: 1 });
        self.believed.push(tenure);
        deadline.map(|_| ObserverTimer::Deadline { tenure, generation: 1 })
    }

    pub fn belief(&self, tenure: TenureId) -> Option<&Belief> {
        self.tenures[tenure.index()].belief.as_ref()
    }

    /// Moves an owner's deadline, and returns the timer to schedule. The outer `None` means that the owner no
    /// longer thinks it holds the lock.
    pub fn extended(&mut self, tenure: TenureId, deadline: Option<Mono>) -> Option<Option<ObserverTimer>> {
        let belief = self.tenures[tenure.index()].belief.as_mut()?;
        belief.deadline = deadline;
        belief.ends_on_resume = None;
        belief.generation += 1;
        Some(deadline.map(|_| ObserverTimer::Deadline { tenure, generation: belief.generation }))
    }

    /// Records that the owner no longer thinks it holds the lock.
    pub fn end_belief(&mut self, tenure: TenureId) {
        self.believed.retain(|believed| *believed != tenure);
        self.tenures[tenure.index()].belief = None;
    }

    pub fn holder(&self) -> Option<&Belief> {
        self.believed.last().and_then(|tenure| self.belief(*tenure))
    }

    /// The tenures that owners in this process think they hold.
    pub fn beliefs_in(&self, process: ProcessId) -> Vec<TenureId> {
        let inside =
            |tenure: &&TenureId| self.belief(**tenure).is_some_and(|belief| belief.process == process);
        self.believed.iter().filter(inside).copied().collect()
    }

    pub fn arm(&mut self, due: Instant, timer: ObserverTimer) {
        // Most locks are released long before they expire. Dropping their timers early keeps the heap small.
        if self.timers.len() < 4 && self.timers.iter().all(|Reverse((.., old))| self.reading(*old).is_none())
        {
            self.timers.clear();
        }
        while self.timers.peek().is_some_and(|Reverse((.., first))| self.reading(*first).is_none()) {
            self.timers.pop();
        }
        self.sequence += 1;
        self.timers.push(Reverse((due, self.sequence, timer)));
    }

    pub fn next_at(&self) -> Instant {
        self.timers.peek().map_or(Instant::NEVER, |Reverse((due, ..))| *due)
    }

    pub fn pop(&mut self) -> Option<(Instant, ObserverTimer)> {
        self.timers.pop().map(|Reverse((due, _, timer))| (due, timer))
    }

    /// The machine, and the reading of its clock, at which a timer is due; `None` if the timer is
    /// out of date.
    #[inline(always)]
    pub fn reading(&self, timer: ObserverTimer) -> Option<(MachineId, Reading)> {
        match timer {
            ObserverTimer::Promise { tenure, node, generation } => {
                let promise = self.tenures[tenure.index()].promises.get(node)?;
                let until = promise
                    .details
                    .until
                    .filter(|_| promise.is_valid && promise.details.generation == generation);
                until.map(|until| (machine_of(node), Reading::Oscillator(until)))
            }
            ObserverTimer::Deadline { tenure, generation } => {
                let belief = self.belief(tenure).filter(|belief| belief.generation == generation)?;
                belief.deadline.map(|deadline| (machine_of(belief.process), Reading::Mono(deadline)))
            }
        }
    }

    /// Marks a node's grant as expired, so that the expiry is reported only once.
    pub fn promise_ran_out(&mut self, tenure: TenureId, node: NodeId) {
        self.tenures[tenure.index()].promises.ran_out(node);
    }

    /// Records that a node no longer stores a tenure's lock. If the grant ended legitimately (`rightful`), as
    /// by a release, its expiry is no longer reported.
    pub fn gone(&mut self, tenure: TenureId, node: NodeId, rightful: bool) {
        self.tenures[tenure.index()].promises.gone(node, rightful, self.roles);
    }

    /// The number of nodes on which the tenure's lease still has time left.
    pub fn running_leases(&self, tenure: TenureId) -> usize {
        let promises = self.tenures[tenure.index()].promises.iter();
        promises.filter(|promise| promise.is_valid && promise.details.until.is_some()).count()
    }

    /// Invalidates the timer for the owner's deadline.
    pub fn disarm_deadline(&mut self, tenure: TenureId) {
        if let Some(belief) = &mut self.tenures[tenure.index()].belief {
            belief.generation += 1;
        }
    }

    /// Makes the owner stop thinking that it holds the lock once its process resumes. If called repeatedly,
    /// keeps the first reason.
    pub fn end_belief_on_resume(&mut self, tenure: TenureId, why: BeliefEnd) {
        if let Some(belief) = &mut self.tenures[tenure.index()].belief {
            belief.ends_on_resume.get_or_insert(why);
        }
    }

    /// Removes and returns all timers that are not out of date, because they have to be scheduled
    /// again after a change of clocks.
    pub fn take_timers(&mut self) -> Vec<ObserverTimer> {
        let mut timers: Vec<_> =
            std::mem::take(&mut self.timers).into_iter().map(|Reverse(entry)| entry).collect();
        timers.sort_unstable();
        let live = timers.into_iter().filter(|(_, _, timer)| self.reading(*timer).is_some());
        live.map(|(_, _, timer)| timer).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tenures() -> Tenures {
        let mut tenures = Tenures::default();
        tenures.begin(1, NodeRoles::new(2));
        tenures
    }

    fn created(tenures: &mut Tenures, node: u32, state: u64) -> TenureId {
        let tenure = tenures.tenure_created(OpTag::default(), ProcessId(node), state);
        tenures.promised(tenure, ProcessId(node), None);
        tenure
    }

    #[test]
    fn present_after_absent_is_a_new_tenure() {
        let mut tenures = tenures();
        let first = created(&mut tenures, 1, 0);
        assert_eq!(created(&mut tenures, 2, 0), first, "another node joins it");
        tenures.gone(first, ProcessId(1), false);
        assert_ne!(created(&mut tenures, 1, 0), first);
    }

    /// Lookup works even if tenures began out of order, as when an earlier attempt's message arrives late.
    #[test]
    fn a_tenure_is_found_by_its_attempt_whatever_began_since() {
        let mut tenures = tenures();
        let of = |attempt| OpTag { attempt, op: attempt, ..OpTag::default() };
        let [second, first, third] = [2, 1, 3].map(|attempt| tenures.tenure_of(of(attempt)));
        assert_eq!([1, 2, 3].map(|attempt| tenures.tenure_of(of(attempt))), [first, second, third]);
    }

    /// Two tries of one acquire get separate tenures, even if both are stored at the same time.
    #[test]
    fn states_of_different_numbers_are_different_tenures() {
        let mut tenures = tenures();
        let first = created(&mut tenures, 1, 7);
        let second = created(&mut tenures, 2, 8);
        assert_ne!(first, second);
        assert_eq!((created(&mut tenures, 3, 7), created(&mut tenures, 3, 8)), (first, second));
        assert_eq!(tenures.tenure_won(OpTag::default()), second, "the newest of those with the most nodes");
    }

    /// A node that loses a lock entry and receives it again under the same non-zero id continues the same
    /// tenure.
    #[test]
    fn a_number_decides_by_itself() {
        let mut tenures = tenures();
        let first = created(&mut tenures, 1, 7);
        tenures.gone(first, ProcessId(1), false);
        assert_eq!(created(&mut tenures, 1, 7), first);
        assert_eq!(
            tenures.tenure_stored(OpTag::default(), ProcessId(1), None),
            first,
            "and it is there again"
        );
    }
}
