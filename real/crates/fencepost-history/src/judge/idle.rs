//! Shrinks the state of locks that nobody uses, because a history may have a lock for each order.

use super::belief::Beliefs;
use super::flaw::FlawChoice;
use super::tenures::Tenures;
use super::{Algorithm, LockJudge, tenure_rules};
use crate::{CitedEvent, HistoryRules, HistoryVerdict, Stamp};

/// All that has to be remembered of a lock with an owner while nobody holds it.
#[derive(Default)]
pub(super) struct IdleLock {
    /// The acquire with the largest token.
    pub largest: Option<CitedEvent>,
    /// Whether the history records the end of every belief.
    pub is_complete: bool,
    /// The state that few locks have; `None` if it is the default.
    pub unusual: Option<Box<Unusual>>,
}

pub(super) struct Unusual {
    pub owners: super::owner_table::OwnerTable<super::tenure_state::Owner>,
    /// The verdicts on grants, ownership, tokens and beliefs.
    pub verdicts: [HistoryVerdict; 4],
}

impl IdleLock {
    pub fn unusual(&mut self) -> &mut Unusual {
        let verdicts = [const { HistoryVerdict::Holds }; 4];
        self.unusual.get_or_insert_with(|| Box::new(Unusual { owners: Default::default(), verdicts }))
    }

    pub fn keep_verdict(&mut self, index: usize, verdict: HistoryVerdict) {
        if verdict != HistoryVerdict::Holds {
            self.unusual().verdicts[index] = verdict;
        }
    }

    pub fn take_verdict(&mut self, index: usize) -> HistoryVerdict {
        let kept = self.unusual.as_mut().map(|unusual| std::mem::take(&mut unusual.verdicts[index]));
        kept.unwrap_or(HistoryVerdict::Holds)
    }
}

/// Whether no event from `now` on can be within the clock error of `ended`. Times may go back by that error.
pub(super) fn is_long_ago(ended: Stamp, now: Stamp, error: i64) -> bool {
    ended.at.zip(now.at).is_some_and(|(ended, now)| now.saturating_sub(ended) > error.saturating_mul(2))
}

impl<F: FlawChoice> LockJudge<F> {
    /// Frees the memory that the lock does not need now. Returns `false` if it is still in use.
    pub(super) fn shrink(&mut self, now: Stamp) -> bool {
        if let Some(calls) = &mut self.all_calls {
            calls.shrink();
        }
        if let Some(service) = &mut self.service {
            service.shrink();
        }
        match &mut self.judge {
            Algorithm::Tenures(tenures) => {
                if !tenures.is_idle(now) || self.beliefs.as_ref().is_some_and(|beliefs| !beliefs.is_idle(now))
                {
                    return false;
                }
                let mut idle = Box::<IdleLock>::default();
                tenures.save(&mut idle);
                if let Some(beliefs) = self.beliefs.take() {
                    beliefs.save(&mut idle);
                }
                self.judge = Algorithm::Idle(idle);
            }
            Algorithm::Semaphore(semaphore) => semaphore.shrink(),
            Algorithm::Whole(calls) => calls.shrink(),
            Algorithm::Set(_) | Algorithm::Idle(_) => {}
        }
        true
    }

    /// Restores the state that [`LockJudge::shrink`] has put away.
    pub(super) fn wake(&mut self, rules: &HistoryRules) {
        let Algorithm::Idle(idle) = &mut self.judge else { return };
        let kind = tenure_rules(rules.model).expect("only locks with an owner become idle");
        self.beliefs = rules.judges_beliefs().then(|| Box::new(Beliefs::restored(kind, *rules, idle)));
        self.judge = Algorithm::Tenures(Box::new(Tenures::restored(kind, *rules, idle)));
    }
}
