//! The lock row of yoyo-migrations.

use super::database::{REPLICATION, on_database};
use super::option::polls_every;
use fencepost_model::{Preset, Span};

pub(super) const PRESET: Preset = Preset {
    name: "yoyo-migrations",
    about: "the lock of yoyo-migrations for Python: a row in the table `yoyo_lock`, which never expires",
    follows: "yoyo-migrations 9.0.0: `DatabaseBackend.lock` in yoyo/backends/base.py",
    options: &[REPLICATION],
    older_defaults: &[],
    convert: |options| {
        let mut settings = polls_every(Span::from_millis(500)).to_vec();
        settings.push(("clean-up", false.into()));
        Ok(on_database("sql-row", options, settings))
    },
    warnings: |_| vec!["the row of a killed process stays until somebody runs `yoyo break-lock`".to_owned()],
    not_modelled: &[
        "the library sends its `INSERT` and the commit separately, so a pause between them keeps others waiting",
        Preset::MAY_HIDE_HARM,
        "the owner in the row is a process number, which may be the same on two machines",
    ],
};
