//! The things that have to be known to start a kind of server.

use crate::scratch;
use fencepost_findings::facts::Store;
use fencepost_findings::obstacles::Failure;
use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

pub struct Row {
    /// Also the name of the protocol, if fencepost reads it.
    pub name: &'static str,
    /// The option of `fencepost try` that starts the server, and its usual port.
    pub option: &'static str,
    pub port: u16,
    /// [`Store::Other`] if fencepost can neither read nor restore the data.
    pub store: Store,
    /// The names that the program or archive may have, and its Debian package; `None` if there is none.
    pub files: &'static [&'static str],
    pub package: Option<&'static str>,
    /// The command line that prints the version, given the program.
    pub version: fn(String) -> Vec<String>,
    /// Prepares the folder in which the server runs, and returns its command line.
    pub command: fn(&Start<'_>) -> io::Result<Vec<String>>,
    pub ready: Ready,
    /// Tidies up in the folder, once the server is ready or has failed to start.
    pub started: fn(&Path) -> io::Result<()>,
    /// Whether the processor's cycle counter stays real, because the server reads it often and only for statistics.
    pub has_real_counter: bool,
}

/// The values that most servers share.
pub const USUAL: Row = Row {
    name: "",
    option: "",
    port: 0,
    store: Store::Other,
    files: &[],
    package: None,
    version: |program| vec![program, "--version".to_owned()],
    command: |start| Ok(start.with("")),
    ready: Ready::Prints(""),
    started: |_| Ok(()),
    has_real_counter: false,
};

pub struct Start<'a> {
    pub program: &'a Path,
    pub folder: &'a Path,
    pub port: u16,
}

/// How to tell that a server is ready.
#[derive(Clone, Copy)]
pub enum Ready {
    Prints(&'static str),
    /// The server is ready once its reply to a request (first field) contains the expected text (second
    /// field).
    Answers(&'static str, &'static str),
}

impl Row {
    /// Finds the server's program or archive. The error says what to install.
    pub fn installed(&self) -> io::Result<PathBuf> {
        let mut folders: Vec<PathBuf> =
            std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()).collect();
        folders.extend(["/usr/sbin", "/usr/share/java"].map(PathBuf::from));
        let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
        folders.extend(versions.map(|version| version.path().join("bin")).max());
        let mut paths = self.files.iter().flat_map(|name| folders.iter().map(move |it| it.join(name)));
        let missing = Failure::NotInstalled { file: self.files[0], package: self.package, server: self.name };
        Ok(paths.find(|path| path.is_file()).ok_or(missing)?)
    }
}

impl Start<'_> {
    /// The program with these options, which are separated by spaces.
    pub fn with(&self, options: &str) -> Vec<String> {
        [self.program.display().to_string()].into_iter().chain(words(options)).collect()
    }
}

pub fn words(text: &str) -> impl Iterator<Item = String> {
    text.split_whitespace().map(String::from)
}

pub fn free_port() -> io::Result<u16> {
    Ok(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?.port())
}

/// Copies a cached empty data directory into `folder`, unless it has one. This is ten times faster than creating a
/// new one.
pub fn copy_template(
    template: &Mutex<Option<PathBuf>>,
    create: fn(&Path) -> io::Result<PathBuf>,
    &Start { program, folder, .. }: &Start<'_>,
) -> io::Result<()> {
    if folder.join("data").exists() {
        return Ok(());
    }
    let mut template = template.lock().unwrap_or_else(PoisonError::into_inner);
    let template = match &*template {
        Some(template) => template,
        None => template.insert(create(program)?),
    };
    scratch::stdout_of(&Command::new("cp").arg("-a").arg(template).arg(folder).output()?).map(drop)
}
