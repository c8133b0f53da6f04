//! The timers by which TCP gives up a silent peer: keep-alive and the user time-out, as tcp(7) describes them.

use fencepost_model::{Instant, Span, TcpSchedule};
use std::collections::BTreeSet;

/// The time after which a `connect` fails in plans up to format 3.
const OLD_CONNECT_TIMEOUT: Span = Span::from_secs(127);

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

#[derive(Clone, Debug)]
pub(super) struct TcpTimers {
    is_established: bool,
    /// When the peer was last heard, or else dialled.
    heard: Instant,
    /// The number of probes since then, and the time of the last.
    probed: Option<(u32, Instant)>,
    schedule: TcpSchedule,
    /// The number of the program's sends, and of those that are acknowledged.
    sent: u64,
    acknowledged: u64,
    /// When the wait for an acknowledgement began, and when the bytes were last sent again.
    unacknowledged: Option<(Instant, Instant)>,
    /// The acknowledgements on their way: their arrival, and the number of sends that they cover.
    under_way: BTreeSet<(Instant, u64)>,
}

impl TcpTimers {
    pub fn new(now: Instant) -> TcpTimers {
        TcpTimers {
            is_established: false,
            heard: now,
            probed: None,
            schedule: TcpSchedule::default(),
            sent: 0,
            acknowledged: 0,
            unacknowledged: None,
            under_way: BTreeSet::new(),
        }
    }

    /// Linux waits longer on a slow network, so a steady latency causes no retransmission and no user time-out.
    pub fn adapt_to(&mut self, usual_round_trip: Span, schedule: TcpSchedule) {
        self.schedule = TcpSchedule { first: usual_round_trip + schedule.first, ..schedule };
    }

    pub fn hear(&mut self, at: Instant) {
        (self.is_established, self.heard, self.probed) = (true, self.heard.max(at), None);
    }

    /// Records that the program has sent bytes. `round_trip` is `None` if the peer cannot answer.
    pub fn send(&mut self, now: Instant, round_trip: Option<Span>) {
        self.advance(now, None);
        self.sent += 1;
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
        let (mut at, mut later) = (self.next_alarm(options)?.0, self.clone());
        while let Some(&(arrival, _)) = later.under_way.first().filter(|(arrival, _)| *arrival <= at) {
            later.advance(arrival, None);
            at = later.next_alarm(options)?.0;
        }
        Some(at)
    }

    /// Expects an acknowledgement after `round_trip`, and takes those that have arrived.
    fn advance(&mut self, now: Instant, round_trip: Option<Span>) {
        self.under_way.extend(round_trip.map(|it| (now + it, self.sent)));
        while let Some(&(at, covered)) = self.under_way.first().filter(|(at, _)| *at <= now) {
            self.under_way.pop_first();
            self.hear(at);
            if covered > self.acknowledged {
                (self.acknowledged, self.unacknowledged) =
                    (covered, (covered < self.sent).then_some((at, at)));
            }
        }
    }

    fn next_alarm(&self, options: TimerOptions) -> Option<(Instant, Alarm)> {
        let TimerOptions { idle, interval, probes, user_timeout } = options;
        if !self.is_established {
            let limit =
                if self.schedule.is_like_linux { TcpSchedule::CONNECT_TIMEOUT } else { OLD_CONNECT_TIMEOUT };
            return Some((self.heard + user_timeout.unwrap_or(limit), Alarm::GiveUp));
        }
        idle.or(user_timeout)?;
        // Linux sends no probes while it retransmits.
        if let Some((first, last)) = self.unacknowledged {
            let next = last + self.schedule.pause_after(last.since(first)).min(TcpSchedule::LONGEST_PAUSE);
            let end = user_timeout.map(|it| first + self.schedule.first + it).filter(|end| *end <= next);
            return Some(end.map_or((next, Alarm::Retransmit), |end| (end, Alarm::GiveUp)));
        }
        let first_probe = self.heard + idle?;
        let Some((count, last)) = self.probed else { return Some((first_probe, Alarm::Probe)) };
        let next = last + interval;
        let is_over = user_timeout.map_or(count >= probes, |limit| next.since(self.heard) >= limit);
        Some((next, if is_over { Alarm::GiveUp } else { Alarm::Probe }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: u64) -> Instant {
        Instant::START + Span::from_millis(millis)
    }

    /// When a connection with a user time-out of 300 ms ends. Each send has its time and round trip, in milliseconds.
    fn end(usual: u64, sends: &[(u64, Option<u64>)]) -> Option<Instant> {
        let options = TimerOptions { user_timeout: Some(Span::from_millis(300)), ..TimerOptions::default() };
        let mut timers = TcpTimers::new(at(0));
        timers.hear(at(0));
        timers.adapt_to(Span::from_millis(usual), TcpSchedule::default());
        for (time, round_trip) in sends {
            timers.send(at(*time), round_trip.map(Span::from_millis));
        }
        loop {
            let now = timers.deadline(options)?;
            if timers.fire(now, options, None).unwrap() == Alarm::GiveUp {
                return Some(now);
            }
        }
    }

    #[test]
    fn a_user_time_out_fires_for_a_sudden_delay_and_not_for_a_steady_one() {
        assert_eq!(end(0, &[(0, Some(800))]), Some(at(500)));
        assert_eq!(end(800, &[(0, Some(800))]), None);
    }

    #[test]
    fn unacknowledged_bytes_are_sent_again_on_the_schedule_of_the_plan() {
        let options = TimerOptions { user_timeout: Some(Span::from_secs(60)), ..TimerOptions::default() };
        for (is_like_linux, expected) in [(true, [200, 400, 800, 1_600]), (false, [200, 600, 1_400, 3_000])] {
            let mut timers = TcpTimers::new(at(0));
            timers.hear(at(0));
            timers.adapt_to(Span::ZERO, TcpSchedule { is_like_linux, ..TcpSchedule::default() });
            timers.send(at(0), None);
            for time in expected.map(at) {
                assert_eq!(timers.deadline(options), Some(time));
                assert_eq!(timers.fire(time, options, None), Some(Alarm::Retransmit));
            }
        }
    }

    #[test]
    fn an_acknowledgement_does_not_cover_later_bytes() {
        assert_eq!(end(0, &[(0, Some(100)), (50, None)]), Some(at(600)));
        assert_eq!(end(0, &[(0, Some(100)), (50, Some(100))]), None);
    }
}
