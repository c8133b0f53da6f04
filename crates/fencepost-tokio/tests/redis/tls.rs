//! TLS to servers and sentinels, with a private certificate.

use crate::servers::Redis;
use crate::{LONG, ONCE, contend, orders, patient, start, tokens_up_to};
use fencepost_tokio::redis::{RedisSettings, WaitBy};
use fencepost_tokio::redis_failover::FailoverSettings;
use fencepost_tokio::{LockSetup, Sentinels};
use redis::{Client, ConnectionInfo, TlsCertificates};
use rustls::crypto::CryptoProvider;
use std::process::Command;
use tempfile::TempDir;

struct Certificate {
    pem: String,
    folder: TempDir,
}

impl Certificate {
    fn new() -> Certificate {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let (pem, folder) = (made.cert.pem(), tempfile::tempdir().unwrap());
        std::fs::write(folder.path().join("both.pem"), pem.clone() + &made.signing_key.serialize_pem())
            .unwrap();
        Certificate { pem, folder }
    }

    /// The lines that make a server listen with this certificate.
    fn config(&self) -> String {
        let file = self.folder.path().join("both.pem");
        let files = ["cert", "key", "ca-cert"].map(|kind| format!("tls-{kind}-file {file:?}\n")).concat();
        files + "tls-port {tls-port}\ntls-auth-clients no\ntls-replication yes"
    }

    fn trusted_at(&self, port: u16) -> ConnectionInfo {
        let certificates = TlsCertificates { client_tls: None, root_cert: Some(self.pem.clone().into()) };
        let client = Client::build_with_tls(format!("rediss://127.0.0.1:{port}"), certificates);
        client.unwrap().get_connection_info().clone()
    }
}

/// The client runs in a child process, because other tests install a provider.
#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn the_program_chooses_the_crypto_provider() {
    const URLS: &str = "FENCEPOST_TEST_TLS_URLS";
    let certificate = Certificate::new();
    let Ok(urls) = std::env::var(URLS) else {
        let other = Certificate::new();
        let servers = [Redis::with(&certificate.config()).await, Redis::with(&other.config()).await];
        let output = Command::new(std::env::current_exe().unwrap())
            .args(["--ignored", "the_program_chooses_the_crypto_provider"])
            .env(URLS, servers.each_ref().map(|it| format!("rediss://127.0.0.1:{}", it.tls_port)).join(" "))
            .env("SSL_CERT_FILE", certificate.folder.path().join("both.pem"))
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
        assert!(servers[0].count("cmdstat_subscribe:calls=").await > 0);
        return;
    };
    let (trusted, untrusted) = urls.split_once(' ').unwrap();
    let settings = RedisSettings { fencing: true, wait_by: WaitBy::Notice, ..patient() };
    assert_eq!(contend(&[start(LockSetup::redis(trusted, settings))], orders).await, tokens_up_to(40));
    let error = start(LockSetup::redis(untrusted, patient())).acquire("orders", ONCE).await.unwrap_err();
    assert!(error.to_string().contains("invalid peer certificate"), "{error}");
    assert!(CryptoProvider::get_default().is_none());
    assert!(LockSetup::redis(certificate.trusted_at(1), patient()).is_ok());
    assert!(CryptoProvider::get_default().is_some(), "certificates from code need one");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs shell, redis-server"]
async fn tls_works_directly_and_through_sentinel() {
    let certificate = Certificate::new();
    let server = Redis::with(&certificate.config()).await;
    let monitor = format!("sentinel monitor shop 127.0.0.1 {} 2", server.tls_port);
    let sentinel = Redis::with(&format!("{monitor}\n{}", certificate.config())).await;
    let sentinels = Sentinels::new([certificate.trusted_at(sentinel.tls_port)], "shop").unwrap();
    let sentinels = sentinels.with_primary_login(certificate.trusted_at(1)).unwrap();
    let redis = RedisSettings { fencing: true, wait_by: WaitBy::Notice, ..patient() };
    let clients = [
        start(LockSetup::redis(certificate.trusted_at(server.tls_port), redis.clone())),
        start(LockSetup::sentinel(sentinels, FailoverSettings { redis, ..Default::default() })),
    ];
    assert_eq!(contend(&clients, orders).await, tokens_up_to(80));
    server.ask::<()>("CLIENT KILL TYPE normal").await;
    for locks in clients {
        locks.acquire("orders", LONG).await.unwrap().release().await;
    }
}

#[tokio::test]
#[ignore = "needs shell, redis-server"]
async fn a_wrong_set_up_is_an_error() {
    let (own, other) = (Certificate::new(), Certificate::new());
    let server = Redis::with(&own.config()).await;
    for (setup, cause) in [
        (LockSetup::redis(other.trusted_at(server.tls_port), patient()), "certificate"),
        (LockSetup::redis(format!("rediss://127.0.0.1:{}", server.tls_port), patient()), "certificate"),
        (LockSetup::redis(other.trusted_at(server.port), patient()), "no server took the request"),
        (
            LockSetup::redis(format!("redis://127.0.0.1:{}", server.tls_port), patient()),
            "no server took the request",
        ),
    ] {
        let error = start(setup).acquire("orders", ONCE).await.unwrap_err();
        assert!(error.to_string().contains(cause), "{error}");
    }
}
