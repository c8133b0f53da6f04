//! Tests a lock that stores its expiry time, by the server's clock, as the value of its key. Both its Lua
//! scripts and the code that derives grants from store events need the server's time.

use fencepost::lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lock, Released, Reply};
use fencepost::model::{
    EndReason, LockId, Mode, OpTag, Plan, Refusal, Roster, RowChange, Slot, Span, StoreEvent, StoreValue,
};
use fencepost::redis::{self, RedisSettings};
use fencepost::sim::{Projection, SimEnv, SimSystem, TenureChange, WallClocks};
use fencepost::stores::Purpose;
use fencepost::stores::kv::{Answer, Command, KeyValue, SimKeyValue};
use fencepost::{PropertyResult, scenario};
use std::sync::Arc;

/// Takes the lock if it is free or has expired. Returns the new expiry in milliseconds.
const ACQUIRE: &str = "\
    local time = redis.call('time') \
    local now = time[1] * 1000 + math.floor(time[2] / 1000) \
    if now <= tonumber(redis.call('get', KEYS[1]) or 0) then return nil end \
    redis.call('set', KEYS[1], now + ARGV[1]) \
    return now + ARGV[1]";
const RELEASE: &str =
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

struct ServerTimeLock {
    env: SimEnv,
    redis: SimKeyValue,
    settings: RedisSettings,
}

impl ServerTimeLock {
    async fn run(&self, purpose: Purpose, command: Command) -> Reply<Answer> {
        self.redis.run(purpose, command, self.env.mono() + self.settings.command_timeout).await
    }
}

impl Lock for ServerTimeLock {
    type Proof = (Arc<str>, i64);

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Self::Proof> {
        let ttl = self.settings.ttl.as_millis().to_string();
        while self.env.mono() < ask.wait_until {
            let sent_at = self.env.mono();
            let acquire = Command::script(ACQUIRE, &[&ask.name], &[&ttl]);
            match self.run(Purpose::Acquire, acquire).await {
                Reply::Done(Answer::Integer(end)) => {
                    let deadline = sent_at + self.settings.validity();
                    return Acquired::Granted(Grant::until(deadline, (ask.name, end)));
                }
                Reply::Unknown => return Acquired::Unknown,
                Reply::Done(_) | Reply::Refused => self.env.sleep(Span::from_millis(30)).await,
            }
        }
        Acquired::Refused(Refusal::TimedOut)
    }

    async fn extend(&self, _: &Self::Proof) -> Extended {
        Extended::Unreachable
    }

    async fn release(&self, (key, end): &Self::Proof) -> Released {
        match self.run(Purpose::Release, Command::script(RELEASE, &[key], &[&end.to_string()])).await {
            Reply::Done(Answer::Integer(1)) => Released::Released,
            Reply::Done(_) => Released::NotHeld,
            Reply::Refused => Released::Unreachable,
            Reply::Unknown => Released::Unknown,
        }
    }
}

/// Derives the length of a grant from the expiry stored in the key. If `KNOWS_TIME` is false, treats grants
/// as unlimited.
#[derive(Default)]
struct Expiry<const KNOWS_TIME: bool> {
    owner: Option<OpTag>,
}

impl<const KNOWS_TIME: bool> Projection for Expiry<KNOWS_TIME> {
    fn project(&mut self, event: &StoreEvent, wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let StoreEvent::Row { node, change, tag, .. } = event else { return };
        if *change == RowChange::Attempted {
            return;
        }
        let by = tag.as_ref().map(OpTag::of_attempt);
        if let Some(created_by) = self.owner.take() {
            let is_release = matches!(change, RowChange::Removed { .. }) && by == Some(created_by);
            let reason = if is_release { EndReason::Released } else { EndReason::Overwritten };
            changes.push(TenureChange::Gone { node: *node, created_by, reason });
        }
        let (RowChange::Created { value, .. } | RowChange::Changed { value, .. }) = change else { return };
        let (StoreValue::Integer(end), Some(created_by)) = (value, by) else { return };
        self.owner = Some(created_by);
        let left = Span::from_millis((end - wall(*node).as_millis()).max(0) as u64);
        changes.push(TenureChange::Granted {
            node: *node,
            created_by,
            lock: LockId(0),
            slot: Slot(0),
            mode: Mode::Exclusive,
            promised: KNOWS_TIME.then_some(left),
            token: None,
        });
    }
}

fn grants_twice(projection: fn(&Plan, &Roster) -> Box<dyn Projection>) -> bool {
    let system = redis::system(|env, redis, settings| ServerTimeLock { env, redis, settings });
    let trial =
        scenario("pause-past-lease").variant("mine", system.with_projection(projection)).like("plain");
    let result = trial.seeds(0..10).run().unwrap();
    let mut properties = result.row.properties();
    let (tally, opinion) = properties.find(|(tally, _)| tally.property == "exclusive-grant").expect("judged");
    assert_eq!(tally.broken > 0, opinion == PropertyResult::BrokeInsideClaims, "{}", result.message());
    tally.broken > 0
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_a_projection_that_knows_the_time_sees_when_a_lease_ends() {
    assert!(!grants_twice(|_, _| Box::new(Expiry::<true>::default())));
    assert!(grants_twice(|_, _| Box::new(Expiry::<false>::default())), "grants never end");
}
