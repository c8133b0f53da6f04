//! The state that the machines of a run share, and the reasons why a run cannot vouch for anything.

use crate::calm::CalmLog;
use crate::contest::Contest;
use crate::conversation::{Conversation, Conversations, Terms};
use crate::descriptor::{KEEPS_DATA, TTL};
use crate::file::CheckedSystem;
use crate::lock::ClientLock;
use crate::machine::Machine;
use crate::prepare::PreparedFolders;
use crate::programs::{Programs, Purpose, Stop};
use crate::protocol::OwnerAndLock;
use crate::warm_up::{WarmedUp, warm_up};
use fencepost_lock::{AnyLock, ErasedLock};
use fencepost_model::{
    ClientProfile, Fault, Instant, Offer, Placement, Plan, PlannedFault, ProcessId, Roster, Span,
    TriggerEvent, UnclearReason,
};
use fencepost_sim::{ClientContext, FaultOutcome, NotStarted, RealRun, Server, ServerContext};
use std::cell::RefCell;
use std::rc::Rc;

/// The messages that may follow each other while a library finishes an attempt and cleans up.
const MESSAGES_TO_CANCEL: u64 = 20;

pub(crate) type SharedRun = Rc<RefCell<Run>>;

pub(crate) struct Run {
    pub programs: Programs,
    pub warmed_up: WarmedUp,
    conversations: Conversations,
    contest: Contest,
    pub client: ClientProfile,
    pub lease: Span,
    /// The most owners in one client.
    pub owners: u32,
    pub keeps_data: bool,
    pub has_harsh_io: bool,
    /// When all faults end.
    pub calm_from: Instant,
    /// How long a client may be stuck after that.
    pub patience: Span,
    /// The time within which a cancelled acquire has to end.
    pub cancel_time: Span,
    /// Whether the plan has a fault beyond ordinary use.
    pub plans_faults: bool,
    /// Whether a program has failed, so that the run ends at this instant.
    pub has_stopped: bool,
    /// Whether the workload wanted to extend a lock that has a deadline.
    pub needs_renewal: bool,
    /// Whether any client has said `renewed`.
    pub has_renewed: bool,
    doubt: Option<UnclearReason>,
}

impl Run {
    /// Starts the servers and the clients, and waits until each client has had a lock.
    pub fn start(
        system: &CheckedSystem,
        prepared: &PreparedFolders,
        plan: &Plan,
        roster: &Roster,
    ) -> Result<Box<dyn RealRun>, NotStarted> {
        let mut log = CalmLog::new();
        let run = match plan.clients.iter().any(|client| client.owners.len() > 1)
            && !system.client.offers(Offer::Owners)
        {
            true => Err(UnclearReason::NotPossible(
                "several owners in one client, unless its file offers `owners`".to_owned(),
            )),
            false => Run::warmed_up(system, prepared, plan, roster, &mut log).map_err(Stop::before_the_run),
        };
        Ok(Box::new(Started {
            run: Rc::new(RefCell::new(run.map_err(|reason| NotStarted::new(reason, log.into()))?)),
            faults: plan.faults.clone(),
            terms: Terms::of(system, plan.variant.settings.span(TTL)),
        }))
    }

    fn warmed_up(
        system: &CheckedSystem,
        prepared: &PreparedFolders,
        plan: &Plan,
        roster: &Roster,
        log: &mut CalmLog,
    ) -> Result<Run, Stop> {
        let folders = prepared.get(system, plan, roster)?;
        let start = |keeps_user_and_tmp: bool, log: &mut CalmLog| {
            let mut programs = Programs::new(system, plan, roster, Purpose::Run(&folders))?;
            if keeps_user_and_tmp {
                programs.keep_user_and_tmp();
            }
            warm_up(&mut programs, system, plan, roster, log).map(|warm| (programs, warm))
        };
        // A system may need root, as for `su`, or files in the real `/tmp` that its commands do not name.
        let (programs, (warmed_up, conversations)) =
            start(false, log).or_else(|stop| start(true, &mut CalmLog::new()).map_err(|_| stop))?;
        let settings = &plan.variant.settings;
        Ok(Run {
            warmed_up,
            programs,
            conversations,
            contest: Contest::default(),
            client: system.client.clone(),
            lease: settings.span(TTL),
            owners: plan.clients.iter().map(|it| it.owners.len() as u32).fold(1, u32::max),
            keeps_data: settings.flag(KEEPS_DATA),
            has_harsh_io: plan.rules.harsh_io,
            calm_from: Instant::START + plan.length,
            patience: plan.progress_bound + settings.span(TTL),
            cancel_time: system.client.hand_over(settings.span(TTL), plan.data_servers().count())
                + plan.network.latency.max().saturating_mul(MESSAGES_TO_CANCEL),
            plans_faults: plan.faults.iter().any(|it| !it.what.is_ordinary_use()),
            has_stopped: false,
            needs_renewal: false,
            has_renewed: false,
            doubt: None,
        })
    }

    pub fn is_client(&self, process: ProcessId) -> bool {
        self.conversations.contains_key(&process)
    }

    pub fn conversation(&mut self, client: ProcessId) -> &mut Conversation {
        self.conversations.get_mut(&client).expect("a client's lock is made before it starts")
    }

    /// Does nothing for a client that has died.
    pub fn cancel(&mut self, client: ProcessId, of: OwnerAndLock) {
        if let Some(conversation) = self.conversations.get_mut(&client) {
            conversation.cancel(of);
        }
    }

    pub fn waits_for_a_holder(&self, client: ProcessId) -> bool {
        self.conversations[&client].wanted().any(|lock| self.conversations.values().any(|it| it.holds(lock)))
    }

    pub fn forget_conversation(&mut self, dead: ProcessId) {
        self.conversations.remove(&dead);
    }

    /// Call this after each line to or from a client.
    pub fn note_contest(&mut self, client: ProcessId) {
        self.contest.note(client, &self.conversations);
    }

    pub fn cannot_give(&mut self, what: &str) {
        self.doubt.get_or_insert(UnclearReason::NotPossible(what.to_owned()));
    }

    /// Ends the run, and keeps the reason.
    pub fn stop(&mut self, world: &mut ServerContext<'_>, stop: Stop) {
        let (Stop::Failed(failure) | Stop::Unobserved(failure)) = &stop;
        (self.has_stopped, self.doubt) = (true, Some(UnclearReason::ProgramFailed(failure.clone())));
        world.abandon_run(if let Stop::Failed(failure) = stop { Some(failure) } else { None });
    }
}

struct Started {
    run: SharedRun,
    faults: Vec<PlannedFault>,
    terms: Terms,
}

impl RealRun for Started {
    fn program(&self, process: ProcessId) -> Box<dyn Server> {
        Box::new(Machine::new(self.run.clone(), process))
    }

    fn lock(&self, ClientContext { env, plan, .. }: ClientContext) -> Rc<dyn AnyLock> {
        self.run
            .borrow_mut()
            .conversations
            .entry(env.process())
            .or_insert_with(|| Conversation::new(self.terms.clone()));
        ErasedLock::boxed(ClientLock {
            env,
            run: self.run.clone(),
            obeys_deadline: plan.workload.obeys_deadline,
        })
    }

    fn doubt(&self, outcomes: &[FaultOutcome]) -> Option<UnclearReason> {
        let mut faults = self.faults.iter().zip(outcomes);
        let run = self.run.borrow();
        let left_out = faults.find_map(|(fault, outcome)| impossible(fault, outcome, &run.client));
        let lacks_renewal = run.needs_renewal && !run.has_renewed;
        let unrenewed = lacks_renewal.then(|| {
            "a workload that extends its locks, unless a client says `renewed` or offers `extend`".to_owned()
        });
        run.doubt.clone().or(left_out.or(unrenewed).map(UnclearReason::NotPossible)).or(run.contest.doubt())
    }
}

/// Describes a fault that needs a view into the programs, or into single packets of TCP.
fn impossible(fault: &PlannedFault, outcome: &FaultOutcome, client: &ClientProfile) -> Option<String> {
    use TriggerEvent::{AcquireSent, Expired, Granted};
    let (word, is_missed) = (fault.what.word(), *outcome == FaultOutcome::NotFired);
    match (&fault.what, &fault.place) {
        (Fault::Evict { .. } | Fault::Loss { .. } | Fault::Duplicate { .. } | Fault::Reorder { .. }, _) => {
            Some(format!("the fault `{word}`"))
        }
        (Fault::Cancel { .. }, _) if !client.offers(Offer::Cancel) => {
            Some("the fault `cancel`, unless its file offers that".to_owned())
        }
        (Fault::Hang { background: true, .. }, _) => Some("a `hang` of its background tasks".to_owned()),
        (_, Placement::On(trigger))
            if matches!(trigger.event, Granted | Expired | AcquireSent)
                || TriggerEvent::OF_SERVERS.contains(&trigger.event) =>
        {
            Some(format!("a fault on `{}`, because that is not observed", trigger.event.word()))
        }
        (_, Placement::WithMessage | Placement::AtPoint(_)) if is_missed => {
            Some(format!("this `{word}` fault, because its message or point was not observed"))
        }
        _ => None,
    }
}
