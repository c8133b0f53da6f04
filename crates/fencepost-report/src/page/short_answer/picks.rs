//! Words the choice among several locks, for each of the two reasons to take one.

use super::Verdict;
use super::choice::{endless_outage, why_none};
use super::fixes::alternative;
use crate::formatting::{distinct, either, list};
use fencepost_explore::grid::{GridTable, Outage};
use fencepost_job::{Choice, Fix, JobAnswer, JobKind, Pick, Picks, RowAnswer, Rule, is_for_production};
use fencepost_model::lock_name;

/// The most locks that a headline names for one need.
const MOST_IN_HEADLINE: usize = 4;
const FENCING: &str = "A fencing token is a number that grows with each grant. The database stores the latest one when \
    a holder reads, and rejects writes with an older one.";

impl Verdict {
    pub(super) fn of_picks(table: &GridTable, job: &JobAnswer, picks: &Picks) -> Verdict {
        let rows = |pick: &Pick| Vec::from_iter(pick.rows.iter().map(|index| &job.rows[*index]));
        let (work, data) = (rows(&picks.double_work), rows(&picks.correct_data));
        let (mut advice, mut paragraphs) = (Vec::new(), Vec::new());
        if !data.is_empty() {
            advice.push(format!("For correctness, take {}", with_fixes(&data)));
            paragraphs.push(for_correctness(table, job, &picks.correct_data, &data));
        } else if job.kind.has_data() || work.is_empty() {
            paragraphs.push(why_none(table, job));
        }
        if !work.is_empty() {
            advice.push(format!("For efficiency, take {}", with_fixes(&work)));
            let why = reasons(job, &picks.double_work, "is fit");
            let mut sentences =
                vec![format!("Efficiency means that a rare duplicate of the work is acceptable: {why}.")];
            sentences.extend(survivors(job, &work));
            let told = products(table, job, &picks.correct_data);
            sentences
                .extend(products(table, job, &picks.double_work).into_iter().filter(|it| !told.contains(it)));
            paragraphs.push(sentences.join(" "));
        }
        paragraphs.extend(distinct(work.iter().chain(&data).filter_map(|row| endless_outage(row))));
        Verdict {
            headline: match advice.is_empty() {
                true => "No recommendation".to_owned(),
                false => advice.join(". "),
            },
            reason: paragraphs.join("\n"),
            recommended: match job.choice {
                Some(Choice::Take(index)) => Some(job.rows[index].name.clone()),
                _ => None,
            },
        }
    }
}

fn for_correctness(table: &GridTable, job: &JobAnswer, pick: &Pick, picked: &[&RowAnswer]) -> String {
    let fixes =
        either(distinct(picked.iter().filter(|row| !row.fixes.is_empty()).map(|row| nouns(&row.fixes))));
    let with = if fixes.is_empty() { String::new() } else { format!(" with {fixes}") };
    let protected = &format!("protected it in every run{with}");
    let mut sentences =
        vec![format!("Correctness means that the data is never damaged: {}.", reasons(job, pick, protected))];
    sentences.extend(situation(job, picked));
    sentences.extend(unequal_outages(job, picked));
    sentences.extend(products(table, job, pick));
    let is_fenced = picked.iter().any(|row| row.guarded_by == Some(Fix::Fence));
    sentences.extend(is_fenced.then(|| FENCING.to_owned()));
    sentences.join(" ")
}

/// Names the two ends of a tie in which a dead holder blocks one lock for over twice as long as another.
fn unequal_outages(job: &JobAnswer, picked: &[&RowAnswer]) -> Option<String> {
    let outages = picked.iter().filter_map(|row| match job.facts_of(row)?.dead_holder? {
        Outage::Lasts(length) => Some((length, row.lock_name())),
        Outage::Endless => None,
    });
    let (shortest, quickest) = outages.clone().min()?;
    let (longest, slowest) = outages.max()?;
    (longest > shortest.saturating_mul(2)).then(|| {
        let [shortest, longest] = [shortest, longest].map(Outage::Lasts);
        format!(
            "After a holder crash, {quickest} is unavailable for {shortest}, but {slowest} for {longest}."
        )
    })
}

/// Says which products stand behind the picked locks that are only an algorithm.
fn products(table: &GridTable, job: &JobAnswer, pick: &Pick) -> Vec<String> {
    let product = |index: &usize| {
        let (name, lock) = (job.rows[*index].lock_name(), &table.locks[*index].head.lock);
        match lock_name::stored(lock) {
            "raft" => Some(format!("Products that work like {name} are etcd and Consul.")),
            lock_name::PAXOS => Some(format!(
                "In {name}, a majority agrees on each lease by Paxos. No product implements it, so you would have to build it."
            )),
            _ if is_for_production(lock) => None,
            _ => Some(format!("No product implements {name}, so you would have to build it.")),
        }
    };
    distinct(pick.rows.iter().rev().filter_map(product))
}

/// The condition of the recommended fix, and the fix for a user who cannot meet it.
fn situation(job: &JobAnswer, picked: &[&RowAnswer]) -> Option<String> {
    let Some(Choice::Take(index)) = job.choice else { return None };
    let condition_of = |row: &RowAnswer| row.fixes.iter().find_map(|fix| fix.condition());
    let condition = condition_of(&job.rows[index])?;
    let bound = Vec::from_iter(picked.iter().filter(|row| condition_of(row) == Some(condition)));
    let first = match bound.len() == picked.len() {
        true => format!("That holds if {condition}."),
        false => format!("For {}, that holds if {condition}.", list(bound.iter().map(|row| row.lock_name()))),
    };
    let Some((_, second)) = alternative(job, index) else { return Some(first) };
    Some(format!("{first} Otherwise, {}.", second.meaning()))
}

/// For example `quorum or raft with fencing tokens`. The locks of a large tie are only counted; the reason names them.
fn with_fixes(rows: &[&RowAnswer]) -> String {
    let all_fixes = distinct(rows.iter().map(|row| &row.fixes));
    if rows.len() > MOST_IN_HEADLINE {
        let fixes = Vec::from_iter(all_fixes.into_iter().filter(|it| !it.is_empty()).map(|it| nouns(it)));
        let with = if fixes.is_empty() { String::new() } else { format!(" with {}", either(fixes)) };
        return format!("one of {} locks{with}", rows.len());
    }
    let group = |fixes: &Vec<Fix>| {
        let locks = either(rows.iter().filter(|row| row.fixes == *fixes).map(|row| row.lock_name()));
        if fixes.is_empty() { locks } else { format!("{locks} with {}", nouns(fixes)) }
    };
    either(all_fixes.into_iter().map(group))
}

fn nouns(fixes: &[Fix]) -> String {
    list(fixes.iter().map(|fix| noun(*fix)))
}

fn noun(fix: Fix) -> &'static str {
    match fix {
        Fix::Expiry => "an expiry",
        Fix::Fence => "fencing tokens",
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
        _ => format!("{names} are equal here. Each {}", virtues(first, &pick.reasons, job.kind, "each")),
    }
}

/// That which the winners have. A rule that ranks locks holds only among those that the rules before it have left.
pub(super) fn virtues(first: Option<&str>, rules: &[Rule], kind: JobKind, pronoun: &str) -> String {
    let (ranking, plain): (Vec<Rule>, Vec<Rule>) = rules.iter().partition(|rule| is_ranking(**rule, kind));
    let plain = list(first.into_iter().chain(plain.into_iter().map(|rule| virtue(rule, kind))));
    let ranking = ranking.into_iter().map(|rule| virtue(rule, kind));
    let all = Vec::from_iter([&*plain].into_iter().filter(|it| !it.is_empty()).chain(ranking));
    all.join(&format!(". Of the locks that do so, {pronoun} "))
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
        Rule::NoEndlessOutage => "frees the lock of a dead holder",
        Rule::NoFlaw => "showed no bug and never got stuck",
        Rule::PreferredFix if !is_ranking(rule, kind) => "needs no version column in the data",
        Rule::PreferredFix => "has the fix with the lowest price",
        Rule::NoChange => "needs the fewest changes",
        Rule::FewestServers => "needs the fewest servers",
        Rule::ShortestOutage => "is unavailable for at most twice as long as the best",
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
    (!others.is_empty() && !picked.iter().any(survives)).then(|| {
        format!("If the lock has to stay available while one server is down, take {}.", either(others))
    })
}

/// The rows that the answer recommends for the job's data, or for the job itself if it has none.
pub(super) fn recommended(job: &JobAnswer) -> Vec<usize> {
    let Some(Choice::Take(best)) = job.choice else { return Vec::new() };
    let picks = job.picks.iter().filter(|_| job.compares_locks);
    let tied =
        picks.flat_map(|it| if job.kind.has_data() { &it.correct_data.rows } else { &it.double_work.rows });
    distinct([best].into_iter().chain(tied.copied()))
}
