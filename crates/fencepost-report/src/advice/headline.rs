//! Says in one sentence whether the lock is safe, and lists the figures that the advice file lacks.

use super::words::{exact, hazard_amount, is_exceeded, tolerance, value};
use super::{AdviceResult, Axis, Hazard, HazardResult, Headroom, MeasuredTolerance};
use crate::formatting::{counted, either, list};
use fencepost_job::advise::{LongWork, MissingFigure, deployment, environment_key};
use fencepost_model::{Commit, Quantity, Span, ToleratedAmount, UseCase, property_name};
use fencepost_scenario::Advice;

/// Says in one sentence whether the lock is safe: yes, no or not known, and why. Only the most serious
/// problem is mentioned.
pub fn headline(advice: &Advice, advised: &AdviceResult) -> String {
    let mut text = answer(advice, advised);
    let Some(use_case) = advice.use_case else { return text };
    if use_case == UseCase::CacheRefill
        && let Some(why) = text.strip_prefix("No: ")
        && only_wastes_work(advised)
    {
        return format!(
            "Good enough for a cache: an entry may be computed twice, which wastes work but does no harm. For other data it is not safe: {why}"
        );
    }
    let failing_run = advised.worst().and_then(|worst| worst.failing_run.as_ref());
    let is_stuck = failing_run.is_some_and(|(property, _)| *property == property_name::PROGRESS);
    let has_long_work_harm = advised.long_work.as_ref().is_some_and(|work| work.harm.is_some());
    let property = match use_case {
        _ if is_stuck && !has_long_work_harm => property_name::PROGRESS,
        UseCase::CacheRefill => return text,
        UseCase::Pool => property_name::CAPACITY,
        _ => property_name::NO_LOST_UPDATE,
    };
    if let Some(loss) = use_case.loss(property).filter(|_| failing_run.is_some() || has_long_work_harm) {
        text += &format!(" You may then find that {}.", loss.sentence);
    }
    text + match use_case {
        UseCase::Scheduler => {
            " No lock alone makes a job run exactly once: see `fencepost run job-runs-twice job-never-runs`."
        }
        UseCase::Transfer => " No lock alone keeps a transfer whole: see `fencepost run transfer-half-done`.",
        _ => "",
    }
}

/// Whether the lock's failures at worst cause duplicate work: it never stays stuck, and all work finishes.
fn only_wastes_work(advised: &AdviceResult) -> bool {
    let is_stuck = |row: &HazardResult| {
        row.measured == MeasuredTolerance::Never
            || matches!(row.failing_run, Some((property_name::PROGRESS, _)))
    };
    !advised.rows.iter().any(is_stuck)
        && advised.long_work.as_ref().is_none_or(|work| work.is_harmless || work.does_harm() && !work.stops)
}

fn answer(advice: &Advice, advised: &AdviceResult) -> String {
    if let Some(work) = advised.long_work.as_ref().filter(|work| !work.is_harmless) {
        return format!("No: {}", long_work_reason(work));
    }
    if let Some(worst) = advised.worst() {
        let why = fault_free_reason(advice, advised).unwrap_or_else(|| hazard_reason(worst));
        return format!("No: {why}");
    }
    let unpromised = names(advised, |row| row.headroom == Headroom::NotPromised);
    if !unpromised.is_empty() {
        return format!(
            "No: nothing guarantees that this lock survives {unpromised}; one alone did no harm here, but two faults may."
        );
    }

    match (unknown_reason(advice, advised), lost_lock(advised)) {
        (Some(why), None) => format!("Not known: {why}."),
        (Some(why), Some(lost)) => format!("Not known: {why}. But {lost}."),
        (None, Some(lost)) => format!("Yes: this lock is safe, but {lost}."),
        (None, None) => "Yes: this lock tolerates everything that the file gives.".to_owned(),
    }
}

/// Names the hazards whose result satisfies `is`.
fn names(advised: &AdviceResult, is: fn(&HazardResult) -> bool) -> String {
    either(advised.rows.iter().filter(|row| is(row)).map(|row| format!("a {}", noun(row.hazard))))
}

/// Says that the user's outages cost a healthy holder its lock; `None` if they do not.
fn lost_lock(advised: &AdviceResult) -> Option<String> {
    let row = advised.keeps_lock.as_ref().filter(|row| is_exceeded(row))?;
    let outage = match row.headroom {
        Headroom::Short(_) => format!("an outage of more than {}", tolerance(row)),
        _ => "any outage".to_owned(),
    };
    Some(format!("a healthy holder may lose its lock in {outage}, and yours last up to {}", user_amount(row)))
}

/// Says what is missing to call the lock safe; `None` if nothing is.
fn unknown_reason(advice: &Advice, advised: &AdviceResult) -> Option<String> {
    let unused: Vec<String> = advised.not_as_given().map(|unused| format!("`{}`", unused.key)).collect();
    if !unused.is_empty() {
        return Some(format!("{} could not be used as given", list(unused)));
    }
    if advised.rows.iter().any(|row| matches!(row.headroom, Headroom::NotKnown(_))) {
        let missing =
            list(missing_keys(advice, advised).iter().map(|question| format!("`{}`", question.key)));
        return Some(format!("it depends on {missing}, which the file does not give"));
    }
    let without_amount = names(advised, lacks_user_amount);
    if !without_amount.is_empty() {
        return Some(format!(
            "nothing in the file breaks this lock, but it gives no figure for {without_amount}"
        ));
    }
    let unread = Some(unread_lines(advice)).filter(|unread| *unread > 0)?;
    Some(format!("the log may report a longer pause in {} that could not be read", counted(unread, "line")))
}

/// The number of lines in the log of pauses that may report one, but could not be read.
pub(super) fn unread_lines(advice: &Advice) -> u64 {
    let log = advice.environment.pause.as_ref().and_then(|pause| pause.from.as_ref());
    log.map_or(0, |log| log.unreadable_lines as u64)
}

fn long_work_reason(work: &LongWork) -> String {
    let times =
        format!("the work takes up to {}, but the lock ends after {}", exact(work.hold), exact(work.lease));
    let then = match (&work.harm, work.stops) {
        (Some(_), _) => "so somebody else gets it while the first still works",
        (None, true) => "where the owner stops, so long work is never finished",
        (None, false) => "and later writes are refused, so long work is never finished",
    };
    format!("{times}, {then}.")
}

/// Explains why the lock is unsafe even without a fault, for example because it is released before the
/// commit. `None` if it takes a fault to break it.
fn fault_free_reason(advice: &Advice, advised: &AdviceResult) -> Option<String> {
    let pause = advised.rows.iter().find(|row| row.hazard == Hazard::Pause)?;
    match pause.formula.as_ref()?.limit {
        ToleratedAmount::Nothing if advice.variant.commit == Commit::AfterRelease => Some(
            "the lock is released before the work is committed, so the next owner may not see it.".to_owned(),
        ),
        ToleratedAmount::Nothing => Some(format!("{}.", pause.formula.as_ref()?.arithmetic)),
        ToleratedAmount::UpTo(Quantity::Span(Span::ZERO)) => Some(format!(
            "the work takes up to {} and each request up to {}, so the lock may end before the work does.",
            advised.calm.hold?, advised.calm.round_trip
        )),
        _ => None,
    }
}

fn hazard_reason(worst: &HazardResult) -> String {
    let amount =
        worst.user_amount.map_or_else(String::new, |yours| format!(" of {}", value(worst.axis, yours)));
    let is_stuck =
        worst.failing_run.as_ref().is_some_and(|(property, _)| *property == property_name::PROGRESS);
    match (worst.hazard, worst.headroom) {
        (Hazard::Death, _) if worst.measured != MeasuredTolerance::Never => {
            "if a holder dies, the next one may repeat what it had already done outside.".to_owned()
        }
        (Hazard::Death, _) => {
            "when a holder dies, nobody gets this lock any more until somebody removes it by hand.".to_owned()
        }
        (hazard, Headroom::Short(_)) => {
            format!("a {}{amount} breaks this lock, which tolerates only {}.", noun(hazard), tolerance(worst))
        }
        (hazard, _) if is_stuck => {
            format!("a {} at the wrong moment leaves this lock taken for ever.", noun(hazard))
        }
        (hazard, _) => format!("any {} may break this lock.", noun(hazard)),
    }
}

/// A key that the advice file lacks.
pub(super) struct MissingKey {
    pub key: &'static str,
    /// An example of how to set the key in the advice file.
    pub example: &'static str,
    /// The key's meaning or its other values, printed next to the example.
    pub why: &'static str,
}

impl MissingKey {
    /// The table of the advice file that the key belongs in.
    pub fn table_name(&self, advice: &Advice) -> &'static str {
        match (deployment(advice).contains(&self.key), &advice.variant.preset) {
            (true, Some(_)) => "lock = { … }",
            (true, None) => "settings = { … }",
            (false, _) => "[environment]",
        }
    }
}

/// Returns the keys that the advice file lacks, most important first.
pub(super) fn missing_keys(advice: &Advice, advised: &AdviceResult) -> Vec<MissingKey> {
    let mut all: Vec<MissingKey> = Vec::new();
    for key in deployment(advice) {
        let (example, why) = match key {
            "mount" => (r#"mount = "local""#, r#"or "nfs", or "nfs-nolock""#),
            "replicas" => ("replicas = 1", "how many replicas the store has"),
            "replication" => (r#"replication = "none""#, r#"or "async", or "sync""#),
            "pooler" => (r#"pooler = "none""#, r#"or "session", or "transaction""#),
            _ => (r#"persistence = "none""#, r#"or "aof-everysec", or "aof-always""#),
        };
        all.push(MissingKey { key, example, why });
    }
    let is_missing = |row: &HazardResult| row.headroom == Headroom::NotKnown(MissingFigure::Holds);
    if advised.calm.hold.is_none() && advised.rows.iter().any(is_missing) {
        let why = "how long the lock is held";
        all.push(MissingKey { key: "holds", example: "holds = { max = \"2m\" }", why });
    }
    for row in advised.rows.iter().filter(|row| lacks_user_amount(row)) {
        let (example, why) = match row.hazard {
            Hazard::Pause => ("pause = { max = \"2s\" }", "the longest pause of a client"),
            Hazard::Unreachable => ("unreachable = { max = \"5s\" }", "the longest outage of the store"),
            Hazard::Failover if row.axis == Some(Axis::ReplicationLag) => {
                ("failover = { lag = \"100ms\" }", "the largest lag of the standby")
            }
            Hazard::Failover => ("failover = { detect = \"5s\", promote = \"2s\" }", "how long one takes"),
            _ => ("clock = { step = \"1s\" }", "the largest jump of a server's clock"),
        };
        all.push(MissingKey { key: environment_key(row.hazard).unwrap_or_default(), example, why });
    }
    all
}

/// Whether the headroom is unknown only because the user has not stated the size of this hazard.
fn lacks_user_amount(row: &HazardResult) -> bool {
    row.headroom == Headroom::NotAsked && environment_key(row.hazard).is_some()
}

/// A name for the hazard in everyday words.
pub(crate) fn noun(hazard: Hazard) -> &'static str {
    match hazard {
        Hazard::Pause => "pause",
        Hazard::Unreachable => "partition from the servers",
        Hazard::Failover => "failover or restart of the store",
        Hazard::ClockStep => "clock skew",
        Hazard::Drift => "clock drift",
        Hazard::LostReply => "lost reply",
        Hazard::Death => "death of a holder",
    }
}

/// The amount of a hazard that the user stated, or `-`.
pub(super) fn user_amount(row: &HazardResult) -> String {
    row.user_amount.map_or_else(|| "-".to_owned(), |yours| hazard_amount(row.hazard, yours))
}
