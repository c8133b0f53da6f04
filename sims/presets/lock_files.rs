//! Lock files: `FileLock` of Python's filelock, and `Lockfile` of nightlyone/lockfile for Go.

use super::option::{TIME, polls_every};
use crate::data_sheet::declare::SettingType;
use crate::stores::files::Mount;
use fencepost_model::{MappedSettings, Preset, PresetOption, Settings, Span};

const MOUNT: PresetOption = option! {
    /// not an option of the library: where the file is
    "mount" = "local", Mount::KIND => "mount"
};

pub(super) const FILELOCK: Preset = Preset {
    name: "filelock",
    about: "`FileLock` of Python's filelock on Unix: `flock` on a file that is never deleted",
    follows: "filelock 4.7: `UnixFileLock` (github.com/tox-dev/filelock)",
    options: options! {
        MOUNT;
        /// pause between two attempts to get the lock, in seconds
        "poll_interval" = Span::from_millis(50), TIME => "retry-min = retry-max = poll_interval";
    },
    older_defaults: &[],
    convert: |options| {
        let mut mapped = mounted("flock", options);
        mapped.settings.extend(polls_every(options.span("poll_interval")));
        Ok(mapped)
    },
    warnings: |options| {
        let warning =
            "if the holder's machine dies, NFS keeps the lock for its lease time (`ttl`, 90 s on Linux)";
        if options.word("mount") == "nfs" { vec![warning.to_owned()] } else { Vec::new() }
    },
    not_modelled: &[
        "Windows",
        Preset::MAY_HIDE_HARM,
        "without `flock`, the library falls back to `SoftFileLock`, whose file outlasts a crash",
    ],
};

pub(super) const GO_LOCKFILE: Preset = Preset {
    name: "go-lockfile",
    about: "nightlyone/lockfile for Go: a file with a process number, which others delete if that process is gone",
    follows: "lockfile.go at 176a3b7 (github.com/nightlyone/lockfile)",
    options: &[MOUNT],
    convert: |options| Ok(mounted("pid", options)),
    warnings: |_| {
        let bug = "after a crash, two processes may both delete the stale file and get the lock. Use `flock`";
        vec![format!("{}{bug}", Preset::KNOWN_BUG)]
    },
    not_modelled: &[
        "`TryLock` makes one attempt; the model polls, as callers have to",
        "it creates the file with `link`, which has the same effect as `O_EXCL`",
        Preset::MAY_HIDE_HARM,
        "a process number that is used again keeps the lock taken (nightlyone/lockfile#25)",
    ],
    ..FILELOCK
};

fn mounted(method: &str, options: &Settings) -> MappedSettings {
    MappedSettings {
        lock: "file",
        settings: vec![("method", method.into()), ("mount", options.word("mount").into())],
    }
}
