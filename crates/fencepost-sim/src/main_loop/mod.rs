//! The main loop. It runs the scheduled steps in order, each with all the work that it causes at the same
//! instant.

mod servers;
mod tasks;

pub(crate) use tasks::{StartClient, Tasks};

use crate::client::{Shared, SimEnv};
use crate::interruption::{Interrupted, Interruption, STEPS_BETWEEN_CHECKS};
use crate::panics::{catch_finding, quiet_panics};
use crate::server::{Server, ServerContext, StartKind};
use crate::waker;
use crate::world::{Notification, ScheduledStep};
use fencepost_model::{EndOfRun, Finding, Instant, OwnerId, ProcessId, ProcessRole};
use servers::Servers;
use std::rc::Rc;

pub(crate) struct World<'a> {
    pub shared: Rc<Shared>,
    servers: Servers,
    tasks: Tasks,
    start_client: &'a StartClient<'a>,
    /// The number of the run, by which its wakers are recognised.
    run: u32,
}

impl<'a> World<'a> {
    pub fn new(
        shared: Rc<Shared>,
        servers: Vec<Option<Box<dyn Server>>>,
        tasks: Tasks,
        start_client: &'a StartClient<'a>,
    ) -> World<'a> {
        quiet_panics();
        let run = waker::begin_run();
        let servers = Servers(servers);
        World { shared, servers, tasks, start_client, run }
    }

    /// Starts the processes that are waiting to start, without advancing time.
    pub fn begin(&mut self) {
        self.run_until_idle(&self.shared.clone());
    }

    /// Like [`run_until`](World::run_until), but fails during an [`Interruption`].
    pub fn run_unless_interrupted(&mut self, steps: u64) -> Result<Option<EndOfRun>, Interrupted> {
        loop {
            let next = steps.min(self.shared.state.borrow().steps + STEPS_BETWEEN_CHECKS);
            let end = self.run_until(next);
            if end.is_some() || next == steps {
                return Ok(end);
            }
            if Interruption::is_active() {
                return Err(Interrupted);
            }
        }
    }

    /// Runs until the step count reaches `steps`. Returns how the run ended if it finishes or uses up its
    /// budget before that.
    pub fn run_until(&mut self, steps: u64) -> Option<EndOfRun> {
        let shared = &*self.shared.clone();
        loop {
            let mut state = shared.state.borrow_mut();
            if state.steps >= steps {
                return None;
            }
            if state.idle.has_postponed_timers() {
                state.resume_if_due();
            }
            let Some(at) = state.queue.next_at() else { return Some(EndOfRun::Complete) };
            if state.observer.next_at() <= at {
                // Report expired leases and deadlines first. They may trigger a fault that is due before this
                // step, so read the queue again afterwards.
                state.expire_until(at);
                continue;
            }
            state.now = at;
            state.steps += 1;
            if state.has_used_up_budget() {
                return Some(EndOfRun::OutOfBudget);
            }
            match state.queue.pop() {
                Some(ScheduledStep::End) if at < state.recovery_ends && !state.is_abandoned => {
                    let end = state.recovery_ends;
                    state.queue.push(end, ScheduledStep::End);
                }
                Some(ScheduledStep::End) | None => return Some(EndOfRun::Complete),
                Some(step) => self.servers.step(&mut state, step),
            }
            drop(state);
            self.run_until_idle(shared);
            if self.tasks.is_empty() && self.ends_without_tasks() {
                return Some(EndOfRun::Complete);
            }
        }
    }

    /// Returns whether the run ends now that no client task is left. It does so only during the final
    /// fault-free period. Before that, this starts the period early if the run's options ask for it.
    #[cold]
    fn ends_without_tasks(&mut self) -> bool {
        let mut state = self.shared.state.borrow_mut();
        let in_tail = state.in_tail;
        if !in_tail && state.has_early_tail && !state.network.has_requests() {
            state.begin_tail();
            drop(state);
            self.begin();
        }
        in_tail
    }

    /// Does everything that is left to do at this instant: delivers notifications, and polls the
    /// tasks that are ready.
    #[inline(always)]
    fn run_until_idle(&mut self, shared: &Shared) {
        loop {
            let mut state = shared.state.borrow_mut();
            if state.faults.are_due() {
                state.fire_due();
            }
            if !state.notifications.is_empty() {
                drop(state);
                self.notify();
            } else if let Some(task) = state.clients.ready.pop_front() {
                self.poll(state, task);
            } else if waker::has_woken() {
                waker::take_woken(&mut state.clients.ready);
                continue;
            } else {
                return;
            }
            if !shared.spawned.borrow().is_empty() {
                self.adopt_spawned();
            }
        }
    }

    /// Delivers the oldest pending notification.
    #[cold]
    fn notify(&mut self) {
        let Some(notification) = self.shared.state.borrow_mut().notifications.pop_front() else { return };
        match notification {
            Notification::Died(process, death) => {
                let died = |server: &mut dyn Server, world: &mut ServerContext<'_>| server.died(world, death);
                self.servers.serve(&mut self.shared.state.borrow_mut(), process, died);
                // The process is already dead, so its tasks' destructors cannot affect other machines.
                self.drop_tasks(|other| other == process);
            }
            Notification::Started(process) => self.start_process(process),
            other => self.servers.notify(&mut self.shared.state.borrow_mut(), other),
        }
    }

    fn start_process(&mut self, process: ProcessId) {
        let (role, incarnation) = {
            let state = &mut *self.shared.state.borrow_mut();
            state.clients.reset_calls();
            (state.machines[process].role, state.machines[process].incarnation)
        };
        let boot = if incarnation == 0 { StartKind::First } else { StartKind::Again };
        match role {
            ProcessRole::Server | ProcessRole::Resource => {
                let state = &mut self.shared.state.borrow_mut();
                self.servers.serve(state, process, |server, world| {
                    world.state.machines[process].syncs_at_start = server.syncs_at_start();
                    server.start(world, boot);
                });
            }
            ProcessRole::Client | ProcessRole::Probe => {
                let env = SimEnv { shared: self.shared.clone(), process, incarnation };
                let start = self.start_client;
                self.shared.state.borrow().before_code_of(process);
                let started = catch_finding(|| start(&env, role));
                let state = &mut self.shared.state.borrow_mut();
                state.after_code_of(process);
                if let Err(finding) = started {
                    state.misbehaved(None, finding);
                }
                // Only a real client, or one on tokio, has a program beside its tasks.
                self.servers.serve(state, process, |program, world| program.start(world, boot));
            }
        }
    }

    /// Reports each owner whose call stayed open throughout the final fault-free period, and beyond its time-out.
    pub fn find_calls_that_never_returned(&mut self, tail_began: Instant) {
        let state = &mut *self.shared.state.borrow_mut();
        for index in 0..state.clients.owners.len() {
            let owner = &state.clients.owners[index];
            let Some((_, call, since)) = owner.open_call else { continue };
            if since < tail_began
                && state.now.since(since) > state.request_timeout
                && state.machines[owner.process].running()
            {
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
        self.drop_tasks(|_| true);
        self.shared.spawned.borrow_mut().clear();
        self.tasks.clear();
        self.tasks
    }
}
