//! The operations that reach a model's servers, and the answers of a store that takes no writes.

use super::ServerContext;
use crate::exchange::{ReplyTo, WriteRefused};
use crate::fault::WriteBlock;
use fencepost_model::{Fault, ProcessId, Span};
use std::any::Any;
use std::rc::Rc;

/// The amount that `raise-tokens` adds to a counter. No run hands out as many tokens.
const TOKEN_RAISE: u64 = 1_000_000_000;

/// Something that an operator does. Every server learns of it, in the order of the machines.
#[doc(hidden)]
pub struct Operation<'a> {
    pub what: &'a Fault,
    pub targets: &'a [ProcessId],
    /// Whether this server is among the targets.
    pub is_target: bool,
    /// Whether an earlier server has acted on it.
    pub is_taken: bool,
    /// Counts the operations of a run, from 1.
    pub number: u64,
    pub(crate) backups: &'a [(ProcessId, Rc<dyn Any>)],
}

impl Operation<'_> {
    /// The copies in the last backup, each with the server that it is from.
    pub fn backups<T: 'static>(&self) -> impl Iterator<Item = (ProcessId, &T)> {
        self.backups.iter().filter_map(|(server, data)| Some((*server, data.downcast_ref()?)))
    }

    /// The data with which a target of `restore` starts again: its own copy, or else the first one. `None` for any
    /// other operation.
    pub fn restored<T: 'static>(&self, server: ProcessId) -> Option<&T> {
        let (_, data) = self.backups().min_by_key(|(source, _)| *source != server)?;
        matches!(self.what, Fault::Restore { .. }).then_some(data)
    }

    /// The time for which the operator lets the replicas catch up before a promotion. That needs paused writes.
    pub fn time_to_catch_up(&self) -> Span {
        if matches!(self.what, Fault::Failover { pause_writes: Some(_), .. }) {
            Span::from_millis(500)
        } else {
            Span::ZERO
        }
    }

    /// Whether this is a planned failover away from this server that nobody has begun yet.
    pub fn fails_over(&self, primary: ProcessId) -> bool {
        matches!(self.what, Fault::Failover { .. }) && self.targets.contains(&primary) && !self.is_taken
    }

    /// The amount to add to restored counters. A later restore of the same backup adds more.
    pub fn token_raise(&self) -> u64 {
        if matches!(self.what, Fault::Restore { raise_tokens: true, .. }) {
            self.number * TOKEN_RAISE
        } else {
            0
        }
    }
}

#[doc(hidden)]
impl ServerContext<'_> {
    #[inline]
    pub fn write_block(&self) -> Option<WriteBlock> {
        self.state.faults.operations.write_block(self.me())
    }

    /// Turns a write away if the store does not take it now, and returns whether it did. The client learns that
    /// nothing was written.
    #[inline]
    pub fn turns_away(&mut self, write: &ReplyTo, adds_data: bool) -> bool {
        let Some(block) = self.write_block().filter(|it| adds_data || *it != WriteBlock::Full) else {
            return false;
        };
        if block != WriteBlock::Paused {
            self.reply_without_effect(write, WriteRefused);
        }
        true
    }

    /// Whether this server is neither dead nor paused.
    pub fn is_in_service(&self) -> bool {
        self.state.machines[self.me()].running()
    }

    /// Whether an operation has changed data behind the back of the lock.
    pub fn has_lost_data(&self) -> bool {
        self.state.faults.operations.has_intervened
    }
}
