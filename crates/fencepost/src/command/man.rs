//! `fencepost man`: writes one man page for the program and one for each command.

use crate::cli::Cli;
use crate::output_file::save;
use crate::output_kind::OutputKind;
use clap::{Args, Command, CommandFactory};
use clap_mangen::Man;
use fencepost_sweep::Refused;
use std::fs;
use std::io;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct ManArgs {
    /// Folder to write to
    #[arg(long, value_name = "FOLDER")]
    pub out: PathBuf,
}

pub(crate) fn man(args: &ManArgs) -> Result<String, Refused> {
    let folder = &args.out;
    fs::create_dir_all(folder).map_err(|error| Refused::unwritable(folder, error, "name another folder"))?;
    let pages = pages().expect("memory can be written");
    for (name, page) in &pages {
        save(OutputKind::ManPage, &folder.join(name), &String::from_utf8_lossy(page))?;
    }
    Ok(format!("Wrote  {} pages to {}\n", pages.len(), folder.display()))
}

/// Returns the file name and content of each man page: first the program's, then one for each subcommand.
fn pages() -> io::Result<Vec<(String, Vec<u8>)>> {
    let mut whole = Cli::command();
    // Make clap fill in the subcommands' display names, such as `fencepost-run`, which name the man pages.
    whole.build();
    let mut pages = vec![page(&whole)?];
    let visible = whole.get_subcommands().filter(|one| !one.is_hide_set() && one.get_name() != "help");
    for command in visible {
        pages.push(page(command)?);
    }
    Ok(pages)
}

fn page(command: &Command) -> io::Result<(String, Vec<u8>)> {
    let name = command.get_display_name().unwrap_or(command.get_name()).to_owned();
    let mut page = Vec::new();
    // The date is left out, so that the same source gives the same pages.
    let source = format!("fencepost {}", env!("CARGO_PKG_VERSION"));
    Man::new(command.clone()).date("").source(source).render(&mut page)?;
    Ok((format!("{name}.1"), page))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_has_a_page_with_all_its_flags() {
        let pages = pages().expect("memory can be written");
        assert_eq!(pages[0].0, "fencepost.1");
        let visible: Vec<_> =
            Cli::command().get_subcommands().filter(|one| !one.is_hide_set()).cloned().collect();
        assert_eq!(pages.len(), visible.len() + 1);
        for command in visible {
            let name = format!("fencepost-{}.1", command.get_name());
            let (_, page) = pages.iter().find(|(other, _)| *other == name).expect("it has a page");
            let text = String::from_utf8_lossy(page).replace('\\', "");
            for long in command.get_arguments().filter(|it| !it.is_hide_set()).filter_map(clap::Arg::get_long)
            {
                assert!(text.contains(&format!("--{long}")), "{name}: --{long}");
            }
        }
        assert!(String::from_utf8_lossy(&pages[0].1).contains("Exit codes"));
    }

    #[test]
    fn the_same_source_has_the_same_pages() {
        assert_eq!(pages().expect("memory can be written"), pages().expect("memory can be written"));
    }
}
