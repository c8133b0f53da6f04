//! The simulated server of registers.

mod operations;

use super::{AcceptedVersion, Acceptor, BallotCheck, RegisterAnswer, RegisterRequest, RegisterState, log};
use crate::stores::log_file::drop_torn_tail;
use crate::stores::written;
use fencepost_model::{EndReason, FaultKind, RowChange, StoreValue};
use fencepost_sim::{DeathCause, Operation, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;

const FILE: &str = "registers.log";
/// The size in bytes above which the log file may be compacted. It must also have doubled since the last
/// compaction.
const REWRITE_MIN: usize = 4096;

/// The data that a node syncs to its disk before it answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncPolicy {
    /// Nothing: a restarted node is empty.
    None,
    /// Only promises are synced. Accepted versions are written, but synced with the next promise.
    PromisesOnly,
    /// Promises and accepted versions.
    Always,
}

/// A request that was executed, and whose answer may have to wait for the disk.
struct Executed {
    from: ReplyTo,
    key: Arc<str>,
    answer: RegisterAnswer,
    /// The register's new state; `None` if the request did not change it.
    register: Option<RegisterState>,
    /// Whether the request was an `Accept`.
    accepts: bool,
}

/// A node: a single-threaded server of registers. It writes changes to its log, syncs the log, and
/// then answers. Requests that arrive meanwhile are queued, and handled in one turn with one sync.
pub struct RegisterServer {
    durability: SyncPolicy,
    ballots: BallotCheck,
    /// Whether the defect `accept-keeps-old-promise` is planted.
    keeps_old_promise: bool,
    /// The current state, including changes that are still being synced.
    acceptor: Acceptor,
    /// The state that clients may have seen, without the changes that are still being synced.
    visible: Acceptor,
    batch: Vec<Executed>,
    waits_for_sync: bool,
    inputs: VecDeque<(ReplyTo, RegisterRequest)>,
    log_length: usize,
    log_length_rewritten: usize,
    /// Whether the last crash lost state that clients may have seen.
    lost: bool,
}

impl RegisterServer {
    pub fn new(durability: SyncPolicy, ballots: BallotCheck) -> RegisterServer {
        RegisterServer {
            durability,
            ballots,
            keeps_old_promise: false,
            acceptor: Acceptor::new(ballots),
            visible: Acceptor::new(ballots),
            batch: Vec::new(),
            waits_for_sync: false,
            inputs: VecDeque::new(),
            log_length: 0,
            log_length_rewritten: 0,
            lost: false,
        }
    }

    pub(crate) fn keeping_old_promise(self, keeps_old_promise: bool) -> RegisterServer {
        RegisterServer { keeps_old_promise, ..self }
    }

    fn execute(&mut self, from: ReplyTo, request: &RegisterRequest) {
        let old_promise = self.keeps_old_promise.then(|| self.acceptor.register(request.key()).promised);
        let (answer, mut register) = self.acceptor.execute(request);
        let accepts = matches!(request, RegisterRequest::Accept { .. });
        if let (true, Some(promised), Some(register)) = (accepts, old_promise, &mut register) {
            register.promised = promised;
            self.acceptor.set(request.key(), *register);
        }
        self.batch.push(Executed { from, key: request.key().clone(), answer, register, accepts });
    }

    /// Whether the answer has to wait for a sync.
    fn must_sync(&self, done: &Executed) -> bool {
        done.register.is_some()
            && match self.durability {
                SyncPolicy::None => false,
                SyncPolicy::PromisesOnly => !done.accepts,
                SyncPolicy::Always => true,
            }
    }

    /// Ends a batch of requests: writes the log, syncs it if necessary, and replies.
    fn end_batch(&mut self, world: &mut ServerContext<'_>) {
        if self.durability != SyncPolicy::None {
            self.write_log(world);
        }
        if self.batch.iter().any(|done| self.must_sync(done)) {
            self.waits_for_sync = true;
            world.sync(0);
        } else {
            self.answer(world);
        }
    }

    fn write_log(&mut self, world: &mut ServerContext<'_>) {
        let mut records = Vec::new();
        for done in &self.batch {
            if let Some(register) = &done.register {
                log::append(&mut records, &done.key, register);
            }
        }
        if !records.is_empty() {
            world.disk().append(FILE, &records);
            self.log_length += records.len();
        }
    }

    /// Reports the changes of the current batch of requests, and sends their replies.
    fn answer(&mut self, world: &mut ServerContext<'_>) {
        for done in std::mem::take(&mut self.batch) {
            world.on_behalf_of(&done.from);
            self.report(world, &done);
            world.reply(&done.from, done.answer);
        }
        if self.log_length > REWRITE_MIN.max(2 * self.log_length_rewritten) {
            let rewritten = log::rewritten(&self.acceptor);
            (self.log_length, self.log_length_rewritten) = (rewritten.len(), rewritten.len());
            world.disk().replace(FILE, rewritten);
        }
    }

    fn report(&mut self, world: &mut ServerContext<'_>, done: &Executed) {
        match done.register {
            Some(register) => {
                if done.accepts {
                    report_accepted(world, &done.key, self.visible.register(&done.key), register.accepted);
                }
                self.visible.set(&done.key, register);
            }
            None if matches!(done.answer, RegisterAnswer::Outbid(_)) && done.accepts => {
                world.report_row(&done.key, RowChange::Attempted);
            }
            None => {}
        }
    }
}

/// Reports a register's newly accepted version as two store events: its number under a separate key, and then
/// its content. If the register was empty and stays empty, the second event is `Attempted`.
fn report_accepted(
    world: &mut ServerContext<'_>,
    key: &Arc<str>,
    before: RegisterState,
    accepted: Option<AcceptedVersion>,
) {
    let Some(AcceptedVersion { version, .. }) = accepted else { return };
    let value = StoreValue::Integer(version.number as i64);
    world.report_row(&version_row(key), written(value, before.accepted.is_some()));
    let had_content = before.accepted.is_some_and(|accepted| accepted.version.content.is_some());
    let change = match (had_content, version.content) {
        (_, Some(value)) => written(value, had_content),
        (true, None) => RowChange::Removed { reason: EndReason::Deleted },
        (false, None) => RowChange::Attempted,
    };
    world.report_row(key, change);
}

fn version_row(key: &str) -> Arc<str> {
    Arc::from(format!("version:{key}"))
}

impl Server for RegisterServer {
    fn syncs_at_start(&self) -> bool {
        true
    }

    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        let registers = log::load(world.disk().read(FILE));
        let whole = drop_torn_tail(world, FILE);
        (self.log_length, self.log_length_rewritten) = (whole, whole);
        world.report_up(boot == StartKind::Again && std::mem::take(&mut self.lost));
        self.acceptor = Acceptor::new(self.ballots);
        registers.iter().for_each(|(key, register)| self.acceptor.set(key, *register));
        // Emit store events for the writes that reached the disk but were not acknowledged before the crash.
        // Attribute each to the client that sent it.
        for done in std::mem::take(&mut self.batch) {
            world.on_behalf_of(&done.from);
            self.report(world, &done);
        }
        world.by_itself();
        for (key, register) in &registers {
            let reported = self.visible.register(key);
            if reported.accepted != register.accepted {
                report_accepted(world, key, reported, register.accepted);
            }
        }
        self.visible = self.acceptor.clone();
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let request: RegisterRequest = *body.downcast().expect("clients send a `RegisterRequest`");
        if !matches!(request, RegisterRequest::Read { .. }) && world.turns_away(&from, true) {
            return;
        }
        if self.waits_for_sync {
            return self.inputs.push_back((from, request));
        }
        self.execute(from, &request);
        self.end_batch(world);
    }

    fn synced(&mut self, world: &mut ServerContext<'_>, _ticket: u32) {
        if !std::mem::take(&mut self.waits_for_sync) {
            return;
        }
        self.answer(world);
        for (from, request) in std::mem::take(&mut self.inputs) {
            self.execute(from, &request);
        }
        self.end_batch(world);
    }

    fn offers(&self, kind: FaultKind) -> bool {
        kind.is_about_data()
    }

    fn back_up(&self) -> Option<Rc<dyn Any>> {
        Some(Rc::new(self.visible.clone()))
    }

    fn operate(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        self.undergo(world, operation)
    }

    fn died(&mut self, world: &mut ServerContext<'_>, _death: DeathCause) {
        let registers = log::load(world.disk().read(FILE));
        let on_disk = |key: &str| registers.get(key).copied().unwrap_or_default();
        let mut lost = Vec::new();
        for (key, reported) in self.visible.iter() {
            let kept = on_disk(key);
            self.lost |= kept.promised < reported.promised;
            if kept.accepted_ballot() < reported.accepted_ballot() {
                lost.push((key.clone(), *reported));
            }
        }
        self.lost |= !lost.is_empty();
        for (key, reported) in lost {
            world.report_row(&version_row(&key), RowChange::Removed { reason: EndReason::LostInRestart });
            if reported.accepted.is_some_and(|accepted| accepted.version.content.is_some()) {
                world.report_row(&key, RowChange::Removed { reason: EndReason::LostInRestart });
            }
            self.visible.set(&key, RegisterState::default());
        }
        self.batch.retain(|done| {
            let survived = |register: RegisterState| {
                done.accepts && on_disk(&done.key).accepted_ballot() >= register.accepted_ballot()
            };
            done.register.is_some_and(survived)
        });
        self.inputs.clear();
        self.waits_for_sync = false;
    }
}
