//! The answer of `compare` as a decision record: context, options, decision, and consequences.

use super::assumed::MISTAKES;
use super::choice::against_safe_row;
use super::limits::{is_harmful, with_partition};
use super::lock_table::server_loss_in_words;
use super::{LIMITS, ShortAnswer, fixes, operations, picks};
use crate::formatting::{distinct, list, markdown_sentence as text};
use fencepost_job::{Choice, GuardedHarm, JobAnswer, Pick, RowAnswer};

impl ShortAnswer<'_> {
    /// Everything below the title. `None` unless the answer has a choice, or a reason against one.
    pub(in crate::page) fn record(&self) -> Option<String> {
        let (job, verdict) = (self.job.filter(|_| self.gives_advice())?, self.verdict.as_ref()?);
        let names = list(job.named().map(|row| &row.name));
        let context = format!(
            "Several processes must not do one job at the same time. We have simulated {names} under crashes, partitions, \
             wrong clocks and pauses, with these settings."
        );
        let mut all = vec!["## Context".to_owned(), text(&context), self.markdown_settings()];
        all.extend(self.remarks.iter().map(|it| text(it)));
        all.push("## Considered options".to_owned());
        all.extend(self.markdown_tables("###"));
        all.extend(self.parts.iter().filter(|it| it.heading == LIMITS).flat_map(|it| it.markdown("###")));
        all.extend(["## Decision".to_owned(), text(&format!("{}.", verdict.headline))]);
        all.extend(verdict.reason.lines().map(text));
        all.extend(self.markdown_code("###"));
        all.extend(section("## Rejected options", self.rejected(job)));
        all.extend(section("## Consequences", self.consequences(job)));
        all.retain(|part| !part.is_empty());
        Some(all.join("\n\n") + "\n\n")
    }

    fn rejected(&self, job: &JobAnswer) -> Vec<String> {
        let picked = job.picks.iter().flat_map(|it| it.correct_data.rows.iter().chain(&it.double_work.rows));
        let picked = Vec::from_iter(picked.copied());
        let line = |(index, row): (usize, &RowAnswer)| {
            let for_work = if picked.contains(&index) { " (for correct data)" } else { "" };
            let why = why_rejected(job, index, row)?;
            Some(format!("`{}`{for_work}: {why}.", row.name))
        };
        job.rows.iter().enumerate().filter_map(line).collect()
    }

    fn consequences(&self, job: &JobAnswer) -> Vec<String> {
        let best = picks::recommended(job);
        let of_row = |index: &usize| {
            let whose =
                if job.compares_locks { format!("`{}`: ", job.rows[*index].name) } else { String::new() };
            self.consequences_of(job, *index).into_iter().map(move |sentence| format!("{whose}{sentence}"))
        };
        best.iter().flat_map(of_row).chain((!best.is_empty()).then(|| MISTAKES.to_owned())).collect()
    }

    fn consequences_of(&self, job: &JobAnswer, index: usize) -> Vec<String> {
        let row = &job.rows[index];
        let mut all = Vec::from_iter(two_holders(job, row));
        let after_loss =
            job.facts_of(row).and_then(|facts| facts.server_loss.as_ref()).map(server_loss_in_words);
        all.extend(
            after_loss.map(|time| format!("After the loss of a server, nobody gets the lock {time}.")),
        );
        all.extend(
            row.limits.outage.map(|outage| format!("The longest outage while the servers are up: {outage}.")),
        );
        let terms = fixes::terms(row, &self.table.locks[index]);
        all.extend((!terms.is_empty()).then(|| format!("{terms}.")));
        all.extend(
            operations::rows(row, job.kind)
                .into_iter()
                .map(|(effect, ways)| format!("Maintenance can cause {effect} ({ways}).")),
        );
        all.extend(row.warnings.iter().map(|warning| format!("About the library: {warning}.")));
        all
    }
}

/// `None` if the row is among the best for the job.
fn why_rejected(job: &JobAnswer, index: usize, row: &RowAnswer) -> Option<String> {
    let usual = Pick::default();
    let pick = job
        .picks
        .as_ref()
        .map_or(&usual, |it| if job.kind.has_data() { &it.correct_data } else { &it.double_work });
    if pick.rows.contains(&index) || job.choice == Some(Choice::Take(index)) {
        return None;
    }
    let harmful = row.limits.of_data().filter(|it| is_harmful(it.faults, &it.tolerated));
    let margins = distinct(harmful.map(|it| with_partition(it.faults, &it.tolerated)));
    Some(match &row.objection {
        None if pick.reasons.is_empty() => "it is safe too".to_owned(),
        None => {
            format!("it is fit too, but the choice {}", picks::virtues(None, &pick.reasons, job.kind, "it"))
        }
        Some(objection) => match against_safe_row(objection) {
            Some(reason) => reason,
            None if margins.is_empty() => "the runs do not show that it is safe".to_owned(),
            None => format!("faults can {} ({})", job.kind.facts().harm, margins.join(", ")),
        },
    })
}

fn two_holders(job: &JobAnswer, row: &RowAnswer) -> Option<String> {
    let named = job.named().find(|it| it.name == row.lock_name()).filter(|_| row.fixes.len() <= 1);
    let mut margins =
        Vec::from_iter(named.unwrap_or(row).two_holders.iter().map(|it| (it.faults, &it.tolerated)));
    if margins.is_empty() {
        let columns = row.limits.columns.iter().filter(|it| it.harm == GuardedHarm::TwoHolders);
        margins.extend(columns.map(|it| (it.faults, &it.tolerated)));
    }
    margins.retain(|(faults, found)| is_harmful(*faults, found));
    let harmful = distinct(margins.into_iter().map(|(faults, found)| with_partition(faults, found)));
    let lock = row.lock_name();
    (!harmful.is_empty())
        .then(|| format!("Two clients can still be given {lock} at once: {}.", harmful.join(", ")))
}

fn section(heading: &str, items: Vec<String>) -> Vec<String> {
    let list = Vec::from_iter(items.iter().map(|item| format!("- {}", text(item)))).join("\n");
    if items.is_empty() { Vec::new() } else { vec![heading.to_owned(), list] }
}
