//! The names of findings, with their meanings for `fencepost explain`.

use crate::outcome::cause::Cause;
use crate::outcome::wording::why_and_cure;
use crate::workers::cause::WorkerCause;
use serde::de::DeserializeOwned;
use serde::de::value::{Error, U32Deserializer};

fencepost_model::named! {
    /// A finding that fails a test only if the user forbids it.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Note {
        /// the data are right, but the answers differ from those without overlap, such as two 200s for a
        /// single-use token
        OtherAnswers = "other-answers",
        /// a copy removed another's lock, and the data stayed right
        RemovedLock = "removed-lock",
        /// a copy reported success, although a write that it always makes was left out or changed no row
        DroppedWrite = "dropped-write",
        /// a client sent a write again after its reply was lost
        RepeatedWrite = "repeated-write",
        /// each table is as some order leaves it, but no single order explains all of them
        MixedOrders = "mixed-orders",
        /// a copy wrote something that it writes only when it meets another, such as a log of refusals
        SideWrite = "side-write",
        /// a key with an expiry has a value that no order gives
        StaleKey = "stale-key",
        /// the copy that met a fault never answered
        NoAnswer = "no-answer",
        /// after a fault, a scheduler fires nothing for one tick or more
        SkippedTick = "skipped-tick",
    }
}

/// The name, the explanation and the cure of each cause of damage in a service or a job.
pub fn causes() -> impl Iterator<Item = [&'static str; 3]> {
    variants().map(|cause: Cause| {
        let (why, cure) = why_and_cure(cause);
        [cause.name(), why, cure]
    })
}

/// The name, the explanation and the cure of each cause of damage in a worker.
pub fn worker_causes() -> impl Iterator<Item = [&'static str; 3]> {
    variants().map(WorkerCause::texts)
}

/// All variants of an enum without fields. Serde numbers them, so a new one cannot be forgotten.
fn variants<T: DeserializeOwned>() -> impl Iterator<Item = T> {
    (0..u32::MAX).map_while(|index| T::deserialize(U32Deserializer::<Error>::new(index)).ok())
}
