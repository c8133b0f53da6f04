//! Tests `fencepost check`.

mod exported;
mod histories;
mod plain_logs;
