//! Tests that the checkers agree with the oracle, and that every deliberate flaw in a checker is
//! found.

use super::compare::{VerdictCounts, checker_verdict, compare, is_wrong, oracle_verdict};
use super::generate::{FAMILIES, history};
use fencepost_history::judge::flaw::{Flaw, FlawChoice, Mutant};

/// Finds the first random history that exposes the planted checker bug `F`, trying `limit` histories of each
/// kind.
fn caught<F: FlawChoice>(limit: u64) -> Option<(&'static str, u64)> {
    (0..limit).find_map(|number| {
        FAMILIES.iter().find_map(|family| {
            let events = history(family, number);
            is_wrong(family, checker_verdict::<F>(family, &events), oracle_verdict(family, &events))
                .then_some((family.name, number))
        })
    })
}

#[test]
fn checkers_agree_with_a_complete_search() {
    for family in FAMILIES {
        let VerdictCounts { legal, .. } = compare(family, 1_500);
        assert!((300..1_470).contains(&legal), "{}: {legal} of 1500 are legal: too one-sided", family.name);
    }
}

#[test]
fn every_mutant_is_caught() {
    let mut escaped = Vec::new();
    macro_rules! hunt {
        ($($n:literal)*) => {$(
            if caught::<Mutant<$n>>(20_000).is_none() {
                escaped.push(Flaw::ALL[$n]);
            }
        )*};
    }
    hunt!(0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24);
    assert_eq!(Flaw::ALL.len(), 25, "hunt the new one, too");
    assert_eq!(escaped, []);
}
