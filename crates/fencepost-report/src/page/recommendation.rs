//! Recommends a lock for each kind of work, based on the measurements of a run.
//!
//! No lock protects calls to systems outside, such as payments, so none is recommended for them.
//! For everything else the locks are ranked by [`Requirement::rule`], which knows no lock by name. The first one
//! is recommended, and the next ones that need another server are the alternatives.
//!
//! Only locks count that have a library, according to their data sheets, and can be installed free of charge. If
//! two owners at once would damage data, the resource has to check writes. If a lock without such a check did no
//! damage, that was luck.

use super::contest::{Contest, Contestant};
use super::cost::{GrantCost, RecoveryTimes};
use super::data_sheets::DataSheets;
use super::format::{counted, share};
use fencepost_check::measure::{Death, Victim};
use fencepost_explore::StandingKind;
use fencepost_explore::store::quoted;
use fencepost_model::{Assumption, property_name};
use std::collections::BTreeSet;

/// Properties whose violation means that data was damaged.
pub const DAMAGE: [&str; 2] = [property_name::EXCLUSIVE_EFFECT, property_name::NO_LOST_UPDATE];

/// The requirements on a lock, by the kind of work that it protects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requirement {
    /// The work changes data whose store can check who writes.
    Correctness,
    /// Like `Correctness`, and the work must continue when a server dies.
    Available,
    /// The work has no lasting effects, so doing it twice only costs time.
    Efficiency,
}

impl Requirement {
    /// Every requirement, with its description for the reader.
    pub const ALL: [(Requirement, &'static str); 3] = [
        (Requirement::Correctness, "It changes your own data"),
        (Requirement::Available, "It changes your own data, and has to go on if a server dies"),
        (Requirement::Efficiency, "Nothing: work done twice only costs time"),
    ];

    /// How the locks are ranked, for the reader.
    pub const fn rule(self) -> &'static str {
        match self {
            Requirement::Correctness => {
                "no damage behind a check; then the fewest servers, then the fewest messages"
            }
            Requirement::Available => {
                "no damage behind a check, and at most three times the shortest recovery; then the fewest servers, \
                 then the fewest messages"
            }
            Requirement::Efficiency => {
                "the fewest servers; then a lock that expires by itself and ties up no connection, then the fewest \
                 disk writes and messages"
            }
        }
    }

    /// Introduces the alternatives to the recommended lock.
    pub const fn otherwise(self) -> &'static str {
        match self {
            Requirement::Efficiency => "If you run none, add no server for this. Take",
            _ => "If you already run one of these, take it instead",
        }
    }
}

/// The server that a lock needs.
struct Product {
    locks: &'static [&'static str],
    name: &'static str,
    is_free: bool,
}

const PRODUCTS: [Product; 10] = [
    Product { locks: &["redis", "redis-failover", "redlock"], name: "Redis", is_free: true },
    Product { locks: &["etcd"], name: "etcd", is_free: true },
    Product { locks: &["zookeeper"], name: "ZooKeeper", is_free: true },
    Product { locks: &["consul"], name: "Consul", is_free: true },
    Product { locks: &["kubernetes"], name: "Kubernetes", is_free: true },
    Product { locks: &["postgres-advisory"], name: "PostgreSQL", is_free: true },
    Product { locks: &["mysql-get-lock"], name: "MySQL", is_free: true },
    Product { locks: &["sql-lease", "sql-row", "sql-for-update"], name: "SQL database", is_free: true },
    // The CP subsystem is not open source since Hazelcast 5.5, says the Javadoc of Spring Integration's package
    // `org.springframework.integration.hazelcast.lock`.
    Product { locks: &["raft"], name: "Hazelcast", is_free: false },
    Product { locks: &["dynamodb"], name: "DynamoDB", is_free: false },
];

/// The number of runs with faults and without damage from which a lock is called safe. With 95 % confidence, it
/// bounds the share of such runs with damage to 0.5 %.
pub const ENOUGH_RUNS: u64 = 600;

const ALTERNATIVES: usize = 3;

/// The properties behind the columns "data damaged", "two held it at once" and "stuck".
pub const FAILURES: [(&str, &[&str]); 3] = [
    ("data damaged", &DAMAGE),
    ("two held it at once", &[property_name::EXCLUSIVE_BELIEF]),
    ("stuck", &[property_name::PROGRESS, property_name::WELL_BEHAVED]),
];

/// Two locks count as tied if their recovery times differ by at most this percentage. It is large because
/// only a few crashes are measured, and half a second rarely matters when choosing a lock.
const SAME_RECOVERY: u64 = 200;

/// The measurements of one lock variant over all its runs.
#[derive(Default)]
pub struct LockResults<'a> {
    pub name: &'a str,
    /// The lock's name in the catalogue.
    pub lock: &'a str,
    /// The id of the place on the page that has the commands for its runs.
    pub anchor: String,
    /// Whether the lock expires after a fixed time.
    pub has_lease: bool,
    /// Runs in which every fault of the scenario took effect.
    pub runs_with_faults: u64,
    /// For each of the [`FAILURES`], the command that replays one run with it; `None` if it never occurred.
    pub replays: [Option<String>; 3],
    /// The check at the resource; `None` if it checks nothing.
    pub gate: Option<&'a str>,
    pub runs: u64,
    /// Runs in which two grants overlapped.
    pub granted_twice: u64,
    /// Runs in which two owners believed at once that they held the lock.
    pub believed_twice: u64,
    /// Runs in which data was damaged.
    pub damaged: u64,
    /// Runs in which somebody got stuck, or the lock's code misbehaved.
    pub stuck: u64,
    /// The cost of a grant; `None` if it was not measured.
    pub cost: Option<GrantCost>,
    /// The libraries that implement the lock; `None` if its data sheet is not known.
    pub libraries: Option<&'static [&'static str]>,
    /// The number of servers that the lock needs; `None` if its data sheet is not known.
    pub machines: Option<usize>,
    /// Recoveries after a server was killed or lost power.
    pub server: RecoveryTimes,
    /// The assumptions behind two of the lock's claims: that only one owner thinks it holds the lock, and
    /// that data stays undamaged. `None` if unknown or not claimed.
    pub assumptions: [Option<BTreeSet<Assumption>>; 2],
    /// The assumptions that were exceeded in runs with damaged data. An entry of `None` means that some
    /// damage was not explained by any exceeded assumption.
    pub damaged_by: BTreeSet<Option<Assumption>>,
}

impl<'a> LockResults<'a> {
    pub fn of(contest: &Contest<'a>, one: &Contestant<'a>, sheets: &DataSheets) -> LockResults<'a> {
        let broken = |properties: &[&str]| contest.broken(one, properties);
        let [damaged, believed_twice, stuck] = FAILURES.map(|(_, properties)| broken(properties));
        let measured = |place: &usize| &contest.loaded.measured[*place];
        let faulty = one.rows.iter().filter(|place| !contest.row(**place).faults.is_empty());
        let replay = |properties: &[&str]| {
            one.rows.iter().find_map(|place| {
                let seed =
                    measured(place).iter().filter(|run| run.breaks(properties)).map(|run| run.seed).min()?;
                Some(format!("fencepost replay {}", quoted(&contest.row(*place).typed(seed))))
            })
        };
        let sheet = sheets.lock(&one.head.lock);
        LockResults {
            name: one.name,
            lock: &one.head.lock,
            anchor: one.anchor(),
            has_lease: one.head.settings.get("ttl").is_some(),
            runs_with_faults: faulty.flat_map(measured).filter(|run| run.fired).count() as u64,
            replays: FAILURES.map(|(_, properties)| replay(properties)),
            gate: Some(one.head.gate.as_str()).filter(|gate| *gate != "none"),
            runs: one.rows.iter().map(|place| contest.row(*place).runs).sum(),
            granted_twice: broken(&[property_name::EXCLUSIVE_GRANT]),
            believed_twice,
            damaged,
            stuck,
            cost: GrantCost::of(contest, one),
            libraries: sheet.map(|sheet| (sheet.libraries)(&one.head.settings)),
            machines: sheet.map(|sheet| (sheet.machines)(&one.head.settings).len()),
            server: RecoveryTimes::of(contest, one, Victim::Server, &[Death::Kill, Death::PowerCut]),
            assumptions: [&[property_name::EXCLUSIVE_BELIEF][..], &DAMAGE]
                .map(|properties| assumptions(contest, one, sheets, properties)),
            damaged_by: damaged_by(contest, one),
        }
    }

    /// Whether the lock got stuck in more than 2 % of the runs. Rarer cases may be chance.
    fn gets_stuck(&self) -> bool {
        self.stuck * 50 > self.runs
    }

    fn product(&self) -> Option<&'static Product> {
        PRODUCTS.iter().find(|product| product.locks.contains(&self.lock))
    }

    /// The name of the server that the lock needs, or else of the variant.
    pub fn server_name(&self) -> &'a str {
        self.product().map_or(self.name, |product| product.name)
    }

    /// Names the lock as the one thing to take.
    pub fn headline(&self, requirement: Requirement) -> String {
        let server = self.server_name();
        match self.gate {
            Some(gate) if gate.starts_with("token") => format!("{server} with a fencing token"),
            _ if requirement == Requirement::Efficiency && self.product().is_some() => {
                format!("The {server} that you already run")
            }
            _ => server.to_owned(),
        }
    }

    /// Whether there are enough runs to call a lock without damage safe, and what they show.
    pub fn evidence(&self) -> (bool, String) {
        let runs = self.runs_with_faults;
        let seen = format!("no data was damaged in {} with faults", counted(runs, "run"));
        if runs < ENOUGH_RUNS {
            return (false, format!("{seen}, but a yes takes {ENOUGH_RUNS}"));
        }
        // The rule of three, rounded up to a tenth of a percent.
        let bound = share(3_000_u64.div_ceil(runs), 1_000);
        (true, format!("{seen}. So less than {bound} of such runs do damage, with 95\u{202f}% confidence"))
    }
}

/// The lock to recommend for a requirement, followed by its alternatives. Empty if no lock qualifies.
pub fn picks<'r, 'a>(requirement: Requirement, records: &'r [LockResults<'a>]) -> Vec<&'r LockResults<'a>> {
    let is_fit = |record: &LockResults<'_>| {
        let is_installable = record.libraries.is_none_or(|libraries| !libraries.is_empty())
            && record.product().is_none_or(|product| product.is_free);
        let is_gated = record.gate.is_some() && record.damaged == 0 && !record.gets_stuck();
        is_installable
            && match requirement {
                Requirement::Efficiency => record.gate.is_none() && !record.gets_stuck(),
                Requirement::Correctness => is_gated,
                Requirement::Available => is_gated && record.server.quantile(50).is_some(),
            }
    };
    let mut fit: Vec<_> = records.iter().filter(|record| is_fit(record)).collect();
    let recovery = |record: &LockResults<'_>| record.server.quantile(50).unwrap_or(u64::MAX);
    if let (Requirement::Available, Some(least)) = (requirement, fit.iter().map(|it| recovery(it)).min()) {
        fit.retain(|record| recovery(record) <= least.saturating_add(least / 100 * SAME_RECOVERY));
    }
    fit.sort_by_key(|record| {
        // Compare whole disk writes and hundredths of messages, so that rounding errors decide nothing.
        let cost =
            record.cost.map(|cost| (cost.syncs.round() as u64, (cost.messages * 100.0).round() as u64));
        let (syncs, messages) = cost.unwrap_or((u64::MAX, u64::MAX));
        let burden = (requirement == Requirement::Efficiency).then_some((!record.has_lease, syncs));
        (record.machines, burden, messages)
    });
    let mut servers = BTreeSet::new();
    fit.into_iter().filter(|record| servers.insert(record.server_name())).take(1 + ALTERNATIVES).collect()
}

/// Collects the assumptions under which a lock claims these properties, from all scenarios with known claims.
/// If a claim has alternative sets of assumptions, the smallest set is used.
fn assumptions(
    contest: &Contest<'_>,
    one: &Contestant<'_>,
    sheets: &DataSheets,
    properties: &[&str],
) -> Option<BTreeSet<Assumption>> {
    let rows = one.rows.iter().map(|place| &contest.row(*place).head);
    let mut claims = rows.flat_map(|row| properties.iter().filter_map(|it| sheets.claim(row, it))).peekable();
    claims.peek()?;
    let shortest = claims.filter_map(|claim| claim.alternatives.iter().min_by_key(|bounds| bounds.len()));
    Some(shortest.flatten().map(|bound| bound.assumption).collect())
}

fn damaged_by(contest: &Contest<'_>, one: &Contestant<'_>) -> BTreeSet<Option<Assumption>> {
    let properties = one.rows.iter().flat_map(|place| &contest.row(*place).properties);
    let damage = properties.filter(|property| DAMAGE.contains(&property.property.as_str()));
    let causes = damage.flat_map(|property| &property.standings).flat_map(|it| match &it.standing {
        StandingKind::Outside(assumptions) => assumptions.iter().copied().map(Some).collect(),
        StandingKind::NotClaimed | StandingKind::Inside => vec![None],
    });
    causes.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(name: &'static str, libraries: &'static [&'static str], messages: f64) -> LockResults<'static> {
        let cost = GrantCost { grants: 1, messages, syncs: 0.0, median_us: 1, p99_us: 1, fairness_ppm: None };
        LockResults {
            name,
            runs: 100,
            cost: Some(cost),
            libraries: Some(libraries),
            machines: Some(1),
            ..LockResults::default()
        }
    }

    fn names(records: &[LockResults<'_>]) -> Vec<String> {
        picks(Requirement::Efficiency, records).iter().map(|record| record.name.to_owned()).collect()
    }

    #[test]
    fn only_locks_that_can_be_installed_free_of_charge_are_recommended() {
        let records = |lock| {
            [
                record("ours alone", &[], 1.0),
                LockResults { lock, ..record("cheapest", &["a client"], 2.0) },
                record("cheap", &["redsync"], 10.0),
                LockResults { machines: Some(3), ..record("three servers", &["etcd"], 2.0) },
            ]
        };
        assert_eq!(names(&records("raft")), ["cheap", "three servers"]);
        assert_eq!(names(&records("consul")), ["cheapest", "cheap", "three servers"]);
    }

    #[test]
    fn work_that_only_costs_time_gets_a_lease_and_each_server_once() {
        let of = |name, lock, has_lease, messages| LockResults {
            lock,
            has_lease,
            ..record(name, &["a client"], messages)
        };
        let records = [
            of("session", "postgres-advisory", false, 8.0),
            of("replicated", "redis-failover", true, 24.0),
            of("plain", "redis", true, 18.0),
        ];
        assert_eq!(names(&records), ["plain", "session"]);
        assert_eq!(records[2].headline(Requirement::Efficiency), "The Redis that you already run");
    }
}
