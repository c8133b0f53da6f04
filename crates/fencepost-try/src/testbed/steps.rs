//! Records the statements of a copy, and holds it at the one that its gate names.

use super::connection::Queued;
use super::{Gate, Hold, Message, Role, Testbed};
use crate::record::{Happening, RunEvent, RunRecord, Step};
use crate::schedule::Moment;
use fencepost_wire::postgres::needs_privileges;
use fencepost_wire::protocol::REDIS;
use fencepost_wire::{Fact, Failure, Handling, Request, Statement, StatementKind};
use std::io;

impl Testbed {
    /// The step that a request begins; `None` if the request is no part of an attempt.
    pub(super) fn new_step(
        &mut self,
        role: Role,
        connection: usize,
        server: Option<usize>,
        request: &Request,
    ) -> Option<Step> {
        let (Role::Copy(copy), Some(statement)) = (role, &request.statement) else { return None };
        let is_in_background = &mut self.connections.get_mut(&connection)?.is_in_background;
        // The end of a transaction belongs to whoever sent the statement before it.
        if !matches!(statement.kind, StatementKind::Commit | StatementKind::Rollback) {
            *is_in_background = self.background.contains(&statement.name);
        }
        if *is_in_background {
            return None;
        }
        let (sent, state) = (self.now(), &mut self.copies[copy]);
        state.attempt?;
        let answered = std::mem::replace(&mut state.active_at, sent);
        let count = state.counts.entry(statement.name.clone()).or_default();
        *count += 1;
        let (statement, can_hold_commit) = (statement.clone(), request.can_hold_commit);
        let step =
            Step { statement, count: *count, sent, connection, server, can_hold_commit, ..Step::default() };
        state.spinning.follow(&step, answered, self.host.now());
        Some(step)
    }

    /// Passes on the requests that wait on a connection, up to the first that has to be held.
    pub(super) fn forward_waiting(&mut self, id: usize) -> io::Result<()> {
        while let Some(connection) = self.connections.get_mut(&id) {
            let role = connection.role;
            let is_held =
                matches!(role, Role::Copy(copy) if self.copies[copy].hold == Some(Hold::Connection(id)));
            let is_busy = connection.session.as_ref().is_some_and(|(_, session)| session.is_busy());
            if is_held || is_busy || connection.holds_commit_of.is_some() {
                break;
            }
            let Some(next) = connection.waiting.pop_front() else { break };
            let Some(queued) = next else {
                self.hang_up(id);
                break;
            };
            let (Role::Copy(copy), Some(step)) = (role, &queued.step) else {
                self.forward(id, queued, Handling::Normal, None)?;
                continue;
            };
            let state = &mut self.copies[copy];
            let moment = state.gate.as_ref().and_then(|gate| gate.moment_for(step));
            state.gate.take_if(|_| moment.is_some());
            let is_write = matches!(step.statement.kind, StatementKind::Write | StatementKind::Commit);
            match moment {
                Some(Moment::Before) => {
                    let statement = step.statement.clone();
                    connection.waiting.push_front(Some(queued));
                    self.hold(copy, id, Moment::Before, statement);
                }
                Some(Moment::Inside) if step.can_hold_commit => {
                    self.forward(id, queued, Handling::HoldCommit, moment)?
                }
                _ if std::mem::take(&mut state.fails_next) || state.is_cut_off && is_write => {
                    self.forward(id, queued, Handling::Fail, None)?
                }
                _ => self.forward(id, queued, Handling::Normal, moment)?,
            }
        }
        Ok(())
    }

    fn hold(&mut self, copy: usize, connection: usize, moment: Moment, statement: Statement) {
        self.copies[copy].hold = Some(Hold::Connection(connection));
        self.note(copy, Happening::Held { moment, statement });
    }

    /// Hands a request to its server. `hold` is the moment at which the copy is held afterwards, if any.
    pub(super) fn forward(
        &mut self,
        id: usize,
        Queued { request, step }: Queued,
        handling: Handling,
        hold: Option<Moment>,
    ) -> io::Result<()> {
        let number = self.number();
        if let Some((server, login)) = self.connections[&id].server().zip(request.login.as_ref()) {
            self.ask(server, |contents, transport| contents.admit(transport, login))?;
        }
        let connection = &self.connections[&id];
        if let Some((server, login)) =
            connection.server().zip(connection.login.clone()).filter(|_| request.login.is_none())
        {
            let is_restricted = matches!(connection.role, Role::Copy(_)) && !needs_privileges(&request);
            self.ask(server, |contents, transport| contents.restrict(transport, &login, is_restricted))?;
        }
        step.iter().try_for_each(|step| self.prepare_to_clarify(step))?;
        let Some(connection) = self.connections.get_mut(&id) else { return Ok(()) };
        // A function may create others. Asking again after each poll would be slow.
        let is_new = step.as_ref().is_none_or(|step| step.count == 1) && !connection.is_in_background;
        connection.may_have_defined |=
            request.statement.as_ref().is_some_and(|it| it.defines || it.hides_writes && is_new);
        connection.unanswered.extend(step.map(|step| (number, step)));
        connection.holds_answer_to = connection.holds_answer_to.or(hold.map(|_| number));
        if connection.speaks(&REDIS) {
            return self.forward_to_redis(id, number, request, handling);
        }
        let output = self.session(id).forward(number, request, handling);
        self.apply(id, output)
    }

    /// Records the result of a statement, and holds the copy if it was to stop here.
    pub(super) fn finish_step(
        &mut self,
        id: usize,
        number: usize,
        mut facts: Vec<Fact>,
        is_commit_held: bool,
    ) -> io::Result<()> {
        let Some(connection) = self.connections.get_mut(&id) else { return Ok(()) };
        if let Some(server) =
            connection.server().filter(|_| connection.may_have_defined && facts.contains(&Fact::Committed))
        {
            connection.may_have_defined = false;
            self.servers[server].definitions.clear();
        }
        let (Role::Copy(copy), Some(mut step)) = (connection.role, connection.unanswered.remove(&number))
        else {
            return Ok(());
        };
        let is_here = connection.holds_answer_to == Some(number);
        if is_here && is_commit_held {
            connection.holds_commit_of = Some(number);
            let statement = Statement { kind: StatementKind::Commit, ..step.statement.clone() };
            connection.unanswered.insert(number, Step { statement, count: 0, ..step.clone() });
        }
        if facts.iter().any(|fact| matches!(fact, Fact::Failed { kind: Failure::Resend, .. })) {
            // The program sends the same statement again, and that must not count as another one.
            self.copies[copy].counts.entry(step.statement.name).and_modify(|count| *count -= 1);
            if is_here {
                connection.holds_answer_to = None;
                self.copies[copy].gate = Some(Gate::NextAnswer);
            }
            return Ok(());
        }
        self.clarify(id, &step.statement, &mut facts)?;
        step.facts.extend(facts);
        self.copies[copy].active_at = self.now();
        let statement = step.statement.clone();
        self.note(copy, Happening::Step(step));
        if is_here {
            self.hold(copy, id, if is_commit_held { Moment::Inside } else { Moment::After }, statement);
        }
        Ok(())
    }

    /// Lets a held connection go on. `handling` applies to the request that was held before the server.
    pub(super) fn resume_connection(&mut self, id: usize, handling: Handling) -> io::Result<()> {
        let Some(connection) = self.connections.get_mut(&id) else { return Ok(()) };
        let was_answered = connection.holds_answer_to.take().is_some();
        let is_commit_held = connection.holds_commit_of.take().is_some();
        let mut first = if was_answered { None } else { connection.waiting.pop_front().flatten() };
        // The copy has timed out and moved on. A copy that was merely late would not have overtaken its own statement.
        let is_closed = !connection.socket.is_open();
        first.take_if(|it| {
            let Some(held) = it.step.as_ref().filter(|_| is_closed) else { return false };
            steps_since_hold(&self.record, held).any(|step| {
                step.statement.text == held.statement.text || !self.has_workers && may_release(step)
            })
        });
        // A statement that arrives after its copy has given up still takes effect. Its answer has to be recorded first.
        let closes = connection.waiting.iter().any(Option::is_none);
        connection.waiting.retain(Option::is_some);
        for reply in std::mem::take(&mut connection.held_replies) {
            self.transmit(id, Message::Reply(reply));
        }
        if closes {
            self.transmit(id, Message::Hangup);
        }
        if is_commit_held {
            let output = self.session(id).commit_held();
            self.apply(id, output)?;
        }
        if let Some(first) = first {
            self.forward(id, first, handling, None)?;
        }
        self.forward_waiting(id)
    }
}

/// The steps that the attempt which is held before this step has made since then.
fn steps_since_hold<'a>(record: &'a RunRecord, held: &Step) -> impl Iterator<Item = &'a Step> {
    let is_hold =
        |it: &RunEvent| matches!(&it.what, Happening::Held { statement, .. } if *statement == held.statement);
    record.events.iter().rposition(is_hold).into_iter().flat_map(|hold| {
        record
            .steps(record.events[hold].attempt)
            .filter(move |(index, _)| *index > hold)
            .map(|(_, step)| step)
    })
}

/// Whether a step removes a key, or releases a lock of the database.
fn may_release(step: &Step) -> bool {
    step.keys.iter().any(|key| key.before.is_some() && key.after.is_none())
        || step.facts.iter().any(|fact| matches!(fact, Fact::Released { .. }))
}

impl Gate {
    /// The moment at which this step is held; `None` if it passes.
    fn moment_for(&self, step: &Step) -> Option<Moment> {
        let is_write = matches!(step.statement.kind, StatementKind::Write | StatementKind::Commit);
        match self {
            Gate::At(place) => {
                (place.name == step.statement.name && place.count == step.count).then_some(place.moment)
            }
            Gate::NextWrite => is_write.then_some(Moment::Before),
            Gate::NextAnswer => Some(Moment::After),
            Gate::Numbered(_) => None,
        }
    }
}
