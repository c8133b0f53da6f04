//! Reads the parameters of what operators do, and checks that their steps are in a possible order.

use crate::diagnostic::Diagnostics;
use crate::draft::{FaultDraft, Timing};
use crate::section::{Section, Value, Word, in_file_order, table_of};
use crate::setting::setting_value;
use crate::target::Targets;
use crate::target_spec::TargetSpec;
use crate::words;
use fencepost_model::{Fault, FaultKind, SettingValue};

/// The settings that a client has for itself. All others also configure the servers, or decide what is judged.
const OF_CLIENTS: [&str; 14] = [
    "ttl",
    "renew",
    "renew-deadline",
    "reserve",
    "max-hold",
    "command-timeout",
    "node-timeout",
    "call-timeout",
    "retry-min",
    "retry-max",
    "loss-notice",
    "clock",
    "drift-allowance",
    "release",
];

pub(crate) fn name(word: &Word<'_>, errors: &mut Diagnostics) -> Option<String> {
    if !words::is_name(word.text) {
        let message = format!("{} is not a valid name", words::quote(word.text));
        errors.add("bad-name", word.span.clone(), message, "not a name", words::NAME_HELP);
        return None;
    }
    Some(word.text.to_owned())
}

pub(crate) fn servers(
    section: &Section<'_>,
    key: &str,
    targets: &Targets,
    errors: &mut Diagnostics,
) -> Option<Vec<String>> {
    some_of(section, key, &targets.machines, ("unknown-target", "the servers are"), errors)
}

/// Reads the key `only` of a fault.
pub(crate) fn variants(
    section: &Section<'_>,
    targets: &Targets,
    errors: &mut Diagnostics,
) -> Option<Vec<String>> {
    some_of(section, "only", &targets.variants, ("unknown-variant", "the variants are"), errors)
}

/// Reads a list of at least one of the `known` names.
fn some_of(
    section: &Section<'_>,
    key: &str,
    known: &[String],
    (code, intro): (&'static str, &str),
    errors: &mut Diagnostics,
) -> Option<Vec<String>> {
    let words = section.words(key, errors)?;
    if words.is_empty() {
        let help = "name at least one, or leave the key out";
        errors.add(
            "empty-target",
            section.key_span(key),
            format!("`{key}` names nobody"),
            "an empty list",
            help,
        );
    }
    let known = Vec::from_iter(known.iter().map(String::as_str));
    for word in words.iter().filter(|word| !known.contains(&word.text)) {
        errors.add_unknown(code, word.span.clone(), word.text, &known, intro);
    }
    Some(words.iter().map(|word| word.text.to_owned()).collect())
}

/// Reads the settings of a `deploy`. A value has to fit each lock that has its setting.
pub(crate) fn client_settings(
    table: &Value<'_>,
    targets: &Targets,
    errors: &mut Diagnostics,
) -> Option<Vec<(String, SettingValue)>> {
    let specs_of = |name| targets.settings.iter().filter(move |spec| spec.name == name);
    let known = Vec::from_iter(OF_CLIENTS.into_iter().filter(|name| specs_of(*name).next().is_some()));
    let mut all = Vec::new();
    for (key, value) in in_file_order(table_of("settings", table, errors)?) {
        let name =
            key.among(&known, "unknown-setting", "the settings in which clients can differ are", errors)?;
        let values: Option<Vec<SettingValue>> =
            specs_of(name).map(|spec| setting_value(spec, value, errors)).collect();
        all.push((name.to_owned(), values?.pop()?));
    }
    Some(all)
}

/// Reports the operations that cannot be carried out. `items` are the tables of all faults.
pub(crate) fn check(faults: &[FaultDraft], items: &[Value<'_>], targets: &Targets, errors: &mut Diagnostics) {
    for fault in faults {
        let Some(table) = items[fault.place - 1].get_ref().get(fault.what.word()) else { continue };
        let lacks_backup = |variant: &String| {
            let mut backups =
                faults.iter().filter(|it| it.what.kind() == FaultKind::Backup && it.is_for(variant));
            fault.is_for(variant) && backups.all(|backup| can_precede(&fault.timing, &backup.timing))
        };
        match &fault.what {
            Fault::Restore { .. } if targets.variants.iter().any(lacks_backup) => {
                let help = "add a `[[fault]]` with `backup = {}` at an earlier time";
                errors.add(
                    "no-backup",
                    table.span(),
                    "this restore can come before any backup",
                    "nothing to restore",
                    help,
                );
            }
            Fault::AddMember { who } if !who.members().iter().all(is_one_server) => {
                let help = "name it, such as `server-4`; the setting `members` counts it too";
                errors.add(
                    "unknown-target",
                    table.span(),
                    "a new member needs a name",
                    "which server?",
                    help,
                );
            }
            _ => {}
        }
    }
}

/// Whether `one` is known to come first in some run. The order of other events shows only in the run.
fn can_precede(one: &Timing, other: &Timing) -> bool {
    match (one, other) {
        (Timing::At(one) | Timing::Every(one), Timing::At(other) | Timing::Every(other)) => {
            one.min() <= other.max()
        }
        (Timing::On { event, nth, owner: None, .. }, Timing::On { event: same, nth: later, .. }) => {
            event == same && nth < later
        }
        _ => false,
    }
}

fn is_one_server(who: &TargetSpec) -> bool {
    crate::servers::numbered(who.word()).is_some_and(|(role, _)| role != "follower")
}
