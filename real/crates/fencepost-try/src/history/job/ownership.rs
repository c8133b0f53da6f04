//! Tells the user's tables and keys from those of the queue.
//!
//! The queue's data are those that a copy also uses when it has no work, and those that it writes in one statement
//! with them. A stored function that it calls without work stands for the tables that the function writes.

use super::marks::{is_addition, is_change, written};
use crate::history::expiring;
use crate::history::items::changed_item;
use crate::record::{Condition, RunEvent, RunRecord, Step};
use fencepost_wire::{Statement, StatementKind, Verb, shape};
use std::collections::{BTreeMap, BTreeSet};

/// The tables, and the keys without an expiry, that a run has changed.
pub fn lasting(run: &RunRecord) -> BTreeSet<String> {
    run.changes.iter().filter(|change| !change.expires).map(|change| changed_item(change).name).collect()
}

/// The tables and keys that a run has changed.
pub fn changed(run: &RunRecord) -> BTreeSet<String> {
    &lasting(run) | &expiring::left(&run.events, |_| true)
}

/// The data that a job has changed and the queue does not use. `busy` are the events up to the job's end, `idle`
/// those long after it, and `fresh` those of a copy that started then.
pub fn of_job(run: &RunRecord, [busy, idle, fresh]: [&[RunEvent]; 3]) -> BTreeSet<String> {
    let waited_for = run.watch.waiting.iter().flat_map(|statement| &statement.objects);
    let mut queue: BTreeSet<String> = waited_for.flat_map(|name| [name.clone(), shape(name)]).collect();
    queue.extend(steps(idle).chain(steps(fresh).filter(|step| is_housekeeping(step))).flat_map(named));
    // A commit reports all writes of its transaction, also those of the job's own statements.
    let is_commit = |step: &Step| step.statement.kind == StatementKind::Commit && step.keys.is_empty();
    let stated: BTreeSet<String> =
        steps(busy).filter(|step| !is_commit(step) && !step.is_function_call()).flat_map(written).collect();
    loop {
        let joined = steps(busy).filter(|step| match &step.statement.objects[..] {
            calls @ [_, ..] if is_commit(step) => calls.iter().all(|call| queue.contains(call)),
            _ => named(step).any(|name| queue.contains(&name)),
        });
        let is_kin = |name: &String| queue.iter().any(|other| first_word(other) == first_word(name));
        let more: Vec<String> = joined
            .flat_map(|step| written(step).map(move |name| (step, name)))
            .filter(|(step, name)| match step.keys.is_empty() {
                true => !is_commit(step) || !stated.contains(name),
                false => is_kin(name),
            })
            .map(|(_, name)| name)
            .filter(|name| !queue.contains(name))
            .collect();
        if more.is_empty() {
            break;
        }
        queue.extend(more);
    }
    let changed = changed(run);
    steps(busy).flat_map(written).filter(|name| changed.contains(name) && !queue.contains(name)).collect()
}

/// The data to which the ticks of a scheduler add, and which nothing updates or removes.
pub fn growing(run: &RunRecord) -> BTreeSet<String> {
    let (additions, others): (Vec<_>, Vec<_>) = steps(&run.events).partition(|step| is_addition(step));
    let reworked: BTreeSet<String> =
        others.into_iter().filter(|it| it.statement.verb != Verb::Expire).flat_map(written).collect();
    let changed = changed(run);
    additions
        .into_iter()
        .flat_map(written)
        .filter(|it| changed.contains(it) && !reworked.contains(it))
        .collect()
}

/// Whether these events take a lock in Redis, change lasting data, and then give the lock back.
pub fn works_under_a_lock(run: &RunRecord, events: &[RunEvent]) -> bool {
    let (changed, mut held) = (lasting(run), BTreeMap::new());
    for step in steps(events) {
        if written(step).any(|name| changed.contains(&name)) {
            held.values_mut().for_each(|has_worked| *has_worked = true);
        }
        for key in step.keys.iter().filter(|key| key.is_written) {
            match (&key.before, &key.after) {
                (None, Some(_)) if key.condition != Condition::None => _ = held.insert(&key.name, false),
                (_, None) if held.remove(&key.name) == Some(true) => return true,
                _ => {}
            }
        }
    }
    false
}

fn steps(events: &[RunEvent]) -> impl Iterator<Item = &Step> {
    events.iter().filter_map(RunEvent::step)
}

/// The tables, keys and stored functions that a step names or writes.
fn named(step: &Step) -> impl Iterator<Item = String> {
    let objects = step.statement.objects.iter().flat_map(|name| [name.clone(), shape(name)]);
    objects.chain(written(step)).chain(step.is_function_call().then(|| step.statement.name.clone()))
}

/// Whether a step of a fresh copy looks for work or registers the copy. Programs also read the user's tables at
/// their start, or create them if they are missing.
fn is_housekeeping(step: &Step) -> bool {
    let Statement { kind, verb, defines, .. } = step.statement;
    let is_seed = step.keys.is_empty() && matches!(verb, Verb::Add | Verb::Upsert);
    !defines && (is_change(step) || kind != StatementKind::Read && !is_seed)
}

/// The prefix that the keys of one library share.
fn first_word(key: &str) -> Option<&str> {
    key.split(|letter: char| !letter.is_alphanumeric()).find(|word| !word.is_empty())
}
