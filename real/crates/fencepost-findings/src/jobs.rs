//! The sentences about workers, schedulers and leaders.

pub use super::facts::jobs::{Culprit, JobDamage, JobFacts, JobFault, JobTrigger, Misdeed, Position, Work};

use super::causes::Cause;
use super::facts::{ItemKind, Moment};
use super::words::{copy_name, long_time, shorten, some_of};
use fencepost_model::Span;

/// The most characters of a statement or a line in a sentence.
const QUOTE_CHARS: usize = 60;

/// Says what a piece of work is, as the subject and the verb of a sentence.
fn deed(work: &Work) -> (String, &'static str) {
    match work.kind {
        ItemKind::Lines => (format!("\"{}\"", shorten(&work.name, QUOTE_CHARS)), "printed"),
        ItemKind::Table | ItemKind::Keys => (work.name.clone(), "added to"),
        _ => (work.name.clone(), "sent"),
    }
}

impl JobDamage {
    /// Describes the damage without its evidence. `watched` is the time for which the run went on after its fault.
    pub(super) fn effect(&self, watched: Span) -> String {
        let watched = long_time(watched);
        match self {
            JobDamage::Twice { is_tick: true, .. } => "a tick fires twice".to_owned(),
            JobDamage::Twice { .. } | JobDamage::Data { is_surplus: true, .. } => {
                "the job runs twice".to_owned()
            }
            JobDamage::TwoLeaders(_) => "two copies go on firing".to_owned(),
            JobDamage::Lost { is_stored: true, .. } => {
                format!("the job was not done within {watched}, although it is still stored")
            }
            JobDamage::Lost { .. } | JobDamage::Data { .. } => {
                format!("the job was not done within {watched}")
            }
            JobDamage::NoLeader => format!("the ticks stopped, and did not go on within {watched}"),
            JobDamage::ClientFailed { copy, .. } => {
                format!("the job was done, but {} was told that it failed", copy_name(*copy))
            }
        }
    }

    pub(super) fn sentence(&self, watched: Span, culprit: Option<&Culprit>) -> String {
        let evidence = match self {
            JobDamage::Twice { work, .. } | JobDamage::TwoLeaders(work) => {
                Some(format!("{} was {} again", deed(work).0, deed(work).1))
            }
            JobDamage::Lost { work, .. } => Some(format!("{} was never {}", deed(work).0, deed(work).1)),
            JobDamage::NoLeader => None,
            JobDamage::Data { difference, .. } => Some(difference.sentence()),
            JobDamage::ClientFailed { line, .. } => line.as_ref().map(|line| shorten(line, 120)),
        };
        let what = self.effect(watched) + &evidence.map(|it| format!(": {it}")).unwrap_or_default();
        match culprit {
            Some(Culprit { copy, key, deed: Misdeed::Leaves }) => {
                format!("{what}, because {} has left {key} without an expiry", copy_name(*copy))
            }
            Some(Culprit { copy, key, deed: Misdeed::Renews }) => {
                format!("{what}, because {} keeps renewing {key} for a copy that has ended", copy_name(*copy))
            }
            Some(Culprit { copy, key, .. }) => {
                format!("{what}, because {} removed {key} while another copy held it", copy_name(*copy))
            }
            None => what,
        }
    }
}

impl Position {
    pub(super) fn words(&self, longest: usize) -> String {
        match self {
            Position::Statement(Moment::Before, text) => format!("before: {}", shorten(text, longest)),
            Position::Statement(Moment::Inside, text) => format!("to commit: {}", shorten(text, longest)),
            Position::Statement(Moment::After, text) => format!("after: {}", shorten(text, longest)),
            Position::Wait(Some(text)) => format!("in the wait after: {}", shorten(text, longest)),
            Position::Wait(None) => "while it waits".to_owned(),
        }
    }
}

impl JobTrigger {
    /// Describes the fault without its place.
    pub(super) fn fault_words(&self) -> String {
        let fault = match self.fault {
            JobFault::Order(delay) => format!("no fault, only a copy that is {} late", long_time(delay)),
            JobFault::Pause { length, lease: Some(lease) } => {
                format!(
                    "a pause of {} at least, when the lease ends, and of {} in this run",
                    long_time(lease),
                    long_time(length)
                )
            }
            JobFault::Pause { length, .. } => format!("a pause of {}", long_time(length)),
            JobFault::Delay(delay) => {
                format!("a delay ({} in this run) while the rest of the copy goes on", long_time(delay))
            }
            JobFault::Kill => "a kill".to_owned(),
            JobFault::Cut => "a lost reply".to_owned(),
            JobFault::Deployment(Some(grace)) => {
                format!(
                    "a deployment whose grace period of {} ends too early, with SIGTERM",
                    long_time(grace)
                )
            }
            JobFault::Deployment(None) => "a deployment, with SIGTERM".to_owned(),
        };
        let earlier = self.redeployed.map(|copy| format!("a deployment of {}, and then ", copy_name(copy)));
        earlier.unwrap_or_default() + &fault
    }

    pub(super) fn sentence(&self) -> String {
        let has_aside = matches!(self.fault, JobFault::Pause { lease: Some(_), .. } | JobFault::Delay(_));
        let comma = if has_aside { "," } else { "" };
        let parts = [
            Some(format!("{}{comma} {}", self.fault_words(), self.position.words(QUOTE_CHARS))),
            self.again.map(|time| format!(". It runs again {} later", long_time(time))),
            self.places.map(|(own, all)| format!(" ({own} of {all} places)")),
        ];
        parts.into_iter().flatten().collect()
    }
}

impl JobFacts {
    pub(super) fn without_faults(&self) -> String {
        let (data, deeds): (Vec<_>, Vec<_>) =
            self.work.iter().partition(|it| matches!(it.kind, ItemKind::Table | ItemKind::Keys));
        let deeds = deeds.into_iter().map(|work| match work.kind {
            ItemKind::Lines => format!("prints \"{}\"", shorten(&work.name, 40)),
            _ => format!("sends {}", work.name),
        });
        let data =
            (!data.is_empty()).then(|| format!("changes {}", some_of(data.iter().map(|it| it.name.clone()))));
        let work = match (some_of(deeds.chain(data)), self.period) {
            (work, Some(period)) => format!("a tick comes every {}: it {work}", long_time(period)),
            (work, None) if self.duration == Span::ZERO => format!("the job {work}"),
            (work, None) => format!("the job takes {}: it {work}", long_time(self.duration)),
        };
        let ignored = Some(some_of(self.ignored.clone())).filter(|names| !names.is_empty());
        let ignored =
            ignored.map(|names| format!(" Not judged, because they are the framework's own: {names}."));
        format!("They keep running. Without a fault, {work}.{}", ignored.unwrap_or_default())
    }

    /// Says after how long another copy takes over, and whether the job survives that.
    pub(super) fn times(&self, floor: Option<Span>) -> Option<String> {
        let subject = if self.period.is_some() { "tick" } else { "job" };
        let slow = "These times vary a lot, because takeovers depend on chance or on a number of polls. Skipped time \
                    stretches those above 200 s.";
        let sentences = [
            self.takeover
                .map(|time| format!("A pause of {} makes another copy take the job over.", long_time(time))),
            self.recovery
                .map(|time| format!("After a kill, the {subject} runs again in {}.", long_time(time))),
            self.survives.then(|| {
                "At least once is the queue's contract, and this job survives a second run.".to_owned()
            }),
            self.is_slow.then(|| slow.to_owned()),
            floor.map(|floor| format!("The floor is {}.", long_time(floor))),
        ];
        Some(sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")).filter(|text| !text.is_empty())
    }
}

impl Cause {
    /// The explanation and the cure for a worker; `None` if workers do not have this cause.
    pub const fn in_workers(self) -> Option<[&'static str; 2]> {
        const IDEMPOTENT: &str = "Make the job idempotent: send an idempotency key with each call, and write with a \
            unique key or a condition. If the queue is in your database, mark the job as done in the transaction that \
            does its work.";
        Some(match self {
            Cause::NoLock => [
                "Nothing keeps two copies from taking the same work.",
                "Claim the work in one atomic step, such as SET … NX, LMOVE or SELECT … FOR UPDATE SKIP LOCKED.",
            ],
            Cause::LateCopy => [
                "The lock is given back as soon as the tick is done, so a late copy takes it and fires again.",
                "Put the tick's time into the lock's name and let it expire, or hold the lock for most of the period.",
            ],
            Cause::LeaseRanOut => [
                "The others cannot tell a slow copy from a dead one, so they take over. At least once is the usual \
                 contract, and no defect. The bug is that the job does not survive a second run.",
                IDEMPOTENT,
            ],
            Cause::NotIdempotent => [
                "A job that was not acknowledged runs again. At least once is the queue's contract, and no defect. \
                 The bug is that the job does not survive a second run.",
                IDEMPOTENT,
            ],
            Cause::RenewalStopped => [
                "A copy that shuts down finishes its job, but no longer renews its claim. So another copy takes \
                 the job although nobody is paused.",
                "Go on renewing until the job is finished. If a library does the renewing, this is its defect.",
            ],
            Cause::ForeignRelease => [
                "A copy removes a lock that another one holds, and then two copies hold it.",
                "Release a lock only if it still has the holder's own token. If a library does that, this is its defect.",
            ],
            Cause::TwoLeaders => [
                "The old leader never notices that another copy has taken over.",
                "Renew only if the lock still has the leader's own token, and step down if it has not.",
            ],
            Cause::JobAborted => [
                "The job is done, and its client is told otherwise. Either the queue gives up a copy that is only slow, or \
                 the job ends while the client reads its status in several steps.",
                "Do not take this failure as proof that nothing happened: look at the data, or retry with the same key.",
            ],
            Cause::JobLost => [
                "At this place the job has been taken, and nothing brings it back. The queue delivers at \
                 most once here, and no code in the job can change that.",
                "Let the queue acknowledge only after the work and take jobs in one atomic step, or record the job \
                 yourself and add it again. Then make it idempotent.",
            ],
            Cause::HalfDone => [
                "The queue ran the job again, as its contract says. But the job had marked its work as done too \
                 early, and skipped the rest.",
                "Mark the work as done after it, or in the same transaction, and send an idempotency key with each call.",
            ],
            Cause::StuckLock => [
                "The lock of a copy that has ended never expires: it has no expiry, or another copy renews it. So nobody \
                 does its work.",
                "Take each lock with an expiry, and renew it only if it still has the holder's own token. If a library \
                 does that, this is its defect.",
            ],
            Cause::NoLeader => [
                "No copy takes over, and none goes on firing.",
                "Give the leader's lock an expiry, and let the other copies keep trying to take it.",
            ],
            _ => return None,
        })
    }
}
