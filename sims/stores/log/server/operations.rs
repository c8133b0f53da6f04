//! Applies maintenance operations to a replicated log, and handles members that have lost data.

use super::{EXIT, LogServer};
use crate::stores::log::membership::{Membership, OperatorStep, id_of, place_of};
use crate::stores::log::record::StoredSnapshot;
use crate::stores::log::{StateMachine, journal};
use fencepost_model::Fault;
use fencepost_sim::{Operation, ServerContext};
use raft::eraftpb::{Message, MessageType};

impl<M: StateMachine> LogServer<M> {
    /// Each server keeps all requests of the operator, because any of them may lead when the next one is due.
    pub(super) fn undergo(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        let places =
            (0..self.members.len()).filter(|place| operation.targets.contains(&self.members[*place]));
        let new_ids = Vec::from_iter(places.map(|place| id_of(place, operation.number)));
        let add = |id: &u64| OperatorStep::Add { id: *id };
        let remove = |id: &u64| OperatorStep::Remove { place: place_of(*id) };
        let steps = &mut self.cluster.steps;
        match operation.what {
            Fault::AddMember { .. } => steps.extend(new_ids.iter().map(add)),
            Fault::RemoveMember { .. } => steps.extend(new_ids.iter().map(remove)),
            Fault::ReplaceMember { .. } => steps.extend(new_ids.iter().flat_map(|id| [remove(id), add(id)])),
            Fault::DeleteLock { .. } | Fault::Flush { .. } => steps.push(OperatorStep::DeleteLocks),
            _ if !operation.is_target => return false,
            Fault::Failover { .. } if self.raft_node.as_ref().is_some_and(|node| node.leads()) => {
                self.cluster.has_to_hand_over = true
            }
            Fault::Wipe { .. } => self.cluster.configured = self.cluster.membership.clone(),
            Fault::Restore { .. } | Fault::NewCluster { .. } => self.found_cluster(world, operation, new_ids),
            _ => return false,
        }
        true
    }

    /// Prepares the disk for a cluster of these voters. After a restore, all of them have the newest copy of the backup.
    fn found_cluster(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>, voters: Vec<u64>) {
        let copies = operation.backups::<StoredSnapshot>().map(|(_, copy)| copy);
        let newest =
            copies.max_by_key(|copy| copy.index).filter(|_| matches!(operation.what, Fault::Restore { .. }));
        let backup = newest.cloned().unwrap_or_default();
        self.restore(&backup.data);
        self.machine.raise_tokens(operation.token_raise());
        self.cluster.id = id_of(self.place, operation.number);
        self.cluster.membership = Membership { voters, steps_done: self.cluster.steps.len() };
        let index = backup.index.max(1) + operation.token_raise();
        journal::install(world, StoredSnapshot { index, term: 1, data: self.snapshot() });
    }

    /// Whether Raft can take this message. It assumes that no member loses entries, and stops the server otherwise.
    pub(super) fn fits_log(&mut self, world: &mut ServerContext<'_>, message: &Message) -> bool {
        if !world.has_lost_data() {
            return true;
        }
        let last = self.raft_node().last_index();
        match message.get_msg_type() {
            MessageType::MsgHeartbeat if message.commit > last => {
                self.report_gap(world, message);
                false
            }
            MessageType::MsgHeartbeatResponse if message.reject => {
                self.raft_node().refill(message.from);
                false
            }
            MessageType::MsgAppendResponse => message.index <= last,
            _ => true,
        }
    }

    /// Reacts to a heartbeat that counts on entries which this member has lost.
    fn report_gap(&mut self, world: &mut ServerContext<'_>, heartbeat: &Message) {
        if self.machine.refills_empty_members() {
            let msg_type = MessageType::MsgHeartbeatResponse;
            let gap = Message {
                msg_type,
                from: heartbeat.to,
                to: heartbeat.from,
                reject: true,
                ..Message::default()
            };
            self.send(world, vec![gap]);
        } else {
            let now = world.mono();
            world.timer(now, EXIT);
        }
    }
}
