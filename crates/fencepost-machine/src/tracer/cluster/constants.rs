//! Constants for the load and the memory of a machine. The real figures would keep runs from repeating.

use std::ffi::CString;
use std::io;
use std::os::unix::ffi::OsStringExt;
use std::path::Path;

/// Files of `/proc`.
const FILES: [(&str, &str); 3] = [
    ("loadavg", "0.00 0.00 0.00 1/100 100\n"),
    (
        "meminfo",
        "MemTotal: 8388608 kB\nMemFree: 4194304 kB\nMemAvailable: 4194304 kB\nBuffers: 0 kB\nCached: 0 kB\n\
         Active: 0 kB\nInactive: 0 kB\nShmem: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n",
    ),
    (
        "stat",
        "cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\nintr 0\nctxt 0\nbtime 1700000000\nprocesses 100\n\
         procs_running 1\nprocs_blocked 0\nsoftirq 0\n",
    ),
];

/// Writes the files into a folder, and returns the path of each with that of the file that it covers.
pub(super) fn write(folder: &Path) -> io::Result<Vec<[CString; 2]>> {
    let write = |(name, content): (&str, &str)| {
        // No machine's name begins with a dot.
        let path = folder.join(format!(".{name}"));
        std::fs::write(&path, content)?;
        Ok([CString::new(path.into_os_string().into_vec())?, CString::new(format!("/proc/{name}"))?])
    };
    FILES.into_iter().map(write).collect()
}

/// A `struct sysinfo` that agrees with the files.
pub(super) fn sysinfo(uptime: i64) -> Vec<u8> {
    let (total, free, processes, unit) = (8 << 30, 4 << 30, 100, 1);
    [uptime, 0, 0, 0, total, free, 0, 0, 0, 0, processes, 0, 0, unit].map(i64::to_ne_bytes).concat()
}
