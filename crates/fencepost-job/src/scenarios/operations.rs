//! The operations that `compare` tries on each lock, and the procedures that may make them safe.

use super::{Times, network};
use crate::rows::JobRow;
use fencepost_model::Span;
use fencepost_scenario::{SCENARIO_FORMAT, Vocabulary};

/// The faults of a scenario. They strike just after [a grant](Procedure::GRANT) (`NOW`), or a second later (`THEN`).
pub struct Procedure {
    /// `WAIT` stands for the time in which every holder stops.
    words: &'static str,
    faults: &'static [&'static str],
}

pub struct JobOperation {
    pub id: &'static str,
    pub careless: Procedure,
    /// The cheapest first.
    pub careful: &'static [Procedure],
}

const fn way(words: &'static str, faults: &'static [&'static str]) -> Procedure {
    Procedure { words, faults }
}

/// Each is aimed at a holder, so few runs are needed.
const SEEDS: u64 = 8;
const LEAST_WORK: Span = Span::from_secs(5);

/// One client begins alone, so that the lock is free in the backups of some runs, and taken in those of others.
const BACKUP: &str = "at = '0s'\nkill = { who = ['c2', 'c3'] }\n\n\
                      [[fault]]\non = { event = 'released', after = '70ms' }\nbackup = {}\n\n\
                      [[fault]]\non = { event = 'released', after = '70ms' }\nrolling-restart = { who = ['c2', 'c3'], gap = '0s' }";
const STOP_CLIENTS: &str = "NOW\nkill = { who = 'clients', restart-after = '20s' }";
/// A client that has just started has no connection, and knows nothing of the holder. It joins every procedure that
/// leaves the clients alone.
const NEWCOMER: &str = "THEN\nrolling-restart = { who = 'c4', restart-after = '0s', gap = '0s' }";
const NO_NEWCOMER_YET: &str = "at = '0s'\nkill = { who = 'c4' }";
/// Leaves the holder of a lock that counts votes with a bare majority.
const MISSED_VOTES: &str = "on = { event = 'released', nth = 2 }\nrefuse-writes = { who = MINORITY, hold = { min = '200ms', max = '1s' }, full = true }";
/// Keeps the rest of that majority from telling the first server what it has forgotten.
const NO_REPAIR: &str = "NOW\npause = { who = WITNESSES, hold = 'LONGER' }";
const REPLACE: Procedure =
    way("remove the member, and add it as a new one", &["NOW\nreplace-member = { who = 'leader' }"]);
const RESTORE_RAISED: Procedure = way(
    "restore with raised tokens, and wait WAIT",
    &[BACKUP, "NOW\nrestore = { raise-tokens = true, restart-after = 'WAIT' }"],
);
const RESTORE_UNUSED: Procedure = way(
    "stop all clients, and restore with raised tokens",
    &[BACKUP, STOP_CLIENTS, "NOW\nrestore = { raise-tokens = true }"],
);
const RESTART_ALL: Procedure =
    way("stop all clients first", &[STOP_CLIENTS, "THEN\nwipe = { who = 'stores', restart-after = '1s' }"]);
const DELETE_UNUSED: Procedure =
    way("stop all clients, and delete only the lock", &[STOP_CLIENTS, "THEN\ndelete-lock = {}"]);
const LET_EXPIRE: Procedure =
    way("stop the holder, and let its lock expire", &["NOW\nkill = { who = 'holder' }"]);

pub const OPERATIONS: [JobOperation; 12] = [
    JobOperation {
        id: "rolling-restart",
        careless: way(
            "rolling restart",
            &[MISSED_VOTES, "NOW\nrolling-restart = { who = 'stores', restart-after = '100ms', gap = '2s' }"],
        ),
        careful: &[
            way(
                "keep each server down for WAIT",
                &[
                    MISSED_VOTES,
                    "NOW\nrolling-restart = { who = 'stores', restart-after = 'WAIT', gap = '2s' }",
                ],
            ),
            RESTORE_RAISED,
        ],
    },
    JobOperation {
        id: "failover",
        careless: way("planned failover", &["NOW\nfailover = {}"]),
        careful: &[
            way(
                "pause writes until the old primary is demoted",
                &["NOW\nfailover = { pause-writes = '20s', demote = true }"],
            ),
            way("stop all clients first", &[STOP_CLIENTS, "THEN\nfailover = {}"]),
        ],
    },
    JobOperation {
        id: "empty-disk",
        careless: way(
            "one empty disk",
            &[MISSED_VOTES, NO_REPAIR, "NOW\nwipe = { who = 'server-1', restart-after = '100ms' }"],
        ),
        careful: &[
            REPLACE,
            way(
                "wait WAIT before it rejoins",
                &[MISSED_VOTES, NO_REPAIR, "NOW\nwipe = { who = 'server-1', restart-after = 'WAIT' }"],
            ),
            RESTART_ALL,
            RESTORE_RAISED,
        ],
    },
    JobOperation {
        id: "empty-disks",
        careless: way("all disks empty", &["NOW\nwipe = { who = 'stores', restart-after = '100ms' }"]),
        careful: &[
            way("wait WAIT before the start", &["NOW\nwipe = { who = 'stores', restart-after = 'WAIT' }"]),
            RESTART_ALL,
            RESTORE_RAISED,
            RESTORE_UNUSED,
        ],
    },
    JobOperation {
        id: "restore",
        careless: way("restored backup", &[BACKUP, "NOW\nrestore = {}"]),
        careful: &[
            way("wait WAIT before the start", &[BACKUP, "NOW\nrestore = { restart-after = 'WAIT' }"]),
            RESTORE_RAISED,
            way(
                "stop all clients, restore, and delete the lock",
                &[BACKUP, STOP_CLIENTS, "NOW\nrestore = {}", "THEN\ndelete-lock = {}"],
            ),
            RESTORE_UNUSED,
        ],
    },
    JobOperation {
        id: "replace-member",
        careless: Procedure { words: "replaced member", ..REPLACE },
        careful: &[],
    },
    JobOperation {
        id: "new-cluster",
        careless: way(
            "second cluster",
            &["at = '0s'\ndeploy = { who = 'c1', servers = [LAST] }", "NOW\nnew-cluster = { who = LAST }"],
        ),
        careful: &[REPLACE],
    },
    JobOperation {
        id: "refuse-writes",
        careless: way("refused writes", &["NOW\nrefuse-writes = { hold = { min = '1s', max = 'WAIT' } }"]),
        careful: &[way("stop all clients first", &[STOP_CLIENTS, "THEN\nrefuse-writes = { hold = 'WAIT' }"])],
    },
    JobOperation {
        id: "delete-lock",
        careless: way("deleted lock", &["NOW\ndelete-lock = {}"]),
        careful: &[DELETE_UNUSED, LET_EXPIRE],
    },
    JobOperation {
        id: "flush",
        careless: way("flushed store", &["NOW\nflush = {}"]),
        careful: &[DELETE_UNUSED, LET_EXPIRE],
    },
    JobOperation {
        id: "rename",
        careless: way("renamed lock", &["NOW\ndeploy = { who = 'c4', lock-name = 'renamed' }"]),
        careful: &[
            way(
                "stop all old clients before a new one starts",
                &["NOW\ndeploy = { who = 'clients', lock-name = 'renamed', restart-after = '2s' }"],
            ),
            way("keep the name", &["NOW\ndeploy = { who = 'c4' }"]),
        ],
    },
    JobOperation {
        id: "shared-identity",
        careless: way(
            "shared identity",
            &["at = '0s'\ndeploy = { who = 'clients', identity = 'localhost' }"],
        ),
        careful: &[way("give each holder a random id", &[])],
    },
];

impl Procedure {
    /// The grant, counted from 1, after which the operator acts.
    pub const GRANT: usize = 3;

    pub fn words(&self, row: &JobRow) -> String {
        self.words.replace("WAIT", &wait(row).to_string())
    }

    /// The text of a scenario file in which this lock does the job, while an operator follows the procedure.
    pub fn scenario(&self, row: &JobRow, vocabulary: &Vocabulary) -> String {
        let JobRow { job, lock, .. } = row;
        let Times { work, start, election, .. } = times(row);
        let waits = match self.faults.iter().find(|fault| fault.contains("WAIT")) {
            Some(fault) if fault.contains("rolling-restart") => lock.server_count(),
            other => other.is_some().into(),
        };
        // Rivals begin again several times during the work, however seldom the lock polls.
        let patience = Span(work.0 / 4).max(start).max(Span(wait(row).0 / 30));
        let length = (start + work).saturating_mul(5)
            + election
            + wait(row).saturating_mul(waits)
            + Span::from_secs(20);
        let mut text = format!(
            "format = {SCENARIO_FORMAT}\ntitle = {:?}\nseeds = {SEEDS}\nlength = \"{length}\"\n\n[clients]\ncount = 4\n\n\
             [workload]\nhold = \"{work}\"\npatience = \"{patience}\"\nskip-idle = true\nobeys-deadline = {}\n",
            self.words(row),
            job.obeys_deadline,
        );
        text.extend(job.write_timeout.map(|time| format!("resource-timeout = \"{time}\"\n")));
        text += &network(&job);
        text += &lock.to_table(vocabulary);
        text.extend(self.faults_of(row).iter().map(|fault| format!("\n[[fault]]\n{fault}\n")));
        text
    }

    fn faults_of(&self, row: &JobRow) -> Vec<String> {
        let (descriptor, settings) = (row.lock.descriptor, &row.lock.settings);
        let (machines, quorum) = ((descriptor.machines)(settings), (descriptor.quorum)(settings));
        let voters = Vec::from_iter(
            machines.iter().filter(|it| it.role == machines[0].role).map(|it| it.name.as_str()),
        );
        let minority = voters.get(quorum..).filter(|_| quorum > 1).unwrap_or_default();
        let Times { start, .. } = times(row);
        let after_grant = |time: &str| {
            format!("on = {{ event = 'acquired', nth = {}, after = '{time}' }}", Procedure::GRANT)
        };
        let values = [
            ("NOW", after_grant("30ms")),
            ("THEN", after_grant("1s")),
            ("WAIT", wait(row).to_string()),
            ("LONGER", (wait(row) + start + start).to_string()),
            ("WITNESSES", format!("{:?}", voters.get(1..quorum).unwrap_or_default())),
            ("MINORITY", format!("{minority:?}")),
            ("LAST", format!("{:?}", voters.last().copied().unwrap_or_default())),
        ];
        let filled = |fault: &&str| {
            values.iter().fold((*fault).to_owned(), |text, (name, value)| text.replace(name, value))
        };
        let faults = self
            .faults
            .iter()
            .filter(|fault| ![MISSED_VOTES, NO_REPAIR].contains(fault) || !minority.is_empty());
        let touches_clients =
            self.faults.iter().any(|fault| fault.contains("'clients'") || fault.contains("'c4'"));
        let faults = faults.chain([&NO_NEWCOMER_YET]).chain((!touches_clients).then_some(&NEWCOMER));
        faults.map(filled).map(|fault| fault.replace('\'', "\"")).collect()
    }
}

/// A time in which both the lease and the work of any holder end, in whole seconds.
fn wait(row: &JobRow) -> Span {
    let Times { lease, work, start, .. } = times(row);
    Span::from_secs(lease.max(work + start).as_millis().div_ceil(1_000))
}

/// Short work is stretched. It would be over before a rival comes in most runs, although not in all.
/// Real servers can also elect a leader sooner than their models do.
fn times(row: &JobRow) -> Times {
    let mut times = Times::of(&row.job, &row.lock);
    times.work = times.work.max(LEAST_WORK.min(Span(times.lease.0 / 2)) + times.election);
    times
}
