//! The connections of a run that are open or have messages under way, in slots that are reused.

use super::Connection;
use std::hash::{Hash, Hasher};
use std::ops::{Index, IndexMut};

/// The connection number that marks a slot as empty.
const EMPTY: u32 = u32::MAX;

/// Identifies a connection between a client and a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectionId {
    /// How many connections were opened before it in the run.
    pub(crate) number: u32,
    /// Its index in the connection table. The slot is reused after the connection has ended.
    pub(crate) slot: u32,
}

impl ConnectionId {
    /// A placeholder that refers to no connection.
    pub(crate) const NONE: ConnectionId = ConnectionId { number: EMPTY, slot: EMPTY };
}

/// Leaves out the slot, which is a storage detail and must not affect a run's digest.
impl Hash for ConnectionId {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.number.hash(state);
    }
}

#[derive(Default)]
pub(crate) struct Connections {
    slots: Vec<Connection>,
    free: Vec<u32>,
    opened: u32,
}

impl Connections {
    pub fn clear(&mut self) {
        let Connections { slots, free, opened } = self;
        slots.clear();
        free.clear();
        *opened = 0;
    }

    /// Stores a connection under the next number, and returns its slot.
    pub fn add(&mut self, connection: Connection) -> u32 {
        let connection = Connection { number: self.opened, ..connection };
        self.opened += 1;
        match self.free.pop() {
            Some(slot) => {
                self.slots[slot as usize] = connection;
                slot
            }
            None => {
                self.slots.push(connection);
                self.slots.len() as u32 - 1
            }
        }
    }

    pub fn id_of(&self, slot: u32) -> ConnectionId {
        ConnectionId { number: self[slot].number, slot }
    }

    /// `None` if the connection is over.
    #[inline]
    pub fn get(&self, id: ConnectionId) -> Option<&Connection> {
        self.slots.get(id.slot as usize).filter(|connection| connection.number == id.number)
    }

    /// Frees a connection's slot if it is closed and has no messages in flight.
    #[inline]
    pub fn forget_if_over(&mut self, slot: u32) {
        let connection = &mut self.slots[slot as usize];
        if connection.is_over() && connection.number != EMPTY {
            connection.number = EMPTY;
            self.free.push(slot);
        }
    }

    /// All stored connections, in slot order.
    pub fn kept(&self) -> impl Iterator<Item = &Connection> {
        self.slots.iter().filter(|connection| connection.number != EMPTY)
    }

    /// All stored connections, in the order in which they were opened.
    pub fn in_order(&self) -> Vec<ConnectionId> {
        let slots = (0..self.slots.len() as u32).map(|slot| self.id_of(slot));
        let mut kept: Vec<ConnectionId> = slots.filter(|id| id.number != EMPTY).collect();
        kept.sort_unstable();
        kept
    }

    /// Whether every finished connection has had its slot freed.
    pub fn are_tidy(&self) -> bool {
        self.kept().all(|connection| !connection.is_over())
    }
}

/// Looks up a connection by slot. It keeps its slot while it has a message in flight or is in a pool.
impl Index<u32> for Connections {
    type Output = Connection;

    #[inline]
    fn index(&self, slot: u32) -> &Connection {
        &self.slots[slot as usize]
    }
}

impl IndexMut<u32> for Connections {
    #[inline]
    fn index_mut(&mut self, slot: u32) -> &mut Connection {
        &mut self.slots[slot as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::State;
    use fencepost_model::ProcessId;

    fn closed() -> Connection {
        let open = Connection::opening(ProcessId(0), ProcessId(1), 0);
        Connection { state: State::Closed, ..open }
    }

    /// Closed connections reuse one slot, so a client that keeps timing out does not grow the table.
    #[test]
    fn a_thousand_closed_connections_take_one_slot() {
        let mut connections = Connections::default();
        let open = connections.add(Connection::opening(ProcessId(0), ProcessId(1), 0));
        for number in 1..1_000 {
            let slot = connections.add(closed());
            let id = connections.id_of(slot);
            assert_eq!(id.number, number, "numbers are not given twice");
            connections.forget_if_over(slot);
            connections.forget_if_over(slot);
            assert!(connections.get(id).is_none());
        }
        assert_eq!((connections.slots.len(), connections.in_order()), (2, vec![connections.id_of(open)]));
    }

    #[test]
    fn one_with_a_message_under_way_is_kept() {
        let mut connections = Connections::default();
        let slot = connections.add(Connection { under_way: 1, ..closed() });
        connections.forget_if_over(slot);
        assert!(connections.get(connections.id_of(slot)).is_some());
        connections[slot].under_way = 0;
        assert!(!connections.are_tidy());
        connections.forget_if_over(slot);
        assert!(connections.are_tidy());
    }
}
