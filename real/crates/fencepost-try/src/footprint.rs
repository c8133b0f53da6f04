//! Collects the addresses and files that programs have used, and finds the files that copies share.

use crate::setup::Setup;
use fencepost_machine::files::shown;
use fencepost_machine::host::{Footprint, UncontrolledAction, host_and_port};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use wildmatch::WildMatch;

/// The file in which the system's library for UUIDs keeps the time of the last one. It holds no data of a program.
const UUID_CLOCK: &str = "/var/lib/libuuid/clock.txt";

/// The things outside the test's servers that the programs of a run have used.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Touched {
    /// The addresses that they tried to reach.
    pub contacts: BTreeSet<String>,
    /// The files that they changed, apart from caches and temporary files.
    pub files: BTreeSet<String>,
}

impl Touched {
    pub fn add(&mut self, footprint: &Footprint) {
        self.contacts.extend(footprint.contacts.iter().cloned());
        self.files.extend(footprint.files.iter().filter(|path| !is_temporary(path)).map(|path| shown(path)));
    }

    pub fn merge(&mut self, other: &Touched) {
        self.contacts.extend(other.contacts.iter().cloned());
        self.files.extend(other.files.iter().cloned());
    }

    /// Drops these ports of the own machine, behind which the test's servers and services run.
    pub fn drop_local(&mut self, ports: impl IntoIterator<Item = u16>) {
        for port in ports {
            for host in ["127.0.0.1", "::1"] {
                self.contacts.remove(&host_and_port(host, port));
            }
        }
    }
}

fn is_temporary(path: &Path) -> bool {
    let here = std::env::current_dir().unwrap_or_default();
    let is_in_project = here.parent().is_some() && path.starts_with(here);
    path == Path::new(UUID_CLOCK)
        || !is_in_project && (path.starts_with(std::env::temp_dir()) || path.starts_with("/tmp"))
}

/// The copies that keep data or a lock in each file.
#[derive(Debug, Default)]
pub(crate) struct DataFiles(BTreeMap<PathBuf, BTreeSet<usize>>);

impl DataFiles {
    pub fn add(&mut self, copy: usize, footprint: Footprint) {
        for path in footprint.data_files.into_iter().filter(|path| path != Path::new(UUID_CLOCK)) {
            self.0.entry(path).or_default().insert(copy);
        }
    }

    /// The first file that several copies use, or the threads of the only copy, and that the user does not ignore.
    pub fn shared(&self, setup: &Setup) -> Option<UncontrolledAction> {
        let is_shared = |(path, copies): &(&PathBuf, &BTreeSet<usize>)| {
            copies.len() > 1 || setup.copies.len() == 1 && !is_temporary(path)
        };
        let is_own = |path: &Path| setup.own_folders.iter().any(|folder| path.starts_with(folder));
        let mut names =
            self.0.iter().filter(is_shared).filter(|(path, _)| !is_own(path)).map(|(path, _)| shown(path));
        names.find(|name| !is_ignored(name, setup)).map(UncontrolledAction::SharedFile)
    }
}

/// The first file in the footprint of the servers that the user does not ignore. All copies share it.
pub(crate) fn server_file(footprint: &Footprint, setup: &Setup) -> Option<UncontrolledAction> {
    let mut names = footprint.files.iter().map(|path| shown(path));
    names.find(|name| !is_ignored(name, setup)).map(UncontrolledAction::ServerFile)
}

fn is_ignored(name: &str, setup: &Setup) -> bool {
    setup.ignored_files.iter().any(|it| WildMatch::new(it).matches(name))
}
