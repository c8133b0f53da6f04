//! The summary of a job on GitHub, as Markdown. Unexpected results come first.

use super::finding::CiFinding;
use super::verdict::RunVerdict;
use crate::formatting::{
    counted, escape_markdown, inline_code, markdown_sentence, passed, roughly, short_name, thousands,
};
use crate::stored::missing_runs;
use fencepost_sweep::store::StoredRow;
use fencepost_sweep::{PropertyResult, RowStatus, Summary};

/// Limits on findings and table rows, because GitHub accepts only 1 MiB per step.
const MAX_FINDINGS: usize = 30;
const MAX_ROWS: usize = 500;

impl RunVerdict<'_> {
    /// Returns Markdown. `command` is the command that repeats the run, and `grid` a further section.
    pub fn job_summary(&self, command: &str, grid: &str) -> String {
        let RunVerdict { rows, summary, findings: found, .. } = self;
        let is_question = rows.iter().any(|row| row.head.expect.ask);
        let headline = self.headline();
        let heading = headline.clone().unwrap_or_else(|| verdict(summary, found, is_question));
        let mut text = format!("## fencepost: {heading}\n\n");
        text += &format!(
            "{} · {} simulated · {} of {} {} · {}\n",
            counted(summary.runs, "run"),
            roughly(summary.virtual_time),
            thousands(summary.as_expected),
            counted(rows.len() as u64, "row"),
            passed(is_question),
            inline_code(command)
        );
        text.extend(missing_runs(rows).map(|missing| format!("\n**{missing}.**\n")));
        let end = headline.map(|headline| format!("\n**{headline}**\n")).unwrap_or_default();
        text + &self.remarks_in_markdown() + &table(self) + grid + &end
    }

    pub(crate) fn remarks_in_markdown(&self) -> String {
        let found = self.remarks();
        let mut text = String::from_iter(found.iter().take(MAX_FINDINGS).map(describe));
        if found.len() > MAX_FINDINGS {
            text += &format!("\nand {} more\n", thousands((found.len() - MAX_FINDINGS) as u64));
        }
        text
    }
}

fn verdict(summary: &Summary, found: &[CiFinding], is_question: bool) -> String {
    if summary.stopped {
        return "stopped early".to_owned();
    }
    match found.iter().map(|finding| finding.status).max() {
        None if summary.deferred > 0 => "as expected so far, other seeds decide".to_owned(),
        None => passed(is_question).to_owned(),
        Some(RowStatus::Unclear) => format!("{} unclear", counted(found.len() as u64, "finding")),
        Some(_) => {
            let unexpected = found.iter().filter(|finding| finding.status > RowStatus::Unclear).count();
            counted(unexpected as u64, "unexpected finding")
        }
    }
}

fn describe(finding: &CiFinding) -> String {
    let CiFinding { text, next, path, line, .. } = finding;
    let lines: Vec<String> = text.lines().map(markdown_sentence).collect();
    let place = match path.is_empty() {
        true => String::new(),
        false if next.is_empty() => format!("  \nat {}", inline_code(&format!("{path}:{line}"))),
        false => format!("  \nat {} · {}", inline_code(&format!("{path}:{line}")), inline_code(next)),
    };
    format!("\n### {}\n\n{}{place}\n", markdown_sentence(&finding.heading()), lines.join("  \n"))
}

fn table(verdict: &RunVerdict<'_>) -> String {
    let rows = verdict.rows;
    let mut text = "\n| scenario | variant | lock | runs | verdict | broken runs |\n".to_owned();
    text += "| --- | --- | --- | ---: | --- | --- |\n";
    let mut sorted: Vec<&StoredRow> = rows.iter().collect();
    sorted.sort_by_cached_key(|row| std::cmp::Reverse(verdict.status_of(row)));
    for row in sorted.iter().take(MAX_ROWS) {
        let names = [&row.head.scenario, &row.head.variant, &row.head.lock].map(|name| escape_markdown(name));
        let broken = escape_markdown(&broken(row));
        text += &format!(
            "| {} | {} | {} | {broken} |\n",
            names.join(" | "),
            row.runs,
            status_word(row, verdict.status_of(row))
        );
    }
    if rows.len() > MAX_ROWS {
        text += &format!("\nand {}\n", counted((rows.len() - MAX_ROWS) as u64, "more row"));
    }
    text + "\nCounts are of stress runs, not a probability.\n"
}

fn status_word(row: &StoredRow, status: RowStatus) -> &'static str {
    match status {
        RowStatus::Ok if row.head.expect.ask => passed(true),
        RowStatus::Ok => "ok",
        RowStatus::Deferred => "deferred",
        RowStatus::Unclear => "**unclear**",
        RowStatus::Unexpected => "**unexpected**",
        RowStatus::Crashed => "**crashed**",
    }
}

fn broken(row: &StoredRow) -> String {
    let broken = row.properties.iter().filter(|property| property.broken > 0);
    let text = broken.map(|property| {
        let mark = match property.opinion {
            PropertyResult::Broke | PropertyResult::BrokeInsideClaims => "!",
            _ => "",
        };
        format!("{} {}{mark}", short_name(&property.property), property.broken)
    });
    text.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_in_names_is_shown_and_does_nothing() {
        assert_eq!(escape_markdown("a|b <i>@x</i>\n"), r"a\|b &lt;i&gt;&#64;x&lt;/i&gt; ");
        assert_eq!(inline_code("a`b\n"), "`` a`b  ``");
    }
}
