//! The random choices of one attack.

use fencepost_model::{Cause, DrawKey, DrawPurpose, Origin};

pub(super) struct Dice {
    key: DrawKey,
    rolls: u32,
}

impl Dice {
    pub fn new(seed: u64) -> Dice {
        Dice { key: DrawKey::new(0, seed), rolls: 0 }
    }

    /// A number from `least` to `most`. Each is as likely as any other.
    pub fn between(&mut self, least: u64, most: u64) -> u64 {
        assert!(least <= most, "the range {least} to {most} is empty");
        self.rolls = self.rolls.wrapping_add(1);
        let cause = Cause { purpose: DrawPurpose::Plan, origin: Origin::Plan(0), n: self.rolls };
        least + self.key.below(cause, (most - least).saturating_add(1))
    }

    /// A number up to `most`. Each order of magnitude from `fine` upwards is as likely as any other.
    pub fn any_scale(&mut self, fine: u64, most: u64) -> u64 {
        let orders = (most / fine.max(1)).max(1).ilog2();
        let halvings = self.between(0, orders.into());
        self.between(0, most >> halvings)
    }

    pub fn one_in(&mut self, cases: u64) -> bool {
        self.between(1, cases) == 1
    }

    /// `None` if there is nothing to choose from.
    pub fn pick<T>(&mut self, all: impl IntoIterator<Item = T>) -> Option<T> {
        let mut all = Vec::from_iter(all);
        let last = all.len().checked_sub(1)?;
        Some(all.swap_remove(self.between(0, last as u64) as usize))
    }
}
