//! Describes violations in terms specific to semaphores, readers, and workloads such as payments.

use super::{names, who};
use fencepost_model::{Evidence, Roster, UseCase, property_name};

/// Describes a violation in the terms of its use case; `None` if the generic wording should be used.
pub(super) fn sentence(property: &str, evidence: &Evidence, roster: &Roster) -> Option<String> {
    Some(match evidence {
        Evidence::LostUpdate { lock, parent, first, second, .. } => {
            let deed = done_twice(roster.use_case?, roster.lock(*lock), *parent)?;
            format!("{} and {} both {deed}", who(first, roster), who(second, roster))
        }
        Evidence::OverCapacity { lock, permits, owners, .. } => {
            let had =
                if property == property_name::CAPACITY { "thought that they held" } else { "were granted" };
            let (owners, lock) = (names(owners, roster), roster.lock(*lock));
            format!("{owners} {had} a permit of `{lock}` at the same time, but it has only {permits}")
        }
        Evidence::ChangedRead { lock, reader, writer, .. } => {
            let (lock, reader, writer) =
                (roster.lock(*lock), roster.owner_label(*reader), roster.owner_label(*writer));
            format!("{writer} changed the data under `{lock}` between two reads of {reader}")
        }
        Evidence::HalfDone { owner, at, .. } if roster.use_case.is_some_and(UseCase::has_cancellations) => {
            format!("{} charged it at {}", roster.owner_label(*owner), at.in_seconds())
        }
        Evidence::HalfDone { owner, at, .. } => format!(
            "{} booked one side of a transfer at {}, and never the other",
            roster.owner_label(*owner),
            at.in_seconds()
        ),
        Evidence::MissedJob { job, due } if roster.use_case == Some(UseCase::ClaimFirst) => {
            format!("job {job} was claimed at {}, and its call was never made", due.in_seconds())
        }
        Evidence::MissedJob { job, due } => {
            format!("job {job} was due at {}, and nobody finished it", due.in_seconds())
        }
        _ => return None,
    })
}

fn done_twice(use_case: UseCase, lock: &str, version: u64) -> Option<String> {
    Some(match use_case {
        UseCase::Queue => format!("processed message {version}"),
        UseCase::FlashSale => format!("sold item {version}, and the stock went down by only one"),
        UseCase::Transfer => format!("started from the same balance of `{lock}`, so one booking is missing"),
        UseCase::Document => format!("saved their own changes to revision {version}"),
        UseCase::Scheduler | UseCase::Tick => format!("ran job {version}"),
        UseCase::Create => format!("inserted record {version}"),
        UseCase::ResumableSteps | UseCase::TransferWithId => format!("did step {version}"),
        UseCase::PackageManager => format!("replaced version {version} of the list of packages"),
        UseCase::CacheRefill => "computed the same cache entry".to_owned(),
        UseCase::Leader => format!("made decision {version}"),
        _ => return None,
    })
}
