//! Distributions of time spans, as integer quantile tables. Floating-point functions differ between
//! processors, so no floating-point number may decide when something happens.

mod points;

use crate::Span;
use points::Points;
use serde::{Deserialize, Serialize};

/// The maximum number of equally likely intervals in a quantile table.
const STEPS: usize = 64;

/// A probability distribution of time spans: a quantile function, linear between its known points.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(into = "Stored", try_from = "Stored")]
pub struct Distribution {
    shape: Shape,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Shape {
    /// Quantiles at equal distances: at 0/64, 1/64, ... 64/64, or fewer of them.
    Even(Vec<u64>),
    /// Quantiles at arbitrary percentiles, such as p50 and p99.
    Points(Points),
}

/// The serialised form of a distribution. Evenly spaced quantiles are written as a bare list, for
/// compatibility with older plans.
#[derive(Serialize, Deserialize)]
#[serde(untagged, expecting = "a list of quantiles, or `points` of rank and value")]
enum Stored {
    Even(Vec<u64>),
    Points { points: Vec<(u32, u64)> },
}

impl Default for Distribution {
    fn default() -> Distribution {
        Distribution::constant(Span::ZERO)
    }
}

impl Distribution {
    pub fn constant(span: Span) -> Distribution {
        Distribution::even(vec![span.0])
    }

    /// Every value from `min` to `max` is equally likely. Panics if `min` is above `max`.
    pub fn uniform(min: Span, max: Span) -> Distribution {
        assert!(min <= max, "a distribution needs min <= max");
        Distribution::even(vec![min.0, max.0])
    }

    /// Values from `min` to `max` with this mean. Most of them lie near the limit that is closer to
    /// the mean, as latencies usually do. Panics unless `min <= mean <= max`.
    ///
    /// The quantile function mixes two neighbouring powers of the cumulative probability u, u^k and u^(k+1).
    /// Their means, 1/(k+1) and 1/(k+2), lie on either side of the requested mean. For a mean above the
    /// midpoint, the function is mirrored.
    pub fn with_mean(min: Span, mean: Span, max: Span) -> Distribution {
        assert!(min <= mean, "a distribution needs min <= mean");
        assert!(mean <= max, "a distribution needs mean <= max");
        let (width, rise) = (max.0 - min.0, mean.0 - min.0);
        if width == 0 {
            return Distribution::constant(min);
        }
        let mirrored = rise > width / 2;
        let rise = if mirrored { width - rise } else { rise };
        let shape = rising_quantiles(width, rise.max(width / 4096).max(1));
        let quantiles = if mirrored {
            shape.iter().rev().map(|offset| max.0 - offset).collect()
        } else {
            shape.iter().map(|offset| min.0 + offset).collect()
        };
        Distribution::even(quantiles)
    }

    fn even(quantiles: Vec<u64>) -> Distribution {
        Distribution { shape: Shape::Even(quantiles) }
    }

    /// The value of a constant distribution, for which nothing has to be drawn; `None` for all
    /// others.
    #[inline]
    pub fn constant_value(&self) -> Option<Span> {
        match &self.shape {
            Shape::Even(quantiles) if quantiles.len() == 1 => Some(Span(quantiles[0])),
            _ => None,
        }
    }

    /// The value at cumulative probability `rank / 2^64`.
    #[inline]
    pub fn quantile(&self, rank: u64) -> Span {
        match &self.shape {
            Shape::Even(quantiles) => Span(interpolated(quantiles, rank)),
            Shape::Points(points) => Span(points.at(rank)),
        }
    }

    pub fn min(&self) -> Span {
        match &self.shape {
            Shape::Even(quantiles) => Span(quantiles[0]),
            Shape::Points(points) => Span(points.min()),
        }
    }

    pub fn max(&self) -> Span {
        match &self.shape {
            Shape::Even(quantiles) => Span(quantiles[quantiles.len() - 1]),
            Shape::Points(points) => Span(points.max()),
        }
    }

    /// Returns this distribution with every stored quantile capped at `most`.
    pub fn capped_at(&self, most: Span) -> Distribution {
        let cut = |value: u64| value.min(most.0);
        let stored = match Stored::from(self.clone()) {
            Stored::Even(quantiles) => Stored::Even(quantiles.into_iter().map(cut).collect()),
            Stored::Points { points } => Stored::Points {
                points: points.into_iter().map(|(rank, value)| (rank, cut(value))).collect(),
            },
        };
        Distribution::try_from(stored)
            .unwrap_or_else(|error| unreachable!("a distribution that was capped: {error}"))
    }
}

/// Interpolates evenly spaced quantiles at cumulative probability `rank / 2^64`.
#[inline]
fn interpolated(quantiles: &[u64], rank: u64) -> u64 {
    let (low, high, fraction) = match *quantiles {
        [low, high] => (low, high, rank),
        [only] => return only,
        _ => {
            let position = u128::from(rank) * (quantiles.len() - 1) as u128;
            let index = (position >> 64) as usize;
            (quantiles[index], quantiles[index + 1], position as u64)
        }
    };
    low + ((u128::from(high - low) * u128::from(fraction)) >> 64) as u64
}

/// The quantile table of a distribution from 0 to `width` with mean `rise`. The mean must be at most half of
/// `width`.
fn rising_quantiles(width: u64, rise: u64) -> Vec<u64> {
    let (width, rise) = (u128::from(width), u128::from(rise));
    let power = (width / rise - 1).max(1);
    // The quantile function is (1 - w) * u^k + w * u^(k+1), scaled by `width`, where k is `power`. Find the
    // weight w that gives the requested mean, in 32-bit fixed point:
    // rise = width * ((1 - w) / (k + 1) + w / (k + 2)).
    let excess = (width << 32) / (power + 1) - (rise << 32).min((width << 32) / (power + 1));
    let weight = ((excess * (power + 1) * (power + 2)) / width).min(1 << 32);
    (0..=STEPS as u128)
        .map(|step| {
            let rank = (step << 32) / STEPS as u128;
            let low = fixed_power(rank, power);
            let high = (low * rank) >> 32;
            let mixed = (low * ((1 << 32) - weight) + high * weight) >> 32;
            ((width * mixed) >> 32) as u64
        })
        .collect()
}

/// `base^power` in fixed-point numbers, where 2^32 stands for one.
fn fixed_power(base: u128, power: u128) -> u128 {
    (0..power).fold(1 << 32, |product, _| (product * base) >> 32)
}

impl From<Distribution> for Stored {
    fn from(distribution: Distribution) -> Stored {
        match distribution.shape {
            Shape::Even(quantiles) => Stored::Even(quantiles),
            Shape::Points(points) => Stored::Points { points: points.points() },
        }
    }
}

impl TryFrom<Stored> for Distribution {
    type Error = &'static str;

    fn try_from(stored: Stored) -> Result<Distribution, Self::Error> {
        let quantiles = match stored {
            Stored::Even(quantiles) => quantiles,
            Stored::Points { points } => {
                return Ok(Distribution { shape: Shape::Points(Points::new(&points)?) });
            }
        };
        if quantiles.is_empty() || quantiles.len() > STEPS + 1 {
            return Err("a distribution has 1 to 65 quantiles");
        }
        if !quantiles.is_sorted() {
            return Err("the quantiles of a distribution may not fall");
        }
        Ok(Distribution::even(quantiles))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(millis: u64) -> Span {
        Span::from_millis(millis)
    }

    fn mean_of(distribution: &Distribution) -> u64 {
        let draws = 1 << 16;
        let sum: u128 = (0..draws).map(|i| u128::from(distribution.quantile((i << 48) + (1 << 47)).0)).sum();
        (sum / u128::from(draws)) as u64
    }

    #[test]
    fn a_distribution_keeps_its_ends_and_its_mean() {
        for (min, mean, max) in [(1, 8, 250), (0, 100, 1000), (5, 50, 95), (10, 90, 100), (0, 500, 1000)] {
            let distribution = Distribution::with_mean(ms(min), ms(mean), ms(max));
            assert_eq!(distribution.quantile(0), ms(min));
            assert!(distribution.quantile(u64::MAX) <= ms(max));
            assert!(distribution.quantile(u64::MAX) >= Span(max * 990_000));
            let error = mean_of(&distribution).abs_diff(mean * 1_000_000);
            assert!(error <= max * 10_000, "mean of {min}..{mean}..{max} is {}", mean_of(&distribution));
        }
    }

    #[test]
    fn a_distribution_rises_with_its_rank() {
        let distribution = Distribution::with_mean(Span(10), Span(400), Span(9_000));
        let values: Vec<_> = (0..1000).map(|i| distribution.quantile(i * (u64::MAX / 1000))).collect();
        assert!(values.is_sorted());
    }

    /// Pins the sampled values, because stored plans and digests depend on them.
    #[test]
    fn sampled_values_are_pinned() {
        let ranks = [0, 0x048e_4239_6aee_cabc, 1 << 63, 0xdeca_fbad_dead_beef, u64::MAX];
        for (distribution, values) in [
            (Distribution::constant(Span(7)), [7, 7, 7, 7, 7]),
            (
                Distribution::uniform(ms(3), ms(100)),
                [3_000_000, 4_726_182, 51_500_000, 87_417_623, 99_999_999],
            ),
            (
                Distribution::with_mean(ms(1), ms(2), ms(20)),
                [1_000_000, 1_000_000, 1_000_072, 2_573_942, 19_999_999],
            ),
            (
                Distribution::with_mean(Span(10), ms(90), ms(100)),
                [10, 14_831_872, 99_804_688, 99_999_999, 100_000_000],
            ),
        ] {
            assert_eq!(ranks.map(|rank| distribution.quantile(rank).0), values);
        }
    }

    #[test]
    fn falling_quantiles_are_refused() {
        assert!(Distribution::try_from(Stored::Even(vec![3, 2])).is_err());
        assert!(Distribution::try_from(Stored::Even(vec![])).is_err());
    }
}
