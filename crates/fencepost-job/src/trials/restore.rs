//! Finds the change of options that meets a floor, or restores the wanted headroom.

use crate::changes::candidates::{Candidate, CandidateSearch, ChangeKind};
use crate::changes::{Remedy, SuggestedChange, with_changes};
use crate::margins::hazard::user_amount;
use crate::margins::hazard_result::{HazardResult, meets_floor};
use crate::margins::headroom::{Headroom, MeasuredTolerance};
use crate::margins::keeps_lock::{self, Outage};
use crate::margins::long_work::{long_work, outlives_lease};
use crate::margins::simplified::with_rare_heartbeats;
use crate::margins::study::Study;
use crate::missing::{is_renewed, lease_of, span_of};
use fencepost_explore::tolerance::amount;
use fencepost_model::{Gate, Hazard, Span, ToleratedAmount};
use fencepost_scenario::{Advice, LeastTolerance};
use fencepost_sweep::ReplayError;

/// The number of candidates that are simulated before the search gives up.
const ATTEMPTS: usize = 3;

/// The condition that a change has to meet.
pub(crate) struct Goal<'a> {
    pub study: &'a Study<'a>,
    /// The advice file as the user wrote it. That of the study may be simplified.
    pub advice: &'a Advice,
    pub row: &'a HazardResult,
    /// Set if the holder has to keep its lock: the outages that cost it the lock so far.
    pub outages: Option<Vec<Outage>>,
}

/// Converts a floor to a score, in which more is always better. See [`Goal::score`].
fn floor_score(hazard: Hazard, least: LeastTolerance) -> u64 {
    match (hazard, least) {
        (Hazard::Death, LeastTolerance::UpTo(wait)) => u64::MAX - amount(wait),
        (Hazard::Death, LeastTolerance::Hold) => 1,
        (_, LeastTolerance::UpTo(least)) => amount(least).max(1),
        (_, LeastTolerance::Hold) => u64::MAX,
    }
}

impl Goal<'_> {
    /// The most welcome change that reaches the goal. `None` if it is reached already, or no option helps.
    pub fn remedy(mut self) -> Result<Option<Remedy>, ReplayError> {
        use ChangeKind::{Number, OtherTime, Pair, Program, Scale, Server, Switch, Time};
        let is_for_floor = self.failed_floor().is_some();
        let mut groups: Vec<&[ChangeKind]> = vec![&[Time, Switch, Number], &[Scale, OtherTime, Server]];
        if is_for_floor && self.outages.is_none() {
            groups.push(&[Pair, Program]);
        }
        let needs = self.needs();
        let (mut unconfirmed, mut harmful, mut attempts) = (None, None, 0);
        let steps = groups
            .iter()
            .flat_map(|kinds| needs.iter().flat_map(|need| kinds.iter().map(|kind| (*kind, *need))));
        for (kind, need) in steps {
            while let Some(changes) = self.harmless_candidate(kind, need, &mut harmful) {
                let known = self.outages.as_ref().map(Vec::len);
                let Some(remedy) = self.confirm(changes, need)? else { break };
                attempts += 1;
                if remedy.confirmed {
                    return Ok(Some(remedy));
                }
                // A holder that lost its lock in the simulation refutes the change.
                unconfirmed = unconfirmed.or(known.is_none().then_some(remedy));
                if attempts == ATTEMPTS {
                    return Ok(unconfirmed);
                }
                // Search again only if the simulation found a worse place for an outage.
                if self.outages.as_ref().map(Vec::len) == known {
                    break;
                }
            }
        }
        match harmful.filter(|_| is_for_floor && unconfirmed.is_none()) {
            Some((changes, need)) => self.confirm(changes, need),
            None => Ok(unconfirmed),
        }
    }

    fn floor(&self, hazard: Hazard) -> Option<LeastTolerance> {
        self.advice.floor.iter().find(|floor| floor.hazard == hazard).map(|floor| floor.least)
    }

    fn own_floor(&self) -> Option<LeastTolerance> {
        if self.outages.is_some() { self.advice.keeps_lock_floor } else { self.floor(self.row.hazard) }
    }

    fn failed_floor(&self) -> Option<LeastTolerance> {
        let is_known = !matches!(self.row.headroom, Headroom::NotKnown(_));
        self.own_floor().filter(|least| is_known && !meets_floor(self.row, *least))
    }

    /// The user's amount plus the desired headroom. By default, twice the user's amount.
    fn wanted(&self) -> Option<u64> {
        let yours = self.row.user_amount?;
        let headroom = self.advice.headroom.filter(|_| self.row.hazard != Hazard::Drift);
        Some(yours.saturating_add(headroom.map_or(yours, |headroom| headroom.0)))
    }

    /// The scores to aim at, the highest first. Empty if nothing has to change.
    fn needs(&self) -> Vec<u64> {
        let (row, wanted) = (self.row, self.wanted());
        // If the file gives no amount for a hazard that the lock does not tolerate at all, aim at a small one.
        let least = match row.hazard {
            Hazard::Failover | Hazard::LostReply | Hazard::Death => Some(1),
            Hazard::Unreachable if self.outages.is_none() => Some(Span::from_secs(1).0),
            _ => None,
        };
        let is_short = match (row.headroom, row.measured) {
            (Headroom::Left(_), MeasuredTolerance::UpTo { safe, .. }) => {
                self.advice.headroom.is_some() && Some(safe) < wanted
            }
            (Headroom::Short(_) | Headroom::None, _) => wanted.or(least).is_some(),
            _ => false,
        };
        let floor = self.own_floor().map_or(1, |least| floor_score(row.hazard, least));
        let is_exceeded = is_short && !matches!(row.headroom, Headroom::Left(_));
        let needs = [
            is_short.then(|| wanted.or(least).unwrap_or(1).max(floor)),
            is_exceeded.then(|| row.user_amount.or(least).unwrap_or(1).max(floor)),
            self.failed_floor().map(|_| floor),
        ];
        let mut needs: Vec<u64> = needs.into_iter().flatten().collect();
        needs.dedup();
        // A formula that promises enough already cannot tell which change helps.
        needs.retain(|need| self.outages.is_some() || self.score(self.advice, row.hazard) < *need);
        needs
    }

    /// The tolerance according to the lock's formula, as a number in which more is better: 0 for nothing, and
    /// `u64::MAX` for any amount. For the holder's death, the wait is subtracted from `u64::MAX`.
    fn score(&self, advice: &Advice, hazard: Hazard) -> u64 {
        let variant = with_rare_heartbeats(advice.clone()).variant;
        let formula = self.study.formula_of(&variant, hazard);
        match formula.or_else(|| self.study.unchecked_formula(&variant, hazard)).map(|it| it.limit) {
            // The next holder repeats a dead one's call unless the provider recognises it.
            _ if hazard == Hazard::Death && variant.provider.is_some_and(|gate| gate != Gate::OncePerKey) => {
                0
            }
            Some(ToleratedAmount::UpTo(wait)) if hazard == Hazard::Death => u64::MAX - amount(wait),
            Some(ToleratedAmount::UpTo(limit)) => amount(limit),
            Some(ToleratedAmount::Everything) => u64::MAX,
            Some(ToleratedAmount::Nothing) | None => 0,
        }
    }

    fn begin(&self, advice: &Advice) -> Option<Study<'_>> {
        Study::begin(self.study.catalogue, advice, self.study.options, self.study.stop).ok()
    }

    fn is_reached(&self, changed: &Advice, need: u64) -> bool {
        let Some(outages) = &self.outages else { return self.score(changed, self.row.hazard) >= need };
        // A run that panics counts as a loss here. `confirm` reports panics.
        let survives = |study| keeps_lock::survives(&study, outages, need.min(Span::LONGEST.0)) == Ok(true);
        keeps_lock::limit_of(keeps_lock::upper_bound(self.study, &changed.variant).as_ref()) >= need
            && self.weakened(changed).is_empty()
            && (outages.is_empty() || self.begin(changed).is_some_and(survives))
    }

    /// The hazards for which a change takes away tolerance that the file asks for, or that was unlimited.
    fn weakened(&self, changed: &Advice) -> Vec<Hazard> {
        // A lock that has to become free needs a lease, and no lease tolerates every amount.
        let needs_lease = self.row.hazard == Hazard::Death || lease_of(&self.advice.variant).is_none();
        let goes_idle = span_of(&changed.variant, "idle-timeout").is_some()
            && is_renewed(&self.advice.variant)
            && !is_renewed(&changed.variant);
        let is_told = |advice: &Advice| advice.variant.features().loss_notice;
        let goes_unnoticed = is_told(self.advice) && !is_told(changed);
        let is_weakened = |hazard: &Hazard| {
            let (before, after) = (self.score(self.advice, *hazard), self.score(changed, *hazard));
            let floor = self.floor(*hazard).map(|least| floor_score(*hazard, least));
            let required = floor.max(user_amount(*hazard, &self.advice.environment, &changed.variant));
            let is_exposed = *hazard == Hazard::Pause
                && (goes_idle || goes_unnoticed || outlives_lease(changed) && !outlives_lease(self.advice));
            is_exposed
                || after < before && (after < required.unwrap_or(1) || before == u64::MAX && !needs_lease)
        };
        Hazard::ALL.iter().map(|(hazard, ..)| *hazard).filter(is_weakened).collect()
    }

    /// The smallest change of this kind that reaches `need` and weakens nothing. The first one that reaches it
    /// but weakens something is stored in `harmful`.
    fn harmless_candidate(
        &self,
        kind: ChangeKind,
        need: u64,
        harmful: &mut Option<(Candidate, u64)>,
    ) -> Option<Candidate> {
        let is_sufficient = |changes: &[SuggestedChange]| {
            let changed = with_changes(self.advice, changes, &self.study.vocabulary);
            let is_of_program = changes.iter().any(SuggestedChange::is_of_program);
            let changed =
                changed.filter(|it| is_of_program || it.variant.settings != self.advice.variant.settings);
            !self.study.stop.is_raised() && changed.is_some_and(|changed| self.is_reached(&changed, need))
        };
        let shortens = self.row.hazard == Hazard::Death;
        let search = CandidateSearch {
            advice: self.advice,
            reach: self.reach(need),
            shortens,
            is_sufficient: &is_sufficient,
        };
        search.of_kind(kind).into_iter().find(|changes| {
            let is_harmless = with_changes(self.advice, changes, &self.study.vocabulary)
                .is_some_and(|it| self.weakened(&it).is_empty());
            if !is_harmless && harmful.is_none() {
                *harmful = Some((changes.clone(), need));
            }
            is_harmless
        })
    }

    /// The longest time that is worth trying for an option. A lease that is renewed after two thirds has to be
    /// three times as long as the hazard.
    fn reach(&self, need: u64) -> Span {
        let variant = &self.advice.variant;
        let work = self.study.calm.hold.filter(|_| !is_renewed(variant)).unwrap_or_default();
        let pause = self.advice.environment.pause.as_ref().map_or(Span::ZERO, |pause| pause.max);
        let need = Some(Span(need)).filter(|need| *need <= Span::LONGEST).unwrap_or_default();
        let lease = lease_of(variant).unwrap_or(Span::from_secs(30));
        need.saturating_mul(4) + (lease + work + pause).saturating_mul(2)
    }

    /// Simulates a change. `None` if the lock does not accept it.
    fn confirm(&mut self, changes: Candidate, need: u64) -> Result<Option<Remedy>, ReplayError> {
        let hazard = self.row.hazard;
        let Some(changed) = with_changes(self.advice, &changes, &self.study.vocabulary) else {
            return Ok(None);
        };
        let Study { catalogue, options, stop, .. } = *self.study;
        let Ok(study) = Study::begin(catalogue, &changed, options, stop) else { return Ok(None) };
        let floor = self.failed_floor().or((hazard == Hazard::Death).then_some(LeastTolerance::Hold));
        let confirmed = if let Some(outages) = &mut self.outages {
            let kept = keeps_lock::measure(&study).map_err(ReplayError::Internal)?;
            let Some(kept) = kept else { return Ok(None) };
            outages.extend(kept.worst);
            let is_unlimited = kept.row.headroom == Headroom::Unlimited;
            is_unlimited || kept.row.measured.safe() >= need
        } else if let Some(least) = floor {
            let long_work = long_work(&study).map_err(ReplayError::Internal)?;
            meets_floor(&study.row(hazard, long_work.as_ref()).map_err(ReplayError::Internal)?, least)
        } else {
            let amount = if (2..u64::MAX).contains(&need) { need } else { study.amount(hazard, 0) };
            study.tolerates(hazard, amount).map_err(ReplayError::Internal)?.iter().all(|it| *it == Some(true))
        };
        Ok(Some(Remedy { changes, confirmed }))
    }
}
