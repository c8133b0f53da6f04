//! Writes the pages from the stored results: one for each report.

mod known_bugs;
mod lanes;
mod library_bugs;
mod new_bugs;
mod parts;
mod queues;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use maud::html;

use super::case::{Case, Page};
use super::result::{CaseResult, Run, write_atomically};
use crate::navigation::with_navigation;

const PAGES: [Page; 3] = [Page::KnownBugs, Page::NewBugs, Page::Queues];

/// A case that has a stored run for each of its versions.
struct Row<'a> {
    case: &'a Case,
    result: CaseResult,
    /// The programs of the case, by file name.
    sources: BTreeMap<String, String>,
}

impl Row<'_> {
    fn run(&self, role: &str) -> &Run {
        &self.result.latest[role]
    }

    /// The link to the case's stored result.
    fn file(&self) -> String {
        format!("results/{}.json", self.case.keys.id)
    }
}

/// Returns the text of every page by its path.
pub fn render(root: &Path, cases: &[Case]) -> io::Result<BTreeMap<PathBuf, String>> {
    let mut files = BTreeMap::new();
    for page in PAGES {
        let (mut rows, mut missing) = (Vec::new(), Vec::new());
        for case in cases.iter().filter(|case| case.page == page) {
            let result = CaseResult::load(root, case)?;
            if result.is_current(case) {
                rows.push(Row { case, result, sources: case.sources()? });
            } else {
                missing.push(case.keys.id.as_str());
            }
        }
        let (title, body) = match page {
            Page::KnownBugs => known_bugs::index(&rows),
            Page::NewBugs => new_bugs::index(&rows),
            Page::Queues => queues::index(&rows),
        };
        let body = html! {
            (body)
            @if !missing.is_empty() {
                section {
                    h2 { "Not measured" }
                    p { "These cases have a program, but no result for it, and count in no figure: " (missing.join(", ")) "." }
                }
            }
        };
        let report = page.folder().trim_start_matches("real/reports/");
        let index = with_navigation(&parts::document(title, &body), report)?;
        files.insert(root.join(page.folder()).join("index.html"), index);
    }
    Ok(files)
}

pub fn write(root: &Path, cases: &[Case]) -> io::Result<()> {
    let files = render(root, cases)?;
    files.iter().try_for_each(|(path, text)| write_atomically(path, text))?;
    println!("wrote {} pages", files.len());
    Ok(())
}
