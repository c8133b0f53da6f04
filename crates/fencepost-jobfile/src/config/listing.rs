//! The files in which a second value counts: those beside the named file, or those under `overrides`.

use super::formats::Format;
use crate::reference::Problem;
use std::path::{Path, PathBuf};
use std::{fs, io};
use wildmatch::WildMatch;

/// `folder` is that of the job file, and `named` the file in `from`. A list that only leaves files out keeps the search
/// of the folder.
pub(super) fn candidates(
    folder: &Path,
    named: &Path,
    listed: Option<&[&str]>,
) -> Result<Vec<PathBuf>, Problem> {
    let (left_out, added): (Vec<&str>, Vec<&str>) =
        listed.unwrap_or_default().iter().partition(|it| it.starts_with('!'));
    let mut all = Vec::new();
    if listed.is_none() || added.is_empty() && !left_out.is_empty() {
        let beside = entries(&named.with_file_name(""), "*").map_err(unlisted_folder)?;
        all.push(named.to_owned());
        all.extend(beside.into_iter().filter(|it| it.is_file() && Format::of(it).is_some()));
    }
    for entry in added {
        all.extend(expanded(folder, named, entry)?);
    }
    for entry in left_out {
        let unwanted = expanded(folder, named, &entry[1..])?;
        all.retain(|path| !unwanted.iter().any(|it| is_same_file(it, path)));
    }
    Ok(all)
}

/// A `*` stands for any part of one name. It finds configuration files, and files with the ending of `named`.
fn expanded(folder: &Path, named: &Path, entry: &str) -> Result<Vec<PathBuf>, Problem> {
    if !entry.contains('*') {
        return Ok(vec![in_folder(folder, entry)]);
    }
    if entry.contains("**") {
        return Err(Problem::new("has `**` under `overrides`", "write one `*` for each level of folders"));
    }
    let (mut paths, mut has_wildcard) = (vec![folder.to_owned()], false);
    for part in in_folder(Path::new(""), entry).iter() {
        let name = part.to_string_lossy();
        // A folder that is written out has to exist, so that a typing error cannot end the search.
        paths.retain(|it| !has_wildcard || it.is_dir());
        if name.contains('*') {
            let found: io::Result<Vec<_>> = paths.iter().map(|it| entries(it, &name)).collect();
            paths = found.map_err(unlisted_folder)?.concat();
            has_wildcard = true;
        } else {
            paths.iter_mut().for_each(|it| it.push(part));
        }
    }
    paths.retain(|it| it.is_file() && (Format::of(it).is_some() || it.extension() == named.extension()));
    Ok(paths)
}

/// The entries of a folder whose names match, in order.
fn entries(folder: &Path, pattern: &str) -> io::Result<Vec<PathBuf>> {
    let (pattern, mut all) = (WildMatch::new(pattern), Vec::new());
    for entry in fs::read_dir(Path::new(".").join(folder))? {
        let name = entry?.file_name();
        all.extend(pattern.matches(&name.to_string_lossy()).then(|| folder.join(name)));
    }
    all.sort();
    Ok(all)
}

pub(super) fn in_folder(folder: &Path, name: &str) -> PathBuf {
    folder.join(name.replace('\\', "/"))
}

pub(super) fn is_same_file(one: &Path, other: &Path) -> bool {
    one == other
        || fs::canonicalize(one).is_ok_and(|one| fs::canonicalize(other).is_ok_and(|other| one == other))
}

fn unlisted_folder(error: io::Error) -> Problem {
    let why = format!("may be set again in a folder that cannot be listed: {error}");
    Problem::new(why, "check the paths under `overrides`, or name the files there")
}
