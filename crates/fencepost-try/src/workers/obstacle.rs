//! Says why the runs without faults are no basis for a verdict.

use super::drive::Driver;
use super::events::mark;
use super::job::Job;
use super::story::quote;
use crate::record::Happening;
use crate::search::learn::{Fallback, Unjudgeable};
use crate::words::copy_name;
use fencepost_model::Instant;
use fencepost_report::program::words::list;
use fencepost_report::program::words::some_of;
use fencepost_report::program::words::{long_time, shorten};
use std::collections::BTreeSet;

/// The most printed lines that a hint quotes.
const MAX_QUOTED: usize = 3;

/// Fails if the job cannot be judged. The error is `None` if the program is no worker.
pub fn check(job: &Job, driver: &Driver<'_>) -> Result<(), Option<Unjudgeable>> {
    let (record, subject) = (&job.source.record, driver.subject);
    let has_begun = record.events.iter().any(|event| event.step().is_some());
    let obstacle = |message: String, help: &str| {
        let help = record.troubles.first().map_or(help, String::as_str).to_owned();
        Unjudgeable { message, help, has_begun, fallback: None }
    };
    let is_client = |copy: &usize| job.clients.iter().any(|client| subject.are_alike(*client, *copy));
    let copies = 0..subject.work.len();
    if copies.clone().all(|copy| is_client(&copy)) || job.is_empty() && job.source.listens && !has_begun {
        return Err(None);
    }
    let failed = record.attempts.iter().find(|it| job.clients.contains(&it.copy) && !it.is_success());
    let unstable: Vec<String> =
        job.noise.unstable.iter().map(|it| it.name.clone()).filter(|it| job.data.contains(it)).collect();
    let found = if let Some(failed) = failed {
        let line = failed.last_line.as_ref().map(|line| format!(": {line}")).unwrap_or_default();
        let message = format!("{} failed ({}) without a fault{line}", copy_name(failed.copy), failed.label());
        obstacle(message, "it has to work by hand first; `--before COMMAND` prepares its data")
    } else if let Some(twin) = copies.filter(is_client).find(|copy| driver.is_twin(*copy)) {
        obstacle(
            format!("{} is a second copy of a program that ends", copy_name(twin)),
            "name that program only once",
        )
    } else if job.is_empty() {
        let fallback = job.works_under_a_lock.then_some(Fallback::Turns);
        Unjudgeable { fallback, ..obstacle(no_work(job), &hint(job, subject.setup.before.is_some())) }
    } else if let Some(line) = &record.failed_check {
        obstacle(format!("your check failed without a fault: {line}"), "it has to pass once the job is done")
    } else if !unstable.is_empty() {
        let message = format!("the same job without a fault gave different results, in {}", list(unstable));
        obstacle(message, "make the work the same each time")
    } else {
        return Ok(());
    };
    Err(Some(found))
}

fn no_work(job: &Job) -> String {
    let watched = long_time(job.source.end.since(Instant::START));
    let own = match job.ignored.iter().cloned().collect::<Vec<_>>() {
        ignored if ignored.is_empty() => String::new(),
        ignored => {
            format!(", apart from what belongs to the queue or what each copy repeats ({})", some_of(ignored))
        }
    };
    format!(
        "the program does not end, and no work was seen in {watched}: no line of `--effect`, call, row or key{own}"
    )
}

fn hint(job: &Job, has_before: bool) -> String {
    let lines =
        job.source.record.events.iter().filter(|event| matches!(event.what, Happening::Logged { .. }));
    let (idle, own): (Vec<_>, Vec<_>) = lines.partition(|event| job.is_idle(event));
    let mut shapes = BTreeSet::new();
    // The lines of a scheduler are also those of an idle copy, and come last.
    let lines =
        if own.is_empty() { idle } else { own }.into_iter().rev().filter(|it| shapes.insert(mark(it)));
    let mut quoted: Vec<String> = lines
        .take(MAX_QUOTED)
        .map(|it| format!("\"{}\"", shorten(&quote(it), 50).replace('`', "'")))
        .collect();
    quoted.reverse();
    let such_as = if quoted.is_empty() { String::new() } else { format!(" (it prints {})", list(quoted)) };
    let add = if has_before { "" } else { "add a job with `--before COMMAND`, or " };
    let request = if job.source.listens { "; a service needs `--request 'POST /buy'`" } else { "" };
    format!(
        "{add}name the line that means \"done\", as in `--effect 'charged order (\\d+)'`{such_as}{request}"
    )
}
