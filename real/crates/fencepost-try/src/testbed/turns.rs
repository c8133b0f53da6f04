//! Ends the attempt of a program that works under a lock in an endless loop, once it has had its turn.

use super::{Role, Testbed};
use crate::record::{Answer, Condition, Happening, RunEvent, Step};
use fencepost_machine::host::ProgramExit;
use std::io;

impl Testbed {
    /// Ends the attempt if this step asks for the lock again. Returns whether it does.
    pub(super) fn end_turn_at(&mut self, role: Role, next: &Step) -> io::Result<bool> {
        let (Role::Copy(copy), true) = (role, self.subject.setup.ends_loops) else { return Ok(false) };
        let own: Vec<&RunEvent> =
            self.record.events.iter().filter(|it| Some(it.attempt) == self.attempt_of(copy)).collect();
        let is_like = |step: &Step| {
            (&step.statement.name, &step.statement.objects, step.server)
                == (&next.statement.name, &next.statement.objects, next.server)
        };
        let has_turned = match own
            .iter()
            .position(|it| matches!(it.what, Happening::Entered { .. }))
            .filter(|_| self.subject.setup.lines.has_outside())
        {
            // The first statement after the critical section is the release.
            Some(entry) => {
                let later = own[entry..].iter().skip_while(|it| !matches!(it.what, Happening::Left { .. }));
                own[..entry].iter().filter_map(|it| it.step()).next_back().is_some_and(is_like)
                    && later.filter_map(|it| it.step()).next().is_some()
            }
            None => {
                let takes = |step: &Step| {
                    step.keys.iter().any(|key| {
                        key.condition != Condition::None && key.before.is_none() && key.after.is_some()
                    })
                };
                let mut later =
                    own.iter().filter_map(|it| it.step()).skip_while(|step| !(is_like(step) && takes(step)));
                later.any(|step| step.statement.name != next.statement.name)
            }
        };
        if has_turned {
            self.set_answer(copy, Answer::Exit(ProgramExit::Code(0)));
            self.remove(role)?;
        }
        Ok(has_turned)
    }
}
