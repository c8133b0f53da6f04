//! Merges the changes that single hazards call for into the list that the user sees.

use super::HeadroomResult;
use crate::changes::SuggestedChange;
use crate::margins::hazard_result::HazardResult;
use fencepost_model::{SettingValue, Span};

/// Options that change together, and what that is good for.
#[derive(Clone, Debug)]
pub struct Proposal<'a> {
    pub changes: Vec<SuggestedChange>,
    /// The hazards whose remedy it is.
    pub rows: Vec<&'a HazardResult>,
}

impl HeadroomResult {
    /// The changes that help. If several hazards move the same option the same way, the farthest value is used.
    pub fn proposals(&self) -> Vec<Proposal<'_>> {
        let mut all = Vec::new();
        for cure in self.long_work.iter().flat_map(|work| &work.cures) {
            add(&mut all, vec![cure.clone()]);
        }
        for row in &self.rows {
            if let Some(remedy) = &row.remedy {
                add(&mut all, remedy.changes.clone()).rows.push(row);
            }
        }
        if let Some(remedy) = self.keeps_lock.as_ref().and_then(|row| row.remedy.as_ref()) {
            add(&mut all, remedy.changes.clone());
        }
        all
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
        all.push(Proposal { changes: Vec::new(), rows: Vec::new() });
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
