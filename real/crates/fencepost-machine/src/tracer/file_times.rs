//! Makes the times of files agree with the clocks of programs.
//!
//! The kernel stamps files with the real time. The tracer records the virtual time of each change, and
//! replaces the times in the results of `stat`. Files from before the run keep their times.

use super::clocks::{Clock, WALL_AT_START};
use super::file_arguments::FileArgument;
use super::registers::Registers;
use super::{Tracer, memory, table};
use fencepost_model::Instant;
use libc::pid_t;
use nix::time::{ClockId, clock_gettime};
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::Metadata;
use std::mem::offset_of;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

const SECOND: i64 = 1_000_000_000;
/// The times of a file, as indices.
const ACCESSED: usize = 0;
const MODIFIED: usize = 1;
const CHANGED: usize = 2;
const CREATED: usize = 3;
/// As in the kernel, a stamp may be slightly older than the clock. This leaves room to give changes at the
/// same instant different stamps, [`STEP`] apart. Both are in nanoseconds.
const MAX_LAG: i64 = 1_000_000;
const STEP: i64 = 1_000;
/// The age that a file from before the run gets if its real time is after the start of the virtual clock.
pub(super) const OLD_AGE: i64 = 24 * 3600 * SECOND;
/// Files that keep their real times even then, because caches of compiled code depend on them. The stub compares
/// at most four bytes.
pub(super) const SOURCE_FILES: [&[u8]; 3] = [b".py", b".rb", b".jar"];

#[derive(Debug)]
pub(super) struct FileTimes {
    /// The times of the files that programs have changed, by device and inode.
    files: BTreeMap<(u64, u64), [Option<Stamp>; 4]>,
    /// The time of the latest change, in nanoseconds since the start of the run.
    latest: i64,
    /// The real time at the start of the run, in nanoseconds since 1970.
    pub real_start: i64,
}

#[derive(Clone, Copy, Debug)]
enum Stamp {
    Virtual(i64),
    /// The program has set this time itself, so the kernel has the right value.
    Explicit,
}

#[derive(Clone, Copy, Debug)]
enum Effect {
    /// Opens the file with these flags.
    Open(i32),
    Create,
    Write,
    SetAttributes,
    /// Adds or removes a name of an existing file.
    Link,
    /// Sets the times to those at this address, or to the current time if it is null.
    SetTimes(u64),
}

/// The effects of a successful call on files.
fn effects(call: &Registers) -> Vec<(FileArgument, Effect)> {
    let name = table::name_of(call.number);
    let effect = match name {
        "write" | "writev" | "pwrite64" | "pwritev" | "pwritev2" | "truncate" | "ftruncate" | "fallocate"
        | "sendfile" | "splice" | "copy_file_range" => Effect::Write,
        "open" => Effect::Open(call.int(1)),
        "openat" => Effect::Open(call.int(2)),
        "creat" => Effect::Open(libc::O_CREAT | libc::O_TRUNC),
        "mkdir" | "mkdirat" | "mknod" | "mknodat" | "symlink" | "symlinkat" => Effect::Create,
        "unlink" | "unlinkat" | "rmdir" | "rename" | "renameat" | "renameat2" => Effect::Link,
        // The folder of the old name does not change.
        "link" | "linkat" => return vec![(FileArgument::of(name)[1], Effect::Link)],
        "utime" | "utimes" => Effect::SetTimes(call.arguments[1]),
        "futimesat" | "utimensat" => Effect::SetTimes(call.arguments[2]),
        _ if ["chmod", "chown", "xattr"].iter().any(|part| name.contains(part)) => Effect::SetAttributes,
        _ => return Vec::new(),
    };
    FileArgument::of(name).iter().map(|argument| (*argument, effect)).collect()
}

/// The path by which the tracer reaches a thread's file.
fn path_in_proc(argument: FileArgument, thread: pid_t, call: &Registers) -> Option<PathBuf> {
    let (folder, Some(name)) = argument.read(thread, call) else { return None };
    let start = match (name.first(), folder) {
        (Some(b'/'), _) => format!("/proc/{thread}/root"),
        (_, libc::AT_FDCWD) => format!("/proc/{thread}/cwd"),
        _ => format!("/proc/{thread}/fd/{folder}"),
    };
    let separator: &[u8] = if name.is_empty() { b"" } else { b"/" };
    Some(OsStr::from_bytes(&[start.as_bytes(), separator, &name].concat()).into())
}

/// A change of a file that takes effect if its call succeeds.
#[derive(Debug)]
pub(super) struct FileChange {
    path: PathBuf,
    effect: Effect,
}

impl FileTimes {
    pub fn new() -> nix::Result<FileTimes> {
        let now = clock_gettime(ClockId::CLOCK_REALTIME_COARSE)?;
        let real_start = now.tv_sec() * SECOND + now.tv_nsec();
        Ok(FileTimes { files: BTreeMap::new(), latest: i64::MIN, real_start })
    }

    /// The stamp for a change at `now`, by a program whose clock shows `wall`.
    fn stamp(&mut self, now: Instant, wall: i64) -> Stamp {
        let now = now.0 as i64;
        self.latest = (self.latest + STEP).clamp(now - MAX_LAG, now);
        Stamp::Virtual(wall - (now - self.latest))
    }

    fn set(&mut self, file: &std::io::Result<Metadata>, times: &[usize], stamp: Stamp) {
        if let Ok(file) = file {
            let record = self.files.entry((file.dev(), file.ino())).or_default();
            times.iter().for_each(|time| record[*time] = Some(stamp));
        }
    }

    /// The time to show for a real time that no program has caused by an intercepted call; `None` to keep it.
    /// The stub applies the same rule to files from before the run.
    fn unrecorded(&self, real: i64, real_now: impl Fn() -> i64) -> Option<i64> {
        match real {
            _ if real < self.real_start => (real >= WALL_AT_START).then_some(WALL_AT_START - OLD_AGE),
            _ if real > real_now() => None,
            _ => Some(WALL_AT_START - MAX_LAG),
        }
    }
}

impl Tracer {
    /// Records a write to an open file, and returns the changes that depend on the result of the call.
    pub(super) fn begin_file_changes(&mut self, id: pid_t, call: &Registers) -> Vec<FileChange> {
        let mut changes = Vec::new();
        for (argument, effect) in effects(call) {
            let Some(path) = path_in_proc(argument, id, call) else { continue };
            let effect = match (argument, effect) {
                (FileArgument::Descriptor(_), Effect::Write) => {
                    let file = path.metadata();
                    if file.as_ref().is_ok_and(Metadata::is_file) {
                        let stamp = self.stamp(id);
                        self.file_times.set(&file, &[MODIFIED, CHANGED], stamp);
                    }
                    continue;
                }
                (_, Effect::Open(flags)) if flags & libc::O_CREAT != 0 && !path.exists() => Effect::Create,
                (_, Effect::Open(flags)) if flags & libc::O_TRUNC != 0 => Effect::Write,
                (_, Effect::Open(_)) => continue,
                _ => effect,
            };
            changes.push(FileChange { path, effect });
        }
        changes
    }

    /// Records the changes of a call that has succeeded.
    pub(super) fn finish_file_changes(&mut self, id: pid_t, call: &Registers, changes: Vec<FileChange>) {
        let stamp = self.stamp(id);
        let times = &mut self.file_times;
        let is_utimensat = call.number == libc::SYS_utimensat;
        for FileChange { path, effect } in changes {
            let is_about_name = matches!(effect, Effect::Create | Effect::Link);
            if let Some(folder) = path.parent().filter(|_| is_about_name) {
                times.set(&folder.metadata(), &[MODIFIED, CHANGED], stamp);
            }
            let keeps_link = is_about_name || (is_utimensat && call.int(3) & libc::AT_SYMLINK_NOFOLLOW != 0);
            let file = if keeps_link { path.symlink_metadata() } else { path.metadata() };
            times.set(&file, &[CHANGED], stamp);
            match effect {
                Effect::Create => times.set(&file, &[ACCESSED, MODIFIED, CREATED], stamp),
                Effect::Write => times.set(&file, &[MODIFIED], stamp),
                Effect::SetTimes(0) => times.set(&file, &[ACCESSED, MODIFIED], stamp),
                Effect::SetTimes(address) => {
                    for time in [ACCESSED, MODIFIED] {
                        match memory::word(id, address + 16 * time as u64 + 8).map(|nanos| nanos as i64) {
                            Ok(libc::UTIME_OMIT) if is_utimensat => {}
                            Ok(libc::UTIME_NOW) if is_utimensat => times.set(&file, &[time], stamp),
                            _ => times.set(&file, &[time], Stamp::Explicit),
                        }
                    }
                }
                Effect::Open(_) | Effect::SetAttributes | Effect::Link => {}
            }
        }
    }

    fn stamp(&mut self, id: pid_t) -> Stamp {
        self.file_times.stamp(self.now, self.read_clock(id, Clock::Wall))
    }

    /// Whether a call of the `stat` family is sure to return only times that stay as they are. Its return then
    /// needs no stop, which matters because runtimes make thousands of these calls when they start.
    pub(super) fn keeps_file_times(&self, id: pid_t, call: &Registers) -> bool {
        let argument = FileArgument::of(table::name_of(call.number))[0];
        let Some(path) = path_in_proc(argument, id, call) else { return false };
        let is_descriptor = path.parent().is_some_and(|it| it.ends_with("fd"));
        let Ok(file) = (if is_descriptor { path.metadata() } else { path.symlink_metadata() }) else {
            return false;
        };
        let times = &self.file_times;
        let newest =
            file.atime().max(file.mtime()).max(file.ctime()).saturating_add(1).saturating_mul(SECOND);
        !file.is_symlink()
            && newest < times.real_start.min(WALL_AT_START)
            && !times.files.contains_key(&(file.dev(), file.ino()))
    }

    /// Replaces the times that a call of the `stat` family has returned.
    pub(super) fn show_file_times(&self, id: pid_t, call: &Registers) -> nix::Result<()> {
        let (name, status) = match table::name_of(call.number) {
            "fstat" => (0, Status::of_stat(id, call.arguments[1])?),
            "stat" | "lstat" => (call.arguments[0], Status::of_stat(id, call.arguments[1])?),
            "statx" => (call.arguments[1], Status::of_statx(id, call.arguments[4])?),
            _ => (call.arguments[1], Status::of_stat(id, call.arguments[2])?),
        };
        let record = self.file_times.files.get(&status.file).copied().unwrap_or_default();
        let real_now = || clock_gettime(ClockId::CLOCK_REALTIME).map_or(0, |now| (now.tv_sec() + 1) * SECOND);
        let is_source = || {
            memory::text(id, name).is_ok_and(|name| SOURCE_FILES.iter().any(|suffix| name.ends_with(suffix)))
        };
        for ((address, real), stamp) in status.times.into_iter().zip(record) {
            let shown = match stamp {
                Some(Stamp::Virtual(time)) => Some(time),
                Some(Stamp::Explicit) => None,
                None => self.file_times.unrecorded(real, real_now).filter(|_| !is_source()),
            };
            shown.map_or(Ok(()), |time| memory::write_time(id, address, time, 1))?;
        }
        Ok(())
    }
}

/// The parts of a `stat` or `statx` structure that matter here.
struct Status {
    /// The device and the inode.
    file: (u64, u64),
    /// The address and the value of each time.
    times: Vec<(u64, i64)>,
}

impl Status {
    fn of_stat(thread: pid_t, address: u64) -> nix::Result<Status> {
        use libc::stat;
        let bytes: [u8; size_of::<stat>()] = memory::read(thread, address)?;
        let file = (word(&bytes, offset_of!(stat, st_dev)), word(&bytes, offset_of!(stat, st_ino)));
        let times = [offset_of!(stat, st_atime), offset_of!(stat, st_mtime), offset_of!(stat, st_ctime)];
        Ok(Status::new(file, address, &bytes, &times))
    }

    fn of_statx(thread: pid_t, address: u64) -> nix::Result<Status> {
        // The offsets of `stx_ino`, of `stx_dev_major` with `stx_dev_minor`, and of the times.
        let (inode, device, times) = (32, 136, [64, 112, 96, 80]);
        let bytes: [u8; 144] = memory::read(thread, address)?;
        let device = word(&bytes, device);
        let file = (libc::makedev(device as u32, (device >> 32) as u32), word(&bytes, inode));
        Ok(Status::new(file, address, &bytes, &times))
    }

    fn new(file: (u64, u64), address: u64, bytes: &[u8], offsets: &[usize]) -> Status {
        let time = |offset: &usize| {
            let (seconds, nanos) = (word(bytes, *offset) as i64, i64::from(word(bytes, offset + 8) as u32));
            (address + *offset as u64, seconds.saturating_mul(SECOND).saturating_add(nanos))
        };
        Status { file, times: offsets.iter().map(time).collect() }
    }
}

fn word(bytes: &[u8], offset: usize) -> u64 {
    u64::from_ne_bytes(*bytes[offset..].first_chunk().expect("the field is inside the structure"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_from_before_the_run_look_old_after_the_real_date_has_passed_the_virtual_one() {
        let real_start = WALL_AT_START + 100 * OLD_AGE;
        let times = FileTimes { files: BTreeMap::new(), latest: 0, real_start };
        let shown = |real| times.unrecorded(real, || real_start + SECOND);
        assert_eq!(shown(WALL_AT_START - SECOND), None);
        assert_eq!(shown(real_start - SECOND), Some(WALL_AT_START - OLD_AGE));
        assert_eq!(shown(real_start), Some(WALL_AT_START - MAX_LAG));
        assert_eq!(shown(real_start + OLD_AGE), None);
    }

    /// On x86-64, the tracer answers the first call from each function, and the stub answers the others.
    #[test]
    #[ignore = "needs tracing, python3"]
    fn each_way_to_ask_shows_such_files_as_old() {
        use crate::host::{Host, ProgramCommand};
        use std::io::Read;
        use std::time::{Duration, UNIX_EPOCH};
        let folder = tempfile::tempdir().unwrap();
        for (name, time) in [("a", -5), ("b", 5), ("c.py", 5), ("d.jar", 5), ("py", 5)] {
            let time = UNIX_EPOCH + Duration::from_nanos((WALL_AT_START + time * SECOND + 7) as u64);
            std::fs::File::create(folder.path().join(name)).unwrap().set_modified(time).unwrap();
        }
        let script = format!(
            "import ctypes, os
libc, status = ctypes.CDLL(None), (ctypes.c_long * 32)()
def by_statx(name): libc.statx(-100, name, 0, 0x7ff, status); return status[14] * 10**9 + status[15]
def by_number(name): libc.syscall({statx}, -100, name, 0, 0x7ff, status); return status[14] * 10**9 + status[15]
ways = [by_statx, by_number, lambda it: os.stat(it).st_mtime_ns, lambda it: os.lstat(it).st_mtime_ns]
for name in sorted(os.listdir(b'.')): print(*{{way(name) - {WALL_AT_START} for way in ways * 2}})",
            statx = libc::SYS_statx
        );
        let mut command = ProgramCommand::new(&["python3", "-S", "-c", &script]);
        command.folder = Some(folder.path().into());
        let mut tracer = Tracer::new().unwrap();
        tracer.file_times.real_start = WALL_AT_START + 36_500 * OLD_AGE;
        let (mut started, mut output) = (tracer.start_open(&command, 1).unwrap(), String::new());
        assert!(tracer.settle(&mut || {}).unwrap());
        let _ = started.output.read_to_string(&mut output);
        let shown: Vec<i64> = output.split_whitespace().map(|time| time.parse().unwrap()).collect();
        assert_eq!(shown, [-5 * SECOND + 7, -OLD_AGE, 5 * SECOND + 7, 5 * SECOND + 7, -OLD_AGE]);
    }
}
