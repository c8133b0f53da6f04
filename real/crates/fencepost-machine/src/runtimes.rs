//! Environment variables for the runtimes of programs. They do not change what a program does.

use crate::files::{Files, MOUNT_POINT};
use std::collections::BTreeMap;
use std::ffi::OsString;

/// Java prints a line that begins like this if it finds options in the environment.
pub const JAVA_NOTE: &str = "Picked up JAVA_TOOL_OPTIONS";

/// Turns off the JVM's optimising compiler, which takes half the CPU time of a one-second run. Also turns off
/// the performance data file, which a killed program would leave behind.
const JAVA_OPTIONS: &str = "-XX:TieredStopAtLevel=1 -XX:-UsePerfData";

/// The environment of a program: that of fencepost, the settings for runtimes, and `own`.
pub fn environment(own: &[(OsString, OsString)], files: &Files) -> BTreeMap<OsString, OsString> {
    let mut all: BTreeMap<OsString, OsString> = std::env::vars_os().collect();
    if matches!(files, Files::Mounted(_)) {
        all.retain(|name, _| name.to_str().is_some_and(reaches_machines));
    }
    let java = all.entry("JAVA_TOOL_OPTIONS".into()).or_default();
    if !java.is_empty() {
        java.push(" ");
    }
    java.push(JAVA_OPTIONS);
    // Turn off Python's output buffering, so that lines are seen as soon as they are printed.
    all.insert("PYTHONUNBUFFERED".into(), "1".into());
    all.extend(own.iter().cloned());
    let temporary = match files {
        Files::Guarded(folder) => Some(folder.as_path()),
        Files::Mounted(_) => Some(MOUNT_POINT.as_ref()),
        Files::Real | Files::Private(_) | Files::Split(_) => None,
    };
    if let Some(folder) = temporary {
        all.insert("TMPDIR".into(), folder.into());
        let java = all.entry("JAVA_TOOL_OPTIONS".into()).or_default();
        java.push(format!(" \"-Djava.io.tmpdir={}\"", folder.display()));
    }
    all
}

/// Whether a machine of a cluster inherits this variable. It gets only those that say where software is, because
/// any change of the environment moves a program's data, and with it the order of its hash tables.
pub(crate) fn reaches_machines(name: &str) -> bool {
    ["PATH", "HOME", "ROOT"].iter().any(|end| name.ends_with(end)) || matches!(name, "LANG" | "USER")
}
