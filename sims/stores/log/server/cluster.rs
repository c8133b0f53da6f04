//! Changes the members and the leader of a cluster by its protocol. As in etcd, a change counts once it is applied.

use super::LogServer;
use crate::stores::log::membership::{Membership, OperatorStep, id_of};
use crate::stores::log::record::{Recovered, StoredEntry};
use crate::stores::log::{Proposal, StateMachine, to_bytes};
use fencepost_model::{LogChange, Plan};
use fencepost_sim::{ServerContext, StartKind};
use raft::eraftpb::Message;

/// One server's view of its cluster.
pub(in crate::stores::log) struct Cluster {
    /// This server's Raft id.
    pub id: u64,
    /// The members as of the last applied entry.
    pub membership: Membership,
    /// The members with which the run began.
    pub first: Membership,
    /// The members that this server assumes if its disk is empty.
    pub configured: Membership,
    /// All requests of the operator so far.
    pub steps: Vec<OperatorStep>,
    /// The term and the number of the last step that this server has proposed.
    proposed: Option<(u64, usize)>,
    /// Whether the members have changed since the last snapshot.
    pub has_changed: bool,
    pub has_to_hand_over: bool,
    /// The last term in which this server has asked another to take over; 0 if there is none.
    pub handed_over_in: u64,
    /// Whether a fault of the plan can take the log back.
    pub may_go_back: bool,
}

impl Cluster {
    pub fn new(plan: &Plan, servers: usize, place: usize) -> Cluster {
        let first = Membership::at_first(plan, servers);
        Cluster {
            id: id_of(place, 0),
            membership: first.clone(),
            configured: first.clone(),
            first,
            steps: Vec::new(),
            proposed: None,
            has_changed: false,
            has_to_hand_over: false,
            handed_over_in: 0,
            may_go_back: plan.faults.iter().any(|fault| fault.what.facts().exceeds.is_some()),
        }
    }

    pub fn has_me(&self) -> bool {
        self.membership.voters.contains(&self.id)
    }

    pub fn has_requests(&self) -> bool {
        self.has_to_hand_over || self.membership.steps_done < self.steps.len()
    }

    /// Drops what does not outlive the process.
    pub fn forget(&mut self) {
        self.proposed = None;
        self.has_changed = false;
        self.has_to_hand_over = false;
    }
}

impl<M: StateMachine> LogServer<M> {
    /// Lets a leader take the operator's next step. If it is to be removed, it leaves that to its successor.
    pub(super) fn serve_operator(&mut self, world: &mut ServerContext<'_>) {
        let (term, number) = (self.raft_node().term(), self.cluster.membership.steps_done);
        let step = self.cluster.steps.get(number).copied();
        let has_to_leave = step == Some(OperatorStep::Remove { place: self.place })
            && self.cluster.membership.voters.len() > 1;
        if std::mem::take(&mut self.cluster.has_to_hand_over) || has_to_leave {
            if self.raft_node().hand_over() {
                self.cluster.handed_over_in = term;
                self.report_members(world);
            }
            return;
        }
        if self.cluster.proposed == Some((term, number)) {
            return;
        }
        if self.raft_node().propose(to_bytes(&Proposal::<M::Command>::Operator(number))).is_some() {
            self.cluster.proposed = Some((term, number));
            if self.protocol_defects.removes_at_once && matches!(step, Some(OperatorStep::Remove { .. })) {
                self.apply_step(world, number);
            }
        }
    }

    pub(in crate::stores::log) fn apply_step(&mut self, world: &mut ServerContext<'_>, number: usize) {
        // A server that came back empty may be configured with the result of this step.
        if number != self.cluster.membership.steps_done {
            return;
        }
        let step = self.cluster.steps[number];
        self.cluster.membership.apply(step);
        if step == OperatorStep::DeleteLocks {
            return self.machine.delete_locks(self.applied);
        }
        let voters = self.cluster.membership.voters.clone();
        self.raft_node().set_voters(&voters);
        self.cluster.has_changed = true;
        self.report_members(world);
    }

    fn report_members(&self, world: &mut ServerContext<'_>) {
        world.report_log_change(LogChange::Reconfigured { members: self.cluster.membership.voters.len() });
    }

    /// Returns the voters with which Raft starts. It may be at most one change behind its log, but a power cut can
    /// lose the commit index. So this raises the index: a step was committed if another one follows it.
    pub(super) fn recover_members(&self, world: &mut ServerContext<'_>, found: &mut Recovered) -> Vec<u64> {
        let Cluster { id, membership, first, steps, .. } = &self.cluster;
        if membership.voters.len() < self.members.len() {
            self.report_members(world);
        }
        if !steps.is_empty() {
            let is_step = |entry: &&StoredEntry| {
                matches!(postcard::from_bytes(&entry.data), Ok(Proposal::<M::Command>::Operator(_)))
            };
            let last_but_one = found.entries.iter().rev().filter(is_step).nth(1);
            found.state.commit = found.state.commit.max(last_but_one.map_or(0, |entry| entry.index));
        }
        let is_joining = *id != id_of(self.place, 0) && found.snapshot.index == 0;
        if self.protocol_defects.joiner_counts_itself && is_joining {
            return vec![*id];
        }
        if self.protocol_defects.forgets_members { first.voters.clone() } else { membership.voters.clone() }
    }

    /// Whether a message is for the server that has this address now. One for a newer id shows that the cluster has
    /// added that member, so the operator starts it here, with an empty disk.
    pub(super) fn is_for_me(&mut self, world: &mut ServerContext<'_>, message: &Message) -> bool {
        if message.to > self.cluster.id {
            self.leading.step_down(world, None, false);
            self.forget();
            world.disk().erase();
            world.report_log_change(LogChange::Damaged);
            world.report_file(|| "started as a new member, with an empty disk".to_owned());
            self.cluster.id = message.to;
            self.cluster.configured = self.cluster.first.clone();
            self.load(world, StartKind::Again);
        }
        message.to == self.cluster.id
    }
}
