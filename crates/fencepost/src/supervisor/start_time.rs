//! The time at which the user started the command. It stays the same when the supervisor restarts its child
//! process.

#[expect(clippy::disallowed_types, reason = "wall time for the user; simulated runs never see it")]
use std::time::SystemTime;
use std::time::{Duration, UNIX_EPOCH};

/// The process id and start time of the user's command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct CommandStart {
    process: u32,
    since_epoch: Duration,
}

impl CommandStart {
    /// The current process and time.
    #[expect(clippy::disallowed_types, reason = "wall time for the user; simulated runs never see it")]
    pub fn now() -> CommandStart {
        // Times before 1970 count as 1970.
        let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        CommandStart { process: std::process::id(), since_epoch }
    }

    /// A unique id for this invocation of fencepost. It begins with the process id.
    pub fn token(&self) -> String {
        format!("{}-{}", self.process, self.since_epoch.as_nanos())
    }

    /// The time in RFC 3339 format, in whole seconds.
    pub fn at(&self) -> String {
        humantime::format_rfc3339_seconds(UNIX_EPOCH + self.since_epoch).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_start_time_is_formatted_as_rfc_3339() {
        let began = CommandStart { process: 7, since_epoch: Duration::from_secs(86_400) };
        assert_eq!(began.at(), "1970-01-02T00:00:00Z");
    }
}
