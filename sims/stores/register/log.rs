//! A node's log on disk. Each record holds the new state of one register. Records are length-prefixed, so a
//! torn record at the end is detected and dropped.

use super::{AcceptedVersion, Acceptor, Ballot, RegisterState, Version};
use crate::stores::log_file::{frames, number};
use fencepost_model::StoreValue;
use std::collections::BTreeMap;
use std::sync::Arc;

const UNWRITTEN: u8 = 0;
const EMPTY: u8 = 1;
const INTEGER: u8 = 2;
const OPAQUE: u8 = 3;

/// Size of a record's header: one type byte and six 8-byte numbers.
const HEADER_BYTES: usize = 1 + 6 * 8;

/// Appends the new state of a register.
pub(super) fn append(log: &mut Vec<u8>, key: &str, register: &RegisterState) {
    let (kind, bits) = match register.accepted.map(|accepted| accepted.version.content) {
        None => (UNWRITTEN, 0),
        Some(None) => (EMPTY, 0),
        Some(Some(StoreValue::Integer(number))) => (INTEGER, number as u64),
        Some(Some(StoreValue::Opaque(bits))) => (OPAQUE, bits),
    };
    let ballot = register.accepted_ballot().unwrap_or_default();
    let number = register.accepted.map_or(0, |accepted| accepted.version.number);
    log.extend_from_slice(&((HEADER_BYTES + key.len()) as u32).to_le_bytes());
    log.push(kind);
    let promised = register.promised;
    for field in [promised.number, promised.tie_breaker, ballot.number, ballot.tie_breaker, number, bits] {
        log.extend_from_slice(&field.to_le_bytes());
    }
    log.extend_from_slice(key.as_bytes());
}

/// The shortest log from which these registers can be restored.
pub(super) fn rewritten(acceptor: &Acceptor) -> Vec<u8> {
    let mut log = Vec::new();
    acceptor.iter().for_each(|(key, register)| append(&mut log, key, register));
    log
}

/// Restores the registers from the complete records of a log.
pub(super) fn load(log: &[u8]) -> BTreeMap<Arc<str>, RegisterState> {
    frames(log).map_while(read).map(|(key, register)| (Arc::from(key), register)).collect()
}

/// Parses one record whose length prefix has been removed.
fn read(record: &[u8]) -> Option<(&str, RegisterState)> {
    let field = |index: usize| number(record, 1 + index * 8).map(u64::from_le_bytes);
    let ballot = |index| Some(Ballot { number: field(index)?, tie_breaker: field(index + 1)? });
    let bits = field(5)?;
    let content = match *record.first()? {
        INTEGER => Some(StoreValue::Integer(bits as i64)),
        OPAQUE => Some(StoreValue::Opaque(bits)),
        _ => None,
    };
    let version = Version { number: field(4)?, content };
    let accepted = AcceptedVersion { ballot: ballot(2)?, version };
    let accepted = (*record.first()? != UNWRITTEN).then_some(accepted);
    let key = std::str::from_utf8(record.get(HEADER_BYTES..)?).ok()?;
    Some((key, RegisterState { promised: ballot(0)?, accepted }))
}

#[cfg(test)]
mod tests {
    use super::super::{BallotCheck, RegisterRequest};
    use super::*;
    use crate::stores::log_file::complete_length;
    use proptest::prelude::*;

    fn request() -> impl Strategy<Value = RegisterRequest> {
        let key = prop_oneof![Just(Arc::from("a")), Just(Arc::from("b"))];
        let content = prop_oneof![
            Just(None),
            any::<i64>().prop_map(|n| Some(StoreValue::Integer(n))),
            any::<u64>().prop_map(|n| Some(StoreValue::Opaque(n))),
        ];
        (key, 0_u64..9, content, any::<bool>()).prop_map(|(key, number, content, prepares)| {
            let ballot = Ballot { number, tie_breaker: number * 3 };
            let version = Version { number, content };
            if prepares {
                RegisterRequest::Prepare { key, ballot }
            } else {
                RegisterRequest::Accept { key, ballot, version }
            }
        })
    }

    proptest! {
        /// Replaying a log restores the registers in memory. A log truncated at any point restores an earlier
        /// state.
        #[test]
        fn replay_equals_state(requests in proptest::collection::vec(request(), 0..30), cut: usize) {
            let mut acceptor = Acceptor::new(BallotCheck::Enforced);
            let (mut log, mut states) = (Vec::new(), vec![(0, BTreeMap::new())]);
            for request in &requests {
                if let (_, Some(register)) = acceptor.execute(request) {
                    append(&mut log, request.key(), &register);
                    let mut state = states.last().unwrap().1.clone();
                    state.insert(request.key().clone(), register);
                    states.push((log.len(), state));
                }
            }
            let last = states.last().unwrap();
            prop_assert_eq!((load(&log), complete_length(&log)), (last.1.clone(), last.0));
            let cut = cut % (log.len() + 1);
            let (registers, whole) = (load(&log[..cut]), complete_length(&log[..cut]));
            let then = states.iter().rfind(|(end, _)| *end <= cut).unwrap();
            prop_assert_eq!((registers, whole), (then.1.clone(), then.0));
            prop_assert_eq!(load(&rewritten(&acceptor)).len(), acceptor.iter().count());
        }
    }
}
