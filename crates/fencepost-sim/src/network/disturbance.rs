//! The faults of the network that are in force: partitions, slow links and unreliable datagrams.

use crate::machine::process_on;
use fencepost_model::{Direction, DrawPurpose, Impairment, MachineId, ProcessId, Span, Struck};
use std::sync::Arc;

const MILLION: u64 = 1_000_000;

/// The fault number of the partitions that stand for machines without power.
const NO_POWER: u32 = u32::MAX;

/// A partition: no message gets through between the machines.
pub(crate) struct Partition {
    pub fault: u32,
    pub sides: Arc<Struck>,
    pub direction: Direction,
}

impl Partition {
    /// Models a machine without power as a partition, because nothing sent to it arrives.
    pub fn without_power(who: MachineId) -> Partition {
        let sides = Arc::new(Struck::new(vec![process_on(who)], None, Impairment::Cut));
        Partition { fault: NO_POWER, sides, direction: Direction::To }
    }
}

pub(crate) struct LinkDelay {
    pub fault: u32,
    pub who: Arc<Struck>,
    pub direction: Direction,
    pub by: Span,
}

/// A fault that affects the datagrams of a machine.
pub(crate) struct DatagramFault {
    pub fault: u32,
    pub who: Arc<Struck>,
    pub direction: Direction,
    pub what: DatagramEffect,
}

#[derive(Clone, Copy)]
pub(crate) enum DatagramEffect {
    /// Drops this many datagrams per million.
    Lose(u32),
    /// Duplicates this many datagrams per million.
    Duplicate(u32),
    /// Delays each datagram by a random time up to this limit.
    Reorder(Span),
}

#[derive(Default)]
pub(crate) struct Disturbances {
    pub partitions: Vec<Partition>,
    pub delays: Vec<LinkDelay>,
    pub datagrams: Vec<DatagramFault>,
}

/// The combined effect of all faults on one datagram.
#[derive(Clone, Copy, Default)]
pub(crate) struct DatagramOutcome {
    pub delay: Span,
    pub is_lost: bool,
    pub is_duplicated: bool,
}

fn concerns(direction: Direction, who: &Struck, source: ProcessId, target: ProcessId) -> bool {
    (direction != Direction::To && who.hits(source)) || (direction != Direction::From && who.hits(target))
}

impl Disturbances {
    pub fn clear(&mut self) {
        let Disturbances { partitions, delays, datagrams } = self;
        partitions.clear();
        delays.clear();
        datagrams.clear();
    }

    /// Whether a partition or a delay is active. The other network faults here affect only datagrams.
    #[inline]
    pub fn affect_streams(&self) -> bool {
        !(self.partitions.is_empty() && self.delays.is_empty())
    }

    #[inline]
    pub fn blocks(&self, source: ProcessId, target: ProcessId) -> bool {
        !self.partitions.is_empty() && self.is_partitioned(source, target)
    }

    #[cold]
    fn is_partitioned(&self, source: ProcessId, target: ProcessId) -> bool {
        self.partitions.iter().any(|Partition { sides, direction, .. }| {
            (*direction != Direction::To && sides.faces(source, target))
                || (*direction != Direction::From && sides.faces(target, source))
        })
    }

    pub fn delay(&self, source: ProcessId, target: ProcessId) -> Span {
        let concerned = self.delays.iter().filter(|it| concerns(it.direction, &it.who, source, target));
        concerned.fold(Span::ZERO, |sum, delay| sum + delay.by)
    }

    /// Combines the effects of these faults on a datagram. `draw` returns its random values.
    pub fn outcome_of_datagram(
        &self,
        source: ProcessId,
        target: ProcessId,
        draw: impl Fn(DrawPurpose) -> u64,
    ) -> DatagramOutcome {
        let happens =
            |purpose, rate: u32| (u128::from(draw(purpose)) * u128::from(MILLION)) >> 64 < u128::from(rate);
        let mut outcome = DatagramOutcome {
            delay: self.delay(source, target),
            is_lost: self.blocks(source, target),
            is_duplicated: false,
        };
        for fault in self.datagrams.iter().filter(|it| concerns(it.direction, &it.who, source, target)) {
            match fault.what {
                DatagramEffect::Lose(rate) => outcome.is_lost |= happens(DrawPurpose::Loss, rate),
                DatagramEffect::Duplicate(rate) => {
                    outcome.is_duplicated |= happens(DrawPurpose::Duplicate, rate)
                }
                DatagramEffect::Reorder(by) => outcome.delay += reorder_delay(by, draw(DrawPurpose::Reorder)),
            }
        }
        outcome
    }

    /// Ends a fault.
    pub fn remove(&mut self, fault: u32) {
        self.partitions.retain(|it| it.fault != fault);
        self.delays.retain(|it| it.fault != fault);
        self.datagrams.retain(|it| it.fault != fault);
    }

    /// Removes the partition that isolated a machine while it had no power.
    pub fn restore_power(&mut self, machine: MachineId) {
        self.partitions.retain(|it| it.fault != NO_POWER || !it.sides.hits(process_on(machine)));
    }
}

/// Scales the random number `rank` to a delay between zero and `by`.
fn reorder_delay(by: Span, rank: u64) -> Span {
    Span(((u128::from(by.0) * u128::from(rank)) >> 64) as u64)
}
