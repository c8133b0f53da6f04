//! The top of the command line, and the output of `fencepost --help`, which lists the most common commands first.

use clap::{Command, CommandFactory, Parser};
use fencepost_report::width::{TEXT, wrapped};

/// Is your distributed lock safe, under which faults, and by what margin?
#[derive(Debug, Parser)]
#[command(name = "fencepost", bin_name = "fencepost", version, max_term_width = 80, arg_required_else_help = true, after_help = AFTER)]
pub(crate) struct Cli {
    #[command(subcommand)]
    pub command: crate::command::Command,
}

const AFTER: &str = "\
Examples:
  fencepost try                      how a pause loses an update
  fencepost try -- python worker.py  your own program, in any language
  fencepost run classics             how locks fail, and what prevents it

Exit codes: 0 as expected, 1 unexpected, 2 unclear, 3 a run did not repeat,
4 nothing selected, 130 stopped, 254 wrong input, 255 a bug in fencepost.";

/// The headings in `fencepost --help`, each with its commands. A test checks that every command is listed.
const GROUPS: &[(&str, &[&str])] = &[
    ("Start here", &["try", "run", "advise", "check"]),
    ("Understand a result", &["replay", "explain", "list", "remedies"]),
    ("Search further", &["compare", "explore", "margin", "shrink", "necessary", "detection"]),
    ("Projects and stored runs", &["new", "report", "merge", "prune"]),
    ("Shells and editors", &["completions", "schema"]),
];

/// Returns the clap command, with a custom help text in place of the derived one.
pub(crate) fn command() -> Command {
    let command = Cli::command();
    let mut groups = String::new();
    for (title, names) in GROUPS {
        groups += &format!("{title}:\n");
        for name in *names {
            let about = command.find_subcommand(name).and_then(Command::get_about);
            let about = about.map(ToString::to_string).unwrap_or_default();
            groups += &wrapped(&format!("  {name:<13}"), &" ".repeat(15), &about, TEXT);
        }
        groups.push('\n');
    }
    let template =
        format!("{{about}}\n\n{{usage-heading}} {{usage}}\n\n{groups}Options:\n{{options}}{{after-help}}\n");
    command.help_template(template)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_is_in_one_group() {
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| *names).copied().collect();
        let command = Cli::command();
        let visible = command.get_subcommands().filter(|one| !one.is_hide_set());
        let mut names: Vec<&str> = visible.map(Command::get_name).collect();
        grouped.sort_unstable();
        names.sort_unstable();
        assert_eq!(grouped, names);
    }
}
