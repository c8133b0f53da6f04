//! Replaces names by numbers, because owners and locks are compared far more often than printed.

use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct HistoryOwnerId(pub u32);

/// The number of a lock, a register or a set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectId(pub u32);

#[derive(Clone, Debug)]
pub struct NameTable {
    numbers: BTreeMap<Box<str>, u32>,
    names: Vec<Box<str>>,
    limit: usize,
    last: u32,
}

impl NameTable {
    pub fn new(limit: usize) -> NameTable {
        NameTable { numbers: BTreeMap::new(), names: Vec::new(), limit, last: 0 }
    }

    /// Returns the number of a name, and adds the name if it is new. `None` if the table is full.
    pub fn number(&mut self, name: &str) -> Option<u32> {
        // Try the previous name first, because consecutive lines usually refer to the same lock.
        if self.names.get(self.last as usize).is_some_and(|last| **last == *name) {
            return Some(self.last);
        }
        if let Some(number) = self.numbers.get(name) {
            self.last = *number;
            return Some(*number);
        }
        if self.names.len() >= self.limit {
            return None;
        }
        let number = u32::try_from(self.names.len()).ok()?;
        self.numbers.insert(name.into(), number);
        self.names.push(name.into());
        self.last = number;
        Some(number)
    }

    /// Changes how a name is shown. It is still found under its old text.
    pub(crate) fn show_as(&mut self, number: u32, text: &str) {
        self.names[number as usize] = text.into();
        self.numbers.entry(text.into()).or_insert(number);
    }

    pub(crate) fn contains(&self, name: &str) -> bool {
        self.numbers.contains_key(name)
    }

    pub(crate) fn has_prefix(&self, prefix: &str) -> bool {
        self.names.iter().any(|name| name.starts_with(prefix))
    }

    /// The name with this number; `?` if there is none.
    pub fn name(&self, number: u32) -> &str {
        self.names.get(number as usize).map_or("?", |name| name)
    }

    pub fn len(&self) -> usize {
        self.names.len()
    }

    pub fn is_empty(&self) -> bool {
        self.names.is_empty()
    }
}
