//! The parts of the gate, each of which can run alone.

use super::test_list::ListedTest;
use clap::ValueEnum;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Part {
    /// Format, project rules, linters and documentation
    Lints,
    /// `cargo test`, the audits, the files of earlier releases, and the documented commands
    Workbench,
    /// Real lock servers and libraries, and the models beside them
    Systems,
    /// `fencepost try`, its tracer, and the linters of all code that is not Rust or shell
    Try,
}

const CRATES_OF_SYSTEMS: [&str; 2] = ["fencepost-systems", "fencepost-tokio"];
const CRATES_OF_TRY: [&str; 5] =
    ["fencepost-findings", "fencepost-inputs", "fencepost-machine", "fencepost-try", "fencepost-wire"];

impl Part {
    pub const ALL: [Part; 4] = [Part::Lints, Part::Workbench, Part::Systems, Part::Try];

    pub fn word(self) -> &'static str {
        match self {
            Part::Lints => "lints",
            Part::Workbench => "workbench",
            Part::Systems => "systems",
            Part::Try => "try",
        }
    }

    /// The part that runs this test. The workbench takes all that no other part claims.
    pub fn of(test: &ListedTest) -> Part {
        let is_in = |crates: &[&str]| crates.iter().any(|name| test.folder.ends_with(name));
        if is_in(&CRATES_OF_SYSTEMS) || test.target == "servers" || test.name.starts_with("real_systems::") {
            Part::Systems
        } else if is_in(&CRATES_OF_TRY) || test.name.starts_with("try_program::") || test.needs("tracing") {
            Part::Try
        } else {
            Part::Workbench
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_belongs_to_the_part_of_its_subject() {
        for (folder, target, name, reason, part) in [
            ("tests", "main", "audit::drawn", Some("needs the gate"), Part::Workbench),
            ("crates/fencepost-new", "fencepost_new", "tests::any", None, Part::Workbench),
            ("tests", "main", "cli::workflow_of_try", Some("needs tracing, git"), Part::Try),
            ("real/crates/fencepost-wire", "sessions", "redis", None, Part::Try),
            ("real/tests/programs", "programs", "try_program::errors", None, Part::Try),
            ("real/tests/programs", "programs", "real_systems::disk", Some("needs tracing"), Part::Systems),
            ("real/tests/programs", "servers", "etcd::agrees", Some("needs tracing"), Part::Systems),
        ] {
            let test = ListedTest {
                folder: folder.into(),
                target: target.into(),
                name: name.into(),
                reason: reason.map(String::from),
                ..ListedTest::default()
            };
            assert_eq!(Part::of(&test), part, "{name}");
        }
    }
}
