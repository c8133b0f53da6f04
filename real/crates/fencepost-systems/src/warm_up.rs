//! The time before a run, in which the servers find each other, and each client starts and has a first lock.
//!
//! Models are ready at once, and scenarios count their times from there. So this happens outside the simulator, on a
//! network without faults. The clocks of the programs then go on from where it ended.

use crate::calm::{Calm, CalmLog, LATENCY, UnderWay};
use crate::conversation::{Conversation, Conversations, Terms};
use crate::descriptor::TTL;
use crate::file::CheckedSystem;
use crate::programs::{Programs, Stop, draw};
use fencepost_machine::MachineInput;
use fencepost_model::{Call, Plan, ProcessId, ProcessRole, ProgramFlaw, Roster, Span};
use fencepost_sim::EPOCH;

/// The longest wait for a grant, and for an answer.
const LIMIT: Span = Span::from_secs(60);
const WAIT_FOR_LOCK: Span = Span::from_secs(2);
const RETRY: Span = Span::from_millis(100);
/// Programs start one after the other, up to this far apart, so that their timers are not in step.
const MAX_START_GAP: Span = Span::from_millis(50);
pub(crate) const LOCK: &str = "warm-up";

/// The longest wait for a leader before a client starts anyway. Some services elect one only for their first
/// client.
const USUAL_ELECTION: Span = Span::from_secs(15);

/// The state in which the simulator takes over.
pub(crate) struct WarmedUp {
    pub length: Span,
    pub leader: Option<ProcessId>,
    /// The servers and the clients, without the probe.
    pub running: Vec<ProcessId>,
    pub log: CalmLog,
    pub under_way: UnderWay,
}

struct WarmUp<'a> {
    calm: Calm<'a>,
    plan: &'a Plan,
    terms: Terms,
}

pub(crate) fn warm_up(
    programs: &mut Programs,
    system: &CheckedSystem,
    plan: &Plan,
    roster: &Roster,
    log: &mut CalmLog,
) -> Result<(WarmedUp, Conversations), Stop> {
    let with_role = |role| {
        let all = (0..).map(ProcessId).zip(&roster.processes);
        Vec::from_iter(all.filter(|(_, it)| it.role == role).map(|(process, _)| process))
    };
    let (servers, clients, probe) =
        (programs.servers(), with_role(ProcessRole::Client), with_role(ProcessRole::Probe)[0]);
    let offsets = roster.processes.iter().map(|it| roster.machines[it.machine.index()].wall_offset);
    let calm = Calm::new(programs, log, offsets.map(|offset| EPOCH.saturating_add(offset)).collect());
    let mut warm = WarmUp { calm, plan, terms: Terms::of(system, plan.variant.settings.span(TTL)) };

    servers.iter().try_for_each(|server| warm.start(*server))?;
    let is_elected = |it: &Calm<'_>| it.leader.is_some() || system.file.leader.is_none();
    warm.calm.run_for(USUAL_ELECTION, is_elected)?;
    warm.calm.run_for(system.settle, |_| false)?;
    // The start of a client is most of a short run. Older files may expect the probe to come first.
    let (first, others) = match clients.split_first() {
        Some((first, others)) if system.file.is_strict && plan.rules.client_warms_up => (*first, others),
        _ => (probe, &clients[..]),
    };
    warm.start_client(first)?;
    warm.take_and_release(first)?;
    if !warm.calm.run_for(USUAL_ELECTION, is_elected)? {
        let text = system.file.leader.as_ref().map_or("", |text| text.get_ref());
        return Err(warm.calm.programs.stuck(
            first,
            ProgramFlaw::Hangs,
            &format!("a lock was granted, but no server printed `{text}`"),
        ));
    }
    if first == probe {
        warm.calm.end(probe)?;
    }
    others.iter().try_for_each(|client| warm.start_client(*client))?;
    others.iter().try_for_each(|client| warm.take_and_release(*client))?;
    warm.calm.run_for(LATENCY + LATENCY, |_| false)?;

    let Calm { programs, log, running, now, leader, under_way, conversations, .. } = warm.calm;
    programs.forget_banners();
    running.iter().for_each(|process| programs.write_back(*process));
    Ok((
        WarmedUp { length: Span(now.0), leader, running, log: std::mem::take(log), under_way },
        conversations,
    ))
}

impl WarmUp<'_> {
    fn start(&mut self, process: ProcessId) -> Result<(), Stop> {
        let gap = draw(self.plan, self.calm.programs.name(process), MAX_START_GAP);
        self.calm.run_for(gap, |_| false)?;
        self.calm.start(process)
    }

    fn start_client(&mut self, client: ProcessId) -> Result<(), Stop> {
        self.calm.conversations.insert(client, Conversation::new(self.terms.clone()));
        self.start(client)
    }

    fn take_and_release(&mut self, client: ProcessId) -> Result<(), Stop> {
        let end = self.calm.now + LIMIT;
        loop {
            self.ask(client, Call::Acquire)?;
            let conversation = &self.calm.conversations[&client];
            if conversation.holds(LOCK) {
                return self.ask(client, Call::Release);
            }
            if self.calm.now >= end {
                let error = conversation.last_error.as_ref().map(|error| format!(", but `{error}`"));
                let what = format!("the client got no lock in {LIMIT}{}", error.unwrap_or_default());
                return Err(self.calm.programs.stuck(client, ProgramFlaw::KeepsFailing, &what));
            }
            self.calm.run_for(RETRY, |_| false)?;
        }
    }

    fn ask(&mut self, client: ProcessId, call: Call) -> Result<(), Stop> {
        let calm = &mut self.calm;
        let conversation = calm.conversations.get_mut(&client).expect("the client has been started");
        conversation.ask((1, LOCK.into()), call, calm.now + WAIT_FOR_LOCK);
        let (id, line, _) = conversation.next_line(calm.now).expect("every earlier request is answered");
        calm.note(client, &format!("→ {line}"));
        calm.step(client, MachineInput::Line(line))?;
        if calm.run_for(LIMIT, |it| !it.conversations[&client].is_open(id))? {
            return Ok(());
        }
        let what = format!("the client did not answer for {LIMIT}; it has to flush each line that it prints");
        Err(calm.programs.stuck(client, ProgramFlaw::Hangs, &what))
    }
}
