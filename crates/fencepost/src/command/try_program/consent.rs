//! Seals a test off, and asks the user before anything that this machine cannot guard.

use super::TestSetup;
use super::options::Exposure;
use crate::output::print_stderr;
use fencepost_machine::files::FileSource;
use fencepost_report::program::hint;
use fencepost_sweep::Refused;
use fencepost_try::seal::Seal;
use std::io::IsTerminal;

/// Enters the namespaces of the test. In real time nothing else guards it, so the user has to allow what is
/// missing.
pub(super) fn seal(test: &mut TestSetup) -> Result<(), Refused> {
    let options = &test.args.options;
    let [wants_network, wants_files] =
        [Exposure::Network, Exposure::Files].map(|it| !options.allow.contains(&it));
    if !wants_network && !options.real_time {
        let help = "name a server instead: `--postgres PORT=URL`, `--mock COMMAND` or `--stub`";
        return Err(Refused::bad("`--allow network` works only with `--real-time`", help));
    }
    if !options.real_time {
        // A machine without namespaces still gets its test. The manual says that runs of Node may differ there.
        let _ = fencepost_machine::seal::show_counter_frequency();
    }
    let mut seal = Seal::enter(wants_network, wants_files).map_err(|error| test.explain_io_error(&error))?;
    let exposed = [
        (wants_network && !seal.has_private_network, "network", "reach every server in its configuration"),
        (wants_files && !seal.has_private_files(), "files", "change your files"),
    ];
    let (names, risks): (Vec<_>, Vec<_>) =
        exposed.into_iter().filter(|it| it.0).map(|it| (it.1, it.2)).unzip();
    if options.real_time && !names.is_empty() {
        let message = format!(
            "in real time on this machine, the program can {}, in every run and with kills and repeated calls",
            risks.join(" and ")
        );
        // The built-in example uses neither.
        if !test.args.program.is_empty() && !is_agreed(&message) {
            return Err(Refused::bad(
                message,
                format!("if that does no harm, add `--allow {}`", names.join(",")),
            ));
        }
        if !seal.has_private_files() {
            seal.files = FileSource::default();
        }
    }
    test.setup.seal = seal;
    Ok(())
}

/// The reason why a test has ended without a result.
pub(super) enum Halt {
    Refused(Refused),
    /// The program was not allowed to change the files with these names.
    Files(String),
}

impl From<Refused> for Halt {
    fn from(refused: Refused) -> Halt {
        Halt::Refused(refused)
    }
}

impl From<Halt> for Refused {
    fn from(halt: Halt) -> Refused {
        match halt {
            Halt::Refused(refused) => refused,
            Halt::Files(names) => Refused::bad(
                wants_files(&names),
                "they are unchanged; if every run may change them, add `--allow files`",
            ),
        }
    }
}

fn wants_files(names: &str) -> String {
    format!("the program wants to change {names}, and this machine cannot keep files private to a run")
}

/// Asks whether every run may change these files.
pub(super) fn allows_files(names: &str) -> bool {
    is_agreed(&wants_files(names))
}

/// Asks whether to go on despite this. False if nobody is at a terminal.
fn is_agreed(risk: &str) -> bool {
    if !std::io::stdin().is_terminal() || !std::io::stderr().is_terminal() {
        return false;
    }
    print_stderr(&format!("warning: {}\nGo on? [y/N] ", hint(risk, "warning: ".len())));
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer).is_ok()
        && ["y", "yes"].contains(&answer.trim().to_lowercase().as_str())
}
