//! Add one to the stock, one worker at a time.

use std::error::Error;
use std::process::ExitCode;
use std::time::Duration;

use redis::AsyncCommands;
use redis::aio::MultiplexedConnection;
use rslock::LockManager;

async fn add_one(redis: &mut MultiplexedConnection, work: Duration) -> redis::RedisResult<()> {
    println!("working");
    let stock: Option<i64> = redis.get("stock").await?;
    let stock = stock.unwrap_or(0);
    tokio::time::sleep(work).await; // the actual work
    let () = redis.set("stock", stock + 1).await?;
    println!("stock: {}", stock + 1);
    Ok(())
}

async fn run() -> Result<(), Box<dyn Error>> {
    let seconds = std::env::args().nth(1).map_or(Ok(0.5), |text| text.parse())?;
    let work = Duration::from_secs_f64(seconds);
    let client = redis::Client::open("redis://127.0.0.1:6379/")?;
    let mut redis = client.get_multiplexed_async_connection().await?;
    let locks = LockManager::from_clients(vec![client]);

    let lock = locks.acquire("lock:stock", Duration::from_secs(30)).await;
    let lock = lock.map_err(|error| format!("lock:stock: {error}"))?;
    let result = add_one(&mut redis, work).await;
    lock.release().await;
    Ok(result?)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    if let Err(error) = run().await {
        println!("error: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}
