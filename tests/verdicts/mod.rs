//! Tests that whole runs get the right verdict and the right blame.

mod bearing_faults;
mod blame;
mod careless_clients;
mod detection;
mod every_key;
mod excuses;
mod like_libraries;
mod outages;
mod unused_values;
mod wrong_answers;
