//! Follows Redis keys that are taken with a lease, and notices when a copy touches the key of another.

use crate::record::{Condition, Happening, RunEvent};
use fencepost_model::{Instant, Span};
use std::collections::{BTreeMap, BTreeSet};

/// A lock that another copy keeps alive for this many leases after its holder's end is stuck.
const STUCK_AFTER_LEASES: u64 = 3;

#[derive(Debug, Default)]
pub struct Leases {
    held: BTreeMap<String, Lease>,
    ended: BTreeSet<usize>,
    seen: usize,
    /// The first event in which a copy removed the lock of another that still ran, and the key.
    pub removed: Option<(usize, String)>,
}

#[derive(Debug)]
struct Lease {
    holder: usize,
    length: Span,
    /// The index and the time of each renewal by another copy after the holder's end.
    kept: Vec<(usize, Instant)>,
}

impl Leases {
    pub fn of(events: &[RunEvent]) -> Leases {
        let mut leases = Leases::default();
        events.iter().for_each(|event| leases.follow(event));
        leases
    }

    /// Takes the next event of a run.
    pub fn follow(&mut self, event: &RunEvent) {
        let index = self.seen;
        self.seen += 1;
        if event.what == Happening::Answered {
            self.ended.insert(event.attempt);
        }
        for key in event.step().iter().flat_map(|step| &step.keys).filter(|key| key.is_written) {
            let expires = key.after.as_ref().and_then(|value| value.expires);
            let Some(before) = &key.before else {
                self.held.remove(&key.name);
                if let Some(expires) = expires.filter(|_| key.condition == Condition::IfMissing) {
                    let length = expires.since(event.at);
                    let lease = Lease { holder: event.attempt, length, kept: Vec::new() };
                    self.held.insert(key.name.clone(), lease);
                }
                continue;
            };
            let Some(lease) = self.held.get_mut(&key.name) else { continue };
            let (is_foreign, has_ended) = (lease.holder != event.attempt, self.ended.contains(&lease.holder));
            match &key.after {
                None => {
                    if is_foreign && !has_ended {
                        self.removed.get_or_insert((index, key.name.clone()));
                    }
                    self.held.remove(&key.name);
                }
                Some(after) if after.text != before.text => {
                    (lease.holder, lease.kept) = (event.attempt, Vec::new())
                }
                Some(_) if is_foreign && has_ended => lease.kept.push((index, event.at)),
                Some(_) => {}
            }
        }
    }

    /// The shortest lease of an ended copy that another one renews; `None` if there is none. A leap must not end it.
    pub fn kept_alive(&self) -> Option<Span> {
        self.held.values().filter(|lease| !lease.kept.is_empty()).map(|lease| lease.length).min()
    }

    /// The first renewal of a stuck lock, and its key; `None` if no lock is stuck.
    pub fn stuck(&self) -> Option<(usize, String)> {
        self.held.iter().find_map(|(key, lease)| {
            let ((first, since), (_, latest)) = (lease.kept.first()?, lease.kept.last()?);
            let is_stuck = latest.since(*since) > lease.length.saturating_mul(STUCK_AFTER_LEASES);
            is_stuck.then(|| (*first, key.clone()))
        })
    }
}
