//! State that a member keeps only while it leads: waiting clients, deadlines and the lease.

use super::deadlines::Deadlines;
use super::message::{LogAnswer, LogAnswerOf};
use super::{LogSettings, StateMachine};
use fencepost_model::{Mono, Span, Wall};
use fencepost_sim::{ReplyTo, ServerContext};
use std::collections::BTreeMap;

/// State of a leader. When it steps down, this is cleared, and the waiting clients are told.
pub(super) struct LeaderState<M: StateMachine> {
    /// By log index: the term of the proposal, and the client that waits for it.
    proposals: BTreeMap<u64, (u64, ReplyTo)>,
    /// Reads that wait for the next leadership check to begin.
    unconfirmed: Vec<(ReplyTo, M::Query)>,
    /// Leadership checks that await a majority's confirmation, by number.
    rounds: BTreeMap<u64, Round<M::Query>>,
    rounds_begun: u64,
    /// Confirmed reads, each with the log index that has to be applied before it is answered.
    confirmed: Vec<(u64, ReplyTo, M::Query)>,
    watches: Vec<Watcher<M::Watch>>,
    /// The applied index at which all watches were checked, and their first time-out. `None` after a new watch.
    quiet_watches: Option<(u64, Mono)>,
    pub deadlines: Deadlines<M::Deadline>,
    /// The leader lease: the period in which the other members will not elect another leader.
    lease: Option<Lease>,
}

struct Round<Q> {
    begun: Clocks,
    reads: Vec<(ReplyTo, Q)>,
}

/// Readings of the machine's clocks at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Clocks {
    pub mono: Mono,
    pub wall: Wall,
}

/// The maximum divergence of a machine's wall and monotonic clocks during a leader lease. More means that the
/// wall clock was set or the machine slept.
const MAX_CLOCK_DIFFERENCE: u64 = Span::from_millis(10).0;

/// A leader lease: the period in which a majority has promised not to elect another leader.
#[derive(Clone, Copy, Debug)]
struct Lease {
    begun: Clocks,
    until: Mono,
}

impl Lease {
    /// Whether the leader lease is still valid. It is void if the wall clock and the monotonic clock have
    /// advanced by different amounts. The machine may then have slept, which stops only the monotonic clock.
    fn lasts(&self, now: Clocks) -> bool {
        let by_wall = now.wall.0 - self.begun.wall.0;
        let by_mono = now.mono.since(self.begun.mono).0 as i64;
        now.mono < self.until && by_wall.abs_diff(by_mono) <= MAX_CLOCK_DIFFERENCE
    }
}

struct Watcher<W> {
    from: ReplyTo,
    watch: W,
    /// The last applied index at which the event had not happened.
    checked: Option<u64>,
    until: Mono,
}

impl<M: StateMachine> LeaderState<M> {
    pub fn new() -> LeaderState<M> {
        LeaderState {
            proposals: BTreeMap::new(),
            unconfirmed: Vec::new(),
            rounds: BTreeMap::new(),
            rounds_begun: 0,
            confirmed: Vec::new(),
            watches: Vec::new(),
            quiet_watches: None,
            deadlines: Deadlines::new(),
            lease: None,
        }
    }

    pub fn proposed(&mut self, (index, term): (u64, u64), from: ReplyTo) {
        self.proposals.insert(index, (term, from));
    }

    /// Removes and returns the client that waits for the entry just applied at `index`. If another leader has
    /// overwritten that client's entry, replies `Deposed` and returns `None`.
    pub fn take_waiting_client(
        &mut self,
        world: &mut ServerContext<'_>,
        index: u64,
        term: u64,
    ) -> Option<ReplyTo> {
        let (proposed_in, from) = self.proposals.remove(&index)?;
        if proposed_in == term {
            return Some(from);
        }
        world.reply(&from, LogAnswerOf::<M>::Deposed);
        None
    }

    /// Queues a read until a majority confirms that this member is still the leader.
    pub fn queue_read(&mut self, from: ReplyTo, query: M::Query) {
        self.unconfirmed.push((from, query));
    }

    pub fn has_unconfirmed_reads(&self) -> bool {
        !self.unconfirmed.is_empty()
    }

    /// Whether stepping down would change nothing.
    pub fn is_clear(&self) -> bool {
        let has_reads = !(self.unconfirmed.is_empty() && self.rounds.is_empty() && self.confirmed.is_empty());
        !has_reads
            && self.proposals.is_empty()
            && self.watches.is_empty()
            && self.deadlines.counted.is_none()
            && self.lease.is_none()
    }

    /// Begins a leadership check for the waiting reads, or just to renew the leader lease. Returns the
    /// context for Raft's read index request.
    pub fn begin_round(&mut self, now: Clocks) -> Vec<u8> {
        self.rounds_begun += 1;
        let round = Round { begun: now, reads: std::mem::take(&mut self.unconfirmed) };
        self.rounds.insert(self.rounds_begun, round);
        self.rounds_begun.to_le_bytes().to_vec()
    }

    /// Handles a majority's confirmation of leadership. The waiting reads may be answered once the log is
    /// applied up to `index`. The leader lease runs from the start of the check.
    pub fn round_confirmed(&mut self, context: &[u8], index: u64, settings: &LogSettings) {
        let Some(round) = context.try_into().ok().map(u64::from_le_bytes) else { return };
        let Some(Round { begun, reads }) = self.rounds.remove(&round) else { return };
        let until = begun.mono + settings.lease();
        if self.lease.is_none_or(|lease| lease.until < until) {
            self.lease = Some(Lease { begun, until });
        }
        self.confirmed.extend(reads.into_iter().map(|(from, query)| (index, from, query)));
    }

    /// Whether this leader has a valid leader lease, so that no other member can have been elected.
    pub fn has_lease(&self, now: Clocks) -> bool {
        self.lease.is_some_and(|lease| lease.lasts(now))
    }

    /// Answers each read for which leadership is confirmed and the log is applied far enough. If a read
    /// renews a lease or session whose timer has run out, it waits until the expiry has been applied.
    pub fn answer_reads(&mut self, world: &mut ServerContext<'_>, machine: &M, applied: u64, now: Mono) {
        for (index, from, query) in std::mem::take(&mut self.confirmed) {
            let is_renewed = |deadlines: &mut Deadlines<M::Deadline>| {
                machine.renewed_by(&query).is_none_or(|deadline| deadlines.renew(deadline, now))
            };
            if index <= applied && is_renewed(&mut self.deadlines) {
                world.reply(&from, LogAnswerOf::<M>::View(machine.query(&query)));
            } else {
                self.confirmed.push((index, from, query));
            }
        }
    }

    pub fn add_watch(&mut self, from: ReplyTo, watch: M::Watch, until: Mono) {
        self.watches.push(Watcher { from, watch, until, checked: None });
        self.quiet_watches = None;
    }

    /// Answers the watches whose event has happened or whose time is over.
    pub fn answer_watches(&mut self, world: &mut ServerContext<'_>, machine: &M, applied: u64, now: Mono) {
        if self.quiet_watches.is_some_and(|(checked, until)| checked == applied && now < until) {
            return;
        }
        self.watches.retain_mut(|Watcher { from, watch, until, checked }| {
            let has_changed = checked.replace(applied) != Some(applied);
            let answer: LogAnswerOf<M> = match has_changed.then(|| machine.watch(watch)).flatten() {
                Some(view) => LogAnswer::View(view),
                None if now >= *until => LogAnswer::NotYet,
                None => return true,
            };
            world.reply(from, answer);
            false
        });
        let first_time_out = self.watches.iter().map(|watcher| watcher.until).min();
        self.quiet_watches = first_time_out.map(|until| (applied, until));
    }

    /// Clears the leader's state, and tells waiting clients that this member no longer leads. `keeps_timers`
    /// is a planted defect that leaves the expiry timers running.
    pub fn step_down(&mut self, world: &mut ServerContext<'_>, hint: Option<usize>, keeps_timers: bool) {
        for (_, (_, from)) in std::mem::take(&mut self.proposals) {
            world.reply(&from, LogAnswerOf::<M>::Deposed);
        }
        let mut waiting: Vec<ReplyTo> = self.unconfirmed.drain(..).map(|(from, _)| from).collect();
        let rounds = std::mem::take(&mut self.rounds).into_values();
        waiting.extend(rounds.flat_map(|round| round.reads).map(|(from, _)| from));
        waiting.extend(self.confirmed.drain(..).map(|(_, from, _)| from));
        waiting.extend(self.watches.drain(..).map(|watcher| watcher.from));
        for from in waiting {
            world.reply(&from, LogAnswerOf::<M>::NotLeader { hint });
        }
        if !keeps_timers {
            self.deadlines.forget();
        }
        self.lease = None;
    }
}
