use crate::servers::{Redis, until};
use crate::{LONG, ONCE, contend, orders, patient, start, tokens_up_to};
use fencepost_tokio::lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Reply};
use fencepost_tokio::model::{Refusal, Span};
use fencepost_tokio::redis::{RedisLock, RedisSettings, WaitBy};
use fencepost_tokio::stores::Purpose;
use fencepost_tokio::stores::kv::{Answer, Command, KeyValue};
use fencepost_tokio::{AcquireError, LockLost, LockSetup, TokioEnv, TokioKeyValue};
use std::time::Duration;

const HELD: AcquireError = AcquireError::Refused { reason: Refusal::Held, cause: None };

fn renewed(ttl: Span) -> RedisSettings {
    RedisSettings { ttl, renew: Some(Span::from_millis(20)), ..patient() }
}

async fn has_key(server: &Redis) -> bool {
    server.ask("EXISTS orders").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs shell, redis-server"]
async fn contenders_exclude_each_other_and_get_growing_tokens() {
    for wait_by in [WaitBy::Polling, WaitBy::Notice] {
        let server = Redis::start().await;
        let settings = RedisSettings { fencing: true, wait_by, ..patient() };
        let clients = [
            start(LockSetup::redis(server.url(), settings.clone())),
            start(LockSetup::redis(server.socket_url(), settings.clone())),
            start(LockSetup::custom_redis(server.url(), settings, RedisLock::new)),
        ];
        assert_eq!(contend(&clients, orders).await, tokens_up_to(120), "{wait_by:?}");
        let calls: String = server.ask("INFO commandstats").await;
        assert_eq!(calls.contains("cmdstat_subscribe"), wait_by == WaitBy::Notice, "{calls}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn the_contention_test_loses_updates_without_exclusion() {
    let server = Redis::start().await;
    let clients = [(); 3].map(|()| start(LockSetup::redis(server.url(), patient())));
    assert!(contend(&clients, |client| format!("lock-{client}")).await.len() < 120);
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn a_held_lock_is_refused_until_its_guard_is_dropped() {
    let server = Redis::start().await;
    let locks = start(LockSetup::redis(server.url(), patient()));
    let guard = locks.acquire("orders", ONCE).await.unwrap();
    assert_eq!(guard.token(), None);
    assert!(guard.check().unwrap().unwrap() < Duration::from_secs(600));
    assert_eq!(locks.acquire("orders", ONCE).await.unwrap_err(), HELD);
    let lost = guard.lost();
    drop(guard);
    assert_eq!(lost.await, LockLost::Released);
    drop((locks.acquire("orders", Duration::MAX).await.unwrap(), locks));
    until("the key is deleted", async || !has_key(&server).await).await;
    let is_alone = async || server.ask::<String>("CLIENT LIST").await.lines().count() == 1;
    until("the connection is closed", is_alone).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn a_renewed_lock_outlives_its_first_lease_and_another_one_does_not() {
    let (server, ttl) = (Redis::start().await, Span::from_secs(3));
    let locks = start(LockSetup::redis(server.url(), renewed(ttl)));
    let kept = locks.acquire("orders", LONG).await.unwrap();
    let plain = start(LockSetup::redis(server.url(), RedisSettings { ttl, ..patient() }));
    let expiring = plain.acquire("invoices", LONG).await.unwrap();
    assert_eq!(expiring.lost().await, LockLost::DeadlinePassed);
    drop(locks.acquire("invoices", LONG).await.unwrap());
    assert_eq!(expiring.extend().await, Err(LockLost::DeadlinePassed));
    assert!(kept.check().is_ok());
    assert_eq!(plain.acquire("orders", ONCE).await.unwrap_err(), HELD);
    assert_eq!(kept.release().await, Released::Released);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn the_holder_hears_of_a_loss_and_leaves_the_next_holder_alone() {
    let server = Redis::start().await;
    let locks = start(LockSetup::redis(server.url(), renewed(patient().ttl)));
    let guard = locks.acquire("orders", ONCE).await.unwrap();
    server.ask::<()>("SET orders another").await;
    assert_eq!(tokio::spawn(guard.lost()).await.unwrap(), LockLost::Notified);
    assert_eq!(guard.check(), Err(LockLost::Notified));
    assert_eq!(guard.release().await, Released::NotHeld);
    assert_eq!(server.ask::<String>("GET orders").await, "another");
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn an_extension_moves_the_expiry_even_if_the_server_has_forgotten_the_script() {
    let server = Redis::start().await;
    let guard = start(LockSetup::redis(server.url(), patient())).acquire("orders", ONCE).await.unwrap();
    for forget in ["PING", "PING", "SCRIPT FLUSH"] {
        server.ask::<()>(forget).await;
        server.ask::<()>("EXPIRE orders 100").await;
        assert_eq!(guard.extend().await, Ok(true));
        assert!(server.ask::<u64>("TTL orders").await > 100);
    }
    let calls: String = server.ask("INFO commandstats").await;
    assert!(calls.contains("cmdstat_eval:calls=2,") && calls.contains("cmdstat_evalsha:calls=3,"), "{calls}");
    server.ask::<()>("DEL orders").await;
    assert_eq!(guard.extend().await, Err(LockLost::Notified));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn a_dead_server_ends_the_lease_and_grants_nothing_until_it_is_back() {
    let mut server = Redis::start().await;
    let locks = start(LockSetup::redis(server.url(), renewed(Span::from_secs(2))));
    let guard = locks.acquire("orders", LONG).await.unwrap();
    server.kill();
    assert_eq!(guard.lost().await, LockLost::DeadlinePassed);
    assert_eq!(guard.release().await, Released::Unreachable);
    let error = locks.acquire("orders", ONCE).await.unwrap_err();
    assert!(matches!(error, AcquireError::Refused { reason: Refusal::Unreachable, .. }), "{error}");
    assert!(error.to_string().contains(&format!("127.0.0.1:{}: ", server.port)), "{error}");
    assert!(server.launch().await);
    drop(locks.acquire("orders", LONG).await.unwrap());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn a_paused_server_ends_the_lease_although_no_command_times_out() {
    let server = Redis::start().await;
    let locks = start(LockSetup::redis(server.url(), renewed(Span::from_secs(2))));
    let guard = locks.acquire("orders", LONG).await.unwrap();
    server.signal("STOP");
    assert_eq!(guard.lost().await, LockLost::DeadlinePassed);
    server.signal("CONT");
    let next = locks.acquire("orders", LONG).await.unwrap();
    assert_eq!(guard.check(), Err(LockLost::DeadlinePassed));
    assert_eq!(guard.release().await, Released::NotHeld);
    assert_eq!(next.release().await, Released::Released);
}

/// Tokens keep growing only if the server keeps its data.
#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn the_client_reconnects_after_a_restart() {
    for (config, token) in [("appendonly yes\nappendfsync always", 2), ("", 1)] {
        let mut server = Redis::with(config).await;
        let locks = start(LockSetup::redis(server.url(), RedisSettings { fencing: true, ..patient() }));
        assert_eq!(locks.acquire("orders", ONCE).await.unwrap().release().await, Released::Released);
        server.kill();
        assert!(server.launch().await);
        assert_eq!(locks.acquire("orders", LONG).await.unwrap().token(), Some(token), "{config}");
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn a_local_lock_excludes_one_on_a_thread_and_stops_with_its_local_set() {
    let server = Redis::start().await;
    let setup = || LockSetup::redis(server.url(), RedisSettings { fencing: true, ..patient() });
    let local = tokio::task::LocalSet::new();
    let held = local.run_until(async {
        let clients = [setup().unwrap().spawn_local(), start(setup())];
        assert_eq!(contend(&clients, orders).await, tokens_up_to(80));
        clients[0].acquire("orders", ONCE).await.unwrap()
    });
    let guard = held.await;
    assert!(guard.check().is_ok());
    drop(local);
    assert_eq!(guard.check(), Err(LockLost::Stopped));
}

/// The server holds the acquire back, so that it is executed after the caller has gone.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn a_cancelled_acquire_leaves_no_key() {
    let server = Redis::start().await;
    let locks = start(LockSetup::redis(server.url(), RedisSettings { fencing: true, ..patient() }));
    locks.acquire("orders", ONCE).await.unwrap().release().await;
    server.ask::<()>("CLIENT PAUSE 120000 WRITE").await;
    let is_sent = async || server.ask::<String>("INFO clients").await.contains("blocked_clients:1");
    tokio::select! {
        result = locks.acquire("orders", LONG) => panic!("{result:?}"),
        () = until("the acquire arrives", is_sent) => {}
    }
    server.ask::<()>("CLIENT UNPAUSE").await;
    until("the acquire is executed", async || server.ask::<u64>("GET fence:orders").await == 2).await;
    until("the key is deleted", async || !has_key(&server).await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn an_acquire_without_an_answer_is_unknown() {
    let server = Redis::start().await;
    let settings = RedisSettings { command_timeout: Span::from_secs(1), ..patient() };
    let locks = start(LockSetup::redis(server.url(), settings));
    locks.acquire("invoices", LONG).await.unwrap().release().await;
    server.ask::<()>("CLIENT PAUSE 120000 WRITE").await;
    let error = locks.acquire("orders", ONCE).await.unwrap_err();
    assert!(
        matches!(&error, AcquireError::Unknown { cause: Some(why) } if why.ends_with("no answer in time"))
    );
    server.ask::<()>("CLIENT UNPAUSE").await;
    drop(locks.acquire("orders", LONG).await.unwrap());
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn an_error_of_the_server_is_no_grant() {
    for (setup, code) in [
        ("CONFIG SET maxmemory 1", "OOM"),
        ("CONFIG SET min-replicas-to-write 1", "NOREPLICAS"),
        ("CONFIG SET requirepass secret", "NOAUTH"),
        ("LPUSH fence:orders item", "WRONGTYPE"),
    ] {
        let server = Redis::start().await;
        server.ask::<()>(setup).await;
        let locks = start(LockSetup::redis(server.url(), RedisSettings { fencing: true, ..patient() }));
        let error = locks.acquire("orders", ONCE).await.unwrap_err();
        assert!(error.to_string().contains(code), "{setup}: {error}");
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn the_url_gives_the_password_and_the_database() {
    let server = Redis::with("requirepass secret").await;
    let locks = |login: &str, database: u8| {
        start(LockSetup::redis(format!("redis://:{login}@127.0.0.1:{}/{database}", server.port), patient()))
    };
    let _guard = locks("secret", 1).acquire("orders", ONCE).await.unwrap();
    assert_eq!(locks("secret", 1).acquire("orders", ONCE).await.unwrap_err(), HELD);
    drop(locks("secret", 2).acquire("orders", ONCE).await.unwrap());
    let error = locks("wrong", 1).acquire("orders", ONCE).await.unwrap_err().to_string();
    assert!(error.contains("WRONGPASS"), "{error}");
}

#[tokio::test]
async fn a_server_of_another_kind_grants_nothing() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let locks = start(LockSetup::redis(format!("redis://{}", listener.local_addr().unwrap()), patient()));
    let (result, _stream) = tokio::join!(locks.acquire("orders", ONCE), async {
        let (stream, _) = listener.accept().await.unwrap();
        stream.writable().await.unwrap();
        stream.try_write(b"HTTP/1.1 400 Bad Request\r\n").unwrap();
        stream
    });
    let error = result.unwrap_err();
    assert!(error.to_string().contains("does not answer like a Redis"), "{error}");
}

/// The command does not fit into the socket's buffer, and its reply takes many reads.
#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn a_large_command_and_its_reply_arrive_whole() {
    let server = Redis::start().await;
    let _locks = start(LockSetup::custom_redis(server.url(), patient(), |env, redis, _| {
        let (port, until) = (redis.clone(), env.mono() + patient().command_timeout);
        env.spawn(async move {
            let text = "ab\r\n".repeat(2_000_000);
            let reply =
                port.run(Purpose::Status, Command::script("return ARGV[1]", &[], &[&text]), until).await;
            let is_whole = (reply == Reply::Done(Answer::Text(text.into()))).to_string();
            port.run(Purpose::Status, Command::redis(&["SET", "whole", &is_whole]), until).await;
        });
        Scripted(env, redis)
    }));
    until("the reply arrives", async || server.ask("EXISTS whole").await).await;
    assert_eq!(server.ask::<String>("GET whole").await, "true");
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn the_key_of_a_counter_is_no_name_for_a_lock() {
    let server = Redis::start().await;
    let locks = |fencing| start(LockSetup::redis(server.url(), RedisSettings { fencing, ..patient() }));
    server.ask::<()>("SET fence:orders 41").await;
    let error = locks(true).acquire("fence:orders", ONCE).await.unwrap_err();
    assert_eq!(error, AcquireError::ReservedName { counter_of: "orders".into() });
    assert_eq!(locks(true).acquire("orders", ONCE).await.unwrap().token(), Some(42));
    drop(locks(false).acquire("fence:garden", ONCE).await.unwrap());
}

#[test]
fn unusable_addresses_and_settings_are_refused() {
    let error = |url: &str, settings| LockSetup::redis(url, settings).unwrap_err().to_string();
    assert!(error("localhost", patient()).contains("bad server address"));
    assert!(error("redis://unused", RedisSettings { reentrant: true, ..patient() }).contains("`reentrant`"));
    assert!(
        error("redis://unused", RedisSettings { reuse_value: true, ..patient() }).contains("two holders")
    );
    for (settings, expected) in [
        (RedisSettings { ttl: Span::ZERO, ..patient() }, "`ttl`: "),
        (RedisSettings { command_retries: 101, ..patient() }, "`command_retries`: "),
        (RedisSettings { reserve: patient().ttl, ..patient() }, "leave nothing"),
        (RedisSettings { renew: Some(Span::ZERO), ..patient() }, "`renew` is zero"),
        (RedisSettings { retry_min: Span::from_secs(1), ..patient() }, "`retry_min` is longer"),
    ] {
        let error = error("redis://unused", settings);
        assert!(error.contains(expected), "{error}");
    }
}

/// A lock that runs its name as a script, and panics at an error, like the one from `fencepost new lock`.
struct Scripted(TokioEnv, TokioKeyValue);

impl Lock for Scripted {
    type Proof = ();

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<()> {
        let script = Command::script(&ask.name, &["key"], &["argument"]);
        let reply = self.1.run(Purpose::Acquire, script, self.0.mono() + Span::from_secs(60)).await;
        let expected =
            [Answer::Text("key".into()), Answer::Text("argument".into()), Answer::Integer(7), Answer::Nil];
        assert_eq!(reply, Reply::Done(Answer::List(expected.into())));
        Acquired::Granted(Grant::new((), Lease::default(), None))
    }

    async fn extend(&self, (): &()) -> Extended {
        Extended::Unreachable
    }

    async fn release(&self, (): &()) -> Released {
        Released::Released
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn a_lock_of_your_own_runs_scripts_and_its_panic_ends_every_lease() {
    let server = Redis::start().await;
    let locks = start(LockSetup::custom_redis(server.url(), patient(), |env, redis, _| Scripted(env, redis)));
    let guard = locks.acquire("return {KEYS[1], ARGV[1], 7, false}", ONCE).await.unwrap();
    assert_eq!((guard.check(), guard.extend().await), (Ok(None), Ok(false)));
    assert_eq!(locks.acquire("not Lua", ONCE).await.unwrap_err(), AcquireError::Stopped);
    assert_eq!(guard.lost().await, LockLost::Stopped);
    assert_eq!(guard.release().await, Released::Unknown);
}
