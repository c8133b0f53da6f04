//! Runs one plan from beginning to end.

use crate::buffers::RunBuffers;
use crate::client::{Shared, SimEnv, recover};
use crate::interruption::{INTERRUPTED, Interrupted, Interruption};
use crate::main_loop::{StartClient, World};
use crate::observer::{EventLog, FaultPlaceListing};
use crate::ordinary::StdLibrary;
use crate::panics::HAS_CALLED_OTHER_SIMULATOR;
use crate::panics::message_of;
use crate::result::{RunResult, make_unclear};
use crate::runtime::Runtime;
use crate::server::{ResourceServer, Server};
use crate::system::{ClientContext, RealRun, SimSystem};
use crate::topology::Topology;
use crate::world::{ScheduledStep, WorldState};
use fencepost_check::measure::Measures;
use fencepost_check::property::CallerLimits;
use fencepost_check::{Judge, Properties, Rules};
use fencepost_lock::{Env, Owner, Workload, probe};
use fencepost_model::{
    EndOfRun, FaultKind, Instant, Judgement, LockId, OwnerId, Plan, ProcessEntry, ProcessId, ProcessRole,
    Roster, Site, Span, UnclearReason, UseCase,
};
use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::rc::Rc;
use std::sync::Arc;

#[derive(Clone, Copy, Debug)]
pub struct RunOptions {
    /// The runtime under the simulator.
    pub runtime: Runtime,
    /// Whether to keep the history for people to read, including messages. This does not change the
    /// digest.
    pub record: bool,
    /// Whether to judge the run. Benchmarks may want the bare simulation.
    pub judge: bool,
    /// Whether to take measurements. This changes neither the digest nor a verdict.
    pub measure: bool,
    /// Whether to calculate [`RunResult::fingerprint`] and [`RunResult::smallest_gap`], by which a search for
    /// failures compares runs. Only judged runs have them. This changes neither the digest nor a verdict.
    pub compare: bool,
    /// Whether the final fault-free period begins as soon as all clients have finished. This skips time in
    /// which servers would only talk to each other.
    pub early_tail: bool,
    /// Whether to list the places where a fault could be injected. This changes neither the digest
    /// nor a verdict.
    pub places: FaultPlaceListing,
}

impl Default for RunOptions {
    fn default() -> RunOptions {
        RunOptions {
            runtime: Runtime::best(),
            record: false,
            judge: true,
            measure: false,
            compare: false,
            early_tail: false,
            places: FaultPlaceListing::Off,
        }
    }
}

/// Runs a plan.
///
/// Panics, with the name of the case, if the plan contradicts the system (such as by an unknown
/// name) or if the simulation contradicts itself. Both are bugs of ours. Misbehaviour of the lock's
/// code is reported as a finding.
pub fn run(
    plan: &Plan,
    system: &dyn SimSystem,
    workload: &dyn Workload<SimEnv>,
    options: RunOptions,
) -> RunResult {
    let (rules, plan) =
        (Arc::new(Rules::of_kind(system.kind(), &system.descriptor(), plan)), Arc::new(plan.clone()));
    run_on(&Topology::of(rules, &plan), &mut RunBuffers::default(), &plan, system, workload, options)
}

/// Like [`run`], but reuses buffers and a [`Topology`] across runs. Plans that differ only in their faults
/// can share a topology.
pub fn run_on(
    topology: &Topology,
    buffers: &mut RunBuffers,
    plan: &Arc<Plan>,
    system: &dyn SimSystem,
    workload: &dyn Workload<SimEnv>,
    options: RunOptions,
) -> RunResult {
    debug_assert!(topology.fits(plan), "a run with the participants of another one");
    let run = |buffers: &mut RunBuffers, std_library| match system.start_programs(plan, &topology.roster) {
        Ok(real) => {
            let inputs = RunInputs { topology, plan, system, workload, real: real.as_deref() };
            run_at(&inputs, buffers, options, std_library)
        }
        Err(not_started) => Ok(not_started.into_result(topology, plan)),
    };
    // Skip madsim for code that uses only the simulated environment, because starting it dominates a short
    // run. Recorded runs start it anyway, so that a replay exposes code that is wrongly declared
    // self-contained.
    let avoids_std = (system.is_self_contained() || system.is_shipped()) && workload.is_self_contained();
    let is_bare =
        topology.rules.is_real || avoids_std && !(options.record && options.runtime == Runtime::Madsim);
    let interruption = topology.rules.is_real.then(Interruption::flag);
    let result = catch_unwind(AssertUnwindSafe(|| match is_bare {
        true => run(buffers, None),
        false => StdLibrary::control(plan.key, options.record && !system.is_shipped(), |std_library| {
            run(&mut RunBuffers::default(), Some(std_library))
        }),
    }));
    let error = match result {
        // An interruption ends real programs, which must not look like their own failure.
        Ok(Ok(_)) if interruption.is_some_and(|it| it.is_raised()) => INTERRUPTED.to_owned(),
        Ok(Ok(result)) => return result,
        Ok(Err(Interrupted)) => INTERRUPTED.to_owned(),
        Err(payload) => format!("case {}: {}", plan.case, message_of(&*payload)),
    };
    resume_unwind(Box::new(error))
}

const OTHER_SIMULATOR: &str = "the lock uses the timers, tasks or network of madsim or turmoil, which nothing drives in a \
    run. Use `env.sleep` and `env.spawn`, or in a service on tokio its own timers and `fencepost_io::net`";

/// Everything that a run needs to begin.
pub(crate) struct RunInputs<'a> {
    pub topology: &'a Topology,
    pub plan: &'a Arc<Plan>,
    pub system: &'a dyn SimSystem,
    pub workload: &'a dyn Workload<SimEnv>,
    pub real: Option<&'a dyn RealRun>,
}

fn run_at(
    inputs: &RunInputs<'_>,
    buffers: &mut RunBuffers,
    options: RunOptions,
    std_library: Option<StdLibrary>,
) -> Result<RunResult, Interrupted> {
    let servers = inputs.servers();
    let start_client = |env: &SimEnv, role: ProcessRole| inputs.start_client(env, role, &servers);
    let mut world = inputs.world(buffers, options, &start_client, std_library);
    let shared = world.shared.clone();
    world.begin();
    let end = world.run_unless_interrupted(u64::MAX).map(|end| end.unwrap_or(EndOfRun::Complete));
    if matches!(end, Ok(EndOfRun::Complete)) && !shared.state.borrow().is_abandoned {
        let tail_began = shared.state.borrow().tail_began;
        world.find_calls_that_never_returned(tail_began);
    }
    let tasks = world.close();
    let mut result = conclude(&mut shared.state.borrow_mut(), end?);
    if let Some(programs) = inputs.real {
        programs.complete(&mut result.history);
    }
    if shared.state.borrow().budget.is_cut_short {
        make_unclear(&mut result.judgement, &UnclearReason::TailCutShort);
    }
    let has_waited =
        shared.state.borrow().std_library.as_ref().is_some_and(StdLibrary::has_waited_for_madsim);
    if HAS_CALLED_OTHER_SIMULATOR.take() || has_waited {
        shared.state.borrow_mut().doubt(OTHER_SIMULATOR);
    }
    let not_simulated = shared.state.borrow_mut().doubt.take().map(UnclearReason::NotSimulated);
    if let Some(reason) = not_simulated.or_else(|| inputs.real?.doubt(&result.fault_outcomes)) {
        make_unclear(&mut result.judgement, &reason);
    }
    // Keep the buffers for the next run, unless some code still holds a handle to the simulated world.
    if let Ok(shared) = Rc::try_unwrap(shared) {
        buffers.put(shared.state.into_inner().into_buffers(), tasks);
    }
    Ok(result)
}

/// Schedules everything that is known before the run begins.
fn schedule_beginning(state: &mut WorldState, topology: &Topology) {
    let workload = &state.plan.workload;
    // The final fault-free period must outlast an acquire that starts just before it and waits for its full
    // time-out.
    // A job of several steps can be judged only when it is over, so the period also outlasts the work of that acquire.
    let has_steps = topology.roster.use_case.is_some_and(|it| it.is_transfer() || it == UseCase::ClaimFirst);
    let last_work =
        if has_steps && state.plan.rules.outlasts_last_job { workload.hold.max() } else { Span::ZERO };
    let tail = topology.rules.calm_tail_length().max(workload.patience + last_work + Span::from_secs(1));
    let tail_begins = Instant::START + state.plan.length;
    state.place_faults();
    state.start_all();
    state.queue.push(tail_begins, ScheduledStep::CalmTail);
    state.queue.push(tail_begins + tail, ScheduledStep::End);
}

impl RunInputs<'_> {
    /// The system's servers.
    pub fn servers(&self) -> Rc<[ProcessId]> {
        ids_of(&self.topology.roster, ProcessRole::Server).collect()
    }

    /// Creates the world as it is before the first step.
    pub fn world<'a>(
        &self,
        buffers: &mut RunBuffers,
        options: RunOptions,
        start_client: &'a StartClient<'a>,
        std_library: Option<StdLibrary>,
    ) -> World<'a> {
        let RunInputs { topology, plan, system, .. } = *self;
        let (buffers, tasks) = buffers.take();
        let projection = system.projection(plan, &topology.roster);
        let mut state = WorldState::new(buffers, plan, topology, self.event_log(options), projection);
        (state.std_library, state.has_early_tail) = (std_library, options.early_tail);
        state.faults.operations.are_models = !topology.rules.has_unseen_grants();
        if topology.rules.has_unseen_grants() {
            state.promises = system.stated_promises();
        }
        schedule_beginning(&mut state, topology);
        let servers = servers_of(&state, system, self.real);
        state.note_offers(|kind| {
            let offers =
                |id: &ProcessId| servers[id.index()].as_ref().is_some_and(|server| server.offers(kind));
            ids_of(&topology.roster, ProcessRole::Server).filter(offers).collect()
        });
        let shared = Rc::new(Shared { state: RefCell::new(state), spawned: RefCell::default() });
        World::new(shared, servers, tasks, start_client)
    }

    fn event_log(&self, options: RunOptions) -> EventLog {
        let (roster, rules) = (self.topology.roster.clone(), self.topology.rules.clone());
        let judge = (options.judge || options.measure).then(|| {
            let properties = if options.judge && rules.is_real {
                let stated = self.system.stated_promises();
                let tolerates = |kind: FaultKind| stated.faults.as_ref().is_none_or(|all| kind.is_among(all));
                Properties::for_callers(&CallerLimits::new(&stated.client, tolerates, &rules, self.plan))
            } else if options.judge {
                Properties::built_in_and(self.system.properties())
            } else {
                Vec::new().into()
            };
            let judge = Judge::with(roster, rules, properties);
            Box::new(match options.measure {
                true if self.topology.is_lean => judge.with_lean_measures(),
                true => judge.with_measures(),
                false => judge,
            })
        });
        let mut log = EventLog::new(judge, options.record).comparing(options.compare).listing(options.places);
        log.needs_digest = !self.topology.is_lean;
        match self.topology.outline {
            Some(_) => log.outlining(self.plan.rules),
            None if self.plan.workload.skips_idle => log.following_news(self.plan.rules),
            None => log,
        }
    }

    /// Starts the owners in a client process.
    pub fn start_client(&self, env: &SimEnv, role: ProcessRole, servers: &Rc<[ProcessId]>) {
        let RunInputs { topology, plan, system, workload, real } = *self;
        let deployment = env.shared.state.borrow().deployment_of(env.process);
        let (plan, names) =
            deployment.as_ref().map_or((plan, &topology.names), |it| (&it.plan, &it.lock_names));
        let context = ClientContext { env: env.clone(), plan: plan.clone(), servers: servers.clone() };
        let lock = match real {
            Some(real) => real.lock(context),
            None => system.lock(context),
        };
        let owners = topology.roster.owners.iter().enumerate();
        let of_process = owners.filter(|(_, owner)| owner.process == env.process);
        for (position, (index, _)) in of_process.enumerate() {
            let id = OwnerId(index as u32);
            let owner =
                || Owner::new(env.clone(), id, lock.clone(), names.clone(), topology.workload.clone());
            if role == ProcessRole::Probe {
                env.spawn_task(Some(id), None, Box::pin(probe(owner(), LockId(position as u16))));
            } else {
                let (work, survivor) = (workload.owner(owner()), owner());
                let is_last =
                    plan.clients.last().is_some_and(|it| it.name == topology.roster.process(env.process));
                let arrives = plan.workload.last_arrives.filter(|_| is_last && env.incarnation == 0);
                let arrival = arrives.map(|time| Box::pin(env.sleep(time)));
                let task = async move {
                    if let Some(arrival) = arrival {
                        arrival.await;
                    }
                    work.await;
                    Box::pin(recover(survivor, id)).await;
                };
                env.spawn_task(Some(id), Some((id, env.incarnation)), Box::pin(task));
            }
        }
    }
}

/// Judges a run that is over, and collects its results.
fn conclude(state: &mut WorldState, end: EndOfRun) -> RunResult {
    debug_assert!(
        state.network.connections.iter().all(|(_, it)| !it.is_finished()),
        "a connection has leaked"
    );
    state.note_ignored_deployments();
    let (messages, syncs) = (state.network.delivered, state.machines.syncs_done());
    let before_tail = state.before_tail.unwrap_or((state.network.delivered_data(), syncs));
    let log = std::mem::replace(&mut state.observer.log, EventLog::new(None, false));
    let steady_renewals = log.steady_renewals();
    let (judge, history, digest, events, behaviour) = log.into_parts();
    let (fingerprint, smallest_gap) = behaviour.unwrap_or_default().into_parts();

    let (mut judgement, measures) = match judge {
        Some(judge) => judge.finish_measured(end, state.now),
        None => (Judgement::default(), None),
    };
    judgement.work.jobs = state.jobs;
    judgement.work.late_jobs = state.late_jobs;
    let measures =
        measures.map(|measures| Measures { messages: before_tail.0, syncs: before_tail.1, ..measures });
    RunResult {
        roster: state.roster.clone(),
        digest,
        judgement,
        measures,
        fault_outcomes: state.faults.take_outcomes(),
        end,
        ended_at: state.now,
        messages,
        syncs,
        steps: state.steps,
        steady_renewals,
        events,
        history,
        places: state.faults.take_places(),
        fingerprint,
        smallest_gap,
    }
}

fn ids_of(roster: &Roster, role: ProcessRole) -> impl Iterator<Item = ProcessId> + '_ {
    let of_role = move |(_, process): &(usize, &ProcessEntry)| process.role == role;
    roster.processes.iter().enumerate().filter(of_role).map(|(index, _)| ProcessId(index as u32))
}

fn servers_of(
    state: &WorldState,
    system: &dyn SimSystem,
    real: Option<&dyn RealRun>,
) -> Vec<Option<Box<dyn Server>>> {
    let WorldState { plan, roster, .. } = state;
    let mut next_server = 0;
    let server = |(index, process): (u32, &ProcessEntry)| -> Option<Box<dyn Server>> {
        if let Some(real) = real.filter(|_| process.role != ProcessRole::Resource) {
            return Some(real.program(ProcessId(index)));
        }
        match process.role {
            ProcessRole::Server => {
                next_server += 1;
                state.before_code_of(ProcessId(index));
                Some(system.server(plan, next_server - 1))
            }
            ProcessRole::Resource => {
                let gate = match plan.workload.provider {
                    Some(gate) if *process.name == *Site::Provider.name() => gate,
                    _ => plan.variant.gate,
                };
                Some(Box::new(ResourceServer::new(gate, plan.workload.locks.len())))
            }
            ProcessRole::Client | ProcessRole::Probe => None,
        }
    };
    (0..).zip(&roster.processes).map(server).collect()
}
