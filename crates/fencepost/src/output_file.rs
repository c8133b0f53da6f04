//! Writes output files completely or not at all.

use fencepost_explore::Refused;
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

/// A temporary file next to its final path, so that readers never see partial content. It is deleted if
/// dropped without `save`.
pub(crate) struct OutputFile<'a> {
    path: &'a Path,
    beside: PathBuf,
    file: Option<File>,
}

impl<'a> OutputFile<'a> {
    /// Creates the temporary file. Callers also use this to check that `path` can be written.
    pub fn create(path: &'a Path) -> Result<OutputFile<'a>, Refused> {
        let help = "name a file in an existing folder, or `-` for standard output";
        let Some(name) = path.file_name().filter(|_| !path.is_dir()) else {
            let message = format!("`{}` is not a file", path.display());
            return Err(Refused::Bad { message, help: help.to_owned() });
        };
        let mut hidden = std::ffi::OsString::from(".");
        hidden.push(name);
        hidden.push(format!(".{}.tmp", std::process::id()));
        let beside = path.with_file_name(hidden);
        let file = File::create_new(&beside);
        let file = file.map_err(|error| cannot_write(path, &error, help))?;
        Ok(OutputFile { path, beside, file: Some(file) })
    }

    /// Writes the text and moves the file to its final path.
    pub fn save(mut self, text: &str) -> Result<(), Refused> {
        let help = "check the free space on the disk, or name another file";
        let file = self.file.take();
        let written =
            file.map_or(Ok(()), |mut file| file.write_all(text.as_bytes()).and_then(|()| file.sync_all()));
        let placed = written.and_then(|()| std::fs::rename(&self.beside, self.path));
        placed.map_err(|error| cannot_write(self.path, &error, help))
    }
}

impl Drop for OutputFile<'_> {
    fn drop(&mut self) {
        // Ignore errors: after `save`, the temporary file no longer exists.
        let _ = std::fs::remove_file(&self.beside);
    }
}

fn cannot_write(path: &Path, error: &std::io::Error, help: &str) -> Refused {
    let message = format!("`{}` cannot be written: {error}", path.display());
    Refused::Bad { message, help: help.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_explore::Exit;

    #[test]
    fn a_file_is_there_as_a_whole_or_not_at_all() {
        let folder = std::env::temp_dir().join(format!("fencepost-svg-{}", std::process::id()));
        std::fs::create_dir_all(&folder).expect("a temporary folder");
        let path = folder.join("lanes.svg");
        drop(OutputFile::create(&path).unwrap_or_else(|_| panic!("the folder can be written")));
        assert_eq!(std::fs::read_dir(&folder).expect("it is there").count(), 0, "a draft leaves nothing");
        for text in ["one", "another"] {
            let draft = OutputFile::create(&path).unwrap_or_else(|_| panic!("the folder can be written"));
            draft.save(text).unwrap_or_else(|_| panic!("the file can be written"));
            assert_eq!(std::fs::read_to_string(&path).expect("it was written"), text);
        }
        assert_eq!(std::fs::read_dir(&folder).expect("it is there").count(), 1);
        std::fs::remove_dir_all(&folder).expect("it was ours");
    }

    #[test]
    fn what_cannot_be_written_is_refused_with_its_name() {
        let missing = std::env::temp_dir().join("no such folder").join("lanes.svg");
        for path in [missing.as_path(), std::env::temp_dir().as_path(), Path::new("/")] {
            let Err(refused) = OutputFile::create(path) else { panic!("{} was opened", path.display()) };
            assert_eq!(refused.exit(), Exit::Usage);
            assert!(refused.render(false).contains(&path.display().to_string()), "{}", refused.render(false));
        }
    }
}
