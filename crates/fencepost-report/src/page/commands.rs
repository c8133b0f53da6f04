//! Writes the commands of a page so that they work from the page's own folder.

use super::LoadedRun;
use super::short_answer::folder_of;
use fencepost_sweep::store::{ScenarioHead, quoted};
use maud::{Html, html};
use std::path::{Path, PathBuf};

/// The ways from the folder of a page to the files that its commands name. The default is a page in the stored run's
/// folder, with commands for the folder in which the run was made.
#[derive(Clone, Debug, Default)]
pub struct PagePlace {
    pub to_stored_run: PathBuf,
    pub to_working_folder: PathBuf,
    /// The way back, from the working folder to that of the page.
    pub from_working_folder: PathBuf,
}

#[derive(Clone, Copy)]
pub(super) struct Commands<'a> {
    /// The folder in which `compare` has stored its scenarios, as their names begin. `None` for a suite, whose files are the user's.
    stored_at: Option<&'a str>,
    scenarios: &'a [ScenarioHead],
    place: &'a PagePlace,
}

impl<'a> Commands<'a> {
    pub fn of(loaded: &'a LoadedRun, place: &'a PagePlace) -> Commands<'a> {
        let table = loaded.grid.main_table().filter(|_| loaded.answer.is_some());
        Commands { stored_at: table.map(folder_of), scenarios: &loaded.head.scenarios, place }
    }

    /// A case or a path of the run, as it is called from the page's folder. A shipped scenario keeps its name.
    pub fn name(self, name: &str) -> String {
        match self.stored_at.and_then(|folder| name.strip_prefix(folder)) {
            Some(in_folder) => self.stored(in_folder),
            None if name.contains(".toml") || self.is_folder_of_files(name) => {
                match Path::new(name).strip_prefix(&self.place.from_working_folder) {
                    Ok(below) => below.display().to_string(),
                    Err(_) => joined(&self.place.to_working_folder, name),
                }
            }
            None => name.to_owned(),
        }
    }

    fn is_folder_of_files(self, name: &str) -> bool {
        self.scenarios
            .iter()
            .any(|it| it.called.ends_with(".toml") && Path::new(&it.called).starts_with(name))
    }

    /// The same for a path within the stored run.
    pub fn stored(self, in_folder: &str) -> String {
        joined(&self.place.to_stored_run, in_folder)
    }

    pub fn replay(self, case: &str) -> Html {
        html! { code { "fencepost replay " (quoted(&self.name(case))) } }
    }
}

fn joined(folder: &Path, path: &str) -> String {
    folder.join(path).display().to_string()
}
