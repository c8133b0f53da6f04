//! Handles writes to regular files and syncs, which fail while the disk does.

use super::Step;
use super::calls::{OpenFile, pass};
use super::disk::{SyncRequest, written_range};
use super::schedule::Turn;
use super::waits::Awaited;
use crate::cluster::MachineOutput;
use crate::tracer::memory;
use crate::tracer::registers::Registers;
use crate::tracer::table::name_of;
use fencepost_disk::{describe_failure, failed_write, sync_fails};
use libc::pid_t;
use nix::errno::Errno;
use nix::fcntl::OFlag;

impl Step<'_> {
    pub(super) fn write_file(
        &mut self,
        id: pid_t,
        call: &Registers,
        file: &OpenFile,
        flags: OFlag,
    ) -> nix::Result<bool> {
        let (name, range) = (name_of(call.number), written_range(id, call, file, flags)?);
        if flags.contains(OFlag::O_DSYNC)
            || name == "pwritev2" && call.int(5) & (libc::RWF_DSYNC | libc::RWF_SYNC) != 0
        {
            let mut request = self.disk.request(Some(&file.status), self.disk.path_of(file));
            request.write = (!self.disk.is_mild).then_some(range);
            return self.begin_sync(id, call, request);
        }
        let failure = self
            .disk
            .failure_draws()
            .and_then(|draw| failed_write(range.clone(), file.status.st_size as u64, draw));
        let Some((part, path)) = failure.and_then(|part| Some((part, self.disk.path_of(file)?))) else {
            self.disk.record_write(call, file, range);
            return pass(id);
        };
        let can_be_short = matches!(name, "write" | "pwrite64") && !flags.contains(OFlag::O_DIRECT);
        let part = if can_be_short { part } else { 0 };
        self.life
            .wires
            .emit(MachineOutput::DiskError(describe_failure(&self.disk.short(&path), Some(part))))?;
        if part == 0 {
            return Err(Errno::EIO);
        }
        // Linux returns the number of bytes that it has stored, and no error.
        let mut bytes = vec![0; part as usize];
        memory::read_into(id, call.arguments[1], &mut bytes)?;
        self.disk.record_write(call, file, range.start..range.start + part);
        let stored = match name {
            "write" => nix::unistd::write(&*file.copy, &bytes)?,
            _ => nix::sys::uio::pwrite(&*file.copy, &bytes, range.start as i64)?,
        };
        call.skip_call(id, stored as i64).map(|()| true)
    }

    pub(super) fn begin_sync(
        &mut self,
        id: pid_t,
        call: &Registers,
        request: SyncRequest,
    ) -> nix::Result<bool> {
        self.life.wires.emit(MachineOutput::Sync)?;
        self.life.schedule.spins.remove(&id);
        self.park(id, None, None, Awaited::Sync(Box::new(*call), request));
        Ok(false)
    }

    pub(super) fn finish_sync(&mut self) -> nix::Result<()> {
        let (mut done, mut fails) =
            (None, self.disk.failure_draws().is_some_and(|mut draw| sync_fails(draw())));
        self.unpark(
            1,
            |it| matches!(it.awaited, Awaited::Sync(..)),
            |it| {
                let Awaited::Sync(call, request) = it.awaited else { unreachable!("only syncs are chosen") };
                // `sync` has no way to report an error.
                (done, fails) = (Some(request), fails && name_of(call.number) != "sync");
                match name_of(call.number).contains("sync") {
                    _ if fails => Turn::Return(call, -(Errno::EIO as i64)),
                    true => Turn::Return(call, 0),
                    false => Turn::Resume,
                }
            },
        );
        let Some(request) = done else { return Ok(()) };
        if !fails {
            self.disk.finish_sync(&request);
            return Ok(());
        }
        self.disk.fail_sync(&request);
        let name = self.disk.short(request.path.as_ref().unwrap_or(&self.disk.folder));
        self.life.wires.emit(MachineOutput::DiskError(describe_failure(&name, None)))
    }
}
