//! The words of one answer, with the conditions under which it holds.

use super::{LibraryResult, SurveyAnswer, SurveyGrade, SurveyQuestion, SurveyRun};
use crate::page::format;
use maud::{Html, html};

/// The words by which the summaries of one answer's runs differ, each with its wording as a condition.
const MOMENTS: [(&str, &str); 7] = [
    ("the acquire.", "at the acquire"),
    ("a renewal.", "at a renewal"),
    ("the release.", "at the release"),
    ("begins while", "during the work"),
    ("holder's clock", "the holder's clock"),
    ("waiter's clock", "the waiter's clock"),
    ("server's clock", "the server's clock"),
];

/// Names the runs that ended like the worst one; `None` if all runs did.
fn moments(answer: &SurveyAnswer) -> Option<String> {
    let result = |run: &SurveyRun| run.summary.rsplit(". ").next().map(str::to_owned);
    let worst = result(answer.runs.first()?);
    let alike: Vec<_> = answer.runs.iter().filter(|run| result(run) == worst).collect();
    let named = MOMENTS.iter().filter(|(words, _)| alike.iter().any(|run| run.summary.contains(words)));
    let named: Vec<_> = named.map(|(_, condition)| *condition).collect();
    (alike.len() < answer.runs.len() && !named.is_empty()).then(|| named.join(" or "))
}

impl LibraryResult {
    /// The conditions under which an answer holds, as one phrase; `None` if there are none.
    fn condition(&self, question: SurveyQuestion) -> Option<String> {
        let (worker, answer) = (&self.worker, self.answers.get(&question)?);
        let unused = match question {
            _ if answer.grade != SurveyGrade::Broken => None,
            SurveyQuestion::LongWork => worker.renewal.as_ref().map(|it| format!("unless renewed with {it}")),
            SurveyQuestion::Told => worker.check.as_ref().map(|it| format!("unless it checks {it}")),
            _ => None,
        };
        let parts = [moments(answer), unused, worker.condition.get(&question).cloned()];
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    /// The condition that `library.toml` states for the answer to which a run belongs.
    pub(super) fn condition_of(&self, run: &SurveyRun) -> Option<&str> {
        let has_run = |answer: &SurveyAnswer| answer.runs.iter().any(|it| it.summary == run.summary);
        let (question, _) = self.answers.iter().find(|(_, answer)| has_run(answer))?;
        self.worker.condition.get(question).map(String::as_str)
    }

    /// An answer with its conditions, and with a symbol for its grade, so that colour is not the only cue.
    pub(super) fn cell(&self, question: SurveyQuestion, answer: &SurveyAnswer) -> Html {
        let (class, mark) = match answer.grade {
            SurveyGrade::NotTried => ("aside", ""),
            SurveyGrade::Fine => ("", ""),
            SurveyGrade::Disrupted => ("open", "△\u{a0}"),
            SurveyGrade::Broken => ("bad", "✗\u{a0}"),
        };
        let text = match (question, answer.grade) {
            // The runs show what our program does with a token, and not whether the library offers one.
            (SurveyQuestion::Token, SurveyGrade::NotTried) => "not tried",
            (SurveyQuestion::Token, SurveyGrade::Fine) => "stops the write",
            _ => &answer.text,
        };
        let text = text.strip_suffix(" s").map_or(text.to_owned(), |number| format!("{number}\u{a0}s"));
        html! {
            span class=(class) { (mark) (text) @if answer.repeats == Some(false) { "\u{a0}†" } }
            @if let Some(it) = self.condition(question) { " " span.aside.condition { (format::sentence(&it)) } }
        }
    }
}
