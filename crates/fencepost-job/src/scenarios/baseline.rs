//! The fault-free run into which hazards are injected: two clients with the user's lock and timings.
//! A crowd of such clients shows what a change costs.

use super::writer::{FaultTable, ScenarioWriter, Schedule, at, every, range, time};
use crate::missing::{lease_can_end_mid_work, lease_of, span_of};
use fencepost_model::{SettingValue, Site, Span};
use fencepost_scenario::{Advice, Job, TimeSample, Variant, Vocabulary};

/// The timings of the fault-free run. Defaults replace those that the advice file leaves out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BaselineFigures {
    /// The longest that the lock is held; `None` if the file does not say.
    pub hold: Option<Span>,
    /// The longest round trip between a client and the store.
    pub round_trip: Span,
    /// One sentence for each timing that the advice file leaves out, saying what is assumed instead.
    pub assumed: Vec<String>,
}

/// The default round-trip time, typical of a single data centre.
const ROUND_TRIP: Span = Span::from_millis(5);

/// The longest simulated work for a lock without a lease.
const LONGEST_WORK: Span = Span::from_secs(60);

/// The number of times that each client takes the lock and does its work.
const JOBS_PER_CLIENT: u32 = 10;

/// The number of stress runs, each with many faults.
const STRESS_RUNS: u64 = 200;

/// The longest simulated work in a crowd. Longer work would only add more polling by waiters.
const LONGEST_CROWD_WORK: Span = Span::from_secs(2);

/// The default clock drift, in parts per million. A healthy clock drifts by less than a tenth of this.
pub(crate) const DEFAULT_DRIFT_PPM: u64 = 1_000;

impl BaselineFigures {
    /// Reads the timings from the advice file, with defaults for missing ones.
    pub(crate) fn of(advice: &Advice) -> BaselineFigures {
        let mut assumed = Vec::new();
        let environment = &advice.environment;
        let round_trip = environment.round_trip.as_ref().map_or(ROUND_TRIP, |sample| sample.max);
        if environment.round_trip.is_none() {
            assumed.push(format!("`round-trip` is not given: taken as {ROUND_TRIP} at most"));
        }
        if let Some((key, value)) = &advice.implied {
            assumed.push(format!(
                "`{key}` is not given: taken as {value}, because the file has a `failover.lag`"
            ));
        }
        let hold = environment.holds.as_ref().map(|holds| holds.sample.max);
        if hold.is_none() && !lease_can_end_mid_work(advice) {
            assumed.push("`holds` is not given: the work is taken to last longer than the lease".to_owned());
        }
        let has_deadline = advice.variant.features().deadline;
        if has_deadline && advice.line_of("obeys-deadline").is_none() {
            let why = "hardly any program does; write `obeys-deadline = true` if yours stops there";
            assumed.push(format!("the owner is taken not to look at its deadline: {why}"));
        }
        if environment.clock.as_ref().and_then(|clock| clock.drift_ppm).is_none() {
            assumed.push(format!("`clock.drift` is not given: taken as {DEFAULT_DRIFT_PPM} ppm at most"));
        }
        if advice.variant.is_semaphore() {
            assumed.push(
                "all other permits are taken to be in use, so clients compete for the last one".to_owned(),
            );
        }
        BaselineFigures { hold, round_trip, assumed }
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
        let job = Job { clients: Some(2), write_timeout: Some(length), ..job_of(advice) };
        let mut file = ScenarioWriter::new(title, 1, &job, Schedule { length, workload, faults: Vec::new() });
        if advice.variant.settings.get("persistence").is_some() {
            // The round trips of the advice file include the time in which Redis syncs.
            file.set_in("disk", keys! { "sync": "100us" });
        }
        self.finish(file, advice, vocabulary)
    }

    /// Writes a scenario in which clients compete all the time, are paused, and have an unreliable way to the data.
    pub(crate) fn crowd_text(&self, advice: &Advice, clients: u32, vocabulary: &Vocabulary) -> String {
        let hold = self.work(advice).clamp(Span::from_millis(10), LONGEST_CROWD_WORK);
        // Make the run long enough for all clients to finish their work, one after the other.
        let turns = u64::from(2 * clients * JOBS_PER_CLIENT) + 10;
        let (shortest, length) = (Span(hold.0 / 10), hold.saturating_mul(turns));
        let longest = advice.environment.pause.as_ref().map_or(hold, |pause| pause.max.max(hold));
        let pauses = range(shortest, longest.min(Span(length.0 / 2)));
        let mut faults =
            vec![every(range(shortest, hold), "pause", keys! { "who": "client", "hold": pauses })];
        let mut workload = keys! {
            "hold": range(shortest, hold),
            "think": range(Span::ZERO, hold),
            "per-owner": i64::from(JOBS_PER_CLIENT),
            "patience": time(length),
        };
        // A transaction needs a reliable stream.
        if !advice.variant.commit.is_transaction() {
            workload.extend(keys! { "transport": "datagram" });
            faults.extend(packet_faults(&advice.variant, shortest, length));
        }
        let write_timeout = Some(self.round_trip.saturating_mul(4).max(Span::from_millis(50)));
        let job = Job { clients: Some(clients), write_timeout, ..job_of(advice) };
        let file = ScenarioWriter::new("A crowd", STRESS_RUNS, &job, Schedule { length, workload, faults });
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

/// A remedy may have changed the public field `obeys_deadline` since the file was read.
fn job_of(advice: &Advice) -> Job {
    Job { obeys_deadline: advice.obeys_deadline, ..advice.job }
}

/// The time that an unresponsive holder blocks others: the lease, plus the `lock-delay` setting if the lock
/// has one.
fn blocked_for(advice: &Advice) -> Option<Span> {
    let delay = span_of(&advice.variant, "lock-delay").unwrap_or_default();
    Some(lease_of(&advice.variant).unwrap_or_default() + delay).filter(|time| *time > Span::ZERO)
}

/// Loses, duplicates and reorders the messages of the resource and the provider.
fn packet_faults(lock: &Variant, delay: Span, length: Span) -> Vec<FaultTable> {
    let at_site = |site: Site| {
        let who = site.name();
        [
            at("0s", "loss", keys! { "who": who, "rate": "5%", "hold": time(length) }),
            at("0s", "duplicate", keys! { "who": who, "rate": "10%", "hold": time(length) }),
            at("0s", "reorder", keys! { "who": who, "by": time(delay), "hold": time(length) }),
        ]
    };
    let sites = [Site::Resource].into_iter().chain(lock.provider.map(|_| Site::Provider));
    sites.flat_map(at_site).collect()
}
