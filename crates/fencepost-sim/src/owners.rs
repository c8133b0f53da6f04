//! The part of the world that clients change: the operations of owners, and the tasks that are ready.

use crate::exchange::{Exchange, Wait, WaitStatus};
use fencepost_model::{Call, Instant, LockId, Mono, OpTag, OwnerId, ProcessId, Roster, TenureId};
use std::any::Any;
use std::cell::Cell;
use std::collections::VecDeque;
use std::rc::Rc;

/// The number of calls that a task may make to its environment without yielding before it counts as spinning.
const CALLS_WITHOUT_WAITING: u32 = 100_000;

/// The context of one operation of an owner, such as an acquire. Its messages and tasks may outlive the call.
pub(crate) struct Operation {
    pub tag: OpTag,
    pub tenure: Option<TenureId>,
    pub sends: Cell<u32>,
    pub randoms: Cell<u32>,
}

pub(crate) struct OwnerState {
    pub process: ProcessId,
    pub incarnation: u16,
    pub next_op: u32,
    /// The owner's pending lock call, with its tag and its start time.
    pub open_call: Option<(OpTag, Call, Instant)>,
    /// The operation number of an acquire that has been cancelled.
    pub cancelled: Option<u32>,
    pub task: u32,
    /// The lock of the owner's last acquire or release, if that call failed.
    pub failed_at: Option<LockId>,
}

/// The state of all client code. The tasks' futures are stored outside the simulated world, so that they can
/// borrow the world while they are polled.
#[derive(Default)]
pub(crate) struct Clients {
    pub owners: Vec<OwnerState>,
    /// The tasks that are ready to be polled, in order.
    pub ready: VecDeque<u32>,
    /// The task that is running now, or ran last.
    pub task: u32,
    /// The operation whose code is running.
    pub operation: Option<Rc<Operation>>,
    /// The number of calls that the running code may still make before it counts as spinning.
    pub calls_left: u32,
    /// The cached monotonic time of the running task's machine. `None` between polls, and whenever a fault may
    /// affect the reading.
    pub clock: Option<Mono>,
}

impl Clients {
    pub fn begin(&mut self, roster: &Roster) {
        self.reset_calls();
        self.owners.extend(roster.owners.iter().map(|entry| OwnerState {
            process: entry.process,
            incarnation: 0,
            next_op: 0,
            open_call: None,
            cancelled: None,
            task: u32::MAX,
            failed_at: None,
        }));
    }

    pub fn clear(&mut self) {
        let Clients { owners, clock, ready, task, operation, calls_left } = self;
        owners.clear();
        ready.clear();
        (*task, *operation, *calls_left, *clock) = (0, None, 0, None);
    }

    #[inline]
    pub fn reset_calls(&mut self) {
        self.calls_left = CALLS_WITHOUT_WAITING + 1;
    }

    #[inline]
    pub fn leave_task(&mut self) {
        (self.operation, self.clock) = (None, None);
    }

    pub fn owners_in(&mut self, process: ProcessId) -> impl Iterator<Item = &mut OwnerState> {
        self.owners.iter_mut().filter(move |owner| owner.process == process)
    }

    /// The owner whose operation is running.
    #[inline]
    pub fn running_owner(&self) -> Option<OwnerId> {
        self.operation.as_ref().map(|operation| operation.tag.owner)
    }

    /// Completes a wait and wakes its task, unless the wait has already ended.
    #[inline(always)]
    pub fn end_wait(&mut self, wait: &Wait, status: WaitStatus) {
        if let Some(task) = wait.end(status) {
            self.ready.push_back(task);
        }
    }

    /// Hands an answer to the task that waits for it. A late or repeated answer is dropped.
    #[inline(always)]
    pub fn answer(&mut self, exchange: &Exchange, body: Box<dyn Any>) {
        if exchange.wait.is_open() {
            exchange.answer.set(Some(body));
            self.end_wait(&exchange.wait, WaitStatus::Answered);
        }
    }

    /// Allocates the tag that identifies an owner's next operation.
    pub fn next_tag(&mut self, owner: OwnerId, attempt: Option<u32>) -> OpTag {
        let state = &mut self.owners[owner.index()];
        state.next_op += 1;
        let op = state.next_op;
        OpTag { owner, incarnation: state.incarnation, attempt: attempt.unwrap_or(op), op }
    }

    /// Returns whether this acquire has been cancelled, and clears the cancellation.
    pub fn takes_cancel(&mut self, tag: OpTag) -> bool {
        let cancelled = &mut self.owners[tag.owner.index()].cancelled;
        let taken = *cancelled == Some(tag.op);
        if taken {
            *cancelled = None;
        }
        taken
    }
}
