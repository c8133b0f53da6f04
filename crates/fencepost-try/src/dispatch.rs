//! Starts the search, and hands a program that never ends to the search for workers.

use crate::schedule::Numbered;
use crate::search::learn::{Fallback, Unjudgeable};
use crate::search::{Results, SearchHooks, TryOptions};
use crate::testbed::Testbed;
use std::io;

impl TryOptions {
    /// Searches until everything is tried, the time is over, or the user stops it. Fails if the program
    /// cannot be started.
    pub fn run(&self, hooks: &mut SearchHooks<'_>) -> io::Result<Result<Box<dyn Results>, Unjudgeable>> {
        self.subject.with_retries(|| {
            let prepared = Testbed::prepare(self.subject.clone(), self.subject.setup.host()?)?;
            Ok(match self.run_once(&prepared, hooks)? {
                Ok(findings) => Ok(Box::new(findings) as Box<dyn Results>),
                Err(obstacle) if obstacle.fallback != Some(Fallback::Workers) => Err(obstacle),
                Err(obstacle) if self.is_about_lock() => {
                    Err(Unjudgeable { fallback: Some(Fallback::Turns), ..obstacle })
                }
                Err(obstacle) => match crate::workers::search::search(self, &prepared, hooks)? {
                    Ok(results) => Ok(Box::new(results) as Box<dyn Results>),
                    Err(reason) if self.hints.keys.is_empty() => Err(reason.unwrap_or(obstacle)),
                    Err(reason) => {
                        Err(Unjudgeable { fallback: Some(Fallback::Turns), ..reason.unwrap_or(obstacle) })
                    }
                },
            })
        })
    }

    /// Whether a program that never ends has to be tested turn by turn. Jobs and ticks are found by leaps in virtual
    /// time, and have neither a critical section nor numbered places.
    fn is_about_lock(&self) -> bool {
        let (setup, is_numbered) =
            (&self.subject.setup, self.replay.as_deref().and_then(Numbered::named).is_some());
        setup.ends_loops || setup.is_real_time || self.depth > 0 || is_numbered
    }
}
