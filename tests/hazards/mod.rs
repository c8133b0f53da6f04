//! Tests the headroom over a job file's measurements, and its floors directly under `[floor]`.

mod floors;
mod headroom;
mod libraries;
mod printed_cells;
