//! Writes the faults of the suite `four-locks` as scenario files for one job.

pub(crate) mod baseline;
pub(crate) mod operations;

use crate::rows::JobRow;
use fencepost_model::{Budget, Span, WorkloadPlan};
use fencepost_scenario::{Job, SCENARIO_FORMAT, Variant, Vocabulary};

/// The id of the scenario that has the job's work, and no fault.
pub const WORK_ALONE: &str = "job-work";
pub const HOLDER_PAUSES: &str = "job-pause";

/// The id of the scenario whose short work shows the cost of the lock itself.
const COST: &str = "job-cost";

/// The longest time that a message travels, unless the job says otherwise.
const USUAL_LATENCY: Span = Span::from_millis(20);
/// The lease by which times are scaled if a lock has none.
const USUAL_LEASE: Span = Span::from_secs(10);
/// Faults last at least this long, so that they outlast elections and failovers whatever the lease is.
const LEAST_FAULT: Span = Span::from_secs(8);
/// The search does most of the work. The random runs check it, and give the charts.
const SEEDS: u64 = 3;
/// Beyond this lease, the random runs skip idle time too.
const LONG_LEASE: Span = Span::from_secs(60);
/// The steps that a run may take for each millisecond of its length.
const STEPS_PER_MILLISECOND: u64 = 4;

pub struct JobScenario {
    /// The name of the file, without its extension.
    pub id: &'static str,
    pub text: String,
}

/// The id, the title and the faults of each scenario. Words in capitals stand for times that follow from the job.
const FAULTS: [(&str, &str, &[&str]); 12] = [
    (WORK_ALONE, "The work, without a fault", &[]),
    ("job-crash-holder", "The holder dies", &["at = EARLY\npower-cut = { who = 'holder' }"]),
    (
        "job-partition",
        "The holder is cut off, also from the data",
        &["at = EARLY\npartition = { who = 'holder', hold = SIZE }"],
    ),
    (HOLDER_PAUSES, "The holder pauses (GC)", &["at = EARLY\npause = { who = 'holder', hold = SIZE }"]),
    (
        "job-renewal",
        "A client loses the servers",
        &["at = EARLY\npartition = { who = 'c1', from = 'servers', hold = SIZE }"],
    ),
    (
        "job-skew-clients",
        "Clients' clocks are skewed",
        &[
            "skew = { who = 'c1', by = OFFSET }",
            "skew = { who = 'c2', by = OFFSET }",
            "skew = { who = 'c3', by = OFFSET }",
        ],
    ),
    (
        "job-crash",
        "A server crashes",
        &["every = SELDOM\npower-cut = { who = 'server', restart-after = SIZE }"],
    ),
    (
        "job-lag",
        "Replication lags",
        &[
            "on = { event = 'acquired' }\ndelay = { who = 'followers', direction = 'to', by = { min = '10ms', max = '400ms' }, hold = LAGGING }",
            "on = { event = 'acquired', nth = 2, after = '5ms' }\npartition = { who = 'leader', from = ['followers', 'servers', 'clients'], hold = LARGEST }",
        ],
    ),
    ("job-pause-leader", "The leader pauses", &["at = EARLY\npause = { who = 'server', hold = SIZE }"]),
    ("job-skew-server", "A server's clock jumps", &["every = OFTEN\njump = { who = 'server', by = OFFSET }"]),
    (
        "job-split",
        "Split brain",
        &["at = EARLY\npartition = { who = 'leader-side', shape = 'two-sides', hold = SIZE }"],
    ),
    (COST, "Short work, without a fault", &[]),
];

fn percent(time: Span, share: u64) -> Span {
    time.millionths(share * 10_000)
}

fn range(least: impl std::fmt::Display, most: Span) -> String {
    format!("{{ min = \"{least}\", max = \"{most}\" }}")
}

/// The times of one lock's scenarios. They follow from that lock and the job, and never from another lock.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Times {
    pub lease: Span,
    /// The longest work. By default, it is 15 % of the lease, as in `four-locks`.
    pub work: Span,
    largest_fault: Span,
    /// The time until a lock is first granted.
    pub start: Span,
    /// The further time that servers may need for their first election, if their ticks follow the session.
    pub election: Span,
}

/// The part of a scenario that depends on the lock.
#[derive(PartialEq)]
struct Run {
    length: Span,
    workload: String,
    faults: Vec<String>,
}

/// The scenarios in which these locks are compared. They expect that nothing breaks.
pub fn job_scenarios(rows: &[JobRow], vocabulary: &Vocabulary) -> Vec<JobScenario> {
    let job @ Job { obeys_deadline, .. } = rows[0].job;
    let scenario = |(id, title, faults): (&'static str, &str, &[&str])| {
        let runs = Vec::from_iter(rows.iter().map(|row| Times::of(&row.job, &row.lock).run(id, faults)));
        let Run { length, workload, faults } = &runs[0];
        // Reports take the cost of a lock from the calm scenario with the most runs.
        let seeds = SEEDS + u64::from(id == COST);
        let mut text = format!(
            "format = {SCENARIO_FORMAT}\ntitle = {title:?}\nseeds = {seeds}\nlength = \"{length}\"\n\n\
             [clients]\ncount = 3\n\n[workload]\n{workload}obeys-deadline = {obeys_deadline}\n"
        );
        text.extend(job.write_timeout.map(|time| format!("resource-timeout = \"{time}\"\n")));
        text += &network(&job);
        text += &budget(&runs);
        for (JobRow { lock, .. }, run) in rows.iter().zip(&runs) {
            text += &lock.to_table(vocabulary);
            text.extend((*run != runs[0]).then(|| run.of_variant(&lock.name, &runs[0])));
        }
        text.extend(faults.iter().map(|fault| format!("\n[[fault]]\n{fault}\n")));
        JobScenario { id, text }
    };
    FAULTS.map(scenario).into()
}

/// The longest work under this lock.
pub fn work_under(job: &Job, lock: &Variant) -> Span {
    Times::of(job, lock).work
}

/// The default network, stretched to the job's latency: most messages are fast, and a few take the longest time.
pub(crate) fn network(job: &Job) -> String {
    let table = |most: Span| {
        let (least, mean) = (percent(most, 5), percent(most, 10));
        format!("\n[network]\nlatency = {{ min = \"{least}\", mean = \"{mean}\", max = \"{most}\" }}\n")
    };
    job.latency.filter(|most| *most != USUAL_LATENCY).map(table).unwrap_or_default()
}

impl Times {
    pub fn of(job: &Job, lock: &Variant) -> Times {
        let lease = lock.lease().or(job.lease).unwrap_or(USUAL_LEASE);
        // Two and a half leases, or twice that for a lock that keeps a silent holder for longer.
        let usual = percent(lease, 250).max(LEAST_FAULT);
        let takeover = (lock.descriptor.bounds)(&lock.settings).map(|bounds| bounds.dead_holder);
        let for_lock = if takeover > Some(usual) { usual + usual } else { usual };
        let extra_latency = job.latency.unwrap_or_default().saturating_sub(USUAL_LATENCY);
        Times {
            lease,
            work: job.work.unwrap_or(percent(lease, 15)),
            largest_fault: for_lock.max(job.largest_fault.unwrap_or_default()),
            start: Span::from_secs(1) + extra_latency.saturating_mul(20),
            election: lock.renewal().filter(|_| lock.server_count() > 1).unwrap_or_default().min(LONG_LEASE),
        }
    }

    fn run(self, id: &str, faults: &[&str]) -> Run {
        let Times { lease, work, largest_fault, start, election } = self;
        let pace = lease.max(Span::from_secs(2));
        let values = [
            ("LARGEST", format!("\"{largest_fault}\"")),
            ("LAGGING", format!("\"{}\"", work + start + start)),
            ("SIZE", range("10ms", largest_fault)),
            ("OFFSET", range(format!("-{largest_fault}"), largest_fault)),
            ("EARLY", range(percent(start, 50), start + work)),
            ("OFTEN", range(percent(pace, 35), pace)),
            ("SELDOM", range(pace, percent(pace, 200))),
        ];
        let filled = |fault: &&str| {
            values.iter().fold(fault.replace('\'', "\""), |text, (name, value)| text.replace(name, value))
        };
        let two_tenures = (start + work).saturating_mul(2);
        let hold = |least| format!("hold = {}\n", range(least, work));
        let (length, mut workload) = match faults {
            _ if id == COST => (
                start.saturating_mul(3) + election,
                format!("hold = \"1ms\"\nthink = {}\n", range("0ms", Span::from_millis(10))),
            ),
            [] => (two_tenures, hold(work)),
            [only] if only.contains("SELDOM") => {
                (two_tenures.max(percent(pace, 200) + LEAST_FAULT + work), hold(percent(work, 15)))
            }
            _ => (two_tenures + pace, hold(percent(work, 15))),
        };
        if id != COST && lease.max(work) > LONG_LEASE {
            workload += &format!("patience = \"{}\"\nskip-idle = true\n", percent(lease.max(work), 50));
        }
        Run { length, workload, faults: faults.iter().map(filled).collect() }
    }
}

impl Run {
    /// The keys that follow those of a variant's table, if its run is not `of_file`.
    fn of_variant(&self, name: &str, of_file: &Run) -> String {
        let Run { length, workload, faults } = self;
        let table = format!("variant.{}", toml_key(name));
        let mut text = format!("length = \"{length}\"\n\n[{table}.workload]\n{workload}");
        if of_file.workload.contains("skip-idle") && !workload.contains("skip-idle") {
            text += &format!("patience = \"{}\"\nskip-idle = false\n", WorkloadPlan::default().patience);
        }
        text.extend(faults.iter().map(|fault| format!("\n[[{table}.fault]]\n{fault}\n")));
        text
    }
}

fn toml_key(name: &str) -> String {
    let is_bare = name.chars().all(|it| it.is_ascii_alphanumeric() || it == '-' || it == '_');
    if is_bare { name.to_owned() } else { toml::Value::from(name).to_string() }
}

/// The table `[budget]`, if the runs are too long for the default.
fn budget(runs: &[Run]) -> String {
    let longest = runs.iter().map(|run| run.length).max().unwrap_or_default();
    let steps = longest.as_millis().saturating_mul(STEPS_PER_MILLISECOND);
    if steps > Budget::default().steps { format!("\n[budget]\nsteps = {steps}\n") } else { String::new() }
}
