//! Sends the same statements to the model and to the real server, and compares them after every step.

use super::text::{self, WAIT};
use super::wire::{log_in, query, take_reply};
use crate::real_server::RealServer;
use fencepost_catalogue::stores::sql::{
    Dialect, Isolation, SessionEffect, SqlAnswer, SqlEngine, SqlError, SqlRules, SqlSessionId, Statement,
};
use fencepost_model::{Mono, Span, Wall};
use fencepost_try::store::StoreLink;

/// The time between two test steps. All time-outs last whole seconds, so time-outs that start in different
/// steps expire far enough apart to have a definite order.
const STEP: Span = Span::from_millis(11);

/// Why the comparison of a statement sequence ended early.
#[derive(Debug)]
pub enum Stop {
    Differs(String),
    /// The model and the real server both detected a deadlock, but InnoDB aborted a different transaction.
    OtherVictim,
    /// Two serializable transactions were woken at once, and only the model or only PostgreSQL failed one of them.
    /// The real server's answer depends on which of its processes runs first.
    Race,
}

/// A session of the model, paired with the corresponding connection to the real server.
#[derive(Default)]
pub struct PairedSession {
    /// The connection to the real server; `None` once it is closed.
    pub link: Option<StoreLink>,
    pub running: Option<Statement>,
    /// The model's answer to the running statement, kept until it is compared with the real server's.
    answer: Option<SqlAnswer>,
    pub last: Option<(Statement, SqlAnswer)>,
    /// Whether the running statement was still blocked at the end of an earlier step.
    is_blocked: bool,
    has_ended: bool,
}

pub struct Pair<'a> {
    pub real: &'a mut RealServer,
    pub rules: SqlRules,
    pub model: SqlEngine,
    /// The state of each session on both servers, indexed by the model's session id.
    pub twins: Vec<PairedSession>,
    pub transcript: Vec<String>,
    /// The lead of the real server's clock over the test's wall clock, in nanoseconds. It changes with each
    /// restart.
    pub clock_offset: i64,
}

/// Runs a statement on the real server only, and returns the resulting row.
pub fn prepare(real: &mut RealServer, dialect: Dialect, link: StoreLink, sql: &str) -> Vec<String> {
    real.send(link, &query(dialect, sql));
    let reply = real.reply(link, |bytes| take_reply(dialect, bytes)).expect("an answer");
    assert_eq!(reply.error, None, "{sql}");
    reply.row
}

impl Pair<'_> {
    /// Opens a session on the model and on the real server. Reuses the connection `used` if it is still open,
    /// which is faster.
    pub fn connect(&mut self, used: Option<StoreLink>) -> Result<SqlSessionId, Stop> {
        let dialect = self.rules.dialect;
        let link = used.filter(|link| self.real.is_open(*link)).unwrap_or_else(|| log_in(self.real, dialect));
        prepare(self.real, dialect, link, &text::reset(&self.rules));
        if self.twins.is_empty() {
            if (dialect, self.rules.isolation) == (Dialect::Postgres, Isolation::Serializable) {
                // Empty the table so that all rows fit on one page. PostgreSQL detects serialization
                // conflicts page by page as it scans.
                prepare(self.real, dialect, link, "TRUNCATE locks");
            }
            let micros =
                prepare(self.real, dialect, link, &format!("SELECT floor({} * 1000000)", text::now(dialect)));
            self.clock_offset = micros[0].parse::<i64>().expect("a number") * 1_000 - self.real.wall().0;
        }
        self.twins.push(PairedSession { link: Some(link), ..PairedSession::default() });
        self.set_time();
        let session = self.model.connect();
        self.pass(Span::ZERO).map(|()| session)
    }

    pub fn execute(&mut self, session: SqlSessionId, statement: Statement, wait: Span) -> Result<(), Stop> {
        let sql = text::sql(self.rules.dialect, &statement, wait);
        self.note(&format!("{session}: {sql}"));
        self.set_time();
        self.real.send(self.twins[session].link.expect("not closed"), &query(self.rules.dialect, &sql));
        self.twins[session].running = Some(statement.clone());
        self.model.execute(session, statement, wait);
        self.pass(Span::ZERO)
    }

    pub fn disconnect(&mut self, session: SqlSessionId) -> Result<(), Stop> {
        self.note(&format!("{session} disconnects"));
        self.set_time();
        self.real.close(self.twins[session].link.take().expect("not closed"));
        self.model.disconnect(session);
        self.pass(Span::ZERO)
    }

    pub fn restart(&mut self) -> Result<(), Stop> {
        self.note("the server restarts");
        self.real.restart(true);
        self.model.shut_down();
        self.twins.iter_mut().for_each(|twin| twin.link = None);
        self.pass(Span::ZERO)
    }

    pub fn pass(&mut self, span: Span) -> Result<(), Stop> {
        let unseen = self.twins.iter().position(|twin| twin.link.is_none() && twin.running.is_some());
        self.real.pass(span + STEP);
        self.settle_model();
        while let Some((due, session)) = self.next_deadline().filter(|(due, _)| due.0 <= self.real.now().0) {
            self.model.set_time(due, self.wall());
            self.model.expire(session);
            self.settle_model();
        }
        self.compare(unseen)
    }

    /// Ends every wait and transaction, and returns the connections that are still open.
    pub fn close(self) -> Vec<StoreLink> {
        if self.twins.iter().any(|twin| twin.running.is_some()) {
            self.real.pass(WAIT + STEP);
        }
        let open = self.twins.iter().filter_map(|twin| twin.link.filter(|link| self.real.is_open(*link)));
        let links: Vec<StoreLink> = open.collect();
        for link in &links {
            self.real.unread(*link).clear();
            prepare(self.real, self.rules.dialect, *link, "ROLLBACK");
        }
        links
    }

    pub fn wall(&self) -> Wall {
        Wall(self.real.wall().0 + self.clock_offset)
    }

    fn note(&mut self, what: &str) {
        self.transcript.push(format!("{} {what}", self.real.now().in_seconds()));
    }

    fn set_time(&mut self) {
        self.model.set_time(Mono(self.real.now().0), self.wall());
    }

    fn next_deadline(&self) -> Option<(Mono, SqlSessionId)> {
        (0..self.twins.len()).filter_map(|session| Some((self.model.deadline(session)?, session))).min()
    }

    fn settle_model(&mut self) {
        while let Some((session, effect)) = self.model.next_effect() {
            match effect {
                SessionEffect::Answered(answer) => self.twins[session].answer = Some(answer),
                SessionEffect::Commits(writes) => {
                    self.model.apply(&writes);
                    self.model.committed(session);
                }
                SessionEffect::Ended => {
                    (self.twins[session].has_ended, self.twins[session].running) = (true, None)
                }
                SessionEffect::Locked(_) | SessionEffect::Unlocked(..) => {}
            }
        }
    }

    /// Checks that each session is in the same state on the model and the real server: closed, blocked, or
    /// answered identically. `unseen` is a blocked session whose client has disconnected, so it cannot report
    /// being a deadlock victim.
    fn compare(&mut self, unseen: Option<SqlSessionId>) -> Result<(), Stop> {
        let (mut differences, mut victims) = (Vec::new(), (None, None));
        let woken = self.twins.iter().filter(|twin| twin.is_blocked && twin.answer.is_some()).count();
        let can_race = woken > 1
            && (self.rules.dialect, self.rules.isolation) == (Dialect::Postgres, Isolation::Serializable);
        let mut has_raced = false;
        for session in 0..self.twins.len() {
            let twin = &mut self.twins[session];
            let Some(link) = twin.link else { continue };
            if twin.has_ended == self.real.is_open(link) {
                differences.push(format!(
                    "{session}: has ended only in the {}",
                    if twin.has_ended { "model" } else { "server" }
                ));
            } else if twin.has_ended {
                twin.link = None;
                self.note(&format!("{session} was idle for too long"));
                continue;
            }
            let (model, real) = (twin.answer.take(), take_reply(self.rules.dialect, self.real.unread(link)));
            let fails_with = |error| {
                [
                    model == Some(SqlAnswer::Failed(error)),
                    real.as_ref().and_then(text::error_of) == Some(error),
                ]
            };
            let [ours, theirs] = fails_with(SqlError::Deadlock).map(|fails| fails.then_some(session));
            victims = (victims.0.or(ours), victims.1.or(theirs));
            let is_race = can_race && twin.is_blocked && fails_with(SqlError::Serialization).contains(&true);
            twin.is_blocked = twin.running.is_some() && model.is_none();
            match (&twin.running, model, real) {
                (_, None, None) => {}
                (Some(statement), Some(model), Some(real)) if text::agrees(statement, model, &real) => {
                    twin.last = twin.running.take().zip(Some(model));
                    self.note(&format!("{session} gets {model:?}"));
                    if real.error.is_some_and(|(_, text)| text.contains("read/write dependencies")) {
                        self.note("there was no serial order");
                    }
                }
                (_, Some(_), Some(_)) if is_race => has_raced = true,
                (_, model, real) => differences.push(format!("{session}: model {model:?}, server {real:?}")),
            }
        }
        match (victims.0, victims.1.or(unseen)) {
            _ if differences.is_empty() && has_raced => Err(Stop::Race),
            _ if differences.is_empty() => Ok(()),
            (Some(ours), Some(theirs)) if ours != theirs && self.rules.dialect == Dialect::Mysql => {
                Err(Stop::OtherVictim)
            }
            _ => Err(Stop::Differs(format!("{} {}", self.real.now().in_seconds(), differences.join("\n")))),
        }
    }
}
