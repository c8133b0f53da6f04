//! The timers by which TCP gives up a silent peer: keep-alive and the user time-out, as tcp(7) describes them.

use fencepost_model::{Instant, Span};

/// The bounds of the time between two retransmissions, which doubles.
const RETRANSMISSION: (Span, Span) = (Span::from_millis(200), Span::from_secs(120));
/// Linux gives up a `connect` after six retransmissions.
const CONNECT_TIMEOUT: Span = Span::from_secs(127);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct TimerOptions {
    /// The silence before the first probe; `None` without keep-alive.
    pub idle: Option<Span>,
    pub interval: Span,
    pub probes: u32,
    pub user_timeout: Option<Span>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Alarm {
    GiveUp,
    Probe,
    Retransmit,
}

#[derive(Debug)]
pub(super) struct TcpTimers {
    is_established: bool,
    /// When the peer was last heard, or else dialled.
    heard: Instant,
    /// The number of probes since then, and the time of the last.
    probed: Option<(u32, Instant)>,
    /// When the oldest bytes without an acknowledgement were first and last sent.
    unacknowledged: Option<(Instant, Instant)>,
    /// The arrival of an acknowledgement that is on its way.
    acknowledgement: Option<Instant>,
}

impl TcpTimers {
    pub fn new(now: Instant) -> TcpTimers {
        TcpTimers {
            is_established: false,
            heard: now,
            probed: None,
            unacknowledged: None,
            acknowledgement: None,
        }
    }

    pub fn hear(&mut self, at: Instant) {
        (self.is_established, self.heard, self.probed) = (true, self.heard.max(at), None);
    }

    /// Records that the program has sent bytes. `round_trip` is `None` if the peer cannot answer.
    pub fn send(&mut self, now: Instant, round_trip: Option<Span>) {
        self.advance(now, None);
        self.unacknowledged.get_or_insert((now, now));
        self.advance(now, round_trip);
    }

    /// Takes the alarm that is due.
    pub fn fire(&mut self, now: Instant, options: TimerOptions, round_trip: Option<Span>) -> Option<Alarm> {
        self.advance(now, None);
        let (_, alarm) = self.next_alarm(options).filter(|(at, _)| *at <= now)?;
        match &mut self.unacknowledged {
            Some((_, last)) => *last = now,
            None => self.probed = Some((self.probed.map_or(1, |(count, _)| count + 1), now)),
        }
        self.advance(now, round_trip);
        Some(alarm)
    }

    /// When [`TcpTimers::fire`] has to be called next; `None` if no timer runs.
    pub fn deadline(&self, options: TimerOptions) -> Option<Instant> {
        let (at, _) = self.next_alarm(options)?;
        Some(at.min(self.acknowledgement.unwrap_or(at)))
    }

    /// Expects an acknowledgement after `round_trip`, and takes one that has arrived.
    fn advance(&mut self, now: Instant, round_trip: Option<Span>) {
        self.acknowledgement = self.acknowledgement.into_iter().chain(round_trip.map(|it| now + it)).min();
        if let Some(at) = self.acknowledgement.take_if(|at| *at <= now) {
            self.unacknowledged = None;
            self.hear(at);
        }
    }

    fn next_alarm(&self, options: TimerOptions) -> Option<(Instant, Alarm)> {
        let TimerOptions { idle, interval, probes, user_timeout } = options;
        if !self.is_established {
            return Some((self.heard + user_timeout.unwrap_or(CONNECT_TIMEOUT), Alarm::GiveUp));
        }
        idle.or(user_timeout)?;
        // Linux sends no probes while it retransmits.
        if let Some((first, last)) = self.unacknowledged {
            let next = last + (last.since(first) + RETRANSMISSION.0).min(RETRANSMISSION.1);
            let end = user_timeout.map(|it| first + RETRANSMISSION.0 + it).filter(|end| *end <= next);
            return Some(end.map_or((next, Alarm::Retransmit), |end| (end, Alarm::GiveUp)));
        }
        let first_probe = self.heard + idle?;
        let Some((count, last)) = self.probed else { return Some((first_probe, Alarm::Probe)) };
        let next = last + interval;
        let is_over = user_timeout.map_or(count >= probes, |limit| next.since(self.heard) >= limit);
        Some((next, if is_over { Alarm::GiveUp } else { Alarm::Probe }))
    }
}
