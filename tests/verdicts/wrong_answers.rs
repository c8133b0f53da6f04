//! Tests of situations for which fencepost once gave a wrong answer.

use crate::support::headroom::Searched;
use crate::support::{ROOT, parse_scenario, run_plan};
use fencepost_job::headroom_search::{Agreement, Headroom, MissingFigure};
use fencepost_model::property_name::NO_LOST_UPDATE;
use fencepost_model::{Hazard, Quantity, Span, ToleratedAmount};

/// A leader that keeps working after failing to renew loses an update, even if the outage ends before the
/// work does.
#[test]
fn a_leader_that_cannot_renew_and_goes_on_working_does_damage() {
    let loses_update = |obeys: bool| {
        let text = format!(
            "title = 'Cut off'\nlength = '30s'\n[clients]\ncount = 2\n\
             [workload]\nhold = '12s'\nextend-every = '500ms'\nobeys-deadline = {obeys}\n\
             [variant.lease]\nlock = 'redis'\nsettings = {{ ttl = '2s', command-timeout = '300ms' }}\n\
             [[fault]]\non = {{ event = 'acquired', after = '1s' }}\n\
             partition = {{ who = 'holder', from = 'store', hold = '6s' }}"
        );
        let run = run_plan(&parse_scenario("cut", &text).plan("lease", 0));
        run.judgement.of(NO_LOST_UPDATE).is_some_and(|verdict| verdict.is_violated())
    };
    assert!(loses_update(false));
    assert!(!loses_update(true));
}

/// Searches a preset, trying only every 16th fault injection point.
fn sampled(lock: &str, rest: &str) -> Searched {
    Searched::sampled(16, &format!("lock = {{ preset = {lock} }}\n{rest}"))
}

/// The computed tolerance for a hazard. Panics if the search found harm below it.
fn limit(searched: &Searched, hazard: Hazard) -> ToleratedAmount {
    let row = searched.row(hazard);
    assert_ne!(row.agreement, Agreement::TooStrong, "{hazard}");
    row.formula.as_ref().expect("there is a formula").limit
}

/// A library's result in the published survey, in seconds.
fn surveyed(id: &str, question: &str) -> f64 {
    let path = format!("{ROOT}/real/reports/libraries/results/{id}.json");
    let result: serde_json::Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    let text = result["answers"][question]["text"].as_str().expect("the survey has this answer");
    text.trim_end_matches(" s").parse().expect("the answer is a time")
}

/// The formulas are close to what was measured with real libraries, and never more optimistic. The comparison
/// allows for the survey's rounding to 0.1 s.
#[test]
#[ignore = "needs the gate"]
fn formulas_are_close_to_real_libraries_and_never_more_optimistic() {
    let mut differences = Vec::new();
    for (id, lock, work) in [
        ("redis-py", "'redis-py', timeout = '30s'", "500ms"),
        ("redsync", "'redsync'", "500ms"),
        ("redlock4", "'node-redlock', version = '4', duration = '30s'", "500ms"),
        ("python-redis-lock", "'python-redis-lock', expire = '30s', auto_renewal = true", "1m"),
        ("redisson", "'redisson-rlock'", "1m"),
        ("etcd-concurrency", "'etcd-mutex', members = 1", "2m"),
        ("curator", "'curator-mutex', members = 1", "1m"),
        ("consul-api", "'consul-lock', members = 1, agent-fails-too = false", "7500ms"),
    ] {
        let searched = sampled(lock, &format!("[environment]\nholds = {{ max = '{work}' }}"));
        let [pause, death] = [Hazard::Pause, Hazard::Death].map(|hazard| match limit(&searched, hazard) {
            ToleratedAmount::UpTo(Quantity::Span(span)) => span.as_millis() as f64 / 1e3,
            other => panic!("{id}: {other:?}"),
        });
        let real = (surveyed(id, "pause"), surveyed(id, "dead-holder"));
        if !(real.0 * 0.9..=real.0 + 0.1).contains(&pause) || !(real.1..=real.1 * 1.15).contains(&death) {
            differences.push(format!("{id}: computed {pause} s and {death} s, measured {real:?}"));
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

const LONG_WORK: &str = "[environment]\nholds = { max = '10m' }";

fn seconds(seconds: u64) -> ToleratedAmount {
    ToleratedAmount::UpTo(Quantity::Span(Span::from_secs(seconds)))
}

#[test]
fn a_session_of_zookeeper_outlasts_long_work_and_ends_at_a_tick() {
    let searched = sampled("'curator-mutex', sessionTimeoutMs = '6s'", LONG_WORK);
    assert!(searched.result.long_work.is_none());
    assert!((seconds(8)..seconds(9)).contains(&limit(&searched, Hazard::Death)));
}

#[test]
#[ignore = "needs the gate"]
fn the_lock_delay_of_consul_does_not_protect_long_work() {
    let long = sampled("'consul-lock'", LONG_WORK);
    assert!(long.result.long_work.is_none());
    // A pause uses up the session, which lasts 30 s. An outage fails the health check after 6 s.
    assert!(limit(&long, Hazard::Pause) < seconds(15));
    assert!(limit(&long, Hazard::Unreachable) < seconds(4));
    let short = sampled("'consul-lock'", "[environment]\nholds = { max = '1s' }");
    assert!(limit(&short, Hazard::Pause) > seconds(30));
}

#[test]
fn a_fast_candidate_must_wait_for_the_renew_deadline() {
    let searched = sampled("'client-go', LeaseDuration = '11s'", LONG_WORK);
    assert_eq!(limit(&searched, Hazard::Drift), ToleratedAmount::UpTo(Quantity::Ppm(90_909)));
}

/// With their default settings, client-go, etcd's mutex and Curator fail after a long pause or outage unless
/// the resource checks writes. Their maintainers say the same; see `fencepost explain PRESET`.
#[test]
#[ignore = "needs the gate"]
fn the_defaults_of_libraries_fail_as_their_maintainers_say() {
    for (preset, hazard, gate) in [
        ("'client-go'", Hazard::Pause, "if-version"),
        ("'etcd-mutex'", Hazard::Pause, "token"),
        ("'curator-mutex'", Hazard::Unreachable, "token"),
    ] {
        let tolerated = limit(&sampled(preset, LONG_WORK), hazard);
        assert!(seconds(10) < tolerated && tolerated < seconds(60), "{preset}: {tolerated:?}");
        let gated = sampled(preset, &format!("gate = '{gate}'\n{LONG_WORK}"));
        assert_eq!(limit(&gated, hazard), ToleratedAmount::Everything, "{preset}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn a_leader_that_does_not_stop_at_once_does_not_survive_a_long_outage() {
    for option in ["ReleaseOnCancel = true", "stops-leading = false"] {
        let searched = sampled(&format!("'client-go', {option}"), LONG_WORK);
        assert!(limit(&searched, Hazard::Unreachable) < seconds(10), "{option}");
    }
}

#[test]
fn lock_files_and_dynamodb_are_not_called_safe_too_soon() {
    assert_eq!(sampled("'filelock', mount = 'local'", LONG_WORK).is_safe(), Some(true));
    for (lock, hazard, headroom) in [
        ("'filelock'", Hazard::Failover, Headroom::NotKnown(MissingFigure::Deployment)),
        ("'filelock', mount = 'nfs-nolock'", Hazard::Pause, Headroom::None),
        ("'go-lockfile', mount = 'local'", Hazard::Death, Headroom::NotPromised),
        ("'dynamodb-lock-client'", Hazard::LostReply, Headroom::None),
    ] {
        assert_eq!(sampled(lock, LONG_WORK).row(hazard).headroom, headroom, "{lock}");
    }
}

#[test]
fn tokens_and_keys_together_need_no_deadline() {
    let searched = sampled("'etcd-mutex', WithTTL = '5s'", "gate = 'token-seq'\nprovider = 'once-per-key'");
    assert_eq!(limit(&searched, Hazard::Pause), ToleratedAmount::Everything);
}

#[test]
fn a_deadline_does_not_prevent_a_second_grant_after_a_clock_step() {
    for lock in ["'redsync'", "'redsync', servers = 3"] {
        let searched = sampled(lock, &format!("obeys-deadline = true\n{LONG_WORK}"));
        assert_eq!(limit(&searched, Hazard::ClockStep), seconds(0));
    }
}

#[test]
#[ignore = "needs the gate"]
fn the_search_finds_harm_that_only_a_short_outage_does() {
    let file = "lock = { preset = 'node-redlock', using = true }\n\
                [environment]\nunreachable = { max = '45s' }\nholds = { max = '3s' }";
    assert_eq!(Searched::of(file).row(Hazard::Unreachable).agreement, Agreement::Agree);
}
