//! The options of `run` and `try` that write files for monitoring systems.

use crate::output_file::{check_writable, save_and_say};
use crate::output_kind::OutputKind;
use clap::Args;
use fencepost_report::monitoring::{MonitoredLock, alert_rules, open_metrics};
use fencepost_sweep::Refused;
use std::path::PathBuf;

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
        check_writable(OutputKind::Metrics, self.metrics.as_deref())?;
        check_writable(OutputKind::AlertRules, self.alerts.as_deref())
    }

    pub fn write(&self, locks: &[MonitoredLock]) -> Result<(), Refused> {
        if let Some(path) = &self.metrics {
            save_and_say("Wrote    ", OutputKind::Metrics, path, &open_metrics(locks))?;
        }
        if let Some(path) = &self.alerts {
            save_and_say("Wrote    ", OutputKind::AlertRules, path, &alert_rules(locks))?;
        }
        Ok(())
    }
}
