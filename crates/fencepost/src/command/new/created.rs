//! Tracks the files that `fencepost new` has written, so that it can list them.

use super::write;
use fencepost_report::width::{TEXT, wrapped};
use fencepost_sweep::Refused;
use std::path::Path;

#[derive(Default)]
pub(super) struct CreatedFiles {
    files: String,
    notes: String,
}

impl CreatedFiles {
    /// Writes a new file. Fails if there is one already.
    pub fn write(&mut self, path: &Path, text: impl AsRef<[u8]>) -> Result<(), Refused> {
        write(path, text)?;
        self.files += &format!("Wrote  {}\n", path.display());
        Ok(())
    }

    pub fn write_if_missing(&mut self, path: &Path, text: &str) -> Result<(), Refused> {
        if path.exists() {
            self.keep(path);
            return Ok(());
        }
        self.write(path, text)
    }

    /// Lists something that was taken from a file of the project.
    #[cfg(feature = "full")]
    pub fn found(&mut self, what: &str, file: &str) {
        self.files += &wrapped("Found  ", "       ", &format!("{what}, from {file}"), TEXT);
    }

    pub fn keep(&mut self, path: &Path) {
        self.files += &format!("Kept   {}, which was there already\n", path.display());
    }

    pub fn note(&mut self, text: String) {
        self.notes += &wrapped("Note   ", "       ", &text, TEXT);
    }

    pub fn describe(self, next: &str) -> String {
        format!("{}{}Next   {next}\n", self.files, self.notes)
    }
}
