//! A hosted service that replaces its primary. It promotes a replica some time after the primary
//! has died, and later points the service's name to the new primary. Users cannot know how such a
//! service decides, only how long each step takes, so the model has only these times.

use super::FailoverMessage;
use super::discovery::WhoIsPrimary;
use super::nodes::Nodes;
use crate::stores::kv::server::{arm, next_beat};
use fencepost_model::{FaultKind, Mono, ProcessId, Span};
use fencepost_sim::{DeathCause, Operation, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;

/// The shortest time between two checks of the servers.
const CHECK_INTERVAL: Span = Span::from_millis(100);
/// The number of pings to the servers within `detect`, the time after which a silent primary counts as
/// dead.
const CHECKS: u64 = 10;
/// The file in which the manager stores the primary and the epoch.
const FILE: &str = "topology";

/// The duration of each step of a failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FailoverTimes {
    /// Time without an answer after which the primary counts as dead.
    pub detect: Span,
    /// Time from detecting the failure until a replica is promoted.
    pub promote: Span,
    /// Time from the promotion until clients are sent to the new primary.
    pub redirect: Span,
}

pub struct FailoverManager {
    times: FailoverTimes,
    nodes: Nodes,
    /// The server that clients are sent to.
    primary: ProcessId,
    epoch: u64,
    step: Step,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// No failover is in progress; the manager only checks the primary's health.
    Watching,
    /// The primary is dead. A replica is promoted at this time.
    Promoting(Mono),
    /// An operator has asked for a failover. A replica is promoted at this time.
    Planned(Mono),
    /// Waiting for this server to confirm its promotion.
    Waiting(ProcessId),
    /// This server has been promoted. Clients are directed to it once the given time is reached.
    Redirecting(ProcessId, Mono),
}

impl FailoverManager {
    /// Creates the manager of these servers. The first one is primary.
    pub fn new(times: FailoverTimes, servers: &[ProcessId]) -> FailoverManager {
        FailoverManager {
            times,
            nodes: Nodes::new(servers),
            primary: servers[0],
            epoch: 0,
            step: Step::Watching,
        }
    }

    /// The interval between health checks. It grows with the detection time.
    fn check_interval(&self) -> Span {
        CHECK_INTERVAL.max(Span(self.times.detect.0 / CHECKS))
    }

    /// The server that all others should replicate from; `None` while a new primary is being promoted.
    fn designated_primary(&self) -> Option<ProcessId> {
        match self.step {
            Step::Watching | Step::Promoting(_) | Step::Planned(_) => Some(self.primary),
            Step::Waiting(_) => None,
            Step::Redirecting(to, _) => Some(to),
        }
    }

    fn check(&mut self, world: &mut ServerContext<'_>) {
        let now = world.mono();
        match self.step {
            Step::Watching if self.nodes.get(self.primary).is_silent(now, self.times.detect) => {
                self.step = Step::Promoting(now + self.times.promote);
            }
            Step::Watching => {}
            // The primary has answered in time, so the failover is called off.
            Step::Promoting(_) if !self.nodes.get(self.primary).is_silent(now, self.times.detect) => {
                self.step = Step::Watching;
            }
            Step::Promoting(at) | Step::Planned(at) if now >= at => {
                let best = self.nodes.best_replica(self.primary, now, self.times.detect);
                if let Some(best) = best {
                    self.epoch += 1;
                    self.step = Step::Waiting(best);
                    let words = [u64::from(best.0), self.epoch];
                    let bytes = words.iter().flat_map(|word| word.to_le_bytes()).collect();
                    world.disk().replace(FILE, bytes);
                    world.sync(0);
                }
            }
            Step::Promoting(_) | Step::Planned(_) => {}
            Step::Waiting(chosen) if self.nodes.get(chosen).says_primary() => {
                self.step = Step::Redirecting(chosen, now + self.times.redirect);
            }
            Step::Waiting(chosen) => {
                world.send(chosen, "replicaof", FailoverMessage::ReplicaOf(None, self.epoch))
            }
            Step::Redirecting(to, at) if now >= at => {
                self.primary = to;
                self.step = Step::Watching;
            }
            Step::Redirecting(..) => {}
        }
        if let Some(appointed) = self.designated_primary() {
            // Repeat the promotion if needed: the manager may have crashed right after choosing this primary.
            if self.nodes.get(appointed).report.is_some_and(|report| report.follows.is_some()) {
                world.send(appointed, "replicaof", FailoverMessage::ReplicaOf(None, self.epoch));
            }
            for node in self.nodes.others(appointed) {
                if node.report.is_some_and(|report| report.follows != Some(appointed)) {
                    world.send(node.id, "replicaof", FailoverMessage::ReplicaOf(Some(appointed), self.epoch));
                }
            }
        }
    }
}

impl Server for FailoverManager {
    fn syncs_at_start(&self) -> bool {
        true
    }

    fn start(&mut self, world: &mut ServerContext<'_>, _boot: StartKind) {
        let file = world.disk().read(FILE);
        let word =
            |at: usize| file.get(at..at + 8).and_then(|bytes| bytes.try_into().ok()).map(u64::from_le_bytes);
        if let (Some(primary), Some(epoch)) = (word(0), word(8)) {
            (self.primary, self.epoch) = (ProcessId(primary as u32), epoch);
        }
        world.report_up(false);
        arm(world, self.check_interval(), 0);
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        if body.is::<WhoIsPrimary>() {
            world.reply_without_effect(&from, Some(self.primary));
        }
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, _timer: u32) {
        self.check(world);
        self.nodes.ping(world);
        let next = next_beat(world, self.check_interval());
        let FailoverTimes { detect, promote, redirect } = self.times;
        world.detector_timer(next, 0, (detect + promote + redirect).saturating_mul(2));
    }

    fn datagram(&mut self, world: &mut ServerContext<'_>, from: ProcessId, body: Box<dyn Any>) {
        if let Ok(control) = body.downcast::<FailoverMessage>()
            && let FailoverMessage::Pong(report) = *control
        {
            self.nodes.answered(from, report, world.mono());
        }
    }

    fn offers(&self, kind: FaultKind) -> bool {
        kind == FaultKind::Wipe
    }

    fn operate(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        let begins =
            operation.fails_over(self.primary) && self.step == Step::Watching && world.is_in_service();
        if begins {
            self.step = Step::Planned(world.mono() + operation.time_to_catch_up());
        }
        begins || operation.is_target
    }

    fn died(&mut self, _world: &mut ServerContext<'_>, _death: DeathCause) {
        *self = FailoverManager::new(self.times, &self.nodes.ids());
    }
}
