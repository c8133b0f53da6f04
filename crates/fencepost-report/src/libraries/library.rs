//! The page of one library: the run behind each answer, and a report for each defect.

use super::{LibraryDefect, LibraryResult, SurveyAnswer, SurveyQuestion, SurveyRun, kebab_name};
use crate::page::{document, format};
use crate::program::{story_table, story_text};
use maud::{Markup, html};

pub fn library_page(result: &LibraryResult) -> String {
    let worker = &result.worker;
    let title = format!("{} {} under faults", worker.library, worker.version);
    let body = html! {
        main.story {
            header {
                p.eyebrow { a href="index.html" { "All libraries" } " · measured on " (result.date) }
                h1 { (title) }
                p.verdict { (format::capitalised(&worker.settings)) ", against " (result.server) "." }
                @if let Some(renewal) = &worker.renewal {
                    p { "This program does not renew its lease. The library can: " (format::sentence(renewal)) "." }
                }
                p.note {
                    "w1, w2 and w3 are copies of " a href="#program" { "one program" } ". "
                    code { "cargo xtask programs --all" } " installs it, and "
                    a href=(worker.repository) { "the library" } "."
                }
            }
            @for (question, _, text) in SurveyQuestion::ALL {
                @if let Some(it) = result.answers.get(&question) {
                    section id=(question.name()) { h2 { (text) } (answer(result, question, it)) }
                }
            }
            @for (defect, run) in &result.defects {
                section id=(kebab_name(defect)) {
                    p.eyebrow { "For the maintainers" }
                    h2 { (super::observed_and_expected(*defect).0) }
                    pre { (report(result, *defect, run)) }
                }
            }
            section #program { h2 { "The program" } pre { (result.program) } }
        }
    };
    document(&title, &body)
}

fn command(result: &LibraryResult, run: &SurveyRun) -> String {
    format!("(cd {} && {})", result.folder, run.command)
}

fn answer(result: &LibraryResult, question: SurveyQuestion, answer: &SurveyAnswer) -> Markup {
    html! {
        p.verdict { strong { (result.cell(question, answer)) } }
        @if let Some((worst, others)) = answer.runs.split_first() {
            p { (format::sentence(&worst.summary)) }
            (story_table(&worst.story))
            pre { (command(result, worst)) }
            @if answer.repeats == Some(false) { p.note { "† A second run with the same fault took another course." } }
            @for run in others {
                details { summary { (format::sentence(&run.summary)) } pre { (command(result, run)) } }
            }
        }
    }
}

/// Writes a bug report that can be pasted into the library's issue tracker.
fn report(result: &LibraryResult, defect: LibraryDefect, run: &SurveyRun) -> String {
    let worker = &result.worker;
    let issues = worker.issue.iter().filter(|issue| issue.defect == defect);
    let related: String = issues.map(|issue| format!("This may be related to {}\n", issue.url)).collect();
    let condition = result.condition_of(run).map_or(String::new(), |it| format!("Note: {it}.\n"));
    format!(
        "Thank you for {library}. We saw this while testing it under faults.\n\n\
         Version: {library} {}, against {}\nSettings: {}\n\n\
         Observed: {}\n{condition}\n{}\nExpected: {}\n\n\
         To repeat it with the program below, in a checkout of fencepost:\n{}\n\n\
         {related}If this is intended, or if we have used the library wrongly, we will gladly correct our results.",
        worker.version,
        result.server,
        worker.settings,
        run.summary,
        story_text(&run.story),
        super::observed_and_expected(defect).1,
        command(result, run),
        library = worker.library,
    )
}
