//! Tests searches, the grid, margins and shrinking.

mod detection_cost;
mod grid;
mod margins;
mod own_numbers;
mod regressions;
mod shrink;
mod strategies;
mod verify;
