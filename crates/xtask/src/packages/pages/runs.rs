//! The page of one case: its runs with their stories and commands, and its programs.

use maud::{Markup, html};

use super::Row;
use super::parts::{count, document, prose};
use crate::packages::result::{Finding, Run, Step, Verdict};

/// `summary` is the judgement of the case, which depends on its report.
pub fn page(row: &Row, summary: &Markup) -> String {
    let (case, id) = (row.case, &row.case.keys.id);
    let body = html! {
        (summary)
        @if !case.keys.note.is_empty() { p { (prose(&case.keys.note)) } }
        @for (role, version) in case.versions() {
            section id=(role) {
                h2 { "The " (role) " version, " (version) }
                (search(row.run(role), role, &format!("{id}/{role}")))
            }
        }
        @if !row.result.first.is_empty() {
            section id="first" {
                h2 { "The first result, before any change of fencepost" }
                @for (role, run) in &row.result.first {
                    details {
                        summary { "The " (role) " version, " (run.package_version) }
                        (search(run, &format!("first-{role}"), &format!("{id}/{role}")))
                    }
                }
            }
        }
        section id="programs" {
            h2 { "Run it yourself" }
            p { "This command installs the package and repeats the search:" }
            pre { "cargo xtask packages --check --only " (id) }
            p { (prose(&format!("The programs are in `tests/packages/{}`, and use {}.", case.folder_name(), case.package.repository))) }
            @for (name, text) in &row.sources { details { summary { code { (name) } } pre { (text) } } }
        }
    };
    let versions: Vec<&str> = case.versions().into_iter().map(|(_, version)| version).collect();
    document(&format!("{} {}", case.package.name, versions.join(" → ")), &body)
}

/// The anchor of a run's finding on the page of its case.
pub fn anchor(role: &str, index: usize) -> String {
    format!("{role}-{}", index + 1)
}

fn search(run: &Run, role: &str, selection: &str) -> Markup {
    let report = &run.report;
    let variables: String =
        run.env.iter().map(|(name, value)| format!("{name}={} ", quoted(value))).collect();
    let commands = format!("{}\n{variables}fencepost try {}", run.install, run.options);
    html! {
        @match run.verdict {
            Verdict::Ok => p { b.good { "ok" } " None of the faults that were tried did damage." },
            Verdict::Refused => p { b.open { "No result." } " fencepost ended with an error." },
            Verdict::Broken | Verdict::Unclear => {},
        }
        @for unclear in &report.unclear { p { b.open { "Unclear: " } (prose(unclear)) } }
        @if let Some(tolerance) = &report.tolerance { p { (tolerance) } }
        @for (index, found) in report.findings.iter().enumerate() { (finding(found, &anchor(role, index), selection)) }
        p.note {
            @if !report.tried.is_empty() { "Tried: " (report.tried.join(", ")) ". " }
            @if let Some(untried) = &report.untried { (prose(untried)) }
        }
        details {
            summary { "How this search was run" }
            pre { (commands.replace("${VERSION}", "$VERSION").replace("$VERSION", &run.package_version)) }
            @if !report.setting.is_empty() { p { (prose(&report.setting)) ". " (prose(&report.calm)) } }
            p { (format!("It took {:.0} s on {}, and {:.0} s of processor time.", run.wall_seconds, count(run.cores, "core"), run.processor_seconds)) }
        }
    }
}

fn finding(finding: &Finding, anchor: &str, selection: &str) -> Markup {
    html! {
        h3 id=(anchor) { @if finding.is_harm { span.bad { "Damage: " } } @else { span.open { "Note: " } } (prose(&finding.what)) }
        p {
            @for name in &finding.names { code { (name) } " " }
            @if !finding.after.is_empty() { "Needs: " (finding.after.join("; ")) "." }
        }
        (lanes(&finding.story))
        @if finding.omitted_steps > 0 { p.note { "The replay shows " (count(finding.omitted_steps, "more step")) "." } }
        @if let Some(why) = &finding.why { p { (prose(why)) } }
        details {
            summary { "Replay this run" }
            pre { "cargo xtask packages --only " (selection) " --exec " (quoted(&finding.repeat)) }
        }
    }
}

/// Draws a story with one column for each copy and server, and time going down.
pub fn lanes(story: &[Step]) -> Markup {
    let is_copy = |who: &str| who.strip_prefix('w').is_some_and(|number| number.parse::<u32>().is_ok());
    let mut lanes: Vec<&str> = story.iter().map(|step| step.who.as_str()).collect();
    lanes.sort_by_key(|who| (!is_copy(who), *who));
    lanes.dedup();
    html! {
        table.lanes {
            thead { tr {
                th scope="col" { "time" }
                @for who in &lanes { th scope="col" { (who) @if is_copy(who) { small { "copy " (who[1..]) " of the program" } } } }
            } }
            @for step in story {
                tr {
                    td { (step.at) " s" }
                    @for who in &lanes {
                        @if *who == step.who {
                            td.step.wrong[step.wrong.is_some()] data-label=(who) {
                                (step.text) @if let Some(wrong) = &step.wrong { " " b.bad { "✗\u{a0}" (wrong) } }
                            }
                        } @else { td {} }
                    }
                }
            }
        }
        @if story.iter().any(|step| step.text.contains('…')) { p.note { "Steps with … were recorded only that far." } }
    }
}

/// Makes a text one word of a shell command.
fn quoted(text: &str) -> String {
    if text.contains(['"', '$', '`', '!']) || text.contains("\\\\") || text.ends_with('\\') {
        format!("'{}'", text.replace('\'', r"'\''"))
    } else {
        format!("\"{text}\"")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_step_stands_in_the_lane_of_its_copy() {
        let step = |who: &str, text: &str| Step { who: who.into(), text: text.into(), ..Step::default() };
        let html =
            lanes(&[step("redis", "expires"), step("w2", "a < b"), step("w1", "commits")]).into_string();
        let lane_of = |text| {
            let row = html.split("<tr>").find(|row| row.contains(text)).expect("the step has a row");
            row.split("<td").skip(2).position(|cell| cell.contains(text))
        };
        assert_eq!(["commits", "a &lt; b", "expires"].map(lane_of), [0, 1, 2].map(Some));
    }

    #[test]
    fn a_shell_reads_a_quoted_command_back() {
        for text in [r"try --effect 'order (\d+)' -- a", r#"--send 'curl "$URL/$(cat a)"'"#, r"a\\b\"] {
            let mut shell = std::process::Command::new("/bin/sh");
            shell.args(["-c", &format!("printf %s {}", quoted(text))]);
            assert_eq!(crate::process::output_of(&mut shell).expect("a shell starts"), text);
        }
    }
}
