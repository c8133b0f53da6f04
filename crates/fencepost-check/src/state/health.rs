//! The periods of a run in which no fault is in force and all servers are up.

use fencepost_model::{Instant, OwnerId, ProcessId, ProcessRole, Roster, Span, WorldEvent};

#[derive(Debug, Default)]
pub(crate) struct Health {
    /// Periods with faults, in order and without overlaps. The last one may end in the future.
    disturbed: Vec<(Instant, Instant)>,
    servers: usize,
    servers_down: Vec<ProcessId>,
    /// The owners whose worker task is hung, each with the start of the hang.
    pub hung: Vec<(OwnerId, Instant)>,
    /// When a hung worker last resumed.
    pub hang_ended: Option<Instant>,
    /// When a wall clock last jumped, or a machine was last suspended.
    pub clock_changed: Option<Instant>,
    /// Whether a machine has lost power so far.
    pub has_lost_power: bool,
    /// The largest error of any clock's rate so far, in parts per million.
    drift: u32,
}

impl Health {
    pub fn new(roster: &Roster) -> Health {
        let drift = roster.machines.iter().map(|machine| machine.ppm.unsigned_abs()).max();
        let servers = roster.processes.iter().filter(|process| process.role == ProcessRole::Server).count();
        Health { drift: drift.unwrap_or(0), servers, ..Health::default() }
    }

    pub fn take(&mut self, event: &WorldEvent, at: Instant, roster: &Roster) {
        match *event {
            WorldEvent::Fired { lasts, .. } => self.disturb(at, lasts.0),
            WorldEvent::Killed { process }
                if roster.processes[process.index()].role == ProcessRole::Server =>
            {
                self.disturb(at, Span::ZERO);
                self.servers_down.push(process);
            }
            WorldEvent::Started { process, .. } if self.servers_down.contains(&process) => {
                self.disturb(at, Span::ZERO);
                self.servers_down.retain(|down| *down != process);
            }
            WorldEvent::Hung { owner, background: false } => self.hung.push((owner, at)),
            WorldEvent::Continued { owner, background: false } => {
                self.disturb(at, Span::ZERO);
                self.hung.retain(|(hung, _)| *hung != owner);
                self.hang_ended = Some(at);
            }
            WorldEvent::Stepped { .. } | WorldEvent::Suspended { .. } => self.clock_changed = Some(at),
            WorldEvent::PowerLost { .. } => self.has_lost_power = true,
            WorldEvent::RateChanged { ppm, .. } => self.drift = self.drift.max(ppm.unsigned_abs()),
            _ => {}
        }
    }

    pub fn disturb(&mut self, at: Instant, lasts: Span) {
        match self.disturbed.last_mut() {
            Some((_, end)) if *end >= at || !self.servers_down.is_empty() => *end = (*end).max(at + lasts),
            _ => self.disturbed.push((at, at + lasts)),
        }
    }

    /// The end of the last fault. It is in the future while a fault is in force.
    pub fn since(&self) -> Instant {
        match self.servers_down.is_empty() {
            true => self.disturbed.last().map_or(Instant::START, |(_, end)| *end),
            false => Instant::NEVER,
        }
    }

    /// Whether a fault was in force at this instant, or struck at it.
    pub fn was_disturbed_at(&self, at: Instant) -> bool {
        self.disturbed.iter().any(|(begin, end)| (*begin..=*end).contains(&at))
    }

    pub fn most_servers_are_up(&self) -> bool {
        2 * self.servers_down.len() < self.servers.max(1)
    }

    /// The number of separate periods with faults that were not over by `at`.
    pub fn disturbances_after(&self, at: Instant) -> u64 {
        let ended_later = self.disturbed.iter().rev().take_while(|(_, end)| *end > at).count() as u64;
        ended_later.max(u64::from(!self.servers_down.is_empty()))
    }

    /// The longest fault-free period in the `window` that ends at `now`. Each fault is extended by
    /// `recovery`. Time before the run counts as fault-free.
    pub fn longest_calm(&self, now: Instant, window: Span, recovery: Span) -> Span {
        let ago = |at: Instant| now.since(at).min(window);
        let (mut longest, mut calm_end) = (Span::ZERO, Span::ZERO);
        for (index, (begin, end)) in self.disturbed.iter().rev().enumerate() {
            if index > 0 || self.servers_down.is_empty() {
                longest = longest.max(ago(*end + recovery).saturating_sub(calm_end));
            }
            calm_end = ago(*begin);
            if calm_end == window {
                break;
            }
        }
        longest.max(window.saturating_sub(calm_end))
    }

    /// The most by which a clock can misjudge `span` as timed on another one, even at extreme rates.
    pub fn largest_drift_over(&self, span: Span) -> Span {
        let drift = u64::from(self.drift.min(999_999));
        span.millionths((2 * drift * 1_000_000).div_ceil(1_000_000 - drift))
    }

    /// The most that two clocks can drift apart during `span`.
    pub fn clock_error(&self, span: Span) -> Span {
        span.millionths(2 * u64::from(self.drift))
    }
}
