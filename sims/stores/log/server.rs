//! A member of the log in the simulated world.
//!
//! It runs a single-threaded loop: take an input, pass it to Raft, write, wait for the sync, and only then
//! acknowledge. It takes no input while it waits, so a stuck disk silences a leader, and the others elect a
//! new one. A leader may send entries to its followers before its own sync is done (Ongaro's dissertation,
//! section 10.2.1).

mod cluster;
mod operations;

use super::consensus::Consensus;
use super::deadlines::Deadlines;
use super::following::{FollowerState, Renewal};
use super::health_checks::HealthChecks;
use super::leading::{Clocks, LeaderState};
use super::membership::place_of;
use super::message::{LogAnswerOf, LogRequest, LogRequestOf, Proposal};
use super::record::StoredSnapshot;
use super::sessions::Sessions;
use super::storage::LogStorage;
use super::{LogSettings, ProtocolDefects, ReadMode, StateMachine, journal, promises, to_bytes};
use crate::stores::kv::{arm, next_beat};
use cluster::Cluster;
use fencepost_model::{Digest, FaultKind, LogChange, Mono, Plan, ProcessId, Span};
use fencepost_sim::{DeathCause, Operation, ReplyTo, Server, ServerContext, StartKind};
use raft::Ready;
use raft::eraftpb::{Entry, Message, MessageType};
use std::any::Any;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

const TICK: u32 = 0;
/// An election that has not succeeded within this many time-outs waits for something to change.
const ELECTION_ROUNDS: u64 = 6;
/// The time of a watch is over. Only needed if ticks can be late.
const WATCH_ENDS: u32 = 1;
/// The member has lost entries on which its leader counts.
const EXIT: u32 = 2;
/// A deadline has passed, unless it was renewed. Only needed if ticks can be late.
pub(super) const EXPIRY: u32 = 3;

enum Input<M: StateMachine> {
    Client(ReplyTo, LogRequestOf<M>),
    Message(Box<Message>),
    Renewal(ProcessId, Renewal<M::Deadline>),
    Tick,
    Expiry,
}

/// A member of a log with the state machine `M`.
pub struct LogServer<M: StateMachine> {
    pub(super) settings: LogSettings,
    protocol_defects: ProtocolDefects,
    members: Vec<ProcessId>,
    /// Index of this member in `members`.
    place: usize,
    pub(super) cluster: Cluster,
    pub(super) machine: M,
    pub(super) sessions: Sessions<M::Answer>,
    /// The Raft node; `None` while the process is down.
    raft_node: Option<Consensus>,
    /// The Raft output that is being synced to disk. Meanwhile, inputs are queued.
    writing: Option<Ready>,
    inputs: VecDeque<Input<M>>,
    pub(super) leading: LeaderState<M>,
    pub(super) following: FollowerState<M>,
    pub(super) health_checks: HealthChecks<M::Deadline>,
    /// The timers that run whether or not this member leads; `None` in plans that have none.
    pub(super) own_timers: Option<Deadlines<M::Deadline>>,
    /// The time of the next timer `EXPIRY`; `None` if none is set.
    pub(super) expiry_timer: Option<Mono>,
    /// Index of the last entry that was applied.
    pub(super) applied: u64,
    /// The last term in which this member reported that it became leader. Prevents reporting one election
    /// twice.
    elected: u64,
    /// For each member that was sent a snapshot: the ticks since then without an answer.
    snapshots_sent: BTreeMap<u64, usize>,
    /// A restarted member does not vote before this time, because a leader lease that it confirmed may still
    /// be valid.
    no_vote_until: Option<Mono>,
}

impl<M: StateMachine> LogServer<M> {
    /// Creates one server of the replicated log. `place` is its index among the plan's servers.
    pub fn boxed(settings: LogSettings, plan: &Plan, place: usize, machine: M) -> Box<dyn Server> {
        Self::with_defects(settings, plan, place, machine, ProtocolDefects::default())
    }

    pub(crate) fn with_defects(
        settings: LogSettings,
        plan: &Plan,
        place: usize,
        machine: M,
        protocol_defects: ProtocolDefects,
    ) -> Box<dyn Server> {
        let members = super::port::members_of(plan);
        Box::new(LogServer {
            settings,
            protocol_defects,
            cluster: Cluster::new(plan, members.len(), place),
            members,
            place,
            machine,
            sessions: Sessions::default(),
            raft_node: None,
            writing: None,
            inputs: VecDeque::new(),
            leading: LeaderState::new(),
            following: FollowerState::new(plan),
            health_checks: HealthChecks::new(plan),
            own_timers: plan.rules.exact_timers.then(Deadlines::new),
            expiry_timer: None,
            applied: 0,
            elected: 0,
            snapshots_sent: BTreeMap::new(),
            no_vote_until: None,
        })
    }

    pub(super) fn raft_node(&mut self) -> &mut Consensus {
        self.raft_node.as_mut().expect("a running member has a Raft node")
    }

    /// Builds the Raft node and the state machine from the disk.
    fn load(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        let mut recovered = journal::open(world);
        self.applied = recovered.snapshot.index;
        self.cluster.membership = self.restore(&recovered.snapshot.data);
        let voters = self.recover_members(world, &mut recovered);
        let storage = LogStorage::recovered(voters, recovered);
        self.raft_node = Some(Consensus::new(self.cluster.id, storage, &self.settings, world.random()));
        if boot == StartKind::Again {
            self.report_log(world);
            let promised = self.settings.reads == ReadMode::Lease;
            self.no_vote_until = promised.then(|| world.mono() + self.settings.election_timeout);
        }
    }

    /// Drops all that is only in memory.
    fn forget(&mut self) {
        self.raft_node = None;
        self.writing = None;
        self.inputs.clear();
        self.leading = LeaderState::new();
        self.following.clear();
        self.own_timers.iter_mut().for_each(Deadlines::forget);
        self.expiry_timer = None;
        self.snapshots_sent.clear();
        self.no_vote_until = None;
        self.elected = 0;
        self.applied = 0;
        self.restore(&[]);
        self.cluster.forget();
    }

    /// Handles an input, or queues it while the loop waits for the disk. At most one tick is
    /// queued.
    fn receive(&mut self, world: &mut ServerContext<'_>, input: Input<M>) {
        if self.writing.is_none() {
            self.handle(world, input);
            return self.process_pending(world);
        }
        if self.settings.defects.renews_while_stuck && self.renews_unconfirmed(world, &input) {
            return;
        }
        let tick_waits = || self.inputs.iter().any(|it| matches!(it, Input::Tick));
        if !matches!(input, Input::Tick) || !tick_waits() {
            self.inputs.push_back(input);
        }
    }

    fn handle(&mut self, world: &mut ServerContext<'_>, input: Input<M>) {
        match input {
            Input::Client(from, LogRequest::Propose(proposal)) => self.handle_proposal(world, from, proposal),
            Input::Client(from, LogRequest::Query(query)) => self.handle_query(world, from, query),
            Input::Client(from, LogRequest::Watch(watch)) => self.handle_watch(world, from, watch),
            Input::Message(mut message) => {
                self.misread(&mut message);
                if self.is_for_me(world, &message)
                    && !self.ignores_vote_request(world, &message)
                    && self.fits_log(world, &message)
                {
                    self.raft_node().step(*message);
                }
            }
            Input::Renewal(from, renewal) => self.handle_renewal(world, from, renewal),
            Input::Tick => self.tick(world),
            Input::Expiry => self.propose_expiries(world),
        }
    }

    /// Implements the defects `stale-vote-counted` and `commits-unmatched-entries` by changing a received message.
    fn misread(&mut self, message: &mut Message) {
        let ProtocolDefects { counts_stale_votes, commits_unmatched, .. } = self.protocol_defects;
        match message.get_msg_type() {
            MessageType::MsgRequestVoteResponse if counts_stale_votes && !message.reject => {
                message.term = message.term.max(self.raft_node().term());
            }
            MessageType::MsgHeartbeat if commits_unmatched => {
                message.commit = message.commit.min(self.raft_node().last_index());
            }
            _ => {}
        }
    }

    /// Implements the defect `stuck-leader-renews`: answers a renewal while the disk is stuck, without
    /// confirming leadership. Returns whether the input was such a renewal.
    fn renews_unconfirmed(&mut self, world: &mut ServerContext<'_>, input: &Input<M>) -> bool {
        let Input::Client(from, LogRequest::Query(query)) = input else { return false };
        let Some(deadline) = self.machine.renewed_by(query) else { return false };
        let renewed = self.raft_node().leads() && self.leading.deadlines.renew(deadline, world.mono());
        if renewed {
            world.reply(from, LogAnswerOf::<M>::View(self.machine.query(query)));
        }
        renewed
    }

    fn handle_proposal(
        &mut self,
        world: &mut ServerContext<'_>,
        from: ReplyTo,
        proposal: Proposal<M::Command>,
    ) {
        if let Proposal::Call { name, command, .. } | Proposal::Plain { name, command } = &proposal {
            if world.write_block().is_some()
                && self.raft_node().leads()
                && world.turns_away(&from, self.machine.adds_data(command))
            {
                return;
            }
            if let Some(deadline) = self.machine.renewed_by_command(command) {
                self.leading.deadlines.renew(deadline, world.mono());
            }
            world.name_request((name.session, name.sequence), &from);
        }
        match self.raft_node().propose(to_bytes(&proposal)) {
            Some(place) => self.leading.proposed(place, from),
            None => self.redirect(world, &from),
        }
    }

    fn handle_query(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, query: M::Query) {
        let now = clocks(world);
        let (leads, serves) = (self.raft_node().leads(), self.raft_node().serves());
        // A successor that was asked to take over does not wait for the end of the lease.
        let may_be_replaced = self.cluster.handed_over_in == self.raft_node().term();
        let by_lease = self.settings.reads == ReadMode::Lease
            && serves
            && !may_be_replaced
            && self.leading.has_lease(now);
        let too_early = self.protocol_defects.reads_early && !serves;
        if leads && (by_lease || too_early || self.settings.defects.reads_from_memory) {
            world.reply(&from, LogAnswerOf::<M>::View(self.machine.query(&query)));
        } else if leads {
            self.leading.queue_read(from, query);
        } else if !self.renewed_at_follower(world, &from, &query) {
            self.redirect(world, &from);
        }
    }

    fn handle_watch(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, watch: M::Watch) {
        if !self.raft_node().leads() {
            return self.redirect(world, &from);
        }
        let now = world.mono();
        if let Some(deadline) = self.machine.deadline_restarted_by(&watch) {
            self.leading.deadlines.restart(deadline, now);
        }
        let until = now + self.settings.watch_timeout;
        self.leading.add_watch(from, watch, until);
        if world.skips_idle() {
            world.timer(until, WATCH_ENDS);
        }
    }

    fn redirect(&mut self, world: &mut ServerContext<'_>, from: &ReplyTo) {
        let hint = self.hint();
        world.reply(from, LogAnswerOf::<M>::NotLeader { hint });
    }

    /// The process of the current Raft leader; `None` if the leader is unknown or is this member.
    pub(super) fn leader(&mut self) -> Option<ProcessId> {
        self.hint().map(|place| self.members[place])
    }

    /// The leader's index among the members, to redirect clients; `None` if the leader is unknown or is this
    /// member.
    fn hint(&mut self) -> Option<usize> {
        // A removed member is not told of later leaders.
        let leader = self.raft_node().leader();
        let place = (leader > 0 && self.cluster.has_me()).then(|| place_of(leader));
        place.filter(|place| *place != self.place)
    }

    /// Whether this is a vote request that must be ignored. A restarted member does not vote until any leader
    /// lease that it may have confirmed has expired.
    fn ignores_vote_request(&self, world: &mut ServerContext<'_>, message: &Message) -> bool {
        let asks_for_vote =
            matches!(message.get_msg_type(), MessageType::MsgRequestVote | MessageType::MsgRequestPreVote);
        asks_for_vote && self.no_vote_until.is_some_and(|until| world.mono() < until)
    }

    fn tick(&mut self, world: &mut ServerContext<'_>) {
        self.raft_node().tick();
        self.report_lost_snapshots();
        self.propose_expiries(world);
        if self.raft_node().serves() && self.cluster.has_requests() {
            self.serve_operator(world);
        }
        if self.settings.reads == ReadMode::Lease {
            self.confirm_leadership(world, true);
        }
    }

    /// The quiet time after which ticks may be skipped. They matter while members notice a fault, and when a lease ends.
    fn settles_in(&self, world: &mut ServerContext<'_>) -> Span {
        let timeout = self.settings.election_timeout;
        let is_calm = world.skips_idle()
            && !(self.cluster.has_requests() && self.cluster.has_me())
            && world.time_since_fault() > timeout + timeout
            && !self.leading.deadlines.any_ends_by(world.mono() + timeout);
        if is_calm { Span::ZERO } else { timeout }
    }

    /// Tells Raft which snapshots have probably been lost. Otherwise it would wait forever for their
    /// acknowledgement.
    fn report_lost_snapshots(&mut self) {
        let awaiting = self.raft_node().awaiting_snapshot();
        self.snapshots_sent.retain(|member, _| awaiting.contains(member));
        for member in awaiting {
            let ticks = self.snapshots_sent.entry(member).or_insert(0);
            *ticks += 1;
            if *ticks > 2 * self.settings.election_ticks() {
                self.snapshots_sent.remove(&member);
                self.raft_node().snapshot_lost(member);
            }
        }
    }

    /// Processes Raft's output until there is none left or a disk sync is pending. A leader then answers the
    /// reads and watches that are due.
    fn process_pending(&mut self, world: &mut ServerContext<'_>) {
        while self.writing.is_none() {
            self.confirm_leadership(world, false);
            let Some(ready) = self.raft_node().ready() else { break };
            self.handle_ready(world, ready);
        }
        if !self.raft_node().leads() {
            if !self.leading.is_clear() {
                let hint = self.hint();
                self.leading.step_down(world, hint, self.settings.defects.deposed_keeps_timers);
            }
            return;
        }
        let now = world.mono();
        if self.raft_node().serves() {
            self.update_timers(now);
            self.set_expiry_timer(world);
            self.leading.answer_reads(world, &self.machine, self.applied, now);
            self.leading.answer_watches(world, &self.machine, self.applied, now);
        }
    }

    /// Makes the leader's expiry timers match the state machine's deadlines, if new entries have been
    /// applied. A new leader adds `takeover_grace` to the deadlines that it inherits.
    fn update_timers(&mut self, now: Mono) {
        let deadlines = &mut self.leading.deadlines;
        match deadlines.counted.replace(self.applied) {
            Some(counted) if counted == self.applied => {}
            Some(_) => deadlines.sync_with(self.machine.deadlines(), now),
            None => {
                deadlines.sync_with(self.machine.deadlines(), now + self.settings.takeover_grace);
                self.own_timers.iter().for_each(|own| deadlines.continue_from(own));
            }
        }
    }

    /// Starts a leadership check if reads wait for one, or if `for_lease` asks for a new leader lease.
    fn confirm_leadership(&mut self, world: &mut ServerContext<'_>, for_lease: bool) {
        if (for_lease || self.leading.has_unconfirmed_reads()) && self.raft_node().serves() {
            let context = self.leading.begin_round(clocks(world));
            self.raft_node().confirm(context);
        }
    }

    /// Processes one batch of Raft output in the order that the protocol requires: sends messages, applies
    /// committed entries, and writes new ones to disk.
    fn handle_ready(&mut self, world: &mut ServerContext<'_>, mut ready: Ready) {
        self.report_election(world);
        self.send(world, ready.take_messages());
        for state in ready.take_read_states() {
            self.leading.round_confirmed(&state.request_ctx, state.index, &self.settings);
        }
        if !ready.snapshot().is_empty() {
            self.install(world, &ready);
        }
        self.apply(world, ready.take_committed_entries());
        ready.entries().iter().for_each(|entry| report_entry(world, entry));
        self.raft_node().storage().append(ready.entries());
        if let Some(state) = ready.hs() {
            self.raft_node().storage().set_state(state.clone());
        }
        if ready.snapshot().is_empty() {
            journal::write(world, ready.hs(), ready.entries());
        } else {
            journal::rewrite(world, self.raft_node().storage());
        }
        let only_vote = ready.entries().is_empty() && ready.snapshot().is_empty();
        if ready.must_sync() && !(only_vote && self.settings.defects.vote_not_durable) {
            self.writing = Some(ready);
            return world.sync(0);
        }
        self.written(world, ready);
    }

    /// Continues once `ready` is on disk, by sending the messages that had to wait for the sync.
    fn written(&mut self, world: &mut ServerContext<'_>, mut ready: Ready) {
        self.send(world, ready.take_persisted_messages());
        let mut light = self.raft_node().advance(ready);
        if let Some(commit) = light.commit_index() {
            self.raft_node().storage().set_commit(commit);
            let state = self.raft_node().storage().state().clone();
            journal::write(world, Some(&state), &[]);
        }
        self.send(world, light.take_messages());
        self.apply(world, light.take_committed_entries());
        self.raft_node().applied();
        self.compact(world);
    }

    fn send(&mut self, world: &mut ServerContext<'_>, messages: Vec<Message>) {
        for mut message in messages {
            if self.protocol_defects.commits_unmatched && message.get_msg_type() == MessageType::MsgHeartbeat
            {
                message.commit = self.raft_node().storage().state().commit;
            }
            let to = self.members[place_of(message.to)];
            promises::report_sent(world, &message, to);
            world.send(to, label(message.get_msg_type()), message);
        }
    }

    /// Reports the log recovered from disk to the checkers. Every entry is reported again, because a power
    /// cut may have brought back entries that had been overwritten.
    fn report_log(&mut self, world: &mut ServerContext<'_>) {
        let (index, term) = self.raft_node().storage().start();
        world.report_log_change(LogChange::Found { index, term });
        self.raft_node().storage().all().iter().for_each(|entry| report_entry(world, entry));
        let members = self.members.clone();
        promises::report_recovered(world, self.raft_node().storage(), &members);
    }

    fn report_election(&mut self, world: &mut ServerContext<'_>) {
        let (leads, term) = (self.raft_node().leads(), self.raft_node().term());
        if leads && term != self.elected {
            self.elected = term;
            world.report_log_change(LogChange::Elected { term });
        }
    }
}

fn report_entry(world: &mut ServerContext<'_>, entry: &Entry) {
    world.report_log_change(LogChange::Appended {
        index: entry.index,
        term: entry.term,
        digest: digest_of(&entry.data),
    });
}

fn clocks(world: &mut ServerContext<'_>) -> Clocks {
    Clocks { mono: world.mono(), wall: world.wall() }
}

/// The name by which a scenario's faults select this kind of Raft message.
fn label(kind: MessageType) -> &'static str {
    match kind {
        MessageType::MsgAppend => "append",
        MessageType::MsgAppendResponse => "append-reply",
        MessageType::MsgRequestVote | MessageType::MsgRequestPreVote => "vote",
        MessageType::MsgRequestVoteResponse | MessageType::MsgRequestPreVoteResponse => "vote-reply",
        MessageType::MsgHeartbeat => "heartbeat",
        MessageType::MsgHeartbeatResponse => "heartbeat-reply",
        MessageType::MsgSnapshot => "snapshot",
        _ => "raft",
    }
}

pub(super) fn digest_of(bytes: &[u8]) -> u64 {
    let mut digest = Digest::default();
    for chunk in bytes.chunks(8) {
        let mut word = [0; 8];
        word[..chunk.len()].copy_from_slice(chunk);
        digest.fold(u64::from_le_bytes(word));
    }
    digest.fold(bytes.len() as u64);
    digest.value()
}

impl<M: StateMachine> Server for LogServer<M> {
    fn syncs_at_start(&self) -> bool {
        !self.settings.defects.starts_without_sync
    }

    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        self.load(world, boot);
        world.report_up(false);
        arm(world, self.settings.tick(), TICK);
        self.process_pending(world);
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let ask = *body.downcast().expect("clients send a `LogRequest`");
        world.by_itself();
        self.receive(world, Input::Client(from, ask));
    }

    fn datagram(&mut self, world: &mut ServerContext<'_>, from: ProcessId, body: Box<dyn Any>) {
        let input = match body.downcast() {
            Ok(message) => Input::Message(message),
            Err(body) => {
                Input::Renewal(from, *body.downcast().expect("members send renewals or Raft messages"))
            }
        };
        self.receive(world, input);
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, timer: u32) {
        if timer == EXIT {
            world.stay_down_after_data_loss();
            return;
        }
        if timer == EXPIRY {
            self.expiry_timer.take_if(|set| *set <= world.mono());
            return self.receive(world, Input::Expiry);
        }
        if timer == WATCH_ENDS {
            if self.writing.is_none() {
                self.process_pending(world);
            }
            return;
        }
        let at = next_beat(world, self.settings.tick());
        // Only a member that hears from its leader may skip ticks. The others have to hold an election.
        let half_timeout = self.settings.election_ticks() / 2;
        if self.raft_node().leads() || self.raft_node().has_heard_from_leader(half_timeout) {
            let settles_in = self.settles_in(world);
            world.repeating_timer(at, TICK, settles_in);
        } else if world.skips_futile_ticks() {
            world.repeating_timer(at, TICK, self.settings.election_timeout.saturating_mul(ELECTION_ROUNDS));
        } else {
            world.timer(at, TICK);
        }
        self.receive(world, Input::Tick);
    }

    fn synced(&mut self, world: &mut ServerContext<'_>, _ticket: u32) {
        if let Some(ready) = self.writing.take() {
            self.written(world, ready);
        }
        // Handle all inputs that were queued during the disk sync as one batch, so that they share the next
        // sync.
        for input in std::mem::take(&mut self.inputs) {
            self.handle(world, input);
        }
        self.process_pending(world);
    }

    fn offers(&self, kind: FaultKind) -> bool {
        use FaultKind::{AddMember, Failover, NewCluster, RemoveMember, ReplaceMember};
        let needs_peers = matches!(kind, Failover | AddMember | RemoveMember | ReplaceMember | NewCluster);
        kind.is_about_data() || needs_peers && self.members.len() > 1
    }

    fn back_up(&self) -> Option<Rc<dyn Any>> {
        Some(Rc::new(StoredSnapshot { index: self.applied, term: 1, data: self.snapshot() }))
    }

    fn operate(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        self.undergo(world, operation)
    }

    fn died(&mut self, _world: &mut ServerContext<'_>, _death: DeathCause) {
        self.forget();
    }
}
