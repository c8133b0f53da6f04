//! The fault-free run into which hazards are injected: two clients with the user's lock and timings.

use super::writer::{ScenarioWriter, Schedule, range, time};
use crate::missing::{lease_can_end_mid_work, lease_of, span_of};
use fencepost_model::{SettingValue, Span};
use fencepost_scenario::{Advice, Job, TimeSample, Variant, Vocabulary};

/// The timings of the fault-free run. Defaults replace those that the advice file leaves out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BaselineFigures {
    /// The longest that the lock is held; `None` if the file does not say.
    pub hold: Option<Span>,
    /// The longest round trip between a client and the store.
    pub round_trip: Span,
}

/// The default round-trip time, typical of a single data centre.
const ROUND_TRIP: Span = Span::from_millis(5);

/// The longest simulated work for a lock without a lease.
const LONGEST_WORK: Span = Span::from_secs(60);

/// The default clock drift, in parts per million. A healthy clock drifts by less than a tenth of this.
pub(crate) const DEFAULT_DRIFT_PPM: u64 = 1_000;

impl BaselineFigures {
    /// Reads the timings from the advice file, with defaults for missing ones.
    pub(crate) fn of(advice: &Advice) -> BaselineFigures {
        let environment = &advice.environment;
        let round_trip = environment.round_trip.as_ref().map_or(ROUND_TRIP, |sample| sample.max);
        let hold = environment.holds.as_ref().map(|holds| holds.max);
        BaselineFigures { hold, round_trip }
    }

    /// The time for which an owner works in a simulated run. If the lock has a lease, this is capped at about
    /// 1.25 leases, because longer work would only repeat renewals.
    pub(crate) fn work(&self, advice: &Advice) -> Span {
        let Some(lease) = blocked_for(advice) else {
            return self.hold.unwrap_or(Span::from_secs(1)).min(LONGEST_WORK);
        };
        // A session that was opened during an election has time to spare at its first renewal, so wait for the second.
        let of_session = span_of(&advice.variant, "renew").filter(|_| advice.variant.features().keep_alive);
        let two_renewals = of_session.filter(|every| *every < lease).unwrap_or_default().saturating_mul(2);
        let longer = lease.max(two_renewals) + Span(lease.0 / 4);
        match self.hold {
            Some(hold) => hold.min(longer),
            // The hold time is unknown, so simulate work that ends well before the lease expires.
            None if lease_can_end_mid_work(advice) => Span(lease.0 / 2),
            None => longer,
        }
    }

    /// Writes the fault-free run as a scenario file.
    pub(crate) fn text(&self, advice: &Advice, vocabulary: &Vocabulary) -> String {
        let work = self.work(advice);
        let lease = blocked_for(advice).unwrap_or(Span::from_secs(1));
        // Allow time for the first election: nobody gets the lock before it, and it may outlast a lease.
        let election = span_of(&advice.variant, "election-timeout").unwrap_or_default();
        let length = (work + lease + election).saturating_mul(3);
        let title = advice.title.as_deref().unwrap_or("A lock with settings of its own");
        let mut workload =
            keys! { "hold": time(work), "think": "0s", "per-owner": 1, "patience": time(length) };
        if advice.variant.is_semaphore() {
            workload.extend(keys! { "use": "pool" });
        }
        let job = Job { clients: Some(2), write_timeout: Some(length), ..advice.job };
        let mut file = ScenarioWriter::new(title, 1, &job, Schedule { length, workload, faults: Vec::new() });
        if advice.variant.settings.get("persistence").is_some() {
            // The round trips of the advice file include the time in which Redis syncs.
            file.set_in("disk", keys! { "sync": "100us" });
        }
        self.finish(file, advice, vocabulary)
    }

    /// Adds the measured network and the lock. A message takes half a round trip.
    fn finish(&self, mut file: ScenarioWriter, advice: &Advice, vocabulary: &Vocabulary) -> String {
        let half = |span: Span| Span(span.0 / 2);
        let latency = match &advice.environment.round_trip {
            Some(TimeSample { points, .. }) if points.len() > 1 => {
                points.iter().map(|(name, span)| (*name, time(half(*span)))).collect()
            }
            _ => range(half(half(self.round_trip)), half(self.round_trip)),
        };
        file.set_in("network", keys! { "latency": latency });
        let mut lock = Variant { preset: None, ..advice.variant.clone() };
        if lock.is_semaphore() {
            lock.settings.set("permits", SettingValue::Number(1));
        }
        file.add_lock(&lock, None, vocabulary);
        file.into_text()
    }
}

/// The time that an unresponsive holder blocks others: the lease, plus the `lock-delay` setting if the lock
/// has one.
fn blocked_for(advice: &Advice) -> Option<Span> {
    let delay = span_of(&advice.variant, "lock-delay").unwrap_or_default();
    Some(lease_of(&advice.variant).unwrap_or_default() + delay).filter(|time| *time > Span::ZERO)
}
