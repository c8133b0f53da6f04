//! The queue of everything that is scheduled in a run, ordered by time and then by sequence number.

use crate::connection_id::ConnectionId;
use crate::packet::Message;
use fencepost_model::Instant;
use std::collections::BTreeMap;

/// The number of steps that a [`Queue`] keeps in its fast sorted list. Further steps overflow into a tree.
const MAX_NEAR: usize = 32;

#[derive(Hash)]
pub(crate) enum ScheduledStep {
    /// A message reaches its machine.
    Deliver(Message),
    /// A process's earliest timer may be due.
    Wake {
        process: u32,
        /// The generation of the process's timers. The wake-up is ignored if they have since been cleared or
        /// rescheduled.
        epoch: u32,
    },
    Fire(u32),
    Heal(u32),
    /// A flapping partition begins its next turn.
    Flap(u32),
    /// A rolling restart goes on to its next process.
    RestartNext(u32),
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
    /// An idle period ends, unless news has ended it before.
    IdleEnds,
    CalmTail,
    /// The end of the run.
    End,
    /// Checks whether a handshake that a partition held back is still without an answer.
    GiveUpConnect(ConnectionId),
}

/// The scheduled steps. Steps at the same instant keep the order in which they were added.
///
/// Most runs have only a dozen scheduled steps, for which a sorted list is fastest. Further steps overflow
/// into a tree.
#[derive(Default)]
pub(crate) struct Queue {
    /// The earliest steps, with the next one last. Only empty if the whole queue is.
    near: Vec<(Instant, ScheduledStep)>,
    /// The steps that overflowed from `near`, all due after those in it. The key is the time and a
    /// tie-breaker.
    far: BTreeMap<(Instant, i64), ScheduledStep>,
    sequence: i64,
}

impl Queue {
    #[inline(always)]
    pub fn push(&mut self, at: Instant, step: ScheduledStep) {
        if self.near.len() < MAX_NEAR && self.far.is_empty() {
            self.insert_near(at, step);
        } else {
            self.push_with_overflow(at, step);
        }
    }

    #[inline(always)]
    fn insert_near(&mut self, at: Instant, step: ScheduledStep) {
        self.near.reserve(1);
        // SAFETY: there is room for one more entry. The gap at the end moves down past the entries that come first,
        // and is then filled. Nothing in between can panic. A search followed by `Vec::insert` costs twice as much.
        unsafe {
            let first = self.near.as_mut_ptr();
            let mut gap = first.add(self.near.len());
            while gap != first && (*gap.sub(1)).0 <= at {
                gap.copy_from_nonoverlapping(gap.sub(1), 1);
                gap = gap.sub(1);
            }
            gap.write((at, step));
            self.near.set_len(self.near.len() + 1);
        }
    }

    #[cold]
    fn push_with_overflow(&mut self, at: Instant, step: ScheduledStep) {
        self.sequence += 1;
        if self.far.first_key_value().is_some_and(|((first, _), _)| *first <= at) {
            self.far.insert((at, self.sequence), step);
            return;
        }
        self.insert_near(at, step);
        if self.near.len() > MAX_NEAR {
            // Move the list's last step to the tree. A negative tie-breaker keeps it ahead of the tree's
            // steps for the same instant.
            let (at, latest) = self.near.remove(0);
            self.far.insert((at, -self.sequence), latest);
        }
    }

    pub fn clear(&mut self) {
        self.near.clear();
        self.far.clear();
    }

    #[inline]
    pub fn next_at(&self) -> Option<Instant> {
        self.near.last().map(|(at, _)| *at)
    }

    /// The scheduled steps, earliest first.
    pub fn in_order(&self) -> impl Iterator<Item = (Instant, &ScheduledStep)> {
        let near = self.near.iter().rev().map(|(at, step)| (*at, step));
        near.chain(self.far.iter().map(|((at, _), step)| (*at, step)))
    }

    /// Removes and returns the earliest step.
    #[inline]
    pub fn pop(&mut self) -> Option<ScheduledStep> {
        if self.near.len() == 1 {
            self.refill();
        }
        self.near.pop().map(|(_, step)| step)
    }

    #[cold]
    fn refill(&mut self) {
        self.near.extend(
            std::iter::from_fn(|| self.far.pop_first()).take(MAX_NEAR / 2).map(|((at, _), step)| (at, step)),
        );
        self.near.reverse();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compares the queue with a stably sorted list, while the queue grows until it overflows and then drains.
    #[test]
    fn steps_come_by_time_and_then_in_the_order_of_scheduling() {
        let (mut queue, mut expected) = (Queue::default(), Vec::new());
        for number in 0..2_000_u32 {
            let at = Instant(u64::from(number * number % 23 + number / 50));
            queue.push(at, ScheduledStep::Fire(number));
            expected.push((at, number));
            expected.sort_by_key(|(at, _)| *at);
            assert!(queue.in_order().map(|(at, _)| at).eq(expected.iter().map(|(at, _)| *at)));
            let pops = if number % 400 < 250 { number as usize % 2 } else { expected.len().min(2) };
            for (at, first) in expected.drain(..pops) {
                assert_eq!(queue.next_at(), Some(at));
                assert!(matches!(queue.pop(), Some(ScheduledStep::Fire(popped)) if popped == first));
            }
        }
        assert_eq!(queue.next_at(), None);
    }
}
