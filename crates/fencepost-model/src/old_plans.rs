//! Converts the plans of older formats. A stored run replays only under the rules with which it was found, so
//! reading a plan turns its format number into those rules.

use serde::{Deserialize, Serialize};

/// The rules of the simulation that differ between plans. All of them hold in a new plan.
///
/// In a file they are the plan's key `format`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "u32", into = "u32")]
pub struct SimulationRules {
    format: u32,
    /// Clients whose calls failed ask for the lock again, in a whole calm period after the last fault.
    pub clients_recover: bool,
    /// File calls take time, a power cut may undo any unsynced change, and TCP splits and joins messages.
    pub harsh_io: bool,
    /// An election fires the faults that wait for the event `failover`.
    pub election_is_failover: bool,
    /// A real system is warmed up by its first client, and not by the probe.
    pub client_warms_up: bool,
    /// TCP retransmits as Linux does: on its schedule, with one timer for each direction of a connection, and
    /// only for a while after the socket was closed.
    pub linux_tcp: bool,
    /// The models of Consul, the log and the quorum lock have the timers and back-offs of their originals.
    pub exact_timers: bool,
    /// Idle periods also skip the ticks that can change nothing, and grow with the lease.
    pub skips_futile_ticks: bool,
    /// A run whose jobs have several steps outlasts its last job.
    pub outlasts_last_job: bool,
    /// An idle period lasts from one renewal of a holder's lock to the next.
    pub sleeps_between_renewals: bool,
    /// Sentinels wait out each idle period of a run whose faults strike only clients.
    pub spared_sentinels_rest: bool,
    /// The syncs of a killed process never finish, and a server may sync before it starts again.
    pub kill_drops_syncs: bool,
}

impl SimulationRules {
    pub const fn of_format(format: u32) -> SimulationRules {
        SimulationRules {
            format,
            clients_recover: format >= 2,
            harsh_io: format >= 3,
            election_is_failover: format >= 3,
            client_warms_up: format >= 3,
            linux_tcp: format >= 4,
            exact_timers: format >= 4,
            skips_futile_ticks: format >= 5,
            outlasts_last_job: format >= 6,
            sleeps_between_renewals: format >= 7,
            spared_sentinels_rest: format >= 8,
            kill_drops_syncs: format >= 8,
        }
    }

    /// The number under which these rules are stored.
    pub const fn format(self) -> u32 {
        self.format
    }
}

impl From<u32> for SimulationRules {
    fn from(format: u32) -> SimulationRules {
        SimulationRules::of_format(format)
    }
}

impl From<SimulationRules> for u32 {
    fn from(rules: SimulationRules) -> u32 {
        rules.format
    }
}

/// The key `effect` of a fault on one message. Up to format 5 it is called `upset`, or has both names.
pub(crate) mod effect {
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    #[derive(Serialize, Deserialize)]
    struct Keys<T> {
        effect: Option<T>,
        #[serde(skip_serializing)]
        upset: Option<T>,
    }

    pub fn serialize<T: Serialize, S: Serializer>(effect: &T, to: S) -> Result<S::Ok, S::Error> {
        Keys { effect: Some(effect), upset: None }.serialize(to)
    }

    pub fn deserialize<'de, T: Deserialize<'de>, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
        let keys = Keys::deserialize(from)?;
        keys.effect.or(keys.upset).ok_or_else(|| Error::missing_field("effect"))
    }
}
