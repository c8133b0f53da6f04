//! The page of one case: its runs with their stories and commands, and its programs.

use maud::{Markup, html};

use super::Row;
use super::parts::{count, document, prose};
use crate::packages::result::{Finding, Run, Verdict};

/// `summary` is the judgement of the case, which depends on its report.
pub fn page(row: &Row, summary: &Markup) -> String {
    let (case, id) = (row.case, &row.case.keys.id);
    let body = html! {
        (summary)
        @if !case.keys.note.is_empty() { p { (prose(&case.keys.note)) } }
        p { "This command installs the package and repeats the search:" }
        pre { "cargo xtask packages --check --only " (id) }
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
            h2 { "The programs" }
            p { (prose(&format!("They are in `tests/packages/{}`, and use {}.", case.folder_name(), case.package.repository))) }
            @for (name, text) in &row.sources { details { summary { code { (name) } } pre { (text) } } }
        }
    };
    let title = format!("{}: {id}", case.package.name);
    document(&title, &html! { a href="index.html" { "All results" } }, &body)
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
        pre { (commands.replace("${VERSION}", "$VERSION").replace("$VERSION", &run.package_version)) }
        @if !report.setting.is_empty() { p { (prose(&report.setting)) ". " (prose(&report.calm)) } }
        @match run.verdict {
            Verdict::Ok => p { b.good { "ok" } " None of the faults that were tried did damage." },
            Verdict::Refused => p { b.open { "No result." } " fencepost ended with an error." },
            Verdict::Broken | Verdict::Unclear => {},
        }
        @for unclear in &report.unclear { p { b.open { "Unclear: " } (prose(unclear)) } }
        @if let Some(tolerance) = &report.tolerance { p { (tolerance) } }
        p.note {
            @if !report.tried.is_empty() { "Tried: " (report.tried.join(", ")) ". " }
            @if let Some(untried) = &report.untried { (prose(untried)) " " }
            (format!("The search took {:.0} s on {}, and {:.0} s of processor time.", run.wall_seconds, count(run.cores, "core"), run.processor_seconds))
        }
        @for (index, found) in report.findings.iter().enumerate() { (finding(found, &anchor(role, index), selection)) }
    }
}

fn finding(finding: &Finding, anchor: &str, selection: &str) -> Markup {
    html! {
        h3 id=(anchor) { @if finding.is_harm { span.bad { "Damage: " } } @else { span.open { "Note: " } } (prose(&finding.what)) }
        p {
            @for name in &finding.names { code { (name) } " " }
            @if !finding.after.is_empty() { "Needs: " (finding.after.join("; ")) "." }
        }
        table.story {
            @for step in &finding.story {
                tr.bad[step.wrong.is_some()] {
                    td { (step.at) " s" }
                    td { (step.who) }
                    td { (step.text) @if let Some(wrong) = &step.wrong { " ← " (wrong) } }
                }
            }
        }
        @if finding.omitted_steps > 0 { p.note { "The replay shows " (count(finding.omitted_steps, "more step")) "." } }
        @if let Some(why) = &finding.why { p { (prose(why)) } }
        details {
            summary { "Replay this run" }
            pre { "cargo xtask packages --only " (selection) " --exec " (quoted(&finding.repeat)) }
        }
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
    fn a_shell_reads_a_quoted_command_back() {
        for text in [r"try --effect 'order (\d+)' -- a", r#"--send 'curl "$URL/$(cat a)"'"#, r"a\\b\"] {
            let mut shell = std::process::Command::new("sh");
            shell.args(["-c", &format!("printf %s {}", quoted(text))]);
            assert_eq!(crate::process::output_of(&mut shell).expect("a shell starts"), text);
        }
    }
}
