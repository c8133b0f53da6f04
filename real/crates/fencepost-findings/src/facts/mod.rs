//! What a search of `fencepost try` has found, as data. The engine fills these types, and this crate has their words.

pub(crate) mod jobs;

use super::causes::{Cause, Note};
use super::faults::{FaultType, InjectedFault};
use super::troubles::{Served, Trouble};
use fencepost_model::partition::Partition;
use fencepost_model::{Instant, Span, UseCase};
use jobs::{Culprit, JobDamage, JobFacts, JobTrigger, Position};
use serde::{Deserialize, Serialize};

/// The columns of a row with their values, sorted. Fields of nested JSON are columns of their own.
pub type Cells = Vec<(String, String)>;

/// The value that stands for any value of a column that varies, except for NULL.
pub const MASKED: &str = "*";
pub const NULL: &str = "NULL";
/// The value of a field that a JSON document or a hash does not have.
pub const MISSING: &str = "missing";
/// The columns with the full name of a Redis key, with the port and database of a row, and with the path of a call.
pub const KEY_COLUMN: &str = "(key)";
pub const HOME_COLUMN: &str = "(in)";
pub const TARGET_COLUMN: &str = "target";

/// A part of the outcome: a table, the keys or messages of one shape, or the calls to one address.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Item {
    pub kind: ItemKind,
    pub name: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ItemKind {
    Table,
    Keys,
    Calls,
    Messages,
    Lines,
    Answers,
}

impl ItemKind {
    pub fn named(self, name: impl Into<String>) -> Item {
        Item { kind: self, name: name.into() }
    }

    /// Whether something of this kind leaves the servers, and cannot be taken back.
    pub const fn is_sent(self) -> bool {
        matches!(self, ItemKind::Calls | ItemKind::Messages)
    }
}

fencepost_model::named! {
    /// The use of a table, a key or a column.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Role {
        /// it is compared
        Data = "data",
        /// it says who may work
        Lock = "lock",
        /// it belongs to the queue, and is not compared
        Queue = "queue",
        /// it may be missing, but must not be wrong
        Cache = "cache",
        /// it is not compared
        Noise = "noise",
    }
}

/// The reason to believe a role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Evidence {
    Said,
    Seen,
    Guessed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleOf {
    pub name: String,
    pub role: Role,
    pub evidence: Evidence,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Store {
    Postgres,
    Mysql,
    Redis,
    #[default]
    Other,
}

/// The way in which an attempt ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ending {
    Status(u16),
    Code(i32),
    Signal(i32),
    Dropped,
    Never,
}

/// An item as a run left it, against the most similar run without overlap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    pub item: Item,
    /// A row that only one of the two has.
    pub row: Cells,
    pub wrong: Wrong,
    /// Whether the item is keys with an expiry.
    pub expires: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wrong {
    /// The number of rows that were added, minus those that were removed.
    Count {
        found: i64,
        expected: i64,
    },
    /// `is_lost` says that several copies wrote it, and that it has not moved further than it should.
    Value {
        column: String,
        found: String,
        expected: String,
        is_lost: bool,
    },
    /// A time, or a number that depends on the time, is off by more than its tolerance.
    Distance {
        column: String,
    },
    /// The ids or tokens in this column name other rows.
    Link {
        column: String,
    },
    /// No run without overlap makes both this call and the one with this name.
    SentWith(String),
    Rows,
}

/// Something that is wrong or remarkable in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Symptom {
    /// The user's check failed, and printed this line.
    CheckFailed(String),
    /// No run without overlap leaves the item as it is.
    WrongData(Difference),
    /// Only a second try explains the item, or a call was made more often than the whole work makes it.
    Doubled(Difference),
    /// A copy has succeeded in spite of an error, and only the same error explains the item.
    ErrorIgnored(Difference),
    RepeatedJob(String),
    /// More copies succeeded than in any run without overlap.
    MoreSuccesses {
        found: Vec<Ending>,
        usual: Vec<Ending>,
    },
    /// A copy failed although nothing but the order was changed. `reason` is the server's message or its last line.
    Failed {
        attempt: usize,
        copy: usize,
        ending: Ending,
        reason: Option<String>,
    },
    Hung {
        attempt: usize,
        copy: usize,
    },
    /// This many copies were in the critical section at once. `permits` is `None` for a mutex.
    Crowded {
        holders: usize,
        permits: Option<usize>,
    },
    /// This lock stays taken for ever; `None` for a lock in a store of the user.
    Stuck(Option<String>),
    /// This key always gets an expiry, and is left without one.
    NoExpiry(String),
    /// A fault has cut off the write to this table or key, and the request or its retry answers as usual.
    Undone(String),
    /// The same for this call.
    Unsent(String),
    /// A fault has cut off the work after its write to this table or key, and each retry ends like this.
    Claimed(String, Ending),
    /// A request was refused with this ending, and has left something that it does not leave without overlap.
    RefusedWork(Difference, Ending),
    /// A copy that works alone loses this lock by its own renewal, and fails with this line.
    DroppedLock {
        copy: usize,
        lock: String,
        line: Option<String>,
    },
    /// The work of a worker is wrong, as far as it was watched for this long after the fault.
    Job {
        damage: JobDamage,
        watched: Span,
        culprit: Option<Culprit>,
    },
    /// Nothing has fired for this long, and this many ticks are missing.
    SkippedTicks(Span, u64),
    /// The data are right, but no run without overlap gives these answers.
    OtherAnswers {
        found: Vec<Ending>,
        usual: Vec<Ending>,
    },
    /// Any other note, with the names of the items or the lock that it concerns.
    Noted(Note, Vec<String>),
}

impl Symptom {
    pub const fn difference(&self) -> Option<&Difference> {
        match self {
            Symptom::WrongData(difference)
            | Symptom::Doubled(difference)
            | Symptom::RefusedWork(difference, _)
            | Symptom::ErrorIgnored(difference) => Some(difference),
            _ => None,
        }
    }

    pub const fn is_damage(&self) -> bool {
        !matches!(self, Symptom::OtherAnswers { .. } | Symptom::SkippedTicks(..) | Symptom::Noted(..))
    }
}

/// Something that keeps a result from being `ok`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Doubt {
    /// The testbed could not see or control something.
    Trouble(Trouble),
    /// A run ended after this many statements.
    Overfull(usize),
    /// It is not known what this statement wrote.
    Opaque(String),
    FailsAlone,
    /// An item that was only guessed to be a lock differs from every reference.
    GuessedLock(String),
    /// An item differs from every reference, and also between two repeats of one.
    Unstable(String),
    /// Keys with this shape were written after a stale read, and expire so that no reference shows their right value.
    ExpiredKey(String),
    /// A run has sent this call more often than any reference, and the outside has refused it in all of them.
    RefusedCall(String),
    /// A store of the user may hold data. The message is one that shows this.
    StoreData(Option<String>),
    /// Two copies had the lock at once, and their work cannot be seen.
    UnseenWork,
    BrokeDown(String),
    EndedEarly,
    /// Only a run with quick leaps has shown damage.
    Unconfirmed,
    /// Leaps may have hidden the second run of a job.
    HiddenRerun,
    /// Workers get none of the chosen faults.
    NoFault,
}

/// The bad luck that a finding needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trigger {
    Nothing,
    SameTime,
    /// One copy is late by this much.
    Order(Span),
    /// One copy is late by this much, which outlasts its lease.
    LongDelay(Span),
    TwoHolds,
    Lockstep,
    OneProcess,
    ThreeAttempts,
    Fault(InjectedFault, Circumstance),
    /// The fault of a worker; `None` if it needs none.
    Job(Option<JobTrigger>),
    /// The first two of this many faults.
    Faults(InjectedFault, InjectedFault, usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Circumstance {
    Plain,
    AtReply,
    AtRenewal,
    BeforeRelease,
    WhileOtherWaits,
    /// The fault hits a copy that waits for the lock.
    OnWaiter,
    /// The fault hits the idle connections of a copy whose statement is late.
    OnIdleConnection,
}

/// The things that decide which cure fits a cause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Situation {
    /// The store of the stale read, or else of the damaged data.
    pub store: Store,
    /// The store of the lock; `None` if there is no lock.
    pub lock: Option<Store>,
    pub damaged: Option<ItemKind>,
    /// Whether the damaged keys expire, and are filled from another store.
    pub is_cache: bool,
    /// Whether the lock is taken on several servers.
    pub is_quorum: bool,
    /// Whether a transaction reads one snapshot, as with `REPEATABLE READ`.
    pub has_snapshot: bool,
    pub changes_schema: bool,
    /// Whether a unique key has refused a row.
    pub has_duplicate: bool,
    /// Whether a copy acted on a read that another one had overtaken.
    pub has_stale_read: bool,
    /// Whether the race lies between the work of a single statement and its commit.
    pub is_in_statement: bool,
    pub has_killed_waiter: bool,
    pub has_workers: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Moment {
    /// The server has not seen the statement yet.
    Before,
    /// The statement has run outside a transaction, and has not committed yet.
    Inside,
    /// The server has answered, and the program has not seen the answer yet.
    After,
}

/// One line of a story.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    pub at: Instant,
    /// `None` for a server.
    pub copy: Option<usize>,
    pub deed: Deed,
    pub remark: Option<Remark>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remark {
    Blamed(Cause),
    StaleRead,
    Overtakes,
    Damage,
    ForeignLock,
    OrphanedLock,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Deed {
    /// A statement with its text.
    Statement(String, Result),
    Commits,
    RollsBack,
    Reads {
        name: String,
        value: Option<String>,
        is_locked: bool,
    },
    /// A write of a key, or of the damaged columns of a table. `None` removes the key.
    Writes {
        name: String,
        value: Option<String>,
        is_committed: bool,
    },
    Lock {
        name: String,
        is_table: bool,
        step: LockStep,
    },
    LeaseEnds {
        holder: usize,
        lock: String,
    },
    Prints(String),
    Starts,
    GoesOn,
    Late(Span, Position),
    Fault(InjectedFault, Option<Position>),
    Ends(Ending),
}

/// The result of a statement.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Result {
    InjectedError,
    Failed(String),
    SentWithKey,
    Sent(Option<u16>),
    Written,
    Uncommitted,
    Unmatched,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockStep {
    Takes(Option<Span>),
    TakesAndReleases,
    Renews,
    FindsTaken,
    Releases,
    Overwrites,
    Removes,
}

/// The findings with one cause, and the run that shows the first of them.
#[derive(Clone, Debug)]
pub struct Found {
    /// `None` for a note.
    pub cause: Option<Cause>,
    pub symptom: Symptom,
    pub names: Vec<String>,
    pub fails: bool,
    pub trigger: Trigger,
    /// The kinds of faults with which a search finds this again; empty for an order.
    pub faults: Vec<FaultType>,
    pub situation: Situation,
    /// The name for `--replay`.
    pub run: String,
    pub story: Vec<Line>,
}

/// Something that a search has left out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Omission {
    /// These columns are not compared, because timing decides whether they are filled, without overlap too.
    Stamps(Vec<(Item, String)>),
    StoreFaults,
    /// Only this many repeats of a statement, and the last, were places.
    Repeats(u32),
    JobRepeats(usize),
    /// These statements come only in some runs, or from an idle service, and were no places.
    Statements(Vec<String>),
    DataLoss,
    OneProcess,
    TwoProcesses,
    /// The orders in which the first requests create tables.
    SetUp,
    /// Faults in the jobs of a service, and delayed jobs.
    Jobs,
    /// Workers get no errors, server faults or clock steps.
    WorkerFaults,
    /// SIGTERM ends a copy at once.
    Deployments,
    SingleWorker,
    /// The data in etcd, ZooKeeper or Consul.
    ServerData,
    /// The program shows no work, so only its lock was judged.
    Work,
    /// Leases that are longer than this one, which was assumed.
    Lease(Span),
    /// All turns of an endless loop but the first.
    LaterTurns,
    /// These names of `accept` have matched nothing.
    Accepted(Vec<String>),
    /// These names of `role` have matched nothing.
    Roles(Vec<String>),
}

/// The things that a report needs besides the results.
#[derive(Clone, Debug, Default)]
pub struct Setting {
    pub command: String,
    /// The command-line options that repeat this setup, each followed by a space.
    pub options: String,
    /// Says what each copy is given to do, such as ` that each get POST /buy`.
    pub work: String,
    /// This machine's share of the runs; `None` for all of them.
    pub partition: Option<Partition>,
    pub use_case: Option<UseCase>,
    /// The real time that each run has taken so far; `None` before the first.
    pub time_per_run: Option<Span>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tried {
    Order,
    Deployment,
    Kill,
    Fault(FaultType),
    Delay,
}

/// The state of a search.
#[derive(Clone, Debug, Default)]
pub struct Searched {
    pub copies: usize,
    /// `None` unless the copies never end.
    pub job: Option<JobFacts>,
    pub servers: Vec<Served>,
    /// The answers of the copies if they work one after the other, and the items that they change then.
    pub endings: Vec<Ending>,
    pub changed: Vec<Item>,
    /// The columns that are not compared. An empty name stands for all of them.
    pub masked: Vec<(Item, String)>,
    pub roles: Vec<RoleOf>,
    pub found: Vec<Found>,
    /// The longest pause that does no damage, and the shortest that does.
    pub margin: Option<(Span, Span)>,
    pub floor: Option<Span>,
    /// The kind of each run that was judged, and the number of all runs that were done.
    pub tried: Vec<Tried>,
    pub done: usize,
    pub planned: usize,
    /// The number of runs that did not get to their place.
    pub missed: usize,
    pub omissions: Vec<Omission>,
    pub doubts: Vec<Doubt>,
    pub is_cold: bool,
    /// The story of the run that `--replay` has named; `None` in a search.
    pub replayed: Option<Vec<Line>>,
    pub contacts: Vec<String>,
    pub files: Vec<String>,
}
