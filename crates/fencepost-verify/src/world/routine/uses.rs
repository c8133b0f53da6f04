//! The routines that need no knowledge of the library's commands.

use super::{FAST, MILLISECOND, Routine};
use crate::subject::Subject;
use crate::world::dice::{percent, range};
use crate::world::targets::{all_servers, any_server};
use crate::world::workload::{IN_STEP, STATUS_CALLS};
use fencepost_model::{Direction, Distribution, Fault, Offer, Span, Split};
use fencepost_scenario::drawn::{FaultAction, TargetSpec};

/// Longer than the bound of `progress`, without its lease.
const RECOVERY: Span = Span::from_secs(70);
/// The name of a second lock. It begins with that of the first, because some libraries list keys by their prefix.
const SIMILAR_NAME: &str = "orders-2";
const HOLDER_DIES: FaultAction = Fault::Kill { who: TargetSpec::Holder, restart_after: None };

/// The times to which the routines of one library are scaled.
struct Uses {
    lease: Span,
    /// In a pause of this length, nobody else's release wakes a waiter that has missed its turn.
    pause: Span,
    /// The time beyond its lease in which an abandoned lock has to change hands.
    expiry: Span,
    /// The interval of explicit extensions, in percent of the lease.
    renewal: Option<u64>,
}

pub(in crate::world) fn all(Subject { client, servers, .. }: &Subject, lease: Span) -> Vec<Routine> {
    let pause = percent(client.hand_over(lease, servers.len()), 200) + Span::from_millis(300);
    let (expiry, renewal) =
        (client.lock_delay.with(lease) + pause, client.offers(Offer::Extend).then_some(33));
    let uses = Uses { lease, pause, expiry, renewal };
    let offers = Offer::ALL.iter().map(|(offer, ..)| *offer).filter(|it| client.offers(*it));
    uses.of_any_client().into_iter().chain(offers.flat_map(|it| uses.of_offer(it))).collect()
}

fn millis(low: u64, high: u64) -> Distribution {
    range(Span::from_millis(low), Span::from_millis(high))
}

impl Uses {
    fn of_any_client(&self) -> Vec<Routine> {
        let Uses { lease, pause, expiry, renewal } = *self;
        let (new, of_lease) =
            (|name, hold, length| Routine::new(name, lease, hold, length), |share| percent(lease, share));
        let restart = Fault::Kill { who: all_servers(), restart_after: Some(millis(1_000, 1_000)) };
        let downtime =
            Fault::Kill { who: any_server(), restart_after: Some(Distribution::constant(of_lease(150))) };
        let mut both = new("two-locks", 30, 250);
        both.work.locks.push(SIMILAR_NAME.to_owned());
        (both.work.takes, both.work.ordered) = (2, true);
        vec![
            self.short_waits("short-waits"),
            self.near_and_far("near-and-far"),
            self.long_holds("long-holds"),
            new("holder-cut-off", 500, 550).extending(renewal).struck(
                60,
                self.cut(TargetSpec::Holder),
                Span::ZERO,
            ),
            new("late-death", 550, 700).waiting(of_lease(30)).extending(renewal).struck(
                450,
                HOLDER_DIES,
                expiry,
            ),
            new("restart", 30, 250).thinking(3).waiting(of_lease(100)).struck(10, restart, RECOVERY),
            self.queue("queue"),
            self.many_turns("many-turns"),
            new("early-death", 50, 200).waiting(of_lease(20)).struck(5, HOLDER_DIES, expiry),
            new("death-before-a-waiter", 50, 300).struck(30, HOLDER_DIES, expiry),
            new("outage", 30, 400).thinking(3).waiting(of_lease(100)).struck(
                10,
                self.cut(TargetSpec::Clients),
                RECOVERY,
            ),
            new("many-refusals", 1, 1)
                .paced(range(of_lease(70), of_lease(70)), millis(5, 15), Span::from_secs(15))
                .waiting(Span::from_millis(40)),
            new("waits-that-end-at-a-release", 1, 1)
                .paced(
                    millis(990, 1_000),
                    Distribution::constant(pause + Span::from_secs(2)),
                    self.rounds(30),
                )
                .doing(IN_STEP)
                .waiting(Span::from_secs(1)),
            both,
            new("server-down", 60, 300).waiting(of_lease(50)).struck(10, downtime, Span::ZERO),
        ]
    }

    fn of_offer(&self, offer: Offer) -> Vec<Routine> {
        let Uses { lease, pause, expiry, renewal } = *self;
        let (new, of_lease) =
            (|name, hold, length| Routine::new(name, lease, hold, length), |share| percent(lease, share));
        match offer {
            Offer::Owners => {
                let races =
                    new("owners-close-calls", 1, 1).paced(millis(0, 3), range(pause, pause), self.rounds(30));
                let mut apart = self.long_holds("owners-long-holds");
                apart.work.locks.push(SIMILAR_NAME.to_owned());
                let all = [
                    (2, self.queue("owners-queue")),
                    (1, races),
                    (1, self.many_turns("owners-many-turns")),
                    (2, apart),
                ];
                all.map(|(clients, it)| Routine { clients, owners: 4 - clients, ..it }).into()
            }
            Offer::Extend => vec![
                new("extensions", 260, 600).extending(renewal),
                new("late-extensions", 300, 500).extending(Some(140)),
            ],
            Offer::Reentry | Offer::SecondAcquire => vec![
                new("second-acquires", 70, 300).doing("nested"),
                new("long-second-acquires", 300, 700).doing("nested").extending(renewal),
            ],
            Offer::NonBlocking => vec![
                self.short_waits("tries").waiting(MILLISECOND),
                Routine { clients: 4, ..self.many_turns("many-tries").waiting(MILLISECOND) },
            ],
            Offer::Blocking => {
                let all = [
                    self.queue("blocked-queue"),
                    self.near_and_far("blocked-near-and-far"),
                    self.long_holds("blocked-for-long"),
                    new("blocked-by-the-dead", 50, 300).struck(30, HOLDER_DIES, expiry),
                ];
                all.map(|it| it.waiting(of_lease(1_100))).into()
            }
            Offer::Cancel => vec![
                self.queue("cancelled-waits").cancelled(range(of_lease(20), of_lease(60))),
                self.many_turns("cancelled-turns").cancelled(millis(20, 80)),
            ],
            Offer::Status => {
                let patient = new("status-after-a-loss", 500, 300).waiting(of_lease(200) + expiry);
                let all = [
                    self.short_waits("status-calls"),
                    new("late-status-calls", 400, 450),
                    patient.struck(10, self.cut(TargetSpec::Holder), expiry),
                ];
                all.map(|it| it.doing(STATUS_CALLS)).into()
            }
        }
    }

    fn short_waits(&self, name: &'static str) -> Routine {
        Routine { latency: FAST, ..Routine::new(name, self.lease, 70, 250).waiting(percent(self.lease, 30)) }
    }

    fn near_and_far(&self, name: &'static str) -> Routine {
        Routine::new(name, self.lease, 1, 1)
            .paced(millis(0, 35), range(self.pause, self.pause), self.rounds(30))
            .doing(IN_STEP)
            .with_far_client()
    }

    fn long_holds(&self, name: &'static str) -> Routine {
        Routine::new(name, self.lease, 260, 900)
    }

    fn queue(&self, name: &'static str) -> Routine {
        let wait = percent(self.lease, 90).max(self.pause + self.pause);
        Routine { clients: 4, ..Routine::new(name, self.lease, 65, 400).waiting(wait) }
    }

    fn many_turns(&self, name: &'static str) -> Routine {
        Routine::new(name, self.lease, 1, 1).paced(millis(0, 2), millis(0, 4), Span::from_secs(3))
    }

    fn rounds(&self, count: u64) -> Span {
        self.pause.saturating_mul(count).min(percent(self.lease, 1_200).max(RECOVERY))
    }

    fn cut(&self, who: TargetSpec) -> FaultAction {
        let hold = Distribution::constant(percent(self.lease, 150));
        Fault::Partition { who, split: Split::Between(all_servers()), direction: Direction::Both, hold }
    }
}
