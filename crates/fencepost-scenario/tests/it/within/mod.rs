//! With `within = "claims"`, no drawn plan exceeds a limit of the claims, whichever assumptions
//! they rest on.

mod fit;
mod measure;

use crate::vocabulary;
use fencepost_model::{
    Assumption, Bound, Claim, ClaimContext, Descriptor, Fault, MachineSpec, PacketFault, Plan, PlannedFault,
    Quantity, SettingKind, SettingSpec, SettingValue, Settings, Span, Target, property_name,
};
use fencepost_scenario::{Scenario, Vocabulary, parse};
use measure::{count, hits_server, is_server, longest_delay, longest_stop, restarts};

const SEEDS: u64 = 500;
const LIMIT: Span = Span::from_millis(900);

/// The values of the test lock's `rests-on` setting. Each selects the assumptions on which the lock's claim
/// depends.
const RESTS_ON: &[(&str, &str)] = &[
    ("pause", ""),
    ("delay", ""),
    ("pause-and-delay", ""),
    ("pause-and-suspension", ""),
    ("drift", ""),
    ("skew", ""),
    ("wall-step", ""),
    ("suspension", ""),
    ("obedience", ""),
    ("lost-updates", ""),
    ("renewals", ""),
    ("work", ""),
    ("durable", ""),
    ("replication", ""),
    ("eviction", ""),
    ("forced", ""),
    ("majority", ""),
    ("doubled", ""),
    ("tokens", ""),
];

const SETTINGS: &[SettingSpec] = &[
    SettingSpec {
        name: "rests-on",
        kind: SettingKind::Word(RESTS_ON),
        default: || SettingValue::Word("pause".to_owned()),
        about: "what its claims rest on",
    },
    SettingSpec {
        name: "reserve",
        kind: SettingKind::Span { min: Span::ZERO, max: Span::from_secs(60) },
        default: || SettingValue::Span(LIMIT),
        about: "the limit of all that is a time",
    },
];

fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let reserve = Quantity::Span(context.settings.span("reserve"));
    let (never, rate) = (Quantity::Times(0), Quantity::Ppm(100));
    let bounds = match context.settings.word("rests-on") {
        "pause" => vec![(Assumption::BoundedPause, reserve)],
        "delay" => vec![(Assumption::BoundedDelay, reserve)],
        "pause-and-delay" => {
            vec![(Assumption::BoundedPause, reserve), (Assumption::BoundedDelay, reserve)]
        }
        "pause-and-suspension" => {
            vec![(Assumption::BoundedPause, reserve), (Assumption::MonotonicCountsSuspension, reserve)]
        }
        "drift" => vec![(Assumption::BoundedDrift, rate)],
        "skew" => vec![(Assumption::BoundedSkew, reserve)],
        "wall-step" => vec![(Assumption::NoWallStep, never)],
        "suspension" => vec![(Assumption::MonotonicCountsSuspension, reserve)],
        "obedience" => vec![(Assumption::OwnerObeysDeadline, never)],
        "lost-updates" => vec![],
        "renewals" => vec![(Assumption::RenewalsGetThrough, reserve)],
        "work" => vec![(Assumption::WorkWithinLease, reserve)],
        "durable" => vec![(Assumption::DurableNodes, never)],
        "replication" => vec![(Assumption::SynchronousReplication, never)],
        "eviction" => vec![(Assumption::NoEviction, never)],
        "forced" => vec![(Assumption::NoForcedRelease, never)],
        "majority" => vec![(Assumption::MajorityAlive, never)],
        "doubled" => vec![(Assumption::NoLossOrDuplicate, never)],
        _ => vec![(Assumption::ResourceChecksTokens, never)],
    };
    let alternative = bounds.into_iter().map(|(assumption, limit)| Bound { assumption, limit }).collect();
    // Add a second claim with a much larger pause limit, to check that the smaller limit wins.
    let weaker =
        vec![Bound { assumption: Assumption::BoundedPause, limit: Quantity::Span(Span::from_secs(600)) }];
    vec![
        Claim { property: property_name::EXCLUSIVE_GRANT, alternatives: vec![alternative] },
        Claim { property: property_name::EXCLUSIVE_BELIEF, alternatives: vec![weaker] },
        Claim { property: property_name::NO_LOST_UPDATE, alternatives: vec![vec![]] },
    ]
}

pub fn words() -> Vocabulary {
    let mut vocabulary = vocabulary();
    let nodes =
        |_: &Settings| (1..=3).map(|n| MachineSpec { name: format!("keeper-{n}"), role: "keeper" }).collect();
    let none = vocabulary.systems[0];
    vocabulary.systems.push(Descriptor {
        name: "promise",
        settings: SETTINGS,
        roles: &[("keeper", "keeps it")],
        machines: nodes,
        claims,
        ..none
    });
    vocabulary
}

/// A scenario with every kind of fault. `more` is added to `[workload]`.
fn file(within: bool, rests_on: &str, more: &str) -> String {
    let within = if within { "within = \"claims\"\n" } else { "" };
    let (distribution, every) =
        ("{ min = \"10ms\", max = \"3s\" }", "every = { min = \"200ms\", max = \"9s\" }");
    let aimed = [
        format!("pause = {{ who = \"holder\", hold = {distribution} }}"),
        format!("pause = {{ who = \"client\", hold = {distribution} }}"),
        format!("suspend = {{ who = \"holder\", hold = {distribution} }}"),
        format!("suspend = {{ who = \"c1\", hold = {distribution} }}"),
        format!("pause = {{ who = \"keeper\", hold = {distribution} }}"),
        format!("pause = {{ who = \"resource\", hold = {distribution} }}"),
        format!("partition = {{ who = \"client\", hold = {distribution} }}"),
        format!("partition = {{ who = \"keeper\", from = \"keeper\", hold = {distribution} }}"),
        format!("delay = {{ who = \"client\", by = {distribution}, hold = {distribution} }}"),
        format!("reorder = {{ who = \"resource\", by = {distribution}, hold = {distribution} }}"),
        "loss = { who = \"client\", rate = \"5%\", hold = \"2s\" }".to_owned(),
        "duplicate = { who = \"client\", rate = \"5%\", hold = \"2s\" }".to_owned(),
        format!("stall = {{ who = \"keeper\", hold = {distribution} }}"),
        format!("stall = {{ who = \"keeper\", slower = {distribution}, hold = {distribution} }}"),
        "jump = { who = \"keeper\", by = { min = \"-9s\", max = \"9s\" } }".to_owned(),
        "drift = { who = \"keeper\", ppm = 400, hold = \"1s\" }".to_owned(),
        "drift = { who = \"client\", ppm = -400 }".to_owned(),
        "kill = { who = \"keeper\", restart-after = \"1s\" }".to_owned(),
        "restart = { who = \"keeper\" }".to_owned(),
        "power-cut = { who = \"keeper\" }".to_owned(),
        "evict = { who = \"keeper\" }".to_owned(),
    ];
    let aimed: String = aimed.iter().map(|what| format!("[[fault]]\n{every}\n{what}\n")).collect();
    format!(
        "title = \"t\"\nlength = \"30s\"\n{within}[clock]\ndrift = \"900ppm\"\nskew = \"4s\"\n\
         [workload]\ntransport = \"datagram\"\nresource-timeout = \"100ms\"\nhold = {distribution}\n{more}\n\
         [variant.promise]\nsettings = {{ rests-on = \"{rests_on}\" }}\n{aimed}\
         [[fault]]\nskew = {{ who = \"keeper\", by = \"3s\" }}\n\
         [[fault]]\non = {{ event = \"acquired\" }}\npause = {{ who = \"c1\", hold = {distribution} }}\n\
         [[fault]]\nat-point = {{ kind = \"send\" }}\nsuspend = {{ who = \"c2\", hold = {distribution} }}\n\
         [[fault]]\nmessage = {{ kind = \"write\", delay = {distribution} }}\n\
         [[fault]]\nmessage = {{ kind = \"write\", lose = true }}\n\
         [[fault]]\nmessage = {{ kind = \"write\", nth = 2, duplicate = true }}\n"
    )
}

fn read(text: &str) -> Scenario {
    parse("test", "test.toml", text, &words()).unwrap_or_else(|mistakes| panic!("{mistakes}"))
}

/// Asserts that `measure` stays within `limit` for every plan with `within = "claims"`, and exceeds it for
/// some plan without that key.
fn assert_limited(rests_on: &str, measure: impl Fn(&Plan) -> u64, limit: u64) {
    let (within, without) = (read(&file(true, rests_on, "")), read(&file(false, rests_on, "")));
    let mut left = 0;
    for seed in 0..SEEDS {
        let plan = within.plan("promise", seed);
        let measured = measure(&plan);
        assert!(
            measured <= limit,
            "{measured} of {limit} for `{rests_on}` with seed {seed}: {:#?}",
            plan.faults
        );
        left += plan.faults.len();
    }
    assert!(left > 0, "some faults are left, or this shows nothing");
    assert!(
        (0..SEEDS).any(|seed| measure(&without.plan("promise", seed)) > limit),
        "`{rests_on}` limits nothing"
    );
}

#[test]
fn bounded_pause() {
    assert_limited("pause", longest_stop, LIMIT.0);
}

#[test]
fn bounded_delay() {
    assert_limited("delay", longest_delay, LIMIT.0);
}

#[test]
fn pause_and_delay_share_one_reserve() {
    assert_limited("pause-and-delay", |plan| longest_stop(plan) + longest_delay(plan), LIMIT.0);
}

/// A few oversized faults are reduced until they together use 90 % to 100 % of the lock's claimed limit.
#[test]
fn a_few_faults_use_up_the_limit_and_no_more() {
    const PAUSE: &str = "[[fault]]\nat = \"1s\"\npause = { who = \"c1\", hold = \"3s\" }\n";
    const SUSPENSIONS: &str = "[[fault]]\nat = \"2s\"\nsuspend = { who = \"c1\", hold = \"3s\" }\n\
                               [[fault]]\nat = \"20s\"\nsuspend = { who = \"c1\", hold = \"3s\" }\n";
    const DELAY: &str = "[[fault]]\nat = \"3s\"\ndelay = { who = \"c1\", by = \"3s\", hold = \"1s\" }\n";
    const CUT: &str = "[[fault]]\nat = \"3s\"\npartition = { who = \"c1\", hold = \"3s\" }\n";
    for (rests_on, faults) in [
        ("delay", vec![CUT]),
        ("pause-and-delay", vec![PAUSE, DELAY]),
        ("pause-and-suspension", vec![PAUSE, SUSPENSIONS]),
    ] {
        let text = format!(
            "title = \"t\"\nlength = \"30s\"\nwithin = \"claims\"\n[variant.promise]\n\
             settings = {{ rests-on = \"{rests_on}\" }}\n{}",
            faults.concat()
        );
        let plan = read(&text).plan("promise", 0);
        let (latency, retransmit) = (plan.network.latency.max().0, plan.network.retransmit.0);
        let used = plan.faults.iter().map(|fault| match &fault.what {
            Fault::Pause { hold, .. } | Fault::Suspend { hold, .. } => hold.0,
            Fault::Delay { by, .. } => by.0,
            // A partition can delay a message by twice its duration, because the retransmission interval
            // doubles.
            Fault::Partition { hold, .. } => 2 * (hold.0 + latency) + retransmit,
            other => panic!("{other:?}"),
        });
        let used: u64 = used.sum();
        assert!((LIMIT.0 * 9 / 10..=LIMIT.0).contains(&used), "{rests_on}: {used} {:#?}", plan.faults);
    }
}

#[test]
fn bounded_drift() {
    let apart = |plan: &Plan| {
        let drifts = plan.faults.iter().filter_map(|fault| match fault.what {
            Fault::Drift { ppm, .. } => Some(ppm),
            _ => None,
        });
        let rates: Vec<i32> = plan.machines.iter().map(|machine| machine.ppm).chain(drifts).collect();
        rates.iter().max().zip(rates.iter().min()).map_or(0, |(max, min)| u64::from(max.abs_diff(*min)))
    };
    assert_limited("drift", apart, 100);
}

#[test]
fn bounded_skew() {
    // Compute the largest possible skew at the end of the run: assume that each clock made only its forward
    // or only its backward jumps, and always drifted at its worst rate.
    let apart = |plan: &Plan| {
        let reach = plan.machines.iter().filter(|machine| machine.role == "keeper").map(|machine| {
            let (mut behind, mut ahead, mut ppm) =
                (machine.wall_offset, machine.wall_offset, machine.ppm.unsigned_abs());
            for fault in &plan.faults {
                let here = fault.what.target() == Some(&Target::Named(machine.name.clone()));
                match fault.what {
                    Fault::Skew { by, .. } | Fault::Jump { by, .. } if here => {
                        behind += by.min(0);
                        ahead += by.max(0);
                    }
                    Fault::Drift { ppm: rate, .. } if here => ppm = ppm.max(rate.unsigned_abs()),
                    _ => {}
                }
            }
            let runs = plan.length.millionths(u64::from(ppm)).0 as i64;
            (behind - runs, ahead + runs)
        });
        let reach: Vec<_> = reach.collect();
        let (behind, ahead) =
            (reach.iter().map(|(behind, _)| *behind).min(), reach.iter().map(|(_, ahead)| *ahead).max());
        ahead.zip(behind).map_or(0, |(ahead, behind)| ahead.abs_diff(behind))
    };
    assert_limited("skew", apart, LIMIT.0);
}

#[test]
fn no_wall_step() {
    assert_limited(
        "wall-step",
        |plan| count(plan, |fault| matches!(fault, Fault::Jump { who, .. } if is_server(who))),
        0,
    );
}

#[test]
fn monotonic_clock_counts_suspension() {
    let slept = |plan: &Plan| {
        let of = |fault: &PlannedFault| match &fault.what {
            Fault::Suspend { who, hold } if !is_server(who) => hold.0,
            _ => 0,
        };
        plan.faults.iter().map(of).sum()
    };
    assert_limited("suspension", slept, LIMIT.0);
}

#[test]
fn renewals_get_through() {
    let worst = |plan: &Plan| {
        let sure = count(plan, |fault| {
            restarts(fault) || matches!(fault, Fault::Message { effect: PacketFault::Lose, .. })
        });
        if sure > 0 {
            u64::MAX
        } else {
            longest_stop(plan).max(longest_delay(plan) - plan.network.latency.max().0)
        }
    };
    assert_limited("renewals", worst, LIMIT.0 / 4);
}

#[test]
fn work_within_the_lease() {
    let worked =
        |plan: &Plan| plan.workload.hold.max().0 + 2 * plan.workload.resource_timeout.0 + longest_stop(plan);
    assert_limited("work", worked, LIMIT.0);
}

#[test]
fn durable_nodes() {
    assert_limited("durable", |plan| count(plan, restarts), 0);
}

#[test]
fn synchronous_replication() {
    let silent = |fault: &Fault| {
        let silences = matches!(
            fault,
            Fault::Pause { .. }
                | Fault::Suspend { .. }
                | Fault::Partition { .. }
                | Fault::Delay { .. }
                | Fault::Stall { .. }
        );
        restarts(fault) || (silences && hits_server(fault))
    };
    assert_limited("replication", |plan| count(plan, silent), 0);
}

#[test]
fn no_eviction() {
    assert_limited("eviction", |plan| count(plan, |fault| matches!(fault, Fault::Evict { .. })), 0);
}

#[test]
fn no_loss_or_duplicate() {
    let packet_faults = |fault: &Fault| match fault {
        Fault::Loss { .. } | Fault::Duplicate { .. } => true,
        Fault::Message { effect, .. } => !matches!(effect, PacketFault::Delay(_)),
        _ => false,
    };
    assert_limited("doubled", |plan| count(plan, packet_faults), 0);
}

#[test]
fn a_majority_is_spared() {
    let hit = |plan: &Plan| {
        let faults = plan.faults.iter().map(|fault| &fault.what);
        let hits = faults.filter(|fault| {
            !matches!(
                fault,
                Fault::Skew { .. } | Fault::Jump { .. } | Fault::Drift { .. } | Fault::Evict { .. }
            )
        });
        let mut names: Vec<_> =
            hits.filter_map(|fault| fault.target()).filter(|target| is_server(target)).collect();
        names.sort_unstable_by_key(|target| format!("{target:?}"));
        names.dedup();
        names.len() as u64
    };
    assert_limited("majority", hit, 1);
}

/// Assumptions that no fault can break do not change a plan.
#[test]
fn no_forced_release_and_checked_tokens_leave_the_plan_alone() {
    for rests_on in ["forced", "tokens", "obedience"] {
        let (within, without) = (read(&file(true, rests_on, "")), read(&file(false, rests_on, "")));
        for seed in 0..20 {
            let (mut kept, whole) = (within.plan("promise", seed), without.plan("promise", seed));
            // Ignore pauses and suspensions, which the test lock's second claim limits to ten minutes.
            kept.faults.retain(|fault| !matches!(fault.what, Fault::Pause { .. } | Fault::Suspend { .. }));
            let others = whole
                .faults
                .iter()
                .filter(|fault| !matches!(fault.what, Fault::Pause { .. } | Fault::Suspend { .. }));
            assert!(kept.faults.iter().eq(others), "`{rests_on}` with seed {seed}");
        }
    }
}

#[test]
fn what_stays_inside_is_drawn_as_before() {
    let text = |within: &str| {
        format!(
            "title = \"t\"\n{within}\n[variant.promise]\n[[fault]]\nat = {{ min = \"1s\", max = \"9s\" }}\n\
             pause = {{ who = \"c1\", hold = {{ min = \"10ms\", max = \"{}ms\" }} }}\n",
            LIMIT.as_millis()
        )
    };
    let (within, without) = (read(&text("within = \"claims\"")), read(&text("")));
    assert!(within.within_claims && !without.within_claims);
    for seed in 0..SEEDS {
        assert_eq!(within.plan("promise", seed), without.plan("promise", seed));
    }
}
