//! The fault-free run into which hazards are injected: two clients with the user's lock and timings.

use crate::margins::hazard::DEFAULT_DRIFT_PPM;
use crate::missing::{lease_can_end_mid_work, lease_of, span_of};
use fencepost_model::{SettingValue, Span};
use fencepost_scenario::{Advice, TimeSample};
use std::fmt::Write;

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
    pub(crate) fn text(&self, advice: &Advice) -> String {
        let work = self.work(advice);
        let lease = blocked_for(advice).unwrap_or(Span::from_secs(1));
        // Allow time for the first election: nobody gets the lock before it, and it may outlast a lease.
        let election = span_of(&advice.variant, "election-timeout").unwrap_or_default();
        let length = (work + lease + election).saturating_mul(3);
        let title = advice.title.as_deref().unwrap_or("A lock with settings of its own");
        let mut text = format!(
            "title = {}\nabout = \"The calm run of {}: every fault of the advice is put into it.\"\nseeds = 1\nlength = \"{length}\"\n",
            toml::Value::String(title.to_owned()),
            advice.variant.name,
        );
        let _ = write!(text, "\n[clients]\ncount = 2\n\n[network]\nlatency = {}\n", self.latency(advice));
        if advice.variant.settings.get("persistence").is_some() {
            // The round trips of the advice file include the time in which Redis syncs.
            text += "\n[disk]\nsync = \"100us\"\n";
        }
        let _ = write!(
            text,
            "\n[workload]\nhold = \"{work}\"\nthink = \"0s\"\nper-owner = 1\npatience = \"{length}\"\nresource-timeout = \"{length}\"\nobeys-deadline = {}\n",
            advice.obeys_deadline
        );
        if advice.variant.is_semaphore() {
            text += "use = \"pool\"\n";
        }
        text + &lock(advice)
    }

    /// The one-way latency, half a round trip, as a TOML value for a scenario file.
    pub(crate) fn latency(&self, advice: &Advice) -> String {
        let half = |span: Span| Span(span.0 / 2);
        match &advice.environment.round_trip {
            Some(TimeSample { points, .. }) if points.len() > 1 => {
                let points: Vec<String> =
                    points.iter().map(|(name, span)| format!("{name} = \"{}\"", half(*span))).collect();
                format!("{{ {} }}", points.join(", "))
            }
            _ => format!(
                "{{ min = \"{}\", max = \"{}\" }}",
                half(half(self.round_trip)),
                half(self.round_trip)
            ),
        }
    }
}

/// The time that an unresponsive holder blocks others: the lease, plus the `lock-delay` setting if the lock
/// has one.
fn blocked_for(advice: &Advice) -> Option<Span> {
    let delay = span_of(&advice.variant, "lock-delay").unwrap_or_default();
    Some(lease_of(&advice.variant).unwrap_or_default() + delay).filter(|time| *time > Span::ZERO)
}

/// Writes the lock of the advice file as a variant of a scenario file.
pub(crate) fn lock(advice: &Advice) -> String {
    let variant = &advice.variant;
    let mut text = format!("\n[variant.{}]\nlock = \"{}\"\n", variant.name, variant.descriptor.name);
    let _ = writeln!(text, "gate = \"{}\"\ncommit = \"{}\"", variant.gate.word(), variant.commit.word());
    let mut settings = variant.settings.clone();
    if variant.is_semaphore() {
        settings.set("permits", SettingValue::Number(1));
    }
    if let Some(gate) = variant.provider {
        let _ = writeln!(text, "provider = \"{}\"", gate.word());
    }
    let _ = writeln!(text, "\n[variant.{}.settings]", variant.name);
    for (name, value) in settings.iter() {
        let _ = writeln!(text, "{name} = {}", value.to_toml());
    }
    text
}
