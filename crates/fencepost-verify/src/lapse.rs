//! Reads from the messages of a real client whether its lease can have run out.

use fencepost_model::{ClientEvent, EventKind, Instant, ProcessId, ProcessRole, Span, TraceEvent};
use fencepost_sim::RunResult;
use std::collections::BTreeMap;

/// A period in which a client thought that it held the lock.
pub(crate) struct Holding {
    pub holder: ProcessId,
    /// When a server sent the grant.
    pub granted: Instant,
    pub until: Instant,
}

/// A readable answer of a server to the holder.
struct Answer<'a> {
    sent: Instant,
    server: ProcessId,
    command: &'a str,
    can_confirm_renewal: bool,
}

impl Holding {
    /// The start of the first `lease` in which no majority of the servers renewed the lock; `None` if there was none.
    pub fn lapse(&self, lease: Span, run: &RunResult) -> Option<Instant> {
        let mut answers = self.answers(run);
        if answers.is_empty() {
            // The protocol cannot be read. The lease may belong to a session that is older than the grant.
            return Some(self.granted - lease);
        }
        answers.retain(|it| it.can_confirm_renewal && it.sent > self.granted);
        let processes = (0..).map(ProcessId).zip(&run.roster.processes);
        let servers = Vec::from_iter(processes.filter(|(_, it)| it.role == ProcessRole::Server));
        let lapses = Vec::from_iter(servers.iter().filter_map(|(id, _)| self.lapse_at(*id, &answers, lease)));
        let has_lost_majority = 2 * lapses.len() >= servers.len();
        lapses.into_iter().min().filter(|_| has_lost_majority)
    }

    /// Whether the holder let a `lease` run out that it could have renewed: it renews in the background, its way to the
    /// servers was `open` again in time, and it did not try again for a whole lease, up to the `end` of its hold.
    pub fn has_stopped_renewing(&self, open: Instant, end: Instant, lease: Span, run: &RunResult) -> bool {
        let mut confirmed = Vec::new();
        let mut last_contact = self.granted;
        for event in run.history.iter().filter(|it| it.at > self.granted && it.at < end) {
            let EventKind::Trace(TraceEvent::Command { source, target, kind, name, text, took }) =
                &event.kind
            else {
                continue;
            };
            if [*source, *target].contains(&self.holder) && kind.starts_with("extend") && !is_upkeep(name) {
                last_contact = event.at;
                confirmed.extend(
                    (*target == self.holder && took.is_none() && !is_error(text)).then_some(event.at),
                );
            }
        }
        // An answer after the fault, or after the end of a lease, may have told the holder that its lock is gone.
        let renewed = confirmed.last().copied().unwrap_or(self.granted);
        let idle_from = open.max(last_contact);
        renewed <= open
            && self.first_gap(&confirmed, lease) == Some(renewed)
            && idle_from.since(renewed) < lease
            && end.since(idle_from) >= lease
            && self.renews_in_background(run)
    }

    /// Whether the holder has sent a command for its lock while none of its calls was open.
    fn renews_in_background(&self, run: &RunResult) -> bool {
        let mut calls = 0_u32;
        run.history.iter().take_while(|it| it.at <= self.until).any(|event| {
            let is_own = |owner| run.roster.process_of(owner) == self.holder;
            match &event.kind {
                EventKind::Client(ClientEvent::Invoked { tag, .. }) if is_own(tag.owner) => calls += 1,
                EventKind::Client(ClientEvent::Returned { tag, .. }) if is_own(tag.owner) => {
                    calls = calls.saturating_sub(1);
                }
                EventKind::Trace(TraceEvent::Command {
                    source, kind: "extend", name, took: None, ..
                }) => {
                    return *source == self.holder && calls == 0 && !is_upkeep(name);
                }
                _ => {}
            }
            false
        })
    }

    /// A renewal consists of the holder's frequent commands, and needs each of them.
    fn lapse_at(&self, server: ProcessId, answers: &[Answer<'_>], lease: Span) -> Option<Instant> {
        let mut by_command: BTreeMap<&str, Vec<Instant>> = BTreeMap::new();
        for answer in answers.iter().filter(|it| it.server == server) {
            by_command.entry(answer.command).or_default().push(answer.sent);
        }
        let Some(most) = by_command.values().map(Vec::len).max() else { return self.first_gap(&[], lease) };
        let frequent = by_command.values().filter(|times| 2 * times.len() >= most);
        frequent.filter_map(|times| self.first_gap(times, lease)).min()
    }

    fn first_gap(&self, renewals: &[Instant], lease: Span) -> Option<Instant> {
        let times = [&[self.granted], renewals, &[self.until]].concat();
        times.windows(2).find(|pair| pair[1].since(pair[0]) >= lease).map(|pair| pair[0])
    }

    fn answers<'a>(&self, run: &'a RunResult) -> Vec<Answer<'a>> {
        let earlier = run.history.iter().take_while(|event| event.at <= self.until);
        Vec::from_iter(earlier.filter_map(|event| match &event.kind {
            EventKind::Trace(TraceEvent::Command { source, target, kind, name, text, took: None })
                if *target == self.holder && !text.is_empty() =>
            {
                let can_confirm_renewal = *kind == "extend-reply" && !is_error(text) && !is_upkeep(name);
                Some(Answer { sent: event.at, server: *source, command: name, can_confirm_renewal })
            }
            _ => None,
        }))
    }
}

/// Whether an answer begins with an error code, such as `NOSCRIPT`, `ERROR` or `503`.
fn is_error(answer: &str) -> bool {
    let Some((code, _)) = answer.split_once(' ') else { return false };
    let is_word =
        code.bytes().all(|it| it.is_ascii_uppercase()) && !["UPDATE", "SELECT", "OK"].contains(&code);
    is_word || code.parse().is_ok_and(|status: u16| (400..600).contains(&status))
}

/// Whether a command only sets up or tests a connection, or ends a wait.
fn is_upkeep(command: &str) -> bool {
    ["auth", "hello", "client", "ping", "script", "unsubscribe", "push"]
        .iter()
        .any(|it| command.starts_with(it))
}
