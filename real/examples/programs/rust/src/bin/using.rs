//! Add one to the stock, and let the library renew the lock during the work.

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

    let routine = async || add_one(&mut redis, work).await;
    let result = locks.using(b"lock:stock", Duration::from_secs(30), routine).await;
    let result = result.map_err(|error| format!("lock:stock: {error}"))?;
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
