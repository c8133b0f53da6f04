//! A key whose value is known only to the client that set it.

use super::{Command, Script};
use fencepost_model::{Span, StoreValue};
use std::sync::Arc;

/// A key, and the value by which the client that set it recognises it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub key: Arc<str>,
    pub value: StoreValue,
}

impl Entry {
    /// Sets the key if it is absent.
    pub fn set(&self, lives: Option<Span>) -> Command {
        Command::SetIfAbsent { key: self.key.clone(), value: self.value, lives }
    }

    /// Gives the key a new time to live, if it still has our value.
    pub fn keep(&self, lives: Span) -> Command {
        Command::Eval(Script::ExpireIfEqual { key: self.key.clone(), value: self.value, lives })
    }

    /// Deletes the key, if it still has our value.
    pub fn remove(&self) -> Command {
        Command::Eval(Script::DeleteIfEqual { key: self.key.clone(), value: self.value })
    }
}
