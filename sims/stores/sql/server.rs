//! The simulated SQL server: connects the engine to the network and the write-ahead log, and reports store
//! events.

mod operations;

use super::data::ProtectedData;
use super::log::{HEARTBEATS, LoggedAccess, LoggedCommit, Role, WriteAheadLog};
use super::pooler::Pooler;
use super::{
    RowWrites, SessionEffect, SqlAnswer, SqlEngine, SqlError, SqlRow, SqlSessionId, SqlSettings, Statement,
};
use fencepost_lock::{ResourceRequest, ResourceResult};
use fencepost_model::{EndReason, FaultKind, Mono, Plan, ProcessId, RowChange, Span, StoreValue};
use fencepost_sim::{ConnectionId, DeathCause, Operation, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;
use std::rc::Rc;
use std::sync::Arc;

/// The key suffix for a row's `version` column in store events. That event comes just before the row's own.
pub(crate) const VERSION_SUFFIX: &str = ":version";

/// The first timer id for clients' TCP keepalives. Lower ids are session timers.
const KEEPALIVE: u32 = 1 << 31;
const HEARTBEAT: u32 = u32::MAX;

#[derive(Clone)]
pub(super) struct Request {
    /// The client id from the server's last reply on this connection; `None` for the first statement.
    pub client: Option<usize>,
    pub statement: Statement,
    pub wait: Span,
    /// A read or a write of the protected data, which takes effect if the statement succeeds.
    pub access: Option<ResourceRequest>,
    /// Whether the client knows several servers, and uses only the primary among them.
    pub needs_primary: bool,
}

/// A statement's answer, and the client id to send with the next statement; `None` if the server has refused
/// the connection.
pub(super) type Response = (SqlAnswer, Option<usize>);

/// The last request that a session has run.
struct LastRequest {
    from: ReplyTo,
    client: usize,
    /// The time of the session's next timer; `None` if it has none.
    timer: Option<Mono>,
    access: Option<ResourceRequest>,
}

/// The place of a lock in the database, which decides what an operator can do to it.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum LocksKept {
    InRows,
    InSessions,
}

/// A simulated SQL server, either the primary or its standby.
///
/// In store events, a lock taken by a session appears as `Created`, and a committed row as `Changed`. The
/// event's value is the row's lease expiry (column `until`), or an opaque value if the row has no owner.
pub(crate) struct SqlServer {
    settings: SqlSettings,
    keeps: LocksKept,
    engine: SqlEngine,
    pooler: Pooler,
    log: WriteAheadLog,
    /// Each session's last request, indexed by session id.
    requests: Vec<LastRequest>,
    locks_granted: u64,
    data: ProtectedData,
}

impl SqlServer {
    /// Creates the SQL server for the server machine with this index.
    pub fn boxed(settings: SqlSettings, keeps: LocksKept, plan: &Plan, index: usize) -> Box<dyn Server> {
        let (role, other) = if index == 0 { (Role::Primary, "replica") } else { (Role::Standby, "store") };
        let peer = plan.machines.iter().position(|machine| machine.role == other);
        let log = WriteAheadLog::new(role, settings.replication, peer.map(|place| ProcessId(place as u32)));
        let (engine, pooler) = (SqlEngine::new(settings.rules()), Pooler::default());
        let data = ProtectedData::of(plan);
        Box::new(SqlServer {
            settings,
            keeps,
            engine,
            pooler,
            log,
            requests: Vec::new(),
            locks_granted: 0,
            data,
        })
    }

    /// Applies the commits that have become durable, and handles the engine's pending replies, lock changes
    /// and commits.
    fn process_effects(&mut self, world: &mut ServerContext<'_>) {
        self.engine.set_time(world.mono(), world.wall());
        let is_primary = self.log.role == Role::Primary;
        while let Some(commit) = self.log.next_durable() {
            self.engine.apply(&commit.writes);
            if is_primary {
                world.on_behalf_of(&commit.cause);
                commit.writes.rows().for_each(|(key, row)| report(world, key, row));
                commit.session.into_iter().for_each(|session| self.engine.committed(session));
            }
            if let Some(LoggedAccess { request, client }) = commit.access {
                let result = self.data.access(request);
                if let Some(client) = client.filter(|_| is_primary) {
                    answer_access(world, (&commit.cause, client), request, result);
                }
            }
        }
        while let Some((session, effect)) = self.engine.next_effect() {
            self.handle_effect(world, session, effect);
        }
    }

    fn handle_effect(&mut self, world: &mut ServerContext<'_>, session: SqlSessionId, effect: SessionEffect) {
        let LastRequest { from, client, access, .. } = &self.requests[session];
        match effect {
            SessionEffect::Answered(answer) => {
                match (answer, access) {
                    (SqlAnswer::Failed(_), _) => world.reply_without_effect(from, (answer, Some(*client))),
                    (_, Some(request)) if self.settings.keeps_data() => {
                        let access = Some(LoggedAccess { request: *request, client: Some(*client) });
                        let writes = RowWrites::default();
                        self.log.append(
                            world,
                            LoggedCommit { writes, session: None, access, cause: from.clone() },
                        );
                    }
                    (_, Some(request)) => {
                        answer_access(world, (from, *client), *request, self.data.access(*request))
                    }
                    _ => world.reply(from, (answer, Some(*client))),
                }
                if !self.engine.is_in_transaction(session) {
                    self.pooler.transaction_ended(*client, self.settings.pooler);
                }
                self.set_timer(world, session);
            }
            SessionEffect::Locked(name) => {
                // Attribute the grant to its request by id, without the send time, so that waiting for the
                // lock does not count as network delay.
                self.locks_granted += 1;
                let request = (u64::from(world.me().0), self.locks_granted);
                world.name_request(request, from);
                world.on_behalf_of_named(request);
                let value = StoreValue::Integer(session as i64);
                world.report_row(&name, RowChange::Created { value, lives: None });
            }
            SessionEffect::Unlocked(name, reason) => {
                match reason {
                    EndReason::SessionEnded => world.by_itself(),
                    _ => world.on_behalf_of(from),
                }
                world.report_row(&name, RowChange::Removed { reason });
            }
            SessionEffect::Commits(writes) => {
                self.log.append(
                    world,
                    LoggedCommit { writes, session: Some(session), access: None, cause: from.clone() },
                );
            }
            SessionEffect::Ended => self.pooler.session_ended(session, *client),
        }
    }

    fn set_timer(&mut self, world: &mut ServerContext<'_>, session: SqlSessionId) {
        let timer = &mut self.requests[session].timer;
        if let Some(due) = self.engine.deadline(session).filter(|due| timer.is_none_or(|set| *due < set)) {
            // A later timer is set in stages. Otherwise each new keepalive would be sorted in before all such timers.
            let due = due.min(self.engine.now() + self.settings.keepalive_idle);
            *timer = Some(due);
            world.timer(due, session as u32);
        }
    }

    fn keep_alive(&mut self, world: &mut ServerContext<'_>, client: usize) {
        match self.pooler.keep_alive(client, world, &self.settings) {
            Some(next) => world.timer(next, KEEPALIVE + client as u32),
            None => self.pooler.close(client, &mut self.engine),
        }
    }

    fn heartbeat(&mut self, world: &mut ServerContext<'_>) {
        if !self.log.needs_heartbeats() {
            return;
        }
        let next = world.mono() + Span(self.settings.detect.0 / HEARTBEATS);
        world.detector_timer(next, HEARTBEAT, self.settings.detect.saturating_mul(3));
        if self.log.heartbeat(world) {
            self.report_table(world);
            world.promoted();
        }
    }

    /// Reports the last write to each row, so that the checkers can tell what a failover has lost.
    fn report_table(&self, world: &mut ServerContext<'_>) {
        let mut reported = Vec::new();
        for commit in self.log.commits.iter().rev() {
            for (key, row) in commit.writes.rows() {
                if !reported.contains(&key) {
                    reported.push(key);
                    let request = (u64::MAX, reported.len() as u64);
                    world.name_request(request, &commit.cause);
                    world.on_behalf_of_named(request);
                    report(world, key, row);
                }
            }
        }
    }
}

fn answer_access(
    world: &mut ServerContext<'_>,
    (from, client): (&ReplyTo, usize),
    request: ResourceRequest,
    result: ResourceResult,
) {
    world.on_behalf_of(from);
    world.report_access(request, result);
    world.reply_without_effect(from, (SqlAnswer::Data(result.reply), Some(client)));
}

fn report(world: &mut ServerContext<'_>, key: &Arc<str>, row: Option<SqlRow>) {
    let Some(row) = row else {
        return world.report_row(key, RowChange::Removed { reason: EndReason::Deleted });
    };
    let changed = |value| RowChange::Changed { value, lives: None };
    if row.owner == 0 {
        return world.report_row(key, changed(StoreValue::Opaque(0)));
    }
    if row.version > 0 {
        world.report_row(
            &[key, VERSION_SUFFIX].concat().into(),
            changed(StoreValue::Integer(row.version as i64)),
        );
    }
    world.report_row(key, changed(StoreValue::Integer(row.until.0)));
}

impl Server for SqlServer {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        if boot == StartKind::Again {
            self.log.recover(world);
            world.report_up(false);
        }
        self.heartbeat(world);
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let Request { client, statement, wait, access, needs_primary } =
            *body.downcast().expect("clients use the driver");
        let refusal = |error| -> Response { (SqlAnswer::Failed(error), None) };
        // A standby has session locks of its own, and refuses only statements about rows.
        let writes_nothing = access.is_none() && !matches!(statement, Statement::Row(..));
        let suits_standby = self.log.role == Role::Standby && writes_nothing && !needs_primary;
        let Some(connection) = from.connection().filter(|_| self.log.accepts_clients() || suits_standby)
        else {
            return world.reply_without_effect(&from, refusal(SqlError::NotPrimary));
        };
        if operations::turns_away(world, &from, &statement) {
            return;
        }
        let now = world.mono();
        self.engine.set_time(now, world.wall());
        let client = client.unwrap_or_else(|| {
            let client = self.pooler.accept(connection, now);
            self.keep_alive(world, client);
            client
        });
        let Some(session) = self.pooler.session(client, connection, now, &mut self.engine) else {
            return world.reply_without_effect(&from, refusal(SqlError::SessionEnded));
        };
        match self.requests.get_mut(session) {
            Some(last) => *last = LastRequest { from, client, timer: last.timer, access },
            None => self.requests.push(LastRequest { from, client, timer: None, access }),
        }
        self.engine.execute(session, statement, wait);
        self.process_effects(world);
        self.set_timer(world, session);
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, timer: u32) {
        match timer {
            HEARTBEAT => self.heartbeat(world),
            KEEPALIVE.. => self.keep_alive(world, (timer - KEEPALIVE) as usize),
            _ => {
                let (session, now) = (timer as usize, world.mono());
                self.requests[session].timer.take_if(|set| *set <= now);
                self.engine.set_time(now, world.wall());
                self.engine.expire(session);
                self.set_timer(world, session);
            }
        }
        self.process_effects(world);
    }

    fn disconnected(&mut self, world: &mut ServerContext<'_>, _: ProcessId, connection: ConnectionId) {
        if let Some(client) = self.pooler.client_on(connection) {
            self.pooler.close(client, &mut self.engine);
            self.process_effects(world);
        }
    }

    fn datagram(&mut self, world: &mut ServerContext<'_>, from: ProcessId, body: Box<dyn Any>) {
        if self.log.receive(world, from, *body.downcast().expect("servers only exchange their logs")) {
            self.engine.shut_down();
            world.demoted();
        }
        self.process_effects(world);
    }

    fn synced(&mut self, world: &mut ServerContext<'_>, ticket: u32) {
        self.log.synced(world, ticket as usize);
        self.process_effects(world);
    }

    fn offers(&self, kind: FaultKind) -> bool {
        match kind {
            FaultKind::Failover => self.settings.has_standby(),
            FaultKind::RefuseWrites | FaultKind::Flush => self.keeps == LocksKept::InRows,
            _ => kind.is_about_data(),
        }
    }

    fn back_up(&self) -> Option<Rc<dyn Any>> {
        Some(Rc::new(self.log.visible().to_vec()))
    }

    fn operate(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        self.undergo(world, operation)
    }

    fn died(&mut self, world: &mut ServerContext<'_>, _: DeathCause) {
        self.engine.shut_down();
        self.process_effects(world);
    }
}
