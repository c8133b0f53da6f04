//! The queue of everything that is scheduled in a run, ordered by time and then by sequence number.

use crate::network::ConnectionId;
use fencepost_model::Instant;
use std::cmp::Ordering;
use std::collections::BinaryHeap;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ScheduledStep {
    /// A message reaches its machine. Holds the message's slot.
    Deliver(u32),
    /// A process's earliest timer may be due.
    Wake {
        process: u32,
        /// The epoch of the process's timers. The entry is ignored if a newer epoch has begun.
        epoch: u32,
    },
    Fire(u32),
    Heal(u32),
    /// A killed process starts again, unless it has already been started.
    Restart {
        process: u32,
        /// The incarnation that was killed.
        incarnation: u16,
    },
    /// A datagram reaches its machine. Holds the datagram's slot.
    Datagram(u32),
    Synced {
        machine: u32,
        number: u32,
    },
    /// Checks whether a stream has been retransmitting for too long.
    GiveUp(ConnectionId),
    CalmTail,
    /// The end of the run.
    End,
}

/// The scheduled steps. Steps at the same instant keep the order in which they were added.
#[derive(Debug, Default)]
pub struct Queue {
    heap: BinaryHeap<Entry>,
    sequence: u64,
    /// Whether the first entry was taken, although it is still in the heap. Most steps schedule
    /// another one, which then replaces it. That is cheaper than removing one entry and adding another.
    is_first_taken: bool,
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    /// The time in the upper half and the sequence number in the lower half, so that one comparison
    /// orders both.
    key: u128,
    step: ScheduledStep,
}

impl Entry {
    fn at(&self) -> Instant {
        Instant((self.key >> 64) as u64)
    }
}

impl Ord for Entry {
    /// The earliest entry is the greatest one, because `BinaryHeap` returns the greatest first.
    fn cmp(&self, other: &Entry) -> Ordering {
        other.key.cmp(&self.key)
    }
}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Entry) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Entry) -> bool {
        self.key == other.key
    }
}

impl Eq for Entry {}

impl Queue {
    #[inline(always)]
    pub fn push(&mut self, at: Instant, step: ScheduledStep) {
        self.sequence += 1;
        let entry = Entry { key: u128::from(at.0) << 64 | u128::from(self.sequence), step };
        if std::mem::take(&mut self.is_first_taken)
            && let Some(mut first) = self.heap.peek_mut()
        {
            *first = entry;
        } else {
            self.heap.push(entry);
        }
    }

    #[inline]
    fn remove_taken(&mut self) {
        if std::mem::take(&mut self.is_first_taken) {
            self.heap.pop();
        }
    }

    /// Empties the queue and resets the sequence numbers for the next run.
    pub(crate) fn clear(&mut self) {
        self.heap.clear();
        (self.sequence, self.is_first_taken) = (0, false);
    }

    pub fn next_at(&mut self) -> Option<Instant> {
        self.remove_taken();
        self.heap.peek().map(Entry::at)
    }

    /// The scheduled steps, earliest first.
    pub fn in_order(&self) -> impl Iterator<Item = (Instant, ScheduledStep)> {
        let mut entries: Vec<Entry> = self.heap.iter().copied().collect();
        entries.sort_unstable_by_key(|entry| entry.key);
        let taken = usize::from(self.is_first_taken);
        entries.into_iter().skip(taken).map(|entry| (entry.at(), entry.step))
    }

    /// Removes and returns the next step. Steps scheduled afterwards must not be earlier than this one.
    pub fn pop(&mut self) -> Option<(Instant, ScheduledStep)> {
        self.remove_taken();
        let first = self.heap.peek()?;
        self.is_first_taken = true;
        Some((first.at(), first.step))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_at_one_instant_keep_their_order() {
        let mut queue = Queue::default();
        queue.push(Instant(5), ScheduledStep::End);
        queue.push(Instant(5), ScheduledStep::Deliver(1));
        queue.push(Instant(3), ScheduledStep::CalmTail);
        let order: Vec<_> = std::iter::from_fn(|| queue.pop()).map(|(_, step)| step).collect();
        assert_eq!(order, [ScheduledStep::CalmTail, ScheduledStep::End, ScheduledStep::Deliver(1)]);
    }

    /// Covers the fast path in which a new entry overwrites the one that was just popped.
    #[test]
    fn a_step_can_schedule_others() {
        let mut queue = Queue::default();
        queue.push(Instant(1), ScheduledStep::Fire(1));
        queue.push(Instant(2), ScheduledStep::Fire(2));
        assert_eq!(queue.pop(), Some((Instant(1), ScheduledStep::Fire(1))));
        assert_eq!(queue.in_order().collect::<Vec<_>>(), [(Instant(2), ScheduledStep::Fire(2))]);
        queue.push(Instant(4), ScheduledStep::Fire(4));
        queue.push(Instant(3), ScheduledStep::Fire(3));
        let order: Vec<_> = std::iter::from_fn(|| queue.pop()).map(|(at, _)| at.0).collect();
        assert_eq!(order, [2, 3, 4]);
        assert_eq!(queue.next_at(), None);
    }
}
