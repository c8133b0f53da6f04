//! The names of the owners, locks and processes in a log.

use crate::read::limits::{KEYS, OWNERS};
use crate::{HistoryOwnerId, NameTable, ObjectId};
use std::collections::BTreeMap;

/// The name of the lock in a history that names none.
const ONLY_LOCK: &str = "lock";

pub(super) struct Names {
    pub owners: NameTable,
    pub keys: NameTable,
    /// Number 0 stands for no process.
    pub processes: NameTable,
    /// For each name, the first process in which it asked for a lock.
    homes: Vec<Option<u32>>,
    /// The names that are used in several processes, and their owners in each.
    shared: BTreeMap<HistoryOwnerId, (String, BTreeMap<u32, HistoryOwnerId>)>,
    only_lock: Option<ObjectId>,
}

impl Names {
    pub fn new() -> Names {
        let mut processes = NameTable::new(OWNERS);
        processes.number("");
        let (owners, keys) = (NameTable::new(OWNERS), NameTable::new(KEYS));
        Names { owners, keys, processes, homes: Vec::new(), shared: BTreeMap::new(), only_lock: None }
    }

    /// The lock of events that name none; `None` if there are too many locks.
    pub fn only_lock(&mut self) -> Option<ObjectId> {
        self.only_lock = self.only_lock.or_else(|| self.keys.number(ONLY_LOCK).map(ObjectId));
        self.only_lock
    }

    pub fn is_only_lock(&self, key: ObjectId) -> bool {
        self.only_lock == Some(key)
    }

    /// A name that is used in several processes; `None` if there is none.
    pub fn shared_name(&self) -> Option<&str> {
        self.shared.values().next().map(|(name, _)| name.as_str())
    }

    /// The owner that has this name in this process. If that one `is_taken`, it is another thread of it.
    pub fn owner(
        &mut self,
        who: HistoryOwnerId,
        process: u32,
        is_taken: impl Fn(HistoryOwnerId) -> bool,
    ) -> HistoryOwnerId {
        let first = self.in_process(who, process);
        let mut owner = first;
        for thread in 2.. {
            if !is_taken(owner) {
                break;
            }
            let name = format!("{} (thread {thread})", self.owners.name(first.0));
            let Some(number) = self.owners.number(&name) else { break };
            owner = HistoryOwnerId(number);
        }
        owner
    }

    fn in_process(&mut self, who: HistoryOwnerId, process: u32) -> HistoryOwnerId {
        if process == 0 {
            return who;
        }
        self.homes.resize(self.homes.len().max(who.0 as usize + 1), None);
        let home = *self.homes[who.0 as usize].get_or_insert(process);
        if home == process {
            return who;
        }
        let Names { owners, processes, shared, .. } = self;
        let full_name = |process, name: &str| format!("{}/{name}", processes.name(process));
        let (name, others) = shared.entry(who).or_insert_with(|| {
            let name = owners.name(who.0).to_owned();
            owners.show_as(who.0, &full_name(home, &name));
            (name, BTreeMap::new())
        });
        *others
            .entry(process)
            .or_insert_with(|| owners.number(&full_name(process, name)).map_or(who, HistoryOwnerId))
    }
}
