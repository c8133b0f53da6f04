//! The simulated key-value server.

mod connections;
mod operations;

pub use connections::RespOutput;

use super::failover::FailoverMessage;
use super::keyspace::{KeyState, Keyspace};
use super::redis_commands::RedisCommands;
use super::replication::{CommandWithWait, Replication};
use super::subscriptions::Subscriptions;
use super::{Answer, Command, Eviction, Persistence, RequiredCopies, SubscriptionRequest, log};
use crate::stores::log_file::drop_torn_tail;
use crate::stores::purpose::Purpose;
use fencepost_model::{EndReason, FaultKind, Mono, ProcessId, RowChange, Span};
use fencepost_sim::{ConnectionId, DeathCause, LinkId, Operation, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

/// Time between two runs of the cycle that removes expired keys (`hz 10`).
const CYCLE: Span = Span::from_millis(100);
/// If the next key expires in more than this many milliseconds, the expiry cycle runs less often. Otherwise
/// it would dominate simulations that span days.
const LONG_LIFE: i64 = 3_600_000;
/// Time between two syncs with `appendfsync everysec`.
const SYNC_EVERY: Span = Span::from_secs(1);
const FILE: &str = "appendonly.aof";
/// The log is rewritten when it has doubled since the last time and is longer than this many bytes
/// (`auto-aof-rewrite-min-size`, which is 64 MiB in Redis: no run would ever get there).
const REWRITE_MIN: usize = 4096;

const CYCLE_TIMER: u32 = 0;
const SYNC_TIMER: u32 = 1;
const SILENCE_TIMER: u32 = 2;
const PAUSE_TIMER: u32 = 4;
const UNBLOCK_TIMER: u32 = 5;

enum Input {
    Command(ReplyTo, Box<Command>, Option<RequiredCopies>),
    Listening(ReplyTo, SubscriptionRequest),
    ExpireCycle,
    /// The time-out of a connection's blocked command may have passed.
    Unblock,
    HangUp(ConnectionId),
    Evict,
    /// An operator deletes the locks, and perhaps the counters of their tokens.
    Delete {
        with_counters: bool,
    },
    Replicate(ReplicationEvent),
}

/// An event that concerns replication.
pub(super) enum ReplicationEvent {
    Linked(LinkId, ProcessId),
    Stream(LinkId, Box<dyn Any>),
    Unlinked(LinkId),
    /// A message from a sentinel or a manager.
    Message(ProcessId, FailoverMessage),
    Timer(u32),
}

/// Defects that can be planted in the server.
#[derive(Clone, Copy, Default)]
pub(crate) struct KvDefects {
    /// Keys expire while the log is replayed, before their extensions are read.
    pub expires_during_replay: bool,
    /// Commands that were queued during a sync are answered before their own sync.
    pub answers_queued_early: bool,
    /// A restart does not remove a torn record from the end of the log.
    pub keeps_torn_tail: bool,
}

/// A single-threaded key-value server. It executes each command as one step, by the wall clock of
/// its machine.
pub struct KvServer {
    persistence: Persistence,
    eviction: Eviction,
    defects: KvDefects,
    /// The time for which the server ignores requests after a restart; `None` if it answers immediately.
    silence: Option<Span>,
    /// Whether the server is still ignoring requests after a restart.
    is_silent: bool,
    pub(super) keys: Keyspace,
    /// The replication state; `None` for a standalone server.
    pub(super) replication: Option<Box<Replication>>,
    /// Whether a promotion makes counters jump above all earlier values, to keep fencing tokens increasing.
    pub(super) counts_in_epochs: bool,
    waits_if_alone: bool,
    pub(super) subscriptions: Subscriptions,
    /// Runs arbitrary Redis commands and Lua scripts.
    pub(super) redis_commands: RedisCommands,
    /// `None` unless clients speak the protocol of Redis.
    connections: Option<Box<connections::Connections>>,
    /// Answers that are sent at the end of this turn of the event loop.
    pub(super) answers: Vec<(ReplyTo, Answer)>,
    records: Vec<u8>,
    /// A buffer for the keys that one command or expiry run has changed. It is emptied after each.
    changed: Vec<Arc<str>>,
    /// Keys with logged changes that have not been acknowledged to a client yet.
    unacknowledged: Vec<Arc<str>>,
    /// Whether the event loop is blocked on an `fsync`. Until it completes, new events are queued in
    /// `inputs`.
    waits_for_sync: bool,
    inputs: VecDeque<Input>,
    pause: Option<operations::WritePause>,
    log_length: usize,
    log_length_rewritten: usize,
    cycle_armed: bool,
    sync_armed: bool,
    sync_runs: bool,
    /// Whether the last crash lost acknowledged writes.
    lost_rows: bool,
    /// Keys whose state in the log differed from memory at the last crash. The flag is `true` if only the
    /// expiry differs.
    recovered: Vec<(Arc<str>, bool)>,
}

impl KvServer {
    pub fn new(persistence: Persistence, eviction: Eviction) -> KvServer {
        KvServer {
            persistence,
            eviction,
            defects: KvDefects::default(),
            silence: None,
            is_silent: false,
            keys: Keyspace::default(),
            replication: None,
            counts_in_epochs: false,
            waits_if_alone: true,
            subscriptions: Subscriptions::default(),
            redis_commands: RedisCommands::default(),
            connections: None,
            answers: Vec::new(),
            records: Vec::new(),
            changed: Vec::new(),
            unacknowledged: Vec::new(),
            waits_for_sync: false,
            inputs: VecDeque::new(),
            pause: None,
            log_length: 0,
            log_length_rewritten: 0,
            cycle_armed: false,
            sync_armed: false,
            sync_runs: false,
            lost_rows: false,
            recovered: Vec::new(),
        }
    }

    pub(crate) fn with_defects(self, defects: KvDefects) -> KvServer {
        KvServer { defects, ..self }
    }

    /// Makes the server ignore all requests for this time after each start but the first, by its
    /// machine's monotonic clock. Redis' page on distributed locks calls this *delayed restarts*.
    pub fn with_delayed_restarts(self, silence: Span) -> KvServer {
        KvServer { silence: Some(silence), ..self }
    }

    /// Makes the server a replica of `follows`, or a primary if that is `None`. `backlog` is in bytes. With
    /// `counts_in_epochs`, a promotion makes all counters jump above their earlier values, as a custom Redis
    /// module could do.
    pub fn with_replication(
        mut self,
        follows: Option<ProcessId>,
        backlog: usize,
        counts_in_epochs: bool,
    ) -> KvServer {
        self.replication = Some(Box::new(Replication::new(follows, backlog)));
        self.counts_in_epochs = counts_in_epochs;
        self
    }

    /// With `false`, a primary without a connected replica skips `WAIT`. This stands for a client that asks `INFO` first.
    pub(crate) fn waiting_if_alone(self, waits_if_alone: bool) -> KvServer {
        KvServer { waits_if_alone, ..self }
    }

    /// Handles an input in one turn of the event loop, or queues it while the loop waits for a
    /// sync.
    fn take(&mut self, world: &mut ServerContext<'_>, input: Input) {
        let Some(input) = self.unless_paused(input) else { return };
        if self.waits_for_sync {
            return self.inputs.push_back(input);
        }
        self.carry_out(world, input);
        self.end_turn(world);
    }

    fn carry_out(&mut self, world: &mut ServerContext<'_>, input: Input) {
        match input {
            Input::Command(from, command, copies) => {
                if let (Some(_), Command::Redis(words)) = (&self.connections, &*command) {
                    return self.execute_for_connection(world, from, words);
                }
                let answer = self.execute(world, from, &command, copies);
                return self.answers.extend(answer);
            }
            Input::Listening(from, asked) => {
                return self.answers.extend(self.subscriptions.take(from, asked));
            }
            Input::ExpireCycle => {
                self.cycle_armed = false;
                if !self.is_replica() {
                    self.keys.expire_some(world.wall().as_millis());
                }
            }
            Input::Unblock => self.unblock(world),
            Input::HangUp(connection) => self.forget_connection(connection),
            Input::Replicate(event) => self.replicate(world, event),
            // A replica evicts only what its primary evicts (`replica-ignore-maxmemory yes`).
            Input::Evict if self.is_replica() => {}
            Input::Evict if self.eviction != Eviction::Never => {
                self.keys.evict(self.eviction, world.random())
            }
            Input::Evict => {}
            Input::Delete { with_counters } => self.delete_keys(with_counters),
        }
        self.report_changes(world);
        self.arm_cycle(world);
    }

    /// Executes a command and returns its reply; `None` if `WAIT` delays the reply until replicas acknowledge the write.
    #[inline(always)]
    fn execute(
        &mut self,
        world: &mut ServerContext<'_>,
        from: ReplyTo,
        command: &Command,
        copies: Option<RequiredCopies>,
    ) -> Option<(ReplyTo, Answer)> {
        let answer = match command {
            _ if self.is_replica() => Answer::ReadOnly,
            _ if world.write_block().is_some() => self.run_unless_blocked(world, &from, command)?,
            _ => self.run(world, command),
        };
        if let Some(channel) = command.published(&answer) {
            // Like Redis, send published messages together with the replies of this event loop iteration.
            self.answers.extend(self.subscriptions.publish(channel));
        }
        if !self.is_plain() {
            self.changed.extend(command.rewritten(&answer).cloned());
        }
        let offset = |server: &KvServer| server.replication.as_ref().map(|replication| replication.offset());
        let before = offset(self);
        self.report_changes(world);
        self.arm_cycle(world);
        if let (Some(copies), Some(replication)) = (copies, &mut self.replication)
            && Some(replication.offset()) != before
            && (self.waits_if_alone || replication.has_replicas())
        {
            replication.wait(world, from, answer, copies);
            return None;
        }
        Some((from, answer))
    }

    #[inline(always)]
    fn run(&mut self, world: &mut ServerContext<'_>, command: &Command) -> Answer {
        match command {
            Command::Redis(words) => self.run_redis(words, world.wall()),
            _ => self.keys.execute(command, world.wall().as_millis()),
        }
    }

    /// Reports the changes to keys as store events, and encodes them for the append-only file and for
    /// replicas.
    #[inline(always)]
    pub(super) fn report_changes(&mut self, world: &mut ServerContext<'_>) {
        if self.is_plain() {
            self.keys.for_each_change(|key, change| world.report_row(key, change));
        } else {
            self.report_and_record_changes(world);
        }
    }

    /// Whether the server has neither a log nor replicas, so that nothing has to happen before it replies.
    fn is_plain(&self) -> bool {
        self.persistence == Persistence::None && self.replication.is_none()
    }

    fn report_and_record_changes(&mut self, world: &mut ServerContext<'_>) {
        let (logs, is_replica) = (self.persistence != Persistence::None, self.is_replica());

        for (key, change) in self.keys.take_changes() {
            if is_replica {
                world.report_replica_row(&key, change);
            } else {
                world.report_row(&key, change);
            }
            // A key that expired and was set in one step gets one record, with its final state.
            if change != RowChange::Attempted && !self.changed.contains(&key) {
                self.changed.push(key);
            }
        }
        if self.changed.is_empty() {
            return;
        }
        let before = self.records.len();
        let rows = self.changed.iter().map(|key| (&**key, self.keys.row(key)));
        log::append(&mut self.records, rows);
        let transaction = &self.records[before..];
        if let (Some(replication), false) = (&mut self.replication, is_replica || transaction.is_empty()) {
            replication.record(transaction);
        }
        if !logs {
            self.records.truncate(before);
        }
        if self.persistence == Persistence::AofAlways {
            self.unacknowledged.append(&mut self.changed);
        }
        self.changed.clear();
    }

    /// Ends an event loop iteration: writes the log, syncs it if so configured, and sends the replies.
    fn end_turn(&mut self, world: &mut ServerContext<'_>) {
        if !self.records.is_empty() {
            self.write_log(world);
            if self.persistence == Persistence::AofAlways {
                self.waits_for_sync = true;
                return world.sync(0);
            }
            self.arm_sync(world);
        }
        self.answer(world);
    }

    fn answer(&mut self, world: &mut ServerContext<'_>) {
        for (to, answer) in self.answers.drain(..) {
            reply(world, &to, answer);
        }
        if let Some(connections) = &mut self.connections {
            connections.flush(world);
        }
        if let Some(replication) = &mut self.replication {
            replication.flush(world);
        }
    }

    fn write_log(&mut self, world: &mut ServerContext<'_>) {
        world.disk().append(FILE, &self.records);
        self.log_length += self.records.len();
        self.records.clear();
        if self.log_length > REWRITE_MIN.max(2 * self.log_length_rewritten) {
            let rewritten = log::rewritten(self.keys.rows());
            self.log_length = rewritten.len();
            self.log_length_rewritten = rewritten.len();
            world.disk().replace(FILE, rewritten);
        }
    }

    /// Schedules the next run of the expiry cycle, if there is something to expire.
    #[inline(always)]
    pub(super) fn arm_cycle(&mut self, world: &mut ServerContext<'_>) {
        if !self.cycle_armed && !self.is_replica() && self.keys.has_expiring_keys() {
            self.cycle_armed = true;
            // To save events, wait a thousandth of the remaining TTL if keys live for hours. An expired key
            // is still removed on access.
            let lives = self.keys.next_expiry().unwrap_or_default() - world.wall().as_millis();
            let cycles = if lives > LONG_LIFE { lives as u64 / 100_000 } else { 1 };
            let at = next_beat(world, CYCLE.saturating_mul(cycles));
            world.repeating_timer(at, CYCLE_TIMER, CYCLE);
        }
    }

    /// Schedules the next sync of `appendfsync everysec`, if none is scheduled.
    fn arm_sync(&mut self, world: &mut ServerContext<'_>) {
        if !self.sync_armed {
            self.sync_armed = true;
            arm(world, SYNC_EVERY, SYNC_TIMER);
        }
    }
}

#[inline(always)]
fn reply(world: &mut ServerContext<'_>, to: &ReplyTo, answer: Answer) {
    let promises_nothing = matches!(answer, Answer::ReadOnly | Answer::TooFewCopies);
    // The checker takes a normal reply as a sign that the client's renewals get through. Replies to releases
    // and subscriptions show no such thing, so they are sent as "without effect".
    let no_sign = [Purpose::Release, Purpose::Subscribe, Purpose::Listen];
    if promises_nothing || no_sign.iter().any(|purpose| to.label() == purpose.label().answer) {
        world.reply_without_effect(to, answer);
    } else {
        world.reply(to, answer);
    }
}

/// Sets a periodic timer to fire at the next multiple of `every` on the monotonic clock. Missed ticks are
/// skipped.
pub(crate) fn arm(world: &mut ServerContext<'_>, every: Span, timer: u32) {
    let at = next_beat(world, every);
    world.timer(at, timer);
}

/// The next multiple of `every` on the monotonic clock.
pub(crate) fn next_beat(world: &mut ServerContext<'_>, every: Span) -> Mono {
    let beat = world.mono().0 / every.0 + 1;
    Mono(beat * every.0)
}

impl Server for KvServer {
    fn syncs_at_start(&self) -> bool {
        true
    }

    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        let found = world.disk().read(FILE).len();
        let whole = drop_torn_tail(world, FILE);
        if self.defects.keeps_torn_tail && whole < found {
            // An impossible length stands for the torn record. It stops a replay, as a wrong checksum would.
            world.disk().append(FILE, &u32::MAX.to_le_bytes());
        }
        self.log_length = whole;
        self.log_length_rewritten = whole;
        world.report_up(boot == StartKind::Again && self.lost_rows);
        let now = world.wall().as_millis();
        for (key, was_known) in std::mem::take(&mut self.recovered) {
            let Some(row) = self.keys.row(&key) else { continue };
            self.tell_row(world, &key, row.found(now, was_known));
        }
        self.begin_replication(world);
        self.arm_cycle(world);
        if let (StartKind::Again, Some(silence)) = (boot, self.silence) {
            self.is_silent = true;
            let until = world.mono() + silence;
            world.timer(until, SILENCE_TIMER);
        }
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        if self.is_silent {
            return;
        }
        let input = match body.downcast::<Command>() {
            Ok(command) if self.is_plain() => {
                let answer = self.execute(world, from, &command, None);
                if !self.answers.is_empty() {
                    self.answer(world);
                }
                if let Some((to, answer)) = answer {
                    reply(world, &to, answer);
                }
                return;
            }
            Ok(command) => Input::Command(from, command, None),
            Err(body) => match body.downcast::<CommandWithWait>() {
                Ok(waited) => Input::Command(from, Box::new(waited.command), Some(waited.copies)),
                Err(body) => Input::Listening(
                    from,
                    *body.downcast().expect("clients send a command or a subscription request"),
                ),
            },
        };
        self.take(world, input);
    }

    fn disconnected(&mut self, _: &mut ServerContext<'_>, _: ProcessId, connection: ConnectionId) {
        self.subscriptions.closed(connection);
        self.pause.iter_mut().for_each(|pause| pause.drop_commands_of(connection));
    }

    fn linked(&mut self, world: &mut ServerContext<'_>, link: LinkId, peer: ProcessId) {
        self.take(world, Input::Replicate(ReplicationEvent::Linked(link, peer)));
    }

    fn stream(&mut self, world: &mut ServerContext<'_>, link: LinkId, body: Box<dyn Any>) {
        self.take(world, Input::Replicate(ReplicationEvent::Stream(link, body)));
    }

    fn unlinked(&mut self, world: &mut ServerContext<'_>, link: LinkId) {
        self.take(world, Input::Replicate(ReplicationEvent::Unlinked(link)));
    }

    fn datagram(&mut self, world: &mut ServerContext<'_>, from: ProcessId, body: Box<dyn Any>) {
        if let Ok(control) = body.downcast::<FailoverMessage>() {
            self.take(world, Input::Replicate(ReplicationEvent::Message(from, *control)));
        }
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, timer: u32) {
        match timer {
            CYCLE_TIMER => self.take(world, Input::ExpireCycle),
            PAUSE_TIMER => self.check_pause(world),
            UNBLOCK_TIMER => self.take(world, Input::Unblock),
            SILENCE_TIMER => self.is_silent = false,
            SYNC_TIMER if self.sync_runs => {
                self.sync_armed = false;
                self.arm_sync(world);
            }
            SYNC_TIMER => {
                (self.sync_armed, self.sync_runs) = (false, true);
                world.sync(0);
            }
            timer => self.take(world, Input::Replicate(ReplicationEvent::Timer(timer))),
        }
    }

    fn synced(&mut self, world: &mut ServerContext<'_>, _ticket: u32) {
        self.sync_runs = false;
        if !std::mem::take(&mut self.waits_for_sync) {
            return;
        }
        self.unacknowledged.clear();
        self.answer(world);
        // Handle all inputs that arrived during the sync as one batch, with one more sync.
        while let Some(input) = self.inputs.pop_front() {
            match &input {
                Input::Command(from, ..) | Input::Listening(from, _) => world.on_behalf_of(from),
                _ => world.by_itself(),
            }
            self.carry_out(world, input);
        }
        if self.defects.answers_queued_early {
            self.unacknowledged.clear();
            self.answer(world);
        }
        self.end_turn(world);
    }

    fn offers(&self, kind: FaultKind) -> bool {
        match kind {
            FaultKind::Evict => self.eviction != Eviction::Never,
            FaultKind::Failover => self.replication.is_some(),
            _ => kind.is_about_data(),
        }
    }

    fn back_up(&self) -> Option<Rc<dyn Any>> {
        Some(Rc::new(self.keys.rows().clone()))
    }

    fn operate(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        self.undergo(world, operation)
    }

    fn evict(&mut self, world: &mut ServerContext<'_>) {
        self.take(world, Input::Evict);
    }

    fn died(&mut self, world: &mut ServerContext<'_>, _death: DeathCause) {
        let unpromised = std::mem::take(&mut self.unacknowledged);
        let is_promised = |key: &Arc<str>| !unpromised.contains(key);
        let (mut rows, _) = log::load(world.disk().read(FILE));
        if self.defects.expires_during_replay {
            let now = world.wall().as_millis();
            log::drop_once_expired(&mut rows, world.disk().read(FILE), now);
        }
        let memory = self.keys.rows();
        let mut known = memory.keys().chain(rows.keys());
        self.lost_rows = known.any(|key| is_promised(key) && memory.get(key) != rows.get(key));
        let same_value =
            |key: &Arc<str>, row: &KeyState| memory.get(key).is_some_and(|it| it.value == row.value);
        for (key, row) in rows.iter().filter(|(key, row)| memory.get(*key) != Some(*row)) {
            let changed = same_value(key, row);
            // Remember the recovered key, to report it after the restart. Skip it if the crash only lost an
            // acknowledged extension: the owner is still owed that time, so its grant must not be shortened.
            if !changed || !is_promised(key) {
                self.recovered.push((key.clone(), changed));
            }
        }
        self.keys.replace_after_crash(rows, |key| match is_promised(key) {
            true => EndReason::LostInRestart,
            false => EndReason::NeverPromised,
        });
        for (key, change) in Vec::from_iter(self.keys.take_changes()) {
            self.tell_row(world, &key, change);
        }
        if let Some(replication) = &mut self.replication {
            replication.forget();
        }
        self.subscriptions.forget();
        self.redis_commands = RedisCommands::default();
        self.connections = None;
        self.answers.clear();
        self.inputs.clear();
        self.pause = None;
        self.waits_for_sync = false;
        self.is_silent = false;
        (self.cycle_armed, self.sync_armed, self.sync_runs) = (false, false, false);
    }
}
