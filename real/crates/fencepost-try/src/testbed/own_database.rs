//! Carries statements to the user's own PostgreSQL, whose data can be neither read nor restored.

use super::connection::Upstream;
use super::{Role, Testbed};
use crate::database::DatabaseSession;
use fencepost_findings::troubles::Problem;
use fencepost_wire::Fact;
use std::collections::VecDeque;
use std::io;

impl Testbed {
    pub(super) fn connect_to_database(&self, port: u16) -> io::Result<Upstream> {
        let database = self.subject.setup.database_at(port).expect("the caller has seen it");
        DatabaseSession::open(database, &self.subject.setup.seal.outside).map(Upstream::Database)
    }

    /// Sends a request. It may release a lock for which other sessions wait.
    pub(super) fn query_database(&mut self, id: usize, bytes: &[u8]) -> io::Result<()> {
        for (other, session) in self.database_sessions() {
            session.renew_patience();
            if other == id {
                session.send(bytes)?;
            }
        }
        Ok(())
    }

    /// Waits for the answers that the database owes, unless other sessions may be blocking them.
    pub(super) fn collect_database_answers(&mut self) -> io::Result<()> {
        let mut ids: VecDeque<usize> = self.database_sessions().map(|(id, _)| id).collect();
        while let Some(id) = ids.pop_front() {
            let stop = self.subject.setup.stop.clone();
            let may_be_blocked =
                self.database_sessions().any(|(other, it)| other != id && it.may_hold_locks());
            let own = self.database_sessions().find(|(other, _)| *other == id);
            let answer = own.map(|(_, session)| session.answer(may_be_blocked, &stop));
            let answer = answer.filter(|bytes| !bytes.is_empty());
            // An answer may let the session send the next statement of a query.
            ids.extend(answer.is_some().then_some(id));
            self.answer(id, answer, false)?;
        }
        Ok(())
    }

    fn database_sessions(&mut self) -> impl Iterator<Item = (usize, &mut DatabaseSession)> {
        self.connections.iter_mut().filter_map(|(id, connection)| match &mut connection.upstream {
            Upstream::Database(session) => Some((*id, session)),
            _ => None,
        })
    }

    /// Reports writes to the database that nobody checks.
    pub(super) fn check_database(&mut self) {
        let setup = &self.subject.setup;
        let steps = self.record.events.iter().filter_map(|event| event.step());
        let mut facts = steps.filter(|step| step.server.is_none()).flat_map(|step| &step.facts);
        let has_written = facts.any(|fact| matches!(fact, Fact::Wrote { .. } | Fact::Opaque));
        if has_written && !setup.databases.is_empty() && setup.after.is_none() {
            self.trouble(Role::Copy(0), Problem::UncheckedDatabase);
        }
    }
}
