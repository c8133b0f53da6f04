//! The data sheets of the semaphore and the read-write lock on one Redis.

mod defects;
mod lock;
mod projection;

use super::{DESCRIPTOR, RedisSettings};
use crate::declare::PART_OF_LEASE;
use crate::owner_claims::always;
use crate::recipe::{
    Recipe, SemaphoreSettings, permits, semaphore_claims, semaphore_features, settings_with,
};
use crate::stores::kv::KvServer;
use defects::RecipeDefect;
use fencepost_lock::AnyLock;
use fencepost_model::{
    Claim, ClaimContext, Descriptor, Features, SettingValue, Settings, Span, property_name,
};
use fencepost_sim::ClientContext;
use lock::SharedLock;
use std::rc::Rc;

const MUTEX_ONLY: &[&str] = &["fencing", "reentrant", "wait-by"];

settings! {
    /// The settings that the read-write lock adds to those of the mutex.
    pub struct ReadWriteSettings with RecipeDefect {
        /// whether a waiting writer keeps new readers out; in Redisson it does not
        writers_first: bool = false;
        /// a shorter lease that half of the readers ask for; `0s` if all ask for `ttl`
        short_ttl: Option<Span> = None, PART_OF_LEASE;
    }
}

pub(crate) fn semaphore() -> Recipe {
    let sheet = Descriptor {
        name: "redis-semaphore",
        about: "a semaphore on one Redis, in the style of Redisson: each permit has a name and a lease",
        not_modelled: "replication, several permits in one call, waiting for a message; permits expire by the server's \
                       clock, and as in Redisson only with the defect `permit-by-client-clock`",
        features: |settings| semaphore_features(&DESCRIPTOR, settings),
        settings: settings_with(SemaphoreSettings::SPECS, &DESCRIPTOR, MUTEX_ONLY),
        defects: RecipeDefect::BY_RECIPE.0,
        claims: |context| semaphore_claims((DESCRIPTOR.claims)(context)),
        ..DESCRIPTOR
    };
    recipe(sheet, |client| SharedLock::boxed(Some(permits(&client.plan.variant.settings)), client))
}

pub(crate) fn read_write() -> Recipe {
    let sheet = Descriptor {
        name: "redis-rwlock",
        about: "a read-write lock on one Redis, in the style of Redisson: each reader has a lease of its own",
        not_modelled: "replication, re-entry, waiting for a message",
        features: |settings| Features {
            shared: true,
            waiting_writers: true,
            status: false,
            ..(DESCRIPTOR.features)(&with_shortest_lease(settings))
        },
        settings: settings_with(ReadWriteSettings::SPECS, &DESCRIPTOR, MUTEX_ONLY),
        defects: RecipeDefect::BY_RECIPE.1,
        claims: read_write_claims,
        ..DESCRIPTOR
    };
    recipe(sheet, |client| SharedLock::boxed(None, client))
}

/// The lock promises what the mutex would with the shortest lease that anybody asks for.
fn with_shortest_lease(settings: &Settings) -> Settings {
    let mut shortest = settings.clone();
    if let Some(short) = ReadWriteSettings::of(settings).short_ttl {
        shortest.set("ttl", SettingValue::Span(short.min(settings.span("ttl"))));
    }
    shortest
}

fn read_write_claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let (own, settings) = (ReadWriteSettings::of(context.settings), with_shortest_lease(context.settings));
    let mut claims = (DESCRIPTOR.claims)(&ClaimContext { settings: &settings, ..*context });
    claims.extend(own.writers_first.then(|| always(property_name::FAIR)));
    claims
}

fn recipe(sheet: Descriptor, lock: fn(ClientContext) -> Rc<dyn AnyLock>) -> Recipe {
    Recipe {
        sheet: Descriptor { libraries: |_| &[], ..sheet },
        server: |plan, _| {
            let settings = plan.variant.settings.parse_cached(RedisSettings::of);
            Box::new(KvServer::new(settings.persistence, settings.eviction))
        },
        lock,
        projection: |_, cast| Box::new(projection::HolderKeys::new(cast)),
        properties: Vec::new,
    }
}
