//! The pages of the fixes that `compare` recommends, each with its code.

use super::page::{Category, Page};
use fencepost_job::{Fix, JobKind};
use fencepost_report::formatting::either;
use fencepost_report::recipe::{DataStore, RecipeFor};

pub(super) fn pages() -> Vec<Page> {
    Fix::ALL.iter().filter_map(|(fix, ..)| page(*fix)).collect()
}

/// The code of a fix for PostgreSQL; `None` if it needs none.
pub(super) fn code(fix: Fix, kind: JobKind) -> Option<String> {
    RecipeFor { fix, lock: "postgres-advisory", kind }.in_store(DataStore::Postgres)
}

fn page(fix: Fix) -> Option<Page> {
    let kinds = JobKind::ALL.iter().map(|(kind, ..)| *kind).filter(|kind| kind.facts().fixes.contains(&fix));
    let recipes = Vec::from_iter(kinds.filter_map(|kind| Some((kind, code(fix, kind)?))));
    if recipes.is_empty() {
        return None;
    }
    let with_heading =
        |(kind, code): &(JobKind, String)| format!("# For a job that {}:\n{code}", kind.meaning());
    let code = Vec::from_iter(recipes.iter().map(with_heading)).join("\n");
    let workloads = either(recipes.iter().map(|(kind, _)| format!("`--workload {}`", kind.word())));
    let page = Page::new(fix.term(), Category::Fix, fix.meaning())
        .row("where", format!("`compare` runs it for {workloads}"))
        .row("only if", fix.condition().unwrap_or_default());
    Some(page.code(code))
}
