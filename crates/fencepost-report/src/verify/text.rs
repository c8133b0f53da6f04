//! The answer for the terminal.

use super::answer::LockAnswer;
use super::facts::Facts;
use super::limit::{LIMITS, LimitReport, limit_letters};
use super::promise::PromiseReport;
use crate::formatting::list;
use crate::paint::{BAD, COMMAND, GOOD, HEAD, UNCLEAR, paint};
use crate::width::{TEXT, wrapped};
use anstyle::Style;

const MARGIN: &str = "          ";

pub fn text(answer: &LockAnswer) -> String {
    let mut text = format!("{} · {}\n\n", paint(HEAD, &answer.name), answer.effort());
    for (index, broken) in answer.broken.iter().enumerate() {
        text += &promise(broken, &answer.broken[..index]);
    }
    for Facts { label, lead, items } in answer.facts() {
        if lead.is_empty() {
            text += &rows(HEAD, label, &items);
        } else {
            text += &rows(HEAD, label, &[lead.to_owned()]);
            text.extend(
                items.iter().map(|it| wrapped(&format!("{MARGIN}- "), &format!("{MARGIN}  "), it, TEXT)),
            );
        }
    }
    text += &limits(answer);
    let (style, word) = match (!answer.has_failed(), answer.unclear().is_empty()) {
        (false, _) => (BAD, "FAILED"),
        (_, false) => (UNCLEAR, "UNCLEAR"),
        _ if answer.partition.is_some() => (HEAD, "PART"),
        _ => (GOOD, "PASSED"),
    };
    let verdict = rows(style, word, &[answer.headline()]);
    let mut about_data = answer.data_safety().1 + ".";
    about_data[..1].make_ascii_uppercase();
    format!("{}\n\n{verdict}{}", text.trim_end(), wrapped(MARGIN, MARGIN, &about_data, TEXT))
}

/// The table of limits.  
fn limits(answer: &LockAnswer) -> String {
    const WIDTHS: [usize; 5] = [1, 18, 18, 16, 19];
    let row = |number: &str, [fault, harm, size, cure]: [&str; 4]| {
        let cells = [number, fault, harm, size, cure];
        let cells = Vec::from_iter(
            cells.iter().zip(WIDTHS).map(|(text, width)| (wrapped("", "", text, width), width)),
        );
        let line = |index| {
            let parts = cells
                .iter()
                .map(|(text, width)| format!("{:width$}  ", text.lines().nth(index).unwrap_or("")));
            String::from_iter(parts).trim_end().to_owned()
        };
        Vec::from_iter((0..).map(line).take_while(|line| !line.is_empty())).join("\n")
    };
    if answer.limits.is_empty() {
        return String::new();
    }
    let mut text = format!(
        "\n{}\n{}\n",
        rows(HEAD, "Limits", &[LIMITS.to_owned()]),
        paint(HEAD, row("", LimitReport::HEADINGS))
    );
    for (limit, letter) in answer.limits.iter().zip(limit_letters()) {
        text += &format!("{}\n", row(&letter.to_string(), limit.cells(answer.gate_stops(limit))));
    }
    if let Some(next) = answer.limits.iter().find_map(LimitReport::next) {
        text += &format!("\n{}{}\n", label(HEAD, "Next"), paint(COMMAND, next));
        text += &format!("{MARGIN}Each limit has such a file, with its letter in the name.\n");
    }
    text
}

/// A finding that shares a promise with an `earlier` one leaves its story to `replay`.
fn promise(broken: &PromiseReport, earlier: &[PromiseReport]) -> String {
    let is_further = earlier.iter().any(|it| it.breaks(&broken.property));
    let is_told = is_further || earlier.iter().any(|it| broken.breaks(&it.property));
    let remark = if is_further {
        "in another way, which may be another bug"
    } else {
        "although everything that the lock assumes was true"
    };
    let cause = broken.named_cause();
    let title = if cause.is_some() { broken.title() } else { format!("{}, {remark}", broken.title()) };
    let also = (!broken.also.is_empty()).then(|| format!("the same run breaks {}", list(&broken.also)));
    let mut text =
        rows(BAD, "BROKEN", &[title]) + &rows(HEAD, "What", std::slice::from_ref(&broken.sentence));
    text += &rows(HEAD, "Cause", cause.as_slice());
    text += &(rows(HEAD, "Also", also.as_slice()) + &rows(HEAD, "Needs", &broken.needs));
    if !is_told || broken.kept.is_none() {
        text += &format!("\n{}\n", broken.story);
    }
    if let Some((path, next)) = broken.kept.as_ref().zip(broken.next()) {
        text +=
            &format!("{}{path}\n{}{}\n\n", label(HEAD, "Kept"), label(HEAD, "Next"), paint(COMMAND, next));
    }
    text
}

/// Wraps each line, and puts the word into the margin of the first.
fn rows(style: Style, word: &str, lines: &[String]) -> String {
    String::from_iter(lines.iter().map(|line| wrapped(MARGIN, MARGIN, line, TEXT))).replacen(
        MARGIN,
        &label(style, word),
        1,
    )
}

fn label(style: Style, word: &str) -> String {
    paint(style, word) + &MARGIN[word.len()..]
}
