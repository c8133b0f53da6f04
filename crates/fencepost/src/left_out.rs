//! The commands that a build without the feature `full` lacks. Each says how to get it.

use clap::{Arg, ArgMatches, Command};
use fencepost_sweep::Refused;

const COMMANDS: &[&str] =
    if cfg!(feature = "full") { &[] } else { &["try", "check", "completions", "man", "survey", "worker"] };

/// Adds a hidden command that accepts any arguments for each command that this build lacks.
pub(crate) fn with_placeholders(command: Command) -> Command {
    command.subcommands(COMMANDS.iter().map(|name| {
        let anything = Arg::new("arguments").num_args(0..).allow_hyphen_values(true).hide(true);
        let about = "Not in this build: it needs `--features fencepost/full`";
        Command::new(name).about(about).hide(true).disable_help_flag(true).arg(anything)
    }))
}

/// The error for a command line that names a placeholder; `None` if this build has the command.
pub(crate) fn refuse_command(matches: &ArgMatches) -> Option<Refused> {
    matches.subcommand_name().filter(|name| COMMANDS.contains(name)).map(refusal)
}

pub(crate) fn refusal(command: &str) -> Refused {
    let help = "use the installed program, or add `--features fencepost/full` to `cargo run`";
    Refused::bad(format!("this build has only the simulator, and not `{command}`"), help)
}
