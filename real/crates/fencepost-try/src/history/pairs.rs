//! Pairs the effects of an attempt with those of its usual work.

use super::effects::Effect;

/// A usual effect, and the effect of an attempt that stands for it; `None` if it is missing.
pub type Pair<'a> = (&'a Effect, Option<&'a Effect>);

/// Pairs each effect of a usual path with one of these that has its statements, or some of them. One whose statements
/// are new, as after a rollback to a savepoint, is paired by its items.
pub fn paired<'a>(path: &[&'a Effect], done: &[&'a Effect]) -> Vec<Pair<'a>> {
    let mut left = done.to_vec();
    let pair = |usual: &&'a Effect| {
        let is_new = |own: &Effect| path.iter().all(|it| !own.statements.is_subset(&it.statements));
        let own = left.iter().position(|own| {
            own.statements.is_subset(&usual.statements) || is_new(own) && own.items.is_subset(&usual.items)
        });
        (*usual, own.map(|index| left.remove(index)))
    };
    path.iter().map(pair).collect()
}

/// The pairs with the longest of those paths that have most of these effects; empty if there is no path.
pub fn closest<'a>(paths: &[Vec<&'a Effect>], done: &[&'a Effect]) -> Vec<Pair<'a>> {
    let likeness = |path: &Vec<Pair<'_>>| (path.iter().filter(|it| it.1.is_some()).count(), path.len());
    paths.iter().map(|path| paired(path, done)).max_by_key(likeness).unwrap_or_default()
}
