//! Tells programs the frequency of the virtual time-stamp counter, in the file in which some kernels have it.
//!
//! Without that file, Abseil sleeps for 3 ms to measure the frequency, in whichever thread first waits for a mutex.
//! So runs of Node, whose V8 uses Abseil, would differ.

use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, unshare};
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

const FREQUENCY_FILE: &str = "/sys/devices/system/cpu/cpu0/tsc_freq_khz";
const NONE: Option<&str> = None;

/// The frequency of the counter in kHz. Programs such as Redis take it from the same sources, or else measure
/// it against a clock.
pub(crate) static FREQUENCY: LazyLock<u64> = LazyLock::new(|| {
    let in_name = || {
        let processors = fs::read_to_string("/proc/cpuinfo").ok()?;
        let name = processors.lines().find(|line| line.starts_with("model name"))?;
        let gigahertz: f64 = name.rsplit_once("@ ")?.1.strip_suffix("GHz")?.parse().ok()?;
        Some((gigahertz * 1e6).round() as u64)
    };
    let of_kernel = || fs::read_to_string(FREQUENCY_FILE).ok();
    in_name().or_else(|| of_kernel()?.trim().parse().ok()).unwrap_or(2_000_000)
});

/// Moves the calling thread into a mount namespace that has the file. Only x86-64 has a virtual counter.
pub fn show_counter_frequency() -> io::Result<()> {
    let file = Path::new(FREQUENCY_FILE);
    if file.exists() || cfg!(not(target_arch = "x86_64")) {
        return Ok(());
    }
    let frequency = format!("{}\n", *FREQUENCY);
    unshare(CloneFlags::CLONE_NEWNS)?;
    mount(NONE, "/", NONE, MsFlags::MS_REC | MsFlags::MS_PRIVATE, NONE)?;

    // The kernel's folder takes neither a new file nor an overlay. So it is covered, and its entries are put back.
    let folder = file.parent().expect("the file is in a processor's folder");
    let covered = File::open(folder)?;
    mount(Some("tmpfs"), folder, Some("tmpfs"), MsFlags::empty(), Some("mode=755"))?;
    for entry in fs::read_dir(format!("/proc/self/fd/{}", covered.as_raw_fd()))? {
        let entry = entry?;
        put_back(&entry, folder.join(entry.file_name()))?;
    }
    fs::write(file, frequency)
}

fn put_back(entry: &fs::DirEntry, place: PathBuf) -> io::Result<()> {
    let kind = entry.file_type()?;
    if kind.is_symlink() {
        return std::os::unix::fs::symlink(fs::read_link(entry.path())?, place);
    }
    if kind.is_dir() {
        fs::create_dir(&place)?;
    } else {
        File::create(&place)?;
    }
    Ok(mount(Some(&entry.path()), &place, NONE, MsFlags::MS_BIND | MsFlags::MS_REC, NONE)?)
}
