//! Says which second fault does harm beside a partition, and which setting helps.

use super::limits::result;
use crate::formatting::{distinct, either, list};
use crate::grid::margin::tolerated;
use crate::setting_changes::changes_in_words;
use fencepost_job::{GuardedHarm, JobAnswer, RowAnswer, Widening};

const CAUSE: &str = "Faults add up: a holder that is cut off from the servers cannot renew its lock.";

/// Empty if no pair is weak. The table about the locks has their margins itself.
pub(super) fn sentences(job: &JobAnswer) -> Vec<String> {
    let weak = Vec::from_iter(job.rows.iter().filter(|row| !row.weak_pairs().is_empty()));
    let untold = weak.iter().filter(|row| !job.compares_locks || row.cure_of.is_some());
    let mut all = Vec::from_iter(weak.first().map(|_| CAUSE.to_owned()));
    all.extend(untold.map(|row| harm(job, row)));

    let sound = weak.iter().filter(|row| !row.is_suspect());
    let cures = Vec::from_iter(sound.filter_map(|row| Some((&row.name, cure(row.pair_cure.as_ref()?)))));
    for text in distinct(cures.iter().map(|(_, text)| text)) {
        let names = cures.iter().filter(|(_, own)| own == text).map(|(name, _)| name);
        all.push(format!("For {}, {text}.", list(names)));
    }
    all
}

fn harm(job: &JobAnswer, row: &RowAnswer) -> String {
    let faults = either(row.weak_pairs().iter().map(|it| tolerated(&it.tolerated)));
    let harm = match row.harm_of_pairs() {
        GuardedHarm::Data => job.kind.facts().harm,
        GuardedHarm::TwoHolders => "let two clients hold the lock",
    };
    format!("With {} in such a partition, {faults} can {harm}.", row.name)
}

fn cure(Widening { faults, changes, tolerated }: &Widening) -> String {
    match changes.is_empty() {
        true => "no setting was found that helps against that".to_owned(),
        false => format!("{} gives {}", changes_in_words(changes), result(*faults, tolerated)),
    }
}
