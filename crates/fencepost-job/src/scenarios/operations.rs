//! The operations that `compare` tries on each lock, and the procedures that may make them safe.

use super::times::{Times, whole_seconds};
use super::writer::{FaultTable, ScenarioWriter, Schedule, at, count, on, range, time};
use crate::kind::JobKind;
use crate::rows::JobRow;
use fencepost_model::Span;
use fencepost_scenario::{Job, Vocabulary};
use toml_edit::{Array, InlineTable};

/// Each is aimed at a holder, so few runs are needed.
const SEEDS: u64 = 8;
const LEAST_WORK: Span = Span::from_secs(5);
/// A client that has just started has no connection, and knows nothing of the holder. It joins every procedure that
/// leaves the clients alone.
const NEWCOMER: &str = "c4";

#[derive(Clone)]
pub struct Procedure {
    pub words: String,
    faults: Vec<FaultTable>,
    /// The number of times that the operator waits until every holder has stopped.
    waits: u64,
}

pub struct JobOperation {
    pub id: &'static str,
    pub careless: Procedure,
    /// The cheapest first.
    pub careful: Vec<Procedure>,
}

/// Writes the procedures for one lock.
pub struct Operator<'a> {
    row: &'a JobRow,
    times: Times,
    work: Span,
    /// A time in which both the lease and the simulated work of any holder end.
    wait: Span,
    /// The same for the job's whole work.
    advised_wait: Span,
    voters: Vec<String>,
    quorum: usize,
}

impl Procedure {
    /// The grant, counted from 1, after which the operator acts.
    pub const GRANT: usize = 3;

    fn after(self, preparation: impl IntoIterator<Item = FaultTable>) -> Procedure {
        Procedure { faults: preparation.into_iter().chain(self.faults).collect(), ..self }
    }

    fn with_waits(self, waits: u64) -> Procedure {
        Procedure { waits, ..self }
    }
}

impl JobOperation {
    /// Adds a further careful procedure, if there is one.
    fn or(mut self, careful: Option<Procedure>) -> JobOperation {
        self.careful.extend(careful);
        self
    }
}

fn way(words: impl Into<String>, fault: FaultTable) -> Procedure {
    Procedure { words: words.into(), faults: vec![fault], waits: 0 }
}

fn operation(id: &'static str, careless: Procedure, careful: &[&Procedure]) -> JobOperation {
    JobOperation { id, careless, careful: careful.iter().copied().cloned().collect() }
}

fn after_grant(delay: &str) -> InlineTable {
    keys! { "event": "acquired", "nth": count(Procedure::GRANT as u64), "after": delay }
}

fn now(kind: &'static str, keys: InlineTable) -> FaultTable {
    on(after_grant("30ms"), kind, keys)
}

fn then(kind: &'static str, keys: InlineTable) -> FaultTable {
    on(after_grant("1s"), kind, keys)
}

fn stop_clients() -> FaultTable {
    now("kill", keys! { "who": "clients", "restart-after": "20s" })
}

fn without_clients(kind: &'static str, keys: InlineTable) -> Procedure {
    way("stop all clients first", then(kind, keys)).after([stop_clients()])
}

fn replace_member(words: &str) -> Procedure {
    way(words, now("replace-member", keys! { "who": "leader" }))
}

/// One client begins alone, so that the lock is free in the backups of some runs, and taken in those of others.
fn backup() -> [FaultTable; 3] {
    let others = || Array::from_iter(["c2", "c3"]);
    let released = || keys! { "event": "released", "after": "70ms" };
    [
        at("0s", "kill", keys! { "who": others() }),
        on(released(), "backup", keys! {}),
        on(released(), "rolling-restart", keys! { "who": others(), "gap": "0s" }),
    ]
}

impl<'a> Operator<'a> {
    pub fn of(row: &'a JobRow) -> Operator<'a> {
        let times = Times::of(&row.job, &row.lock);
        // Short work is stretched. It would be over before a rival comes in most runs, although not in all.
        // Real servers can also elect a leader sooner than their models do.
        let work = times.struck_work.max(LEAST_WORK.min(Span(times.lease.0 / 2)) + times.election);
        let wait_for = |work: Span| whole_seconds(times.lease.max(work + times.start));
        let machines = (row.lock.descriptor.machines)(&row.lock.settings);
        Operator {
            row,
            times,
            work,
            wait: wait_for(work),
            advised_wait: wait_for(work.max(times.work)),
            voters: machines
                .iter()
                .filter(|it| it.role == machines[0].role)
                .map(|it| it.name.clone())
                .collect(),
            quorum: (row.lock.descriptor.quorum)(&row.lock.settings),
        }
    }

    pub fn operations(&self) -> Vec<JobOperation> {
        let replace = replace_member("remove the member, and add it as a new one");
        let mut all = vec![self.rolling_restart(), failover()];
        all.extend(self.losses_of_data(&replace));
        all.push(operation("replace-member", replace_member("replaced member"), &[]));
        all.extend([self.new_cluster(&replace), self.refused_writes()]);
        all.extend(deletions());
        all.extend(deployments());
        all
    }

    /// The text of a scenario file in which the lock does the job, while an operator follows the procedure.
    pub fn scenario(&self, procedure: &Procedure, vocabulary: &Vocabulary) -> String {
        let Operator { row, work, wait, times: Times { start, election, .. }, .. } = *self;
        let mut targets = procedure.faults.iter().filter_map(|fault| fault.keys.get("who")?.as_str());
        let touches_clients = targets.any(|who| who == "clients" || who == NEWCOMER);
        let mut faults = procedure.faults.clone();
        faults.push(at("0s", "kill", keys! { "who": NEWCOMER }));
        if !touches_clients {
            faults
                .push(then("rolling-restart", keys! { "who": NEWCOMER, "restart-after": "0s", "gap": "0s" }));
        }
        // Rivals begin again several times during the work, however seldom the lock polls.
        let patience = Span(work.0 / 4).max(start).max(Span(wait.0 / 30));
        let mut workload = keys! { "hold": time(work), "patience": time(patience), "skip-idle": true };
        // An operation needs clients that keep asking. Their keys then follow the data, and not the clock.
        let name = if row.kind() == JobKind::Tick { JobKind::Create.word() } else { row.workload() };
        workload.insert("use", name.into());
        let tenures = (start + work).saturating_mul(5);
        let length = tenures + election + wait.saturating_mul(procedure.waits) + Span::from_secs(20);
        let job = Job { clients: Some(4), ..row.job };
        let mut file =
            ScenarioWriter::new(&procedure.words, SEEDS, &job, Schedule { length, workload, faults });
        let mut lock = row.simulated();
        if self.strikes_data(procedure) {
            lock.settings.set("data", "here".into());
        }
        file.add_lock(&lock, None, vocabulary);
        file.into_text()
    }

    pub fn strikes_data(&self, procedure: &Procedure) -> bool {
        let loses_commits = |fault: &FaultTable| ["wipe", "restore", "failover"].contains(&fault.kind);
        self.row.keeps_data_with_lock() && procedure.faults.iter().any(loses_commits)
    }

    /// Leaves the holder with a bare majority; `None` unless the lock counts votes.
    fn missed_votes(&self) -> Option<FaultTable> {
        let minority = self.voters.get(self.quorum..).filter(|it| self.quorum > 1 && !it.is_empty())?;
        let hold = range(Span::from_millis(200), Span::from_secs(1));
        let refusal = keys! { "who": Array::from_iter(minority), "hold": hold, "full": true };
        Some(on(keys! { "event": "released", "nth": 2 }, "refuse-writes", refusal))
    }

    /// Also keeps the rest of that majority from telling the first server what it has forgotten.
    fn missed_votes_without_repair(&self) -> Vec<FaultTable> {
        let Some(missed_votes) = self.missed_votes() else { return Vec::new() };
        let witnesses = Array::from_iter(&self.voters[1..self.quorum]);
        let hold = self.wait + self.times.start.saturating_mul(2);
        vec![missed_votes, now("pause", keys! { "who": witnesses, "hold": time(hold) })]
    }

    /// The way to restore this lock's store with tokens above all earlier ones; `None` if the product has none.
    fn raising_restore(&self) -> Option<&'static str> {
        match self.row.lock.descriptor.name.split('-').next()? {
            "consul" | "zookeeper" | "kubernetes" | "dynamodb" => None,
            "etcd" => Some("run `etcdutl snapshot restore --bump-revision N --mark-compacted`"),
            "redis" => Some("restore, raise the token's key with `INCRBY`"),
            "sql" => Some("restore, raise the token's column with `UPDATE`"),
            _ => Some("restore with raised tokens"),
        }
    }

    fn restore_raised(&self) -> Option<Procedure> {
        let words = format!("{}, and wait {}", self.raising_restore()?, self.advised_wait);
        let restore = now("restore", keys! { "raise-tokens": true, "restart-after": time(self.wait) });
        Some(way(words, restore).after(backup()).with_waits(1))
    }

    fn restore_raised_without_clients(&self) -> Option<Procedure> {
        let words = format!("stop all clients, and {}", self.raising_restore()?);
        Some(
            way(words, now("restore", keys! { "raise-tokens": true }))
                .after([stop_clients()])
                .after(backup()),
        )
    }

    fn rolling_restart(&self) -> JobOperation {
        let restart = |words: &str, down: Span| {
            let keys = keys! { "who": "stores", "restart-after": time(down), "gap": "2s" };
            way(words, now("rolling-restart", keys)).after(self.missed_votes())
        };
        // A Redis that is stopped cleanly saves a snapshot, which its model lacks.
        let is_redis = self.row.lock.settings.get("persistence").is_some();
        let words = if is_redis { "rolling restart that kills each server" } else { "rolling restart" };
        let quick = restart(words, Span::from_millis(100));
        let slow = restart(&format!("keep each server down for {}", self.advised_wait), self.wait);
        let slow = slow.with_waits(self.row.lock.server_count());
        operation("rolling-restart", quick, &[&slow]).or(self.restore_raised())
    }

    fn losses_of_data(&self, replace: &Procedure) -> [JobOperation; 3] {
        let wipe = |who: &str, down: Span| now("wipe", keys! { "who": who, "restart-after": time(down) });
        let brief = Span::from_millis(100);
        let late_start =
            |fault| way(format!("wait {} before the start", self.advised_wait), fault).with_waits(1);
        let restart_all = without_clients("wipe", keys! { "who": "stores", "restart-after": "1s" });
        let raised = self.restore_raised();
        let unused = self.restore_raised_without_clients();
        let wipe_one =
            |words: &str, down| way(words, wipe("server-1", down)).after(self.missed_votes_without_repair());
        let rejoin =
            wipe_one(&format!("wait {} before it rejoins", self.advised_wait), self.wait).with_waits(1);
        let one =
            operation("empty-disk", wipe_one("one empty disk", brief), &[replace, &rejoin, &restart_all]);
        let one = one.or(raised.clone());

        let careful = [&late_start(wipe("stores", self.wait)), &restart_all];
        let all = operation("empty-disks", way("all disks empty", wipe("stores", brief)), &careful);
        let all = all.or(raised.clone()).or(unused.clone());

        let careless = way("restored backup", now("restore", keys! {})).after(backup());
        let late = late_start(now("restore", keys! { "restart-after": time(self.wait) })).after(backup());
        let deleted = way("stop all clients, restore, and delete the lock", then("delete-lock", keys! {}));
        let deleted = deleted.after([stop_clients(), now("restore", keys! {})]).after(backup());
        [one, all, operation("restore", careless, &[&late]).or(raised).or(Some(deleted)).or(unused)]
    }

    fn new_cluster(&self, replace: &Procedure) -> JobOperation {
        let last = self.voters.last().map_or("", String::as_str);
        let deploy = at("0s", "deploy", keys! { "who": "c1", "servers": Array::from_iter([last]) });
        let careless = way("second cluster", now("new-cluster", keys! { "who": last })).after([deploy]);
        operation("new-cluster", careless, &[replace])
    }

    fn refused_writes(&self) -> JobOperation {
        let refusal = now("refuse-writes", keys! { "hold": range(Span::from_secs(1), self.wait) });
        let careful = without_clients("refuse-writes", keys! { "hold": time(self.wait) }).with_waits(1);
        operation("refuse-writes", way("refused writes", refusal).with_waits(1), &[&careful])
    }
}

fn failover() -> JobOperation {
    let paused = now("failover", keys! { "pause-writes": "20s", "demote": true });
    let paused = way("pause writes until the old primary is demoted", paused);
    let careless = way("planned failover", now("failover", keys! {}));
    operation("failover", careless, &[&paused, &without_clients("failover", keys! {})])
}

fn deletions() -> [JobOperation; 2] {
    let unused = way("stop all clients, and delete only the lock", then("delete-lock", keys! {}));
    let expired = way("stop the holder, and let its lock expire", now("kill", keys! { "who": "holder" }));
    let careful = [&unused.after([stop_clients()]), &expired];
    [
        operation("delete-lock", way("deleted lock", now("delete-lock", keys! {})), &careful),
        operation("flush", way("flushed store", now("flush", keys! {})), &careful),
    ]
}

fn deployments() -> [JobOperation; 2] {
    let renamed = way("renamed lock", now("deploy", keys! { "who": NEWCOMER, "lock-name": "renamed" }));
    let together = now("deploy", keys! { "who": "clients", "lock-name": "renamed", "restart-after": "2s" });
    let together = way("stop all old clients before a new one starts", together);
    let kept = way("keep the name", now("deploy", keys! { "who": NEWCOMER }));
    let shared = at("0s", "deploy", keys! { "who": "clients", "identity": "localhost" });
    let random = Procedure { words: "give each holder a random id".to_owned(), faults: Vec::new(), waits: 0 };
    [
        operation("rename", renamed, &[&together, &kept]),
        operation("shared-identity", way("shared identity", shared), &[&random]),
    ]
}
