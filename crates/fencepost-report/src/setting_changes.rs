//! Words for changed settings.

use crate::formatting::list;
use fencepost_sweep::store::SettingChange;

/// For example `ttl 30s → 21s`.
pub(crate) fn changes_in_words(changes: &[SettingChange]) -> String {
    list(
        changes
            .iter()
            .map(|it| format!("{} {} → {}", it.key, value(it.before.as_deref()), value(it.now.as_deref()))),
    )
}

fn value(text: Option<&str>) -> &str {
    text.map_or("not set", |it| it.trim_matches('"'))
}

pub(crate) fn way_back(changes: &[SettingChange]) -> String {
    list(changes.iter().map(|change| match &change.before {
        Some(before) => format!("set `{}` back to {}", change.key, value(Some(before))),
        None => format!("remove `{}`", change.key),
    }))
}
