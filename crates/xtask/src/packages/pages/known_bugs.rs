//! Judges each pair of a broken and a fixed version, and writes the page about them.

use std::collections::BTreeSet;

use maud::{Markup, html};

use super::Row;
use super::parts::{cards, cell, columns, count, package, packages, prose};
use super::runs::anchor;
use crate::packages::case::{Bugs, CaseKeys};
use crate::packages::result::Run;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Detection {
    /// The expected finding appears with the broken version, and a whole search of the fixed one lacks it.
    Found,
    /// It appears with the broken version, but the search of the fixed one has no clear result.
    Unconfirmed,
    OnBoth,
    /// Only the broken version shows some damage, but not under the expected name.
    OtherName,
    Unclear,
    Missed,
}

impl Detection {
    fn label(self) -> Markup {
        let (class, mark, text) = match self {
            Detection::Found => ("good", "✓", "found, for the right reason"),
            Detection::Unconfirmed => ("open", "△", "found, but the fixed version is unclear"),
            Detection::OnBoth => ("open", "△", "reported for both versions"),
            Detection::OtherName => ("open", "△", "found, under another name"),
            Detection::Unclear => ("bad", "✗", "missed: the result is unclear"),
            Detection::Missed => ("bad", "✗", "missed"),
        };
        html! { span class=(class) { (mark) } " " (text) }
    }
}

/// The judgement of one run with each version.
#[derive(Debug, PartialEq)]
struct Judgement {
    detection: Detection,
    /// The damage that is reported for the fixed version, and is not known to be true of it.
    false_alarms: Vec<String>,
}

fn judge(keys: &CaseKeys, broken: &Run, fixed: &Run) -> Judgement {
    let is_expected = |run: &Run| run.report.findings.iter().any(|it| it.is(&keys.finding));
    let damage = |run: &Run| -> BTreeSet<String> { run.damage().into_iter().map(str::to_owned).collect() };
    let detection = match (is_expected(broken), is_expected(fixed)) {
        (true, true) => Detection::OnBoth,
        (true, false) if fixed.is_clear() => Detection::Found,
        (true, false) => Detection::Unconfirmed,
        _ if fixed.is_clear() && !damage(broken).is_subset(&damage(fixed)) => Detection::OtherName,
        _ if broken.is_clear() => Detection::Missed,
        _ => Detection::Unclear,
    };
    let is_false = |name: &String| !keys.also_true.iter().any(|it| it.explains(name));
    Judgement { detection, false_alarms: damage(fixed).into_iter().filter(is_false).collect() }
}

fn latest(row: &Row) -> Judgement {
    judge(&row.case.keys, row.run("broken"), row.run("fixed"))
}

fn first(row: &Row) -> Judgement {
    let run = |role| row.result.first.get(role).unwrap_or(row.run(role));
    judge(&row.case.keys, run("broken"), run("fixed"))
}

/// The lines of the programs that are not blank.
fn lines(row: &Row) -> usize {
    row.sources.values().flat_map(|text| text.lines()).filter(|line| !line.trim().is_empty()).count()
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    let middle = |index: usize| values.get(index / 2).copied().unwrap_or_default();
    (middle(values.len()) + middle(values.len().saturating_sub(1))) / 2.0
}

fn bug(keys: &CaseKeys) -> Markup {
    prose(if let Bugs::Known(bug) = &keys.bug { bug } else { "" })
}

fn figures(rows: &[Row]) -> Markup {
    let found = |judge: fn(&Row) -> Judgement, only_new: bool| {
        let rows: Vec<&Row> = rows.iter().filter(|row| !(only_new && row.case.keys.seen_before)).collect();
        let found = rows.iter().filter(|row| judge(row).detection == Detection::Found);
        format!("{} of {}", found.count(), rows.len())
    };
    let alarms =
        |judge: fn(&Row) -> Judgement| rows.iter().filter(|it| !judge(it).false_alarms.is_empty()).count();
    let runs = || rows.iter().flat_map(|row| row.result.latest.values());
    let cores: BTreeSet<usize> = runs().map(|run| run.cores).collect();
    let cores: Vec<String> = cores.into_iter().map(|cores| count(cores, "core")).collect();
    let unclear = rows.iter().filter(|row| !row.run("fixed").is_clear()).count();
    cards(&[
        (
            found(latest, false),
            format!("found for the right reason; {} in the first run", found(first, false)),
        ),
        (found(first, true), "pairs that were new to fencepost were found in the first run".to_owned()),
        (
            format!("{} of {}", alarms(latest), rows.len()),
            format!(
                "fixed versions get a false alarm; {} in the first run. Unclear results: {unclear}",
                alarms(first)
            ),
        ),
        (
            format!("{:.0} s", median(runs().map(|run| run.wall_seconds))),
            format!(
                "median time for a version, on {}, with {:.0} s of processor time. Median set-up: {:.0} lines",
                cores.join(" or "),
                median(runs().map(|run| run.processor_seconds)),
                median(rows.iter().map(|row| lines(row) as f64))
            ),
        ),
    ])
}

/// The title and the body of the page.
pub fn index(rows: &[Row]) -> (&'static str, Markup) {
    let groups = [
        (
            false,
            "Pairs that were new to fencepost",
            "They were chosen after `try` was built. The first run of each is a fair test.",
        ),
        (
            true,
            "Pairs that were known while try was built",
            "fencepost was developed with these at hand, so they prove less.",
        ),
    ];
    let body = html! {
        p {
            "We ran " code { "fencepost try" } " on " (count(rows.len(), "known bug")) " of " (packages(rows)) ". "
            "Each has a small program of ours, and one command for the broken and the fixed version. "
            "Each result links to its story, and to the command that repeats it."
        }
        (figures(rows))
        p.note {
            "A bug is found for the right reason if the expected finding appears with the broken version, and a complete search of the "
            "fixed version lacks it. Other damage in the fixed version is a false alarm, unless the page of the pair says why it is true. "
            "The expected findings and these reasons are model-labelled, and some reasons were added after the run. The pairs are no random sample: each needs an installable "
            "package, and a server that fencepost supports. Times include waiting for a processor that other work uses too."
        }
        @for (is_seen, title, meaning) in groups {
            section {
                h2 { (title) }
                p { (prose(meaning)) }
                table.stack {
                    (columns(&["Package", "Bug", "Result", "First run", "False alarms", "Time: broken, fixed", "Set-up"]))
                    tbody { @for row in rows.iter().filter(|row| row.case.keys.seen_before == is_seen) { (table_row(row)) } }
                }
            }
        }
    };
    ("Does fencepost find known bugs?", body)
}

fn table_row(row: &Row) -> Markup {
    let (keys, broken, fixed) = (&row.case.keys, row.run("broken"), row.run("fixed"));
    let expected = broken.report.findings.iter().position(|it| it.is(&keys.finding));
    let story = expected.map_or("broken".to_owned(), |index| anchor("broken", index));
    let (latest, first) = (latest(row), first(row));
    let earlier = html! {
        @if first == latest { "the same" } @else {
            (first.detection.label())
            @if !first.false_alarms.is_empty() { small { (count(first.false_alarms.len(), "false alarm")) } }
        }
    };
    let time = html! {
        (format!("{:.0}\u{a0}s, {:.0}\u{a0}s", broken.wall_seconds, fixed.wall_seconds))
        small { (format!("processor: {:.0}\u{a0}s, {:.0}\u{a0}s", broken.processor_seconds, fixed.processor_seconds)) }
    };
    html! {
        tr {
            th scope="row" { (package(row, &format!("{} → {}", keys.broken, keys.fixed))) }
            td { (bug(keys)) }
            (cell(row, "Result", &story, &html! { (latest.detection.label()) small { "expected: " (keys.finding) } }))
            (cell(row, "First run", if row.result.first.is_empty() { &story } else { "first" }, &earlier))
            (cell(row, "False alarms", "fixed", &false_alarms(&latest, fixed)))
            (cell(row, "Time", "broken", &time))
            (cell(row, "Set-up", "programs", &html! { (lines(row)) "\u{a0}lines" }))
        }
    }
}

fn false_alarms(judgement: &Judgement, fixed: &Run) -> Markup {
    html! {
        @if !judgement.false_alarms.is_empty() { span.bad { "✗ " } (judgement.false_alarms.join(", ")) }
        @else if fixed.is_clear() { "none" } @else { "none, but the result is unclear" }
    }
}

pub fn summary(row: &Row) -> Markup {
    let (keys, judgement, damage) = (&row.case.keys, latest(row), row.run("fixed").damage());
    html! {
        p { (bug(keys)) " Source: " (prose(&keys.source)) }
        p { b { (judgement.detection.label()) "." } " The expected finding is " code { (keys.finding) } "." }
        p { "False alarms: " (false_alarms(&judgement, row.run("fixed"))) "." }
        @for true_one in keys.also_true.iter().filter(|it| damage.iter().any(|name| it.explains(name))) {
            p { code { (true_one.finding) } " is true of the fixed version too. " (prose(&true_one.why)) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packages::case::Explanation;
    use crate::packages::result::Finding;

    /// A run with one damage for each word. The word `?` makes it unclear instead.
    fn run(words: &str) -> Run {
        let mut run = Run::default();
        for word in words.split_whitespace().map(str::to_owned) {
            if word == "?" {
                run.report.unclear.push(word);
            } else {
                run.report.findings.push(Finding { names: vec![word], is_harm: true, ..Finding::default() });
            }
        }
        run
    }

    #[test]
    fn only_a_clear_difference_under_the_expected_name_counts() {
        let mut keys = CaseKeys::default();
        keys.finding = "no-lock".into();
        keys.also_true = vec![Explanation { finding: "lease-ran-out".into(), why: String::new() }];
        let cases = [
            ("no-lock:a ?", "lease-ran-out:a", Detection::Found, 0),
            ("no-lock:a", "deadlock:a", Detection::Found, 1),
            ("no-lock:a", "?", Detection::Unconfirmed, 0),
            ("no-lock:a", "no-lock:a", Detection::OnBoth, 1),
            ("wrong-key:a", "", Detection::OtherName, 0),
            ("lease-ran-out:a", "lease-ran-out:a", Detection::Missed, 0),
            ("lease-ran-out:a", "?", Detection::Missed, 0),
            ("?", "", Detection::Unclear, 0),
        ];
        for (broken, fixed, detection, alarms) in cases {
            let judgement = judge(&keys, &run(broken), &run(fixed));
            assert_eq!(
                (judgement.detection, judgement.false_alarms.len()),
                (detection, alarms),
                "{broken}, {fixed}"
            );
        }
    }

    #[test]
    fn the_median_of_an_even_number_of_values_lies_between_two() {
        assert_eq!(median([9.0, 1.0, 2.0].into_iter()), 2.0);
        assert_eq!(median([9.0, 1.0, 2.0, 4.0].into_iter()), 3.0);
    }
}
