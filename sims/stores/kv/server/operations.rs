//! Applies maintenance operations to a key-value server.

use super::{FILE, FailoverMessage, Input, KvServer, PAUSE_TIMER, ReplicationEvent, arm};
use crate::stores::kv::keyspace::{KeyState, Keyspace};
use crate::stores::kv::log::{self, Rows};
use crate::stores::kv::{Answer, Command, Persistence};
use fencepost_model::{EndReason, Fault, RowChange, Span, StoreValue};
use fencepost_sim::{ConnectionId, Operation, ReplyTo, ServerContext, WriteBlock};

const OUT_OF_MEMORY: &str = "OOM command not allowed when used memory > 'maxmemory'.";
const DENIED: &str = "NOPERM this user has no permissions to write";

/// The value of a counter of tokens; `None` for any other key.
fn count_in(row: &KeyState) -> Option<i64> {
    if let (StoreValue::Integer(count), None) = (row.value, row.expires_at) { Some(count) } else { None }
}

/// The interval at which a server looks whether its pause is over.
const PAUSE_CHECK: Span = Span::from_millis(10);

/// `CLIENT PAUSE WRITE`. It also blocks the connections of sentinels, so they demote the server only afterwards, and
/// the commands that have waited run first. Source: a run of Redis 7.0.
pub(super) struct WritePause {
    waiting: Vec<Input>,
    /// Whether the operator demotes the server, over a connection that is not blocked.
    takes_demotion: bool,
}

impl WritePause {
    pub fn drop_commands_of(&mut self, connection: ConnectionId) {
        self.waiting.retain(
            |input| !matches!(input, Input::Command(from, ..) if from.connection() == Some(connection)),
        );
    }
}

impl KvServer {
    /// Returns an input unless a pause holds it back.
    #[inline]
    pub(super) fn unless_paused(&mut self, input: Input) -> Option<Input> {
        let Some(pause) = &mut self.pause else { return Some(input) };
        match input {
            Input::Command(..) => pause.waiting.push(input),
            Input::Replicate(ReplicationEvent::Message(_, FailoverMessage::ReplicaOf(..)))
                if !pause.takes_demotion => {}
            other => return Some(other),
        }
        None
    }

    pub(super) fn check_pause(&mut self, world: &mut ServerContext<'_>) {
        if world.write_block() == Some(WriteBlock::Paused) {
            return arm(world, PAUSE_CHECK, PAUSE_TIMER);
        }
        for input in self.pause.take().into_iter().flat_map(|pause| pause.waiting) {
            if let Input::Command(from, ..) = &input {
                world.on_behalf_of(from);
            }
            self.take(world, input);
        }
    }

    pub(super) fn undergo(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        match operation.what {
            _ if !operation.is_target => return false,
            Fault::Wipe { .. } | Fault::Restore { .. } => self.start_over(world, operation),
            // A replica gets the deletions from its primary.
            _ if self.is_replica() => return false,
            Fault::Failover { pause_writes: Some(_), demote, .. } if world.is_in_service() => {
                self.pause.get_or_insert(WritePause { waiting: Vec::new(), takes_demotion: *demote });
                self.check_pause(world);
                // The failover itself is up to a sentinel.
                return false;
            }
            Fault::DeleteLock { .. } => self.take(world, Input::Delete { with_counters: false }),
            Fault::Flush { .. } => self.take(world, Input::Delete { with_counters: true }),
            _ => return false,
        }
        true
    }

    fn start_over(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) {
        let mut rows = operation.restored::<Rows>(world.me()).cloned().unwrap_or_default();
        for row in rows.values_mut() {
            if let Some(count) = count_in(row) {
                row.value = StoreValue::Integer(count + operation.token_raise() as i64);
            }
        }
        if self.persistence != Persistence::None {
            world.disk().install(FILE, log::rewritten(&rows));
        }
        self.keys = Keyspace::default();
        self.keys.replace_after_crash(rows, |_| EndReason::LostInRestart);
        self.recovered.clear();
    }

    pub(super) fn delete_keys(&mut self, with_counters: bool) {
        for (key, row) in self.keys.rows().clone() {
            if with_counters || count_in(&row).is_none() {
                self.keys.remove(&key, EndReason::Forced);
            }
        }
    }

    /// Runs a command, and undoes it if it has written what the server does not take now. So any script is judged by
    /// what it does. `None` if the command was turned away.
    #[cold]
    pub(super) fn run_unless_blocked(
        &mut self,
        world: &mut ServerContext<'_>,
        from: &ReplyTo,
        command: &Command,
    ) -> Option<Answer> {
        let (before, block) = (self.keys.clone(), world.write_block()?);
        let answer = self.run(world, command);
        let adds_data = self.has_more_data_than(&before);
        let Some(error) = self.undo_if_blocked(block, before) else { return Some(answer) };
        match command {
            Command::Redis(_) => world.reply_without_effect(from, Answer::Error(error.into())),
            _ => _ = world.turns_away(from, adds_data),
        }
        None
    }

    /// Restores the keys from `before` the last command, and returns its error, if the server does not take its writes.
    pub(super) fn undo_if_blocked(&mut self, block: WriteBlock, before: Keyspace) -> Option<&'static str> {
        let is_write = |(_, change)| {
            !matches!(change, RowChange::Attempted | RowChange::Removed { reason: EndReason::Expired })
        };
        let error = match block {
            WriteBlock::Full if self.has_more_data_than(&before) => OUT_OF_MEMORY,
            WriteBlock::Refused if self.keys.clone().take_changes().any(is_write) => DENIED,
            _ => return None,
        };
        self.keys = before;
        Some(error)
    }

    fn has_more_data_than(&self, before: &Keyspace) -> bool {
        self.keys.rows().iter().any(|(key, row)| before.row(key).is_none_or(|old| old.value != row.value))
    }
}
