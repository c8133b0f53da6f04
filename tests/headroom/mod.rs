//! Tests the search for headroom, and the floors directly under `[floor]`.

mod agreement;
mod cures;
mod floors;
mod proposals;
mod sql;
mod tolerances;
