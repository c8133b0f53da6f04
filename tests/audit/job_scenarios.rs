//! Runs the scenarios that `compare` writes for a job, without its search. That is cheap enough for many jobs.

use super::ordinary_jobs::ordinary_jobs;
use crate::support::{CATALOGUE, INDEX, env_number};
use fencepost::StopFlag;
use fencepost_job::{JobScenario, Request, named_variants};
use fencepost_model::Span;
use fencepost_scenario::Job;
use fencepost_sweep::{PropertyResult, RowStatus, RunEvent, SweepOptions, each_in_parallel, sweep, threads};
use std::num::NonZero;
use std::path::Path;

/// One line for each row in which the lock is blamed or has no verdict.
fn surprises(lock: &str, job: Job) -> Vec<String> {
    let locks = named_variants(&CATALOGUE, &INDEX, &[lock]).unwrap();
    let request = Request::of_locks(&CATALOGUE, &locks, job).unwrap();
    let selection = request.selection(&CATALOGUE, Path::new("scenarios")).unwrap();
    let options = SweepOptions { jobs: NonZero::new(1), ..SweepOptions::default() };
    let mut lines = Vec::new();
    sweep(&CATALOGUE, &selection, options, &StopFlag::new(), &mut |event| {
        let RunEvent::Row(row) = event else { return };
        // Work that outlasts its lease does harm without a fault, which is no blame on the lock.
        let is_harm_of_job = row.status == RowStatus::Unexpected
            && row.scenario == JobScenario::Work.word()
            && !row.opinions.contains(&PropertyResult::BrokeInsideClaims);
        if row.status != RowStatus::Ok && !is_harm_of_job {
            let results =
                Vec::from_iter(row.opinions.iter().enumerate().filter(|it| it.1.status() != RowStatus::Ok));
            lines.push(format!(
                "{}/{}: {:?} {results:?} {:?}",
                row.scenario, row.variant, row.status, row.unused
            ));
        }
    });
    lines
}

fn assert_no_surprises(jobs: &[(String, &str, Job)]) {
    let all = each_in_parallel(jobs, threads(None), |(name, lock, job)| {
        let lines = surprises(lock, *job);
        lines.iter().for_each(|line| println!("{name}: {line}"));
        lines.len()
    });
    assert_eq!(all.iter().filter(|count| **count > 0).count(), 0, "of {} jobs", jobs.len());
}

#[test]
#[ignore = "needs the gate"]
fn the_scenarios_of_drawn_jobs_fit_them_and_blame_no_lock() {
    let seed = env_number("AUDIT_SEED").unwrap_or(2);
    let numbers = env_number("AUDIT_FROM").unwrap_or(0)..env_number("AUDIT_TO").unwrap_or(16);
    let drawn = numbers.map(|number| super::draw(ordinary_jobs(), seed, number));
    assert_no_surprises(&Vec::from_iter(drawn.map(|it| (format!("{it:?}"), it.lock, it.as_job()))));
}

/// Work for more than two leases, and renewal if the library lets its user choose that.
fn long_job(preset: &str) -> Job {
    let locks = named_variants(&CATALOGUE, &INDEX, &[preset]).unwrap();
    let lease = locks[0].lease().unwrap_or(Span::from_secs(10));
    let unrenewed = Job { work: Some(lease.millionths(2_300_000)), ..Job::default() };
    let renewed = Job { renew: Some(Span::from_millis(lease.as_millis() / 3)), ..unrenewed };
    if Request::of_locks(&CATALOGUE, &locks, renewed).is_ok() { renewed } else { unrenewed }
}

#[test]
#[ignore = "needs the gate"]
fn renewal_and_long_work_get_no_preset_blamed() {
    let presets = CATALOGUE.presets().iter().map(|preset| preset.name);
    assert_no_surprises(&Vec::from_iter(presets.map(|name| (name.to_owned(), name, long_job(name)))));
}
