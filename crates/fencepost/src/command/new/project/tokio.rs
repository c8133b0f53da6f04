// Runs your lock in a tokio program, on a real Redis:
//
//     cargo run --example tokio --features tokio                         on a private `redis-server`
//     cargo run --example tokio --features tokio -- redis://host:6379    on a server of yours

use fencepost_tokio::model::Span;
use fencepost_tokio::redis::RedisSettings;
use fencepost_tokio::{LockGuard, LockLost, LockSetup, Locks};
use my_lock::MyLock;
use std::path::Path;
use std::process::{ExitCode, Stdio};
use std::time::Duration;
use tokio::process::{Child, Command};
use tokio::time::sleep;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const NAME: &str = "fencepost-example";
const LEASE: Duration = Duration::from_secs(3);

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let result = tokio::select! {
        biased;
        _ = tokio::signal::ctrl_c() => Err("interrupted; a lock that is still held ends with its lease".into()),
        result = run(std::env::args().nth(1)) => result,
    };
    result.inspect_err(|error| eprintln!("error: {error}")).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

async fn run(url: Option<String>) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let (url, _server) = match url {
        Some(url) => (url, None),
        None => start_redis(folder.path()).await.map(|(url, server)| (url, Some(server)))?,
    };
    let settings = RedisSettings { ttl: Span::from_secs(LEASE.as_secs()), ..RedisSettings::default() };
    let locks = LockSetup::custom_redis(url, settings, MyLock::new)?.spawn()?;

    let guard = acquire(&locks).await?;
    tokio::select! {
        biased;
        why = renew_until_lost(&guard) => return Err(why.into()),
        () = sleep(LEASE + LEASE / 6) => println!("worked for longer than one lease"),
    }
    if locks.acquire(NAME, Duration::ZERO).await.is_ok() {
        return Err("the lock was granted twice".into());
    }
    println!("a second acquire was refused");
    println!("release: {:?}", guard.release().await);

    let guard = acquire(&locks).await?;
    println!("without renewal: {}", guard.lost().await);
    Ok(())
}

async fn acquire(locks: &Locks) -> Result<LockGuard> {
    let guard = locks.acquire(NAME, 2 * LEASE).await?;
    match guard.token() {
        // Send the token with each write, and let the resource refuse older ones.
        Some(token) => println!("acquired, with the fencing token {token}"),
        None => println!("acquired; this lock issues no fencing token"),
    }
    Ok(guard)
}

/// Renews the lease three times in each of its lengths. The shipped locks do this with the setting `renew`.
async fn renew_until_lost(guard: &LockGuard) -> LockLost {
    let renew = async {
        loop {
            sleep(LEASE / 3).await;
            match guard.extend().await {
                Ok(true) => println!("renewed"),
                Ok(false) => println!("a renewal failed; the old deadline holds"),
                Err(why) => return why,
            }
        }
    };
    tokio::select! {
        why = guard.lost() => why,
        why = renew => why,
    }
}

/// Starts a server on a Unix socket in `folder`, and returns its URL. Dropping the child ends it.
async fn start_redis(folder: &Path) -> Result<(String, Child)> {
    let mut command = Command::new("redis-server");
    command.args(["--port", "0", "--save", "", "--unixsocket", "socket"]).current_dir(folder);
    let mut server = command.stdout(Stdio::null()).kill_on_drop(true).spawn().map_err(|error| {
        format!("`redis-server` does not start: {error}; install it, or pass the URL of a server")
    })?;
    let socket = folder.join("socket");
    while !socket.exists() {
        if let Some(status) = server.try_wait()? {
            return Err(format!("`redis-server` has ended with {status}").into());
        }
        sleep(Duration::from_millis(10)).await;
    }
    Ok((format!("redis+unix://{}", socket.display()), server))
}
