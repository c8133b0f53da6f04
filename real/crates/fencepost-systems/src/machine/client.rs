//! Hands a client its requests, and reports one that is stuck or sends too much.

use super::Turn;
use crate::programs::Stop;
use crate::protocol;
use crate::traffic::{MAX_CONNECTIONS, Traffic};
use crate::warm_up;
use fencepost_machine::{MachineInput, StreamId};
use fencepost_model::{Instant, ProgramFlaw};
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct ClientState {
    /// The open requests by their ids, each after the time at which the client counts as hung.
    answers_due: BTreeMap<u64, (Instant, String)>,
    /// The start of the client's unbroken series of errors.
    errors_since: Option<Instant>,
    traffic: Traffic,
    /// The time at which each open acquire was cancelled, by its id.
    cancelled: BTreeMap<u64, Instant>,
    reported: Vec<ProgramFlaw>,
}

impl ClientState {
    pub fn warmed_up() -> ClientState {
        let mut state = ClientState::default();
        state.traffic.note_use([warm_up::LOCK.into()].iter(), Instant::START);
        state
    }

    pub fn first_due(&self) -> Option<&(Instant, String)> {
        self.answers_due.values().min()
    }
}

impl Turn<'_, '_> {
    /// Hands a client its next requests, and fails if it is stuck although all faults are over.
    pub(super) fn converse(&mut self) -> Result<(), Stop> {
        let (process, now) = (self.machine.process, self.world.true_time());
        if !self.run.is_client(process) {
            return Ok(());
        }
        let (calm_from, patience) = (self.run.calm_from, self.run.patience);
        self.pass_on_cancels()?;
        while let Some((id, line, wait)) = self.run.conversation(process).next_line(self.world.mono()) {
            self.machine.client.answers_due.insert(id, (calm_from.max(now) + wait + patience, line.clone()));
            self.tell(line)?;
        }
        // A client that ignores its time-out is not hung while somebody else holds its lock.
        if self.run.waits_for_a_holder(process) {
            self.machine
                .client
                .answers_due
                .values_mut()
                .filter(|(due, _)| *due <= now)
                .for_each(|(due, _)| *due = now + patience);
        }
        let (conversation, client) = (self.run.conversation(process), &mut self.machine.client);
        let has_answered = client.answers_due.keys().any(|id| !conversation.is_open(*id));
        client.answers_due.retain(|id, _| conversation.is_open(*id));
        client.cancelled.retain(|id, _| conversation.is_open(*id));
        client.errors_since =
            conversation.last_error.as_ref().and(client.errors_since.or(Some(now.max(calm_from))));
        let (flaw, what) = match (&conversation.last_error, client.errors_since, client.first_due()) {
            (_, _, Some((due, line))) if now >= *due => {
                (ProgramFlaw::Hangs, format!("has not answered `{line}`"))
            }
            (Some(error), Some(since), _) if has_answered && now >= since + patience => {
                (ProgramFlaw::KeepsFailing, format!("still answers `{error}`"))
            }
            _ => return Ok(()),
        };
        let name = self.run.programs.name(process);
        Err(self.run.programs.stuck(
            process,
            flaw,
            &format!("{patience} after all faults, the client on {name} {what}"),
        ))
    }

    /// Hands over the new cancellations, and reports an earlier one that the client has ignored.
    fn pass_on_cancels(&mut self) -> Result<(), Stop> {
        let (process, now) = (self.machine.process, self.world.true_time());
        let oldest = self.machine.client.cancelled.values().min().map(|at| now.since(*at));
        if let Some(age) = oldest.filter(|age| *age > self.run.cancel_time && self.is_undisturbed()) {
            self.report_once(
                ProgramFlaw::IgnoresCancel,
                &format!("went on with an acquire for {} after it was cancelled", age.in_seconds()),
            );
        }
        while let Some(id) = self.run.conversation(process).cancels.pop_front() {
            self.machine.client.cancelled.insert(id, now);
            self.tell(protocol::cancel(id))?;
        }
        Ok(())
    }

    fn tell(&mut self, line: String) -> Result<(), Stop> {
        self.machine.client.traffic.restart_window(self.world.true_time());
        self.world.report_printed(self.machine.process, &format!("→ {line}"));
        self.run.note_contest(self.machine.process);
        self.step(MachineInput::Line(line))
    }

    fn is_undisturbed(&self) -> bool {
        !self.run.plans_faults || !self.world.has_had_fault()
    }

    /// Reports a flaw after which the run can go on.
    fn report_once(&mut self, flaw: ProgramFlaw, what: &str) {
        if !self.machine.client.reported.contains(&flaw) {
            self.machine.client.reported.push(flaw);
            self.world.report_failure(self.run.programs.named_failure(self.machine.process, flaw, what));
        }
    }

    /// Takes a line of a client's standard output.
    pub(super) fn hear(&mut self, line: &str) -> Result<(), Stop> {
        let process = self.machine.process;
        self.world.report_printed(process, &format!("← {}", self.run.programs.commands.hide_passwords(line)));
        self.machine.client.traffic.note_use(self.run.conversation(process).in_use(), self.world.true_time());
        let heard = self.run.conversation(process).hear(line, self.world.mono());
        heard.map_err(|why| self.run.programs.nonsense(process, line, &why))?;
        self.run.note_contest(process);
        if let Some(lock) =
            self.run.conversation(process).losses.stray.take().filter(|_| self.is_undisturbed())
        {
            let what = format!("said that `{lock}` was lost, although its owner had released it in time");
            self.report_once(ProgramFlaw::InventsLoss, &what);
        }
        self.count_line()
    }

    pub(super) fn count_line(&mut self) -> Result<(), Stop> {
        let (process, flood) =
            (self.machine.process, self.machine.client.traffic.count_line(self.world.true_time()));
        let flood = flood.filter(|_| self.run.is_client(process));
        flood.map_or(Ok(()), |what| Err(self.run.programs.failed(process, ProgramFlaw::FloodsOutput, &what)))
    }

    /// Fails for a flood, which would keep the run from ending. After a leak, the run goes on.
    pub(super) fn check_traffic(&mut self, stream: StreamId, input: &MachineInput) -> Result<(), Stop> {
        let (process, now, client) = (self.machine.process, self.world.true_time(), &mut self.machine.client);
        let server = self.run.programs.streams.get(stream).map(|end| end.peer);
        let Some(server) = server.filter(|_| self.run.is_client(process)) else { return Ok(()) };
        client.traffic.note_use(self.run.conversation(process).in_use(), now);
        let (flaw, leak) = match input {
            MachineInput::Connect { .. } => {
                let open = self.run.programs.streams.open_between(process, server);
                (
                    ProgramFlaw::LeaksConnections,
                    (open > MAX_CONNECTIONS).then(|| format!("had {open} open connections to one server")),
                )
            }
            // After a fault, a library may clean up for any time.
            MachineInput::Data { bytes, .. } => (
                ProgramFlaw::KeepsSending,
                client.traffic.stale_request(bytes, self.run.lease, now).filter(|_| self.is_undisturbed()),
            ),
            _ => return Ok(()),
        };
        if let Some(what) = leak {
            self.report_once(flaw, &what);
        }
        let flood = self.machine.client.traffic.count_message(server, self.run.owners, now);
        flood.map_or(Ok(()), |what| Err(self.run.programs.failed(process, ProgramFlaw::Floods, &what)))
    }
}
