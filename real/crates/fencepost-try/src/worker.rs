//! Two ordinary programs that work under a lock, written as the documentation of Redis shows it:
//! with and without a fencing token. `fencepost try` runs them if the user names no program.
//!
//! Each takes the lock `lock:stock`, reads `stock`, works for half a second, and writes `stock` + 1.

use redis::{Client, Commands, Connection, ExistenceCheck, RedisResult, Script, SetExpiry, SetOptions};
use std::time::Duration;

const LOCK: &str = "lock:stock";
const RETRY: Duration = Duration::from_millis(200);
const WORK: Duration = Duration::from_millis(500);

/// Deletes the lock if it is still ours.
const RELEASE: &str = "
    if redis.call('get', KEYS[1]) == ARGV[1] then
        return redis.call('del', KEYS[1])
    end
    return 0";

/// Returns the stock. From then on, writes with an older token are refused.
const READ: &str = "
    if tonumber(ARGV[1]) > tonumber(redis.call('get', KEYS[2]) or 0) then
        redis.call('set', KEYS[2], ARGV[1])
    end
    return tonumber(redis.call('get', KEYS[1]) or 0)";

/// Writes the stock, unless somebody with a newer token has read it.
const WRITE: &str = "
    if tonumber(ARGV[1]) < tonumber(redis.call('get', KEYS[2]) or 0) then
        return 0
    end
    redis.call('set', KEYS[1], ARGV[2])
    return 1";

/// Increments `stock` under the lock. If the lock expires, this may overwrite another change.
pub fn unfenced(port: u16, lease: Duration) -> RedisResult<()> {
    let mut redis = connect(port)?;
    let owner = acquire(&mut redis, lease)?;
    let stock: Option<i64> = redis.get("stock")?;
    sleep(WORK);
    let () = redis.set("stock", stock.unwrap_or(0) + 1)?;
    release(&mut redis, &owner)
}

/// Increments `stock` under the lock, with a larger token for each new owner. If the lock expires
/// and somebody else gets it, the write is refused and the work is repeated.
pub fn fenced(port: u16, lease: Duration) -> RedisResult<()> {
    let mut redis = connect(port)?;
    let (read, write) = (Script::new(READ), Script::new(WRITE));
    loop {
        let owner = acquire(&mut redis, lease)?;
        let token: i64 = redis.incr("lock:stock:token", 1)?;
        let stock: i64 = read.key("stock").key("stock:token").arg(token).invoke(&mut redis)?;
        sleep(WORK);
        let is_written: bool =
            write.key("stock").key("stock:token").arg(token).arg(stock + 1).invoke(&mut redis)?;
        release(&mut redis, &owner)?;
        if is_written {
            return Ok(());
        }
    }
}

fn connect(port: u16) -> RedisResult<Connection> {
    Client::open(("127.0.0.1", port))?.get_connection()
}

/// Waits for the lock. Returns the value that marks it as ours.
fn acquire(redis: &mut Connection, lease: Duration) -> RedisResult<String> {
    let owner = format!("{:032x}", rand::random::<u128>());
    let options = SetOptions::default()
        .conditional_set(ExistenceCheck::NX)
        .with_expiration(SetExpiry::PX(lease.as_millis() as u64));
    while !redis.set_options::<_, _, bool>(LOCK, &owner, options.clone())? {
        sleep(RETRY);
    }
    Ok(owner)
}

fn release(redis: &mut Connection, owner: &str) -> RedisResult<()> {
    Script::new(RELEASE).key(LOCK).arg(owner).invoke(redis)
}

#[expect(clippy::disallowed_methods, reason = "a program like any other, in a process of its own")]
fn sleep(time: Duration) {
    std::thread::sleep(time);
}
