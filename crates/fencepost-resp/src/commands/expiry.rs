//! The expiry of keys: the forms in which a time is given, and the commands that set or return it.

use crate::database::RedisDatabase;
use crate::number::integer;
use crate::reply::{Bytes, CommandResult, Failure, RespReply};

/// How a command states an expiry: as a duration or as a Unix time, in seconds or in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeFormat {
    Seconds,
    Millis,
    /// Seconds since the epoch.
    AtSecond,
    /// Milliseconds since the epoch.
    AtMilli,
}

impl TimeFormat {
    /// The unit that an option such as `PX` stands for.
    pub fn of_option(name: &[u8]) -> Option<TimeFormat> {
        match name {
            b"EX" => Some(TimeFormat::Seconds),
            b"PX" => Some(TimeFormat::Millis),
            b"EXAT" => Some(TimeFormat::AtSecond),
            b"PXAT" => Some(TimeFormat::AtMilli),
            _ => None,
        }
    }

    /// Converts an amount to milliseconds since the epoch. `None` if the time is too far away.
    fn instant(self, amount: i64, now: i64) -> Option<i64> {
        match self {
            TimeFormat::Seconds => amount.checked_mul(1000)?.checked_add(now),
            TimeFormat::Millis => amount.checked_add(now),
            TimeFormat::AtSecond => amount.checked_mul(1000),
            TimeFormat::AtMilli => Some(amount),
        }
    }
}

fn invalid(command: &str) -> Failure {
    Failure::new(format!("ERR invalid expire time in '{command}' command"))
}

/// Converts the expiry argument of a command such as `SET … PX` to milliseconds since the epoch. Fails unless
/// the argument is greater than zero.
pub fn future_expiry(unit: TimeFormat, amount: &[u8], now: i64, command: &str) -> Result<i64, Failure> {
    let amount = integer(amount)?;
    let instant = unit.instant(amount, now).filter(|_| amount > 0);
    instant.ok_or_else(|| invalid(command))
}

/// `EXPIRE` and related commands.
pub fn expire(
    database: &mut RedisDatabase,
    arguments: &[Bytes],
    unit: TimeFormat,
    name: &str,
) -> CommandResult {
    let conditions = Conditions::parse(&arguments[2..])?;
    let (key, amount) = (&arguments[0], integer(&arguments[1])?);
    let instant = unit.instant(amount, database.now).ok_or_else(|| invalid(name))?;
    let Some(entry) = database.entry(key) else { return Ok(RespReply::Integer(0)) };
    if !conditions.allow(entry.expires_at, instant) {
        return Ok(RespReply::Integer(0));
    }
    if instant <= database.now {
        database.remove(key);
    } else {
        database.set_expiry(key, Some(instant));
    }
    Ok(RespReply::Integer(1))
}

/// The conditions under which `EXPIRE` changes the expiry.
#[derive(Default)]
struct Conditions {
    if_none: bool,
    if_any: bool,
    if_later: bool,
    if_earlier: bool,
}

impl Conditions {
    fn parse(options: &[Bytes]) -> Result<Conditions, Failure> {
        let mut conditions = Conditions::default();
        for option in options {
            match option.to_ascii_uppercase().as_slice() {
                b"NX" => conditions.if_none = true,
                b"XX" => conditions.if_any = true,
                b"GT" => conditions.if_later = true,
                b"LT" => conditions.if_earlier = true,
                _ => {
                    let option = String::from_utf8_lossy(option);
                    return Err(Failure::new(format!("ERR Unsupported option {option}")));
                }
            }
        }
        let Conditions { if_none, if_any, if_later, if_earlier } = conditions;
        if if_none && (if_any || if_later || if_earlier) {
            return Err(Failure::new("ERR NX and XX, GT or LT options at the same time are not compatible"));
        }
        if if_later && if_earlier {
            return Err(Failure::new("ERR GT and LT options at the same time are not compatible"));
        }
        Ok(conditions)
    }

    fn allow(&self, before: Option<i64>, after: i64) -> bool {
        !(self.if_none && before.is_some()
            || self.if_any && before.is_none()
            || self.if_later && before.is_none_or(|before| after <= before)
            || self.if_earlier && before.is_some_and(|before| after >= before))
    }
}

pub fn persist(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let expires = database.entry(&arguments[0]).is_some_and(|entry| entry.expires_at.is_some());
    if expires {
        database.set_expiry(&arguments[0], None);
    }
    Ok(RespReply::Integer(expires.into()))
}

/// `TTL` and related commands: the remaining time to live, or the expiry.
pub fn time_to_live(database: &mut RedisDatabase, arguments: &[Bytes], unit: TimeFormat) -> CommandResult {
    let now = database.now;
    let Some(entry) = database.entry(&arguments[0]) else { return Ok(RespReply::Integer(-2)) };
    let Some(expires_at) = entry.expires_at else { return Ok(RespReply::Integer(-1)) };
    let left = (expires_at - now).max(0);
    Ok(RespReply::Integer(match unit {
        TimeFormat::Seconds => (left + 500) / 1000,
        TimeFormat::Millis => left,
        TimeFormat::AtSecond => (expires_at + 500) / 1000,
        TimeFormat::AtMilli => expires_at,
    }))
}
