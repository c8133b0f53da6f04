//! The sentences for what went wrong in a run, and for the bad luck that it needs.

use super::causes::Note;
use super::facts::{
    Cells, Circumstance, Difference, Ending, HOME_COLUMN, ItemKind, KEY_COLUMN, MASKED, NULL, Symptom,
    TARGET_COLUMN, Trigger, Wrong,
};
use super::faults::InjectedFault;
use super::words::{copy_name, list, long_time, shorten, time};

/// The column that holds the whole value of a Redis string.
const VALUE_COLUMN: &str = "value";

/// The answers of all attempts, such as `200 and 409`.
pub(super) fn answers(endings: &[Ending]) -> String {
    list(endings.iter().map(|ending| ending.label()))
}

impl Symptom {
    /// Describes the symptom in a sentence without a full stop.
    pub fn sentence(&self) -> String {
        let because = |reason: &Option<String>| {
            reason.as_ref().map(|it| format!(": {}", shorten(it, 120))).unwrap_or_default()
        };
        match self {
            Symptom::CheckFailed(line) => format!("your check failed: {line}"),
            Symptom::WrongData(difference) | Symptom::Doubled(difference) | Symptom::ErrorIgnored(difference) => difference.sentence(),
            Symptom::RepeatedJob(job) => format!("`{job}` was done twice"),
            Symptom::MoreSuccesses { found, usual } => format!(
                "more copies succeed than ever do without overlap: the answers are {} instead of {}",
                answers(found),
                answers(usual)
            ),
            Symptom::Failed { copy, ending, reason, .. } => {
                let (who, how) = (copy_name(*copy), ending.words(true));
                format!("{who} {how}, which it never does without overlap{}", because(reason))
            }
            Symptom::Crowded { holders, permits: Some(permits) } => format!("{holders} copies worked at once, but the semaphore allows {permits}"),
            Symptom::Crowded { holders, .. } => format!("{holders} copies held the lock at once, although no fault had hit them"),
            Symptom::Hung { copy, .. } => format!("{} never finished its work", copy_name(*copy)),
            Symptom::Stuck(lock) => {
                format!("nobody can get {} any more", lock.as_deref().unwrap_or("the lock in the store"))
            }
            Symptom::NoExpiry(key) => format!("{key} always gets an expiry, and now stays for ever"),
            Symptom::Undone(name) => format!("the write to {name} is lost, and the client is answered as if it had been made"),
            Symptom::Unsent(name) => format!("{name} is never sent, and the client is answered as if it had been"),
            Symptom::Claimed(name, ending) => {
                format!("the work stays claimed in {name} and unfinished: after every lease, a retry still {}", ending.words(true))
            }
            Symptom::RefusedWork(difference, ending) => {
                format!("a request {}, but has left part of its work: {}", ending.words(true), difference.observation())
            }
            Symptom::DroppedLock { copy, lock, line } => {
                format!("{} loses {lock} by renewing it, and fails{}", copy_name(*copy), because(line))
            }
            Symptom::OtherAnswers { found, usual } if found == usual => {
                "the data are right, but the bodies of the answers are none that the copies give without overlap"
                    .to_owned()
            }
            Symptom::OtherAnswers { found, usual } => format!(
                "the data are right, but the answers are {}; without overlap they are {}",
                answers(found),
                answers(usual)
            ),
            Symptom::Job { damage, watched, culprit } => damage.sentence(*watched, culprit.as_ref()),
            Symptom::SkippedTicks(gap, 1) => format!("a tick is skipped: nothing fires for {}", long_time(*gap)),
            Symptom::SkippedTicks(gap, count) => format!("{count} ticks are skipped: nothing fires for {}", long_time(*gap)),
            Symptom::Noted(note, names) => noted(*note, &list(names.clone())),
        }
    }
}

fn noted(note: Note, names: &str) -> String {
    match note {
        Note::MixedOrders => format!(
            "steps have passed each other: each value in {names} is that of some order, but no single order gives all"
        ),
        Note::SideWrite => {
            format!(
                "a copy wrote to {names} in a way that it never does without overlap, so that was not judged"
            )
        }
        Note::DroppedWrite => {
            format!("a copy reported success, although its write to {names} was left out or changed nothing")
        }
        Note::RemovedLock => format!("a copy removed {names} while another copy held it"),
        Note::RepeatedWrite => {
            "a copy lost the reply to a write and sent it again, so the write was done twice".to_owned()
        }
        Note::NoAnswer => "a copy never answered after a fault".to_owned(),
        Note::LeftHalfDone => format!("a fault left the work half done, without its step for {names}"),
        Note::AtMostOnce => format!(
            "{names} is sent at most once: after a fault it may be missing, and a retry does not send it"
        ),
        Note::ExtraSuccess => format!(
            "the answers are {names}, with more successes than without overlap; the further one changed nothing and was given no value"
        ),
        Note::OtherAnswers | Note::SkippedTick => note.meaning().to_owned(),
    }
}

impl Difference {
    pub fn sentence(&self) -> String {
        let is_lost = matches!(self.wrong, Wrong::Value { is_lost: true, .. });
        self.observation() + if is_lost { ": an update was lost" } else { "" }
    }

    /// Describes the difference without interpreting it.
    pub(super) fn observation(&self) -> String {
        let name = self.exact_name();
        let column_of = |column: &str| match self.item.kind {
            ItemKind::Keys if column == VALUE_COLUMN => name.clone(),
            _ => format!("{name}.{column}"),
        };
        match &self.wrong {
            Wrong::Count { found, expected } => self.wrong_count(&name, *found, *expected),
            Wrong::Value { column, found, expected, .. } => {
                format!(
                    "{} is {} instead of {}",
                    column_of(column),
                    shorten(found, 40),
                    shorten(expected, 40)
                )
            }
            Wrong::Distance { column } => {
                format!(
                    "{} is further from its value without overlap than the delay explains",
                    column_of(column)
                )
            }
            Wrong::Link { column } => {
                format!("{} names other rows than it does without overlap", column_of(column))
            }
            Wrong::SentWith(other) => {
                format!("{name} and {other} were both sent, and never are without overlap")
            }
            Wrong::Rows => format!("{name} has other values than without overlap: {}", row_text(&self.row)),
        }
    }

    /// The name of the key or the call in the row, rather than its shape.
    fn exact_name(&self) -> String {
        let exact = |column: &str| {
            self.row.iter().find(|(name, value)| name == column && value != MASKED).map(|it| it.1.as_str())
        };
        let name = self.item.name.as_str();
        match (self.item.kind, exact(TARGET_COLUMN)) {
            (ItemKind::Calls, Some(target)) if name == "mail" => format!("mail to {target}"),
            (ItemKind::Calls, Some(target)) => format!("{}{target}", name.split('/').next().unwrap_or(name)),
            (ItemKind::Messages, target) => format!("a message on {}", target.unwrap_or(name)),
            _ => exact(KEY_COLUMN).unwrap_or(name).to_owned(),
        }
    }

    fn wrong_count(&self, name: &str, found: i64, expected: i64) -> String {
        let times = |count: i64| match count {
            1 => "once".to_owned(),
            2 => "twice".to_owned(),
            count => format!("{count} times"),
        };
        let (kind, row) = (self.item.kind, row_text(&self.row));
        let noun = if kind == ItemKind::Table { "row" } else { "value" };
        let how = if found > expected { "too many" } else { "too few" };
        match found.abs_diff(expected) {
            _ if found == 0 && (kind.is_sent() || kind == ItemKind::Lines) => format!("{name} is missing"),
            _ if kind.is_sent() && expected == 0 => {
                format!("{name} was sent, which it is not without overlap")
            }
            _ if kind.is_sent() => format!("{name} was sent {} instead of {}", times(found), times(expected)),
            _ if kind == ItemKind::Lines => {
                format!("the work was done {} instead of {}", times(found), times(expected))
            }
            1 => format!("{name} has one {noun} {how}: {row}"),
            count => format!("{name} has {count} {noun}s {how}, such as: {row}"),
        }
    }
}

fn row_text(row: &Cells) -> String {
    let is_shown = |(column, value): &&(String, String)| {
        ![MASKED, NULL].contains(&value.as_str()) && ![KEY_COLUMN, HOME_COLUMN].contains(&column.as_str())
    };
    let cells =
        row.iter().filter(is_shown).map(|(column, value)| format!("{column} = {}", shorten(value, 24)));
    let text = cells.collect::<Vec<_>>().join(", ");
    if text.is_empty() { "all its values vary".to_owned() } else { shorten(&text, 70) }
}

impl Trigger {
    pub fn sentence(&self) -> String {
        let text = match *self {
            Trigger::Job(Some(ref trigger)) => return trigger.sentence(),
            Trigger::Job(None) => "no fault",
            Trigger::Nothing => "nothing: it happens even if the copies work one after the other",
            Trigger::SameTime => "no fault: it happens if the copies just start at the same time",
            Trigger::Order(delay) => {
                return format!("no fault, only an unlucky order: a delay of {} is enough", time(delay));
            }
            Trigger::LongDelay(delay) => {
                return format!("a delay of {}, which outlasts the lease", time(delay));
            }
            Trigger::TwoHolds => "no fault, only an unlucky order in which each copy is late once",
            Trigger::Lockstep => "no fault, only two statements that run at the same time",
            Trigger::OneProcess => "no fault, only two requests that one process serves at the same time",
            Trigger::ThreeAttempts => "no fault, only an unlucky order of three attempts",
            Trigger::Faults(first, second, count) => {
                let more = (count > 2).then(|| format!("{} more", count - 2));
                return list([first.noun(), second.noun()].into_iter().chain(more));
            }
            Trigger::Fault(fault, Circumstance::Plain) => return fault.noun(),
            Trigger::Fault(fault, Circumstance::BeforeRelease) => {
                return format!("{} before the release, and a third attempt", fault.noun());
            }
            Trigger::Fault(fault, Circumstance::WhileOtherWaits) => {
                return format!("{} while another copy waits", fault.noun());
            }
            Trigger::Fault(_, Circumstance::AtReply) => "a lost reply",
            Trigger::Fault(InjectedFault::Cut, Circumstance::AtRenewal) => "a broken connection at a renewal",
            Trigger::Fault(_, Circumstance::AtRenewal) => "one renewal that fails",
            Trigger::Fault(_, Circumstance::OnWaiter) => "a copy that is killed while it waits for the lock",
            Trigger::Fault(_, Circumstance::OnIdleConnection) => {
                "a lock's connection that breaks while a write on another one is late"
            }
        };
        text.to_owned()
    }
}
