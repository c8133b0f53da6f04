//! Tests of situations for which fencepost once gave a wrong answer.

use crate::support::advice::{Advised, THOROUGH};
use crate::support::{CATALOGUE, ROOT, parse_scenario, run_plan};
use fencepost::StopFlag;
use fencepost_job::advise::{AdviseOptions, Agreement, PlaceSample};
use fencepost_job::remedies::remedies;
use fencepost_model::property_name::NO_LOST_UPDATE;
use fencepost_model::{Hazard, Quantity, Span, ToleratedAmount};
use fencepost_report as report;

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

#[test]
fn remedies_name_the_hazards_that_were_not_tested() {
    let file = "lock = 'redis'\nsettings = { ttl = '10s', persistence = 'aof-always' }\n\
                [environment]\nholds = { max = '1s' }";
    let Advised { file, result, .. } = Advised::of(file);
    let found = remedies(&CATALOGUE, &file, &result, THOROUGH, &StopFlag::new(), &mut |_| {}).unwrap();
    let text = report::remedies::markdown(&found);
    assert!(text.contains("Not tested, because the file gives no figure: a pause"), "{text}");
}

/// Runs `advise` for a preset, trying only every 16th fault injection point.
fn sampled(lock: &str, rest: &str) -> Advised {
    let options = AdviseOptions { places: PlaceSample::Some { nth: 16, from: 0 }, ..THOROUGH };
    Advised::with(&format!("lock = {{ preset = {lock} }}\n{rest}"), options, &StopFlag::new())
}

/// The computed tolerance for a hazard. Panics if the search found harm below it.
fn limit(advised: &Advised, hazard: Hazard) -> ToleratedAmount {
    let row = advised.row(hazard);
    assert_ne!(row.agreement, Agreement::TooStrong, "{}", report::advice::derivation(&advised.result));
    row.formula.as_ref().expect("there is a formula").limit
}

/// A library's result in the published survey, in seconds.
fn surveyed(id: &str, question: &str) -> f64 {
    let path = format!("{ROOT}/reports/libraries/results/{id}.json");
    let result: serde_json::Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    let text = result["answers"][question]["text"].as_str().expect("the survey has this answer");
    text.trim_end_matches(" s").parse().expect("the answer is a time")
}

/// `advise` is close to what was measured with real libraries, and never more optimistic. The comparison
/// allows for the survey's rounding to 0.1 s.
#[test]
#[ignore = "needs the gate"]
fn advice_is_close_to_real_libraries_and_never_more_optimistic() {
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
        let advised = sampled(lock, &format!("[environment]\nholds = {{ max = '{work}' }}"));
        let [pause, death] = [Hazard::Pause, Hazard::Death].map(|hazard| match limit(&advised, hazard) {
            ToleratedAmount::UpTo(Quantity::Span(span)) => span.as_millis() as f64 / 1e3,
            other => panic!("{id}: {other:?}"),
        });
        let real = (surveyed(id, "pause"), surveyed(id, "dead-holder"));
        if !(real.0 * 0.9..=real.0 + 0.1).contains(&pause) || !(real.1..=real.1 * 1.15).contains(&death) {
            differences.push(format!("{id}: advised {pause} s and {death} s, measured {real:?}"));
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
    let advised = sampled("'curator-mutex', sessionTimeoutMs = '6s'", LONG_WORK);
    assert!(advised.result.long_work.is_none());
    assert!((seconds(8)..seconds(9)).contains(&limit(&advised, Hazard::Death)));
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
    let advised = sampled("'client-go', LeaseDuration = '11s'", LONG_WORK);
    assert_eq!(limit(&advised, Hazard::Drift), ToleratedAmount::UpTo(Quantity::Ppm(90_909)));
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
        let advised = sampled(&format!("'client-go', {option}"), LONG_WORK);
        assert!(limit(&advised, Hazard::Unreachable) < seconds(10), "{option}");
    }
}

#[test]
fn lock_files_and_dynamodb_are_not_called_safe_too_soon() {
    for (lock, answer) in [
        ("'filelock'", "Not known: it depends on `mount`"),
        ("'filelock', mount = 'local'", "Yes"),
        ("'filelock', mount = 'nfs-nolock'", "No: "),
        ("'go-lockfile', mount = 'local'", "No: nothing guarantees that this lock survives a death"),
        ("'dynamodb-lock-client'", "No: any lost reply"),
    ] {
        let headline = sampled(lock, LONG_WORK).headline();
        assert!(headline.starts_with(answer), "{lock}: {headline}");
    }
}

#[test]
fn tokens_and_keys_together_need_no_deadline() {
    let advised = sampled("'etcd-mutex', WithTTL = '5s'", "gate = 'token-seq'\nprovider = 'once-per-key'");
    assert_eq!(limit(&advised, Hazard::Pause), ToleratedAmount::Everything);
}

#[test]
fn a_deadline_does_not_prevent_a_second_grant_after_a_clock_step() {
    for lock in ["'redsync'", "'redsync', servers = 3"] {
        let advised = sampled(lock, &format!("obeys-deadline = true\n{LONG_WORK}"));
        assert_eq!(limit(&advised, Hazard::ClockStep), seconds(0));
    }
}

#[test]
fn the_search_finds_harm_that_only_a_short_outage_does() {
    let file = "lock = { preset = 'node-redlock', using = true }\n\
                [environment]\nunreachable = { max = '45s' }\nholds = { max = '3s' }";
    assert_eq!(Advised::of(file).result.disagreements().count(), 0);
}
