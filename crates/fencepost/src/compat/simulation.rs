//! The names in the modules with which locks, servers and properties are written.

/// See [`fencepost_check`].
pub mod check {
    #[doc(hidden)]
    pub use fencepost_check::compat;
    pub use fencepost_check::{
        Belief, BeliefPeriod, EventSource, Findings, Judge, LockState, Needs, NodeIncidents, NodePromise,
        NodeRoles, PromisePeriod, Promises, Properties, Property, Rules, RunEnd, Tenure, TenurePeriod,
        Timeline,
    };

    renamed! {
        End => RunEnd;
        Scene => LockState;
    }

    pub use fencepost_check::compat::Teller;

    pub use property::properties;

    #[cfg(feature = "full")]
    #[deprecated = "use `history`"]
    pub mod history {
        pub use crate::history::*;

        renamed! {
            Event => HistoryEvent;
            Value => CallValue;
            Examiner => HistoryJudge;
            Names => NameTable;
            Doubt => Uncertainty;
            Opinion => HistoryVerdict;
            Row => PropertyVerdict;
            Story => ViolationKind;
            Witness => CitedEvent;
            Lease => LeaseTerm;
            Rules => HistoryRules;
        }

        #[doc(hidden)]
        #[deprecated = "use `ObjectId`"]
        pub use fencepost_history::ObjectId as KeyId;

        #[doc(hidden)]
        #[deprecated = "use `HistoryOwnerId`"]
        pub use fencepost_history::HistoryOwnerId as WhoId;

        pub mod judge {
            pub use crate::history::judge::*;

            renamed! {
                Examiner => HistoryJudge;
            }

            pub mod flaw {
                pub use crate::history::judge::flaw::*;

                #[doc(hidden)]
                #[deprecated = "use `FlawChoice`"]
                pub use fencepost_history::judge::flaw::FlawChoice as Wrong;

                #[doc(hidden)]
                #[deprecated = "use `NoFlaw`"]
                pub use fencepost_history::judge::flaw::NoFlaw as Sound;
            }
        }

        pub mod read {
            pub use crate::history::read::*;

            renamed! {
                Refusal => ReadError;
                Clocks => TimeRequirements;
            }
        }

        #[deprecated = "use `check::export`"]
        pub mod write {
            use fencepost_check::Rules;
            use fencepost_model::{Event, Roster};
            use std::sync::Arc;

            #[deprecated = "use `edn`"]
            pub fn edn(roster: &Arc<Roster>, rules: &Arc<Rules>, events: &[Event]) -> String {
                fencepost_check::export::edn(roster, rules, events)
            }

            #[deprecated = "use `lines`"]
            pub fn lines(roster: &Arc<Roster>, rules: &Arc<Rules>, events: &[Event]) -> String {
                fencepost_check::export::lines(roster, rules, events)
            }
        }
    }

    pub mod measure {
        pub use fencepost_check::measure::{
            ContentionMetrics, Death, GrantTaken, Histogram, Measures, MonitoredLock, Recovery, TimeShares,
            Victim, Window, fairness_ppm,
        };

        renamed! {
            Bereft => Victim;
        }
    }

    pub mod property {
        #[doc(hidden)]
        pub use fencepost_check::property::CallerLimits;
        pub use fencepost_check::property::{
            Available, BoundedHold, Capacity, Complete, DeadlockFree, EventSource, ExclusiveBelief,
            ExclusiveEffect, ExclusiveGrant, Fair, Fencing, Invariant, KeepsRenewing, KeepsServing,
            LeaseExpires, NoLostUpdate, Ownership, Progress, Properties, Property, Reentrant, RunEnd,
            StableRead, Truthful, UsableLease, WellBehaved,
        };

        renamed! {
            End => RunEnd;
        }

        pub use fencepost_check::compat::Teller;

        #[deprecated = "use `Properties::built_in_and`"]
        pub fn properties() -> Vec<Box<dyn Property>> {
            Properties::built_in_boxed()
        }

        /// See [`fencepost_check::property::log`].
        pub mod log {
            pub use fencepost_check::property::log::{
                ELECTION_SAFETY, ElectionSafety, LEADER_COMPLETENESS, LOG_MATCHING, LeaderCompleteness,
                LogMatching, NAMES, STATE_MACHINE_SAFETY, StateMachineSafety, all,
            };
        }
    }

    /// See [`fencepost_check::export`].
    pub mod export {
        pub use fencepost_check::export::{edn, lines};
    }
}

/// See [`fencepost_lock`].
pub mod lock {
    pub use fencepost_lock::{
        AcquireError, AcquireRequest, Acquired, AnyLock, AnyProof, CheckResult, Decision, DrawnTime, Either,
        Env, EnvRng, ErasedLock, Extended, Grant, Guard, Lease, LeaseChange, LocalBoxFuture, Lock, LockLost,
        Notify, ObservedEnv, Owner, Receiver, ReentryResult, Released, Reply, Resource, ResourceOperation,
        ResourceReply, ResourceRequest, ResourceResult, Sender, Status, TaskHandle, Ticket, Transaction,
        TransactionId, Workload, channel, join_all, probe, race, timeout,
    };

    renamed! {
        Draw => DrawnTime;
        Lost => LockLost;
        News => LeaseChange;
        Ask => AcquireRequest;
        Entered => ReentryResult;
        Erased<L> => ErasedLock;
        Denied => AcquireError;
        Act => ResourceOperation;
        Checked => CheckResult;
        Ruling => ResourceResult;
    }

    #[doc(hidden)]
    #[deprecated = "use `ObservedEnv`"]
    pub use fencepost_lock::ObservedEnv as Observed;
}

/// See [`fencepost_model`].
pub mod model {
    pub use fencepost_model::{
        Access, AfterOutage, Alternative, Assumption, BeliefEnd, Bound, Bounds, Budget, Call, CallerFlaw,
        CaseId, Cause, Claim, ClaimContext, ClientEvent, ClientPlan, Commit, DamageWording, DefectSpec,
        Descriptor, Digest, Direction, DiskPlan, Distribution, Disturbance, DrawKey, DrawParameters,
        DrawPurpose, EndOfRun, EndReason, Event, EventKind, Evidence, Exceeded, Fault, FaultEnd, FaultFacts,
        FaultId, FaultImpact, FaultKind, FaultParameter, FaultScope, Features, Finding, GENERATOR, Gate,
        Hazard, Impairment, Instant, Judgement, LeaseFlaw, LockEntry, LockId, LockKind, LogChange,
        MachineEntry, MachineId, MachinePlan, MachineSpec, MakeValue, MappedSettings, Mode, Mono,
        NetworkPlan, NodeId, OlderDefaults, OpTag, OptionConflict, Origin, OutageCause, Outcome, OwnerEntry,
        OwnerId, PLAN_FORMAT, PacketFault, PartitionShape, Placement, Plan, PlannedFault, Point, PointKind,
        Preset, PresetOption, ProcessEntry, ProcessId, ProcessRole, ProgramFailure, PropertyReport,
        ProtocolFlaw, Quantity, Refusal, ResourceEvent, Roster, RowChange, ServerReport, ServerReports,
        ServiceLevel, SettingKind, SettingSpec, SettingValue, Settings, ShownAs, Site, Slot, Span, Split,
        Standing, StopFlag, StoreEvent, StoreValue, Struck, Target, TenureEvent, TenureId, Token, Tolerance,
        ToleranceContext, ToleratedAmount, TraceEvent, Trigger, TriggerEvent, UnclearReason, UnusedSettings,
        UnusedValue, UseCase, VERSION, VariantPlan, Verdict, Violation, Wall, WorkloadPlan, WorkloadSpec,
        WorldEvent, named,
    };
    #[doc(hidden)]
    pub use fencepost_model::{
        ClientProfile, LeaseTime, Offer, ProgramFlaw, comment, compat, number_text, partition, shell,
    };

    renamed! {
        Cast => Roster;
        Context<'a> => ClaimContext;
        Surroundings<'a> => ToleranceContext;
        Purpose => DrawPurpose;
        Datum => StoreValue;
        Upset => PacketFault;
        Limit => ToleratedAmount;
        Stand => Tolerance;
        Law => Distribution;
        Mapped => MappedSettings;
        Misfit => OptionConflict;
        Why => UnclearReason;
    }

    #[deprecated = "use `model::property_name`"]
    pub mod word {
        pub use crate::model::property_name::*;

        #[deprecated = "use `OPERATION_PROPERTIES`"]
        pub const OF_OPERATIONS: &[&str] = OPERATION_PROPERTIES;

        #[deprecated = "use `is_operation_property`"]
        pub fn is_of_operations(property: &str) -> bool {
            is_operation_property(property)
        }

        #[deprecated = "use `plain_description`"]
        pub fn in_plain_words(property: &str) -> &str {
            plain_description(property)
        }
    }

    /// See [`fencepost_model::format_number`].
    pub mod format_number {
        pub use fencepost_model::format_number::{UPGRADE_HELP, newer};
    }

    /// See [`fencepost_model::property_name`].
    pub mod property_name {
        pub use fencepost_model::property_name::{
            AVAILABLE, BOUNDED_HOLD, CAPACITY, COMPLETE, DEADLOCK_FREE, ELECTION_SAFETY, EXCLUSIVE_BELIEF,
            EXCLUSIVE_EFFECT, EXCLUSIVE_GRANT, FAIR, FENCING, KEEPS_RENEWING, KEEPS_SERVING,
            LEADER_COMPLETENESS, LEASE_EXPIRES, LOG_MATCHING, NO_LOST_UPDATE, ON_REQUEST,
            OPERATION_PROPERTIES, OWNERSHIP, PROGRESS, PROPERTIES, REENTRANT, SEEN_BY_CALLERS,
            SEEN_BY_CLIENTS, STABLE_READ, STATE_MACHINE_SAFETY, TRUTHFUL, USABLE_LEASE, WELL_BEHAVED,
            is_added, is_operation_property, is_seen_by_clients, is_seen_in_real_systems,
            is_seen_in_services, plain_description,
        };
    }
}

/// See [`fencepost_scenario`].
pub mod scenario {
    use fencepost_model::PlannedFault;
    pub use fencepost_scenario::{
        ADVICE_FORMAT, Advice, ChosenPreset, ClaimLimits, ClockFigures, Diagnostic, Diagnostics, Environment,
        ExpectationChange, Expectations, ExternalLock, FailoverFigures, GcLog, HoldFigures, LeastTolerance,
        LockList, LogSource, MAX_FILE_BYTES, MESSAGE_KINDS, NewExpectation, PauseListError, PauseListOptions,
        PlanSeries, RequiredTolerance, SCENARIO_FORMAT, SOMETIMES_EVENTS, Scenario, TRANSPORTS, TimeSample,
        Variant, Vocabulary, accept, advice_schema, nearest, parse, parse_advice, parse_gc_log,
        parse_pause_list, pasted_character, schema, synonyms_of, write_fault,
    };
    #[doc(hidden)]
    pub use fencepost_scenario::{Adjustment, FENCED, Follows, STRICT_FORMAT, drawn};

    renamed! {
        Acceptance => ExpectationChange;
        Accepted => NewExpectation;
        Floor => RequiredTolerance;
        Holds => HoldFigures;
        Least => LeastTolerance;
        Sample => TimeSample;
        Source => LogSource;
        Expect => Expectations;
        Guest => ExternalLock;
        Mistake => Diagnostic;
        Mistakes => Diagnostics;
        Chosen => ChosenPreset;
        Within => ClaimLimits;
    }

    #[deprecated = "use `parse_gc_log`"]
    pub fn gc_log(log: &[u8]) -> GcLog {
        parse_gc_log(log)
    }

    #[deprecated = "use `MAX_FILE_BYTES`"]
    pub const LARGEST: usize = MAX_FILE_BYTES;

    #[deprecated = "use `SOMETIMES_EVENTS`"]
    pub const SIGHTS: &[(&str, &str)] = SOMETIMES_EVENTS;

    #[deprecated = "use `write_fault`"]
    pub fn written(fault: &PlannedFault) -> String {
        write_fault(fault)
    }

    pub mod keys {
        pub use fencepost_scenario::keys::{
            ADVICE, ADVICE_TABLES, AT_POINT, BUDGET, CLIENTS, CLOCK, CLOCK_FIGURES, DISK, DISTRIBUTION,
            ENVIRONMENT, EXPECT, FAILOVER, FAULT, FLOOR, HOLDS, HazardUnit, KeySpec, KeyType, NETWORK, ON,
            PAUSES, QUANTILES, SAMPLE, TIMING_KEYS, TOP, TableSpec, VARIANT, WORKLOAD, WordKind, fault_kinds,
            tables,
        };

        renamed! {
            Measure => HazardUnit;
            Noun => WordKind;
            Takes => KeyType;
            Table => TableSpec;
            Key => KeySpec;
        }

        #[deprecated = "use `TIMING_KEYS`"]
        pub const PLACINGS: &[&str] = TIMING_KEYS;

        #[deprecated = "use `DISTRIBUTION`"]
        pub const LAW: TableSpec = DISTRIBUTION;
    }
}

/// See [`fencepost_sim`].
pub mod sim {
    use fencepost_model::{Plan, Roster};
    pub use fencepost_sim::{
        Branch, BranchResult, ClientContext, ConnectionId, DeathCause, DedicatedConnection, Disk, EPOCH,
        FaultOutcome, FaultPlace, FaultPlaceKind, FaultPlaceListing, Heartbeat, LinkId, MachineClock,
        MessageLabel, NoProjection, PROBE, Pid, Projection, RESOURCE, ReplyTo, ReportedState, RunAllocator,
        RunBuffers, RunOptions, RunResult, Runtime, Server, ServerContext, Service, ServiceSetup, SimEnv,
        SimSystem, SimTask, StartKind, TenureChange, Topology, WallClocks, WithDescriptor, WithProjection,
        roster_of, run, run_branches, run_on,
    };
    #[doc(hidden)]
    pub use fencepost_sim::{INTERRUPTED, Interruption, NotStarted, RealRun, StatedPromises};

    renamed! {
        Described<S> => WithDescriptor;
        Projected<S> => WithProjection;
        Fate => FaultOutcome;
        Ground => Runtime;
        Line => DedicatedConnection;
        Label => MessageLabel;
        Place => FaultPlace;
        PlaceKind => FaultPlaceKind;
        Places => FaultPlaceListing;
        Pulse => Heartbeat;
        Boot => StartKind;
        Death => DeathCause;
        Spare => RunBuffers;
        Stage => Topology;
        ClientSite => ClientContext;
    }

    #[deprecated = "use `roster_of`"]
    pub fn cast_of(plan: &Plan) -> Roster {
        roster_of(plan)
    }
}

/// See [`fencepost_history`].
#[cfg(feature = "full")]
pub mod history {
    pub use fencepost_history::{
        Action, Atom, CallValue, Certainty, CitedEvent, CounterExample, HistoryEvent, HistoryJudge,
        HistoryOwnerId, HistoryRules, HistoryVerdict, LeaseTerm, Model, NameTable, ObjectId, Phase,
        PropertyVerdict, Report, Stamp, Uncertainty, ViolationKind, judge_all,
    };

    /// See [`fencepost_history::judge`].
    pub mod judge {
        pub use fencepost_history::judge::HistoryJudge;

        /// See [`fencepost_history::judge::flaw`].
        pub mod flaw {
            pub use fencepost_history::judge::flaw::{Flaw, FlawChoice, Mutant, NoFlaw};
        }
    }

    /// See [`fencepost_history::read`].
    pub mod read {
        pub use fencepost_history::read::{
            DateOrder, EventOrder, FieldName, Format, LinePattern, OpName, OtherGuess, ReadError, ReadNote,
            ReadOptions, Reader, Skipped, TimeRequirements, TimeUnit, UtcOffset, WrittenTime, place,
            printable,
        };

        /// See [`fencepost_history::read::limits`].
        pub mod limits {
            pub use fencepost_history::read::limits::{
                DEPTH, KEYS, LINE_BYTES, OWNERS, RECORD_BYTES, SORTED_EVENTS, TEXT_BYTES, VALUES, WORDS,
            };
        }
    }
}
