//! Merges the changes that single hazards call for into the list that the user sees.

use super::AdviceResult;
use crate::changes::SuggestedChange;
use crate::margins::hazard_result::HazardResult;
use fencepost_model::{SettingValue, Span};

/// Options that change together, and what that is good for.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Proposal<'a> {
    pub changes: Vec<SuggestedChange>,
    /// Whether the change makes the lock last as long as the work.
    pub cures_long_work: bool,
    /// The hazards whose remedy it is.
    pub rows: Vec<&'a HazardResult>,
    /// Set if it is the remedy for [`AdviceResult::keeps_lock`].
    pub keeps_lock: Option<&'a HazardResult>,
}

impl AdviceResult {
    /// The changes that help. If several hazards move the same option the same way, the farthest value is used.
    pub fn proposals(&self) -> Vec<Proposal<'_>> {
        let mut all = Vec::new();
        for cure in self.long_work.iter().flat_map(|work| &work.cures) {
            add(&mut all, vec![cure.clone()]).cures_long_work = true;
        }
        for row in &self.rows {
            if let Some(remedy) = &row.remedy {
                add(&mut all, remedy.changes()).rows.push(row);
            }
        }
        if let Some(remedy) = self.keeps_lock.as_ref().and_then(|row| row.remedy.as_ref()) {
            add(&mut all, remedy.changes()).keeps_lock = self.keeps_lock.as_ref();
        }
        all
    }

    /// The option changes of all [`proposals`](Self::proposals).
    pub fn suggested_changes(&self) -> Vec<SuggestedChange> {
        self.proposals().into_iter().flat_map(|proposal| proposal.changes).collect()
    }
}

/// Merges changes into a proposal that can stand for them, or else appends a new one. Returns that proposal.
fn add<'l, 'a>(all: &'l mut Vec<Proposal<'a>>, changes: Vec<SuggestedChange>) -> &'l mut Proposal<'a> {
    let merged = all.iter().enumerate().filter(|(_, known)| known.changes.len() == changes.len()).find_map(
        |(index, known)| {
            let both = known.changes.iter().zip(&changes).map(|(known, more)| covering(known, more).cloned());
            Some((index, both.collect::<Option<Vec<_>>>()?))
        },
    );
    let (index, changes) = merged.unwrap_or((all.len(), changes));
    if index == all.len() {
        all.push(Proposal {
            changes: Vec::new(),
            cures_long_work: false,
            rows: Vec::new(),
            keeps_lock: None,
        });
    }
    all[index].changes = changes;
    &mut all[index]
}

/// The one of two changes that serves the purpose of both; `None` if neither does.
fn covering<'a>(known: &'a SuggestedChange, more: &'a SuggestedChange) -> Option<&'a SuggestedChange> {
    use SettingValue::{Number, Span as Time};
    match (&known.now, &known.then, &more.then) {
        _ if known.option != more.option => None,
        _ if known.then == more.then => Some(known),
        (Time(Span::ZERO), ..) => None,
        // Zero means "leave the option out", for example a fixed lease, which helps more than any longer time.
        (Time(now), Time(Span::ZERO), Time(other)) => (other > now).then_some(known),
        (Time(now), Time(one), Time(other)) if (one > now) == (other > now) && *other > Span::ZERO => {
            Some(if (one > other) == (one > now) { known } else { more })
        }
        (_, Number(one), Number(other)) => Some(if one > other { known } else { more }),
        _ => None,
    }
}
