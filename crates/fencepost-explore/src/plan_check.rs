//! Checks a plan from a file for slips of editing that would silently change its run, or end it with a panic.

use fencepost_model::{Descriptor, Plan, SettingKind, Site};
use fencepost_sweep::nearest;
use std::collections::BTreeMap;
use std::mem::discriminant;

/// The error names the first slip. Settings may be missing, because older releases had fewer.
pub(crate) fn check(plan: &Plan, lock: &Descriptor) -> Result<(), String> {
    let roles: BTreeMap<&str, &str> =
        plan.machines.iter().map(|it| (it.name.as_str(), it.role.as_str())).collect();
    let clients = plan.clients.iter().map(|client| (client.name.as_str(), "client"));
    for (name, role) in clients.chain([(Site::Resource.name(), "resource")]) {
        if roles.get(name) != Some(&role) {
            return Err(format!("`machines` needs `{name}` with the role `{role}`"));
        }
    }
    let settings = &plan.variant.settings;
    for (name, value) in settings.iter() {
        let Some(spec) = lock.settings.iter().find(|spec| spec.name == name) else {
            let missing =
                lock.settings.iter().map(|spec| spec.name).filter(|name| settings.get(name).is_none());
            match nearest(&name.to_lowercase(), missing) {
                Some(meant) => return Err(format!("no setting is called `{name}`; did you mean `{meant}`?")),
                None => continue,
            }
        };
        // Searches write plans with times and numbers outside the range of scenario files.
        let is_word = matches!(spec.kind, SettingKind::Word(_));
        if is_word || discriminant(value) != discriminant(&(spec.default)()) {
            spec.kind.check(value).map_err(|help| format!("`{name}` cannot be `{value}`; {help}"))?;
        }
    }
    Ok(())
}
