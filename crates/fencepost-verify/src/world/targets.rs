//! The targets among the servers that worlds use.

use fencepost_scenario::drawn::TargetSpec;

/// One server of this role, such as `leader`.
pub(super) fn role(word: &str) -> TargetSpec {
    TargetSpec::Part(word.to_owned())
}

pub(super) fn all_servers() -> TargetSpec {
    TargetSpec::All("server".to_owned())
}

pub(super) fn any_server() -> TargetSpec {
    TargetSpec::Any(Box::new(role("server")))
}
