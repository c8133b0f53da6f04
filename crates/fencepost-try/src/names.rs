//! The names of findings, with their meanings for `fencepost explain`.

use crate::workers::cause::WorkerCause;
use fencepost_report::program::causes::Cause;
pub use fencepost_report::program::causes::Note;
use fencepost_report::program::facts::{Situation, Store};
use serde::de::DeserializeOwned;
use serde::de::value::{Error, U32Deserializer};

/// The name, the explanation and the cure of each cause of damage in a service or a job.
pub fn causes() -> impl Iterator<Item = [String; 3]> {
    let usual = Situation { store: Store::Postgres, has_stale_read: true, ..Situation::default() };
    Cause::ALL
        .iter()
        .map(move |(cause, name, why)| [(*name).to_owned(), (*why).to_owned(), cause.cure(&usual)])
}

/// The name, the explanation and the cure of each cause of damage in a worker.
pub fn worker_causes() -> impl Iterator<Item = [String; 3]> {
    variants().map(|cause: WorkerCause| cause.texts().map(str::to_owned))
}

/// All variants of an enum without fields. Serde numbers them, so a new one cannot be forgotten.
fn variants<T: DeserializeOwned>() -> impl Iterator<Item = T> {
    (0..u32::MAX).map_while(|index| T::deserialize(U32Deserializer::<Error>::new(index)).ok())
}
