//! Tries to disprove the safe size of an edge. Each run that fails on the safe side moves the edge.

use super::{Edge, Narrower};
use crate::tolerance::candidate::{BATCH, Candidate, Purpose, Runner};
use crate::tolerance::faults::duration;
use crate::tolerance::luck::{self, Luck};
use crate::tolerance::survey::{affordable, in_all_tenures};
use fencepost_model::{FaultKind, Span};
use fencepost_sweep::store::is_safety;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The steps of the simulator for which crowds are run at a safe size.
const CROWD_STEPS: u64 = 3_000_000;
/// The same if the harm is only an outage.
const CROWD_STEPS_FOR_OUTAGE: u64 = 1_000_000;
/// The steps for repeating near misses at a safe size.
const LUCK_STEPS: u64 = 1_000_000;
/// A change of a margin is noticeable if it exceeds the margin divided by this.
const NOTICEABLE: u64 = 33;
/// Faults that cannot move are also tried at the safe size, divided by each of these.
const PROBES: [u64; 3] = [2, 8, 64];
/// The start of a fault is moved by its size, divided by each of these.
const SHIFTS: [i64; 4] = [2, 3, 6, 16];
/// If luck decides, it is also moved to this many even places on either side, to meet the servers' timers in each phase.
const PHASES: i64 = 24;
/// A server that counts in milliseconds has ended a lease after this time.
const EXPIRY_STEP: Span = Span::from_millis(2);

impl Narrower<'_, '_> {
    pub(super) fn challenged(
        &mut self,
        mut edge: Edge,
        limit: u64,
        kind: FaultKind,
        suspects: &[Candidate],
    ) -> Result<Edge, String> {
        let (duels, crowds): (Vec<_>, Vec<_>) =
            suspects.iter().cloned().partition(|it| it.world.recipe.is_some());
        edge = self.confirmed(edge, limit, kind, &duels)?;
        if self.runner.faults.groups.is_empty() {
            edge = self.probed(edge, limit, kind, &crowds[crowds.len().saturating_sub(2 * BATCH)..])?;
        }
        let steps = if self.is_about_safety(&edge.lead) { CROWD_STEPS } else { CROWD_STEPS_FOR_OUTAGE };
        let last_step = self.runner.steps + steps;
        for crowds in crowds.chunks(BATCH) {
            edge = self.confirmed(edge, limit, kind, crowds)?;
            if self.runner.steps >= last_step {
                break;
            }
        }
        if self.runner.count(&edge.lead, kind) == 1 {
            let elsewhere = in_all_tenures(self.runner, self.tenures, &edge.lead, self.question.sizes);
            edge = self.confirmed(edge, limit, kind, &affordable(self.runner, elsewhere.clone()))?;
            edge = self.with_smaller_near_misses(edge, limit, kind)?;
            edge = self.with_luck(edge, limit, kind, &[suspects, &elsewhere].concat())?;
            edge = self.with_luck_at_other_steps(edge, limit, kind, &duels)?;
            edge = self.with_earlier_starts(edge, limit, kind, &duels)?;
            edge = self.with_other_starts(edge, limit, kind)?;
        }
        Ok(edge)
    }

    /// Runs some crowds far below the safe size, because a smaller fault can do more harm than a larger one. The survey
    /// does that for the faults that it can move.
    fn probed(
        &mut self,
        mut edge: Edge,
        limit: u64,
        kind: FaultKind,
        sample: &[Candidate],
    ) -> Result<Edge, String> {
        for divisor in PROBES {
            let size = edge.safe / divisor;
            if edge.safe >= edge.breaks || size <= limit {
                break;
            }
            let probe = Edge { safe: size, breaks: edge.breaks, lead: edge.lead.clone() };
            let lower = self.confirmed(probe, limit, kind, sample)?;
            if lower.breaks < edge.breaks {
                edge = lower;
            }
        }
        Ok(edge)
    }

    fn is_about_safety(&self, lead: &Candidate) -> bool {
        let mut broken = self.runner.known(lead).into_iter().flat_map(|outcome| outcome.broken.keys());
        broken.any(|property| is_safety(property) && (self.question.harm)(property))
    }

    /// Begins a fault well before each of the holder's messages in the lead's tenure. The lead itself may have no room
    /// for that, for example just after its grant.
    fn with_earlier_starts(
        &mut self,
        edge: Edge,
        limit: u64,
        kind: FaultKind,
        suspects: &[Candidate],
    ) -> Result<Edge, String> {
        if kind == FaultKind::Drift || self.runner.target.variant.kind.is_real() {
            return Ok(edge);
        }
        let shifts = SHIFTS.map(|divisor| -(edge.safe as i64) / divisor);
        let in_tenure = suspects.iter().filter(|it| Arc::ptr_eq(&it.world, &edge.lead.world));
        let at_messages = in_tenure.filter(|it| it.aim.as_ref().is_some_and(|aim| aim.step.has_message()));
        let moved = Vec::from_iter(at_messages.flat_map(|it| shifts.map(|by| it.shifted(by))).flatten());
        self.confirmed(edge, limit, kind, &moved)
    }

    /// Begins the lead's last fault earlier and later, for as long as that moves the edge. Its best start can lie between
    /// two steps, if its end has to meet one.
    fn with_other_starts(&mut self, mut edge: Edge, limit: u64, kind: FaultKind) -> Result<Edge, String> {
        while kind != FaultKind::Drift && !self.runner.target.variant.kind.is_real() {
            let safe = edge.safe;
            let mut distances = Vec::from(SHIFTS.map(|divisor| safe as i64 / divisor));
            if self.runner.has_promotion && self.is_about_safety(&edge.lead) {
                distances.extend((1..=PHASES).map(|phase| safe as i64 / PHASES * phase));
            }
            let shifts = distances.into_iter().flat_map(|distance| [-distance, distance]);
            let moved = Vec::from_iter(shifts.filter_map(|by| edge.lead.shifted(by)));
            edge = self.confirmed(edge, limit, kind, &moved)?;
            if edge.safe == safe {
                break;
            }
        }
        Ok(edge)
    }

    /// Tries the faults that cost a holder its lock well inside the safe side: ended together with that lock, and in
    /// further tenures.
    fn with_smaller_near_misses(&mut self, edge: Edge, limit: u64, kind: FaultKind) -> Result<Edge, String> {
        if edge.safe >= edge.breaks {
            return Ok(edge);
        }
        // Just below the safe size, `with_luck` takes over.
        let sizes = limit + 1..edge.safe - edge.safe / 8;
        let size = |runner: &Runner<'_>, it: &Candidate| runner.size(it, kind).unwrap_or(0);
        let is_smaller =
            |it: &Candidate| self.runner.count(it, kind) == 1 && sizes.contains(&size(self.runner, it));
        let overrunning = &self.survey.overrunning;
        let ended = overrunning.iter().filter_map(|it| self.ended_with_lock(it, kind));
        let mut round =
            affordable(self.runner, overrunning.iter().cloned().chain(ended).filter(is_smaller).collect());
        self.runner.run(&round, Purpose::Narrow)?;
        let leads = luck::near_misses(self.runner, &round, self.question.harm, Span(edge.safe / NOTICEABLE));
        let mut luck = Luck::new(self.runner, LUCK_STEPS / 4);
        loop {
            round.sort_by_key(|it| size(self.runner, it));
            for lead in round {
                if self.fails(&lead)? {
                    let breaks = size(self.runner, &lead);
                    return self.halved(Edge { safe: limit, breaks, lead }, kind, 8);
                }
            }
            let Some(next) = luck.next_round(self.runner, &leads)? else { return Ok(edge) };
            round = next;
        }
    }

    /// The candidate with a fault that ends just after the holder's lock; `None` if it does not last that long.
    fn ended_with_lock(&self, candidate: &Candidate, kind: FaultKind) -> Option<Candidate> {
        let lasts = self.runner.known(candidate)?.lock_ended?.since(candidate.began?) + EXPIRY_STEP;
        let is_shorter = lasts > EXPIRY_STEP && lasts < duration(&candidate.faults.last()?.what);
        is_shorter.then(|| self.runner.resized(candidate, kind, lasts.0))
    }

    /// Narrows further in other tenures, as long as luck could move the edge noticeably.
    fn with_luck(
        &mut self,
        mut edge: Edge,
        limit: u64,
        kind: FaultKind,
        suspects: &[Candidate],
    ) -> Result<Edge, String> {
        let mut luck = Luck::new(self.runner, LUCK_STEPS);
        let mut is_first_round = true;
        while edge.safe < edge.breaks && kind != FaultKind::Drift {
            let noticeable = Span(edge.safe / NOTICEABLE);
            let all = [&edge.lead].into_iter().chain(suspects);
            let at_safe = Vec::from_iter(all.map(|it| self.runner.resized(it, kind, edge.safe)));
            let mut leads = luck::near_misses(self.runner, &at_safe, self.question.harm, noticeable);
            let is_cliff = self.is_cliff(&edge, kind);
            if is_cliff {
                leads.extend(at_safe.iter().find(|it| it.aim.is_some()).cloned());
            }
            let Some(round) = luck.next_round(self.runner, &leads)? else { break };
            edge = self.confirmed(edge, limit, kind, &round)?;
            // The rival may have to wait for something that is no matter of luck, such as a delay between two holders.
            let may_be_sharp = std::mem::take(&mut is_first_round) && !is_cliff;
            if may_be_sharp && self.all_fail(&round, kind, edge.breaks + noticeable.0)? {
                break;
            }
        }
        Ok(edge)
    }

    /// At a cliff, each suspect step gets one round of further tenures. The retry that comes too late may follow any of them.
    fn with_luck_at_other_steps(
        &mut self,
        edge: Edge,
        limit: u64,
        kind: FaultKind,
        suspects: &[Candidate],
    ) -> Result<Edge, String> {
        if edge.safe >= edge.breaks || !self.is_about_safety(&edge.lead) || !self.is_cliff(&edge, kind) {
            return Ok(edge);
        }
        let mut aims = BTreeSet::new();
        let is_new = |it: &&Candidate| it.aim.as_ref().is_some_and(|aim| aims.insert(aim.clone()));
        let leads = Vec::from_iter(suspects.iter().filter(is_new).cloned());
        let round = Luck::new(self.runner, LUCK_STEPS).next_round(self.runner, &leads)?;
        self.confirmed(edge, limit, kind, &round.unwrap_or_default())
    }

    /// Whether the lead loses its lock at the edge in one leap. Then a single event sets the margin, such as a retry that
    /// comes just in time, and in another tenure it may come too late.
    fn is_cliff(&self, edge: &Edge, kind: FaultKind) -> bool {
        let overrun = |size| {
            let outcome = self.runner.known(&self.runner.resized(&edge.lead, kind, size));
            outcome.map_or(0, |it| it.belief_overrun.0)
        };
        let gradual = edge.breaks - edge.safe + edge.safe / NOTICEABLE;
        overrun(edge.breaks) > overrun(edge.safe) + gradual
    }

    fn all_fail(&mut self, candidates: &[Candidate], kind: FaultKind, size: u64) -> Result<bool, String> {
        for candidate in candidates {
            if !self.fails(&self.runner.resized(candidate, kind, size))? {
                return Ok(false);
            }
        }
        Ok(!candidates.is_empty())
    }
}
