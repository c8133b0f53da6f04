//! Tests that clocks, hash maps, `rand`, logs and panics of ordinary Rust belong to the run.

use super::Trial;
use super::protocol_only::{SOUND, Twist, lease};
use fencepost::lock::Env;
use fencepost::model::Finding;
use std::cell::Cell;
use std::collections::{BTreeSet, HashSet};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

const BUSY: &str =
    "length = '2s'\n[clients]\ncount = 3\n[workload]\nhold = { min = '100ms', max = '300ms' }\n";

fn system_time() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_nanos() as u64
}

#[test]
fn a_lock_that_trusts_system_time_breaks_when_that_clock_is_wrong() {
    let by_server = Twist { server_time: |_, _| system_time(), ..SOUND };
    let by_client = Twist { server_time: |_, stamp| stamp, stamp: system_time, ..SOUND };
    let server_jumps = "[[fault]]\non = { event = 'acquired' }\njump = { who = 'server', by = '5s' }";
    let client_is_ahead = "[[fault]]\nskew = { who = 'c1', by = '5s' }";
    let violations =
        |twist, fault| Trial::of(lease(twist), &[BUSY, fault].concat()).violations("exclusive-belief", 5);
    assert!(violations(by_server, server_jumps) > 0 && violations(by_client, client_is_ahead) > 0);
    for (twist, fault) in [(by_server, client_is_ahead), (by_client, server_jumps), (SOUND, server_jumps)] {
        assert_eq!(violations(twist, fault), 0, "{fault}");
    }
}

/// Panics unless the clocks of `std` show these readings of the machine.
fn assert_clocks(wall: i64, mono: u64) {
    thread_local!(static ZERO: Cell<Option<Instant>> = const { Cell::new(None) });
    let zero = Instant::now() - Duration::from_nanos(mono);
    assert_eq!((system_time(), ZERO.replace(Some(zero)).unwrap_or(zero)), (wall as u64, zero));
}

#[test]
fn the_clocks_of_std_are_those_of_the_machine_under_every_fault_of_clocks() {
    let twist = Twist {
        server_time: |world, _| {
            assert_clocks(world.wall().0, world.mono().0);
            world.mono().0
        },
        pause: |env| {
            assert_clocks(env.wall().0, env.mono().0);
            30
        },
        ..SOUND
    };
    let faults = [
        "jump = { who = 'c2', by = '-1h' }",
        "drift = { who = 'server', ppm = 200000 }",
        "suspend = { who = 'c1', hold = '300ms' }",
        "power-cut = { who = 'server', restart-after = '100ms' }",
    ];
    let faults = faults.map(|fault| format!("[[fault]]\nat = {{ min = '100ms', max = '1s' }}\n{fault}\n"));
    assert_eq!(
        Trial::of(lease(twist), &(BUSY.to_owned() + &faults.concat())).violations("well-behaved", 10),
        0
    );
}

#[test]
fn hash_sets_and_rand_follow_the_seed() {
    let sources: [fn(&_) -> u64; 3] = [
        |_| HashSet::<u64>::from_iter(20..60).into_iter().next().unwrap(),
        |_| rand::random_range(20..60),
        |_| 20 + rand_08::random::<u64>() % 40,
    ];
    // Nothing but the pauses is random in this scenario.
    let scenario = "length = '1s'\n[network]\nlatency = '1ms'\n[workload]\nhold = '200ms'\nthink = '1ms'";
    for (index, pause) in sources.into_iter().enumerate() {
        let trial = Trial::of(lease(Twist { pause, ..SOUND }), scenario);
        let runs = |record| {
            Vec::from_iter((0..8).map(|seed| trial.run(seed, record)).map(|it| (it.digest, it.steps)))
        };
        assert_eq!(runs(false), runs(true), "source {index}");
        assert!(BTreeSet::from_iter(runs(false).iter().map(|(_, steps)| steps)).len() > 1, "source {index}");
    }
}

#[test]
fn lines_of_log_and_tracing_are_kept_with_their_machine() {
    let twist = Twist {
        server_time: |world, _| {
            log::warn!("by log");
            log::debug!("too fine");
            world.mono().0
        },
        stamp: || {
            tracing::info!(answer = 42, "by tracing");
            0
        },
        ..SOUND
    };
    let lines = BTreeSet::from_iter(Trial::of(lease(twist), "length = '1s'\n[clients]\ncount = 1").log());
    let module = module_path!();
    let expected = [
        format!("c1 INFO {module}: by tracing answer=42"),
        format!("node-1 WARN {module}: by log"),
        format!("probe INFO {module}: by tracing answer=42"),
    ];
    assert_eq!(Vec::from_iter(lines), expected);
}

#[test]
fn a_panic_names_its_line() {
    let (in_server, line) = (Twist { server_time: |_, _| panic!("no clock"), ..SOUND }, line!());
    let place = format!("{}:{line}: no clock", file!());
    assert_eq!(Trial::of(lease(in_server), BUSY).finding(), Finding::ServerPanicked(place));
    let (in_client, line) = (Twist { stamp: || panic!("no stamp"), ..SOUND }, line!());
    let place = format!("{}:{line}: no stamp", file!());
    assert_eq!(Trial::of(lease(in_client), BUSY).finding(), Finding::Panicked(place));
}
