//! Runs programs outside the simulator, in virtual time and on a network without faults.

use crate::conversation::Conversations;
use crate::programs::{Output, Programs, Stop};
use fencepost_machine::{ClockReading, MachineInput};
use fencepost_model::{Mono, ProcessId, Span};
use std::collections::VecDeque;

/// The time that a message or a sync takes.
pub(crate) const LATENCY: Span = Span::from_micros(250);
/// The least time between two wake-ups of a program.
pub(crate) const SHORTEST_SLEEP: Span = Span::from_micros(1);
const LOGGED_LINES: usize = 5_000;

/// The last lines that the programs have printed or read.
pub(crate) type CalmLog = VecDeque<(ProcessId, String)>;
/// The events that are on their way, each with its arrival and its receiver.
pub(crate) type UnderWay = VecDeque<(Mono, ProcessId, MachineInput)>;

pub(crate) struct Calm<'a> {
    pub programs: &'a mut Programs,
    pub log: &'a mut CalmLog,
    /// The first reading of each process's wall clock.
    walls: Vec<i64>,
    pub running: Vec<ProcessId>,
    pub now: Mono,
    pub leader: Option<ProcessId>,
    pub under_way: UnderWay,
    pub conversations: Conversations,
}

impl<'a> Calm<'a> {
    pub fn new(programs: &'a mut Programs, log: &'a mut CalmLog, walls: Vec<i64>) -> Calm<'a> {
        let (running, under_way, conversations) = Default::default();
        Calm { programs, log, walls, running, now: Mono(0), leader: None, under_way, conversations }
    }

    /// Kills a program, and tells its peers.
    pub fn end(&mut self, process: ProcessId) -> Result<(), Stop> {
        let ends: Vec<_> =
            self.programs.streams.of(process).map(|(_, it)| (it.peer, it.peer_stream)).collect();
        self.programs.kill(process)?;
        self.running.retain(|it| *it != process);
        self.conversations.remove(&process);
        for (peer, stream) in ends {
            self.under_way.push_back((self.now + LATENCY, peer, MachineInput::Close { stream, reset: true }));
        }
        Ok(())
    }

    /// Returns whether `is_done` came true within `span`.
    pub fn run_for(&mut self, span: Span, is_done: impl Fn(&Self) -> bool) -> Result<bool, Stop> {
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
        ClockReading { mono: self.now.0, wall: self.walls[process.index()].saturating_add(self.now.0 as i64) }
    }

    pub fn start(&mut self, process: ProcessId) -> Result<(), Stop> {
        self.running.push(process);
        let outputs = self.programs.start(process, self.clocks(process))?;
        self.take(process, outputs)
    }

    pub fn step(&mut self, process: ProcessId, input: MachineInput) -> Result<(), Stop> {
        let outputs = self.programs.step(process, self.clocks(process), input)?;
        self.take(process, outputs)
    }

    pub fn note(&mut self, process: ProcessId, line: &str) {
        self.log.push_back((process, format!("(warm-up) {}", self.programs.commands.hide_passwords(line))));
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
                    let conversation = self.conversations.get_mut(&process).expect("only clients answer");
                    conversation
                        .hear(&line, self.now)
                        .map_err(|why| self.programs.nonsense(process, &line, &why))?;
                }
                Output::Sent(stream, input) => {
                    // Later commands can only be read with the handshakes and the scripts of the warm-up.
                    self.programs.read_command(stream, &input, None, Mono(0));
                    self.under_way
                        .extend(self.programs.streams.get(stream).map(|end| (arrival, end.peer, input)));
                }
                Output::Datagram(to, input) => self.under_way.push_back((arrival, to, input)),
                Output::TimedOut(stream) => drop(self.programs.streams.remove(stream)),
                Output::Sync => self.under_way.push_back((arrival, process, MachineInput::Synced)),
                Output::DiskError(_) => unreachable!("disks fail only during a run"),
                Output::Ended(stop) | Output::Stopped(stop) => return Err(stop),
                Output::Prepared => self.end(process)?,
            }
        }
        let finished: Vec<_> =
            self.programs.streams.of(process).filter(|(_, it)| it.is_finished()).map(|it| it.0).collect();
        finished.into_iter().for_each(|stream| drop(self.programs.streams.remove(stream)));
        Ok(())
    }
}
