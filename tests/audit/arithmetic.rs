//! The answers that follow from the lease, the work and the size of the fault. Nothing here runs the simulator.

use super::answer::{Answer, Flaw, TOLERANCE};
use super::setting::{Column, Network, Renewal, Setting};
use fencepost_sweep::Harm;

pub fn check(setting: &Setting, answer: &Answer) -> Vec<(Flaw, String)> {
    let Some(setting) = &as_row(setting).filter(Setting::is_plain) else { return Vec::new() };
    let mut flaws = Vec::new();
    if let Some(harm) = certain(setting) {
        flaws.extend(answer.misses(harm).map(|flaw| (flaw, format!("arithmetic gives {harm:?}"))));
    }
    if answer.worst.is_some_and(|worst| is_ruled_out(setting, worst)) {
        flaws.push((Flaw::FalseAlarm, "arithmetic rules that out".to_owned()));
    }
    let of_lease = answer.margins.iter().filter(|it| has_margin(setting) && it.harm <= Harm::Exclusion);
    for margin in of_lease {
        let safe = margin.tolerated();
        let why = format!("arithmetic gives {:?} a margin of {} s", margin.harm, setting.spare());
        let is_certain =
            certain(setting).is_some_and(|worst| worst <= margin.harm) && margin.harm != Harm::Fencing;
        if is_certain && safe > breaks_from(setting) {
            flaws.push((Flaw::MarginTooLarge, why));
        } else if is_certain && margin.count > 1 {
            flaws.push((Flaw::WrongCount, "arithmetic gives one fault".to_owned()));
        } else if is_steady(setting) && safe < 0.9 * safe_up_to(setting) {
            // A margin is rounded down to two digits, which takes up to a tenth.
            flaws.push((Flaw::FalseAlarm, why));
        }
    }
    flaws
}

pub fn has_margin(setting: &Setting) -> bool {
    !setting.is_preset() && uses_up_the_lease(setting) && fits(setting)
}

/// The setting as one of a row of the grid; `None` for a preset that is not such a plain lease.
fn as_row(setting: &Setting) -> Option<Setting> {
    let plain =
        Setting { renewal: Renewal::Never, obeys_deadline: false, retries_slowly: false, ..setting.clone() };
    match setting.lock {
        "redis-py" if setting.column != Column::Crash => Some(Setting { lock: "redis", ..plain }),
        _ => (!setting.is_preset()).then(|| setting.clone()),
    }
}

/// The most time that the messages and syncs of one hand-over take.
fn overhead(setting: &Setting) -> f64 {
    let syncs = if is_consensus(setting) { 4.0 * 0.02 } else { 0.0 };
    12.0 * setting.latency.map_or(0.02, |(_, most)| most) + syncs
}

fn is_consensus(setting: &Setting) -> bool {
    ["quorum", "raft"].contains(&setting.family())
}

fn fits(setting: &Setting) -> bool {
    safe_up_to(setting) > 0.0
}

/// Whether the fault takes its size away from the lease. Only Redis ends leases by one wall clock.
fn uses_up_the_lease(setting: &Setting) -> bool {
    setting.column == Column::Pause
        || setting.column == Column::SkewServer && setting.family().starts_with("redis")
}

/// Whether one fault is all that can go wrong. A renewal by a majority of servers can also fail by itself.
fn is_steady(setting: &Setting) -> bool {
    let may_time_out = setting.family() == "redlock" && setting.network == Network::Default;
    let has_votes = ["redlock", "quorum"].contains(&setting.family());
    !setting.repeats && !may_time_out && (setting.renewal == Renewal::Never || !has_votes)
}

fn safe_up_to(setting: &Setting) -> f64 {
    setting.spare() * (1.0 - TOLERANCE / 2.0) - overhead(setting)
}

/// The size from which a rival surely gets in. It needs a retry to notice a lease, and another to notice its end.
fn breaks_from(setting: &Setting) -> f64 {
    let noticed = setting.spare() + 2.0 * setting.retry() + overhead(setting) + setting.lease * 0.002;
    noticed.max(setting.spare() * (1.0 + TOLERANCE))
}

/// A harm that the fault can surely do.
fn certain(setting: &Setting) -> Option<Harm> {
    let (is_open, is_renewed) = (setting.gate() == "none", setting.renewal != Renewal::Never);
    let two_holders = |both_write| if is_open && both_write { Harm::Data } else { Harm::Exclusion };
    let taken_over = setting.lease * (1.0 + TOLERANCE) + 2.0 * setting.retry() + overhead(setting);
    let (least, most) = setting.size;
    match setting.column {
        _ if overhead(setting) > setting.lease / 2.0 => None,
        _ if !is_renewed && !setting.obeys_deadline && setting.work.1 > taken_over => Some(two_holders(true)),
        _ if !fits(setting) => None,
        // A renewal tells the holder of its loss, unless the work can end before it.
        _ if uses_up_the_lease(setting) && most >= breaks_from(setting) => {
            Some(two_holders(!is_renewed || setting.work.0 < setting.interval() - overhead(setting)))
        }
        Column::Partition if is_open && most > taken_over => Some(Harm::Data),
        Column::Renewal if setting.renewal == Renewal::ByHolder && !setting.obeys_deadline => {
            (most.min(setting.work.1) > taken_over + setting.interval()).then_some(Harm::Exclusion)
        }
        // The rival's last command may time out first, which takes half a second.
        Column::Crash if setting.family() == "redis" => {
            let asks_again = least + 0.5 + 2.0 * setting.retry() + overhead(setting);
            let overlap = (asks_again < setting.work.1).then(|| two_holders(!is_renewed));
            if setting.gate() == "token" { Some(Harm::Fencing) } else { overlap }
        }
        _ => None,
    }
}

fn is_ruled_out(setting: &Setting, harm: Harm) -> bool {
    let keeps_lease = match setting.column {
        Column::CrashHolder | Column::SkewClients => true,
        Column::SkewServer if is_consensus(setting) => true,
        Column::Pause | Column::SkewServer => setting.size.1 <= safe_up_to(setting),
        _ => false,
    };
    match harm {
        Harm::Data if setting.gate() == "if-version" => true,
        Harm::Data | Harm::Fencing if is_consensus(setting) && setting.gate() == "token" => true,
        Harm::Data | Harm::Fencing | Harm::Exclusion => fits(setting) && is_steady(setting) && keeps_lease,
        _ => false,
    }
}
