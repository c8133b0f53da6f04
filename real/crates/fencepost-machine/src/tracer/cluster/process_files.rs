//! Replaces the numbers in `/proc/PID` that depend on the real machine and its load.
//!
//! A program need not act on them to run differently. One more digit changes its heap, and so the time of its next
//! garbage collection.

use super::calls::OpenFile;
use nix::sys::statfs::{PROC_SUPER_MAGIC, fstatfs};
use nix::sys::uio::pread;
use nix::unistd::{Whence, lseek};
use std::os::fd::AsRawFd;

const RESIDENT_PAGES: &str = "4096";
const RESIDENT_SIZE: &str = "   16384 kB";

/// Reads up to `limit` bytes in place of the kernel; `None` if the file needs no change, or cannot be read.
pub(super) fn read(file: &OpenFile, limit: usize) -> Option<Vec<u8>> {
    let copy = &*file.copy;
    if file.status.st_size != 0 || fstatfs(copy).ok()?.filesystem_type() != PROC_SUPER_MAGIC {
        return None;
    }
    let rewrite =
        rewriter(std::fs::read_link(format!("/proc/self/fd/{}", copy.as_raw_fd())).ok()?.to_str()?)?;
    let (mut real, mut buffer) = (Vec::new(), [0; 4_096]);
    while let count @ 1.. = pread(copy, &mut buffer, real.len() as i64).ok()? {
        real.extend(&buffer[..count]);
    }
    let (text, offset) = (rewrite(&String::from_utf8_lossy(&real)), lseek(copy, 0, Whence::SeekCur).ok()?);
    let bytes: Vec<u8> = text.bytes().skip(offset as usize).take(limit).collect();
    lseek(copy, bytes.len() as i64, Whence::SeekCur).ok()?;
    Some(bytes)
}

fn rewriter(path: &str) -> Option<fn(&str) -> String> {
    let (folder, name) = path.rsplit_once('/')?;
    folder.rsplit_once('/')?.1.parse::<libc::pid_t>().ok()?;
    match name {
        "mountinfo" => Some(mountinfo),
        "stat" => Some(stat),
        "statm" => Some(statm),
        "status" => Some(status),
        _ => None,
    }
}

/// Changes the fields of a line, which are numbered from `first`, as in proc(5).
fn with_fields<'a>(line: &'a str, first: usize, mut change: impl FnMut(usize, &'a str) -> String) -> String {
    let fields = (first..).zip(line.trim_end().split(' ')).map(|(number, field)| change(number, field));
    fields.collect::<Vec<_>>().join(" ") + "\n"
}

/// Renumbers mounts and virtual devices, which the kernel counts across all namespaces, and hides the cluster's folder.
fn mountinfo(real: &str) -> String {
    let mut seen = std::collections::BTreeMap::new();
    let mut renumber = |field| {
        let next = seen.len() + 1;
        *seen.entry(field).or_insert(next)
    };
    let mut change = |number, field| match number {
        1 | 2 => renumber(field).to_string(),
        3 if str::starts_with(field, "0:") => format!("0:{}", renumber(field)),
        4 if field.contains(super::FOLDER_PREFIX) => "/".to_owned(),
        _ => field.to_owned(),
    };
    real.lines().map(|line| with_fields(line, 1, &mut change)).collect()
}

fn stat(real: &str) -> String {
    let Some((name, rest)) = real.rsplit_once(") ") else { return real.to_owned() };
    let rest = with_fields(rest, 3, |number, field| match number {
        // Page faults, processor times, the start time, the processor, and the time spent waiting for a disk.
        10..=17 | 22 | 39 | 42 => "0".to_owned(),
        24 => RESIDENT_PAGES.to_owned(),
        _ => field.to_owned(),
    });
    format!("{name}) {rest}")
}

fn statm(real: &str) -> String {
    with_fields(real, 1, |number, field| match number {
        2 => RESIDENT_PAGES.to_owned(),
        3 => "0".to_owned(),
        _ => field.to_owned(),
    })
}

fn status(real: &str) -> String {
    let change = |(key, value): (&str, &str)| {
        let value = match key {
            "VmHWM" | "VmRSS" | "RssAnon" => RESIDENT_SIZE,
            "RssFile" | "RssShmem" | "VmPTE" | "VmSwap" => "       0 kB",
            "voluntary_ctxt_switches" | "nonvoluntary_ctxt_switches" => "0",
            "SigQ" => "0/32768",
            _ => value,
        };
        format!("{key}:\t{value}\n")
    };
    real.lines().map(|line| line.split_once(":\t").map_or_else(|| format!("{line}\n"), change)).collect()
}
