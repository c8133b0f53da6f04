//! The links between the reports that are part of the repository.
//!
//! They are added to finished pages, so the pages that users generate have no links to reports they lack.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use maud::{Html, html};

/// The folder of each report, and its name in the navigation.
const REPORTS: [(&str, &str); 5] = [
    ("gallery", "Simulated locks"),
    ("libraries", "Lock libraries"),
    ("queues", "Job queues"),
    ("known-bugs", "Known bugs"),
    ("new-bugs", "New bugs"),
];
/// The further pages of the gallery.
const GALLERY: [(&str, &str); 3] = [
    ("comparison.html", "Simulated libraries"),
    ("suite.html", "A team's suite"),
    ("systems.html", "Real systems"),
];
const START: &str = "<nav id=\"reports\"";
const END: &str = "</nav>";
const STYLE: &str = "#reports{display:flex;flex-wrap:wrap;justify-content:center;gap:0 1.2rem;margin:0;padding:.4rem 1rem;\
    border-bottom:1px solid #8884;font:.9rem/2 system-ui,sans-serif}\
    #reports a{margin:0;white-space:nowrap}\
    #reports [aria-current]{color:inherit;font-weight:650;text-decoration:none}\
    @media print{#reports{display:none}}";

/// Returns a page of this report with the navigation at the start of its body. An earlier one is replaced.
pub fn with_navigation(page: &str, report: &str) -> io::Result<String> {
    with_links(page, report, Path::new("index.html"))
}

/// Like [`with_navigation`], for the page in the file `path`.
fn with_links(page: &str, report: &str, path: &Path) -> io::Result<String> {
    let is_further = report == "gallery" && GALLERY.iter().any(|(file, _)| path.ends_with(file));
    let (head, body) =
        page.split_once("<body>").ok_or_else(|| io::Error::other("the page has no `<body>`"))?;
    let body = body.strip_prefix(START).and_then(|rest| rest.split_once(END)).map_or(body, |(_, rest)| rest);
    let navigation = html! {
        nav #reports aria-label="The reports of fencepost" {
            style { (Html::from_already_escaped_const(STYLE)) }
            // The gallery is sent around by itself.
            @for (folder, name) in REPORTS.into_iter().filter(|(folder, _)| report != "gallery" || *folder == report) {
                a href={ (way_between(report, folder)) "index.html" } aria-current=[(folder == report && !is_further).then_some("true")] { (name) }
                @if (folder, report) == ("gallery", "gallery") {
                    @for (file, name) in GALLERY { a href=(file) aria-current=[path.ends_with(file).then_some("true")] { (name) } }
                }
            }
        }
    };
    Ok(format!("{head}<body>{}{body}", navigation.into_string()))
}

/// The folder that holds a report, relative to the root of the repository.
fn parent_of(report: &str) -> &'static str {
    if report == "gallery" { "reports" } else { "real/reports" }
}

/// The beginning of a relative path from the folder of one report to a file of another. Within one report it is empty, so
/// that a report can be served by itself.
fn way_between(from: &str, to: &str) -> String {
    if from == to {
        return String::new();
    }
    if parent_of(from) == parent_of(to) {
        return format!("../{to}/");
    }
    let to_root = "../".repeat(parent_of(from).split('/').count() + 1);
    format!("{to_root}{}/{to}/", parent_of(to))
}

/// Adds the navigation to every page of a report, such as `libraries`.
pub fn add_navigation(root: &Path, report: &str) -> io::Result<()> {
    for path in pages_of(root, report)? {
        fs::write(&path, with_links(&fs::read_to_string(&path)?, report, &path)?)?;
    }
    Ok(())
}

fn pages_of(root: &Path, report: &str) -> io::Result<Vec<PathBuf>> {
    let entries = fs::read_dir(root.join(parent_of(report)).join(report))?;
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| path.extension().is_some_and(|it| it == "html"));
    Ok(paths)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The links of a page that lead to no file, or to no anchor in it.
    fn dead_links(path: &Path, page: &str) -> Vec<String> {
        let links =
            page.split("<a ").skip(1).filter_map(|tag| tag.split("href=\"").nth(1)?.split('"').next());
        let is_dead = |link: &&str| {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { path.to_owned() } else { path.with_file_name(file) };
            let has_anchor =
                || fs::read_to_string(&target).is_ok_and(|it| it.contains(&format!("id=\"{anchor}\"")));
            !(target.is_file() && (anchor.is_empty() || has_anchor()))
        };
        links.filter(|link| !link.contains("://")).filter(is_dead).map(str::to_owned).collect()
    }

    #[test]
    fn every_page_links_to_all_reports_and_has_no_dead_link() {
        let root = crate::root();
        for (report, _) in REPORTS {
            if std::env::var("SNAPSHOTS").is_ok_and(|it| it == "overwrite") {
                add_navigation(&root, report).expect("the pages can be written");
            }
            let pages = pages_of(&root, report).expect("the report exists");
            assert!(!pages.is_empty(), "{report}");
            for path in pages {
                let page = fs::read_to_string(&path).expect("the page can be read");
                let is_current = with_links(&page, report, &path).is_ok_and(|it| it == page);
                assert!(is_current, "{}: `SNAPSHOTS=overwrite` renews its navigation", path.display());
                assert_eq!(dead_links(&path, &page), [""; 0], "{}", path.display());
            }
        }
    }

    #[test]
    fn a_missing_file_or_anchor_is_a_dead_link() {
        let page = r#"<a href="gone.html"><a class="x" href="index.html#gone"><a href="index.html#reports">"#;
        let path = crate::root().join("real/reports/queues/index.html");
        assert_eq!(dead_links(&path, page), ["gone.html", "index.html#gone"]);
    }

    #[test]
    fn the_navigation_replaces_an_earlier_one() {
        let add = |page: &str, report| with_navigation(page, report).expect("the page has a body");
        let page = "<body><nav>own</nav></body>";
        assert_eq!(add(&add(page, "gallery"), "queues"), add(page, "queues"));
        assert!(add(page, "queues").ends_with("New bugs</a></nav><nav>own</nav></body>"));
        assert!(with_navigation("text", "queues").is_err());
    }
}
