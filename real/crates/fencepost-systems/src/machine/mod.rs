//! Passes the simulator's events for one machine to its program, and what the program does back to the simulator.

mod client;
mod disk_faults;

use crate::calm::SHORTEST_SLEEP;
use crate::commands::{Command, DATA, SentCommand};
use crate::programs::{Output, Stop};
use crate::run::{Run, SharedRun};
use crate::streams::End;
use client::ClientState;
use fencepost_machine::{ClockReading, MachineInput, StreamId};
use fencepost_model::{Mono, ProcessId};
use fencepost_sim::{DeathCause, LinkId, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;

/// The number of the timers that a machine sets itself.
const DEADLINE: u32 = 1;

pub(crate) struct Machine {
    run: SharedRun,
    state: MachineState,
}

struct MachineState {
    process: ProcessId,
    /// What to add to the simulator's monotonic clock, with wrapping, to get the program's.
    mono_shift: u64,
    /// The earliest timer that is set.
    timer: Option<Mono>,
    client: ClientState,
}

/// A machine while it handles one event.
struct Turn<'a, 'b> {
    run: &'a mut Run,
    machine: &'a mut MachineState,
    world: &'a mut ServerContext<'b>,
}

impl Machine {
    pub fn new(run: SharedRun, process: ProcessId) -> Machine {
        Machine {
            run,
            state: MachineState { process, mono_shift: 0, timer: None, client: ClientState::default() },
        }
    }

    fn act(
        &mut self,
        world: &mut ServerContext<'_>,
        work: impl FnOnce(&mut Turn<'_, '_>) -> Result<(), Stop>,
    ) {
        let run = &mut *self.run.borrow_mut();
        if !run.has_stopped
            && let Err(stop) = work(&mut Turn { run, machine: &mut self.state, world })
        {
            run.stop(world, stop);
        }
    }

    /// Like `act`, for a program that lives on.
    fn handle(
        &mut self,
        world: &mut ServerContext<'_>,
        work: impl FnOnce(&mut Turn<'_, '_>) -> Result<(), Stop>,
    ) {
        self.act(world, |turn| {
            work(turn)?;
            turn.converse()?;
            turn.drop_finished_streams();
            turn.set_timer();
            Ok(())
        });
    }
}

impl Server for Machine {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        self.handle(world, |turn| turn.start(boot));
    }

    fn message(&mut self, _: &mut ServerContext<'_>, _: ReplyTo, _: Box<dyn Any>) {
        unreachable!("programs talk over links")
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, timer: u32) {
        self.handle(world, |turn| {
            let (now, reading) = (turn.world.mono(), turn.clocks().mono);
            turn.machine.timer.take_if(|timer| *timer <= now);
            let is_due =
                turn.run.programs.next_deadline(turn.machine.process).is_some_and(|at| at <= reading);
            // Other timers announce a request, or a jump of the wall clock, for which the program may be waiting.
            if is_due || timer != DEADLINE { turn.step(MachineInput::Time) } else { Ok(()) }
        });
    }

    fn linked(&mut self, world: &mut ServerContext<'_>, link: LinkId, _: ProcessId) {
        self.handle(world, |turn| {
            let streams = &mut turn.run.programs.streams;
            let end = streams.on_link(turn.machine.process, link).and_then(|stream| streams.get(stream));
            match end.and_then(|end| Some((end.peer, end.waiting.take()?))) {
                Some((peer, waiting)) => {
                    waiting.into_iter().for_each(|(input, command)| turn.write(link, peer, input, command))
                }
                None => turn.world.close(link),
            }
            Ok(())
        });
    }

    fn stream(&mut self, world: &mut ServerContext<'_>, _: LinkId, body: Box<dyn Any>) {
        let (input, sent): (MachineInput, Option<SentCommand>) =
            *body.downcast().expect("links carry events for programs");
        self.handle(world, |turn| {
            if let Some(sent) = sent {
                let (process, took) = (turn.machine.process, turn.world.true_time().since(sent.at));
                turn.world.report_command(|| sent.event(process, Some(took)));
                sent.command
                    .asked
                    .into_iter()
                    .for_each(|asked| turn.run.conversation(process).last_command = asked);
            }
            turn.step(input)
        });
    }

    fn datagram(&mut self, world: &mut ServerContext<'_>, _: ProcessId, body: Box<dyn Any>) {
        self.handle(world, |turn| turn.step(*body.downcast().expect("datagrams are events for programs")));
    }

    fn unlinked(&mut self, world: &mut ServerContext<'_>, link: LinkId) {
        self.handle(world, |turn| {
            let streams = &mut turn.run.programs.streams;
            let Some(stream) = streams.on_link(turn.machine.process, link) else { return Ok(()) };
            let end = streams.remove_broken(stream).expect("the stream was just found");
            if end.is_known { turn.step(MachineInput::Close { stream, reset: true }) } else { Ok(()) }
        });
    }

    fn synced(&mut self, world: &mut ServerContext<'_>, _: u32) {
        self.handle(world, |turn| turn.step(MachineInput::Synced));
    }

    fn died(&mut self, world: &mut ServerContext<'_>, death: DeathCause) {
        self.act(world, |Turn { run, machine, world }| {
            (machine.timer, machine.client) = Default::default();
            run.programs.kill(machine.process)?;
            run.forget_conversation(machine.process);
            if death == DeathCause::PowerLost {
                machine.mono_shift = 0;
                disk_faults::lose_power(run, world)?;
            }
            if !run.keeps_data {
                run.programs.wipe(machine.process)?;
            }
            Ok(())
        });
    }
}

impl Turn<'_, '_> {
    fn clocks(&mut self) -> ClockReading {
        let mono = self.world.mono().0.wrapping_add(self.machine.mono_shift);
        ClockReading { mono, wall: self.world.wall().0.saturating_add(self.run.warmed_up.length.0 as i64) }
    }

    fn start(&mut self, boot: StartKind) -> Result<(), Stop> {
        let process = self.machine.process;
        if boot == StartKind::First {
            self.machine.mono_shift = self.run.warmed_up.length.0.wrapping_sub(self.world.mono().0);
            if self.run.warmed_up.running.contains(&process) {
                return self.take_over();
            }
        }
        let now = self.clocks();
        disk_faults::before_start(self.run, self.world)?;
        let outputs = self.run.programs.start(process, now)?;
        self.take(outputs)
    }

    /// Goes on with a program that has run since the warm-up.
    fn take_over(&mut self) -> Result<(), Stop> {
        let process = self.machine.process;
        self.run
            .warmed_up
            .log
            .drain(..)
            .for_each(|(printer, line)| self.world.report_printed(printer, &line));
        self.machine.client = ClientState::warmed_up();
        if self.run.warmed_up.leader == Some(process) {
            self.world.leads_at_first();
        }
        let unlinked = self.run.programs.streams.of(process).filter(|(_, end)| end.link.is_none());
        unlinked
            .map(|(stream, _)| stream)
            .collect::<Vec<_>>()
            .into_iter()
            .for_each(|stream| self.link(stream));
        let own = self.run.warmed_up.under_way.iter().filter(|(_, receiver, _)| *receiver == process);
        own.map(|(.., input)| input.clone())
            .collect::<Vec<_>>()
            .into_iter()
            .try_for_each(|input| self.step(input))
    }

    /// Opens the link for both ends of a stream.
    fn link(&mut self, stream: StreamId) {
        let streams = &mut self.run.programs.streams;
        let Some((peer, theirs)) = streams.get(stream).map(|end| (end.peer, end.peer_stream)) else { return };
        let link = self.world.connect(peer);
        for stream in [stream, theirs] {
            streams.get(stream).into_iter().for_each(|end| end.link = Some(link));
        }
    }

    fn step(&mut self, input: MachineInput) -> Result<(), Stop> {
        let now = self.clocks();
        self.run.programs.set_round_trips(self.machine.process, |peer| self.world.added_round_trip(peer));
        disk_faults::pass_on_errors(self.run, self.world);
        let outputs = self.run.programs.step(self.machine.process, now, input)?;
        self.take(outputs)
    }

    fn take(&mut self, outputs: Vec<Output>) -> Result<(), Stop> {
        let process = self.machine.process;
        for output in outputs {
            match output {
                Output::Printed { line, leads } => {
                    self.world.report_printed(process, &line);
                    self.count_line()?;
                    if leads {
                        self.world.promoted();
                    }
                }
                Output::Said(line) => self.hear(&line)?,
                Output::Sent(stream, input) => self.send(stream, input)?,
                Output::Datagram(to, input) => self.world.send(to, DATA, input),
                Output::TimedOut(stream) => {
                    if let Some(End { link: Some(link), peer, .. }) =
                        self.run.programs.streams.remove_broken(stream)
                    {
                        self.world.abort(link, peer);
                    }
                }
                Output::Sync => self.world.sync(0),
                Output::DiskError(what) => self.world.report_disk_error(|| what),
                Output::Ended(_)
                    if self.world.restart_after_disk_error() || self.world.stay_down_after_data_loss() => {}
                Output::Ended(stop) | Output::Stopped(stop) => return Err(stop),
                Output::Prepared => unreachable!("folders are prepared before the run"),
            }
        }
        Ok(())
    }

    fn send(&mut self, stream: StreamId, input: MachineInput) -> Result<(), Stop> {
        if matches!(input, MachineInput::Connect { .. }) {
            self.link(stream);
        }
        let process = self.machine.process;
        let call =
            self.run.is_client(process).then(|| self.run.conversation(process).current_call()).flatten();
        let command = self.run.programs.read_command(stream, &input, call, self.world.mono());
        self.check_traffic(stream, &input)?;
        match self.run.programs.streams.get(stream) {
            Some(End { waiting: Some(waiting), .. }) => waiting.push((input, command)),
            Some(&mut End { link, peer, .. }) => {
                self.write(link.expect("an open stream has a link"), peer, input, command)
            }
            None => {}
        }
        Ok(())
    }

    fn write(&mut self, link: LinkId, peer: ProcessId, input: MachineInput, command: Option<Command>) {
        let sent = command.map(|command| SentCommand {
            command,
            source: self.machine.process,
            at: self.world.true_time(),
        });
        match sent.as_ref().map(|it| it.event(peer, None)) {
            Some(event) => self.world.write_command(link, DATA, event, (input, sent)),
            None => self.world.write(link, DATA, (input, sent)),
        }
    }

    fn drop_finished_streams(&mut self) {
        let streams = &mut self.run.programs.streams;
        let finished =
            streams.of(self.machine.process).filter(|(_, end)| end.is_finished() && end.waiting.is_none());
        for stream in finished.map(|(stream, _)| stream).collect::<Vec<_>>() {
            streams
                .remove(stream)
                .and_then(|end| end.link)
                .into_iter()
                .for_each(|link| self.world.close(link));
        }
    }

    fn set_timer(&mut self) {
        let (now, true_now) = (self.world.mono(), self.world.true_time());
        let reading = Mono(self.clocks().mono);
        let deadline =
            self.run.programs.next_deadline(self.machine.process).map(|at| Mono(at).since(reading));
        let waits =
            deadline.into_iter().chain(self.machine.client.first_due().map(|(due, _)| due.since(true_now)));
        let Some(at) = waits.min().map(|wait| now + wait.max(SHORTEST_SLEEP)) else { return };
        if self.machine.timer.is_none_or(|timer| at < timer) {
            self.machine.timer = Some(at);
            self.world.timer(at, DEADLINE);
        }
    }
}
