//! Presets: locks of libraries, configured with the libraries' own options.
//!
//! A preset maps the options of a library to the settings of a lock here. It says nothing
//! about the library's code: `follows` names the version that it follows, and `not_modelled`
//! lists what the library does differently. The differences that may hide harm come last, after a heading.

#[macro_use]
mod option;

mod client_go;
mod consul_lock;
mod curator_mutex;
mod database;
mod database_sessions;
mod deployment;
mod dynamodb_lock_client;
mod etcd_mutex;
mod jdbc_tables;
mod lock_files;
mod node_redlock;
mod python_redis_lock;
mod redis_py;
mod redisson_rlock;
mod redsync;
mod yoyo;

use fencepost_model::{Preset, SettingValue};

pub const ALL: &[Preset] = &[
    redis_py::PRESET,
    python_redis_lock::PRESET,
    redisson_rlock::PRESET,
    redsync::PRESET,
    node_redlock::PRESET,
    etcd_mutex::PRESET,
    etcd_mutex::ELECTION,
    curator_mutex::PRESET,
    curator_mutex::LEADER_LATCH,
    consul_lock::PRESET,
    dynamodb_lock_client::PRESET,
    lock_files::FILELOCK,
    lock_files::GO_LOCKFILE,
    client_go::PRESET,
    jdbc_tables::SHEDLOCK,
    jdbc_tables::SPRING,
    yoyo::PRESET,
    database_sessions::QUARTZ,
    database_sessions::ADVISORY,
    database_sessions::PYMYSQLLOCK,
];

/// A caveat shown to users, about libraries whose retried acquire waits for its own key.
const OWN_KEY: &str = "if the client retries an acquire whose first attempt succeeded, the library waits for its \
                       own key as if it were somebody else's; the model reports an error, and the key stays just as long";

/// A caveat shown to users, about libraries that let a holder write whenever its data can be reached again.
const DATA_CUT_OFF: &str =
    "an outage that also cuts off the data, as in the same Redis, can delay a write past the lease";

/// The settings of a library that repeats a release only through the retries of its client, and undoes no acquire.
fn without_clean_up() -> [(&'static str, SettingValue); 2] {
    [("clean-up", false.into()), ("release-tries", 1.into())]
}
