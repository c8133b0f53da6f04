//! Runs the servers' commands `prepare` once, and keeps the folders that they leave for all runs.
//!
//! The commands run in virtual time with a fixed seed. So each process gets the same folders, and a seed repeats its run.

use crate::calm::{Calm, CalmLog};
use crate::descriptor::TTL;
use crate::programs::{Programs, Purpose, Stop};
use crate::system::RealSystem;
use fencepost_model::{Plan, ProcessId, Roster, Span};
use fencepost_sim::EPOCH;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

/// The commands run this long before the runs begin, so that their files and certificates are not from the future.
const LIMIT: Span = Span::from_secs(600);
/// The most bytes in all folders of a system. They are kept in memory.
const MAX_BYTES: usize = 512 << 20;

/// The folder of each server that has a command `prepare`, as a tar archive.
pub(crate) type Folders = BTreeMap<ProcessId, Arc<[u8]>>;

/// The folders for the latest lease, which is the only placeholder that differs between runs.
#[derive(Default)]
pub(crate) struct PreparedFolders(Mutex<Option<(Span, Result<Folders, Stop>)>>);

impl PreparedFolders {
    pub fn get(&self, system: &RealSystem, plan: &Plan, roster: &Roster) -> Result<Folders, Stop> {
        if system.file.groups().iter().all(|(_, group)| group.prepare.is_none()) {
            return Ok(Folders::new());
        }
        let (mut kept, ttl) =
            (self.0.lock().unwrap_or_else(PoisonError::into_inner), plan.variant.settings.span(TTL));
        kept.take_if(|(known, _)| *known != ttl);
        kept.get_or_insert_with(|| (ttl, prepare(system, plan, roster))).1.clone()
    }
}

fn prepare(system: &RealSystem, plan: &Plan, roster: &Roster) -> Result<Folders, Stop> {
    let (mut programs, mut log) = (Programs::new(system, plan, roster, Purpose::Prepare)?, CalmLog::new());
    let servers = programs.with_command();
    let mut calm = Calm::new(&mut programs, &mut log, vec![EPOCH - LIMIT.0 as i64; roster.processes.len()]);
    servers.iter().try_for_each(|server| calm.start(*server))?;
    if !calm.run_for(LIMIT, |it| it.running.is_empty())? {
        return Err(calm.programs.failed(calm.running[0], &format!("did not end within {LIMIT}")));
    }
    let (mut folders, mut room) = (Folders::new(), MAX_BYTES);
    for server in servers {
        let archive = pack(&programs.real_folder(server), room).map_err(|error| {
            programs.failed(server, &format!("left a folder that cannot be copied: {error}"))
        })?;
        room -= archive.len();
        folders.insert(server, archive.into());
    }
    Ok(folders)
}

fn pack(folder: &Path, room: usize) -> io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(Bounded { bytes: Vec::new(), room });
    archive.follow_symlinks(false);
    archive.append_dir_all("", folder)?;
    Ok(archive.into_inner()?.bytes)
}

/// Nothing is written outside `folder`, whatever links the archive has.
pub(crate) fn unpack(archive: &[u8], folder: &Path) -> io::Result<()> {
    let mut archive = tar::Archive::new(archive);
    archive.set_preserve_mtime(false);
    archive.unpack(folder)
}

/// A buffer that refuses to grow beyond `room` bytes.
struct Bounded {
    bytes: Vec<u8>,
    room: usize,
}

impl Write for Bounded {
    fn write(&mut self, more: &[u8]) -> io::Result<usize> {
        if self.bytes.len() + more.len() > self.room {
            return Err(io::Error::other(format!("all folders may have {} MiB", MAX_BYTES >> 20)));
        }
        self.bytes.write(more)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
