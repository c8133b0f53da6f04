//! Checks that the requests of a race do what they did in their session.

use crate::history::effects;
use crate::history::roles::Roles;
use crate::record::RunRecord;
use fencepost_findings::facts::{Ending, Item};
use fencepost_findings::obstacles::Obstacle;
use std::collections::BTreeSet;

/// The things that a request did in its session.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Deed {
    pub status: u16,
    /// Empty if it was refused. Then any success that writes will do.
    pub written: BTreeSet<Item>,
    /// Whether it succeeded, and its writes changed nothing. Then its status will do.
    pub is_idle: bool,
    /// Whether the race starts from the state in which it was sent. If not, it may also have to go second.
    pub is_at_home: bool,
}

/// The items that an attempt has changed or sent.
pub fn written(run: &RunRecord, attempt: usize) -> BTreeSet<Item> {
    let effects = effects::of(run, &Roles::default()).into_iter().filter(|it| it.attempt == attempt);
    effects.flat_map(|effect| effect.items).collect()
}

impl Deed {
    fn is_repeated(&self, run: &RunRecord, attempt: usize) -> bool {
        let (own, items) = (&run.attempts[attempt], written(run, attempt));
        match self.written.is_empty() {
            true if !self.is_idle => own.is_success() && !items.is_empty(),
            _ => own.ending() == Ending::Status(self.status) && self.written.is_subset(&items),
        }
    }
}

/// Explains why the first attempt of this run is unlike its session, although it starts from the same state.
pub(super) fn not_repeated(deeds: &[Deed], run: &RunRecord) -> Option<Obstacle> {
    let attempt = run.attempts.first()?;
    let deed = deeds.get(attempt.copy).filter(|it| it.is_at_home && !it.is_repeated(run, 0))?;
    let missing = (&deed.written - &written(run, 0)).into_iter().map(|item| item.name).collect();
    Some(Obstacle::NotRepeated { status: deed.status, ending: attempt.ending(), missing })
}

/// Explains why a request does its work in none of these runs.
pub(super) fn never_accepted(deeds: &[Deed], runs: &[RunRecord]) -> Option<Obstacle> {
    deeds.iter().enumerate().find_map(|(copy, deed)| {
        let mut own =
            runs.iter().filter_map(|run| Some((run, run.attempts.iter().position(|it| it.copy == copy)?)));
        let ending = own.clone().map(|(run, attempt)| run.attempts[attempt].ending()).next()?;
        (!own.any(|(run, attempt)| deed.is_repeated(run, attempt))).then_some(Obstacle::NeverAccepted(ending))
    })
}
