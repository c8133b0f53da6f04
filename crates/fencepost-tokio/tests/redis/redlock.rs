use crate::servers::{Redis, until};
use crate::{LONG, ONCE, contend, orders, patient, start};
use fencepost_catalogue::EnabledDefects;
use fencepost_tokio::model::{Refusal, Span};
use fencepost_tokio::redlock::{RedlockDefect, RedlockLock, RedlockSettings};
use fencepost_tokio::{AcquireError, LockLost, LockSetup};

async fn five() -> (Vec<Redis>, Vec<String>) {
    let mut servers = Vec::new();
    for _ in 0..5 {
        servers.push(Redis::start().await);
    }
    let urls = servers.iter().map(Redis::url).collect();
    (servers, urls)
}

fn settings() -> RedlockSettings {
    RedlockSettings { ttl: patient().ttl, node_timeout: patient().command_timeout, ..Default::default() }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs shell, redis-server"]
async fn three_of_five_servers_give_exclusion_and_two_give_no_lock() {
    let (mut servers, urls) = five().await;
    let clients = [
        start(LockSetup::redlock(urls.clone(), settings())),
        start(LockSetup::custom_redlock(urls, settings(), RedlockLock::new)),
    ];
    assert_eq!(contend(&clients, orders).await.len(), 80);
    servers[..2].iter_mut().for_each(Redis::kill);
    assert_eq!(contend(&clients, orders).await.len(), 80);

    servers[2].kill();
    // The first attempt may still use the broken connection.
    clients[0].acquire("invoices", ONCE).await.unwrap_err();
    let error = clients[0].acquire("invoices", ONCE).await.unwrap_err();
    assert!(
        matches!(error, AcquireError::Refused { reason: Refusal::NoMajority, cause: Some(_) }),
        "{error}"
    );
    for server in &servers[3..] {
        until("the attempt is undone", async || !server.ask::<bool>("EXISTS invoices").await).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn the_lease_is_renewed_until_a_majority_has_lost_the_key() {
    let (servers, urls) = five().await;
    let settings = RedlockSettings { renew: Some(Span::from_millis(50)), ..settings() };
    let guard = start(LockSetup::redlock(urls, settings)).acquire("orders", LONG).await.unwrap();
    for server in &servers[..3] {
        servers[4].ask::<()>("EXPIRE orders 100").await;
        until("the lease is renewed", async || servers[4].ask::<u64>("TTL orders").await > 100).await;
        assert!(guard.check().is_ok());
        server.ask::<()>("DEL orders").await;
    }
    assert_eq!(guard.lost().await, LockLost::Notified);
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn only_a_defective_lock_is_granted_by_a_minority() {
    let (mut servers, urls) = five().await;
    servers[..3].iter_mut().for_each(Redis::kill);
    for defect in [None, Some("majority-of-reachable"), Some("majority-off-by-one")] {
        let defects = EnabledDefects::named(RedlockDefect::SPECS, defect.map(String::from).as_slice());
        // The setup refuses defects, and they take effect only in a build with the simulator.
        let planted = RedlockSettings { nodes: 5, defects, ..settings() };
        let is_planted =
            planted.has(RedlockDefect::MajorityOfReachable) || planted.has(RedlockDefect::MajorityOffByOne);
        let locks = start(LockSetup::custom_redlock(urls.clone(), settings(), |env, nodes, _| {
            RedlockLock::new(env, nodes, planted)
        }));
        assert_eq!(locks.acquire(defect.unwrap_or("orders"), ONCE).await.is_ok(), is_planted, "{defect:?}");
    }
}

#[tokio::test]
async fn the_servers_have_to_be_distinct() {
    let error = |urls: &[&str]| LockSetup::redlock(urls.to_vec(), settings()).unwrap_err().to_string();
    assert!(error(&[]).contains("at least one"));
    assert!(error(&["redis://unused/1", "redis://unused:6379/2"]).contains("unused:6379 is named twice"));
}
