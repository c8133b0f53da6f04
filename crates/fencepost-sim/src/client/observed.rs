//! The hook through which lock handles report their owners' calls to the observer.

use super::{DedicatedConnection, SimEnv};
use crate::exchange::MessageLabel;
use crate::owners::Operation;
use crate::world::WorldState;
use fencepost_lock::{DrawnTime, ObservedEnv, Reply, ResourceOperation, ResourceReply, ResourceRequest};
use fencepost_model::{
    BeliefEnd, Call, ClientEvent, DrawPurpose, EventKind, Instant, LockId, Mode, Mono, OpTag, Outcome,
    OwnerId, ProcessId, Site, Span, TenureId,
};
use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

pin_project_lite::pin_project! {
    /// Wraps a future so that its actions are attributed to an owner's operation. This includes dropping the
    /// future, which may start a clean-up.
    struct InOperation<'a, F> {
        env: &'a SimEnv,
        // The operation to which `work` is attributed. While `work` runs, this holds the enclosing operation.
        operation: Option<Rc<Operation>>,
        #[pin]
        work: Option<F>,
    }

    impl<F> PinnedDrop for InOperation<'_, F> {
        fn drop(this: Pin<&mut Self>) {
            let mut this = this.project();
            this.env.swap_operation(this.operation);
            this.work.set(None);
            this.env.swap_operation(this.operation);
        }
    }
}

impl<F: Future> Future for InOperation<'_, F> {
    type Output = F::Output;

    #[inline]
    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        this.env.swap_operation(this.operation);
        let polled = this.work.as_pin_mut().expect("only the destructor removes it").poll(context);
        this.env.swap_operation(this.operation);
        polled
    }
}

impl SimEnv {
    #[inline]
    fn swap_operation(&self, operation: &mut Option<Rc<Operation>>) {
        std::mem::swap(&mut self.shared.state.borrow_mut().clients.operation, operation);
    }

    #[inline]
    fn in_operation<F>(&self, tag: OpTag, tenure: Option<TenureId>, work: F) -> InOperation<'_, F> {
        let operation = Rc::new(Operation { tag, tenure, sends: Cell::new(0), randoms: Cell::new(0) });
        InOperation { env: self, operation: Some(operation), work: Some(work) }
    }

    /// Reports an owner's action, unless its process is dead. A process killed in the middle of a poll keeps
    /// running until it yields, and those actions must be ignored.
    fn report_if_alive(&self, what: impl FnOnce(&mut WorldState)) {
        self.with(|state| {
            if self.is_alive(state) {
                what(state);
            }
        });
    }
}

impl ObservedEnv for SimEnv {
    type Session = DedicatedConnection;

    fn begin(&self, owner: OwnerId, call: Call, lock: LockId, attempt: Option<u32>) -> OpTag {
        self.with(|state| {
            let tag = state.clients.next_tag(owner, attempt);
            if !self.is_alive(state) {
                return tag;
            }
            let caller = &mut state.clients.owners[owner.index()];
            (caller.open_call, caller.task) = (Some((tag, call, state.now)), state.clients.task);
            state.emit(EventKind::Client(ClientEvent::Invoked { tag, call, lock }));
            if call == Call::Acquire {
                state.acquire_appeared();
            }
            if call == Call::Release {
                let tenure = state.observer.tenures.tenure_held(tag.of_attempt());
                state.end_belief(tenure, BeliefEnd::Released);
            }
            tag
        })
    }

    fn tag_operation(&self, owner: OwnerId, attempt: u32) -> OpTag {
        self.with(|state| state.clients.next_tag(owner, Some(attempt)))
    }

    fn end(&self, tag: OpTag, call: Call, lock: LockId, mode: Mode, outcome: Outcome) -> Option<TenureId> {
        self.with(|state| {
            self.is_alive(state).then(|| state.call_returned(tag, call, lock, mode, outcome)).flatten()
        })
    }

    fn while_stopped(&self) -> impl Future<Output = ()> {
        poll_fn(
            |_| if self.with(|state| state.waits_to_resume(self)) { Poll::Pending } else { Poll::Ready(()) },
        )
    }

    fn run_tagged<F: Future>(
        &self,
        tag: OpTag,
        tenure: Option<TenureId>,
        work: F,
    ) -> impl Future<Output = F::Output> {
        self.in_operation(tag, tenure, work)
    }

    fn run_cancellable<F: Future + Unpin>(
        &self,
        tag: OpTag,
        work: F,
    ) -> impl Future<Output = Option<F::Output>> {
        let mut work = self.in_operation(tag, None, work);
        poll_fn(move |context| {
            if self.shared.state.borrow_mut().clients.takes_cancel(tag) {
                return Poll::Ready(None);
            }
            Pin::new(&mut work).poll(context).map(Some)
        })
    }

    fn report_loss(&self, tenure: TenureId) {
        self.report_if_alive(|state| state.end_belief(tenure, BeliefEnd::Lost));
    }

    fn report_renewal(&self, tenure: TenureId, deadline: Option<Mono>) {
        self.report_if_alive(|state| state.extend_belief(tenure, deadline));
    }

    fn report_held_back(&self, tag: OpTag) {
        self.report_if_alive(|state| state.emit(EventKind::Client(ClientEvent::HeldBack { tag })));
    }

    fn report_abandoned(&self, tenure: TenureId) {
        let mut state = self.shared.state.borrow_mut();
        if self.is_alive(&state) {
            state.end_belief(tenure, BeliefEnd::TaskEnded);
        }
    }

    fn report_job(&self) {
        self.report_if_alive(|state| match state.in_tail {
            true => state.late_jobs += 1,
            false => state.jobs += 1,
        });
    }

    fn may_begin(&self) -> bool {
        self.with(|state| !state.in_tail)
    }

    fn draw(&self, owner: OwnerId, what: DrawnTime) -> Span {
        self.with(|state| {
            let owner_state = &state.clients.owners[owner.index()];
            let (distribution, purpose) = match what {
                DrawnTime::Hold => (&state.plan.workload.hold, DrawPurpose::Hold),
                DrawnTime::Think => (&state.plan.workload.think, DrawPurpose::Think),
            };
            let origin =
                state.draws.origins.owner(owner, owner_state.incarnation, owner_state.next_op + 1, 0);
            let drawn = distribution.quantile(state.draws.draw(purpose, origin, 0));
            match (what, state.plan.workload.first_work_ends) {
                (DrawnTime::Hold, Some(end)) => {
                    drawn.max(end.saturating_sub(state.now.since(Instant::START)))
                }
                _ => drawn,
            }
        })
    }

    fn session(&self) -> DedicatedConnection {
        self.dedicated_connection(self.with(|state| state.site(Site::Resource)))
    }

    fn resource(
        &self,
        session: Option<&DedicatedConnection>,
        request: ResourceRequest,
        deadline: Mono,
    ) -> impl Future<Output = Reply<ResourceReply>> {
        let env = self.clone();
        async move {
            let server = env.with(|state| state.site(request.operation.site()));
            env.operate(session, label_of(request.operation), (server, request), deadline).await
        }
    }
}

/// The names of an operation's request and of its answer.
#[doc(hidden)]
pub const fn label_of(operation: ResourceOperation) -> MessageLabel {
    match operation {
        ResourceOperation::Read => MessageLabel { ask: "read", answer: "read-reply" },
        ResourceOperation::Write { .. } | ResourceOperation::Cancel { .. } => {
            MessageLabel { ask: "write", answer: "write-reply" }
        }
        ResourceOperation::Commit => MessageLabel { ask: "commit", answer: "commit-reply" },
        ResourceOperation::RollBack => MessageLabel { ask: "rollback", answer: "rollback-reply" },
        ResourceOperation::Charge { .. } => MessageLabel { ask: "charge", answer: "charge-reply" },
    }
}

impl WorldState {
    fn site(&self, site: Site) -> ProcessId {
        self.roster.process_at(site).unwrap_or_else(|| panic!("the run has no {}", site.name()))
    }
}
