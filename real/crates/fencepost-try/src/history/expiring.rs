//! Reads the keys with an expiry from the steps that wrote them, because a run may outlast such keys.

use super::History;
use super::items::changed_item;
use crate::record::{Condition, KeyUse, KeyValue, RunEvent, Step};
use crate::schedule::Schedule;
use fencepost_wire::{Change, Row, Verb, shape};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The column that marks the last value of a key which has expired.
pub const EXPIRED: &str = "(expired)";

/// A key from its creation to its end.
pub struct Life<'a> {
    server: usize,
    key: &'a KeyUse,
    /// The value of the last write.
    value: &'a KeyValue,
    /// The number of writes that have added to the key.
    pub additions: usize,
    /// Whether the key was created only if it was missing, as a lock is.
    pub is_claim: bool,
}

/// The keys that these events have written and not removed. A key that is created again replaces its earlier life,
/// unless something was added to that one: a counter has counted, even if it has expired since.
fn lives(events: &[RunEvent]) -> Vec<Life<'_>> {
    let (mut ended, mut current) = (Vec::new(), BTreeMap::<_, Life<'_>>::new());
    for step @ Step { server, keys, .. } in events.iter().filter_map(RunEvent::step) {
        for key in keys.iter().filter(|key| key.is_written) {
            let server = server.unwrap_or(0);
            let id = (server, key.database, &key.name);
            let mut earlier = current.remove(&id);
            ended.extend(earlier.take_if(|_| key.before.is_none()).filter(|it| it.additions > 0));
            let Some(value) = &key.after else { continue };
            let additions =
                earlier.as_ref().map_or(0, |it| it.additions) + usize::from(step.statement.verb == Verb::Add);
            let is_claim = earlier.map_or(key.condition == Condition::IfMissing, |it| it.is_claim);
            current.insert(id, Life { server, key, value, additions, is_claim });
        }
    }
    ended.into_iter().chain(current.into_values()).collect()
}

/// The shapes of the keys that these events leave to expire, and whose lives pass a test.
pub fn left(events: &[RunEvent], is_wanted: impl Fn(&Life<'_>) -> bool) -> BTreeSet<String> {
    let wanted = lives(events).into_iter().filter(|it| it.value.expires.is_some() && is_wanted(it));
    wanted.map(|it| shape(&it.key.name)).collect()
}

/// The changes of a run, in which the keys with these shapes have not expired.
pub fn outlived(events: &[RunEvent], changes: &[Change], shapes: &BTreeSet<String>) -> Vec<Change> {
    let is_chosen = |change: &Change| change.is_key && shapes.contains(&changed_item(change).name);
    let kept = lives(events).into_iter().map(|it| it.change()).filter(is_chosen);
    changes.iter().filter(|it| !is_chosen(it)).cloned().chain(kept).collect()
}

/// The last value of each key that has expired during a run, once for each time. It is empty for workers, whose keys
/// [`outlived`] keeps.
pub fn ended(run: &History<'_>) -> Vec<Change> {
    let (mut ended, mut current) = (Vec::new(), BTreeMap::new());
    for (_, step) in run.all_steps().filter(|_| !matches!(run.run.schedule, Schedule::Watched(_))) {
        for key in &step.keys {
            let server = step.server.unwrap_or(0);
            let id = (server, key.database, &key.name);
            let earlier = current.remove(&id);
            let is_new = earlier.as_ref().map_or(key.before.is_none(), |(_, is_new)| *is_new);
            ended.extend(earlier.filter(|_| key.before.is_none()).map(|(life, _)| life));
            let life = |value| Life { server, key, value, additions: 0, is_claim: false };
            current.extend(key.after.as_ref().map(|value| (id, (life(value), is_new))));
        }
    }
    // A key that is as it was before the run has no change.
    let is_gone = |(life, is_new): &(Life<'_>, bool)| {
        let mut own = run.changes.iter().filter(|it| it.is_key && it.object == life.key.name);
        let database = life.key.database.to_string();
        // The first logs have no database.
        own.find(|it| it.server == life.server && (it.database == database || it.database.is_empty()))
            .map_or(*is_new, |it| it.added.is_empty())
    };
    ended.extend(current.into_values().filter(is_gone).map(|(life, _)| life));
    let expiring = ended.into_iter().filter(|life| life.value.expires.is_some());
    let marked = |life: Life<'_>| {
        let mut change = Change { expires: true, ..life.change() };
        change.added[0].insert(EXPIRED.to_owned(), true.into());
        change
    };
    expiring.map(marked).collect()
}

impl Life<'_> {
    fn change(&self) -> Change {
        let text = &self.value.text;
        // The fields of a hash are columns of their own, so that a time stamp does not mask all of them.
        let value = if text.contains(' ') && serde_json::from_str::<Value>(text).is_err() {
            Map::from_iter((1..).zip(text.split(' ')).map(|(at, word)| (format!("{at}"), word.into()))).into()
        } else {
            text.as_str().into()
        };
        let mut row = Row::from([("value".to_owned(), value)]);
        row.extend(self.value.expires.is_none().then(|| ("(expires)".to_owned(), false.into())));
        // A record has only the beginning of a long value.
        row.extend(text.ends_with('…').then(|| ("(additions)".to_owned(), self.additions.into())));
        Change {
            object: self.key.name.clone(),
            server: self.server,
            database: self.key.database.to_string(),
            is_key: true,
            added: vec![row],
            ..Change::default()
        }
    }
}
