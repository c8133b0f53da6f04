//! Measures acquires a second of the shipped locks and of the crate `rslock`, on the same real servers.
//!
//! Each task acquires and releases a lock of its own, so both clients make two round trips to each server: `SET NX PX`
//! and `EVALSHA`. The clients take turns in short rounds, so that other load on the machine slows both alike.
//! It prints the aim beside each ratio. Run it with `cargo xtask bench --only tokio`.

#[allow(dead_code, reason = "the tests use the rest")]
#[path = "../tests/redis/servers.rs"]
mod servers;

use fencepost_tokio::lock::Released;
use fencepost_tokio::model::Span;
use fencepost_tokio::redis::RedisSettings;
use fencepost_tokio::redlock::RedlockSettings;
use fencepost_tokio::{LockSetup, Locks};
use servers::Redis;
use std::time::Duration;
use tokio::runtime::{LocalRuntime, Runtime};
use tokio::time::Instant;

const ROUNDS: usize = 101;
const ROUND: Duration = Duration::from_millis(40);
/// The lease of both clients, which is our default.
const TTL: Duration = Duration::from_secs(10);
/// That of rslock's connections.
const TIMEOUT: Span = Span::from_millis(500);

/// The aim for our acquires a second, as a multiple of rslock's.
const AIM: f64 = 0.9;

#[derive(Clone)]
enum Client {
    Ours(Locks),
    Rslock(rslock::LockManager),
}

impl Client {
    async fn acquire_and_release(&self, name: &str) {
        match self {
            Client::Ours(locks) => {
                let guard = locks.acquire(name, Duration::ZERO).await.expect("the lock is free");
                assert_eq!(guard.release().await, Released::Released);
            }
            Client::Rslock(manager) => {
                manager.unlock(&manager.lock(name, TTL).await.expect("the lock is free")).await;
            }
        }
    }

    /// Runs one round, and returns the acquires a second.
    async fn round(&self, tasks: usize) -> f64 {
        let began = Instant::now();
        let work = |task: usize| {
            let (client, name) = (self.clone(), format!("lock-{task}"));
            tokio::spawn(async move {
                let mut count = 0_u32;
                while count == 0 || began.elapsed() < ROUND {
                    client.acquire_and_release(&name).await;
                    count += 1;
                }
                count
            })
        };
        let mut count = 0;
        for task in Vec::from_iter((0..tasks).map(work)) {
            count += task.await.expect("the task does not panic");
        }
        f64::from(count) / began.elapsed().as_secs_f64()
    }
}

/// The first quartile, the median and the third quartile.
fn quartiles(values: impl Iterator<Item = f64>) -> [f64; 3] {
    let mut values = Vec::from_iter(values);
    values.sort_by(f64::total_cmp);
    [1, 2, 3].map(|quarter| values[values.len() * quarter / 4])
}

/// Prints one row.
async fn compare(servers: &[Redis], tasks: usize, is_local: bool) {
    let urls = Vec::from_iter(servers.iter().map(Redis::url));
    let ours = match &urls[..] {
        [url] => LockSetup::redis(&**url, RedisSettings { command_timeout: TIMEOUT, ..Default::default() }),
        _ => {
            LockSetup::redlock(urls.clone(), RedlockSettings { node_timeout: TIMEOUT, ..Default::default() })
        }
    };
    let ours = ours.expect("the URLs are valid");
    let ours = if is_local { ours.spawn_local() } else { ours.spawn().expect("the thread starts") };
    let clients = [Client::Ours(ours), Client::Rslock(rslock::LockManager::new(urls))];
    let mut rounds = Vec::new();
    for round in 0..=ROUNDS {
        let mut rates = [0.0; 2];
        for client in [round % 2, 1 - round % 2] {
            rates[client] = clients[client].round(tasks).await;
        }
        // The first round connects, and loads the scripts.
        rounds.extend((round > 0).then_some(rates));
    }
    let [ours, theirs] = [0, 1].map(|client| quartiles(rounds.iter().map(|rates| rates[client]))[1]);
    let [low, ratio, high] = quartiles(rounds.iter().map(|[ours, theirs]| ours / theirs));
    let note = if ratio < AIM { ", missed" } else { "" };
    println!(
        "{:>7} {tasks:>5} {ours:>10.0} {theirs:>10.0} {ratio:>6.2}  {low:.2} to {high:.2}  (aim: at least {AIM}{note})",
        servers.len()
    );
}

/// Prints the rows of one runtime.
async fn compare_all(is_local: bool) {
    let mut servers = Vec::new();
    for _ in 0..5 {
        servers.push(Redis::start().await);
    }
    println!("servers tasks  fencepost     rslock  ratio  middle half");
    for (count, tasks) in [(1, 1), (1, 32), (5, 1), (5, 32)] {
        compare(&servers[..count], tasks, is_local).await;
    }
}

fn main() -> std::io::Result<()> {
    let load = std::fs::read_to_string("/proc/loadavg").unwrap_or_default();
    println!(
        "acquires a second, median of {ROUNDS} rounds; load: {}",
        load.split(' ').next().unwrap_or_default()
    );

    println!("\n`spawn_local`, on a `LocalRuntime`");
    LocalRuntime::new()?.block_on(compare_all(true));

    println!("\n`spawn`, beside a runtime with a thread for each core");
    Runtime::new()?.block_on(compare_all(false));
    Ok(())
}
