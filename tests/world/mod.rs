//! Tests the simulated clocks, networks and processes with scripted clients and exact times.

mod beliefs;
mod clocks;
mod connections;
mod contact;
mod faults;
mod links;
mod provider;
mod restarts;
mod transactions;
