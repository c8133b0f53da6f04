//! Folders for the files of servers. They are removed even if fencepost is killed.

use std::fs::Permissions;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{ChildStdin, Command, Stdio};
use std::sync::{Mutex, PoisonError};
use tempfile::TempDir;

/// A script that creates the folder, and removes it when fencepost exits and so closes its input. The waiting
/// shell is orphaned on purpose, because the tracer waits for all of its own children.
const CLEANUP_SCRIPT: &str = r#"
folder=$(mktemp -d "${TMPDIR:-/tmp}/fencepost-XXXXXX") && chmod 711 "$folder" || exit
exec 3<&0
(read -r _ <&3; rm -rf "$folder" || { sleep 1; rm -rf "$folder"; }) >/dev/null 2>&1 &
printf %s "$folder"
"#;

/// The parent of all scratch folders.
fn root() -> io::Result<PathBuf> {
    static ROOT: Mutex<Option<(PathBuf, Option<ChildStdin>)>> = Mutex::new(None);
    let mut root = ROOT.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((path, _)) = &*root {
        return Ok(path.clone());
    }
    let mut shell = Command::new("sh");
    shell.args(["-c", CLEANUP_SCRIPT]).process_group(0);
    let mut cleaner = shell.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    let input = cleaner.stdin.take();
    let path = PathBuf::from(stdout_of(&cleaner.wait_with_output()?)?);
    *root = Some((path.clone(), input));
    Ok(path)
}

/// Creates an empty folder, which a server can enter even if it runs as another user.
pub(crate) fn folder() -> io::Result<TempDir> {
    let folder = TempDir::new_in(root()?)?;
    std::fs::set_permissions(&folder, Permissions::from_mode(0o755))?;
    Ok(folder)
}

/// Creates a folder with a copy of everything in `original`, with the same owners.
pub(super) fn copy_of(original: &Path) -> io::Result<TempDir> {
    let copy = folder()?;
    stdout_of(&Command::new("cp").arg("-a").arg(original.join(".")).arg(copy.path()).output()?)?;
    Ok(copy)
}

/// Returns a command's output, or fails with its error message.
pub(super) fn stdout_of(output: &std::process::Output) -> io::Result<String> {
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        false => Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned())),
    }
}
