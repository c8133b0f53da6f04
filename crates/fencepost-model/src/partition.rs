//! Splits a sweep into parts for several machines.

use crate::Digest;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::hash::Hasher;
use std::str::FromStr;

/// The largest number of parts.
const MAX_PARTS: u64 = 10_000;

/// One part of a sweep. Adding or removing a scenario moves no other run to another part.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Partition {
    /// The number of this part, from 1 to `of`.
    pub part: u64,
    pub of: u64,
}

impl Partition {
    /// Whether this part of a split sweep must run this seed. `row` is a hash of the scenario and the
    /// variant.
    #[doc(hidden)]
    pub fn takes(self, mut row: Digest, seed: u64) -> bool {
        row.write(b"partition");
        row.fold(seed);
        // Mix the hash once more. A similar hash selects the runs that are repeated to check determinism, and
        // without this step all of those could land in the same part.
        row.fold(0);
        row.value() % self.of == self.part - 1
    }

    /// Whether the item with this name is assigned to this part. Each name belongs to exactly one part.
    pub fn contains(self, name: &str) -> bool {
        let mut digest = Digest::default();
        digest.write(name.as_bytes());
        self.takes(digest, 0)
    }
}

impl fmt::Display for Partition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.part, self.of)
    }
}

impl FromStr for Partition {
    type Err = String;

    /// Parses `2/5`. The error tells the user what to write instead.
    fn from_str(text: &str) -> Result<Partition, String> {
        let wrong = || format!("write which part of how many, such as `2/5`, of at most {MAX_PARTS}");
        let (part, of) = text.split_once('/').ok_or_else(wrong)?;
        let (part, of) = (part.parse().map_err(|_| wrong())?, of.parse().map_err(|_| wrong())?);
        if (1..=of).contains(&part) && of <= MAX_PARTS { Ok(Partition { part, of }) } else { Err(wrong()) }
    }
}

impl Serialize for Partition {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Partition {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Partition, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

/// Hashes the names of a scenario and a variant. The hash and the seed determine which part of a split sweep
/// a run belongs to, and whether it is run twice to check determinism.
pub fn row_digest(scenario: &str, variant: &str) -> Digest {
    let mut name = Digest::default();
    name.write(scenario.as_bytes());
    name.write(variant.as_bytes());
    name
}

/// One run out of this many is repeated, to check that it gives the same digest.
const REPEAT_ONE_IN: u64 = 100;

/// Whether this seed is run twice, to check determinism. `row` is the digest of scenario and variant.
pub fn is_sample(mut row: Digest, seed: u64) -> bool {
    row.fold(seed);
    row.value().is_multiple_of(REPEAT_ONE_IN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_is_parsed_from_part_and_total() {
        assert_eq!("2/5".parse(), Ok(Partition { part: 2, of: 5 }));
        assert_eq!("1/1".parse(), Ok(Partition { part: 1, of: 1 }));
        for wrong in ["", "2", "0/5", "6/5", "1/0", "a/b", "1/2/3", "-1/2", "1/10001"] {
            assert!(wrong.parse::<Partition>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn every_run_is_in_exactly_one_part_and_parts_are_about_alike() {
        let parts = |seed| {
            (1..=3).filter(move |part| Partition { part: *part, of: 3 }.takes(Digest::default(), seed))
        };
        let mut sizes = [0; 4];
        for seed in 0..3_000 {
            let parts: Vec<u64> = parts(seed).collect();
            assert_eq!(parts.len(), 1, "seed {seed}");
            sizes[parts[0] as usize] += 1;
        }
        assert!(sizes[1..].iter().all(|size| (900..1_100).contains(size)), "{sizes:?}");
    }

    #[test]
    fn each_part_repeats_its_share_of_runs() {
        let (row, mut repeats) = (row_digest("scenario", "variant"), [0; 8]);
        for seed in (0..80_000).filter(|seed| is_sample(row, *seed)) {
            let part = (1..=8).find(|part| Partition { part: *part, of: 8 }.takes(row, seed));
            repeats[part.expect("every run belongs to a part") as usize - 1] += 1;
        }
        assert!(repeats.iter().all(|count| (60..140).contains(count)), "{repeats:?}");
    }
}
