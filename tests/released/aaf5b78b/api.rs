//! The API of this release. Written by `record_api.py`; the macros are in `../api_macros.rs`.

const _: fn() = || {
    { use fencepost::{Catalogue, ComparedLocks, ComparisonResult, ComparisonTrial, Exit, LockComparison, LockDifference, PropertyResult, Refused, ReplayError,
    Replayed, Row, RunEvent, RunRequest, ScenarioIndex, Seeds, Selection, Shrunk, StandingKind, StopFlag, Summary, SweepOptions, Trial, TrialResult,
    VerifyResult, VerifyTrial, ViolationSignature, catalogue, compare, exact_interval, replay, run_cli, scenario, shrink, shrink_found, sweep, sweep_and_store,
    sweep_into, verify}; }
    { use fencepost::advise::{AdviceResult, AdviseOptions, Agreement, BaselineFigures, ExpectedLoss, HazardFrequency, HazardOutcome, HazardResult, Headroom,
    HeadroomLoss, HeadroomLossReason, LongWork, MeasuredTolerance, MissingFigure, OptionDifference, PlaceSample, Proposal, Remedy, SuggestedChange,
    ToleranceCell, ToleranceDoubt, ToleranceMap, TwoHolders, advise, amount, changes, deployment, environment_key, formula, headroom_losses, may_idle_out,
    sweep, undercuts}; }
    { use fencepost::check::{Belief, BeliefPeriod, EventSource, Findings, Judge, LockState, Needs, NodeIncidents, NodePromise, NodeRoles, PromisePeriod,
    Promises, Properties, Property, Rules, RunEnd, Tenure, TenurePeriod, Timeline, properties}; }
    { use fencepost::check::export::{edn, lines}; }
    { use fencepost::check::history::{Action, Atom, CallValue, Certainty, CitedEvent, CounterExample, HistoryEvent, HistoryJudge, HistoryOwnerId, HistoryRules,
    HistoryVerdict, LeaseTerm, Model, NameTable, ObjectId, Phase, PropertyVerdict, Report, Stamp, Uncertainty, ViolationKind, judge_all}; }
    { use fencepost::check::history::judge::{HistoryJudge}; }
    { use fencepost::check::history::judge::flaw::{Flaw, FlawChoice, Mutant, NoFlaw}; }
    { use fencepost::check::history::read::{DateOrder, EventOrder, FieldName, Format, LinePattern, OpName, OtherGuess, ReadError, ReadNote, ReadOptions, Reader,
    Skipped, TimeRequirements, TimeUnit, UtcOffset, WrittenTime, place, printable}; }
    { use fencepost::check::history::read::limits::{DEPTH, KEYS, LINE_BYTES, OWNERS, RECORD_BYTES, SORTED_EVENTS, TEXT_BYTES, VALUES, WORDS}; }
    { use fencepost::check::history::write::{edn, lines}; }
    { use fencepost::check::measure::{ContentionMetrics, Death, GrantTaken, Histogram, Measures, MonitoredLock, Recovery, TimeShares, Victim, Window,
    fairness_ppm}; }
    { use fencepost::check::property::{Available, BoundedHold, Capacity, Complete, DeadlockFree, EventSource, ExclusiveBelief, ExclusiveEffect, ExclusiveGrant,
    Fair, Fencing, Invariant, KeepsRenewing, KeepsServing, LeaseExpires, NoLostUpdate, Ownership, Progress, Properties, Property, Reentrant, RunEnd, StableRead,
    Truthful, UsableLease, WellBehaved, properties}; }
    { use fencepost::check::property::log::{ELECTION_SAFETY, ElectionSafety, LEADER_COMPLETENESS, LOG_MATCHING, LeaderCompleteness, LogMatching, NAMES,
    STATE_MACHINE_SAFETY, StateMachineSafety, all}; }
    { use fencepost::detection::{AttemptLimits, DetectionMethod, DetectionResult, PlantedDefect, false_alarms, planted, search_for_defect}; }
    { use fencepost::history::{Action, Atom, CallValue, Certainty, CitedEvent, CounterExample, HistoryEvent, HistoryJudge, HistoryOwnerId, HistoryRules,
    HistoryVerdict, LeaseTerm, Model, NameTable, ObjectId, Phase, PropertyVerdict, Report, Stamp, Uncertainty, ViolationKind, judge_all}; }
    { use fencepost::history::judge::{HistoryJudge}; }
    { use fencepost::history::judge::flaw::{Flaw, FlawChoice, Mutant, NoFlaw}; }
    { use fencepost::history::read::{DateOrder, EventOrder, FieldName, Format, LinePattern, OpName, OtherGuess, ReadError, ReadNote, ReadOptions, Reader,
    Skipped, TimeRequirements, TimeUnit, UtcOffset, WrittenTime, place, printable}; }
    { use fencepost::history::read::limits::{DEPTH, KEYS, LINE_BYTES, OWNERS, RECORD_BYTES, SORTED_EVENTS, TEXT_BYTES, VALUES, WORDS}; }
    { use fencepost::lock::{AcquireError, AcquireRequest, Acquired, AnyLock, AnyProof, CheckResult, Decision, DrawnTime, Either, Env, EnvRng, ErasedLock,
    Extended, Grant, Guard, Lease, LeaseChange, LocalBoxFuture, Lock, LockLost, Notify, ObservedEnv, Owner, Receiver, ReentryResult, Released, Reply, Resource,
    ResourceOperation, ResourceReply, ResourceRequest, ResourceResult, Sender, Status, TaskHandle, Ticket, Transaction, TransactionId, Workload, channel,
    join_all, probe, race, timeout}; }
    { use fencepost::margin::{Axis, ClaimedTolerance, FailingRun, Margin, MarginOptions, MarginProgress, PropertyThreshold, Rate, ThresholdPattern, margin,
    margin_heard, rates}; }
    { use fencepost::model::{Access, AfterOutage, Alternative, Assumption, BeliefEnd, Bound, Bounds, Budget, Call, CallerFlaw, CaseId, Cause, Claim,
    ClaimContext, ClientEvent, ClientPlan, Commit, DamageWording, DefectSpec, Descriptor, Digest, Direction, DiskPlan, Distribution, Disturbance, DrawKey,
    DrawParameters, DrawPurpose, EndOfRun, EndReason, Event, EventKind, Evidence, Exceeded, Fault, FaultEnd, FaultFacts, FaultId, FaultImpact, FaultKind,
    FaultParameter, FaultScope, Features, Finding, GENERATOR, Gate, Hazard, Impairment, Instant, Judgement, LeaseFlaw, LockEntry, LockId, LockKind, LogChange,
    MachineEntry, MachineId, MachinePlan, MachineSpec, MakeValue, MappedSettings, Mode, Mono, NetworkPlan, NodeId, OlderDefaults, OpTag, OptionConflict, Origin,
    OutageCause, Outcome, OwnerEntry, OwnerId, PLAN_FORMAT, PacketFault, PartitionShape, Placement, Plan, PlannedFault, Point, PointKind, Preset, PresetOption,
    ProcessEntry, ProcessId, ProcessRole, ProgramFailure, PropertyReport, ProtocolFlaw, Quantity, Refusal, ResourceEvent, Roster, RowChange, ServerReport,
    ServerReports, ServiceLevel, SettingKind, SettingSpec, SettingValue, Settings, ShownAs, Site, Slot, Span, Split, Standing, StopFlag, StoreEvent, StoreValue,
    Struck, Target, TenureEvent, TenureId, Token, Tolerance, ToleranceContext, ToleratedAmount, TraceEvent, Trigger, TriggerEvent, UnclearReason,
    UnusedSettings, UnusedValue, UseCase, VERSION, VariantPlan, Verdict, Violation, Wall, WorkloadPlan, WorkloadSpec, WorldEvent, named}; }
    { use fencepost::model::format_number::{UPGRADE_HELP, newer}; }
    { use fencepost::model::property_name::{AVAILABLE, BOUNDED_HOLD, CAPACITY, COMPLETE, DEADLOCK_FREE, ELECTION_SAFETY, EXCLUSIVE_BELIEF, EXCLUSIVE_EFFECT,
    EXCLUSIVE_GRANT, FAIR, FENCING, KEEPS_RENEWING, KEEPS_SERVING, LEADER_COMPLETENESS, LEASE_EXPIRES, LOG_MATCHING, NO_LOST_UPDATE, ON_REQUEST,
    OPERATION_PROPERTIES, OWNERSHIP, PROGRESS, PROPERTIES, REENTRANT, SEEN_BY_CALLERS, SEEN_BY_CLIENTS, STABLE_READ, STATE_MACHINE_SAFETY, TRUTHFUL,
    USABLE_LEASE, WELL_BEHAVED, is_added, is_operation_property, is_seen_by_clients, is_seen_in_real_systems, is_seen_in_services, plain_description}; }
    { use fencepost::model::word::{AVAILABLE, BOUNDED_HOLD, CAPACITY, COMPLETE, DEADLOCK_FREE, ELECTION_SAFETY, EXCLUSIVE_BELIEF, EXCLUSIVE_EFFECT,
    EXCLUSIVE_GRANT, FAIR, FENCING, KEEPS_RENEWING, KEEPS_SERVING, LEADER_COMPLETENESS, LEASE_EXPIRES, LOG_MATCHING, NO_LOST_UPDATE, OF_OPERATIONS, ON_REQUEST,
    OPERATION_PROPERTIES, OWNERSHIP, PROGRESS, PROPERTIES, REENTRANT, SEEN_BY_CALLERS, SEEN_BY_CLIENTS, STABLE_READ, STATE_MACHINE_SAFETY, TRUTHFUL,
    USABLE_LEASE, WELL_BEHAVED, in_plain_words, is_added, is_of_operations, is_operation_property, is_seen_by_clients, is_seen_in_real_systems,
    is_seen_in_services, plain_description}; }
    { use fencepost::naive::{DESCRIPTOR, Naive, NaiveLock, NaiveSettings, VoteMethod, shipped}; }
    { use fencepost::necessary::{AssumptionResult, FaultNeed, Matrix, Necessary, Necessity, matrix, matrix_heard, necessary}; }
    { use fencepost::paxos::{DESCRIPTOR, PaxosDefect, PaxosLock, PaxosProof, PaxosSettings, shipped, system}; }
    { use fencepost::quorum::{DESCRIPTOR, PaxosDefect, PaxosLock, PaxosProof, PaxosSettings, shipped, system}; }
    { use fencepost::raft::{DESCRIPTOR, Deadline, HolderQuery, LockTable, LockView, RaftCommand, RaftDefect, RaftLock, RaftLog, RaftOutcome, RaftProof,
    RaftSettings, ReplicatedState, TurnWatch, service, shipped, system}; }
    { use fencepost::redis::{DESCRIPTOR, FailedRenewal, Keys, Redis, RedisDefect, RedisLock, RedisProof, RedisSettings, WaitBy, shipped, system}; }
    { use fencepost::redis_failover::{DESCRIPTOR, FailoverSettings, PromotedBy, RedisFailover, ReplicaSettings, shipped, system}; }
    { use fencepost::redlock::{DESCRIPTOR, NodePersistence, Redlock, RedlockDefect, RedlockLock, RedlockProof, RedlockSettings, RequestOrder, shipped, system};
    }
    { use fencepost::remedies::{CROWD, REPORTED_PROPERTIES, Remedies, RemedyChange, RemedyResult, StressRuns, TOLD, WorkCost, remedies}; }
    { use fencepost::report::{HistoryDiagram, Picture, PictureOptions, PlacedText, ReplayOptions, StoredTextRenderer, SweepReport, Verbosity, change_in_words,
    comparison, failure_pictures, messages, picture, program_log, replay_html, replay_story, replay_text, svg}; }
    { use fencepost::report::advice::{PageExtras, annotations, derivation, describe, headline, headroom, map, markdown, page, room, stands, to_json, told,
    tolerance, value, verdict}; }
    { use fencepost::report::ci::{CiFinding, RunVerdict, annotations, findings, job_summary, junit, missing_runs_annotation, regression_annotations, worse,
    xml}; }
    { use fencepost::report::detection::{DefectResult, DetectionHead, DetectionResults, StrategyResult, summary}; }
    { use fencepost::report::formatting::{distinct, list}; }
    { use fencepost::report::grid::{json_line, markdown, next_command, terminal}; }
    { use fencepost::report::inert::{for_programs, for_terminal, trusting_colours}; }
    { use fencepost::report::job_remarks::{job_remarks}; }
    { use fencepost::report::json::{Numbered, REPLAY_FORMAT, RESULT_FORMAT, line, read_numbered, replay}; }
    { use fencepost::report::libraries::{KnownIssue, LibraryDefect, LibraryResult, LibraryWorker, OmittedLibrary, SurveyAnswer, SurveyGrade, SurveyQuestion,
    SurveyRun, SurveyedStore, index_page, library_page}; }
    { use fencepost::report::lock_comparison::{to_text}; }
    { use fencepost::report::margin::{line, progress_line, rates, to_json, to_text, told, value}; }
    { use fencepost::report::monitoring::{MonitoredLock, alert_rules, open_metrics}; }
    { use fencepost::report::necessary::{matrix, to_json, to_text, told, value}; }
    { use fencepost::report::page::{CrowdSeries, DataSheets, LoadedRun, contention_page, decision, page, sections, short_answer, story_command, summary}; }
    { use fencepost::report::program::{StoryStep, TryFinding, TryReport, annotations, finding_text, hint, junit, margin_note, page, setup_text, summary,
    unfinished}; }
    { use fencepost::report::remedies::{change, describe, markdown, to_json, told, value}; }
    { use fencepost::report::search::{begun, end_text, ended, line, progress_line, start_text, to_json, value}; }
    { use fencepost::report::sentence::{assumptions, finding, standing, violation, why}; }
    { use fencepost::report::shrunk::{HOW_TO_FIX, example_file, file, how_to_fix, regression_file, scenario_file, to_text, told}; }
    { use fencepost::report::stored::{findings_and_totals, in_short, merged, missing_runs}; }
    { use fencepost::report::teeth::{DefectResult, DetectionHead, DetectionResults, StrategyResult, summary}; }
    { use fencepost::report::unused::{notes}; }
    { use fencepost::report::width::{DEFAULT, TEXT, of_columns, two_columns, wrapped}; }
    { use fencepost::scenario::{ADVICE_FORMAT, Advice, ChosenPreset, ClaimLimits, ClockFigures, Diagnostic, Diagnostics, Environment, ExpectationChange,
    Expectations, ExternalLock, FailoverFigures, GcLog, HoldFigures, LARGEST, LeastTolerance, LockList, LogSource, MAX_FILE_BYTES, MESSAGE_KINDS,
    NewExpectation, PauseListError, PauseListOptions, PlanSeries, RequiredTolerance, SCENARIO_FORMAT, SIGHTS, SOMETIMES_EVENTS, Scenario, TRANSPORTS,
    TimeSample, Variant, Vocabulary, accept, advice_schema, gc_log, nearest, parse, parse_advice, parse_gc_log, parse_pause_list, pasted_character, schema,
    synonyms_of, write_fault, written}; }
    { use fencepost::scenario::keys::{ADVICE, ADVICE_TABLES, AT_POINT, BUDGET, CLIENTS, CLOCK, CLOCK_FIGURES, DISK, DISTRIBUTION, ENVIRONMENT, EXPECT, FAILOVER,
    FAULT, FLOOR, HOLDS, HazardUnit, KeySpec, KeyType, LAW, NETWORK, ON, PAUSES, PLACINGS, QUANTILES, SAMPLE, TIMING_KEYS, TOP, TableSpec, VARIANT, WORKLOAD,
    WordKind, fault_kinds, tables}; }
    { use fencepost::search::{Deviation, FoundViolation, NamedPlace, NamedPlaces, PartialStrategy, PlaceScope, RandomStrategy, ResumedSearch, SearchEnd,
    SearchFindings, SearchOptions, SearchProgress, SearchState, SearchTarget, StateError, Strategy, SystematicOptions, SystematicStrategy, search}; }
    { use fencepost::sim::{Branch, BranchResult, ClientContext, ConnectionId, DeathCause, DedicatedConnection, Disk, EPOCH, FaultOutcome, FaultPlace,
    FaultPlaceKind, FaultPlaceListing, Heartbeat, LinkId, MachineClock, MessageLabel, NoProjection, PROBE, Pid, Projection, RESOURCE, ReplyTo, ReportedState,
    RunAllocator, RunBuffers, RunOptions, RunResult, Runtime, Server, ServerContext, Service, ServiceSetup, SimEnv, SimSystem, SimTask, StartKind, TenureChange,
    Topology, WallClocks, WithDescriptor, WithProjection, cast_of, roster_of, run, run_branches, run_on}; }
    { use fencepost::store::{BreakLevel, CaseHead, ChangeKind, Comparison, CountedSweep, Finished, HISTORY_FILE, Head, KEEP, KeepReason, LANES_FILE, LATEST,
    MeasurementScope, MissingRuns, PLAN_FILE, PropertyChange, Pruning, REPORTS, RUNS_FILE, RUN_FILE, ReportFolder, RowCounter, RowHead, SCENARIO_FILE,
    STORE_FORMAT, STORY_FILE, ScenarioHead, Store, StoredExample, StoredExpect, StoredFault, StoredJob, StoredMargin, StoredProperty, StoredRequest, StoredRow,
    StoredRun, StoredRuns, StoredSearch, StoredStanding, StoredSweep, StoredUnclear, StoredViolation, TextRenderer, find, folder_name, is_safety,
    list_stored_runs, merge, open_parts, point_latest, pruning, shelved}; }
    { use fencepost::store::files::{CaseHead, Finished, Head, RowHead, STORE_FORMAT, ScenarioHead, StoredExpect, StoredFault, StoredJob, StoredRequest,
    StoredRun, StoredUnclear, StoredViolation, case_folder}; }
    { use fencepost::store::form::{CaseHead, Finished, Head, RowHead, STORE_FORMAT, ScenarioHead, StoredExpect, StoredFault, StoredJob, StoredRequest,
    StoredRun, StoredUnclear, StoredViolation, case_folder}; }
    { use fencepost::stores::{Purpose}; }
    { use fencepost::stores::consul::{ConsulAnswer, ConsulCommand, ConsulDeadline, ConsulFolder, ConsulKey, ConsulQuery, ConsulSessionId, ConsulState,
    ConsulView, KeyChange, SessionOptions}; }
    { use fencepost::stores::etcd::{EtcdAnswer, EtcdCommand, EtcdKey, EtcdKeyspace, EtcdQuery, EtcdTransaction, EtcdView, KeyCondition, KeyDeletion,
    KeyOperation, KeySelection, LeaseId, Revision}; }
    { use fencepost::stores::files::{Mount}; }
    { use fencepost::stores::kubernetes::{LeaseAnswer, LeaseObject, LeaseObjects, LeaseQuery, LeaseRecord, LeaseUpdate}; }
    { use fencepost::stores::kv::{Answer, CleanUp, Command, Entry, Eviction, KeyLimit, KeyState, KeyValue, Keyspace, KvServer, Pace, Persistence, PubSub,
    RequiredCopies, Script, SimKeyValue, SimSubscription, SubscriptionConnection, SubscriptionRequest}; }
    { use fencepost::stores::kv::failover::{FailoverManager, FailoverTimes, Sentinel, SentinelSettings, SimFailoverKeyValue}; }
    { use fencepost::stores::log::{AppliedEntry, CommandId, CommandOutcome, LogAnswer, LogClient, LogDefects, LogRequest, LogServer, LogSettings, Members,
    PendingCommand, Proposal, ReadMode, SimMembers, StateMachine}; }
    { use fencepost::stores::log::properties::{ELECTION_SAFETY, ElectionSafety, LEADER_COMPLETENESS, LOG_MATCHING, LeaderCompleteness, LogMatching, NAMES,
    STATE_MACHINE_SAFETY, StateMachineSafety, all}; }
    { use fencepost::stores::register::{AcceptedVersion, Acceptor, Ballot, BallotCheck, RegisterAnswer, RegisterRequest, RegisterServer, RegisterState,
    Registers, SimRegisters, SyncPolicy, Version}; }
    { use fencepost::stores::sql::{Dialect, Isolation, LockScope, NamedLock, PoolMode, RowCondition, RowStatement, RowValues, RowWrites, SessionEffect,
    SqlAnswer, SqlEngine, SqlError, SqlRow, SqlRules, SqlSessionId, SqlSettings, SqlTime, StandbyMode, Statement}; }
    { use fencepost::stores::zookeeper::{NodePath, RequestId, Tree, Znode, ZooKeeperAnswer, ZooKeeperCommand, ZooKeeperQuery, ZooKeeperSessionId, ZooKeeperView,
    Zxid}; }
    { use fencepost::teeth::{AttemptLimits, DetectionMethod, DetectionResult, PlantedDefect, false_alarms, hunt, planted, search_for_defect}; }
    { use fencepost::workloads::{BASIC, BasicWorkload, Counter, Nested, Register, UseCaseWorkload}; }
    methods!(Catalogue: new mark_as_shipped is_shipped_scenario lock_name external_locks with_preset with_lock_list with_scenario with_plan_monitor system
    workload scenarios descriptors workloads presets properties vocabulary ships guests watched_by scenario); fields!(ComparedLocks: lock reference selection
    left_out ..); methods!(ComparedLocks: resolve run); fields!(ComparisonResult: comparison message ..); methods!(ComparisonTrial: with seeds assert_no_worse
    run); variants!(Exit: AsExpected Unexpected Unclear NotRepeated NothingSelected Stopped Usage Internal ..); methods!(Exit: ALL code meaning worst);
    fields!(LockComparison: pairs differences not_repeated crashes summary ..); methods!(LockComparison: exit find_needed_faults); fields!(LockDifference:
    property rows needed ..); variants!(PropertyResult: Held NotOffered Expected Planted Deferred Unclear CheckerPanicked Broke BrokeInsideClaims NeverBroke
    ..); methods!(PropertyResult: status); variants!(Refused: Bad Diagnostics Nothing ..); methods!(Refused: Mistakes exit render); variants!(ReplayError:
    Refused Internal ..); fields!(Replayed: called plan scenario result second status ..); methods!(Replayed: repeated name exit); fields!(Row: scenario variant
    lock defects path called scenario_digest seeds declared here partition status opinions sights unused tally ..); methods!(Row: properties missing typed
    case); variants!(RunEvent: Started Progress Row NotRepeated Finished ..); fields!(RunRequest: what lock scenario); methods!(RunRequest: of);
    methods!(ScenarioIndex: built_in open hides_built_in sources folders); fields!(Seeds: from to ..); methods!(Seeds: first only of at_most count contains
    cover); fields!(Selection: scenarios fatal_runs ..); methods!(Selection: rows make of resolve for_grid expect_nothing variants); fields!(Shrunk: signature
    before after attempts successes stopped is_smallest holds run violation roster also_broken text text_expecting_violations text_following_origin case name
    ..); variants!(StandingKind: Inside Outside NotClaimed ..); methods!(StandingKind: of); methods!(StopFlag: new raise is_raised); fields!(Summary: runs
    virtual_time as_expected deferred unclear unexpected crashed repeated not_repeated stopped exit ..); methods!(Summary: of_stored take_end take_runs);
    fields!(SweepOptions: seeds partition jobs runtime watch measure); methods!(SweepOptions: threads); methods!(Trial: like gate may_break expect_broken
    clients owners seeds case jobs assert_expected run); fields!(TrialResult: row summary example ..); methods!(TrialResult: told is_as_expected message);
    fields!(VerifyResult: exit message ..); methods!(VerifyTrial: gate effort assert_held run); fields!(ViolationSignature: property standing needs_probe ..);
    methods!(ViolationSignature: of symptom); fields!(advise::AdviceResult: calm scenario long_work rows keeps_lock losses unused runs stopped ..);
    methods!(advise::AdviceResult: two_holders proposals suggested_changes row worst is_safe not_as_given disagreements); fields!(advise::AdviseOptions: runtime
    jobs places ..); variants!(advise::Agreement: NoFormula Agree NotShown TooStrong TooWeak ..); fields!(advise::BaselineFigures: hold round_trip assumed ..);
    fields!(advise::ExpectedLoss: hazard beyond tail held unreplicated per_year ..); variants!(advise::HazardFrequency: NotSeen NotSeenAnyTime Share Yearly ..);
    methods!(advise::HazardFrequency: too_short); fields!(advise::HazardOutcome: placements broken doubt failing_runs ..); fields!(advise::HazardResult: hazard
    axis formula searched measured agreement user_amount headroom placements failing_run remedy ..); variants!(advise::Headroom: NotKnown BrokenAnyway NotAsked
    NotTried Unlimited NotPromised Left Short None ..); fields!(advise::HeadroomLoss: hazard why before now line unused ..);
    variants!(advise::HeadroomLossReason: BelowFloor NotEnoughAnyMore LosesLock ValueNotUsed ..); fields!(advise::LongWork: hold lease stops harm is_harmless
    cures ..); methods!(advise::LongWork: does_harm); variants!(advise::MeasuredTolerance: NotTried Everything Nothing UpTo Within Never ..);
    variants!(advise::MissingFigure: Holds Deployment ..); fields!(advise::OptionDifference: option before now ..); variants!(advise::PlaceSample: All Some ..);
    fields!(advise::Proposal: changes cures_long_work rows keeps_lock ..); fields!(advise::Remedy: change along_with tolerance confirmed is_doubled is_of_server
    weakens longer_takeover ..); methods!(advise::Remedy: changes); fields!(advise::SuggestedChange: option now then ..); methods!(advise::SuggestedChange:
    is_of_program); variants!(advise::ToleranceCell: Misfit Tolerated ..); methods!(advise::ToleranceCell: amount); variants!(advise::ToleranceDoubt: NotKnown
    NotPromised ..); fields!(advise::ToleranceMap: hazard user_amount across down cells ..); fields!(advise::TwoHolders: hazard longest stops ..);
    fields!(check::Belief: since ended end_reason has_deadline deadline_passed_at ..); methods!(check::Belief: is_open); fields!(check::BeliefPeriod: tenure
    owner token from until deadline extended ..); methods!(check::BeliefPeriod: includes); variants!(check::EventSource: Call Owner Store Tenure Resource World
    ..); methods!(check::EventSource: of); methods!(check::Findings: violated unclear overlap_ended); methods!(check::Judge: measuring with_measures state
    observe finish finish_measured all_hold_at_end); methods!(check::LockState: cast tail kept present cause_at guarded stopped_past_deadline roster rules now
    event calm_tail_start tenure tenures granted believed holders on_some_node on_enough_nodes locks is_asked is_free open_acquires death_of operation_behind
    tenure_of_guard longest_pause_past_deadline); fields!(check::NodeRoles: is_one_enough promoted ..); methods!(check::NodeRoles: new of promote share_a_copy);
    fields!(check::PromisePeriod: tenure node owner token from gone ended extended ..); methods!(check::Properties: built_in_and); fields!(check::Rules:
    rightful_ends quorum quorum_replicas claims site_claims bounds progress_bound features call_time obeys_deadline has_readers checks_versions period
    fault_names is_real is_service needs ..); methods!(check::Rules: tail of of_kind has_unseen_grants calm_tail_length bounds_in_force healthy_bounds
    is_rightful claim claim_at); fields!(check::RunEnd: how at ..); fields!(check::Tenure: attempt lock slot mode rank token promises granted kept_since belief
    ..); methods!(check::Tenure: owner conflicts); fields!(check::TenurePeriod: owner lock first last belief_end ..); fields!(check::Timeline: tenures attempts
    promises beliefs most_holders ..); methods!(check::Timeline: of believed_at promises_of); variants!(check::history::Action: Acquire AcquireShared Release
    Extend Lost Granted GrantedShared Ended GuardedRead GuardedWrite Charge Read Write Cas Add ..); methods!(check::history::Action: is_told word is_observation
    is_acquire); variants!(check::history::Atom: Nil Int Word ..); variants!(check::history::CallValue: None One Pair Many ..);
    variants!(check::history::Certainty: Certain Possible ..); fields!(check::history::CitedEvent: stamp who action phase token ..);
    methods!(check::history::CitedEvent: of); fields!(check::history::CounterExample: key story events ..); fields!(check::history::HistoryEvent: stamp invoked
    key who action phase token tenure value ..); fields!(check::history::HistoryRules: model lease clock_error order_shows_beliefs log_delay trusts_logged_ends
    max_search_steps search ..); methods!(check::history::HistoryRules: of); variants!(check::history::HistoryVerdict: Holds Violated Unclear NotOffered ..);
    methods!(check::history::HistoryVerdict: worse example); variants!(check::history::LeaseTerm: Unknown Never Of ..); variants!(check::history::Model: Mutex
    OwnedMutex Fenced Reentrant ReentrantFenced Semaphore OwnerlessSemaphore Rw CasRegister SetFull ..); methods!(check::history::Model: takes knows_tenures
    WORDS has_call is_exclusive has_tenures); methods!(check::history::NameTable: new number name len is_empty); variants!(check::history::Phase: Invoke Ok Fail
    Info ..); fields!(check::history::PropertyVerdict: property opinion ..); fields!(check::history::Report: rows events ended unknown refused ..);
    methods!(check::history::Report: of worst needs_search); fields!(check::history::Stamp: n line at ..); variants!(check::history::Uncertainty: SilentOwner
    Possible NeedsSearch Budget NothingKnown ..); variants!(check::history::ViolationKind: Overlap TakenAgain TooMany NotHeld TokenNotLarger TwoTokens
    StaleWrite NoOrder Lost Stale Twice ..); variants!(check::history::judge::flaw::Flaw: EndsAtReturn RefusedReleaseEnds UnknownReleaseEndsNothing
    UnknownAcquireTakes ForgivesReleases TokenMayRepeat IgnoresSecondToken OneTooDeep FreedByFirstRelease OnePermitTooMany RefusedReleaseGivesBack
    ForgivesPermits LatestDeadline NoUnknowns LeaseFromReply ExtensionIgnored TriedIsDone BelievesPastRelease BelievesPastLease TrustsClocks ForgetsRecentEnds
    IgnoresReads KnownByAddOnly ReadsByReturn ModesSwapped ..); methods!(check::history::judge::flaw::Flaw: ALL); variants!(check::history::read::DateOrder:
    DayFirst MonthFirst ..); variants!(check::history::read::EventOrder: Times Lines ..); methods!(check::history::read::FieldName: is_owner);
    variants!(check::history::read::Format: Lines Edn Json Log ..); methods!(check::history::read::Format: reading word outcome_note);
    fields!(check::history::read::OtherGuess: line taken other ..); fields!(check::history::read::ReadError: line message help ..);
    fields!(check::history::read::ReadNote: line text ..); fields!(check::history::read::ReadOptions: format time_unit time_zone date_order order fields ops
    patterns file_names skip sort ..); methods!(check::history::read::Reader: demand guess open_all needs_sorting lines is_plain_log changes_hands other_guesses
    written_times has_tied_handover require_times format is_one_clock next_event guess_model owners keys into_names skipped syntax notes doubt unit_doubt);
    fields!(check::history::read::Skipped: not_calls other_lines ..); fields!(check::history::read::TimeRequirements: needed max_disorder ..);
    variants!(check::history::read::TimeUnit: Seconds Milliseconds Microseconds Nanoseconds Days ..); fields!(check::history::read::WrittenTime: line at text
    ..); fields!(check::measure::ContentionMetrics: observed waits queue holds timeouts errors renewals losses longest_hold longest_unrenewed longest_blocked
    ..); methods!(check::measure::ContentionMetrics: merge); variants!(check::measure::Death: Kill PowerCut Restart ..); fields!(check::measure::GrantTaken:
    at_us took_us owner under_fault ..); fields!(check::measure::Histogram: count sum max ..); methods!(check::measure::Histogram: cumulative mean);
    fields!(check::measure::Measures: until_us owners grants refused gave_up unknown hand_overs_us recoveries time grant_overlaps_us belief_overlaps_us
    stale_writes messages syncs windows contention overruns ..); methods!(check::measure::Measures: grants_by_owner); fields!(check::measure::MonitoredLock:
    labels metrics is_store_visible rules longest_work ..); fields!(check::measure::Recovery: at_us death of took_us ..); fields!(check::measure::TimeShares:
    held_us free_us blocked_us ..); variants!(check::measure::Victim: Holder Server ..); fields!(check::measure::Window: fault word target from_us until_us ..);
    methods!(check::property::Invariant: named); fields!(detection::AttemptLimits: runs jobs ..); variants!(detection::DetectionMethod: AsWritten Random
    Systematic ..); methods!(detection::DetectionMethod: ALL word); fields!(detection::DetectionResult: caught runs failed ..);
    fields!(detection::PlantedDefect: lock defect place ..); variants!(lock::AcquireError: Refused Unknown); fields!(lock::AcquireRequest: name mode wait_until
    held); variants!(lock::CheckResult: Done Deferred Waits); methods!(lock::CheckResult: Ruled LetThrough); fields!(lock::Decision: access accepted);
    variants!(lock::DrawnTime: Hold Think); variants!(lock::Extended: Until NotHeld Unreachable Unknown); methods!(lock::Lease: until deadline is_lost renew
    lose lost); variants!(lock::LeaseChange: Renewed Lost); variants!(lock::LockLost: DeadlinePassed Notified Unknown); methods!(lock::LockLost: Told);
    methods!(lock::Notify: new notify_all notified); variants!(lock::ReentryResult: Holds HoldsWithToken NotHeld Unreachable Unknown); variants!(lock::Released:
    Released NotHeld Unreachable Unknown); methods!(lock::Resource: next_woken hang_up new check write next_ready connection_closed);
    variants!(lock::ResourceOperation: Read Write Commit RollBack Charge); methods!(lock::ResourceOperation: site parent); variants!(lock::ResourceReply: Read
    Written Refused Committed RolledBack AlreadyEnded); methods!(lock::ResourceReply: Stale Over); fields!(lock::ResourceRequest: lock operation token sequence
    transaction); fields!(lock::ResourceResult: decided reply); variants!(lock::Status: Free Held Unknown); fields!(lock::TransactionId: owner life number);
    variants!(margin::Axis: PauseHold SuspendHold CutHold RefusedHold DownHold DelayBy DriftPpm JumpBy LossCount ReplicationLag Ttl Renew ..);
    methods!(margin::Axis: ALL word meaning of assumption setting is_time format_value told); variants!(margin::ClaimedTolerance: NotClaimed Any UpTo Silent
    ..); fields!(margin::FailingRun: plan violation roster ..); fields!(margin::Margin: axis options placements runs grid thresholds stopped ..);
    fields!(margin::MarginOptions: from to steps resolution against ..); methods!(margin::MarginOptions: of); fields!(margin::MarginProgress: value measured
    of_grid runs ..); fields!(margin::PropertyThreshold: property shape failing_run formula ..); fields!(margin::Rate: value runs broken ..);
    variants!(margin::ThresholdPattern: Untried Safe Broken Below Above NotMonotone Unclear ..); variants!(model::Access: Read Write Stage Commit Charge ..);
    methods!(model::Access: word is_write completed_from site); variants!(model::AfterOutage: Renews MayGiveUp MayExpire ..); variants!(model::Assumption:
    BoundedPause BoundedDelay BoundedDrift BoundedSkew NoWallStep MonotonicCountsSuspension OwnerObeysDeadline RenewalsGetThrough WorkWithinLease DurableNodes
    SynchronousReplication NoEviction NoForcedRelease MajorityAlive NoLossOrDuplicate ResourceChecksTokens OwnerCommitsBeforeRelease OwnerRecords
    SessionSurvives ClientClocksAgree UndisturbedExpiry TimelyAnswers ShortTimeouts SteadyFaults CleanFailures DataIsKept OneLock ..);
    methods!(model::Assumption: ALL word meaning of is_about_timing words is_of_time); variants!(model::BeliefEnd: Released Lost DeadlinePassed Died TaskEnded
    ..); fields!(model::Bound: assumption limit ..); fields!(model::Bounds: hand_over dead_holder orphan); fields!(model::Budget: steps bytes ..);
    variants!(model::Call: Acquire Extend Release Status Enter Leave ..); variants!(model::CallerFlaw: SlowHandOver NoRecovery LateExpiry Error FalseRefusal
    FalseExtension ShortWait LongWait SlowCall FalseLoss FalseStatus StaleStatus ..); methods!(model::CallerFlaw: ALL word meaning of); fields!(model::CaseId:
    scenario variant seed ..); fields!(model::Cause: purpose origin n ..); fields!(model::Claim: property alternatives); fields!(model::ClaimContext: settings
    gate workload ..); variants!(model::ClientEvent: Invoked Returned BeliefStarted BeliefExtended DeadlineReached BeliefEnded HeldBack Finished Misbehaved ..);
    fields!(model::ClientPlan: name owners ..); variants!(model::Commit: AtOnce BeforeRelease AfterRelease ..); methods!(model::Commit: ALL word meaning of
    is_at_once is_transaction); fields!(model::DamageWording: short sentence ..); fields!(model::DefectSpec: name about); fields!(model::Descriptor: name about
    not_modelled libraries features settings defects roles machines quorum rightful_ends claims bounds tolerances); methods!(model::Descriptor: claimed
    claimed_at stood EMPTY REAL is_real SERVICE TOKIO_SERVICE is_service is_on_tokio name_of_system_file claims_for claims_at tolerances_for);
    methods!(model::Digest: fold value); variants!(model::Direction: Both To From ..); methods!(model::Direction: ALL word meaning of); fields!(model::DiskPlan:
    sync ..); methods!(model::Distribution: through around only at cut_off from_quantiles constant uniform with_mean constant_value quantile min max capped_at);
    methods!(model::DrawKey: new draw below); variants!(model::DrawPurpose: Latency Random Hold Think WakeOrder Plan Loss Duplicate Reorder Sync Torn ..);
    variants!(model::EndOfRun: Complete OutOfBudget ..); variants!(model::EndReason: Released Deleted RemovedByOther Overwritten Expired SessionEnded Forced
    Evicted LostInRestart LostInFailover RolledBack NeverPromised ReleasedElsewhere ..); fields!(model::Event: n at kind ..); methods!(model::Event: accepted);
    variants!(model::EventKind: Client Store Tenure Resource World Trace ..); methods!(model::EventKind: tenure); variants!(model::Evidence: Overlap Inversion
    Token LostUpdate OverCapacity ChangedRead HalfDone MissedJob Misbehaviour Foreign FalseReply Cycle Orphan Overtaken Unbalanced Disagreement NoHandOver
    Blocked Lease DeadHolder Outage Protocol Invariant Caller ..); methods!(model::Evidence: site); fields!(model::Exceeded: assumption measured limit by ..);
    variants!(model::FaultEnd: AtOnce Healed Restarted ..); fields!(model::FaultFacts: noun hits ends impact size shown_as summary harms cure example needs
    exceeds story ..); methods!(model::FaultId: index); variants!(model::FaultImpact: Crash Stop Sleep Lateness Silence SingleLoss RandomLoss Eviction
    ClockOffset ClockStep ClockRate Unclaimed Ordinary ..); variants!(model::FaultKind: Kill PowerCut Restart Pause Suspend Partition Delay Skew Jump Drift
    Stall Evict Cancel Loss Duplicate Reorder Message Hang Flap DiskError Corrupt Wipe Backup Restore RollingRestart Failover RefuseWrites DeleteLock Flush
    AddMember RemoveMember ReplaceMember NewCluster Deploy ..); methods!(model::FaultKind: ALL word meaning of is_operation facts OF_FILES);
    variants!(model::FaultScope: Anybody ClientOrServer Server Client Caller DatagramUser OneMessage ..); fields!(model::Features: tokens deadline service_level
    extend keep_alive status loss_notice shared waiting_writers permits fair reentrant optimistic datagrams); variants!(model::Finding: Panicked Spun Flooded
    NeverReturned ServerPanicked Hung EndedProcess CalledTokio StartedThread SleptInRealTime ProgramFailed ..); methods!(model::Finding: ends_the_run);
    variants!(model::Gate: None Token TokenSeq TokenStrict OncePerKey IfVersion TokenWritesOnly TokenTwoStep SameTransaction ..); methods!(model::Gate: ALL word
    meaning of needs_tokens checks_versions counts_reads refuses_copies fits_provider is_flawed); variants!(model::Hazard: Pause Unreachable Failover ClockStep
    Drift LostReply Death ..); methods!(model::Hazard: is_of_time ALL word meaning of is_about_timing); variants!(model::Impairment: None Slow Cut PartlyCut
    ..); methods!(model::Instant: START NEVER since in_seconds); fields!(model::Judgement: properties seen longest_outage reported ..);
    methods!(model::Judgement: of); variants!(model::LeaseFlaw: Expired Short NotRenewed OutlivedWork ..); fields!(model::LockEntry: name ..);
    methods!(model::LockId: index); variants!(model::LockKind: Model Service TokioService Real ..); methods!(model::LockKind: is_real is_service has_programs);
    variants!(model::LogChange: Elected Appended Found Installed Applied Voted Acknowledged Recovered Stored Snapshotted Damaged Reconfigured ..);
    fields!(model::MachineEntry: name ppm wall_offset ..); methods!(model::MachineId: index); fields!(model::MachinePlan: name role wall_offset ppm ..);
    fields!(model::MachineSpec: name role); methods!(model::MachineSpec: numbered); fields!(model::MappedSettings: lock settings ..); variants!(model::Mode:
    Exclusive Shared Permit ..); methods!(model::Mode: conflicts); methods!(model::Mono: since); fields!(model::NetworkPlan: latency retransmit give_up ..);
    fields!(model::OlderDefaults: version defaults ..); fields!(model::OpTag: owner incarnation attempt op ..); methods!(model::OpTag: is_acquire of_attempt);
    fields!(model::OptionConflict: option why instead ..); variants!(model::Origin: Op Process Plan ..); variants!(model::OutageCause: Unexplained
    WaitedForSilentServers WithinOwnLimit ChangingFaults HalfFailed ..); variants!(model::Outcome: Granted Extended Released NotHeld Free Held Refused Unknown
    Counted CountedWithToken ..); fields!(model::OwnerEntry: name process ..); methods!(model::OwnerId: index); variants!(model::PartitionShape: TwoSides Bridge
    ..); methods!(model::PartitionShape: ALL word meaning of); variants!(model::Placement: At On AtPoint WithMessage ..); fields!(model::Plan: format generator
    case key variant machines clients network disk workload faults length progress_bound budget overrides ..); methods!(model::Plan: has_harsh_io data_servers);
    fields!(model::PlannedFault: name place what ..); methods!(model::PlannedFault: names_mut); fields!(model::Point: kind message who nth ..);
    variants!(model::PointKind: Send Deliver ClockRead Wake Sync ..); methods!(model::PointKind: ALL word meaning of); fields!(model::Preset: name about follows
    options older_defaults convert code for_long_work warnings not_modelled); fields!(model::PresetOption: spec mapped_to); fields!(model::ProcessEntry: name
    machine role ..); methods!(model::ProcessId: index); variants!(model::ProcessRole: Client Server Resource Probe ..); fields!(model::ProgramFailure: what
    last_lines name ..); methods!(model::ProgramFailure: new); fields!(model::PropertyReport: property verdict ..); variants!(model::ProtocolFlaw: VotedTwice
    WentBack ForgotVote LedWithoutMajority ForgotEntry AppliedWithoutMajority CouldLeadWithout ..); methods!(model::ProtocolFlaw: word);
    variants!(model::Quantity: Span Ppm Times ..); variants!(model::Refusal: Held TimedOut NoMajority LockDelay Cancelled Unreachable ..);
    variants!(model::ResourceEvent: Decided ..); fields!(model::Roster: machines processes owners locks use_case ..); methods!(model::Roster: of_processes owner
    process machine lock process_of process_at machine_of); variants!(model::RowChange: Created Changed Removed Attempted ..); variants!(model::ServerReport:
    Holder Leader Vote Ack Recovered Applied Log ..); methods!(model::ServerReport: ALL word meaning of); methods!(model::ServerReports: insert contains iter
    note); fields!(model::ServiceLevel: lease renewal recovery max_hold after_outage cleans_up sends_release bounds_before_failover hand_over_during_faults ..);
    methods!(model::ServiceLevel: of_lease WITHOUT_LEASE has_lease renewed_every claimed); variants!(model::SettingKind: Flag Number Span Word ..);
    methods!(model::SettingKind: check); fields!(model::SettingSpec: name kind default about); variants!(model::SettingValue: Flag Number Span Word ..);
    methods!(model::SettingValue: to_toml); methods!(model::Settings: defaults with_defaults_of set iter get flag number span unshared word);
    variants!(model::ShownAs: Events Text Band TextAndEvents ..); variants!(model::Site: Resource Provider ..); methods!(model::Site: name is_resource);
    methods!(model::Slot: index); methods!(model::Span: ppm_of ZERO from_secs from_millis from_micros as_nanos as_millis saturating_sub saturating_mul
    millionths in_seconds LONGEST); variants!(model::Standing: Inside Outside NotClaimed ..); variants!(model::StoreEvent: Row Answered NodeUp NodeDown Promoted
    Demoted Log Invariant ..); variants!(model::StoreValue: Integer Opaque ..); fields!(model::Struck: processes others impairment lingers exceeds ..);
    methods!(model::Struck: new hits faces); variants!(model::Target: Named Holder Leader Lacking Follower Clients Group ThatServer ..); methods!(model::Target:
    word is_chosen_in_run members); variants!(model::TenureEvent: Granted Extended Gone PromiseEnded Waits WaitsNoMore ..); methods!(model::TenureEvent:
    promise); methods!(model::TenureId: index); methods!(model::Token: index); fields!(model::Tolerance: hazard limit arithmetic uncounted);
    methods!(model::Tolerance: exact); fields!(model::ToleranceContext: context round_trip retransmit ..); variants!(model::ToleratedAmount: Nothing UpTo
    Everything ..); variants!(model::TraceEvent: Sent Delivered HeldUp Broken Printed Command LeadsAtFirst File ..); fields!(model::Trigger: event owner nth
    after ..); variants!(model::TriggerEvent: Granted Acquired Released WriteSent AcquireSent Expired Failover Elected Voted Committed Snapshot ..);
    methods!(model::TriggerEvent: ALL word meaning of OF_SERVERS); variants!(model::UnclearReason: TailCutShort NobodyAsked CheckerPanicked ProgramFailed
    NotPossible NotSimulated NotInstalled NoContention NoHandOver ..); fields!(model::UnusedValue: key line matters why ..); methods!(model::UnusedValue:
    at_line); variants!(model::UseCase: Queue FlashSale Transfer Document Scheduler PackageManager CacheRefill Leader Pool Recursive Downgrade Upgrade ..);
    methods!(model::UseCase: ALL word meaning of loss describe asks_again); fields!(model::VariantPlan: lock settings defects gate ..);
    variants!(model::Verdict: Holds Violated Unclear NotOffered ..); methods!(model::Verdict: is_violated violations); fields!(model::Violation: at event
    evidence standing ..); methods!(model::Violation: ends_the_run); methods!(model::Wall: as_millis); fields!(model::WorkloadPlan: name locks hold think
    per_owner patience resource_timeout obeys_deadline commit provider takes ordered readers ask_status datagrams extend_every skips_idle last_arrives ..);
    methods!(model::WorkloadPlan: use_case has_readers period); fields!(model::WorkloadSpec: name about); variants!(model::WorldEvent: Fired Healed Paused
    Resumed Killed PowerLost Started Suspended Woken Stepped RateChanged CalmTail Probing Hung Continued ..); fields!(naive::NaiveSettings: nodes write undo
    fresh_name persistence command_timeout retry_min retry_max ..); methods!(naive::NaiveSettings: SPECS of majority); variants!(naive::VoteMethod: IfAbsent
    ReadBack ..); fields!(necessary::AssumptionResult: property assumption claimed alone together ..); methods!(necessary::AssumptionResult: is_unshown);
    fields!(necessary::FaultNeed: fault need ..); fields!(necessary::Matrix: cells too_strong not_claimed findings stopped ..); fields!(necessary::Necessary:
    signature faults enough runs ..); variants!(necessary::Necessity: Idle No Yes ..); variants!(paxos::PaxosDefect: AcceptedNotDurable StaleBallotAccepted
    AdoptsNothing RenewalNotNoticed OwnershipReadOneNode AcceptKeepsOldPromise BallotNotUnique StalePromiseCounted ..); methods!(paxos::PaxosDefect: SPECS);
    fields!(paxos::PaxosSettings: nodes ttl renew loss_notice reserve drift_allowance durability command_timeout retry_min retry_max defects ..);
    methods!(paxos::PaxosSettings: patience_with_a_lease SPECS of with has majority validity lease_expiry_wait longest_pause); variants!(raft::Deadline: Lease
    Place ..); fields!(raft::HolderQuery: lock ..); methods!(raft::LockTable: new); variants!(raft::LockView: Holder WaitsNoMore ..);
    variants!(raft::RaftCommand: Acquire Extend Enter Leave Release Expire Forget ..); variants!(raft::RaftDefect: VoteNotDurable LeaderLeaseStaleRead
    ReentryDoubleCount DeposedLeaderRevokes NewcomerBarges DropsLiveWaiter CommitsUnmatchedEntries StaleVoteCounted NewLeaderReadsEarly ReleaseNotRetried
    RemovalNotCommitted MembersFromConfig JoinerFoundsCluster ..); methods!(raft::RaftDefect: SPECS); variants!(raft::RaftOutcome: Granted Holds Queued Held
    NotHeld Released ..); fields!(raft::RaftSettings: members ttl lease_in ttl_entries renew loss_notice reserve drift_allowance waiting waiter_timeout
    reentrant reads heartbeat election_timeout snapshot_every command_timeout call_timeout retry_min retry_max defects ..); methods!(raft::RaftSettings: lives
    SPECS of with has lease_entries validity deadline promised_ttl server_lease log); fields!(raft::TurnWatch: lock tenure ..); variants!(redis::FailedRenewal:
    Next Stop Repeat ..); fields!(redis::Keys: lock counter ..); methods!(redis::Keys: SHIPPED); variants!(redis::RedisDefect: SetnxThenExpire
    ReleaseNoOwnerCheck GetThenDelRelease ConstantOwnerToken ExtendRecreatesExpired ExtendFalseSuccess RenewAsUpsert AmbiguousAcquireAbandoned
    WatchdogDiesSilently WatchdogOutlivesUnlock TtlFromResponse ExpiredOnArrival LostWakeup WallClockExpiry ReentryDoubleCount IdentityByThreadId
    ReplayDropsExtendedKey QueuedReplyBeforeSync LateReplyMisread TtlRoundedDown StaleWatchdogEntry ..); methods!(redis::RedisDefect: SPECS);
    fields!(redis::RedisSettings: ttl expiry deadline reserve drift_allowance fencing persistence eviction renew max_hold loss_notice failed_renewal
    command_timeout command_retries command_retry_interval command_retry_first refused_again acquire_again clean_up reentrant wait_by retry_min retry_max
    reuse_value defects ..); methods!(redis::RedisSettings: lives SPECS of with has validity acquire_retries longest_acquire longest_command pause_before
    key_ttl); variants!(redis::WaitBy: Polling Notice ..); fields!(redis_failover::FailoverSettings: redis replicas ..);
    methods!(redis_failover::FailoverSettings: SPECS of); variants!(redis_failover::PromotedBy: Sentinel Managed ..); fields!(redis_failover::ReplicaSettings:
    replicas promotion wait wait_timeout wait_if_alone backlog fence_epoch sentinel_quorum down_after failover_timeout detect promote redirect ..);
    methods!(redis_failover::ReplicaSettings: SPECS of sentinel failover_times required_copies servers); variants!(redlock::NodePersistence: None EverySecond
    Always Silent ..); methods!(redlock::NodePersistence: persistence of_server); variants!(redlock::RedlockDefect: TtlFromResponse NoDriftMargin
    AcquireNoRollback MajorityOfReachable MajorityOffByOne SynchronisedRetryLivelock ExtendFailureReleases TornTailKept ExtendInSeconds RetryReusesValue
    ExtendAddsToDeadline ..); methods!(redlock::RedlockDefect: SPECS); fields!(redlock::RedlockSettings: nodes replicas asks ttl node_timeout renew loss_notice
    timer renewal_retries reserve drift_allowance persistence extensions retry_min retry_max reuse_value defects ..); methods!(redlock::RedlockSettings:
    longest_queue scatters SPECS of with has quorum validity silence sequential_requests longest_acquire pace has_random_retries);
    variants!(redlock::RequestOrder: AtOnce InTurn ..); fields!(remedies::Remedies: hazards rows stopped ..); variants!(remedies::RemedyChange: AsItIs Option
    Options Expiry Deadline Durable Replicated CommitFirst Gate Provider Lock NoLock ..); fields!(remedies::RemedyResult: change gate provider long_work cells
    costs free_after stress_runs ..); methods!(remedies::RemedyResult: harm is_harm doubts is_too_long is_enough); fields!(remedies::StressRuns: plans broken
    ..); fields!(remedies::WorkCost: pieces messages syncs in_vain ..); fields!(report::HistoryDiagram: title subtitle roster judgement history positions
    captions ..); methods!(report::HistoryDiagram: lanes svg figure); fields!(report::Picture: svg width height left_out labels ..);
    fields!(report::PictureOptions: name every_event rows form ..); fields!(report::PlacedText: text left top right bottom ..); methods!(report::PlacedText:
    overlaps); fields!(report::ReplayOptions: width messages every_event ..); methods!(report::SweepReport: hear new with_titles asking not_as_expected
    handle_event); variants!(report::Verbosity: Quiet Normal Verbose ..); fields!(report::advice::PageExtras: story map shortfalls command ..);
    fields!(report::ci::CiFinding: scenario variant what status title text next path line ..); fields!(report::ci::RunVerdict: rows summary findings comparison
    ..); methods!(report::ci::RunVerdict: job_summary junit of json_line status_of); fields!(report::detection::DefectResult: lock defect place caught
    strategies ..); methods!(report::detection::DefectResult: describe false_alarms line); fields!(report::detection::DetectionHead: version most_millis
    most_runs twin_runs starts jobs ..); methods!(report::detection::DetectionHead: line); fields!(report::detection::DetectionResults: head defects ..);
    methods!(report::detection::DetectionResults: read); fields!(report::detection::StrategyResult: strategy starts caught property median_runs median_millis
    most_runs failed false_alarms ..); methods!(report::detection::StrategyResult: of); fields!(report::libraries::KnownIssue: defect url ..);
    variants!(report::libraries::LibraryDefect: ForeignRelease RenewalEnds ExpiredGrant LateStart OwnKey NeverFree Hang Crash WithoutFault ..);
    fields!(report::libraries::LibraryResult: worker folder program server date answers defects ..); fields!(report::libraries::LibraryWorker: id library
    version language repository settings command source store lease fenced token issue renewal check condition questions work ..);
    methods!(report::libraries::LibraryWorker: is_option runs_like); fields!(report::libraries::OmittedLibrary: name reason ..);
    fields!(report::libraries::SurveyAnswer: grade text runs repeats ..); variants!(report::libraries::SurveyGrade: NotTried Fine Disrupted Broken ..);
    variants!(report::libraries::SurveyQuestion: LongWork Pause Told DeadHolder Token LateGrant LateRelease LostReply ErrorReply Outage Restart DataLoss
    Failover Clock NoFault ..); methods!(report::libraries::SurveyQuestion: ALL name); fields!(report::libraries::SurveyRun: summary command story ..);
    variants!(report::libraries::SurveyedStore: Redis Redlock Sentinel Etcd Zookeeper Consul Postgres Mysql ..); fields!(report::page::CrowdSeries: name points
    ..); fields!(report::page::DataSheets: detection ..); methods!(report::page::DataSheets: with_teeth teeth of lock claim); fields!(report::page::LoadedRun:
    head rows missing torn measured cases stories grid ..); methods!(report::page::LoadedRun: of lanes runs); fields!(report::program::StoryStep: at who text
    wrong ..); fields!(report::program::TryFinding: is_harm is_notable what after faults repeat story picture cure names former_names is_accepted needs why
    remedy workers race ..); fields!(report::program::TryReport: command setting whole_setting calm findings tolerance advised tried tried_counts workers
    untried unclear is_complete masked roles runs contacts files races ..); methods!(report::program::TryReport: is_harmed); fields!(scenario::Advice: path
    title use_case variant obeys_deadline headroom environment floor keeps_lock_floor implied text lines ..); methods!(scenario::Advice: line_of overrides
    states_replicas assumed_units with_variant with_settings); fields!(scenario::ChosenPreset: preset options written ..); methods!(scenario::ChosenPreset:
    position place); methods!(scenario::ClaimLimits: keep of apply_to); fields!(scenario::ClockFigures: step drift_ppm ..); fields!(scenario::Diagnostic: code
    span message label help ..); methods!(scenario::Diagnostics: iter line_of one len is_empty render); fields!(scenario::Environment: pause unreachable
    round_trip clock failover holds ..); fields!(scenario::ExpectationChange: variant property expected ..); fields!(scenario::Expectations: broken may_break
    sometimes accepted_margin ..); methods!(scenario::Expectations: may must_break line_of_sight may_violate unasked unasked_of must_violate line_of
    line_of_event); fields!(scenario::ExternalLock: name lock like settings gate may_break broken lenient ..); fields!(scenario::FailoverFigures: detect promote
    lag per_year ..); fields!(scenario::GcLog: pauses covered_time pause_lines other_lines unreadable_lines examples ..); methods!(scenario::GcLog: understood
    lines); fields!(scenario::HoldFigures: per_day sample ..); variants!(scenario::LeastTolerance: UpTo Hold ..); fields!(scenario::LockList: name text ..);
    fields!(scenario::LogSource: file unreadable_lines examples unused_keys ..); variants!(scenario::NewExpectation: Broken MayBreak Held ..);
    fields!(scenario::PauseListError: line cause help ..); fields!(scenario::PauseListOptions: unit column ..); methods!(scenario::PlanSeries: draw
    extreme_faults); fields!(scenario::RequiredTolerance: hazard least ..); fields!(scenario::Scenario: id path title about cure seeds seeds_max variants
    within_claims expect digest follows ..); methods!(scenario::Scenario: with_guest plan plans own_variants with_external_lock text with_clients use_case
    hits_servers clients_and_owners variant fault_kinds unused_in_runs); fields!(scenario::TimeSample: distribution points max over count from ..);
    fields!(scenario::Variant: name descriptor kind settings defects gate commit provider preset own_workload unused ..); methods!(scenario::Variant:
    with_defaults features offers is_planted is_semaphore); fields!(scenario::Vocabulary: systems lock_lists workloads presets properties unused_settings kinds
    ..); methods!(scenario::Vocabulary: preset system); variants!(scenario::keys::HazardUnit: Time Ppm Whole ..); fields!(scenario::keys::KeySpec: name takes
    default about ..); methods!(scenario::keys::KeySpec: example table is_required); variants!(scenario::keys::KeyType: Text Flag OnlyTrue Count Ppm Rate Time
    Distribution SignedDistribution DistributionPoint Word Words WordsByVariant Lock Settings Least Files Table TableByName Tables ..);
    methods!(scenario::keys::KeyType: Yes SignedLaw EndOfLaw); fields!(scenario::keys::TableSpec: name about keys ..); methods!(scenario::keys::TableSpec: names
    key); variants!(scenario::keys::WordKind: Name Lock LockList Workload Property Gate ProviderGate Commit Defect Target CancelTarget Process Owner Client
    Event Point MessageKind Direction Transport SometimesEvent DrawLimit Run Shape Variant Server ..); methods!(scenario::keys::WordKind: Outside Asker Sight
    Bounds one singular words); variants!(search::Deviation: Lateness Order Loss Doubling Pause Suspension Kill PowerCut Jump Eviction Cancel Drift Hang ..);
    methods!(search::Deviation: ALL word meaning of); fields!(search::FoundViolation: property standing runs run plan violation roster ..);
    methods!(search::FoundViolation: is_lost is_fatal is_unexpected); fields!(search::NamedPlace: place process role owner client nth passed is_first
    past_neighbour is_client_visible is_repeated ..); methods!(search::NamedPlace: placement); methods!(search::NamedPlaces: around of points involving
    after_first_election messages); fields!(search::PartialStrategy: whole partition ..); variants!(search::PlaceScope: All Clients ..);
    fields!(search::RandomStrategy: from as_written ..); fields!(search::ResumedSearch: progress is_rewound not_reproduced ..); variants!(search::SearchEnd:
    Exhausted RunsSpent Broken Stopped ..); fields!(search::SearchFindings: runs virtual_time behaviours nearest breaks unclear unclear_reason crashes
    first_crash merged outside ..); methods!(search::SearchFindings: has_lost gravest count has_fatal_run merge most_severe unexpected);
    fields!(search::SearchOptions: jobs runs until ..); fields!(search::SearchProgress: unit findings recent ..); methods!(search::SearchState: name of write
    read resume); fields!(search::SearchTarget: scenario variant ..); methods!(search::SearchTarget: calm stage new with_settings with_early_tail plan claims
    fault_free_plan lease renewal topology run history history_with_places run_on places_on); variants!(search::StateError: Io Unreadable Another ..);
    fields!(search::SystematicOptions: deviations reach kinds seed merge ..); methods!(search::SystematicStrategy: new size); fields!(sim::Branch: step passed
    fault is_cross_checked); methods!(sim::Branch: plan); fields!(sim::BranchResult: digest ended_at fingerprint smallest_gap all_hold);
    methods!(sim::BranchResult: of); fields!(sim::ClientContext: env plan servers); variants!(sim::DeathCause: Killed PowerLost); methods!(sim::Disk: read
    append replace); variants!(sim::FaultOutcome: Fired NotFired NotOffered); fields!(sim::FaultPlace: at step what ..); methods!(sim::FaultPlace: state);
    variants!(sim::FaultPlaceKind: Point Sent); variants!(sim::FaultPlaceListing: Off Listed WithStates); methods!(sim::FaultPlaceListing: Untold);
    methods!(sim::Heartbeat: turn follow_this_thread current_call attach_to_this_thread); methods!(sim::MachineClock: new oscillator mono wall when_oscillator
    when_mono step set_rate suspend reboot wake); fields!(sim::MessageLabel: ask answer); methods!(sim::MessageLabel: ACQUIRE EXTEND RELEASE STATUS);
    fields!(sim::Pid: host ..); methods!(sim::ReplyTo: connection label); fields!(sim::RunOptions: runtime record judge measure compare early_tail places);
    fields!(sim::RunResult: roster digest judgement measures fault_outcomes end ended_at messages syncs steps events history places fingerprint smallest_gap);
    variants!(sim::Runtime: Madsim Bare); methods!(sim::Runtime: is_here best is_available word); methods!(sim::ServerContext: row log copied up is_running
    delay_from_kernel report_kernel_renewal me wall mono random timer disk sync keepalive_is_answered on_behalf_of name_request on_behalf_of_named by_itself
    report_row report_holder report_freed report_log_change report_applied report_log report_replica_row promoted demoted report_up connect close);
    methods!(sim::Service: with_tokens with_leader without_extend tolerating_corruption tolerating_wipe); fields!(sim::ServiceSetup: ttl servers plan ..);
    methods!(sim::SimEnv: dedicated_connection has_idle_connection line pid); variants!(sim::StartKind: First Again); variants!(sim::TenureChange: Granted Waits
    WaitsNoMore Extended Gone); methods!(sim::Topology: is_of of rules for_other_seed fits); variants!(store::BreakLevel: Held Outside Inside ..);
    fields!(store::CaseHead: format scenario variant seed digest path shows ..); variants!(store::ChangeKind: Worse Uncovered Better Moved Accepted ..);
    fields!(store::Comparison: changes gone new edited compared rows ..); methods!(store::Comparison: of of_parts worse); fields!(store::CountedSweep: rows torn
    missing runs ..); fields!(store::Finished: runs repeated not_repeated stopped exit ..); fields!(store::Head: format version runtime started asked partition
    scenarios rows finished ..); methods!(store::Head: of); variants!(store::KeepReason: New Marked Latest Written Foreign ..);
    variants!(store::MeasurementScope: Comparison All ..); fields!(store::MissingRuns: scenario variant seeds of first ..); fields!(store::PropertyChange: case
    scenario variant property kind counts ..); methods!(store::PropertyChange: is_worse); fields!(store::Pruning: goes stays ..); methods!(store::Pruning:
    apply); fields!(store::ReportFolder: name dir stored ..); methods!(store::RowCounter: new add add_searches finish); fields!(store::RowHead: scenario variant
    lock settings defects gate commit provider use_case seeds properties expect unused job ..); methods!(store::RowHead: describe); fields!(store::ScenarioHead:
    id title about path called digest seeds within_claims cure hits_servers required_faults ..); methods!(store::ScenarioHead: is_pattern);
    fields!(store::Store: dir ..); methods!(store::Store: create is_begun_by finish); fields!(store::StoredExample: seed violation ..);
    fields!(store::StoredExpect: broken may_break unasked ask required_in_search accepted_margin sometimes lines ..); fields!(store::StoredFault: word fired
    not_fired not_offered ..); fields!(store::StoredJob: lease renewal may_renew servers work latency largest_fault write_timeout ..);
    fields!(store::StoredMargin: fault safe breaks times property exceeded widened_by runs ..); methods!(store::StoredMargin: harm);
    fields!(store::StoredProperty: property opinion broken first standings unclear first_unclear first_panic not_offered ..); methods!(store::StoredProperty:
    gravest); fields!(store::StoredRequest: what lock scenario seeds grid ask ..); methods!(store::StoredRequest: of command); fields!(store::StoredRow: head of
    status properties sights seen faults runs virtual_time messages events syncs digest crashes first_crash lost missing partial search ..);
    methods!(store::StoredRow: is_planted seeds unexpected_in_search breaks_promise unclear_in_search lacks_faults story accept typed property line_of of);
    fields!(store::StoredRun: scenario variant seed digest virtual_time messages events syncs broken unclear not_offered seen faults fault_size fired
    longest_outage measures crash lost ..); fields!(store::StoredSearch: scenario variant runs found unclear margin margins longest_outage ..);
    fields!(store::StoredStanding: standing runs example ..); fields!(store::StoredSweep: dir head ..); methods!(store::StoredSweep: whole whole_with open runs
    count_runs count_runs_with cases searches stories); fields!(store::StoredUnclear: property why panicked ..); fields!(store::StoredViolation: property
    standing at event lasted sentence excuse ..); variants!(stores::Purpose: Acquire Extend Release Status Subscribe Listen ..);
    variants!(stores::consul::ConsulAnswer: Opened Ended NoSession Acquired Held Delayed Released NotHeld Swapped ..); variants!(stores::consul::ConsulCommand:
    Open Destroy End Acquire Release Swap ..); variants!(stores::consul::ConsulDeadline: Ttl Check Delay ..); fields!(stores::consul::ConsulFolder: modified
    sessions list list_modified ..); fields!(stores::consul::ConsulKey: session lock_index modified ..); variants!(stores::consul::ConsulQuery: Key Folder Renew
    Alive ..); variants!(stores::consul::ConsulView: Key Folder Alive NoSession ..); fields!(stores::consul::KeyChange: key after ..);
    fields!(stores::consul::SessionOptions: ttl check lock_delay deletes ..); variants!(stores::etcd::EtcdAnswer: Granted Revoked NoLease Transacted ..);
    variants!(stores::etcd::EtcdCommand: Grant Revoke Expire Transact ..); fields!(stores::etcd::EtcdKey: key created lease ..);
    methods!(stores::etcd::EtcdKeyspace: new); variants!(stores::etcd::EtcdQuery: Get KeepAlive ..); fields!(stores::etcd::EtcdTransaction: when then otherwise
    ..); variants!(stores::etcd::EtcdView: Found Alive NoLease Deleted ..); variants!(stores::etcd::KeyCondition: Always Created ..);
    fields!(stores::etcd::KeyDeletion: key created ..); variants!(stores::etcd::KeyOperation: Put Delete Get ..); variants!(stores::etcd::KeySelection: Key
    First LastBefore ..); variants!(stores::files::Mount: Local Nfs NfsWithoutLocks ..); variants!(stores::kubernetes::LeaseAnswer: Written Conflict ..);
    fields!(stores::kubernetes::LeaseObject: version record ..); fields!(stores::kubernetes::LeaseQuery: name ..); fields!(stores::kubernetes::LeaseRecord:
    holder duration renewed ..); fields!(stores::kubernetes::LeaseUpdate: name replaces record ..); variants!(stores::kv::Answer: Ok Nil Integer Value Text List
    Error TimeToLive ReadOnly TooFewCopies); methods!(stores::kv::Answer: Lives); variants!(stores::kv::Command: SetIfAbsent Set Expire Get Delete Eval Redis);
    methods!(stores::kv::Command: redis script); fields!(stores::kv::Entry: key value); methods!(stores::kv::Entry: set keep remove_and_publish remove);
    variants!(stores::kv::Eviction: Never VolatileRandom); methods!(stores::kv::Eviction: of); fields!(stores::kv::KeyLimit: prefixes limit pass mark);
    fields!(stores::kv::KeyState: value holds expires_at ..); methods!(stores::kv::Keyspace: has_mortal_keys execute expire_some evict has_expiring_keys
    next_expiry row take_changes); methods!(stores::kv::KvServer: silent_after_restart replicated new with_delayed_restarts with_replication);
    fields!(stores::kv::Pace: timeout slowest lease); variants!(stores::kv::Persistence: None AofEverySecond AofAlways); methods!(stores::kv::Persistence: of);
    fields!(stores::kv::RequiredCopies: replicas timeout); variants!(stores::kv::Script: SetIfAbsentAndCount SetIfAbsentOrEqual SetOrReturnTtl
    DeleteIfEqualAndPublish DeleteIfEqual IncrementHolds DecrementHolds ExpireIfEqual ExpireIfEqualOrSet ReplaceIfEqual SetIfRoom ..);
    methods!(stores::kv::SimKeyValue: new); methods!(stores::kv::SimSubscription: new); variants!(stores::kv::SubscriptionRequest: Subscribe Next);
    methods!(stores::kv::failover::FailoverManager: new); fields!(stores::kv::failover::FailoverTimes: detect promote redirect ..);
    methods!(stores::kv::failover::Sentinel: new); fields!(stores::kv::failover::SentinelSettings: down_after failover_timeout quorum ..);
    methods!(stores::kv::failover::SimFailoverKeyValue: new); fields!(stores::log::AppliedEntry: index name too_early ..); methods!(stores::log::AppliedEntry:
    at row ended_with_session row_of); fields!(stores::log::CommandId: session sequence ..); fields!(stores::log::LogDefects: vote_not_durable reads_from_memory
    forgets_sessions deposed_keeps_timers renews_while_stuck ..); fields!(stores::log::LogSettings: heartbeat election_timeout reads takeover_grace
    watch_timeout drift_allowance snapshot_every defects ..); methods!(stores::log::LogSettings: tick election_ticks lease);
    methods!(stores::log::PendingCommand: name); variants!(stores::log::ReadMode: Index Lease ..); methods!(stores::log::SimMembers: new);
    fields!(stores::register::AcceptedVersion: ballot version ..); methods!(stores::register::Acceptor: new execute register iter);
    fields!(stores::register::Ballot: number tie_breaker ..); variants!(stores::register::BallotCheck: Enforced Ignored ..);
    methods!(stores::register::BallotCheck: Kept); variants!(stores::register::RegisterAnswer: State Accepted Outbid ..);
    variants!(stores::register::RegisterRequest: Read Prepare Accept ..); methods!(stores::register::RegisterRequest: key);
    methods!(stores::register::RegisterServer: new); fields!(stores::register::RegisterState: promised accepted ..); methods!(stores::register::SimRegisters:
    new); variants!(stores::register::SyncPolicy: None PromisesOnly Always ..); fields!(stores::register::Version: number content ..);
    variants!(stores::sql::Dialect: Postgres Mysql ..); variants!(stores::sql::Isolation: ReadCommitted RepeatableRead Serializable ..);
    variants!(stores::sql::LockScope: Session Transaction ..); fields!(stores::sql::NamedLock: key mode name ..); variants!(stores::sql::PoolMode: None Session
    Transaction ..); variants!(stores::sql::RowCondition: Always Owner Expired ..); variants!(stores::sql::RowStatement: Select SelectForUpdate SelectForShare
    Insert Update Delete ..); fields!(stores::sql::RowValues: owner until increment ..); methods!(stores::sql::RowValues: EMPTY);
    variants!(stores::sql::SessionEffect: Answered Locked Unlocked Commits Ended ..); variants!(stores::sql::SqlAnswer: Done Nothing Row Failed Data ..);
    methods!(stores::sql::SqlEngine: new set_time connect disconnect shut_down is_in_transaction next_effect execute committed deadline expire apply
    has_several_readers); variants!(stores::sql::SqlError: DuplicateKey LockTimeout Deadlock Serialization TransactionAborted SessionEnded NotPrimary ..);
    fields!(stores::sql::SqlRow: owner until version ..); fields!(stores::sql::SqlRules: dialect isolation idle_timeout one_lock_per_session ..);
    fields!(stores::sql::SqlSettings: dialect isolation replication detect pooler idle_timeout keepalive_idle keepalive_interval keepalive_count
    one_lock_per_session ..); methods!(stores::sql::SqlSettings: SPECS of); variants!(stores::sql::SqlTime: At AtLeast FromNow ..);
    variants!(stores::sql::StandbyMode: None Async Sync ..); variants!(stores::sql::Statement: Begin Commit Rollback Ping Lock Unlock Row ..);
    fields!(stores::zookeeper::NodePath: parent sequence ..); fields!(stores::zookeeper::RequestId: session xid ..); methods!(stores::zookeeper::Tree: new);
    fields!(stores::zookeeper::Znode: path id created owner ..); variants!(stores::zookeeper::ZooKeeperAnswer: Opened Closed Created Found Deleted NoNode
    SessionMoved SessionExpired ..); variants!(stores::zookeeper::ZooKeeperCommand: Open Close Expire Create Find Delete ..);
    variants!(stores::zookeeper::ZooKeeperQuery: Ping Place Children First ..); variants!(stores::zookeeper::ZooKeeperView: Alive SessionExpired NoNode After
    First Children Deleted ..);
};

const _: fn() = || {
    use fencepost_io as fencepost;
    { use fencepost_io::{AcquireRequest, Acquired, Cluster, Extended, Grant, Lease, Lock, Mode, Mono, Refusal, Released, Token, attempt_id, instant, mono,
    report_ack, report_applied, report_freed, report_holder, report_leader, report_log, report_recovered, report_snapshot, report_state, report_vote, service};
    }
    { use fencepost_io::fs::{File, OpenOptions, create_dir_all, read, read_to_string, remove_file, rename, try_exists, write}; }
    { use fencepost_io::net::{TcpListener, TcpStream, ToSocketAddrs}; }
    { use fencepost_io::net::tcp::{OwnedReadHalf, OwnedWriteHalf}; }
    fields!(Cluster: servers ttl ..); methods!(fs::File: options sync_all sync_data set_len); methods!(fs::OpenOptions: new read write append truncate create
    create_new); methods!(net::TcpListener: accept local_addr); methods!(net::TcpStream: local_addr peer_addr set_nodelay split into_split);
};

const _: fn() = || {
    use fencepost_tokio as fencepost;
    { use fencepost_tokio::{AcquireError, LockGuard, LockLost, LockSetup, Locks, Sentinels, SetupError, TokioEnv, TokioFailoverKeyValue, TokioKeyValue,
    TokioSubscription, TokioTask}; }
    { use fencepost_tokio::lock::{AcquireError, AcquireRequest, Acquired, AnyLock, AnyProof, CheckResult, Decision, DrawnTime, Either, Env, EnvRng, ErasedLock,
    Extended, Grant, Guard, Lease, LeaseChange, LocalBoxFuture, Lock, LockLost, Notify, ObservedEnv, Owner, Receiver, ReentryResult, Released, Reply, Resource,
    ResourceOperation, ResourceReply, ResourceRequest, ResourceResult, Sender, Status, TaskHandle, Ticket, Transaction, TransactionId, Workload, channel,
    join_all, probe, race, timeout}; }
    { use fencepost_tokio::model::{Access, AfterOutage, Alternative, Assumption, BeliefEnd, Bound, Bounds, Budget, Call, CallerFlaw, CaseId, Cause, Claim,
    ClaimContext, ClientEvent, ClientPlan, Commit, DamageWording, DefectSpec, Descriptor, Digest, Direction, DiskPlan, Distribution, Disturbance, DrawKey,
    DrawParameters, DrawPurpose, EndOfRun, EndReason, Event, EventKind, Evidence, Exceeded, Fault, FaultEnd, FaultFacts, FaultId, FaultImpact, FaultKind,
    FaultParameter, FaultScope, Features, Finding, GENERATOR, Gate, Hazard, Impairment, Instant, Judgement, LeaseFlaw, LockEntry, LockId, LockKind, LogChange,
    MachineEntry, MachineId, MachinePlan, MachineSpec, MakeValue, MappedSettings, Mode, Mono, NetworkPlan, NodeId, OlderDefaults, OpTag, OptionConflict, Origin,
    OutageCause, Outcome, OwnerEntry, OwnerId, PLAN_FORMAT, PacketFault, ParameterSpec, ParameterType, PartitionShape, Placement, Plan, PlannedFault, Point,
    PointKind, Preset, PresetOption, ProcessEntry, ProcessId, ProcessRole, ProgramFailure, PropertyReport, ProtocolFlaw, Quantity, Refusal, ResourceEvent,
    Roster, RowChange, ServerReport, ServerReports, ServiceLevel, SettingKind, SettingSpec, SettingValue, Settings, ShownAs, Site, Slot, Span, Split, Standing,
    StopFlag, StoreEvent, StoreValue, Struck, Target, TenureEvent, TenureId, Token, Tolerance, ToleranceContext, ToleratedAmount, TraceEvent, Trigger,
    TriggerEvent, UnclearReason, UnusedSettings, UnusedValue, UseCase, VERSION, VariantPlan, Verdict, Violation, Wall, WorkloadPlan, WorkloadSpec, WorldEvent,
    named}; }
    { use fencepost_tokio::model::format_number::{UPGRADE_HELP, newer}; }
    { use fencepost_tokio::model::property_name::{AVAILABLE, BOUNDED_HOLD, CAPACITY, COMPLETE, DEADLOCK_FREE, ELECTION_SAFETY, EXCLUSIVE_BELIEF,
    EXCLUSIVE_EFFECT, EXCLUSIVE_GRANT, FAIR, FENCING, KEEPS_RENEWING, KEEPS_SERVING, LEADER_COMPLETENESS, LEASE_EXPIRES, LOG_MATCHING, NO_LOST_UPDATE,
    ON_REQUEST, OPERATION_PROPERTIES, OWNERSHIP, PROGRESS, PROPERTIES, REENTRANT, SEEN_BY_CALLERS, SEEN_BY_CLIENTS, STABLE_READ, STATE_MACHINE_SAFETY, TRUTHFUL,
    USABLE_LEASE, WELL_BEHAVED, is_added, is_operation_property, is_seen_by_clients, is_seen_in_real_systems, is_seen_in_services, plain_description}; }
    { use fencepost_tokio::redis::{DESCRIPTOR, FailedRenewal, Keys, RedisDefect, RedisLock, RedisProof, RedisSettings, WaitBy, shipped, system}; }
    { use fencepost_tokio::redis_failover::{DESCRIPTOR, FailoverSettings, PromotedBy, ReplicaSettings, shipped, system}; }
    { use fencepost_tokio::redlock::{DESCRIPTOR, NodePersistence, RedlockDefect, RedlockLock, RedlockProof, RedlockSettings, RequestOrder, shipped, system}; }
    { use fencepost_tokio::stores::{Purpose}; }
    { use fencepost_tokio::stores::consul::{ConsulAnswer, ConsulCommand, ConsulDeadline, ConsulFolder, ConsulKey, ConsulQuery, ConsulSessionId, ConsulState,
    ConsulView, KeyChange, SessionOptions}; }
    { use fencepost_tokio::stores::etcd::{EtcdAnswer, EtcdCommand, EtcdKey, EtcdKeyspace, EtcdQuery, EtcdTransaction, EtcdView, KeyCondition, KeyDeletion,
    KeyOperation, KeySelection, LeaseId, Revision}; }
    { use fencepost_tokio::stores::files::{Mount}; }
    { use fencepost_tokio::stores::kubernetes::{LeaseAnswer, LeaseObject, LeaseObjects, LeaseQuery, LeaseRecord, LeaseUpdate}; }
    { use fencepost_tokio::stores::kv::{Answer, CleanUp, Command, Entry, Eviction, KeyLimit, KeyState, KeyValue, Keyspace, KvServer, Pace, Persistence, PubSub,
    RequiredCopies, Script, SimKeyValue, SimSubscription, SubscriptionConnection, SubscriptionRequest}; }
    { use fencepost_tokio::stores::kv::failover::{FailoverManager, FailoverTimes, Sentinel, SentinelSettings, SimFailoverKeyValue}; }
    { use fencepost_tokio::stores::log::{AppliedEntry, CommandId, CommandOutcome, LogAnswer, LogClient, LogDefects, LogRequest, LogServer, LogSettings, Members,
    PendingCommand, Proposal, ReadMode, SimMembers, StateMachine}; }
    { use fencepost_tokio::stores::log::properties::{ELECTION_SAFETY, ElectionSafety, LEADER_COMPLETENESS, LOG_MATCHING, LeaderCompleteness, LogMatching, NAMES,
    STATE_MACHINE_SAFETY, StateMachineSafety, all}; }
    { use fencepost_tokio::stores::register::{AcceptedVersion, Acceptor, Ballot, BallotCheck, RegisterAnswer, RegisterRequest, RegisterServer, RegisterState,
    Registers, SimRegisters, SyncPolicy, Version}; }
    { use fencepost_tokio::stores::sql::{Dialect, Isolation, LockScope, NamedLock, PoolMode, RowCondition, RowStatement, RowValues, RowWrites, SessionEffect,
    SqlAnswer, SqlEngine, SqlError, SqlRow, SqlRules, SqlSessionId, SqlSettings, SqlTime, StandbyMode, Statement}; }
    { use fencepost_tokio::stores::zookeeper::{NodePath, RequestId, Tree, Znode, ZooKeeperAnswer, ZooKeeperCommand, ZooKeeperQuery, ZooKeeperSessionId,
    ZooKeeperView, Zxid}; }
    variants!(AcquireError: Refused Unknown Stopped ReservedName ..); methods!(LockGuard: token check lost extend release); variants!(LockLost: DeadlinePassed
    Notified Released Stopped ..); methods!(LockSetup: sentinel spawn spawn_local); methods!(Locks: wait_for_releases); fields!(model::ParameterSpec: key about
    default least ..); variants!(model::ParameterType: Who Time OptionalTime Offset Ppm Rate Flag Direction Split MessageKind Nth ClientName PacketFault Name
    Machines Overrides ..);
};
