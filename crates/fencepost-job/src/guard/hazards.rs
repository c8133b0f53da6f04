//! Detects changes of settings that take away required headroom, for continuous integration.

use crate::changes::cures::program_keys;
use crate::margins::hazard_result::meets_floor;
use crate::margins::headroom::MeasuredTolerance;
use crate::views::advise::AdviceResult;
use fencepost_model::{Hazard, SettingValue, UnusedValue};
use fencepost_scenario::{Advice, LeastTolerance};
use std::collections::BTreeMap;

/// A hazard for which the lock no longer has the headroom that it must keep.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeadroomLoss {
    pub hazard: Hazard,
    pub why: HeadroomLossReason,
    /// The tolerance before the settings were changed; `None` if there is no older advice file to compare
    /// with.
    pub before: Option<MeasuredTolerance>,
    pub now: MeasuredTolerance,
    /// The 1-based line to blame in the advice file: the changed option, or else the `[floor]` entry.
    pub line: usize,
    /// The value, if the reason is [`HeadroomLossReason::ValueNotUsed`].
    pub unused: Option<UnusedValue>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HeadroomLossReason {
    /// The tolerance is below the minimum that the advice file sets under `[floor]`.
    BelowFloor(LeastTolerance),
    /// The headroom dropped a level: from sufficient to uncertain, or from either to too little.
    NotEnoughAnyMore,
    /// A healthy holder loses its lock in a shorter outage than `keeps-lock` under `[floor]` allows.
    LosesLock(LeastTolerance),
    /// A value of the file was not used as given, so no tolerance is certain. The loss is listed under the
    /// failover if the value describes one, and otherwise under the pause.
    ValueNotUsed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OptionDifference {
    pub option: String,
    /// The old value; `None` if the option is new.
    pub before: Option<SettingValue>,
    /// The new value; `None` if the option was removed.
    pub now: Option<SettingValue>,
}

/// Lists the hazards whose tolerance is below the minimum in `[floor]`, or whose headroom is no longer
/// sufficient compared with `old`. Also lists each value that was not used as given.
pub fn headroom_losses(
    advice: &Advice,
    advised: &AdviceResult,
    old: Option<(&Advice, &AdviceResult)>,
) -> Vec<HeadroomLoss> {
    let line = line(advice, old.map(|(advice, _)| advice));
    let before = |hazard| Some(old?.1.row(hazard)?.measured);
    let mut all = Vec::new();
    for floor in &advice.floor {
        let Some(row) = advised.row(floor.hazard) else { continue };
        if !meets_floor(row, floor.least) {
            let of_floor = advice.line_of(&format!("floor.{}", floor.hazard));
            all.push(HeadroomLoss {
                hazard: floor.hazard,
                why: HeadroomLossReason::BelowFloor(floor.least),
                before: before(floor.hazard),
                now: row.measured,
                line: line.or(of_floor).unwrap_or(1),
                unused: None,
            });
        }
    }
    if let Some(least) = advice.keeps_lock_floor.filter(|_| !advised.stopped)
        && !advised.keeps_lock.as_ref().is_some_and(|row| meets_floor(row, least))
    {
        let kept = |advised: &AdviceResult| advised.keeps_lock.as_ref().map(|row| row.measured);
        all.push(HeadroomLoss {
            hazard: Hazard::Unreachable,
            why: HeadroomLossReason::LosesLock(least),
            before: old.and_then(|(_, old)| kept(old)),
            now: kept(advised).unwrap_or(MeasuredTolerance::NotTried),
            line: line.or(advice.line_of("floor.keeps-lock")).unwrap_or(1),
            unused: None,
        });
    }
    for now in &advised.rows {
        let old_row = old.and_then(|(_, old)| old.row(now.hazard));
        let is_weaker = old_row.is_some_and(|before| now.headroom.rank() < before.headroom.rank());
        if is_weaker && all.iter().all(|loss| loss.hazard != now.hazard) {
            all.push(HeadroomLoss {
                hazard: now.hazard,
                why: HeadroomLossReason::NotEnoughAnyMore,
                before: before(now.hazard),
                now: now.measured,
                line: line.unwrap_or(1),
                unused: None,
            });
        }
    }
    all.extend(advised.not_as_given().map(|unused| HeadroomLoss {
        hazard: if unused.key.starts_with("failover.") { Hazard::Failover } else { Hazard::Pause },
        why: HeadroomLossReason::ValueNotUsed,
        before: None,
        now: MeasuredTolerance::NotTried,
        line: unused.line,
        unused: Some(unused.clone()),
    }));
    all
}

/// The options that differ between two advice files.
pub fn changes(advice: &Advice, old: &Advice) -> Vec<OptionDifference> {
    let (now, before) = (configuration(advice), configuration(old));
    let names = now.keys().chain(before.keys().filter(|name| !now.contains_key(*name)));
    let difference = |name: &String| OptionDifference {
        option: name.clone(),
        before: before.get(name).cloned(),
        now: now.get(name).cloned(),
    };
    names.map(difference).filter(|it| it.before != it.now).collect()
}

/// The configuration that an advice file chooses, by name: library options or lock settings, the gates, when
/// owners commit, and whether they obey their deadline.
fn configuration(advice: &Advice) -> BTreeMap<String, SettingValue> {
    let variant = &advice.variant;
    // An explicit setting overrides the preset's option of the same name.
    let options = variant.preset.iter().flat_map(|preset| preset.options.iter());
    let settings =
        variant.settings.iter().filter(|(name, _)| variant.preset.is_none() || advice.overrides(name));
    let mut all: BTreeMap<_, _> =
        options.chain(settings).map(|(name, value)| (name.to_owned(), value.clone())).collect();
    all.extend(program_keys(variant).map(|(key, word)| (key.to_owned(), word.into())));
    all.insert("obeys-deadline".to_owned(), SettingValue::Flag(advice.obeys_deadline));
    all
}

/// The line of the advice file that sets the first option changed since `old`, or else the line of the `lock`
/// key.
fn line(advice: &Advice, old: Option<&Advice>) -> Option<usize> {
    let changes = changes(advice, old?);
    let paths = |option: &String| [format!("lock.{option}"), format!("settings.{option}"), option.clone()];
    let changed =
        changes.iter().flat_map(|change| paths(&change.option)).find_map(|path| advice.line_of(&path));
    changed.or_else(|| changes.first().and_then(|_| advice.line_of("lock")))
}
