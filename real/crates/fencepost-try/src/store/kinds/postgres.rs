//! PostgreSQL.

use super::row::{Ready, Row, Start, USUAL, copy_template};
use crate::scratch;
use fencepost_findings::facts::Store;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;

pub const ROW: Row = Row {
    name: "PostgreSQL",
    option: "postgres",
    port: 5432,
    store: Store::Postgres,
    files: &["postgres"],
    package: Some("postgresql"),
    command,
    ready: Ready::Prints("ready to accept connections"),
    started: remove_segment,
    ..USUAL
};

const SETTINGS: &str = "-c listen_addresses=127.0.0.1 -c unix_socket_directories= -c fsync=off \
    -c shared_buffers=16MB -c dynamic_shared_memory_type=mmap -c autovacuum=off -c jit=off";

fn command(start: &Start<'_>) -> io::Result<Vec<String>> {
    static TEMPLATE: Mutex<Option<PathBuf>> = Mutex::new(None);
    // Only a server that was killed has left this file.
    let _ = std::fs::remove_file(start.folder.join("data/postmaster.pid"));
    copy_template(&TEMPLATE, empty_database, start)?;
    let server = start.with(&format!("-D data -p {} {SETTINGS}", start.port));
    Ok(unprivileged().iter().copied().map(String::from).chain(server).collect())
}

/// Marks the shared memory segment for removal, because it would outlive a killed server. Its id is on line 7 of
/// `postmaster.pid`.
fn remove_segment(folder: &Path) -> io::Result<()> {
    let file = std::fs::read_to_string(folder.join("data/postmaster.pid"))?;
    let id = file.lines().nth(6).and_then(|line| line.split_whitespace().nth(1));
    // Without `CAP_SYS_ADMIN`, even root may not remove the segment of another user.
    let mut command = Command::new(unprivileged()[0]);
    scratch::stdout_of(&command.args(&unprivileged()[1..]).args(["ipcrm", "-m"]).args(id).output()?)?;
    Ok(())
}

/// The command prefix that drops root privileges, because PostgreSQL refuses to run as root.
fn unprivileged() -> &'static [&'static str] {
    match nix::unistd::geteuid().is_root() {
        true => &["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"],
        false => &["env"],
    }
}

fn empty_database(server: &Path) -> io::Result<PathBuf> {
    let folder = scratch::folder()?.keep();
    if nix::unistd::geteuid().is_root() {
        std::os::unix::fs::chown(&folder, Some(65534), None)?;
    }
    let mut command = Command::new(unprivileged()[0]);
    command.args(&unprivileged()[1..]).arg(server.with_file_name("initdb"));
    command.args("-D data -A trust -U postgres -E UTF8 --locale=C --no-sync --wal-segsize=1".split(' '));
    scratch::stdout_of(&command.current_dir(&folder).output()?)?;
    Ok(folder.join("data"))
}
