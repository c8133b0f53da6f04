//! Finds what a request does whether it is refused or not, such as counting itself or writing to an audit log.

use super::History;
use super::baseline::Baseline;
use super::effects::Effect;
use super::locks::LockChange;
use super::pairs::closest;
use crate::record::Attempt;
use fencepost_findings::facts::ItemKind;

/// The writes that an attempt still makes after it has left out its work, as the indices of their events. It makes the
/// same writes when it works. The list is empty if the attempt has not declined its work, or has met a failure.
pub fn of(run: &History<'_>, attempt: usize, baseline: &Baseline<'_>) -> Vec<usize> {
    let is_hit = run.strike().is_some_and(|it| it.attempt == attempt && it.fault.is_failure());
    if is_hit || !has_declined(run, attempt, baseline) && !works_as_if_refused(run, attempt, baseline) {
        return Vec::new();
    }
    let (paths, done) = (baseline.paths(run.attempts[attempt].copy), Vec::from_iter(run.effects_of(attempt)));
    if paths.iter().any(|path| path.len() > done.len() && are_alike(&path[..done.len()], &done)) {
        return Vec::new();
    }
    let pairs = closest(&paths, &done);
    let later =
        pairs.into_iter().skip_while(|(usual, own)| own.is_some_and(|it| it.statements == usual.statements));
    let is_write =
        |it: &Effect| it.items.iter().all(|it| matches!(it.kind, ItemKind::Table | ItemKind::Keys));
    let same = later.filter_map(|(usual, own)| own.filter(|it| it.statements.is_subset(&usual.statements)));
    same.filter(|it| is_write(it)).map(|it| it.index).collect()
}

/// Whether an attempt has told its client that it has not done the work: by its ending, or by an answer that no attempt
/// gives for the whole work. One that never got its lock has declined too.
fn has_declined(run: &History<'_>, index: usize, baseline: &Baseline<'_>) -> bool {
    let attempt = &run.attempts[index];
    let is_locked_out = run.locks_of(index).any(|it| it.change == LockChange::Refused)
        && !run.locks_of(index).any(|it| it.is_grant() && it.is_proper());
    let is_like = |usual: &Attempt| (usual.ending(), usual.form()) == (attempt.ending(), attempt.form());
    // A body may also differ in data that it quotes, so it counts only if a usual attempt with less work has it.
    let most = baseline.paths(attempt.copy).iter().map(Vec::len).max().unwrap_or(0);
    let usual = || baseline.attempts_of(attempt.copy);
    let mut alike =
        usual().filter(|it| is_like(it.2)).map(|(run, index, _)| run.effects_of(index).count()).peekable();
    let is_other = alike.peek().is_some() && alike.all(|count| count < most)
        || usual().all(|it| it.2.ending() != attempt.ending());
    !attempt.is_success() || is_locked_out || attempt.form().is_some() && is_other
}

/// Whether an attempt has had the same effects as one that is refused without overlap.
pub fn works_as_if_refused(run: &History<'_>, attempt: usize, baseline: &Baseline<'_>) -> bool {
    let done = Vec::from_iter(run.effects_of(attempt));
    let mut refused = baseline.attempts_of(run.attempts[attempt].copy).filter(|it| !it.2.is_success());
    refused.any(|(usual, index, _)| are_alike(&Vec::from_iter(usual.effects_of(index)), &done))
}

fn are_alike(one: &[&Effect], other: &[&Effect]) -> bool {
    one.iter().map(|it| &it.statements).eq(other.iter().map(|it| &it.statements))
}
