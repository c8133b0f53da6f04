//! The conditions under which the code of a fix works. Each is a comment above that code.

use fencepost_job::Fix;

/// The conditions that come with a parameter of the code.
const OF_PARAMETERS: [(&str, &str); 3] = [
    (
        "db: Cursor",
        "`db` must have no open transaction, so do not call this in `atomic()` or `@Transactional`.",
    ),
    (
        "job_id: str",
        "A job can raise after its write, as at a late release. Repeat it with the same `job_id`.",
    ),
    ("decisions:", "`decisions` has to read its data afresh in each term, after this function has begun."),
];

pub(super) fn of(fix: Fix, code: &str) -> Vec<&'static str> {
    let of_fix: &[&str] = match fix {
        Fix::InTransaction => &["Every other writer has to take the same lock in the same way."],
        Fix::Fence => &["Every other writer has to store and check its token too."],
        Fix::VersionCheck if !code.contains("version") => &["Every other writer has to send `If-Match` too."],
        Fix::VersionCheck | Fix::ClaimFirst => &["Every other writer has to check and raise `version` too."],
        Fix::IdempotencyKey => &[
            "Every other writer has to check and raise `version`, and must not cancel a `charging` order.",
            "After a crash, call this again. The service has to keep a key until then, outage included.",
        ],
        Fix::OneTransaction | Fix::ResumableSteps => {
            &["Every other writer has to write `balance = balance + ...` too, not a value that it has read."]
        }
        Fix::TickKey => {
            &["`work` may only write through `db`. For a mail or a payment, see `--workload call`."]
        }
        _ => &[],
    };
    let of_parameters = OF_PARAMETERS.iter().filter(|(parameter, _)| code.contains(parameter));
    of_parameters.map(|(_, condition)| *condition).chain(of_fix.iter().copied()).collect()
}
