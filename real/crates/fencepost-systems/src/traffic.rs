//! The limits on a client's requests, connections and output.

use fencepost_model::{Instant, ProcessId, Span};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The most messages to one server for each owner within [`FLOOD_WINDOW`]. Polling every millisecond sends half as many.
const MAX_MESSAGES: u32 = 1_000;
const FLOOD_WINDOW: Span = Span::from_millis(500);
/// The most lines that a client may print within that time.
const MAX_LINES: u32 = 10_000;
/// The most open connections to one server. Usual pools have fewer.
pub(crate) const MAX_CONNECTIONS: usize = 100;
/// The number of leases after a lock's last use in which its timers may still fire.
const LEASES_TO_STOP: u64 = 2;
/// Any shorter name can occur in a message by chance.
const SHORTEST_NAME: usize = 6;

/// The recent activity of one client.
#[derive(Default)]
pub(crate) struct Traffic {
    window_began: Instant,
    messages: BTreeMap<ProcessId, u32>,
    lines: u32,
    last_uses: BTreeMap<Arc<str>, Instant>,
}

impl Traffic {
    /// Starts to count anew, because the client has been given work.
    pub fn restart_window(&mut self, now: Instant) {
        (self.window_began, self.messages, self.lines) = (now, BTreeMap::new(), 0);
    }

    fn move_window(&mut self, now: Instant) {
        if now.since(self.window_began) > FLOOD_WINDOW {
            self.restart_window(now);
        }
    }

    /// Counts a message. Describes the flood if it is one too many.
    pub fn count_message(&mut self, server: ProcessId, owners: u32, now: Instant) -> Option<String> {
        self.move_window(now);
        let count = self.messages.entry(server).or_default();
        *count += 1;
        (*count == MAX_MESSAGES * owners).then(|| {
            format!("sent {count} messages to one server in {}", now.since(self.window_began).in_seconds())
        })
    }

    /// Like [`count_message`](Traffic::count_message), for a printed line.
    pub fn count_line(&mut self, now: Instant) -> Option<String> {
        self.move_window(now);
        self.lines += 1;
        (self.lines == MAX_LINES).then(|| format!("printed {MAX_LINES} lines within {FLOOD_WINDOW}"))
    }

    pub fn note_use<'a>(&mut self, locks: impl Iterator<Item = &'a Arc<str>>, now: Instant) {
        self.last_uses.extend(locks.map(|lock| (lock.clone(), now)));
    }

    /// Describes a message that names only locks which the client has not used for a long time.
    pub fn stale_request(&self, bytes: &[u8], lease: Span, now: Instant) -> Option<String> {
        let is_named = |lock: &str| {
            lock.len() >= SHORTEST_NAME && bytes.windows(lock.len()).any(|it| it == lock.as_bytes())
        };
        let (lock, used) =
            self.last_uses.iter().filter(|(lock, _)| is_named(lock)).max_by_key(|(_, used)| **used)?;
        (now.since(*used) > lease.saturating_mul(LEASES_TO_STOP)).then(|| {
            format!("still sent requests for `{lock}` {} after its last use", now.since(*used).in_seconds())
        })
    }
}
