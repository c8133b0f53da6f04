//! Tells apart the keys that have one name in two databases of a Redis server.

use crate::record::{RunEvent, RunRecord};
use fencepost_wire::{in_database, shape};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

/// The shapes of the keys whose names get the number of their database, each with that number. All runs of a test
/// share them.
#[derive(Clone, Debug, Default)]
pub struct KeyNames(Arc<OnceLock<BTreeSet<(String, u32)>>>);

impl KeyNames {
    /// Finds the shapes that these runs use in several databases of one server. In the first of these, a key keeps its
    /// plain name. Returns whether names have changed, which happens only once.
    pub(crate) fn learn(&self, runs: &[RunRecord]) -> bool {
        let mut databases = BTreeMap::<_, BTreeSet<u32>>::new();
        for step in runs.iter().flat_map(|run| &run.events).filter_map(RunEvent::step) {
            for key in &step.keys {
                databases.entry((step.server, shape(&key.name))).or_default().insert(key.database);
            }
        }
        let further =
            databases.iter().flat_map(|((_, shape), all)| all.iter().skip(1).map(|it| (shape.clone(), *it)));
        let further = BTreeSet::from_iter(further);
        !further.is_empty() && self.0.set(further).is_ok()
    }

    /// The name of a key in records and reports.
    pub(super) fn of(&self, key: String, database: u32) -> String {
        let is_marked = self.0.get().is_some_and(|it| it.contains(&(shape(&key), database)));
        if is_marked { in_database(&key, database) } else { key }
    }
}
