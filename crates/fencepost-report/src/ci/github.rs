//! GitHub annotations. The runner of GitHub Actions finds these lines in the output and shows them
//! next to the source.
//!
//! Syntax and escapes follow the workflow commands in GitHub's documentation, and `command.ts` in
//! its `actions/toolkit`.

use super::finding::CiFinding;
use crate::inert::visible;
use crate::stored::missing_runs;
use fencepost_sweep::Refused;
use fencepost_sweep::RowStatus;
use fencepost_sweep::store::StoredRow;

/// The lengths at which GitHub cuts off the message and the title of an annotation.
const MAX_MESSAGE: usize = 4096;
const MAX_TITLE: usize = 255;

/// Returns one annotation per finding. `file` maps the path of a scenario to its path relative to
/// the root of the repository. If it returns `None`, the annotation applies to the job as a whole.
pub fn annotations(findings: &[CiFinding], file: &dyn Fn(&str) -> Option<String>) -> String {
    findings.iter().map(|finding| annotation(finding, file)).collect()
}

fn annotation(finding: &CiFinding, file: &dyn Fn(&str) -> Option<String>) -> String {
    let level = if finding.status <= RowStatus::Unclear { "warning" } else { "error" };
    let CiFinding { text, next, line, path, .. } = finding;
    let text = if text.is_empty() { &finding.title } else { text };
    let next = if next.is_empty() { String::new() } else { format!("Next  {next}") };
    annotation_at(level, file(path).as_deref(), *line, &finding.heading(), &format!("{text}\n"), &next)
}

/// An error for each reason why a job file was refused. `path` is that file.
pub fn refusal_annotations(refused: &Refused, path: &str, file: &dyn Fn(&str) -> Option<String>) -> String {
    let error = |path: &str, line, message: &str, help: &str| {
        let text = format!("{message}\nhelp: {help}");
        annotation_at("error", file(path).as_deref(), line, "the lock cannot be checked", &text, "")
    };
    match refused {
        Refused::Bad { message, help } => error(path, 1, message, help),
        Refused::Diagnostics(files) => {
            let files = files.iter().map(|it| it.with_lines());
            let all = files.flat_map(|(path, errors)| errors.map(move |(line, it)| (path, line, it)));
            all.map(|(path, line, it)| error(path, line, &it.message, &it.help)).collect()
        }
        Refused::Nothing { .. } => String::new(),
    }
}

/// Formats an `error` or `warning`. `file` is relative to the root of the repository.
/// `command` follows the message, and is never cut in the middle.
pub(crate) fn annotation_at(
    level: &str,
    file: Option<&str>,
    line: usize,
    title: &str,
    message: &str,
    command: &str,
) -> String {
    let title: String = visible(title).chars().take(MAX_TITLE).collect();
    let place = file.map(|file| format!("file={},line={line},", escape_parameter(file))).unwrap_or_default();
    format!(
        "::{level} {place}title={}::{}\n",
        escape_parameter(&title),
        escape_message(&shortened(&visible(message), &visible(command)))
    )
}

/// Leaves out the middle of a message that GitHub would cut off, because the command to repeat it comes last.
fn shortened(story: &str, command: &str) -> String {
    const GAP: &str = "\n… the log of this step has the rest …\n";
    let size = |text: &str| escape_message(text).len();
    if size(story) + size(command) <= MAX_MESSAGE {
        return format!("{story}{command}");
    }
    let room = MAX_MESSAGE - size(GAP);
    // A part of a command would do something else than the whole.
    let command = if size(command) <= room { command } else { "" };
    let half = (room - size(command)) / 2;
    let fitting = |letters: &mut dyn Iterator<Item = char>| -> usize {
        let mut used = 0;
        let fits = |letter: &char| {
            used += size(letter.encode_utf8(&mut [0; 4]));
            used <= half
        };
        letters.take_while(fits).map(char::len_utf8).sum()
    };
    let (head, tail) = (fitting(&mut story.chars()), fitting(&mut story.chars().rev()));
    format!("{}{GAP}{}{command}", &story[..head], &story[head.max(story.len() - tail)..])
}

/// Returns a warning if `rows` lack runs, and else nothing.
pub fn missing_runs_annotation(rows: &[StoredRow]) -> String {
    let warning = |missing| annotation_at("warning", None, 1, "this run is incomplete", missing, "");
    missing_runs(rows).as_deref().map(warning).unwrap_or_default()
}

/// Escapes the message of a workflow command.
fn escape_message(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

/// Escapes a parameter of a workflow command, such as its title.
fn escape_parameter(text: &str) -> String {
    escape_message(text).replace(':', "%3A").replace(',', "%2C")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_annotation_keeps_its_command() {
        let story = format!("first\n{}last\n", "a step at 100 %, größer\n".repeat(500));
        let text = annotation_at("error", None, 1, "t", &story, "Repeat: fencepost try -- worker");
        let message = text.strip_prefix("::error title=t::first%0A").expect(&text);
        assert!(
            message.len() <= 4096 && message.ends_with("last%0ARepeat: fencepost try -- worker\n"),
            "{text}"
        );
        let text = annotation_at("error", None, 1, "t", "first\n", &format!("Repeat: {}", "a ".repeat(3000)));
        assert!(text.contains("first") && !text.contains("Repeat"), "{text}");
    }

    #[test]
    fn an_annotation_points_at_its_line_and_nothing_in_it_ends_it_early() {
        let finding = CiFinding {
            scenario: "pause".to_owned(),
            variant: "plain".to_owned(),
            what: "exclusive-belief".to_owned(),
            status: RowStatus::Unexpected,
            title: "exclusive-belief breaks, 100%".to_owned(),
            text: "two had it\n::error::not a command".to_owned(),
            next: "fencepost replay pause/plain@3".to_owned(),
            path: "scenarios/pause.toml".to_owned(),
            line: 12,
        };
        let message = annotations(std::slice::from_ref(&finding), &|path| Some(path.to_owned()));
        assert_eq!(
            message,
            "::error file=scenarios/pause.toml,line=12,title=pause/plain%3A exclusive-belief breaks%2C 100%25\
             ::two had it%0A::error::not a command%0ANext  fencepost replay pause/plain@3\n"
        );
        let unclear = CiFinding { status: RowStatus::Unclear, ..finding };
        assert!(annotations(&[unclear], &|_| None).starts_with("::warning title=pause/plain%3A"));
    }
}
