//! Tests searches, the grid, margins and shrinking.

mod compare;
mod detection_cost;
mod grid;
mod lock_names;
mod margins;
mod own_numbers;
mod pairs;
mod refutation;
mod regressions;
mod shrink;
mod stories;
mod strategies;
mod toy_locks;
mod verify;
mod verify_answers;
