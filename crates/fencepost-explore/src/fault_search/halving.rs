//! Finds the size of a fault from which a lock breaks.
//!
//! A whole search at every step would be slow. So the interval is halved with the one attempt that is known to fail, and
//! only the size next to its smallest failure is searched. If another attempt fails there, it takes over.

use super::attempt::{Attempt, Shot, Sizes};
use super::rounds::Round;
use super::{FaultSearch, Hit, Wanted, sizes_in};
use fencepost_model::{FaultKind, Quantity};

/// The number of attempts that may take over. After that, each step of the halving is a whole search.
const TAKEOVERS: usize = 24;
/// The number of seeds with which an attempt has to fail too, to count as free of luck.
const OTHER_SEEDS: u64 = 3;

/// A size at which an attempt fails, and the nearest one at which the search finds nothing.
pub struct Edge {
    pub safe: u64,
    pub breaks: u64,
    pub hit: Hit,
}

impl FaultSearch<'_> {
    /// From now on, sizes apply to the scenario's faults of this kind. An edge is then confirmed on its whole safe side,
    /// because a smaller fault may meet a time-out that a larger one misses.
    pub(crate) fn vary(&mut self, kind: FaultKind) {
        self.plans.varied = Some(kind);
    }

    /// Repeats the attempt of a hit at another size.
    pub(crate) fn again(&mut self, hit: &Hit, size: u64, wanted: Wanted<'_>) -> Result<Option<Hit>, String> {
        self.play(&Round::all(vec![hit.attempt.clone()]), Sizes::exactly(size), None, wanted)
    }

    /// Narrows an edge until `between` has no size between a smaller and a larger one. Its safe end is taken as given.
    pub fn narrow(
        &mut self,
        mut edge: Edge,
        wanted: Wanted<'_>,
        between: impl Fn(u64, u64) -> Option<u64>,
    ) -> Result<Edge, String> {
        let limit = edge.safe;
        for takeovers in 0.. {
            // A later attempt seldom gains much, so its first step is short.
            let mut divisor = if takeovers == 0 { 1 } else { 8 };
            while let Some(middle) = edge.next_size(std::mem::replace(&mut divisor, 1), &between) {
                let hit = match takeovers < TAKEOVERS {
                    true => self.again(&edge.hit, middle, wanted)?,
                    false => self.at(middle, wanted)?,
                };
                match hit {
                    Some(hit) => (edge.breaks, edge.hit) = (middle, hit),
                    None => edge.safe = middle,
                }
            }
            if edge.safe == limit {
                break;
            }
            self.plans.needs_luck = self.needs_luck(&edge, wanted)?;
            let mild = if self.plans.varied.is_some() { limit } else { edge.safe };
            self.lead = Some(edge.hit.attempt.clone());
            let sizes = Sizes::Between { mild, harsh: edge.safe };
            let Some(hit) = self.first_hit(sizes, Some(edge.breaks), wanted)? else { break };
            edge = Edge { breaks: self.size_of(&hit, edge.safe, limit), safe: limit, hit };
        }
        Ok(edge)
    }

    /// Whether the failing attempt of an edge passes with another seed, even with a fault that is a tenth harsher.
    fn needs_luck(&mut self, edge: &Edge, wanted: Wanted<'_>) -> Result<bool, String> {
        let Attempt::Aimed(lead) = &edge.hit.attempt else { return Ok(false) };
        let size = edge.breaks / 10 * if edge.safe < edge.breaks { 11 } else { 9 };
        for nth in 1..=OTHER_SEEDS {
            let other = Attempt::Aimed(Shot { seed: lead.seed + nth, ..lead.clone() });
            if self.play(&Round::all(vec![other]), Sizes::exactly(size), None, wanted)?.is_none() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The size of the harshest varied fault in a hit, which lies between `harsh` and `limit`.
    fn size_of(&self, hit: &Hit, harsh: u64, limit: u64) -> u64 {
        let runs = hit.broken.values().zip(self.plans.varied);
        let sizes = runs.flat_map(|(run, kind)| sizes_in(&run.plan.faults, kind));
        sizes
            .map(|size| size.clamp(harsh.min(limit), harsh.max(limit)))
            .min_by_key(|size| size.abs_diff(harsh))
            .unwrap_or(harsh)
    }
}

impl Edge {
    /// The middle of the part of the interval that is next to `breaks`, or else of the whole.
    fn next_size(&self, divisor: u64, between: impl Fn(u64, u64) -> Option<u64>) -> Option<u64> {
        let within = |width: u64| match self.safe < self.breaks {
            true => between(self.breaks - width, self.breaks),
            false => between(self.breaks, self.breaks + width),
        };
        let width = self.safe.abs_diff(self.breaks);
        within(width / divisor).or_else(|| within(width))
    }
}

/// Converts a quantity to a plain number: nanoseconds, parts per million or a count.
pub fn amount(quantity: Quantity) -> u64 {
    match quantity {
        Quantity::Span(span) => span.0,
        Quantity::Ppm(amount) | Quantity::Times(amount) => amount,
    }
}

/// The midpoint of two values, rounded to a multiple of the resolution if possible. `None` unless they differ by more
/// than the resolution.
pub fn between(low: u64, high: u64, resolution: u64) -> Option<u64> {
    let half = low.midpoint(high);
    let round = half - half % resolution.max(1);
    (high - low > resolution.max(1)).then_some(if round > low { round } else { half })
}
