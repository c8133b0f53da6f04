//! `RWMutex` of etcd's package `experimental/recipes`: the queue of the mutex, in which a reader waits
//! only for the writers before it. Source: `rwmutex.go`.

use super::{DESCRIPTOR, EtcdLock, EtcdSettings};
use crate::shared::contender_queue::{Admission, ContenderQueue};
use crate::shared::recipe::{read_write_features, settings_with, without_fencing};
use crate::shared::system_parts::SystemParts;
use crate::stores::log::SimMembers;
use fencepost_lock::ErasedLock;
use fencepost_model::{ClaimContext, Descriptor, Mode, SettingValue};
use std::sync::Arc;

pub(crate) fn system() -> SystemParts {
    let descriptor = Descriptor {
        name: "etcd-rwlock",
        about: "`RWMutex` of etcd's recipes: one queue, in which a reader waits only for the writers before it",
        libraries: |_| &["`RWMutex` of etcd's package `experimental/recipes`"],
        features: |settings| read_write_features(&DESCRIPTOR, settings),
        settings: settings_with(&[], &DESCRIPTOR, &["campaign"]),
        defects: &[],
        claims: |context| {
            let mut settings = context.settings.clone();
            settings.set("campaign", SettingValue::Flag(true));
            without_fencing((DESCRIPTOR.claims)(&ClaimContext { settings: &settings, ..*context }))
        },
        ..DESCRIPTOR
    };
    SystemParts {
        descriptor,
        lock: |client| {
            let members = SimMembers::new(client.env.clone(), client.servers);
            let mut settings = EtcdSettings::of_plan(&client.plan);
            // Like `Campaign`, `RWMutex` does not check after waiting that its own key still exists.
            settings.campaign = true;
            ErasedLock::boxed(EtcdLock { has_readers: true, ..EtcdLock::new(client.env, members, settings) })
        },
        projection: |_, roster| {
            let mode =
                |key: &str| (if key.contains("/read/") { Mode::Shared } else { Mode::Exclusive }, false);
            Box::new(ContenderQueue::new(roster, Admission::ReadWrite(mode)))
        },
        ..super::shipped()
    }
}

/// Returns the prefix of a contender's own key, and the prefix of the keys that it waits for.
pub(super) fn prefixes(of_lock: &Arc<str>, mode: Mode) -> (Arc<str>, Arc<str>) {
    let writers = format!("{of_lock}write/").into();
    match mode {
        Mode::Shared => (format!("{of_lock}read/").into(), writers),
        _ => (writers, of_lock.clone()),
    }
}
