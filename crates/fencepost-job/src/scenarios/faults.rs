//! The faults of the suite `four-locks`, as scenario files for one job.

use super::ticks::Ticks;
use super::times::{LEAST_FAULT, LONG_LEASE, Times, percent};
use super::writer::{FaultTable, ScenarioWriter, Schedule, at, count, every, on, range, time};
use crate::kind::JobKind;
use crate::rows::{JobRow, USUAL_WORKLOAD};
use fencepost_model::{Budget, Span, UseCase, WorkloadPlan};
use fencepost_scenario::{Variant, Vocabulary};
use toml_edit::Array;

/// The search does most of the work. The random runs check it, and give the charts.
const SEEDS: u64 = 3;
/// The steps that a run may take for each millisecond of its length.
const STEPS_PER_MILLISECOND: u64 = 4;

/// The largest drift, in parts per million. Linux lets a time daemon slew a clock by up to a tenth (`adjtimex`).
pub const LARGEST_DRIFT: u64 = 100_000;
/// The longest time by which a replica is behind.
pub(crate) const LARGEST_LAG: Span = Span::from_millis(400);

fencepost_model::named! {
    /// A scenario of a job. Its word is the name of its file, and its meaning is its title.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum JobScenario {
        /// The work, without a fault
        Work = "job-work",
        /// The holder dies
        HolderDies = "job-crash-holder",
        /// The holder is cut off, also from the data
        HolderCutOff = "job-partition",
        /// The holder pauses (GC)
        HolderPauses = "job-pause",
        /// The holder pauses while the timer of its write runs
        PausedWrite = "job-pause-write",
        /// A client loses the servers
        ServersLost = "job-renewal",
        /// Clients' clocks are skewed
        ClientsSkewed = "job-skew-clients",
        /// A server crashes
        ServerCrashes = "job-crash",
        /// Replication lags
        Lag = "job-lag",
        /// The leader pauses
        LeaderPauses = "job-pause-leader",
        /// A server's clock jumps
        ClockJumps = "job-skew-server",
        /// The holder's clock runs slow, and all others fast
        ClocksDrift = "job-drift",
        /// A server evicts a key
        Eviction = "job-evict",
        /// Split brain
        Split = "job-split",
        /// A holder loses the servers, and pauses
        CutAndPause = "job-cut-pause",
        /// A holder loses the servers, and a clock jumps
        CutAndJump = "job-cut-jump",
        /// A holder loses the servers, and its clock runs slow
        CutAndDrift = "job-cut-drift",
        /// Short work, without a fault
        Cost = "job-cost",
        /// The servers refuse connections
        ServersRefuse = "job-refused",
        /// A reply is lost
        ReplyLost = "job-lost-reply",
        /// A holder has to keep its lock, and loses the servers
        KeptWhileLost = "job-keeps-lock-cut",
        /// A holder has to keep its lock, and the servers refuse connections
        KeptWhileRefused = "job-keeps-lock-refused",
    }
}

impl JobScenario {
    /// The file in which these locks are compared. It expects that nothing breaks.
    pub fn text(self, rows: &[JobRow], vocabulary: &Vocabulary) -> String {
        let all = Vec::from_iter(rows.iter().map(|row| Times::of(&row.job, &row.lock)));
        let schedule = |row: &JobRow| self.schedule(row, Times::of(&row.job, &row.lock));
        let mut job = rows[0].job;
        if self.refuses() && !rows.iter().any(|row| row.lock.is_semaphore()) {
            // The fault is about the holder's retries, and one rival shows what becomes of them.
            job.clients = job.clients.or(Some(2));
        }
        let mut file = ScenarioWriter::new(self.meaning(), SEEDS, &job, schedule(&rows[0]));
        if let Some(kind) = self.second_fault() {
            file.set_in("search", keys! { "measures": kind });
        }
        let longest = rows.iter().map(|row| schedule(row).length).max().unwrap_or_default();
        let steps = longest.as_millis().saturating_mul(STEPS_PER_MILLISECOND);
        if steps > Budget::default().steps {
            file.set_in("budget", keys! { "steps": count(steps) });
        }
        for (row, &times) in rows.iter().zip(&all) {
            let mut own = schedule(row);
            if self.skips_idle(all[0]) && !self.skips_idle(times) {
                own.workload.get_or_insert("patience", time(WorkloadPlan::default().patience));
                own.workload.insert("skip-idle", false.into());
            }
            let differs = times != all[0] || row.workload() != rows[0].workload();
            file.add_lock(&self.lock_of(row), differs.then_some(own), vocabulary);
        }
        file.into_text()
    }

    /// Whether this scenario says anything about such a job.
    pub(crate) fn matters_to(self, kind: JobKind) -> bool {
        match self {
            JobScenario::HolderCutOff | JobScenario::PausedWrite => kind.has_data(),
            // Between ticks, a drift adds up to a skew.
            JobScenario::ClocksDrift | JobScenario::CutAndDrift => kind != JobKind::Tick,
            _ => true,
        }
    }

    /// Whether a job has this scenario only if a floor or a measurement of its file needs it.
    pub(crate) fn is_on_request(self) -> bool {
        self.refuses() || self.keeps_lock() || self == JobScenario::ReplyLost
    }

    /// Refused connections differ from silence, and a partition adds to another fault, only for a holder that depends on
    /// its servers while it works. A pair would take a real system minutes.
    pub(crate) fn can_affect(self, row: &JobRow) -> bool {
        match self {
            _ if self.is_pair() => row.depends_on_servers() && !row.lock.kind.is_real(),
            JobScenario::PausedWrite => {
                let times = Times::of(&row.job, &row.lock);
                times.write_timeout < times.largest_fault && !row.lock.kind.is_real()
            }
            JobScenario::Eviction => {
                row.lock.settings.get("eviction").is_some_and(|it| *it != "noeviction".into())
            }
            _ => !self.refuses() || row.depends_on_servers(),
        }
    }

    fn is_pair(self) -> bool {
        self.second_fault().is_some()
    }

    /// The kind of fault that it measures beside a partition.
    fn second_fault(self) -> Option<&'static str> {
        match self {
            JobScenario::CutAndPause => Some("pause"),
            JobScenario::CutAndJump => Some("jump"),
            JobScenario::CutAndDrift => Some("drift"),
            _ => None,
        }
    }

    fn refuses(self) -> bool {
        matches!(self, JobScenario::ServersRefuse | JobScenario::KeptWhileRefused)
    }

    fn keeps_lock(self) -> bool {
        matches!(self, JobScenario::KeptWhileLost | JobScenario::KeptWhileRefused)
    }

    fn lock_of(self, row: &JobRow) -> Variant {
        let mut lock = row.simulated();
        // Servers refuse connections because their processes restart. The loss of their data is another scenario.
        if self.refuses() && lock.settings.get("persistence").is_some() {
            lock.settings.set("persistence", "aof-always".into());
        }
        // Its workload updates a register, for which holders have to come one at a time.
        if self.keeps_lock() && lock.is_semaphore() {
            lock.settings.set("permits", 1.into());
        }
        lock
    }

    fn skips_idle(self, times: Times) -> bool {
        self != JobScenario::Cost && times.lease.max(times.work) > LONG_LEASE
    }

    fn schedule(self, row: &JobRow, times: Times) -> Schedule {
        let times = match self {
            JobScenario::PausedWrite => times.around_write(),
            _ if self.is_pair() => times.until_takeover(&row.lock),
            _ => times,
        };
        if self.keeps_lock() {
            let mut schedule = self.continuous(times);
            schedule.workload.insert("use", UseCase::Uninterrupted.word().into());
            return schedule;
        }
        // The short work of the scenario for costs is about the lock, and fits no schedule.
        if row.kind() != JobKind::Tick || self == JobScenario::Cost {
            let mut schedule = self.continuous(times);
            let workload = if row.kind() == JobKind::Tick { USUAL_WORKLOAD } else { row.workload() };
            schedule.workload.insert("use", workload.into());
            return schedule;
        }
        let ticks = Ticks::of(&row.job, times);
        let times = Times { start: times.start + ticks.period, ..times };
        let mut schedule = self.continuous(times);
        schedule.workload.extend(ticks.keys());
        // A tick also runs twice if a client that does not hold the lock is late.
        if matches!(self, JobScenario::HolderPauses | JobScenario::PausedWrite | JobScenario::HolderCutOff) {
            schedule.faults.iter_mut().for_each(|fault| fault.keys["who"] = "c1".into());
        }
        // A client skips its tick rather than wait for a slow grant, so its acquire may never succeed.
        if self == JobScenario::Lag {
            schedule.faults = lag(times, "granted");
        }
        schedule
    }

    /// The schedule of clients that ask for the lock again and again.
    fn continuous(self, times: Times) -> Schedule {
        let Times { lease, start, election, election_timeout, .. } = times;
        let work = if self == JobScenario::Work { times.calm_work } else { times.struck_work };
        let pace = lease.max(Span::from_secs(2));
        let two_tenures = (start + work).saturating_mul(2);
        let length = match self {
            JobScenario::Cost => start.saturating_mul(3) + election,
            JobScenario::Work => two_tenures,
            JobScenario::ServerCrashes => two_tenures.max(percent(pace, 200) + LEAST_FAULT + work),
            _ => two_tenures + pace.max(election_timeout),
        };
        let mut workload = match self {
            JobScenario::Cost => keys! { "hold": "1ms", "think": range(Span::ZERO, Span::from_millis(10)) },
            JobScenario::Work => keys! { "hold": range(work, work) },
            _ => keys! { "hold": range(percent(work, 15), work) },
        };
        if self.skips_idle(times) {
            workload.extend(keys! { "patience": time(percent(lease.max(work), 50)), "skip-idle": true });
        }
        if self == JobScenario::PausedWrite {
            workload.insert("early-timer", true.into());
        }
        Schedule { length, workload, faults: self.faults(times, pace) }
    }

    fn faults(self, times: Times, pace: Span) -> Vec<FaultTable> {
        use JobScenario::*;
        let Times { struck_work, largest_fault, start, .. } = times;
        let early = |kind, keys| vec![at(range(percent(start, 50), start + struck_work), kind, keys)];
        let size = range(Span::from_millis(10), largest_fault);
        let offset = || keys! { "min": format!("-{largest_fault}"), "max": time(largest_fault) };
        let drift = || {
            early("drift", keys! { "who": "holder", "ppm": format!("-{LARGEST_DRIFT}ppm"), "opposed": true })
        };
        let in_cut = |others: Vec<FaultTable>| {
            [
                early("partition", keys! { "who": "holder", "from": "servers", "hold": time(largest_fault) }),
                others,
            ]
            .concat()
        };
        match self {
            Work | Cost => Vec::new(),
            CutAndPause => in_cut(HolderPauses.faults(times, pace)),
            CutAndDrift => in_cut(drift()),
            CutAndJump => {
                // A lease ends early if the server's clock is set forward, or that of a client which dates it is set back.
                let back = keys! { "min": format!("-{largest_fault}"), "max": "-10ms" };
                let of_server = early("jump", keys! { "who": "server", "by": size });
                in_cut([of_server, early("jump", keys! { "who": "holder", "by": back })].concat())
            }
            HolderDies => early("power-cut", keys! { "who": "holder" }),
            HolderCutOff => early("partition", keys! { "who": "holder", "hold": size }),
            Eviction => early("evict", keys! { "who": "server" }),
            HolderPauses | PausedWrite => early("pause", keys! { "who": "holder", "hold": size }),
            ServersRefuse | KeptWhileRefused => {
                early("kill", keys! { "who": "servers", "restart-after": size })
            }
            ReplyLost => {
                vec![FaultTable {
                    when: None,
                    kind: "message",
                    keys: keys! { "kind": "acquire-reply", "lose": true },
                }]
            }
            ServersLost | KeptWhileLost => {
                early("partition", keys! { "who": "c1", "from": "servers", "hold": size })
            }
            LeaderPauses => early("pause", keys! { "who": "server", "hold": size }),
            Split => early("partition", keys! { "who": "leader-side", "shape": "two-sides", "hold": size }),
            ClientsSkewed => {
                let all = ["c1", "c2", "c3"].map(|client| keys! { "who": client, "by": offset() });
                all.map(|keys| FaultTable { when: None, kind: "skew", keys }).into()
            }
            ClocksDrift => drift(),
            ServerCrashes => {
                let seldom = range(pace, percent(pace, 200));
                vec![every(seldom, "power-cut", keys! { "who": "server", "restart-after": size })]
            }
            ClockJumps => {
                let often = range(percent(pace, 35), pace);
                vec![every(often, "jump", keys! { "who": "server", "by": offset() })]
            }
            Lag => lag(times, "acquired"),
        }
    }
}

/// Replication becomes slow at the first `event`. The leader is cut off just after the second.
fn lag(times: Times, event: &str) -> Vec<FaultTable> {
    let Times { struck_work, largest_fault, start, .. } = times;
    let lag = range(Span::from_millis(10), LARGEST_LAG);
    let lasts = time(struck_work + start + start);
    let delay = keys! { "who": "followers", "direction": "to", "by": lag, "hold": lasts };
    let others = Array::from_iter(["followers", "servers", "clients"]);
    let cut = keys! { "who": "leader", "from": others, "hold": time(largest_fault) };
    vec![
        on(keys! { "event": event }, "delay", delay),
        on(keys! { "event": event, "nth": 2, "after": "5ms" }, "partition", cut),
    ]
}
