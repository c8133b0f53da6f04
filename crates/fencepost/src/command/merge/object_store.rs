//! Downloads the partial results of a sweep from an object store, so that they can be merged.
//!
//! The program `fencepost-copy` does the work. It needs a hundred crates that nothing else here
//! needs, and it talks to the network, while madsim replaces the clock and the random numbers of
//! this process.

use crate::output_file::create_new_folder;
use crate::typed_command::quoted_path;
use fencepost_sweep::Refused;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};

const PROGRAM: &str = "fencepost-copy";

/// The file that lies in a download for as long as its `merge` runs. So it outlasts only a `merge` that is stopped.
const IN_USE: &str = ".fencepost-merging";

/// The folder `OUT-parts` next to the merged results. It stays if merging fails, so that missing parts can be added.
pub(super) struct Download {
    pub folder: PathBuf,
}

impl Download {
    /// Downloads the partial results at `url`. It replaces only the download of a `merge` that was stopped.
    pub fn beside(out: &Path, url: &str) -> Result<Download, Refused> {
        let mut name = out.file_name().unwrap_or_default().to_owned();
        name.push("-parts");
        let folder = out.with_file_name(name);
        let unwritable = |error| Refused::unwritable(&folder, error, "name another folder");
        if folder.join(IN_USE).exists() {
            fs::remove_dir_all(&folder).map_err(unwritable)?;
        }
        if folder.exists() {
            let (parts, out) = (quoted_path(&folder), quoted_path(out));
            let help = format!("merge them: `fencepost merge {parts} --out {out}`; or delete them");
            return Err(Refused::bad(
                format!("`{}` has parts from an earlier merge", folder.display()),
                help,
            ));
        }
        create_new_folder(&folder).map_err(unwritable)?;
        fs::write(folder.join(IN_USE), "").map_err(unwritable)?;
        let copy = Download { folder };
        // Remove an incomplete download, so that it is never merged.
        download(url, &copy.folder).inspect_err(|_| copy.remove())?;
        Ok(copy)
    }

    pub fn remove(&self) {
        // Ignore errors: a leftover download is harmless.
        let _ = fs::remove_dir_all(&self.folder);
    }
}

impl Drop for Download {
    fn drop(&mut self) {
        // This fails if the folder has been removed.
        let _ = fs::remove_file(self.folder.join(IN_USE));
    }
}

fn download(url: &str, folder: &Path) -> Result<(), Refused> {
    match run(url, folder) {
        Ok(status) if status.success() => Ok(()),
        Ok(_) => {
            // `fencepost-copy` has already printed the error.
            Err(Refused::bad(
                format!("the parts at {url} could not be copied"),
                "`fencepost-copy --help` lists the variables that it reads",
            ))
        }
        Err(error) if error.kind() == ErrorKind::NotFound => Err(Refused::bad(
            format!("reading {url} needs the program `{PROGRAM}`, which is not here"),
            format!(
                "release archives contain it: put it beside `fencepost`. In a checkout, type \
                 `cargo install --path crates/{PROGRAM}`. Or copy the folder yourself, and merge that"
            ),
        )),
        Err(error) => {
            Err(Refused::bad(format!("`{PROGRAM}` cannot be started: {error}"), "look at its permissions"))
        }
    }
}

/// Runs `fencepost-copy` from this executable's folder, or else from `PATH`.
fn run(url: &str, folder: &Path) -> std::io::Result<ExitStatus> {
    let beside =
        std::env::current_exe()?.with_file_name(format!("{PROGRAM}{}", std::env::consts::EXE_SUFFIX));
    let program = if beside.is_file() { beside } else { PathBuf::from(PROGRAM) };
    Command::new(program).arg(url).arg(folder).status()
}
