//! Finds the machines that a fault hits at the moment at which it fires, and the sides of a partition.

use crate::topology::find_process;
use crate::world::WorldState;
use fencepost_model::{
    Direction, Fault, Impairment, PartitionShape, ProcessId, ProcessRole, Split, Struck, Target,
};

impl WorldState {
    pub(super) fn process_named(&self, name: &str) -> ProcessId {
        find_process(&self.roster, name).unwrap_or_else(|| {
            panic!("case {}: the plan names `{name}`, which is no process or owner", self.plan.case)
        })
    }

    /// The processes that the fault would hit now. `None` if one of its targets does not exist yet.
    pub(super) fn struck_by(&self, what: &Fault, origin: Option<ProcessId>) -> Option<Struck> {
        let who = self.resolve(what.target()?, origin)?;
        let (split, impairment) = match what {
            Fault::Partition { split, direction: Direction::Both, .. } => (split, Impairment::Cut),
            Fault::Partition { split, .. } | Fault::Flap { split, .. } => (split, Impairment::PartlyCut),
            Fault::Delay { .. }
            | Fault::Stall { .. }
            | Fault::DiskError { .. }
            | Fault::RefuseWrites { .. }
            | Fault::Failover { pause_writes: Some(_), .. }
            | Fault::Loss { .. }
            | Fault::Reorder { .. }
            | Fault::Hang { background: true, .. } => return Some(Struck::new(who, None, Impairment::Slow)),
            _ => return Some(Struck::new(who, None, Impairment::None)),
        };
        let (near, far) = match split {
            Split::Isolate => return Some(Struck::new(who, None, impairment)),
            Split::Between(peer) => between(who, self.resolve(peer, origin)?),
            Split::Shaped(shape) => self.sides(who, *shape),
        };
        let cuts_a_link = near.iter().any(|one| far.iter().any(|other| one != other));
        Some(if cuts_a_link { Struck::new(near, Some(far), impairment) } else { Struck::default() })
    }

    /// The processes of a target, in ascending order.
    fn resolve(&self, target: &Target, origin: Option<ProcessId>) -> Option<Vec<ProcessId>> {
        let mut processes = Vec::new();
        for member in target.members() {
            match member {
                Target::Named(name) => processes.push(self.process_named(name)),
                Target::Holder => processes.push(self.observer.tenures.holder()?.process),
                Target::Leader => processes.push(self.leader()?),
                Target::Follower(number) => {
                    let (leader, index) = (self.leader()?, number.checked_sub(1)? as usize);
                    processes.push(self.data_servers().filter(|server| *server != leader).nth(index)?);
                }
                Target::ThatServer => processes.push(origin?),
                Target::Clients => processes.extend(self.with_role(ProcessRole::Client)),
                Target::Group(_) => processes.extend(self.resolve(member, origin)?),
                Target::Lacking(_) => return None,
            }
        }
        processes.sort_unstable();
        processes.dedup();
        Some(processes)
    }

    /// `None` before the first election. A fault then waits until somebody holds the lock, which implies a leader.
    fn leader(&self) -> Option<ProcessId> {
        let has_replicas = || self.plan.machines.iter().any(|machine| machine.role == "replica");
        self.observer.leader.or_else(|| self.data_servers().next().filter(|_| has_replicas()))
    }

    fn data_servers(&self) -> impl Iterator<Item = ProcessId> {
        self.plan.data_servers().map(|index| ProcessId(index as u32))
    }

    fn with_role(&self, role: ProcessRole) -> Vec<ProcessId> {
        let all = (0..).map(ProcessId).zip(&self.roster.processes);
        all.filter(|(_, entry)| entry.role == role).map(|(process, _)| process).collect()
    }

    /// Divides servers and clients. Half of the clients join the target, unless it has a client already.
    fn sides(&self, mut near: Vec<ProcessId>, shape: PartitionShape) -> (Vec<ProcessId>, Vec<ProcessId>) {
        let clients = self.with_role(ProcessRole::Client);
        if near.iter().all(|process| clients.binary_search(process).is_err()) {
            near.extend(clients.iter().take((clients.len() / 2).max(1)));
            near.sort_unstable();
        }
        let is_far = |process: &ProcessId| near.binary_search(process).is_err();
        let bridge = self.data_servers().filter(is_far).last().filter(|_| shape == PartitionShape::Bridge);
        let all = self.with_role(ProcessRole::Server).into_iter().chain(clients);
        let far = all.filter(is_far).filter(|process| Some(*process) != bridge).collect();
        (near, far)
    }
}

/// The sides of a partition with `from`. Machines that both sides name stay with `who`. If that leaves nobody, as in
/// "servers from servers", each of `from` is alone.
fn between(who: Vec<ProcessId>, from: Vec<ProcessId>) -> (Vec<ProcessId>, Vec<ProcessId>) {
    let others: Vec<ProcessId> = from.iter().copied().filter(|it| who.binary_search(it).is_err()).collect();
    (who, if others.is_empty() { from } else { others })
}
