//! Reads the keys `promises`, `tolerates` and `accept` of a system file.

use crate::file::{FileMistake, SystemFile, find_all, mistake};
use fencepost_model::FaultKind::{
    self, Corrupt, Delay, DiskError, Drift, Flap, Jump, Kill, Partition, Pause, PowerCut, Restart, Skew,
    Stall, Suspend, Wipe,
};
use fencepost_model::property_name::{
    AVAILABLE, EXCLUSIVE_BELIEF, FENCING, KEEPS_RENEWING, KEEPS_SERVING, LEASE_EXPIRES, PROGRESS, TRUTHFUL,
};
use fencepost_sim::StatedPromises;

/// The properties that depend on the lock alone. The others also depend on the gate or on the workload.
const PROPERTIES: [&str; 8] =
    [EXCLUSIVE_BELIEF, FENCING, PROGRESS, AVAILABLE, LEASE_EXPIRES, KEEPS_RENEWING, TRUTHFUL, KEEPS_SERVING];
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
    let (mut properties, faults) = (properties.transpose()?, faults.transpose()?);
    // For a model, `progress` limits the hand-over and the life of a dead holder's lock too.
    properties
        .iter_mut()
        .filter(|all| all.contains(&PROGRESS))
        .for_each(|all| all.extend([AVAILABLE, LEASE_EXPIRES]));
    let accepted = file
        .accept
        .iter()
        .map(|(name, why)| (name.get_ref().trim().to_owned(), why.get_ref().clone()))
        .collect();
    let client = crate::client_profile::read(file)?;
    let file_faults =
        faults.iter().flatten().copied().filter(|it| matches!(it, DiskError | Corrupt | Wipe)).collect();
    Ok(StatedPromises { properties, faults, file_faults, client, accepted, ..StatedPromises::default() })
}
