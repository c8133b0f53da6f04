//! The digest of the events of a run. Unlike [`Digest`](fencepost_model::Digest), on which random
//! values depend, it may change from one version to the next. So it can be cheap.

use fencepost_model::Event;
use std::hash::{Hash, Hasher};

/// A 64-bit digest of a sequence of words; their order matters. A word costs one multiplication,
/// whose upper and lower halves are combined.
#[derive(Clone, Copy)]
pub(crate) struct EventDigest(u64);

impl Default for EventDigest {
    fn default() -> EventDigest {
        EventDigest(0x243f_6a88_85a3_08d3)
    }
}

impl EventDigest {
    /// Returns the digest with this event added. Taking `self` by value keeps it in a register.
    #[inline(never)]
    pub fn with(mut self, event: &Event) -> EventDigest {
        self.fold(event.at.0);
        event.kind.hash(&mut self);
        self
    }

    #[inline]
    pub fn fold(&mut self, word: u64) {
        let product = u128::from(self.0 ^ word) * 0x9e37_79b9_7f4a_7c15;
        self.0 = (product as u64) ^ ((product >> 64) as u64);
    }
}

impl Hasher for EventDigest {
    fn finish(&self) -> u64 {
        self.0
    }

    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks::<8>();
        words.iter().for_each(|word| self.fold(u64::from_le_bytes(*word)));
        let last = rest.iter().fold(0, |word, byte| word << 8 | u64::from(*byte));
        self.fold(last | (rest.len() as u64) << 56);
    }

    #[inline]
    fn write_u8(&mut self, value: u8) {
        self.fold(u64::from(value));
    }

    #[inline]
    fn write_u16(&mut self, value: u16) {
        self.fold(u64::from(value));
    }

    #[inline]
    fn write_u32(&mut self, value: u32) {
        self.fold(u64::from(value));
    }

    #[inline]
    fn write_u64(&mut self, value: u64) {
        self.fold(value);
    }

    #[inline]
    fn write_usize(&mut self, value: usize) {
        self.fold(value as u64);
    }

    // The default methods for signed integers forward to the unsigned ones above.
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn of(value: impl Hash) -> u64 {
        let mut digest = EventDigest::default();
        value.hash(&mut digest);
        digest.finish()
    }

    #[test]
    fn order_and_length_matter() {
        assert_ne!(of((1, 2)), of((2, 1)));
        assert_ne!(of(0), of((0, 0)));
        assert_ne!(of("ab"), of("ba"));
        assert_ne!(of(("a", "bc")), of(("ab", "c")));
        assert_ne!(of("orders"), of("orders\0"));
    }

    /// Events mostly consist of small numbers in adjacent fields, so these must give distinct digests.
    #[test]
    fn small_numbers_do_not_collide() {
        let all = (0..40_u32).flat_map(|a| (0..40_u64).flat_map(move |b| (0..40_u8).map(move |c| (a, b, c))));
        assert_eq!(all.map(of).collect::<BTreeSet<_>>().len(), 64_000);
    }
}
