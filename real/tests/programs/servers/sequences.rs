//! Helpers for generating random command sequences.

use fencepost_model::{Cause, DrawKey, DrawPurpose, Origin};

/// The number of command sequences to test on one server: `usual`, unless `FENCEPOST_SEQUENCES` is set.
pub fn sequence_count(usual: u64) -> u64 {
    let wanted = std::env::var("FENCEPOST_SEQUENCES");
    wanted.map_or(usual, |count| count.parse().expect("FENCEPOST_SEQUENCES is a number"))
}

/// Random choices that depend only on a seed.
pub struct Choices {
    key: DrawKey,
    drawn: u32,
}

impl Choices {
    pub fn new(seed: u64) -> Choices {
        Choices { key: DrawKey::new(0, seed), drawn: 0 }
    }

    pub fn below(&mut self, end: u64) -> u64 {
        self.drawn += 1;
        let origin = Origin::Op { owner: 0, incarnation: 0, op: 0, kind: 0 };
        self.key.draw(Cause { purpose: DrawPurpose::Random, origin, n: self.drawn }) % end
    }

    pub fn one_of<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.below(all.len() as u64) as usize].clone()
    }
}

/// Splits `0..count` into batches of command sequences. Each batch runs on one server.
pub fn batches(count: u64) -> impl Iterator<Item = std::ops::Range<u64>> {
    const BATCH_SIZE: u64 = 250;
    (0..count).step_by(BATCH_SIZE as usize).map(move |first| first..count.min(first + BATCH_SIZE))
}
