//! Tests the stored results and pages, and the runner with a shell script in the place of fencepost.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use super::result::Verdict;
use super::*;

#[test]
fn every_case_is_on_its_page_and_the_pages_are_current() {
    let root = crate::root();
    let (cases, problems) = case::all(&root).expect("the folder can be read");
    assert_eq!(problems, [""; 0]);
    let pages = pages::render(&root, &cases).expect("the results can be read");
    for case in &cases {
        let index = &pages[&root.join(case.page.folder()).join("index.html")];
        assert!(index.contains(&case.keys.id), "{}", case.keys.id);
    }
    let help = "run `cargo xtask packages --pages`";
    for (path, text) in &pages {
        assert!(fs::read_to_string(path).is_ok_and(|it| it == *text), "{}: {help}", path.display());
    }
}

/// A result without its case would be a miss that has left the page.
#[test]
fn every_result_has_its_case() {
    let root = crate::root();
    let (cases, _) = case::all(&root).expect("the folder can be read");
    let paths: Vec<PathBuf> = cases.iter().map(|case| CaseResult::path(&root, case)).collect();
    let mut folders: Vec<&Path> = paths.iter().filter_map(|path| path.parent()).collect();
    folders.sort();
    folders.dedup();
    for entry in folders.into_iter().flat_map(|folder| fs::read_dir(folder).expect("there are results")) {
        let path = entry.expect("the folder can be read").path();
        assert!(paths.contains(&path), "{}", path.display());
    }
}

#[test]
#[ignore = "needs shell"]
fn the_first_result_is_kept_and_a_failed_installation_is_no_result() {
    let checkout = tempfile::tempdir().expect("a folder");
    let (root, fencepost) = (checkout.path(), checkout.path().join("fencepost"));
    let folder = root.join(case::FOLDER).join("example");
    fs::create_dir_all(&folder).expect("a new folder");
    let manifest = r#"
        package = "example"
        language = "Go"
        kind = "application"
        repository = "https://example.org"
        install = "test $VERSION = 1"
        known-bug = [{ id = "a", broken = "1", fixed = "2", source = "s", bug = "b", finding = "f", try = "-- x" }]"#;
    fs::write(folder.join("package.toml"), manifest).expect("written");
    let (cases, _) = case::all(root).expect("the folder can be read");
    let run = |only: &str, check: bool, code: u8| {
        let report = r#"{"setting": "$PWD/x", "calm": "", "findings": [], "tried": [], "unclear": [], "is_complete": true, "runs": 1}"#;
        fs::write(&fencepost, format!("#!/bin/sh\ncat <<END\n{report}\nEND\nexit {code}")).expect("written");
        fs::set_permissions(&fencepost, fs::Permissions::from_mode(0o755)).expect("the file is ours");
        let selected = select(&cases, &[only.to_owned()]).expect("the case exists");
        run_versions(root, &Options { check, ..Options::default() }, &fencepost, selected).is_ok()
    };
    assert!([2, 0, 1].into_iter().all(|code| run("a/broken", false, code)));
    assert!(!run("a/broken", false, 130), "a search that was stopped is no result");
    assert!(!run("a/fixed", false, 0));
    assert!(run("a/broken", true, 1) && !run("a/broken", true, 0));

    let result = CaseResult::load(root, &cases[0]).expect("the result can be read");
    assert_eq!(
        (result.first["broken"].verdict, result.latest["broken"].verdict),
        (Verdict::Unclear, Verdict::Broken)
    );
    assert_eq!(result.latest["broken"].report.setting, "./x");
    assert!(!result.latest.contains_key("fixed") && !result.is_current(&cases[0]));
}
