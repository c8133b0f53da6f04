//! Measures how much of its usual work each attempt has done.

use super::History;
use super::baseline::Baseline;
use super::effects::Effect;

/// The work of one attempt. One that was refused or fenced off has done less than its whole work, and one that began
/// again has done more.
#[derive(Debug)]
pub struct Progress<'a> {
    /// The effects of each try. No try is empty.
    pub tries: Vec<Vec<&'a Effect>>,
    /// The effects on a path that the copy never takes without overlap, as when it logs a refusal.
    pub strays: Vec<&'a Effect>,
    /// The fewest and the most effects of the copy in a usual run.
    pub fewest: usize,
    pub most: usize,
}

impl<'a> Progress<'a> {
    pub fn of(run: &'a History<'_>, attempt: usize, baseline: &Baseline<'_>) -> Progress<'a> {
        let paths = baseline.paths(run.attempts[attempt].copy);
        let is_path = |effects: &[&Effect]| {
            let is_prefix =
                |path: &Vec<&Effect>| path.iter().zip(effects).all(|(a, b)| a.statements == b.statements);
            paths.iter().any(|path| path.len() >= effects.len() && is_prefix(path))
        };
        let (mut tries, mut strays) = (vec![Vec::new()], Vec::new());
        for effect in run.effects_of(attempt) {
            let current: &mut Vec<&Effect> = tries.last_mut().expect("there is a first try");
            let may_stray = !run.attempts[attempt].is_success()
                || !effect.overwrites
                || paths.iter().flatten().all(|usual| usual.items.is_disjoint(&effect.items));
            match (is_path(&[current.as_slice(), &[effect]].concat()), is_path(&[effect])) {
                (false, true) => tries.push(vec![effect]),
                (false, false) if may_stray => strays.push(effect),
                _ => current.push(effect),
            }
        }
        tries.retain(|effects| !effects.is_empty());
        let lengths = || paths.iter().map(Vec::len);
        Progress { tries, strays, fewest: lengths().min().unwrap_or(0), most: lengths().max().unwrap_or(0) }
    }

    /// The number of effects in the last try.
    pub fn done(&self) -> usize {
        self.tries.last().map_or(0, Vec::len)
    }

    /// Whether the attempt has done less than its copy does in any usual run.
    pub fn is_short(&self) -> bool {
        self.done() < self.fewest
    }
}
