//! Names of the built-in properties, as scenario files and the literature spell them.

/// Violated if two conflicting grants of a lock exist at once.
pub const EXCLUSIVE_GRANT: &str = "exclusive-grant";
/// Violated if two owners think at once that they hold the lock.
pub const EXCLUSIVE_BELIEF: &str = "exclusive-belief";
/// Violated if a write of an older tenure is accepted after an operation of a newer one, by the
/// resource or the provider.
pub const EXCLUSIVE_EFFECT: &str = "exclusive-effect";
/// Violated if more owners think that they hold a permit than the semaphore has.
pub const CAPACITY: &str = "capacity";
/// Violated if the data changes between two reads by a lock holder that wrote nothing in between.
pub const STABLE_READ: &str = "stable-read";
/// Violated if a transfer is left half done, or if a scheduled job never runs.
pub const COMPLETE: &str = "complete";
/// Violated if a job was due, or was claimed, and nobody did it.
pub const NO_SKIPPED_JOB: &str = "no-skipped-job";
/// Violated if a newer tenure does not get a larger token.
pub const FENCING: &str = "fencing";
/// Violated if two successful read-modify-writes start from the same version, or if the provider
/// does one job twice.
pub const NO_LOST_UPDATE: &str = "no-lost-update";
/// Violated if the lock's code panics, loops without letting time pass, floods the run with work,
/// or never returns.
pub const WELL_BEHAVED: &str = "well-behaved";
/// Violated if, once all faults are over, a free lock is not granted or a dead holder is not removed within
/// the time limit.
pub const PROGRESS: &str = "progress";
/// Violated if nobody holds a lock and nobody gets it, although no fault is in force.
pub const AVAILABLE: &str = "available";
/// Violated if nobody gets a lock for too long, although the servers that it needs are healthy and connected.
pub const KEEPS_SERVING: &str = "keeps-serving";
/// Violated if too little of a lease is left when the owner gets it.
pub const USABLE_LEASE: &str = "usable-lease";
/// Violated if a holder loses a lease that the lock had time to renew.
pub const KEEPS_RENEWING: &str = "keeps-renewing";
/// Violated if a lock stays taken long after its holder's work has stopped.
pub const BOUNDED_HOLD: &str = "bounded-hold";
/// Violated if a lock that its owner no longer uses stays taken far beyond its lease, with or without faults.
pub const LEASE_EXPIRES: &str = "lease-expires";

/// Violated if a lock is released or extended by someone other than its holder.
pub const OWNERSHIP: &str = "ownership";
/// Violated if a reply, such as "held by somebody else", was not true at any moment during the call.
pub const TRUTHFUL: &str = "truthful";
/// Violated if owners wait for each other in a cycle.
pub const DEADLOCK_FREE: &str = "deadlock-free";

/// Violated if the lock miscounts how often an owner has entered it.
pub const REENTRANT: &str = "reentrant";
/// Violated if a waiter is overtaken, against the order that the lock promises.
pub const FAIR: &str = "fair";
/// Violated if two servers lead in one term, or if a server casts, counts or forgets a vote so that they could.
pub const ELECTION_SAFETY: &str = "election-safety";
/// Violated if two logs have an entry with the same index and term, and differ there or before.
pub const LOG_MATCHING: &str = "log-matching";
/// Violated if a leader lacks a committed entry, or if servers store it so that one could.
pub const LEADER_COMPLETENESS: &str = "leader-completeness";
/// Violated if two servers apply different entries at the same index.
pub const STATE_MACHINE_SAFETY: &str = "state-machine-safety";

/// The properties that only a replicated log has, in plain words.
const OF_LOGS: &[(&str, &str)] = &[
    (ELECTION_SAFETY, "an unsafe election"),
    (LOG_MATCHING, "logs differ"),
    (LEADER_COMPLETENESS, "a commit at risk"),
    (STATE_MACHINE_SAFETY, "servers disagree"),
];

/// The properties about the reads and writes that owners make under a lock. They are judged separately at the
/// resource and at an external provider, such as a payment service.
pub const OPERATION_PROPERTIES: &[&str] = &[EXCLUSIVE_EFFECT, NO_LOST_UPDATE];

/// The properties whose violations are always shown, but fail a scenario only if its `[expect]` names them.
pub const ON_REQUEST: [&str; 1] = [LEASE_EXPIRES];

/// The properties that can be judged without a view into the servers.
const SEEN_BY_CLIENTS: &[&str] = &[
    EXCLUSIVE_BELIEF,
    EXCLUSIVE_EFFECT,
    FENCING,
    NO_LOST_UPDATE,
    COMPLETE,
    PROGRESS,
    WELL_BEHAVED,
    KEEPS_SERVING,
    NO_SKIPPED_JOB,
];

/// The properties that are judged by a real client's answers alone. They fail a scenario only if its `[expect]` names them.
pub const SEEN_BY_CALLERS: &[&str] = &[TRUTHFUL, AVAILABLE, KEEPS_RENEWING, LEASE_EXPIRES];

/// Whether a property can be judged for a real system.
pub fn is_seen_in_real_systems(property: &str) -> bool {
    is_seen_by_clients(property) || SEEN_BY_CALLERS.contains(&property)
}

/// Whether the usual checker of a property needs no view into the servers.
pub fn is_seen_by_clients(property: &str) -> bool {
    SEEN_BY_CLIENTS.contains(&property)
}

/// Whether a property can be judged for a user's own servers.
pub fn is_seen_in_services(property: &str) -> bool {
    is_seen_by_clients(property) || [EXCLUSIVE_GRANT, CAPACITY].contains(&property) || is_added(property)
}

/// Whether a system has added the property to [`PROPERTIES`]. A service promises all such properties under any fault.
pub fn is_added(property: &str) -> bool {
    PROPERTIES.iter().all(|(name, _)| *name != property)
}

pub fn is_operation_property(property: &str) -> bool {
    OPERATION_PROPERTIES.contains(&property)
}

/// Every built-in property with a description in plain words, in the order in which reports list them.
pub const PROPERTIES: &[(&str, &str)] = &[
    (EXCLUSIVE_GRANT, "granted twice"),
    (EXCLUSIVE_BELIEF, "mutual exclusion violated"),
    (EXCLUSIVE_EFFECT, "a stale write"),
    (FENCING, "tokens out of order"),
    (NO_LOST_UPDATE, "an update was lost"),
    (CAPACITY, "too many holders"),
    (STABLE_READ, "data changed under a reader"),
    (COMPLETE, "work left undone"),
    (NO_SKIPPED_JOB, "a job was skipped"),
    (OWNERSHIP, "released by others"),
    (TRUTHFUL, "gave a false reply"),
    (PROGRESS, "stuck"),
    (AVAILABLE, "blocked while unused"),
    (KEEPS_SERVING, "an outage"),
    (USABLE_LEASE, "lease too short"),
    (KEEPS_RENEWING, "renewal stopped"),
    (BOUNDED_HOLD, "kept by a hung worker"),
    (LEASE_EXPIRES, "taken beyond its lease"),
    (DEADLOCK_FREE, "deadlock"),
    (REENTRANT, "wrong count"),
    (FAIR, "jumped the queue"),
    (WELL_BEHAVED, "its code failed"),
];

/// Describes a property in plain words. Returns the name itself if the property is not built in.
pub fn plain_description(property: &str) -> &str {
    PROPERTIES.iter().chain(OF_LOGS).find(|(name, _)| *name == property).map_or(property, |(_, plain)| plain)
}
