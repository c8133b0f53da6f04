//! Formats findings and faults for the report, along with the command-line options that reproduce them.

use crate::fault::{InjectedFault, PlacedFault};
use crate::lock_search::finding::ProgramFinding;
use crate::store::ServerKind;
use crate::words::{LOST_UPDATE, fault_noun, in_words_of, time};
use fencepost_model::{Span, UseCase, property_name};
use std::collections::BTreeMap;

/// Describes a finding in a sentence without a full stop.
pub fn describe(finding: &ProgramFinding) -> String {
    let instead = |key: &str, value: &Option<String>, expected: &Option<String>| {
        let value = value.as_deref().unwrap_or("gone");
        expected.as_ref().map(|expected| format!("{key} is {value} instead of {expected}"))
    };
    match finding {
        ProgramFinding::CheckFailed(output) => format!("your check failed: {output}"),
        ProgramFinding::LostUpdate { key, value, expected } => match instead(key, value, expected) {
            Some(instead) => format!("{instead}{LOST_UPDATE}"),
            None => format!("an update of {key} was lost"),
        },
        ProgramFinding::WrongResult { key, value, expected } => {
            instead(key, value, expected).unwrap_or_else(|| format!("{key} is there, and should not be"))
        }
        ProgramFinding::DoneAgain { job, times: 2 } => format!("`{job}` was done twice"),
        ProgramFinding::DoneAgain { job, times } => format!("`{job}` was done {times} times"),
        ProgramFinding::NotDone(job) => {
            format!("`{job}` was not done, although all copies ended successfully")
        }
        ProgramFinding::Blocked(length) => {
            let length = Span::from_secs((length.as_millis() + 500) / 1000);
            format!("nobody could get the lock for {}, although nobody used it", time(length))
        }
        ProgramFinding::OverCapacity { holders, permits } => {
            format!("{holders} copies worked at once, but the semaphore allows {permits}")
        }
        ProgramFinding::TwoHolders => {
            "two copies held the lock at once, although no fault had hit them".to_owned()
        }
        ProgramFinding::Deadlock => {
            "the waiters block each other for ever, although nobody holds the lock".to_owned()
        }
        ProgramFinding::Stuck => "nobody could get the lock any more".to_owned(),
        ProgramFinding::NeverEnds => "a copy never finished its work after the fault".to_owned(),
        ProgramFinding::LateWrite(key) => {
            format!("a copy wrote to {key} after somebody else had had the lock")
        }
        ProgramFinding::RemovedForeignLock => "a copy removed the lock while another copy held it".to_owned(),
        ProgramFinding::LateStatement(statement) => {
            format!("a copy changed the database after somebody else had had the lock: {statement}")
        }
        ProgramFinding::LateWork(line) => {
            format!("a copy did its work after somebody else had had the lock: {line}")
        }
        ProgramFinding::DataDestroyed(key) => format!(
            "Redis lost {key}; no lock protects against that, so the data of such runs were not judged"
        ),
        ProgramFinding::GaveUp => "a copy gave up and never had the lock".to_owned(),
        ProgramFinding::Overlap => "two copies thought at once that they had the lock".to_owned(),
    }
}

/// Like [`describe`], but uses the wording of the use case, such as a flash sale, where there is one.
pub(super) fn describe_for(use_case: Option<UseCase>, finding: &ProgramFinding) -> String {
    let text = describe(finding);
    let property = match finding {
        ProgramFinding::LostUpdate { .. } | ProgramFinding::DoneAgain { .. } => property_name::NO_LOST_UPDATE,
        ProgramFinding::NotDone(_) if use_case == Some(UseCase::Scheduler) => property_name::COMPLETE,
        ProgramFinding::OverCapacity { .. } => property_name::CAPACITY,
        ProgramFinding::Overlap => property_name::EXCLUSIVE_BELIEF,
        ProgramFinding::Stuck | ProgramFinding::Blocked(_) => property_name::PROGRESS,
        _ => return text,
    };
    in_words_of(use_case, property, text)
}

/// Lists the faults by kind, such as `a pause of 31 s, at 2 places`.
pub(super) fn faults_by_kind(runs: &[Vec<PlacedFault>], store: ServerKind) -> Vec<String> {
    let mut kinds: BTreeMap<Vec<InjectedFault>, u64> = BTreeMap::new();
    for faults in runs {
        *kinds.entry(faults.iter().map(|planned| planned.fault).collect()).or_default() += 1;
    }
    let text = kinds.into_iter().map(|(faults, places)| {
        let what = faults.iter().map(|fault| fault_noun(*fault, store)).collect::<Vec<_>>().join(" and ");
        match places {
            _ if faults.is_empty() => "no fault at all".to_owned(),
            1 => format!("{what}, at 1 place"),
            _ => format!("{what}, at {places} places"),
        }
    });
    text.collect()
}

/// The options of `fencepost try` that inject these faults again.
pub(super) fn flags(faults: &[PlacedFault]) -> String {
    if faults.is_empty() {
        return "--no-fault".to_owned();
    }
    faults.iter().copied().map(flag).collect::<Vec<_>>().join(" ")
}

fn flag(planned: PlacedFault) -> String {
    let (place, name) = (planned.place, planned.fault.name());
    match (planned.fault, planned.fault.length().map(duration_argument)) {
        (InjectedFault::Pause(_), Some(length)) => format!("--pause {place}:{length}"),
        (InjectedFault::Cut, _) => format!("--cut {place}"),
        (InjectedFault::SetClock(by) | InjectedFault::SetStoreClock(by), _) => {
            format!("--fault {place}:{name}:{}ms", by / 1_000_000)
        }
        (_, Some(length)) => format!("--fault {place}:{name}:{length}"),
        (_, None) => format!("--fault {place}:{name}"),
    }
}

fn duration_argument(length: Span) -> String {
    time(length).replace(' ', "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_use_case_names_its_own_loss() {
        let lost = ProgramFinding::LostUpdate {
            key: "stock".into(),
            value: Some("9".into()),
            expected: Some("8".into()),
        };
        assert_eq!(describe_for(None, &lost), "stock is 9 instead of 8: an update was lost");
        assert_eq!(
            describe_for(Some(UseCase::FlashSale), &lost),
            "stock is 9 instead of 8: the same item was sold twice"
        );
    }
}
