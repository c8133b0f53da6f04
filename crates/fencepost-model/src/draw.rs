//! Random draws. Each is a pure function of the run's key and of what the value is used for.
//!
//! So a draw does not depend on earlier ones. Removing a fault or a client from a plan leaves all
//! other draws unchanged, which is what makes shrinking plans and placing faults possible.

use serde::{Deserialize, Serialize};

/// The version of the algorithm in [`DrawKey::draw`]. A stored plan names the version it was made
/// with.
pub const GENERATOR: u32 = 1;

/// The 128-bit key of a run. All its random values follow from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct DrawKey(pub u64, pub u64);

/// The purpose of a random value. Values drawn for different purposes are independent, even within one
/// operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum DrawPurpose {
    /// The time that a message travels.
    Latency = 1,
    /// A random number requested by simulated code, such as a lock's unguessable value.
    Random = 2,
    Hold = 3,
    /// An owner's idle time between a release and its next acquire.
    Think = 4,
    /// Whether a process that resumes handles its messages or its due timers first.
    WakeOrder = 5,
    /// A value in the plan, such as a machine's clock rate or the time of a fault.
    Plan = 6,
    Loss = 9,
    Duplicate = 10,
    /// The additional delay of a datagram.
    Reorder = 11,
    Sync = 12,
    /// How much unsynced data survives a power cut.
    Torn = 13,
}

/// The consumer of a random value: an owner's operation, a process, or a part of the plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Origin {
    Op {
        /// A hash of the owner's name.
        owner: u32,
        /// Counts the restarts of the owner's process.
        incarnation: u16,
        /// The operation's number, from 1; 0 between operations.
        op: u32,
        /// Distinguishes draws of one operation, such as those for the request and for its answer.
        kind: u8,
    },
    /// A process outside any operation, such as a server's timer or its messages to a peer.
    Process {
        /// A hash of the process's name.
        process: u32,
        /// Counts the restarts of the process.
        incarnation: u16,
        /// A hash of the peer's name; 0 if there is none.
        peer: u32,
        /// Distinguishes the different uses of random values within one process.
        kind: u8,
    },
    /// A part of the plan, by the hash of its name.
    Plan(u64),
}

/// Identifies one random draw of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Cause {
    pub purpose: DrawPurpose,
    pub origin: Origin,
    /// A counter that tells apart several random draws with the same purpose and origin.
    pub n: u32,
}

impl Origin {
    /// Packs the origin into two 64-bit words for hashing. Different origins never give the same pair.
    #[inline]
    const fn words(self) -> (u64, u64) {
        match self {
            Origin::Op { owner, incarnation, op, kind } => {
                ((owner as u64) << 32 | op as u64, (incarnation as u64) << 8 | kind as u64)
            }
            Origin::Process { process, incarnation, peer, kind } => {
                ((process as u64) << 32 | peer as u64, 1 << 24 | (incarnation as u64) << 8 | kind as u64)
            }
            Origin::Plan(name) => (name, 2 << 24),
        }
    }
}

impl DrawKey {
    /// The key for `seed` of a scenario. `family` is a hash of the scenario's name.
    pub fn new(family: u64, seed: u64) -> DrawKey {
        DrawKey(
            fold(family ^ 0x4528_21e6_38d0_1377, 0xbe54_66cf_34e9_0c6c),
            fold(seed ^ 0xc0ac_29b7_c97c_50dd, family | 1),
        )
    }

    /// Returns 64 random bits, always the same for one key and cause.
    ///
    /// Two rounds of multiplying and folding: about 2.6 ns, and no state.
    #[inline]
    pub fn draw(self, cause: Cause) -> u64 {
        let (place, kind) = cause.origin.words();
        let which = (cause.n as u64) << 32 | kind | (cause.purpose as u64) << 26;
        let first = fold(place ^ self.0, which ^ 0xa409_3822_299f_31d0);
        fold(first ^ self.1, which ^ 0x082e_fa98_ec4e_6c89 ^ self.0.rotate_left(32))
    }

    /// Returns a random number below `bound`. Panics if `bound` is zero.
    pub fn below(self, cause: Cause, bound: u64) -> u64 {
        assert!(bound > 0, "the bound must be positive");
        ((u128::from(self.draw(cause)) * u128::from(bound)) >> 64) as u64
    }
}

/// Multiplies two words and folds the 128-bit product. Both words are mixed in again, so that a
/// zero does not erase the other one.
#[inline]
const fn fold(left: u64, right: u64) -> u64 {
    let product = (left ^ 0x9e37_79b9_7f4a_7c15) as u128 * (right ^ 0xd1b5_4a32_d192_ed03) as u128;
    let mixed = (product as u64) ^ ((product >> 64) as u64);
    let word = mixed ^ left.rotate_left(23) ^ right.rotate_left(41);
    (word ^ (word >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cause(op: u32, n: u32) -> Cause {
        Cause {
            purpose: DrawPurpose::Latency,
            origin: Origin::Op { owner: 1, incarnation: 0, op, kind: 2 },
            n,
        }
    }

    /// Pins the generator's output, because stored plans depend on it. If it changes, increment `GENERATOR`.
    #[test]
    fn vectors_of_generator_1() {
        let key = DrawKey::new(7, 42);
        let drawn: Vec<u64> = (0..3).map(|n| key.draw(cause(1, n))).collect();
        assert_eq!(GENERATOR, 1);
        assert_eq!(drawn, VECTORS, "{drawn:#x?}");
    }
    const VECTORS: [u64; 3] = [0x048e_4239_6aee_cabc, 0x0309_7015_6ae0_ecb1, 0x2935_5b27_d9c6_7340];

    #[test]
    fn neighbouring_causes_are_independent() {
        // Avalanche test: changing one input field by one should flip each output bit about half of the time.
        let key = DrawKey::new(1, 1);
        let mut flips = [0u32; 64];
        let rounds = 4096;
        for i in 0..rounds {
            let moved = key.draw(cause(i, 0)) ^ key.draw(cause(i, 1));
            let moved_op = key.draw(cause(i, 0)) ^ key.draw(cause(i + 1, 0));
            for (bit, count) in flips.iter_mut().enumerate() {
                *count += u32::from(moved >> bit & 1 == 1) + u32::from(moved_op >> bit & 1 == 1);
            }
        }
        for (bit, count) in flips.iter().enumerate() {
            assert!(count.abs_diff(rounds) < rounds / 8, "bit {bit} flips {count} of {}", 2 * rounds);
        }
    }

    #[test]
    fn draws_fill_their_range_evenly() {
        let key = DrawKey::new(3, 9);
        let mut buckets = [0u32; 16];
        for i in 0..16_000 {
            buckets[key.below(cause(i / 100, i % 100), 16) as usize] += 1;
        }
        let chi_squared: u32 = buckets.iter().map(|count| count.abs_diff(1000).pow(2) / 1000).sum();
        assert!(chi_squared < 38, "chi squared {chi_squared} with 15 degrees of freedom");
    }

    #[test]
    fn seeds_and_families_give_different_keys() {
        let keys: std::collections::BTreeSet<_> = (0..100)
            .flat_map(|f| (0..100).map(move |s| (DrawKey::new(f, s).0, DrawKey::new(f, s).1)))
            .collect();
        assert_eq!(keys.len(), 10_000);
    }
}
