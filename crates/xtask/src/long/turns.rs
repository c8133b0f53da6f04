//! Remembers the order in which sweeps have passed on this machine, so that each gets its turn.

use std::path::PathBuf;
use std::{fs, io};

pub struct Turns {
    file: PathBuf,
    /// The names of the sweeps that have passed, the most recent last.
    passed: Vec<String>,
}

impl Turns {
    /// Without the file, no sweep has had its turn.
    pub fn load(file: PathBuf) -> Turns {
        let passed = fs::read_to_string(&file).unwrap_or_default().lines().map(str::to_owned).collect();
        Turns { file, passed }
    }

    /// Puts the sweep that has waited longest first. Among those that have never passed, the seed chooses the first, so
    /// fresh clones take turns too.
    pub fn sort<T>(&self, sweeps: &mut [T], name: impl Fn(&T) -> &str, seed: u32) {
        let first = seed as usize % sweeps.len().max(1);
        sweeps.rotate_left(first);
        sweeps.sort_by_key(|sweep| self.passed.iter().position(|passed| passed == name(sweep)));
    }

    pub fn record(&mut self, name: &str) -> io::Result<()> {
        self.passed.retain(|passed| passed != name);
        self.passed.push(name.to_owned());
        fs::write(&self.file, self.passed.join("\n"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_sweep_has_its_turn_before_any_has_a_second() {
        let folder = tempfile::tempdir().unwrap();
        let mut order = Vec::new();
        for seed in [7, 7, 1, 4, 9] {
            let (mut turns, mut sweeps) =
                (Turns::load(folder.path().join("turns")), ["a", "b", "c", "d", "e"]);
            turns.sort(&mut sweeps, |name| name, seed);
            for name in &sweeps[..2] {
                turns.record(name).unwrap();
                order.push(*name);
            }
        }
        assert_eq!(order.concat(), "cdeabcdeab");
    }
}
