//! A histogram with fixed buckets, so that histograms from different runs can be merged.

use serde::{Deserialize, Serialize};

/// Counts whole numbers in buckets whose upper bounds are 0, 1, 2, 5, 10, 20, 50 and so on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Histogram {
    counts: Vec<u64>,
    pub count: u64,
    pub sum: u64,
    pub max: u64,
}

impl Histogram {
    fn bound(bucket: usize) -> u64 {
        let Some(step) = bucket.checked_sub(1) else { return 0 };
        10_u64.saturating_pow(step as u32 / 3).saturating_mul([1, 2, 5][step % 3])
    }

    pub(crate) fn add(&mut self, value: u64) {
        let mut bucket = value.checked_ilog10().map_or(0, |power| 3 * power as usize);
        while Histogram::bound(bucket) < value {
            bucket += 1;
        }
        self.counts.resize(self.counts.len().max(bucket + 1), 0);
        self.counts[bucket] += 1;
        (self.count, self.sum, self.max) = (self.count + 1, self.sum + value, self.max.max(value));
    }

    pub(crate) fn merge(&mut self, other: &Histogram) {
        self.counts.resize(self.counts.len().max(other.counts.len()), 0);
        self.counts.iter_mut().zip(&other.counts).for_each(|(count, more)| *count += more);
        self.count += other.count;
        self.sum += other.sum;
        self.max = self.max.max(other.max);
    }

    /// An infinite iterator over the buckets' upper bounds, each with the number of values at or below it.
    pub fn cumulative(&self) -> impl Iterator<Item = (u64, u64)> {
        (0..).scan(0, |below, bucket| {
            *below += self.counts.get(bucket).unwrap_or(&0);
            Some((Histogram::bound(bucket), *below))
        })
    }

    /// The mean, rounded; `None` if there are no values.
    pub fn mean(&self) -> Option<u64> {
        (self.sum + self.count / 2).checked_div(self.count)
    }
}
