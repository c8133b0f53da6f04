//! Bounds the clean-ups that a silent server causes.
//!
//! Each unanswered acquire is undone by deletes that go on for a lease or two. With a lease of minutes, a client that
//! kept asking would soon send thousands of them a second.

use super::{Command, KeyValue};
use crate::stores::Purpose;
use fencepost_lock::Reply;
use fencepost_model::{Mono, Span};
use std::cell::Cell;
use std::sync::Arc;

/// The lease up to which clean-ups end soon enough by themselves.
const SHORT_LEASE: Span = Span::from_secs(10);
/// If the leases of unanswered acquires in a row exceed short ones by this sum, the server has to answer a read first.
const MOST_LEASES: Span = Span::from_secs(160);
/// The number of such acquires that are sent however long their leases are.
const LEAST_ACQUIRES: u64 = 3;

/// The number of acquires in a row that one server has not answered.
#[derive(Default)]
pub(crate) struct Silence(Cell<u64>);

impl Silence {
    pub fn note(&self, is_unanswered: bool) {
        self.0.set(if is_unanswered { self.0.get() + 1 } else { 0 });
    }

    #[inline]
    pub fn is_long(&self, lease: Span) -> bool {
        self.0.get() >= LEAST_ACQUIRES
            && lease.saturating_sub(SHORT_LEASE).saturating_mul(self.0.get()) >= MOST_LEASES
    }

    /// Whether a read, which needs no clean-up, gets no answer either.
    pub async fn goes_on(server: &impl KeyValue, key: &Arc<str>, until: Mono) -> bool {
        Box::pin(server.run(Purpose::Status, Command::Get { key: key.clone() }, until)).await
            == Reply::Unknown
    }
}
