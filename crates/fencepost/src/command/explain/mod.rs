//! `fencepost explain`: shows a help page for any term that users encounter.

mod concepts;
mod fixes;
mod page;
mod presets;
#[cfg(feature = "full")]
mod programs;
mod sql;
mod systems;
mod terms;
mod words;

use super::index;
use clap::Args;
use fencepost_model::lock_name;
use fencepost_report::formatting::distinct;
use fencepost_report::width::{TEXT, wrapped};
use fencepost_scenario::synonyms_of;
use fencepost_sweep::{Catalogue, Refused};
use page::{Category, Page};

#[derive(Debug, Args)]
pub(crate) struct ExplainArgs {
    /// Term such as `redlock`, `clock skew`, `fencing`, `lease-ran-out`, or an exit code such as
    /// `3` [default: list all terms]
    pub word: Vec<String>,
}

/// Terms that people know from elsewhere, and the names of their pages. Those for keys of scenario files are in
/// [`synonyms_of`].
const SYNONYMS: &[(&str, &str)] = &[
    ("quorum", "majority"),
    ("quorum", "paxos"),
    ("consensus", "raft"),
    ("determinism", "deterministic"),
    ("deterministic-simulation", "simulator"),
    ("simulation", "simulator"),
    ("workbench", "simulator"),
    ("mutual-exclusion", "exclusion"),
    ("two-holders", "exclusive-belief"),
    ("lost-update", "no-lost-update"),
    ("deadlock", "deadlock-free"),
    ("liveness", "progress"),
    ("regression-test", "regression"),
    ("shrink", "regression"),
    ("scenario-suite", "suite"),
    ("ci", "baseline"),
    ("ci", "regression"),
    ("fenced", "token"),
    ("fence", "token"),
    ("versioned", "if-version"),
    ("granted-twice", "exclusive-grant"),
    ("restored-backup", "restore"),
    ("advisory", "postgres-advisory"),
    ("postgres", "postgres-advisory"),
    ("cut", "partition"),
    ("stall", "outage"),
    ("beware", "limit"),
    ("claim", "guarantee"),
    ("promise", "guarantee"),
    ("tenure", "turn"),
    ("late-write", "delayed-write"),
    ("unavailable", "outage"),
    ("inside-the-claims", "within-its-assumptions"),
    ("outside-the-claims", "outside-its-assumptions"),
    ("fencing", "token"),
    ("fencing-token", "token"),
    ("injection-point", "place"),
    ("places", "place"),
    ("instance", "copy"),
    ("copies", "copy"),
    ("w1", "copy"),
    ("w2", "copy"),
    ("w3", "copy"),
];

pub(crate) fn explain(catalogue: &Catalogue, args: &ExplainArgs) -> Result<String, Refused> {
    let mut pages = words::pages(catalogue, &index(catalogue)?);
    pages.extend(
        args.word.iter().filter_map(|word| systems::cured(&catalogue.vocabulary(), &word.to_lowercase())),
    );
    if args.word.is_empty() { Ok(list_terms(&pages)) } else { explain_terms(&pages, &args.word) }
}

/// Returns the help pages for the terms on the command line. Adjacent words are read as one term where
/// possible, as in `bounded pause`.
fn explain_terms(pages: &[Page], words: &[String]) -> Result<String, Refused> {
    // The name of a finding continues with its subject, as in `no-lock:orders`.
    let term = |word: &String| match word.split_once(':') {
        Some((cause, _)) if pages.iter().all(|page| page.name != *word) => cause.to_owned(),
        _ => word.clone(),
    };
    let words: Vec<String> = words.iter().map(term).collect();
    let (mut rest, mut texts) = (&words[..], Vec::new());
    while !rest.is_empty() {
        let longest = (1..=rest.len())
            .rev()
            .find_map(|count| Some((count, explain_term(pages, &rest[..count].join(" ")).ok()?)));
        let Some((count, text)) = longest else { return explain_term(pages, &rest.join(" ")) };
        texts.push(text);
        rest = &rest[count..];
    }
    Ok(texts.join("\n"))
}

/// Returns the help text for one term, with a page for each of its meanings.
fn explain_term(pages: &[Page], word: &str) -> Result<String, Refused> {
    // Accept spaces in place of hyphens, because reports print some terms that way.
    let name = word.trim().replace([' ', '_'], "-").to_lowercase();
    let singulars = ["s", "es"].into_iter().filter_map(|ending| name.strip_suffix(ending));
    let lock = fencepost_scenario::own_name(&name);
    let mut meanings =
        std::iter::once(name.as_str()).chain(singulars).chain([&*lock]).map(|name| pages_of(pages, name));
    let Some(meant) = meanings.find(|meant| !meant.is_empty()) else {
        let names = pages.iter().map(|page| page.name.as_str());
        return Err(Refused::no_such("term", &name, names, "`fencepost explain` lists all terms"));
    };
    Ok(meant.into_iter().map(Page::render).collect::<Vec<_>>().join("\n"))
}

/// The pages with this name, followed by those of its synonyms.
fn pages_of<'a>(pages: &'a [Page], name: &str) -> Vec<&'a Page> {
    let mut names = vec![name];
    names.extend(SYNONYMS.iter().filter(|(other, _)| *other == name).map(|(_, ours)| *ours));
    if pages.iter().all(|page| page.name != name) {
        names.push(lock_name::stored(name));
    }
    let named = |name: &str| pages.iter().filter(|page| page.name == name).collect::<Vec<_>>();
    let found: Vec<&Page> = distinct(names).into_iter().flat_map(named).collect();
    // A scenario that is named after a fault does not hide that fault.
    if found.iter().any(|page| page.category != Category::Scenario) {
        return found;
    }
    // A fault's own page says enough, without those of the keys and hazards that share its name.
    let meanings = |name| {
        let all = named(name);
        let is_fault = all.iter().any(|page| page.category == Category::Fault);
        all.into_iter().filter(move |page| !is_fault || page.category == Category::Fault)
    };
    synonyms_of(name).into_iter().flat_map(meanings).chain(found).collect()
}

fn list_terms(pages: &[Page]) -> String {
    let mut text = String::new();
    for (category, _, several) in Category::ALL {
        let names =
            distinct(pages.iter().filter(|page| page.category == *category).map(|page| page.name.as_str()));
        if !names.is_empty() {
            text += &format!("{several}\n{}\n", wrapped("  ", "  ", &names.join(", "), TEXT));
        }
    }
    text + "Next  fencepost explain grid\n"
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_sweep::ScenarioIndex;
    use std::sync::LazyLock;

    pub(super) fn pages() -> &'static [Page] {
        static PAGES: LazyLock<Vec<Page>> = LazyLock::new(|| {
            let catalogue = crate::catalogue();
            words::pages(&catalogue, &ScenarioIndex::built_in(&catalogue))
        });
        &PAGES
    }

    #[test]
    fn every_category_has_terms_and_every_term_a_page() {
        let pages = pages();
        for (category, ..) in Category::ALL {
            let expected = !matches!(category, Category::Defect); // A build may have no lock with defects.
            assert!(!expected || pages.iter().any(|page| page.category == *category), "{category:?}");
        }
        for page in pages {
            let text =
                explain_term(pages, &page.name).unwrap_or_else(|_| panic!("{} has no page", page.name));
            assert!(text.lines().count() > 2, "{text}");
        }
    }

    /// Terms can be looked up exactly as they appear in tables, replays and scenario files.
    #[test]
    fn what_people_read_can_be_asked_for() {
        for word in [
            "tenure",
            "belief",
            "calm tail",
            "fencing token",
            "idempotency key",
            "within its assumptions",
            "not claimed",
            "not offered",
            "deferred",
            "holder",
            "store",
            "datagram",
            "aof-everysec",
            "pause-past-lease",
            "planted",
            "UNEXPECTED",
            "lease",
            "place",
            "fired:pause",
            "pause.hold",
            "owned-mutex",
        ] {
            assert!(explain_term(pages(), word).is_ok(), "{word}");
        }
    }

    /// Each word is typed without quotes, and the page that a newcomer needs comes first.
    #[test]
    fn everyday_words_lead_to_the_simulator() {
        let pages = pages();
        for (typed, first) in [
            ("Redlock", "redlock (lock)"),
            ("RAFT", "raft (lock)"),
            ("deterministic", "deterministic (term)"),
            ("crash", "kill (fault)"),
            ("crashes", "kill (fault)"),
            ("partition", "partition (fault)"),
            ("network partitions", "partition (fault)"),
            ("clock skew", "skew (fault)"),
            ("GC pause", "pause (fault)"),
            ("gc", "pause (fault)"),
            ("pause", "pause (fault)"),
            ("fencing tokens", "token (term)"),
            ("lost update", "no-lost-update (property)"),
            ("regression test", "regression (term)"),
            ("grid", "grid (term in the grid)"),
            ("exclusion", "exclusion (term in the grid)"),
            ("fencing", "fencing (term in the grid)"),
            ("data", "data (term in the grid)"),
            ("progress", "progress (term in the grid)"),
            ("held", "held (term in the grid)"),
        ] {
            let words: Vec<String> = typed.split(' ').map(str::to_owned).collect();
            let text = explain_terms(pages, &words).unwrap_or_else(|refused| refused.to_string());
            assert!(text.starts_with(first), "{typed}: {text}");
        }
        let quorum = explain_term(pages, "quorum").unwrap_or_default();
        assert!(quorum.contains("majority (term)") && quorum.contains(" (lock)"), "{quorum}");
        for (other, ours) in SYNONYMS {
            assert!(pages.iter().any(|page| page.name == *ours), "`{other}` leads nowhere");
        }
    }

    #[test]
    fn a_word_of_several_meanings_has_several_pages() {
        let text = explain_term(pages(), "duplicate").unwrap_or_default();
        assert!(text.starts_with("duplicate (fault)\n"), "{text}");
        assert!(text.contains("\nduplicate (key)\n"), "{text}");
    }

    #[test]
    fn a_preset_tells_what_each_option_is_here() {
        let text = explain_term(pages(), "redisson-rlock").unwrap_or_default();
        assert!(text.starts_with("redisson-rlock (preset)\n"), "{text}");
        let words: Vec<&str> = text.split_whitespace().collect();
        assert!(words.join(" ").contains("renew = lockWatchdogTimeout / 3"), "{text}");
    }

    /// The help page of each correct resource check (gate) shows example SQL; those of deliberately flawed
    /// checks do not.
    #[test]
    fn a_check_at_the_resource_is_shown_in_sql() {
        for (gate, word, _) in fencepost_model::Gate::ALL {
            let text = explain_term(pages(), word).unwrap_or_default();
            let is_shown = text.contains("UPDATE orders SET") || text.contains("CREATE UNIQUE INDEX");
            assert_eq!(is_shown, *word != "none" && !gate.is_flawed(), "{text}");
            // Code is indented, and is as wide as in the answer of `compare`.
            let width = |line: &str| if line.starts_with("    ") { 100 } else { TEXT };
            assert!(text.lines().all(|line| line.chars().count() <= width(line)), "{text}");
        }
    }

    #[test]
    fn each_fix_shows_its_own_code_with_its_conditions() {
        for (term, parts) in [
            ("idempotency key", ["idempotency_key=", "has to keep a key"]),
            ("claim-first", ["\"claimed\"", "no open transaction"]),
            ("resumable-steps", ["INSERT INTO steps", "same `job_id`"]),
            ("version-check", ["def update_order(", "def lead("]),
        ] {
            let text = explain_term(pages(), term).unwrap_or_default();
            assert!(parts.iter().all(|part| text.contains(part)) && !text.contains("run_tick"), "{text}");
            assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
        }
    }

    #[test]
    fn an_unknown_word_gets_the_nearest() {
        let text = explain_term(pages(), "exclusive-believe").expect_err("no such word").render(false);
        assert!(text.contains("did you mean `exclusive-belief`?"), "{text}");
        let text = explain_term(pages(), "quasiperiodic").expect_err("no such word").render(false);
        assert!(text.contains("`fencepost explain` lists all terms"), "{text}");
    }

    #[test]
    fn several_terms_are_explained_at_once() {
        let explain =
            |words: &str| explain_terms(pages(), &words.split(' ').map(str::to_owned).collect::<Vec<_>>());
        let text = explain("bounded pause holder").unwrap_or_default();
        assert!(
            text.starts_with("bounded-pause (assumption)") && text.contains("\nholder (target)"),
            "{text}"
        );
        let wrong = explain("holder bounded pauze").expect_err("there is no such term");
        assert!(wrong.to_string().contains("did you mean `bounded-pause`?"), "{wrong}");
    }

    #[test]
    fn the_list_has_every_term() {
        let pages = pages();
        let text = list_terms(pages);
        assert!(pages.iter().all(|page| text.contains(&page.name)));
        assert!(text.lines().all(|line| line.chars().count() <= TEXT), "{text}");
    }
}
