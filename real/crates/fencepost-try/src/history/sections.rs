//! Follows who is in the critical section, by the lines of `--inside` and `--outside`.

use crate::record::{Happening, RunEvent};
use std::collections::BTreeSet;

/// The index of each event at which an attempt enters, with all attempts that are inside then.
pub fn crowds(events: &[RunEvent]) -> impl Iterator<Item = (usize, BTreeSet<usize>)> {
    let mut inside = BTreeSet::new();
    events.iter().enumerate().filter_map(move |(index, event)| {
        match event.what {
            Happening::Entered { .. } => {
                return inside.insert(event.attempt).then(|| (index, inside.clone()));
            }
            Happening::Left { .. } | Happening::Answered => drop(inside.remove(&event.attempt)),
            _ => {}
        }
        None
    })
}

/// The index of the event at which an attempt first enters; `None` if it never does.
pub fn entry(events: &[RunEvent], attempt: usize) -> Option<usize> {
    events.iter().position(|it| it.attempt == attempt && matches!(it.what, Happening::Entered { .. }))
}

/// Whether the attempt of the event with this index is inside at that moment.
pub fn is_inside(events: &[RunEvent], index: usize) -> bool {
    let mut own = events[..index].iter().rev().filter(|it| it.attempt == events[index].attempt);
    let last = own.find(|it| matches!(it.what, Happening::Entered { .. } | Happening::Left { .. }));
    last.is_some_and(|it| matches!(it.what, Happening::Entered { .. }))
}

/// Whether a run shows the end of a critical section.
pub fn has_exit(events: &[RunEvent]) -> bool {
    events.iter().any(|it| matches!(it.what, Happening::Left { .. }))
}
