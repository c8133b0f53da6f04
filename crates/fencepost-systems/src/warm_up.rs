//! The time before a run, in which the servers start, find each other and grant a first lock.
//!
//! Models are ready at once, and scenarios count their times from there. So this happens outside the simulator, on a
//! network without faults. The clocks of the programs then go on from where it ended.

use crate::conversation::Conversation;
use crate::descriptor::TTL;
use crate::programs::{Output, Programs, Stop, draw};
use crate::system::RealSystem;
use fencepost_machine::{ClockReading, MachineInput};
use fencepost_model::{Mono, Plan, ProcessId, ProcessRole, Roster, Span};
use fencepost_sim::EPOCH;
use std::collections::VecDeque;

/// The time that a message or a sync takes.
const LATENCY: Span = Span::from_micros(250);
/// The longest wait for a grant, and for an answer.
const LIMIT: Span = Span::from_secs(60);
const WAIT_FOR_LOCK: Span = Span::from_secs(2);
const RETRY: Span = Span::from_millis(100);
/// The least time between two wake-ups of a program.
pub(crate) const SHORTEST_SLEEP: Span = Span::from_micros(1);
/// Servers start one after the other, up to this far apart, so that their timers are not in step.
const MAX_START_GAP: Span = Span::from_millis(50);
const LOCK: &str = "warm-up";

/// How long the client waits for a leader before it starts all the same. Some services elect one only for their first
/// client.
const USUAL_ELECTION: Span = Span::from_secs(15);
const LOGGED_LINES: usize = 5_000;

/// The last lines that the programs have printed or read.
pub(crate) type WarmUpLog = VecDeque<(ProcessId, String)>;

/// The state in which the simulator takes over.
pub(crate) struct WarmedUp {
    pub length: Span,
    pub leader: Option<ProcessId>,
    pub log: WarmUpLog,
    /// The events that are still on their way, each with its arrival and its receiver.
    pub under_way: VecDeque<(Mono, ProcessId, MachineInput)>,
}

struct WarmUp<'a> {
    programs: &'a mut Programs,
    roster: &'a Roster,
    log: &'a mut WarmUpLog,
    running: Vec<ProcessId>,
    now: Mono,
    leader: Option<ProcessId>,
    under_way: VecDeque<(Mono, ProcessId, MachineInput)>,
    client: ProcessId,
    conversation: Conversation,
}

pub(crate) fn warm_up(
    programs: &mut Programs,
    system: &RealSystem,
    plan: &Plan,
    roster: &Roster,
    log: &mut WarmUpLog,
) -> Result<WarmedUp, Stop> {
    let probe =
        roster.processes.iter().position(|it| it.role == ProcessRole::Probe).expect("a run has a probe");
    let (client, servers) = (ProcessId(probe as u32), programs.servers());
    let (running, under_way, conversation) =
        (Vec::new(), VecDeque::new(), Conversation::new(plan.variant.settings.span(TTL), system.file.tokens));
    let mut warm = WarmUp {
        programs,
        roster,
        log,
        running,
        now: Mono(0),
        leader: None,
        under_way,
        client,
        conversation,
    };
    for server in servers {
        warm.run_for(draw(plan, warm.programs.name(server), MAX_START_GAP), |_| false)?;
        warm.start(server)?;
    }
    let is_elected = |it: &WarmUp<'_>| it.leader.is_some() || system.file.leader.is_none();
    warm.run_for(USUAL_ELECTION, is_elected)?;
    warm.run_for(system.settle, |_| false)?;
    warm.take_and_release()?;
    if !warm.run_for(USUAL_ELECTION, is_elected)? {
        let text = system.file.leader.as_ref().map_or("", |text| text.get_ref());
        return Err(warm
            .programs
            .stuck(client, format!("a lock was granted, but no server printed `{text}`")));
    }
    warm.end_client()?;
    warm.programs.servers().into_iter().for_each(|server| warm.programs.write_back(server));
    Ok(WarmedUp {
        length: Span(warm.now.0),
        leader: warm.leader,
        log: std::mem::take(warm.log),
        under_way: warm.under_way,
    })
}

impl WarmUp<'_> {
    fn take_and_release(&mut self) -> Result<(), Stop> {
        self.start(self.client)?;
        let end = self.now + LIMIT;
        loop {
            self.ask(Some(self.now + WAIT_FOR_LOCK))?;
            if self.conversation.holds(LOCK) {
                return self.ask(None);
            }
            if self.now >= end {
                let error = self.conversation.last_error.as_ref().map(|error| format!(", but `{error}`"));
                let what = format!("the client got no lock in {LIMIT}{}", error.unwrap_or_default());
                return Err(self.programs.stuck(self.client, what));
            }
            self.run_for(RETRY, |_| false)?;
        }
    }

    fn ask(&mut self, wait_until: Option<Mono>) -> Result<(), Stop> {
        self.conversation.ask(LOCK.into(), wait_until);
        let (line, _) = self.conversation.next_line(self.now).expect("every earlier request is answered");
        self.note(self.client, &format!("→ {line}"));
        self.step(self.client, MachineInput::Line(line))?;
        match self.run_for(LIMIT, |it| it.conversation.is_answered())? {
            true => Ok(()),
            false => {
                let what = format!(
                    "the client did not answer for {LIMIT}; it has to flush each line that it prints"
                );
                Err(self.programs.stuck(self.client, what))
            }
        }
    }

    /// Kills the client, and tells its peers.
    fn end_client(&mut self) -> Result<(), Stop> {
        let ends: Vec<_> =
            self.programs.streams.of(self.client).map(|(_, it)| (it.peer, it.peer_stream)).collect();
        self.programs.kill(self.client)?;
        self.running.pop();
        for (peer, stream) in ends {
            self.under_way.push_back((self.now + LATENCY, peer, MachineInput::Close { stream, reset: true }));
        }
        self.run_for(LATENCY + LATENCY, |_| false).map(drop)
    }

    /// Returns whether `is_done` came true within `span`.
    fn run_for(&mut self, span: Span, is_done: impl Fn(&Self) -> bool) -> Result<bool, Stop> {
        let end = self.now + span;
        while !is_done(self) {
            let deadlines =
                self.running.iter().filter_map(|it| Some((Mono(self.programs.next_deadline(*it)?), *it)));
            let deadline = deadlines.min().filter(|(at, _)| *at <= end);
            let limit = deadline.map_or(end, |(at, _)| at.max(self.now));
            if self.under_way.front().is_some_and(|(at, ..)| *at <= limit) {
                let (at, process, input) = self.under_way.pop_front().expect("there is a first one");
                self.now = self.now.max(at);
                self.deliver(process, input)?;
            } else if let Some((at, process)) = deadline {
                self.now = at.max(self.now + SHORTEST_SLEEP);
                self.step(process, MachineInput::Time)?;
            } else {
                self.now = self.now.max(end);
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn deliver(&mut self, process: ProcessId, input: MachineInput) -> Result<(), Stop> {
        match input {
            _ if self.running.contains(&process) => self.step(process, input),
            MachineInput::Connect { stream, .. } => {
                let refused = self.programs.streams.remove(stream).map(|end| {
                    (
                        self.now + LATENCY,
                        end.peer,
                        MachineInput::Close { stream: end.peer_stream, reset: true },
                    )
                });
                self.under_way.extend(refused);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn clocks(&self, process: ProcessId) -> ClockReading {
        let offset = self.roster.machines[self.roster.processes[process.index()].machine.index()].wall_offset;
        ClockReading { mono: self.now.0, wall: (EPOCH + self.now.0 as i64).saturating_add(offset) }
    }

    fn start(&mut self, process: ProcessId) -> Result<(), Stop> {
        self.running.push(process);
        let outputs = self.programs.start(process, self.clocks(process))?;
        self.take(process, outputs)
    }

    fn step(&mut self, process: ProcessId, input: MachineInput) -> Result<(), Stop> {
        let outputs = self.programs.step(process, self.clocks(process), input)?;
        self.take(process, outputs)
    }

    fn note(&mut self, process: ProcessId, line: &str) {
        self.log.push_back((process, format!("(warm-up) {line}")));
        self.log.drain(..self.log.len().saturating_sub(LOGGED_LINES));
    }

    fn take(&mut self, process: ProcessId, outputs: Vec<Output>) -> Result<(), Stop> {
        let arrival = self.now + LATENCY;
        for output in outputs {
            match output {
                Output::Printed { line, leads } => {
                    self.leader = leads.then_some(process).or(self.leader);
                    self.note(process, &line);
                }
                Output::Said(line) => {
                    self.note(process, &format!("← {line}"));
                    self.conversation
                        .hear(&line, self.now)
                        .map_err(|what| self.programs.failed(process, &what))?;
                }
                Output::Sent(stream, input) => {
                    self.under_way
                        .extend(self.programs.streams.get(stream).map(|end| (arrival, end.peer, input)));
                }
                Output::Datagram(to, input) => self.under_way.push_back((arrival, to, input)),
                Output::Sync => self.under_way.push_back((arrival, process, MachineInput::Synced)),
            }
        }
        let finished: Vec<_> =
            self.programs.streams.of(process).filter(|(_, it)| it.is_finished()).map(|it| it.0).collect();
        finished.into_iter().for_each(|stream| drop(self.programs.streams.remove(stream)));
        Ok(())
    }
}
