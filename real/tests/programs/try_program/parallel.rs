//! Tests `try` with several jobs. The gate gives each test one processor, so the default there is one job.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::try_program::jobs::{service, try_with};
use crate::try_program::tables::try_copies;

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn several_jobs_tell_a_racing_service_from_an_atomic_one() {
    let options = ["--jobs", "3", "--request", "POST /", "--before", "redis-cli SET total 0"];
    let racing = service("ask(f\"SET total {int(ask('GET total')) + 1}\")");
    try_with(&racing, &options).expect(1, &["no-lock:total"]);
    try_with(&service("ask('INCR total')"), &options).expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, postgres, python3"]
fn several_jobs_tell_a_racing_update_from_an_atomic_one() {
    let try_work = |work| try_copies("create table total as select 0 as n", work, "--jobs 3 -- JOB");
    try_work("sql('update total set n = 1 + ' + sql('select n from total'))").expect(1, &["no-lock:total"]);
    try_work("sql('update total set n = 1 + n')").expect(0, &["Tried"]);
}
