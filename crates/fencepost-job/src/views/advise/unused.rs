//! Finds the values of an advice file that its answer does not rest on.

use super::AdviceResult;
use super::losses::HazardFrequency;
use crate::margins::headroom::MeasuredTolerance;
use crate::missing::{has_replicas, is_set_to, span_of};
use crate::rows::is_local;
use crate::scenarios::baseline::BaselineFigures;
use fencepost_model::{Gate, Hazard, Span, UnusedValue, UseCase};
use fencepost_scenario::keys::QUANTILES;
use fencepost_scenario::{Advice, Variant};

/// Lists the unused values in the order of the file. `simulated` is the lock as the search ran it.
pub(super) fn unused_values(
    advice: &Advice,
    simulated: &Variant,
    advised: &AdviceResult,
) -> Vec<UnusedValue> {
    let mut found = Finder { advice, all: advice.variant.unused.clone() };
    found.of_lock(simulated, &advised.calm);
    found.of_failover();
    found.of_program(advised);
    if !advised.stopped {
        found.of_statistics(advised);
    }
    found.all.sort_by_key(|unused| unused.line);
    found.all
}

struct Finder<'a> {
    advice: &'a Advice,
    all: Vec<UnusedValue>,
}

impl Finder<'_> {
    /// Adds a value if the file states it under `table`, unless it is listed already.
    fn add(&mut self, table: &str, unused: UnusedValue) {
        let line = self.advice.line_of(&format!("{table}{}", unused.key));
        let is_new = self.all.iter().all(|known| known.key != unused.key);
        self.all.extend(line.filter(|_| is_new).map(|line| unused.at_line(line)));
    }

    fn add_figures(&mut self, table: &str, keys: &[&str], why: &str) {
        for key in keys {
            self.add("environment.", UnusedValue::without_effect(&format!("{table}.{key}"), why));
        }
    }

    /// Finds the settings that concern something which `advise` does not try, or that it simplifies.
    fn of_lock(&mut self, simulated: &Variant, calm: &BaselineFigures) {
        let variant = &self.advice.variant;
        if is_set_to(variant, "eviction", "volatile-random") {
            let why = "`advise` tries no shortage of memory, in which the key of a holder can be evicted";
            self.add(
                "settings.",
                match variant.gate {
                    _ if is_set_to(variant, "expiry", false) => {
                        UnusedValue::without_effect("eviction", "the key has no expiry")
                    }
                    Gate::None => UnusedValue::not_as_given("eviction", format!("{why}; use `noeviction`")),
                    _ => UnusedValue::without_effect("eviction", why),
                },
            );
        }
        if span_of(variant, "short-ttl").is_some_and(|short| short > Span::ZERO) {
            let why = "`advise` tries no readers; write the shortest lease as `ttl`";
            self.add("settings.", UnusedValue::not_as_given("short-ttl", why));
        }
        for name in ["writers-first", "one-lock-per-session", "one-connection"] {
            self.add(
                "settings.",
                UnusedValue::without_effect(name, "`advise` tries one lock, and no readers"),
            );
        }
        self.add("settings.", UnusedValue::without_effect("permits", "clients compete for the last permit"));
        let work = calm.work(self.advice);
        if is_set_to(variant, "lease-in", "entries") && calm.hold.is_some_and(|hold| hold > work) {
            let why = format!("only {work} of work are simulated, and no formula covers more; raise `ttl`");
            self.add("environment.", UnusedValue::not_as_given("holds.max", why));
        }
        for (name, value) in
            simulated.settings.iter().filter(|(name, it)| variant.settings.get(name) != Some(it))
        {
            let why = format!("with so long a lease, the search saves messages by using {value}");
            for table in ["settings.", "lock."] {
                self.add(table, UnusedValue::without_effect(name, &why));
            }
        }
    }

    fn of_failover(&mut self) {
        let (advice, variant) = (self.advice, &self.advice.variant);
        if has_replicas(variant) {
            let why = "with replicas, the answer holds however long a failover takes";
            return self.add_figures("failover", &["detect", "promote"], why);
        }
        let (machines, lock) = ((variant.descriptor.machines)(&variant.settings), variant.descriptor.name);
        let has = |setting| variant.settings.get(setting).is_some();
        let why = if advice.states_replicas() {
            "the file says that the store has no replicas"
        } else if !has("persistence") && (has("members") || machines.len() > 1) {
            "a majority has each change before it counts"
        } else if machines.is_empty() || is_local(variant) {
            "the lock has no server"
        } else {
            let other = if lock == "redis" { "write `lock = \"redis-failover\"`, or " } else { "" };
            let why = format!(
                "the model `{lock}` has no replicas, and one that is behind can lose a lock; {other}remove `lag` if \
                 no such replica ever takes over"
            );
            return self.add("environment.", UnusedValue::not_as_given("failover.lag", why));
        };
        self.add_figures("failover", &["lag"], why);
    }

    fn of_program(&mut self, advised: &AdviceResult) {
        let advice = self.advice;
        if advice.job.mistake.is_some() {
            let why = "`advise` tries the job without its mistake; `compare` runs it";
            self.add("", UnusedValue::not_as_given("mistake", why));
        }
        if advice.obeys_deadline && !advice.variant.features().deadline {
            self.add(
                "",
                UnusedValue::without_effect("obeys-deadline", "the lock tells its owner no deadline"),
            );
        }
        let shows_damage =
            advised.worst().is_some_and(|row| row.failing_run.is_some()) || advised.long_work.is_some();
        let is_told = advice
            .use_case
            .is_some_and(|it| shows_damage || matches!(it, UseCase::Scheduler | UseCase::Transfer));
        if !is_told || advice.variant.is_semaphore() {
            self.add("", UnusedValue::without_effect("workload", "it only chooses the words for damage"));
        }
        let has_limit = advised.rows.iter().chain(&advised.keeps_lock).any(|row| {
            let is_limited =
                matches!(row.measured, MeasuredTolerance::UpTo { .. } | MeasuredTolerance::Nothing);
            is_limited && row.user_amount.is_some() && row.hazard != Hazard::Drift
        });
        if !has_limit && !advised.stopped {
            for key in ["headroom", "room"] {
                self.add(
                    "",
                    UnusedValue::without_effect(key, "no tolerance is compared with a time in the file"),
                );
            }
        }
        let log = advice.environment.pause.as_ref().and_then(|pause| pause.from.as_ref());
        self.add_figures("pause", log.map_or(&[], |log| &log.unused_keys), "the pauses are clear without it");
    }

    /// Finds the figures that only estimates of losses use, where there is no such estimate.
    fn of_statistics(&mut self, advised: &AdviceResult) {
        const WHY: &str = "no estimate of losses needs more than the largest value here";
        let quantiles: Vec<&str> = QUANTILES.iter().map(|(key, _)| key.name).collect();
        let loss = |hazard| advised.losses.iter().find(|loss| loss.hazard == hazard);
        for (table, hazard) in [("pause", Hazard::Pause), ("unreachable", Hazard::Unreachable)] {
            self.add_figures(table, &["min"], WHY);
            let tail = loss(hazard).map(|loss| loss.tail);
            if !matches!(tail, Some(HazardFrequency::Share { .. })) {
                self.add_figures(table, &[&quantiles[..], &["count"]].concat(), WHY);
            }
            let is_timed = match tail {
                Some(tail @ HazardFrequency::Share { count, .. }) => {
                    count.is_some() || tail.too_short().is_some()
                }
                tail => tail.is_some(),
            };
            if !is_timed {
                self.add_figures(table, &["over"], WHY);
            }
        }
        self.add_figures("round-trip", &["over", "count"], WHY);
        self.add_figures("holds", &["over", "count"], WHY);
        let held = || advised.losses.iter().filter(|loss| loss.held.is_some());
        if held().all(|loss| loss.unreplicated) {
            self.add_figures("holds", &[&quantiles[..], &["min"]].concat(), WHY);
        }
        if held().next().is_none() {
            self.add_figures("holds", &["per-day"], WHY);
        }
        if loss(Hazard::Failover).is_none() {
            self.add_figures("failover", &["per-year"], WHY);
        }
    }
}
