//! Pairs the start and the end of each call, and supplies the ends that a log leaves out.

use super::Op;
use super::record::{Numbers, Record, Style, Traits};
use crate::read::ReadError;
use crate::{Action, Atom, CallValue, HistoryEvent, HistoryOwnerId, ObjectId, Phase, Stamp};
use std::collections::{BTreeMap, VecDeque};
use std::num::NonZero;

/// An acquire that a message calls complete after more nanoseconds than these has waited for the lock. Its lease
/// did not begin with its first line.
const LONGEST_CALL: i64 = 100_000_000;

#[derive(Default)]
pub(super) struct Calls {
    open: BTreeMap<(HistoryOwnerId, ObjectId), (Stamp, Action)>,
    pub events: VecDeque<HistoryEvent>,
    count: u64,
    /// The numbers of calls that were ended, and of those that were refused, without a line of their own.
    pub implied: (u64, u64),
}

impl Calls {
    /// Appends the events of a record to `events`. Fails if it ends a call that was not made.
    pub fn take(&mut self, record: &Record, numbers: Numbers, style: Style) -> Result<(), ReadError> {
        let (action, phase) = meaning(record);
        let caller = (record.who, record.key);
        let has_failed = record.traits.contains(Traits::FAILED);
        let mut open = if record.op.is_of_owner() { self.open.remove(&caller) } else { None };
        if let Some(call) = open.take_if(|call| record.is_informal() && is_abandoned(*call, record)) {
            let has_ended = call.1 == Action::Release && record.op != Op::Lost;
            self.imply(record, call, if has_ended { Phase::Ok } else { Phase::Fail });
        }
        match (action, open) {
            (Some(action), _) if phase == Phase::Invoke => {
                let call = (self.push(record, numbers, action, phase, None), action);
                if action == Action::Release && style.ends_at_releasing {
                    self.imply(record, call, Phase::Ok);
                } else {
                    self.open.insert(caller, call);
                }
                return Ok(());
            }
            // A message about a failed attempt says nothing about a release.
            (None, Some((_, Action::Release))) if record.is_informal() => {}
            (_, Some((invoked, called))) if action.is_none_or(|action| action == called) => {
                let phase = if has_failed { Phase::Fail } else { phase };
                self.push(record, numbers, called, phase, Some(invoked));
                return Ok(());
            }
            (Some(action), _) => _ = self.push(record, numbers, action, phase, None),
            (None, None)
                if record.is_informal() || has_failed || !style.logs_attempts && phase == Phase::Fail => {}
            (None, _) => {
                let help = "log `acquiring`, `releasing` or `extending` before the call";
                return Err(ReadError::new(record.line, "it ends a call that was never made", help));
            }
        }
        self.open.extend(open.map(|call| (caller, call)));
        Ok(())
    }

    fn imply(&mut self, record: &Record, (invoked, action): (Stamp, Action), phase: Phase) {
        self.push(record, Numbers::default(), action, phase, Some(invoked));
        self.implied = (self.implied.0 + 1, self.implied.1 + u64::from(phase == Phase::Fail));
    }

    fn push(
        &mut self,
        record: &Record,
        numbers: Numbers,
        action: Action,
        phase: Phase,
        invoked: Option<Stamp>,
    ) -> Stamp {
        let stamp = Stamp { n: self.count, line: record.line, at: record.time() };
        let (Record { who, key, .. }, Numbers { token, tenure, if_version, .. }) = (*record, numbers);
        let version = if_version.filter(|_| matches!(action, Action::GuardedWrite | Action::Charge));
        let value = version.map_or(CallValue::None, |it| CallValue::One(Atom::Int(it.get().cast_signed())));
        let token = token.map(NonZero::get);
        self.events.push_back(HistoryEvent { stamp, invoked, key, who, action, phase, token, tenure, value });
        self.count += 1;
        stamp
    }
}

/// Whether a message shows that an earlier call of its owner is over, although no line says so.
fn is_abandoned((invoked, action): (Stamp, Action), record: &Record) -> bool {
    match record.op {
        Op::Acquired if action.is_acquire() => {
            let has_waited = invoked.at.is_some_and(|at| record.at.saturating_sub(at) > LONGEST_CALL);
            has_waited || meaning(record).0 != Some(action)
        }
        Op::Released => action != Action::Release,
        Op::Extended => action.is_acquire(),
        Op::Refused | Op::Unknown => false,
        _ => true,
    }
}

/// The action and the phase. The action is `None` if it is that of the open call.
fn meaning(record: &Record) -> (Option<Action>, Phase) {
    let (acquire, granted) = match record.traits.contains(Traits::SHARED) {
        true => (Action::AcquireShared, Action::GrantedShared),
        false => (Action::Acquire, Action::Granted),
    };
    let at_resource = if record.traits.contains(Traits::FAILED) { Phase::Fail } else { Phase::Ok };
    let (action, phase) = match record.op {
        Op::Refused => return (None, Phase::Fail),
        Op::Unknown => return (None, Phase::Info),
        Op::Acquiring => (acquire, Phase::Invoke),
        Op::Acquired => (acquire, Phase::Ok),
        Op::Releasing => (Action::Release, Phase::Invoke),
        Op::Released => (Action::Release, Phase::Ok),
        Op::Extending => (Action::Extend, Phase::Invoke),
        Op::Extended => (Action::Extend, Phase::Ok),
        Op::Lost => (Action::Lost, Phase::Ok),
        Op::Granted => (granted, Phase::Ok),
        Op::Ended => (Action::Ended, Phase::Ok),
        Op::Read => (Action::GuardedRead, at_resource),
        Op::Write => (Action::GuardedWrite, at_resource),
        Op::Charge => (Action::Charge, at_resource),
    };
    (Some(action), phase)
}
