//! The settings of the naive majority lock.

use crate::data_sheet::declare::{SERVERS, TIMEOUT};
use crate::data_sheet::unused::Unused;
use crate::stores::kv::Persistence;
use fencepost_model::{SettingKind, Settings, Span, UnusedValue};

const PERSISTENCE: SettingKind = SettingKind::Word(&[
    ("none", "a restarted node has lost every name"),
    ("aof-everysec", "after a power cut up to a second is lost; after a kill nothing"),
    ("aof-always", "a restarted node has every name that it answered for"),
]);

words! {
    /// The way in which a client votes.
    pub enum VoteMethod {
        /// the client sets the key on each server that has none
        IfAbsent = "if-absent",
        /// if nobody has a majority, the client overwrites all keys with its own, and reads them back
        ReadBack = "read-back",
    }
}

settings! {
    /// The settings of the naive majority lock that a scenario file can change.
    pub struct NaiveSettings {
        /// number of servers
        nodes: usize = 3, SERVERS;
        /// how a client tries to get a majority
        write: VoteMethod = VoteMethod::IfAbsent;
        /// whether a client without a majority deletes its keys before it tries again
        undo: bool = true;
        /// whether each attempt writes a new value, or all attempts of an acquire the same one
        fresh_name: bool = true;
        /// what survives a restart of a server
        persistence: Persistence = Persistence::AofAlways, PERSISTENCE;
        /// time-out of a command; after it, nobody knows whether the command was executed
        command_timeout: Span = Span::from_millis(500), TIMEOUT;
        /// shortest pause between two attempts
        retry_min: Span = Span::from_millis(20), TIMEOUT;
        /// longest pause between two attempts
        retry_max: Span = Span::from_millis(60), TIMEOUT;
    }
    adjust NaiveSettings::consistent
}

impl NaiveSettings {
    fn consistent(self) -> NaiveSettings {
        NaiveSettings {
            // Without `undo`, a failed attempt's keys stay on the nodes. The next attempt must write the same
            // value, so that those keys still count as its votes.
            fresh_name: self.undo && self.fresh_name,
            retry_max: self.retry_max.max(self.retry_min),
            ..self
        }
    }

    /// The quorum size: a majority of all configured nodes, reachable or not.
    pub fn majority(&self) -> usize {
        self.nodes / 2 + 1
    }
}

/// The settings that the lock ignores or replaces.
pub(super) fn unused(settings: &Settings) -> Vec<UnusedValue> {
    let is_wanted = settings.get("fresh-name") == Some(&true.into());
    let why = "without `undo`, every attempt writes the same value; write `fresh-name = false`";
    Unused::of(settings).replaced(is_wanted && !NaiveSettings::of(settings).undo, "fresh-name", why).list()
}
