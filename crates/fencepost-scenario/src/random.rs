//! Names random draws and turns them into choices, so that an edit of a file changes as few of them as possible.

use fencepost_model::{Cause, Digest, DrawPurpose, Origin};
use std::hash::Hasher;

/// Builds the key that identifies a random draw. `name` says what the value is for, such as
/// `["machine", "c1", "ppm"]`, and `n` distinguishes repeated draws with the same name.
pub(crate) fn cause(name: &[&str], n: u32) -> Cause {
    let mut digest = Digest::default();
    name.iter().for_each(|part| {
        digest.write(part.as_bytes());
        digest.write_u8(b'/');
    });
    Cause { purpose: DrawPurpose::Plan, origin: Origin::Plan(digest.value()), n }
}

/// Maps the random number `rank` to a number below `count`. Uses jump consistent hashing (Lamping and
/// Veach, 2014), so that changing `count` by one changes as few results as possible.
pub(crate) fn choose_index(count: u32, rank: u64) -> u32 {
    let (mut state, mut chosen, mut next) = (rank, 0, 0u64);
    while next < u64::from(count) {
        chosen = next;
        state = state.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(1);
        next = ((chosen + 1) << 31) / ((state >> 33) + 1);
    }
    chosen as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adding_a_choice_moves_few_draws_and_only_to_the_new_choice() {
        let ranks: Vec<u64> = (1..=10_000u64).map(|i| i.wrapping_mul(0x9e37_79b9_7f4a_7c15)).collect();
        let moved: Vec<_> =
            ranks.iter().filter(|rank| choose_index(5, **rank) != choose_index(6, **rank)).collect();
        assert!(moved.iter().all(|rank| choose_index(6, **rank) == 5));
        assert!((1_400..1_900).contains(&moved.len()), "{} of 10000 moved", moved.len());
        assert_eq!(choose_index(1, 7), 0);
    }
}
