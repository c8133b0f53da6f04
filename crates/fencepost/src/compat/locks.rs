//! The names in the locks, stores and workloads that ship.

/// See [`fencepost_catalogue::naive`].
pub mod naive {
    pub use fencepost_catalogue::naive::{DESCRIPTOR, NaiveLock, NaiveSettings, VoteMethod, shipped};

    renamed! {
        Write => VoteMethod;
    }

    use fencepost_lock::AnyLock;
    use fencepost_model::{Descriptor, Plan, Roster};
    use fencepost_sim::{ClientContext, Projection, Server, SimSystem};
    use std::rc::Rc;

    #[deprecated = "use `shipped`"]
    pub struct Naive;

    impl SimSystem for Naive {
        fn descriptor(&self) -> Descriptor {
            DESCRIPTOR
        }

        fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
            (shipped().server)(plan, index)
        }

        fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
            (shipped().lock)(client)
        }

        fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection> {
            (shipped().projection)(plan, roster)
        }
    }
}

#[deprecated = "use `paxos`"]
pub mod quorum {
    pub use crate::paxos::*;

    renamed! {
        Defect => PaxosDefect;
        Proof => PaxosProof;
        QuorumLock<E, P> => PaxosLock;
        QuorumSettings => PaxosSettings;
    }
}

/// See [`fencepost_catalogue::raft`].
pub mod raft {
    pub use fencepost_catalogue::raft::{
        DESCRIPTOR, Deadline, HolderQuery, LockTable, LockView, RaftCommand, RaftDefect, RaftLock, RaftLog,
        RaftOutcome, RaftProof, RaftSettings, ReplicatedState, TurnWatch, service, shipped, system,
    };

    renamed! {
        Command => RaftCommand;
        MyTurn => TurnWatch;
        Outcome => RaftOutcome;
        View => LockView;
        WhoHolds => HolderQuery;
        Defect => RaftDefect;
        Proof => RaftProof;
    }
}

/// See [`fencepost_catalogue::redis`].
pub mod redis {
    pub use fencepost_catalogue::redis::{
        DESCRIPTOR, FailedRenewal, Keys, RedisDefect, RedisLock, RedisProof, RedisSettings, WaitBy, shipped,
        system,
    };

    renamed! {
        Defect => RedisDefect;
        Proof<E> => RedisProof;
    }

    #[deprecated = "use `impl SimSystem`"]
    pub type Redis<F> = <F as super::SystemOf>::System;
}

/// See [`fencepost_catalogue::redis_failover`].
pub mod redis_failover {
    pub use fencepost_catalogue::redis_failover::{
        DESCRIPTOR, FailoverSettings, PromotedBy, ReplicaSettings, shipped, system,
    };

    renamed! {
        Promotion => PromotedBy;
    }

    #[deprecated = "use `impl SimSystem`"]
    pub type RedisFailover<F> = <F as super::SystemOf>::System;
}

/// See [`fencepost_catalogue::redlock`].
pub mod redlock {
    pub use fencepost_catalogue::redlock::{
        DESCRIPTOR, NodePersistence, RedlockDefect, RedlockLock, RedlockProof, RedlockSettings, RequestOrder,
        shipped, system,
    };

    renamed! {
        Defect => RedlockDefect;
        Proof => RedlockProof;
        Asks => RequestOrder;
        Durability => NodePersistence;
    }

    #[deprecated = "use `impl SimSystem`"]
    pub type Redlock<F> = <F as super::SystemOf>::System;
}

/// See [`fencepost_catalogue::stores`].
pub mod stores {
    pub use fencepost_catalogue::stores::Purpose;

    pub mod kv {
        pub use fencepost_catalogue::stores::kv::{
            Answer, CleanUp, Command, Entry, Eviction, KeyLimit, KeyState, KeyValue, Keyspace, KvServer,
            Pace, Persistence, PubSub, RequiredCopies, Script, SimKeyValue, SimSubscription,
            SubscriptionConnection, SubscriptionRequest,
        };
        #[doc(hidden)]
        pub use fencepost_catalogue::stores::kv::{
            FailoverClient, FailoverGroup, LuaArgument, LuaCall, text_of, value_of,
        };

        renamed! {
            Row => KeyState;
            SimLine => SimSubscription;
            Copies => RequiredCopies;
            Listening => SubscriptionRequest;
        }

        #[doc(hidden)]
        #[deprecated = "use `SubscriptionConnection`"]
        pub use fencepost_catalogue::stores::kv::SubscriptionConnection as Line;

        pub mod failover {
            pub use fencepost_catalogue::stores::kv::failover::{
                FailoverManager, FailoverTimes, Sentinel, SentinelSettings, SimFailoverKeyValue,
            };

            renamed! {
                Manager => FailoverManager;
                ManagerTimes => FailoverTimes;
                SentinelTimes => SentinelSettings;
            }
        }
    }

    pub mod log {
        pub use fencepost_catalogue::stores::log::{
            AppliedEntry, CommandId, CommandOutcome, LogAnswer, LogClient, LogDefects, LogRequest, LogServer,
            LogSettings, Members, PendingCommand, Proposal, ReadMode, SimMembers, StateMachine,
        };

        renamed! {
            Answer<A, V> => LogAnswer;
            Ask<C, Q, W> => LogRequest;
            Called<A> => CommandOutcome;
            Calls => PendingCommand;
            Name => CommandId;
            Told => AppliedEntry;
            LogFlaws => LogDefects;
            Reads => ReadMode;
        }

        #[doc(hidden)]
        #[deprecated = "use `StateMachine`"]
        pub use fencepost_catalogue::stores::log::StateMachine as Machine;

        /// See [`fencepost_catalogue::stores::log::properties`].
        pub mod properties {
            pub use fencepost_catalogue::stores::log::properties::{
                ELECTION_SAFETY, ElectionSafety, LEADER_COMPLETENESS, LOG_MATCHING, LeaderCompleteness,
                LogMatching, NAMES, STATE_MACHINE_SAFETY, StateMachineSafety, all,
            };
        }
    }

    pub mod register {
        pub use fencepost_catalogue::stores::register::{
            AcceptedVersion, Acceptor, Ballot, BallotCheck, RegisterAnswer, RegisterRequest, RegisterServer,
            RegisterState, Registers, SimRegisters, SyncPolicy, Version,
        };

        renamed! {
            Ballots => BallotCheck;
            Register => RegisterState;
            Answer => RegisterAnswer;
            Request => RegisterRequest;
            Durability => SyncPolicy;
            Accepted => AcceptedVersion;
        }
    }

    /// See [`fencepost_catalogue::stores::consul`].
    pub mod consul {
        pub use fencepost_catalogue::stores::consul::{
            ConsulAnswer, ConsulCommand, ConsulDeadline, ConsulFolder, ConsulKey, ConsulQuery,
            ConsulSessionId, ConsulState, ConsulView, KeyChange, SessionOptions,
        };
    }

    /// See [`fencepost_catalogue::stores::etcd`].
    pub mod etcd {
        pub use fencepost_catalogue::stores::etcd::{
            EtcdAnswer, EtcdCommand, EtcdKey, EtcdKeyspace, EtcdQuery, EtcdTransaction, EtcdView,
            KeyCondition, KeyDeletion, KeyOperation, KeySelection, LeaseId, Revision,
        };
    }

    /// See [`fencepost_catalogue::stores::files`].
    pub mod files {
        pub use fencepost_catalogue::stores::files::Mount;
    }

    /// See [`fencepost_catalogue::stores::kubernetes`].
    pub mod kubernetes {
        pub use fencepost_catalogue::stores::kubernetes::{
            LeaseAnswer, LeaseObject, LeaseObjects, LeaseQuery, LeaseRecord, LeaseUpdate,
        };
    }

    /// See [`fencepost_catalogue::stores::sql`].
    pub mod sql {
        pub use fencepost_catalogue::stores::sql::{
            Dialect, Isolation, LockScope, NamedLock, PoolMode, RowCondition, RowStatement, RowValues,
            RowWrites, SessionEffect, SqlAnswer, SqlEngine, SqlError, SqlRow, SqlRules, SqlSessionId,
            SqlSettings, SqlTime, StandbyMode, Statement,
        };
    }

    /// See [`fencepost_catalogue::stores::zookeeper`].
    pub mod zookeeper {
        pub use fencepost_catalogue::stores::zookeeper::{
            NodePath, RequestId, Tree, Znode, ZooKeeperAnswer, ZooKeeperCommand, ZooKeeperQuery,
            ZooKeeperSessionId, ZooKeeperView, Zxid,
        };
    }
}

/// See [`fencepost_catalogue::workloads`].
pub mod workloads {
    pub use fencepost_catalogue::workloads::{BASIC, BasicWorkload, UseCaseWorkload};

    #[deprecated = "use `BASIC`"]
    #[allow(non_upper_case_globals, reason = "it was a unit struct")]
    pub const Register: BasicWorkload = {
        let [it, _, _] = BASIC;
        it
    };

    #[deprecated = "use `BASIC`"]
    #[allow(non_upper_case_globals, reason = "it was a unit struct")]
    pub const Counter: BasicWorkload = {
        let [_, it, _] = BASIC;
        it
    };

    #[deprecated = "use `BASIC`"]
    #[allow(non_upper_case_globals, reason = "it was a unit struct")]
    pub const Nested: BasicWorkload = {
        let [_, _, it] = BASIC;
        it
    };
}

/// Lets an old system type keep its parameter, which a type alias must use.
#[doc(hidden)]
pub trait SystemOf {
    type System;
}

impl<F> SystemOf for F {
    type System = fencepost_catalogue::ExternalSystem;
}

/// See [`fencepost_catalogue::paxos`].
pub mod paxos {
    pub use fencepost_catalogue::paxos::{
        DESCRIPTOR, PaxosDefect, PaxosLock, PaxosProof, PaxosSettings, shipped, system,
    };
}
