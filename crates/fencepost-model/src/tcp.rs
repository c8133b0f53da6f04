//! The times at which TCP sends a message again, and at which it gives up.

use crate::Span;
use std::iter::successors;

/// The schedule of a connection's retransmissions. All times count from the first sending of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TcpSchedule {
    /// The time until the first retransmission.
    pub first: Span,
    /// `false` for plans up to format 3. Their pauses double from the first one on, without a limit, and also apply
    /// to handshakes.
    pub is_like_linux: bool,
}

/// The schedule of Linux on a fast network.
impl Default for TcpSchedule {
    fn default() -> TcpSchedule {
        TcpSchedule::like_linux(Span::from_millis(200))
    }
}

impl TcpSchedule {
    /// The longest pause between two retransmissions (`TCP_RTO_MAX`).
    pub const LONGEST_PAUSE: Span = Span::from_secs(120);
    /// The time after which a closed socket retransmits no more (`tcp_orphan_retries`). With the default schedule, its
    /// last attempt is at 51.2 s.
    pub const CLOSED_SOCKET_TIMEOUT: Span = Span::from_secs(100);
    /// The time after which an unanswered `connect` fails (`tcp_syn_retries`).
    pub const CONNECT_TIMEOUT: Span = Span::from_secs(131);

    pub const fn like_linux(first: Span) -> TcpSchedule {
        TcpSchedule { first, is_like_linux: true }
    }

    /// The time from an attempt at `last` to the next one. `last` is zero for the first sending.
    pub fn pause_after(self, last: Span) -> Span {
        // The first retransmission is a probe (RFC 8985), so the pause only begins to double after the second.
        match self.is_like_linux {
            true => last.max(self.first).min(TcpSchedule::LONGEST_PAUSE),
            false => last + self.first,
        }
    }

    /// The times of a message's retransmissions: 1, 2, 4, 8 … times `first`. The sequence has no end.
    pub fn retransmissions(self) -> impl Iterator<Item = Span> {
        self.attempts(move |last| self.pause_after(last))
    }

    /// The time until a handshake is first repeated: 1 s (RFC 6298). It shrinks with a `first` below the default, so
    /// that a scenario with short leases can scale down all of TCP.
    pub fn first_connect_retry(self) -> Span {
        match self.is_like_linux {
            true => self.first.saturating_mul(5).min(Span::from_secs(1)),
            false => self.first,
        }
    }

    /// The times at which a handshake is repeated: 1, 2, 3, 4, 5, 7, 11, 19 … s (`tcp_syn_linear_timeouts`). The sequence
    /// has no end.
    pub fn connect_retries(self) -> impl Iterator<Item = Span> {
        let first = self.first_connect_retry();
        self.attempts(move |last| match self.is_like_linux {
            true => last.saturating_sub(first.saturating_mul(3)).clamp(first, TcpSchedule::LONGEST_PAUSE),
            false => self.pause_after(last),
        })
    }

    /// An upper bound for the time from the end of a partition to the next attempt, of a message or a handshake.
    /// The partition has held that message back for `blocked`.
    pub fn longest_wait(self, blocked: Span) -> Span {
        if !self.is_like_linux {
            return self.pause_after(blocked);
        }
        let for_data = blocked.min(TcpSchedule::LONGEST_PAUSE) + self.first;
        for_data.max(self.first_connect_retry())
    }

    fn attempts(self, pause_after: impl Fn(Span) -> Span) -> impl Iterator<Item = Span> {
        // A pause of zero would never get anywhere.
        let next = move |last: &Span| Some(*last + pause_after(*last).max(Span(1)));
        successors(Some(Span::ZERO), next).skip(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn millis(times: impl Iterator<Item = Span>, count: usize) -> Vec<u64> {
        times.take(count).map(|time| time.0 / 1_000_000).collect()
    }

    /// Measured on Linux: 0.21, 0.42, 0.86, 1.7, 3.4, 6.6, 13.5, 27, 54, 107, 213 and 334 s.
    #[test]
    fn a_message_is_repeated_as_on_linux() {
        assert_eq!(
            millis(TcpSchedule::default().retransmissions(), 12),
            [200, 400, 800, 1_600, 3_200, 6_400, 12_800, 25_600, 51_200, 102_400, 204_800, 324_800]
        );
    }

    /// Measured on Linux: after cuts of 0.1, 3.5, 8 and 13 s, `connect` returns at 1.0, 4.1, 11 and 20 s.
    #[test]
    fn a_handshake_is_repeated_as_on_linux() {
        assert_eq!(
            millis(TcpSchedule::default().connect_retries(), 11),
            [1_000, 2_000, 3_000, 4_000, 5_000, 7_000, 11_000, 19_000, 35_000, 67_000, 131_000]
        );
        assert_eq!(millis(TcpSchedule::like_linux(Span::from_millis(10)).connect_retries(), 2), [50, 100]);
    }

    #[test]
    fn older_plans_double_every_pause() {
        let old = TcpSchedule { is_like_linux: false, ..TcpSchedule::default() };
        assert_eq!(millis(old.retransmissions(), 4), [200, 600, 1_400, 3_000]);
        assert_eq!(millis(old.retransmissions().skip(9), 2), [204_600, 409_400]);
        assert_eq!(millis(old.connect_retries(), 12), millis(old.retransmissions(), 12));
    }

    #[test]
    fn no_attempt_comes_after_the_longest_wait() {
        for is_like_linux in [false, true] {
            let schedule = TcpSchedule { is_like_linux, ..TcpSchedule::default() };
            for blocked in (0..5_000).map(|step| Span::from_millis(step * 100 + 1)) {
                let message = schedule.retransmissions().find(|time| *time >= blocked);
                let handshake = schedule.connect_retries().find(|time| *time >= blocked);
                assert!(
                    message.max(handshake) <= Some(blocked + schedule.longest_wait(blocked)),
                    "{blocked}"
                );
            }
        }
    }
}
