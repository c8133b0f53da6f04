//! Decides which attempt a statement belongs to.
//!
//! Computing takes no virtual time. So a program that sends something right after an answer works for the attempt that
//! this answer was for, even if it is a worker or serves several requests.

use super::Testbed;
use super::connection::Connection;
use super::role::{Owner, Role};
use crate::record::{Origin, Step};
use fencepost_model::{Instant, Span};
use fencepost_wire::{Statement, StatementKind};
use std::cmp::Reverse;

/// The longest time for which a job waits for the end of its request, which may itself wait for the job.
const HEAD_START: Span = Span::from_secs(1);

impl Testbed {
    /// The program that gets the requests of this copy.
    pub(super) fn process(&self, copy: usize) -> Role {
        Role::Copy(self.only_process.unwrap_or(copy))
    }

    /// Lets the process of this copy serve all requests of the run.
    pub fn share_process(&mut self, copy: usize) {
        self.only_process.get_or_insert(copy);
    }

    /// Notes for whom a program is woken; `None` for a timer, or the answer to a poll.
    pub(super) fn wake(&mut self, role: Role, owner: Option<Owner>) {
        if let Some(program) = self.programs.get_mut(&role) {
            (program.woken_for, program.worked_for) = (owner, owner.or(program.worked_for));
        }
    }

    /// The owner of what a program sends on this connection now; `None` if it belongs to no attempt.
    pub(super) fn owner_of(&mut self, id: usize, statement: Option<&Statement>) -> Option<Owner> {
        let connection = self.connections.get_mut(&id)?;
        let (role, own) = match connection.role {
            Role::Sender(copy) => return Some(Owner { copy, is_job: false }),
            role @ Role::Copy(copy) => {
                (role, self.copies[copy].attempt.map(|_| Owner { copy, is_job: false }))
            }
            role @ Role::Worker(_) => (role, None),
            _ => return None,
        };
        if !self.subject.is_service() {
            return own;
        }
        // The end of a transaction belongs to whoever sent the statement before it.
        let is_end = |it: &&Statement| matches!(it.kind, StatementKind::Commit | StatementKind::Rollback);
        if let Some(statement) = statement.filter(|it| !is_end(it)) {
            connection.is_polling = self.polls.period(role, &statement.name).is_some();
        }
        if statement.is_some() && connection.is_polling {
            return None;
        }
        let (last, program) = (connection.owner, self.programs.get(&role)?);
        let is_live = |owner: &Owner| self.is_live(owner.copy);
        let known = last.filter(|_| statement.filter(is_end).is_some()).or(program.woken_for);
        let guessed = || match last.filter(|it| it.is_job && is_live(it)) {
            None if !role.is_worker() && self.only_process.is_none_or(|copy| role != Role::Copy(copy)) => own,
            None => program
                .worked_for
                .filter(is_live)
                .or_else(|| Some(Owner { copy: self.likeliest_copy()?, is_job: role.is_worker() })),
            job => job,
        };
        known.or_else(guessed).filter(|owner| self.copies[owner.copy].attempt.is_some())
    }

    /// Whether a copy is not held, and has been at work since the latest attempt began.
    fn is_live(&self, copy: usize) -> bool {
        let (state, latest) = (&self.copies[copy], self.record.attempts.last());
        state.hold.is_none()
            && state.attempt.is_some()
            && latest.is_some_and(|it| it.began <= state.active_at)
    }

    /// The copy whose request is most likely the cause of a new job; `None` before the first attempt.
    fn likeliest_copy(&self) -> Option<usize> {
        let begun = self.copies.iter().enumerate().filter(|(_, state)| state.attempt.is_some());
        let likeliest = begun.min_by_key(|(copy, it)| (!self.is_live(*copy), it.jobs, Reverse(it.active_at)));
        likeliest.map(|(copy, _)| copy)
    }

    /// The time before which this connection gets no answer. A job overtakes its request only if that is held, because the
    /// runs without overlap must not have that race.
    pub(super) fn job_waits_until(&self, connection: &Connection) -> Instant {
        let waits = connection.owner.is_some_and(|it| self.is_working(it.copy) && !self.is_held(it.copy));
        if waits { connection.job_starts_by } else { Instant::START }
    }

    /// Gives a statement without an owner to an attempt, if it has found work.
    pub(super) fn adopt(
        &mut self,
        id: usize,
        step: &mut Step,
        reply: &[u8],
        since: Instant,
    ) -> Option<Owner> {
        let (role, now) = (self.connections.get(&id)?.role, self.now());
        if self.starting == Some(role) {
            return None;
        }
        let has_found_work = self.polls.has_found_work(role, step, reply, (since, self.host.now()));
        let owner = Owner { copy: self.likeliest_copy().filter(|_| has_found_work)?, is_job: true };
        let (connection, state) = (self.connections.get_mut(&id)?, &mut self.copies[owner.copy]);
        (connection.is_polling, state.jobs) = (false, state.jobs + 1);
        connection.job_starts_by = self.host.now() + HEAD_START;
        step.origin = Origin::Poll(self.polls.period(role, &step.statement.name).unwrap_or_default());
        (step.sent, step.count) = (now, state.count(&step.statement.name));
        Some(owner)
    }
}
