//! Tracks whether a store held a tenure or a lock at any time since a given event.

/// Whether a store has a lock, and when that last changed. This is enough to tell whether it had the lock at
/// any time since a given event.
#[derive(Clone, Copy, Debug, Default)]
pub struct Presence {
    there: bool,
    /// The number of the last event at which the lock appeared in the store or disappeared.
    changed: Option<u64>,
}

impl Presence {
    pub const fn is_there(self) -> bool {
        self.there
    }

    pub fn set(&mut self, there: bool, event: u64) {
        if there != self.there {
            *self = Presence { there, changed: Some(event) };
        }
    }

    /// Whether the store had the lock at any time since event number `since`.
    pub fn was_there(self, since: u64) -> bool {
        self.there || self.has_changed(since)
    }

    pub fn was_absent(self, since: u64) -> bool {
        !self.there || self.has_changed(since)
    }

    fn has_changed(self, since: u64) -> bool {
        self.changed.is_some_and(|changed| changed > since)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changes_after_the_given_event_count() {
        let mut presence = Presence::default();
        assert!(!presence.was_there(0));
        presence.set(true, 3);
        presence.set(true, 4);
        assert_eq!((presence.was_absent(2), presence.was_absent(3)), (true, false));
        presence.set(false, 6);
        assert_eq!((presence.was_there(5), presence.was_there(6)), (true, false));
        assert_eq!((presence.was_absent(5), presence.was_absent(9)), (true, true));
    }
}
