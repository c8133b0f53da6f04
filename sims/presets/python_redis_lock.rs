//! `redis_lock.Lock` of python-redis-lock.

use super::deployment::{PERSISTENCE, PROMOTION, REPLICAS, deployed};
use super::option::{FLAG, TIME, conflict, time_if_set};
use super::redis_py::{
    BASE, CAP, CLIENT_VERSION, OLDER_CLIENTS, PAUSES_GROW, RETRIES, SOCKET_TIMEOUT, client, expiry_warning,
    retries_hint, with_expiry,
};
use super::{DATA_CUT_OFF, OWN_KEY};
use fencepost_model::{MappedSettings, OptionConflict, Preset, Settings, Span};

pub(super) const PRESET: Preset = Preset {
    name: "python-redis-lock",
    about: "`redis_lock.Lock` of python-redis-lock; by default a key that never expires",
    follows: "python-redis-lock 4.0.1: src/redis_lock/__init__.py (github.com/ionelmc/python-redis-lock); the client \
              below it as for the preset `redis-py`",
    options: options! {
        /// length of the lease in whole seconds; `0s` for `None`, the default: the lock never expires
        "expire" = Span::ZERO, TIME => "ttl = expire, late-grant = true; 0s: expiry = false";
        /// whether a thread renews the lock after every two thirds of `expire`
        "auto_renewal" = false, FLAG
            => "renew = expire × 2/3, loss-notice = false, failed-renewal = \"stop\": the thread ends at \
                its first error";
        /// whether the client must have a certain class
        "strict" = true, FLAG => "nothing: it only checks a type";
        /// how long the signal of a release is kept for a waiting client, in milliseconds
        "signal_expire" = Span::from_secs(1), TIME
            => "nothing: the messages of `wait-by = \"notify\"` are not kept";
        CLIENT_VERSION;
        SOCKET_TIMEOUT;
        RETRIES;
        BASE;
        CAP;
        REPLICAS;
        PROMOTION;
        PERSISTENCE;
    },
    older_defaults: OLDER_CLIENTS,
    convert,
    warnings,
    not_modelled: &[
        OWN_KEY,
        PAUSES_GROW,
        "a release wakes one waiting client by a list (`BLPOP`) that keeps the signal for `signal_expire`; in the \
         model it sends a message to all of them",
        "a waiting client that is not woken asks again after `expire`; in the model, when the key expires",
        "a lock that is given an `id` counts as held from the beginning",
        Preset::MAY_HIDE_HARM,
        "an error reply, such as `READONLY` after a failover, ends the renewal whatever `retries` says",
        DATA_CUT_OFF,
    ],
};

fn warnings(options: &Settings) -> Vec<String> {
    let ends = "the thread of `auto_renewal` ends at the first command that the client gives up, and tells nobody: \
                give the \
                client enough `retries`, or call `lock.extend()` from your work and stop when it fails";
    if options.flag("auto_renewal") {
        return [ends.to_owned()].into_iter().chain(retries_hint(options)).collect();
    }
    expiry_warning(options, "expire", "redis_lock.Lock(client, \"orders\", expire=60, auto_renewal=True)")
}

fn convert(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    let mut settings = client(options);
    settings.push(("wait-by", "notify".into()));
    let renews = options.flag("auto_renewal");
    match time_if_set(options, "expire") {
        Some(expire) if expire.0 % Span::from_secs(1).0 != 0 => {
            let why = "it counts whole seconds";
            return Err(conflict("expire", why, "write whole seconds, such as \"10s\""));
        }
        Some(expire) => settings.extend(with_expiry(expire)),
        None if renews => {
            return Err(conflict("auto_renewal", "it needs `expire`", "add `expire`, such as \"10s\""));
        }
        None => settings.push(("expiry", false.into())),
    }
    if renews {
        let every = Span(options.span("expire").0 / 3 * 2);
        settings.extend([
            ("renew", every.into()),
            ("loss-notice", false.into()),
            ("failed-renewal", "stop".into()),
        ]);
    }
    Ok(deployed(options, settings))
}
