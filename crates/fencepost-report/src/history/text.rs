//! The verdicts on a history as text for the terminal.

use super::{Checked, diagram, events, story};
use crate::width::wrapped;
use fencepost_history::{HistoryVerdict, LeaseTerm};

/// Formats the complete output of `fencepost check`, wrapped to `width` columns.
pub fn text(checked: &Checked, width: usize) -> String {
    // GitHub takes a line that begins with `::` for a command, and wrapping can put any part of a name there.
    let defused = |line: &str| match line.trim_start().starts_with("::") {
        true => line.replacen("::", "\\::", 1),
        false => line.to_owned(),
    };
    report(checked, width).split_inclusive('\n').map(defused).collect()
}

fn report(checked: &Checked, width: usize) -> String {
    let mut text = head(checked).lines().map(|line| wrapped("", "  ", line, width)).collect::<String>();
    let notes = checked.reading_notes();
    if !notes.is_empty() {
        text += "How the history was read\n";
        notes.iter().for_each(|note| text += &wrapped("  ", "    ", note, width));
        text += "\n";
    }
    if checked.report.events == 0 {
        return text + "Nothing was judged: there is no event of a lock in this file\n";
    }
    for row in &checked.report.rows {
        let verdict = format!("  {:<18} {:<11} ", row.property, story::word(&row.opinion));
        text += &wrapped(&verdict, &" ".repeat(verdict.len()), &story::why(checked, row), width);
    }
    let mut drawn: Vec<&_> = Vec::new();
    for row in &checked.report.rows {
        let Some(example) = row.opinion.example() else { continue };
        if drawn.contains(&example) {
            continue;
        }
        drawn.push(example);
        text += &format!("\n{}\n", row.property);
        if let Some(lanes) = diagram::lanes(checked, row, width) {
            text += &format!("{lanes}\n");
        }
        text += &events::list(checked, example);
    }
    let not_shown = checked.not_shown();
    if !not_shown.is_empty() {
        text += "\nNot shown by this history\n";
        not_shown.iter().for_each(|note| text += &wrapped("  ", "    ", note, width));
    }
    if let Some(next) = next(checked) {
        text += &format!("\nNext  {next}\n");
    }
    text
}

fn head(checked: &Checked) -> String {
    let Checked { format, report, owners, keys, rules, skipped, .. } = checked;
    let file = checked.title();
    let counted = |count: u64, noun: &str| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
    let mut facts = vec![
        checked.syntax.to_owned(),
        counted(checked.lines, "line"),
        counted(report.events, "event"),
        counted(owners.len() as u64, "owner"),
        counted(keys.len() as u64, "object"),
    ];
    for (count, what) in [
        (report.refused, "refused"),
        (report.unknown, "of unknown outcome"),
        (skipped.not_calls, "no calls"),
        (skipped.other_lines, if skipped.other_lines == 1 { "other line" } else { "other lines" }),
    ] {
        if count > 0 {
            facts.push(format!("{count} {what}"));
        }
    }
    let model = if checked.guessed { " (guessed; --model changes it)" } else { "" };
    let lease = match rules.lease {
        LeaseTerm::Unknown => "lease unknown".to_owned(),
        LeaseTerm::Never => "no lease".to_owned(),
        LeaseTerm::Of(span) => format!("lease {span}"),
    };
    let clocks = match rules.clock_error {
        None if checked.clock_doubt.is_some() => "clock error unknown".to_owned(),
        None if checked.is_sorted => "clocks taken as exact".to_owned(),
        None if checked.trusts_lines => "lines in their true order, as --order says".to_owned(),
        None => "lines in their true order".to_owned(),
        Some(error) => format!("clocks at most {error} apart"),
    };
    let delay = rules.log_delay.filter(|_| rules.trusts_logged_ends);
    let delay = delay.map(|delay| format!(" · lines at most {delay} late (--log-delay)")).unwrap_or_default();
    let searched = if rules.search { " · searched as a whole, because of unknown outcomes" } else { "" };
    format!(
        "{file} · {}\nmodel {}{model} · {lease} · {clocks}{delay}{searched}\n{}\n\n",
        facts.join(" · "),
        rules.model,
        format.outcome_note()
    )
}

fn next(checked: &Checked) -> Option<String> {
    let broken = checked.report.rows.iter().find(|row| matches!(row.opinion, HistoryVerdict::Violated(_)))?;
    let is_known =
        fencepost_model::property_name::PROPERTIES.iter().any(|(name, _)| *name == broken.property);
    is_known.then(|| format!("fencepost explain {}", broken.property))
}
