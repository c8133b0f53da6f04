//! Formulas for how much of each hazard a lease tolerates when nothing else goes wrong. They apply to every
//! lock whose store expires the lease by its own clock.

mod renewals;

pub(crate) use renewals::{Outage, Renewals, transmissions};

use crate::shared::failed_renewal::FailedRenewal;
use fencepost_model::{Hazard, Quantity, Span, Tolerance, ToleranceContext, ToleratedAmount};
use renewals::handshakes;

/// The timing of a lock: its lease, its renewals, and how it is acquired.
#[derive(Clone)]
pub(crate) struct LeaseTiming {
    /// Lifetime of the lease in the store; `None` if it has no expiry.
    pub ttl: Option<Span>,
    /// Time from sending the acquire to the owner's deadline; `None` if the owner does not check
    /// one.
    pub validity: Option<Span>,
    pub renewals: Option<Renewals>,
    /// Whether a timer tells the owner when the lease runs out without a renewal.
    pub has_expiry_timer: bool,
    /// Whether the owner learns of a lost lock only around the time its lease expires, which may be too late.
    pub is_told_late: bool,
    /// The time limit for an acquire, including its retries. A grant that arrives later counts as a failure.
    pub acquire_timeout: Span,
    /// Time-out of a single acquire request.
    pub request_timeout: Span,
    /// Whether an acquire waits for the time-out of a silent server, and then succeeds with the others.
    pub waits_for_silent_server: bool,
    /// The pause before each retry of an acquire request; empty if there are no retries.
    pub retry_pauses: Vec<Span>,
    /// Whether an acquire of unknown outcome is undone in the background.
    pub cleans_up: bool,
    /// How often a release may be sent if it deletes anybody's key; `None` if it checks the owner.
    pub unchecked_releases: Option<u64>,
    /// The longest time that the owner works while it holds the lock.
    pub hold: Span,
    /// The longest time that a message and its answer take together.
    pub round_trip: Span,
    /// The time until a connection first retransmits a message.
    pub retransmit: Span,
    /// Whether the clock of a single server decides when the lease ends. With several nodes, a
    /// wrong clock only costs the vote of its node.
    pub has_single_clock: bool,
    /// Number of round trips that an acquire takes: more than one if nodes are asked in turn.
    pub acquire_round_trips: u64,
    /// Number of round trips that a renewal takes: two if it waits until a replica has the key.
    pub renewal_round_trips: u64,
    /// The longest pause between two attempts of a contender.
    pub retry: Span,
}

impl LeaseTiming {
    /// The timing of the simplest lock: one server, one request for each acquire, and neither expiry nor
    /// renewal. Other locks override its fields.
    pub fn plain(inputs: &ToleranceContext<'_>, command_timeout: Span, retry: Span) -> LeaseTiming {
        LeaseTiming {
            ttl: None,
            validity: None,
            renewals: None,
            has_expiry_timer: false,
            is_told_late: false,
            acquire_timeout: command_timeout,
            request_timeout: command_timeout,
            waits_for_silent_server: false,
            retry_pauses: Vec::new(),
            cleans_up: true,
            unchecked_releases: None,
            hold: inputs.context.workload.hold.max(),
            round_trip: inputs.round_trip,
            retransmit: inputs.retransmit,
            has_single_clock: true,
            acquire_round_trips: 1,
            renewal_round_trips: 1,
            retry,
        }
    }

    /// Returns `validity` if the workload's owners obey their deadline, and `None` otherwise.
    pub fn validity(inputs: &ToleranceContext<'_>, validity: Option<Span>) -> Option<Span> {
        validity.filter(|_| inputs.context.workload.obeys_deadline)
    }

    /// The longest time from the start of the lease until the release arrives.
    pub fn longest_work(&self) -> Span {
        self.hold + self.round_trip.saturating_mul(self.round_trips_of_work())
    }

    /// The round trips of the acquire, and three to the protected resource: a handshake, a read and a write.
    fn round_trips_of_work(&self) -> u64 {
        self.acquire_round_trips + 3
    }

    /// Calculates the tolerance of every hazard except a failover of the store.
    pub fn tolerances(&self) -> Vec<Tolerance> {
        let mut all = self.ttl.map_or_else(|| self.without_expiry(), |ttl| self.with_expiry(ttl));
        if let Some(copies) = self.unchecked_releases {
            all.iter_mut().for_each(|tolerance| self.limit_by_release(tolerance, copies));
        }
        all
    }

    /// Lowers a tolerance to what a release without an owner check allows. It has to arrive before the key expires,
    /// and be answered before its sender tries again.
    fn limit_by_release(&self, tolerance: &mut Tolerance, copies: u64) {
        let in_time = self.ttl.map_or(self.request_timeout, |ttl| self.slack(ttl).min(self.request_timeout));
        let limit = match tolerance.hazard {
            Hazard::Unreachable => {
                let last = transmissions(self.retransmit).take_while(|after| *after < in_time).last();
                span(last.unwrap_or_default().saturating_sub(self.round_trip))
            }
            Hazard::Pause if copies > 1 => span(in_time.saturating_sub(self.round_trip)),
            Hazard::LostReply if copies > 1 => ToleratedAmount::UpTo(Quantity::Times(0)),
            _ => return,
        };
        if limit < tolerance.limit {
            let arithmetic =
                "a release that is late or repeated deletes the key of the next holder".to_owned();
            *tolerance = Tolerance { limit, arithmetic, uncounted: Span::LONGEST, ..*tolerance };
        }
    }

    fn with_expiry(&self, ttl: Span) -> Vec<Tolerance> {
        let tolerance = |hazard, (limit, arithmetic)| Tolerance {
            hazard,
            limit,
            arithmetic,
            uncounted: self.uncounted(hazard),
        };
        vec![
            tolerance(Hazard::Pause, self.pause_tolerance(ttl)),
            tolerance(Hazard::Unreachable, self.unreachable(ttl)),
            tolerance(Hazard::ClockStep, self.step_tolerance(ttl)),
            tolerance(Hazard::Drift, self.drift(ttl)),
            tolerance(Hazard::LostReply, self.lost_reply_tolerance(ttl)),
            tolerance(Hazard::Death, self.death(ttl)),
        ]
    }

    /// Calculates all tolerances for a lease that is timed by monotonic clocks and stored durably.
    pub fn tolerances_without_wall_clocks(&self) -> Vec<Tolerance> {
        let mut all = self.tolerances();
        for step in all.iter_mut().filter(|tolerance| tolerance.hazard == Hazard::ClockStep) {
            (step.limit, step.arithmetic) =
                (ToleratedAmount::Everything, "only monotonic clocks are used".to_owned());
        }
        // The formula for server downtime is only a lower bound. A restarted server starts all leases afresh,
        // so the holder may finish before anyone takes over.
        all.push(Tolerance { uncounted: Span::LONGEST, ..self.downtime() });
        all
    }

    /// The margin by which a simulated tolerance may exceed the formula's result for this hazard. The
    /// formula assumes the worst case.
    fn uncounted(&self, hazard: Hazard) -> Span {
        match hazard {
            // The loss notice arrives around the end of the lease, so by luck it may stop the owner in time.
            // In such a run, an outage of any length is harmless.
            Hazard::Unreachable if self.is_told_late => Span::LONGEST,
            // Only an outage that begins between the answers of two servers lets an acquire succeed so late.
            Hazard::Unreachable if self.succeeds_too_late() => Span::LONGEST,
            // The formula assumes the longest pauses between retries, but the random ones may be shorter.
            Hazard::Unreachable => self.renewals.as_ref().map_or(Span::ZERO, |renewals| {
                renewals.pauses.iter().fold(renewals.interval, |sum, pause| sum + *pause)
            }),
            // With several nodes, a clock step on one of them leaves the holder with a majority.
            Hazard::ClockStep if !self.has_single_clock => Span::LONGEST,
            Hazard::Death => self.retry,
            _ => Span::ZERO,
        }
    }

    /// Whether an acquire may succeed after the time-out of a silent server.
    pub fn succeeds_at_timeout(&self) -> bool {
        self.waits_for_silent_server && self.request_timeout <= self.acquire_timeout
    }

    /// Whether such an acquire leaves too little of the lease for the work.
    pub fn succeeds_too_late(&self) -> bool {
        self.succeeds_at_timeout() && self.ttl.is_some_and(|ttl| self.request_timeout > self.slack(ttl))
    }

    /// The longest time, without faults, from the start of the lease until the owner renews it, finishes or
    /// stops at its deadline. Also returns the calculation as text for the report.
    fn longest_unrenewed(&self) -> (Span, String) {
        let round_trip = self.round_trip;
        let trips = self.round_trips_of_work();
        let work = self.longest_work();
        let hold = if self.hold < Span::LONGEST { self.hold.to_string() } else { "(not given)".to_owned() };
        let worked = (work, format!("longest hold {hold} − {trips} round trips of {round_trip}"));
        let renewed = self.renewals.as_ref().map(|Renewals { interval: every, .. }| {
            let text = match self.renewal_round_trips {
                1 => format!("renewal every {} − a round trip of {round_trip}", rounded(*every)),
                trips => format!("renewal every {} − {trips} round trips of {round_trip}", rounded(*every)),
            };
            (*every + round_trip.saturating_mul(self.renewal_round_trips), text)
        });
        let stopped = self.validity.map(|validity| (validity, format!("deadline after {validity}")));
        let all = [Some(worked), renewed, stopped].into_iter().flatten();
        all.min_by_key(|(duration, _)| *duration).expect("work takes some time")
    }

    /// The longest pause of the owner, or forward step of the server's clock, that does not make the lease
    /// expire during the work.
    fn shift_tolerance(&self, ttl: Span) -> (ToleratedAmount, String) {
        (span(self.slack(ttl)), format!("ttl {ttl} − {} − 1ms", self.longest_unrenewed().1))
    }

    /// A pause can let the request for a script time out. The renewal then has to wait for a retry.
    fn pause_tolerance(&self, ttl: Span) -> (ToleratedAmount, String) {
        let (limit, arithmetic) = self.shift_tolerance(ttl);
        let is_at_risk = |it: &&Renewals| it.script_requests > 0 && it.request_timeout < self.slack(ttl);
        let Some(renewals) = self.needed_renewals(ttl).ok().filter(is_at_risk) else {
            return (limit, arithmetic);
        };
        let wait = renewals.wait_after(0, 0).unwrap_or(Span::LONGEST);
        match self.slack(ttl).saturating_sub(wait) {
            rest if rest > renewals.request_timeout => {
                (span(rest), format!("{arithmetic} − {} until the script is asked for again", rounded(wait)))
            }
            _ => {
                let why = format!(
                    "the time-out of the request for the script − a round trip of {}",
                    self.round_trip
                );
                (span(renewals.request_timeout.saturating_sub(self.round_trip)), why)
            }
        }
    }

    /// The largest harmless step of a server's clock. Ignores the owner's deadline, which does not prevent
    /// the server from granting the lock twice.
    fn step_tolerance(&self, ttl: Span) -> (ToleratedAmount, String) {
        LeaseTiming { validity: None, ..self.clone() }.shift_tolerance(ttl)
    }

    /// The part of the lease that a fault-free run does not need. One millisecond is subtracted because the
    /// store counts in whole milliseconds.
    fn slack(&self, ttl: Span) -> Span {
        ttl.saturating_sub(self.longest_unrenewed().0 + Span::from_millis(1))
    }

    /// The longest harmless outage during an acquire. The outage delays the reply while the lease is already
    /// running, and an owner without a deadline starts its work however late the reply is. `None` if the
    /// owner has a deadline, or if no reply can arrive too late.
    pub fn answer_delay_tolerance(&self, ttl: Span) -> Option<(Span, String)> {
        if self.validity.is_some() {
            return None;
        }
        let (slack, round_trip) = (self.slack(ttl), self.round_trip);
        let around_slack = |tries: Vec<Span>| {
            let late = *tries.iter().find(|after| **after > slack)?;
            let before = *tries.iter().rfind(|after| **after <= slack)?;
            Some((before, late))
        };
        // A retry opens a new connection, unless the pool has another one.
        let on_open_connections = self.answer_times(&self.until_timeout(transmissions(self.retransmit)));
        let on_new_connections = self.answer_times(&self.until_timeout(handshakes(self.retransmit)));
        let (before, late) =
            [on_open_connections, on_new_connections].into_iter().filter_map(around_slack).min()?;
        let parts = self.longest_unrenewed().1;
        let text = format!(
            "an answer to the acquire after {late} is too late for ttl {ttl} − {parts}; the try before, at {before} − a \
             round trip of {round_trip}"
        );
        Some((before.saturating_sub(round_trip), text))
    }

    /// The times at which a delayed reply to an acquire can arrive, measured from the first request. Each is
    /// the time of a retry, of a TCP retransmission, or of the time-out of a silent server. `of_retry` has the
    /// times at which TCP sends one retry.
    fn answer_times(&self, of_retry: &[Span]) -> Vec<Span> {
        let next_send = |sent: &mut Span, pause: &Span| {
            *sent = *sent + self.request_timeout + *pause;
            Some(*sent)
        };
        let retries = self.retry_pauses.iter().scan(Span::ZERO, next_send);
        let mut tries = self.until_timeout(transmissions(self.retransmit));
        tries.extend(retries.flat_map(|sent| of_retry.iter().map(move |after| sent + *after)));
        tries.retain(|after| *after < self.acquire_timeout);
        if self.succeeds_at_timeout() {
            tries.push(self.request_timeout);
        }
        tries.sort_unstable();
        tries
    }

    /// The times of a schedule that come before one acquire request times out.
    fn until_timeout(&self, times: impl Iterator<Item = Span>) -> Vec<Span> {
        times.take_while(|after| *after < self.request_timeout).collect()
    }

    /// Returns the renewal schedule if safety depends on renewals getting through. Otherwise returns the
    /// reason why it does not, as text for the report.
    fn needed_renewals(&self, ttl: Span) -> Result<&Renewals, &'static str> {
        let work = self.longest_work();
        let Some(renewals) = self.renewals.as_ref().filter(|_| work > ttl) else {
            return Err("the store is not needed while the owner works");
        };
        if self.validity.is_some() || self.has_expiry_timer {
            return Err("the owner stops when its lease has run out unrenewed");
        }
        Ok(renewals)
    }

    /// The longest harmless outage of the store. It must end early enough for a renewal to succeed, and must
    /// not delay an acquire's reply so much that the lease expires during the work.
    fn unreachable(&self, ttl: Span) -> (ToleratedAmount, String) {
        let renewals = self.needed_renewals(ttl);
        let unrenewed = renewals.as_ref().ok().map(|renewals| self.last_renewal(renewals, ttl));
        let weakest =
            unrenewed.into_iter().chain(self.answer_delay_tolerance(ttl)).min_by_key(|(limit, _)| *limit);
        match weakest {
            Some((limit, text)) => (span(limit), text),
            None => (ToleratedAmount::Everything, renewals.err().unwrap_or_default().to_owned()),
        }
    }

    /// The tolerance of a restart that keeps all data. The key expires while the server is down, so
    /// an owner that depends on renewals tolerates only a short one.
    pub fn downtime(&self) -> Tolerance {
        let renewals = self.ttl.and_then(|ttl| Some((ttl, self.needed_renewals(ttl).ok()?)));
        let hazard = Hazard::Failover;
        let Some((ttl, renewals)) = renewals else {
            let why = "the key is there again before anybody is answered";
            return Tolerance::exact(hazard, ToleratedAmount::Everything, why);
        };
        let why = "each retry of a renewal takes a pooled connection that has died in the restart";
        let with_spares = renewals.last_with_dead_spares(self.renewal_window(renewals, ttl));
        let (limit, arithmetic) = match (self.last_renewal(renewals, ttl), with_spares) {
            ((limit, _), Some(sooner)) if sooner < limit => {
                (sooner.saturating_sub(self.round_trip), why.to_owned())
            }
            (last, _) => last,
        };
        Tolerance { hazard, limit: span(limit), arithmetic, uncounted: self.uncounted(Hazard::Unreachable) }
    }

    /// The time left for retries after the first failed renewal, before the lease expires.
    fn renewal_window(&self, renewals: &Renewals, ttl: Span) -> Span {
        ttl.saturating_sub(renewals.interval + self.round_trip.saturating_mul(self.renewal_round_trips))
    }

    /// The longest outage that renewals survive: the time from the first failed renewal to the last retry
    /// that reaches the store in time. Uses the worse of dropped packets and refused connections.
    fn last_renewal(&self, renewals: &Renewals, ttl: Span) -> (Span, String) {
        let window = self.renewal_window(renewals, ttl);
        let (silent, refused) = (renewals.tries(window, Outage::Silent).last, renewals.last_refused(window));
        let (limit, how) = if refused < silent { (refused, "refused") } else { (silent, "silent") };
        let every = rounded(renewals.interval);
        let last = match (renewals.failed, limit) {
            (FailedRenewal::Stop, Span::ZERO) => "fails, and renewal ends for good".to_owned(),
            (FailedRenewal::Stop, _) => {
                format!("is sent again for {}; then renewal ends for good", rounded(limit))
            }
            (_, Span::ZERO) => "fails, and no retry arrives in time".to_owned(),
            _ => format!("fails, and the last one in time is sent {} later", rounded(limit)),
        };
        let text = format!("connection {how}: the renewal {every} into the ttl of {ttl} {last}");
        let trips = renewals.script_requests;
        if trips == 0 || limit == Span::ZERO {
            return (limit, text);
        }
        let loading = self.round_trip.saturating_mul(trips);
        (limit.saturating_sub(loading), format!("{text} − {trips} round trips for the script"))
    }

    /// The number of replies from the store that may be lost in a row without harm.
    fn lost_reply_tolerance(&self, ttl: Span) -> (ToleratedAmount, String) {
        match self.needed_renewals(ttl) {
            Err(_) => {
                (ToleratedAmount::Everything, "at worst a key stays behind until its lease ends".to_owned())
            }
            Ok(renewals) => {
                let window = self.renewal_window(renewals, ttl);
                // Model a lost reply as a broken connection, on which the command fails at once and can be
                // retried.
                let lost = renewals.tries(window, Outage::Broken).retries;
                let every = rounded(renewals.interval);
                let text = format!(
                    "retries that still arrive in time, if the renewal {every} into the ttl of {ttl} fails"
                );
                (ToleratedAmount::UpTo(Quantity::Times(lost)), text)
            }
        }
    }

    fn drift(&self, ttl: Span) -> (ToleratedAmount, String) {
        let (duration, parts) = self.longest_unrenewed();
        let slack = u128::from(ttl.saturating_sub(duration).0) * 1_000_000;
        // The tolerated clock drift is the fraction of the lease that the owner does not need, because a slow
        // clock stretches all of the owner's intervals by that fraction.
        let ppm = (slack / u128::from(ttl.0.max(1))) as u64;
        (ToleratedAmount::UpTo(Quantity::Ppm(ppm)), format!("(ttl {ttl} − {parts}) / ttl"))
    }

    /// Tolerances of a lock without an expiry, which only its owner releases. If the answer to an
    /// acquire is lost, no owner knows about the key.
    fn without_expiry(&self) -> Vec<Tolerance> {
        let limit = |hazard| match hazard {
            Hazard::Death => (ToleratedAmount::Nothing, "the key has no expiry: only its owner deletes it"),
            Hazard::LostReply | Hazard::Unreachable if !self.cleans_up => (
                ToleratedAmount::Nothing,
                "an acquire whose answer is lost leaves a key without an expiry, and nobody deletes it",
            ),
            _ => (ToleratedAmount::Everything, "the key has no expiry: only its owner deletes it"),
        };
        let tolerance = |hazard| {
            let (limit, why) = limit(hazard);
            Tolerance::exact(hazard, limit, why)
        };
        let all = Hazard::ALL.iter().map(|(hazard, ..)| *hazard);
        all.filter(|hazard| *hazard != Hazard::Failover).map(tolerance).collect()
    }

    /// Time from the death of a holder until another client has the lock.
    fn death(&self, ttl: Span) -> (ToleratedAmount, String) {
        let (retry, round_trip) = (self.retry, self.round_trip);
        let trips = self.acquire_round_trips + 1;
        let arithmetic = format!("ttl {ttl} + a poll after {retry} + {trips} round trips of {round_trip}");
        (span(ttl + retry + round_trip.saturating_mul(trips)), arithmetic)
    }
}

/// Rounds a duration down to whole milliseconds for display. Durations below 1 ms are left unchanged.
fn rounded(span: Span) -> Span {
    if span >= Span::from_millis(1) { Span(span.0 / 1_000_000 * 1_000_000) } else { span }
}

fn span(span: Span) -> ToleratedAmount {
    ToleratedAmount::UpTo(Quantity::Span(span))
}
