//! The main loop. It runs the scheduled steps in order, each with all the work that it causes at the same
//! instant.

use super::servers::Servers;
use super::tasks::{StartClient, Tasks};
use super::{Notification, ScheduledStep};
use crate::client::{Shared, SimEnv};
use crate::panics::{contain, quiet_panics};
use crate::runtime::RuntimeClock;
use crate::server::{Server, ServerContext, StartKind};
use crate::waker;
use fencepost_model::{EndOfRun, Finding, Instant, OwnerId, ProcessId, ProcessRole};
use std::rc::Rc;

pub(crate) struct World<'a> {
    pub shared: Rc<Shared>,
    servers: Servers,
    pub(super) tasks: Tasks,
    start_client: &'a StartClient<'a>,
    pub(super) runtime: RuntimeClock,
    /// The number of the run, by which its wakers are recognised.
    pub(super) run: u32,
    /// See [`RunOptions::early_tail`](crate::RunOptions::early_tail).
    pub has_early_tail: bool,
}

/// Work that is due at the current instant.
enum Next {
    Notify(Notification),
    Poll(u32),
}

impl<'a> World<'a> {
    pub fn new(
        shared: Rc<Shared>,
        servers: Vec<Option<Box<dyn Server>>>,
        tasks: Tasks,
        start_client: &'a StartClient<'a>,
        runtime: RuntimeClock,
    ) -> World<'a> {
        quiet_panics();
        let run = waker::begin_run();
        let servers = Servers(servers);
        World { shared, servers, tasks, start_client, runtime, run, has_early_tail: false }
    }

    /// Runs the work that is due before the first step.
    pub fn begin(&mut self) {
        self.settle();
    }

    /// Runs until the step count reaches `steps`. Returns how the run ended if it finishes or uses up its
    /// budget before that.
    pub fn run_until(&mut self, steps: u64) -> Option<EndOfRun> {
        while steps == u64::MAX || self.shared.state.borrow().steps < steps {
            let end = self.take_step();
            if end.is_some() {
                return end;
            }
        }
        None
    }

    /// Runs the next step and all the work that it causes at the same instant. Returns `Some` if the run has
    /// ended.
    #[inline]
    fn take_step(&mut self) -> Option<EndOfRun> {
        let is_settled = {
            let state = &mut *self.shared.state.borrow_mut();
            let Some(at) = state.queue.next_at() else { return Some(EndOfRun::Complete) };
            if state.observer.next_at() <= at {
                // The observer's reports may schedule something before the step that was next.
                state.expire_until(at);
                return None;
            }
            state.now = at;
            state.steps += 1;
            if state.steps > state.budget.steps || state.network.bytes > state.budget.bytes {
                state.flooded();
                return Some(EndOfRun::OutOfBudget);
            }
            match state.queue.pop() {
                Some((_, ScheduledStep::End)) | None => return Some(EndOfRun::Complete),
                Some((_, step)) => self.servers.step(state, step),
            }
            state.is_settled() && !waker::has_woken()
        };
        if !is_settled {
            self.settle();
        }
        if self.tasks.live > 0 {
            return None;
        }
        if self.shared.state.borrow().in_tail {
            return Some(EndOfRun::Complete);
        }
        if self.has_early_tail && !self.shared.state.borrow().network.has_requests() {
            self.shared.state.borrow_mut().calm();
            self.settle();
        }
        None
    }

    /// Does everything that is left to do at this instant: delivers notifications, and polls the
    /// tasks that are ready.
    fn settle(&mut self) {
        while let Some(next) = self.next() {
            match next {
                Next::Notify(notification) => self.notify(notification),
                Next::Poll(task) => self.poll(task),
            }
            self.adopt();
        }
    }

    /// `None` if there is nothing to do at this instant.
    #[inline]
    fn next(&mut self) -> Option<Next> {
        let state = &mut *self.shared.state.borrow_mut();
        if state.faults.are_due() {
            state.fire_due();
        }
        if let Some(notification) = state.notifications.pop_front() {
            return Some(Next::Notify(notification));
        }
        if state.clients.ready.is_empty() {
            waker::take_woken(&mut state.clients.ready);
        }
        state.clients.ready.pop_front().map(Next::Poll)
    }

    fn notify(&mut self, notification: Notification) {
        match notification {
            Notification::Died(process, death) => {
                let died = |server: &mut dyn Server, world: &mut ServerContext<'_>| server.died(world, death);
                self.servers.serve(&mut self.shared.state.borrow_mut(), process, None, died);
                // The process is already dead, so its tasks' destructors cannot affect other machines.
                self.drop_tasks_of(process);
            }
            Notification::Started(process) => self.start_process(process),
            other => self.servers.notify(&mut self.shared.state.borrow_mut(), other),
        }
    }

    fn start_process(&mut self, process: ProcessId) {
        let (role, incarnation) = {
            let state = &mut *self.shared.state.borrow_mut();
            state.clients.calls = 0;
            (state.machines[process].role, state.machines[process].incarnation)
        };
        match role {
            ProcessRole::Server | ProcessRole::Resource => {
                let boot = if incarnation == 0 { StartKind::First } else { StartKind::Again };
                let state = &mut self.shared.state.borrow_mut();
                self.servers.serve(state, process, None, |server, world| server.start(world, boot));
            }
            ProcessRole::Client | ProcessRole::Probe => {
                let env = SimEnv { shared: self.shared.clone(), process, incarnation };
                let start = self.start_client;
                if let Err(finding) = contain(|| start(&env, role)) {
                    self.shared.state.borrow_mut().misbehaved(None, finding);
                }
            }
        }
    }

    /// Reports each owner whose call stayed open throughout the final fault-free period.
    pub fn find_calls_that_never_returned(&mut self, tail_began: Instant) {
        let state = &mut *self.shared.state.borrow_mut();
        for index in 0..state.clients.owners.len() {
            let owner = &state.clients.owners[index];
            let Some((_, call, since)) = owner.open_call else { continue };
            if since < tail_began && state.machines[owner.process].running() {
                let finding = Finding::NeverReturned(format!("{call:?}").to_lowercase());
                state.misbehaved(Some(OwnerId(index as u32)), finding);
            }
        }
    }

    /// Drops every task while the simulated world still exists, because destructors call into it. All
    /// processes count as dead by now, so this cannot affect the run. Returns the task slots for reuse.
    pub fn close(mut self) -> Tasks {
        for process in self.shared.state.borrow_mut().machines.processes_mut() {
            process.alive = false;
        }
        self.drop_all_tasks();
        self.tasks
    }
}
