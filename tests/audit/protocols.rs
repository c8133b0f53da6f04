//! The exact margins for two holders, derived from the messages of each protocol. Nothing here runs the simulator.
//!
//! A message takes between a twentieth of the latency and all of it. In the worst run, the lease begins as early as it can,
//! the holder's messages are slow from then on, and all of its rival's are fast. All times are seconds.

use proptest::prelude::*;
use proptest::sample::select;

/// The longest sync of a server's disk.
const SLOW_SYNC: f64 = 0.020;
/// The time for which Redlock waits for one server.
const NODE_TIMEOUT: f64 = 0.050;
/// The longest pause between two attempts of the quorum lock that were not outbid.
const CONTENDERS_PAUSE: f64 = 0.060;
/// The share of a lease that the locks allow for the drift of clocks.
const DRIFT_ALLOWANCE: f64 = 0.001;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Protocol {
    Redis,
    Redlock,
    Quorum,
    Raft,
}

/// The options of `compare` for one lock.
#[derive(Clone, Copy, Debug)]
pub struct Design {
    pub protocol: Protocol,
    pub lease: f64,
    pub work: f64,
    pub renew: Option<f64>,
    pub servers: Option<u64>,
    pub latency: f64,
}

prop_compose! {
    /// Half of the jobs without renewal nearly use up their lease, because there a cell changes from `safe` to a margin.
    pub fn designs()(
        protocol in select(vec![Protocol::Redis, Protocol::Redlock, Protocol::Quorum, Protocol::Raft]),
        lease in select(vec![1.0, 2.0, 3.0, 5.0, 10.0, 15.0, 30.0, 60.0]),
        share in prop_oneof![0.02..0.75, 0.75..1.0],
        renewal in proptest::option::weighted(0.5, (select(vec![2.0, 3.0, 4.0]), 0.05..3.0)),
        servers in select(vec![3, 3, 5]),
        latency in select(vec![0.002, 0.005, 0.01, 0.02, 0.02, 0.05, 0.1]),
    ) -> Design {
        let whole_millis = |time: f64| (time * 1e3).round() / 1e3;
        let leases_of_work = renewal.map_or(share, |(_, leases)| leases);
        Design {
            protocol,
            lease,
            work: whole_millis(lease * leases_of_work),
            renew: renewal.map(|(per_lease, _)| whole_millis(lease / per_lease)),
            servers: (protocol != Protocol::Redis).then_some(servers),
            // Nobody takes a lease that lasts only a few round trips.
            latency: f64::min(latency, lease / 20.0),
        }
    }
}

impl Design {
    /// The error of the times below. They leave out fast syncs, and the rounding of leases to milliseconds.
    pub fn precision(&self) -> f64 {
        0.002 + self.fast()
    }

    /// Whether the servers keep the lock in memory, and end its lease by their wall clocks.
    pub fn is_on_redis(&self) -> bool {
        matches!(self.protocol, Protocol::Redis | Protocol::Redlock)
    }

    /// Whether a round trip can outlast Redlock's time-out, as `compare` warns. Acquires can then fail for a whole run.
    pub fn can_time_out(&self) -> bool {
        self.protocol == Protocol::Redlock && 2.0 * self.latency > NODE_TIMEOUT
    }

    /// Whether all renewals of a tenure can fail without a fault: they time out, or contenders outbid them.
    /// `spare` leaves out such luck, so it is then only an upper bound.
    pub fn can_lose_renewals(&self) -> bool {
        let is_outbid = self.protocol == Protocol::Quorum && 4.0 * self.latency > CONTENDERS_PAUSE;
        self.renew.is_some() && (self.can_time_out() || is_outbid)
    }

    /// The longest pause, or jump of a server's clock, after which there is one holder. It is negative if there can be two
    /// without a fault.
    pub fn spare(&self) -> f64 {
        self.lease_for_rival() + self.takeover() - self.oldest_lease()
    }

    /// The drift, as a share, from which there are two holders. The holder's clock is slow by it, and all others are fast.
    /// `None` if the holder renews: then it stops by its own deadline.
    pub fn harmful_drift(&self, error: f64) -> Option<f64> {
        let overlaps = |drift: f64| {
            let holds = self.grant() + self.messages_to_data() + self.work / (1.0 - drift);
            holds > self.lease_for_rival() / (1.0 + drift) + self.takeover() + error
        };
        let mut drifts = (0..500_000).map(|ppm| f64::from(ppm) / 1e6);
        drifts.find(|drift| overlaps(*drift)).filter(|_| self.renew.is_none())
    }

    /// The same as `spare` for a holder that cannot renew, while its clock is slow by `drift` and all others are fast.
    /// It stops at its deadline, or when its work is done.
    pub fn spare_when_cut_off(&self, reserve: f64, drift: f64) -> f64 {
        let holds = self.until_deadline(reserve, drift).min(self.grant() + self.work / (1.0 - drift));
        self.lease_for_rival() / (1.0 + drift) + self.takeover() - holds
    }

    /// The time from the arrival of that holder's last write until its rival can have read, on a new connection.
    pub fn spare_for_data_when_cut_off(&self, reserve: f64) -> f64 {
        let written =
            f64::min(self.until_deadline(reserve, 0.0) + self.latency, self.tenure() - self.latency);
        self.lease_for_rival() + self.takeover() + 3.0 * self.fast() - written
    }

    /// The time from the start of a lease until the holder's deadline. That counts from its request.
    fn until_deadline(&self, reserve: f64, drift: f64) -> f64 {
        let messages_to_lease = match self.protocol {
            Protocol::Redis | Protocol::Redlock => 1.0,
            // The request reaches the leader, which replicates it. The quorum lock has a round before its request.
            Protocol::Quorum | Protocol::Raft => 3.0,
        };
        let validity = self.lease * (1.0 - DRIFT_ALLOWANCE) - reserve;
        validity / (1.0 - drift) - messages_to_lease * self.fast()
    }

    /// The downtime of a server without persistence from which the holder is done before a rival can get in. The server
    /// crashes as soon as it has granted the lock, and the rival has to connect again.
    pub fn harmless_downtime(&self) -> f64 {
        self.tenure() - 4.0 * self.fast()
    }

    fn fast(&self) -> f64 {
        self.latency / 20.0
    }

    /// The time from the start of a lease until the holder knows of it.
    fn grant(&self) -> f64 {
        match self.protocol {
            // The answer.
            Protocol::Redis | Protocol::Raft => self.latency,
            // A near majority grants it after a handshake and a request. The holder waits for the far servers too.
            Protocol::Redlock => f64::min(4.0 * self.latency, NODE_TIMEOUT) - 3.0 * self.fast(),
            // A rival counts from the first acceptor. The last of the majority needs a new connection, and a sync.
            // On a fast network, that sync waits for the one of the first phase.
            Protocol::Quorum => f64::max(4.0 * self.latency + SLOW_SYNC, 2.0 * SLOW_SYNC) - self.fast(),
        }
    }

    /// A handshake, a read and a write.
    fn messages_to_data(&self) -> f64 {
        6.0 * self.latency
    }

    /// The time from the start of a lease until the holder is done.
    fn tenure(&self) -> f64 {
        self.grant() + self.messages_to_data() + self.work
    }

    /// The greatest age of a lease on which the holder still relies.
    fn oldest_lease(&self) -> f64 {
        let Some(renew) = self.renew else { return self.tenure() };
        let renewed = match self.protocol {
            // Only the second phase of a renewal is a new version.
            Protocol::Quorum => self.grant() + renew + 2.0 * self.latency + SLOW_SYNC,
            _ => self.grant() + renew,
        };
        self.tenure().min(renewed).max(self.age_without_answers(renew))
    }

    /// The age that a lease of Redlock reaches if every renewal times out. The first still extends it, over an open
    /// connection. The holder relies on it until its own deadline.
    fn age_without_answers(&self, renew: f64) -> f64 {
        let holds = self.tenure().min(self.lease * (1.0 - DRIFT_ALLOWANCE));
        let extended = 2.0 * self.fast() + renew + self.fast().max(NODE_TIMEOUT - self.latency);
        if self.can_time_out() { holds - extended } else { 0.0 }
    }

    /// The time for which a rival respects a lease.
    fn lease_for_rival(&self) -> f64 {
        match self.protocol {
            Protocol::Redis | Protocol::Redlock => self.lease,
            Protocol::Quorum => self.lease * (1.0 + 2.0 * DRIFT_ALLOWANCE),
            Protocol::Raft => self.lease * (1.0 + DRIFT_ALLOWANCE),
        }
    }

    /// The time that a rival needs beside that.
    fn takeover(&self) -> f64 {
        let messages = match self.protocol {
            // The answer to a request that arrives just in time.
            Protocol::Redis | Protocol::Redlock => 1.0,
            // The answer that shows it the version, and then two phases.
            Protocol::Quorum => 5.0,
            // The leader replicates the expiry, and answers.
            Protocol::Raft => 3.0,
        };
        messages * self.fast()
    }
}
