//! Redis Sentinel. Several sentinels watch the primary. When they agree that it is down, they elect
//! one of them, and that one promotes a replica.
//!
//! Source: the Sentinel documentation, and `sentinel.c` for the order of steps and the constants.

use super::FailoverMessage;
use super::discovery::WhoIsPrimary;
use super::election::{ElectionState, leader};
use super::nodes::Nodes;
use crate::stores::kv::server::{arm, next_beat};
use fencepost_model::{Fault, FaultKind, Mono, ProcessId, Span};
use fencepost_sim::{DeathCause, Operation, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;
use std::cmp::Ordering;

/// The interval of a sentinel's periodic checks (`hz 10`).
const CHECK_INTERVAL: Span = Span::from_millis(100);
/// The interval of pings, and of asking other sentinels whether the primary is down (`SENTINEL_PING_PERIOD`,
/// `SENTINEL_ASK_PERIOD`).
const PING_EVERY: Span = Span::from_secs(1);
/// Time between two reports to the other sentinels (`SENTINEL_PUBLISH_PERIOD`).
const HELLO_EVERY: Span = Span::from_secs(2);
/// Time after which a server that follows the wrong primary is reconfigured (four times
/// `SENTINEL_PUBLISH_PERIOD`).
const WRONG_ROLE_FOR: Span = Span::from_secs(8);
/// A primary that keeps reporting itself as a replica counts as down after this time plus `down-after` (twice
/// `SENTINEL_INFO_PERIOD`).
const REPLICA_FOR: Span = Span::from_secs(20);
/// The time for which another sentinel's report that the primary is down stays valid.
const OPINION_VALIDITY: Span = Span::from_secs(5);
/// Largest random delay that is added to the start of a failover, so that not all sentinels try at
/// once (`SENTINEL_MAX_DESYNC`).
const DESYNC: Span = Span::from_secs(1);
/// Longest wait for the result of an election (`SENTINEL_ELECTION_TIMEOUT`).
const ELECTION: Span = Span::from_secs(10);
/// If a periodic check is this late, the sentinel assumes that it was paused, and takes no action for a while
/// (`SENTINEL_TILT_TRIGGER`, `SENTINEL_TILT_PERIOD`).
const TILT_AT: Span = Span::from_secs(2);
const TILT_FOR: Span = Span::from_secs(30);
/// The file with epochs, votes and the primary.
const FILE: &str = "sentinel.conf";

/// The configuration of a sentinel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SentinelSettings {
    /// `down-after-milliseconds`: time without an answer after which the primary counts as down.
    pub down_after: Span,
    /// `failover-timeout`: time after which a failover is abandoned.
    pub failover_timeout: Span,
    /// Number of sentinels that have to see the primary as down.
    pub quorum: usize,
}

pub struct Sentinel {
    settings: SentinelSettings,
    nodes: Nodes,

    others: Vec<Peer>,
    election: ElectionState,
    failover: Option<Failover>,
    /// The epoch of the last failover that an operator has asked for (`SENTINEL FAILOVER`). It needs no votes.
    planned_in: Option<u64>,
    /// Whether the operator demotes the old primary in that failover.
    demotes: bool,
    /// Earliest time of the next failover. It is postponed when this sentinel tries one or votes for another
    /// sentinel.
    not_before: Mono,
    checked_at: Mono,
    tilted_until: Mono,
    ping_at: Mono,
    hello_at: Mono,
    /// Replies to vote requests that are held back until the vote has been synced to disk.
    pending_replies: Vec<(ProcessId, FailoverMessage)>,
    syncs: u32,
    /// The number of the timer for the next check. Earlier timers are ignored.
    alarm: u32,
    /// Whether that timer leaves out checks that would do nothing.
    skips_checks: bool,
    /// Whether an idle period has postponed that timer, so that its delay is no sign of a pause.
    is_postponed: bool,
}

/// Another sentinel, as this one sees it.
struct Peer {
    id: ProcessId,
    says_down: bool,
    reported_at: Mono,
    vote: Option<(ProcessId, u64)>,
}

/// A failover that this sentinel has begun.
#[derive(Clone, Copy, Debug)]
struct Failover {
    epoch: u64,
    began: Mono,
    step: Step,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// The sentinel is collecting votes to become the leader of this failover.
    Elect,
    /// Waiting for this server to confirm its promotion.
    Promote(ProcessId),
    /// This server has been promoted, and the other servers are being told to replicate from it.
    Reconfigure(ProcessId),
}

impl Sentinel {
    /// Creates a sentinel that watches `servers` together with the sentinels `others`. The first
    /// server is primary.
    pub fn new(settings: SentinelSettings, servers: &[ProcessId], others: &[ProcessId]) -> Sentinel {
        let other = |id: &ProcessId| Peer { id: *id, says_down: false, reported_at: Mono(0), vote: None };
        Sentinel {
            settings,
            nodes: Nodes::new(servers),

            others: others.iter().map(other).collect(),
            election: ElectionState::new(servers[0]),
            failover: None,
            planned_in: None,
            demotes: false,
            not_before: Mono(0),
            checked_at: Mono(0),
            tilted_until: Mono(0),
            ping_at: Mono(0),
            hello_at: Mono(0),
            pending_replies: Vec::new(),
            syncs: 0,
            alarm: 0,
            skips_checks: false,
            is_postponed: false,
        }
    }

    fn ping_every(&self) -> Span {
        PING_EVERY.min(self.settings.down_after)
    }

    /// Whether the primary is *subjectively down*: for too long, it has not answered or has
    /// reported that it is a replica.
    fn is_subjectively_down(&self, now: Mono) -> bool {
        let (primary, down_after) = (self.nodes.get(self.election.primary), self.settings.down_after);
        primary.is_silent(now, down_after) || primary.has_been_replica_for(down_after + REPLICA_FOR, now)
    }

    /// Whether the primary is *objectively down*: enough sentinels see it as down.
    fn is_objectively_down(&self, now: Mono) -> bool {
        let agree =
            self.others.iter().filter(|it| it.says_down && now <= it.reported_at + OPINION_VALIDITY).count();
        self.is_subjectively_down(now) && agree + 1 >= self.settings.quorum
    }

    /// Whether every check up to this time would do nothing, unless a message comes.
    fn is_calm_until(&mut self, last_check: Mono) -> bool {
        let primary = self.election.primary;
        let all_follow =
            self.nodes.others(primary).filter_map(|node| node.report).all(|it| it.follows == Some(primary));
        all_follow && self.failover.is_none() && !self.is_subjectively_down(last_check)
    }

    /// Sets the timer for the next check that has something to do.
    fn arm_check(&mut self, world: &mut ServerContext<'_>) {
        let next_message = Mono(self.ping_at.min(self.hello_at).0.next_multiple_of(CHECK_INTERVAL.0));
        let last_skipped = Mono(next_message.0 - CHECK_INTERVAL.0);
        self.skips_checks = world.skips_futile_ticks() && self.is_calm_until(last_skipped);
        if self.skips_checks {
            self.checked_at = last_skipped;
        }
        let next = if self.skips_checks { next_message } else { next_beat(world, CHECK_INTERVAL) };
        let mut settles_in = self.settings.down_after + REPLICA_FOR + TILT_FOR;
        if self.failover.is_some() || self.is_objectively_down(world.mono()) {
            // A failed attempt is repeated after two time-outs. This leaves room for three attempts.
            settles_in += self.settings.failover_timeout.saturating_mul(6);
        }
        let rests = self.skips_checks && world.rests_if_spared(next, self.alarm);
        self.is_postponed = rests || world.detector_timer(next, self.alarm, settles_in);
    }

    fn resume_checks_unless_calm(&mut self, world: &mut ServerContext<'_>) {
        if self.skips_checks && !self.is_calm_until(self.checked_at) {
            self.skips_checks = false;
            self.alarm += 1;
            arm(world, CHECK_INTERVAL, self.alarm);
        }
    }

    fn check(&mut self, world: &mut ServerContext<'_>) {
        let now = world.mono();
        if now > self.checked_at + TILT_AT && self.checked_at > Mono(0) && !self.is_postponed {
            self.tilted_until = now + TILT_FOR;
        }
        self.checked_at = now;
        if now >= self.ping_at {
            self.ping_at = now + self.ping_every();
            self.nodes.ping(world);
            self.ask_opinions(world, now);
        }
        if now >= self.hello_at {
            self.hello_at = now + HELLO_EVERY;
            self.say_hello(world);
        }
        if now < self.tilted_until {
            return;
        }
        self.begin_failover(world, now);
        self.advance_failover(world, now);
        self.correct_roles(world, now);
    }

    /// Asks the others whether the primary is down, and for their votes once a failover has begun.
    fn ask_opinions(&mut self, world: &mut ServerContext<'_>, now: Mono) {
        if !self.is_subjectively_down(now) {
            return;
        }
        let candidate = self.failover.is_some().then(|| world.me());
        let (primary, epoch) = (self.election.primary, self.election.epoch);
        for other in &self.others {
            world.send(other.id, "is-down", FailoverMessage::IsDown { primary, epoch, candidate });
        }
    }

    fn say_hello(&mut self, world: &mut ServerContext<'_>) {
        let ElectionState { epoch, primary, since, .. } = self.election;
        // The sentinel that leads a failover announces the new primary as soon as its promotion is confirmed.
        let (primary, since) = match self.failover {
            Some(Failover { step: Step::Reconfigure(to), epoch, .. }) => (to, epoch),
            _ => (primary, since),
        };
        for other in &self.others {
            world.send(other.id, "hello", FailoverMessage::Hello { epoch, primary, since });
        }
    }

    fn begin_failover(&mut self, world: &mut ServerContext<'_>, now: Mono) {
        if self.failover.is_some() || now < self.not_before || !self.is_objectively_down(now) {
            return;
        }
        self.election.epoch += 1;
        let began = now + random_delay(world, DESYNC);
        self.failover = Some(Failover { epoch: self.election.epoch, began, step: Step::Elect });
        self.not_before = began + self.settings.failover_timeout.saturating_mul(2);
        self.persist(world);
        self.ask_opinions(world, now);
    }

    fn advance_failover(&mut self, world: &mut ServerContext<'_>, now: Mono) {
        let Some(Failover { epoch, began, step }) = self.failover else { return };
        match step {
            Step::Elect if now < began => {}
            Step::Elect => self.elect(world, now, epoch, began),
            Step::Promote(chosen) if self.nodes.get(chosen).says_primary() => {
                self.failover = Some(Failover { epoch, began: now, step: Step::Reconfigure(chosen) });
                self.say_hello(world);
            }
            Step::Promote(_) if now > began + self.settings.failover_timeout => self.failover = None,
            Step::Promote(chosen) => {
                world.send(chosen, "replicaof", FailoverMessage::ReplicaOf(None, epoch));
                self.nodes.ping(world);
            }
            Step::Reconfigure(to) => {
                // Only replicas are told now. A healthy old primary goes on until `correct_roles` notices it.
                let untold =
                    (self.planned_in == Some(epoch) && !self.demotes).then_some(self.election.primary);
                for node in self.nodes.others(to).filter(|node| Some(node.id) != untold) {
                    world.send(node.id, "replicaof", FailoverMessage::ReplicaOf(Some(to), epoch));
                }
                self.failover = None;
                self.switch_to(world, to, epoch);
            }
        }
    }

    /// Counts the votes. If this sentinel has won, it chooses a replica and promotes it.
    fn elect(&mut self, world: &mut ServerContext<'_>, now: Mono, epoch: u64, began: Mono) {
        let me = world.me();
        // A candidate that has not voted in this epoch votes for itself. (In Redis it votes for the
        // candidate that is ahead, if there is one.)
        if self.election.vote_for(me, epoch) {
            self.persist(world);
        }
        let votes = self.others.iter().map(|other| other.vote).chain([self.election.vote]);
        let elected = leader(votes, epoch, self.others.len() + 1, self.settings.quorum);
        if elected != Some(me) && self.planned_in != Some(epoch) {
            if now > began + ELECTION.min(self.settings.failover_timeout) {
                self.failover = None;
            }
            return;
        }
        let heard_within = self.ping_every().saturating_mul(5);
        self.failover = self.nodes.best_replica(self.election.primary, now, heard_within).map(|best| {
            world.send(best, "replicaof", FailoverMessage::ReplicaOf(None, epoch));
            Failover { epoch, began: now, step: Step::Promote(best) }
        });
    }

    /// Makes a server the primary for this sentinel, and for the clients that ask it.
    fn switch_to(&mut self, world: &mut ServerContext<'_>, primary: ProcessId, since: u64) {
        (self.election.primary, self.election.since) = (primary, since);
        self.forget_opinions();
        self.persist(world);
    }

    fn forget_opinions(&mut self) {
        for other in &mut self.others {
            other.says_down = false;
        }
    }

    /// Reconfigures servers that have had the wrong role or primary for a while, such as an old primary that
    /// has come back. Does nothing unless the primary looks healthy.
    fn correct_roles(&mut self, world: &mut ServerContext<'_>, now: Mono) {
        let primary = self.nodes.get(self.election.primary);
        if self.failover.is_some() || !primary.says_primary() || self.is_subjectively_down(now) {
            return;
        }
        let (primary, epoch, down_after) =
            (self.election.primary, self.election.epoch, self.settings.down_after);
        for node in self.nodes.others(primary) {
            let is_misconfigured = node.report.is_some_and(|report| report.follows != Some(primary));
            let is_up = !node.is_silent(now, down_after);
            if node.has_lasted(is_misconfigured && is_up, now, WRONG_ROLE_FOR) {
                world.send(node.id, "replicaof", FailoverMessage::ReplicaOf(Some(primary), epoch));
            }
        }
    }

    /// Writes epochs and votes to the disk. Messages that depend on them are sent after the sync.
    fn persist(&mut self, world: &mut ServerContext<'_>) {
        world.disk().replace(FILE, self.election.to_bytes());
        self.syncs += 1;
        world.sync(self.syncs);
    }

    fn opinion(
        &mut self,
        world: &mut ServerContext<'_>,
        from: ProcessId,
        asked: (ProcessId, u64, Option<ProcessId>),
    ) {
        let (primary, epoch, candidate) = asked;
        let now = world.mono();
        let tilted = now < self.tilted_until;
        let is_down = !tilted && primary == self.election.primary && self.is_subjectively_down(now);
        let mut votes_now = false;
        if let Some(candidate) = candidate.filter(|_| primary == self.election.primary) {
            votes_now = self.election.vote_for(candidate, epoch);
            if votes_now {
                self.not_before =
                    now + random_delay(world, DESYNC) + self.settings.failover_timeout.saturating_mul(2);
                self.persist(world);
            }
        }
        let vote = candidate.and(self.election.vote);
        let answer = FailoverMessage::IsDownReply { primary, is_down, vote };
        if votes_now {
            self.pending_replies.push((from, answer));
        } else {
            world.send(from, "opinion", answer);
        }
    }
}

/// A random time from zero to `most`.
fn random_delay(world: &mut ServerContext<'_>, most: Span) -> Span {
    Span(((u128::from(world.random()) * u128::from(most.0)) >> 64) as u64)
}

impl Server for Sentinel {
    fn syncs_at_start(&self) -> bool {
        true
    }

    fn start(&mut self, world: &mut ServerContext<'_>, _boot: StartKind) {
        if let Some(election) = ElectionState::of_bytes(world.disk().read(FILE)) {
            self.election = election;
        }
        world.report_up(false);
        arm(world, CHECK_INTERVAL, 0);
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        if body.is::<WhoIsPrimary>() {
            let primary = match self.failover {
                Some(Failover { step: Step::Reconfigure(to), .. }) => to,
                _ => self.election.primary,
            };
            world.reply_without_effect(&from, Some(primary));
        }
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, timer: u32) {
        if timer == self.alarm {
            self.check(world);
            self.arm_check(world);
        }
    }

    fn datagram(&mut self, world: &mut ServerContext<'_>, from: ProcessId, body: Box<dyn Any>) {
        let Ok(control) = body.downcast::<FailoverMessage>() else { return };
        match *control {
            FailoverMessage::Pong(report) => self.nodes.answered(from, report, world.mono()),
            FailoverMessage::IsDown { primary, epoch, candidate } => {
                self.opinion(world, from, (primary, epoch, candidate));
            }
            FailoverMessage::IsDownReply { primary, is_down, vote } if primary == self.election.primary => {
                let now = world.mono();
                for other in self.others.iter_mut().filter(|other| other.id == from) {
                    (other.says_down, other.reported_at) = (is_down, now);
                    other.vote = match (other.vote, vote) {
                        (Some(known), Some(reported)) if reported.1.cmp(&known.1) == Ordering::Less => {
                            Some(known)
                        }
                        (known, reported) => reported.or(known),
                    };
                }
            }
            FailoverMessage::Hello { epoch, primary, since } => {
                let before = self.election;
                if self.election.learn_primary(epoch, primary, since) {
                    self.failover = None;
                    self.forget_opinions();
                }
                if self.election != before {
                    self.persist(world);
                }
            }
            _ => {}
        }
        self.resume_checks_unless_calm(world);
    }

    fn synced(&mut self, world: &mut ServerContext<'_>, ticket: u32) {
        if ticket == self.syncs {
            for (to, reply) in std::mem::take(&mut self.pending_replies) {
                world.send(to, "opinion", reply);
            }
        }
    }

    fn offers(&self, kind: FaultKind) -> bool {
        kind == FaultKind::Wipe
    }

    fn operate(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        let begins =
            operation.fails_over(self.election.primary) && self.failover.is_none() && world.is_in_service();
        if begins {
            self.election.epoch += 1;
            self.planned_in = Some(self.election.epoch);
            self.demotes = matches!(operation.what, Fault::Failover { demote: true, .. });
            let began = world.mono() + operation.time_to_catch_up();
            self.failover = Some(Failover { epoch: self.election.epoch, began, step: Step::Elect });
            self.persist(world);
        }
        self.resume_checks_unless_calm(world);
        begins || operation.is_target
    }

    fn died(&mut self, _world: &mut ServerContext<'_>, _death: DeathCause) {
        let others: Vec<_> = self.others.iter().map(|other| other.id).collect();
        *self = Sentinel::new(self.settings, &self.nodes.ids(), &others);
    }
}
