//! Records the statements of a copy, and holds it at the one that its gate names.

use super::connection::{OpenStep, Queued};
use super::role::Owner;
use super::{Gate, Hold, Message, Role, Testbed};
use crate::record::{Happening, Origin, RunEvent, RunRecord, Step};
use crate::schedule::Moment;
use fencepost_wire::postgres::needs_privileges;
use fencepost_wire::protocol::REDIS;
use fencepost_wire::{Fact, Failure, Handling, Request, Statement, StatementKind};
use std::io;

impl Testbed {
    /// The step that a request begins; `None` if it can be no part of an attempt.
    pub(super) fn new_step(&mut self, id: usize, owner: Option<Owner>, request: &Request) -> Option<Step> {
        let (connection, sent) = (self.connections.get(&id)?, self.now());
        let (statement, can_hold_commit) = (request.statement.clone()?, request.can_hold_commit);
        let (role, server) = (connection.role, connection.server());
        let mut step = Step { statement, sent, connection: id, server, can_hold_commit, ..Step::default() };
        let is_program = matches!(role, Role::Copy(_) | Role::Worker(_));
        let Some(owner) = owner.filter(|it| is_program && self.copies[it.copy].attempt.is_some()) else {
            return (is_program && self.subject.is_service()).then_some(step);
        };
        let state = &mut self.copies[owner.copy];
        let answered = std::mem::replace(&mut state.active_at, sent);
        step.count = state.count(&step.statement.name);
        step.origin = if owner.is_job { Origin::Job } else { Origin::Request };
        state.spinning.follow(&step, answered, self.host.now());
        Some(step)
    }

    pub(super) fn is_connection_held(&self, id: usize) -> bool {
        self.copies.iter().any(|copy| copy.hold == Some(Hold::Connection(id)))
    }

    /// Passes on the requests that wait on a connection, up to the first that has to be held.
    pub(super) fn forward_waiting(&mut self, id: usize) -> io::Result<()> {
        while !self.is_connection_held(id)
            && let Some(connection) = self.connections.get_mut(&id)
        {
            let is_busy = connection.session.as_ref().is_some_and(|(_, session)| session.is_busy());
            if is_busy || connection.holds_commit_of.is_some() {
                break;
            }
            let Some(next) = connection.waiting.pop_front() else { break };
            let Some(queued) = next else {
                self.hang_up(id);
                break;
            };
            let (Some(Owner { copy, .. }), Some(step)) = (queued.owner, &queued.step) else {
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
                _ if std::mem::take(&mut state.fails_next) => {
                    let handling =
                        if queued.request.access.is_some() { Handling::ReadOnly } else { Handling::Fail };
                    self.forward(id, queued, handling, None)?
                }
                _ if state.is_cut_off && is_write => self.forward(id, queued, Handling::Fail, None)?,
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
        Queued { request, step, owner }: Queued,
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
            let is_restricted =
                matches!(connection.role, Role::Copy(_) | Role::Worker(_)) && !needs_privileges(&request);
            self.ask(server, |contents, transport| contents.restrict(transport, &login, is_restricted))?;
        }
        step.iter().try_for_each(|step| self.prepare_to_clarify(step))?;
        let Some(connection) = self.connections.get_mut(&id) else { return Ok(()) };
        // A function may create others. Asking again after each poll would be slow.
        let is_new = step.as_ref().is_none_or(|step| step.count <= 1) && !connection.is_polling;
        connection.may_have_defined |=
            request.statement.as_ref().is_some_and(|it| it.defines || it.hides_writes && is_new);
        connection
            .unanswered
            .extend(step.map(|step| (number, OpenStep { since: self.host.now(), step, owner })));
        connection.owner = owner;
        self.session_state.is_copied &= !(connection.role == Role::Session && connection.is_to_server());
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
        (mut facts, reply): (Vec<Fact>, &[u8]),
        is_commit_held: bool,
    ) -> io::Result<()> {
        let Some(connection) = self.connections.get_mut(&id) else { return Ok(()) };
        if let Some(server) =
            connection.server().filter(|_| connection.may_have_defined && facts.contains(&Fact::Committed))
        {
            connection.may_have_defined = false;
            self.servers[server].definitions.clear();
        }
        let Some(OpenStep { since, mut step, owner }) = connection.unanswered.remove(&number) else {
            return Ok(());
        };
        let reply = if connection.speaks(&REDIS) { reply } else { &[] };
        let owner = owner.or_else(|| {
            let mut answered = Step { facts: facts.clone(), ..step.clone() };
            let owner = self.adopt(id, &mut answered, reply, since)?;
            step = Step { facts: std::mem::take(&mut step.facts), ..answered };
            Some(owner)
        });
        let Some(connection) = self.connections.get_mut(&id) else { return Ok(()) };
        connection.owner = owner;
        let Some(Owner { copy, .. }) = owner else { return Ok(()) };
        let is_here = connection.holds_answer_to == Some(number);
        if is_here && is_commit_held {
            connection.holds_commit_of = Some(number);
            let statement = Statement { kind: StatementKind::Commit, ..step.statement.clone() };
            connection.unanswered.insert(
                number,
                OpenStep { since, step: Step { statement, count: 0, ..step.clone() }, owner },
            );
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
