//! Tests that a long outage piles nothing up. Time is virtual, and the servers are mocks on loopback.

use crate::{LockSetup, Sentinels, TokioEnv};
use fencepost_catalogue::redis::{FailedRenewal, RedisLock, RedisSettings};
use fencepost_catalogue::redis_failover::FailoverSettings;
use fencepost_catalogue::redlock::{RedlockLock, RedlockSettings};
use fencepost_lock::Env;
use fencepost_model::Span;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::{LocalSet, spawn_local};
use tokio::time::{sleep, timeout};

const TTL: Span = Span::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Behaviour {
    Refuses,
    Silent,
    BlocksWrites,
    /// It grants every acquire, but refuses all scripts.
    RefusesScripts,
    /// It is a sentinel that names this port.
    Names(u16),
}

/// The load of one period: the most tasks and open connections, and the number of requests.
#[derive(Clone, Copy, Debug, Default)]
struct Load {
    tasks: usize,
    connections: usize,
    requests: usize,
}

#[derive(Clone, Default)]
struct Meter(Arc<Mutex<(Load, usize)>>);

impl Meter {
    fn take(&self) -> Load {
        std::mem::take(&mut self.0.lock().unwrap().0)
    }

    /// Samples the tasks and connections. Its short sleeps also keep the clock from leaping over a socket's event.
    fn watch(&self, env: &TokioEnv) -> TokioEnv {
        let (meter, watched) = (self.clone(), env.clone());
        env.spawn(async move {
            loop {
                watched.sleep(Span::from_millis(20)).await;
                let (load, open) = &mut *meter.0.lock().unwrap();
                load.tasks = load.tasks.max(watched.task_count());
                load.connections = load.connections.max(*open);
            }
        });
        env.clone()
    }

    /// Starts a mock, and returns its port.
    fn server(&self, behaviour: Behaviour) -> u16 {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let (port, meter) = (socket.local_addr().unwrap().port(), self.clone());
        spawn_local(async move {
            if behaviour == Behaviour::Refuses {
                std::future::pending::<()>().await;
            }
            let listener = socket.listen(1024).unwrap();
            while let Ok((stream, _)) = listener.accept().await {
                let meter = meter.clone();
                spawn_local(async move {
                    meter.0.lock().unwrap().1 += 1;
                    meter.answer(stream, behaviour).await;
                    meter.0.lock().unwrap().1 -= 1;
                });
            }
        });
        port
    }

    async fn answer(&self, mut stream: TcpStream, behaviour: Behaviour) -> Option<()> {
        let (reader, mut writer) = stream.split();
        let mut lines = BufReader::new(reader).lines();
        loop {
            let line = lines.next_line().await.ok()??;
            self.0.lock().unwrap().0.requests += usize::from(line.starts_with('*'));
            let reply = match (line.as_str(), behaviour) {
                (_, Behaviour::Silent) => continue,
                ("PING", _) => "+PONG\r\n".to_owned(),
                ("ROLE", _) => "*1\r\n$6\r\nmaster\r\n".to_owned(),
                ("SENTINEL", Behaviour::Names(port)) => format!("*2\r\n+127.0.0.1\r\n+{port}\r\n"),
                ("SET", Behaviour::RefusesScripts) => "+OK\r\n".to_owned(),
                ("EVALSHA", Behaviour::RefusesScripts) => "-BUSY with a script\r\n".to_owned(),
                _ => continue,
            };
            writer.write_all(reply.as_bytes()).await.ok()?;
        }
    }

    fn setup(&self, lock: &str, behaviour: Behaviour, redis: RedisSettings) -> LockSetup {
        let (meter, url) =
            (self.clone(), |behaviour| format!("redis://127.0.0.1:{}", self.server(behaviour)));
        let setup = match lock {
            "redis" => LockSetup::custom_redis(url(behaviour), redis, move |env, store, settings| {
                RedisLock::new(meter.watch(&env), store, settings)
            }),
            "redlock" => {
                let settings =
                    RedlockSettings { ttl: TTL, node_timeout: redis.command_timeout, ..Default::default() };
                LockSetup::custom_redlock([behaviour; 3].map(url), settings, move |env, nodes, settings| {
                    RedlockLock::new(meter.watch(&env), nodes, settings)
                })
            }
            _ => {
                let sentinels = [Behaviour::Silent, Behaviour::Names(self.server(behaviour))].map(url);
                let mut settings = FailoverSettings { redis, ..Default::default() };
                settings.replicas.wait = usize::from(lock == "sentinel with wait");
                let sentinels = Sentinels::new(sentinels, "shop").unwrap();
                LockSetup::custom_sentinel(sentinels, settings, move |env, store, settings| {
                    RedisLock::new(meter.watch(&env), store, settings)
                })
            }
        };
        setup.unwrap()
    }
}

/// Cancels 1,000 acquires a minute, for 3 minutes in the gate and 10 with `--long`.
/// Returns the load of each minute, and that of a quiet minute a little later.
async fn loads(lock: &str, behaviour: Behaviour, settings: RedisSettings) -> (Vec<Load>, Load) {
    let (meter, mut minutes) = (Meter::default(), Vec::new());
    let locks = meter.setup(lock, behaviour, settings).spawn_local();
    let length = if std::env::var_os("FENCEPOST_LONG").is_some() { 10 } else { 3 };
    for _ in 0..length {
        for _ in 0..1_000 {
            timeout(Duration::from_millis(60), locks.acquire("orders", Duration::MAX)).await.unwrap_err();
        }
        minutes.push(meter.take());
    }
    sleep(Duration::from_secs(5)).await;
    meter.take();
    sleep(Duration::from_secs(60)).await;
    (minutes, meter.take())
}

async fn stays_level(lock: &str) {
    for behaviour in [Behaviour::Refuses, Behaviour::Silent, Behaviour::BlocksWrites] {
        // Without an expiry, no clean-up ever gives up. So none may start if nothing was sent.
        let expiry = behaviour == Behaviour::BlocksWrites;
        let settings = RedisSettings { ttl: TTL, expiry, ..Default::default() };
        let (minutes, after) = LocalSet::new().run_until(loads(lock, behaviour, settings)).await;
        let (first, case) = (minutes[0], format!("{lock}, {behaviour:?}: {minutes:?}, then {after:?}"));
        eprintln!("{case}");
        let is_level = |of: fn(&Load) -> usize| minutes.iter().all(|it| of(it) <= of(&first) * 5 / 4 + 3);
        assert!(
            is_level(|it| it.tasks) && is_level(|it| it.connections) && is_level(|it| it.requests),
            "{case}"
        );
        assert!(first.tasks > 2 && (expiry || first.tasks < 10), "{case}");
        assert!(after.requests == 0 && after.tasks < 10, "{case}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_outage_of_one_server_piles_nothing_up() {
    stays_level("redis").await;
}

#[tokio::test(start_paused = true)]
async fn an_outage_of_a_primary_piles_nothing_up() {
    stays_level("sentinel").await;
    stays_level("sentinel with wait").await;
}

#[tokio::test(start_paused = true)]
async fn an_outage_of_redlock_piles_nothing_up() {
    stays_level("redlock").await;
}

#[tokio::test(start_paused = true)]
async fn refused_renewals_have_a_pace_and_a_refused_release_has_an_end() {
    let (meter, renew) = (Meter::default(), Some(Span::from_millis(100)));
    let settings =
        RedisSettings { ttl: TTL, renew, failed_renewal: FailedRenewal::Repeat, ..Default::default() };
    let test = async {
        let locks = meter.setup("redis", Behaviour::RefusesScripts, settings).spawn_local();
        let guard = locks.acquire("orders", Duration::ZERO).await.unwrap();
        guard.lost().await;
        assert!((10..50).contains(&meter.take().requests));
        drop(guard);
        sleep(Duration::from_secs(4)).await;
        assert!(meter.take().requests > 2);
        sleep(Duration::from_secs(60)).await;
        assert_eq!(meter.take().requests, 0);
    };
    LocalSet::new().run_until(test).await;
}
