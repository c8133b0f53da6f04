//! Seals a test off, and asks the user before anything that this machine cannot guard.

use super::TestSetup;
use super::options::Exposure;
use crate::output::print_stderr;
use fencepost_explore::Refused;
use fencepost_machine::files::FileSource;
use fencepost_report::program::hint;
use fencepost_try::seal::Seal;
use std::io::IsTerminal;

/// The end of the message about files that a program was not allowed to change.
const NO_PRIVATE_FILES: &str = "and this machine cannot keep files private to a run";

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

/// Explains that a program was not allowed to change these files.
pub(super) fn refused_files(names: &str) -> Refused {
    Refused::bad(
        format!("the program wants to change {names}, {NO_PRIVATE_FILES}"),
        "they are unchanged; if every run may change them, add `--allow files`",
    )
}

/// Whether the test was refused for the files that it changes, and the user now allows that.
pub(super) fn allows_files(refused: &Refused) -> bool {
    matches!(refused, Refused::Bad { message, .. } if message.ends_with(NO_PRIVATE_FILES) && is_agreed(message))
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
