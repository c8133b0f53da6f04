//! Asks `compare` about the numbers of a setting, and holds each of its columns against the independent answers.

use super::answer::{Answer, Flaw, event};
use super::setting::{Column, Network, Renewal, Setting, time};
use super::{arithmetic, plain_runs};
use crate::support::job::table;
use serde_json::Value;

const COLUMNS: [(&str, Column); 9] = [
    ("job-crash-holder", Column::CrashHolder),
    ("job-partition", Column::Partition),
    ("job-pause", Column::Pause),
    ("job-renewal", Column::Renewal),
    ("job-skew-clients", Column::SkewClients),
    ("job-crash", Column::Crash),
    ("job-pause-leader", Column::PauseLeader),
    ("job-skew-server", Column::SkewServer),
    ("job-split", Column::Split),
];

/// Whether the options of `compare` can say all that the file of this setting says about its lock.
pub fn can_ask(setting: &Setting) -> bool {
    let has_own_timeouts = setting.family() == "redis-failover"
        || setting.family() == "redlock" && setting.network == Network::Regions;
    !setting.is_preset() && setting.renewal != Renewal::ByHolder && !has_own_timeouts
}

fn command(setting: &Setting) -> String {
    let mut command = format!(
        "compare {} --jobs 1 --lease {} --work {}",
        setting.lock,
        time(setting.lease),
        time(setting.work.1)
    );
    command.extend(
        (setting.renewal == Renewal::Background).then(|| format!(" --renew {}", time(setting.interval()))),
    );
    command.extend((setting.family() != "redis").then(|| format!(" --servers {}", setting.servers)));
    command.extend(setting.latency.map(|(_, most)| format!(" --latency {}", time(most))));
    command.replace('\'', "")
}

/// The setting with the clients and the faults that the manual gives for `compare`.
fn as_compared(setting: &Setting, column: Column) -> Setting {
    let (work, largest) = (setting.work.1, (2.5 * setting.lease).max(8.0));
    Setting {
        column,
        size: (0.01, largest),
        work: (0.15 * work, work),
        latency: setting.latency.map(|(_, most)| (most / 20.0, most)),
        has_long_tail: true,
        length: 3.0 + 2.0 * work + setting.lease + largest,
        repeats: matches!(column, Column::Crash | Column::SkewServer),
        clients: 3,
        patience: 5.0,
        retries_slowly: false,
        checks_versions: false,
        obeys_deadline: false,
        ..setting.clone()
    }
}

/// The row of the setting's lock has to be the same beside a lock with another lease.
pub fn company(setting: &Setting) -> Vec<(Flaw, String)> {
    let row = |other_locks: &str| {
        let grid = table(&format!("[job]\n{other_locks}[variant.it]\n{}", setting.lock_keys()));
        let of_lock = grid["answers"].as_array().unwrap().iter().filter(|it| it["variant"] == "it");
        let cell = |it: &Value| ["faults", "text", "damage"].map(|key| it[key].to_string()).join(" ");
        Vec::from_iter(of_lock.map(cell))
    };
    let (alone, together) = (row(""), row("[variant.shedlock]\nlock.preset = 'shedlock'\n"));
    assert!(!alone.is_empty(), "two missing rows would be equal too");
    Vec::from_iter(
        (alone != together).then(|| (Flaw::DependsOnCompany, format!("{alone:?}, but {together:?}"))),
    )
}

/// Arithmetic checks every column, and plain runs check the drawn one.
pub fn flaws(setting: &Setting) -> Vec<(Flaw, String)> {
    let (command, mut all) = (command(setting), Vec::new());
    let grid = event(&command, "unused", "", "grid");
    for (id, column) in COLUMNS {
        let mut cells = grid["cells"].as_array().unwrap().iter();
        let answer =
            Answer::of_cell(cells.find(|it| it["scenario"] == id && it["variant"] == setting.lock).unwrap());
        let compared = as_compared(setting, column);
        let flaws = match &answer.unclear {
            Some(why) => vec![(Flaw::Unclear, why.clone())],
            None if column == setting.column => {
                [arithmetic::check(&compared, &answer), plain_runs::check(&compared, &answer)].concat()
            }
            None => arithmetic::check(&compared, &answer),
        };
        all.extend(
            flaws
                .into_iter()
                .map(|(flaw, why)| (flaw, format!("{why}; `{command}` says {answer:?} in {id}"))),
        );
    }
    all
}
