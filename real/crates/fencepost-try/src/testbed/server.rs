//! The state of one server of a testbed.

use super::own_links::OwnLinks;
use crate::store::{KeyWatch, Received, ServerKind, TestServer};
use fencepost_wire::redis::Dump;
use fencepost_wire::{Contents, Definitions};
use std::collections::BTreeMap;

pub(super) struct Server {
    pub kind: ServerKind,
    pub port: u16,
    pub process: Box<dyn TestServer>,
    pub keys: KeyWatch,
    /// `None` if fencepost cannot read this server's data.
    pub contents: Option<Box<dyn Contents>>,
    /// The version of each table after the latest write; `None` as long as nothing has needed them.
    pub versions: Option<BTreeMap<String, String>>,
    /// The functions and views of each database, as far as they are known.
    pub definitions: BTreeMap<String, Definitions>,
    /// Whether an answer has left it open what a statement changed.
    pub has_uncertain_writes: bool,
    /// Whether tables have been written since `versions` were read.
    pub are_versions_old: bool,
    /// Bytes for programs that arrived while fencepost waited for an answer of its own.
    pub unread: Received,
    pub own: OwnLinks,
    /// Whether something was sent to the server since its replies were last collected.
    pub was_spoken_to: bool,
    /// The state that `--before` gives to Redis; `None` at other times.
    pub dump: Option<Dump>,
}

impl Server {
    /// Forgets fencepost's own connections, because the server has restarted.
    pub fn reconnect(&mut self) {
        self.keys = KeyWatch::default();
        self.contents.iter_mut().for_each(|contents| contents.reconnect());
    }
}
