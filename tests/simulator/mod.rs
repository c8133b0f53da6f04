//! Tests the simulator: clocks, networks, processes, faults and determinism.

mod beliefs;
mod bench_baseline;
mod causality;
mod clocks;
mod connections;
mod contact;
pub mod determinism;
mod faults;
mod idle;
mod latencies;
mod links;
mod provider;
mod restarts;
mod retransmission;
mod targets;
mod transactions;
