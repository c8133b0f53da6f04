//! Finds out which servers lead, and in which term.
//!
//! Most servers report only that they begin to lead. So a leader whose successor has been chosen counts as an old
//! leader until it steps down, dies, logs a later term, or gets a message that its successor sent as leader.

use super::bands::{Band, BandKind, OPEN};
use fencepost_model::{Event, EventKind, Instant, LogChange, ProcessId, StoreEvent, TraceEvent, WorldEvent};
use std::collections::{BTreeMap, BTreeSet};

struct Leadership {
    /// The index of its current band.
    band: usize,
    term: Option<u64>,
    /// The latest leader after this one, and the time at which it was chosen.
    successor: Option<(ProcessId, Instant)>,
}

#[derive(Default)]
struct Leaders {
    bands: Vec<Band>,
    current: BTreeMap<ProcessId, Leadership>,
}

pub(super) fn leaders(history: &[Event]) -> Vec<Band> {
    let (mut leaders, primaries) = (Leaders::default(), first_primaries(history));
    primaries.iter().for_each(|node| leaders.begin(0, *node, None, None));
    for (index, event) in history.iter().enumerate() {
        match event.kind {
            // Each of several primaries has its own replicas, so a promotion does not replace the others.
            EventKind::Store(StoreEvent::Promoted { node }) if primaries.len() > 1 => {
                leaders.begin(index, node, None, None);
            }
            EventKind::Store(StoreEvent::Promoted { node })
            | EventKind::Trace(TraceEvent::LeadsAtFirst { process: node }) => {
                leaders.choose(index, event.at, node, None);
            }
            EventKind::Store(StoreEvent::Log { node, change: LogChange::Elected { term } }) => {
                leaders.choose(index, event.at, node, Some(term));
            }
            EventKind::Store(StoreEvent::Log {
                node,
                change:
                    LogChange::Appended { term, .. }
                    | LogChange::Installed { term, .. }
                    | LogChange::Applied { within: term, .. },
            }) if leaders.current.get(&node).is_some_and(|it| it.term.is_some_and(|own| own < term)) => {
                leaders.end(index, node);
            }
            // A primary that was restarted reports no promotion.
            EventKind::Store(StoreEvent::Row { node, primary: true, .. })
                if primaries.contains(&node) && !leaders.current.contains_key(&node) =>
            {
                let other = leaders.current.iter().find(|(_, it)| it.successor.is_none());
                let successor = other.filter(|_| primaries.len() == 1).map(|(other, _)| (*other, event.at));
                leaders.begin(index, node, None, successor);
            }
            EventKind::Store(StoreEvent::Demoted { node })
            | EventKind::World(WorldEvent::Killed { process: node }) => {
                leaders.end(index, node);
            }
            // A store with replicas reports its demotion.
            EventKind::Trace(TraceEvent::Delivered { source, target, sent, .. }) if primaries.is_empty() => {
                let successor = leaders.current.get(&target).and_then(|it| it.successor);
                if successor.is_some_and(|(successor, since)| successor == source && since <= sent) {
                    leaders.end(index, target);
                }
            }
            _ => {}
        }
    }
    leaders.bands
}

/// The servers that are primary from the start, which no event announces. Empty if no server has a replica.
fn first_primaries(history: &[Event]) -> BTreeSet<ProcessId> {
    let (mut primaries, mut promoted, mut has_replica) = (BTreeSet::new(), BTreeSet::new(), false);
    for event in history {
        match event.kind {
            EventKind::Store(StoreEvent::Row { primary: false, .. }) => has_replica = true,
            EventKind::Store(StoreEvent::Row { node, sent: Some(_), .. }) if !promoted.contains(&node) => {
                primaries.insert(node);
            }
            EventKind::Store(StoreEvent::Promoted { node }) => {
                promoted.insert(node);
            }
            EventKind::Store(StoreEvent::Log { .. }) => return BTreeSet::new(),
            _ => {}
        }
    }
    if has_replica || !promoted.is_empty() && primaries.len() == 1 { primaries } else { BTreeSet::new() }
}

impl Leaders {
    /// Makes a server leader. Two leaders of one term do not replace each other.
    fn choose(&mut self, index: usize, at: Instant, node: ProcessId, term: Option<u64>) {
        let is_replaced = |it: &Leadership| term.is_none() || it.term < term;
        let replaced = self.current.iter().filter(|(other, it)| **other != node && is_replaced(it));
        for (other, term) in Vec::from_iter(replaced.map(|(other, it)| (*other, it.term))) {
            self.begin(index, other, term, Some((node, at)));
        }
        self.begin(index, node, term, None);
    }

    fn begin(
        &mut self,
        from: usize,
        node: ProcessId,
        term: Option<u64>,
        successor: Option<(ProcessId, Instant)>,
    ) {
        self.end(from, node);
        let (kind, word) = if successor.is_some() {
            (BandKind::OldLeader, "old leader")
        } else {
            (BandKind::Leader, "leader")
        };
        let text = term.map_or(word.to_owned(), |term| format!("{word}, term {term}"));
        self.current.insert(node, Leadership { band: self.bands.len(), term, successor });
        self.bands.push(Band { process: node, kind, text, from, until: OPEN });
    }

    fn end(&mut self, index: usize, node: ProcessId) {
        if let Some(leadership) = self.current.remove(&node) {
            self.bands[leadership.band].until = index;
        }
    }
}
