//! Chooses the sixth of the slow tests that a run includes. The gate and `--long` both use it.

use super::partition::Partition;
use crate::process;
use std::fmt;
use std::path::Path;
use std::process::Command;

pub const COUNT: u8 = 6;
const SECONDS_PER_DAY: u64 = 86_400;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sixth {
    /// It counts from 1.
    number: u8,
    source: Source,
}

/// The origin of a sixth's number.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Source {
    CommandLine,
    /// The first digits of the commit's hash.
    Commit(String),
    Date,
}

impl Sixth {
    pub fn named(number: u8) -> Sixth {
        assert!((1..=COUNT).contains(&number), "there is no sixth {number}");
        Sixth { number, source: Source::CommandLine }
    }

    /// The sixth of the commit that is checked out. Without git, the date chooses, so that the sixths still take turns.
    pub fn of_checkout(root: &Path) -> Sixth {
        let mut git = Command::new("git");
        git.args(["rev-parse", "HEAD"]).current_dir(root);
        let hash = process::output_of(&mut git).unwrap_or_default();
        Sixth::of_commit(&hash).unwrap_or_else(|| Sixth::of_day(days_since_1970()))
    }

    /// `None` if the text is no hash.
    fn of_commit(hash: &str) -> Option<Sixth> {
        let digits = hash.get(..8)?;
        let value = u64::from_str_radix(digits, 16).ok()?;
        Some(Sixth { number: number_of(value), source: Source::Commit(digits.to_owned()) })
    }

    fn of_day(day: u64) -> Sixth {
        Sixth { number: number_of(day), source: Source::Date }
    }

    pub fn number(&self) -> u8 {
        self.number
    }

    /// Deals out the items that take turns. The order of the items stays the same.
    fn divide<T>(&self, items: Vec<T>, takes_turns: impl Fn(&T) -> bool) -> Division<T> {
        let partition = Partition::new(self.number.into(), COUNT.into());
        let positions = Vec::from_iter((0..items.len()).filter(|position| takes_turns(&items[*position])));
        let share = partition.share(positions);
        let mut division = Division { chosen: Vec::new(), left_out: Vec::new() };
        for (position, item) in items.into_iter().enumerate() {
            if share.contains(&position) || !takes_turns(&item) {
                division.chosen.push(item);
            } else {
                division.left_out.push(item);
            }
        }
        division
    }
}

/// The items that a run includes, and those that belong to other sixths.
pub struct Division<T> {
    pub chosen: Vec<T>,
    pub left_out: Vec<T>,
}

impl<T> Division<T> {
    /// Without a sixth, all items are chosen.
    pub fn of(items: Vec<T>, sixth: Option<&Sixth>, takes_turns: impl Fn(&T) -> bool) -> Division<T> {
        match sixth {
            Some(sixth) => sixth.divide(items, takes_turns),
            None => Division { chosen: items, left_out: Vec::new() },
        }
    }
}

impl fmt::Display for Sixth {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "sixth {}", self.number)?;
        match &self.source {
            Source::CommandLine => Ok(()),
            Source::Commit(digits) => write!(formatter, " (chosen by commit {digits})"),
            Source::Date => write!(formatter, " (chosen by the date, because git names no commit)"),
        }
    }
}

fn number_of(value: u64) -> u8 {
    (value % u64::from(COUNT)) as u8 + 1
}

#[expect(clippy::disallowed_types, reason = "the sixth is printed, and can be given")]
fn days_since_1970() -> u64 {
    let now = std::time::SystemTime::UNIX_EPOCH.elapsed().expect("the clock is set");
    now.as_secs() / SECONDS_PER_DAY
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_chooses_the_sixth() {
        let numbers = (0..7).map(|last| Sixth::of_commit(&format!("0000000{last}ffff")).unwrap().number);
        assert_eq!(Vec::from_iter(numbers), [1, 2, 3, 4, 5, 6, 1]);
        let sixth = Sixth::of_commit("0000000b5a").unwrap();
        assert_eq!(sixth.to_string(), "sixth 6 (chosen by commit 0000000b)");
    }

    #[test]
    fn without_a_commit_the_date_chooses() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(Sixth::of_checkout(&folder.path().join("missing")).source, Source::Date);
        assert_eq!(Sixth::of_commit("not a hash"), None);
        assert_eq!(Vec::from_iter((6..12).map(|day| Sixth::of_day(day).number)), [1, 2, 3, 4, 5, 6]);
    }

    #[test]
    fn only_items_that_take_turns_are_left_out() {
        let division = Sixth::named(2).divide(Vec::from_iter(0..16), |item| item % 2 == 1);
        assert_eq!(division.chosen, [0, 2, 3, 4, 6, 8, 10, 12, 14, 15]);
        assert_eq!(division.left_out, [1, 5, 7, 9, 11, 13]);
    }
}
