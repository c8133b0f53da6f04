//! Reads the explanations in `terms.txt`, and in `explain.txt` of each lock's folder.

use super::page::{Category, Page};
use std::sync::LazyLock;

pub(super) struct Term {
    pub category: Category,
    pub name: &'static str,
    /// The term's explanation from `terms.txt`. Empty if its help page is generated from the code instead.
    pub text: String,
    /// The facts shown below the explanation, as pairs of label and value.
    rows: Vec<(String, String)>,
}

static ALL: LazyLock<Vec<Term>> = LazyLock::new(|| {
    let sections = include_str!("terms.txt").split("\n== ").skip(1);
    let terms = sections.flat_map(|section| {
        let (category, terms) = section.split_once("\n\n").expect("a section has terms");
        let category = Category::named(category);
        terms.split("\n\n").map(move |term| Term::read(category, term))
    });
    let of_locks = fencepost_catalogue::EXPLANATIONS.iter().flat_map(|file| file.split("\n\n"));
    terms.chain(of_locks.map(|term| Term::read(Category::Lock, term))).collect()
});

impl Term {
    fn read(category: Category, term: &'static str) -> Term {
        let (name, body) = term.split_at(term.find('\n').expect("a term has an explanation"));
        let mut parts =
            body.split("\n  - ").map(|part| part.split_whitespace().collect::<Vec<_>>().join(" "));
        let text = parts.next().unwrap_or_default();
        let row = |part: String| {
            let (label, value) = part.split_once(": ").expect("a row has a label");
            (label.to_owned(), value.to_owned())
        };
        Term { category, name, text, rows: parts.map(row).collect() }
    }
}

/// The terms in this category, in the order of `terms.txt`.
pub(super) fn of(category: Category) -> impl Iterator<Item = &'static Term> {
    ALL.iter().filter(move |term| term.category == category)
}

/// The explanation of a term; empty if there is none.
pub(super) fn text(category: Category, name: &str) -> &'static str {
    of(category).find(|term| term.name == name).map_or("", |term| &term.text)
}

/// Adds the labelled facts that `terms.txt` has for the page's term, if any.
pub(super) fn with_rows(page: Page) -> Page {
    let term = of(page.category).find(|term| term.name == page.name);
    // Real systems and users' own locks have no term.
    if term.is_none() && page.category == Category::Lock {
        let command = format!("fencepost verify {}", page.name);
        return page.row("try", command);
    }
    let rows = term.into_iter().flat_map(|term| &term.rows);
    rows.fold(page, |page, (label, value)| page.row(label, value))
}

#[cfg(test)]
mod tests {
    use super::super::tests::pages;
    use super::*;
    use crate::cli::Cli;
    use clap::Parser;

    const WITH_ADVICE: [Category; 5] =
        [Category::Property, Category::Assumption, Category::Fault, Category::Lock, Category::Exit];

    /// Every entry of `terms.txt` has a page, so a renamed term cannot silently lose its explanation.
    #[test]
    fn every_term_has_a_page_and_every_page_its_advice() {
        let pages = pages();
        for term in ALL.iter() {
            let is_shown =
                pages.iter().any(|page| (page.category, page.name.as_str()) == (term.category, term.name));
            assert!(is_shown, "{:?} {} is no term any more", term.category, term.name);
        }
        for page in pages.iter().filter(|page| WITH_ADVICE.contains(&page.category)) {
            let advice = of(page.category).filter(|term| term.name == page.name && term.rows.len() == 3);
            // The advice about a fault is a part of its declaration.
            assert_eq!(
                advice.count(),
                usize::from(page.category != Category::Fault),
                "{:?} {}",
                page.category,
                page.name
            );
            assert!(page.render().lines().count() >= 7, "{}", page.render());
        }
    }

    #[test]
    fn every_property_and_assumption_is_explained() {
        for category in [Category::Property, Category::Assumption] {
            of(category).for_each(|term| assert!(!term.text.is_empty(), "{}", term.name));
        }
    }

    #[test]
    fn every_command_can_be_typed() {
        let of_terms = ALL.iter().flat_map(|term| &term.rows).filter(|(label, _)| label == "try");
        let of_faults = fencepost_model::FaultKind::ALL.iter().map(|(kind, ..)| kind.facts().example);
        for command in of_terms.map(|(_, command)| command.as_str()).chain(of_faults) {
            assert!(Cli::try_parse_from(command.split(' ')).is_ok(), "{command}");
        }
    }
}
