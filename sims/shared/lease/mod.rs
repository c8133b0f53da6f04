//! Formulas for how much of each hazard a lease tolerates when nothing else goes wrong. They apply to every
//! lock whose store expires the lease by its own clock.

mod renewals;

pub(crate) use renewals::{Outage, Renewals, transmissions};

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
            *tolerance = Tolerance { limit, uncounted: Span::LONGEST, ..*tolerance };
        }
    }

    fn with_expiry(&self, ttl: Span) -> Vec<Tolerance> {
        let tolerance = |hazard, limit| Tolerance { hazard, limit, uncounted: self.uncounted(hazard) };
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
            step.limit = ToleratedAmount::Everything;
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
    /// stops at its deadline.
    fn longest_unrenewed(&self) -> Span {
        let renewal_trips = self.round_trip.saturating_mul(self.renewal_round_trips);
        let renewed = self.renewals.as_ref().map(|renewals| renewals.interval + renewal_trips);
        [renewed, self.validity].into_iter().flatten().fold(self.longest_work(), Span::min)
    }

    /// The longest pause of the owner that does not make the lease expire during the work.
    ///
    /// A pause can let the request for a script time out. The renewal then has to wait for a retry.
    fn pause_tolerance(&self, ttl: Span) -> ToleratedAmount {
        let slack = self.slack(ttl);
        let is_at_risk = |it: &&Renewals| it.script_requests > 0 && it.request_timeout < slack;
        let Some(renewals) = self.needed_renewals(ttl).filter(is_at_risk) else { return span(slack) };
        let wait = renewals.wait_after(0, 0).unwrap_or(Span::LONGEST);
        match slack.saturating_sub(wait) {
            rest if rest > renewals.request_timeout => span(rest),
            _ => span(renewals.request_timeout.saturating_sub(self.round_trip)),
        }
    }

    /// The largest harmless step of a server's clock. Ignores the owner's deadline, which does not prevent
    /// the server from granting the lock twice.
    fn step_tolerance(&self, ttl: Span) -> ToleratedAmount {
        span(LeaseTiming { validity: None, ..self.clone() }.slack(ttl))
    }

    /// The part of the lease that a fault-free run does not need. One millisecond is subtracted because the
    /// store counts in whole milliseconds.
    fn slack(&self, ttl: Span) -> Span {
        ttl.saturating_sub(self.longest_unrenewed() + Span::from_millis(1))
    }

    /// The longest harmless outage during an acquire. The outage delays the reply while the lease is already
    /// running, and an owner without a deadline starts its work however late the reply is. `None` if the
    /// owner has a deadline, or if no reply can arrive too late.
    pub fn answer_delay_tolerance(&self, ttl: Span) -> Option<Span> {
        if self.validity.is_some() {
            return None;
        }
        let slack = self.slack(ttl);
        // The last try that is in time, if a later one is not.
        let last_in_time = |tries: Vec<Span>| {
            let has_late_try = tries.iter().any(|after| *after > slack);
            tries.into_iter().rfind(|after| *after <= slack).filter(|_| has_late_try)
        };
        // A retry opens a new connection, unless the pool has another one.
        let on_open_connections = self.answer_times(&self.until_timeout(transmissions(self.retransmit)));
        let on_new_connections = self.answer_times(&self.until_timeout(handshakes(self.retransmit)));
        let last = [on_open_connections, on_new_connections].into_iter().filter_map(last_in_time).min()?;
        Some(last.saturating_sub(self.round_trip))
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

    /// The renewal schedule, if safety depends on renewals getting through. It does not if the work ends before the
    /// lease, or if the owner stops when its lease has run out.
    fn needed_renewals(&self, ttl: Span) -> Option<&Renewals> {
        let stops_in_time = self.validity.is_some() || self.has_expiry_timer;
        self.renewals.as_ref().filter(|_| self.longest_work() > ttl && !stops_in_time)
    }

    /// The longest harmless outage of the store. It must end early enough for a renewal to succeed, and must
    /// not delay an acquire's reply so much that the lease expires during the work.
    fn unreachable(&self, ttl: Span) -> ToleratedAmount {
        let unrenewed = self.needed_renewals(ttl).map(|renewals| self.last_renewal(renewals, ttl));
        let weakest = unrenewed.into_iter().chain(self.answer_delay_tolerance(ttl)).min();
        weakest.map_or(ToleratedAmount::Everything, span)
    }

    /// The tolerance of a restart that keeps all data. The key expires while the server is down, so
    /// an owner that depends on renewals tolerates only a short one.
    pub fn downtime(&self) -> Tolerance {
        let renewals = self.ttl.and_then(|ttl| Some((ttl, self.needed_renewals(ttl)?)));
        let hazard = Hazard::Failover;
        let Some((ttl, renewals)) = renewals else {
            return Tolerance::exact(hazard, ToleratedAmount::Everything);
        };
        let last = self.last_renewal(renewals, ttl);
        // Each retry of a renewal may take a pooled connection that has died in the restart.
        let limit = match renewals.last_with_dead_spares(self.renewal_window(renewals, ttl)) {
            Some(sooner) if sooner < last => sooner.saturating_sub(self.round_trip),
            _ => last,
        };
        Tolerance { hazard, limit: span(limit), uncounted: self.uncounted(Hazard::Unreachable) }
    }

    /// The time left for retries after the first failed renewal, before the lease expires.
    fn renewal_window(&self, renewals: &Renewals, ttl: Span) -> Span {
        ttl.saturating_sub(renewals.interval + self.round_trip.saturating_mul(self.renewal_round_trips))
    }

    /// The longest outage that renewals survive: the time from the first failed renewal to the last retry
    /// that reaches the store in time. Uses the worse of dropped packets and refused connections.
    fn last_renewal(&self, renewals: &Renewals, ttl: Span) -> Span {
        let window = self.renewal_window(renewals, ttl);
        let last = renewals.tries(window, Outage::Silent).last.min(renewals.last_refused(window));
        let loading_script = self.round_trip.saturating_mul(renewals.script_requests);
        last.saturating_sub(loading_script)
    }

    /// The number of replies from the store that may be lost in a row without harm. Without renewals, a key at
    /// worst stays behind until its lease ends.
    fn lost_reply_tolerance(&self, ttl: Span) -> ToleratedAmount {
        let Some(renewals) = self.needed_renewals(ttl) else { return ToleratedAmount::Everything };
        let window = self.renewal_window(renewals, ttl);
        // Model a lost reply as a broken connection, on which the command fails at once and can be retried.
        ToleratedAmount::UpTo(Quantity::Times(renewals.tries(window, Outage::Broken).retries))
    }

    fn drift(&self, ttl: Span) -> ToleratedAmount {
        let slack = u128::from(ttl.saturating_sub(self.longest_unrenewed()).0) * 1_000_000;
        // The tolerated clock drift is the fraction of the lease that the owner does not need, because a slow
        // clock stretches all of the owner's intervals by that fraction.
        let ppm = (slack / u128::from(ttl.0.max(1))) as u64;
        ToleratedAmount::UpTo(Quantity::Ppm(ppm))
    }

    /// Tolerances of a lock without an expiry, which only its owner releases. If the answer to an
    /// acquire is lost, no owner knows about the key.
    fn without_expiry(&self) -> Vec<Tolerance> {
        let tolerance = |hazard| match hazard {
            Hazard::Death => Tolerance::exact(hazard, ToleratedAmount::Nothing),
            Hazard::LostReply | Hazard::Unreachable if !self.cleans_up => {
                Tolerance::exact(hazard, ToleratedAmount::Nothing)
            }
            _ => Tolerance::exact(hazard, ToleratedAmount::Everything),
        };
        let all = Hazard::ALL.iter().map(|(hazard, ..)| *hazard);
        all.filter(|hazard| *hazard != Hazard::Failover).map(tolerance).collect()
    }

    /// Time from the death of a holder until another client has the lock.
    fn death(&self, ttl: Span) -> ToleratedAmount {
        let trips = self.acquire_round_trips + 1;
        span(ttl + self.retry + self.round_trip.saturating_mul(trips))
    }
}

fn span(span: Span) -> ToleratedAmount {
    ToleratedAmount::UpTo(Quantity::Span(span))
}
