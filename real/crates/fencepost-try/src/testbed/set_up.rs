//! Keeps the tables that the first request of a service creates, so that the service can stay up between runs.

use super::Testbed;
use crate::record::RunEvent;
use fencepost_wire::Fact;
use std::collections::{BTreeMap, BTreeSet};
use std::io;

impl Testbed {
    /// Gives each copy its work once, and keeps what that sets up.
    pub(super) fn warm_up(&mut self) -> io::Result<()> {
        for copy in 0..self.copies.len() {
            self.begin(copy)?;
            self.run_until(self.subject.setup.limit, |it| !it.is_working(copy))?;
            self.wait(self.quiet_time())?;
        }
        self.finish().map(drop)
    }

    /// Notes the tables that this run has written together with a change of the schema.
    pub(super) fn note_set_up(&mut self) {
        let mut open = BTreeMap::<usize, (bool, BTreeSet<String>)>::new();
        for step in self.record.events.iter().filter_map(RunEvent::step) {
            let (defines, tables) = open.entry(step.connection).or_default();
            *defines |= step.statement.defines;
            for fact in &step.facts {
                match fact {
                    Fact::Wrote { object, .. } if !step.statement.defines => {
                        _ = tables.insert(object.clone())
                    }
                    Fact::Committed if *defines => self.set_up_tables.append(tables),
                    _ => {}
                }
            }
            if step.facts.iter().any(|fact| matches!(fact, Fact::Committed | Fact::RolledBack)) {
                open.remove(&step.connection);
            }
        }
    }

    /// Makes what the last run has set up part of the saved data, if the subject asks for that. Returns false if the saved
    /// data are not as it wants them.
    pub(super) fn keep_set_up(&mut self) -> io::Result<bool> {
        let tables = std::mem::take(&mut self.set_up_tables);
        if self.has_kept_set_up || !self.subject.keeps_set_up() {
            return Ok(self.has_kept_set_up == self.subject.keeps_set_up());
        }
        self.has_kept_set_up = true;
        for server in 0..self.servers.len() {
            if self.ask(server, |contents, transport| contents.keep_schema(transport, &tables))?
                == Some(false)
            {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
