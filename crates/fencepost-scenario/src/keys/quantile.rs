//! Defines the keys for quantiles in a table of times.

use super::{ABSENT, KeySpec, KeyType, key};

const fn quantile(name: &'static str, about: &'static str) -> KeySpec {
    key(name, KeyType::DistributionPoint, ABSENT, about)
}

pub const P50: KeySpec = quantile("p50", "the median");
pub const P75: KeySpec = quantile("p75", "75 % of the values are at most this");
pub const P90: KeySpec = quantile("p90", "90 % of the values are at most this");
pub const P95: KeySpec = quantile("p95", "95 % of the values are at most this");
pub const P99: KeySpec = quantile("p99", "99 % of the values are at most this");
pub const P999: KeySpec = quantile("p999", "99.9 % of the values are at most this");
pub const P9999: KeySpec = quantile("p9999", "99.99 % of the values are at most this");

/// The keys for quantiles in ascending order, each with its cumulative probability in parts per million. The
/// 99.9 % quantile is `p999`, because a dot would split the TOML key.
pub const QUANTILES: &[(KeySpec, u32)] = &[
    (P50, 500_000),
    (P75, 750_000),
    (P90, 900_000),
    (P95, 950_000),
    (P99, 990_000),
    (P999, 999_000),
    (P9999, 999_900),
];
