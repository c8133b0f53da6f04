//! Add one to the stock, one worker at a time, even when a worker loses its lock without noticing.

use std::error::Error;
use std::process::ExitCode;
use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::{AsyncCommands, Script};
use rslock::LockManager;

/// Reads the stock, or changes it if there is a new value. Returns nothing if a newer token has been here.
/// Reading registers the token, too: otherwise an older worker could still overwrite what a newer one has just read.
const SCRIPT: &str = "
    if tonumber(ARGV[1]) < tonumber(redis.call('GET', KEYS[2]) or 0) then return nil end
    redis.call('SET', KEYS[2], ARGV[1])
    if ARGV[2] then redis.call('SET', KEYS[1], ARGV[2]) end
    return tonumber(redis.call('GET', KEYS[1]) or 0)";

async fn access_stock(
    redis: &mut MultiplexedConnection,
    token_and_value: &[i64],
) -> Result<i64, Box<dyn Error>> {
    let script = Script::new(SCRIPT);
    let mut call = script.key(&["stock", "stock:newest-token"]);
    let stock: Option<i64> = call.arg(token_and_value).invoke_async(redis).await?;
    stock.ok_or("refused, because another worker has got the lock since".into())
}

async fn add_one(redis: &mut MultiplexedConnection, work: Duration) -> Result<(), Box<dyn Error>> {
    println!("working");
    let token: i64 = redis.incr("stock:token", 1).await?;
    let stock = access_stock(redis, &[token]).await?;
    tokio::time::sleep(work).await; // the actual work
    access_stock(redis, &[token, stock + 1]).await?;
    println!("stock: {}", stock + 1);
    Ok(())
}

async fn run() -> Result<(), Box<dyn Error>> {
    let seconds = std::env::args().nth(1).map_or(Ok(0.5), |text| text.parse())?;
    let work = Duration::from_secs_f64(seconds);
    let client = redis::Client::open("redis://127.0.0.1:6379/")?;
    let mut redis = client.get_multiplexed_async_connection().await?;
    let mut locks = LockManager::from_clients(vec![client]);
    locks.set_retry(3000, Duration::from_millis(400)); // 200 ms on average, so about ten minutes

    let lock = locks.lock("lock:stock", Duration::from_secs(30)).await;
    let lock = lock.map_err(|error| format!("lock:stock: {error}"))?;
    let result = add_one(&mut redis, work).await;
    lock.release().await;
    result
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    if let Err(error) = run().await {
        println!("error: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}
