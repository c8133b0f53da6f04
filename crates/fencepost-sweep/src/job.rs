//! Finds the numbers of a job and the settings of a lock that defeat each other.

use crate::Catalogue;
use crate::lone_lock::alone;
use fencepost_check::Rules;
use fencepost_model::{SettingSpec, SettingValue, Span};
use fencepost_scenario::{Job, Variant};

/// Describes each way in which these numbers and the lock's settings fail without any fault, and its cure.
pub fn contradictions(job: &Job, catalogue: &Catalogue, lock: &Variant) -> Vec<String> {
    early_expiry(job, lock).into_iter().chain(late_answers(job, catalogue, lock)).collect()
}

/// The lease has to last until the next renewal, or else until the work is done.
fn early_expiry(job: &Job, lock: &Variant) -> Option<String> {
    let (level, lease) = (lock.features().service_level?, lock.lease()?);
    let outlasts = |time: Span| time >= level.lease;
    let ends = |time| match time >= lease {
        true => format!("the lease of {lease}"),
        false => format!("the usable {} of the lease", level.lease),
    };
    match (lock.renewal(), job.work) {
        _ if level.lease == Span::ZERO => {
            Some(format!("nothing of the lease of {lease} is usable: lower the reserve"))
        }
        (Some(interval), _) if outlasts(interval) => Some(format!(
            "a renewal every {interval} comes too late for {}: renew about three times in each lease",
            ends(interval)
        )),
        (Some(_), Some(work)) => {
            level.max_hold.filter(|most| outlasts(work.saturating_sub(*most))).map(|most| {
                format!(
                    "work of {work} outlasts the lease, because renewal stops after {most}: raise that limit"
                )
            })
        }
        (None, Some(work)) if outlasts(work) => {
            Some(format!("work of {work} outlasts {}: take a longer lease, or renew it", ends(work)))
        }
        _ => None,
    }
}

/// The time for which a client of this lock waits for an answer; `None` if the lock has no such setting.
pub fn request_timeout(catalogue: &Catalogue, lock: &Variant) -> Option<Span> {
    let plan = alone(catalogue, lock).ok()?.plan(&lock.name, 0);
    Some(Rules::of(&lock.descriptor, &plan).request_timeout()).filter(|limit| *limit > Span::ZERO)
}

fn late_answers(job: &Job, catalogue: &Catalogue, lock: &Variant) -> Option<String> {
    let round_trip = job.latency?.saturating_mul(2);
    let limit = request_timeout(catalogue, lock)?;
    let is_limit = |(spec, value): &(SettingSpec, SettingValue)| {
        *value == limit.into() && spec.name.to_lowercase().contains("timeout")
    };
    let option = lock.options().into_iter().find(is_limit);
    let option = option.map_or("that".to_owned(), |(spec, _)| format!("`{}`", spec.name));
    (limit < round_trip).then(|| {
            format!("a round trip of {round_trip} outlasts the lock's time-out of {limit}: raise {option} in a job file")
        })
}
