//! Says how each lock works, and which setting changes that.

use super::lock_table::{margin_in, server_loss_in_words, weakest};
use crate::formatting::{distinct, either};
use fencepost_explore::grid::FaultFamily;
use fencepost_job::{JobAnswer, LockFacts, RowAnswer, SafeSetting};
use fencepost_model::{Assumption, LeaseClock};

/// The rows "Design" and "server loss" as sentences, for an answer that lacks that table.
pub(super) fn sentences(job: &JobAnswer) -> Vec<String> {
    let of_lock = |row: &RowAnswer| {
        let facts = row.facts.as_ref()?;
        let loss = facts.server_loss.as_ref().map(server_loss_in_words);
        let loss =
            loss.map(|time| format!("After the loss of a server, {} is unavailable {time}.", row.name));
        design(&row.name, facts).into_iter().chain(loss).reduce(|design, loss| format!("{design} {loss}"))
    };
    job.named().filter_map(of_lock).collect()
}

fn design(name: &str, facts: &LockFacts) -> Option<String> {
    let design = facts.design?;
    let kept = match facts.quorum {
        ..=1 => format!("{name} keeps the lock {}", design.kept.word()),
        _ => format!("The servers of {name} keep their votes {}", design.kept.word()),
    };
    Some(match design.lease {
        LeaseClock::Session => format!("{kept}, and the lock ends with its holder's session."),
        LeaseClock::None => format!("{kept}, and the lock never expires."),
        LeaseClock::Wall => format!("{kept}, and its lease follows the wall clock."),
        LeaseClock::Clients => format!("{kept}, and its lease follows the clients' clocks."),
        LeaseClock::Elapsed => format!("{kept}, and its lease follows a monotonic clock."),
    })
}

/// Explains why the restart of one of several servers is enough; `None` if it is not.
pub(super) fn bare_majority(row: &RowAnswer) -> Option<String> {
    let LockFacts { servers, quorum, .. } = row.facts.as_ref()?;
    let margin = margin_in(weakest(row, &[FaultFamily::Crash]))?;
    let is_enough = margin.times == 1 && margin.exceeded.first() == Some(&Assumption::DurableNodes);
    (is_enough && 1 < *quorum && quorum < servers).then(|| {
        format!(
            "A server that restarts quickly has forgotten a lock that is still in use. One such restart can break {}, whose holder may have only {quorum} of its {servers} servers.",
            row.name
        )
    })
}

/// One sentence for each setting that makes a red cell safe.
pub(super) fn safe_settings(job: &JobAnswer) -> Vec<String> {
    let sound = Vec::from_iter(job.named().filter(|row| !row.is_suspect()));
    let sentence = |setting: &SafeSetting| {
        let SafeSetting { faults, option, value, meaning } = setting;
        let locks =
            either(sound.iter().filter(|row| row.safe_settings.contains(setting)).map(|row| &row.name));
        let meaning = if meaning.is_empty() { String::new() } else { format!(" ({meaning})") };
        let fault = if *faults == FaultFamily::Other { "lagging replica" } else { faults.label() };
        format!("With `--set {option}={value}`{meaning}, no {fault} breaks the mutual exclusion of {locks}.")
    };
    distinct(sound.iter().flat_map(|row| &row.safe_settings)).into_iter().map(sentence).collect()
}
