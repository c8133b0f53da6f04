//! The fixed worlds of a real system. Its runs are too slow to leave the common uses of a library to chance.

use super::TimedFault;
use super::dice::{percent, range};
use super::targets::{all_servers, any_server};
use super::workload::{IN_STEP, STATUS_CALLS};
use crate::subject::Subject;
use fencepost_model::{Direction, Distribution, Fault, Offer, Span, Split, TriggerEvent, WorkloadPlan};
use fencepost_scenario::drawn::{Conditions, FaultAction, TargetSpec, Timing};

const MILLISECOND: Span = Span::from_millis(1);
/// A network on which a client that never pauses is a flood.
const FAST: Span = Span::from_micros(50);
/// More calls than a client may have connections.
const MANY: u32 = 110;
/// Longer than the bound of `progress`, without its lease.
const RECOVERY: Span = Span::from_secs(70);

/// The name of a second lock. It begins with that of the first, because some libraries list keys by their prefix.
const SIMILAR_NAME: &str = "orders-2";

/// A use of the lock with at most one kind of fault. Times of work are in percent of the lease.
#[derive(Clone)]
pub(crate) struct Routine {
    pub name: &'static str,
    lease: Span,
    clients: u64,
    owners: u64,
    length: Span,
    latency: Span,
    work: WorkloadPlan,
    pub(super) fault: Option<TimedFault>,
}

impl Routine {
    /// Two patient clients that take turns.
    pub(super) fn new(name: &'static str, lease: Span, hold: u64, length: u64) -> Routine {
        let work = WorkloadPlan {
            name: "register".to_owned(),
            hold: range(percent(lease, hold - hold / 20), percent(lease, hold)),
            think: range(percent(lease, 10), percent(lease, 15)),
            patience: percent(lease, 600),
            ..WorkloadPlan::default()
        };
        Routine {
            name,
            lease,
            clients: 2,
            owners: 1,
            length: percent(lease, length),
            latency: MILLISECOND,
            work,
            fault: None,
        }
    }

    /// Releases that cross a renewal at this age of the lock. The read and the write take the rest of that time.
    pub(super) fn releasing_at(age: Span, lease: Span) -> Routine {
        let mut routine = Routine::new("releases-at-a-renewal", lease, 1, 1_000);
        routine.work.hold = range(age - MILLISECOND.saturating_mul(4), age - MILLISECOND);
        routine
    }

    pub(super) fn waiting(mut self, time: Span) -> Routine {
        self.work.patience = time.max(MILLISECOND);
        self
    }

    fn paced(mut self, hold: Distribution, think: Distribution, length: Span) -> Routine {
        (self.work.hold, self.work.think, self.work.per_owner, self.length) =
            (hold, think, Some(MANY), length);
        self
    }

    fn doing(mut self, workload: &str) -> Routine {
        workload.clone_into(&mut self.work.name);
        self
    }

    fn named(&self, name: &'static str) -> Routine {
        Routine { name, ..self.clone() }
    }

    fn cancelled(self, every: Distribution) -> Routine {
        Routine { fault: Some((Timing::Every(every), Fault::Cancel { who: TargetSpec::AnyClient })), ..self }
    }

    /// Makes one client so much slower that a whole release of the other fits between two of its commands.
    fn with_far_client(self) -> Routine {
        let [by, hold] = [Span::from_millis(3), self.length].map(Distribution::constant);
        let delay =
            Fault::Delay { who: TargetSpec::Machine("c2".to_owned()), by, direction: Direction::Both, hold };
        Routine { latency: FAST, fault: Some((Timing::At(Distribution::default()), delay)), ..self }
    }

    pub(super) fn thinking(mut self, share: u64) -> Routine {
        self.work.think = range(percent(self.lease, share), percent(self.lease, share + 5));
        self
    }

    pub(super) fn extending(mut self, every: Option<u64>) -> Routine {
        self.work.extend_every = every.map(|it| percent(self.lease, it).max(MILLISECOND));
        self
    }

    /// Adds a fault after the first grant, and this much time to see its effect.
    fn struck(self, after: u64, fault: FaultAction, longer: Span) -> Routine {
        let after = Distribution::constant(percent(self.lease, after));
        let moment = Timing::On { event: TriggerEvent::Acquired, owner: None, nth: 1, after };
        Routine { fault: Some((moment, fault)), length: self.length + longer, ..self }
    }

    pub(super) fn conditions(&self, Subject { job, .. }: &Subject) -> Conditions {
        let Routine { clients, owners, length, latency, mut work, fault, .. } = self.clone();
        if let Some(most) = job.work.filter(|most| *most < work.hold.max()) {
            work.hold = range(percent(most, 95).min(most), most);
        }
        let latency = job.latency.map_or(latency, |most| if latency == FAST { most.min(FAST) } else { most });
        let latency = range(percent(latency, 30).min(latency), latency);
        Conditions {
            length,
            clients,
            owners,
            latency,
            sync: None,
            workload: work,
            faults: Vec::from_iter(fault),
        }
    }

    /// Whether its fault keeps what the system assumes.
    pub(super) fn is_tame(&self, subject: &Subject) -> bool {
        self.fault.iter().all(|(_, fault)| match subject.tolerates {
            Some(_) => subject.is_tolerated(fault.kind()),
            None => [all_servers(), any_server()].iter().all(|it| fault.target() != Some(it)),
        })
    }
}

/// The routines that need no knowledge of the library's commands.
pub(super) fn all(subject: &Subject, lease: Span) -> Vec<Routine> {
    let (client, new) = (&subject.client, |name, hold, length| Routine::new(name, lease, hold, length));
    let (of_lease, millis) =
        (|share| percent(lease, share), |low, high| range(Span::from_millis(low), Span::from_millis(high)));
    // In a pause of this length, nobody else's release wakes a waiter that has missed its turn.
    let pause = percent(client.hand_over(lease, subject.servers.len()), 200) + Span::from_millis(300);
    let rounds = |count| pause.saturating_mul(count).min(of_lease(1_200).max(RECOVERY));
    let renewal = client.offers(Offer::Extend).then_some(33);
    let expiry = client.lock_delay.with(lease) + pause;
    let kill = || Fault::Kill { who: TargetSpec::Holder, restart_after: None };
    let cut = |who| {
        let hold = Distribution::constant(of_lease(150));
        Fault::Partition { who, split: Split::Between(all_servers()), direction: Direction::Both, hold }
    };
    let restart = Fault::Kill { who: all_servers(), restart_after: Some(millis(1_000, 1_000)) };

    let races = new("close-calls", 1, 1).paced(millis(0, 3), range(pause, pause), rounds(30));
    let rush = new("many-turns", 1, 1).paced(millis(0, 2), millis(0, 4), Span::from_secs(3));
    let queue = Routine { clients: 4, ..new("queue", 65, 400).waiting(of_lease(90).max(pause + pause)) };
    let long = new("long-holds", 260, 900);
    let short = Routine { latency: FAST, ..new("short-waits", 70, 250).waiting(of_lease(30)) };
    let crossing = new("near-and-far", 1, 1)
        .paced(millis(0, 35), range(pause, pause), rounds(30))
        .doing(IN_STEP)
        .with_far_client();
    let downtime =
        Fault::Kill { who: any_server(), restart_after: Some(Distribution::constant(of_lease(150))) };
    let mut both = new("two-locks", 30, 250);
    both.work.locks.push(SIMILAR_NAME.to_owned());
    (both.work.takes, both.work.ordered) = (2, true);
    let mut all = vec![
        short.clone(),
        crossing.clone(),
        long.clone(),
        new("holder-cut-off", 500, 550).extending(renewal).struck(60, cut(TargetSpec::Holder), Span::ZERO),
        new("late-death", 550, 700).waiting(of_lease(30)).extending(renewal).struck(450, kill(), expiry),
        new("restart", 30, 250).thinking(3).waiting(of_lease(100)).struck(10, restart, RECOVERY),
        queue.clone(),
        rush.clone(),
        new("early-death", 50, 200).waiting(of_lease(20)).struck(5, kill(), expiry),
        new("death-before-a-waiter", 50, 300).struck(30, kill(), expiry),
        new("outage", 30, 400).thinking(3).waiting(of_lease(100)).struck(
            10,
            cut(TargetSpec::Clients),
            RECOVERY,
        ),
        new("many-refusals", 1, 1)
            .paced(range(of_lease(70), of_lease(70)), millis(5, 15), Span::from_secs(15))
            .waiting(Span::from_millis(40)),
        new("waits-that-end-at-a-release", 1, 1)
            .paced(millis(990, 1_000), Distribution::constant(pause + Span::from_secs(2)), rounds(30))
            .doing(IN_STEP)
            .waiting(Span::from_secs(1)),
        both,
        new("server-down", 60, 300).waiting(of_lease(50)).struck(10, downtime, Span::ZERO),
    ];
    if client.offers(Offer::NonBlocking) {
        let crowd = Routine { clients: 4, ..rush.named("many-tries") };
        all.extend([short.named("tries"), crowd].map(|it| it.waiting(MILLISECOND)));
    }
    if client.offers(Offer::Blocking) {
        let death = new("blocked-by-the-dead", 50, 300).struck(30, kill(), expiry);
        let blocked = [
            queue.named("blocked-queue"),
            crossing.named("blocked-near-and-far"),
            long.named("blocked-for-long"),
            death,
        ];
        all.extend(blocked.map(|it| it.waiting(of_lease(1_100))));
    }
    if client.offers(Offer::Cancel) {
        all.extend([
            queue.named("cancelled-waits").cancelled(range(of_lease(20), of_lease(60))),
            rush.named("cancelled-turns").cancelled(millis(20, 80)),
        ]);
    }
    if client.offers(Offer::Status) {
        let lost = new("status-after-a-loss", 500, 300).waiting(of_lease(200) + expiry).struck(
            10,
            cut(TargetSpec::Holder),
            expiry,
        );
        all.extend(
            [short.named("status-calls"), new("late-status-calls", 400, 450), lost]
                .map(|it| it.doing(STATUS_CALLS)),
        );
    }
    if client.offers(Offer::Owners) {
        let mut apart = long.clone();
        apart.work.locks.push(SIMILAR_NAME.to_owned());
        let together = [
            ("owners-queue", 2, queue),
            ("owners-close-calls", 1, races),
            ("owners-many-turns", 1, rush),
            ("owners-long-holds", 2, apart),
        ];
        all.extend(together.map(|(name, clients, it)| Routine { name, clients, owners: 4 - clients, ..it }));
    }
    if renewal.is_some() {
        all.extend([
            new("extensions", 260, 600).extending(renewal),
            new("late-extensions", 300, 500).extending(Some(140)),
        ]);
    }
    if client.can_enter() {
        all.extend(
            [new("second-acquires", 70, 300), new("long-second-acquires", 300, 700).extending(renewal)]
                .map(|it| it.doing("nested")),
        );
    }
    all
}
