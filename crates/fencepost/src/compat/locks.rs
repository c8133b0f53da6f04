//! The old names in the locks, stores and workloads that ship.

/// See [`fencepost_catalogue::naive`].
pub mod naive {
    pub use fencepost_catalogue::naive::*;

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
    pub use fencepost_catalogue::paxos::*;

    renamed! {
        Defect => PaxosDefect;
        Proof => PaxosProof;
        QuorumLock<E, P> => PaxosLock;
        QuorumSettings => PaxosSettings;
    }
}

/// See [`fencepost_catalogue::raft`].
pub mod raft {
    pub use fencepost_catalogue::raft::*;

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
    pub use fencepost_catalogue::redis::*;

    renamed! {
        Defect => RedisDefect;
        Proof<E> => RedisProof;
    }

    #[deprecated = "use `impl SimSystem`"]
    pub type Redis<F> = <F as super::SystemOf>::System;
}

/// See [`fencepost_catalogue::redis_failover`].
pub mod redis_failover {
    pub use fencepost_catalogue::redis_failover::*;

    renamed! {
        Promotion => PromotedBy;
    }

    #[deprecated = "use `impl SimSystem`"]
    pub type RedisFailover<F> = <F as super::SystemOf>::System;
}

/// See [`fencepost_catalogue::redlock`].
pub mod redlock {
    pub use fencepost_catalogue::redlock::*;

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
    pub use fencepost_catalogue::stores::*;

    pub mod kv {
        pub use fencepost_catalogue::stores::kv::*;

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
            pub use fencepost_catalogue::stores::kv::failover::*;

            renamed! {
                Manager => FailoverManager;
                ManagerTimes => FailoverTimes;
                SentinelTimes => SentinelSettings;
            }
        }
    }

    pub mod log {
        pub use fencepost_catalogue::stores::log::*;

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
    }

    pub mod register {
        pub use fencepost_catalogue::stores::register::*;

        renamed! {
            Ballots => BallotCheck;
            Register => RegisterState;
            Answer => RegisterAnswer;
            Request => RegisterRequest;
            Durability => SyncPolicy;
            Accepted => AcceptedVersion;
        }
    }
}

/// See [`fencepost_catalogue::workloads`].
pub mod workloads {
    pub use fencepost_catalogue::workloads::*;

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
