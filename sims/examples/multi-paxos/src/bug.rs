//! The planted bugs, each adapted from a public report.
//!
//! The failure sequences are model-labelled: they were derived from the code, and not from runs. A, B and C
//! are the servers, and A leads at first.

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// A promise says nothing about compacted slots. In <https://github.com/eBay/NuRaft/pull/668>, a voter
    /// ignored its snapshot and could elect an outdated candidate.
    ///
    /// C is cut off while A and B take a snapshot. A crashes, and C wins with B's promise and puts other
    /// values into chosen slots.
    PromiseOmitsSnapshot,
    /// A candidate aligns a shorter promised log with the end of its own, and not by slot. In
    /// <https://github.com/Cjen1/OCons/pull/21>, an election merged logs of different lengths at the wrong
    /// offset.
    ///
    /// A chooses two slots with B and crashes before B learns that, while C has only the first. B wins with
    /// C's promise and copies the first value over the second, so the replicas diverge.
    MergesFromEnd,
    /// A restart loses a promise unless an entry was accepted in its ballot. In
    /// <https://github.com/KanishJebaMathewM/Truxify/issues/10679>, a restart lost the term and the vote, as
    /// well as the log.
    ///
    /// A and C cannot reach each other, and B restarts just after it has promised C's ballot. B accepts a
    /// value from A and then one from C, so both are chosen for one slot.
    ForgetsPromise,
    /// A new leader counts its own vote for an adopted entry, but stores the entry with its old ballot. In
    /// <https://github.com/bakwc/PySyncObj/issues/110>, a leader committed entries of earlier terms by
    /// counting their copies.
    ///
    /// Only A stores x, and only the next leader C stores y in the same slot. A leads again and chooses x
    /// with B, but then C wins with A's promise and chooses y.
    KeepsOldBallot,
    /// A new leader counts no votes for the slots that it adopts. In
    /// <https://github.com/jgroups-extras/jgroups-raft/issues/30>, a new leader left uncommitted entries out
    /// of its table of pending requests.
    ///
    /// A crashes before B learns that its last entry is chosen. B wins and stays leader, but never applies
    /// that slot or a later one, so the lock stays unavailable.
    AdoptedSlotsUntracked,
    /// An acceptor acknowledges up to the end of its own log, and not of the message. In
    /// <https://github.com/ravendb/ravendb/pull/9330>, a follower reported its last entry, which could be
    /// from another term.
    ///
    /// A rejoins with unchosen entries, and its reply to a heartbeat counts for a grant that only the new
    /// leader B has stored. B crashes before the grant reaches a peer, and A and C choose another value for
    /// its slot.
    AcksOwnTail,
    /// A follower applies its entry for a chosen slot, whichever ballot it is from. In
    /// <https://github.com/rabbitmq/ra/pull/508>, a former leader applied uncommitted entries that it had not
    /// checked against the new leader's log.
    ///
    /// A stores a request while it is cut off, and B and C choose another value for that slot. A reconnects
    /// and applies its own value at the first heartbeat, so the replicas diverge.
    LearnsStaleEntry,
    /// Recovery leaves a torn record in the journal, which hides later records from the next recovery. In
    /// <https://github.com/neo4j/neo4j/pull/8726>, new entries were appended after a partly written one.
    ///
    /// A power cut tears B's journal, and B then accepts a grant that C misses. B restarts before its next
    /// snapshot and A crashes, so B and C grant the lock again.
    KeepsTornTail,
    /// The folder is not synced after a new journal gets its name. In
    /// <https://github.com/etcd-io/etcd/issues/6368>, a power cut could undo the rename of a log file with
    /// acknowledged writes.
    ///
    /// The servers replace their journals, accept a grant and lose power. They recover the old journals and
    /// issue the same token again.
    JournalNameUnsynced,
    /// A server numbers its requests from zero after each start. In
    /// <https://github.com/prisma-risk/tsoracle/pull/224>, a counter restarted at zero, so an old entry
    /// completed a new request.
    ///
    /// A restarts before its first snapshot, wins again, and proposes an acquire before the adopted slots are
    /// chosen. That client gets the outcome of the old request 0, with an old token.
    ReusesRequestIds,
    /// An outdated snapshot replaces the table, while the applied slot stays. In
    /// <https://github.com/databendlabs/openraft/pull/543>, such a snapshot undid applied entries, which were
    /// never applied again.
    ///
    /// A delay makes the lagging C fetch twice, so it gets the snapshot and the later values twice. The
    /// second snapshot undoes these values, and the replicas diverge.
    InstallsOldSnapshot,
    /// Installing a snapshot also deletes the entries after it. In
    /// <https://github.com/camunda/camunda/issues/6092>, a follower truncated entries that were newer than a
    /// received snapshot.
    ///
    /// The lagging C accepts a grant that B misses, and then installs the snapshot that it has fetched. A
    /// answers the client and crashes, and B and C grant the lock again.
    InstallClearsLog,
    /// The leases in a received snapshot get no timers. In <https://github.com/etcd-io/etcd/pull/4747>, the
    /// recovery of the lease manager was added to the code that applies a snapshot.
    ///
    /// The lagging C installs a snapshot with a lease whose holder has crashed. C becomes leader before the
    /// lease ends and never expires it, so the lock stays unavailable.
    InstallSkipsTimers,
    /// An expiry also ends a lease that was renewed in the meantime. In
    /// <https://github.com/PrefectHQ/prefect/issues/22983>, a lease was revoked although it had been renewed
    /// since it was listed as expired.
    ///
    /// A grant's reply is lost, and the client's retry is proposed but not yet chosen when the leader
    /// proposes the expiry. The client gets a full lease, and the next slot frees the lock for a second
    /// holder.
    ExpiresRenewedLease,
    /// A client reuses a connection after a timeout. In <https://github.com/RedisLabs/redisraft/issues/26>,
    /// clients got replies to other requests. The cause is taken from
    /// <https://github.com/redis/jedis/issues/230>.
    ///
    /// A partition delays a grant's reply until the lease has expired and another client holds the lock. The
    /// first client takes that reply as the answer to a new request, and becomes a second holder.
    ReadsLateReply,
}

/// Each bug with the name of its lock.
pub const LOCKS: [(&str, Bug); 15] = [
    ("promise-omits-snapshot", Bug::PromiseOmitsSnapshot),
    ("merges-from-end", Bug::MergesFromEnd),
    ("forgets-promise", Bug::ForgetsPromise),
    ("keeps-old-ballot", Bug::KeepsOldBallot),
    ("adopted-slots-untracked", Bug::AdoptedSlotsUntracked),
    ("acks-own-tail", Bug::AcksOwnTail),
    ("learns-stale-entry", Bug::LearnsStaleEntry),
    ("keeps-torn-tail", Bug::KeepsTornTail),
    ("journal-name-unsynced", Bug::JournalNameUnsynced),
    ("reuses-request-ids", Bug::ReusesRequestIds),
    ("installs-old-snapshot", Bug::InstallsOldSnapshot),
    ("install-clears-log", Bug::InstallClearsLog),
    ("install-skips-timers", Bug::InstallSkipsTimers),
    ("expires-renewed-lease", Bug::ExpiresRenewedLease),
    ("reads-late-reply", Bug::ReadsLateReply),
];
