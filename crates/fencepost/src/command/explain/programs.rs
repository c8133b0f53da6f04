//! Help pages for the words of `fencepost try`.

use super::page::{Category, Page};
use super::terms;
use crate::command::try_program::Options;
use fencepost_report::program::causes::{Cause, Note};
use fencepost_report::program::facts::{Situation, Store};

/// Returns the pages for the terms, findings and faults.
pub(super) fn pages() -> Vec<Page> {
    let written = |category| terms::of(category).map(move |term| Page::new(term.name, category, &term.text));
    let usual = Situation { store: Store::Postgres, has_stale_read: true, ..Situation::default() };
    let causes = Cause::ALL.iter().map(|(cause, name, why)| (*name, *why, cause.cure(&usual)));
    let of_workers = Cause::ALL
        .iter()
        .filter_map(|(cause, name, _)| cause.in_workers().map(|[why, cure]| (*name, why, cure.to_owned())));
    let cause = |category, (name, why, cure): (&str, &str, String)| {
        let accept = format!("accept = [\"{name}\"], in the try file");
        Page::new(name, category, why).row("cure", cure).row("to accept", accept)
    };
    let note = |(_, name, about): &(Note, &str, &str)| {
        Page::new(*name, Category::Note, *about)
            .row("to forbid", format!("forbid = [\"{name}\"], in the try file"))
    };
    written(Category::TryTerm)
        .chain(causes.filter(|(.., cure)| !cure.is_empty()).map(|texts| cause(Category::Cause, texts)))
        .chain(of_workers.map(|texts| cause(Category::WorkerCause, texts)))
        .chain(Note::ALL.iter().map(note))
        .chain(written(Category::TryFault))
        .collect()
}

/// Returns a page for each key of a try file.
pub(super) fn keys() -> Vec<Page> {
    let schema = Options::schema();
    let page = |(key, property): (&String, &serde_json::Value)| {
        let place = if key == "program" { "after `--`".to_owned() } else { format!("--{key}") };
        Page::new(key, Category::TryKey, property["description"].as_str().unwrap_or_default())
            .row("command line", place)
    };
    schema["properties"].as_object().into_iter().flatten().map(page).collect()
}

#[cfg(test)]
mod tests {
    use super::super::explain_terms;
    use super::*;
    use fencepost_report::program::facts::{Evidence, Role, RoleOf};
    use fencepost_report::program::{TryFinding, TryReport, finding_text, summary};
    use fencepost_try::fault::InjectedFault;

    fn assert_explained(category: Category, words: impl IntoIterator<Item = String>) {
        let pages = pages();
        for word in words {
            let is_known = pages.iter().any(|page| page.category == category && page.name == word);
            assert!(is_known, "terms.txt lacks the {category:?} `{word}`");
        }
    }

    #[test]
    fn every_fault_that_can_be_typed_is_explained() {
        let schema = Options::schema();
        let kinds: Vec<String> =
            serde_json::from_value(schema["properties"]["faults"]["anyOf"][0]["enum"].clone()).unwrap();
        assert_explained(Category::TryFault, kinds);
        assert_explained(Category::TryFault, InjectedFault::KINDS.map(|fault| fault.name().to_owned()));
    }

    /// The report sets every field, so the compiler asks for a new one here. All texts are numbers, so each word
    /// in the left margin is a label.
    #[test]
    fn every_label_of_a_report_is_explained() {
        let (one, some, list) = (|| "1".to_owned(), || Some("1".to_owned()), || vec!["1".to_owned()]);
        let finding = |is_harm, is_accepted, needs| TryFinding {
            is_harm,
            is_accepted,
            needs,
            names: list(),
            why: some(),
            remedy: some(),
            repeat: one(),
            ..TryFinding::default()
        };
        let (broken, known) = (finding(true, false, some()), finding(false, true, some()));
        let report = TryReport {
            command: one(),
            setting: one(),
            whole_setting: some(),
            calm: one(),
            findings: vec![broken.clone(), known, finding(false, false, some()), finding(false, false, None)],
            tolerance: some(),
            advised: some(),
            tried: list(),
            tried_counts: Default::default(),
            workers: None,
            untried: some(),
            unclear: list(),
            is_complete: true,
            masked: list(),
            roles: vec![RoleOf { name: one(), role: Role::Lock, evidence: Evidence::Guessed }],
            runs: 1,
            contacts: list(),
            files: list(),
            races: Vec::new(),
        };
        let clean = TryReport { tried: list(), ..TryReport::default() };
        let text = [
            finding_text(&TryFinding { race: some(), ..broken }),
            summary(&report, None, true),
            summary(&clean, None, true),
        ]
        .concat();
        let text = anstream::adapter::strip_str(&text).to_string().to_lowercase();
        let first_words = text.lines().filter_map(|line| line.split(' ').next());
        let labels: Vec<String> =
            first_words.filter(|word| word.starts_with(char::is_alphabetic)).map(str::to_owned).collect();
        assert!(labels.len() > 15, "{text}");
        assert_explained(Category::TryTerm, labels);
    }

    #[test]
    fn a_name_is_explained_as_the_report_prints_it() {
        for (printed, title) in [
            ("no-lock:orders", "no-lock (cause"),
            ("not-covered:orders", "not-covered (cause"),
            ("no-leader:after-kill", "no-leader (cause"),
            ("skipped-tick:after-kill", "skipped-tick (note"),
            ("BROKEN", "broken (term"),
            ("w2", "copy (term"),
        ] {
            let text = explain_terms(&pages(), &[printed.to_owned(), "place".to_owned()]).unwrap_or_default();
            assert!(text.starts_with(title) && text.contains("\nplace (term"), "{printed}: {text}");
        }
    }

    #[test]
    fn the_manual_names_every_finding_fault_and_key() {
        let manual = concat!(
            include_str!("../../../../../real/docs/try-reference.md"),
            include_str!("../../../../../real/docs/try-workers.md")
        );
        for page in pages().iter().chain(&keys()).filter(|page| page.category != Category::TryTerm) {
            assert!(
                manual.contains(&format!("`{}`", page.name)),
                "real/docs/try-reference.md lacks `{}`",
                page.name
            );
        }
    }
}
