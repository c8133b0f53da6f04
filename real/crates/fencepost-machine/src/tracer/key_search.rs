//! Searches the memory of a traced process for a key that the caller can recognise.

use super::memory;
use libc::pid_t;
use procfs::process::{MMPermissions, Process};

const KEY_BYTES: usize = 32;
const CHUNK_BYTES: u64 = 1 << 20;
/// Allocators align most values like this, so these places are tried first.
const ALIGNMENT: usize = 8;

pub(super) fn find(process: pid_t, fits: &dyn Fn(&[u8; KEY_BYTES]) -> bool) -> Option<[u8; KEY_BYTES]> {
    let maps = Process::new(process).and_then(|it| it.maps()).ok()?;
    let own = MMPermissions::READ | MMPermissions::WRITE | MMPermissions::PRIVATE;
    let mut bytes = Vec::new();
    for step in [ALIGNMENT, 1] {
        for (start, end) in maps.iter().filter(|map| map.perms.contains(own)).map(|map| map.address) {
            for from in (start..end).step_by(CHUNK_BYTES as usize) {
                bytes.resize((end - from).min(CHUNK_BYTES + KEY_BYTES as u64) as usize, 0);
                if memory::read_into(process, from, &mut bytes).is_err() {
                    break;
                }
                let mut windows = bytes.windows(KEY_BYTES).step_by(step).filter_map(|it| it.first_chunk());
                if let Some(key) = windows.find(|key| looks_random(key) && fits(key)) {
                    return Some(*key);
                }
            }
        }
    }
    None
}

/// Rules out text, pointers and small numbers. Less than one random key in 100 million fails this test.
fn looks_random(key: &[u8; KEY_BYTES]) -> bool {
    let mut seen = [false; 256];
    key.iter().any(|byte| !byte.is_ascii())
        && key.iter().filter(|byte| !std::mem::replace(&mut seen[usize::from(**byte)], true)).count() >= 19
}
