//! Runs the servers' commands `prepare` once, and keeps the folders that they leave for all runs.
//!
//! The commands run in virtual time with a fixed seed. So each process gets the same folders, and a seed repeats its run.

use crate::calm::{Calm, CalmLog};
use crate::descriptor::TTL;
use crate::file::CheckedSystem;
use crate::folders::{Folders, MAX_BYTES, pack};
use crate::programs::{Programs, Purpose, Stop};
use fencepost_model::{Plan, ProgramFlaw, Roster, Span};
use fencepost_sim::{EPOCH, Interruption};
use std::sync::{Mutex, PoisonError};

/// The commands run this long before the runs begin, so that their files and certificates are not from the future.
const LIMIT: Span = Span::from_secs(600);

/// The folders for the latest lease, which is the only placeholder that differs between runs.
#[derive(Default)]
pub(crate) struct PreparedFolders(Mutex<Option<(Span, Result<Folders, Stop>)>>);

impl PreparedFolders {
    pub fn get(&self, system: &CheckedSystem, plan: &Plan, roster: &Roster) -> Result<Folders, Stop> {
        if system.file.groups().iter().all(|(_, group)| group.prepare.is_none()) {
            return Ok(Folders::new());
        }
        let (mut kept, ttl) =
            (self.0.lock().unwrap_or_else(PoisonError::into_inner), plan.variant.settings.span(TTL));
        kept.take_if(|(known, _)| *known != ttl);
        let folders = kept.get_or_insert_with(|| (ttl, prepare(system, plan, roster))).1.clone();
        kept.take_if(|_| folders.is_err() && Interruption::is_active());
        folders
    }
}

fn prepare(system: &CheckedSystem, plan: &Plan, roster: &Roster) -> Result<Folders, Stop> {
    let (mut programs, mut log) = (Programs::new(system, plan, roster, Purpose::Prepare)?, CalmLog::new());
    let servers = programs.with_command();
    let mut calm = Calm::new(&mut programs, &mut log, vec![EPOCH - LIMIT.0 as i64; roster.processes.len()]);
    servers.iter().try_for_each(|server| calm.start(*server))?;
    if !calm.run_for(LIMIT, |it| it.running.is_empty())? {
        return Err(calm.programs.failed(
            calm.running[0],
            ProgramFlaw::Hangs,
            &format!("did not end within {LIMIT}"),
        ));
    }
    let (mut folders, mut room) = (Folders::new(), MAX_BYTES);
    for server in servers {
        let archive = pack(&programs.real_folder(server), room).map_err(|error| {
            programs.failed(
                server,
                ProgramFlaw::Ends,
                &format!("left a folder that cannot be copied: {error}"),
            )
        })?;
        room -= archive.len();
        folders.insert(server, archive.into());
    }
    Ok(folders)
}
