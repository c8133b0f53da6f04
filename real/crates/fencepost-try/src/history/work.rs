//! Measures how much of its usual work each attempt has done.

use super::History;
use super::baseline::Baseline;
use super::effects::Effect;
use super::locks::LockChange;
use super::routine;
use crate::record::Attempt;
use std::collections::BTreeSet;

/// The work of one attempt. One that was refused or fenced off has done less than its whole work, and one that began
/// again has done more.
#[derive(Clone, Debug)]
pub struct Progress<'a> {
    /// The effects of each try. No try is empty.
    pub tries: Vec<Vec<&'a Effect>>,
    /// The effects on a path that the copy never takes without overlap, as when it logs a refusal.
    pub strays: Vec<&'a Effect>,
    /// The effects after a refusal that the copy also has when it works, such as the count of its requests.
    pub routine: Vec<&'a Effect>,
    /// The fewest and the most effects of the copy in a usual run.
    pub fewest: usize,
    pub most: usize,
    /// Whether the attempt says that its work is done, and no lock has sent it away.
    pub claims_its_work: bool,
    /// Whether it has also sent each write of its work. If one of them has changed nothing, that is its own affair.
    pub has_sent_all: bool,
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
        let indices = routine::of(run, attempt, baseline);
        let routine = Vec::from_iter(run.effects_of(attempt).filter(|it| indices.contains(&it.index)));
        for effect in run.effects_of(attempt) {
            let current: &mut Vec<&Effect> = tries.last_mut().expect("there is a first try");
            let may_stray = !run.attempts[attempt].is_success()
                || paths.iter().flatten().all(|usual| usual.items.is_disjoint(&effect.items));
            match (is_path(&[current.as_slice(), &[effect]].concat()), is_path(&[effect])) {
                (false, true) => tries.push(vec![effect]),
                (false, false) if may_stray => strays.push(effect),
                _ => current.push(effect),
            }
        }
        tries.retain(|effects| !effects.is_empty());
        let lengths = || paths.iter().map(Vec::len);
        let (fewest, most) = (lengths().min().unwrap_or(0), lengths().max().unwrap_or(0));
        let claims_its_work = claims_its_work(run, attempt, baseline);
        let sent: BTreeSet<&String> = run.steps(attempt).map(|(_, step)| &step.statement.name).collect();
        let is_sent =
            |path: &Vec<&Effect>| path.iter().flat_map(|it| &it.statements).all(|name| sent.contains(name));
        let has_sent_all =
            claims_its_work && most > 0 && paths.iter().any(|path| path.len() == most && is_sent(path));
        Progress { tries, strays, routine, fewest, most, claims_its_work, has_sent_all }
    }

    /// The same progress, with the routine effects as strays.
    pub fn without_routine(&self) -> Progress<'a> {
        let is_routine = |effect: &&Effect| self.routine.iter().any(|it| it.index == effect.index);
        let mut rest = self.clone();
        rest.strays.extend(self.tries.iter().flatten().copied().filter(is_routine));
        rest.tries.iter_mut().for_each(|effects| effects.retain(|it| !is_routine(it)));
        rest.tries.retain(|effects| !effects.is_empty());
        rest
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

/// An exit code claims nothing if another copy does the same work, because the attempt may have left it to that one.
fn claims_its_work(run: &History<'_>, index: usize, baseline: &Baseline<'_>) -> bool {
    let attempt = &run.attempts[index];
    let statements = |copy| -> BTreeSet<&String> {
        baseline.paths(copy).into_iter().flatten().flat_map(|effect| &effect.statements).collect()
    };
    let is_usual = |(usual, index, it): (&History<'_>, usize, &Attempt)| {
        (it.ending(), it.form()) == (attempt.ending(), attempt.form())
            && usual.effects_of(index).next().is_some()
    };
    let mut others = run.attempts.iter().filter(|other| other.copy != attempt.copy);
    attempt.is_success()
        && run.locks_of(index).all(|it| it.change != LockChange::Refused)
        && run
            .strike()
            .is_none_or(|it| it.attempt != index && !it.fault.affects_server() || !it.fault.is_failure())
        && baseline.attempts_of(attempt.copy).any(is_usual)
        && (attempt.form().is_some()
            || others.all(|it| !statements(attempt.copy).is_subset(&statements(it.copy))))
}
