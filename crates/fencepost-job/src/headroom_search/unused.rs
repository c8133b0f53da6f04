//! Finds the values of an advice file that could change its headroom, but that the search leaves out or replaces.

use crate::missing::{has_replicas, is_set_to, span_of};
use crate::rows::is_local;
use crate::scenarios::baseline::BaselineFigures;
use fencepost_model::{Gate, Span, UnusedValue};
use fencepost_scenario::Advice;

/// Lists these values in the order of the file.
pub(super) fn not_as_given(advice: &Advice, calm: &BaselineFigures) -> Vec<UnusedValue> {
    let mut all = advice.variant.unused.clone();
    for (table, key, why) in [
        ("settings.", "eviction", eviction(advice)),
        ("settings.", "short-ttl", short_lease(advice)),
        ("environment.", "holds.max", shortened_work(advice, calm)),
        ("environment.", "failover.lag", replication_lag(advice)),
        ("", "mistake", mistake(advice)),
    ] {
        let line = advice.line_of(&format!("{table}{key}"));
        let is_new = all.iter().all(|known| known.key != key);
        if is_new && let Some((why, line)) = why.zip(line) {
            all.push(UnusedValue::not_as_given(key, why).at_line(line));
        }
    }
    all.retain(|unused| unused.matters);
    all.sort_by_key(|unused| unused.line);
    all
}

fn eviction(Advice { variant, .. }: &Advice) -> Option<String> {
    let is_evicted =
        is_set_to(variant, "eviction", "volatile-random") && !is_set_to(variant, "expiry", false);
    let why =
        "the search for headroom tries no shortage of memory, in which the key of a holder can be evicted";
    (is_evicted && variant.gate == Gate::None).then(|| format!("{why}; use `noeviction`"))
}

fn short_lease(advice: &Advice) -> Option<String> {
    let why = "the search for headroom tries no readers; write the shortest lease as `ttl`";
    (span_of(&advice.variant, "short-ttl")? > Span::ZERO).then(|| why.to_owned())
}

fn shortened_work(advice: &Advice, calm: &BaselineFigures) -> Option<String> {
    let work = calm.work(advice);
    let is_shortened = is_set_to(&advice.variant, "lease-in", "entries") && calm.hold? > work;
    is_shortened
        .then(|| format!("only {work} of work are simulated, and no formula covers more; raise `ttl`"))
}

/// A lag is harmless to leave out if no replica can be behind when it takes over.
fn replication_lag(advice: &Advice) -> Option<String> {
    let variant = &advice.variant;
    let machines = (variant.descriptor.machines)(&variant.settings);
    let has = |setting| variant.settings.get(setting).is_some();
    let writes_to_majority = !has("persistence") && (has("members") || machines.len() > 1);
    let has_no_server = machines.is_empty() || is_local(variant);
    if has_replicas(variant) || advice.states_replicas() || writes_to_majority || has_no_server {
        return None;
    }
    let lock = variant.descriptor.name;
    let other = if lock == "redis" { "write `lock = \"redis-failover\"`, or " } else { "" };
    Some(format!(
        "the model `{lock}` has no replicas, and one that is behind can lose a lock; {other}remove `lag` if no \
         such replica ever takes over"
    ))
}

fn mistake(advice: &Advice) -> Option<String> {
    advice.job.mistake.map(|_| "the search for headroom tries the job without its mistake".to_owned())
}
