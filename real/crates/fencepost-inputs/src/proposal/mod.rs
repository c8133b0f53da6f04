//! Proposes the processes, a migration, servers and a session from the files of a project. It runs nothing.

mod command;
mod compose;
mod deployment;
mod languages;
mod processes;
mod servers;
mod session;

pub use languages::Language;
pub use servers::{KnownServer, SERVERS};

use crate::project_files::ProjectFiles;
use std::path::Path;

/// A proposed value, with the file that suggests it.
pub struct Proposed<T> {
    pub value: T,
    pub file: String,
}

/// Everything that a project's files say about testing it. For each item, the first file that has it wins.
#[derive(Default)]
pub struct TryProposal {
    pub program: Option<Proposed<Vec<String>>>,
    pub before: Option<Proposed<String>>,
    /// Whether the program answers requests; `None` if no file says so.
    is_service: Option<bool>,
    pub session: Option<Proposed<String>>,
    pub workers: Vec<Proposed<String>>,
    pub schedulers: Vec<Proposed<String>>,
    pub own_folders: Vec<Proposed<String>>,
    /// Each server with the port on which the program expects it.
    pub servers: Vec<Proposed<(&'static KnownServer, u16)>>,
    pub languages: Vec<Language>,
    /// The commands that compile the program.
    pub build: Vec<String>,
    pub notes: Vec<String>,
    /// The lines of the project's files with bytes that are not text. They matter only if a value comes from them.
    pub bad_lines: Vec<String>,
}

impl TryProposal {
    pub fn of(folder: &Path) -> TryProposal {
        let (mut proposal, mut files) = (TryProposal::default(), ProjectFiles::new(folder));
        for read in [
            deployment::procfile,
            deployment::example_variables,
            compose::servers,
            compose::application,
            languages::python,
            languages::go,
            languages::maven,
            languages::node,
            compose::commands,
            session::propose,
        ] {
            read(&mut files, &mut proposal);
        }
        TryProposal { notes: files.notes, bad_lines: Vec::from_iter(files.bad_lines), ..proposal }
    }

    fn start_with(&mut self, file: &str, words: &[impl AsRef<str>]) {
        let value = words.iter().map(|word| word.as_ref().to_owned()).collect();
        self.program.get_or_insert(Proposed { value, file: file.to_owned() });
    }

    fn prepare_with(&mut self, file: &str, command: &str) {
        self.before.get_or_insert(Proposed { value: command.to_owned(), file: file.to_owned() });
    }

    /// Adds a server, on its usual port if `port` is `None`.
    fn add_server(&mut self, file: &str, server: &'static KnownServer, port: Option<u16>) {
        let port = port.filter(|port| *port != 0).unwrap_or(server.port);
        if self.servers.iter().all(|known| known.value.0.key != server.key && known.value.1 != port) {
            self.servers.push(Proposed { value: (server, port), file: file.to_owned() });
        }
    }

    /// Adds the servers whose client libraries are among these dependencies.
    fn add_clients(&mut self, file: &str, dependencies: &[&str]) {
        for server in SERVERS.iter().filter(|server| server.has_client_in(dependencies)) {
            self.add_server(file, server, None);
        }
    }
}
