//! The data in the lock's own database shares that database's fate, and a standby has locks of its own.

use super::event;
use crate::support::TempProject;
use crate::support::job::{row, what_if};
use fencepost::StopFlag;
use fencepost_job::{JobRow, JobScenario, OperationEffect, OperationResult, Tolerated};
use fencepost_scenario::Job;
use fencepost_sweep::Harm;

fn with(mut row: JobRow, setting: &str, word: &str) -> JobRow {
    row.lock.settings.set(setting, word.into());
    row
}

#[test]
#[ignore = "needs the gate"]
fn a_failover_loses_checked_writes_unless_the_standby_is_synchronous_or_the_data_is_elsewhere() {
    let stop = StopFlag::new();
    let damage = |row: &JobRow| what_if(&stop).tolerated(row, JobScenario::Lag, Harm::Data);
    for lock in ["postgres-advisory-versioned", "sql-lease-versioned"] {
        let replicated = row(lock, Job { servers: Some(2), ..Job::default() });
        assert!(matches!(damage(&replicated), Tolerated::Margin(_)), "{lock}");
        assert_eq!(damage(&with(replicated.clone(), "replication", "sync")), Tolerated::All, "{lock}");
        assert_eq!(damage(&with(replicated, "data", "elsewhere")), Tolerated::All, "{lock}");
    }
}

#[test]
fn a_restore_or_an_empty_disk_damages_the_data_in_the_same_database() {
    let stop = StopFlag::new();
    let effects = |row: &JobRow| {
        let all = OperationResult::of_all(what_if(&stop), row);
        ["restore", "empty-disks"].map(|id| all.iter().find(|it| it.id == id).unwrap().effect)
    };
    let checked = row("postgres-advisory-versioned", Job::default());
    assert_eq!(
        effects(&row("postgres-advisory-in-transaction", Job::default())),
        [OperationEffect::Damage; 2]
    );
    assert_eq!(effects(&checked), [OperationEffect::Damage; 2]);
    assert_eq!(effects(&with(checked, "data", "elsewhere")), [OperationEffect::NoHarm; 2]);
}

/// A holder that gave its write up too early would release the lock while that write is on its way.
#[test]
fn a_pause_before_a_write_does_not_use_up_its_time_out_wherever_the_data_is() {
    for lock in ["postgres-advisory", "sql-lease"] {
        for data in ["elsewhere", "here"] {
            let project = TempProject::new();
            project.write(
                "s.toml",
                format!(
                    "format = 7\ntitle = 't'\nseeds = 200\nlength = '2s'\nlock = '{lock}'\nsettings.data = '{data}'\n\
                     workload.obeys-deadline = false\nexpect.sometimes = ['fired:pause']\n[[fault]]\n\
                     at-point = {{ kind = 'send', message = 'write' }}\npause = {{ who = 'holder', hold = '2s' }}"
                ),
            );
            project.run("run s.toml").expect(0, &["nothing broke in 200 runs"]);
        }
    }
}

#[test]
fn a_client_that_is_sent_to_the_standby_gets_a_lock_of_its_own() {
    let two_holders = |server: &str| {
        let project = TempProject::new();
        let lock = "title = 't'\nseeds = 2\nlength = '5s'\nlock = 'postgres-advisory'\nsettings.replication = 'async'";
        project.write(
            "s.toml",
            format!("{lock}\nfault = [{{ at = '0s', deploy = {{ who = 'c1', servers = ['{server}'] }} }}]"),
        );
        let row = event(&project.run("run s.toml --ask --format json"), "row");
        let properties = row["tally"]["properties"].as_array().unwrap();
        properties.iter().find(|it| it["property"] == "exclusive-belief").unwrap()["broken"] != 0
    };
    assert!(two_holders("standby") && !two_holders("database"));
}
