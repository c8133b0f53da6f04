//! The options of `run` and `try` that write files for monitoring systems.

use crate::output::{Output, print_stderr};
use crate::output_file::OutputFile;
use clap::Args;
use fencepost_explore::Refused;
use fencepost_report::monitoring::{MonitoredLock, alert_rules, open_metrics};
use std::path::{Path, PathBuf};

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct MonitoringArgs {
    /// Also write waits, queue lengths, holds, time-outs and renewals as OpenMetrics text
    #[arg(long, value_name = "FILE")]
    metrics: Option<PathBuf>,
    /// Also write Prometheus alert rules for these metrics
    #[arg(long, value_name = "FILE")]
    alerts: Option<PathBuf>,
}

impl MonitoringArgs {
    pub fn is_wanted(&self) -> bool {
        self.metrics.is_some() || self.alerts.is_some()
    }

    /// Reports an unwritable file before anything is run.
    pub fn check(&self) -> Result<(), Refused> {
        self.metrics.iter().chain(&self.alerts).try_for_each(|path| OutputFile::create(path).map(drop))
    }

    pub fn write(&self, locks: &[MonitoredLock]) -> Result<(), Refused> {
        self.metrics.iter().try_for_each(|path| save(path, &open_metrics(locks)))?;
        self.alerts.iter().try_for_each(|path| save(path, &alert_rules(locks)))
    }
}

/// Writes a file, or to standard output for `-`.
pub(super) fn save(path: &Path, text: &str) -> Result<(), Refused> {
    if path == Path::new("-") {
        Output::stdout().print_data(text);
    } else {
        OutputFile::create(path)?.save(text)?;
        print_stderr(&format!("Wrote    {}\n", path.display()));
    }
    Ok(())
}
