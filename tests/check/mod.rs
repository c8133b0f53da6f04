//! Tests `fencepost check`.

mod exported;
mod histories;
mod jepsen;
mod plain_logs;
