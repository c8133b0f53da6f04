//! Writes output files completely or not at all, and never over a file of another kind. The path `-` stands for standard
//! output.

use crate::output::{print_data, print_stderr};
use crate::output_kind::OutputKind;
use fencepost_sweep::{OutputFolder, Refused, TextFile, edited_file, whole_file};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

/// The name of the page in a folder of results.
const PAGE: &str = "index.html";

pub(crate) fn is_stdout(path: &Path) -> bool {
    path == Path::new("-")
}

/// Fails if [`save`] would refuse this file. Commands call this before they run anything.
pub(crate) fn check_writable(kind: OutputKind, path: Option<&Path>) -> Result<(), Refused> {
    let Some(path) = path.filter(|path| !is_stdout(path)) else { return Ok(()) };
    check_replaceable(kind, path)?;
    whole_file::check_writable(path).map_err(|error| unwritable(path, &error))
}

/// Writes an output. Every file that an option names is written here.
pub(crate) fn save(kind: OutputKind, path: &Path, text: &str) -> Result<(), Refused> {
    if is_stdout(path) {
        print_data(text);
        return Ok(());
    }
    check_replaceable(kind, path)?;
    whole_file::replace(path, text.as_bytes()).map_err(|error| unwritable(path, &error))
}

/// Like [`save`], and prints the file's path after `label`.
pub(crate) fn save_and_say(label: &str, kind: OutputKind, path: &Path, text: &str) -> Result<(), Refused> {
    save(kind, path, text)?;
    if !is_stdout(path) {
        print_stderr(&format!("{label}{}\n", path.display()));
    }
    Ok(())
}

/// Writes a page to the file that the user has `named`, or else into the folder of its results, if there is one.
pub(crate) fn save_page(
    label: &str,
    named: Option<&Path>,
    folder: Option<&Path>,
    page: impl FnOnce() -> Result<String, Refused>,
) -> Result<(), Refused> {
    match (named, folder) {
        (Some(path), _) => save_and_say(label, OutputKind::Page, path, &page()?),
        (None, Some(folder)) => {
            let path = folder.join(PAGE);
            check_replaceable(OutputKind::Page, &path)?;
            if OutputFolder::at(folder).was_edited(PAGE) {
                let message = format!("`{}` has been edited since fencepost wrote it", path.display());
                return Err(Refused::bad(message, "name another file with `--out`, or move that one"));
            }
            let page = page()?;
            OutputFolder::at(folder).list(PAGE, Some(page.as_bytes()))?;
            save_and_say(label, OutputKind::Page, &path, &page)
        }
        (None, None) => Ok(()),
    }
}

/// Writes the changes of `--accept` into the file that they belong to.
pub(crate) fn save_edited(path: &Path, text: &str) -> Result<(), Refused> {
    edited_file::rewrite(path, text).map_err(|error| unwritable(path, &error))
}

/// Fails if writing would destroy anything but an earlier output of this kind.
fn check_replaceable(kind: OutputKind, path: &Path) -> Result<(), Refused> {
    if !whole_file::would_discard_content(path) {
        return Ok(());
    }
    if TextFile::OUTPUT.read(path).is_ok_and(|text| kind.matches(&text)) {
        return Ok(());
    }
    let message = format!("`{}` exists, and is not {} that fencepost wrote", path.display(), kind.noun());
    Err(Refused::bad(message, "write the output to another place, or move that file"))
}

/// Creates a folder and its parents. Fails if it exists, so the caller may delete it again with all that is in it.
pub(crate) fn create_new_folder(folder: &Path) -> io::Result<()> {
    folder.parent().map_or(Ok(()), fs::create_dir_all)?;
    fs::create_dir(folder)
}

fn unwritable(path: &Path, error: &io::Error) -> Refused {
    let help = "name a file in an existing folder, or `-` for standard output";
    match error.kind() {
        ErrorKind::IsADirectory => Refused::bad(format!("`{}` is not a file", path.display()), help),
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::FileTooLarge => {
            Refused::unwritable(path, error, "check the free space on the disk, or name another file")
        }
        _ => Refused::unwritable(path, error, help),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_there_as_a_whole_or_not_at_all() {
        let folder = tempfile::tempdir().unwrap();
        let (path, files) = (folder.path().join("small.toml"), || fs::read_dir(&folder).unwrap().count());
        check_writable(OutputKind::PartlyShrunkScenario, Some(&path)).unwrap();
        assert_eq!(files(), 0, "a check leaves nothing");
        for text in [crate::output_kind::PARTLY_SHRUNK, "another"] {
            save(OutputKind::PartlyShrunkScenario, &path, text).unwrap();
            assert_eq!((&*fs::read_to_string(&path).unwrap(), files()), (text, 1));
        }
    }

    #[test]
    fn what_cannot_be_written_is_refused_with_its_name() {
        for path in ["/no such folder/lanes.svg", "src", "/"] {
            let refused = check_writable(OutputKind::Diagram, Some(Path::new(path))).unwrap_err();
            assert!(refused.to_string().contains(&format!("`{path}`")), "{refused}");
        }
    }
}
