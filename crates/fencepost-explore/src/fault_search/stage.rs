//! Chooses the clients and the length of a short run. Every time comes from the lock, the work and the faults.

use super::attempt::Speed;
use super::faults::duration;
use super::moments::exchange;
use crate::search::{SearchTarget, names_any_client};
use fencepost_model::{Distribution, Placement, Plan, Span, UseCase};
use std::collections::BTreeSet;

/// The number of owners in a crowd, beside those that a fault names or the lock admits at once.
const CROWD: usize = 10;

pub(super) struct Stage {
    /// A run of the scenario as it is, without its faults.
    pub written: Plan,
    /// The time until the servers can grant the lock.
    pub start: Span,
    /// The time until a silent holder has lost the lock.
    pub takeover: Span,
    /// The time beyond which faults are cut short.
    pub horizon: Span,
    /// The number of owners that the lock admits at once.
    permits: usize,
}

impl Stage {
    pub fn of(target: &SearchTarget<'_>) -> Stage {
        let (written, variant) = (target.fault_free_plan(0), &target.variant);
        let stated = (variant.descriptor.bounds)(&variant.settings).map(|bounds| bounds.dead_holder);
        let takeover = stated.unwrap_or_default().max(target.lease() + Span(target.lease().0 / 4));
        Stage {
            start: written.length,
            takeover,
            horizon: written.length.max((takeover + written.workload.hold.max()).saturating_mul(4)),
            permits: variant.features().permits.unwrap_or(1),
            written,
        }
    }

    /// Leaves the holders of this many tenures and one rival, who all wait until they get the lock. In production a new
    /// client may ask at any moment, so no result may rest on a rival that has given up.
    pub fn duel(&self, plan: &mut Plan, tenures: u32) {
        // When a scheduler asks, and how long, is what is being tested.
        if plan.workload.use_case() == Some(UseCase::Scheduler) {
            return self.crowd(plan, tenures);
        }
        let turns = self.permits + tenures as usize;
        let owners = keep_owners(plan, turns, 1);
        // A stream retransmits at doubling intervals, so a fault can hold up a message for twice its length.
        plan.length = self.length(plan, tenures + 1) + self.faults_last(plan);
        let work = &mut plan.workload;
        work.per_owner = Some((turns.div_ceil(owners) as u32).min(work.per_owner.unwrap_or(u32::MAX)));
        work.patience = work.patience.max(plan.length);
        work.locks.truncate(work.takes);
    }

    /// Keeps the scenario's clients, who ask as it says until a silent holder has lost the lock.
    pub fn crowd(&self, plan: &mut Plan, tenures: u32) {
        self.thin_out(plan);
        plan.length = self.length(plan, tenures);
    }

    pub fn thin_out(&self, plan: &mut Plan) {
        keep_owners(plan, self.permits + CROWD - 1, 2);
    }

    /// The run of a duel with clients that ask as the scenario says.
    pub fn as_written(&self, duel: &Plan) -> Plan {
        let mut plan = duel.clone();
        let (work, written) = (&mut plan.workload, &self.written.workload);
        (work.per_owner, work.patience) = (written.per_owner, written.patience);
        plan
    }

    /// Whether all messages are at the end of a long tail. Such a network is a fault of its own, which a lock may wait out.
    pub fn is_at_tail(&self, plan: &Plan) -> bool {
        let written = &self.written.network.latency;
        plan.network.latency == Speed::Slowest.of(written) && *written != Speed::Uneven.of(written)
    }

    /// The number of the scenario's owners, up to those of a crowd.
    pub fn owners(&self) -> u64 {
        self.written.clients.iter().map(|client| client.owners.len()).sum::<usize>().min(CROWD) as u64
    }

    /// Whether the scenario's patience can end while all others take their turns of this length.
    pub fn may_give_up(&self, turn: Span) -> bool {
        turn.saturating_mul(self.owners() - 1) > self.written.workload.patience
    }

    fn length(&self, plan: &Plan, tenures: u32) -> Span {
        let work = &plan.workload;
        let tenure = (work.hold.max() + exchange(plan)).saturating_mul(work.takes as u64) + work.think.max();
        let length =
            self.start + tenure.saturating_mul(tenures.into()) + self.faults_last(plan) + self.takeover;
        Span::from_millis(length.min(Span::LONGEST).as_millis())
    }

    fn faults_last(&self, plan: &Plan) -> Span {
        let ends = plan.faults.iter().map(|fault| match &fault.place {
            Placement::On(trigger) => trigger.after + duration(&fault.what),
            _ => duration(&fault.what),
        });
        ends.max().unwrap_or_default().min(self.horizon)
    }
}

impl Speed {
    pub(super) fn of(self, times: &Distribution) -> Distribution {
        match self {
            Speed::Uneven if times.min() < times.max() => Distribution::uniform(times.min(), times.max()),
            Speed::Drawn | Speed::Uneven => times.clone(),
            Speed::Slowest => Distribution::constant(times.max()),
            Speed::Fastest => Distribution::constant(times.min()),
        }
    }
}

/// Keeps about `wanted` owners, if possible `per_client` in each client, and returns their number. Those that a fault
/// names stay, and so does one client that none names.
pub(super) fn keep_owners(plan: &mut Plan, wanted: usize, per_client: usize) -> usize {
    let named: BTreeSet<String> =
        plan.faults.iter_mut().flat_map(|it| it.names_mut()).map(|it| it.clone()).collect();
    let last_named =
        plan.clients.iter().filter_map(|client| client.owners.iter().rposition(|it| named.contains(it)));
    let needed =
        per_client.max(wanted.div_ceil(plan.clients.len())).max(last_named.max().map_or(0, |it| it + 1));
    plan.clients.iter_mut().for_each(|client| client.owners.truncate(needed));
    let each = plan.clients[0].owners.len();
    let others =
        plan.clients.iter().filter(|it| !it.owners.iter().chain([&it.name]).any(|name| named.contains(name)));
    let others: Vec<String> = others.map(|client| client.name.clone()).collect();
    let missing = wanted.div_ceil(each).saturating_sub(plan.clients.len() - others.len());
    remove_clients(plan, others.get(missing.max(1)..).unwrap_or_default());
    plan.clients.len() * each
}

/// Removes these clients from a plan, except those that a fault names.
pub(crate) fn remove_clients(plan: &mut Plan, names: &[String]) {
    let is_named =
        |name: &&String| plan.faults.iter().any(|it| names_any_client(it, std::slice::from_ref(name)));
    let gone: BTreeSet<&String> = names.iter().filter(|name| !is_named(name)).collect();
    plan.clients.retain(|client| !gone.contains(&client.name));
    plan.machines.retain(|machine| !gone.contains(&machine.name));
}
