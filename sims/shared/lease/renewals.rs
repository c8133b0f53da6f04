//! Calculates which retries of a renewal still reach the store in time when the connection fails.

use crate::shared::failed_renewal::FailedRenewal;
use fencepost_model::{Span, TcpSchedule};
use std::iter::once;

/// Background renewal of a lease, and how the client retries a renewal.
#[derive(Clone)]
pub(crate) struct Renewals {
    pub interval: Span,
    /// The client's reaction when a renewal and all its retries have failed.
    pub failed: FailedRenewal,
    /// Time-out of a single renewal request.
    pub request_timeout: Span,
    /// The pause before each retry of a renewal; empty if there are no retries.
    pub pauses: Vec<Span>,
    /// Whether the client retries after a failure to connect.
    pub retries_refused: bool,
    /// The time until a connection first retransmits a message.
    pub retransmit: Span,
    /// The number of further open connections, each of which serves one retry.
    pub spare_connections: u64,
    /// The number of requests for a script that have to be answered before a renewal is sent.
    pub script_requests: u64,
}

/// How a connection fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outage {
    /// Packets vanish without an error: a command fails at its time-out.
    Silent,
    /// The other side refuses connections: a command fails at once.
    Refused,
    /// The connection breaks, and the client can reconnect at once.
    Broken,
}

/// A summary of the renewal attempts that a client can make during an outage before its lease expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Attempts {
    /// Time of the last attempt, counted from the first attempt of the first failed renewal.
    pub last: Span,
    /// The number of renewal requests sent after the first failed one.
    pub retries: u64,
}

impl Renewals {
    /// A renewal schedule without retries: after a failure, the client waits for the next regular renewal.
    pub fn plain(interval: Span, request_timeout: Span, retransmit: Span) -> Renewals {
        Renewals {
            interval,
            failed: FailedRenewal::Next,
            request_timeout,
            pauses: Vec::new(),
            retries_refused: false,
            retransmit,
            spare_connections: 0,
            script_requests: 0,
        }
    }

    /// Renewals that are repeated after `pause` until one succeeds.
    pub fn repeated(interval: Span, request_timeout: Span, pause: Span, retransmit: Span) -> Renewals {
        let plain = Renewals::plain(interval, request_timeout, retransmit);
        Renewals { failed: FailedRenewal::Repeat, pauses: vec![pause], retries_refused: true, ..plain }
    }

    /// The time from the failure of attempt number `failed` until the next request, if `skipped` further attempts fail at
    /// once. The first attempt has the number 0. `None` if renewal has ended by then.
    pub fn wait_after(&self, failed: usize, skipped: usize) -> Option<Span> {
        let pauses = self.pauses.iter().skip(failed).take(skipped + 1);
        let retrying = pauses.fold(Span::ZERO, |sum, pause| sum + *pause);
        match self.failed {
            _ if failed + skipped < self.pauses.len() => Some(retrying),
            FailedRenewal::Next => Some(retrying + self.interval),
            FailedRenewal::Repeat => Some(retrying),
            FailedRenewal::Stop => None,
        }
    }

    /// The longest restart that a renewal survives although each spare connection is dead, and wastes a retry. `None` if
    /// the spare connections cost no renewal within `window`.
    pub fn last_with_dead_spares(&self, window: Span) -> Option<Span> {
        let spares = Some(self.pauses.len().min(self.spare_connections as usize)).filter(|it| *it > 0)?;
        let (mut sent, mut last) = (Span::ZERO, Span::ZERO);
        for attempt in 0..=spares {
            let wait = self.wait_after(attempt, spares - attempt);
            for after in transmissions(self.retransmit).take_while(|after| *after < self.request_timeout) {
                if wait.is_none_or(|wait| sent + after + wait > window) {
                    return Some(last);
                }
                last = sent + after;
            }
            sent = sent + self.request_timeout + self.pauses.get(attempt).copied().unwrap_or_default();
        }
        None
    }

    /// Counts the attempts to renew that the client makes during an outage, within `window` after the first
    /// failed one.
    pub fn tries(&self, window: Span, outage: Outage) -> Attempts {
        if outage == Outage::Refused && !self.retries_refused && !self.pauses.is_empty() {
            return Renewals { pauses: Vec::new(), ..self.clone() }.tries(window, outage);
        }
        let cycle = self.cycle(outage);
        let whole = match self.failed {
            FailedRenewal::Stop => 0,
            _ => (window.0 / cycle.0).saturating_sub(1),
        };
        // The loop below steps through only the last renewal cycles, so count the requests of the earlier
        // cycles by multiplication. Subtract one, because the very first request is not a retry.
        let further = (whole * (self.pauses.len() as u64 + 1)).saturating_sub(1);
        let mut tries = Attempts { last: Span::ZERO, retries: further };
        let mut begins = cycle.saturating_mul(whole);
        while begins <= window {
            let mut sent = begins;
            for retry in 0..=self.pauses.len() {
                if retry > 0 {
                    sent = sent + self.fails_in(outage) + self.pauses[retry - 1];
                }
                if sent > window {
                    break;
                }
                tries.retries += u64::from(sent > Span::ZERO);
                tries.last = tries.last.max(self.last_transmission(sent, window, outage));
            }
            if self.failed == FailedRenewal::Stop {
                break;
            }
            begins += cycle;
        }
        tries
    }

    /// Time from the start of a failed renewal to the start of the next one.
    fn cycle(&self, outage: Outage) -> Span {
        let attempts = self.fails_in(outage).saturating_mul(self.pauses.len() as u64 + 1);
        let rest = match self.failed {
            FailedRenewal::Next => self.interval,
            FailedRenewal::Repeat | FailedRenewal::Stop => Span::ZERO,
        };
        let cycle = self.pauses.iter().fold(attempts + rest, |sum, pause| sum + *pause);
        cycle.max(Span::from_millis(1))
    }

    fn fails_in(&self, outage: Outage) -> Span {
        match outage {
            Outage::Silent => self.request_timeout,
            Outage::Refused | Outage::Broken => Span::ZERO,
        }
    }

    /// The time of the last attempt to renew within `window`, if the server refuses connections. Takes the
    /// worst case of pauses up to twice as long as configured, to allow for jitter and reconnecting.
    pub fn last_refused(&self, window: Span) -> Span {
        let slower = |parts: u64| {
            let pauses = self.pauses.iter().map(|pause| Span(pause.0 / 4 * parts)).collect();
            Renewals { pauses, ..self.clone() }.tries(window, Outage::Refused).last
        };
        let jittered = (5..=8).map(slower).min().unwrap_or_default();
        jittered.min(self.tries(window, Outage::Refused).last)
    }

    /// Time of the last transmission, within `window`, of a request sent at `sent`. If packets are dropped
    /// silently, TCP retransmits until the command times out.
    fn last_transmission(&self, sent: Span, window: Span, outage: Outage) -> Span {
        if outage != Outage::Silent {
            return sent;
        }
        let until = window.min(sent + self.request_timeout);
        let is_in_time = |after: &Span| sent + *after < until;
        let on_open_connection = transmissions(self.retransmit).take_while(is_in_time).last();
        // A request that times out closes its connection, so a later one may have to open a new one.
        let on_new_connection = handshakes(self.retransmit).take_while(is_in_time).last();
        let last =
            if sent == Span::ZERO { on_open_connection } else { on_open_connection.min(on_new_connection) };
        sent + last.unwrap_or_default()
    }
}

/// Times at which a connection transmits its data, counted from the first transmission.
pub(crate) fn transmissions(retransmit: Span) -> impl Iterator<Item = Span> {
    once(Span::ZERO).chain(TcpSchedule::like_linux(retransmit).retransmissions())
}

/// Times at which a new connection sends its handshake, counted from the first one.
pub(super) fn handshakes(retransmit: Span) -> impl Iterator<Item = Span> {
    once(Span::ZERO).chain(TcpSchedule::like_linux(retransmit).connect_retries())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn renewals(failed: FailedRenewal, times_out_in: u64, pauses: &[u64]) -> Renewals {
        Renewals {
            interval: Span::from_secs(10),
            failed,
            request_timeout: Span::from_millis(times_out_in),
            pauses: pauses.iter().map(|pause| Span::from_millis(*pause)).collect(),
            retries_refused: true,
            retransmit: Span::from_millis(200),
            spare_connections: 0,
            script_requests: 0,
        }
    }

    fn last(renewals: &Renewals, outage: Outage) -> u64 {
        renewals.tries(Span::from_secs(20), outage).last.0 / 1_000_000
    }

    /// With Redisson's timing, a renewal makes five attempts, each with a 3 s time-out and 1 s apart. If
    /// packets are dropped, the last attempt begins after 16 s, and TCP last retransmits it 1.6 s later.
    #[test]
    fn retries_and_their_retransmissions_count() {
        let next = renewals(FailedRenewal::Next, 3_000, &[1_000; 4]);
        assert_eq!(last(&next, Outage::Silent), 17_600);
        // If connections are refused, the five attempts of a renewal fail within 4 s. The next renewal begins
        // 10 s later, and makes its last attempt at 18 s.
        assert_eq!(last(&next, Outage::Refused), 18_000);
        assert_eq!(next.tries(Span::from_secs(20), Outage::Refused).retries, 9);
    }

    /// The retry begins after 3 s. An open connection would last send it 1.6 s later, but a handshake 1 s later.
    #[test]
    fn a_retry_has_to_open_a_new_connection() {
        assert_eq!(last(&renewals(FailedRenewal::Stop, 2_000, &[1_000]), Outage::Silent), 4_000);
    }

    /// The third attempt begins after 8 s. It and two more fail within 2 s, so the next renewal comes after 20 s.
    #[test]
    fn dead_spare_connections_use_up_the_retries() {
        let plain = renewals(FailedRenewal::Next, 3_000, &[1_000; 4]);
        let window = Span::from_millis(19_990);
        assert_eq!(plain.last_with_dead_spares(window), None);
        let pooled = Renewals { spare_connections: 4, ..plain };
        assert_eq!(pooled.last_with_dead_spares(window), Some(Span::from_millis(5_600)));
    }

    #[test]
    fn a_renewal_that_stops_has_only_its_own_retries() {
        let stop = renewals(FailedRenewal::Stop, 3_000, &[1_500; 3]);
        assert_eq!(last(&stop, Outage::Refused), 4_500);
        let once = renewals(FailedRenewal::Stop, 3_000, &[]);
        assert_eq!((last(&once, Outage::Refused), last(&once, Outage::Silent)), (0, 1_600));
    }

    /// Measured with Redisson 3.52, a lease of 15 s and a server that refused connections: an
    /// outage of 4 s did no harm, and one of 8 s did.
    #[test]
    fn retries_may_delay_the_next_renewal_beyond_the_lease() {
        let next =
            Renewals { interval: Span::from_secs(5), ..renewals(FailedRenewal::Next, 3_000, &[1_000; 4]) };
        assert_eq!(next.last_refused(Span::from_millis(9_995)), Span::from_secs(5));
    }

    /// redis-py 6 sends commands again, but does not retry a failed connection.
    #[test]
    fn some_clients_do_not_try_again_to_connect() {
        let stop = Renewals { retries_refused: false, ..renewals(FailedRenewal::Stop, 3_000, &[500, 1_000]) };
        assert_eq!((last(&stop, Outage::Refused), last(&stop, Outage::Broken)), (0, 1_500));
    }

    /// The cost of this calculation must not grow with the number of renewals in a lease of a year.
    #[test]
    fn long_leases_are_not_counted_renewal_by_renewal() {
        let next = renewals(FailedRenewal::Next, 3_000, &[]);
        let tries = next.tries(Span::from_secs(366 * 24 * 3600), Outage::Refused);
        assert_eq!((tries.last, tries.retries), (Span::from_secs(31_622_400), 3_162_240));
    }
}
