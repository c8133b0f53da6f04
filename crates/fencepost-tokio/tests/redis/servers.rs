//! Real servers on free loopback ports, which end with the test.

use redis::{FromRedisValue, RedisResult};
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

pub struct Redis {
    pub port: u16,
    /// The value of `{tls-port}` in the configuration.
    pub tls_port: u16,
    folder: TempDir,
    sentinel: bool,
    process: Option<Child>,
}

impl Redis {
    pub async fn start() -> Redis {
        Redis::with("").await
    }

    /// Starts a server with these lines of configuration. It is a sentinel if they begin with `sentinel`.
    pub async fn with(lines: &str) -> Redis {
        // Another process may take the port between our look and the server's start.
        for _ in 0..5 {
            let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
            let [port, tls_port] = listeners.map(|it| it.local_addr().unwrap().port());
            let lines = lines.replace("{tls-port}", &tls_port.to_string());
            let (folder, sentinel) = (tempfile::tempdir().unwrap(), lines.starts_with("sentinel"));
            let own = if sentinel { "" } else { "save ''\nrepl-diskless-sync-delay 0\nunixsocket socket" };
            let config = format!("bind 127.0.0.1\nport {port}\nlogfile log\n{own}\n{lines}\n");
            std::fs::write(folder.path().join("redis.conf"), config).unwrap();
            let mut server = Redis { port, tls_port, folder, sentinel, process: None };
            if server.launch().await {
                return server;
            }
        }
        panic!("redis-server does not start with:\n{lines}");
    }

    /// Starts the process, and waits until it listens. Returns `false` if it ends instead.
    pub async fn launch(&mut self) -> bool {
        let log = self.folder.path().join("log");
        std::fs::write(&log, "").unwrap();
        let mut command = Command::new("redis-server");
        command.arg("./redis.conf").args(self.sentinel.then_some("--sentinel"));
        let process = command.current_dir(&self.folder).stdin(Stdio::null()).spawn();
        let process =
            self.process.insert(process.expect("redis-server is installed: `cargo xtask programs`"));
        let ready = if self.sentinel { "Sentinel ID is" } else { "eady to accept connections" };
        let is_ready = || std::fs::read_to_string(&log).unwrap().contains(ready);
        until("the server starts", async || process.try_wait().unwrap().is_some() || is_ready()).await;
        is_ready()
    }

    pub fn url(&self) -> String {
        format!("redis://127.0.0.1:{}", self.port)
    }

    pub fn socket_url(&self) -> String {
        format!("redis+unix://{}/socket", self.folder.path().display())
    }

    /// Runs a command on a connection of its own. Spaces separate its words.
    pub async fn ask<T: FromRedisValue>(&self, command: &str) -> T {
        self.try_ask(command).await.expect(command)
    }

    pub async fn try_ask<T: FromRedisValue>(&self, command: &str) -> RedisResult<T> {
        let config =
            redis::AsyncConnectionConfig::new().set_connection_timeout(None).set_response_timeout(None);
        let client = redis::Client::open(self.url()).unwrap();
        let mut connection = client.get_multiplexed_async_connection_with_config(&config).await?;
        let words = Vec::from_iter(command.split(' '));
        redis::Cmd::new().arg(words).query_async(&mut connection).await
    }

    /// The number after `label` in `INFO`.
    pub async fn count(&self, label: &str) -> u64 {
        let info: String = self.ask("INFO all").await;
        let rest = info.split_once(label).expect(label).1;
        rest[..rest.find(|it: char| !it.is_ascii_digit()).unwrap()].parse().unwrap()
    }

    /// Sends a signal such as `STOP` to the process.
    pub fn signal(&self, name: &str) {
        let id = self.process.as_ref().expect("the server runs").id();
        assert!(Command::new("sh").args(["-c", &format!("kill -{name} {id}")]).status().unwrap().success());
    }

    pub fn kill(&mut self) {
        if let Some(mut process) = self.process.take() {
            process.kill().ok();
            process.wait().ok();
        }
    }
}

impl Drop for Redis {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Polls a condition. The limit only keeps a failing test from hanging.
pub async fn until(what: &str, mut condition: impl AsyncFnMut() -> bool) {
    for _ in 0..6_000 {
        if condition().await {
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("it never happens that {what}");
}
