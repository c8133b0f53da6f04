//! Judges each pair of a broken and a fixed version, and writes the page about them.

use std::collections::BTreeSet;

use maud::{Html, html};

use super::Row;
use super::lanes::lanes;
use super::parts::{cards, cell, columns, count, package, packages, prose};
use crate::packages::case::{Bugs, CaseKeys};
use crate::packages::result::{Finding, Run};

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
    fn label(self) -> Html {
        let (class, mark, text) = match self {
            Detection::Found => ("good", "✓", "found"),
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
    false_alarms: BTreeSet<String>,
}

fn judge(keys: &CaseKeys, expected: &str, broken: &Run, fixed: &Run) -> Judgement {
    let is_expected = |run: &Run| run.report.findings.iter().any(|it| it.is(expected));
    let damage = |run: &Run| -> BTreeSet<String> { run.damage().map(|it| it.1.to_owned()).collect() };
    let detection = match (is_expected(broken), is_expected(fixed)) {
        (true, true) => Detection::OnBoth,
        (true, false) if fixed.is_clear() => Detection::Found,
        (true, false) => Detection::Unconfirmed,
        _ if fixed.is_clear() && !damage(broken).is_subset(&damage(fixed)) => Detection::OtherName,
        _ if broken.is_clear() => Detection::Missed,
        _ => Detection::Unclear,
    };
    let unexplained =
        fixed.damage().filter(|(_, label)| !keys.also_true.iter().any(|it| label.contains(&it.finding)));
    Judgement { detection, false_alarms: unexplained.map(|it| it.1.to_owned()).collect() }
}

fn latest(row: &Row) -> Judgement {
    judge(&row.case.keys, &row.case.keys.finding, row.run("broken"), row.run("fixed"))
}

fn first(row: &Row) -> Judgement {
    let run = |role| row.result.first.get(role).unwrap_or(row.run(role));
    let keys = &row.case.keys;
    judge(keys, keys.first_finding.as_ref().unwrap_or(&keys.finding), run("broken"), run("fixed"))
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

fn bug(keys: &CaseKeys) -> Html {
    prose(if let Bugs::Known(bug) = &keys.bug { bug } else { "" })
}

fn figures(rows: &[Row]) -> Html {
    let found = |judge: fn(&Row) -> Judgement, only_new: bool| {
        let rows: Vec<&Row> = rows.iter().filter(|row| !(only_new && row.case.keys.seen_before)).collect();
        let found = rows.iter().filter(|row| judge(row).detection == Detection::Found);
        format!("{} of {}", found.count(), rows.len())
    };
    let alarms =
        |judge: fn(&Row) -> Judgement| rows.iter().filter(|it| !judge(it).false_alarms.is_empty()).count();
    let unclear = rows.iter().filter(|row| !row.run("fixed").is_clear()).count();
    cards(&[
        (found(latest, false), format!("bugs are found; {} in the first run", found(first, false))),
        (found(first, true), "bugs that were new to fencepost were found in the first run".to_owned()),
        (
            format!("{} of {}", alarms(latest), rows.len()),
            format!(
                "fixed versions get a false alarm; {} in the first run. {unclear} are unclear",
                alarms(first)
            ),
        ),
    ])
}

/// The finding that the pair expects of the broken version; `None` if it was missed.
fn expected<'a>(row: &'a Row) -> Option<&'a Finding> {
    row.run("broken").report.findings.iter().find(|it| it.is(&row.case.keys.finding))
}

/// Shows one found bug: of those whose story is whole and marks the damage, that with the fewest steps.
fn example(rows: &[Row]) -> Html {
    let found = rows.iter().filter(|row| latest(row).detection == Detection::Found);
    let is_whole = |it: &Finding| {
        let has_damage = it.is_harm && it.story.iter().any(|step| step.wrong.is_some());
        has_damage && it.omitted_steps == 0 && it.story.iter().all(|step| !step.text.contains('…'))
    };
    let stories = found.filter_map(|row| Some((row, expected(row)?))).filter(|(_, it)| is_whole(it));
    html! {
        @if let Some((row, finding)) = stories.min_by_key(|(_, it)| it.story.len()) {
            section {
                h2 { "An example: " a href=(row.file()) { (row.case.package.name) " " (row.case.keys.broken) } }
                p { (bug(&row.case.keys)) " fencepost reports: " b { (prose(&finding.what)) "." } }
                (lanes(&finding.story))
            }
        }
    }
}

fn method(rows: &[Row]) -> Html {
    let runs = || rows.iter().flat_map(|row| row.result.latest.values());
    let cores: BTreeSet<usize> = runs().map(|run| run.cores).collect();
    let cores: Vec<String> = cores.into_iter().map(|cores| count(cores, "core")).collect();
    let costs = format!(
        "In the median, a program has {:.0} lines, and a version takes {:.0} s on {} and {:.0} s of processor time.",
        median(rows.iter().map(|row| lines(row) as f64)),
        median(runs().map(|run| run.wall_seconds)),
        cores.join(" or "),
        median(runs().map(|run| run.processor_seconds)),
    );
    html! {
        section #method {
            h2 { "How this was measured" }
            p {
                "A bug counts as found only for the right reason: the expected finding appears with the broken version, and a complete search of the "
                "fixed version lacks it. Other damage in the fixed version is a false alarm, unless the bug's details say why it is true."
            }
            p {
                "The expected findings and these reasons are model-labelled, and some were added or changed after the run. The bugs are no "
                "random sample: each needs an installable package, and a server that fencepost supports."
            }
            p { (costs) " Times include waiting for a processor that other work uses too." }
            p { "A result stays until its case is run again, so the results come from different releases of fencepost." }
        }
    }
}

/// The title and the body of the page.
pub fn index(rows: &[Row]) -> (&'static str, Html) {
    let groups = [
        (
            false,
            "Bugs that were new to fencepost",
            "They were chosen after `try` was built. The first run of each is a fair test.",
        ),
        (
            true,
            "Bugs that were known while fencepost was built",
            "fencepost was developed with these at hand, so they prove less.",
        ),
    ];
    let body = html! {
        p {
            "We ran " code { "fencepost try" } " on " (count(rows.len(), "known bug")) " of " (packages(rows)) ". "
            "One command tests the broken and the fixed version with a small program of ours. "
            a href="#method" { "The method" } " says what counts as found."
        }
        (figures(rows))
        (example(rows))
        @for (is_seen, title, meaning) in groups {
            section {
                h2 { (title) }
                p { (prose(meaning)) }
                table.stack.pairs {
                    (columns(&["Package", "Bug", "Result"]))
                    tbody { @for row in rows.iter().filter(|row| row.case.keys.seen_before == is_seen) { (table_row(row)) } }
                }
            }
        }
        (method(rows))
    };
    ("Does fencepost find known bugs?", body)
}

fn table_row(row: &Row) -> Html {
    let (keys, fixed) = (&row.case.keys, row.run("fixed"));
    let (latest, first) = (latest(row), first(row));
    let result = html! {
        b { (latest.detection.label()) }
        @if !latest.false_alarms.is_empty() { small { "False alarms: " span.bad { "✗ " } (Vec::from_iter(latest.false_alarms.clone()).join(", ")) } }
        @if !fixed.is_clear() && latest.detection != Detection::Unconfirmed { small { "The fixed version is unclear" } }
        @if first != latest {
            small {
                "First run: " (first.detection.label())
                @if !first.false_alarms.is_empty() { ", with " (count(first.false_alarms.len(), "false alarm")) }
            }
        }
    };
    html! {
        tr {
            th scope="row" { (package(row, &format!("{} → {}", keys.broken, keys.fixed))) }
            td { (bug(keys)) (details(row)) }
            (cell(row, "Result", &result))
        }
    }
}

/// The source of a bug, and the labels by which its runs are judged.
fn details(row: &Row) -> Html {
    let (keys, fixed) = (&row.case.keys, row.run("fixed"));
    html! {
        details {
            summary { "Details" }
            p { "Source: " (prose(&keys.source)) }
            p { "The expected finding is " code { (keys.finding) } ". " (prose(&keys.note)) }
            @for true_one in keys.also_true.iter().filter(|it| fixed.damage().any(|(_, label)| label.contains(&it.finding))) {
                p { code { (true_one.finding) } " is true of the fixed version too. " (prose(&true_one.why)) }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packages::case::Explanation;

    /// A run with one damage for each word. `?` makes it unclear instead.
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
            let judgement = judge(&keys, "no-lock", &run(broken), &run(fixed));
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
