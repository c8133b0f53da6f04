//! Finds the longest pause or outage that a program tolerates at its most vulnerable point.

use crate::fault::{FaultMoment, FaultType, PlacedFault};
use crate::lock_search::search::{FaultFreeRun, FaultRun, FaultSearch};
use fencepost_model::{Evidence, Span, property_name};
use std::io;

/// The longest pause or outage that a program tolerates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultTolerance {
    pub kind: FaultType,
    /// The longest fault that did no harm.
    pub safe: Span,
    /// The shortest fault that did harm.
    pub harmful: Span,
    /// The injection point of the shortest harmful fault.
    pub place: FaultMoment,
    /// Whether a fault of the duration `safe` proved harmless at every injection point where a longer one did
    /// harm.
    pub is_everywhere: bool,
}

/// The bisection for a [`FaultTolerance`] stops once the safe and the harmful duration are this close.
const PRECISION: Span = Span::from_millis(20);
/// The precision of the search for outages. It is coarser, because clients retry after random delays.
const OUTAGE_PRECISION: Span = Span::from_millis(100);

/// A pause, outage or other timed fault that did harm as the only fault of its run.
#[derive(Clone, Copy, Debug)]
pub struct HarmfulFault {
    planned: PlacedFault,
    length: Span,
    /// An estimate of the shortest harmful duration: the time from the fault until the next owner began to
    /// work.
    guess: Option<Span>,
}

impl HarmfulFault {
    /// Returns the fault that harmed this run. `None` if the run was unharmed, had several faults, or its
    /// fault has no duration.
    pub fn of(run: &FaultRun) -> Option<HarmfulFault> {
        let [planned] = run.faults[..] else { return None };
        let length = planned.fault.length().filter(|_| run.judged.is_harmed())?;
        Some(HarmfulFault { planned, length, guess: next_owner_began(run).filter(|guess| *guess < length) })
    }
}

fn next_owner_began(run: &FaultRun) -> Option<Span> {
    let injected_at = run.outcome.fault_at()?;
    let late = run.judged.judgement.of(property_name::EXCLUSIVE_EFFECT)?.violations().first()?;
    let Evidence::Inversion { early_at, .. } = late.evidence else { return None };
    (early_at > injected_at).then(|| early_at.since(injected_at))
}

impl FaultSearch {
    /// Finds the longest pause that the program tolerates. If no pause did harm, measures the next harmful
    /// kind of fault instead. `should_continue` gets the number of runs so far, and can return false to stop
    /// early with a coarser result or `None`.
    pub fn tolerance(
        &self,
        baseline: &FaultFreeRun,
        harmful: &[HarmfulFault],
        should_continue: &dyn Fn(usize) -> bool,
    ) -> io::Result<Option<FaultTolerance>> {
        let mut tried = 0;
        shortest_harmful(harmful, &mut |planned| {
            if !should_continue(tried) {
                return Ok(None);
            }
            tried += 1;
            match self.attempt(baseline, &[planned]) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => Ok(None),
                // A run that never reached the injection point is inconclusive.
                run => run.map(|run| run.was_injected().then(|| run.judged.is_harmed())),
            }
        })
    }
}

/// Runs the program with a fault, and returns whether it did harm. Returns `None` to stop the bisection.
type Probe<'a> = dyn FnMut(PlacedFault) -> io::Result<Option<bool>> + 'a;

/// Bisects the fault's duration at the most promising injection point. Repeats this at any other point where
/// the resulting safe duration does harm.
fn shortest_harmful(harmful: &[HarmfulFault], probe: &mut Probe<'_>) -> io::Result<Option<FaultTolerance>> {
    let kind = harmful.iter().map(|it| it.planned.fault.kind()).min();
    let mut places: Vec<_> =
        harmful.iter().copied().filter(|it| Some(it.planned.fault.kind()) == kind).collect();
    places.sort_by_key(|it| it.guess.unwrap_or(it.length));
    let mut best: Option<FaultTolerance> = None;
    for mut place in places {
        if let Some(best) = best {
            match probe(with_duration(place.planned, best.safe))? {
                None => return Ok(Some(best)),
                Some(false) => continue,
                Some(true) => place.length = best.safe,
            }
        }
        best = bisect(place, probe)?;
        if best.is_none_or(|best| best.safe == Span::ZERO) {
            break;
        }
    }
    Ok(best.map(|best| FaultTolerance { is_everywhere: true, ..best }))
}

fn bisect(
    HarmfulFault { planned, length, guess }: HarmfulFault,
    probe: &mut Probe<'_>,
) -> io::Result<Option<FaultTolerance>> {
    let (kind, place) = (planned.fault.kind(), planned.place);
    let mut found = FaultTolerance { kind, safe: Span::ZERO, harmful: length, place, is_everywhere: false };
    let precision = if kind == FaultType::Pause { PRECISION } else { OUTAGE_PRECISION };
    // Round durations to milliseconds, so that the printed value reproduces the run.
    let rounded = |nanos: u64| Span::from_millis(Span(nanos).as_millis());
    // Try durations just above and below the estimated tolerance, then one well below. The estimate is too
    // high if the next owner was slow to notice the free lock.
    let neighbours = |guess: Span| {
        [
            guess.0 + precision.0 / 2,
            guess.0.saturating_sub(precision.0 / 2),
            guess.0.saturating_sub(12 * precision.0),
        ]
    };
    let mut guesses = guess.into_iter().flat_map(neighbours).map(rounded);
    while found.harmful.saturating_sub(found.safe) > precision {
        let middle = rounded(found.safe.0.midpoint(found.harmful.0));
        let length = guesses.find(|it| found.safe < *it && *it < found.harmful).unwrap_or(middle);
        match probe(with_duration(planned, length))? {
            None => return Ok(Some(found).filter(|found| found.safe > Span::ZERO)),
            Some(true) => found.harmful = length,
            Some(false) => found.safe = length,
        }
    }
    Ok(Some(found))
}

fn with_duration(planned: PlacedFault, length: Span) -> PlacedFault {
    PlacedFault { fault: planned.fault.with_length(length), ..planned }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::InjectedFault;

    #[test]
    fn the_worst_place_counts_even_if_it_is_not_the_first() {
        let length = Span::from_secs(31);
        // In this test, injection point number n tolerates n seconds.
        let harmful = [29, 10, 20].map(|number| {
            let planned =
                PlacedFault { place: FaultMoment { copy: 0, number }, fault: InjectedFault::Pause(length) };
            HarmfulFault { planned, length, guess: None }
        });
        let mut probe =
            |it: PlacedFault| Ok(it.fault.length().map(|length| length > Span::from_secs(it.place.number)));
        let found =
            shortest_harmful(&harmful, &mut probe).expect("no probe fails").expect("nothing ends the search");
        assert!((9_980..=10_000).contains(&found.safe.as_millis()), "{found:?}");
        assert_eq!((found.place.number, found.is_everywhere), (10, true));
    }
}
