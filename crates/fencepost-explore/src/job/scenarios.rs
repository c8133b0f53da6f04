//! Writes the faults of the suite `four-locks` as scenario files for one job.

use super::Job;
use fencepost_model::Span;
use fencepost_scenario::{STRICT_FORMAT, Variant, Vocabulary};

/// The id of the scenario that has the job's work, and no fault.
pub const WORK_ALONE: &str = "job-work";

/// The lease by which times are scaled if no lock has one.
const USUAL_LEASE: Span = Span::from_secs(10);
/// Faults last at least this long, so that they outlast elections and failovers whatever the lease is.
const LEAST_FAULT: Span = Span::from_secs(8);
/// The search does most of the work. The random runs check it, and give the charts.
const SEEDS: u64 = 3;

pub struct JobScenario {
    /// The name of the file, without its extension.
    pub id: &'static str,
    pub text: String,
}

/// The id, the title and the faults of each scenario. Words in capitals stand for times that follow from the job.
const FAULTS: [(&str, &str, &[&str]); 11] = [
    (WORK_ALONE, "The work, without a fault", &[]),
    ("job-crash-holder", "The holder dies", &["at = EARLY\npower-cut = { who = 'holder' }"]),
    ("job-partition", "The holder is cut off", &["at = EARLY\npartition = { who = 'holder', hold = SIZE }"]),
    ("job-pause", "The holder pauses (GC)", &["at = EARLY\npause = { who = 'holder', hold = SIZE }"]),
    (
        "job-renewal",
        "The holder loses the servers",
        &["at = EARLY\npartition = { who = 'holder', from = 'servers', hold = SIZE }"],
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
];

fn percent(time: Span, share: u64) -> Span {
    time.millionths(share * 10_000)
}

fn range(least: impl std::fmt::Display, most: Span) -> String {
    format!("{{ min = \"{least}\", max = \"{most}\" }}")
}

impl Job {
    /// The longest work. By default, it is 15 % of the shortest lease, as in `four-locks`.
    fn work_with(&self, locks: &[Variant]) -> Span {
        self.work.unwrap_or_else(|| {
            percent(locks.iter().filter_map(Variant::lease).min().unwrap_or(USUAL_LEASE), 15)
        })
    }

    /// The scenarios in which these locks are compared. They expect that nothing breaks.
    pub fn scenarios(&self, locks: &[Variant], vocabulary: &Vocabulary) -> Vec<JobScenario> {
        let lease = locks.iter().filter_map(Variant::lease).max().unwrap_or(USUAL_LEASE);
        let (work, largest) = (self.work_with(locks), largest_fault(locks, lease));
        let start = Span::from_secs(1) + self.latency.unwrap_or_default().saturating_mul(20);
        let pace = lease.max(Span::from_secs(2));
        let values = [
            ("LARGEST", format!("\"{largest}\"")),
            ("LAGGING", format!("\"{}\"", work + start + start)),
            ("SIZE", range("10ms", largest)),
            ("OFFSET", range(format!("-{largest}"), largest)),
            ("EARLY", range(percent(start, 50), start + work)),
            ("OFTEN", range(percent(pace, 35), pace)),
            ("SELDOM", range(pace, percent(pace, 200))),
        ];
        let network =
            self.latency.map(|most| format!("\n[network]\nlatency = {}\n", range(percent(most, 50), most)));
        let shared =
            network.unwrap_or_default() + &String::from_iter(locks.iter().map(|it| it.to_table(vocabulary)));
        let scenario = |id, title: &str, seeds: u64, length: Span, workload: &str, faults: &[&str]| {
            let faults = String::from_iter(
                faults.iter().map(|it| format!("\n[[fault]]\n{}\n", it.replace('\'', "\""))),
            );
            let faults = values.iter().fold(faults, |text, (name, value)| text.replace(name, value));
            let text = format!(
                "format = {STRICT_FORMAT}\ntitle = {title:?}\nseeds = {seeds}\nlength = \"{length}\"\n\n[clients]\ncount = 3\n\n\
                 [workload]\n{workload}\nobeys-deadline = false\n{shared}{faults}"
            );
            JobScenario { id, text }
        };
        let of_job = FAULTS.map(|(id, title, faults)| {
            let two_tenures = (start + work).saturating_mul(2);
            let (least, length) = match faults {
                [] => (work, two_tenures),
                [only] if only.contains("SELDOM") => {
                    (percent(work, 15), two_tenures.max(percent(pace, 200) + LEAST_FAULT + work))
                }
                _ => (percent(work, 15), two_tenures + pace),
            };
            scenario(id, title, SEEDS, length, &format!("hold = {}", range(least, work)), faults)
        });
        // Short work shows the cost of the lock itself. Reports take it from the calm scenario with the most runs.
        let busy = "hold = \"1ms\"\nthink = { min = \"0ms\", max = \"10ms\" }";
        of_job
            .into_iter()
            .chain([scenario(
                "job-cost",
                "Short work, without a fault",
                SEEDS + 1,
                start + start + start,
                busy,
                &[],
            )])
            .collect()
    }
}

/// Two and a half leases, or up to twice that for a lock that keeps a silent holder for longer than its lease.
fn largest_fault(locks: &[Variant], lease: Span) -> Span {
    let takeovers =
        locks.iter().filter_map(|lock| (lock.descriptor.bounds)(&lock.settings)).map(|it| it.dead_holder);
    let usual = percent(lease, 250).max(LEAST_FAULT);
    if takeovers.max() > Some(usual) { usual + usual } else { usual }
}
