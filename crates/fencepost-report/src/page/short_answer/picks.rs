//! Words the choice among several locks, for each of the two reasons to take one.

use super::Verdict;
use super::choice::{endless_outage, why_none};
use super::fixes::alternative;
use crate::formatting::{distinct, either, list};
use fencepost_explore::grid::GridTable;
use fencepost_job::{Choice, Fix, JobAnswer, JobKind, Pick, Picks, RowAnswer, Rule, is_for_production};

/// The most locks that a headline names for one need.
const MOST_IN_HEADLINE: usize = 4;
const HOW_TO_FENCE: &str =
    "For fencing, reads store the token and writes check it: see `fencepost explain token`.";

impl Verdict {
    pub(super) fn of_picks(table: &GridTable, job: &JobAnswer, picks: &Picks) -> Verdict {
        let rows = |pick: &Pick| Vec::from_iter(pick.rows.iter().map(|index| &job.rows[*index]));
        let (work, data) = (rows(&picks.double_work), rows(&picks.correct_data));
        let (mut advice, mut paragraphs) = (Vec::new(), Vec::new());
        if !work.is_empty() {
            advice.push(format!("{} to avoid double work", with_fixes(&work)));
            let mut sentences = vec![format!("Double work: {}.", reasons(job, &picks.double_work, "is fit"))];
            sentences.extend(survivors(job, &work));
            paragraphs.push(sentences.join(" "));
        }
        let mut sentences = Vec::new();
        if !data.is_empty() {
            advice.push(format!("{} to keep data correct", with_fixes(&data)));
            sentences.push(format!(
                "Correct data: {}.",
                reasons(job, &picks.correct_data, "protected the data in every run")
            ));
            sentences.extend(situation(job, &data));
            let is_fenced = data.iter().any(|row| row.guarded_by == Some(Fix::Fence));
            sentences.extend(is_fenced.then(|| HOW_TO_FENCE.to_owned()));
        } else if job.kind.has_data() || work.is_empty() {
            sentences.push(why_none(table, job));
        }
        let picked = Vec::from_iter(picks.double_work.rows.iter().chain(&picks.correct_data.rows).copied());
        let models = picked.iter().filter(|index| !is_for_production(&table.locks[**index].head.lock));
        let models = distinct(models.map(|index| job.rows[*index].lock_name()));
        sentences.extend((!models.is_empty()).then(|| format!("No product implements {}.", either(models))));
        sentences.extend(distinct(picked.iter().filter_map(|index| endless_outage(&job.rows[*index]))));
        paragraphs.extend((!sentences.is_empty()).then(|| sentences.join(" ")));
        Verdict {
            headline: match advice.is_empty() {
                true => "No recommendation".to_owned(),
                false => format!("Take {}", advice.join(", and ")),
            },
            reason: paragraphs.join("\n"),
            recommended: match job.choice {
                Some(Choice::Take(index)) => Some(job.rows[index].name.clone()),
                _ => None,
            },
        }
    }
}

/// The condition of the recommended fix, and the fix for a user who cannot meet it.
fn situation(job: &JobAnswer, picked: &[&RowAnswer]) -> Option<String> {
    let Some(Choice::Take(index)) = job.choice else { return None };
    let row = &job.rows[index];
    let condition = row.fixes.iter().find_map(|fix| fix.condition())?;
    let first = match picked.len() {
        1 => format!("That holds if {condition}."),
        _ => format!("For {}, that holds if {condition}.", row.lock_name()),
    };
    let Some((_, second)) = alternative(job, index) else { return Some(first) };
    Some(format!("{first} Otherwise, {}: see `fencepost explain {}`.", second.meaning(), second.term()))
}

/// For example `quorum or raft with fencing`. The locks of a large tie are only counted; the reason names them.
fn with_fixes(rows: &[&RowAnswer]) -> String {
    let all_fixes = distinct(rows.iter().map(|row| &row.fixes));
    let nouns = |fixes: &Vec<Fix>| list(fixes.iter().map(|fix| noun(*fix)));
    if rows.len() > MOST_IN_HEADLINE {
        let fixes = Vec::from_iter(all_fixes.into_iter().filter(|it| !it.is_empty()).map(nouns));
        let with = if fixes.is_empty() { String::new() } else { format!(" with {}", either(fixes)) };
        return format!("one of {} locks{with}", rows.len());
    }
    let group = |fixes: &Vec<Fix>| {
        let locks = either(rows.iter().filter(|row| row.fixes == *fixes).map(|row| row.lock_name()));
        if fixes.is_empty() { locks } else { format!("{locks} with {}", nouns(fixes)) }
    };
    either(all_fixes.into_iter().map(group))
}

fn noun(fix: Fix) -> &'static str {
    match fix {
        Fix::Expiry => "an expiry",
        Fix::InTransaction => "its own transaction",
        Fix::VersionCheck => "a version check",
        Fix::SyncStandby => "a synchronous standby",
        other => other.word(),
    }
}

/// `all_have` is that which made the rows fit.
fn reasons(job: &JobAnswer, pick: &Pick, all_have: &str) -> String {
    let names = list(pick.rows.iter().map(|index| job.rows[*index].lock_name()));
    let is_for_data = job.picks.as_ref().is_some_and(|picks| std::ptr::eq(&picks.correct_data, pick));
    let first = (is_for_data || pick.reasons.is_empty()).then_some(all_have);
    match pick.rows.len() {
        1 => format!("{names} {}", virtues(first, &pick.reasons, job.kind, "it")),
        _ => format!("{names} tie; each {}", virtues(first, &pick.reasons, job.kind, "each")),
    }
}

/// That which the winners have. A rule that ranks locks holds only among those that the rules before it have left.
pub(super) fn virtues(first: Option<&str>, rules: &[Rule], kind: JobKind, pronoun: &str) -> String {
    let (ranking, plain): (Vec<Rule>, Vec<Rule>) = rules.iter().partition(|rule| is_ranking(**rule, kind));
    let plain = list(first.into_iter().chain(plain.into_iter().map(|rule| virtue(rule, kind))));
    let ranking = ranking.into_iter().map(|rule| virtue(rule, kind));
    let all = Vec::from_iter([&*plain].into_iter().filter(|it| !it.is_empty()).chain(ranking));
    all.join(&format!("; among such locks, {pronoun} "))
}

fn is_ranking(rule: Rule, kind: JobKind) -> bool {
    match rule {
        Rule::AcrossMachines | Rule::NoEndlessOutage | Rule::NoFlaw => false,
        Rule::PreferredFix => !kind.facts().fixes.contains(&Fix::VersionCheck),
        _ => true,
    }
}

/// That which a row has if it wins by this rule.
fn virtue(rule: Rule, kind: JobKind) -> &'static str {
    match rule {
        Rule::AcrossMachines => "works across machines",
        Rule::NoEndlessOutage => "has no endless outage",
        Rule::NoFlaw => "has no bug or stall",
        Rule::PreferredFix if !is_ranking(rule, kind) => "needs no version check",
        Rule::PreferredFix => "has the fix with the lowest price",
        Rule::NoChange => "needs the fewest changes",
        Rule::FewestServers => "needs the fewest servers",
        Rule::ShortestOutage => "has at most twice the shortest outage",
        Rule::FewestWeaknesses => "survives the most kinds of fault",
        Rule::FewestMessages => "needs the fewest messages",
    }
}

/// Names the locks that outlast the loss of a server, if the picked ones do not.
fn survivors(job: &JobAnswer, picked: &[&RowAnswer]) -> Option<String> {
    let survives = |row: &&RowAnswer| {
        job.facts_of(row)
            .and_then(|facts| facts.server_loss.as_ref())
            .is_some_and(|loss| loss.downtime.is_some())
    };
    let others =
        Vec::from_iter(job.named().filter(survives).filter(|row| !row.is_suspect()).map(|row| &row.name));
    (!others.is_empty() && !picked.iter().any(survives))
        .then(|| format!("To go on without one server, take {}.", either(others)))
}

/// The rows that the answer recommends for the job's data, or for the job itself if it has none.
pub(super) fn recommended(job: &JobAnswer) -> Vec<usize> {
    let Some(Choice::Take(best)) = job.choice else { return Vec::new() };
    let picks = job.picks.iter().filter(|_| job.compares_locks);
    let tied =
        picks.flat_map(|it| if job.kind.has_data() { &it.correct_data.rows } else { &it.double_work.rows });
    distinct([best].into_iter().chain(tied.copied()))
}
