//! Reads the keys `promises` and `tolerates` of a system file.

use crate::file::{FileMistake, SystemFile, Text, mistake};
use fencepost_model::FaultKind::{
    self, Corrupt, Delay, DiskError, Drift, Flap, Jump, Kill, Partition, Pause, PowerCut, Restart, Skew,
    Stall, Suspend, Wipe,
};
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, FENCING, PROGRESS};
use fencepost_sim::StatedPromises;

/// The properties that depend on the lock alone. The others also depend on the gate or on the workload.
const PROPERTIES: [&str; 3] = [EXCLUSIVE_BELIEF, FENCING, PROGRESS];
/// The faults that can strike a real server.
const FAULTS: [FaultKind; 15] = [
    Kill, Restart, PowerCut, Pause, Suspend, Partition, Flap, Delay, Stall, Skew, Jump, Drift, DiskError,
    Corrupt, Wipe,
];

pub(crate) fn read(file: &SystemFile) -> Result<StatedPromises, FileMistake> {
    if let Some(promises) = &file.promises {
        if promises.get_ref().is_empty() {
            return Err(mistake(
                promises,
                "this promises nothing",
                "leave the key out for the usual promises",
            ));
        }
        if let Some(fencing) = promises.get_ref().iter().find(|it| it.get_ref() == FENCING && !file.tokens) {
            return Err(mistake(fencing, "`fencing` needs tokens", "add `tokens = true`"));
        }
    }
    let properties = file.promises.as_ref().map(|it| find_all(it.get_ref(), &PROPERTIES, |it| it, "promise"));
    let faults = file.tolerates.as_ref().map(|it| find_all(it, &FAULTS, FaultKind::word, "tolerate"));
    let (properties, faults) = (properties.transpose()?, faults.transpose()?);
    let file_faults =
        faults.iter().flatten().copied().filter(|it| matches!(it, DiskError | Corrupt | Wipe)).collect();
    Ok(StatedPromises { properties, faults, file_faults, ..StatedPromises::default() })
}

fn find_all<T: Copy>(
    words: &[Text],
    known: &[T],
    word_of: fn(T) -> &'static str,
    verb: &str,
) -> Result<Vec<T>, FileMistake> {
    let find = |word: &Text| {
        known.iter().copied().find(|it| word_of(*it) == word.get_ref()).ok_or_else(|| {
            let all = Vec::from_iter(known.iter().map(|it| word_of(*it))).join("`, `");
            mistake(word, format!("a real system cannot {verb} this"), format!("choose from `{all}`"))
        })
    };
    words.iter().map(find).collect()
}
