//! Tests `fencepost try`.

mod aborted;
mod applications;
mod clients;
mod cures;
mod disguises;
mod errors;
mod jobs;
mod libraries;
mod limits;
mod locks;
mod new_try;
mod parallel;
mod parts;
mod promises;
mod recordings;
mod saved_tests;
mod seal;
mod secrets;
mod servers;
mod services;
mod stores;
mod tables;
mod workers;
