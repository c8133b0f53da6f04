//! Every kind of fault, with its parameters and its [`FaultFacts`].
//!
//! The keys of scenario files, their schema, `explain` and the stories follow from this list. A new operation needs only
//! an entry here, and its effect in the servers that offer it. For any other fault, the build fails until the simulator
//! and the searches handle it.

use super::parameter::{
    ClientName, Flag, Machines, MessageKind, Name, Nth, OptionalTime, Overrides, Ppm, Rate,
};
use super::spec::{ParameterSpec, ParameterType, optional, required};
use super::{Direction, DrawParameters, FaultFacts, FaultParameter, PacketFault, Split, Target};
use super::{FaultEnd::*, FaultImpact::*, FaultScope::*, ShownAs::*};
use crate::Assumption::{DataIsKept, NoForcedRelease, OneLock};
use crate::Span;
use serde::{Deserialize, Serialize};

const WHO: ParameterSpec = required("who", "the target");
const CALLER: ParameterSpec = required("who", "the caller; `client` chooses a random one");
const STORES: ParameterSpec = optional("who", "stores", "the target");
const SERVERS: ParameterSpec = optional("who", "servers", "the target");
const LEADER: ParameterSpec = optional("who", "leader", "the primary");
const FROM: ParameterSpec =
    optional("from", "everybody", "the machines that it cannot reach; a role means all of them");
const HOLD: ParameterSpec = required("hold", "the duration");
const RATE: ParameterSpec = required("rate", "the share of messages");
const DIRECTION: ParameterSpec =
    optional("direction", "both", "messages to the target, from the target, or both");
const RESTART_AFTER: ParameterSpec =
    optional("restart-after", "never; servers: after the last fault", "when it starts again");
const DOWNTIME: ParameterSpec = optional("restart-after", "0s", "when it starts again");

faults! {
    /// The process dies; peers see its connections close; the machine and its clocks go on.
    Kill = "kill" at who: WHO { restart_after: OptionalTime<Time> = RESTART_AFTER }
    noun: "crash", summary: "a process dies",
    harms: "everybody who needs the dead process. A dead owner keeps its lock until the lease ends, and a store \
        without a disk forgets all locks",
    cure: "leases for owners; a disk or several servers for stores",
    example: "fencepost replay dead-holder/no-ttl@0",
    hits: ClientOrServer, ends: Restarted, impact: Crash, shown_as: Events;

    /// The machine loses power: what was not synced is lost or torn, peers hear nothing, and its monotonic
    /// clock starts again.
    PowerCut = "power-cut" at who: WHO { restart_after: OptionalTime<Time> = RESTART_AFTER }
    noun: "power cut", summary: "a machine loses power",
    harms: "stores that answer before their data is on disk",
    cure: "sync before each answer (`aof-always`), or let a majority of servers do so",
    example: "fencepost run store-power-cut --seeds 3",
    hits: ClientOrServer, ends: Restarted, impact: Crash, shown_as: Events;

    /// The process dies and starts again at once.
    Restart = "restart" at who: WHO {}
    noun: "restart", summary: "a process dies and starts again at once",
    harms: "stores that keep locks in memory, and owners that think they still hold a lock from before",
    cure: "sync before each answer, or stay silent for one lease after a restart",
    example: "fencepost replay store-restart/memory-only@0",
    hits: ClientOrServer, ends: Restarted, impact: Crash, shown_as: Events;

    /// The process does not run; clocks go on and messages wait.
    Pause = "pause" at who: WHO { hold: Time = HOLD }
    noun: "pause", summary: "a process is paused; clocks go on",
    harms: "every lease: it ends during the pause, and then the owner goes on as if nothing had happened",
    cure: "a token that the resource checks; a `reserve` against short pauses",
    example: "fencepost replay pause-past-lease/plain@0",
    hits: Anybody, ends: Healed, impact: Stop, size: Some("hold"), shown_as: Events;

    /// The machine sleeps: nothing runs, its monotonic clock stands still, its wall clock goes on.
    Suspend = "suspend" at who: WHO { hold: Time = HOLD }
    noun: "suspended machine", summary: "a machine sleeps; its monotonic clock stands still",
    harms: "deadlines on clocks that stand still while the machine sleeps",
    cure: "a clock that counts this time; a token that the resource checks",
    example: "fencepost replay suspended-machine/plain@0",
    hits: ClientOrServer, ends: Healed, impact: Sleep, size: Some("hold"), shown_as: Events;

    /// The target cannot be reached. Messages are retransmitted afterwards.
    Partition = "partition" at who: WHO {
        split: Split<Who> = FROM,
        direction: Direction = DIRECTION,
        hold: Time = HOLD,
    }
    noun: "partition", summary: "machines cannot reach each other",
    harms: "owners that cannot renew their lease, and services that go on without a majority",
    cure: "a majority, and owners that stop by their own clock",
    example: "fencepost run partition-during-renewal --seeds 3",
    hits: Anybody, ends: Healed, impact: Silence, size: Some("hold"), shown_as: Band;

    /// Messages of the target take longer.
    Delay = "delay" at who: WHO {
        by: Time = required("by", "the delay"),
        direction: Direction = DIRECTION,
        hold: Time = HOLD,
    }
    noun: "delay", summary: "messages take longer",
    harms: "locks that measure the lease from the reply instead of the request",
    cure: "measure the lease from before the request was sent",
    example: "fencepost run ttl-from-response --seeds 3",
    hits: Anybody, ends: Healed, impact: Silence, size: Some("by"), shown_as: Band;

    /// The wall clock is wrong from the beginning. This fault has no time.
    Skew = "skew" at who: WHO { by: Offset = required("by", "how far ahead; negative: behind") }
    noun: "clock skew", summary: "a wall clock is wrong from the beginning",
    harms: "locks that compare the wall clocks of two machines",
    cure: "measure durations on one monotonic clock",
    example: "fencepost run wall-clock-expiry --seeds 3",
    hits: ClientOrServer, ends: AtOnce, impact: ClockOffset, size: Some("by"), shown_as: Events;

    /// The wall clock is changed once.
    Jump = "jump" at who: WHO { by: Offset = required("by", "how far ahead; negative: back") }
    noun: "clock jump", summary: "a wall clock is changed",
    harms: "stores that keep the end of a lease as a wall-clock time. If the clock jumps ahead, the lease ends \
        too early",
    cure: "a monotonic clock in the store; a majority of servers, if only one clock jumps",
    example: "fencepost replay store-clock-jump/jump@0",
    hits: ClientOrServer, ends: AtOnce, impact: ClockStep, size: Some("by"), shown_as: Events;

    /// The clocks of the machine run faster or slower.
    Drift = "drift" at who: WHO {
        ppm: Ppm = required("ppm", "how much faster, in parts per million"),
        hold: OptionalTime<Time> = optional("hold", "until all faults end", "the duration"),
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        opposed: Flag = optional("opposed", "false", "all other clocks drift as much in the other direction"),
    }
    noun: "clock drift", summary: "a clock runs faster or slower",
    harms: "owners whose clock is slower than that of the store, so that their lease ends earlier than they \
        think",
    cure: "`drift-allowance`",
    example: "fencepost replay no-drift-margin/no-margin@0",
    hits: ClientOrServer, ends: Healed, impact: ClockRate, size: Some("ppm"), shown_as: Events;

    /// The disk of a server is slow, or stuck.
    Stall = "stall" at who: WHO {
        slower: OptionalTime<Time> =
            optional("slower", "stuck", "how much longer a sync takes; `stuck`: no sync ends before the fault does"),
        hold: Time = HOLD,
    }
    noun: "slow disk", summary: "a disk is slow or stuck",
    harms: "stores that sync before they answer: everybody waits, and a leader may be replaced without knowing \
        it",
    cure: "terms and majorities, so that an old leader cannot do anything",
    example: "fencepost run log-leader-stuck-disk --seeds 3",
    hits: Server, ends: Healed, impact: Silence, size: Some("hold"), shown_as: Band;

    /// A store is short of memory and evicts something, if its settings let it. For a store that is full
    /// instead, see `refuse-writes`.
    Evict = "evict" at who: WHO {}
    noun: "key eviction", summary: "a store is short of memory",
    harms: "locks in a cache: a store that is short of memory deletes keys with an expiry first",
    cure: "`noeviction`",
    example: "fencepost replay eviction-drops-lock/volatile-random@0",
    hits: Server, ends: AtOnce, impact: Eviction, shown_as: Text,
    needs: Some("a Redis whose `eviction` allows that; for a full store, use `refuse-writes`");

    /// The caller gives up its acquire. If there is none, the fault waits for the next one.
    Cancel = "cancel" at who: CALLER {}
    noun: "cancelled acquire", summary: "a caller gives up its acquire",
    harms: "an acquire that its caller gives up. The store may still grant the lock, and a renewal may keep it \
        alive",
    cure: "a clean-up that continues after the call was cancelled",
    example: "fencepost run watchdog-outlives-unlock --seeds 3",
    hits: Caller, ends: AtOnce, impact: Ordinary, shown_as: Text;

    /// Datagrams of the target get lost. For a workload with `transport = "datagram"`, and for servers that
    /// speak by datagrams.
    Loss = "loss" at who: WHO { rate: Rate = RATE, direction: Direction = DIRECTION, hold: Time = HOLD }
    noun: "loss of messages", summary: "datagrams get lost",
    harms: "protocols over datagrams that send a message only once. Streams repeat lost packets, so this is \
        possible only for datagrams",
    cure: "repeat commands, and number them",
    example: "fencepost run leader-lease-stale-read --seeds 3",
    hits: DatagramUser, ends: Healed, impact: RandomLoss, size: Some("hold"), shown_as: Band;

    /// Datagrams of the target arrive twice. For a workload with `transport = "datagram"`, and for servers that
    /// speak by datagrams.
    Duplicate = "duplicate" at who: WHO {
        rate: Rate = RATE,
        direction: Direction = DIRECTION,
        hold: Time = HOLD,
    }
    noun: "duplication of messages", summary: "datagrams arrive twice",
    harms: "commands that count something: an acquire is counted twice, or a write is applied twice. Possible \
        only for datagrams",
    cure: "number commands, so that the receiver recognises repeated ones",
    example: "fencepost run log-without-extensions --seeds 1",
    hits: DatagramUser, ends: Healed, impact: RandomLoss, size: Some("hold"), shown_as: Band;

    /// Datagrams of the target are delayed by different times, so they overtake each other. For a workload with
    /// `transport = "datagram"`, and for servers that speak by datagrams.
    Reorder = "reorder" at who: WHO {
        by: Time = required("by", "the longest delay"),
        direction: Direction = DIRECTION,
        hold: Time = HOLD,
    }
    noun: "reordering of messages", summary: "datagrams overtake each other",
    harms: "deletions that overtake what they delete, and old writes that arrive after newer ones. Possible only \
        for datagrams",
    cure: "numbers, terms or tokens that show which message is newer",
    example: "fencepost run log-without-extensions --seeds 1",
    hits: DatagramUser, ends: Healed, impact: Lateness, size: Some("by"), shown_as: Band;

    /// One chosen message, with exactly one of `delay`, `lose` and `duplicate`. This fault has no time.
    Message = "message" {
        kind: MessageKind = required("kind", "which kind"),
        nth: Nth = optional("nth", "1", "which message of that kind"),
        client: ClientName = optional("client", "any", "the client that sends or receives it"),
        #[serde(flatten, with = "crate::old_plans::effect")]
        effect: PacketFault<Time> = optional("delay", "absent", "the additional delay"),
    }
    noun: "message", summary: "one chosen message is late, lost or duplicated",
    harms: "everything that depends on one message, such as the reply to an acquire",
    cure: "the same as for `delay`, `loss` and `duplicate`. Here one chosen message is hit, so that a rare \
        failure happens every time",
    example: "fencepost replay acquire-reply-lost/forgets@0",
    hits: OneMessage, ends: AtOnce, impact: Lateness, size: Some("delay"), shown_as: Text;

    /// The work of a holder stops, while renewals and other owners in its process go on. The fault waits until
    /// the target holds a lock.
    Hang = "hang" at who: WHO {
        hold: Time = HOLD,
        background: Flag = optional("background", "false", "the lock's own tasks hang instead, and the work goes on"),
    }
    noun: "hung task", summary: "one task of a holder stops; its process goes on",
    harms: "locks that are renewed in the background. A hung worker keeps them, and a hung renewal loses them \
        silently",
    cure: "a limit on renewal, and a deadline that the owner checks itself",
    example: "fencepost replay hung-worker/renews@0",
    hits: Client, ends: Healed, impact: Unclaimed, size: Some("hold"), shown_as: Text;

    /// The same links are cut and restored in turns.
    Flap = "flap" at who: WHO {
        split: Split<Who> = FROM,
        direction: Direction = DIRECTION,
        turn: Time = required("turn", "how long each turn lasts").at_least(Span::from_millis(1)),
        hold: Time = HOLD,
    }
    noun: "flapping partition", summary: "a partition comes and goes",
    harms: "services that elect a new leader at each turn",
    cure: "elections that a returning server cannot force, such as Raft's pre-vote",
    example: "fencepost run partition-shapes --seeds 3",
    hits: Anybody, ends: Healed, impact: Silence, size: Some("hold"), shown_as: Band;

    /// Writes and syncs of a server's files fail. For services on tokio and real systems.
    DiskError = "disk-error" at who: WHO { hold: Time = HOLD }
    noun: "disk error", summary: "writes and syncs of files fail",
    harms: "servers that go on after a failed write or sync, and so acknowledge what their disk does not have",
    cure: "stop at the first error, and write the files anew at the next start",
    example: "fencepost new lock mine --template quorum",
    hits: Server, ends: Healed, impact: Crash, size: Some("hold"), shown_as: Band;

    /// The server loses power, and a block of one of its files is damaged.
    Corrupt = "corrupt" at who: WHO { restart_after: OptionalTime<Time> = RESTART_AFTER }
    noun: "damaged block", summary: "a block of a file is damaged",
    harms: "servers without checksums, and those that take a damaged record for the end of their log",
    cure: "checksums, and no vote until the other servers have repaired the log",
    example: "fencepost new lock mine --template quorum",
    hits: Server, ends: Restarted, impact: Crash, shown_as: Events;

    /// The server loses power, and starts again with an empty disk.
    Wipe = "wipe" at who: WHO { restart_after: OptionalTime<Time> = RESTART_AFTER }
    noun: "replaced disk", summary: "a disk is replaced by an empty one",
    harms: "stores that forget locks and tokens; servers that start like new ones, and so vote twice or count \
        for entries that they have lost",
    cure: "join again as a new member, which does not vote until it has caught up",
    example: "fencepost run primary-returns-empty",
    hits: Server, ends: Restarted, impact: Crash, shown_as: TextAndEvents,
    needs: Some("a server with data"), exceeds: Some(DataIsKept),
    story: Some("{who} lost all data, because the disk was replaced by an empty one");

    /// An operator copies the data of running servers, for a later `restore`.
    Backup = "backup" as operation at who: STORES {}
    noun: "backup", summary: "the data is copied",
    harms: "nobody, until it is restored",
    cure: "see `restore`",
    example: "fencepost run restore-repeats-tokens",
    hits: Server, ends: AtOnce, impact: Unclaimed, shown_as: Text,
    needs: Some("a model that stores its locks"),
    story: Some("an operator took a backup of {who}");

    /// The servers stop, and start again with the data of the last `backup`. Released locks return, newer ones
    /// vanish, and tokens go back. Members of a Raft cluster form a new cluster.
    Restore = "restore" as operation at who: STORES {
        restart_after: Time = DOWNTIME,
        raise_tokens: Flag =
            optional("raise-tokens", "false", "counters and revisions go on far above their old values"),
    }
    noun: "restore", summary: "servers go back to the last backup",
    harms: "fences, whose tokens come again; holders, whose locks vanish; locks without an expiry, which return",
    cure: "raise the tokens, and keep the servers down for one lease. For etcd, that is `etcdutl snapshot restore \
        --bump-revision N --mark-compacted`. Consul and ZooKeeper have no such option",
    example: "fencepost run restore-repeats-tokens",
    hits: Server, ends: Restarted, impact: Unclaimed, shown_as: TextAndEvents,
    needs: Some("a model that stores its locks, and a `backup` before it"), exceeds: Some(DataIsKept),
    story: Some("an operator restored {who} from an earlier backup");

    /// The processes are killed and started again, one after the other. They keep their disks.
    RollingRestart = "rolling-restart" as operation at who: SERVERS {
        restart_after: Time = DOWNTIME,
        gap: Time = required("gap", "the time from one start to the next stop"),
    }
    noun: "rolling restart", summary: "processes restart one after the other",
    harms: "locks that servers keep only in memory",
    cure: "a disk, or keep each server down for one lease",
    example: "fencepost run redlock-rolling-restart",
    hits: ClientOrServer, ends: Restarted, impact: Unclaimed, shown_as: TextAndEvents,
    story: Some("an operator began to restart {who}, one after the other");

    /// A replica is promoted although the primary is healthy, as by `SENTINEL FAILOVER`. A Raft leader hands
    /// its role to another member.
    Failover = "failover" as operation at who: LEADER {
        pause_writes: OptionalTime<Time> =
            optional("pause-writes", "no pause", "the old primary takes no writes for this long, beginning before"),
        demote: Flag = optional("demote", "false", "an old Redis primary gets `REPLICAOF` right after the promotion"),
    }
    noun: "planned failover", summary: "a healthy primary is replaced",
    harms: "locks on a primary with replicas: both servers grant the lock until the old one is told",
    cure: "pause writes on the old primary first, and demote it before the pause ends",
    example: "fencepost run planned-failover",
    hits: Server, ends: AtOnce, impact: Unclaimed, shown_as: Text,
    needs: Some("a model with a primary and a replica, or with a leader and a follower"),
    story: Some("an operator began a planned failover away from {who}, which was healthy");

    /// The servers answer writes with an error, because they are full, throttled or read-only. Reads and
    /// expiries go on.
    RefuseWrites = "refuse-writes" as operation at who: STORES {
        hold: Time = HOLD,
        full: Flag = optional("full", "false", "only writes that add data fail, as in a full Redis or etcd"),
    }
    noun: "refusal of writes", summary: "a store is full, throttled or read-only",
    harms: "clients that wait for the lock, and holders that go on although their renewals fail",
    cure: "watch the free space, and stop the work when renewals fail",
    example: "fencepost run store-refuses-renewal",
    hits: Server, ends: Healed, impact: Unclaimed, size: Some("hold"), shown_as: Band,
    needs: Some("a model whose locks are written to its store"),
    story: Some("{who} began to refuse writes");

    /// An operator deletes the key, row or file of each lock, or ends its database session. Holders are not
    /// told.
    DeleteLock = "delete-lock" as operation at who: STORES {}
    noun: "deleted lock", summary: "somebody deletes the lock",
    harms: "any lock whose holder is still working",
    cure: "stop the holder first, or check tokens or versions at the data",
    example: "fencepost run lock-deleted",
    hits: Server, ends: AtOnce, impact: Unclaimed, shown_as: Text,
    needs: Some("a model with a running server"), exceeds: Some(NoForcedRelease),
    story: Some("an operator deleted the lock on {who}");

    /// An operator deletes all keys or rows, as by `FLUSHALL`. Counters of tokens go too, but a store's own
    /// revision stays.
    Flush = "flush" as operation at who: STORES {}
    noun: "flushed store", summary: "somebody deletes all data",
    harms: "locks that share their store with a cache, and fences whose counter is a key",
    cure: "a store for the locks alone, or a version check",
    example: "fencepost run cache-flushed",
    hits: Server, ends: AtOnce, impact: Unclaimed, shown_as: Text,
    needs: Some("a model that stores its locks"), exceeds: Some(DataIsKept),
    story: Some("an operator deleted all data on {who}");

    /// The cluster adds a server by its protocol. A server that the file names here waits outside the cluster
    /// from the beginning, unless an earlier fault of the file removes it.
    AddMember = "add-member" as operation at who: WHO {}
    noun: "new member", summary: "a server joins a Raft cluster",
    harms: "clusters whose new member acts before it knows the others",
    cure: "let it wait until the cluster has sent its members",
    example: "fencepost run joiner-founds-cluster",
    hits: Server, ends: AtOnce, impact: Ordinary, shown_as: Text,
    needs: Some("a model on Raft, such as `raft` or `etcd`"),
    story: Some("an operator asked the cluster to add {who}");

    /// The cluster removes a member by its protocol. Its last member stays.
    RemoveMember = "remove-member" as operation at who: WHO {}
    noun: "removed member", summary: "a server leaves a Raft cluster",
    harms: "clusters whose leader changes members without a majority",
    cure: "commit each change before the next",
    example: "fencepost run removal-not-committed",
    hits: Server, ends: AtOnce, impact: Ordinary, shown_as: Text,
    needs: Some("a model on Raft, such as `raft` or `etcd`"),
    story: Some("an operator asked the cluster to remove {who}");

    /// The cluster removes a member by its protocol, and then adds an empty server with a new id at its
    /// address.
    ReplaceMember = "replace-member" as operation at who: WHO {}
    noun: "replaced member", summary: "a new server takes the place of a member",
    harms: "clusters that forget their changes of members in a restart",
    cure: "keep the members in the log",
    example: "fencepost run members-from-config",
    hits: Server, ends: AtOnce, impact: Ordinary, shown_as: Text,
    needs: Some("a model on Raft, such as `raft` or `etcd`"),
    story: Some("an operator asked the cluster to replace {who} by a new member");

    /// The servers come back empty, and found a cluster of their own. The other members go on.
    NewCluster = "new-cluster" as operation at who: WHO { restart_after: Time = DOWNTIME }
    noun: "second cluster", summary: "members found a cluster of their own",
    harms: "every lock: each cluster grants it, with tokens of its own",
    cure: "join as a new member, as `replace-member` does",
    example: "fencepost run member-founds-cluster",
    hits: Server, ends: Restarted, impact: Unclaimed, shown_as: TextAndEvents,
    needs: Some("a model on Raft, such as `raft` or `etcd`"), exceeds: Some(OneLock),
    story: Some("{who} came back empty, and founded a second cluster");

    /// Clients restart with another configuration, as in a rolling upgrade. With `at = "0s"`, they have it from
    /// the beginning.
    Deploy = "deploy" as operation at who: WHO {
        restart_after: Time = DOWNTIME,
        lock_name: Name = optional("lock-name", "that of the workload", "their name for the lock"),
        identity: Name = optional("identity", "a unique one", "the id under which they hold the lock"),
        servers: Machines = optional("servers", "all", "the servers that they use"),
        settings: Overrides = optional("settings", "those of the variant", "their settings of the lock"),
    }
    noun: "deployment", summary: "some clients get another configuration",
    harms: "every lock whose clients disagree about its name, servers or lease, or share an identity",
    cure: "stop all old clients before a new one starts, and give each holder a random id",
    example: "fencepost run upgrade-renames-lock",
    hits: Client, ends: Restarted, impact: Unclaimed, shown_as: TextAndEvents,
    needs: Some("a model whose clients use what it changes"), exceeds: Some(OneLock),
    story: Some("a deployment gave {who} another configuration");
}

impl FaultKind {
    /// The kinds that need a program with files.
    pub const OF_FILES: [FaultKind; 3] = [FaultKind::DiskError, FaultKind::Corrupt, FaultKind::Wipe];

    /// Whether this applies to any store that keeps its locks as data.
    #[doc(hidden)]
    pub const fn is_about_data(self) -> bool {
        use FaultKind::{Backup, DeleteLock, Flush, RefuseWrites, Restore, Wipe};
        matches!(self, Wipe | Backup | Restore | RefuseWrites | DeleteLock | Flush)
    }

    /// Whether a system that tolerates these faults has to survive this one. A bad network can hit any one message.
    #[doc(hidden)]
    pub fn is_among(self, tolerated: &[FaultKind]) -> bool {
        let covers = |it: &FaultKind| {
            self == FaultKind::Message && matches!(it, FaultKind::Partition | FaultKind::Delay)
        };
        tolerated.contains(&self) || tolerated.iter().any(covers)
    }
}

impl<Who, Time, Offset> Fault<Who, Time, Offset> {
    /// The name of this kind of fault, such as `pause`, as it is written in scenario files.
    pub const fn word(&self) -> &'static str {
        self.kind().word()
    }

    /// General facts about this kind of fault, such as what it can target and what impact it has. Losing or
    /// duplicating a single message has a different impact than delaying it.
    pub const fn facts(&self) -> FaultFacts {
        let mut facts = self.kind().facts();
        if let Fault::Message { effect: PacketFault::Lose | PacketFault::Duplicate, .. } = self {
            facts.impact = SingleLoss;
        }
        facts
    }
}

impl Fault {
    /// The delay of a fault that a real client has to take as ordinary latency; `None` for any other fault.
    #[doc(hidden)]
    pub fn ordinary_delay(&self) -> Option<Span> {
        let (Fault::Delay { by, .. } | Fault::Message { effect: PacketFault::Delay(by), .. }) = *self else {
            return None;
        };
        (by <= Span::from_millis(10)).then_some(by)
    }

    /// Whether a real client has to work through this fault as if there were none.
    #[doc(hidden)]
    pub fn is_ordinary_use(&self) -> bool {
        self.ordinary_delay().is_some() || matches!(self, Fault::Cancel { .. })
    }
}
