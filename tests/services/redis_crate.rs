//! Tests clients that use the crate `redis`, with the servers of `fencepost_io::redis`.

use super::Trial;
use fencepost_io::{AcquireRequest, Acquired, Extended, Grant, Lock, RedisServers, RedisSystem, Released};
use redis::aio::MultiplexedConnection;
use redis::{Client, RedisResult, Value, cmd};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::info;

#[path = "../../crates/fencepost/src/command/new/redis_crate/lib.rs"]
mod template;

use template::{Holding, MyLock};

#[derive(Clone, Copy, PartialEq)]
enum Quirk {
    /// A bug: the key is deleted while the holder still has its deadline.
    ReleasesAfterFailedExtend,
    /// No bug: the release is sent while the owner is busy with its next acquire.
    ReleasesInBackground,
}

struct Quirky(std::rc::Rc<MyLock>, Quirk);

pub fn failed_extend() -> RedisSystem {
    quirky(Quirk::ReleasesAfterFailedExtend)
}

fn quirky(quirk: Quirk) -> RedisSystem {
    fencepost_io::redis(1, move |servers| Quirky(MyLock::new(servers).into(), quirk))
}

impl Lock for Quirky {
    type Proof = std::rc::Rc<Holding>;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Self::Proof> {
        match self.0.acquire(ask).await {
            Acquired::Granted(grant) => Acquired::Granted(Grant::new(grant.proof.into(), grant.lease, None)),
            Acquired::Refused(reason) => Acquired::Refused(reason),
            Acquired::Unknown => Acquired::Unknown,
        }
    }

    async fn extend(&self, holding: &Self::Proof) -> Extended {
        let extended = self.0.extend(holding).await;
        if extended == Extended::Unknown && self.1 == Quirk::ReleasesAfterFailedExtend {
            self.0.release(holding).await;
        }
        extended
    }

    async fn release(&self, holding: &Self::Proof) -> Released {
        if self.1 != Quirk::ReleasesInBackground {
            return self.0.release(holding).await;
        }
        let (lock, holding) = (self.0.clone(), holding.clone());
        tokio::task::spawn_local(async move { lock.release(&holding).await });
        Released::Unknown
    }
}

/// A client that runs `main` at its start, logs the result, and never asks for the lock.
fn running<F: Future<Output = RedisResult<String>> + 'static>(
    main: impl Fn(Client) -> F + Send + Sync + 'static,
) -> RedisSystem {
    fencepost_io::redis(1, move |servers: RedisServers| {
        let work = main(Client::open(&*servers.urls[0]).unwrap());
        tokio::task::spawn_local(
            async move { info!("{}", work.await.unwrap_or_else(|error| error.to_string())) },
        );
        super::on_tokio::Idle
    })
}

async fn ask(connection: &mut MultiplexedConnection, line: &str) -> RedisResult<Value> {
    let words = Vec::from_iter(line.split(' '));
    cmd(words[0]).arg(&words[1..]).query_async(connection).await
}

const ALONE: &str = "length = '2s'\nclients.count = 1\n";
const BUSY: &str = "length = '4s'\nsettings.ttl = '2s'\nclients.count = 3\n\
                    workload = { hold = { min = '300ms', max = '900ms' }, think = '0s' }\n";

#[test]
#[ignore = "needs the gate"]
fn the_template_passes_its_own_test() {
    fencepost::verify("mine", template::system()).setting("ttl", "2s").effort(0.05).assert_held();
}

#[test]
#[ignore = "needs the gate"]
fn a_failed_extension_that_deletes_the_key_is_found_with_its_script() {
    let result = fencepost::verify("mine", failed_extend()).setting("ttl", "2s").effort(0.1).run().unwrap();
    assert_eq!(result.exit, fencepost::Exit::Unexpected, "{}", result.message);
    for text in
        ["exclusive-belief", "EVAL (GET, PEXPIRE) orders", "EVAL (GET, DEL) orders", "[DELETES", "→ OK"]
    {
        assert!(result.message.contains(text), "no {text}: {}", result.message);
    }
}

#[test]
fn runs_repeat_on_any_thread_whether_they_are_recorded_or_not() {
    let faults = "[[fault]]\nevery = '700ms'\nkill = { who = 'server', restart-after = '100ms' }\n\
                  [[fault]]\nevery = '900ms'\ncancel = { who = 'client' }";
    let trial = Trial::of(template::system(), &format!("{BUSY}{faults}"));
    let digests = |record| Vec::from_iter((0..3).map(|seed| trial.run(seed, record).digest));
    let (first, second) = std::thread::scope(|scope| (scope.spawn(|| digests(true)).join(), digests(false)));
    assert_eq!(first.unwrap(), second);
    assert_eq!(BTreeSet::from_iter(second).len(), 3);
}

#[test]
fn the_settings_and_faults_of_the_model_apply() {
    let on_grant = "[[fault]]\non = { event = 'acquired', after = '10ms' }\n";
    for (setting, fault, safe, unsafe_value) in [
        ("persistence", "power-cut = { who = 'server', restart-after = '10ms' }", "aof-always", "none"),
        ("persistence", "kill = { who = 'server', restart-after = '10ms' }", "silent", "none"),
        ("eviction", "evict = { who = 'server' }", "noeviction", "volatile-random"),
    ] {
        let violations = |value: &str| {
            let scenario = format!("{BUSY}settings.{setting} = '{value}'\n{on_grant}{fault}");
            Trial::of(template::system(), &scenario).violations("exclusive-grant", 2)
        };
        assert_eq!([violations(safe), violations(unsafe_value)], [0, 2], "{fault}");
    }
}

#[test]
fn a_release_in_the_background_is_not_taken_for_that_of_another_holder() {
    let trial = Trial::of(quirky(Quirk::ReleasesInBackground), BUSY);
    for property in ["ownership", "exclusive-grant", "truthful"] {
        assert_eq!(trial.violations(property, 2), 0, "{property}");
    }
}

#[test]
fn a_grant_under_another_key_is_noticed() {
    let misnamed = template::system().with_key(|lock| format!("locks:{lock}"));
    assert_eq!(Trial::of(misnamed, BUSY).violations("truthful", 1), 1);
}

#[test]
fn connections_have_transactions_and_blocking_commands() {
    let system = running(async |client: Client| {
        let mut first = client.get_multiplexed_async_connection().await?;
        let mut second = client.get_multiplexed_async_connection().await?;
        let list = format!("list-{}", fencepost_io::attempt_id());
        for line in [format!("SET {list}-key 1 PX 50"), format!("WATCH {list}-key")] {
            ask(&mut first, &line).await?;
        }
        sleep(Duration::from_millis(300)).await;
        ask(&mut first, "MULTI").await?;
        let after_expiry = ask(&mut first, "EXEC").await?;
        let began = Instant::now();
        let timed_out = ask(&mut first, &format!("BLPOP {list} 0.2")).await?;
        let has_waited = began.elapsed() > Duration::from_millis(200);
        let push = async {
            sleep(Duration::from_millis(100)).await;
            ask(&mut second, &format!("RPUSH {list} job")).await
        };
        let pop = format!("BLPOP {list} 0");
        let (popped, _) = tokio::try_join!(ask(&mut first, &pop), push)?;
        Ok(format!("{after_expiry:?} {timed_out:?} {has_waited} {}", format!("{popped:?}").contains("job")))
    });
    assert_eq!(Trial::of(system, ALONE).messages(0)[0], "nil nil true true");
}

#[test]
fn what_cannot_be_seen_makes_the_run_unclear() {
    let unknown = running(async |client: Client| {
        ask(&mut client.get_multiplexed_async_connection().await?, "XADD jobs * a 1")
            .await
            .map(|_| String::new())
    });
    assert!(Trial::of(unknown, ALONE).doubt().contains("`XADD`"));
    let elsewhere = running(async |client: Client| {
        let mut connection = client.get_multiplexed_async_connection().await?;
        ask(&mut connection, "SELECT 1").await?;
        ask(&mut connection, "SET orders 1").await.map(|_| String::new())
    });
    assert!(Trial::of(elsewhere, ALONE).doubt().contains("another database"));
    let blocking = running(async |client: Client| client.get_connection().map(|_| String::new()));
    assert!(Trial::of(blocking, ALONE).doubt().contains("blocking socket"));
    let shared =
        Trial::of(template::system(), "length = '1s'\nclients = { count = 1, owners-per-client = 2 }");
    assert!(shared.doubt().contains("several owners"));
}
