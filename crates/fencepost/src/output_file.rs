//! Writes output files completely or not at all. The path `-` stands for standard output.

use crate::output::{print_data, print_stderr};
use fencepost_report::page::is_page;
use fencepost_sweep::{OutputFolder, Refused, whole_file};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

/// The name of the page in a folder of results.
const PAGE: &str = "index.html";

pub(crate) fn is_stdout(path: &Path) -> bool {
    path == Path::new("-")
}

/// Fails if one of these files cannot be written. Commands call this before they run anything.
pub(crate) fn check_writable(paths: &[Option<&Path>]) -> Result<(), Refused> {
    let mut files = paths.iter().flatten().filter(|path| !is_stdout(path));
    files.try_for_each(|path| whole_file::check_writable(path).map_err(|error| unwritable(path, &error)))
}

/// Writes a file that the user has named.
pub(crate) fn save(path: &Path, text: &str) -> Result<(), Refused> {
    if is_stdout(path) {
        print_data(text);
        return Ok(());
    }
    whole_file::replace(path, text.as_bytes()).map_err(|error| unwritable(path, &error))
}

/// Like [`save`], and prints the file's path after `label`.
pub(crate) fn save_and_say(label: &str, path: &Path, text: &str) -> Result<(), Refused> {
    save(path, text)?;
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
        (Some(path), _) => save_and_say(label, path, &page()?),
        (None, Some(folder)) => {
            let path = folder.join(PAGE);
            check_replaceable(&path, is_page)?;
            let page = page()?;
            OutputFolder::at(folder).list(PAGE, Some(page.as_bytes()))?;
            save_and_say(label, &path, &page)
        }
        (None, None) => Ok(()),
    }
}

/// Fails if the file exists, unless its text shows that it is an earlier output of fencepost.
pub(crate) fn check_replaceable(path: &Path, is_own: impl Fn(&str) -> bool) -> Result<(), Refused> {
    if !path.exists() || fs::read_to_string(path).is_ok_and(|text| is_own(&text)) {
        return Ok(());
    }
    let message = format!("`{}` exists, and fencepost did not write it", path.display());
    Err(Refused::bad(message, "move it, or name another place with `--out`"))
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
        let (path, files) = (folder.path().join("lanes.svg"), || fs::read_dir(&folder).unwrap().count());
        check_writable(&[Some(&path)]).unwrap();
        assert_eq!(files(), 0, "a check leaves nothing");
        for text in ["one", "another"] {
            save(&path, text).unwrap();
            assert_eq!((&*fs::read_to_string(&path).unwrap(), files()), (text, 1));
        }
    }

    #[test]
    fn what_cannot_be_written_is_refused_with_its_name() {
        for path in ["/no such folder/lanes.svg", "src", "/"] {
            let refused = check_writable(&[Some(Path::new(path))]).unwrap_err();
            assert!(refused.to_string().contains(&format!("`{path}`")), "{refused}");
        }
    }
}
