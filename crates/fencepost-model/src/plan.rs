//! Plans. A plan describes one concrete run, with every drawn value and every fault written out.
//! Plans are data: they are printed, stored, edited and run again.

use crate::{
    Cause, Commit, Distribution, DrawKey, Fault, Gate, PlannedFault, Settings, SimulationRules, Span, Target,
    TcpSchedule, UseCase,
};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The version of the serialised form of [`Plan`]. [`SimulationRules`] says how older plans run.
pub const PLAN_FORMAT: u32 = 8;

impl SimulationRules {
    pub const CURRENT: SimulationRules = SimulationRules::of_format(PLAN_FORMAT);
}

/// The name of a run: `scenario/variant@seed`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct CaseId {
    /// The scenario's file name without its extension.
    pub scenario: String,
    pub variant: String,
    pub seed: u64,
}

impl fmt::Display for CaseId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}@{}", self.scenario, self.variant, self.seed)
    }
}

/// Everything that determines one run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Plan {
    #[serde(rename = "format")]
    pub rules: SimulationRules,
    /// The value of [`GENERATOR`](crate::GENERATOR) when the plan was made.
    pub generator: u32,
    pub case: CaseId,
    /// The random seed from which all random values of the run are derived.
    pub key: DrawKey,
    pub variant: VariantPlan,
    /// Servers come first, then clients, the resource and the provider.
    pub machines: Vec<MachinePlan>,
    pub clients: Vec<ClientPlan>,
    pub network: NetworkPlan,
    pub disk: DiskPlan,
    pub workload: WorkloadPlan,
    /// The faults to inject, in the order of the scenario file.
    pub faults: Vec<PlannedFault>,
    /// The length of the run's main phase, in which owners start new work and faults may fire. A fault-free
    /// period follows it.
    pub length: Span,
    /// The time limit for the `progress` property. Used only if the lock's data sheet states no limit.
    pub progress_bound: Span,
    pub budget: Budget,
    /// Fixed values that replace individual random draws. Each pair holds the id of a draw and its value.
    pub overrides: Vec<(Cause, u64)>,
    /// The properties that the lock has to keep in this run, even if its data sheet does not claim them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub promised: Vec<String>,
}

/// The lock under test, with its configuration.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct VariantPlan {
    /// The lock's name in the catalogue.
    pub lock: String,
    /// All settings, including defaults.
    pub settings: Settings,
    /// The names of the defects that are switched on.
    pub defects: Vec<String>,
    pub gate: Gate,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct MachinePlan {
    /// The machine's name, such as `redis`, `c1` or `resource`.
    pub name: String,
    /// The machine's role, such as `store`, `client` or `resource`.
    pub role: String,
    /// The offset of the machine's wall clock from true time, in nanoseconds.
    pub wall_offset: i64,
    /// The drift of the machine's clocks in parts per million; positive if they run fast.
    pub ppm: i32,
}

/// A client process. It runs on the machine of the same name.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ClientPlan {
    /// The client's name, such as `c1`.
    pub name: String,
    /// The names of the client's owners, such as `c1.1`.
    pub owners: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct DiskPlan {
    /// The time of a sync, unless `machines` has another.
    pub sync: Distribution,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub machines: Vec<MachineDisk>,
}

/// The disk of one machine, with a speed of its own.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct MachineDisk {
    pub name: String,
    pub sync: Span,
    /// The time from which it has that speed; `None` if it has it from the start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Span>,
}

impl DiskPlan {
    /// The longest time that a sync takes without a fault.
    pub fn longest_sync(&self) -> Span {
        self.machines.iter().map(|disk| disk.sync).fold(self.sync.max(), Span::max)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct NetworkPlan {
    /// The one-way latency of a message, unless `links` has another.
    pub latency: Distribution,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<Link>,
    /// The time until a stream first retransmits a message. Further attempts come after 2, 4, 8 … times as long.
    pub retransmit: Span,
    /// The time after which a stream stops retransmitting and its connection breaks.
    pub give_up: Span,
}

/// The way from one machine to another, with a latency of its own. The way back is another link.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Link {
    pub from: String,
    pub to: String,
    pub latency: Span,
    /// The time from which it has that latency; `None` if it has it from the start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Span>,
}

impl NetworkPlan {
    /// The longest time that a message takes without a fault.
    pub fn longest_latency(&self) -> Span {
        self.links.iter().map(|link| link.latency).fold(self.latency.max(), Span::max)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct WorkloadPlan {
    /// The workload's name in the catalogue.
    pub name: String,
    pub locks: Vec<String>,
    /// The time that an owner works under a lock.
    pub hold: Distribution,
    /// An owner's idle time between a release and its next acquire.
    pub think: Distribution,
    /// The number of times that each owner tries to take the lock; `None` for as often as the run allows.
    pub per_owner: Option<u32>,
    /// The longest time that an acquire may wait.
    pub patience: Span,
    /// The time after which the outcome of an operation at the resource counts as unknown.
    pub resource_timeout: Span,
    /// Whether that time begins before the operation is sent, so that a pause can use it up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_early_timer: bool,
    /// Whether an owner checks its deadline before each operation.
    pub obeys_deadline: bool,
    #[serde(default, skip_serializing_if = "Commit::is_at_once")]
    pub commit: Commit,
    /// The check made by the external provider that owners call before they write; `None` if there
    /// is no provider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider: Option<Gate>,
    /// The number of locks that an owner holds together for each piece of work.
    pub takes: usize,
    /// Whether an owner that needs several locks takes them in the order of `locks` instead of a random
    /// order.
    #[serde(default)]
    pub ordered: bool,
    /// The share of work that only reads, under the shared mode of the lock, in millionths.
    #[serde(default)]
    pub readers: u32,
    /// The share of work during which an owner asks for the lock's status, in millionths.
    pub ask_status: u32,
    /// Whether messages to and from the resource are datagrams instead of streams.
    pub datagrams: bool,
    /// The interval at which a holder extends its lease, if the lock can do that; `None` for never.
    pub extend_every: Option<Span>,
    /// Whether polls and heartbeats become rare while nothing else happens.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skips_idle: bool,
    /// The time before which the last client does not ask for a lock; `None` if it begins with the others.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_arrives: Option<Span>,
    /// The time before which no work ends, so that the other clients wait as if behind a long queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_work_ends: Option<Span>,
}

/// The defaults of `[workload]` in scenario files. The workload's name is left empty.
impl Default for WorkloadPlan {
    fn default() -> WorkloadPlan {
        let millis = Span::from_millis;
        WorkloadPlan {
            name: String::new(),
            locks: vec!["orders".to_owned()],
            hold: Distribution::uniform(millis(10), millis(100)),
            think: Distribution::uniform(millis(0), millis(200)),
            per_owner: None,
            patience: Span::from_secs(5),
            resource_timeout: Span::from_secs(1),
            has_early_timer: false,
            obeys_deadline: true,
            commit: Commit::AtOnce,
            provider: None,
            takes: 1,
            ordered: false,
            readers: 0,
            ask_status: 0,
            datagrams: false,
            extend_every: None,
            skips_idle: false,
            last_arrives: None,
            first_work_ends: None,
        }
    }
}

impl WorkloadPlan {
    /// The application that the workload models; `None` for a generic workload.
    pub fn use_case(&self) -> Option<UseCase> {
        UseCase::of(&self.name)
    }

    /// Whether owners ask when their clocks say that a job is due.
    pub fn is_scheduled(&self) -> bool {
        self.use_case().is_some_and(UseCase::is_scheduled)
    }

    /// Whether some owners hold the lock only to read.
    pub fn has_readers(&self) -> bool {
        self.readers > 0 || self.use_case() == Some(UseCase::Downgrade)
    }

    /// The time between two jobs of a scheduler. Job 0 is due after the first period.
    pub fn period(&self) -> Span {
        self.think.max().max(Span::from_millis(1))
    }
}

/// Limits on the size of a run. They count steps and bytes, not wall time, so that a run is cut off
/// at the same step on every machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Budget {
    /// The maximum number of simulation steps.
    pub steps: u64,
    /// The maximum total size of all messages in flight.
    pub bytes: u64,
}

impl Default for Budget {
    fn default() -> Budget {
        Budget { steps: 20_000_000, bytes: 256 << 20 }
    }
}

impl Plan {
    /// Whether a target has nothing but clients and their owners.
    #[doc(hidden)]
    pub fn are_clients(&self, target: &Target) -> bool {
        target.members().iter().all(|member| match member {
            Target::Named(name) => self.clients.iter().any(|it| it.name == *name || it.owners.contains(name)),
            other => matches!(other, Target::Holder | Target::Clients),
        })
    }

    #[doc(hidden)]
    pub const fn tcp_schedule(&self) -> TcpSchedule {
        TcpSchedule { first: self.network.retransmit, is_like_linux: self.rules.linux_tcp }
    }

    /// The times from the first sending of a message to each of its retransmissions. The sequence has no end: it
    /// goes on past `give-up`.
    #[doc(hidden)]
    pub fn retransmissions(&self) -> impl Iterator<Item = Span> + use<> {
        self.tcp_schedule().retransmissions()
    }

    /// Whether this server waits outside its cluster at first, because a fault adds it before any removes it.
    #[doc(hidden)]
    pub fn is_spare(&self, server: usize) -> bool {
        let names = |who: &Target| who.members().iter().any(|it| it.word() == self.machines[server].name);
        let is_added = |fault: &PlannedFault| match &fault.what {
            Fault::AddMember { who } if names(who) => Some(true),
            Fault::RemoveMember { who } | Fault::ReplaceMember { who } if names(who) => Some(false),
            _ => None,
        };
        self.faults.iter().find_map(is_added) == Some(true)
    }

    /// The indices of the servers that keep the lock's data: those with the role of the first, and replicas.
    pub fn data_servers(&self) -> impl Iterator<Item = usize> + Clone {
        let keeps_data = |role: &str| {
            !matches!(role, "client" | "resource") && (role == self.machines[0].role || role == "replica")
        };
        (0..self.machines.len()).filter(move |index| keeps_data(&self.machines[*index].role))
    }
}
