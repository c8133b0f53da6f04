//! The API of this release, without the exceptions in `docs/compatibility.md`. The macros are in `../api_macros.rs`.

const _: fn() = || {
    { use fencepost::{Catalogue, Exit, Kept, Opinion, Refused, ReplayError, Replayed, Request, Row, RunEvent, Seeds, Selection, Shelf, Shrunk, StandingKind,
    Stop, Summary, SweepOptions, Trial, Tried, catalogue, exact_interval, replay, run_cli, scenario, shrink, shrink_found, sweep, sweep_into}; }
    { use fencepost::advise::{AdviseOptions, Advised, Agreement, Calm, Cell, Change, Loss, Map, Measured, Remedy, Room, Row, Shortfall, Tail, Undercut, advise,
    amount, changes, sweep, undercuts}; }
    { use fencepost::check::{Belief, End, Findings, Judge, NodePromise, Promises, Property, Rules, Scene, Teller, Tenure, properties}; }
    { use fencepost::check::history::{Action, Atom, Certainty, CounterExample, Doubt, Event, Examiner, KeyId, Lease, Model, Names, Opinion, Phase, Report, Row,
    Rules, Stamp, Story, Value, WhoId, Witness, judge_all}; }
    { use fencepost::check::history::judge::{Examiner}; }
    { use fencepost::check::history::judge::flaw::{Flaw, Mutant, Sound, Wrong}; }
    { use fencepost::check::history::read::{Clocks, Format, Reader, Refusal, Skipped}; }
    { use fencepost::check::history::read::limits::{DEPTH, KEYS, LINE_BYTES, OWNERS, RECORD_BYTES, TEXT_BYTES, VALUES, WORDS}; }
    { use fencepost::check::history::write::{edn, lines}; }
    { use fencepost::check::measure::{Bereft, Death, GrantTaken, Measures, Recovery, TimeShares, Window, fairness_ppm}; }
    { use fencepost::check::property::{DeadlockFree, End, ExclusiveBelief, ExclusiveEffect, ExclusiveGrant, Fair, Fencing, NoLostUpdate, Ownership, Progress,
    Property, Reentrant, Teller, Truthful, WellBehaved, properties}; }
    { use fencepost::lock::{Acquired, Act, AnyLock, AnyProof, Ask, Checked, Decision, Denied, Draw, Either, Entered, Env, EnvRng, Erased, Extended, Grant,
    Guard, Lease, LocalBoxFuture, Lock, Lost, News, Notify, Observed, Owner, Receiver, Released, Reply, Resource, ResourceReply, ResourceRequest, Ruling,
    Sender, Status, TaskHandle, Ticket, Transaction, TransactionId, Workload, channel, join_all, probe, race, timeout}; }
    { use fencepost::margin::{Axis, Edge, Formula, Margin, MarginOptions, MarginProgress, Rate, Shape, Witness, margin, margin_heard, rates}; }
    { use fencepost::model::{Access, Alternative, Assumption, BeliefEnd, Bound, Bounds, Budget, Call, CaseId, Cast, Cause, Claim, ClientEvent, ClientPlan,
    Commit, Context, Datum, DefectSpec, Descriptor, Digest, Direction, DiskPlan, DrawKey, EndOfRun, EndReason, Event, EventKind, Evidence, Exceeded, Fault,
    FaultId, Features, Finding, GENERATOR, Gate, Hazard, Instant, Judgement, Law, Limit, LockEntry, LockId, LogChange, MachineEntry, MachineId, MachinePlan,
    MachineSpec, Mapped, Misfit, Mode, Mono, NetworkPlan, NodeId, OpTag, Origin, Outcome, OwnerEntry, OwnerId, PLAN_FORMAT, Placement, Plan, PlannedFault,
    Point, PointKind, Preset, PresetOption, ProcessEntry, ProcessId, ProcessRole, PropertyReport, Purpose, Quantity, Refusal, ResourceEvent, RowChange,
    SettingKind, SettingSpec, SettingValue, Settings, Site, Slot, Span, Split, Stand, Standing, StoreEvent, Surroundings, Target, TenureEvent, TenureId, Token,
    TraceEvent, Trigger, TriggerEvent, Upset, VariantPlan, Verdict, Violation, Wall, Why, WorkloadPlan, WorkloadSpec, WorldEvent}; }
    { use fencepost::model::word::{DEADLOCK_FREE, EXCLUSIVE_BELIEF, EXCLUSIVE_EFFECT, EXCLUSIVE_GRANT, FAIR, FENCING, NO_LOST_UPDATE, OF_OPERATIONS, OWNERSHIP,
    PROGRESS, PROPERTIES, REENTRANT, TRUTHFUL, WELL_BEHAVED, in_plain_words, is_of_operations}; }
    { use fencepost::naive::{DESCRIPTOR, Naive, NaiveLock, NaiveSettings, Write}; }
    { use fencepost::necessary::{Cell, Matrix, Necessary, Need, Needed, matrix, matrix_heard, necessary}; }
    { use fencepost::quorum::{DESCRIPTOR, Defect, Proof, QuorumLock, QuorumSettings, shipped, system}; }
    { use fencepost::raft::{Command, DESCRIPTOR, Deadline, Defect, LockTable, MyTurn, Outcome, Proof, RaftLock, RaftSettings, View, WhoHolds, shipped, system};
    }
    { use fencepost::redis::{DESCRIPTOR, Defect, Keys, Proof, Redis, RedisLock, RedisSettings, WaitBy, shipped, system}; }
    { use fencepost::redis_failover::{DESCRIPTOR, FailoverSettings, Promotion, RedisFailover, shipped, system}; }
    { use fencepost::redlock::{Asks, DESCRIPTOR, Defect, Durability, Proof, Redlock, RedlockLock, RedlockSettings, shipped, system}; }
    { use fencepost::remedies::{BadDays, CROWD, Cell, Change, Cost, Remedies, TOLD, Tried, remedies}; }
    { use fencepost::report::{Detail, Label, Picture, PictureDetail, ReplayDetail, Sentences, Strip, Table, change_in_words, comparison, messages, picture,
    replay_html, replay_story, replay_text, svg}; }
    { use fencepost::report::advice::{Beside, annotations, map, markdown, page, room, stands, told, value, verdict}; }
    { use fencepost::report::ci::{Finding, annotations, findings, job_summary, junit, worse}; }
    { use fencepost::report::json::{REPLAY_FORMAT, line, replay}; }
    { use fencepost::report::margin::{line, rates, told, value}; }
    { use fencepost::report::necessary::{matrix, told, value}; }
    { use fencepost::report::page::{Reading, Sheets, decision, page, sections, summary}; }
    { use fencepost::report::remedies::{change, markdown, told, value}; }
    { use fencepost::report::search::{begun, ended, line, value}; }
    { use fencepost::report::sentence::{assumptions, finding, standing, violation, why}; }
    { use fencepost::report::shrunk::{file, told}; }
    { use fencepost::report::stored::{in_short, merged}; }
    { use fencepost::report::teeth::{Teeth, TeethHead, Tooth, ToothColumn, summary}; }
    { use fencepost::report::width::{DEFAULT, of_columns}; }
    { use fencepost::scenario::{Acceptance, Accepted, Advice, Chosen, ClockFigures, Environment, Expect, FailoverFigures, Floor, GcLog, Guest, Holds, LARGEST,
    Least, MESSAGE_KINDS, Mistake, Mistakes, SIGHTS, Sample, Scenario, Source, TRANSPORTS, Variant, Vocabulary, Within, accept, advice_schema, gc_log, parse,
    parse_advice, schema, written}; }
    { use fencepost::scenario::keys::{ADVICE, ADVICE_TABLES, AT_POINT, BUDGET, CLIENTS, CLOCK, CLOCK_FIGURES, DISK, ENVIRONMENT, EXPECT, FAILOVER, FAULT, FLOOR,
    HOLDS, Key, LAW, Measure, NETWORK, Noun, ON, PAUSES, PLACINGS, QUANTILES, SAMPLE, TOP, Table, Takes, VARIANT, WORKLOAD}; }
    { use fencepost::search::{Break, Deviation, Field, Findings, Named, NamedPlaces, Random, Reach, SearchEnd, SearchOptions, SearchProgress, SearchState,
    StateError, Strategy, Systematic, SystematicOptions, search}; }
    { use fencepost::sim::{Boot, ClientSite, ConnectionId, Death, Described, Disk, EPOCH, Fate, Ground, Label, Line, LinkId, MachineClock, NoProjection, PROBE,
    Place, PlaceKind, Places, Projected, Projection, Pulse, RESOURCE, ReplyTo, RunOptions, RunResult, Server, ServerContext, SimEnv, SimSystem, SimTask, Spare,
    Stage, TenureChange, cast_of, run, run_on}; }
    { use fencepost::store::{Asked, CaseHead, Change, ChangeKind, Comparison, Counted, Finished, HISTORY_FILE, Head, KEEP, LANES_FILE, LATEST, Measured,
    Missing, PLAN_FILE, Pen, Pruning, REPORTS, RUNS_FILE, RUN_FILE, RowHead, Runs, SCENARIO_FILE, STORE_FORMAT, ScenarioHead, Shelved, Stays, Step, Store,
    Stored, StoredExample, StoredExpect, StoredFault, StoredProperty, StoredRow, StoredRun, StoredStanding, StoredUnclear, StoredViolation, Whole, find,
    folder_name, is_safety, merge, point_latest, pruning, shelved}; }
    { use fencepost::store::form::{Asked, CaseHead, Finished, Head, RowHead, STORE_FORMAT, ScenarioHead, StoredExpect, StoredFault, StoredRun, StoredUnclear,
    StoredViolation, case_folder}; }
    { use fencepost::stores::{Purpose}; }
    { use fencepost::stores::kv::{Answer, CleanUp, Command, Copies, Entry, Eviction, KeyValue, Keyspace, KvServer, Line, Listening, Pace, Persistence, PubSub,
    Row, Script, SimKeyValue, SimLine}; }
    { use fencepost::stores::kv::failover::{Manager, ManagerTimes, Sentinel, SentinelTimes, SimFailoverKeyValue}; }
    { use fencepost::stores::log::{Answer, Ask, Called, Calls, LogClient, LogFlaws, LogServer, LogSettings, Machine, Members, Name, Proposal, Reads, SimMembers,
    Told}; }
    { use fencepost::stores::log::properties::{ELECTION_SAFETY, ElectionSafety, LEADER_COMPLETENESS, LOG_MATCHING, LeaderCompleteness, LogMatching, NAMES,
    STATE_MACHINE_SAFETY, StateMachineSafety, all}; }
    { use fencepost::stores::register::{Accepted, Acceptor, Answer, Ballot, Ballots, Durability, Register, RegisterServer, Registers, Request, SimRegisters,
    Version}; }
    { use fencepost::teeth::{Bite, Budget, Planted, Way, false_alarms, hunt, planted}; }
    { use fencepost::workloads::{Counter, Nested, Register}; }
    methods!(Catalogue: new ships guests with_preset with_scenario watched_by system workload scenarios descriptors workloads presets properties vocabulary
    scenario); variants!(Exit: AsExpected Unexpected Unclear NotRepeated NothingSelected Stopped Usage Internal ..); methods!(Exit: ALL code meaning worst);
    fields!(Kept: property standing needs_probe ..); methods!(Kept: of); variants!(Opinion: Held NotOffered Expected Planted Deferred Unclear CheckerPanicked
    Broke BrokeInsideClaims NeverBroke ..); methods!(Opinion: status); variants!(Refused: Bad Nothing ..); methods!(Refused: Mistakes); methods!(Refused: exit
    render); variants!(ReplayError: Refused Internal ..); fields!(Replayed: called plan scenario result second status ..); methods!(Replayed: repeated exit);
    fields!(Request: what lock scenario ..); fields!(Row: scenario variant lock defects path called scenario_digest seeds declared here partition status
    opinions sights tally ..); methods!(Row: properties typed case); variants!(RunEvent: Started Progress Row NotRepeated Finished ..); fields!(Seeds: from to
    ..); methods!(Seeds: first of at_most count contains cover); fields!(Selection: scenarios ..); methods!(Selection: of make rows); methods!(Shelf: open
    hides_built_in sources folders); fields!(Shrunk: before after attempts successes stopped violation text case name ..); variants!(StandingKind: Inside
    Outside NotClaimed ..); methods!(StandingKind: of); methods!(Stop: new raise is_raised); fields!(Summary: runs virtual_time as_expected deferred unclear
    unexpected crashed repeated not_repeated stopped exit ..); methods!(Summary: of_stored take_end take_runs); fields!(SweepOptions: seeds partition jobs watch
    ..); methods!(SweepOptions: threads); methods!(Trial: like gate may_break expect_broken clients owners seeds case jobs assert_expected run); fields!(Tried:
    row summary example ..); methods!(Tried: is_as_expected told); fields!(advise::AdviseOptions: jobs ..); fields!(advise::Advised: calm scenario rows losses
    runs stopped ..); methods!(advise::Advised: worst disagreements); variants!(advise::Agreement: NoFormula Agree NotShown TooStrong TooWeak ..);
    fields!(advise::Calm: hold round_trip assumed ..); variants!(advise::Cell: Misfit ..); methods!(advise::Cell: amount); fields!(advise::Change: option before
    now ..); fields!(advise::Loss: hazard beyond tail held unreplicated per_year ..); fields!(advise::Map: hazard across down cells ..);
    variants!(advise::Measured: NotTried Everything Nothing UpTo Within Never ..); fields!(advise::Remedy: confirmed ..); variants!(advise::Room: NotAsked
    NotTried Unlimited NotPromised Left Short None ..); fields!(advise::Row: hazard axis formula measured agreement placements remedy ..);
    variants!(advise::Shortfall: BelowFloor NotEnoughAnyMore ..); variants!(advise::Tail: NotSeen NotSeenAnyTime Share Yearly ..); fields!(advise::Undercut:
    hazard why before now line ..); fields!(check::Belief: since ended has_deadline ..); methods!(check::Belief: is_open); fields!(check::End: how at ..);
    methods!(check::Findings: violated unclear overlap_ended); methods!(check::Judge: measuring observe finish finish_measured); fields!(check::NodePromise:
    node kept ..); methods!(check::Promises: iter standing keepers); fields!(check::Rules: rightful_ends quorum claims bounds progress_bound features
    obeys_deadline ..); methods!(check::Rules: of tail bounds_in_force is_rightful claim claim_at); methods!(check::Scene: cast rules now event tail tenure
    tenures granted believed kept present locks is_asked is_free open_acquires death_of cause_at guarded stopped_past_deadline); variants!(check::Teller: Client
    Store Tenure Resource World ..); methods!(check::Teller: ALL of); fields!(check::Tenure: attempt lock slot mode rank token promises granted kept_since
    belief ..); methods!(check::Tenure: owner conflicts); variants!(check::history::Action: Acquire AcquireShared Release Extend Lost Granted GrantedShared
    Ended GuardedRead GuardedWrite Charge Read Write Cas Add ..); methods!(check::history::Action: word is_told is_acquire); variants!(check::history::Atom: Nil
    Int Word ..); variants!(check::history::Certainty: Certain Possible ..); fields!(check::history::CounterExample: key story events ..);
    variants!(check::history::Doubt: SilentOwner Possible NeedsSearch Budget NothingKnown ..); fields!(check::history::Event: stamp invoked key who action phase
    token tenure value ..); variants!(check::history::Lease: Unknown Never Of ..); variants!(check::history::Model: Mutex OwnedMutex Fenced Reentrant
    ReentrantFenced Semaphore OwnerlessSemaphore Rw CasRegister SetFull ..); methods!(check::history::Model: WORDS takes is_exclusive knows_tenures);
    methods!(check::history::Names: new number name len is_empty); variants!(check::history::Opinion: Holds Violated Unclear NotOffered ..);
    methods!(check::history::Opinion: worse example); variants!(check::history::Phase: Invoke Ok Fail Info ..); fields!(check::history::Report: rows events
    ended unknown refused ..); methods!(check::history::Report: of worst needs_search); fields!(check::history::Row: property opinion ..);
    fields!(check::history::Rules: model lease clock_error search ..); methods!(check::history::Rules: of); fields!(check::history::Stamp: n line at ..);
    variants!(check::history::Story: Overlap TakenAgain TooMany NotHeld TokenNotLarger TwoTokens StaleWrite NoOrder Lost Stale Twice ..);
    variants!(check::history::Value: None One Pair Many ..); fields!(check::history::Witness: stamp who action phase token ..);
    methods!(check::history::Witness: of); variants!(check::history::judge::flaw::Flaw: EndsAtReturn RefusedReleaseEnds UnknownReleaseEndsNothing
    UnknownAcquireTakes ForgivesReleases TokenMayRepeat IgnoresSecondToken OneTooDeep FreedByFirstRelease OnePermitTooMany RefusedReleaseGivesBack
    ForgivesPermits LatestDeadline NoUnknowns LeaseFromReply ExtensionIgnored TriedIsDone BelievesPastRelease BelievesPastLease TrustsClocks ForgetsRecentEnds
    IgnoresReads KnownByAddOnly ReadsByReturn ModesSwapped ..); methods!(check::history::judge::flaw::Flaw: ALL); fields!(check::history::read::Clocks: needed
    ..); variants!(check::history::read::Format: Lines Edn Json Log ..); methods!(check::history::read::Format: word reading);
    fields!(check::history::read::Refusal: line message help ..); fields!(check::history::read::Skipped: not_calls other_lines ..);
    variants!(check::measure::Bereft: Holder Server ..); variants!(check::measure::Death: Kill PowerCut Restart ..); fields!(check::measure::GrantTaken: at_us
    took_us owner under_fault ..); fields!(check::measure::Measures: until_us owners grants refused gave_up unknown hand_overs_us recoveries time
    grant_overlaps_us belief_overlaps_us stale_writes messages syncs windows ..); methods!(check::measure::Measures: grants_by_owner);
    fields!(check::measure::Recovery: at_us death of took_us ..); fields!(check::measure::TimeShares: held_us free_us blocked_us ..);
    fields!(check::measure::Window: fault word target from_us until_us ..); variants!(lock::Act: Read Write Commit RollBack Charge ..); methods!(lock::Act: site
    parent); fields!(lock::Ask: name mode wait_until ..); variants!(lock::Checked: Waits ..); methods!(lock::Checked: Ruled LetThrough); fields!(lock::Decision:
    access accepted ..); variants!(lock::Denied: Refused Unknown ..); variants!(lock::Draw: Hold Think ..); variants!(lock::Entered: Holds NotHeld Unreachable
    Unknown ..); variants!(lock::Extended: Until NotHeld Unreachable Unknown ..); methods!(lock::Lease: until deadline is_lost renew lose lost);
    variants!(lock::Lost: DeadlinePassed Unknown ..); methods!(lock::Lost: Told); variants!(lock::News: Renewed Lost ..); methods!(lock::Notify: new notify_all
    notified); variants!(lock::Released: Released NotHeld Unreachable Unknown ..); methods!(lock::Resource: new check write next_woken hang_up);
    variants!(lock::ResourceReply: Read Written Committed RolledBack ..); methods!(lock::ResourceReply: Stale Over); fields!(lock::ResourceRequest: lock token
    sequence transaction ..); fields!(lock::Ruling: decided reply ..); variants!(lock::Status: Free Held Unknown ..); fields!(lock::TransactionId: owner life
    number ..); variants!(margin::Axis: PauseHold SuspendHold CutHold DownHold DelayBy DriftPpm JumpBy LossCount ReplicationLag Ttl Renew ..);
    methods!(margin::Axis: ALL of word assumption setting is_time told); fields!(margin::Edge: property shape formula ..); variants!(margin::Formula: NotClaimed
    Any UpTo Silent ..); fields!(margin::Margin: axis options placements runs grid stopped ..); fields!(margin::MarginOptions: from to steps resolution against
    ..); methods!(margin::MarginOptions: of); fields!(margin::MarginProgress: value measured of_grid runs ..); fields!(margin::Rate: value runs broken ..);
    variants!(margin::Shape: Untried Safe Broken Below Above NotMonotone ..); fields!(margin::Witness: plan violation ..); variants!(model::Access: Read Write
    Stage Commit Charge ..); methods!(model::Access: word is_write site); variants!(model::Assumption: BoundedPause BoundedDelay BoundedDrift BoundedSkew
    NoWallStep MonotonicCountsSuspension OwnerObeysDeadline RenewalsGetThrough WorkWithinLease DurableNodes SynchronousReplication NoEviction NoForcedRelease
    MajorityAlive NoLossOrDuplicate ResourceChecksTokens OwnerCommitsBeforeRelease OwnerRecords ..); methods!(model::Assumption: is_of_time words);
    variants!(model::BeliefEnd: Released Lost DeadlinePassed Died TaskEnded ..); fields!(model::Bound: assumption limit ..); fields!(model::Bounds: hand_over
    dead_holder orphan ..); fields!(model::Budget: steps bytes ..); variants!(model::Call: Acquire Extend Release Status Enter Leave ..); fields!(model::CaseId:
    scenario variant seed ..); fields!(model::Cast: machines processes owners locks ..); methods!(model::Cast: owner process machine lock process_of process_at
    machine_of); fields!(model::Cause: purpose origin n ..); fields!(model::Claim: property alternatives ..); variants!(model::ClientEvent: Invoked Returned
    BeliefStarted BeliefExtended DeadlineReached BeliefEnded HeldBack Finished Misbehaved ..); fields!(model::ClientPlan: name owners ..);
    variants!(model::Commit: AtOnce BeforeRelease AfterRelease ..); methods!(model::Commit: ALL word is_at_once is_transaction); fields!(model::Context:
    settings gate workload ..); variants!(model::Datum: Integer Opaque ..); fields!(model::DefectSpec: name about ..); fields!(model::Descriptor: name about
    features settings defects roles machines quorum rightful_ends claims bounds ..); methods!(model::Descriptor: claimed claimed_at stood);
    methods!(model::Digest: fold value); variants!(model::Direction: Both To From ..); fields!(model::DiskPlan: sync ..); methods!(model::DrawKey: new draw
    below); variants!(model::EndOfRun: Complete OutOfBudget ..); variants!(model::EndReason: Released Deleted RemovedByOther Overwritten Expired SessionEnded
    Forced Evicted LostInRestart LostInFailover RolledBack NeverPromised ReleasedElsewhere ..); fields!(model::Event: n at kind ..); variants!(model::EventKind:
    Client Store Tenure Resource World Trace ..); variants!(model::Evidence: Overlap Inversion Token LostUpdate Misbehaviour Foreign FalseReply Orphan Overtaken
    Unbalanced Disagreement NoHandOver DeadHolder ..); methods!(model::Evidence: site); fields!(model::Exceeded: assumption measured limit by ..);
    variants!(model::Fault: Kill PowerCut Restart Pause Suspend Partition Delay Skew Jump Drift Stall Evict Cancel Loss Duplicate Reorder Message ..);
    methods!(model::Fault: word target target_mut); methods!(model::FaultId: index); fields!(model::Features: tokens deadline extend status loss_notice shared
    fair reentrant datagrams ..); variants!(model::Finding: Panicked Spun Flooded NeverReturned ServerPanicked Hung EndedProcess ..); methods!(model::Finding:
    ends_the_run); variants!(model::Gate: None Token TokenSeq TokenStrict OncePerKey IfVersion TokenWritesOnly TokenTwoStep ..); methods!(model::Gate: word ALL
    needs_tokens counts_reads fits_provider is_flawed); variants!(model::Hazard: Pause Unreachable Failover ClockStep Drift LostReply Death ..);
    methods!(model::Hazard: ALL is_of_time of word); methods!(model::Instant: START NEVER since in_seconds); fields!(model::Judgement: properties seen ..);
    methods!(model::Judgement: of); methods!(model::Law: through constant uniform around only at min max cut_off); variants!(model::Limit: Nothing UpTo
    Everything ..); fields!(model::LockEntry: name ..); methods!(model::LockId: index); variants!(model::LogChange: Elected Appended Found Installed Applied
    ..); fields!(model::MachineEntry: name ppm wall_offset ..); methods!(model::MachineId: index); fields!(model::MachinePlan: name role wall_offset ppm ..);
    fields!(model::MachineSpec: name role ..); fields!(model::Mapped: lock settings ..); fields!(model::Misfit: option why instead ..); variants!(model::Mode:
    Exclusive Shared Permit ..); methods!(model::Mode: conflicts); methods!(model::Mono: since); fields!(model::NetworkPlan: latency retransmit give_up ..);
    fields!(model::OpTag: owner incarnation attempt op ..); methods!(model::OpTag: is_acquire of_attempt); variants!(model::Origin: Op Process Plan ..);
    variants!(model::Outcome: Granted Extended Released NotHeld Free Held Refused Unknown Counted ..); fields!(model::OwnerEntry: name process ..);
    methods!(model::OwnerId: index); variants!(model::Placement: At On AtPoint WithMessage ..); fields!(model::Plan: format generator case key variant machines
    clients network disk workload faults length progress_bound budget overrides ..); fields!(model::PlannedFault: name place what ..); fields!(model::Point:
    kind message who nth ..); variants!(model::PointKind: Send Deliver ClockRead Wake Sync ..); methods!(model::PointKind: ALL); fields!(model::Preset: name
    about follows options ..); fields!(model::PresetOption: spec ..); fields!(model::ProcessEntry: name machine role ..); methods!(model::ProcessId: index);
    variants!(model::ProcessRole: Client Server Resource Probe ..); fields!(model::PropertyReport: property verdict ..); variants!(model::Purpose: Latency
    Random Hold Think WakeOrder Plan Loss Duplicate Reorder Sync Torn ..); variants!(model::Quantity: Span Ppm Times ..); variants!(model::Refusal: Held
    TimedOut NoMajority LockDelay Cancelled Unreachable ..); variants!(model::ResourceEvent: Decided ..); variants!(model::RowChange: Created Changed Removed
    Attempted ..); variants!(model::SettingKind: Flag Number Span Word ..); methods!(model::SettingKind: check); fields!(model::SettingSpec: name kind default
    about ..); variants!(model::SettingValue: Flag Number Span Word ..); methods!(model::Settings: defaults set iter get flag number span word);
    variants!(model::Site: Resource Provider ..); methods!(model::Site: name is_resource); methods!(model::Slot: index); methods!(model::Span: ZERO from_secs
    from_millis from_micros as_nanos as_millis saturating_sub saturating_mul ppm_of in_seconds LONGEST); variants!(model::Split: Isolate Between ..);
    fields!(model::Stand: hazard limit arithmetic uncounted ..); variants!(model::Standing: Inside Outside NotClaimed ..); variants!(model::StoreEvent: Row
    Answered NodeUp NodeDown Promoted Demoted Log ..); fields!(model::Surroundings: context round_trip retransmit ..); variants!(model::Target: Named Holder
    Leader Lacking ..); variants!(model::TenureEvent: Granted Extended Gone PromiseEnded Waits WaitsNoMore ..); methods!(model::TenureId: index);
    methods!(model::Token: index); variants!(model::TraceEvent: Sent Delivered HeldUp Broken ..); fields!(model::Trigger: event owner nth after ..);
    variants!(model::TriggerEvent: Granted Acquired Released WriteSent AcquireSent Expired Failover ..); methods!(model::TriggerEvent: ALL word);
    variants!(model::Upset: Delay Lose Duplicate ..); fields!(model::VariantPlan: lock settings defects gate ..); variants!(model::Verdict: Holds Violated
    Unclear NotOffered ..); methods!(model::Verdict: is_violated violations); fields!(model::Violation: at event evidence standing ..);
    methods!(model::Violation: ends_the_run); methods!(model::Wall: as_millis); variants!(model::Why: TailCutShort NobodyAsked CheckerPanicked ..);
    fields!(model::WorkloadPlan: name locks hold think per_owner patience resource_timeout obeys_deadline commit provider takes ask_status datagrams
    extend_every ..); fields!(model::WorkloadSpec: name about ..); variants!(model::WorldEvent: Fired Healed Paused Resumed Killed PowerLost Started Suspended
    Woken Stepped RateChanged CalmTail Probing ..); fields!(naive::NaiveSettings: nodes write undo fresh_name persistence command_timeout retry_min retry_max
    ..); methods!(naive::NaiveSettings: of majority); variants!(naive::Write: IfAbsent ReadBack ..); fields!(necessary::Cell: property assumption claimed alone
    together ..); methods!(necessary::Cell: is_unshown); fields!(necessary::Matrix: cells too_strong not_claimed findings stopped ..);
    fields!(necessary::Necessary: faults enough runs ..); fields!(necessary::Need: fault need ..); variants!(necessary::Needed: Idle No Yes ..);
    variants!(quorum::Defect: AcceptedNotDurable StaleBallotAccepted AdoptsNothing RenewalNotNoticed OwnershipReadOneNode ..); fields!(quorum::QuorumSettings:
    nodes ttl reserve drift_allowance command_timeout retry_min retry_max defects ..); methods!(quorum::QuorumSettings: of with has majority validity
    patience_with_a_lease longest_pause); variants!(raft::Command: Acquire Extend Enter Leave Release Expire Forget ..); variants!(raft::Deadline: Lease Place
    ..); variants!(raft::Defect: VoteNotDurable LeaderLeaseStaleRead ReentryDoubleCount DeposedLeaderRevokes NewcomerBarges ..); methods!(raft::LockTable: new);
    fields!(raft::MyTurn: lock tenure ..); variants!(raft::Outcome: Granted Holds Queued Held NotHeld Released ..); fields!(raft::RaftSettings: members ttl
    ttl_entries reserve drift_allowance waiter_timeout reentrant reads heartbeat election_timeout snapshot_every command_timeout call_timeout retry_min
    retry_max defects ..); methods!(raft::RaftSettings: of with has validity deadline lives server_lease log); variants!(raft::View: Holder WaitsNoMore ..);
    fields!(raft::WhoHolds: lock ..); variants!(redis::Defect: SetnxThenExpire ReleaseNoOwnerCheck GetThenDelRelease ConstantOwnerToken ExtendRecreatesExpired
    ExtendFalseSuccess RenewAsUpsert AmbiguousAcquireAbandoned WatchdogDiesSilently WatchdogOutlivesUnlock TtlFromResponse WallClockExpiry ReentryDoubleCount
    ..); fields!(redis::Keys: lock counter ..); methods!(redis::Keys: SHIPPED); fields!(redis::RedisSettings: ttl expiry deadline reserve drift_allowance
    fencing persistence eviction renew loss_notice command_timeout command_retries command_retry_interval reentrant wait_by retry_min retry_max defects ..);
    methods!(redis::RedisSettings: of with has validity acquire_retries longest_acquire longest_command lives); variants!(redis::WaitBy: Polling Notice ..);
    fields!(redis_failover::FailoverSettings: redis replicas ..); methods!(redis_failover::FailoverSettings: of); variants!(redis_failover::Promotion: Sentinel
    Managed ..); variants!(redlock::Asks: AtOnce InTurn ..); variants!(redlock::Defect: TtlFromResponse NoDriftMargin AcquireNoRollback MajorityOfReachable
    MajorityOffByOne SynchronisedRetryLivelock ExtendFailureReleases ..); variants!(redlock::Durability: None EverySecond Always Silent ..);
    methods!(redlock::Durability: persistence); fields!(redlock::RedlockSettings: nodes asks ttl node_timeout reserve drift_allowance extensions retry_min
    retry_max defects ..); methods!(redlock::RedlockSettings: of with has quorum validity silence longest_queue longest_acquire pace scatters);
    fields!(remedies::BadDays: plans broken ..); fields!(remedies::Cell: placements broken ..); variants!(remedies::Change: AsItIs Expiry Deadline Durable
    Replicated CommitFirst Gate Provider Lock NoLock ..); fields!(remedies::Cost: pieces messages syncs in_vain ..); fields!(remedies::Remedies: hazards rows
    stopped ..); fields!(remedies::Tried: change gate provider cells costs free_after ..); methods!(remedies::Tried: harm is_harm); variants!(report::Detail:
    Quiet Normal Verbose ..); fields!(report::Label: text left top right bottom ..); methods!(report::Label: overlaps); fields!(report::Picture: svg width
    height labels ..); fields!(report::PictureDetail: name every_event ..); fields!(report::ReplayDetail: width messages every_event ..); fields!(report::Strip:
    title judgement history ..); methods!(report::Strip: lanes svg); methods!(report::Table: new not_as_expected hear); fields!(report::advice::Beside: story
    map command ..); fields!(report::ci::Finding: scenario variant what status title text next path line ..); fields!(report::page::Reading: head rows missing
    torn measured cases ..); methods!(report::page::Reading: of lanes runs); methods!(report::page::Sheets: of with_teeth teeth lock claim);
    fields!(report::teeth::Teeth: head defects ..); methods!(report::teeth::Teeth: read); fields!(report::teeth::TeethHead: version most_millis most_runs
    twin_runs starts jobs ..); methods!(report::teeth::TeethHead: line); fields!(report::teeth::Tooth: lock defect place caught strategies ..);
    methods!(report::teeth::Tooth: line); fields!(report::teeth::ToothColumn: strategy starts caught property median_runs median_millis most_runs failed
    false_alarms ..); fields!(scenario::Acceptance: variant property ..); variants!(scenario::Accepted: Broken MayBreak Held ..); fields!(scenario::Advice: path
    title variant obeys_deadline environment floor text ..); fields!(scenario::Chosen: preset options written ..); methods!(scenario::Chosen: place);
    fields!(scenario::ClockFigures: step drift_ppm ..); fields!(scenario::Environment: pause unreachable round_trip clock failover holds ..);
    fields!(scenario::Expect: broken may_break sometimes ..); methods!(scenario::Expect: may must_break line_of line_of_sight);
    fields!(scenario::FailoverFigures: detect promote lag per_year ..); fields!(scenario::Floor: hazard least ..); fields!(scenario::GcLog: pauses examples ..);
    methods!(scenario::GcLog: lines understood); fields!(scenario::Guest: name lock like settings gate may_break broken lenient ..); fields!(scenario::Holds:
    per_day sample ..); variants!(scenario::Least: UpTo Hold ..); fields!(scenario::Mistake: code span message label help ..); methods!(scenario::Mistakes: one
    len is_empty iter line_of render); fields!(scenario::Sample: points max over count from ..); fields!(scenario::Scenario: id path title about seeds seeds_max
    variants within_claims expect digest ..); methods!(scenario::Scenario: plan own_variants with_guest text with_clients clients_and_owners variant
    fault_kinds); fields!(scenario::Source: file examples ..); fields!(scenario::Variant: name descriptor settings defects gate commit provider preset ..);
    methods!(scenario::Variant: offers is_planted); fields!(scenario::Vocabulary: systems workloads presets properties ..); methods!(scenario::Vocabulary:
    preset system); methods!(scenario::Within: of keep); fields!(scenario::keys::Key: name takes default about ..); methods!(scenario::keys::Key: example
    is_required); variants!(scenario::keys::Measure: Time Ppm Whole ..); variants!(scenario::keys::Noun: Name Lock Workload Property Gate Commit Defect Target
    Process Owner Client Event Point MessageKind Direction Transport Run ..); methods!(scenario::keys::Noun: Outside Asker Sight Bounds);
    methods!(scenario::keys::Noun: one words); fields!(scenario::keys::Table: name about keys ..); methods!(scenario::keys::Table: names key);
    variants!(scenario::keys::Takes: Text Flag Count Ppm Rate Time Word Words WordsByVariant Lock Settings Least Files Table TableByName Tables ..);
    methods!(scenario::keys::Takes: Yes SignedLaw EndOfLaw); fields!(search::Break: property standing runs run plan violation ..); methods!(search::Break:
    is_lost is_unexpected); variants!(search::Deviation: Lateness Order Loss Doubling Pause Suspension Kill PowerCut Jump Eviction Cancel Drift ..);
    methods!(search::Deviation: ALL word); fields!(search::Field: scenario variant ..); methods!(search::Field: new with_settings plan claims calm lease renewal
    stage run run_on places_on); fields!(search::Findings: runs virtual_time behaviours nearest breaks unclear crashes first_crash merged outside ..);
    methods!(search::Findings: count has_lost merge gravest unexpected); fields!(search::Named: place process role owner client nth is_first past_neighbour
    is_client_visible is_repeated ..); methods!(search::Named: placement); methods!(search::NamedPlaces: of points around messages); fields!(search::Random:
    from as_written ..); variants!(search::Reach: All Clients ..); variants!(search::SearchEnd: Exhausted RunsSpent Broken Stopped ..);
    fields!(search::SearchOptions: jobs runs until ..); fields!(search::SearchProgress: unit findings ..); methods!(search::SearchState: name of write read);
    variants!(search::StateError: Io Unreadable Another ..); methods!(search::Systematic: new size); fields!(search::SystematicOptions: deviations reach kinds
    seed merge ..); variants!(sim::Boot: First Again ..); fields!(sim::ClientSite: env plan servers ..); variants!(sim::Death: Killed PowerLost ..);
    methods!(sim::Disk: read append replace); variants!(sim::Fate: Fired NotFired NotOffered ..); variants!(sim::Ground: Madsim Bare ..); methods!(sim::Ground:
    best is_here word); fields!(sim::Label: ask answer ..); methods!(sim::MachineClock: new oscillator mono wall when_oscillator when_mono step set_rate suspend
    reboot wake); fields!(sim::Place: at what ..); methods!(sim::Place: state); variants!(sim::PlaceKind: Point Sent ..); variants!(sim::Places: Listed
    WithStates ..); methods!(sim::Places: Untold); methods!(sim::Pulse: turn follow_this_thread); methods!(sim::ReplyTo: connection label);
    fields!(sim::RunOptions: record judge measure compare places ..); fields!(sim::RunResult: digest judgement measures end ended_at messages syncs steps events
    history places fingerprint ..); methods!(sim::ServerContext: connect close me wall mono random timer disk sync on_behalf_of name_request on_behalf_of_named
    by_itself row log copied promoted demoted up); methods!(sim::SimEnv: line); methods!(sim::Stage: of rules is_of); variants!(sim::TenureChange: Granted Waits
    WaitsNoMore Extended Gone ..); fields!(store::Asked: what lock scenario seeds ..); methods!(store::Asked: of command); fields!(store::CaseHead: format
    scenario variant seed digest path shows ..); fields!(store::Change: case scenario variant property kind counts ..); methods!(store::Change: is_worse);
    variants!(store::ChangeKind: Worse Uncovered Better Moved ..); fields!(store::Comparison: changes gone new edited ..); methods!(store::Comparison: of
    worse); methods!(store::Counted: new add finish); fields!(store::Finished: runs repeated not_repeated stopped exit ..); fields!(store::Head: format version
    started asked partition scenarios rows finished ..); methods!(store::Head: of); variants!(store::Measured: Comparison All ..); fields!(store::Missing:
    scenario variant seeds of first ..); fields!(store::Pruning: goes stays ..); methods!(store::Pruning: apply); fields!(store::RowHead: scenario variant lock
    settings defects gate commit provider seeds properties expect ..); fields!(store::ScenarioHead: id title about path called digest seeds within_claims ..);
    fields!(store::Shelved: name dir stored ..); variants!(store::Stays: New Marked Latest Written Foreign ..); variants!(store::Step: Held Outside Inside ..);
    fields!(store::Store: dir ..); methods!(store::Store: create is_begun_by finish); fields!(store::Stored: dir head ..); methods!(store::Stored: open runs
    whole whole_with cases); fields!(store::StoredExample: seed violation ..); fields!(store::StoredExpect: broken may_break sometimes lines ..);
    fields!(store::StoredFault: word fired not_fired not_offered ..); fields!(store::StoredProperty: property opinion broken first standings unclear
    first_unclear first_panic not_offered ..); methods!(store::StoredProperty: gravest); fields!(store::StoredRow: head of status properties sights seen faults
    runs virtual_time messages events syncs digest crashes first_crash lost missing partial ..); methods!(store::StoredRow: accept typed property is_planted
    line_of seeds of); fields!(store::StoredRun: scenario variant seed digest virtual_time messages events syncs broken unclear not_offered seen faults measures
    crash lost ..); fields!(store::StoredStanding: standing runs example ..); fields!(store::StoredUnclear: property why panicked ..);
    fields!(store::StoredViolation: property standing at event lasted sentence excuse ..); fields!(store::Whole: rows torn missing runs ..);
    variants!(stores::Purpose: Acquire Extend Release Status Subscribe Listen ..); variants!(stores::kv::Answer: Ok Nil Integer Value ReadOnly TooFewCopies ..);
    methods!(stores::kv::Answer: Lives); variants!(stores::kv::Command: SetIfAbsent Set Expire Get Delete Eval ..); fields!(stores::kv::Copies: replicas timeout
    ..); fields!(stores::kv::Entry: key value ..); methods!(stores::kv::Entry: set keep remove_and_publish remove); variants!(stores::kv::Eviction: Never
    VolatileRandom ..); methods!(stores::kv::Eviction: of); methods!(stores::kv::Keyspace: execute expire_some evict has_mortal_keys row take_changes);
    methods!(stores::kv::KvServer: new silent_after_restart replicated); variants!(stores::kv::Listening: Subscribe Next ..); fields!(stores::kv::Pace: timeout
    slowest lease ..); variants!(stores::kv::Persistence: None AofEverySecond AofAlways ..); methods!(stores::kv::Persistence: of); fields!(stores::kv::Row:
    value holds expires_at ..); variants!(stores::kv::Script: SetIfAbsentAndCount SetIfAbsentOrEqual TakeOrTell DeleteIfEqualAndPublish DeleteIfEqual
    TakeOnceMore GiveBack ExpireIfEqual ExpireIfEqualOrSet ReplaceIfEqual ..); methods!(stores::kv::SimKeyValue: new); methods!(stores::kv::SimLine: new);
    methods!(stores::kv::failover::Manager: new); fields!(stores::kv::failover::ManagerTimes: detect promote redirect ..);
    methods!(stores::kv::failover::Sentinel: new); fields!(stores::kv::failover::SentinelTimes: down_after failover_timeout quorum ..);
    methods!(stores::kv::failover::SimFailoverKeyValue: new); methods!(stores::log::Calls: name); fields!(stores::log::LogFlaws: vote_not_durable
    reads_from_memory forgets_sessions ..); fields!(stores::log::LogSettings: heartbeat election_timeout reads drift_allowance snapshot_every ..);
    methods!(stores::log::LogSettings: tick election_ticks lease); fields!(stores::log::Name: session sequence ..); variants!(stores::log::Reads: Index Lease
    ..); methods!(stores::log::SimMembers: new); methods!(stores::log::Told: row row_of); fields!(stores::register::Accepted: ballot version ..);
    methods!(stores::register::Acceptor: new execute register iter); variants!(stores::register::Answer: State Accepted Outbid ..);
    fields!(stores::register::Ballot: number ..); variants!(stores::register::Ballots: Ignored ..); methods!(stores::register::Ballots: Kept);
    variants!(stores::register::Durability: None PromisesOnly Always ..); fields!(stores::register::Register: promised accepted ..);
    methods!(stores::register::RegisterServer: new); variants!(stores::register::Request: Read Prepare Accept ..); methods!(stores::register::Request: key);
    methods!(stores::register::SimRegisters: new); fields!(stores::register::Version: number content ..); fields!(teeth::Bite: caught runs failed ..);
    fields!(teeth::Budget: runs jobs ..); fields!(teeth::Planted: lock defect place ..); variants!(teeth::Way: AsWritten Random Systematic ..);
    methods!(teeth::Way: ALL word);
};
