//! Blocking commands. They take an element from the first key that has one, and wait if there is
//! none.

use super::database::RedisDatabase;
use super::number::parse_double;
use super::reply::{Bytes, CommandResult, Failure, RespReply};
use super::value::{Value, ValueType};
use std::rc::Rc;

/// Tries to complete a blocking command with data from one key. Returns `None` if the key has no data.
pub type Serve = Rc<dyn Fn(&mut RedisDatabase, &[u8]) -> Result<Option<RespReply>, Failure>>;

/// A parsed command that may wait for data, such as `BLPOP`.
#[derive(Clone)]
pub struct BlockingCommand {
    pub keys: Vec<Bytes>,
    /// Whether a value has the type that the command waits for.
    pub accepts: fn(&Value) -> bool,
    pub serve: Serve,
    /// Longest wait in milliseconds; `None` if there is no limit.
    pub timeout: Option<i64>,
    pub on_timeout: RespReply,
}

/// A blocking command that is waiting.
#[derive(Clone)]
pub struct Blocked {
    pub wait: BlockingCommand,
    pub database: usize,
    /// The last millisecond of the wait, on the wall clock; `None` if there is no limit.
    pub deadline: Option<i64>,
}

impl BlockingCommand {
    /// A command that waits without a limit until one of the keys holds a `T`, and then runs `serve` on it.
    pub fn until<T: ValueType>(
        keys: &[Bytes],
        serve: impl Fn(&mut RedisDatabase, &[u8]) -> CommandResult + 'static,
    ) -> BlockingCommand {
        BlockingCommand {
            keys: keys.to_vec(),
            accepts: |value| T::of(value).is_some(),
            serve: Rc::new(move |database, key| {
                database.read::<T>(key)?.is_some().then(|| serve(database, key)).transpose()
            }),
            timeout: None,
            on_timeout: RespReply::NullArray,
        }
    }

    pub fn with_timeout(self, seconds: &[u8]) -> Result<BlockingCommand, Failure> {
        Ok(BlockingCommand { timeout: timeout(seconds)?, ..self })
    }

    /// Tries the command on each of its keys in order, and returns the first reply; `None` if no key has
    /// data.
    pub fn serve_first(&self, database: &mut RedisDatabase) -> Result<Option<RespReply>, Failure> {
        for key in &self.keys {
            if let Some(reply) = (self.serve)(database, key)? {
                return Ok(Some(reply));
            }
        }
        Ok(None)
    }

    /// Runs the command without blocking, and returns its reply.
    pub fn try_once(self, database: &mut RedisDatabase) -> CommandResult {
        Ok(self.serve_first(database)?.unwrap_or(self.on_timeout))
    }
}

/// Parses the time-out of a blocking command, which is in seconds. Returns milliseconds, or `None`
/// for zero, which means no limit.
pub fn timeout(text: &[u8]) -> Result<Option<i64>, Failure> {
    let seconds = parse_double(text).ok_or(Failure::new("ERR timeout is not a float or out of range"))?;
    let millis = (seconds * 1000.0).ceil();
    if millis < 0.0 {
        return Err(Failure::new("ERR timeout is negative"));
    }
    if millis >= i64::MAX as f64 {
        return Err(Failure::new("ERR timeout is out of range"));
    }
    Ok((millis > 0.0).then_some(millis as i64))
}
