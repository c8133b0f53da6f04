//! A quantile function given by a few percentiles, such as the median, p99 and the maximum.

use crate::Span;

/// A probability of 1, in parts per million.
pub(super) const WHOLE: u32 = 1_000_000;

/// A quantile function that interpolates linearly between arbitrary percentiles.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Points {
    pieces: Vec<Piece>,
    max: u64,
}

/// The straight line from one point to the next.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Piece {
    /// The cumulative probability at which this line segment begins, in parts per million. `from` holds the
    /// same value in units of 2^-64.
    ppm: u32,
    from: u64,
    /// The value at the start of the piece.
    low: u64,
    /// The increase in value per 2^-64 of cumulative probability, scaled by 2^64. Precomputed so that
    /// sampling needs no division.
    slope: u128,
}

impl Points {
    /// Builds the function from pairs of cumulative probability (in parts per million) and value. The error
    /// explains why the points are invalid.
    pub(super) fn new(points: &[(u32, u64)]) -> Result<Points, &'static str> {
        let (Some((0, _)), Some((WHOLE, max))) = (points.first(), points.last()) else {
            return Err("the points of a distribution begin at rank 0 and end at rank 1000000");
        };
        if !points.is_sorted_by_key(|(_, value)| value) {
            return Err("the quantiles of a distribution may not fall");
        }
        if !points.is_sorted_by(|(before, _), (after, _)| before < after) {
            return Err("the ranks of a distribution have to rise");
        }
        let piece = |(from, to): (&(u32, u64), &(u32, u64))| {
            let width = rank(to.0) - rank(from.0);
            // Shifting a 64-bit difference left by 64 bits cannot overflow a `u128`.
            let slope = (u128::from(to.1 - from.1) << 64) / width;
            Piece { ppm: from.0, from: rank(from.0) as u64, low: from.1, slope }
        };
        Ok(Points { pieces: points.iter().zip(&points[1..]).map(piece).collect(), max: *max })
    }

    /// The value at cumulative probability `rank / 2^64`.
    #[inline]
    pub(super) fn at(&self, rank: u64) -> u64 {
        // Find the line segment with a branchless scan. Exiting early is slower, because that branch is
        // unpredictable.
        let begun: usize = self.pieces[1..].iter().map(|piece| usize::from(piece.from <= rank)).sum();
        let piece = &self.pieces[begun];
        // The result cannot overshoot the next point, because the slope was rounded down.
        piece.low + ((u128::from(rank - piece.from) * piece.slope) >> 64) as u64
    }

    pub(super) fn min(&self) -> u64 {
        self.pieces[0].low
    }

    pub(super) fn max(&self) -> u64 {
        self.max
    }

    /// The points that the function was built from.
    pub(super) fn points(&self) -> Vec<(u32, u64)> {
        let starts = self.pieces.iter().map(|piece| (piece.ppm, piece.low));
        starts.chain([(WHOLE, self.max)]).collect()
    }
}

/// Converts a probability from parts per million to units of 2^-64. The largest result is 2^64.
fn rank(ppm: u32) -> u128 {
    (u128::from(ppm) << 64) / u128::from(WHOLE)
}

impl super::Distribution {
    /// Builds a distribution that interpolates linearly between these quantiles. Their cumulative
    /// probabilities are in parts per million, starting at 0 and ending at 1000000.
    ///
    /// Linear interpolation is not neutral. Where little is known, such as between p99 and the
    /// largest value ever seen, it draws more large values than a usual tail has. So long pauses
    /// occur too often rather than too rarely.
    ///
    /// Fails if the probabilities do not increase, or if the values decrease.
    pub fn from_quantiles(points: &[(u32, Span)]) -> Result<super::Distribution, &'static str> {
        let points: Vec<(u32, u64)> = points.iter().map(|(rank, value)| (*rank, value.0)).collect();
        Ok(super::Distribution { shape: super::Shape::Points(Points::new(&points)?) })
    }
}

#[cfg(test)]
mod tests {
    use crate::{Distribution, Span};

    const PAUSES: [(u32, u64); 5] = [
        (0, 0),
        (500_000, 8_000_000),
        (990_000, 210_000_000),
        (999_900, 210_000_000),
        (1_000_000, 4_100_000_000),
    ];

    fn distribution(points: &[(u32, u64)]) -> Result<Distribution, &'static str> {
        Distribution::from_quantiles(
            &points.iter().map(|(rank, value)| (*rank, Span(*value))).collect::<Vec<_>>(),
        )
    }

    fn pauses() -> Distribution {
        distribution(&PAUSES).unwrap()
    }

    #[test]
    fn a_distribution_meets_its_points() {
        let rank = |ppm: u64| ((u128::from(ppm) << 64) / 1_000_000) as u64;
        for (ppm, value) in PAUSES.iter().take(4) {
            // Fixed-point rounding lowers the value by at most one nanosecond.
            let at = pauses().quantile(rank(u64::from(*ppm))).0;
            assert!(at <= *value && at + 1 >= *value, "{at} at {ppm}");
        }
        assert_eq!(pauses().quantile(rank(250_000)), Span(4_000_000), "half-way to the median");
        assert_eq!((pauses().min(), pauses().max()), (Span(0), Span(4_100_000_000)));
        let last = pauses().quantile(u64::MAX).0;
        assert!((4_099_999_990..=4_100_000_000).contains(&last), "{last}");
    }

    #[test]
    fn a_steep_distribution_is_still_monotonic() {
        let steep = [(0, 0), (1, 5), (2, 5), (999_998, 6), (999_999, u64::MAX - 1), (1_000_000, u64::MAX)];
        for distribution in [
            pauses(),
            distribution(&steep).unwrap(),
            distribution(&[(0, u64::MAX), (1_000_000, u64::MAX)]).unwrap(),
        ] {
            let near = |rank: u64| [rank.saturating_sub(1), rank, rank.saturating_add(1)];
            let rough = (0..=100_000u64).map(|step| step * (u64::MAX / 100_000));
            let mut ranks: Vec<u64> = rough.flat_map(near).collect();
            ranks.sort();
            let values: Vec<Span> = ranks.iter().map(|rank| distribution.quantile(*rank)).collect();
            assert!(values.is_sorted());
            assert!(values.iter().all(|value| (distribution.min()..=distribution.max()).contains(value)));
        }
    }

    #[test]
    fn draws_have_the_quantiles_that_were_asked_for() {
        let distribution = pauses();
        let mut draws: Vec<u64> =
            (0..1u64 << 16).map(|i| distribution.quantile((i << 48) + (1 << 47)).0).collect();
        draws.sort();
        let quantile = |ppm: usize| draws[draws.len() * ppm / 1_000_000];
        for (ppm, value) in [(500_000, 8_000_000u64), (990_000, 210_000_000)] {
            assert!(quantile(ppm).abs_diff(value) < value / 500, "{} at {ppm}", quantile(ppm));
        }
    }

    #[test]
    fn invalid_points_are_refused() {
        for wrong in [
            &[][..],
            &[(0, 1)],
            &[(0, 1), (500_000, 2)],
            &[(1, 1), (1_000_000, 2)],
            &[(0, 2), (1_000_000, 1)],
            &[(0, 0), (5, 1), (5, 2), (1_000_000, 3)],
            &[(0, 0), (6, 1), (5, 2), (1_000_000, 3)],
            &[(0, 0), (2_000_000, 1), (1_000_000, 3)],
        ] {
            assert!(distribution(wrong).is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn capping_keeps_the_values_below_the_cap() {
        let cut = pauses().capped_at(Span::from_millis(100));
        assert_eq!(cut.max(), Span::from_millis(100));
        assert_eq!(cut.quantile(1 << 62), pauses().quantile(1 << 62));
        let even = Distribution::uniform(Span(0), Span(100)).capped_at(Span(40));
        assert_eq!(even, Distribution::uniform(Span(0), Span(40)));
    }
}
