//! Measures how often properties break over many seeds. The rates apply to stress tests, not to production.

use super::{Axis, broken_in};
use crate::search::SearchTarget;
use fencepost_sweep::StopFlag;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The number of runs that broke each property at one value of the fault size or setting being varied.
#[derive(Clone, Debug, PartialEq)]
pub struct Rate {
    pub value: u64,
    /// The number of runs that contained the kind of fault being varied. Other runs are ignored.
    pub runs: u64,
    /// For each property that broke, the number of runs in which it did.
    pub broken: BTreeMap<&'static str, u64>,
}

/// Measures how often each property breaks at each of `values`, over `seeds` seeds. Every fault of the kind
/// that `axis` varies is resized to the value, and seeds without such a fault are skipped. Fails if fencepost
/// itself panics.
pub fn rates(
    target: &SearchTarget<'_>,
    axis: Axis,
    values: &[u64],
    seeds: u64,
    stop: &StopFlag,
) -> Result<Vec<Rate>, String> {
    let mut all = Vec::new();
    for value in values {
        let with_setting_at = axis.with_setting_at(target, *value);
        let mut rate = Rate { value: *value, runs: 0, broken: BTreeMap::new() };
        for seed in (0..seeds).take_while(|_| !stop.is_raised()) {
            let mut plan = with_setting_at.plan(seed);
            if !axis.resize(&mut plan, *value) {
                continue;
            }
            let plan = Arc::new(plan);
            rate.runs += 1;
            for property in
                broken_in(&with_setting_at, &plan, &with_setting_at.run(&plan, false)?).into_keys()
            {
                *rate.broken.entry(property).or_default() += 1;
            }
        }
        all.push(rate);
    }
    Ok(all)
}
