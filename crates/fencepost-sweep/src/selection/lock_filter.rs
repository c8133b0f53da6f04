//! Applies `--lock`: a list of locks, globs of locks and names of variants.

use crate::selection::external_locks::with_guests;
use crate::selection::{is_glob, matches_glob};
use crate::{Catalogue, Refused, SelectedScenario, Selection};
use fencepost_scenario::{FENCED, Variant};

/// The entries of a list. Spaces around them and a comma at the end do not count.
fn entries(list: &str) -> impl Iterator<Item = &str> + Clone {
    list.trim().trim_end_matches(',').split(',').map(str::trim)
}

/// Whether an entry selects a variant. It is the name of a variant only if no lock has that name.
fn selects(catalogue: &Catalogue, entry: &str, variant: &Variant) -> bool {
    match is_glob(entry) || catalogue.system(entry).is_some() {
        true => matches_glob(catalogue.lock_name(entry), variant.descriptor.name),
        false => {
            variant.name == entry
                || catalogue.is_preset(entry) && variant.name.strip_suffix(FENCED) == Some(entry)
        }
    }
}

/// Keeps the variants that the list selects. Returns its first entry that selects nothing, if there is one. Fails if
/// that entry is neither a glob nor a lock.
pub(crate) fn keep<'a>(
    catalogue: &Catalogue,
    selection: &mut Selection,
    list: &'a str,
) -> Result<Option<&'a str>, Refused> {
    let absent =
        entries(list).find(|entry| !selection.variants().any(|(_, it)| selects(catalogue, entry, it)));
    if let Some(entry) = absent.filter(|entry| !is_glob(entry) && catalogue.system(entry).is_none()) {
        return Err(catalogue.unknown_lock("lock", entry, []));
    }
    for SelectedScenario { scenario, variants, .. } in &mut selection.scenarios {
        variants
            .retain(|index| entries(list).any(|entry| selects(catalogue, entry, &scenario.variants[*index])));
    }
    Ok(absent)
}

/// Adds the locks to every scenario that the list names or that are the user's own, unless a scenario file has them. Each
/// gets a second variant whose resource checks its tokens, if it has any. A plain lock is added only if it `may_join`. A real
/// system joins each scenario that lacks it, whatever the others have.
pub(crate) fn add_guests(
    catalogue: &Catalogue,
    selection: &mut Selection,
    list: Option<&str>,
    may_join: impl Fn(&str) -> bool,
) {
    let own = selection.variants().map(|(_, variant)| variant.name.as_str());
    let own = own.filter(|name| catalogue.external_locks().any(|external| external == *name));
    let listed = list.into_iter().flat_map(entries).map(|entry| entry.strip_suffix(FENCED).unwrap_or(entry));
    let listed = listed.map(|lock| if catalogue.is_real(lock) { catalogue.lock_name(lock) } else { lock });
    let in_files = || selection.scenarios.iter().flat_map(|chosen| chosen.scenario.own_variants());
    let is_missing = |lock: &str| !in_files().any(|variant| selects(catalogue, lock, variant));
    let guests = own.chain(listed).filter(|lock| {
        (may_join(lock) || catalogue.is_preset(lock)) && (catalogue.is_real(lock) || is_missing(lock))
    });
    let guests: Vec<String> = guests.map(str::to_owned).collect();
    let fenced =
        list.into_iter().flat_map(entries).filter(|entry| entry.ends_with(FENCED) && is_missing(entry));
    let fenced: Vec<String> = fenced.map(str::to_owned).collect();
    for chosen in &mut selection.scenarios {
        let present =
            || chosen.scenario.own_variants().iter().chain(chosen.variants().filter(|it| it.kind.is_real()));
        let lacking =
            guests.iter().filter(|lock| !present().any(|variant| selects(catalogue, lock, variant)));
        let names: Vec<String> = lacking
            .flat_map(|lock| [lock.clone(), format!("{lock}{FENCED}")])
            .chain(fenced.clone())
            .collect();
        let known = chosen.scenario.variants.len();
        chosen.scenario = with_guests(catalogue, chosen.scenario.clone(), &names);
        chosen.variants.extend(known..chosen.scenario.variants.len());
    }
}
