//! The random choices of one world. They use whole numbers only, so that every machine draws the same.

use fencepost_model::{Cause, Distribution, DrawKey, DrawPurpose, Origin, Span};
use std::cell::Cell;

pub(crate) struct Dice {
    key: DrawKey,
    thrown: Cell<u32>,
}

impl Dice {
    pub fn new(world: u64) -> Dice {
        Dice { key: DrawKey::new(0, world), thrown: Cell::new(0) }
    }

    /// Draws uniformly, with both ends included.
    pub fn between(&self, low: u64, high: u64) -> u64 {
        let n = self.thrown.replace(self.thrown.get() + 1);
        low + self.key.below(Cause { purpose: DrawPurpose::Plan, origin: Origin::Plan(0), n }, high - low + 1)
    }

    pub fn one_in(&self, times: u64) -> bool {
        self.between(1, times) == 1
    }

    pub fn pick<T: Clone>(&self, all: &[T]) -> T {
        all[self.between(1, all.len() as u64) as usize - 1].clone()
    }

    /// Draws log-uniformly: each doubling between the two positive ends is about equally likely.
    pub fn spread(&self, low: u64, high: u64) -> u64 {
        loop {
            let octave = low << self.between(0, (high / low).ilog2().into());
            let drawn = self.between(octave, 2 * octave - 1);
            if drawn <= high {
                return drawn;
            }
        }
    }

    /// Draws from `low` to `high` percent of a time, log-uniformly.
    pub fn percent_of(&self, time: Span, low: u64, high: u64) -> Span {
        percent(time, self.spread(low, high))
    }

    /// Draws a range of times that ends at `most`.
    pub fn up_to(&self, most: Span) -> Distribution {
        range(percent(most, self.pick(&[1, 30, 60, 90])).min(most), most)
    }
}

pub(super) fn range(min: Span, max: Span) -> Distribution {
    if min == max { Distribution::constant(min) } else { Distribution::uniform(min, max) }
}

/// A share of a time, cut to three digits. It is at least a microsecond.
pub(super) fn percent(time: Span, percent: u64) -> Span {
    let micros = (time.millionths(percent * 10_000).0 / 1_000).max(1);
    Span::from_micros(micros - micros % 10_u64.pow(micros.ilog10().saturating_sub(2)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_doubling_is_equally_likely() {
        let (dice, mut counts) = (Dice::new(7), [0; 4]);
        (0..4_000).for_each(|_| counts[(dice.spread(10, 159) / 10).ilog2() as usize] += 1);
        assert!(counts.iter().all(|count| (900..1_100).contains(count)), "{counts:?}");
    }
}
