//! Selects the points of a run at which hazards are injected.

/// The injection points of a run that are tried: all of them, or a sample.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PlaceSample {
    #[default]
    All,
    /// Injects faults only at every `nth` point of the run, starting at index `from`, and skips measuring the
    /// cost of remedies. Tests use this to check thousands of advice files, which together cover all points.
    Some { nth: usize, from: usize },
}

impl PlaceSample {
    pub(super) fn of<T>(self, places: Vec<T>) -> impl Iterator<Item = T> {
        let (nth, from) = match self {
            PlaceSample::All => (1, 0),
            PlaceSample::Some { nth, from } => (nth.max(1), from % nth.min(places.len()).max(1)),
        };
        places.into_iter().skip(from).step_by(nth)
    }
}

/// Keeps about `most` of these injection points, at irregular intervals. The points repeat with each renewal,
/// so a fixed stride might always pick the same kind.
pub(super) fn thin_out<T>(mut places: Vec<T>, most: u64) -> Vec<T> {
    const GOLDEN_RATIO: u64 = 0x9e37_79b9_7f4a_7c15;
    let count = places.len() as u64;
    if count > most {
        let below = u64::MAX / count * most.max(1);
        let mut nth = 0_u64;
        places.retain(|_| {
            nth += 1;
            nth.wrapping_mul(GOLDEN_RATIO) < below
        });
    }
    places
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thinning_out_keeps_points_of_every_kind() {
        let places: Vec<usize> = (0..600).collect();
        let kept = thin_out(places.clone(), 60);
        assert!((50..70).contains(&kept.len()), "{}", kept.len());
        assert!(kept.windows(2).all(|pair| pair[1] - pair[0] < 30), "there are no long gaps: {kept:?}");
        for period in 2..8 {
            assert!((0..period).all(|kind| kept.iter().any(|place| place % period == kind)), "{period}");
        }
        assert_eq!(thin_out(places.clone(), 600), places);
    }
}
