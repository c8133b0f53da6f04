//! The names, load, memory and disk space that a machine finds. The real ones would keep runs from repeating.

use super::interfaces::ROUTER;
use crate::tracer::memory;
use std::mem::offset_of;
use std::net::Ipv4Addr;

const FILES: [(&str, &str); 3] = [
    ("/proc/loadavg", "0.00 0.00 0.00 1/100 100\n"),
    (
        "/proc/meminfo",
        "MemTotal: 8388608 kB\nMemFree: 4194304 kB\nMemAvailable: 4194304 kB\nBuffers: 0 kB\nCached: 0 kB\n\
         Active: 0 kB\nInactive: 0 kB\nShmem: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n",
    ),
    (
        "/proc/stat",
        "cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\nintr 0\nctxt 0\nbtime 1700000000\nprocesses 100\n\
         procs_running 1\nprocs_blocked 0\nsoftirq 0\n",
    ),
];

/// The path and the text of each file, for the machine called `own`.
pub(super) fn files<'a>(
    own: &str,
    machines: impl Iterator<Item = (&'a str, Ipv4Addr)>,
) -> Vec<(&'static str, String)> {
    let hosts = [("localhost", Ipv4Addr::LOCALHOST)].into_iter().chain(machines);
    let names = [
        ("/etc/hosts", hosts.map(|(name, address)| format!("{address} {name}\n")).collect()),
        ("/etc/hostname", format!("{own}\n")),
        ("/etc/resolv.conf", format!("nameserver {ROUTER}\n")),
    ];
    [FILES.map(|(path, text)| (path, text.to_owned())), names].concat()
}

/// A `struct sysinfo` that agrees with the files.
pub(super) fn sysinfo(uptime: i64) -> Vec<u8> {
    let (total, free, processes, unit) = (8 << 30, 4 << 30, 100, 1);
    [uptime, 0, 0, 0, total, free, 0, 0, 0, 0, processes, 0, 0, unit].map(i64::to_ne_bytes).concat()
}

/// Makes the `struct statfs` at this address show 64 GiB and their inodes, half of them free.
pub(super) fn replace_disk_space(thread: libc::pid_t, address: u64) -> nix::Result<()> {
    let counts = address + offset_of!(libc::statfs, f_blocks) as u64;
    // A file system such as `/proc` has no size.
    if memory::word(thread, counts)? == 0 {
        return Ok(());
    }
    let block = memory::word(thread, address + offset_of!(libc::statfs, f_frsize) as u64)?;
    let (blocks, inodes) = ((64 << 30) / block.max(1), 4 << 20);
    memory::write(
        thread,
        counts,
        &[blocks, blocks / 2, blocks / 2, inodes, inodes / 2].map(u64::to_ne_bytes).concat(),
    )
}
