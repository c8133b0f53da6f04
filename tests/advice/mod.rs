//! Tests `fencepost advise` and `fencepost remedies`.

mod advise;
mod agreement;
mod gate;
mod proposals;
mod remedies;
mod sql;
