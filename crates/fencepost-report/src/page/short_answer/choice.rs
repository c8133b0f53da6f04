//! Words the recommendation.

use super::Verdict;
use super::fixes::alternative;
use crate::formatting::{as_set, counted, list};
use crate::grid::safety::gap;
use crate::job_remarks::untested_workload;
use fencepost_explore::grid::{GridLock, GridTable};
use fencepost_job::{Choice, Fix, JobAnswer, MistakeResult, Objection, RowAnswer};
use fencepost_scenario::Mistake;

impl Verdict {
    pub fn of(table: &GridTable, job: &JobAnswer) -> Verdict {
        let verdict = match (job.choice, job.picks.as_ref().filter(|_| job.compares_locks)) {
            (Some(_), Some(picks)) => Verdict::of_picks(table, job, picks),
            (Some(Choice::Take(index)), _) => Verdict::taking(job, index, &table.locks[index]),
            _ => Verdict::none(why_none(table, job)),
        };
        match &job.mistake {
            Some(mistake) => verdict.after(mistake),
            None => verdict,
        }
    }

    pub fn add_bug_searches(&mut self, job: &JobAnswer) {
        let sentences = job.bug_searches.iter().map(crate::ci::bugs::sentence).chain([self.reason.clone()]);
        Vec::from_iter(sentences).join(" ").trim_end().clone_into(&mut self.reason);
    }

    pub fn none(reason: String) -> Verdict {
        Verdict { headline: "No recommendation".to_owned(), reason, recommended: None }
    }

    fn taking(job: &JobAnswer, index: usize, lock: &GridLock) -> Verdict {
        let row = &job.rows[index];
        let mut headline = format!("{} {}", if job.are_named { "Keep" } else { "Take" }, row.lock_name());
        if row.has_endless_outage() {
            headline += " only if a dead holder may block it for ever";
        }
        let (conditional, certain): (Vec<Fix>, Vec<Fix>) =
            row.fixes.iter().partition(|fix| fix.condition().is_some());
        headline += &match &certain[..] {
            [] if row.has_endless_outage() || !conditional.is_empty() => String::new(),
            [] => " as it is".to_owned(),
            [first @ .., last] => {
                String::from_iter(first.iter().map(|fix| format!(", {}", fix.meaning())))
                    + ", and "
                    + last.meaning()
            }
        };
        let advice = |fix: &Fix| Some(format!(". If {}, {}", fix.condition()?, fix.meaning()));
        headline.extend(conditional.iter().filter_map(advice));
        headline.extend(alternative(job, index).map(|(_, fix)| format!(". Otherwise, {}", fix.meaning())));
        let runs = counted(row.mixed.as_ref().map_or(0, |it| it.runs), "run");
        let scale = scale(row, lock).unwrap_or_default();
        let mut sentences = Vec::new();
        if row.fixes.contains(&Fix::Expiry) {
            sentences.push("Without an expiry, a dead holder causes an endless outage.".to_owned());
        }
        sentences.push(match job.kind.has_data() {
            true => format!("That protected the data under every fault in the table, and in {runs} with mixed faults{scale}."),
            false => "A second holder only repeats the work, so the job needs no check and no fence.".to_owned(),
        });
        sentences.extend(super::operations::all_clear(row));
        sentences.extend(way_out(job, index));
        sentences.extend(tie(job, row));
        Verdict { headline, reason: sentences.join(" "), recommended: Some(row.name.clone()) }
    }

    /// Puts the cure of a stated mistake first.
    fn after(self, result: &MistakeResult) -> Verdict {
        let Some(mistake) = Mistake::of(&result.mistake) else { return self };
        let (cure, harm) = match mistake {
            Mistake::ReadBeforeLock => ("Read the data afresh, after you have the lock", "lost an update"),
            Mistake::CommitAfterRelease => ("Commit before you release the lock", "lost an update"),
            Mistake::WriterWithoutLock => ("Let every writer take the same lock", "lost an update"),
            Mistake::NeverReleases => {
                ("Release the lock on every path, and give the work a time-out", "blocked all other clients")
            }
        };
        let MistakeResult { runs, harmed, harmed_without_it, .. } = result;
        let found = format!(
            "With no fault at all, the mistake `{}` {harm} in {} of {runs} runs",
            mistake.word(),
            harmed.len()
        );
        let Verdict { headline, reason, recommended } = self;
        if !result.is_confirmed() {
            let reason = format!("{reason} {found}, against {harmed_without_it} without it.");
            return Verdict { headline, reason, recommended };
        }
        let reason = format!("{found}, and in none without it. After that: {headline}. {reason}");
        Verdict { headline: cure.to_owned(), reason, recommended }
    }
}

/// The next step for a user who cannot meet the condition of the recommended row; `None` if the answer has an alternative.
fn way_out(job: &JobAnswer, index: usize) -> Option<String> {
    if alternative(job, index).is_some() {
        return None;
    }
    job.rows[index].fixes.iter().find_map(|fix| match fix {
        Fix::InTransaction => Some("For data in another store, add `--set data=elsewhere`.".to_owned()),
        Fix::TickKey => {
            Some("For work that calls a service, such as a mail server, use `--workload call`.".to_owned())
        }
        _ => None,
    })
}

/// Names the other locks that are as good as the recommended one.
fn tie(job: &JobAnswer, row: &RowAnswer) -> Option<String> {
    let picks = job.picks.as_ref()?;
    let tied = picks
        .correct_data
        .rows
        .iter()
        .chain(&picks.double_work.rows)
        .map(|index| job.rows[*index].lock_name());
    let others = Vec::from_iter(tied.filter(|name| *name != row.lock_name()));
    (!others.is_empty()).then(|| format!("It ties with {}.", list(others)))
}

pub(super) fn endless_outage(row: &RowAnswer) -> Option<String> {
    let name = row.lock_name();
    row.has_endless_outage().then(|| format!("With {name}, a dead holder causes an endless outage."))
}

pub(super) fn why_none(table: &GridTable, job: &JobAnswer) -> String {
    match job.choice {
        Some(Choice::Take(index) | Choice::Nearest(index)) => {
            why_not(table, &job.rows[index], &table.locks[index])
        }
        Some(Choice::NoExclusion) => {
            "Even without a fault, several clients hold the lock at once, or the data is damaged.".to_owned()
        }
        None => "Only the table was computed.".to_owned(),
    }
}

/// The times of the runs with mixed faults; `None` if they have the job's own lease.
fn scale(row: &RowAnswer, lock: &GridLock) -> Option<String> {
    let (mixed, job) = (row.mixed.as_ref()?, lock.head.job?);
    let lease = mixed.lease.filter(|_| mixed.lease != job.lease)?;
    let work = mixed.work.map(|work| format!(" and work of {}", as_set(work))).unwrap_or_default();
    Some(format!(" (scaled to a lease of {}{work})", as_set(lease)))
}

fn why_not(table: &GridTable, row: &RowAnswer, lock: &GridLock) -> String {
    match (&row.objection, row.objection.as_ref().and_then(against_safe_row)) {
        (_, Some(reason)) => format!("With {}, {reason}.", row.name),
        (Some(Objection::UntestedWorkload(name)), _) => untested_workload(name),
        (Some(Objection::NotKnown), _) => {
            format!("There is no verdict on {}: {}.", row.name, gap(table, lock))
        }
        _ => "A fault can damage the data in every row.".to_owned(),
    }
}

/// `None` if the table does not show that the row is safe for the job.
pub(super) fn against_safe_row(objection: &Objection) -> Option<String> {
    let reason = match objection {
        Objection::UntestedWorkload(_) | Objection::NotSafe | Objection::NotKnown => return None,
        Objection::PlantedBug => "the lock has a planted bug",
        Objection::HasBug => "the lock has a bug",
        Objection::NotVerified => "the search for the lock's bugs is unclear",
        Objection::FailsByItself => "two clients hold the lock even without a fault",
        Objection::BreaksPromise => "the lock breaks a guarantee",
        Objection::Contradiction => "its settings do not fit the job",
        Objection::UncheckedWrites => "nothing checks the writes, so a longer fault can do damage",
        Objection::NoFixForPool => {
            "no check in the database can limit a pool, so the margins in the table are all that protects it"
        }
        Objection::MixedFaultsNotTried => "mixed faults were not tried; `fencepost verify` tries them",
        Objection::MixedFaults(what) => &format!("runs with mixed faults {what}"),
    };
    Some(reason.to_owned())
}

/// The heading of a row in the table. A fix stands below its lock, and is indented below a fix that it builds on.
pub(super) fn label(row: &RowAnswer, lock: &GridLock) -> String {
    match row.fixes[..] {
        [] | [Fix::Fence] => lock.name.clone(),
        [.., last] => format!("{}+ {}", " ".repeat(row.fixes.len()), last.word()),
    }
}
