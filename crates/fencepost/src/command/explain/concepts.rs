//! Help pages for fencepost's concepts, the words in its reports, fault targets, and the values of settings.

use super::page::{Category, Page};
use super::terms;
use fencepost_model::{SettingKind, SettingValue};
use fencepost_scenario::{TRANSPORTS, Vocabulary};
use fencepost_sweep::{Catalogue, ScenarioIndex};
use std::collections::BTreeMap;

pub(super) fn pages(vocabulary: &Vocabulary) -> Vec<Page> {
    let mut pages: Vec<Page> = Vec::new();
    for category in [Category::Grid, Category::Concept] {
        pages.extend(terms::of(category).map(|term| Page::new(term.name, category, &term.text)));
    }
    pages.extend(terms::of(Category::Report).map(|term| {
        Page::new(term.name, Category::Report, &term.text)
            .row("where", "results of `fencepost run` and `fencepost replay`")
    }));
    pages.extend(terms::of(Category::Target).map(|term| target(term.name, &term.text)));
    pages.extend(roles(vocabulary));
    pages.extend(values(vocabulary));
    pages
}

fn target(name: &str, about: &str) -> Page {
    Page::new(name, Category::Target, about)
        .row("where", "`who` and `from` of [[fault]]")
        .row("example", format!("pause = {{ who = \"{name}\", hold = \"2s\" }}"))
}

/// Returns a help page for each server role, such as `replica`, listing the locks that use it.
fn roles(vocabulary: &Vocabulary) -> impl Iterator<Item = Page> {
    let mut roles: BTreeMap<&str, Page> = BTreeMap::new();
    for lock in &vocabulary.systems {
        for (role, about) in lock.roles {
            let new = || target(role, "the machine with this role. If there are several, a random one");
            let page = roles.remove(role).unwrap_or_else(new);
            roles.insert(role, page.row(lock.name, *about));
        }
    }
    roles.into_values()
}

/// Returns a help page for each named value that a lock setting accepts, and for each network transport.
fn values(vocabulary: &Vocabulary) -> Vec<Page> {
    let mut pages: Vec<Page> = Vec::new();
    for lock in &vocabulary.systems {
        for spec in lock.settings {
            let SettingKind::Word(words) = spec.kind else { continue };
            for (word, about) in words {
                let is_default = (spec.default)() == SettingValue::Word((*word).to_owned());
                let default = if is_default { "yes" } else { "" };
                let example = format!("settings = {{ {} = \"{word}\" }}", spec.name);
                let page = Page::new(*word, Category::Value, format!("{}: {about}", spec.about));
                let page = page.row("where", format!("`{}` of `{}`", spec.name, lock.name));
                pages.push(page.row("default", default).row("example", example));
            }
        }
    }
    let transport = |(name, about): &(&str, &str)| {
        Page::new(*name, Category::Value, *about)
            .row("where", "`transport` of [workload]: how messages reach the resource")
            .row("example", format!("transport = \"{name}\""))
    };
    pages.extend(TRANSPORTS.iter().map(transport));
    pages
}

/// Returns pages for all valid scenarios. `fencepost run` reports the invalid ones.
pub(super) fn scenarios(catalogue: &Catalogue, index: &ScenarioIndex) -> Vec<Page> {
    let vocabulary = catalogue.vocabulary();
    let page = |source: &fencepost_sweep::ScenarioSource| {
        let scenario = source.parse(&vocabulary).ok()?;
        let names: Vec<&str> = scenario.variants.iter().map(|variant| variant.name.as_str()).collect();
        let page = Page::new(&scenario.id, Category::Scenario, &scenario.title).paragraph(&scenario.about);
        let page = page.row("where", &source.path).row("variants", names.join(", "));
        Some(page.row("example", format!("fencepost run {}", scenario.id)))
    };
    index.sources().iter().filter_map(page).collect()
}
