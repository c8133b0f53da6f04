//! `fencepost completions`: prints completion scripts for shells.

use crate::cli::Cli;
use clap::{Args, CommandFactory};
use clap_complete::{Shell, generate};

#[derive(Debug, Args)]
pub(crate) struct CompletionsArgs {
    /// Shell to complete commands in
    #[arg(value_enum)]
    pub shell: Shell,
}

pub(crate) fn script(shell: Shell) -> String {
    let mut script = Vec::new();
    generate(shell, &mut Cli::command(), "fencepost", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::ValueEnum;

    /// The script of every shell contains all visible commands and flags.
    #[test]
    fn every_shell_completes_every_command() {
        let command = Cli::command();
        for shell in Shell::value_variants() {
            let script = script(*shell);
            for visible in command.get_subcommands().filter(|one| !one.is_hide_set()) {
                assert!(script.contains(visible.get_name()), "{shell}: {}", visible.get_name());
                for long in visible.get_arguments().filter_map(clap::Arg::get_long) {
                    assert!(script.contains(long), "{shell}: {} --{long}", visible.get_name());
                }
            }
        }
    }
}
